//! Positions and errors of single rows, and notices about a file.

use std::{borrow::Cow, fmt};

use precinto_records::Problem;
use precinto_tabular::{ConventionNotice, Misread, Remedy};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Maximum number of characters of a bad value that an error quotes.
const MAX_QUOTED_CHARS: usize = 60;

/// Maximum number of examples in a notice.
const MAX_EXAMPLES: usize = 20;

/// The location of a row in its file. Values sort in file order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Place {
    /// Line on which the row begins, from 1.
    pub line: u64,
    /// The row's position, counted from 1. Set only if the file has several rows on one line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<u32>,
}

impl From<u64> for Place {
    fn from(line: u64) -> Place {
        Place { line, position: None }
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.line)?;
        self.position.map_or(Ok(()), |position| write!(f, " (row {position})"))
    }
}

/// Information about how a file was read, which the user should check. It does not stop the import.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Notice {
    /// Stable name of the kind of notice.
    pub code: &'static str,
    /// The human-readable message.
    pub detail: String,
    /// The [`cause`](precinto_tabular::ConventionNotice::cause), if `code` is `spelling`. That code
    /// marks a notice about how the file writes dates or numbers.
    pub cause: Option<&'static str>,
    /// The value that the notice concerns, or the list with which `detail` ends.
    pub value: Option<String>,
    /// The line that contains `value`, if `code` is `spelling`.
    pub line: Option<u64>,
    /// The option with which the user can change how the file is read.
    pub remedy: Option<Box<Remedy>>,
}

impl Notice {
    pub(crate) fn new(code: &'static str, detail: String) -> Notice {
        Notice { code, detail, cause: None, value: None, line: None, remedy: None }
    }

    pub(crate) fn with(self, remedy: Box<Remedy>) -> Notice {
        Notice { remedy: Some(remedy), ..self }
    }
}

impl From<ConventionNotice> for Notice {
    fn from(ConventionNotice { cause, value, line, detail, remedy }: ConventionNotice) -> Notice {
        Notice {
            code: "spelling",
            detail,
            cause: Some(cause),
            value: Some(value),
            line: Some(line),
            remedy,
        }
    }
}

/// The first few rows or values that a notice concerns, and a count of the rest.
#[derive(Default)]
pub(crate) struct Examples {
    listed: Vec<String>,
    omitted_count: u64,
}

impl Examples {
    pub(crate) fn add(&mut self, example: impl fmt::Display) {
        if self.listed.len() < MAX_EXAMPLES {
            self.listed.push(example.to_string());
        } else {
            self.omitted_count += 1;
        }
    }

    /// Returns a notice that ends with the examples, if there are any.
    pub(crate) fn notice(&self, code: &'static str, message: &str) -> Option<Notice> {
        let more = if self.omitted_count > 0 {
            format!(" and {} more", self.omitted_count)
        } else {
            String::new()
        };
        let list = self.listed.join(", ");
        let notice = Notice::new(code, format!("{message}: {list}{more}"));
        let value = Some(if self.omitted_count > 0 { list + ", ..." } else { list });
        (!self.listed.is_empty()).then_some(Notice { value, ..notice })
    }
}

/// An error in a row.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RowError {
    /// Line of the file, from 1.
    pub line: u64,
    /// The row's position, counted from 1. Set only if the file has several rows on one line.
    #[serde(default)]
    pub position: Option<u32>,
    /// The column; empty if the error concerns the whole row.
    pub field: String,
    /// The start of the cell's text.
    pub value: String,
    /// The cause.
    pub reason: String,
    /// Advice on fixing the error.
    pub hint: String,
    /// Stable name of the cause. docs/reference/IMPORTS.md lists the codes.
    pub code: Cow<'static, str>,
    /// The option to which the hint refers.
    #[serde(default)]
    pub remedy: Option<Box<Remedy>>,
}

impl RowError {
    /// Creates an error about a whole row.
    pub fn for_row(
        place: impl Into<Place>,
        reason: impl Into<String>,
        hint: impl Into<String>,
    ) -> RowError {
        RowError::for_cell(place, "", "", misread(reason, hint))
    }

    /// Creates an error about one cell.
    pub fn for_cell(
        place: impl Into<Place>,
        column: &str,
        value: &str,
        misread: Misread,
    ) -> RowError {
        let Place { line, position } = place.into();
        let Misread { code, reason, hint, remedy } = misread;
        let field = column.into();
        let value = shortened(value);
        RowError { line, position, field, value, reason, hint, code: code.into(), remedy }
    }

    /// Converts a validation error in `document` into a row error at the given row and column.
    pub fn from_validation_error(
        (place, column): (Place, String),
        problem: Problem,
        document: &Value,
    ) -> RowError {
        let value = match document.pointer(&problem.pointer) {
            Some(Value::String(text)) => text.clone(),
            Some(Value::Number(number)) => number.to_string(),
            _ => String::new(),
        };
        RowError::for_cell(
            place,
            &column,
            &value,
            misread(problem.hint, "").with_code(problem.code.code()),
        )
    }

    /// Sets the code.
    #[must_use]
    pub fn coded(self, code: &'static str) -> RowError {
        RowError { code: code.into(), ..self }
    }

    /// Sets the remedy.
    #[must_use]
    pub fn with(self, remedy: Box<Remedy>) -> RowError {
        RowError { remedy: Some(remedy), ..self }
    }

    /// Returns the row's location in its file.
    pub fn place(&self) -> Place {
        Place { line: self.line, position: self.position }
    }
}

/// Truncates a long value for display in a message.
pub(crate) fn shortened(value: &str) -> String {
    let start: String = value.chars().take(MAX_QUOTED_CHARS).collect();
    if start.len() < value.len() { start + "..." } else { start }
}

/// Creates the reason why a value was refused, with advice on fixing the value.
pub(crate) fn misread(reason: impl Into<String>, hint: impl Into<String>) -> Misread {
    Misread::new(reason, hint)
}
