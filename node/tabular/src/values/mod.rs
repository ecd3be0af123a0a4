//! Parses the common notations of booleans, dates, times and numbers.

mod date;
mod evidence;
mod number;
mod time;
mod typed;

use std::borrow::Cow;

pub(crate) use date::serial_date;
pub use evidence::{ConventionNotice, Evidence};
use icu_normalizer::DecomposingNormalizerBorrowed;
use jiff::tz::TimeZone;
pub use number::typed_number;
use serde::{Deserialize, Serialize};
pub use typed::{ConversionEvidence, TypedDates, TypedNumbers};

use crate::{Cell, Error, Format, Remedy};

const YES: [&str; 14] = [
    "yes",
    "y",
    "true",
    "t",
    "1",
    "x",
    "si",
    "s",
    "sim",
    "oui",
    "verdadero",
    "verdadeiro",
    "vrai",
    "v",
];
const NO: [&str; 9] = ["no", "n", "false", "f", "0", "nao", "non", "falso", "faux"];

/// Returns the letters and digits of a text, in lower case and without accents: `Valid from` gives
/// `validfrom`.
pub fn fold(text: &str) -> String {
    if text.is_ascii() {
        return text
            .chars()
            .filter(char::is_ascii_alphanumeric)
            .map(|it| it.to_ascii_lowercase())
            .collect();
    }
    let decomposed = DecomposingNormalizerBorrowed::new_nfkd().normalize_iter(text.chars());
    // Keep the voicing marks of kana, which distinguish words. Drop combining accents explicitly,
    // because Unicode classifies a few as alphabetic.
    let should_keep = |character: &char| {
        matches!(character, '\u{3099}' | '\u{309a}')
            || (character.is_alphanumeric() && !matches!(character, '\u{300}'..='\u{36f}'))
    };
    let folded = decomposed.flat_map(char::to_lowercase).filter(should_keep);
    icu_normalizer::ComposingNormalizerBorrowed::new_nfc().normalize_iter(folded).collect()
}

/// Returns a text with composed accents (NFC). Some systems save a letter and its accent as two
/// characters.
pub fn normalize_nfc(text: &str) -> String {
    icu_normalizer::ComposingNormalizerBorrowed::new_nfc().normalize(text).into_owned()
}

/// The code point of the digit zero in Arabic, Persian, Devanagari, Bengali, Thai, Lao, Myanmar and
/// Khmer.
const ZEROS: [u32; 8] = [0x660, 0x6f0, 0x966, 0x9e6, 0xe50, 0xed0, 0x1040, 0x17e0];

/// Converts the digits of other scripts and full-width characters to ASCII, and removes direction
/// marks. Intended for codes, numbers and dates.
pub fn normalize_to_ascii(text: &str) -> Cow<'_, str> {
    if text.is_ascii() {
        return text.into();
    }
    let to_ascii = |character: char| match u32::from(character) {
        0x61c | 0x200e | 0x200f | 0x202a..=0x202e | 0x2066..=0x2069 => None,
        0x3000 => Some(' '),
        wide @ 0xff01..=0xff5e => char::from_u32(wide - 0xfee0),
        code => ZEROS
            .iter()
            .find_map(|zero| char::from_digit(code.checked_sub(*zero)?, 10))
            .or(Some(character)),
    };
    text.chars().filter_map(to_ascii).collect()
}

pub(crate) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit())
}

/// Order of day and month in dates that end with the year.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DayOrder {
    /// No order is specified. Despite the name, a date does not have to start with the year:
    /// `24/10/2025` is accepted too. The ambiguous `04/05/2025` is refused.
    #[default]
    YearFirst,
    /// `24/10/2025`
    DayFirst,
    /// `10/24/2025`
    MonthFirst,
}

/// The sign before the decimals of a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DecimalSign {
    /// `1,250.50`
    Point,
    /// `1.250,50`
    Comma,
}

/// A reason why a value was refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Misread {
    /// Stable error code, which clients use to translate the message.
    pub code: &'static str,
    /// The text that follows the value in a message, such as "is not a valid date".
    pub reason: String,
    /// Advice for the user.
    pub hint: String,
    /// The option to which the hint refers.
    pub remedy: Option<Box<Remedy>>,
}

impl Misread {
    /// Creates a refusal with the general code `invalid`.
    pub fn new(reason: impl Into<String>, hint: impl Into<String>) -> Misread {
        Misread { code: "invalid", reason: reason.into(), hint: hint.into(), remedy: None }
    }

    /// Sets the remedy.
    #[must_use]
    pub fn with_remedy(self, remedy: Box<Remedy>) -> Misread {
        Misread { remedy: Some(remedy), ..self }
    }

    /// Sets the code.
    #[must_use]
    pub fn with_code(self, code: &'static str) -> Misread {
        Misread { code, ..self }
    }
}

/// The conventions by which the cells of one file are converted.
#[derive(Clone, Debug)]
pub struct Spelling {
    days: DayOrder,
    date_format: Option<String>,
    zone: Option<TimeZone>,
    decimal: Option<DecimalSign>,
    /// The decimal sign inferred from the file's unambiguous numbers.
    inferred_decimal: Option<DecimalSign>,
    /// Whether to assume that the point in an ambiguous number such as `24.000` is a decimal point.
    /// This depends on the file's format.
    point_is_decimal: bool,
}

impl Spelling {
    /// Creates the conventions of a file.
    ///
    /// `date_format` is a strftime pattern that is tried first, or `excel` for spreadsheet serial
    /// numbers. `zone` is an IANA name, `UTC`, or an offset such as `-03:00`.
    ///
    /// # Errors
    /// If the pattern cannot give a date, or the zone is unknown.
    pub fn new(
        format: Format,
        days: DayOrder,
        date_format: Option<&str>,
        zone: Option<&str>,
        decimal: Option<DecimalSign>,
    ) -> Result<Spelling, Error> {
        let implied_order =
            date_format.map(date::order_of_pattern).transpose()?.unwrap_or_default();
        Ok(Spelling {
            // `YearFirst` means that the user specified no order.
            days: if days == DayOrder::YearFirst { implied_order } else { days },
            date_format: date_format.map(str::to_owned),
            zone: zone.map(time::parse_zone).transpose()?,
            decimal,
            inferred_decimal: None,
            point_is_decimal: matches!(
                format,
                Format::Delimited(b',') | Format::Json | Format::JsonLines
            ),
        })
    }

    /// Whether the file has decimal commas.
    pub fn has_decimal_comma(&self) -> bool {
        self.decimal.or(self.inferred_decimal) == Some(DecimalSign::Comma)
    }

    /// Reads yes or no, in English, Spanish, Portuguese or French.
    ///
    /// # Errors
    /// If the cell is neither.
    pub fn boolean(&self, cell: &Cell) -> Result<bool, Misread> {
        let text = normalize_to_ascii(cell.text());
        let text = match &*text {
            "1.0" | "1,0" => "1",
            "0.0" | "0,0" => "0",
            text => text.strip_suffix('.').unwrap_or(text),
        };
        // Refuse text with punctuation. `fold` removes it, so `-1` and `yes?` would otherwise be
        // read as yes.
        let is_word = text.chars().all(|character| {
            character.is_alphanumeric() || matches!(character, '\u{300}'..='\u{36f}')
        });
        match fold(text).as_str() {
            word if is_word && YES.contains(&word) => Ok(true),
            word if is_word && NO.contains(&word) => Ok(false),
            _ => match cell {
                Cell::Formatted(number) if number.value == "0" || number.value == "1" => {
                    Ok(number.value == "1")
                }
                _ => Err(Misread::new("is neither yes nor no", "write yes or no")
                    .with_code("not-yes-or-no")),
            },
        }
    }
}
