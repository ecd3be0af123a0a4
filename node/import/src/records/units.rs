//! Detects an amount's unit or currency from its column heading or its cell's display format.

use precinto_tabular::{Cell, Misread};

use super::declarations;
use crate::{binding::BoundField, problem::misread};

/// Codes of units and currencies, with their unambiguous symbols in lower case.
const SYMBOLS: [(&str, &str); 13] = [
    ("KGM", "kg kgs kilos кг 公斤 千克 كغ"),
    ("GRM", "g gr grs grams gramos г 克"),
    ("MGM", "mg мг"),
    ("TNE", "t tn ton tons tonnes toneladas т 吨 طن"),
    ("LBR", "lb lbs"),
    ("ONZ", "oz"),
    ("LTR", "l lt lts л"),
    ("MLT", "ml мл"),
    ("EUR", "€ eur euro euros"),
    ("USD", "us$ u$s usd"),
    ("BRL", "r$"),
    ("CNY", "rmb"),
    ("ILS", "₪ nis"),
];

/// Returns the code of a unit or a currency that has this symbol, in any letter case.
pub(super) fn code_for_symbol(symbol: &str) -> Option<&'static str> {
    let lower = symbol.to_lowercase();
    SYMBOLS
        .iter()
        .find(|(_, symbols)| symbols.split(' ').any(|it| it == lower))
        .map(|(code, _)| *code)
}

/// Returns the power of ten that converts an amount from one unit to another.
fn scale(from: &str, to: &str) -> Option<i8> {
    let power =
        |units: &[&str], unit: &str| Some(3 * units.iter().position(|it| *it == unit)? as i8);
    // In each series, a unit is 1,000 times the unit before it.
    let metric = [&["MGM", "GRM", "KGM", "TNE"][..], &["MLT", "LTR"]];
    let converted = metric.iter().find_map(|units| Some(power(units, from)? - power(units, to)?));
    converted.or((from == to).then_some(0))
}

/// Splits a heading into a name and the words that may be its unit. These are the words in trailing
/// brackets, or else the last word.
fn split(heading: &str) -> (&str, Vec<&str>) {
    let is_separator = |it: char| it.is_whitespace() || "_/,.".contains(it);
    let bracketed = heading.strip_suffix([')', ']']).and_then(|it| it.rsplit_once(['(', '[']));
    let last = || heading.trim_end_matches('.').rsplit_once(is_separator);
    let (name, end) = bracketed.or_else(last).unwrap_or(("", heading));
    let may_be_unit = |it: &&str| !["", "in", "en", "em"].contains(&&*it.to_lowercase());
    (name, end.split(is_separator).filter(may_be_unit).collect())
}

/// If a heading ends with a metric unit of mass, returns the heading without the unit, and the
/// power of ten that converts to kilograms.
pub(super) fn split_mass_unit(heading: &str) -> Option<(&str, i8)> {
    let (name, words) = split(heading);
    let [unit] = words[..] else { return None };
    Some((name, scale(code_for_symbol(unit)?, "KGM")?))
}

/// Checks that the unit in an amount's display format or heading matches the unit that the record
/// would have. `field_text` returns the value of another field in the same row.
pub(super) fn check(
    field: &BoundField,
    cell: &Cell,
    field_text: impl Fn(&str) -> Option<String>,
) -> Result<(), Misread> {
    let value_beside_amount =
        |name: &str| field_text(&format!("{}{name}", field.name.strip_suffix("amount")?));
    let currency = value_beside_amount("currency");
    let is_money = currency.is_some();
    let record_unit = currency
        .or_else(|| value_beside_amount("unit"))
        .or(field.name.ends_with("mass").then(|| "KGM".into()));
    let Some(record_unit) = record_unit.map(|it| it.to_uppercase()) else { return Ok(()) };
    let check_unit = |unit_description: &str, unit: &str, alternative_remedy: &str| match scale(
        unit,
        &record_unit,
    ) {
        Some(scale) if scale == field.scale().unwrap_or(0) => Ok(()),
        scale => {
            let remedy = scale.map_or("convert the amount".into(), |exponent| {
                format!("set `scale = {exponent}` in the mapping")
            });
            Err(misread(
                format!("is {unit_description}, but would be read in {record_unit}"),
                format!("{remedy}, or {alternative_remedy}"),
            ))
        }
    };
    if let Cell::Formatted(shown) = cell {
        let symbol = shown.text.trim_matches(|it: char| {
            it.is_ascii_digit() || it.is_whitespace() || ".-()".contains(it)
        });
        // Do not treat `CFA` as a currency code: it can mean XAF or XOF.
        let is_currency_code = is_money
            && symbol.len() == 3
            && symbol.bytes().all(|it| it.is_ascii_uppercase())
            && symbol != "CFA";
        // Skip `check_unit` if the cell already displays the record's currency. A `scale` in the
        // mapping is then a multiplier, such as thousands, which `check_unit` would mistake for a
        // wrong unit conversion.
        if let Some(unit) = code_for_symbol(symbol)
            .or(is_currency_code.then_some(symbol))
            .filter(|it| !is_money || *it != record_unit)
        {
            return check_unit(&format!("shown in {symbol}"), unit, "correct the cell's format");
        }
    }
    let (_, words) = split(&field.column);
    let unit_of = |word: &&str| {
        code_for_symbol(word).or(declarations::currency_of(word).filter(|_| is_money))
    };
    // With `scale = 0`, the mapping states that the heading's unit must be ignored.
    let Some(unit) = words.iter().find_map(unit_of).filter(|_| field.scale() != Some(0)) else {
        return Ok(());
    };
    // An extra word may be a multiplier, as in the Spanish `(miles USD)`, "thousands of USD". `FOB`
    // and `CIF` are not multipliers: `declarations::field` knows them as headings of amounts.
    match words.iter().find(|word| unit_of(word).is_none() && declarations::field(word).is_none()) {
        Some(word) if field.scale().is_none() => Err(misread(
            format!("has a heading in which {word:?} may multiply the unit"),
            "set `scale` in the mapping: 3 for thousands, or 0 for the numbers as they are",
        )),
        Some(_) if scale(unit, &record_unit).is_some() => Ok(()),
        _ if is_money && unit == record_unit => Ok(()),
        _ => check_unit(
            &format!("in {unit} by its heading"),
            unit,
            "set `scale = 0` if the heading is wrong",
        ),
    }
}
