//! The files of published tables.

use precinto_client::{Client, types::TableVersion};

use crate::exit::Failure;

/// Returns the version of a table that is in force on `day` (default: today), and its file. Uses
/// only data that was recorded up to the time `recorded_until`.
///
/// # Errors
/// If there is no such version, or its file is unavailable.
pub(super) async fn fetch_version_in_force(
    client: &Client,
    (owner, name): (&str, &str),
    day: Option<&str>,
    recorded_until: Option<&str>,
) -> anyhow::Result<(TableVersion, Vec<u8>)> {
    let version = client.table_in_force(owner, name, day, recorded_until).await?;
    let file = client.table_file(owner, name, &version.digest).await?;
    Ok((version, file))
}

/// Builds the failure for a published version whose file cannot be parsed.
pub(super) fn unreadable_failure(version: &TableVersion, error: precinto_import::Error) -> Failure {
    let message = format!("cannot read version {} of the table: {error}", version.label);
    let hint =
        format!("use another table, or ask its owner for a corrected version: {}", error.hint);
    Failure::failed(error.code, message, hint)
}
