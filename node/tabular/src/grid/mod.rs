//! Finds the headings among the lines of delimited text or of a sheet, and aligns the other lines
//! with the columns.

mod area;
mod body;
mod tiers;

pub(crate) use area::Area;
pub(crate) use body::Body;

use crate::{Cell, Error, Format, Head, MAX_ROW_BYTES, Options, Remedy};

/// Number of non-empty lines among which the headings are sought.
const SAMPLE_LINES: usize = 100;
/// Maximum number of full-width title lines above the headings. If more precede a line with one
/// known heading, that word is taken as data.
const MAX_WIDE_TITLES: usize = 10;

/// The cells of a line, before the headings are known.
#[derive(Default)]
pub(crate) struct Line {
    pub(crate) number: u64,
    pub(crate) cells: Vec<Cell>,
    /// Number of line breaks inside the cells, in a text file.
    pub(crate) breaks: u64,
    pub(crate) hidden: bool,
    /// The columns of [`Row::struck`](crate::Row::struck), in order.
    pub(crate) struck: Vec<usize>,
    /// The columns of [`Row::copies`](crate::Row::copies), in order.
    pub(crate) copies: Vec<usize>,
    /// The non-empty merged ranges that span several columns. Each has its value in its first
    /// column.
    pub(crate) spans: Vec<Area>,
}

impl Line {
    pub(crate) fn filled(&self) -> usize {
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
    groups: Vec<String>,
    titles: Vec<(u64, String)>,
    /// The heading rows as the file has them.
    rows: Vec<Vec<String>>,
    /// Number of headings that the caller knows.
    pub(crate) known: usize,
    /// Number of sampled lines with as many cells as the heading row, or 0 for a single column.
    pub(crate) alike: usize,
}

impl Headings {
    /// Adds columns without a heading, up to this number of columns.
    pub(crate) fn widen(&mut self, width: usize) {
        self.names.resize(width.max(self.names.len()), String::new());
        if !self.groups.is_empty() {
            self.groups.resize(self.names.len(), String::new());
        }
    }

    /// Returns the number of columns up to the last one that has a heading.
    fn named(&self) -> usize {
        self.names.iter().rposition(|it| !it.is_empty()).map_or(0, |it| it + 1)
    }

    pub(crate) fn head(&self, format: Format) -> Head {
        let headings = self.names.clone();
        let groups = self.groups.clone();
        Head {
            format,
            line: self.line,
            headings,
            groups,
            titles: self.titles.clone(),
            ..Head::default()
        }
    }
}

/// The first non-empty lines of a table, from just above the heading row if the user named it.
pub(crate) struct Sample {
    heading_row: Option<u64>,
    as_stored: bool,
    lines: Vec<Line>,
    bytes: usize,
    /// The lines above the sample, up to the same limits as `lines`.
    above: Vec<Line>,
    above_bytes: usize,
}

impl Sample {
    pub(crate) fn new(options: &Options) -> Sample {
        let Options { heading_row, as_stored, .. } = *options;
        Sample {
            heading_row,
            as_stored,
            lines: Vec::new(),
            bytes: 0,
            above: Vec::new(),
            above_bytes: 0,
        }
    }

    /// Adds a non-empty line. Returns false once the sample is full.
    pub(crate) fn add(&mut self, line: Line) -> bool {
        let first = self.heading_row.unwrap_or(0);
        if line.number >= first {
            self.bytes += line.bytes() + line.cells.len();
        }
        if line.number + tiers::MAX_TIERS as u64 >= first {
            self.lines.push(line);
        } else {
            self.add_title(line);
        }
        self.lines.len() < SAMPLE_LINES && self.bytes < MAX_ROW_BYTES
    }

    /// Adds a line that cannot hold headings, and returns whether it was within the limits.
    pub(crate) fn add_title(&mut self, line: Line) -> bool {
        self.above_bytes += line.bytes() + line.cells.len();
        let fits = self.above.len() < SAMPLE_LINES && self.above_bytes < MAX_ROW_BYTES;
        self.above.extend(fits.then_some(line));
        fits
    }

    pub(crate) fn headings(&self, is_known: &dyn Fn(&str) -> bool) -> Result<Headings, Error> {
        let count = |line: &Line| {
            line.cells.iter().filter(|it| !it.is_empty() && is_known(it.text())).count()
        };
        let line = match self.heading_row {
            Some(number) => self.lines.iter().find(|it| it.number == number).ok_or_else(|| {
                let hint = "name the line of the headings, or omit the option";
                Error::new("no-headings", format!("line {number} has no headings"), hint)
                    .with(Remedy::open("heading_row"))
            })?,
            None => {
                let known: Vec<usize> = self.lines.iter().map(count).collect();
                self.by_names(&known).or_else(|| self.by_shape()).ok_or_else(Error::empty)?
            }
        };
        let alike = |it: &&Line| line.filled() > 1 && it.cells.len() == line.cells.len();
        let mut headings = Headings {
            line: line.number,
            names: line.texts(),
            groups: Vec::new(),
            titles: Vec::new(),
            rows: vec![line.texts()],
            known: count(line),
            alike: self.lines.iter().filter(alike).count(),
        };
        if !self.as_stored {
            let at = self.lines.partition_point(|it| it.number < line.number);
            tiers::join(&mut headings, &self.lines, at, is_known);
        }
        let top = headings.line + 1 - headings.rows.len() as u64;
        for line in self.above.iter().chain(&self.lines).take_while(|it| it.number < top) {
            let is_group =
                |at: usize| headings.groups.get(at).is_some_and(|it| it == line.text(at));
            let own = (0..line.width()).filter(|at| !line.text(*at).is_empty() && !is_group(*at));
            headings.titles.extend(own.map(|at| (line.number, line.text(at).to_owned())));
        }
        Ok(headings)
    }

    /// Returns the first line with more than half as many known headings as the best line. Choosing
    /// the best line would lose the rows above a second, better spelled heading row.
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

    /// Returns the first line that is not a comment and is more than half as full as the median
    /// line.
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
