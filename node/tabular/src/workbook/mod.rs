//! XLSX, ODS and XLS workbooks. Each format supplies the stored values of a sheet and its
//! [`Appearance`], from which [`assemble`] builds the lines that the author sees. Calamine reads
//! the values of XLSX and ODS.

mod appearance;
mod archive;
mod cell;
mod display;
mod lines;
mod ods;
mod others;
mod xls;
mod xlsx;
mod xml;

use std::{
    cell::RefCell,
    fmt::Display,
    io::{self, Read, Seek, SeekFrom},
};

use appearance::Appearance;
pub(crate) use archive::kind;
use calamine::{Data, DataRef, Ods, Reader, Sheet, SheetType, SheetVisible, Xlsx};
use lines::assemble;
use xls::Xls;

use crate::{
    Cell, Error, Format, Head, MAX_FILE_BYTES, MAX_SHARED_STRINGS_BYTES, Options, OtherSheet,
    Remedy, Row, fold,
    grid::{Body, Line, Sample},
};

/// Maximum number of sheets in a workbook.
const MAX_SHEETS: usize = 256;

/// Limits how far shared strings may expand when many cells refer to them. The expanded text may
/// take [`MAX_SHARED_STRINGS_BYTES`] plus this factor times the workbook's uncompressed size. Each
/// cell adds about 35 bytes of XML to that size, and thus 4 * 35 = 140 bytes to the limit. A table
/// of any length can therefore average 140 bytes of text per cell.
const MAX_EXPANSION: u64 = 4;

/// If a shared string is longer than this, a first pass checks the size limits before the caller
/// receives any rows.
const LONG_TEXT_BYTES: u64 = 4096;

/// Reads one sheet as a table. See [`crate::read`] for the callbacks.
pub(crate) fn read<S, E: From<Error>>(
    input: impl Read + Seek,
    format: Format,
    options: &Options,
    is_known_heading: &dyn Fn(&str) -> bool,
    start: impl FnOnce(Head) -> Result<S, E>,
    mut visit_row: impl FnMut(&mut S, Row) -> Result<(), E>,
) -> Result<S, E> {
    let input = RefCell::new(input);
    let (mut book, sheet, longest_string_len) = open(&input, format, options, is_known_heading)?;
    let mut headings = book.sample(&sheet, options)?.find_headings(is_known_heading)?;
    let mut width = options.width.unwrap_or(0);
    if longest_string_len > LONG_TEXT_BYTES || (options.width.is_none() && !options.as_stored) {
        book.for_each_line(&sheet, |line| {
            width = width.max(if line.number > headings.line { line.width() } else { 0 });
            Ok::<bool, Error>(true)
        })?;
    }
    if !options.as_stored {
        headings.widen(width);
    }
    let is_hidden = |column: &usize| {
        book.appearance.as_ref().is_some_and(|appearance| appearance.hides_column(*column as u32))
    };
    let hidden_columns = (0..headings.names.len()).filter(is_hidden).collect();
    let comments = book
        .appearance
        .as_mut()
        .map(|appearance| std::mem::take(&mut appearance.comments))
        .unwrap_or_default();
    let mut state = start(Head {
        sheet: Some(sheet.clone()),
        hidden_columns,
        comments,
        other_sheets: std::mem::take(&mut book.other_sheets),
        ..headings.to_head(format)
    })?;
    let allows_short_rows = true;
    let mut body = Body::new(headings, allows_short_rows, options.as_stored);
    book.for_each_line(&sheet, |line| {
        body.add(line, |row| visit_row(&mut state, row)).map(|()| true)
    })?;
    body.into_trailing_notes().try_for_each(|row| visit_row(&mut state, row))?;
    Ok(state)
}

/// Calls `visit` for every non-empty line of the sheet.
pub(crate) fn read_lines(
    input: impl Read + Seek,
    format: Format,
    options: &Options,
    is_known_heading: &dyn Fn(&str) -> bool,
    mut visit: impl FnMut(u64, Vec<Cell>) -> Result<(), Error>,
) -> Result<Head, Error> {
    let input = RefCell::new(input);
    let (mut book, sheet, _) = open(&input, format, options, is_known_heading)?;
    book.for_each_line(&sheet, |line| visit(line.number, line.cells).map(|()| true))?;
    Ok(Head { format, sheet: Some(sheet), other_sheets: book.other_sheets, ..Head::default() })
}

/// Opens a workbook. Also returns the sheet that holds the table, and the length of the longest
/// shared text.
fn open<'a, R: Read + Seek>(
    input: &'a RefCell<R>,
    format: Format,
    options: &Options,
    is_known_heading: &dyn Fn(&str) -> bool,
) -> Result<(Book<SharedInput<'a, R>>, String, u64), Error> {
    let (inflated_bytes, longest_string_len) = match format {
        Format::Xls => (0, 0),
        _ => archive::check(&mut SharedInput(input), format)?,
    };
    let max_text_bytes =
        (MAX_SHARED_STRINGS_BYTES + MAX_EXPANSION * inflated_bytes).min(MAX_FILE_BYTES);
    SharedInput(input).rewind().map_err(Error::io)?;
    let values = match format {
        Format::Xls => Values::Xls(Box::new(Xls::open(SharedInput(input))?)),
        Format::Ods => Values::Ods(Box::new(Ods::new(SharedInput(input)).map_err(damaged)?)),
        _ => Values::Xlsx(Box::new(Xlsx::new(SharedInput(input)).map_err(damaged)?)),
    };
    let mut book = Book { values, appearance: None, max_text_bytes, other_sheets: Vec::new() };
    let sheet = book.choose_sheet(options, is_known_heading)?;
    if !options.as_stored && !options.ignores_other_sheets {
        book.other_sheets = book.describe_other_sheets(&sheet);
    }
    if !options.as_stored {
        let appearance = match &book.values {
            Values::Xlsx(_) => xlsx::appearance(SharedInput(input), &sheet)?,
            Values::Ods(_) => ods::appearance(SharedInput(input), &sheet)?,
            Values::Xls(book) => book.sheet(&sheet, max_text_bytes)?.appearance,
        };
        book.appearance = Some(appearance.sorted());
    }
    Ok((book, sheet, longest_string_len))
}

/// Lets calamine and this crate's XML reader take turns reading the same file. This is safe because
/// each reader seeks before it reads a part of the archive.
struct SharedInput<'a, R>(&'a RefCell<R>);

impl<R: Read> Read for SharedInput<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.borrow_mut().read(buffer)
    }
}

impl<R: Seek> Seek for SharedInput<'_, R> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.0.borrow_mut().seek(position)
    }
}

fn too_much_text(limit: u64) -> Error {
    let message = format!(
        "the cells repeat more than {} MiB of text, the limit for a workbook of this size",
        limit >> 20
    );
    Error::new("too-large", message, "shorten or remove the long text that is filled down a column")
}

fn damaged(error: impl Display) -> Error {
    // The library's message may quote the file, so sanitize and shorten it.
    let cause: String =
        error.to_string().chars().filter(|it| matches!(it, ' '..='~')).take(200).collect();
    let hint = "open the file in a spreadsheet, and save it as CSV or XLSX without a password";
    Error::new("bad-workbook", format!("the workbook is damaged or has a password: {cause}"), hint)
}

enum Values<R> {
    Xlsx(Box<Xlsx<R>>),
    Ods(Box<Ods<R>>),
    Xls(Box<Xls>),
}

struct Book<R> {
    values: Values<R>,
    /// The appearance of the chosen sheet. If `None`, cells are returned as stored, without
    /// formatting.
    appearance: Option<Appearance>,
    /// Maximum number of bytes of repeated text in the cells of a sheet.
    max_text_bytes: u64,
    /// The visible sheets with values, other than the chosen one.
    other_sheets: Vec<OtherSheet>,
}

impl<R: Read + Seek> Book<R> {
    fn worksheets(&self) -> Vec<Sheet> {
        let mut sheets: Vec<Sheet> = match &self.values {
            Values::Xls(book) => book.sheets(),
            Values::Xlsx(book) => book.sheets_metadata().to_vec(),
            Values::Ods(book) => book.sheets_metadata().to_vec(),
        };
        sheets.retain(|it| it.typ == SheetType::WorkSheet);
        sheets
    }

    fn describe_other_sheets(&mut self, chosen: &str) -> Vec<OtherSheet> {
        let mut sheets = self.worksheets();
        sheets.retain(|sheet| sheet.visible == SheetVisible::Visible && sheet.name != chosen);
        let describe = |sheet: &Sheet| {
            let mut other = OtherSheet::new(&sheet.name);
            let result = self.for_each_line(&sheet.name, |line| {
                other.add(&line);
                Ok::<bool, Error>(true)
            });
            other.finish(result.is_ok())
        };
        sheets.iter().filter_map(describe).collect()
    }

    /// Returns the sheet that holds the table.
    fn choose_sheet(
        &mut self,
        options: &Options,
        is_known_heading: &dyn Fn(&str) -> bool,
    ) -> Result<String, Error> {
        let sheets = self.worksheets();
        if sheets.len() > MAX_SHEETS {
            return Err(Error::too_large(format!(
                "the workbook has more than {MAX_SHEETS} sheets"
            )));
        }
        let all_names: Vec<&str> = sheets.iter().map(|it| it.name.as_str()).collect();
        let which_sheet_error = |cause: &str, choices: &[&str]| {
            let names: Vec<String> = sheets.iter().map(|it| format!("{:?}", it.name)).collect();
            let message = format!("{cause}; the sheets are {}", names.join(", "));
            Error::new("which-sheet", message, "choose a sheet")
                .with_remedy(Remedy::new("sheet", choices))
        };
        let candidates: Vec<&Sheet> = match &options.sheet {
            Some(name) if sheets.iter().any(|it| it.name == *name) => {
                sheets.iter().filter(|it| it.name == *name).collect()
            }
            Some(name) => sheets.iter().filter(|sheet| fold(&sheet.name) == fold(name)).collect(),
            None => sheets.iter().filter(|sheet| sheet.visible == SheetVisible::Visible).collect(),
        };
        if let (Some(name), []) = (&options.sheet, &candidates[..]) {
            return Err(which_sheet_error(
                &format!("the workbook has no sheet {name:?}"),
                &all_names,
            ));
        }
        let mut tables = Vec::new();
        let mut failure = Error::empty();
        for sheet in candidates {
            match self.sample(&sheet.name, options)?.find_headings(is_known_heading) {
                Ok(headings) => tables.push((sheet.name.clone(), headings.recognized_count)),
                Err(error) => failure = error,
            }
        }
        // Keep only the sheets with more than half as many recognized headings as the best sheet.
        // This drops sheets of notes that merely mention a few headings.
        let best = tables.iter().map(|(_, recognized_count)| *recognized_count).max().unwrap_or(0);
        tables.retain(|(_, recognized_count)| best == 0 || *recognized_count * 2 > best);
        let names: Vec<&str> = tables.iter().map(|(name, _)| name.as_str()).collect();
        match names[..] {
            [only] => Ok(only.to_owned()),
            [_, _, ..] => Err(which_sheet_error("several sheets could hold the table", &names)),
            [] if sheets.len() > 1 && options.heading_row.is_none() => Err(which_sheet_error(
                if options.sheet.is_some() {
                    "the sheet is empty"
                } else {
                    "no visible sheet has data"
                },
                &all_names,
            )),
            [] => Err(failure),
        }
    }

    fn sample(&mut self, sheet: &str, options: &Options) -> Result<Sample, Error> {
        let mut sample = Sample::new(options);
        self.for_each_line(sheet, |line| Ok::<bool, Error>(sample.add(line)))?;
        Ok(sample)
    }

    /// Passes each non-empty row of a sheet to `visit`. Stops when `visit` returns `false`.
    fn for_each_line<E: From<Error>>(
        &mut self,
        sheet: &str,
        visit: impl FnMut(Line) -> Result<bool, E>,
    ) -> Result<(), E> {
        let default_appearance = Appearance::default();
        let max_text_bytes = self.max_text_bytes;
        let appearance = self.appearance.as_ref().unwrap_or(&default_appearance);
        match &mut self.values {
            Values::Xlsx(book) => {
                let mut shared_text_bytes = 0;
                let mut reader = book.worksheet_cells_reader(sheet).map_err(damaged)?;
                let cells =
                    std::iter::from_fn(|| reader.next_cell_with_formula_metadata().transpose());
                let cells = cells.filter(|result| {
                    !result.as_ref().is_ok_and(|raw_cell| {
                        raw_cell.value == DataRef::Empty && raw_cell.formula.is_none()
                    })
                });
                let cells = cells.map(|raw_cell| {
                    let raw_cell = raw_cell.map_err(damaged)?;
                    let (row, column) = raw_cell.pos;
                    if let DataRef::SharedString(shared) = raw_cell.value {
                        shared_text_bytes += shared.len() as u64;
                        if shared_text_bytes > max_text_bytes {
                            return Err(too_much_text(max_text_bytes).at_line(u64::from(row) + 1));
                        }
                    }
                    let cell = match raw_cell.value {
                        DataRef::Empty => Cell::Error(cell::NO_RESULT.into()),
                        value => cell::from_data(&value.into()),
                    };
                    Ok((row, column, cell))
                });
                assemble(cells, appearance, max_text_bytes, visit)
            }
            Values::Ods(book) => {
                let values = book.worksheet_range(sheet).map_err(damaged)?;
                let formulas = match self.appearance {
                    Some(_) => book.worksheet_formula(sheet).map_err(damaged)?,
                    None => Default::default(),
                };
                // Scan the ranges of both values and formulas, because a formula without a result
                // can be outside the range of the values.
                let (values_bottom, values_right) = values.end().unwrap_or_default();
                let (formulas_bottom, formulas_right) = formulas.end().unwrap_or_default();
                let bottom = values_bottom.max(formulas_bottom);
                let right = values_right.max(formulas_right);
                let positions =
                    (0..=bottom).flat_map(|row| (0..=right).map(move |column| (row, column)));
                let cells = positions.filter_map(|position| {
                    let cell = match values.get_value(position) {
                        Some(value) if *value != Data::Empty => cell::from_data(value),
                        _ if formulas.get_value(position)?.is_empty() => return None,
                        // LibreOffice saves no value if the result is an empty text.
                        _ if appearance.formula_results
                            == appearance::FormulaResults::Calculated =>
                        {
                            return None;
                        }
                        _ => Cell::Error(cell::NO_RESULT.into()),
                    };
                    Some(Ok((position.0, position.1, cell)))
                });
                assemble(cells, appearance, max_text_bytes, visit)
            }
            Values::Xls(book) => assemble(
                book.sheet(sheet, max_text_bytes)?.cells().map(Ok),
                appearance,
                max_text_bytes,
                visit,
            ),
        }
    }
}
