//! The nodes that hold copies of a record, and their access reports.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The current and former holders of a record.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HoldersAnswer {
    /// The holders, sorted by member and node.
    pub holders: Vec<HolderAnswer>,
    /// Present if this node lacks access reports that may list reads of the record: the time since
    /// which the node has every report, Unix time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reports_since_ms: Option<u64>,
}

/// A node of a member to which a record was delivered. Times are Unix time in milliseconds.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HolderAnswer {
    /// Id of the receiving member.
    pub member: String,
    /// Id of the receiving node. Each node has its own copy.
    pub node: u64,
    /// Id of the agreement.
    pub agreement: String,
    /// Time of delivery.
    pub given_ms: u64,
    /// Whether the member has confirmed that its copy matches the notarized record.
    pub verified: bool,
    /// Time at which the member declared on the ledger that the node has erased the record; absent
    /// until then.
    pub destroyed_ms: Option<u64>,
    /// The owner's order to erase the record's replaced versions, and whether the node has declared
    /// that erasure; absent without an order.
    pub replaced: Option<ReplacedErasure>,
    /// Reads of the record at the receiving node, newest first. They come from the access reports
    /// that the node notarized and delivered.
    pub readers: Vec<ReadByAnswer>,
    /// The receiving member's other nodes that might have copied the record from this holder, and
    /// that have reported neither a copy nor an erasure. Retired nodes are included.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub possible_copies: Vec<u64>,
    /// Number of the receiving node's access reports that this node lacks.
    /// `readers` may then be incomplete. Absent if there are none.
    pub missing_reports: Option<u64>,
}

/// The owner's order to erase a record's replaced versions, at one holder. Times are Unix time in
/// milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
pub struct ReplacedErasure {
    /// The order covers all versions before this version.
    pub before: u32,
    /// Time of the order.
    pub ordered_ms: u64,
    /// Time at which the node declared the erasure; absent until then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub destroyed_ms: Option<u64>,
}

/// Reads of a record at another member's node.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ReadByAnswer {
    /// The reads.
    #[serde(flatten)]
    pub reads: ReadsAnswer,
    /// End of the period that the access report covers, in ledger time.
    pub until_ms: u64,
    /// Id of the transaction that notarized the access report.
    pub transaction: String,
}

/// Reads of a record: the readers' roles, the purposes and the count.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ReadsAnswer {
    /// The content that was read: `document`, or `file` for a file that belongs to the record.
    #[schema(example = "document")]
    pub content: String,
    /// The readers' roles at their member.
    #[schema(example = json!(["analyst"]))]
    pub roles: Vec<String>,
    /// Purposes that the covering agreement allowed at the time of the reads; empty if no agreement
    /// covered the record any more.
    #[schema(example = json!(["risk-model-training"]))]
    pub purposes: Vec<String>,
    /// Number of reads.
    pub count: u32,
    /// Present and true if an application read the record to train a risk model. Such reads have no
    /// roles.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub training: bool,
}

/// A partner node's access report for one period, with the proof that the node notarized exactly
/// this report.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ToldAnswer {
    /// Id of the reporting member.
    pub member: String,
    /// Id of the reporting node.
    pub node: u64,
    /// End of the period in ledger time, Unix time in milliseconds.
    pub until_ms: u64,
    /// Reads that were not reported before. Only records that the caller's member owns are
    /// included.
    pub reads: Vec<ToldReadsAnswer>,
    /// The root hash that the transaction notarized.
    pub root: String,
    /// The list of reads as the node delivered it, in hexadecimal. docs/assurance/FORMATS.md
    /// explains how `root` and `proof` relate to the list.
    pub list: String,
    /// The proof that links `list` to `root`.
    pub proof: String,
}

/// Reads of one record.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ToldReadsAnswer {
    /// Record type.
    #[serde(rename = "type")]
    #[schema(example = "control-result")]
    pub record_type: String,
    /// Id of the record.
    pub id: String,
    /// The reads.
    #[serde(flatten)]
    pub reads: ReadsAnswer,
}
