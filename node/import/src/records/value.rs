//! Turns a cell into the value of a record's field. Whether that value is valid is for the record's checker to say.

use std::collections::BTreeMap;

use precinto_protocol::aeo::normalize_number;
use precinto_tabular::{Cell, Misread, Spelling, fold};
use serde_json::Value;

use crate::{mapping::code_key, problem::misread};

/// The type of a field.
#[derive(Clone)]
pub(super) enum Kind {
    Text,
    Integer,
    Boolean,
    Decimal,
    Time,
    Date,
    /// A chapter, heading or subheading of the Harmonized System.
    Hs,
    /// A national code that extends a subheading.
    TariffLine,
    /// The year of an edition of the Harmonized System.
    Edition,
    /// A code of a country, place, currency or unit.
    Capitals,
    Hex,
    /// An authorization number.
    Number,
    /// Codes by the [`code_key`] of their spellings.
    Choice(BTreeMap<String, String>),
}

impl Kind {
    pub(super) fn read(&self, cell: &Cell, spelling: &Spelling) -> Result<Value, Misread> {
        let text = cell.text();
        Ok(Value::String(match self {
            Kind::Integer => return spelling.integer(cell).map(Value::from),
            Kind::Boolean => return spelling.boolean(cell).map(Value::from),
            Kind::Decimal => spelling.decimal(cell)?,
            Kind::Time => spelling.time(cell)?,
            Kind::Date => spelling.date(cell)?,
            Kind::Hs => subheading(cell)?,
            Kind::TariffLine => commodity_code(cell)?,
            Kind::Edition => fold(text.trim_end_matches(".0")).trim_start_matches("hs").into(),
            Kind::Capitals => text.replace(char::is_whitespace, "").to_uppercase(),
            Kind::Hex => text.to_ascii_lowercase(),
            Kind::Number => normalize_number(text).unwrap_or_else(|| text.into()),
            Kind::Choice(codes) => codes.get(&code_key(text)).map_or(text, String::as_str).into(),
            Kind::Text if matches!(cell, Cell::Time(_)) => {
                let hint = "format the column as text, and enter the value again";
                return Err(misread("is stored as a date, but the field is text", hint));
            }
            Kind::Text => text.into(),
        }))
    }
}

const LOST_ZEROS: &str =
    "format the column as text, or restore leading zeros with `pad` in a mapping";

/// Returns the digits of a commodity code. A spreadsheet turns `0803.90` into `803.9`, so groups must be whole pairs.
fn commodity_code(cell: &Cell) -> Result<String, Misread> {
    let text = cell.text();
    let text = text.strip_suffix(".0").filter(|it| it.len() > 4).unwrap_or(text);
    let (groups, mut digits) = (text.split(['.', ' ', '\u{a0}', '-']), String::new());
    for group in groups {
        if !group.bytes().all(|it| it.is_ascii_digit()) {
            return Err(misread("is not a commodity code", "write digits, such as 0803.90"));
        }
        let is_cut = digits.len() < 6 && digits.len() % 2 == 1;
        if is_cut || (!digits.is_empty() && matches!(cell, Cell::Number(_))) {
            return Err(misread("has lost zeros", LOST_ZEROS));
        }
        digits.push_str(group);
    }
    Ok(digits)
}

fn subheading(cell: &Cell) -> Result<String, Misread> {
    let digits = commodity_code(cell)?;
    match digits.len() {
        2 | 4 | 6 => Ok(digits),
        count @ ..6 => {
            Err(misread(format!("has {count} digits and may have lost a zero"), LOST_ZEROS))
        }
        _ => {
            let hint = "map the column to `national_code`, and to `hs` with `take = 6`";
            Err(misread("has more than the six digits of an HS code", hint))
        }
    }
}
