//! Finds the headings among the lines of delimited text or of a sheet, and aligns the other lines
//! with the columns.

mod area;
mod body;
mod tiers;

pub(crate) use area::Area;
pub(crate) use body::Body;

use std::collections::BTreeSet;

use crate::{Cell, Error, Format, Head, MAX_ROW_BYTES, Options, Remedy, fold};

/// The search for the heading row examines at most this many non-empty lines.
const SAMPLE_LINES: usize = 100;
/// A limit that keeps a row of data from being mistaken for the headings. If no line has more than
/// one recognized heading, a data row may have matched by chance. The matching line is then
/// rejected if more than this number of wide lines are above it. A line is *wide* if it has at
/// least as many values as the matching line.
const MAX_WIDE_TITLES: usize = 10;

/// The cells of a line, before the headings are known.
#[derive(Default)]
pub(crate) struct Line {
    pub(crate) number: u64,
    pub(crate) cells: Vec<Cell>,
    /// Number of line breaks inside the cells, in a text file.
    pub(crate) line_breaks: u64,
    pub(crate) hidden: bool,
    /// Indexes of the columns whose value is struck through, in ascending order.
    pub(crate) struck_columns: Vec<usize>,
    /// Indexes of the columns whose value was copied from a merged cell in an earlier row, in
    /// ascending order.
    pub(crate) copied_columns: Vec<usize>,
    /// The non-empty merged ranges that span several columns. Each has its value in its first
    /// column.
    pub(crate) merged_spans: Vec<Area>,
}

impl Line {
    /// Returns the number of cells that have a value.
    pub(crate) fn value_count(&self) -> usize {
        self.cells.iter().filter(|it| !it.is_empty()).count()
    }

    /// Number of cells up to the last one with a value.
    pub(crate) fn width(&self) -> usize {
        self.cells.iter().rposition(|it| !it.is_empty()).map_or(0, |it| it + 1)
    }

    pub(crate) fn bytes(&self) -> usize {
        self.cells.iter().map(|it| it.text().len()).sum()
    }

    fn text(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", Cell::text)
    }

    fn texts(&self) -> Vec<String> {
        self.cells[..self.width()].iter().map(|it| it.text().to_owned()).collect()
    }
}

/// The heading row of a sample.
pub(crate) struct Headings {
    pub(crate) line: u64,
    pub(crate) names: Vec<String>,
    /// The group heading above each column, as in [`Head::groups`].
    groups: Vec<String>,
    /// See [`Head::remarks`].
    remarks: Vec<String>,
    /// The line number and text of each cell above the headings.
    titles: Vec<(u64, String)>,
    /// The original text of each heading row, used to skip repeated headings.
    rows: Vec<Vec<String>>,
    /// Number of headings that the caller's `is_known` function recognizes.
    pub(crate) recognized_count: usize,
    /// Number of sampled lines with as many cells as the heading row, or 0 for a single column.
    pub(crate) same_width_lines: usize,
}

impl Headings {
    /// Appends unnamed columns until there are at least `width` columns.
    pub(crate) fn widen(&mut self, width: usize) {
        self.names.resize(width.max(self.names.len()), String::new());
        if !self.groups.is_empty() {
            self.groups.resize(self.names.len(), String::new());
        }
    }

    /// Returns the number of columns up to the last one that has a heading.
    fn named_width(&self) -> usize {
        self.names.iter().rposition(|it| !it.is_empty()).map_or(0, |it| it + 1)
    }

    pub(crate) fn to_head(&self, format: Format) -> Head {
        let headings = self.names.clone();
        let groups = self.groups.clone();
        Head {
            format,
            line: self.line,
            headings,
            groups,
            remarks: self.remarks.clone(),
            titles: self.titles.clone(),
            ..Head::default()
        }
    }
}

/// The first non-empty lines of a table. If the user specified the heading row, the sample starts
/// just above that row.
pub(crate) struct Sample {
    heading_row: Option<u64>,
    /// See [`Options::as_stored`]. If set, only one row can hold the headings.
    as_stored: bool,
    lines: Vec<Line>,
    bytes: usize,
    /// The title lines above the sample. Their count and size are limited like those of `lines`.
    title_lines: Vec<Line>,
    title_bytes: usize,
}

impl Sample {
    pub(crate) fn new(options: &Options) -> Sample {
        let Options { heading_row, as_stored, .. } = *options;
        Sample {
            heading_row,
            as_stored,
            lines: Vec::new(),
            bytes: 0,
            title_lines: Vec::new(),
            title_bytes: 0,
        }
    }

    /// Adds a non-empty line. Returns false once the sample is full.
    pub(crate) fn add(&mut self, line: Line) -> bool {
        let heading_row = self.heading_row.unwrap_or(0);
        if line.number >= heading_row {
            self.bytes += line.bytes() + line.cells.len();
        }
        // The `MAX_TIERS` lines above the heading row may hold additional headings.
        if line.number + tiers::MAX_TIERS as u64 >= heading_row {
            self.lines.push(line);
        } else {
            self.add_title(line);
        }
        self.lines.len() < SAMPLE_LINES && self.bytes < MAX_ROW_BYTES
    }

    /// Adds a title line from above the sample. Returns `false`, and drops the line, if a limit is
    /// reached.
    pub(crate) fn add_title(&mut self, line: Line) -> bool {
        self.title_bytes += line.bytes() + line.cells.len();
        let fits = self.title_lines.len() < SAMPLE_LINES && self.title_bytes < MAX_ROW_BYTES;
        self.title_lines.extend(fits.then_some(line));
        fits
    }

    /// Finds the heading rows in the sample. `is_known` says whether the caller recognizes a text
    /// as a heading.
    pub(crate) fn find_headings(&self, is_known: &dyn Fn(&str) -> bool) -> Result<Headings, Error> {
        let count_known = |line: &Line| {
            // A heading such as `2020` can occur as a value, several times in one row of data.
            let known = line.cells.iter().filter(|cell| !cell.is_empty() && is_known(cell.text()));
            BTreeSet::from_iter(known.map(|cell| fold(cell.text()))).len()
        };
        let line = match self.heading_row {
            Some(number) => self.lines.iter().find(|it| it.number == number).ok_or_else(|| {
                let hint = "name the line of the headings, or omit the option";
                Error::new("no-headings", format!("line {number} has no headings"), hint)
                    .with_remedy(Remedy::without_choices("heading_row"))
            })?,
            None => {
                let known_counts: Vec<usize> = self.lines.iter().map(count_known).collect();
                self.find_by_names(&known_counts)
                    .or_else(|| self.find_by_shape())
                    .ok_or_else(Error::empty)?
            }
        };
        let has_same_width =
            |other: &&Line| line.value_count() > 1 && other.cells.len() == line.cells.len();
        let mut headings = Headings {
            line: line.number,
            names: line.texts(),
            groups: Vec::new(),
            remarks: Vec::new(),
            titles: Vec::new(),
            rows: vec![line.texts()],
            recognized_count: count_known(line),
            same_width_lines: self.lines.iter().filter(has_same_width).count(),
        };
        if !self.as_stored {
            let index = self.lines.partition_point(|other| other.number < line.number);
            tiers::extend_headings(&mut headings, &self.lines, index, is_known);
        }
        let first_heading_line = headings.line + 1 - headings.rows.len() as u64;
        let line_at = |number: u64| self.lines.iter().find(|it| it.number == number);
        let above = line_at(first_heading_line - 1);
        headings.remarks = tiers::remarks(&headings.names, above, line_at(headings.line + 1));
        for line in self
            .title_lines
            .iter()
            .chain(&self.lines)
            .take_while(|it| it.number < first_heading_line)
        {
            let is_group =
                |index: usize| headings.groups.get(index).is_some_and(|it| it == line.text(index));
            let title_columns = (0..line.width())
                .filter(|index| !line.text(*index).is_empty() && !is_group(*index));
            headings
                .titles
                .extend(title_columns.map(|index| (line.number, line.text(index).to_owned())));
        }
        Ok(headings)
    }

    /// Finds the heading row by its text. `known_counts` holds the number of recognized headings in
    /// each line.
    ///
    /// Returns the first line whose count exceeds half of the highest count. The line with the
    /// highest count may be a later repetition of the headings, and choosing it would lose the rows
    /// above it.
    fn find_by_names(&self, known_counts: &[usize]) -> Option<&Line> {
        let highest_count = *known_counts.iter().max()?;
        let mut candidates = self
            .lines
            .iter()
            .zip(known_counts)
            .filter(|(_, count)| **count * 2 > highest_count)
            .map(|(line, _)| line);
        let first = candidates.next()?;
        // Prefer a line with several values, because a single recognized word may be a title.
        let line = if first.value_count() == 1 {
            candidates.find(|it| it.value_count() > 1).unwrap_or(first)
        } else {
            first
        };
        let above = self.lines.iter().take_while(|other| other.number < line.number);
        let wide_lines_above =
            above.filter(|other| other.value_count() >= line.value_count()).count();
        (highest_count > 1 || wide_lines_above <= MAX_WIDE_TITLES).then_some(line)
    }

    /// Finds the heading row by its shape: the first line that has more than half the median number
    /// of values. Comment lines are ignored.
    fn find_by_shape(&self) -> Option<&Line> {
        let is_comment =
            |line: &Line| line.cells.first().is_some_and(|it| it.text().starts_with("# "));
        let mut lines = self.lines.iter().filter(|it| !is_comment(it));
        let mut value_counts: Vec<usize> = lines.clone().map(Line::value_count).collect();
        value_counts.sort_unstable();
        let Some(median) = value_counts.get(value_counts.len() / 2) else {
            return self.lines.first();
        };
        lines.find(|it| it.value_count() * 2 > *median)
    }
}
