//! Reference tables, as `table publish`, `table diff`, `table correlate` and nodes read them.
//!
//! A published file stays byte for byte, because the ledger holds its digest. Every reader must
//! therefore interpret the file in the same way, and none of them takes options. Publishing is
//! strict ([`read`], [`Table::refusal`]). Loading is lenient ([`load`]), because earlier releases
//! published tables without checking their codes.

mod correlation;
mod description;
mod hs;
mod list;
mod loading;
#[cfg(test)]
mod tests;

use std::{collections::BTreeSet, io::Cursor};

pub use correlation::{Correlation, codes_of_line};
pub use description::describe;
pub use hs::edition;
pub use list::List;
pub use loading::{Loaded, load};
use precinto_protocol::tables::TableKind;
use precinto_tabular::{Error, Format, Head, Misread, Options, Row, fold};
use serde::de::IgnoredAny;

use crate::RowError;

/// Maximum number of rows in [`Table::understood`].
const MAX_UNDERSTOOD: usize = 100;

/// Maximum number of errors in [`Table::errors`].
const MAX_ERRORS: usize = 1000;

/// Maximum number of lines that a message names.
const MAX_NAMED: usize = 10;

const SAVE_HINT: &str =
    "save the table alone as CSV in UTF-8, with the headings in the first row, and use that file";
const ROW_HINT: &str =
    "give each row one cell for each heading, and put quotes around text that has the separator";

/// The contents of a reference table.
#[derive(Clone, Debug)]
pub struct Table {
    /// Format and headings.
    pub head: Head,
    /// Number of rows; 0 for a JSON document that is not a table, such as a schema.
    pub rows: u32,
    /// The first 1,000 errors. A table with errors must not be published.
    pub errors: Vec<RowError>,
    /// Line and normalized codes of the first 100 rows that have codes. A row of a correlation
    /// table has two codes, `from` and `to`, of which one may be empty.
    pub understood: Vec<(u64, Vec<String>)>,
    /// The codes of records that the table checks, if any.
    pub list: Option<List>,
    /// Year of the HS edition, if the table checks HS codes.
    pub edition: Option<String>,
    /// Headings of the columns from which codes were read.
    pub columns: Vec<String>,
    /// Normalized codes of a table that checks records.
    pub codes: BTreeSet<String>,
    /// Lines that have no code and are ignored, such as subtitles and totals.
    pub skipped: Vec<u64>,
    /// Positions of `columns`.
    positions: Vec<usize>,
    /// Rows of a correlation table.
    pairs: Vec<[String; 2]>,
}

/// Reads a reference table as nodes and `table correlate` will.
///
/// # Errors
/// If the file is unreadable or too large, a required column is missing (`no-codes`), or the
/// label of an HS table names no edition (`bad-label`). Bad rows are in [`Table::errors`].
pub fn read(bytes: &[u8], kind: TableKind, name: &str, label: &str) -> Result<Table, Error> {
    let Some(list) = List::of(kind, name) else {
        return if kind == TableKind::Correlation {
            correlation::read(bytes)
        } else {
            other(bytes)
        };
    };
    let edition = (list == List::Hs).then(|| edition(label)).transpose()?;
    Ok(Table { edition, ..checking(bytes, list)? })
}

/// Reads the headings and all cells as text, to compare two versions of the table `name`.
///
/// # Errors
/// If the file is unreadable, or a row does not fit the headings.
pub fn cells(bytes: &[u8], name: &str) -> Result<(Vec<String>, Vec<Vec<String>>), Error> {
    let start = |head: Head| Ok((head.headings, Vec::new()));
    scan(bytes, List::of(TableKind::Codes, name), start, |(_, rows), row| {
        if let Some(problem) = row.problem {
            return Err(Error::new("bad-rows", problem, ROW_HINT).at(row.line));
        }
        rows.push(row.cells.iter().map(|cell| cell.text().to_owned()).collect());
        Ok(())
    })
}

/// Names the first of these lines: "line 2", "lines 2, 3".
pub fn name_lines(lines: impl IntoIterator<Item = u64>) -> String {
    let lines: BTreeSet<u64> = lines.into_iter().collect();
    let first: Vec<String> = lines.iter().take(MAX_NAMED).map(u64::to_string).collect();
    let plural = if lines.len() == 1 { "" } else { "s" };
    let more = if lines.len() > MAX_NAMED { " and others" } else { "" };
    format!("line{plural} {}{more}", first.join(", "))
}

impl Table {
    /// Returns the reason why the table must not be published, if there is one.
    pub fn refusal(&self) -> Option<Error> {
        let first = self.errors.first()?;
        let lines = name_lines(self.errors.iter().map(|error| error.line));
        let (code, cause) = match (self.list, first.field.is_empty()) {
            (Some(_), true) => ("no-codes", "rows that cannot be read"),
            (None, true) => ("bad-rows", "rows that cannot be read"),
            (Some(_), false) => ("bad-codes", "codes that no record can match"),
            (None, false) => ("bad-codes", "codes that cannot be read"),
        };
        Some(Error::new(code, format!("the table has {cause}: {lines}"), first.hint.clone()))
    }

    fn new(head: Head, list: Option<List>, positions: Vec<usize>) -> Table {
        Table {
            columns: positions.iter().map(|at| head.headings[*at].clone()).collect(),
            head,
            rows: 0,
            errors: Vec::new(),
            understood: Vec::new(),
            list,
            edition: None,
            codes: BTreeSet::new(),
            skipped: Vec::new(),
            positions,
            pairs: Vec::new(),
        }
    }

    /// Counts a row and returns the codes that `normalize` finds in its code columns; `None` for
    /// a row with errors or without codes.
    fn add(
        &mut self,
        row: &Row,
        normalize: impl Fn(&str) -> Result<Vec<String>, Misread>,
    ) -> Option<Vec<String>> {
        self.rows = self.rows.saturating_add(1);
        let (mut codes, mut errors) = (Vec::new(), Vec::new());
        if let Some(problem) = &row.problem {
            errors.push(RowError::of_row(row.line, problem.clone(), ROW_HINT));
        } else {
            for (at, column) in self.positions.iter().zip(&self.columns) {
                let text = row.cells[*at].text();
                match normalize(text) {
                    Ok(found) => codes.extend(found),
                    Err(misread) => errors.push(RowError::of_cell(row.line, column, text, misread)),
                }
            }
        }
        if !errors.is_empty() {
            self.errors.extend(errors);
            self.errors.truncate(MAX_ERRORS);
            return None;
        }
        if codes.iter().all(String::is_empty) {
            if !self.positions.is_empty() {
                self.skipped.push(row.line);
            }
            return None;
        }
        if self.understood.len() < MAX_UNDERSTOOD {
            self.understood.push((row.line, codes.clone()));
        }
        Some(codes)
    }
}

/// Reads a table that checks records.
fn checking(bytes: &[u8], list: List) -> Result<Table, Error> {
    if bytes.len() as u64 > list.max_bytes() {
        let limit = list.max_bytes() >> 20;
        let message = format!("nodes do not load a table of this kind that exceeds {limit} MiB");
        return Err(Error::new("too-large", message, "remove the columns that are not needed"));
    }
    let start = |head: Head| {
        let position = list.column(&head.headings)?;
        Ok(Table::new(head, Some(list), vec![position]))
    };
    let table = scan(bytes, Some(list), start, |table, row| {
        let codes = table.add(&row, |text| list.codes(text));
        table.codes.extend(codes.into_iter().flatten());
        Ok(())
    });
    let table = table.map_err(|error| Error { code: "no-codes", ..error })?;
    if table.codes.is_empty() && table.errors.is_empty() {
        let message = "the table has no codes, so every record would be refused";
        return Err(Error::new("no-codes", message, "add a row for each valid code"));
    }
    Ok(table)
}

/// Reads a table whose codes mean nothing to Precinto, or a JSON document such as a schema.
fn other(bytes: &[u8]) -> Result<Table, Error> {
    let text = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes).trim_ascii_start();
    let document = || {
        serde_json::from_slice::<IgnoredAny>(text).ok()?;
        let (format, encoding) = (Format::Json, Some("UTF-8"));
        let head = Head { format, encoding, line: 1, ..Head::default() };
        Some(Table::new(head, None, Vec::new()))
    };
    if let Some(table) = text.starts_with(b"{").then(document).flatten() {
        return Ok(table);
    }
    let start = |head| Ok(Table::new(head, None, Vec::new()));
    let table = scan(bytes, None, start, |table, row| {
        table.add(&row, |_| Ok(Vec::new()));
        Ok(())
    });
    match table {
        Ok(table) if table.errors.is_empty() => Ok(table),
        // An array may hold values that are not rows.
        table => text.starts_with(b"[").then(document).flatten().map_or(table, Ok),
    }
}

/// Runs the table reader without options, and replaces hints that name options.
fn scan<S>(
    bytes: &[u8],
    list: Option<List>,
    start: impl FnOnce(Head) -> Result<S, Error>,
    row: impl FnMut(&mut S, Row) -> Result<(), Error>,
) -> Result<S, Error> {
    let is_known = |heading: &str| {
        let heading = fold(heading);
        let own = list.map(List::headings).unwrap_or_default();
        heading == "from" || list::HEADINGS.iter().chain(own).any(|known| *known == heading)
    };
    let read =
        precinto_tabular::read(Cursor::new(bytes), &Options::default(), is_known, start, row);
    read.map_err(|error| {
        if error.hint.contains("--") { Error { hint: SAVE_HINT.into(), ..error } } else { error }
    })
}

/// Finds the column with the first of these folded `names` that is among the headings.
///
/// A heading that is spelled exactly like the name is preferred to its other spellings.
fn find_column(headings: &[String], names: &[&str]) -> Result<usize, Error> {
    for name in names {
        let matching = |same: &dyn Fn(&str) -> bool| -> Vec<usize> {
            (0..headings.len()).filter(|at| same(&headings[*at])).collect()
        };
        let exact = matching(&|heading| heading == *name);
        let found = if exact.is_empty() { matching(&|it| fold(it) == *name) } else { exact };
        match found[..] {
            [] => {}
            [only] => return Ok(only),
            _ => {
                let message = format!("the table has more than one column {name:?}");
                return Err(Error::new("no-codes", message, "rename all of them but one"));
            }
        }
    }
    let name = names.first().copied().unwrap_or_default();
    let shown = &headings[..headings.len().min(MAX_NAMED)];
    let message = format!("the table has no column {name:?}; its headings start with {shown:?}");
    Err(Error::new("no-codes", message, format!("put the codes in a column named `{name}`")))
}
