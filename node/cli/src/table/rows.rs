//! A table's file: its digest, and its rows.

use std::path::Path;

use anyhow::{Context, bail};
use precinto_client::{Client, types::TableVersion};
use precinto_protocol::hash::{Hash, sha256};
use precinto_server::delimited;

use crate::{
    import::text::{self, Format},
    input,
};

/// A file is read whole; the largest tariffs have some ten megabytes.
const MAX_FILE_BYTES: usize = 256 * 1024 * 1024;

/// A file as it was published, or will be.
#[derive(Debug)]
pub(super) struct File {
    /// SHA-256 of its bytes.
    pub(super) digest: Hash,
    text: String,
}

/// Reads a file.
///
/// # Errors
/// If it cannot be read, or is no text in UTF-8.
pub(super) fn read(file: &Path) -> anyhow::Result<File> {
    let bytes = input::whole(file, MAX_FILE_BYTES)?;
    let digest = sha256(&[&bytes]);
    let text = text::decode(bytes).with_context(|| format!("cannot read {}", file.display()))?;
    Ok(File { digest, text })
}

/// The version of a table that is in force on a day, today if there is none, as it was `known` at a time; and its file.
///
/// # Errors
/// If there is no such version, or its file is out of reach.
pub(super) async fn in_force(
    client: &Client,
    (owner, name): (&str, &str),
    day: Option<&str>,
    known: Option<&str>,
) -> anyhow::Result<(TableVersion, File)> {
    let version = client.table_in_force(owner, name, day, known).await?;
    let digest = version.digest;
    let text = text::decode(client.table_file(owner, name, &digest).await?)?;
    Ok((version, File { digest, text }))
}

/// The rows of a table with headings.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Rows {
    /// The headings.
    pub(super) columns: Vec<String>,
    /// As many fields in each as there are headings.
    pub(super) rows: Vec<Vec<String>>,
}

impl File {
    /// How many rows it has; none if it is JSON.
    ///
    /// # Errors
    /// If it is neither JSON nor CSV.
    pub(super) fn count(&self) -> anyhow::Result<u32> {
        let json = self.text.trim_start().starts_with(['{', '[']);
        let rows = if json { 0 } else { self.rows()?.rows.len() };
        Ok(u32::try_from(rows)?)
    }

    /// Its codes, if records can be checked by them.
    ///
    /// # Errors
    /// If they cannot.
    pub(super) fn codes(&self) -> anyhow::Result<Vec<String>> {
        delimited::codes(self.text.as_bytes())
    }

    /// Its rows.
    ///
    /// # Errors
    /// If it is no CSV, or a row has another number of fields than the first.
    pub(super) fn rows(&self) -> anyhow::Result<Rows> {
        let Format::Delimited(delimiter) = Format::of(&self.text)? else {
            bail!("the table is JSON, not CSV, so it has no rows")
        };
        let mut reader = csv::ReaderBuilder::new();
        let mut reader = reader.delimiter(delimiter).from_reader(self.text.as_bytes());
        let fields = |row: &csv::StringRecord| row.iter().map(str::to_owned).collect();
        let columns = fields(reader.headers()?);
        let rows = reader.records().map(|row| Ok(fields(&row?))).collect::<anyhow::Result<_>>()?;
        Ok(Rows { columns, rows })
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// A file with this text.
    pub(crate) fn file(text: &str) -> File {
        File { digest: sha256(&[text.as_bytes()]), text: text.into() }
    }

    #[test]
    fn rows_are_counted_without_the_headings_and_json_has_none() {
        assert_eq!(file("code;name\n1;\"a\nb\"\n2;c\n").count().unwrap(), 2);
        assert_eq!(file("{\n \"type\": \"object\"\n}\n").count().unwrap(), 0);
        let error = file("a,b\n1,2\n3\n").count().unwrap_err().to_string();
        assert!(error.contains("line: 3"), "{error}");
    }
}
