//! The file in which `--errors` lists the errors of an import.

use std::{
    fs::File,
    io::{BufWriter, Write},
    path::Path,
};

use anyhow::Context;
use precinto_import::RowError;

use crate::output::table_writer::{TableWriter, is_xlsx};

const COLUMNS: [&str; 6] = ["line", "field", "value", "reason", "hint", "position"];

pub(crate) enum ErrorFile {
    JsonLines(BufWriter<File>),
    /// A table, and the number of [`COLUMNS`] that it uses.
    Table(TableWriter<File>, usize),
}

impl ErrorFile {
    /// Creates the file as JSON Lines if `is_json`, and otherwise as XLSX or CSV according to its
    /// extension. `has_positions` adds the column `position`, for an input with several rows on one
    /// line.
    pub(crate) fn create(
        path: &Path,
        is_json: bool,
        has_positions: bool,
    ) -> anyhow::Result<ErrorFile> {
        let file =
            File::create(path).with_context(|| format!("cannot write {}", path.display()))?;
        if is_json {
            return Ok(ErrorFile::JsonLines(BufWriter::new(file)));
        }
        let column_count = COLUMNS.len() - usize::from(!has_positions);
        // Pair each heading with whether its column holds numbers.
        let columns = COLUMNS
            .into_iter()
            .take(column_count)
            .map(|it| (it, matches!(it, "line" | "position")));
        Ok(ErrorFile::Table(TableWriter::new(file, is_xlsx(path), columns)?, column_count))
    }

    pub(crate) fn add(&mut self, error: &RowError) -> anyhow::Result<()> {
        let RowError { line, position, field, value, reason, hint, remedy, .. } = error;
        let hint = &crate::remedy::with_flags(hint, remedy.as_deref());
        let write_result = match self {
            ErrorFile::JsonLines(out) => {
                writeln!(out, "{}", serde_json::to_string(error)?).map_err(Into::into)
            }
            ErrorFile::Table(table, column_count) => {
                let position = position.map(|it| it.to_string()).unwrap_or_default();
                table.row(
                    &[&line.to_string(), field, value, reason, hint, &position][..*column_count],
                )
            }
        };
        write_result.context("cannot write the errors")
    }

    pub(crate) fn finish(self) -> anyhow::Result<()> {
        let flush_result = match self {
            ErrorFile::JsonLines(mut out) => out.flush().map_err(Into::into),
            ErrorFile::Table(table, _) => table.finish(),
        };
        flush_result.context("cannot write the errors")
    }
}
