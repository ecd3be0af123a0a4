//! HS codes and editions as people write them.

use std::collections::BTreeSet;

use precinto_tabular::{Error, Misread};

/// Number of digits in a subheading, which is the longest HS code in a record.
pub(super) const SUBHEADING_DIGITS: usize = 6;

/// Digits of the longest national tariff lines.
const MAX_DIGITS: usize = 12;

/// Years of the HS editions so far. [`edition`] also accepts the years of future editions.
const EDITIONS: [u16; 8] = [1988, 1992, 1996, 2002, 2007, 2012, 2017, 2022];

/// Extracts the HS edition's year from a label such as `2022`, `HS2022` or `2022 edition`.
///
/// # Errors
/// If the label contains no edition year, or more than one (`bad-label`).
pub fn edition(label: &str) -> Result<String, Error> {
    let is_edition = |year: u16| EDITIONS.contains(&year) || (2027..=2099).contains(&year);
    let numbers = label.split(|it: char| !it.is_ascii_digit()).filter(|it| it.len() == 4);
    let years: BTreeSet<&str> = numbers.filter(|it| it.parse().is_ok_and(is_edition)).collect();
    match years.first() {
        Some(year) if years.len() == 1 => Ok((*year).to_owned()),
        _ => Err(Error::new(
            "bad-label",
            format!("the label {label:?} does not name one edition of the Harmonized System"),
            "put the year of the HS edition in the label, such as 2017, 2022 or HS2022",
        )),
    }
}

/// Returns the digits of a chapter, heading, subheading or national tariff line.
///
/// Lost zeros are never restored: `85258` may have been `8525.80` or `0852.58`.
pub(super) fn parse_digits(text: &str) -> Result<String, Misread> {
    let misread = |reason: &str, hint: &str| Misread::new(reason, hint);
    let malformed =
        || misread("is not an HS code", "write one code, such as 0803, 080390 or 0803.90.00");
    let is_separator = |it: char| it == '.' || it == '-' || it.is_whitespace();
    let groups: Vec<&str> = text.split(is_separator).filter(|it| !it.is_empty()).collect();
    let code = groups.concat();
    if !(1..=MAX_DIGITS).contains(&code.len()) || !code.bytes().all(|it| it.is_ascii_digit()) {
        return Err(malformed());
    }
    // A hyphen may precede the national digits (0803.90-1000); elsewhere it marks a range.
    let digits_before_hyphen =
        text.split_once('-').map(|(before, _)| before.matches(char::is_numeric).count());
    let is_two_codes = code.len() > 10 && groups[1..].iter().any(|group| group.len() >= 4);
    if is_two_codes || digits_before_hyphen.is_some_and(|count| count < SUBHEADING_DIGITS) {
        return Err(malformed());
    }
    // The first six digits come in pairs. A national code may have an odd length, but only if a
    // separator or a leading zero shows that no zero was lost.
    let mut start = 0;
    for group in groups {
        let end = start + group.len();
        let may_have_odd_length = end > SUBHEADING_DIGITS && (start > 0 || code.starts_with('0'));
        if start < SUBHEADING_DIGITS && end % 2 == 1 && !may_have_odd_length {
            return Err(misread(
                "has an odd number of digits, so a zero may have been lost",
                "write all digits, as in 0803.90; in a spreadsheet, format the column as text",
            )
            .with_code("changed-by-spreadsheet"));
        }
        start = end;
    }
    Ok(code)
}

/// Reduces a national tariff line to its subheading.
pub(super) fn subheading(digits: &str) -> String {
    digits.chars().take(SUBHEADING_DIGITS).collect()
}

/// Guesses which codes a cell may have held before a spreadsheet dropped a leading or trailing
/// zero. Each guess is cut to six digits.
pub(super) fn guess_original_codes(text: &str) -> Vec<String> {
    let (integer_part, fraction) = text.split_once('.').unwrap_or((text, ""));
    let padding = |part: &str| if part.len() % 2 == 1 { "0" } else { "" };
    let restored =
        format!("{}{integer_part}.{fraction}{}", padding(integer_part), padding(fraction));
    // A national tariff line can have an odd number of digits without having lost a zero. So also
    // try the first six digits as they are.
    let first_six_digits = integer_part.get(..SUBHEADING_DIGITS).unwrap_or_default();
    let valid_codes = [restored.as_str(), first_six_digits]
        .into_iter()
        .filter_map(|code| parse_digits(code).ok());
    valid_codes.map(|code| subheading(&code)).collect()
}
