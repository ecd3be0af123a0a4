//! Aligns the lines below the headings with the columns, and recognizes titles and notes.

use super::{Headings, Line};
use crate::{Cell, Row, RowKind, fold};

/// Maximum number of notes below a table. If there are more such lines, the earlier ones count as
/// data.
const MAX_NOTES: usize = 100;
const MAX_NOTE_BYTES: usize = 8192;
/// Labels that start a row of totals, normalized with [`fold`].
const TOTAL_LABELS: [&str; 14] = [
    "total",
    "totals",
    "totales",
    "totais",
    "totaux",
    "grandtotal",
    "totalgeneral",
    "totalgeral",
    "suma",
    "итого",
    "всего",
    "合计",
    "合計",
    "합계",
];

/// Whether a cell can be a sum: it has no word and no date.
fn is_sum(cell: &Cell) -> bool {
    match cell {
        Cell::Text(text) => {
            !text.contains(|character: char| character.is_alphabetic() || "/-".contains(character))
        }
        other => !matches!(other, Cell::Time(_)),
    }
}

impl Row {
    /// Whether a cell begins with a word such as `Total`. The name of a firm can do so too.
    pub fn mentions_total(&self) -> bool {
        let mut first_words =
            self.cells.iter().filter_map(|it| it.text().split_whitespace().next());
        first_words.any(|it| TOTAL_LABELS.contains(&fold(it).as_str()))
    }

    /// Whether the row has a single text and several empty cells, as a subheading or a note has.
    pub fn is_lone_text(&self) -> bool {
        let mut values = self.cells.iter().filter(|it| !it.is_empty());
        let is_text = values.next().is_some_and(|it| it.text().contains(char::is_alphabetic));
        is_text && values.next().is_none() && self.cells.len() > 2
    }

    /// Whether the row has a label such as `Total` or `Total (kg)`, followed only by sums. Such a
    /// row is a note only if it is below the table, and mostly empty.
    pub fn looks_like_total(&self) -> bool {
        let mut values = self.cells.iter().filter(|it| !it.is_empty());
        let label = values.next().and_then(|it| it.text().split('(').next());
        label.is_some_and(|it| TOTAL_LABELS.contains(&fold(it).as_str())) && values.all(is_sum)
    }
}

/// Builds the rows below the headings. A line that looks like a note is buffered, because it is a
/// note only if no data follows.
pub(crate) struct Body {
    headings: Headings,
    /// Number of columns up to the last one that has a heading.
    heading_width: usize,
    allows_short_rows: bool,
    detects_notes: bool,
    /// The line number on which the previous row ended.
    previous_row_end: Option<u64>,
    buffered_rows: Vec<Row>,
}

impl Body {
    /// Starts a table's body. With `as_stored`, lines below the table are not detected as notes.
    pub(crate) fn new(headings: Headings, allows_short_rows: bool, as_stored: bool) -> Body {
        // Detect notes only in tables with several columns. In a single column, a note looks like
        // any other row.
        let detects_notes =
            !as_stored && headings.names.iter().filter(|it| !it.is_empty()).count() > 1;
        Body {
            heading_width: headings.named_width(),
            headings,
            allows_short_rows,
            detects_notes,
            previous_row_end: None,
            buffered_rows: Vec::new(),
        }
    }

    /// Processes the next line of the file. Calls `emit` for each row as soon as it is clear
    /// whether that row is data or a note.
    pub(crate) fn add<E>(
        &mut self,
        line: Line,
        mut emit: impl FnMut(Row) -> Result<(), E>,
    ) -> Result<(), E> {
        // Skip the headings and the lines above them, and any later repetition of a heading row.
        let texts = || line.cells[..line.width()].iter().map(Cell::text);
        if line.number <= self.headings.line
            || self.headings.rows.iter().any(|heading_row| texts().eq(heading_row))
        {
            return Ok(());
        }
        // The margin consists of the unnamed columns to the right of the last heading. A line that
        // has values only in the margin is a note.
        let is_in_margin = line.width() <= self.headings.names.len()
            && line.cells.iter().take(self.heading_width).all(Cell::is_empty);
        if is_in_margin && self.heading_width < self.headings.names.len() {
            let row = Row { kind: RowKind::Note, ..self.align_row(line, true) };
            // Queue this note behind any buffered rows to preserve the file's order, unless the
            // buffer is full.
            if self.buffered_rows.is_empty() || self.buffered_rows.len() == MAX_NOTES {
                return emit(row);
            }
            self.buffered_rows.push(row);
            return Ok(());
        }
        let looks_like_note = self.detects_notes && self.looks_like_note(&line);
        self.previous_row_end = Some(line.number + line.line_breaks);
        let row = self.align_row(line, looks_like_note);
        // The buffered rows are not trailing notes if data follows, or if there are too many.
        if !looks_like_note || self.buffered_rows.len() == MAX_NOTES {
            self.buffered_rows.drain(..).try_for_each(&mut emit)?;
        }
        if !looks_like_note {
            return emit(row);
        }
        self.buffered_rows.push(row);
        Ok(())
    }

    /// Returns the notes at the end of the file.
    pub(crate) fn into_trailing_notes(self) -> impl Iterator<Item = Row> {
        self.buffered_rows.into_iter().map(|row| Row { kind: RowKind::Note, ..row })
    }

    /// Whether a line looks like a note below the table. At most half of its cells may be filled.
    /// It must also be a total, text with a label such as `Source:`, or prose that is set apart
    /// from the table.
    fn looks_like_note(&self, line: &Line) -> bool {
        let filled = line.value_count();
        let columns = self.heading_width;
        let mut values = line.cells.iter().take(columns).filter(|it| !it.is_empty());
        let (Some(previous_row_end), Some(Cell::Text(text))) =
            (self.previous_row_end, values.next())
        else {
            return false;
        };
        if filled * 2 > columns
            || line.width() > columns
            || !line.copied_columns.is_empty()
            || line.bytes() > MAX_NOTE_BYTES
        {
            return false;
        }
        if TOTAL_LABELS.contains(&fold(text).as_str()) {
            return columns > 2 && values.all(is_sum);
        }
        let is_set_apart = line.number > previous_row_end + 1
            || !line.merged_spans.is_empty()
            || !self.buffered_rows.is_empty();
        // A line with an empty first column directly below a row is not a note. It continues a cell
        // of that row.
        let first_column = self.headings.names.iter().position(|it| !it.is_empty()).unwrap_or(0);
        if !is_set_apart && line.cells.iter().take(first_column + 1).all(Cell::is_empty) {
            return false;
        }
        // A note that is set apart, for example by an empty line, can fill up to three cells: its
        // label can be in a separate cell, and unquoted text is split at commas.
        if filled > if is_set_apart { 3 } else { 1 } {
            return false;
        }
        let words = text.split_whitespace().count();
        let has_label = text.contains(": ") || text.contains('：') || text.ends_with(':');
        let has_note_marker = words > 1 && text.starts_with(['*', '#', '(', '※', '©']);
        let is_prose = filled == 1 && is_set_apart && (words > 2 || !line.merged_spans.is_empty());
        text.contains(char::is_alphabetic) && (has_label || has_note_marker || is_prose)
    }

    /// Converts a line to a row that has exactly one cell for each heading.
    fn align_row(&self, mut line: Line, looks_like_note: bool) -> Row {
        let names = &self.headings.names;
        let width = line.width();
        let expected = names.len();
        let count = if width > expected { width } else { line.cells.len().min(expected) };
        let mut problem =
            (count > expected || (count < expected && !self.allows_short_rows)).then(|| {
                let cells = if count == 1 { "cell" } else { "cells" };
                format!("the row has {count} {cells}, but the heading row has {expected}")
            });
        let is_title = !line.merged_spans.is_empty()
            && line.value_count() == 1
            && line.text(width - 1).contains(char::is_alphabetic);
        let mut kind = RowKind::Data;
        line.cells.resize(expected, Cell::Empty);
        for span in &line.merged_spans {
            // A merged cell has its value in its first column. Mark its other columns as errors,
            // because it is unclear whether the value applies to them too.
            for column in span
                .columns()
                .skip(1)
                .filter(|column| names.get(*column).is_some_and(|it| !it.is_empty()))
            {
                if is_title || looks_like_note {
                    kind = if is_title { RowKind::Title } else { kind };
                    problem = Some(format!("the row has a title in the merged cells {span}"));
                    break;
                }
                line.cells[column] = Cell::Error(format!(
                    "the cells {span} are merged across columns; unmerge them"
                ));
            }
        }
        let Line { number, cells, hidden, mut struck_columns, mut copied_columns, .. } = line;
        struck_columns.retain(|column| *column < expected);
        copied_columns.retain(|column| *column < expected);
        Row {
            line: number,
            position: 0,
            cells,
            problem,
            kind,
            hidden,
            struck_columns,
            copied_columns,
        }
    }
}
