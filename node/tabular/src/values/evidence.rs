//! Infers the decimal separator and the order of day and month, once for each file.

use std::fmt;

use super::{DayOrder, DecimalSign, Spelling, normalize_to_ascii, number};
use crate::{Cell, Remedy};

/// Longest value that counts as evidence, in bytes.
const MAX_BYTES: usize = 100;

/// Collects evidence about a file's conventions from its values.
#[derive(Debug)]
pub struct Evidence {
    /// The conventions that are known before any value is examined.
    spelling: Spelling,
    /// Evidence for a decimal point (index 0) and for a decimal comma (index 1).
    decimal: Examples,
    /// Evidence for day-first (index 0) and for month-first (index 1) dates.
    days: Examples,
    /// The first number with a decimal comma that was passed to [`Evidence::add_other`].
    comma_in_other_column: Option<Example>,
}

/// A decision about a file's conventions that the user should check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConventionNotice {
    /// The convention used to read `value`: `day-first`, `month-first`, `decimal-point` or
    /// `decimal-comma`. If the file mixes two conventions, this is `mixed-dates` or
    /// `mixed-decimals`, and ambiguous values are refused.
    pub cause: &'static str,
    /// A value to which the notice applies.
    pub value: String,
    /// Line of that value.
    pub line: u64,
    /// A human-readable description.
    pub detail: String,
    /// The option that overrides the decision.
    pub remedy: Option<Box<Remedy>>,
}

/// An example value, with its line number.
#[derive(Clone, Debug)]
pub(super) struct Example {
    pub(super) text: String,
    pub(super) line: u64,
}

impl Example {
    /// Creates a notice about this value.
    pub(super) fn finding(&self, cause: &'static str, detail: String) -> ConventionNotice {
        ConventionNotice { cause, value: self.text.clone(), line: self.line, detail, remedy: None }
    }
}

impl fmt::Display for Example {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} on line {}", self.text, self.line)
    }
}

/// Example values that help to choose between two conventions. `only[i]` is the first value that is
/// valid under convention `i` alone. `ambiguous` is the first value that is valid under both, with
/// different results.
#[derive(Debug, Default)]
struct Examples {
    only: [Option<Example>; 2],
    ambiguous: Option<Example>,
}

impl Examples {
    fn add(&mut self, is_valid_under: [bool; 2], text: &str, line: u64) {
        let first = match is_valid_under {
            [true, false] => &mut self.only[0],
            [false, true] => &mut self.only[1],
            [true, true] => &mut self.ambiguous,
            [false, false] => return,
        };
        first.get_or_insert_with(|| Example { text: text.into(), line });
    }

    /// Returns the convention that the values support, unless they support both or neither. Adds a
    /// notice to `notices` if they conflict, or if the choice affects an ambiguous value.
    ///
    /// Each convention is given as `(value, description, cause)`. `conflict_cause` is the
    /// [`ConventionNotice::cause`] for a conflict.
    fn decide<T: Copy>(
        &self,
        conventions: [(T, &str, &'static str); 2],
        conflict_cause: &'static str,
        notices: &mut Vec<ConventionNotice>,
    ) -> Option<T> {
        let ((convention, name, cause), example) = match &self.only {
            [None, None] => return None,
            [Some(example), None] => (conventions[0], example),
            [None, Some(example)] => (conventions[1], example),
            [Some(one), Some(other)] => {
                let [(_, first, _), (_, second, _)] = conventions;
                let detail = format!(
                    "{one} is written with {first}, but {other} with {second}; values with two readings are refused"
                );
                notices.push(other.finding(conflict_cause, detail));
                return None;
            }
        };
        if let Some(value) = &self.ambiguous {
            notices
                .push(value.finding(cause, format!("{value} is read with {name}, like {example}")));
        }
        Some(convention)
    }
}

/// Returns the text of a text cell, if the text is short enough to count as evidence.
pub(super) fn text_of(cell: &Cell) -> Option<&str> {
    matches!(cell, Cell::Text(text) if text.len() <= MAX_BYTES).then(|| cell.text())
}

impl Evidence {
    /// Creates a collector. Conventions that the user specified in `spelling` are never overridden.
    pub fn new(spelling: Spelling) -> Evidence {
        Evidence {
            spelling,
            decimal: Examples::default(),
            days: Examples::default(),
            comma_in_other_column: None,
        }
    }

    /// Adds a cell of a column of numbers.
    pub fn add_number(&mut self, cell: &Cell, line: u64) {
        let Some(text) = text_of(cell) else { return };
        self.decimal.add(
            number::valid_decimal_signs(normalize_to_ascii(text).trim_end_matches(['%', ' '])),
            text,
            line,
        );
    }

    /// Adds a cell of a column of dates or times.
    pub fn add_date(&mut self, cell: &Cell, line: u64) {
        // `YearFirst` means that no order was specified. Only then is evidence needed.
        let Some(text) = text_of(cell).filter(|_| self.spelling.days == DayOrder::YearFirst) else {
            return;
        };
        let starts_with_year = text.bytes().take(4).all(|it| it.is_ascii_digit());
        if !starts_with_year {
            let days = [DayOrder::DayFirst, DayOrder::MonthFirst]
                .map(|order| self.spelling.day(cell, order));
            if days[0] != days[1] {
                self.days.add(days.map(|it| it.is_some()), text, line);
            }
        }
    }

    /// Adds a cell from a column of any type. Such a cell never decides the decimal sign. However,
    /// a value such as `1.250,50` turns off the assumption that JSON and comma-separated files use
    /// a decimal point.
    pub fn add_other(&mut self, cell: &Cell, line: u64) {
        let Some(text) = text_of(cell).filter(|_| self.comma_in_other_column.is_none()) else {
            return;
        };
        if text.contains(',')
            && number::valid_decimal_signs(&normalize_to_ascii(text)) == [false, true]
        {
            self.comma_in_other_column = Some(Example { text: text.into(), line });
        }
    }

    /// Returns the conventions of the file, and the notices that explain them to the user.
    pub fn decide(self) -> (Spelling, Vec<ConventionNotice>) {
        let Evidence { mut spelling, decimal, days, comma_in_other_column } = self;
        let mut notices = Vec::new();
        let orders = [
            (DayOrder::DayFirst, "the day first", "day-first"),
            (DayOrder::MonthFirst, "the month first", "month-first"),
        ];
        spelling.days = days.decide(orders, "mixed-dates", &mut notices).unwrap_or(spelling.days);
        if spelling.decimal.is_some() {
            return (spelling, notices);
        }
        let signs = [
            (DecimalSign::Point, "a decimal point", "decimal-point"),
            (DecimalSign::Comma, "a decimal comma", "decimal-comma"),
        ];
        spelling.inferred_decimal = decimal.decide(signs, "mixed-decimals", &mut notices);
        // The default of a decimal point applies only if no number shows its decimal sign.
        // Otherwise `inferred_decimal` decides, or the file mixes both signs.
        spelling.point_is_decimal &= decimal.only.iter().all(Option::is_none);
        if let Some(value) = decimal
            .ambiguous
            .filter(|example| spelling.point_is_decimal && example.text.contains('.'))
        {
            let notice = match &comma_in_other_column {
                Some(other) => {
                    let detail =
                        format!("{value} is ambiguous, because {other} may have a decimal comma");
                    value.finding("mixed-decimals", detail)
                }
                None => {
                    let detail = format!(
                        "{value} is read with a decimal point, although the point may \
                         separate thousands"
                    );
                    let remedy = Some(Remedy::new("decimal", &["comma"]));
                    ConventionNotice { remedy, ..value.finding("decimal-point", detail) }
                }
            };
            notices.push(notice);
        }
        spelling.point_is_decimal &= comma_in_other_column.is_none();
        (spelling, notices)
    }
}
