//! Checks the newest snapshot that is stored for peers.

use super::{Findings, Problem};
use crate::{
    channel::ChannelDirectory, engine::Table, error::StorageError, snapshot::SnapshotFiles,
};

/// Reads and verifies every chunk, and returns the number of valid chunks read.
pub(super) fn check(
    directory: &ChannelDirectory,
    findings: &mut Findings,
) -> Result<u64, StorageError> {
    let mut rows = 0;
    let read = (|| {
        let Some(files) = SnapshotFiles::open_newest(&directory.snapshots())? else {
            return Ok(());
        };
        while files.chunk(rows)?.is_some() {
            rows += 1;
        }
        Ok(())
    })();
    match read {
        Err(error @ StorageError::BadSnapshot(_)) => {
            // Snapshots are in no table, so pass the table that they are built from.
            findings.add_store(Problem::SnapshotDamaged, Table::State, "snapshots", error);
        }
        Err(error) => return Err(error),
        Ok(()) => {}
    }
    Ok(rows as u64)
}
