//! Aligns the lines below the headings with the columns, and recognizes titles and notes.

use super::{Headings, Line};
use crate::{Cell, Row, RowKind, fold};

/// Maximum number of notes below a table. If there are more such lines, the earlier ones count as
/// data.
const MAX_NOTES: usize = 100;
const MAX_NOTE_BYTES: usize = 8192;
/// First words of a row of totals, folded.
const TOTALS: [&str; 14] = [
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

/// Builds the rows below the headings. A line that looks like a note is buffered, because it is a
/// note only if no data follows.
pub(crate) struct Body {
    headings: Headings,
    /// Number of columns up to the last one that has a heading.
    named: usize,
    may_be_short: bool,
    finds_notes: bool,
    /// Last line of the previous row.
    previous: Option<u64>,
    waiting: Vec<Row>,
}

impl Body {
    pub(crate) fn new(headings: Headings, may_be_short: bool, as_stored: bool) -> Body {
        // In a single column, a note looks like any row.
        let finds_notes =
            !as_stored && headings.names.iter().filter(|it| !it.is_empty()).count() > 1;
        Body {
            named: headings.named(),
            headings,
            may_be_short,
            finds_notes,
            previous: None,
            waiting: Vec::new(),
        }
    }

    /// Takes a line of the file, and passes on the rows whose kind is known.
    pub(crate) fn add<E>(
        &mut self,
        line: Line,
        mut pass: impl FnMut(Row) -> Result<(), E>,
    ) -> Result<(), E> {
        let texts = || line.cells[..line.width()].iter().map(Cell::text);
        if line.number <= self.headings.line || self.headings.rows.iter().any(|it| texts().eq(it)) {
            return Ok(());
        }
        let is_in_margin = line.width() <= self.headings.names.len()
            && line.cells.iter().take(self.named).all(Cell::is_empty);
        if is_in_margin && self.named < self.headings.names.len() {
            let row = Row { kind: RowKind::Note, ..self.fit(line, true) };
            // The rows stay in the order of the file.
            if self.waiting.is_empty() || self.waiting.len() == MAX_NOTES {
                return pass(row);
            }
            self.waiting.push(row);
            return Ok(());
        }
        let is_note = self.finds_notes && self.is_note(&line);
        self.previous = Some(line.number + line.breaks);
        let row = self.fit(line, is_note);
        if !is_note || self.waiting.len() == MAX_NOTES {
            self.waiting.drain(..).try_for_each(&mut pass)?;
        }
        if !is_note {
            return pass(row);
        }
        self.waiting.push(row);
        Ok(())
    }

    /// Returns the notes at the end of the file.
    pub(crate) fn notes(self) -> impl Iterator<Item = Row> {
        self.waiting.into_iter().map(|row| Row { kind: RowKind::Note, ..row })
    }

    /// Whether a line looks like a closing note. It must be mostly empty, and be a total, a
    /// labelled text, or prose that is set apart from the table.
    fn is_note(&self, line: &Line) -> bool {
        let filled = line.filled();
        let columns = self.named;
        let mut values = line.cells.iter().take(columns).filter(|it| !it.is_empty());
        let (Some(previous), Some(Cell::Text(text))) = (self.previous, values.next()) else {
            return false;
        };
        if filled * 2 > columns
            || line.width() > columns
            || !line.copies.is_empty()
            || line.bytes() > MAX_NOTE_BYTES
        {
            return false;
        }
        if TOTALS.contains(&fold(text).as_str()) {
            let is_sum = |it: &Cell| match it {
                Cell::Text(text) => {
                    !text.contains(|it: char| it.is_alphabetic() || "/-".contains(it))
                }
                other => !matches!(other, Cell::Time(_)),
            };
            return columns > 2 && values.all(is_sum);
        }
        let is_apart =
            line.number > previous + 1 || !line.spans.is_empty() || !self.waiting.is_empty();
        // Directly below a row, text in a later column continues that row's cell.
        let first = self.headings.names.iter().position(|it| !it.is_empty()).unwrap_or(0);
        if !is_apart && line.cells.iter().take(first + 1).all(Cell::is_empty) {
            return false;
        }
        // A label can have a cell of its own, and an unquoted note is split at its commas.
        if filled > if is_apart { 3 } else { 1 } {
            return false;
        }
        let words = text.split_whitespace().count();
        let has_label = text.contains(": ") || text.contains('：') || text.ends_with(':');
        let has_sign = words > 1 && text.starts_with(['*', '#', '(', '※', '©']);
        let is_prose = filled == 1 && is_apart && (words > 2 || !line.spans.is_empty());
        text.contains(char::is_alphabetic) && (has_label || has_sign || is_prose)
    }

    fn fit(&self, mut line: Line, is_note: bool) -> Row {
        let names = &self.headings.names;
        let width = line.width();
        let expected = names.len();
        let count = if width > expected { width } else { line.cells.len().min(expected) };
        let mut problem =
            (count > expected || (count < expected && !self.may_be_short)).then(|| {
                let cells = if count == 1 { "cell" } else { "cells" };
                format!("the row has {count} {cells}, but the heading row has {expected}")
            });
        let is_title = !line.spans.is_empty()
            && line.filled() == 1
            && line.text(width - 1).contains(char::is_alphabetic);
        let mut kind = RowKind::Data;
        line.cells.resize(expected, Cell::Empty);
        for span in &line.spans {
            // The value may be meant for each of the columns, or only for the first.
            for at in
                span.columns().skip(1).filter(|at| names.get(*at).is_some_and(|it| !it.is_empty()))
            {
                if is_title || is_note {
                    kind = if is_title { RowKind::Title } else { kind };
                    problem = Some(format!("the row has a title in the merged cells {span}"));
                    break;
                }
                line.cells[at] = Cell::Error(format!(
                    "the cells {span} are merged across columns; unmerge them"
                ));
            }
        }
        let Line { number, cells, hidden, mut struck, mut copies, .. } = line;
        struck.retain(|at| *at < expected);
        copies.retain(|at| *at < expected);
        Row { line: number, position: 0, cells, problem, kind, hidden, struck, copies }
    }
}
