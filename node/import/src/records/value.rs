//! Converts a cell into the value of a record's field. The record's checker validates the value
//! later.

use std::collections::BTreeMap;

use precinto_protocol::aeo::normalize_number;
use precinto_tabular::{Cell, Misread, Spelling, fold};
use serde_json::Value;

use crate::{
    mapping::code_key,
    problem::misread,
    steps::{Class, RESTORE_DECIMALS_HINT, without_float_suffix},
};

/// Maximum number of decimals of a number in a record.
pub(super) const MAX_DECIMALS: usize = 9;

/// The type of a field.
#[derive(Clone)]
pub(super) enum Kind {
    Text(Class),
    /// A text that is usually a number, possibly with its unit.
    NumericText,
    Integer,
    Boolean,
    Decimal(Class),
    Time,
    Date,
    /// A chapter, heading or subheading of the Harmonized System.
    Hs,
    /// An HS code, or a national code that is cut to its HS subheading.
    LeadingHs,
    /// A national code that extends a subheading.
    TariffLine,
    /// The year of an edition of the Harmonized System.
    Edition,
    /// An upper-case code for a country, place, currency or unit. The string is the name of the
    /// code list.
    UpperCaseCode(String),
    Hex,
    /// An authorization number.
    AuthorizationNumber,
    /// One of a fixed set of codes. The map leads from each accepted spelling, normalized with
    /// [`code_key`], to its code.
    Choice(BTreeMap<String, String>),
}

impl Kind {
    pub(super) fn class(&self) -> Class {
        match self {
            Kind::Text(class) | Kind::Decimal(class) => *class,
            Kind::NumericText => Class::Text,
            Kind::Integer => Class::Number,
            Kind::Time | Kind::Date => Class::Date,
            Kind::Hs | Kind::TariffLine => Class::Commodity,
            Kind::LeadingHs => Class::TruncatedCommodity,
            Kind::AuthorizationNumber => Class::Key,
            Kind::Boolean | Kind::Choice(_) => Class::Choice,
            Kind::Edition | Kind::UpperCaseCode(_) | Kind::Hex => Class::Code,
        }
    }

    pub(super) fn read(&self, cell: &Cell, spelling: &Spelling) -> Result<Value, Misread> {
        let text = cell.text();
        Ok(Value::String(match self {
            Kind::Integer => return spelling.integer(cell).map(Value::from),
            Kind::Boolean => return spelling.boolean(cell).map(Value::from),
            Kind::Decimal(_) => match spelling.decimal(cell)? {
                number if number.starts_with('-') => {
                    return Err(misread("is negative", "write a number of 0 or more")
                        .with_code("out-of-range"));
                }
                number => without_rounding_noise(number),
            },
            Kind::Time => spelling.time(cell)?,
            Kind::Date => spelling.date(cell)?,
            Kind::Hs => check_hs_length(commodity_code(cell)?)?,
            Kind::LeadingHs => check_hs_length(commodity_code(cell)?.chars().take(6).collect())?,
            Kind::TariffLine => commodity_code(cell)?,
            // `fold` keeps only letters and digits, in lower case: `HS 2022` gives `hs2022`.
            Kind::Edition => fold(text.trim_end_matches(".0")).trim_start_matches("hs").into(),
            Kind::UpperCaseCode(_) => text.replace(char::is_whitespace, "").to_uppercase(),
            Kind::Hex => text.to_ascii_lowercase(),
            Kind::AuthorizationNumber => normalize_number(text).unwrap_or_else(|| text.into()),
            Kind::Choice(codes) => {
                let stored =
                    if let Cell::Formatted(formatted) = cell { &formatted.value } else { text };
                let code = [text, stored].into_iter().find_map(|it| codes.get(&code_key(it)));
                code.map_or(text, String::as_str).into()
            }
            Kind::Text(_) | Kind::NumericText if matches!(cell, Cell::Time(_)) => {
                let hint = "format the column as text, and enter the value again";
                return Err(misread("is stored as a date, but the field is text", hint)
                    .with_code("changed-by-spreadsheet"));
            }
            Kind::Text(_) => text.into(),
            Kind::NumericText => read_numeric_text(cell, spelling)?,
        }))
    }
}

/// Reads a text that usually holds a number. A bare number is normalized. A number with a unit or a
/// currency is rewritten only if the file uses decimal commas: `1,5 kg` becomes `1.5 kg`, because a
/// reader of the record would misread the comma. Any other text is unchanged.
fn read_numeric_text(cell: &Cell, spelling: &Spelling) -> Result<String, Misread> {
    let Cell::Text(text) = cell else { return Ok(cell.text().into()) };
    let number = text.trim_matches(|it: char| !it.is_numeric());
    // U+066B and U+066C are the Arabic decimal and thousands separators.
    let is_number = !number.is_empty()
        && number.chars().all(|it| it.is_numeric() || ".,\u{66b}\u{66c}".contains(it));
    if is_number && number == text {
        return spelling.decimal(cell).map(without_rounding_noise);
    }
    let needs_rewrite = spelling.has_decimal_comma() && number.contains(['.', ',']);
    Ok(match spelling.decimal(&Cell::Text(number.into())) {
        Ok(plain) if needs_rewrite => text.replacen(number, &plain, 1),
        _ => text.clone(),
    })
}

/// Returns the number of digits after the decimal point.
pub(super) fn decimals(number: &str) -> usize {
    number.split_once('.').map_or(0, |(_, decimals)| decimals.len())
}

/// Removes floating-point rounding noise from a number with too many decimals: `3.3000000000000003`
/// becomes `3.3`.
fn without_rounding_noise(number: String) -> String {
    let has_allowed_decimals = |text: &str| decimals(text) <= MAX_DECIMALS;
    let significant_digits =
        number.trim_start_matches(['-', '0', '.']).bytes().filter(u8::is_ascii_digit).count();
    // A 64-bit float with rounding noise is printed with 15 to 17 significant digits.
    if has_allowed_decimals(&number) || !(15..=17).contains(&significant_digits) {
        return number;
    }
    let shorter = number.parse::<f64>().ok().and_then(|value| match value as f32 {
        single_precision if f64::from(single_precision) == value => {
            Some(single_precision.to_string())
        }
        _ => format!("{value:.14e}").parse::<f64>().ok().map(|it| it.to_string()),
    });
    shorter.filter(|it| has_allowed_decimals(it)).unwrap_or(number)
}

const LOST_ZEROS_HINT: &str =
    "format the column as text, or restore leading zeros with `pad` in a mapping";

/// Returns the digits of a commodity code. Rejects a code that seems to have lost zeros, as when a
/// spreadsheet turns `0803.90` into `803.9`.
fn commodity_code(cell: &Cell) -> Result<String, Misread> {
    let text = without_float_suffix(cell.text());
    let groups = text.split(['.', ' ', '\u{a0}', '-']);
    let mut digits = String::new();
    for group in groups {
        if !group.bytes().all(|it| it.is_ascii_digit()) {
            return Err(misread("is not a commodity code", "write digits, such as 0803.90")
                .with_code("wrong-form"));
        }
        let has_incomplete_pair = digits.len() < 6 && digits.len() % 2 == 1;
        if has_incomplete_pair || (!digits.is_empty() && matches!(cell, Cell::Number(_))) {
            return Err(misread("has lost zeros", RESTORE_DECIMALS_HINT)
                .with_code("changed-by-spreadsheet"));
        }
        digits.push_str(group);
    }
    Ok(digits)
}

fn check_hs_length(digits: String) -> Result<String, Misread> {
    match digits.len() {
        2 | 4 | 6 => Ok(digits),
        count @ ..6 => {
            Err(misread(format!("has {count} digits and may have lost a zero"), LOST_ZEROS_HINT)
                .with_code("changed-by-spreadsheet"))
        }
        _ => {
            let hint = "map the column to `national_code`, and to `hs` with `take = 6`";
            Err(misread("has more than the six digits of an HS code", hint).with_code("too-long"))
        }
    }
}
