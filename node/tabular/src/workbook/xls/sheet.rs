//! The cells and the appearance of an XLS sheet.

use calamine::{Data, ExcelDateTime};

use super::{
    Xls,
    record::{self, Record},
};
use crate::{
    Cell, Error,
    grid::Area,
    workbook::{
        appearance::{Appearance, FormulaResults, Style},
        cell, damaged, too_much_text,
    },
};

// Record types, named as in the MS-XLS specification. `RK` is a number packed into 32 bits,
// `MUL_RK` is several such numbers in one row, and `LABEL_SST` refers to a shared string.
const FORMULA: u16 = 0x0006;
const CALC_MODE: u16 = 0x000d;
const UNCALCED: u16 = 0x005e;
const CALC_SAVE_RECALC: u16 = 0x005f;
const COL_INFO: u16 = 0x007d;
const MUL_RK: u16 = 0x00bd;
const RICH_LABEL: u16 = 0x00d6;
const MERGE_CELLS: u16 = 0x00e5;
const LABEL_SST: u16 = 0x00fd;
const NUMBER: u16 = 0x0203;
const LABEL: u16 = 0x0204;
const BOOL_ERR: u16 = 0x0205;
const STRING: u16 = 0x0207;
const ROW: u16 = 0x0208;
const RK: u16 = 0x027e;

/// Maximum number of cells with values. They are held in memory, because writers save them in any
/// order.
const MAX_CELLS: usize = 3_000_000;

enum Value<'a> {
    Number(f64),
    Shared(&'a str),
    Text(Box<str>),
    Bool(bool),
    Error(&'static str),
}

/// A parsed sheet.
pub(in crate::workbook) struct Content<'a> {
    book: &'a Xls,
    pub(in crate::workbook) appearance: Appearance,
    styles: Vec<Style>,
    /// Row, column, style and value of each cell.
    cells: Vec<(u32, u32, Style, Value<'a>)>,
    is_calculation_manual: bool,
    calculates_on_save: bool,
}

impl Xls {
    /// Parses the sheet `name`. Fails if its cells refer to more than `max_text` bytes of shared
    /// strings in total.
    pub(in crate::workbook) fn sheet(
        &self,
        name: &str,
        max_text: u64,
    ) -> Result<Content<'_>, Error> {
        let mut appearance = Appearance::default();
        appearance.formula_results =
            if self.is_calculated { FormulaResults::Calculated } else { FormulaResults::OnLoad };
        let styles = self.cell_styles(&mut appearance.formats)?;
        let mut sheet = Content {
            book: self,
            appearance,
            styles,
            cells: Vec::new(),
            is_calculation_manual: false,
            calculates_on_save: true,
        };
        let stream = self.substream(name).ok_or_else(|| damaged("an XLS sheet is missing"))?;
        record::for_each(stream, |record| sheet.handle(record))?;
        if sheet.is_calculation_manual && !sheet.calculates_on_save {
            sheet.appearance.formula_results = FormulaResults::Outdated;
        }
        sheet.cells.sort_unstable_by_key(|(row, column, ..)| (*row, *column));
        let mut shared_text_bytes = 0;
        for (row, column, style, value) in &sheet.cells {
            sheet.appearance.set_style(*row, *column, *style)?;
            match value {
                Value::Shared(shared) => shared_text_bytes += shared.len() as u64,
                Value::Number(0.0) => {}
                Value::Text(text) if text.is_empty() => {}
                _ => sheet.appearance.calculated_columns.extend(style.is_formula.then_some(column)),
            }
        }
        if shared_text_bytes > max_text { Err(too_much_text(max_text)) } else { Ok(sheet) }
    }
}

impl<'a> Content<'a> {
    /// Returns the row, the column and the stored value of each cell, in order.
    pub(in crate::workbook) fn cells(&self) -> impl Iterator<Item = (u32, u32, Cell)> {
        self.cells.iter().map(|(row, column, style, value)| {
            let cell = match value {
                Value::Number(number) => cell::from_data(&match self
                    .appearance
                    .formats
                    .get(style.format)
                    .and_then(|it| it.time_kind())
                {
                    Some(kind) => {
                        Data::DateTime(ExcelDateTime::new(*number, kind, self.book.is_1904))
                    }
                    None => Data::Float(*number),
                }),
                Value::Shared(text) => Cell::from_text(text),
                Value::Text(text) => Cell::from_text(text),
                Value::Bool(value) => Cell::Bool(*value),
                Value::Error(text) => Cell::Error((*text).into()),
            };
            (*row, *column, cell)
        })
    }

    fn handle(&mut self, mut record: Record<'_>) -> Result<(), Error> {
        match record.kind {
            NUMBER | RK | MUL_RK | LABEL_SST | LABEL | RICH_LABEL | BOOL_ERR | FORMULA => {
                let [row, mut column] = record.fields()?;
                self.read_cell(row, column, &mut record)?;
                // A `MUL_RK` record ends with a two-byte column index, which is not a cell.
                while record.kind == MUL_RK && record.data.len() > 2 {
                    column += 1;
                    self.read_cell(row, column, &mut record)?;
                }
            }
            STRING => {
                if let Some((_, _, Style { is_formula: true, .. }, value)) = self.cells.last_mut() {
                    *value = Value::Text(record.text()?.0.into());
                }
            }
            ROW => {
                let [row, _, _, height, _, _, flags] = record.fields()?;
                // The flag 0x20 hides the row. The flag 0x40 means that its height was set
                // manually.
                if flags & 0x20 != 0 || (height == 0 && flags & 0x40 != 0) {
                    self.appearance.hide_rows(row..=row)?;
                }
            }
            COL_INFO => {
                let [first, last, width, _, flags] = record.fields()?;
                // The flag 1 hides the columns.
                if flags & 1 != 0 || width == 0 {
                    self.appearance.hide_columns(first..=last)?;
                }
            }
            MERGE_CELLS => {
                for _ in 0..record.u16()? {
                    let [top, bottom, left, right] = record.fields()?;
                    self.appearance.add_merge(Area { top, left, bottom, right })?;
                }
            }
            CALC_MODE => self.is_calculation_manual = record.u16()? == 0,
            CALC_SAVE_RECALC => self.calculates_on_save = record.u16()? != 0,
            UNCALCED => self.appearance.formula_results = FormulaResults::Outdated,
            _ => {}
        }
        Ok(())
    }

    /// Reads the style and the value of a cell.
    fn read_cell(&mut self, row: u32, column: u32, record: &mut Record<'_>) -> Result<(), Error> {
        let book: &'a Xls = self.book;
        let mut style = self.styles.get(usize::from(record.u16()?)).copied().unwrap_or_default();
        style.is_formula = record.kind == FORMULA;
        let value = match record.kind {
            RK | MUL_RK => Value::Number(unpack_rk_number(record.u32()?)),
            LABEL_SST => {
                let (text, struck) = book
                    .shared_strings
                    .get(record.u32()? as usize)
                    .ok_or_else(|| damaged("an XLS text is missing"))?;
                style.is_struck |= struck;
                Value::Shared(text)
            }
            LABEL | RICH_LABEL => {
                let text = record.text()?.0;
                for _ in 0..if record.kind == RICH_LABEL { record.u16()? } else { 0 } {
                    style.is_struck |= book.is_struck(record.fields::<2>()?[1]);
                }
                Value::Text(text.into())
            }
            BOOL_ERR => match (record.u8()?, record.u8()?) {
                (value, 0) => Value::Bool(value != 0),
                (code, _) => error_value(code),
            },
            // `NUMBER` or `FORMULA`. If the last two bytes are 0xff, the value is not a number, and
            // the first byte states its type.
            _ => match record.u64()?.to_le_bytes() {
                // The formula's result is text. Store a placeholder, which the following `STRING`
                // record replaces.
                [0, .., 0xff, 0xff] => Value::Error(cell::NO_RESULT),
                [1, _, value, .., 0xff, 0xff] => Value::Bool(value != 0),
                [2, _, code, .., 0xff, 0xff] => error_value(code),
                [3, .., 0xff, 0xff] => Value::Text("".into()),
                bytes => Value::Number(f64::from_le_bytes(bytes)),
            },
        };
        if self.cells.len() == MAX_CELLS {
            return Err(Error::too_large(format!("the XLS sheet has more than {MAX_CELLS} cells")));
        }
        self.cells.push((row, column, style, value));
        Ok(())
    }
}

/// Unpacks an `RkNumber` (MS-XLS 2.5.217).
fn unpack_rk_number(bits: u32) -> f64 {
    let number = if bits & 2 == 0 {
        f64::from_bits(u64::from(bits & !3) << 32)
    } else {
        f64::from(bits as i32 >> 2)
    };
    if bits & 1 == 0 { number } else { number / 100.0 }
}

fn error_value(code: u8) -> Value<'static> {
    Value::Error(match code {
        0x00 => "#NULL!",
        0x07 => "#DIV/0!",
        0x0f => "#VALUE!",
        0x17 => "#REF!",
        0x1d => "#NAME?",
        0x24 => "#NUM!",
        _ => "#N/A",
    })
}
