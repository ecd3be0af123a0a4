//! The sheets of a workbook that an import does not read.
//!
//! A [`Head`] has a table's headings, and says which sheet was read and which were not.

use precinto_tabular::{Error, Head, OtherSheet, Remedy};

use crate::{Notice, problem::shortened};

fn describe<'a>(sheets: impl Iterator<Item = &'a OtherSheet>) -> String {
    let describe_sheet = |sheet: &OtherSheet| {
        format!(
            "{:?} ({} {})",
            shortened(&sheet.name),
            sheet.rows,
            if sheet.rows == 1 { "row" } else { "rows" }
        )
    };
    sheets.map(describe_sheet).collect::<Vec<_>>().join(", ")
}

/// Returns a remedy that offers every sheet with values, beginning with the sheet that was read.
fn sheet_remedy(head: &Head) -> Box<Remedy> {
    let names: Vec<&String> =
        head.sheet.iter().chain(head.other_sheets.iter().map(|it| &it.name)).collect();
    Remedy::new("sheet", &names)
}

/// Returns a notice that lists the visible sheets that have values but were not read.
pub(crate) fn notice(head: &Head) -> Option<Notice> {
    let sheet = head.sheet.as_ref().filter(|_| !head.other_sheets.is_empty())?;
    let other_sheets_text = describe(head.other_sheets.iter());
    let detail = format!(
        "only the sheet {:?} is read, and not {other_sheets_text}; a run reads one sheet",
        shortened(sheet)
    );
    Some(Notice {
        value: Some(other_sheets_text),
        ..Notice::new("other-sheets", detail).with(sheet_remedy(head))
    })
}

/// Checks that an import overlooks no data on other sheets. The check passes if the user chose the
/// sheet, or if the other sheets hold only irrelevant prose. `is_relevant` is called with each
/// sheet's name and sentences.
///
/// # Errors
/// `other-sheets`, with the sheets to choose from.
pub(crate) fn check(
    head: &Head,
    is_sheet_chosen: bool,
    is_relevant: fn(&str) -> bool,
) -> Result<(), Error> {
    let may_have_data = |sheet: &&OtherSheet| {
        is_relevant(&sheet.name)
            || sheet.prose.as_ref().is_none_or(|lines| lines.iter().any(|it| is_relevant(it)))
    };
    let other_sheets_text = describe(head.other_sheets.iter().filter(may_have_data));
    let Some(sheet) =
        head.sheet.as_ref().filter(|_| !is_sheet_chosen && !other_sheets_text.is_empty())
    else {
        return Ok(());
    };
    let message = format!(
        "the table is on the sheet {:?}, but other sheets have values too: {other_sheets_text}",
        shortened(sheet)
    );
    let hint =
        "move the rows that belong to the table onto its sheet, or choose the only sheet to read";
    Err(Error::new("other-sheets", message, hint).with_remedy(sheet_remedy(head)))
}
