//! Private records.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, value::RawValue};

use super::{BatchMode, TransactionAnswer};
use crate::error::Problem;

/// What became of documents that were filed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FiledAnswer {
    /// Documents that are good; unless only a check was asked for, they are on their way to the ledger or
    /// there already.
    pub good: usize,
    /// Documents that were refused.
    pub refused: usize,
    /// In the order of the request.
    pub results: Vec<Filing>,
}

/// What became of one document.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Filing {
    /// `good` (only checked), `unchanged` (the ledger has the same), `filed`, `proposed` (a second person must approve
    /// it) or `refused`.
    pub outcome: String,
    /// Id of the record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// Number of its version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<u32>,
    /// What puts it on the ledger.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transaction: Option<TransactionAnswer>,
    /// By what the second person names it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proposal: Option<String>,
    /// Everything that is wrong with the document.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<Fault>,
    /// Why a document was refused that may be good.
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
    /// For each document, the version on which it is based: 0 if the record must be new, `None` for any
    /// version. May be empty.
    pub follows: Vec<Option<u32>>,
}

impl FilingOptions {
    /// Creates options without completion.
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
    /// For the outcome `good`: the comparison with the record. Nodes of earlier releases return none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub comparison: Option<Comparison>,
}

/// A valid document, compared with the versions of its record.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Comparison {
    /// `new`, `unchanged`, `correction`, `earlier` (the document repeats a replaced version) or `withdrawn`.
    pub verdict: String,
    /// Number of the newest version; 0 if the record is new.
    pub newest: u32,
    /// For `earlier`: the repeated version; `None` if the node cannot compare with all earlier versions.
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
    /// Returns the entry of [`FilingOptions::follows`] for the compared document. A document that repeats a
    /// replaced version names the newest version only with `restore`, so that the node otherwise refuses it.
    pub fn follows(&self, restore: bool) -> Option<u32> {
        (restore || self.verdict != "earlier").then_some(self.newest)
    }
}

/// Something wrong at one place of a document.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Fault {
    /// Where: a JSON pointer (RFC 6901).
    pub pointer: String,
    /// What, for programs.
    pub code: String,
    /// What, and what to do about it, for people.
    pub hint: String,
}

/// Which records are wanted. All that is given must fit.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct RecordFilter {
    /// The member that owns them; all that the node has if absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// The administration's own reference.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// An identifier of the consignment after its scheme, as in `container CSQU3054383`.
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
    /// Words of descriptions and remarks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// Of controls, or images taken, from this time on: a date, an RFC 3339 time or milliseconds since
    /// 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// Until this time; a date stands for its end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

/// Limits of a search by purpose and by time of change.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct RecordScope {
    /// Only own records, and partners' records that are shared for this purpose.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub purpose: Option<String>,
    /// Only records that changed or arrived since: `resume` of an earlier search, a date or a time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changed_since: Option<String>,
}

/// The records of one type that a member may use.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Coverage {
    /// Usable records by owner and agreement.
    pub sources: Vec<CoveredRecords>,
    /// Partners' records at the node that no agreement in force covers, or covers for the purpose.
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
    /// Agreements in force that cover the record with all fields shown.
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
    /// Number of the version.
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
    /// The newest first.
    pub records: Vec<KeptRecord>,
    /// `cursor` of the next page; absent on the last.
    pub next: Option<String>,
    /// Matching records that the page leaves out because they are not shared for the purpose.
    #[serde(default)]
    pub excluded: u64,
    /// On the first page: the [`RecordScope::changed_since`] that lists all later changes.
    pub resume: Option<String>,
}

/// A version of a record.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct KeptRecord {
    /// The member that owns it.
    pub member: String,
    /// Its id.
    pub id: String,
    /// Number of the version.
    pub version: u32,
    /// What put it on the ledger.
    pub transaction: String,
    /// When the ledger recorded it, milliseconds since 1970.
    pub recorded_ms: u64,
    /// Why it no longer counts; absent while it does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawn: Option<String>,
    /// What the ledger has for all to see.
    pub public: PublicRecord,
    /// How late it is; absent if the document that the node has does not tell.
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

/// How late a version of a record is, in milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Delay {
    /// From the control, or the image, until it was entered in the administration's own system.
    pub entry_ms: u64,
    /// From then until it was on the ledger.
    pub recording_ms: u64,
}

/// A page of a record's versions.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct VersionsAnswer {
    /// The oldest first.
    pub versions: Vec<RecordVersion>,
    /// `from` of the next page; absent on the last.
    pub next: Option<u32>,
}

/// A version without its document, and what it changed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RecordVersion {
    /// The version.
    #[serde(flatten)]
    pub version: KeptRecord,
    /// Who judged, and how; absent if the document does not tell, or the node does not have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub author: Option<Value>,
    /// What is other than in the version before; absent if the node does not have both documents.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changes: Option<Vec<Change>>,
    /// How many other places changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub more_changes: Option<usize>,
}

/// A place of a document that changed.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Change {
    /// Which: a JSON pointer (RFC 6901).
    pub pointer: String,
    /// What stood there before; absent if nothing did.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<Value>,
    /// What stands there now; absent if nothing does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<Value>,
}

/// A page of what waits for a second person.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PendingRecords {
    /// By the records' ids.
    pub pending: Vec<PendingRecord>,
    /// `cursor` of the next page; absent on the last.
    pub next: Option<String>,
}

/// Something that one person of the member proposed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PendingRecord {
    /// Id of the record.
    pub id: String,
    /// By what it is approved.
    pub proposal: String,
    /// Why the record is to be withdrawn; absent if the document is to be filed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawal: Option<String>,
    /// Pseudonym of who proposed it.
    pub proposed_by: String,
    /// In which role.
    pub role: String,
    /// When, by the node's clock, milliseconds since 1970.
    pub proposed_ms: u64,
    /// The document that is to be filed, or whose record is to be withdrawn.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<Box<RawValue>>,
}

/// What a node has of a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FileAnswer {
    /// Size of the whole file.
    pub bytes: u64,
    /// Chunks that are there, from the first on: the number of the next one to send.
    pub chunks: u32,
    /// Whether all of it is there, and has its digest.
    pub complete: bool,
}

/// How the exchange of records stands.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ExchangeAnswer {
    /// By member.
    pub partners: Vec<Partner>,
}

/// How the exchange with a member stands, by the agreements that are in force now.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Partner {
    /// The member.
    pub member: String,
    /// Under all agreements together.
    pub total: Deliveries,
    /// By the id of each agreement under which there are records.
    pub agreements: BTreeMap<String, Deliveries>,
    /// Up to when its nodes have told who reads records of the node's member there; `None` if one has told nothing yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub told_ms: Option<u64>,
    /// Periods of which one of its nodes notarized what was read there, and has not told it, or told something else.
    pub untold: u64,
}

/// Records that travel between the node's member and a partner.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Deliveries {
    /// Records that the partner was given and has verified.
    pub given: u64,
    /// Records that it may have, and has not said that it has.
    pub owed: u64,
    /// Since when something is owed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owed_since_ms: Option<u64>,
    /// Of those that are owed, records that the node has sent, and of which it has heard nothing since.
    pub sent: u64,
    /// Of those that are owed, records that it did not take for the notarized ones.
    pub refused: u64,
    /// Its records that the node has.
    pub held: u64,
    /// Its records that the node may have and does not.
    pub lacking: u64,
    /// Since when something is lacking.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lacking_since_ms: Option<u64>,
}

/// Who has, or had, a record.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HoldersAnswer {
    /// By member and node.
    pub holders: Vec<Holder>,
}

/// A node of a member that a record was given to.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Holder {
    /// The member.
    pub member: String,
    /// Its node: each has a copy of its own.
    pub node: u64,
    /// The agreement.
    pub agreement: String,
    /// When it was given.
    pub given_ms: u64,
    /// Whether the member has said that it is the notarized one.
    pub verified: bool,
    /// When it declared that it has destroyed the record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub destroyed_ms: Option<u64>,
    /// Who read it there, as the node has notarized and told, the newest first.
    pub readers: Vec<ReadBy>,
}

/// Reads of a record at another member's node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReadBy {
    /// Who read, for what and how often.
    #[serde(flatten)]
    pub reads: Reads,
    /// End of the period after which the node told so, ledger time.
    pub until_ms: u64,
    /// The transaction that notarized it.
    pub transaction: String,
}

/// Who read a record, for what and how often.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Reads {
    /// `document`, or `file` for a file that belongs to the record.
    pub content: String,
    /// What the readers may do for their member.
    pub roles: Vec<String>,
    /// For what the record could be used then, by the agreement that covered it; nothing, if none did any more.
    pub purposes: Vec<String>,
    /// How often.
    pub count: u32,
    /// Whether a program read the record to train a risk model.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub training: bool,
}

/// What a node of another member has told of its reading in one period, and what shows that it has notarized just that.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ToldReading {
    /// The member.
    pub member: String,
    /// Its node.
    pub node: u64,
    /// End of the period, ledger time.
    pub until_ms: u64,
    /// What was read of the records of the asked node's member, and was not told before.
    pub reads: Vec<ToldReads>,
    /// The root that the transaction notarized.
    pub root: String,
    /// The list as it was told: CBOR in hexadecimal digits.
    pub list: String,
    /// What leads from the list to the root: the same.
    pub proof: String,
}

/// Reads of one record.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ToldReads {
    /// What the record is about.
    #[serde(rename = "type")]
    pub record_type: String,
    /// Its id.
    pub id: String,
    /// Who read it, for what and how often.
    #[serde(flatten)]
    pub reads: Reads,
}

/// What the ledger has of a record.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct PublicRecord {
    /// Commitment of the document.
    pub commitment: String,
    /// SHA-256 of the schema under which it is valid.
    pub schema: String,
    /// Lookup tags of the consignment's identifiers.
    pub tags: Vec<String>,
    /// Other members whose people signed it.
    pub endorsed_by: Vec<String>,
    /// Pseudonym of the second person of its owner, if one had to approve it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub approved_by: Option<String>,
    /// Facts that identify nobody; which ones depends on the record's type.
    pub facts: Value,
}
