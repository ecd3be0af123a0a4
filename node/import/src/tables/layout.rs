//! The layout of a published file: its sheet, heading row, encoding and code columns.
//!
//! The ledger stores the layout at the end of a version's `source`, as `layout={...}`. The layout
//! therefore needs no field of its own: every release of the contract stores `source`, endorsers
//! sign it, and proofs cover it.

use std::{collections::BTreeSet, fmt, io::Cursor};

use precinto_tabular::{Error, Format, Head, Options, Row, fold};
use serde::{Deserialize, Serialize};

use super::{List, format_line_numbers, list::HEADINGS};

/// The text that starts the layout in `source`. Its `{` is also the opening brace of the JSON.
const MARKER: &str = "layout={";

/// The contract's limit on the length of `source`.
const MAX_SOURCE_BYTES: usize = 200;

/// The settings with which every partner reads a published file. A layout with an unknown key is
/// refused, so a later release can add keys safely.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Layout {
    sheet: Option<String>,
    encoding: Option<String>,
    separator: Option<char>,
    heading_row: Option<u64>,
    /// Positions of the code columns, counted from 1. A correlation table has the older edition
    /// first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    columns: Vec<usize>,
    /// Line numbers of the bad rows that the publisher chose to skip. These rows contribute no
    /// codes.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) skip: BTreeSet<u64>,
    /// Whether the publisher chose to skip all bad rows.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) skip_bad: bool,
}

impl Layout {
    /// Splits a version's `source` into the publisher's text and the layout.
    ///
    /// # Errors
    /// If the layout is malformed, or was written by a later release (`bad-layout`).
    pub fn split(source: &str) -> Result<(&str, Option<Layout>), Error> {
        let mut starts = source.match_indices(MARKER).map(|(offset, _)| offset);
        let start = starts.find(|offset| *offset == 0 || source[..*offset].ends_with(' '));
        let Some(start) = start else { return Ok((source, None)) };
        let layout =
            serde_json::from_str(&source[start + MARKER.len() - 1..]).map_err(layout_error)?;
        Ok((source[..start].trim_end(), Some(layout)))
    }

    pub(super) fn new(head: &Head, positions: &[usize]) -> Layout {
        let is_json = matches!(head.format, Format::Json | Format::JsonLines);
        Layout {
            sheet: head.sheet.clone(),
            encoding: head.encoding.map(str::to_owned),
            separator: if let Format::Delimited(it) = head.format { Some(it.into()) } else { None },
            heading_row: (!is_json).then_some(head.line),
            columns: positions.iter().map(|index| index + 1).collect(),
            skip: BTreeSet::new(),
            skip_bad: false,
        }
    }

    /// Builds a version's `source` by appending this layout to the publisher's text.
    pub(super) fn append_to(&self, text: &str) -> Result<String, Error> {
        let json = serde_json::to_string(self).map_err(layout_error)?;
        let source = format!("{text} layout={json}").trim_start().to_owned();
        if source.len() > MAX_SOURCE_BYTES {
            let message =
                format!("the source and the table's layout exceed {MAX_SOURCE_BYTES} bytes");
            let hint = format!("shorten the source by {} bytes", source.len() - MAX_SOURCE_BYTES);
            return Err(Error::new("bad-argument", message, hint));
        }
        Ok(source)
    }

    /// Returns the indexes of the code columns, counted from 0. If `count` is given, the layout
    /// must have exactly that many.
    pub(super) fn positions(&self, head: &Head, count: Option<usize>) -> Result<Vec<usize>, Error> {
        let columns_exist = self.columns.iter().all(|it| (1..=head.headings.len()).contains(it));
        if !columns_exist || count.is_some_and(|it| it != self.columns.len()) {
            return Err(layout_error(format!(
                "the columns {:?} do not fit the table",
                self.columns
            )));
        }
        Ok(self.columns.iter().map(|number| number - 1).collect())
    }

    fn options(&self) -> Result<Options, Error> {
        if self.separator.is_some_and(|it| !it.is_ascii() || "\"\r\n".contains(it)) {
            return Err(layout_error("the separator is not allowed"));
        }
        Ok(Options {
            encoding: self.encoding.clone(),
            separator: self.separator.map(|it| it as u8),
            sheet: self.sheet.clone(),
            heading_row: self.heading_row,
            ignores_other_sheets: true,
            ..Options::default()
        })
    }
}

impl fmt::Display for Layout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let columns: Vec<String> = self.columns.iter().map(|it| format!("column {it}")).collect();
        let parts = [
            self.sheet.as_ref().map(|it| format!("sheet {it:?}")),
            self.encoding.as_ref().map(|it| it.escape_debug().to_string()),
            self.separator.map(|it| format!("separator {it:?}")),
            self.heading_row.map(|it| format!("headings on line {it}")),
            (!columns.is_empty()).then(|| format!("codes in {}", columns.join(" and "))),
            (!self.skip.is_empty()).then(|| {
                format!(
                    "accepted without codes: {}",
                    format_line_numbers(self.skip.iter().copied())
                )
            }),
            self.skip_bad.then(|| "bad rows admit no code".into()),
        ];
        f.write_str(&parts.into_iter().flatten().collect::<Vec<_>>().join(", "))
    }
}

fn layout_error(cause: impl fmt::Display) -> Error {
    let message = format!("cannot use the layout in the version's source: {cause}");
    Error::new("bad-layout", message, "upgrade Precinto, or publish the file again")
}

/// Whether the row is a bad row that the publisher chose to skip.
pub(super) fn is_skipped_bad_row(layout: Option<&Layout>, row: &Row) -> bool {
    layout.is_some_and(|it| it.skip.contains(&row.line))
}

/// Whether a heading is recognized in a file without a layout. Published versions depend on these
/// names, so they never change.
pub(super) fn is_default_heading(list: Option<List>, heading: &str) -> bool {
    let heading = fold(heading);
    let list_headings = list.map(List::headings).unwrap_or_default();
    heading == "from" || HEADINGS.iter().chain(list_headings).any(|known| *known == heading)
}

/// Reads a table with its layout, or with the default settings if it has none.
pub(super) fn scan<S>(
    bytes: &[u8],
    list: Option<List>,
    layout: Option<&Layout>,
    start: impl FnOnce(Head) -> Result<S, Error>,
    on_row: impl FnMut(&mut S, Row) -> Result<(), Error>,
) -> Result<S, Error> {
    let options =
        layout.map_or(Ok(Options { as_stored: true, ..Options::default() }), Layout::options)?;
    let is_known = |heading: &str| is_default_heading(list, heading);
    precinto_tabular::read(Cursor::new(bytes), &options, is_known, start, on_row)
}
