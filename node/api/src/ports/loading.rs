//! The progress of the indexes that a node builds in memory.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::state::AppState;

/// The progress of an index that the node is loading: after a start, after a change of an
/// agreement, or at midnight UTC.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
pub struct LoadProgress {
    /// The index: `control-results` (counts, and rates for scoring), `deliveries` (exchange
    /// status), `feed`, `findings`, `names`, `register` or `scans`. Later releases may add indexes.
    pub index: String,
    /// Number of records that the node has examined.
    pub done: u64,
    /// Number of records on the ledger that the node must examine.
    pub total: u64,
}

/// Returns the value of `loading` for a response that is incomplete if `indexing` is true.
pub(crate) fn progress(state: &AppState, indexing: bool) -> Vec<LoadProgress> {
    if indexing { state.search.loading() } else { Vec::new() }
}
