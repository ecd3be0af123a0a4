//! Finds the headings among the lines of delimited text or of a sheet, and fits the other lines to them.

use crate::{Cell, Error, MAX_ROW_BYTES, Row};

/// Number of non-empty lines among which the headings are sought.
const SAMPLE_LINES: usize = 100;
/// Most full-width lines that count as titles. Below more of them, a known word is a value.
const MAX_WIDE_TITLES: usize = 10;

/// The cells of a line, before the headings are known.
pub(crate) struct Line {
    pub(crate) number: u64,
    pub(crate) cells: Vec<Cell>,
}

impl Line {
    pub(crate) fn filled(&self) -> usize {
        self.cells.iter().filter(|it| !it.is_empty()).count()
    }

    /// Number of cells up to the last one with a value.
    pub(crate) fn width(&self) -> usize {
        self.cells.iter().rposition(|it| !it.is_empty()).map_or(0, |it| it + 1)
    }

    /// Fits the line to the headings. Returns `None` for a copy of the heading row.
    pub(crate) fn into_row(mut self, headings: &[String], may_be_short: bool) -> Option<Row> {
        let (width, expected) = (self.width(), headings.len());
        if width == expected && self.cells.iter().zip(headings).all(|(cell, it)| cell.text() == it)
        {
            return None;
        }
        let count = if width > expected { width } else { self.cells.len().min(expected) };
        let problem = (count > expected || (count < expected && !may_be_short)).then(|| {
            let cells = if count == 1 { "cell" } else { "cells" };
            format!("the row has {count} {cells}, but the heading row has {expected}")
        });
        self.cells.resize(expected, Cell::Empty);
        Some(Row { line: self.number, cells: self.cells, problem, ..Row::default() })
    }
}

/// The heading row of a sample.
pub(crate) struct Headings {
    pub(crate) line: u64,
    pub(crate) names: Vec<String>,
    /// Number of headings that the caller knows.
    pub(crate) known: usize,
    /// Number of sampled lines with as many cells as the heading row, or 0 for a single column.
    pub(crate) alike: usize,
}

/// The first non-empty lines of a table, from the heading row on if the user named it.
pub(crate) struct Sample {
    heading_row: Option<u64>,
    lines: Vec<Line>,
    bytes: usize,
}

impl Sample {
    pub(crate) fn new(heading_row: Option<u64>) -> Sample {
        Sample { heading_row, lines: Vec::new(), bytes: 0 }
    }

    /// Adds a non-empty line, and returns whether the sample takes more.
    pub(crate) fn add(&mut self, line: Line) -> bool {
        if line.number >= self.heading_row.unwrap_or(0) {
            self.bytes += line.cells.iter().map(|it| it.text().len() + 1).sum::<usize>();
            self.lines.push(line);
        }
        self.lines.len() < SAMPLE_LINES && self.bytes < MAX_ROW_BYTES
    }

    pub(crate) fn headings(&self, is_known: &dyn Fn(&str) -> bool) -> Result<Headings, Error> {
        let count = |line: &Line| {
            line.cells.iter().filter(|it| !it.is_empty() && is_known(it.text())).count()
        };
        let line = match self.heading_row {
            Some(number) => {
                self.lines.first().filter(|it| it.number == number).ok_or_else(|| {
                    let hint =
                        "pass the line of the headings with --heading-row, or omit the option";
                    Error::new("no-headings", format!("line {number} has no headings"), hint)
                })?
            }
            None => {
                let known: Vec<usize> = self.lines.iter().map(count).collect();
                self.by_names(&known).or_else(|| self.by_shape()).ok_or_else(Error::empty)?
            }
        };
        let alike = |it: &&Line| line.filled() > 1 && it.cells.len() == line.cells.len();
        Ok(Headings {
            line: line.number,
            names: line.cells[..line.width()].iter().map(|it| it.text().to_owned()).collect(),
            known: count(line),
            alike: self.lines.iter().filter(alike).count(),
        })
    }

    /// Returns the first line with more than half as many known headings as the best line. Choosing the best line
    /// would lose the rows above a second, better spelled heading row.
    fn by_names(&self, known: &[usize]) -> Option<&Line> {
        let best = *known.iter().max()?;
        let mut good = self.lines.iter().zip(known).filter(|it| it.1 * 2 > best).map(|it| it.0);
        let first = good.next()?;
        // A title can consist of one known word.
        let line = if first.filled() == 1 {
            good.find(|it| it.filled() > 1).unwrap_or(first)
        } else {
            first
        };
        let above = self.lines.iter().take_while(|it| it.number < line.number);
        let wide = above.filter(|it| it.filled() >= line.filled()).count();
        (best > 1 || wide <= MAX_WIDE_TITLES).then_some(line)
    }

    /// Returns the first line that is not a comment and is more than half as full as the median line.
    fn by_shape(&self) -> Option<&Line> {
        let is_comment =
            |line: &Line| line.cells.first().is_some_and(|it| it.text().starts_with("# "));
        let mut lines = self.lines.iter().filter(|it| !is_comment(it));
        let mut filled: Vec<usize> = lines.clone().map(Line::filled).collect();
        filled.sort_unstable();
        let Some(median) = filled.get(filled.len() / 2) else { return self.lines.first() };
        lines.find(|it| it.filled() * 2 > *median)
    }
}
