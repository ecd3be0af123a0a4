//! Errors of single rows.

use precinto_tabular::Misread;
use serde::{Deserialize, Serialize};

/// Characters of a bad value that an error repeats.
const MAX_VALUE_SHOWN: usize = 60;

/// An error in a row.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RowError {
    /// Line of the file, from 1.
    pub line: u64,
    /// The column; empty if the error concerns the whole row.
    pub field: String,
    /// The start of the cell's text.
    pub value: String,
    /// The cause.
    pub reason: String,
    /// The remedy.
    pub hint: String,
}

impl RowError {
    /// Returns an error of a whole row.
    pub fn of_row(line: u64, reason: impl Into<String>, hint: impl Into<String>) -> RowError {
        let (field, value) = (String::new(), String::new());
        RowError { line, field, value, reason: reason.into(), hint: hint.into() }
    }

    /// Returns an error of one cell.
    pub fn of_cell(line: u64, column: &str, value: &str, misread: Misread) -> RowError {
        let mut shown: String = value.chars().take(MAX_VALUE_SHOWN).collect();
        if shown.len() < value.len() {
            shown.push_str("...");
        }
        let Misread { reason, hint } = misread;
        RowError { line, field: column.into(), value: shown, reason, hint }
    }
}

pub(crate) fn misread(reason: impl Into<String>, hint: impl Into<String>) -> Misread {
    Misread { reason: reason.into(), hint: hint.into() }
}
