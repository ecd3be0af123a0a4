//! Finds the values of a column that an import would refuse, so that a draft can announce them.
//!
//! The user may assign any column to a field. Without this notice, the first run with the completed
//! mapping would stop at rows that the user had no reason to look at.

use precinto_protocol::records::Month;
use precinto_records::CodeList;
use precinto_tabular::{Cell, Spelling};

use super::value::{Kind, MAX_DECIMALS, decimals};
use crate::{
    draft::columns::Column, placeholder::is_placeholder, problem::shortened, steps::Class,
};

/// The errors of a text that is not a date. The draft asks about others, such as a missing zone.
const DATE_ERRORS: [&str; 2] = ["bad-date", "bad-time"];

/// The code of an error, and its text for one value.
type Cause = (&'static str, String);

/// Returns one example for each cause of a refusal. `kind` is that of the column's field, if the
/// column has one, and `spelling` has the file's conventions.
pub(super) fn examples(column: &Column, kind: Option<&Kind>, spelling: &Spelling) -> Vec<String> {
    let Some(kind) = kind.cloned().or_else(|| apparent_kind(column)) else { return Vec::new() };
    let chapters = CodeList::named("hs-chapters");
    let mut found: Vec<(Cause, &Cell)> = Vec::new();
    for (cell, _) in column.values.iter().filter(|(cell, _)| !is_placeholder(cell.text())) {
        let cause = cause(&kind, cell, spelling, &chapters);
        let new_cause = cause.filter(|cause| found.iter().all(|(known, _)| known.0 != cause.0));
        found.extend(new_cause.map(|it| (it, cell)));
    }
    found.iter().map(|((_, cause), cell)| format!("{:?} {cause}", shortened(cell.text()))).collect()
}

fn apparent_kind(column: &Column) -> Option<Kind> {
    // A tariff code such as 0803.90.00 has two points, which no amount has in these places.
    let is_tariff_code = |text: &str| {
        let groups = Vec::from_iter(text.split('.'));
        groups.len() > 2 && groups[0].len() == 4 && groups[1].len() == 2
    };
    if column.is_mostly(is_tariff_code) && !column.has_dates() {
        Some(Kind::Hs)
    } else if column.has_dates() {
        Some(Kind::Time)
    } else {
        column.has_numbers().then_some(Kind::Decimal(Class::Number))
    }
}

fn cause(kind: &Kind, cell: &Cell, spelling: &Spelling, chapters: &CodeList) -> Option<Cause> {
    match kind {
        Kind::Time => match spelling.time(cell) {
            Ok(time) => {
                let is_early =
                    time.get(..7)?.parse().ok().is_none_or(|it: Month| it < Month::FIRST);
                is_early.then(|| ("out-of-range", format!("is before {}", Month::FIRST)))
            }
            Err(error) => {
                DATE_ERRORS.contains(&error.code).then(|| ("bad-date", "is not a date".into()))
            }
        },
        Kind::Decimal(_) => match kind.read(cell, spelling) {
            Ok(number) => {
                let text = format!(
                    "has more than {MAX_DECIMALS} decimals, so it may need round = {MAX_DECIMALS}"
                );
                (decimals(number.as_str()?) > MAX_DECIMALS).then_some(("wrong-form", text))
            }
            Err(error) => error.remedy.is_none().then_some((error.code, error.reason)),
        },
        Kind::Hs => {
            let code = Kind::TariffLine.read(cell, spelling).ok()?;
            // An odd number of digits has lost a zero, which the mapping can restore.
            let chapter = code.as_str().filter(|it| it.len().is_multiple_of(2))?.get(..2)?;
            let is_known = chapters.codes.iter().any(|it| it.code == chapter);
            (!is_known).then(|| ("unknown-code", "is not in the Harmonized System".into()))
        }
        _ => None,
    }
}
