//! Builds Merkle paths in the ledger's log (not the Raft log) from the stored hashes.

use precinto_protocol::{hash::Hash, log::LogProofError};
use precinto_storage::{LedgerView, StorageError};

/// Looks up the hash of a complete subtree by level and index.
pub type SubtreeLookup<'a> = &'a mut dyn FnMut(u8, u64) -> Option<Hash>;

/// Calls `build` with a lookup of the ledger's tree nodes, and returns the resulting path. Returns
/// `None` if a tree node is missing because the ledger started from a snapshot.
///
/// # Errors
/// Any storage error.
///
/// # Panics
/// If the requested path is outside the log.
pub fn log_path(
    view: &LedgerView,
    build: impl FnOnce(SubtreeLookup<'_>) -> Result<Vec<Hash>, LogProofError>,
) -> Result<Option<Vec<Hash>>, StorageError> {
    let mut storage_error = None;
    let path = build(&mut |level, index| {
        view.path_node(level, index).unwrap_or_else(|error| {
            storage_error = Some(error);
            None
        })
    });
    match (path, storage_error) {
        (_, Some(error)) => Err(error),
        (Ok(path), None) => Ok(Some(path)),
        (Err(LogProofError::MissingNode { .. }), None) => Ok(None),
        (Err(error), None) => panic!("the requested path must be inside the log: {error}"),
    }
}
