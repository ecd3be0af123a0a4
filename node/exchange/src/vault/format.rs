//! Format version of the vault.
//!
//! The marker is a big-endian `u32` under the key `format` in the default table. Every future format must keep the marker
//! there, so that older releases can read it. A vault without a marker has format 1.

use std::path::Path;

use rocksdb::{DB, Options};

use super::{
    VaultError,
    database::{Database, NotWritten},
    synced,
};

/// Format that this release reads and writes.
const VERSION: u32 = 1;

const MARKER: &[u8] = b"format";

/// Refuses a vault of a newer format or with a damaged marker, without writing to the directory.
pub(super) fn check(options: &Options, directory: &Path) -> Result<(), VaultError> {
    if !directory.join("CURRENT").exists() {
        return Ok(());
    }
    // A read-only open may leave out tables, so the unknown tables of a newer format do not hide the marker.
    let db = DB::open_for_read_only(options, directory, false)?;
    let Some(marker) = db.get(MARKER)? else { return Ok(()) };
    match marker.try_into().map(u32::from_be_bytes) {
        Ok(VERSION) => Ok(()),
        Ok(found) if found > VERSION => Err(VaultError::NewerFormat { found, supported: VERSION }),
        _ => Err(VaultError::DamagedFormat),
    }
}

/// Writes the marker if the vault has none.
pub(super) fn mark(db: &Database) -> Result<(), VaultError> {
    if db.get(MARKER)?.is_some() {
        return Ok(());
    }
    match db.put_opt(MARKER, VERSION.to_be_bytes(), &synced()) {
        // A vault on a full disk must stay readable. The vault has format 1 without the marker too.
        Ok(()) | Err(NotWritten::Full) => Ok(()),
        Err(error) => Err(error.into()),
    }
}
