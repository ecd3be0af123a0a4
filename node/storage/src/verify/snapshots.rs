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
    let mut chunk_count = 0;
    let result = (|| {
        let Some(files) = SnapshotFiles::open_newest(&directory.snapshots_path())? else {
            return Ok(());
        };
        while files.chunk(chunk_count)?.is_some() {
            chunk_count += 1;
        }
        Ok(())
    })();
    match result {
        Err(error @ StorageError::BadSnapshot(_)) => {
            // `add_for_store` needs a table. Snapshots are files, so pass the table that they are
            // built from.
            findings.add_for_store(Problem::SnapshotDamaged, Table::State, "snapshots", error);
        }
        Err(error) => return Err(error),
        Ok(()) => {}
    }
    Ok(chunk_count as u64)
}
