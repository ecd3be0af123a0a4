//! Lost records, and the recovery of a member's own records from other nodes' copies. This is
//! unrelated to the recovery of a channel.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Coverage, ExchangeStatus};

/// [`Coverage`] with the lost records.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CoverageReport {
    /// The records that the node has or awaits.
    #[serde(flatten)]
    pub coverage: Coverage,
    /// Number of lost records, by owner. No node can deliver them, and `coverage` does not count
    /// them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub lost: BTreeMap<String, u64>,
}

/// [`ExchangeStatus`] with the lost records and the recovery.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ExchangeReport {
    /// Deliveries and outstanding erasures.
    #[serde(flatten)]
    pub status: ExchangeStatus,
    /// One entry for each owner that has lost a record.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost: Vec<LostRecords>,
    /// This member's records that refer to a file that is lost or was never attached.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost_files: Option<LostRecords>,
    /// The progress of the recovery; present until all nodes that might hold the member's records
    /// have replied.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recovery: Option<RecordRecovery>,
}

/// The records of one owner that no node can deliver.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LostRecords {
    /// Id of the owner.
    pub member: String,
    /// Number of records.
    pub count: u64,
    /// Up to 20 of the records.
    pub records: Vec<LostRecord>,
}

/// A lost record.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LostRecord {
    /// Record type.
    #[serde(rename = "type")]
    pub record_type: String,
    /// Id of the record.
    pub id: String,
}

/// The progress of a node that queries other nodes for copies of its member's records.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RecordRecovery {
    /// Number of this member's records that were still missing after the last round of queries.
    pub missing: u64,
    /// The nodes that might hold copies, and have not replied.
    pub awaited: Vec<u64>,
}
