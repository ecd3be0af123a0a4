//! The sheets of a workbook that an import does not read.

use precinto_tabular::{Error, Head, OtherSheet, Remedy};

use crate::{Notice, problem::shortened};

fn describe<'a>(sheets: impl Iterator<Item = &'a OtherSheet>) -> String {
    let one = |it: &OtherSheet| {
        format!(
            "{:?} ({} {})",
            shortened(&it.name),
            it.rows,
            if it.rows == 1 { "row" } else { "rows" }
        )
    };
    sheets.map(one).collect::<Vec<_>>().join(", ")
}

/// Returns a remedy that offers every sheet with values, beginning with the sheet that was read.
fn choice(head: &Head) -> Box<Remedy> {
    let names: Vec<&String> =
        head.sheet.iter().chain(head.other_sheets.iter().map(|it| &it.name)).collect();
    Remedy::new("sheet", &names)
}

/// Names each visible sheet that has values and was not read.
pub(crate) fn notice(head: &Head) -> Option<Notice> {
    let sheet = head.sheet.as_ref().filter(|_| !head.other_sheets.is_empty())?;
    let others = describe(head.other_sheets.iter());
    let detail = format!(
        "only the sheet {:?} is read, and not {others}; a run reads one sheet",
        shortened(sheet)
    );
    Some(Notice { value: Some(others), ..Notice::new("other-sheets", detail).with(choice(head)) })
}

/// Checks that an import overlooks no data on other sheets. The check passes if the user chose the
/// sheet, or if the other sheets hold only irrelevant prose. `matters` decides whether a sheet's
/// name or one of its sentences is relevant to the rows.
///
/// # Errors
/// `other-sheets`, with the sheets to choose from.
pub(crate) fn check(head: &Head, is_chosen: bool, matters: fn(&str) -> bool) -> Result<(), Error> {
    let is_doubtful = |sheet: &&OtherSheet| {
        matters(&sheet.name)
            || sheet.prose.as_ref().is_none_or(|lines| lines.iter().any(|it| matters(it)))
    };
    let others = describe(head.other_sheets.iter().filter(is_doubtful));
    let Some(sheet) = head.sheet.as_ref().filter(|_| !is_chosen && !others.is_empty()) else {
        return Ok(());
    };
    let message = format!(
        "the table is on the sheet {:?}, but other sheets have values too: {others}",
        shortened(sheet)
    );
    let hint =
        "move the rows that belong to the table onto its sheet, or choose the only sheet to read";
    Err(Error::new("other-sheets", message, hint).with(choice(head)))
}
