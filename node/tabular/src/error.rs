//! Reasons to refuse a whole file.

use std::{fmt, io};

use crate::{MAX_COLUMNS, Remedy};

/// A reason why a file cannot be read.
#[derive(Debug)]
pub struct Error {
    /// Stable name of the kind of error.
    pub code: &'static str,
    /// Line of the file, or row of the sheet, counted from 1.
    pub line: Option<u64>,
    /// A description of the cause, without the line number.
    pub message: String,
    /// Advice for the user.
    pub hint: String,
    /// The import option that the hint advises the user to set, with the values to choose from.
    pub remedy: Option<Box<Remedy>>,
}

impl Error {
    /// Creates an error that has no line number.
    pub fn new(code: &'static str, message: impl Into<String>, hint: impl Into<String>) -> Error {
        Error { code, line: None, message: message.into(), hint: hint.into(), remedy: None }
    }

    /// Sets the remedy.
    #[must_use]
    pub fn with_remedy(self, remedy: Box<Remedy>) -> Error {
        Error { remedy: Some(remedy), ..self }
    }

    /// Sets the line.
    #[must_use]
    pub fn at_line(self, line: u64) -> Error {
        Error { line: Some(line), ..self }
    }

    pub(crate) fn io(error: io::Error) -> Error {
        Error::new(
            "unreadable",
            format!("failed to read the file: {error}"),
            "check the file and its disk",
        )
    }

    pub(crate) fn empty() -> Error {
        Error::new("empty-file", "the file is empty", "a table needs headings, and rows below them")
    }

    pub(crate) fn too_large(message: impl Into<String>) -> Error {
        Error::new("too-large", message, "split the table into several files, or save it as CSV")
    }

    pub(crate) fn long_row(line: u64, limit: usize) -> Error {
        let message = format!("the row has more than {limit} bytes");
        Error::new("too-large", message, "shorten the row, and check the file's line ends")
            .at_line(line)
    }

    pub(crate) fn wide_row(line: u64) -> Error {
        let message = format!("the table has more than {MAX_COLUMNS} columns");
        Error::new("too-large", message, "remove the columns that are not needed").at_line(line)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(line) = self.line {
            write!(f, "line {line}: ")?;
        }
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}
