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
    /// Whether to read only the stored values, as earlier releases did. Tables published by those
    /// releases must be read this way.
    ///
    /// This mode ignores display formats, merged cells, hiding and strikethrough. It does not
    /// detect notes, a second heading row, or Mac and DOS encodings.
    pub as_stored: bool,
    /// Whether to skip reading the other sheets, and leave [`Head::other_sheets`] empty.
    pub ignores_other_sheets: bool,
    /// The number of headings, if an earlier pass over the same sheet found it. This avoids another
    /// search for the last column.
    pub width: Option<usize>,
}

/// Format of a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Format {
    /// Text with this separator between cells.
    Delimited(u8),
    /// Excel workbook.
    Xlsx,
    /// Excel 97-2003 workbook.
    Xls,
    /// OpenDocument spreadsheet.
    Ods,
    /// One JSON document.
    #[default]
    Json,
    /// One JSON object on each line.
    JsonLines,
    /// An XML document. The caller builds the table itself, using
    /// [`xml_elements`](crate::xml_elements).
    Xml,
}

impl Format {
    /// Whether this is a spreadsheet format. Spreadsheet applications may have converted the
    /// original text to numbers or dates.
    pub fn is_workbook(self) -> bool {
        matches!(self, Format::Xlsx | Format::Xls | Format::Ods)
    }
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
            Format::Xls => "Excel 97-2003 workbook",
            Format::Ods => "OpenDocument spreadsheet",
            Format::Json => "JSON",
            Format::JsonLines => "JSON Lines",
            Format::Xml => "XML",
        })
    }
}

/// A cell's value. A *typed* value is one that the file stores as a number, boolean or date instead
/// of as text.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Cell {
    /// No value.
    #[default]
    Empty,
    /// Trimmed text that is not empty.
    Text(String),
    /// A typed number: plain decimal with a point and no exponent. A whole number has no point.
    Number(String),
    /// A typed number whose display format pads it with zeros, adds text or scales it.
    Formatted(Box<FormattedNumber>),
    /// A typed boolean.
    Bool(bool),
    /// A typed date or time without a zone: `2026-03-14` or `2026-03-14T09:30:00`.
    Time(String),
    /// A spreadsheet error such as `#REF!`, or a description of a value that cannot be trusted.
    Error(String),
}

/// A number of a workbook, with the text that the sheet shows.
#[derive(Clone, Debug, PartialEq)]
pub struct FormattedNumber {
    /// The displayed text, such as `85%` or `OEA-0077`. Unlike the sheet, it always uses a point as
    /// the decimal sign, has no thousands separators, and is not rounded.
    pub text: String,
    /// The stored number, written like [`Cell::Number`].
    pub value: String,
    /// Power of ten by which the format multiplies the number: 2 for a percentage, -3 for
    /// thousands.
    pub scale: i16,
    /// Whether the format writes leading zeros.
    pub padded: bool,
}

impl FormattedNumber {
    /// Returns the number in the unit in which it is shown: `85` for `85%`.
    pub fn scaled(&self) -> String {
        let number = crate::values::typed_number(&format!("{}e{}", self.value, self.scale));
        let text = number.text();
        if text.contains('.') { text.trim_end_matches('0') } else { text }.to_owned()
    }
}

impl Cell {
    /// Returns the value as text.
    pub fn text(&self) -> &str {
        match self {
            Cell::Empty => "",
            Cell::Formatted(shown) => &shown.text,
            Cell::Bool(true) => "true",
            Cell::Bool(false) => "false",
            Cell::Text(text) | Cell::Number(text) | Cell::Time(text) | Cell::Error(text) => text,
        }
    }

    /// Whether the cell has no value.
    pub fn is_empty(&self) -> bool {
        matches!(self, Cell::Empty)
    }

    /// Creates a cell from trimmed text. Blank text gives [`Cell::Empty`].
    pub(crate) fn from_text(text: &str) -> Cell {
        match trim(text) {
            "" => Cell::Empty,
            text => Cell::Text(text.to_owned()),
        }
    }
}

/// Removes white space from both ends, including no-break and zero-width spaces, and direction
/// marks.
pub(crate) fn trim(text: &str) -> &str {
    text.trim_matches(|character: char| character.is_whitespace() || matches!(character, '\u{feff}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{61c}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'))
}

/// The headings of a table, and how the file was read.
#[derive(Clone, Debug, Default)]
pub struct Head {
    /// Format of the file.
    pub format: Format,
    /// Encoding of a text file.
    pub encoding: Option<&'static str>,
    /// Whether the encoding is a guess, which the user should check.
    pub encoding_guessed: bool,
    /// Sheet of a workbook.
    pub sheet: Option<String>,
    /// Line number of the last heading row. For JSON, the line number of the first object.
    pub line: u64,
    /// Trimmed headings, up to the last one that is not empty. In a sheet, up to the last column
    /// that has a value.
    pub headings: Vec<String>,
    /// The group heading above each column's heading, such as `Validity` above `From`, or an empty
    /// string. The list is empty if there is only one heading row.
    pub groups: Vec<String>,
    /// For each column, the text directly above or below the headings that may describe it, such
    /// as its unit. The list may be shorter than `headings`.
    pub remarks: Vec<String>,
    /// Line and text of the cells above the headings.
    pub titles: Vec<(u64, String)>,
    /// Line and text of the comments on the cells of an XLSX or ODS sheet.
    pub comments: Vec<(u64, String)>,
    /// Columns that the sheet hides, counted from 0.
    pub hidden_columns: Vec<usize>,
    /// Whether several rows start on one line, as in compact JSON.
    pub shares_lines: bool,
    /// The other visible sheets of the workbook that have values.
    pub other_sheets: Vec<OtherSheet>,
}

/// A visible, non-empty sheet other than the one that was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OtherSheet {
    /// Name of the sheet.
    pub name: String,
    /// Number of lines with a value. If the sheet is damaged or exceeds a limit, only the lines
    /// before the error count.
    pub rows: u64,
    /// The lines of a sheet that holds only a few sentences; `None` if the sheet may hold rows of a
    /// table.
    pub prose: Option<Vec<String>>,
}

/// The part that a row plays in its table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RowKind {
    /// Values for the headings.
    #[default]
    Data,
    /// A single text cell that is merged across columns. It may be a section title for the rows
    /// below.
    Title,
    /// A note or a total below the last row of data, or a line with values only to the right of the
    /// headings. A caller that skips such a row must report it to the user.
    Note,
}

/// A row below the headings.
#[derive(Clone, Debug, Default)]
pub struct Row {
    /// Line on which the row starts.
    pub line: u64,
    /// Position among the rows, counted from 1. Unlike the line, it is unique in every format.
    pub position: u64,
    /// Exactly one cell for each heading.
    pub cells: Vec<Cell>,
    /// Reason why the cells cannot be trusted, such as a wrong number of cells.
    pub problem: Option<String>,
    /// Whether the row is data, a title or a note.
    pub kind: RowKind,
    /// Whether the sheet hides the row, by hand or with a filter.
    pub hidden: bool,
    /// Columns whose value is struck through, wholly or in part.
    pub struck_columns: Vec<usize>,
    /// Columns whose value is a copy from a merged cell that starts in an earlier row.
    pub copied_columns: Vec<usize>,
}

impl Row {
    /// Returns the row's values, separated by spaces.
    pub fn text(&self) -> String {
        let values = self.cells.iter().filter(|it| !it.is_empty());
        values.map(Cell::text).collect::<Vec<_>>().join(" ")
    }
}
