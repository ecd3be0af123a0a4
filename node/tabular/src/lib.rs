//! Reads tables from the files that spreadsheets and databases save.
//!
//! # Mental model
//! [`read`] recognizes a file by its content, finds the headings, and passes the caller one
//! [`Head`] and then each [`Row`]. The formats are delimited text, XLSX, XLS, ODS, JSON and JSON
//! Lines. A [`Cell`] holds a value as its author sees it. The caller knows the type of each column,
//! and converts cells with a [`Spelling`].
//!
//! [`read_lines`] serves files that may have no headings, and [`xml_elements`] serves XML messages.
//!
//! Errors have three scopes: an [`Error`] refuses the file, [`Row::problem`] marks a row, and a
//! [`Misread`] refuses a value.
//!
//! # Invariants
//! * An ambiguous value or an undecodable byte is refused, with the [`Remedy`] that resolves it.
//! * Every row below the headings reaches the caller, except empty rows and exact copies of the
//!   heading rows. Hidden rows, struck values, titles and notes are marked, and the caller decides
//!   about them.
//! * The other visible sheets of a workbook are listed in its [`Head`].
//! * Line numbers are those that an editor or a spreadsheet shows.
//! * Time is linear in the size of the input. The `MAX_` constants bound memory, and no input
//!   causes a panic.
//! * An [`Error`] can occur after some rows were delivered, so the caller must read to the
//!   end before it acts.
//!
//! # What this crate must never depend on
//! Our other crates, the network, clocks, and the machine's locale or time zone.
#![forbid(unsafe_code)]

mod delimited;
mod encoding;
mod error;
mod formula;
mod grid;
mod json;
mod kind;
mod remedy;
mod table;
mod text;
mod values;
mod workbook;
mod xml;

use std::io::{Cursor, Read, Seek, SeekFrom};

pub use error::Error;
pub use formula::escape_formulas;
use kind::{Kind, unsupported, unsupported_xml};
pub use remedy::Remedy;
pub use table::{Cell, Format, FormattedNumber, Head, Options, OtherSheet, Row, RowKind};
use text::Source;
pub use values::{
    ConventionNotice, ConversionEvidence, DayOrder, DecimalSign, Evidence, Misread, Spelling,
    TypedDates, TypedNumbers, fold, normalize_nfc, normalize_to_ascii, typed_number,
};
pub use xml::{Element, xml_elements};

/// Largest file, in bytes.
pub const MAX_FILE_BYTES: u64 = 2 << 30;
/// Longest row, in bytes of UTF-8.
pub const MAX_ROW_BYTES: usize = 2 << 20;
/// Largest number of columns.
pub const MAX_COLUMNS: usize = 16_384;
/// Maximum size of one document that [`json_documents`] returns, in bytes.
pub const MAX_DOCUMENT_BYTES: usize = 64 << 20;
/// Maximum uncompressed size of an XLSX workbook, in bytes.
pub const MAX_INFLATED_BYTES: u64 = 2 << 30;
/// Maximum uncompressed size of an XLSX workbook's shared strings, in bytes. These strings are held
/// in memory.
pub const MAX_SHARED_STRINGS_BYTES: u64 = 128 << 20;
/// Maximum uncompressed size of an ODS workbook, in bytes. The whole workbook is held in memory.
pub const MAX_ODS_INFLATED_BYTES: u64 = 256 << 20;
/// Largest number of cells in an ODS workbook, including the empty cells before and between values.
pub const MAX_ODS_CELLS: u64 = 2_000_000;
/// Maximum size of an XLS workbook, in bytes. The whole workbook is held in memory.
pub const MAX_XLS_BYTES: u64 = 64 << 20;

/// Reads a table: calls `start` with the headings, then `visit_row` for each row, and returns the
/// state that `start` created.
///
/// `is_known` says whether a heading means something to the caller. The reader uses it to find the
/// separator, the sheet, and the heading row below title rows.
///
/// # Errors
/// If the file is not a readable table or exceeds a limit, or if `start` or `visit_row` fails.
pub fn read<S, E: From<Error>>(
    mut input: impl Read + Seek,
    options: &Options,
    is_known: impl Fn(&str) -> bool,
    start: impl FnOnce(Head) -> Result<S, E>,
    mut visit_row: impl FnMut(&mut S, Row) -> Result<(), E>,
) -> Result<S, E> {
    let mut start = Some(start);
    let mut state = None;
    let mut visitor_error = None;
    let mut visit = |item| {
        let result = match item {
            Item::Head(head) => start.take().expect("a reader emits the head only once")(*head)
                .map(|initial| state = Some(initial)),
            Item::Row(next_row) => {
                visit_row(state.as_mut().expect("a reader emits the head before any row"), next_row)
            }
        };
        result.map_err(|error| {
            visitor_error = Some(error);
            Stop::Visitor
        })
    };
    match visit_table(&mut input, options, &is_known, &mut visit) {
        Ok(()) => Ok(state.expect("a reader that succeeds has emitted the head")),
        Err(Stop::Reader(error)) => Err(error.into()),
        Err(Stop::Visitor) => Err(visitor_error.expect("the visitor stored its error")),
    }
}

/// Combines `Read` and `Seek` for use as a trait object. The readers are then compiled once, in
/// this crate, and not for each caller.
trait Input: Read + Seek {}

impl<T: Read + Seek> Input for T {}

/// An item that [`visit_table`] passes to its visitor.
enum Item {
    Head(Box<Head>),
    Row(Row),
}

/// The reason why [`visit_table`] ended early.
enum Stop {
    Reader(Error),
    Visitor,
}

impl From<Error> for Stop {
    fn from(error: Error) -> Stop {
        Stop::Reader(error)
    }
}

/// The body of [`read`], without its type parameters.
fn visit_table(
    mut input: &mut dyn Input,
    options: &Options,
    is_known: &dyn Fn(&str) -> bool,
    visit: &mut dyn FnMut(Item) -> Result<(), Stop>,
) -> Result<(), Stop> {
    let mut position = 0;
    // Both closures need the visitor, but only one can capture it. `start` therefore returns it as
    // the state that `visit_row` receives.
    let start = move |head| {
        let visit = visit;
        visit(Item::Head(Box::new(head)))?;
        Ok(visit)
    };
    let visit_row = |visit: &mut &mut dyn FnMut(Item) -> Result<(), Stop>, next_row: Row| {
        position += 1;
        visit(Item::Row(Row { position, ..next_row }))
    };
    let result = match kind_of(&mut input)? {
        Kind::Workbook(format) => {
            workbook::read(input, format, options, is_known, start, visit_row)
        }
        Kind::Xml(_) => Err(unsupported_xml().into()),
        Kind::UnsupportedTable(error) => Err(error.into()),
        Kind::Text(detected_encoding) => {
            let (encoding, encoding_guessed) =
                encoding::choose(&mut input, detected_encoding, options)?;
            let start = |head| start(Head { encoding_guessed, ..head });
            let mut source = Source { input: &mut input, encoding };
            if json::starts_like_json(&mut source)? {
                json::read(&mut source, is_known, start, visit_row)
            } else {
                delimited::read(&mut source, options, is_known, start, visit_row)
            }
        }
    };
    result.map(|_| ())
}

/// Calls `visit_line` for every non-empty line, with its line number and cells. Returns a [`Head`]
/// without headings.
///
/// The separator comes from the options or from the file's `sep=` line, and defaults to a tab.
/// `is_known` is used only to choose the sheet of a workbook.
///
/// # Errors
/// If the file is neither delimited text nor a workbook, if it exceeds a limit, or if `visit_line`
/// fails.
pub fn read_lines(
    mut input: impl Read + Seek,
    options: &Options,
    is_known: impl Fn(&str) -> bool,
    mut visit_line: impl FnMut(u64, Vec<Cell>) -> Result<(), Error>,
) -> Result<Head, Error> {
    visit_lines(&mut input, options, &is_known, &mut visit_line)
}

/// The body of [`read_lines`], without its type parameters.
fn visit_lines(
    mut input: &mut dyn Input,
    options: &Options,
    is_known: &dyn Fn(&str) -> bool,
    visit_line: &mut dyn FnMut(u64, Vec<Cell>) -> Result<(), Error>,
) -> Result<Head, Error> {
    match kind_of(&mut input)? {
        Kind::Workbook(format) => {
            workbook::read_lines(input, format, options, is_known, visit_line)
        }
        Kind::Xml(_) => Err(unsupported_xml()),
        Kind::UnsupportedTable(error) => Err(error),
        Kind::Text(detected_encoding) => {
            let (encoding, encoding_guessed) =
                encoding::choose(&mut input, detected_encoding, options)?;
            let mut source = Source { input: &mut input, encoding };
            if json::starts_like_json(&mut source)? {
                let hint = "save the list as text, CSV or XLSX, or check declarations with \
                              `precinto aeo check --declarations FILE`";
                return Err(unsupported("a JSON document", hint));
            }
            let format = delimited::read_lines(&mut source, options, visit_line)?;
            Ok(Head {
                format,
                encoding: Some(encoding.name()),
                encoding_guessed,
                ..Head::default()
            })
        }
    }
}

/// Checks the file's size, and recognizes its kind.
fn kind_of(input: &mut (impl Read + Seek)) -> Result<Kind, Error> {
    if input.seek(SeekFrom::End(0)).map_err(Error::io)? > MAX_FILE_BYTES {
        return Err(Error::too_large(format!("the file has more than {MAX_FILE_BYTES} bytes")));
    }
    Kind::detect(input)
}

/// Splits a file into JSON documents, each with the line on which it starts.
///
/// The file holds one document, an array of documents, or JSON Lines, in any encoding. A broken
/// line of JSON Lines is returned like the others, so that the caller can report it as one bad
/// document.
///
/// # Errors
/// If the file is a table (code `is-a-table`), is not text, or has a syntax error outside JSON
/// Lines.
pub fn json_documents(bytes: &[u8]) -> Result<Vec<(u64, String)>, Error> {
    let table_error = |hint: &str| Error::new("is-a-table", "the file is a table, not JSON", hint);
    let import_hint = "file the rows of a table with `precinto record import`";
    let mut input = Cursor::new(bytes);
    let detected_encoding = match Kind::detect(&mut input)? {
        Kind::Text(detected_encoding) => detected_encoding,
        Kind::Xml(_) => return Err(unsupported_xml()),
        Kind::Workbook(_) => return Err(table_error(import_hint)),
        Kind::UnsupportedTable(error) => return Err(table_error(&error.hint)),
    };
    // Replace the usual hint, because the commands that read documents have no `--encoding` option.
    let (encoding, _) = encoding::choose(&mut input, detected_encoding, &Options::default())
        .map_err(|error| Error { hint: "save the file as UTF-8".into(), remedy: None, ..error })?;
    let mut source = Source { input: &mut input, encoding };
    if source.read_from_start()?.peek_after_whitespace()?.is_none() {
        return Ok(Vec::new());
    }
    if !json::starts_like_json(&mut source)? {
        return Err(table_error(import_hint));
    }
    json::documents(&mut source)
}
