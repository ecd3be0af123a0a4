//! The unit or currency that a display format shows beside an amount.

use precinto_tabular::{Cell, Misread};

use crate::problem::misread;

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
pub(super) fn code(symbol: &str) -> Option<&'static str> {
    let lower = symbol.to_lowercase();
    SYMBOLS.iter().find(|it| it.1.split(' ').any(|it| it == lower)).map(|it| it.0)
}

/// Refuses an amount that is shown in another unit than the record would have. `text` returns a field of the same row.
pub(super) fn check(
    field: &str,
    cell: &Cell,
    text: impl Fn(&str) -> Option<String>,
) -> Result<(), Misread> {
    let Cell::Shown(shown) = cell else { return Ok(()) };
    let symbol = shown
        .text
        .trim_matches(|it: char| it.is_ascii_digit() || it.is_whitespace() || ".-()".contains(it));
    let beside = |name: &str| text(&format!("{}{name}", field.strip_suffix("amount")?));
    let currency = beside("currency");
    // `CFA` stands for two currencies.
    let is_code = currency.is_some()
        && symbol.len() == 3
        && symbol.bytes().all(|it| it.is_ascii_uppercase())
        && symbol != "CFA";
    let code = code(symbol).or(is_code.then_some(symbol));
    let filed =
        currency.or_else(|| beside("unit")).or(field.ends_with("mass").then(|| "KGM".into()));
    match code.zip(filed) {
        Some((code, filed)) if !filed.eq_ignore_ascii_case(code) => Err(misread(
            format!("is shown in {symbol}, but would be read in {filed}"),
            "convert the amount, or correct the cell's format",
        )),
        _ => Ok(()),
    }
}
