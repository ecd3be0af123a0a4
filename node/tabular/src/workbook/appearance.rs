//! The appearance of a sheet, in any workbook format: display formats, strikethrough, merged cells,
//! hidden rows and columns, and comments.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
};

use super::{
    damaged,
    display::{DisplayFormat, MAX_CODE_BYTES},
};
use crate::{Cell, Error, MAX_COLUMNS, MAX_ROW_BYTES, grid::Area};

/// Memory limit, in bytes, for merged ranges, hidden ranges, comments and style changes.
const MAX_APPEARANCE_BYTES: usize = 96 << 20;
/// Maximum number of different display formats. Excel allows about 250.
const MAX_FORMATS: usize = 4096;

/// The appearance of one cell.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) struct Style {
    /// The display format's key in [`Formats`], or 0 for the default format.
    pub(super) format: u16,
    pub(super) is_struck: bool,
    pub(super) is_formula: bool,
}

/// The display formats of a workbook.
#[derive(Default)]
pub(super) struct Formats {
    keys: BTreeMap<String, u16>,
    parsed: Vec<DisplayFormat>,
}

impl Formats {
    /// Stores a format code, such as `0%`, if it is new, and returns its key.
    pub(super) fn add(&mut self, code: &str) -> Result<u16, Error> {
        if code.is_empty() || code.eq_ignore_ascii_case("general") {
            return Ok(0);
        }
        if code.len() > MAX_CODE_BYTES {
            return Err(Error::too_large(format!(
                "a display format has more than {MAX_CODE_BYTES} bytes"
            )));
        }
        if let Some(key) = self.keys.get(code) {
            return Ok(*key);
        }
        if self.parsed.len() == MAX_FORMATS {
            return Err(Error::too_large(format!(
                "the workbook has more than {MAX_FORMATS} display formats"
            )));
        }
        self.parsed.push(DisplayFormat::parse(code));
        Ok(*self.keys.entry(code.into()).or_insert(self.parsed.len() as u16))
    }

    pub(super) fn get(&self, key: u16) -> Option<&DisplayFormat> {
        self.parsed.get(usize::from(key).checked_sub(1)?)
    }
}

/// The reliability of the saved results of formulas.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum FormulaResults {
    #[default]
    Calculated,
    /// The formulas are calculated only when the workbook is opened. The saved results may be
    /// placeholders: 0 or empty text.
    OnLoad,
    /// The workbook was saved without being calculated.
    Outdated,
}

/// The appearance of a sheet. Rows and columns are counted from 0.
#[derive(Default)]
pub(super) struct Appearance {
    pub(super) formats: Formats,
    pub(super) formula_results: FormulaResults,
    /// Columns in which a formula has a result other than 0 or an empty text.
    pub(super) calculated_columns: BTreeSet<u32>,
    /// For each column, the rows at which the style changes.
    styles: Vec<Vec<(u32, Style)>>,
    merges: Vec<Area>,
    /// First and last index of each hidden range.
    hidden_rows: Vec<(u32, u32)>,
    hidden_columns: Vec<(u32, u32)>,
    /// The entries of [`Head::comments`](crate::Head::comments).
    pub(super) comments: Vec<(u64, String)>,
    used_bytes: usize,
}

impl Appearance {
    /// Sets the style of a non-empty cell. Within a column, calls must be in ascending row order.
    pub(super) fn set_style(&mut self, row: u32, column: u32, style: Style) -> Result<(), Error> {
        let column = column as usize;
        if column >= MAX_COLUMNS {
            return Err(Error::wide_row(u64::from(row) + 1));
        }
        if self.styles.len() <= column {
            self.styles.resize(column + 1, Vec::new());
        }
        let changes = &mut self.styles[column];
        if changes.last().map(|(_, previous)| *previous).unwrap_or_default() == style {
            return Ok(());
        }
        push_within_limit(changes, (row, style), &mut self.used_bytes)
    }

    pub(super) fn add_merge(&mut self, area: Area) -> Result<(), Error> {
        if area.top > area.bottom || area.left > area.right || area.right as usize >= MAX_COLUMNS {
            return Err(damaged(format!("the merged range {area} is not valid")));
        }
        push_within_limit(&mut self.merges, area, &mut self.used_bytes)
    }

    pub(super) fn hide_rows(&mut self, rows: RangeInclusive<u32>) -> Result<(), Error> {
        push_within_limit(&mut self.hidden_rows, rows.into_inner(), &mut self.used_bytes)
    }

    pub(super) fn hide_columns(&mut self, columns: RangeInclusive<u32>) -> Result<(), Error> {
        push_within_limit(&mut self.hidden_columns, columns.into_inner(), &mut self.used_bytes)
    }

    /// Starts a comment on a cell of this row.
    pub(super) fn open_comment(&mut self, row: u32) -> Result<(), Error> {
        push_within_limit(
            &mut self.comments,
            (u64::from(row) + 1, String::new()),
            &mut self.used_bytes,
        )
    }

    /// Appends text to the last comment.
    pub(super) fn append_to_comment(&mut self, text: &str) -> Result<(), Error> {
        let Some((line, comment)) = self.comments.last_mut() else { return Ok(()) };
        if comment.len() + text.len() > MAX_ROW_BYTES {
            return Err(Error::long_row(*line, MAX_ROW_BYTES));
        }
        comment.push_str(text);
        charge_memory(text.len(), &mut self.used_bytes)
    }

    /// Sorts the merged and hidden ranges. Must be called before they are queried.
    pub(super) fn sorted(mut self) -> Appearance {
        self.merges.sort_unstable();
        self.merges.dedup();
        self.hidden_rows.sort_unstable();
        self.hidden_columns.sort_unstable();
        self
    }

    pub(super) fn merges(&self) -> &[Area] {
        &self.merges
    }

    pub(super) fn hides_row(&self, row: u32) -> bool {
        floor_value(&self.hidden_rows, row).is_some_and(|last| row <= last)
    }

    pub(super) fn hides_column(&self, column: u32) -> bool {
        floor_value(&self.hidden_columns, column).is_some_and(|last| column <= last)
    }

    /// Returns a stored value as the sheet shows it, and whether it is struck through.
    pub(super) fn show(&self, row: u32, column: u32, cell: Cell) -> (Cell, bool) {
        let style = self
            .styles
            .get(column as usize)
            .and_then(|changes| floor_value(changes, row))
            .unwrap_or_default();
        let formula_problem = match self.formula_results {
            _ if !style.is_formula => None,
            FormulaResults::Outdated => {
                Some("may be outdated, because calculation is manual or incomplete")
            }
            FormulaResults::OnLoad if !self.calculated_columns.contains(&column) => {
                Some("was never calculated")
            }
            _ => None,
        };
        let cell = match (formula_problem, self.formats.get(style.format)) {
            (Some(cause), _) => Cell::Error(format!(
                "the formula in {} {cause}; recalculate the workbook in a spreadsheet, and save it",
                Area::cell(row, column)
            )),
            (None, Some(format)) => format.apply(cell),
            (None, None) => cell,
        };
        (cell, style.is_struck)
    }
}

/// Returns the value of the last entry whose key is at most `index`. `list` must be sorted by key.
fn floor_value<T: Copy>(list: &[(u32, T)], index: u32) -> Option<T> {
    list[..list.partition_point(|(key, _)| *key <= index)].last().map(|(_, value)| *value)
}

fn push_within_limit<T>(list: &mut Vec<T>, entry: T, used_bytes: &mut usize) -> Result<(), Error> {
    charge_memory(size_of::<T>(), used_bytes).map(|()| list.push(entry))
}

fn charge_memory(added_bytes: usize, used_bytes: &mut usize) -> Result<(), Error> {
    *used_bytes += added_bytes;
    if *used_bytes > MAX_APPEARANCE_BYTES {
        return Err(Error::too_large(
            "the sheet has too many merged cells, hidden rows, comments and changes of format",
        ));
    }
    Ok(())
}
