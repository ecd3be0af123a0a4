//! XLSX and ODS workbooks, read with calamine.

mod archive;
mod cell;
mod ods;

use std::{
    fmt::Display,
    io::{Read, Seek},
};

pub(crate) use archive::kind;
use calamine::{DataRef, Ods, Reader, Sheet, SheetType, SheetVisible, Xlsx};

use crate::{
    Cell, Error, Format, Head, MAX_COLUMNS, MAX_FILE_BYTES, MAX_ROW_BYTES,
    MAX_SHARED_STRINGS_BYTES, Options, Row, fold,
    grid::{Headings, Line, Sample},
};

/// Most sheets among which the table is sought.
const MAX_SHEETS: usize = 256;

/// Bytes of shared text that cells may repeat for each inflated byte, beyond [`MAX_SHARED_STRINGS_BYTES`]. A cell takes
/// about 35 bytes, so a table of any length can average 140 bytes in each cell.
const MAX_EXPANSION: u64 = 4;

/// Length of a shared text above which the limits are checked in a first pass, before the caller spends time on rows.
const LONG_TEXT_BYTES: u64 = 4096;

pub(crate) fn read<S, E: From<Error>>(
    mut input: impl Read + Seek,
    format: Format,
    options: &Options,
    is_known: &dyn Fn(&str) -> bool,
    start: impl FnOnce(Head) -> Result<S, E>,
    mut row: impl FnMut(&mut S, Row) -> Result<(), E>,
) -> Result<S, E> {
    let (inflated, longest) = archive::check(&mut input, format)?;
    let max_text = (MAX_SHARED_STRINGS_BYTES + MAX_EXPANSION * inflated).min(MAX_FILE_BYTES);
    input.rewind().map_err(Error::io)?;
    let mut book = match format {
        Format::Ods => Book::Ods(Box::new(Ods::new(input).map_err(damaged)?)),
        _ => Book::Xlsx(Box::new(Xlsx::new(input).map_err(damaged)?), max_text),
    };
    let (sheet, Headings { line, names, .. }) = book.choose(options, is_known)?;
    if longest > LONG_TEXT_BYTES {
        book.lines(&sheet, |_| Ok::<bool, Error>(true))?;
    }
    let head = Head {
        format,
        encoding: None,
        sheet: Some(sheet.clone()),
        line,
        headings: names.clone(),
        ..Head::default()
    };
    let mut state = start(head)?;
    book.lines(&sheet, |found| {
        if found.number > line
            && let Some(fitted) = found.into_row(&names, true)
        {
            row(&mut state, fitted)?;
        }
        Ok::<bool, E>(true)
    })?;
    Ok(state)
}

fn expanded(limit: u64) -> Error {
    let message = format!(
        "the cells repeat more than {} MiB of text, the limit for a workbook of this size",
        limit >> 20
    );
    Error::new("too-large", message, "shorten or remove the long text that is filled down a column")
}

fn damaged(error: impl Display) -> Error {
    // A library's message can quote the file.
    let cause: String =
        error.to_string().chars().filter(|it| matches!(it, ' '..='~')).take(200).collect();
    let hint = "open the file in a spreadsheet, and save it as CSV or XLSX without a password";
    Error::new("bad-workbook", format!("the workbook is damaged or has a password: {cause}"), hint)
}

enum Book<R> {
    /// A workbook, and the most bytes of shared text in the cells of a sheet.
    Xlsx(Box<Xlsx<R>>, u64),
    Ods(Box<Ods<R>>),
}

impl<R: Read + Seek> Book<R> {
    /// Returns the sheet that holds the table, and its headings.
    fn choose(
        &mut self,
        options: &Options,
        is_known: &dyn Fn(&str) -> bool,
    ) -> Result<(String, Headings), Error> {
        let mut sheets: Vec<Sheet> = match self {
            Book::Xlsx(book, _) => book.sheets_metadata().to_vec(),
            Book::Ods(book) => book.sheets_metadata().to_vec(),
        };
        sheets.retain(|it| it.typ == SheetType::WorkSheet);
        if sheets.len() > MAX_SHEETS {
            return Err(Error::too_large(format!(
                "the workbook has more than {MAX_SHEETS} sheets"
            )));
        }
        let undecided = |cause: &str| {
            let names: Vec<String> = sheets.iter().map(|it| format!("{:?}", it.name)).collect();
            let message = format!("{cause}; the sheets are {}", names.join(", "));
            Error::new("which-sheet", message, "choose a sheet with --sheet")
        };
        let candidates: Vec<&Sheet> = match &options.sheet {
            Some(name) if sheets.iter().any(|it| it.name == *name) => {
                sheets.iter().filter(|it| it.name == *name).collect()
            }
            Some(name) => sheets.iter().filter(|it| fold(&it.name) == fold(name)).collect(),
            None => sheets.iter().filter(|it| it.visible == SheetVisible::Visible).collect(),
        };
        if let (Some(name), []) = (&options.sheet, &candidates[..]) {
            return Err(undecided(&format!("the workbook has no sheet {name:?}")));
        }
        let (mut tables, mut failure) = (Vec::new(), Error::empty());
        for sheet in candidates {
            let mut sample = Sample::new(options.heading_row);
            self.lines(&sheet.name, |line| Ok::<bool, Error>(sample.add(line)))?;
            match sample.headings(is_known) {
                Ok(headings) => tables.push((sheet.name.clone(), headings)),
                Err(error) => failure = error,
            }
        }
        // A sheet of notes can mention a few headings.
        let best = tables.iter().map(|it| it.1.known).max().unwrap_or(0);
        tables.retain(|it| best == 0 || it.1.known * 2 > best);
        match tables.pop() {
            Some(table) if tables.is_empty() => Ok(table),
            Some(_) => Err(undecided("several sheets could hold the table")),
            None if sheets.len() > 1 && options.heading_row.is_none() => {
                Err(undecided(if options.sheet.is_some() {
                    "the sheet is empty"
                } else {
                    "no visible sheet has data"
                }))
            }
            None => Err(failure),
        }
    }

    /// Passes each non-empty row of a sheet to `visit`, until that returns false.
    fn lines<E: From<Error>>(
        &mut self,
        sheet: &str,
        visit: impl FnMut(Line) -> Result<bool, E>,
    ) -> Result<(), E> {
        match self {
            Book::Xlsx(book, max_text) => {
                let mut text = 0;
                let mut reader = book.worksheet_cells_reader(sheet).map_err(damaged)?;
                let cells =
                    std::iter::from_fn(|| reader.next_cell_with_formula_metadata().transpose());
                let cells = cells.map(|found| {
                    let found = found.map_err(damaged)?;
                    if let DataRef::SharedString(shared) = found.value {
                        text += shared.len() as u64;
                        if text > *max_text {
                            return Err(expanded(*max_text).at(u64::from(found.pos.0) + 1));
                        }
                    }
                    let cell = match found.value {
                        DataRef::Empty if found.formula.is_some() => {
                            Cell::Error("a formula without a result; open and save the workbook to calculate it".into())
                        }
                        value => cell::of(&value.into()),
                    };
                    Ok((u64::from(found.pos.0), found.pos.1 as usize, cell))
                });
                assemble(cells, visit)
            }
            Book::Ods(book) => {
                let range = book.worksheet_range(sheet).map_err(damaged)?;
                let (top, left) = range.start().unwrap_or_default();
                let cells = range.used_cells().map(|(row, column, value)| {
                    Ok((u64::from(top) + row as u64, left as usize + column, cell::of(value)))
                });
                assemble(cells, visit)
            }
        }
    }
}

/// Groups cells, which have their row and column counted from 0, into lines.
fn assemble<E: From<Error>>(
    cells: impl Iterator<Item = Result<(u64, usize, Cell), Error>>,
    mut visit: impl FnMut(Line) -> Result<bool, E>,
) -> Result<(), E> {
    let (mut line, mut bytes) = (Line { number: 0, cells: Vec::new() }, 0);
    for found in cells {
        let (row, column, cell) = found?;
        let number = row + 1;
        if cell.is_empty() {
            continue;
        }
        if (number, column) < (line.number, line.cells.len()) {
            return Err(damaged("the cells are out of order").at(number).into());
        }
        if number > line.number {
            let done = std::mem::replace(&mut line, Line { number, cells: Vec::new() });
            if done.number > 0 && !visit(done)? {
                return Ok(());
            }
            bytes = 0;
        }
        bytes += cell.text().len();
        if bytes > MAX_ROW_BYTES {
            return Err(Error::long_row(number, MAX_ROW_BYTES).into());
        }
        if column >= MAX_COLUMNS {
            return Err(Error::wide_row(number).into());
        }
        line.cells.resize(column, Cell::Empty);
        line.cells.push(cell);
    }
    if line.number > 0 {
        visit(line)?;
    }
    Ok(())
}
