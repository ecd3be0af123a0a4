//! Reads a cell with plates, seal numbers, document numbers, an IMO number or a name.

use precinto_tabular::{Cell, Misread};

use crate::{placeholder::is_placeholder, problem::misread, steps::without_float_suffix};

/// Characters that never occur within one number.
const SEPARATORS: [char; 5] = [',', ';', '|', '\n', '\r'];

/// Texts that separate numbers only if each part has [`MIN_PART_CHARS`], because they also occur
/// within a number, as in the plate `12/34567`.
const DOUBTFUL_SEPARATORS: [&str; 9] = [" / ", "/", "+", "&", " and ", " y ", " e ", " et ", " - "];

/// Texts between the first and the last number of a range of seals.
const RANGE_SIGNS: [&str; 6] = ["-", "\u{2013}", " to ", " a ", " al ", " à "];

/// Minimum number of letters and digits in each of several numbers of a cell.
const MIN_PART_CHARS: usize = 5;

/// Maximum number of values in one cell, which is above the length of every valid list.
const MAX_VALUES: usize = 32;

/// Number of significant digits that a spreadsheet preserves.
const MAX_STORED_DIGITS: usize = 15;

/// The kind of value in a key field of a conveyance list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::records) enum ValueKind {
    Plate,
    Imo,
    Seal,
    DocumentNumber,
    Name,
}

/// The content of a cell.
pub(in crate::records) struct Values<'a> {
    /// The values that are certain.
    pub texts: Vec<&'a str>,
    /// The cause, if the cell has any other content.
    pub error: Option<Misread>,
}

fn alphanumeric_count(text: &str) -> usize {
    text.chars().filter(|it| it.is_alphanumeric()).count()
}

fn has_digit(text: &str) -> bool {
    text.contains(char::is_numeric)
}

fn is_whole_number(text: &str) -> bool {
    has_digit(text) && alphanumeric_count(text) >= MIN_PART_CHARS
}

impl ValueKind {
    /// Returns the kind of value in a field; `None` unless it is a key field of a conveyance list.
    pub(in crate::records) fn of(field: &str) -> Option<ValueKind> {
        Some(match (field.split('/').next()?, field.rsplit('/').next()?) {
            ("vehicles", "plate") => ValueKind::Plate,
            ("vessels", "imo") => ValueKind::Imo,
            ("seal_numbers", _) => ValueKind::Seal,
            ("transport_documents", "number") => ValueKind::DocumentNumber,
            ("vessels" | "named_operators", "name") => ValueKind::Name,
            _ => return None,
        })
    }

    /// Whether a text looks like such a value. This decides what an ambiguous heading means:
    /// `Patente` is also the number of a Mexican broker, and `IMO` a class of dangerous goods.
    pub(in crate::records) fn resembles(self, text: &str) -> bool {
        match self {
            ValueKind::Plate => self.split(text).iter().any(|it| {
                (MIN_PART_CHARS..=8).contains(&alphanumeric_count(it))
                    && has_digit(it)
                    && it.contains(char::is_alphabetic)
            }),
            ValueKind::Imo => {
                let digits = without_float_suffix(text).trim_start_matches(['I', 'M', 'O', ' ']);
                digits.len() == 7 && digits.bytes().all(|it| it.is_ascii_digit())
            }
            ValueKind::Seal | ValueKind::DocumentNumber => has_digit(text),
            ValueKind::Name => {
                2 * text.chars().filter(|it| it.is_alphabetic()).count() > alphanumeric_count(text)
            }
        }
    }

    /// Whether a value that is stored as a number may have lost leading zeros unnoticed.
    pub(in crate::records) fn may_start_with_zero(self) -> bool {
        matches!(self, ValueKind::Plate | ValueKind::Seal | ValueKind::DocumentNumber)
    }

    /// Reads a cell that is not empty.
    pub(in crate::records) fn read(self, cell: &Cell) -> Values<'_> {
        if let Some(reason) = self.damage(cell) {
            let error = misread(reason, "format the column as text, and enter the value again");
            return Values {
                texts: Vec::new(),
                error: Some(error.with_code("changed-by-spreadsheet")),
            };
        }
        let text = cell.text();
        let mut texts = match self {
            ValueKind::Name if text.contains('|') => Vec::new(),
            ValueKind::Name => vec![text],
            _ => match text.strip_suffix(".0").filter(|it| is_digits(it)) {
                Some(digits) => vec![digits],
                None if self == ValueKind::Imo => vec![text],
                None => self.split(text),
            },
        };
        let count = texts.len();
        if count > 1 {
            texts.retain(|it| is_whole_number(it));
        }
        texts.retain(|it| self != ValueKind::Seal || !is_range(it));
        texts.truncate(MAX_VALUES);
        let is_doubtful = texts.len() < count || (self == ValueKind::Name && count == 0);
        let error = is_doubtful.then(|| {
            let hint = match self {
                ValueKind::Name => "write one name in each cell",
                _ => "write each number in full, and separate the numbers with semicolons",
            };
            misread("seems to hold several values, which cannot be told apart", hint)
                .with_code("wrong-form")
        });
        Values { texts, error }
    }

    /// Returns the reason if a spreadsheet has changed the value.
    fn damage(self, cell: &Cell) -> Option<&'static str> {
        let is_scientific = |text: &str| {
            let mantissa = text.split_once("E+").or_else(|| text.split_once("e+"));
            mantissa.is_some_and(|(mantissa, exponent)| {
                is_digits(&mantissa.replace(['.', ','], "")) && is_digits(exponent)
            })
        };
        let stored_number = match cell {
            Cell::Time(_) => return Some("is stored as a date, but the field is text"),
            Cell::Bool(_) => return Some("is stored as yes or no, but the field is text"),
            _ if self == ValueKind::Name => return None,
            _ if is_scientific(cell.text()) => {
                return Some("is in scientific notation, and has lost digits");
            }
            Cell::Number(number) => number,
            Cell::Formatted(formatted) => &formatted.value,
            _ => return None,
        };
        let digits = stored_number.strip_suffix(".0").unwrap_or(stored_number);
        (!is_digits(digits) || digits.len() > MAX_STORED_DIGITS)
            .then_some("is stored as a number, and may have lost digits")
    }

    /// Splits a list of numbers, and omits its placeholders.
    fn split(self, text: &str) -> Vec<&str> {
        let parts = text.split(SEPARATORS).map(str::trim).filter(|it| !is_placeholder(it));
        parts.flat_map(|it| self.split_doubtful(it).unwrap_or_else(|| vec![it])).collect()
    }

    fn split_doubtful(self, text: &str) -> Option<Vec<&str>> {
        let applies = |separator: &&str| match self {
            // Slashes and spaces are usual within the number of a document.
            ValueKind::DocumentNumber => !["/", " - "].contains(separator),
            ValueKind::Seal => *separator != " - ",
            _ => true,
        };
        let split_at = |separator: &str| {
            let parts = text.split(separator).map(str::trim).filter(|it| !is_placeholder(it));
            let parts = Vec::from_iter(parts);
            (text.contains(separator) && parts.iter().all(|it| is_whole_number(it)))
                .then_some(parts)
        };
        let have_one_length = |parts: &Vec<&str>| {
            self != ValueKind::DocumentNumber && parts.iter().all(|it| it.len() == parts[0].len())
        };
        let mut separators = DOUBTFUL_SEPARATORS.into_iter().filter(applies);
        separators.find_map(split_at).or_else(|| split_at(" ").filter(have_one_length))
    }
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit())
}

/// Whether a text has two numbers of one series, as `123456-123460` does.
fn is_range(text: &str) -> bool {
    RANGE_SIGNS.iter().filter_map(|sign| text.split_once(sign)).any(|(first, last)| {
        let [first, last] = [first, last].map(str::trim);
        is_whole_number(first)
            && first.len() == last.len()
            && first.chars().take(3).eq(last.chars().take(3))
    })
}
