//! Builds Merkle paths in the log's tree from the hashes that a ledger stores.

use precinto_protocol::{hash::Hash, log::LogProofError};
use precinto_storage::{LedgerView, StorageError};

/// Looks up a complete node by level and index.
pub type LookUp<'a> = &'a mut dyn FnMut(u8, u64) -> Option<Hash>;

/// The path that `make` finds with the nodes it asks for; `None` if the ledger lacks one of them, because
/// it began with a snapshot.
///
/// # Errors
/// Those of storage.
///
/// # Panics
/// If what is asked for is outside the log.
pub fn log_path(
    view: &LedgerView,
    make: impl FnOnce(LookUp<'_>) -> Result<Vec<Hash>, LogProofError>,
) -> Result<Option<Vec<Hash>>, StorageError> {
    let mut failed = None;
    let path = make(&mut |level, index| {
        view.path_node(level, index).unwrap_or_else(|error| {
            failed = Some(error);
            None
        })
    });
    match (path, failed) {
        (_, Some(error)) => Err(error),
        (Ok(path), None) => Ok(Some(path)),
        (Err(LogProofError::MissingNode { .. }), None) => Ok(None),
        (Err(error), None) => panic!("callers ask within the log: {error}"),
    }
}
