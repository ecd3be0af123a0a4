//! Format version of the vault, and the checks before a vault is opened.
//!
//! The marker is a big-endian `u32` under the key `format` in the default table. Every future
//! format must keep the marker there, so that older releases can read it. A vault without a marker
//! has format 1.

use std::{fs, path::Path};

use precinto_durability::{VerifyError, verify};
use rocksdb::{DB, ErrorKind, Options};

use super::{
    Synced, TABLES, VaultError,
    database::{Database, WriteError},
    ring::RING,
};

/// Format that this release writes. Each of the formats 2 to 5 added search terms. A release must
/// not write to a vault of a newer format than its own, because it would omit the added terms from
/// new records. A release before format 5 would also deliver fields that no annex accepts.
pub const VERSION: u32 = 5;

/// The key under which the format version is stored.
const MARKER: &[u8] = b"format";

/// Refuses a vault of a newer format or with a damaged database, without writing to the directory.
/// Returns whether the directory has a vault.
pub(super) fn check(directory: &Path) -> Result<bool, VaultError> {
    let damaged = |reason: &dyn ToString| VaultError::DamagedDatabase(reason.to_string());
    if !directory.join("CURRENT").try_exists()? {
        // Refuse a directory that still has data: RocksDB would start an empty database there, and
        // delete the old table files.
        let mut files = fs::read_dir(directory).into_iter().flatten().flatten().map(|it| it.path());
        let has_data =
            files.any(|path| path.extension().is_some_and(|it| it == "sst" || it == "log"));
        return if has_data { Err(damaged(&"the file CURRENT is missing")) } else { Ok(false) };
    }
    // Opening read-only does not require a list of all tables. The marker can therefore be read
    // even if a newer format has unknown tables.
    let db = verify(directory)?;
    check_version(&db)?;
    // The key ring is the first row of every vault, so a vault without it was never used.
    if db.get(RING)?.is_none() {
        return Ok(false);
    }
    let existing_tables = DB::list_cf(&Options::default(), directory)?;
    match TABLES.iter().find(|table| !existing_tables.iter().any(|it| it == *table)) {
        Some(table) => Err(damaged(&format!("the table {table} is missing"))),
        None => Ok(true),
    }
}

impl From<VerifyError> for VaultError {
    fn from(error: VerifyError) -> VaultError {
        match error {
            VerifyError::Database(error) if error.kind() == ErrorKind::IOError => error.into(),
            error => VaultError::DamagedDatabase(error.to_string()),
        }
    }
}

/// Whether the vault has lost writes, but can be opened if the damaged end of its write-ahead log
/// is discarded.
pub(super) fn has_lost_writes(directory: &Path) -> Result<bool, VaultError> {
    if verify(directory).is_ok() {
        return Ok(false);
    }
    check_version(&DB::open_for_read_only(&Options::default(), directory, false)?)?;
    Ok(true)
}

fn check_version(db: &DB) -> Result<(), VaultError> {
    let Some(marker) = db.get(MARKER)? else { return Ok(()) };
    match marker.try_into().map(u32::from_be_bytes) {
        Ok(1..=VERSION) => Ok(()),
        Ok(found) if found > VERSION => Err(VaultError::NewerFormat { found, supported: VERSION }),
        _ => Err(VaultError::DamagedFormat),
    }
}

/// Writes the marker if the vault has none, or an older one.
pub(super) fn write_marker(db: &Database) -> Result<(), VaultError> {
    if db.get(MARKER)?.is_some_and(|it| it == VERSION.to_be_bytes()) {
        return Ok(());
    }
    match db.put_opt(MARKER, VERSION.to_be_bytes(), Synced) {
        // A vault on a full disk must stay readable. The next start writes the marker.
        Ok(()) | Err(WriteError::Full) => Ok(()),
        Err(error) => Err(error.into()),
    }
}
