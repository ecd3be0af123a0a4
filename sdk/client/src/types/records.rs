//! Private records.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, value::RawValue};

use super::{BatchMode, TransactionAnswer};
use crate::error::Problem;

/// The outcomes of filing documents.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FiledAnswer {
    /// Number of valid documents. Unless the request was only a check, they are on the ledger or
    /// still pending.
    pub good: usize,
    /// Number of documents that were refused.
    pub refused: usize,
    /// One outcome for each document, in the order of the request.
    pub results: Vec<Filing>,
}

/// The outcome of filing one document.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Filing {
    /// `good` (only checked), `unchanged` (the ledger already has this content), `filed`,
    /// `proposed` (awaits four-eyes approval) or `refused`.
    pub outcome: String,
    /// Id of the record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// The record's version number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<u32>,
    /// The transaction that notarizes the version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transaction: Option<TransactionAnswer>,
    /// Id of the proposal, with which a second person approves or declines it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proposal: Option<String>,
    /// All validation errors of the document.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<Fault>,
    /// The reason for the refusal, if it was not a validation error.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<Problem>,
}

/// Options of [`Client::file_records_with`](crate::Client::file_records_with).
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct FilingOptions {
    /// Handling of invalid documents.
    pub mode: BatchMode,
    /// Whether the node fills in the fields that a control result may omit.
    pub complete: bool,
    /// For each document, the version on which it is based, or 0 if the record must be new. With
    /// `None`, the node accepts the document whichever version is the newest, unless the document
    /// repeats a replaced version. The list may be empty.
    pub follows: Vec<Option<u32>>,
}

impl FilingOptions {
    /// Creates options with `complete` set to `false`.
    pub fn new(mode: BatchMode, follows: Vec<Option<u32>>) -> FilingOptions {
        FilingOptions { mode, complete: false, follows }
    }
}

/// The result of checking or filing one document.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ComparedFiling {
    /// The outcome.
    #[serde(flatten)]
    pub filing: Filing,
    /// For the outcome `good`: the comparison with the record. Nodes of earlier releases return
    /// none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub comparison: Option<Comparison>,
}

/// A valid document, compared with the versions of its record.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Comparison {
    /// `new`, `unchanged`, `correction`, `earlier` (the document repeats a replaced version, or the
    /// node cannot rule that out) or `withdrawn`.
    pub verdict: String,
    /// The newest version number; 0 if the record is new.
    pub newest: u32,
    /// If `verdict` is `earlier`: the repeated version; `None` if the node cannot compare with all
    /// earlier versions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repeats: Option<u32>,
    /// Up to 20 differences from the newest version.
    #[serde(default)]
    pub changes: Vec<Change>,
    /// Number of differences that `changes` omits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub more_changes: Option<usize>,
    /// Values that are valid, but probably mistaken.
    #[serde(default)]
    pub warnings: Vec<Fault>,
}

impl Comparison {
    /// Returns the value to put in [`FilingOptions::follows`] when filing this document: the
    /// record's newest version number.
    ///
    /// Returns `None` if the document repeats a replaced version and `restore` is false. The node
    /// then refuses the document, because it restores old content only if `follows` names the
    /// newest version.
    pub fn follows(&self, restore: bool) -> Option<u32> {
        (restore || self.verdict != "earlier").then_some(self.newest)
    }
}

/// A validation error at one location in a document.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Fault {
    /// JSON pointer (RFC 6901) of the location.
    pub pointer: String,
    /// Machine-readable error code.
    pub code: String,
    /// Human-readable description of the error, with a suggested fix.
    pub hint: String,
}

/// The filter of a search for records. A record must meet every condition that is set.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct RecordFilter {
    /// Only records that this member owns; default: all records at the node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// The administration's own reference.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// A scheme and an identifier of the consignment or of an operator, as in
    /// `container CSQU3054383`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identifier: Option<String>,
    /// Commodity code: 2, 4 or 6 digits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hs: Option<String>,
    /// `conforming`, `minor`, `discrepancy` or `not-verified`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub finding: Option<String>,
    /// Code of a type of irregularity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub irregularity: Option<String>,
    /// Category of irregularities.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub category: Option<String>,
    /// Words to search for in descriptions and remarks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// Earliest time of the control or image: a date, an RFC 3339 time or Unix time in
    /// milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// Latest time of the control or image. A date means the end of that day.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

/// Additional limits of a search for records, such as the purpose of use.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct RecordScope {
    /// Restricts partners' records to those shared for this purpose. This member's records are not
    /// affected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub purpose: Option<String>,
    /// Deprecated: use the feed. Only records that changed or arrived since a date, a time or the
    /// [`RecordsAnswer::resume`] value of an earlier response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changed_since: Option<String>,
}

/// The records of one type that a member may use.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Coverage {
    /// Usable records by owner and agreement.
    pub sources: Vec<CoveredRecords>,
    /// Number of partners' records that the node holds, but that no agreement in force covers. If a
    /// purpose was requested, only agreements for that purpose count.
    pub not_covered: u64,
}

/// The usable records of one owner under one agreement.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CoveredRecords {
    /// The owner.
    pub member: String,
    /// The agreement; absent for the records of the node's own member.
    pub agreement: Option<String>,
    /// Records that the node has.
    pub held: u64,
    /// Records that have not reached the node yet.
    pub missing: u64,
}

/// The terms under which a partner's record may be used now.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Sharing {
    /// The agreements in force under which the owner shares the record, including all fields in
    /// this response.
    pub agreements: Vec<String>,
    /// Purposes of these agreements.
    pub purposes: Vec<String>,
    /// End of the retention period, Unix time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keep_until_ms: Option<u64>,
}

/// A document with the secret of its commitment.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RecordOpening {
    /// The member that owns the record.
    pub member: String,
    /// Version number.
    pub version: u32,
    /// SHA-256 of the schema under which the document is valid.
    pub schema: String,
    /// The document as its author wrote it.
    pub record: Box<RawValue>,
    /// The secret from which the salts of all fields are derived.
    pub secret: String,
}

/// A page of records.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RecordsAnswer {
    /// The records, newest first; in no order with `changed_since`.
    pub records: Vec<KeptRecord>,
    /// Pass this as `cursor` to get the next page; absent on the last page.
    pub next: Option<String>,
    /// Matching records that the page leaves out because they are not shared for the purpose.
    #[serde(default)]
    pub excluded: u64,
    /// Deprecated: use the feed. On the first page: the [`RecordScope::changed_since`] value for
    /// later changes.
    pub resume: Option<String>,
}

/// A version of a record.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct KeptRecord {
    /// The member that owns the record.
    pub member: String,
    /// Id of the record.
    pub id: String,
    /// Version number.
    pub version: u32,
    /// Id of the transaction that notarized the version.
    pub transaction: String,
    /// Ledger time of the version, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// The reason for the withdrawal; absent unless the record was withdrawn.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawn: Option<String>,
    /// The public part of the record, which is on the ledger.
    pub public: PublicRecord,
    /// The delays until the version was recorded; absent if the node cannot determine them from its
    /// document.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delay: Option<Delay>,
    /// The document as its author wrote it; absent if the node does not have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<Box<RawValue>>,
    /// Whether the document has only the fields that its owner shares.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub partial: bool,
    /// Terms of use of a partner's record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sharing: Option<Sharing>,
}

/// The delays until a version of a record reached the ledger, in milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Delay {
    /// Delay from the control or image to its entry in the administration's own system.
    pub entry_ms: u64,
    /// Delay from that entry to the recording on the ledger.
    pub recording_ms: u64,
}

/// A page of a record's versions.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct VersionsAnswer {
    /// The versions, oldest first.
    pub versions: Vec<RecordVersion>,
    /// Pass this as `from` to get the next page; absent on the last page.
    pub next: Option<u32>,
}

/// A version of a record with its changes, but without its document.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RecordVersion {
    /// The version.
    #[serde(flatten)]
    pub version: KeptRecord,
    /// The `author` field of the document, which says who produced its content and by which method;
    /// absent if the document omits the field, or the node lacks the document.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub author: Option<Value>,
    /// The differences from the previous version; absent if the node does not have both documents.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changes: Option<Vec<Change>>,
    /// Number of differences that `changes` omits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub more_changes: Option<usize>,
}

/// A changed value in a document.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Change {
    /// JSON pointer (RFC 6901) of the value.
    pub pointer: String,
    /// The old value; absent if the value was added.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<Value>,
    /// The new value; absent if the value was removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<Value>,
}

/// A page of filings and withdrawals that await four-eyes approval.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PendingRecords {
    /// The proposals, sorted by record id.
    pub pending: Vec<PendingRecord>,
    /// Pass this as `cursor` to get the next page; absent on the last page.
    pub next: Option<String>,
}

/// A filing or withdrawal that awaits approval by a second person of the member.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PendingRecord {
    /// Id of the record.
    pub id: String,
    /// Id of the proposal, which is needed to approve or decline it.
    pub proposal: String,
    /// The reason for the proposed withdrawal; absent for a proposed filing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawal: Option<String>,
    /// Pseudonym of the proposer.
    pub proposed_by: String,
    /// The role in which the proposer acted.
    pub role: String,
    /// Time of the proposal by the node's clock, Unix time in milliseconds.
    pub proposed_ms: u64,
    /// The document that is to be filed, or whose record is to be withdrawn.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<Box<RawValue>>,
}

/// The upload progress of a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FileAnswer {
    /// Size of the whole file.
    pub bytes: u64,
    /// Number of chunks stored so far, which is also the index of the next chunk to send.
    pub chunks: u32,
    /// Whether the node has the whole file, and the file matches its digest.
    pub complete: bool,
}

/// The status of the record exchange with all partners.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ExchangeAnswer {
    /// The partners, sorted by member.
    pub partners: Vec<Partner>,
}

/// The status of the record exchange with one partner, under the agreements now in force.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Partner {
    /// Id of the partner.
    pub member: String,
    /// The counts for all agreements together.
    pub total: Deliveries,
    /// The counts for each agreement that covers records, by agreement id.
    pub agreements: BTreeMap<String, Deliveries>,
    /// The time up to which the access reports from all of the partner's nodes are complete; `None`
    /// if any of them has not reported yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub told_ms: Option<u64>,
    /// Number of access reports that the partner's nodes notarized, but then did not deliver, or
    /// delivered with different content.
    pub untold: u64,
}

/// Counts of the records that the node's member and a partner exchange.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Deliveries {
    /// Number of records that the partner has received and verified.
    pub given: u64,
    /// Number of records pending delivery: the partner may receive them, but has not acknowledged
    /// them.
    pub owed: u64,
    /// Time since which a delivery has been pending.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owed_since_ms: Option<u64>,
    /// Number of `owed` records that the node has sent, with no reply since.
    pub sent: u64,
    /// Number of `owed` records that the partner refused as not matching the notarized records.
    pub refused: u64,
    /// Number of the partner's records that the node holds.
    pub held: u64,
    /// Number of missing records: the partner's records that the node may receive but does not
    /// hold.
    pub lacking: u64,
    /// Time since which a record has been missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lacking_since_ms: Option<u64>,
}

/// The current and former holders of a record.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HoldersAnswer {
    /// The holders, sorted by member and node.
    pub holders: Vec<Holder>,
}

/// A partner's node that received a record.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Holder {
    /// The member.
    pub member: String,
    /// Id of the node. Each node has its own copy.
    pub node: u64,
    /// The agreement under which the record was delivered.
    pub agreement: String,
    /// Time of delivery.
    pub given_ms: u64,
    /// Whether the member has confirmed that its copy matches the notarized record.
    pub verified: bool,
    /// Time at which the holder declared that it had erased the record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub destroyed_ms: Option<u64>,
    /// Reads of the record at the holder's node, newest first. They come from the access reports
    /// that the holder's node notarized and delivered.
    pub readers: Vec<ReadBy>,
}

/// Reads of a record at another member's node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReadBy {
    /// The readers' roles, the purposes and the number of reads.
    #[serde(flatten)]
    pub reads: Reads,
    /// End of the period that the access report covers, in ledger time.
    pub until_ms: u64,
    /// The transaction that notarized the access report.
    pub transaction: String,
}

/// A summary of reads of a record: the readers' roles, the purposes and the count.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Reads {
    /// `document`, or `file` for a file that belongs to the record.
    pub content: String,
    /// The readers' roles at their member.
    pub roles: Vec<String>,
    /// The purposes that the covering agreement allowed at that time; empty if no agreement still
    /// covered the record.
    pub purposes: Vec<String>,
    /// Number of reads.
    pub count: u32,
    /// Whether the record was read to train a risk model.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub training: bool,
}

/// The access report of another member's node for one period, with the proof that the node
/// notarized this report.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ToldReading {
    /// The reporting member.
    pub member: String,
    /// The reporting node.
    pub node: u64,
    /// End of the period, ledger time.
    pub until_ms: u64,
    /// Reads that were not reported before. Only records that the responding node's member owns are
    /// included.
    pub reads: Vec<ToldReads>,
    /// The root hash that the reporting node notarized for this period. The Merkle tree under it
    /// holds one list of reads for every other member.
    pub root: String,
    /// The list of reads as it was delivered: hex-encoded CBOR.
    pub list: String,
    /// The proof that links `list` to `root`: hex-encoded CBOR.
    pub proof: String,
}

/// Reads of one record.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ToldReads {
    /// Record type.
    #[serde(rename = "type")]
    pub record_type: String,
    /// Id of the record.
    pub id: String,
    /// The readers' roles, the purposes and the number of reads.
    #[serde(flatten)]
    pub reads: Reads,
}

/// The public part of a record, which is on the ledger.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct PublicRecord {
    /// Commitment of the document.
    pub commitment: String,
    /// SHA-256 of the schema under which the document is valid.
    pub schema: String,
    /// Lookup tags of the consignment's identifiers, and possibly of the operator.
    pub tags: Vec<String>,
    /// Other members whose staff signed the record.
    pub endorsed_by: Vec<String>,
    /// Pseudonym of the approver at the owner, if the record needed four-eyes approval.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub approved_by: Option<String>,
    /// Public facts that identify nobody. The fields depend on the record type.
    pub facts: Value,
}
