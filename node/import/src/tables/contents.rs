//! All cells of one published version of a reference table, as text.

use precinto_protocol::tables::TableKind;
use precinto_tabular::{Cell, Error, Head, RowKind};
use serde::{Deserialize, Serialize};

use super::{
    Layout, List, ROW_HINT, Usage, correlation, is_remark,
    layout::{is_skipped_bad_row, scan},
};

/// The headings and rows of a version, in a form that is cheap to retain and to page through.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Contents {
    /// The headings, which may be empty or repeated.
    pub headings: Vec<String>,
    /// Positions of the code columns, from 0. In a correlation table, which maps codes between two
    /// editions, the older edition's column comes first.
    pub code_columns: Vec<usize>,
    /// Positions, in ascending order, of the rows that hold no data: subtitles, notes, and bad rows
    /// that the publisher chose to skip.
    pub remarks: Vec<usize>,
    /// The cells, row by row.
    text: String,
    /// The offset in `text` at which each cell ends.
    ends: Vec<u32>,
}

impl Contents {
    /// Reads one version of the table `name`. `bytes` is the version's file, and `source` is the
    /// version's field of that name, which may include the file's layout.
    ///
    /// # Errors
    /// If the file or the layout is unreadable, or a row does not fit the headings (`bad-rows`).
    pub fn read(bytes: &[u8], name: &str, source: &str) -> Result<Contents, Error> {
        let code_list = List::of(TableKind::Codes, name);
        let layout = Usage::of(TableKind::Codes, name)
            .expand_skipped_rows(bytes, Layout::split(source)?.1)?;
        let empty_contents = |head: Head| {
            let code_columns = match &layout {
                Some(layout) => layout.positions(&head, None)?,
                None => {
                    let column = code_list
                        .unwrap_or(List::Labels)
                        .find_code_column(&head.headings)
                        .map(|position| vec![position]);
                    column
                        .or_else(|_| correlation::default_columns(&head.headings))
                        .unwrap_or_default()
                }
            };
            Ok(Contents { headings: head.headings, code_columns, ..Contents::default() })
        };
        scan(bytes, code_list, layout.as_ref(), empty_contents, |contents, row| {
            let is_code = |position: &usize| {
                code_list
                    .unwrap_or(List::Labels)
                    .parse_codes(row.cells[*position].text())
                    .is_ok_and(|it| !it.is_empty())
            };
            // The parser can mistake a row at the end of the table for a note, if the row holds
            // only a code. Treat such a row as data.
            let is_trailing_code_row = row.kind == RowKind::Note
                && row.problem.is_none()
                && contents.code_columns.iter().any(is_code);
            if (is_remark(&row) && !is_trailing_code_row)
                || is_skipped_bad_row(layout.as_ref(), &row)
            {
                contents.remarks.push(contents.row_count());
            } else if let Some(problem) = row.problem {
                return Err(Error::new("bad-rows", problem, ROW_HINT).at_line(row.line));
            }
            for cell in &row.cells {
                // Omit error cells outside data rows, because a merged subtitle leaves them in the
                // rest of its row.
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

    /// Returns the rows, starting at the index `first`. Each row has one cell per heading.
    pub fn rows(&self, first: usize) -> impl Iterator<Item = Vec<&str>> {
        let width = self.headings.len();
        let cell = |index: usize| {
            let start = index.checked_sub(1).map_or(0, |before| self.ends[before]);
            &self.text[start as usize..self.ends[index] as usize]
        };
        (first..self.row_count())
            .map(move |row| (row * width..(row + 1) * width).map(cell).collect())
    }
}
