//! The parts of a table, whatever its format.

use std::fmt;

/// Choices that override detection. An option that does not apply to the file's format is ignored.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Name of the text encoding, such as `windows-1252`. A byte order mark takes precedence.
    pub encoding: Option<String>,
    /// ASCII character between the cells of delimited text.
    pub separator: Option<u8>,
    /// Name of the workbook's sheet.
    pub sheet: Option<String>,
    /// Line of the headings, counted from 1.
    pub heading_row: Option<u64>,
}

/// Format of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Text with this separator between cells.
    Delimited(u8),
    /// Excel workbook.
    Xlsx,
    /// OpenDocument spreadsheet.
    Ods,
    /// One JSON document.
    Json,
    /// One JSON object on each line.
    JsonLines,
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match *self {
            Format::Delimited(b',') => "CSV (commas)",
            Format::Delimited(b';') => "CSV (semicolons)",
            Format::Delimited(b'\t') => "CSV (tabs)",
            Format::Delimited(b'|') => "CSV (pipes)",
            Format::Delimited(other) => return write!(f, "CSV ({:?})", char::from(other)),
            Format::Xlsx => "Excel workbook",
            Format::Ods => "OpenDocument spreadsheet",
            Format::Json => "JSON",
            Format::JsonLines => "JSON Lines",
        })
    }
}

/// A value as the file has it.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Cell {
    /// No value.
    #[default]
    Empty,
    /// Trimmed text that is not empty.
    Text(String),
    /// A typed number: plain decimal with a point and no exponent. A whole number has no point.
    Number(String),
    /// A typed boolean.
    Bool(bool),
    /// A typed date or time without a zone: `2026-03-14` or `2026-03-14T09:30:00`.
    Time(String),
    /// A spreadsheet error such as `#REF!`, or a description of a value that cannot be trusted.
    Error(String),
}

impl Cell {
    /// Returns the value as text.
    pub fn text(&self) -> &str {
        match self {
            Cell::Empty => "",
            Cell::Bool(true) => "true",
            Cell::Bool(false) => "false",
            Cell::Text(text) | Cell::Number(text) | Cell::Time(text) | Cell::Error(text) => text,
        }
    }

    /// Whether the cell has no value.
    pub fn is_empty(&self) -> bool {
        matches!(self, Cell::Empty)
    }

    pub(crate) fn of_text(text: &str) -> Cell {
        match trim(text) {
            "" => Cell::Empty,
            text => Cell::Text(text.to_owned()),
        }
    }
}

/// Removes white space from both ends, including no-break and zero-width spaces.
pub(crate) fn trim(text: &str) -> &str {
    text.trim_matches(|it: char| it.is_whitespace() || matches!(it, '\u{feff}' | '\u{200b}'))
}

/// The headings of a table, and how the file was read.
#[derive(Clone, Debug)]
pub struct Head {
    /// Format of the file.
    pub format: Format,
    /// Encoding of a text file.
    pub encoding: Option<&'static str>,
    /// Sheet of a workbook.
    pub sheet: Option<String>,
    /// Line of the headings. In JSON, line of the first object.
    pub line: u64,
    /// Trimmed headings, up to the last one that is not empty.
    pub headings: Vec<String>,
}

/// A row below the headings.
#[derive(Clone, Debug)]
pub struct Row {
    /// Line on which the row starts.
    pub line: u64,
    /// Exactly one cell for each heading.
    pub cells: Vec<Cell>,
    /// Reason why the cells cannot be trusted, such as a wrong number of cells.
    pub problem: Option<String>,
}
