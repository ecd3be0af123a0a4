//! All cells of a published version, as text.

use precinto_protocol::tables::TableKind;
use precinto_tabular::{Cell, Error, Head, RowKind};
use serde::{Deserialize, Serialize};

use super::{
    Layout, List, ROW_HINT, Usage, correlation, is_remark,
    layout::{is_accepted, scan},
};

/// The headings and rows of a version, in a form that is cheap to retain and to page through.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Contents {
    /// The headings, which may be empty or repeated.
    pub headings: Vec<String>,
    /// Positions of the code columns, from 0. A correlation table has the older edition first.
    pub code_columns: Vec<usize>,
    /// Positions of the rows that are subtitles, notes or accepted bad rows, in ascending order.
    pub remarks: Vec<usize>,
    /// The cells, row by row.
    text: String,
    /// The offset in `text` at which each cell ends.
    ends: Vec<u32>,
}

impl Contents {
    /// Reads the file of a version of the table `name`, with the layout in the version's `source`.
    ///
    /// # Errors
    /// If the file or the layout is unreadable, or a row does not fit the headings (`bad-rows`).
    pub fn read(bytes: &[u8], name: &str, source: &str) -> Result<Contents, Error> {
        let list = List::of(TableKind::Codes, name);
        let layout =
            Usage::of(TableKind::Codes, name).listing_skipped(bytes, Layout::split(source)?.1)?;
        let start = |head: Head| {
            let code_columns = match &layout {
                Some(layout) => layout.positions(&head, None)?,
                None => {
                    let column =
                        list.unwrap_or(List::Labels).column(&head.headings).map(|at| vec![at]);
                    column
                        .or_else(|_| correlation::default_columns(&head.headings))
                        .unwrap_or_default()
                }
            };
            Ok(Contents { headings: head.headings, code_columns, ..Contents::default() })
        };
        scan(bytes, list, layout.as_ref(), start, |contents, row| {
            let is_code = |at: &usize| {
                list.unwrap_or(List::Labels)
                    .codes(row.cells[*at].text())
                    .is_ok_and(|it| !it.is_empty())
            };
            // A last row that has only a code may look like a note.
            let is_last_code = row.kind == RowKind::Note
                && row.problem.is_none()
                && contents.code_columns.iter().any(is_code);
            if (is_remark(&row) && !is_last_code) || is_accepted(layout.as_ref(), &row) {
                contents.remarks.push(contents.row_count());
            } else if let Some(problem) = row.problem {
                return Err(Error::new("bad-rows", problem, ROW_HINT).at(row.line));
            }
            for cell in &row.cells {
                // A subtitle is merged over the other cells of its row.
                if row.kind == RowKind::Data || !matches!(cell, Cell::Error(_)) {
                    contents.text.push_str(cell.text());
                }
                contents.ends.push(u32::try_from(contents.text.len()).map_err(|_| {
                    Error::new("too-large", "the cells exceed 4 GiB", "split the table")
                })?);
            }
            Ok(())
        })
    }

    /// Returns the number of rows.
    pub fn row_count(&self) -> usize {
        self.ends.len().checked_div(self.headings.len()).unwrap_or(0)
    }

    /// Returns the rows from the position `first` on, each with one cell for each heading.
    pub fn rows(&self, first: usize) -> impl Iterator<Item = Vec<&str>> {
        let width = self.headings.len();
        let cell = |at: usize| {
            let start = at.checked_sub(1).map_or(0, |before| self.ends[before]);
            &self.text[start as usize..self.ends[at] as usize]
        };
        (first..self.row_count())
            .map(move |row| (row * width..(row + 1) * width).map(cell).collect())
    }
}
