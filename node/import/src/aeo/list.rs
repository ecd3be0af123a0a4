//! A whole list: every row is checked, and no number appears twice.

use std::{
    collections::HashMap,
    io::{Read, Seek},
};

use precinto_tabular::Head;

use super::{
    cells::Checker,
    columns::{Columns, field},
    row::Row,
};
use crate::{Error, Mapping, RowError};

/// Number of errors after which a file is refused as a whole; bounds the memory that errors take.
const MAX_ERRORS: usize = 500_000;

/// The checked content of a file.
#[derive(Debug)]
pub struct List {
    /// The format and the headings of the file.
    pub head: Head,
    /// Each field that the file has, with the heading of its column.
    pub columns: Vec<(String, String)>,
    /// Valid rows, by line.
    pub rows: Vec<Row>,
    /// Errors of the other rows, by line.
    pub errors: Vec<RowError>,
    /// Headings of the columns that are not read.
    pub unread: Vec<String>,
    /// Lines with a name whose city and country are not a complete address, and are not read.
    pub unaddressed: Vec<u64>,
}

impl List {
    /// Reads and checks a file.
    ///
    /// # Errors
    /// If the file is not a list, or has no rows. Invalid rows are in the result.
    pub fn read(
        input: impl Read + Seek,
        mapping: &Mapping,
        accept_irregular_rfc: bool,
    ) -> Result<List, Error> {
        let (mut rows, mut errors) = (Vec::new(), Vec::<RowError>::new());
        let (head, checker) = precinto_tabular::read::<(Head, Checker), Error>(
            input,
            &mapping.options()?,
            |heading| mapping.is_known(heading, field),
            |head| {
                let (columns, spelling) =
                    (Columns::bind(&head, mapping)?, mapping.spelling(head.format)?);
                Ok((head, Checker::new(columns, spelling, accept_irregular_rfc)))
            },
            |(_, checker), row| {
                let checked = match checker.columns.binding.cells(&row) {
                    Ok(cells) => match checker.columns.check_unread(row.line, &row.cells)? {
                        unknown if unknown.is_empty() => checker.check(row.line, &cells),
                        unknown => Err(unknown),
                    },
                    Err(found) => Err(found),
                };
                match checked {
                    Ok(row) => rows.push(row),
                    Err(found) => errors.extend(found),
                }
                check_count(&errors)
            },
        )?;
        if rows.is_empty() && errors.is_empty() {
            let hint = "write one row for each authorization below the headings";
            return Err(Error::new("no-rows", "the file has no rows", hint));
        }
        remove_repeated(&mut rows, &mut errors)?;
        errors.sort_by_key(|error| error.line);
        let Checker { columns: Columns { binding, mut unread, .. }, unaddressed, .. } = checker;
        let mut columns: Vec<(String, String)> =
            binding.fields.into_iter().map(|it| (it.name, it.column)).collect();
        if columns.iter().all(|(field, _)| field != "name") {
            // An address is stored only together with a name.
            let address =
                columns.extract_if(.., |(field, _)| field == "city" || field == "country");
            unread.extend(address.map(|(_, heading)| heading));
        }
        Ok(List { head, columns, rows, errors, unread, unaddressed })
    }

    /// Returns the number of invalid rows.
    pub fn bad(&self) -> usize {
        self.errors.chunk_by(|one, next| one.line == next.line).count()
    }
}

fn check_count(errors: &[RowError]) -> Result<(), Error> {
    let Some(first) = errors.first().filter(|_| errors.len() > MAX_ERRORS) else { return Ok(()) };
    let RowError { line, field, value, reason, hint } = first;
    let message = format!(
        "the file has more than {MAX_ERRORS} errors; the first is on line {line}: {field} {value:?} {reason}"
    );
    Err(Error::new("bad-rows", message, hint.as_str()))
}

/// Turns each row whose number an earlier row has into an error.
fn remove_repeated(rows: &mut Vec<Row>, errors: &mut Vec<RowError>) -> Result<(), Error> {
    let mut lines: HashMap<&str, u64> = HashMap::with_capacity(rows.len());
    let mut is_first = Vec::with_capacity(rows.len());
    for row in rows.iter() {
        let first = lines.get(row.number.as_str()).copied();
        is_first.push(first.is_none());
        let Some(first) = first else {
            lines.insert(&row.number, row.line);
            continue;
        };
        let reason = format!("is already used on line {first}");
        let hint = "remove one of the two rows; authorization numbers must be unique";
        let error = RowError::of_row(row.line, reason, hint);
        errors.push(RowError { field: "number".into(), value: row.number.clone(), ..error });
        check_count(errors)?;
    }
    let mut is_first = is_first.into_iter();
    rows.retain(|_| is_first.next() == Some(true));
    Ok(())
}
