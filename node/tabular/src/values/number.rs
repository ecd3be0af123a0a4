//! Parses numbers as strings of digits. No value passes through floating point.

use super::{DecimalSign, Misread, Spelling, is_digits, normalize_to_ascii};
use crate::{Cell, Remedy};

/// The values of the option `decimal`.
const DECIMAL_SIGNS: [&str; 2] = ["point", "comma"];

/// Largest supported exponent in scientific notation, as an absolute value.
const MAX_EXPONENT: u16 = 100;
/// Thousands separators that are never used as a decimal sign.
const GROUP_SEPARATORS: [char; 7] =
    [' ', '\u{a0}', '\u{202f}', '\u{2009}', '\'', '\u{2019}', '\u{66c}'];
/// The Arabic decimal sign, which never groups digits.
const ARABIC_DECIMAL: char = '\u{66b}';

impl Spelling {
    /// Reads a number as plain decimal text, with the decimals as written: `1.250,50` gives
    /// `1250.50`.
    ///
    /// # Errors
    /// If the cell is not a number, is ambiguous, or contradicts the specified decimal sign.
    pub fn decimal(&self, cell: &Cell) -> Result<String, Misread> {
        let invalid = || {
            Misread::new(
                "is not a valid number",
                "write a number such as 1250.50, without a unit or currency",
            )
            .with_code("bad-number")
        };
        let text = match cell {
            Cell::Number(text) => return Ok(text.clone()),
            Cell::Formatted(shown) if shown.scale == 0 => return Ok(shown.value.clone()),
            Cell::Formatted(shown) => {
                let reason =
                    format!("is stored as {}, which the cell's format scales", shown.value);
                return Err(Misread::new(
                    reason,
                    "format the column as plain numbers, and check the values",
                ));
            }
            Cell::Text(text) => normalize_to_ascii(text),
            _ => return Err(invalid()),
        };
        let (is_negative, digits, exponent) = split_sign_and_exponent(&text).ok_or_else(invalid)?;
        let parse_with_decimal_sign = |sign| {
            let (integer_part, fraction) = split_at_decimal(digits, sign)?;
            Some(format_plain(is_negative, &integer_part, fraction, exponent.unwrap_or(0)))
        };
        if digits.contains(ARABIC_DECIMAL) {
            return parse_with_decimal_sign(ARABIC_DECIMAL).ok_or_else(invalid);
        }
        let wrong_decimal_sign_error = |name| {
            let reason = format!("is not a valid number with a decimal {name}");
            Err(Misread::new(reason, "correct the value, or change the decimal sign")
                .with_code("bad-number")
                .with_remedy(Remedy::new("decimal", &DECIMAL_SIGNS)))
        };
        match (self.decimal, parse_with_decimal_sign('.'), parse_with_decimal_sign(',')) {
            (_, None, None) => Err(invalid()),
            (Some(DecimalSign::Point), None, _) => wrong_decimal_sign_error("point"),
            (Some(DecimalSign::Comma), _, None) => wrong_decimal_sign_error("comma"),
            (Some(DecimalSign::Point), Some(value), _)
            | (Some(DecimalSign::Comma), _, Some(value))
            | (None, Some(value), None)
            | (None, None, Some(value)) => Ok(value),
            (None, Some(with_point), Some(with_comma)) => {
                let sign = match (exponent, digits.contains('.')) {
                    (Some(_), true) => Some(DecimalSign::Point),
                    (Some(_), false) => Some(DecimalSign::Comma),
                    (None, true) if self.point_is_decimal => Some(DecimalSign::Point),
                    (None, _) => self.inferred_decimal,
                };
                if with_point == with_comma || sign == Some(DecimalSign::Point) {
                    Ok(with_point)
                } else if sign.is_some() {
                    Ok(with_comma)
                } else {
                    let sign = if digits.contains('.') { "point" } else { "comma" };
                    let reason =
                        format!("is ambiguous: the {sign} can separate thousands or decimals");
                    let hint = format!(
                        "choose a decimal point to read {with_point}, or a decimal comma to read {with_comma}"
                    );
                    Err(Misread::new(reason, hint)
                        .with_code("ambiguous-number")
                        .with_remedy(Remedy::new("decimal", &DECIMAL_SIGNS)))
                }
            }
        }
    }

    /// Reads a whole number. Decimals are accepted if they are zeros.
    ///
    /// # Errors
    /// As [`Spelling::decimal`], and if the number has a fraction or an exponent, or is too large.
    pub fn integer(&self, cell: &Cell) -> Result<i64, Misread> {
        let value = self.decimal(cell)?;
        if matches!(cell, Cell::Text(text) if normalize_to_ascii(text).contains(['e', 'E'])) {
            let reason = "is in scientific notation, and may have lost digits";
            return Err(Misread::new(reason, "write all digits of the number")
                .with_code("changed-by-spreadsheet"));
        }
        let integer_part = without_zero_fraction(&value);
        if integer_part.contains('.') {
            return Err(Misread::new("is not a whole number", "write a number without decimals")
                .with_code("not-integer"));
        }
        integer_part.parse().map_err(|_| {
            Misread::new("is too large", "write a number of at most 18 digits")
                .with_code("out-of-range")
        })
    }
}

/// Returns whether a text is a valid number with a decimal point (index 0), and with a decimal
/// comma (index 1). Both are false if the text has neither sign.
pub(super) fn valid_decimal_signs(text: &str) -> [bool; 2] {
    match split_sign_and_exponent(text) {
        Some((_, digits, None)) if digits.contains(['.', ',']) => {
            ['.', ','].map(|sign| split_at_decimal(digits, sign).is_some())
        }
        _ => [false; 2],
    }
}

/// Converts a number that is written in JSON syntax to a cell.
pub fn typed_number(text: &str) -> Cell {
    let Some((is_negative, digits, exponent)) = split_sign_and_exponent(text) else {
        return Cell::Error(format!("a number with an exponent beyond {MAX_EXPONENT}"));
    };
    let (integer_part, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    Cell::Number(
        without_zero_fraction(&format_plain(
            is_negative,
            integer_part,
            fraction,
            exponent.unwrap_or(0),
        ))
        .into(),
    )
}

fn without_zero_fraction(value: &str) -> &str {
    match value.split_once('.') {
        Some((integer_part, fraction)) if fraction.bytes().all(|it| it == b'0') => integer_part,
        _ => value,
    }
}

/// Returns whether the number is negative, its digits with their separators, and its exponent.
fn split_sign_and_exponent(text: &str) -> Option<(bool, &str, Option<i16>)> {
    let after_minus = text.strip_prefix(['-', '\u{2212}']);
    let rest = after_minus.or_else(|| text.strip_prefix('+')).unwrap_or(text);
    let Some((digits, exponent)) = rest.split_once(['e', 'E']) else {
        return Some((after_minus.is_some(), rest, None));
    };
    let exponent = exponent.parse().ok().filter(|it: &i16| it.unsigned_abs() <= MAX_EXPONENT)?;
    Some((after_minus.is_some(), digits, Some(exponent)))
}

/// Returns the digits before and after the decimal `sign`, without thousands separators. Returns
/// `None` if the digits or their grouping are invalid.
fn split_at_decimal(digits: &str, sign: char) -> Option<(String, &str)> {
    let (integer_part, fraction) = match digits.split_once(sign) {
        Some((_, fraction)) if !is_digits(fraction) => return None,
        Some(("", fraction)) => ("0", fraction),
        Some(both) => both,
        None => (digits, ""),
    };
    let Some(group_separator) = integer_part.chars().find(|it| !it.is_ascii_digit()) else {
        return is_digits(integer_part).then(|| (integer_part.to_owned(), fraction));
    };
    let mut groups = integer_part.split(group_separator);
    let is_valid = (matches!(group_separator, '.' | ',')
        || GROUP_SEPARATORS.contains(&group_separator))
        && groups
            .next()
            .is_some_and(|group| (1..=3).contains(&group.len()) && !group.starts_with('0'))
        && groups.all(|group| group.len() == 3 && is_digits(group));
    is_valid.then(|| (integer_part.replace(group_separator, ""), fraction))
}

/// Writes a number without an exponent or leading zeros.
fn format_plain(is_negative: bool, integer_part: &str, fraction: &str, exponent: i16) -> String {
    let zeros = "0".repeat(exponent.unsigned_abs().into());
    let (digits, point_index) = if exponent < 0 {
        ([&zeros, integer_part, fraction].concat(), integer_part.len())
    } else {
        let padding = zeros.get(fraction.len()..).unwrap_or("");
        ([integer_part, fraction, padding].concat(), integer_part.len() + zeros.len())
    };
    let (integer_part, fraction) = digits.split_at(point_index);
    let integer_part = integer_part.trim_start_matches('0');
    let sign = if is_negative && digits.bytes().any(|it| it != b'0') { "-" } else { "" };
    [
        sign,
        if integer_part.is_empty() { "0" } else { integer_part },
        if fraction.is_empty() { "" } else { "." },
        fraction,
    ]
    .concat()
}
