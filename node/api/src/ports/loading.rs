//! The progress of the indexes that a node builds in memory.

pub use precinto_wire::ledger::LoadProgress;

use crate::state::AppState;

/// Returns the `loading` field of a response: the progress of the indexes if `indexing` is true,
/// and an empty list otherwise.
pub(crate) fn progress(state: &AppState, indexing: bool) -> Vec<LoadProgress> {
    if indexing { state.search.loading() } else { Vec::new() }
}
