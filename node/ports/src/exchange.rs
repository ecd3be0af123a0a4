//! The status of the record exchange: deliveries, holders, access reports and outstanding erasures.

use std::collections::BTreeMap;

use precinto_protocol::{
    agreements::{Reading, Reads, ToldList as ProvenAccessReport},
    hash::Hash,
    identity::{MemberId, NodeId},
    transaction::TransactionId,
};
pub use precinto_wire::holders::ReplacedErasure;
use serde::Serialize;
use serde::Serializer;
use utoipa::ToSchema;

/// Counts of the records exchanged between this node's member and a partner. Each `_since_ms` field
/// is the ledger time of the oldest record in the matching count, as Unix time in milliseconds.
#[serde_with::skip_serializing_none]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
pub struct Deliveries {
    /// Number of records delivered to the partner and verified by the partner.
    pub given: u64,
    /// Number of records pending delivery: the partner may receive them, but has not acknowledged
    /// them.
    pub owed: u64,
    /// Recorded time of the oldest record that is pending delivery.
    pub owed_since_ms: Option<u64>,
    /// Number of `owed` records that this node has sent, with no reply since.
    pub sent: u64,
    /// Number of `owed` records that the partner refused as not matching the notarized records.
    pub refused: u64,
    /// Number of the partner's records that this node holds.
    pub held: u64,
    /// Number of missing records: the partner's records that this node may receive but does not
    /// hold.
    pub lacking: u64,
    /// Recorded time of the oldest missing record.
    pub lacking_since_ms: Option<u64>,
}

/// Status of the record exchange with all other members.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ExchangeStatus {
    /// One entry for each partner, sorted by member.
    pub partners: Vec<Partner>,
    /// One entry for each partner that has yet to erase a record.
    pub erasures: Vec<OutstandingErasures>,
    /// One entry for each owner that has lost a record.
    pub lost: Vec<LostRecords>,
    /// This member's records that have a file that is lost or was never attached.
    pub lost_files: Option<LostRecords>,
    /// The progress of an unfinished recovery of this member's records from other nodes.
    pub recovery: Option<Recovery>,
}

/// The lost records of one owner. A record is lost if no node can deliver its newest version, or
/// one of that version's files. It stays lost until the owner supplies the content again or
/// withdraws the record.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct LostRecords {
    /// Id of the member that owns the records.
    pub member: String,
    /// Number of records.
    pub count: u64,
    /// Up to 20 of the records.
    pub records: Vec<LostRecord>,
}

/// A lost record.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct LostRecord {
    /// Record type.
    #[serde(rename = "type")]
    pub record_type: &'static str,
    /// Id of the record.
    pub id: String,
}

/// The progress of record recovery. After each start, a node queries other nodes for copies of its
/// member's records. Until it has finished, the lists of holders and of outstanding erasures can be
/// incomplete.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
#[schema(as = RecordRecovery)]
pub struct Recovery {
    /// Number of this member's records that were still missing after the last pass; 0 during the
    /// first pass.
    pub missing: u64,
    /// The nodes that might hold copies, and did not reply in the last pass.
    pub awaited: Vec<u64>,
}

/// The records that a partner must erase, and that at least one of its nodes has not yet declared
/// as erased. This node delivered each record, and then one of three things happened: the record
/// was withdrawn for the reason `rights`, it lost a required consent, or its owner ordered the
/// erasure of its replaced versions.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct OutstandingErasures {
    /// Id of the partner member.
    pub member: String,
    /// Number of records.
    pub count: u64,
    /// Up to 20 of the records.
    pub records: Vec<UnerasedRecord>,
}

/// A record whose erasure is outstanding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct UnerasedRecord {
    /// Record type.
    #[serde(rename = "type")]
    pub record_type: &'static str,
    /// Id of the record.
    pub id: String,
    /// Time at which the record or the consent was withdrawn, or the erasure was ordered. Unix time
    /// in milliseconds.
    pub since_ms: u64,
}

/// Status of the record exchange with one member, under the agreements now in force.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
pub struct Partner {
    /// Id of the partner member.
    #[schema(value_type = String)]
    pub member: MemberId,
    /// Totals for all agreements.
    pub total: Deliveries,
    /// Counts by agreement id, for each agreement that covers records. A record that several
    /// agreements cover is counted under the agreement that withholds the least.
    pub agreements: BTreeMap<String, Deliveries>,
    /// Time up to which all of the partner's nodes have delivered their access reports (who read
    /// this member's records), Unix time in milliseconds. Absent if one of these nodes has not
    /// reported yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub told_ms: Option<u64>,
    /// Number of the access reports that a node of the partner has notarized, and that this node
    /// lacks. Reports from before the first agreement with the partner may be left out.
    pub untold: u64,
    /// Present if this node lacks reports: the time since which it has every report of the partner,
    /// Unix time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reports_since_ms: Option<u64>,
}

/// The holders of a record, and the limits of this node's knowledge about them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Holders {
    /// The holders, sorted by member and node.
    pub holders: Vec<Holder>,
    /// Present if this node lacks access reports that may list reads of the record: the time since
    /// which it has every report.
    pub reports_since_ms: Option<u64>,
    /// Whether the node is still asking other nodes for their copies.
    pub is_recovering: bool,
}

/// A node of another member to which a record was delivered.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Holder {
    /// The member.
    pub member: MemberId,
    /// The node. Each node of a member has its own copy.
    pub node: NodeId,
    /// Id of the agreement under which the record was delivered.
    pub agreement: String,
    /// Time of the delivery. If a sibling delivered the record, this is the time at which this node
    /// learned of the delivery.
    pub delivered_ms: u64,
    /// Whether the member has acknowledged that its copy matches the notarized record.
    pub verified: bool,
    /// Time at which the holder declared on the ledger that it has erased the record.
    pub destroyed_ms: Option<u64>,
    /// The order to erase the record's replaced versions, if there is one.
    pub replaced_erasure: Option<ReplacedErasure>,
    /// The reads of the record, newest first. They come from the access reports that the holder has
    /// notarized and delivered.
    pub readers: Vec<ReportedReads>,
    /// The member's other nodes that might have copied the record from this holder, and that have
    /// reported neither a copy nor an erasure. Retired nodes are included.
    pub possible_copies: Vec<NodeId>,
    /// Number of the holder's access reports that this node lacks, and that may list the record.
    pub missing_reports: u64,
}

/// Reads of a record at another member's node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReportedReads {
    /// The readers' roles, the purposes and the number of reads.
    pub reads: Reads,
    /// Ledger time at which the reporting period ended, Unix time in milliseconds.
    pub until_ms: u64,
    /// The transaction that notarized the access report.
    pub transaction: TransactionId,
}

/// The access report of another member's node for one period.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AccessReport {
    /// The reporting node's member.
    pub member: MemberId,
    /// The part of the report that the node notarized.
    pub reading: Reading,
    /// The encoded list of reads of this member's records, with its proof, as delivered.
    pub list: ProvenAccessReport,
    /// The decoded entries of `list`.
    pub reads: Vec<Reads>,
}

/// An unfiled upload: a file that is not referenced by any record, proposed record or published
/// table.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
#[schema(as = UnfiledUpload)]
pub struct Upload {
    /// SHA-256 of the file.
    #[serde(serialize_with = "as_hex")]
    #[schema(value_type = String)]
    pub sha256: Hash,
    /// Size of the whole file in bytes.
    pub bytes: u64,
    /// Whether all chunks were uploaded.
    pub complete: bool,
    /// Time of the last upload or status request, Unix time in milliseconds.
    pub uploaded_ms: u64,
    /// Time after which the node erases the file, Unix time in milliseconds.
    pub expires_ms: u64,
}

fn as_hex<S: Serializer>(digest: &Hash, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&digest.to_hex())
}
