//! Groups the cells of a sheet into lines, as the sheet shows them.

use std::collections::BTreeMap;

use super::{appearance::Appearance, damaged};
use crate::{
    Cell, Error, MAX_COLUMNS, MAX_ROW_BYTES,
    grid::{Area, Line},
};

/// Bytes counted against the text limit for each cell of a merged range, in addition to the range's
/// text.
const MERGED_CELL_BYTES: usize = 8;

/// Passes each line to `visit`, until it returns false. Lines that are empty, or that only continue
/// merged cells, are skipped.
///
/// `cells` yields `(row, column, value)`, counted from 0. Display formats and merged cells may add
/// at most `max_text_bytes` bytes of text.
pub(super) fn assemble<E: From<Error>>(
    cells: impl Iterator<Item = Result<(u32, u32, Cell), Error>>,
    appearance: &Appearance,
    max_text_bytes: u64,
    mut visit: impl FnMut(Line) -> Result<bool, E>,
) -> Result<(), E> {
    let mut merges =
        Merges { upcoming: appearance.merges(), open: BTreeMap::new(), added_bytes: 0 };
    let mut finish_line = |mut line: Line, format_added_bytes: u64| {
        // Line 0 is the placeholder that is used before the first cell is read.
        if line.number == 0 {
            return Ok(true);
        }
        merges.apply_to(&mut line)?;
        if merges.added_bytes + format_added_bytes > max_text_bytes {
            let message = format!(
                "merged cells and display formats add more than {} MiB of text, the limit for a workbook of this size",
                max_text_bytes >> 20
            );
            return Err(Error::too_large(message).at_line(line.number).into());
        }
        // A line that only continues merged cells is part of the row above.
        if line.value_count() > line.copied_columns.len() { visit(line) } else { Ok(true) }
    };
    let mut line = Line::default();
    let mut line_bytes = 0;
    let mut format_added_bytes = 0;
    for result in cells {
        let (row, column, stored) = result?;
        let stored_len = stored.text().len();
        let (cell, struck) = appearance.show(row, column, stored);
        let line_number = u64::from(row) + 1;
        let column = column as usize;
        if cell.is_empty() {
            continue;
        }
        if (line_number, column) < (line.number, line.cells.len()) {
            return Err(damaged("the cells are out of order").at_line(line_number).into());
        }
        if line_number > line.number {
            let next =
                Line { number: line_number, hidden: appearance.hides_row(row), ..Line::default() };
            if !finish_line(std::mem::replace(&mut line, next), format_added_bytes)? {
                return Ok(());
            }
            line_bytes = 0;
        }
        line_bytes += cell.text().len();
        format_added_bytes += cell.text().len().saturating_sub(stored_len) as u64;
        if line_bytes > MAX_ROW_BYTES {
            return Err(Error::long_row(line_number, MAX_ROW_BYTES).into());
        }
        if column >= MAX_COLUMNS {
            return Err(Error::wide_row(line_number).into());
        }
        line.cells.resize(column, Cell::Empty);
        line.cells.push(cell);
        line.struck_columns.extend(struck.then_some(column));
    }
    finish_line(line, format_added_bytes).map(drop)
}

/// The merged ranges of a sheet, during one pass.
struct Merges<'a> {
    /// The ranges that start below the current line, sorted by their first row.
    upcoming: &'a [Area],
    /// The ranges that cover the current line, keyed by their first column.
    open: BTreeMap<u32, OpenMerge>,
    /// The bytes that merged ranges have counted against the text limit so far.
    added_bytes: u64,
}

/// A merged range that covers the current line.
struct OpenMerge {
    area: Area,
    value: Cell,
    /// Whether the value is struck through.
    struck: bool,
}

impl Merges<'_> {
    /// Puts each range's value into its first column, and removes the values that the range hides.
    fn apply_to(&mut self, line: &mut Line) -> Result<(), Error> {
        let row = (line.number - 1) as u32;
        self.open.retain(|_, merge| merge.area.bottom >= row);
        let started_areas;
        (started_areas, self.upcoming) =
            self.upcoming.split_at(self.upcoming.partition_point(|it| it.top <= row));
        for area in started_areas.iter().filter(|it| it.bottom >= row) {
            if let Some((_, OpenMerge { area: other, .. })) =
                self.open.range(..=area.right).next_back()
                && other.right >= area.left
            {
                return Err(damaged(format!("the merged ranges {other} and {area} overlap")));
            }
            let left = area.left as usize;
            let value =
                line.cells.get(left).filter(|_| area.top == row).cloned().unwrap_or_default();
            let struck = line.struck_columns.binary_search(&left).is_ok();
            self.open.insert(area.left, OpenMerge { area: *area, value, struck });
        }
        if self.open.is_empty() {
            return Ok(());
        }
        for OpenMerge { area, .. } in self.open.values() {
            line.cells
                .iter_mut()
                .take(area.right as usize + 1)
                .skip(area.left as usize)
                .for_each(|it| *it = Cell::Empty);
        }
        line.struck_columns.retain(|column| !line.cells[*column].is_empty());
        for OpenMerge { area, value, struck } in self.open.values() {
            self.added_bytes +=
                (value.text().len() + MERGED_CELL_BYTES * area.columns().count()) as u64;
            if value.is_empty() {
                continue;
            }
            let left = area.left as usize;
            line.cells.resize(line.cells.len().max(left + 1), Cell::Empty);
            line.cells[left] = value.clone();
            line.struck_columns.extend(struck.then_some(left));
            line.copied_columns.extend((area.top < row).then_some(left));
            line.merged_spans.extend((area.left < area.right).then_some(*area));
        }
        line.struck_columns.sort_unstable();
        if line.bytes() > MAX_ROW_BYTES {
            return Err(Error::long_row(line.number, MAX_ROW_BYTES));
        }
        Ok(())
    }
}
