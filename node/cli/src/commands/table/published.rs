//! The files of published tables.

use precinto_client::{Client, types::TableVersion};

use crate::exit::Failure;

/// Returns the version of a table that is in force on a day (default: today) as it was `known` at
/// a time, and its file.
///
/// # Errors
/// If there is no such version, or its file is out of reach.
pub(super) async fn in_force(
    client: &Client,
    (owner, name): (&str, &str),
    day: Option<&str>,
    known: Option<&str>,
) -> anyhow::Result<(TableVersion, Vec<u8>)> {
    let version = client.table_in_force(owner, name, day, known).await?;
    let file = client.table_file(owner, name, &version.digest).await?;
    Ok((version, file))
}

/// Converts an error in the file of a published version.
pub(super) fn unreadable(version: &TableVersion, error: precinto_import::Error) -> Failure {
    let message = format!("cannot read version {} of the table: {error}", version.label);
    let hint =
        format!("use another table, or ask its owner for a corrected version: {}", error.hint);
    Failure::failed(error.code, message, hint)
}
