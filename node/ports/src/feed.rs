//! The queries and results through which the feed reads the changes of records.

use std::time::{Duration, Instant};

use precinto_protocol::{
    agreements::{Purpose, RecordRef},
    hash::Hash,
};
use precinto_records::RecordType;

use crate::records::StoredRecord;

/// A query for a page of record changes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ChangesQuery {
    /// Sequence number of the last change that the consumer has received. Numbering restarts at 1
    /// whenever the node starts.
    pub after: u64,
    /// Only records of these types.
    pub types: Vec<RecordType>,
    /// The purpose for which [`ShownRecord::permitted_use`] is decided.
    pub purpose: Option<Purpose>,
    /// Whether to include the records that were already erased or expired when this node first saw
    /// them after its start. A consumer might have got such records from another node.
    pub lists_removed: bool,
    /// Maximum number of changes.
    pub limit: usize,
    /// Maximum time to wait for the node to finish checking its records for changes.
    pub timeout: Duration,
}

/// A query for the *awaited* records: this node lacks them, but another node of the member might
/// hold them, so a consumer of the feed must not delete them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AwaitedQuery {
    /// The selected record types.
    pub types: Vec<RecordType>,
    /// Whether partners' findings are selected.
    pub includes_findings: bool,
    /// The time at which the feed began to send the consumer the full list of items; `None` once
    /// that list is complete.
    pub listing_began: Option<Instant>,
    /// Maximum time to wait for the node to find the records that it lacks.
    pub timeout: Duration,
}

/// A page of the records whose visible state changed.
#[derive(Default)]
pub struct RecordChanges {
    /// Each record with its present state, or with the reason why the node no longer shows it.
    pub changes: Vec<(RecordRef, Result<ShownRecord, &'static str>)>,
    /// The value of `after` for the next page.
    pub next_after: u64,
    /// Whether there is no further change.
    pub is_current: bool,
}

/// The newest version of a record whose document is readable at this node.
pub struct ShownRecord {
    /// The version and its visible fields.
    pub stored: StoredRecord,
    /// A digest that changes whenever the visible fields do.
    pub digest: Hash,
    /// The digest of the fields that are shared for the query's purpose, and the time at which that
    /// use must end. `None` if the record may not be used for the purpose.
    pub permitted_use: Option<(Hash, Option<u64>)>,
}
