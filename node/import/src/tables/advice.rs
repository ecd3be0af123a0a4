//! Helps to publish a reference table whose file was refused: finds all the missing options in one
//! run.

use std::io::Cursor;

use precinto_protocol::tables::TableKind;
use precinto_tabular::{Error, Remedy};

use super::{Choices, List, layout::is_default_heading, prepare};
use crate::RowError;

/// Number of rows that are sampled to find the code column.
const SAMPLE_ROWS: usize = 500;

/// Choices with which a file can be published. The publisher must check them.
#[derive(Debug)]
pub struct Advice {
    /// The options to add, each with the values to pass.
    pub remedies: Vec<Remedy>,
    /// The errors in the rows that `skip_bad` would skip.
    pub errors: Vec<RowError>,
}

/// Searches for options with which the file can be published. As needed, it chooses the first
/// candidate sheet, chooses the column with the most codes, and skips bad rows. Returns `None` if
/// the file is still refused. `version` is the table's kind, its name and the version's label.
pub fn advise(
    bytes: &[u8],
    version: (TableKind, &str, &str),
    initial_choices: &Choices,
) -> Option<Advice> {
    let (kind, name, _) = version;
    let mut choices = initial_choices.clone();
    let mut advice = Advice { remedies: Vec::new(), errors: Vec::new() };
    loop {
        let (refusal, row_errors) = match prepare(bytes, version, &choices) {
            Ok(publication) => match publication.table.refusal() {
                Some(error) => (error, publication.table.errors),
                None => return Some(advice),
            },
            Err(error) => (error, Vec::new()),
        };
        let remedy = match refusal.remedy.map(|it| *it) {
            Some(suggestion) if suggestion.option == "sheet" && choices.options.sheet.is_none() => {
                choices.options.sheet = Some(suggestion.values.first()?.clone());
                *Remedy::new("sheet", &suggestion.values[..1])
            }
            Some(suggestion) if suggestion.option == "skip_bad" && !choices.skip_bad => {
                choices.skip_bad = true;
                advice.errors = row_errors;
                suggestion
            }
            _ if choices.columns.is_empty() => {
                choices.columns = vec![code_column(bytes, List::of(kind, name)?, &choices)?];
                *Remedy::new("columns", &choices.columns)
            }
            _ => return None,
        };
        advice.remedies.push(remedy);
    }
}

/// Returns the heading of the column with the most codes in its first rows, if most of its values
/// are codes. For a column without a heading, returns its number, counted from 1.
fn code_column(bytes: &[u8], list: List, choices: &Choices) -> Option<String> {
    let mut headings = Vec::new();
    let mut counts = Vec::new();
    let mut row_count = 0;
    let is_known = |heading: &str| is_default_heading(Some(list), heading);
    let store_headings = |head: precinto_tabular::Head| {
        headings = head.headings;
        Ok::<(), Option<Error>>(())
    };
    // The callback returns an error to stop after the sample, so the result is ignored.
    let _ = precinto_tabular::read(
        Cursor::new(bytes),
        &choices.options,
        is_known,
        store_headings,
        |(), row| {
            counts.resize(row.cells.len(), 0);
            for (count, cell) in counts.iter_mut().zip(&row.cells) {
                *count += usize::from(list.parse_codes(cell.text()).is_ok_and(|it| !it.is_empty()));
            }
            row_count += 1;
            if row_count < SAMPLE_ROWS { Ok(()) } else { Err(None) }
        },
    );
    // `rev` makes the leftmost column win a tie.
    let (column, count) = counts.into_iter().enumerate().rev().max_by_key(|(_, count)| *count)?;
    (count * 2 > row_count).then(|| {
        if headings[column].is_empty() {
            (column + 1).to_string()
        } else {
            headings.swap_remove(column)
        }
    })
}
