//! Reads reference tables, for nodes and for `table publish`, `table diff` and `table correlate`.
//!
//! A published file is never altered, because the ledger holds its digest. Every reader must
//! therefore interpret the file in the same way: by the version's [`Layout`], or by the *default
//! reading* if the version has none. The default reading is the behaviour of the releases before
//! layouts existed, and never changes.
//!
//! Publishing is strict ([`prepare`], [`Table::refusal`]). Loading is lenient ([`load`]), because
//! earlier releases published tables without checking them.

mod advice;
mod contents;
mod correlation;
mod description;
mod groups;
mod hs;
mod labels;
mod layout;
mod list;
mod loading;
mod places;
mod publishing;
mod rates;

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hash, Hasher},
};

pub use advice::{Advice, advise};
pub use contents::Contents;
pub use correlation::{Correlation, codes_of_line};
pub use description::describe;
use groups::Groups;
pub use hs::edition;
pub use layout::Layout;
use layout::{is_skipped_bad_row, scan};
pub use list::List;
pub use loading::{LoadedCodes, load};
pub use places::PlaceNames;
use precinto_protocol::tables::TableKind;
use precinto_tabular::{Cell, Error, Format, Head, Misread, Remedy, Row, RowKind, fold};
pub use publishing::{Choices, Publication, prepare};
pub use rates::ExchangeRates;
use serde::de::IgnoredAny;

use crate::{Notice, Place, RowError};

/// Maximum number of rows in [`Table::preview_rows`].
const MAX_PREVIEW_ROWS: usize = 100;

/// Maximum number of errors in [`Table::errors`].
const MAX_ERRORS: usize = 1000;

/// Maximum number of additional passes that skip newly found bad rows.
const MAX_SKIP_PASSES: usize = 3;

/// Maximum number of lines or headings listed in a message.
const MAX_LISTED: usize = 10;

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
    /// The first 100 rows that have codes, each as its position and its normalized codes. A row of
    /// a correlation table has two codes, `from` and `to`, one of which may be empty.
    pub preview_rows: Vec<(Place, Vec<String>)>,
    /// The code list that the table supplies for validating records, if any.
    pub list: Option<List>,
    /// Year of the HS edition, if this is the table of HS codes.
    pub edition: Option<String>,
    /// Headings of the columns from which codes were read.
    pub columns: Vec<String>,
    /// The normalized codes, if the table is used to validate records.
    pub codes: BTreeSet<String>,
    /// Maps labels to their descriptions. Empty unless this is a table of labels.
    descriptions: BTreeMap<String, String>,
    /// Lines that have no code and are ignored, such as subtitles and totals.
    pub rows_without_code: Vec<Place>,
    /// Lines of the bad rows that the publisher chose to skip.
    pub skipped_bad_rows: Vec<Place>,
    /// Lines of all rows with errors.
    pub bad_lines: BTreeSet<u64>,
    /// Lines with a value in a column that has no heading.
    rows_with_unheaded_values: Vec<Place>,
    /// Positions of `columns`.
    positions: Vec<usize>,
    /// Rows of a correlation table.
    pairs: Vec<[String; 2]>,
    /// Lines of a correlation table with one empty cell.
    unpaired_rows: Vec<Place>,
    /// Hash of all cells, to compare two readings of one file.
    cells_hash: u64,
    /// Lines that the sheet hides.
    hidden: Vec<Place>,
    /// Lines with a cell that is struck through or has no usable value.
    doubtful_rows: Vec<Place>,
    /// The first few non-ASCII values, shortened, for checking a guessed encoding.
    encoding_samples: Vec<String>,
}

/// The purpose for which Precinto uses a table's codes.
#[derive(Clone, Copy, PartialEq)]
enum Usage {
    /// Nodes validate the codes in records against the table.
    Validation(List),
    /// The table converts codes between two HS editions.
    Correlation,
    /// The codes are not interpreted.
    Other,
}

impl Usage {
    fn of(kind: TableKind, name: &str) -> Usage {
        let usage_without_list =
            if kind == TableKind::Correlation { Usage::Correlation } else { Usage::Other };
        List::of(kind, name).map_or(usage_without_list, Usage::Validation)
    }

    fn list(self) -> Option<List> {
        if let Usage::Validation(list) = self { Some(list) } else { None }
    }

    fn read(self, bytes: &[u8], layout: Option<&Layout>) -> Result<Table, Error> {
        let mut table = self.read_once(bytes, layout)?;
        let Some(mut layout) = layout.filter(|it| it.skip_bad).cloned() else { return Ok(table) };
        // Read the table again, because skipping one row can make another row invalid. For example,
        // the tariff group `0101.2` is valid only while the table has a longer code that begins
        // with it.
        for _ in 0..MAX_SKIP_PASSES {
            if !table.bad_lines.is_empty() {
                layout.skip.append(&mut table.bad_lines);
                table = self.read_once(bytes, Some(&layout))?;
            }
        }
        Ok(table)
    }

    /// Returns the layout with `skip_bad` expanded into the line numbers of the skipped rows.
    fn expand_skipped_rows(
        self,
        bytes: &[u8],
        mut layout: Option<Layout>,
    ) -> Result<Option<Layout>, Error> {
        if let Some(layout) = layout.as_mut().filter(|it| it.skip_bad) {
            layout.skip =
                self.read(bytes, Some(layout))?.skipped_bad_rows.iter().map(|it| it.line).collect();
        }
        Ok(layout)
    }

    fn read_once(self, bytes: &[u8], layout: Option<&Layout>) -> Result<Table, Error> {
        match (self, layout) {
            (Usage::Validation(list), _) => read_code_list(bytes, list, layout),
            (Usage::Correlation, _) => correlation::read(bytes, layout),
            (Usage::Other, Some(_)) => read_uninterpreted(bytes, layout),
            (Usage::Other, None) => read_table_or_document(bytes),
        }
    }
}

/// Formats line numbers for a message: "line 2", "lines 2, 3". A long list is abbreviated.
pub fn format_line_numbers(lines: impl IntoIterator<Item = impl Into<Place>>) -> String {
    let lines: BTreeSet<Place> = lines.into_iter().map(Into::into).collect();
    let first: Vec<String> = lines.iter().take(MAX_LISTED).map(Place::to_string).collect();
    let plural = if lines.len() == 1 { "" } else { "s" };
    let more = lines.len().saturating_sub(MAX_LISTED);
    let more = if more > 0 { format!(" and {more} others") } else { String::new() };
    format!("line{plural} {}{more}", first.join(", "))
}

impl Table {
    /// Returns the reason why the table must not be published, if there is one.
    pub fn refusal(&self) -> Option<Error> {
        let first = self.errors.first()?;
        // `shares_lines` means that several rows start on one line, as in compact JSON.
        let lines = match self.head.shares_lines {
            true => format_line_numbers(self.errors.iter().map(RowError::place)),
            false => format_line_numbers(self.bad_lines.iter().copied()),
        };
        let (code, cause) = match (self.list, first.field.is_empty()) {
            (Some(_), true) => ("no-codes", "rows that cannot be read"),
            (None, true) => ("bad-rows", "rows that cannot be read"),
            (Some(_), false) => ("bad-codes", "codes that no record can match"),
            (None, false) => ("bad-codes", "codes that cannot be read"),
        };
        let mut error =
            Error::new(code, format!("the table has {cause}: {lines}"), first.hint.clone());
        if !self.head.shares_lines {
            error.hint += "; or publish the file as it is, and let the bad rows admit no code";
            error.remedy = Some(Remedy::without_choices("skip_bad"));
        }
        Some(error)
    }

    fn place(&self, row: &Row) -> Place {
        Place { line: row.line, position: self.head.shares_lines.then_some(row.position as u32) }
    }

    /// Returns the notices for the publisher. `is_encoding_guessed` adds a notice about the guessed
    /// encoding.
    fn notices(&self, is_encoding_guessed: bool) -> Vec<Notice> {
        let kinds = [
            ("accepted-rows", "accepted bad rows admit no code", &self.skipped_bad_rows),
            (
                "values-without-heading",
                "values in a column without a heading are part of the table, but are not codes",
                &self.rows_with_unheaded_values,
            ),
            ("rows-without-code", "rows without a code are ignored", &self.rows_without_code),
            (
                "unpaired-codes",
                "an empty cell means no code, not the code above",
                &self.unpaired_rows,
            ),
            ("hidden-rows", "hidden rows are part of the table", &self.hidden),
            (
                "doubtful-cells",
                "cells are struck through or have no usable value",
                &self.doubtful_rows,
            ),
        ];
        let row_notices = kinds.into_iter().filter(|(_, _, rows)| !rows.is_empty());
        let row_notices = row_notices.map(|(code, fact, rows)| {
            Notice::new(code, format!("{fact}: {}", format_line_numbers(rows.iter().copied())))
        });
        let encoding_notice = self.head.encoding.filter(|_| is_encoding_guessed).map(|encoding| {
            let detail = format!(
                "the encoding {encoding} is a guess, which is right if {:?} looks right",
                self.encoding_samples
            );
            Notice {
                value: Some(format!("{:?}", self.encoding_samples)),
                ..Notice::new("guessed-encoding", detail).with(Remedy::without_choices("encoding"))
            }
        });
        row_notices.chain(encoding_notice).collect()
    }

    /// Counts a row, adds its cells to the table's hash, and collects the data for the notices.
    fn record_row(&mut self, row: &Row) {
        self.rows = self.rows.saturating_add(1);
        let mut hasher = DefaultHasher::new();
        self.cells_hash.hash(&mut hasher);
        row.cells.iter().for_each(|cell| cell.text().hash(&mut hasher));
        self.cells_hash = hasher.finish();
        let headings = self.head.headings.iter().take_while(|_| self.rows == 1).map(String::as_str);
        let non_ascii_texts =
            row.cells.iter().map(Cell::text).chain(headings).filter(|it| !it.is_ascii());
        let missing_samples = 3 - self.encoding_samples.len();
        self.encoding_samples.extend(
            non_ascii_texts.take(missing_samples).map(|it| it.chars().take(60).collect::<String>()),
        );
        let place = self.place(row);
        self.hidden.extend(row.hidden.then_some(place));
        let unheaded_cells = row
            .cells
            .iter()
            .zip(&self.head.headings)
            .rev()
            .take_while(|(_, heading)| heading.is_empty());
        self.rows_with_unheaded_values
            .extend(unheaded_cells.into_iter().any(|(cell, _)| !cell.is_empty()).then_some(place));
        let has_error = row.cells.iter().any(|cell| matches!(cell, Cell::Error(_)));
        if row.kind == RowKind::Data && (has_error || !row.struck_columns.is_empty()) {
            self.doubtful_rows.push(place);
        }
    }

    fn new(head: Head, list: Option<List>, positions: Vec<usize>) -> Table {
        Table {
            columns: positions.iter().map(|position| head.headings[*position].clone()).collect(),
            head,
            rows: 0,
            errors: Vec::new(),
            preview_rows: Vec::new(),
            list,
            edition: None,
            codes: BTreeSet::new(),
            descriptions: BTreeMap::new(),
            rows_without_code: Vec::new(),
            skipped_bad_rows: Vec::new(),
            bad_lines: BTreeSet::new(),
            rows_with_unheaded_values: Vec::new(),
            positions,
            pairs: Vec::new(),
            unpaired_rows: Vec::new(),
            cells_hash: 0,
            hidden: Vec::new(),
            doubtful_rows: Vec::new(),
            encoding_samples: Vec::new(),
        }
    }

    /// If the publisher chose to skip this bad row, counts it and returns true.
    fn skip_if_listed(&mut self, layout: Option<&Layout>, row: &Row) -> bool {
        let is_skipped = is_skipped_bad_row(layout, row);
        if is_skipped {
            self.record_row(row);
            self.skipped_bad_rows.push(self.place(row));
        }
        is_skipped
    }

    /// Counts a row and returns the codes that `normalize` finds in its code columns; `None` for
    /// a row with errors or without codes.
    fn add_row(
        &mut self,
        row: &Row,
        normalize: impl Fn(&str) -> Result<Vec<String>, Misread>,
    ) -> Option<Vec<String>> {
        self.record_row(row);
        let place = self.place(row);
        let mut codes = Vec::new();
        let mut errors = Vec::new();
        if let Some(problem) = &row.problem {
            errors.push(RowError::for_row(place, problem.clone(), ROW_HINT).coded("malformed-row"));
        } else {
            for (position, column) in self.positions.iter().zip(&self.columns) {
                let text = row.cells[*position].text();
                match normalize(text) {
                    Ok(_) if row.struck_columns.contains(position) => {
                        let reason = "is struck through";
                        let hint = "remove the row or the strikethrough";
                        let misread = Misread::new(reason, hint);
                        errors.push(RowError::for_cell(place, column, text, misread));
                    }
                    Ok(cell_codes) => codes.extend(cell_codes),
                    Err(misread) => errors.push(RowError::for_cell(place, column, text, misread)),
                }
            }
        }
        // Skip a subtitle even if it parses as a code: an ordinary word can look like a label or a
        // unit.
        let is_subtitle = row.kind == RowKind::Title && self.list != Some(List::Hs);
        if is_remark(row) && (is_subtitle || !errors.is_empty()) {
            self.rows_without_code.push(place);
            return None;
        }
        if !errors.is_empty() {
            self.bad_lines.insert(row.line);
            self.errors.extend(errors);
            self.errors.truncate(MAX_ERRORS);
            return None;
        }
        if codes.iter().all(String::is_empty) {
            if !self.positions.is_empty() {
                self.rows_without_code.push(place);
            }
            return None;
        }
        if self.preview_rows.len() < MAX_PREVIEW_ROWS {
            self.preview_rows.push((place, codes.clone()));
        }
        Some(codes)
    }
}

/// Whether a row is a subtitle or a note. The row must contain letters, because digits alone may be
/// a damaged code.
fn is_remark(row: &Row) -> bool {
    let has_words =
        |cell: &Cell| matches!(cell, Cell::Text(text) if text.contains(char::is_alphabetic));
    row.kind != RowKind::Data && row.cells.iter().any(has_words)
}

/// Reads a table that is used to validate records.
fn read_code_list(bytes: &[u8], list: List, layout: Option<&Layout>) -> Result<Table, Error> {
    if bytes.len() as u64 > list.max_bytes() {
        let limit = list.max_bytes() >> 20;
        let message = format!("nodes do not load a table of this kind that exceeds {limit} MiB");
        return Err(Error::new("too-large", message, "remove the columns that are not needed"));
    }
    let start = |head: Head| {
        let positions = match layout {
            Some(layout) => layout.positions(&head, Some(1))?,
            None => vec![list.find_code_column(&head.headings)?],
        };
        Ok(Table::new(head, Some(list), positions))
    };
    // A *group* is an intermediate level of a tariff, such as `0101.2`.
    let allows_groups = list == List::Hs && layout.is_some();
    let mut groups = Groups::default();
    let table = scan(bytes, Some(list), layout, start, |table, row| {
        if table.skip_if_listed(layout, &row) {
            return Ok(());
        }
        if allows_groups
            && row.problem.is_none()
            && groups.defer_if_possible_group(table.place(&row), &row.cells[table.positions[0]])
        {
            table.record_row(&row);
            return Ok(());
        }
        let codes = Vec::from_iter(
            table.add_row(&row, |text| list.parse_codes(text)).into_iter().flatten(),
        );
        if let (List::Labels, [label]) = (list, &codes[..]) {
            labels::record_description(
                &mut table.descriptions,
                label,
                &table.head,
                table.positions[0],
                &row,
            );
        }
        table.codes.extend(codes);
        Ok(())
    });
    let mut table = table.map_err(|error| Error { code: "no-codes", ..error })?;
    table.errors.extend(groups.errors(&table.columns[0]));
    table.bad_lines.extend(table.errors.iter().map(|it| it.line));
    table.errors.sort_by_key(RowError::place);
    table.errors.truncate(MAX_ERRORS);
    if table.codes.is_empty() && table.errors.is_empty() {
        let message = "the table has no codes, so every record would be refused";
        return Err(Error::new("no-codes", message, "add a row for each valid code"));
    }
    Ok(table)
}

/// Reads a table whose codes Precinto does not interpret.
fn read_uninterpreted(bytes: &[u8], layout: Option<&Layout>) -> Result<Table, Error> {
    let start = |head| {
        let positions = layout.map(|it| it.positions(&head, None)).transpose()?;
        Ok(Table::new(head, None, positions.unwrap_or_default()))
    };
    scan(bytes, None, layout, start, |table, row| {
        if !table.skip_if_listed(layout, &row) {
            table.add_row(&row, |text| Ok(vec![text.to_owned()]));
        }
        Ok(())
    })
}

/// Reads a table that has no special usage and no layout, or a JSON document such as a schema.
fn read_table_or_document(bytes: &[u8]) -> Result<Table, Error> {
    let text = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes).trim_ascii_start();
    let document = || {
        serde_json::from_slice::<IgnoredAny>(text).ok()?;
        let format = Format::Json;
        let encoding = Some("UTF-8");
        let head = Head { format, encoding, line: 1, ..Head::default() };
        Some(Table::new(head, None, Vec::new()))
    };
    if let Some(table) = text.starts_with(b"{").then(document).flatten() {
        return Ok(table);
    }
    match read_uninterpreted(bytes, None) {
        Ok(table) if table.errors.is_empty() => Ok(table),
        // Fall back to a plain JSON document, because an array's items need not be rows.
        table => text.starts_with(b"[").then(document).flatten().map_or(table, Ok),
    }
}

/// Tries each of `names` in order, and returns the position of the first matching column.
///
/// An exact match is preferred. Otherwise, headings are normalized with [`fold`] before the
/// comparison.
fn find_column(headings: &[String], names: &[&str]) -> Result<usize, Error> {
    for name in names {
        let matching = |is_match: &dyn Fn(&str) -> bool| -> Vec<usize> {
            (0..headings.len()).filter(|position| is_match(&headings[*position])).collect()
        };
        let exact = matching(&|heading| heading == *name);
        let matching_columns =
            if exact.is_empty() { matching(&|it| fold(it) == *name) } else { exact };
        match matching_columns[..] {
            [] => {}
            [only] => return Ok(only),
            _ => {
                let message = format!("the table has more than one column {name:?}");
                let numbers: Vec<String> =
                    matching_columns.iter().map(|position| (position + 1).to_string()).collect();
                return Err(Error::new("no-codes", message, "choose one by its number")
                    .with_remedy(Remedy::new("columns", &numbers)));
            }
        }
    }
    let name = names.first().copied().unwrap_or_default();
    let shown = &headings[..headings.len().min(MAX_LISTED)];
    let message = format!("the table has no column {name:?}; its headings start with {shown:?}");
    Err(Error::new("no-codes", message, "name each code column")
        .with_remedy(Remedy::without_choices("columns")))
}
