//! The progress of the indexes that a node builds in memory.

pub use precinto_wire::ledger::LoadProgress;

use crate::state::AppState;

/// Returns the value of `loading` for a response that is incomplete if `indexing` is true.
pub(crate) fn progress(state: &AppState, indexing: bool) -> Vec<LoadProgress> {
    if indexing { state.search.loading() } else { Vec::new() }
}
