//! The documents that mention a person or a firm.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Holder;

/// A page of documents, in no particular order.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Mentions {
    /// The documents.
    pub mentions: Vec<Mention>,
    /// Number of damaged documents that the node could not examine.
    pub damaged: u64,
    /// The cursor of the next page; `None` on the last one.
    pub next: Option<String>,
}

/// A stored document that mentions the person or firm.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Mention {
    /// The record type.
    #[serde(rename = "type")]
    pub record_type: String,
    /// The member that owns the record.
    pub member: String,
    /// The record's id.
    pub id: String,
    /// The state of this copy: `current`, `uncovered` (no agreement in force covers it),
    /// `withdrawn`, `replaced` or `draft`.
    pub state: String,
    /// The record version that contains this document; `None` for a draft.
    pub version: Option<u32>,
    /// Ledger time of that version, Unix time in milliseconds.
    pub recorded_ms: Option<u64>,
    /// The reason for which the record was withdrawn, if it was.
    pub withdrawn: Option<String>,
    /// JSON pointers of the fields that match.
    pub places: Vec<String>,
    /// The document, without the fields that an agreement withholds.
    pub record: Value,
    /// If the node's member owns the record: the nodes that received a version of it.
    pub holders: Vec<Holder>,
}
