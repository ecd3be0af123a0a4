//! Tests of the crate's public interface.
#![allow(clippy::unwrap_used)]

mod delimited;
mod files;
mod json;
mod properties;
mod shown;
mod values;
mod workbooks;
mod writing;

use std::io::Cursor;

use precinto_tabular::{Cell, Error, Head, Options, Row, fold};

#[derive(Debug)]
struct Table {
    head: Head,
    rows: Vec<Row>,
}

impl Table {
    /// Returns each row as `line: cell|cell`, with `!` after the line if the row has a problem.
    fn shown(&self) -> Vec<String> {
        let show = |row: &Row| {
            let cells: Vec<&str> = row.cells.iter().map(Cell::text).collect();
            format!(
                "{}{} {}",
                row.line,
                if row.problem.is_some() { "!" } else { ":" },
                cells.join("|")
            )
        };
        self.rows.iter().map(show).collect()
    }
}

fn read_with(bytes: impl AsRef<[u8]>, options: &Options) -> Result<Table, Error> {
    precinto_tabular::read(
        Cursor::new(bytes.as_ref()),
        options,
        |it| ["code", "name", "mass", "lines0hs"].contains(&fold(it).as_str()),
        |head| Ok(Table { head, rows: Vec::new() }),
        |table, row| {
            assert_eq!(row.cells.len(), table.head.headings.len());
            table.rows.push(row);
            Ok(())
        },
    )
}

fn read(bytes: impl AsRef<[u8]>) -> Table {
    read_with(bytes, &Options::default()).unwrap()
}

fn refusal(bytes: impl AsRef<[u8]>) -> Error {
    read_with(bytes, &Options::default()).unwrap_err()
}
