//! The state of the ledger and of the node on which a response is based.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The ledger state on which a response is based.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, ToSchema)]
pub struct AsOf {
    /// Height of the state that was read.
    pub height: u64,
    /// Ledger time of that height, Unix time in milliseconds.
    pub time_ms: u64,
    /// Age of that state by this node's clock, in milliseconds. An idle ledger writes a block at
    /// least every minute.
    pub age_ms: u64,
    /// Present while the node is cut off from the network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cut_off: Option<CutOff>,
}

impl AsOf {
    /// Returns the time that a query means by "now". This is normally the ledger's time. On a node
    /// that is cut off, the ledger's time stops, so [`CutOff::now_ms`] is used if it is later.
    pub fn now_ms(self) -> u64 {
        self.cut_off.map_or(self.time_ms, |cut_off| cut_off.now_ms.max(self.time_ms))
    }
}

/// Present while no quorum confirms the node's copy of the ledger. The response may lack later
/// changes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
pub struct CutOff {
    /// Time up to which the node has every change, Unix time in milliseconds.
    pub since_ms: u64,
    /// Current time by the node's clock, Unix time in milliseconds. The node applies expiries and
    /// scheduled changes up to this time.
    pub now_ms: u64,
    /// Whether the outage has reached the duration that the node's setting
    /// `cut_off.max_age_seconds` allows.
    pub stale: bool,
}

/// The ledger state and the bitemporal times on which a response is based.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, ToSchema)]
pub struct AsKnown {
    /// The ledger state on which the response is based.
    #[serde(flatten)]
    pub as_of: AsOf,
    /// Effective time that the response describes, Unix time in milliseconds.
    pub effective_ms: u64,
    /// Recorded time: only data that the ledger had recorded by this time is used. Unix time in
    /// milliseconds.
    pub known_ms: u64,
}

/// The progress of an index that the node is loading: after a start, after a change of an
/// agreement, or at midnight UTC.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
pub struct LoadProgress {
    /// The index: `control-results` (counts, and rates for scoring), `deliveries` (exchange
    /// status), `feed`, `findings`, `missing-records`, `names`, `register` or `scans`. Later
    /// releases may add indexes.
    pub index: String,
    /// Number of records that the node has examined.
    pub done: u64,
    /// Number of records on the ledger that the node must examine.
    pub total: u64,
}
