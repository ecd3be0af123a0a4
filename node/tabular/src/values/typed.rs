//! Finds the columns of a workbook that a spreadsheet converted only in part.
//!
//! When a spreadsheet opens a text file from another locale, it converts the values that fit its
//! own conventions, with the wrong meaning, and leaves the others as text: `04/05/2026` becomes 5
//! April, but `14/03/2026` stays text. A *typed* cell is one that is stored as a date or a number
//! instead of text.

use serde::{Deserialize, Serialize};

use super::{
    ConventionNotice, Misread,
    evidence::{Example, text_of},
    is_digits, normalize_to_ascii, number, typed_number,
};
use crate::{Cell, Error, Remedy};

/// The user's decision about typed dates in which day and month may be swapped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TypedDates {
    /// The dates are right.
    Keep,
    /// Swap day and month back, in each column with evidence of a wrong conversion.
    Swap,
}

/// The user's decision about typed numbers in which a thousands separator may have been misread as
/// a decimal sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TypedNumbers {
    /// The numbers are right.
    Keep,
    /// Multiply by 1000 (24.5 becomes 24500), in each column with evidence of a wrong conversion.
    Thousands,
}

/// Evidence of whether a column of dates or numbers mixes text cells with typed cells.
#[derive(Clone, Debug, Default)]
pub struct ConversionEvidence {
    /// A text whose meaning depends on a convention: a date that ends with its year, or a number
    /// with a decimal sign.
    text: Option<Example>,
    /// A typed value that a wrong conversion could have produced: a date whose day and month
    /// differ, or a number with up to three decimals.
    typed: Option<Example>,
    /// A typed whole number. The original text might have been `12.000` or `1,250`, and a
    /// spreadsheet might have misread its separator.
    typed_integer: Option<Example>,
    /// Whether a text cell has a date that any spreadsheet could have converted, such as
    /// `04/05/2026`. Since even that date stayed text, no spreadsheet has tried to convert this
    /// column. Its text cells are then no evidence that other columns were converted.
    has_convertible_text: bool,
    /// Whether a typed date has a day above 12. A swap cannot produce such a date, because its day
    /// would have been the month. So a person entered the date. The column may then hold other
    /// correct dates, and must not be swapped.
    has_day_above_12: bool,
    /// Whether the column holds dates.
    has_dates: bool,
    /// Whether the typed cells are converted back.
    is_repaired: bool,
}

/// The option name and the message texts for one kind of conversion.
struct Conversion {
    option: &'static str,
    /// The option's two values: the first keeps the cells, and the second undoes the conversion.
    choices: [&'static str; 2],
    suspected_error: &'static str,
    /// The cause code and the message to report when values are repaired.
    repair_notice: (&'static str, &'static str),
    /// The cause code to report when values are left unchanged.
    unchanged_cause: &'static str,
}

const DATES: Conversion = Conversion {
    option: "typed_dates",
    choices: ["keep", "swap"],
    suspected_error: "swapped day and month",
    repair_notice: ("swapped-dates", "have their day and month swapped back"),
    unchanged_cause: "kept-dates",
};

const NUMBERS: Conversion = Conversion {
    option: "typed_numbers",
    choices: ["keep", "thousands"],
    suspected_error: "confused the decimal sign with the sign between thousands",
    repair_notice: ("restored-thousands", "are multiplied by 1000"),
    unchanged_cause: "kept-numbers",
};

/// Returns the year, month, day and time of a typed date.
fn date_parts(cell: &Cell) -> Option<(&str, u8, u8, &str)> {
    let Cell::Time(text) = cell else { return None };
    Some((
        text.get(..4)?,
        text.get(5..7)?.parse().ok()?,
        text.get(8..10)?.parse().ok()?,
        text.get(10..)?,
    ))
}

/// Returns the stored value of a typed number, or `None` if its display format scales it.
fn unscaled_value(cell: &Cell) -> Option<&str> {
    match cell {
        Cell::Number(value) => Some(value),
        Cell::Formatted(number) if number.scale == 0 => Some(&number.value),
        _ => None,
    }
}

/// A date that is stored as text, and that ends with its year.
struct TextDate<'a> {
    text: &'a str,
    /// Whether both leading numbers can be a month, so that a spreadsheet of any locale could have
    /// converted the date.
    is_convertible: bool,
    has_four_digit_year: bool,
}

/// Examines a text cell. Returns `None` unless the cell has a date that ends with its year.
fn text_date(cell: &Cell) -> Option<TextDate<'_>> {
    let text = text_of(cell)?;
    let plain = normalize_to_ascii(text);
    let mut parts = plain.splitn(3, ['/', '.', '-']);
    let mut number =
        || parts.next().filter(|part| part.len() <= 2 && is_digits(part))?.parse::<u8>().ok();
    let first = number()?;
    let second = number()?;
    let year = parts.next()?;
    Some(TextDate {
        text,
        is_convertible: first <= 12 && second <= 12,
        has_four_digit_year: year
            .split(' ')
            .next()
            .is_some_and(|part| part.len() == 4 && is_digits(part)),
    })
}

/// Whether a number's decimal point may originally have been a thousands separator.
fn may_be_thousands(value: &str) -> bool {
    let parts = value.trim_start_matches('-').split_once('.');
    parts.is_some_and(|(integer_part, decimals)| {
        integer_part != "0" && integer_part.len() <= 3 && decimals.len() <= 3
    })
}

fn record_first_example(example: &mut Option<Example>, text: &str, line: u64) {
    example.get_or_insert_with(|| Example { text: text.into(), line });
}

impl ConversionEvidence {
    /// Adds a cell of a column of dates or times.
    pub fn add_date(&mut self, cell: &Cell, line: u64) {
        self.has_dates = true;
        if let Some((_, month, day, _)) = date_parts(cell) {
            self.has_day_above_12 |= day > 12;
            if month != day {
                record_first_example(&mut self.typed, cell.text(), line);
            }
        }
        if let Some(TextDate { text, is_convertible, .. }) = text_date(cell) {
            record_first_example(&mut self.text, text, line);
            self.has_convertible_text |= is_convertible;
        }
    }

    /// Adds a cell from a column that is not imported as dates. A date that remained text in such a
    /// column is also evidence of a partial conversion.
    pub fn add_other(&mut self, cell: &Cell, line: u64) {
        if text_date(cell).is_some_and(|date| date.has_four_digit_year) {
            self.add_date(cell, line);
        }
    }

    /// Adds a cell of a column of numbers.
    pub fn add_number(&mut self, cell: &Cell, line: u64) {
        match unscaled_value(cell).map(|value| (value, value.split_once('.'))) {
            Some((value, Some((_, decimals)))) if decimals.len() <= 3 => {
                record_first_example(&mut self.typed, value, line)
            }
            Some((value, None)) if value != "0" => {
                record_first_example(&mut self.typed_integer, value, line)
            }
            _ => {}
        }
        let Some(text) = text_of(cell) else { return };
        // Text with a decimal point counts as evidence only if it also has commas as thousands
        // separators. Plain text such as `12.5` is common even without a conversion.
        let [fits_point, fits_comma] = number::valid_decimal_signs(&normalize_to_ascii(text));
        if (fits_comma && !fits_point) || (fits_point && !fits_comma && text.contains(',')) {
            record_first_example(&mut self.text, text, line);
        }
    }

    /// Decides how to read the date columns of one file, each given with its heading. `other_cells`
    /// has the evidence from the file's other cells. Returns notices for the user to check.
    ///
    /// # Errors
    /// `mixed-cells`, if the file shows a conversion and the user has not decided, or if a column
    /// cannot be swapped.
    pub fn decide_dates(
        columns: &mut [(&str, &mut ConversionEvidence)],
        other_cells: &ConversionEvidence,
        decision: Option<TypedDates>,
    ) -> Result<Vec<ConventionNotice>, Error> {
        apply_decision(columns, other_cells, &DATES, decision.map(|it| it == TypedDates::Swap))
    }

    /// Decides how to read the number columns of one file, like
    /// [`ConversionEvidence::decide_dates`].
    ///
    /// # Errors
    /// `mixed-cells`, if the file shows a conversion and the user has not decided.
    pub fn decide_numbers(
        columns: &mut [(&str, &mut ConversionEvidence)],
        decision: Option<TypedNumbers>,
    ) -> Result<Vec<ConventionNotice>, Error> {
        let should_undo = decision.map(|it| it == TypedNumbers::Thousands);
        apply_decision(columns, &ConversionEvidence::default(), &NUMBERS, should_undo)
    }

    /// Returns the value that a cell had before the spreadsheet converted it, or `None` if the cell
    /// stays as it is.
    ///
    /// # Errors
    /// If the conversion of a number cannot be undone: 12 may have been `12` or `12.000`.
    pub fn original_cell(&self, cell: &Cell) -> Result<Option<Cell>, Misread> {
        if !self.is_repaired {
            return Ok(None);
        }
        if let Some((year, month, day, time)) = date_parts(cell).filter(|_| self.has_dates) {
            return Ok(Some(Cell::Time(format!("{year}-{day:02}-{month:02}{time}"))));
        }
        let Some(value) = unscaled_value(cell).filter(|value| !self.has_dates && *value != "0")
        else {
            return Ok(None);
        };
        if may_be_thousands(value) {
            return Ok(Some(typed_number(&format!("{value}e3"))));
        }
        let hint = "import the original text file, or enter the value again as text";
        Err(Misread::new("is a typed number whose original text is unknown", hint)
            .with_code("changed-by-spreadsheet"))
    }
}

/// Applies the user's decision to each column with typed values. `should_undo` is `None` if the
/// user has not decided; evidence of a partial conversion is then an error.
fn apply_decision(
    columns: &mut [(&str, &mut ConversionEvidence)],
    other_cells: &ConversionEvidence,
    conversion: &Conversion,
    should_undo: Option<bool>,
) -> Result<Vec<ConventionNotice>, Error> {
    // The evidence may be in another column. For example, start dates on the 1st of a month are all
    // converted, while end dates on the 31st all stay text.
    let all_evidence = columns.iter().map(|(_, column)| &**column).chain([other_cells]);
    let unconverted_text =
        all_evidence.filter(|it| !it.has_convertible_text).find_map(|it| it.text.clone());
    let mut notices = Vec::new();
    for (heading, column) in columns {
        let Some(typed) = column.typed.as_ref().or(column.typed_integer.as_ref()) else { continue };
        let text =
            column.text.as_ref().or(unconverted_text.as_ref().filter(|_| column.typed.is_some()));
        let is_reversible = column.typed.is_some() && !column.has_day_above_12;
        let values = format!("the typed values of {heading:?}, such as {typed},");
        match (text, should_undo) {
            (Some(_), Some(true)) if is_reversible => {
                let (cause, repair) = conversion.repair_notice;
                notices.push(typed.finding(cause, format!("{values} {repair}")));
                column.is_repaired = true;
            }
            (None, Some(true)) if column.typed.is_some() => {
                let detail = format!("{values} stay as they are: nothing shows a conversion");
                notices.push(typed.finding(conversion.unchanged_cause, detail));
            }
            (Some(text), None | Some(true)) => {
                let suspected_error = conversion.suspected_error;
                let message = format!(
                    "{values} may be wrong, because {text} is text: a spreadsheet may have {suspected_error}"
                );
                let hint = "import the original text file, or compare the typed cells with their source and decide for this run";
                // Offer the second choice, which undoes the conversion, only if that is possible.
                let choices = &conversion.choices[..=usize::from(is_reversible)];
                let remedy = Remedy::new(conversion.option, choices);
                return Err(Error::new("mixed-cells", message, hint).with_remedy(remedy));
            }
            _ => {}
        }
    }
    Ok(notices)
}
