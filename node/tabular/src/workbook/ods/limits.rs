//! Checks the size limits of an ODS workbook before calamine reads it. Calamine expands repeated
//! rows and cells in memory, and silently drops those beyond the maximum size of a sheet. It also
//! drops text in a CDATA section, so this check refuses such a cell.

use std::io::BufRead;

use quick_xml::{
    Reader,
    events::{BytesStart, Event},
};

use crate::{Error, MAX_COLUMNS, MAX_ODS_CELLS, workbook::damaged};

const MAX_ROWS: u64 = 1 << 20;
/// Maximum number of bytes of text, with repeated cells expanded.
const MAX_TEXT_BYTES: u64 = 64 << 20;
/// Attributes whose text calamine keeps, or that give a cell a value.
const VALUE_ATTRIBUTES: [&str; 6] = [
    "office:value",
    "office:string-value",
    "office:date-value",
    "office:time-value",
    "office:boolean-value",
    "table:formula",
];

/// The parser's position in the current sheet, and the sheet's size so far.
#[derive(Default)]
struct Sheet {
    /// Rows so far, including the current row's repeats.
    rows: u64,
    row_repeats: u64,
    /// Columns so far, including the current cell's repeats.
    columns: u64,
    cell_repeats: u64,
    /// Extent of the cells with values.
    height: u64,
    width: u64,
}

/// Refuses a `content.xml` that expands beyond the limits.
pub(in crate::workbook) fn check(content: impl BufRead) -> Result<(), Error> {
    let mut reader = Reader::from_reader(content);
    reader.config_mut().expand_empty_elements = true;
    let mut buffer = Vec::new();
    let mut sheet = Sheet::default();
    let mut earlier_sheet_cells = 0;
    // The number of cells that calamine holds in memory before it trims the sheets.
    let mut stored_cells = 0;
    let mut text_bytes = 0_u64;
    // Track the nesting depth, because a drawing inside a cell can contain another table.
    let mut table_depth = 0_u64;
    let mut cell_depth = 0_u64;
    // Whether calamine takes the current cell's value from its text, instead of from an attribute.
    let mut is_text_the_value = false;
    let mut in_comment = false;
    loop {
        buffer.clear();
        let mut added_text_bytes = 0;
        match reader.read_event_into(&mut buffer).map_err(damaged)? {
            Event::Eof => return Ok(()),
            Event::Start(tag) => match tag.name().as_ref() {
                "table:table" => table_depth += 1,
                "table:table-row" if cell_depth == 0 => {
                    sheet.row_repeats = repeat_count(&tag, "table:number-rows-repeated")?;
                    sheet.rows += sheet.row_repeats;
                    sheet.columns = 0;
                    sheet.cell_repeats = 0;
                }
                "table:table-cell" | "table:covered-table-cell" => {
                    cell_depth += 1;
                    if cell_depth == 1 {
                        // Count the previous cell's repeats only now, because calamine stores empty
                        // cells only if another cell follows them.
                        stored_cells += sheet.cell_repeats;
                        sheet.cell_repeats = repeat_count(&tag, "table:number-columns-repeated")?;
                        sheet.columns += sheet.cell_repeats;
                        is_text_the_value = true;
                    }
                    for attribute in tag.attributes().with_checks(false) {
                        let attribute = attribute.map_err(damaged)?;
                        let key: &str = attribute.key.as_ref();
                        is_text_the_value &= cell_depth > 1
                            || !(key.starts_with("office:") && key.ends_with("value"))
                            || attribute.value.is_empty();
                        if VALUE_ATTRIBUTES.contains(&key) || key.ends_with(":value-type") {
                            added_text_bytes += attribute.value.len().max(1) as u64;
                        }
                    }
                }
                "office:annotation" => in_comment = true,
                "text:s" => added_text_bytes = repeat_count(&tag, "text:c")?,
                "text:p" | "text:tab" | "text:line-break" => added_text_bytes = 1,
                _ => {}
            },
            Event::End(tag) => match tag.name().as_ref() {
                "table:table-cell" | "table:covered-table-cell" => {
                    cell_depth = cell_depth.saturating_sub(1)
                }
                "office:annotation" => in_comment = false,
                "table:table" => {
                    table_depth = table_depth.saturating_sub(1);
                    if table_depth == 0 {
                        earlier_sheet_cells += sheet.height * sheet.width;
                        sheet = Sheet::default();
                    }
                }
                _ => {}
            },
            Event::Text(content) => added_text_bytes = content.len() as u64,
            Event::CData(content)
                if cell_depth > 0 && is_text_the_value && !in_comment && !content.is_empty() =>
            {
                let message = format!(
                    "a cell in row {} has text in a CDATA section, which cannot be read in an ODS workbook",
                    sheet.rows - sheet.row_repeats + 1
                );
                let hint = "open the file in a spreadsheet, and save it again";
                return Err(Error::new("bad-workbook", message, hint));
            }
            // A reference such as `&amp;` stands for one character, of at most four bytes.
            Event::GeneralRef(_) => added_text_bytes = 4,
            _ => {}
        }
        if cell_depth > 0 && added_text_bytes > 0 {
            if sheet.columns > MAX_COLUMNS as u64 {
                return Err(Error::wide_row(sheet.rows));
            }
            if sheet.rows > MAX_ROWS {
                return Err(Error::too_large(format!("a sheet has more than {MAX_ROWS} rows")));
            }
            sheet.height = sheet.rows;
            sheet.width = sheet.width.max(sheet.columns);
            text_bytes = text_bytes.saturating_add(
                added_text_bytes.saturating_mul(sheet.row_repeats * sheet.cell_repeats),
            );
        }
        if (earlier_sheet_cells + sheet.height * sheet.width).max(stored_cells) > MAX_ODS_CELLS {
            return Err(Error::too_large(format!(
                "the ODS workbook has more than {MAX_ODS_CELLS} cells"
            )));
        }
        if text_bytes > MAX_TEXT_BYTES {
            return Err(Error::too_large(format!(
                "the ODS workbook has more than {MAX_TEXT_BYTES} bytes of text"
            )));
        }
    }
}

fn repeat_count(tag: &BytesStart<'_>, name: &str) -> Result<u64, Error> {
    let Some(attribute) = tag.try_get_attribute(name).map_err(damaged)? else { return Ok(1) };
    match attribute.value.parse::<u32>() {
        Ok(count) if count > 0 => Ok(count.into()),
        _ => Err(damaged(format!("{name} is not a valid count"))),
    }
}
