//! The query and the result of `RecordsPort::changes`, from which the feed reads the changes of
//! records.

use std::time::Duration;

use precinto_protocol::{
    agreements::{Purpose, RecordRef},
    hash::Hash,
};
use precinto_records::RecordType;

use crate::ports::records::StoredRecord;

/// A query for a page of record changes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ChangesQuery {
    /// The number of the last change that the consumer has. Numbers start at 1 with each start of
    /// the node.
    pub after: u64,
    /// Only records of these types.
    pub types: Vec<RecordType>,
    /// The purpose for which [`ShownRecord::usable`] is decided.
    pub purpose: Option<Purpose>,
    /// Maximum number of changes.
    pub limit: usize,
    /// Longest wait until the node has reconsidered all records.
    pub within: Duration,
}

/// A page of the records whose visible state changed.
#[derive(Default)]
pub struct RecordChanges {
    /// Each record with its present state, or with the reason why the node no longer shows it.
    pub changes: Vec<(RecordRef, Result<ShownRecord, &'static str>)>,
    /// The value of `after` for the next page.
    pub until: u64,
    /// Whether there is no further change.
    pub is_current: bool,
}

/// The newest version of a record, of which the node holds a readable document.
pub struct ShownRecord {
    /// The version and its visible fields.
    pub kept: StoredRecord,
    /// A digest that changes whenever the visible fields do.
    pub digest: Hash,
    /// If the record may be used for the purpose: the digest of the fields for that purpose, and
    /// the end of that use.
    pub usable: Option<(Hash, Option<u64>)>,
}
