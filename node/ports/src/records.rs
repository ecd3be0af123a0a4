//! `RecordsPort`: stores, finds and reads private records. The server implements it in
//! `services::records`.
//!
//! A `RecordSearch` combines search terms (`precinto_records::Terms`) with other filters.

use std::{collections::BTreeMap, sync::Arc};

use minicbor::{Decode, Encode};
use precinto_import::tables::{Contents, Correlation, PlaceNames};
use precinto_library::LabelTables;
use precinto_protocol::{
    agreements::{
        CopyState, EraseCopies, Purpose, RecordRef, reading::Content, retention::Retention,
    },
    commitment::Disclosure,
    hash::Hash,
    identity::MemberId,
    records::{Month, RecordId, Version, WithdrawalReason},
    statement::OnBehalf,
    tables::{Publish, TableVersion},
    transaction::TransactionId,
};
use precinto_records::{Facts, Problem, RecordType, Terms};
use precinto_register::Mention;
pub use precinto_wire::mentions::Sharing;
use serde::Serialize;
use tokio::sync::watch;
use utoipa::ToSchema;

use crate::{
    ReadContext, Upload,
    exchange::{AccessReport, ExchangeStatus, Holder, Holders},
    feed::{ChangesQuery, RecordChanges},
    port::{BoxFuture, Cursor, EventView, NodeError, OfficerCall, PortFuture},
    retention::{RecordAges, RetentionChange, RetentionState},
    submission::{Comparison, Submission},
};

/// The HTTP API's access to private records, for types with a notarizing
/// [`contract`](precinto_records::contract).
pub trait RecordsPort: Send + Sync + 'static {
    /// Validates documents, and compares each with the existing record, if any. Nothing is filed.
    fn check(
        &self,
        record_type: RecordType,
        documents: Vec<Submission>,
    ) -> PortFuture<'_, Vec<CheckResult>>;

    /// Returns the warnings of each valid document about its photos, and about partners that have
    /// not accepted its schema. [`RecordsPort::check`] returns the same warnings.
    fn filing_warnings(
        &self,
        record_type: RecordType,
        documents: Vec<String>,
    ) -> PortFuture<'_, Vec<Vec<precinto_records::Problem>>>;

    /// Returns the warnings about a file that was uploaded after the result that lists it.
    fn upload_warnings(&self, file: Hash) -> PortFuture<'_, Vec<precinto_records::Problem>>;

    /// Stores and notarizes documents on behalf of an officer. Returns one result per document, in
    /// order. A changed document with a known reference becomes a new version. With `strict`,
    /// nothing is filed if any is invalid.
    ///
    /// A document with [`Submission::follows`] fails with `not-newest` if that version is not the
    /// newest, and with `pending-exists` if another person's change awaits approval. A document
    /// without `follows` fails with `earlier-version` if it repeats a replaced version.
    fn file(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        documents: Vec<Submission>,
        strict: bool,
    ) -> BoxFuture<'_, Vec<Result<AcceptedChange, FilingError>>>;

    /// Returns all members' published tables of labels.
    fn label_tables(&self) -> BoxFuture<'_, Arc<LabelTables>>;

    /// Withdraws a record on behalf of an officer. Fails with `not-newest` if `follows` is not the
    /// newest version.
    fn withdraw(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        id: RecordId,
        reason: WithdrawalReason,
        follows: Option<u32>,
    ) -> BoxFuture<'_, Result<AcceptedChange, FilingError>>;

    /// Orders on behalf of an officer that every holder erases a record's replaced versions. Fails
    /// with `not-newest` if `follows` is not the newest version.
    fn erase_replaced(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        id: RecordId,
        follows: Option<u32>,
    ) -> BoxFuture<'_, Result<AcceptedChange, FilingError>>;

    /// Validates an order to erase this member's copies of another member's records. Returns the
    /// contract call to submit.
    fn erase_copies_call(&self, order: EraseCopies) -> PortFuture<'_, OfficerCall>;

    /// Returns this member's retention period for a type, as it is now.
    fn own_retention(&self, record_type: RecordType) -> PortFuture<'_, Retention>;

    /// Returns this member's retention periods, one for each type, and then those of other members.
    fn retention_states(&self) -> PortFuture<'_, Vec<RetentionState>>;

    /// Counts this member's records of a type by age. A count that takes long is reused for a
    /// while.
    fn record_ages(&self, record_type: RecordType) -> PortFuture<'_, Arc<RecordAges>>;

    /// Validates a change of a retention period or a hold. Returns the contract call to submit.
    fn retention_call(&self, change: RetentionChange) -> PortFuture<'_, OfficerCall>;

    /// Returns the months to which this member's cutoffs can be raised now.
    fn due_cutoffs(&self) -> PortFuture<'_, Vec<(RecordType, Month)>>;

    /// Returns those of this member's control results that a cutoff at `month` would erase.
    fn expiring_results(&self, month: Month, ids: Vec<RecordId>) -> PortFuture<'_, Vec<RecordId>>;

    /// Submits the next calls on the way to a cutoff, without waiting for their outcome. The caller
    /// repeats this while the cutoff is due.
    fn raise_cutoff(&self, record_type: RecordType, month: Month) -> PortFuture<'_, ()>;

    /// Whether this member's record with a reference has expired.
    fn has_expired(&self, record_type: RecordType, reference: String) -> PortFuture<'_, bool>;

    /// Counts the records of `owner` that this node holds in at least one version.
    fn count_copies(&self, owner: MemberId) -> PortFuture<'_, u64>;

    /// Returns a page of the stored documents that mention a person or a firm. The page starts at
    /// the commitment `from`.
    fn mentions(&self, query: Mention, from: Hash) -> PortFuture<'_, Mentions>;

    /// Returns a page of the proposals that await four-eyes approval, starting after the record
    /// `after`.
    fn pending(
        &self,
        record_type: RecordType,
        after: Option<RecordId>,
        limit: usize,
    ) -> PortFuture<'_, PendingPage>;

    /// Approves other persons' proposals as `officer`, and executes each on behalf of its proposer.
    /// Returns one result per proposal, in order.
    fn approve(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        proposed: Vec<ProposalRef>,
    ) -> BoxFuture<'_, Vec<Result<AcceptedChange, FilingError>>>;

    /// Drops a proposal.
    fn decline(&self, record_type: RecordType, proposed: ProposalRef) -> PortFuture<'_, ()>;

    /// Finds the records whose newest version matches, newest first unless
    /// [`RecordSearch::oldest_first`] is set.
    fn find(&self, record_type: RecordType, query: RecordSearch) -> PortFuture<'_, RecordPage>;

    /// Discloses the fields at or below each JSON pointer in `fields`, from a version of a record
    /// (default: newest).
    fn disclose(
        &self,
        record: RecordRef,
        version: Option<u32>,
        fields: Vec<String>,
    ) -> PortFuture<'_, Disclosure>;

    /// Returns the document and the commitment's secret for one of this member's records. `version`
    /// defaults to the newest.
    fn opening(
        &self,
        record_type: RecordType,
        id: RecordId,
        version: Option<u32>,
    ) -> PortFuture<'_, RecordOpening>;

    /// Returns a version of a record (default: newest); `None` if there is none.
    fn show(&self, record: RecordRef, version: Option<u32>)
    -> PortFuture<'_, Option<StoredRecord>>;

    /// Returns the newest version with the fields that are shared for a purpose; `None` if the
    /// record may not be used for that purpose.
    fn show_for_purpose(
        &self,
        record: RecordRef,
        purpose: Purpose,
    ) -> PortFuture<'_, Option<StoredRecord>>;

    /// Returns the records whose visible state changed, for any cause, in the order of their last
    /// changes.
    fn changes(&self, query: ChangesQuery) -> PortFuture<'_, RecordChanges>;

    /// Returns how much of the file with this SHA-256 the node holds.
    fn file_state(&self, digest: Hash) -> PortFuture<'_, Option<FileState>>;

    /// Adds the next chunk of a file of `bytes` bytes. Adding a stored chunk again changes nothing.
    fn add_chunk(
        &self,
        digest: Hash,
        bytes: u64,
        index: u32,
        content: Vec<u8>,
    ) -> PortFuture<'_, FileState>;

    /// Returns a chunk of a held record's file. Missing chunks come from the owner, and must be
    /// requested in order.
    fn chunk(&self, record: RecordRef, file: Hash, index: u32) -> PortFuture<'_, Vec<u8>>;

    /// Returns a chunk of a file that was published as a reference table at ledger time
    /// `published_ms`. The result is empty if `index` is past the end. To fetch a missing chunk,
    /// the node must hold a record that describes the file; it then asks that record's owner.
    fn published_chunk(
        &self,
        reader: ReadContext,
        file: Hash,
        published_ms: u64,
        index: u32,
    ) -> PortFuture<'_, Vec<u8>>;

    /// Returns the cells of a table version, under the conditions of
    /// [`RecordsPort::published_chunk`].
    fn table_contents(
        &self,
        reader: ReadContext,
        version: TableVersion,
    ) -> PortFuture<'_, Arc<Contents>>;

    /// Returns the names in the table of places that is in force for the member, if there is one.
    fn place_names(&self, reader: ReadContext) -> PortFuture<'_, Arc<PlaceNames>>;

    /// Returns a version of a correlation table, as a mapping from `editions[0]` to `editions[1]`.
    /// The conditions of [`RecordsPort::published_chunk`] apply.
    fn correlation(
        &self,
        reader: ReadContext,
        version: TableVersion,
        editions: [u16; 2],
    ) -> PortFuture<'_, Arc<Correlation>>;

    /// Returns the other members that can fetch a table's file. `common` is true for a common
    /// table, which has no owning member, and false for a table that the node's member owns.
    fn table_receivers(&self, file: Hash, common: bool) -> PortFuture<'_, TableReceivers>;

    /// Stores and notarizes the `reference-table` record that describes a table version. The node
    /// must hold the table's file.
    fn describe_table(
        &self,
        officer: OnBehalf,
        version: Publish,
    ) -> BoxFuture<'_, Result<AcceptedChange, FilingError>>;

    /// Counts one read of each record, for the access report to its owner. Skips this member's own
    /// records.
    fn report_reads(
        &self,
        reader: ReadContext,
        content: Content,
        records: Vec<RecordRef>,
    ) -> PortFuture<'_, ()>;

    /// Returns up to `limit` uploads that belong to no record yet, starting after the digest
    /// `after`.
    fn uploads(&self, after: Option<Hash>, limit: usize) -> PortFuture<'_, Vec<Upload>>;

    /// Erases an upload that belongs to no record.
    fn remove_upload(&self, file: Hash) -> PortFuture<'_, ()>;

    /// Counts the records of a type that the node's member may use, for any purpose or for one.
    fn coverage(
        &self,
        record_type: RecordType,
        purpose: Option<Purpose>,
    ) -> PortFuture<'_, Coverage>;

    /// Returns the status of the record exchange with each other member.
    fn exchange_status(&self) -> PortFuture<'_, ExchangeStatus>;

    /// Returns the partners' nodes that have received one of this member's records.
    fn holders(&self, record_type: RecordType, id: RecordId) -> PortFuture<'_, Holders>;

    /// Returns the access report that another member's node notarized in this transaction.
    fn access_report(&self, transaction: TransactionId) -> PortFuture<'_, Option<AccessReport>>;

    /// Returns the verified arrivals of other members' records, in order, starting at `from`. Each
    /// is an event `<contract>.received`, with the arrival's number as height and the record's
    /// newest version as payload.
    fn arrival_events(&self, from: Cursor, limit: usize) -> PortFuture<'_, Vec<EventView>>;

    /// Watches the height of the newest [`RecordsPort::arrival_events`] event. Closes when the node
    /// stops.
    fn watch_arrival_height(&self) -> watch::Receiver<u64>;

    /// Encrypts a note on one of the member's records, so that only the member's nodes can read the
    /// note.
    fn encrypt_note(&self, record: RecordId, text: String) -> PortFuture<'_, Vec<u8>>;

    /// Decrypts a note from [`RecordsPort::encrypt_note`]; `None` if none of the member's keys
    /// fits.
    fn decrypt_note(&self, record: RecordId, note: Vec<u8>) -> PortFuture<'_, Option<String>>;

    /// Rotates the vault key. The records stay usable while they are re-wrapped in the background.
    fn rotate_key(&self) -> PortFuture<'_, ()>;
}

/// The part of a file that this node holds. A chunk has 262,144 bytes; the last one holds the
/// remainder.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FileState {
    /// Size of the whole file.
    pub bytes: u64,
    /// Number of stored chunks, counted from the first.
    pub chunks: u32,
    /// Whether the whole file is stored and matches its digest.
    pub complete: bool,
}

/// The comparison of a document with its record, or the reason why the document is refused.
pub type CheckResult = Result<Comparison, FilingError>;

/// The members that can fetch a table's file, or the reason why none can.
pub type TableReceivers = Result<Vec<MemberId>, TableObstacle>;

/// The reason why no other member can fetch a table's file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TableObstacle {
    /// The file belongs to a private record.
    PrivateFile,
    /// The node does not have the file.
    NoFile,
    /// The network does not have the contract `table-details`.
    NoContract,
    /// No record describes the file.
    NoRecord,
    /// The describing record awaits four-eyes approval.
    AwaitsApproval,
    /// The describing record was withdrawn.
    RecordWithdrawn,
    /// No agreement in force shares the files of `reference-table` records.
    NoAgreement,
}

/// An accepted change. The journal of idempotency keys stores its encoding.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AcceptedChange {
    /// Id of the record.
    #[n(0)]
    pub id: RecordId,
    /// Number of its version.
    #[n(1)]
    pub version: u32,
    /// The notarizing transaction; `None` if the ledger already has this version, or the change
    /// awaits approval.
    #[n(2)]
    pub transaction: Option<TransactionId>,
    /// The hash by which the approver identifies the change, if it awaits four-eyes approval.
    #[n(3)]
    pub proposal: Option<Hash>,
}

/// Identifies a proposal for four-eyes approval, as the approver saw it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ProposalRef {
    /// Id of the record.
    pub id: RecordId,
    /// Commitment of the document that is to be filed, or of the version that is to be withdrawn.
    pub commitment: Hash,
}

/// A change that awaits four-eyes approval.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PendingChange {
    /// The record and the document concerned.
    pub proposal: ProposalRef,
    /// The reason for the proposed withdrawal; `None` if the document is to be filed.
    pub withdrawal: Option<WithdrawalReason>,
    /// Whether the proposal is to erase the record's replaced versions. `document` is then the
    /// newest replaced version.
    pub erases_replaced: bool,
    /// Number of the record's newest version; `None` if the ledger does not have the record.
    pub newest_version: Option<u32>,
    /// The proposer.
    pub proposer: OnBehalf,
    /// Time of the proposal by the node's clock, Unix time in milliseconds.
    pub proposed_ms: u64,
    /// The document.
    pub document: Option<String>,
}

/// A page of the changes that await approval.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PendingPage {
    /// The changes, sorted by record id. A short page is not necessarily the last.
    pub pending: Vec<PendingChange>,
    /// The `after` of the next page; `None` after the last.
    pub next: Option<RecordId>,
}

/// The reason why a change was not accepted.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FilingError {
    /// The change has validation errors.
    Invalid(Vec<Problem>),
    /// The change is valid, but others in the same request are not.
    OthersInvalid,
    /// The node or the ledger refused the change.
    Refused(NodeError),
}

impl From<NodeError> for FilingError {
    fn from(error: NodeError) -> FilingError {
        FilingError::Refused(error)
    }
}

/// A query for records.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecordSearch {
    /// Search terms, all of which must match.
    pub terms: Terms,
    /// Earliest time, inclusive, Unix time in milliseconds.
    pub from_ms: u64,
    /// Latest time, inclusive.
    pub until_ms: u64,
    /// Cursor from the previous page; `None` for the first.
    pub after: Option<String>,
    /// Maximum number of records.
    pub limit: usize,
    /// Selects only this member's records, and those that an agreement in force shares for this
    /// purpose.
    pub purpose: Option<Purpose>,
    /// Only records that changed or arrived since this point.
    pub changed_since: Option<ChangedSince>,
    /// Whether the oldest records come first. Has no effect with `changed_since`, whose results are
    /// unordered.
    pub oldest_first: bool,
    /// Whether withdrawn records are listed. A query with `changed_since` always lists them.
    pub includes_withdrawn: bool,
}

/// The point from which changes are listed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ChangedSince {
    /// Earliest ledger time of a version, Unix time in milliseconds.
    pub time_ms: u64,
    /// Sequence number of the first arrival to list. Each partner's record that reaches this node
    /// is an arrival. If `None`, arrivals are selected by `time_ms` too.
    pub arrival: Option<u64>,
}

/// The records of one type that a member may use.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
pub struct Coverage {
    /// Usable records by owner and agreement. Withdrawn records are not counted.
    pub sources: Vec<CoveredRecords>,
    /// Number of partners' records at this node that are not covered by an agreement in force. If a
    /// purpose is specified, only agreements for that purpose count.
    pub not_covered: u64,
    /// Number of lost records for each owner; absent if there are none. Lost records are not
    /// counted in `sources`, and are not expected to arrive.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub lost: BTreeMap<String, u64>,
}

/// The usable records of one owner under one agreement.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
pub struct CoveredRecords {
    /// Id of the member that owns the records.
    pub member: String,
    /// Id of the agreement; absent for the records of the node's own member.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agreement: Option<String>,
    /// Number of records that this node holds.
    pub held: u64,
    /// Number of records that are on the ledger and have not reached this node yet.
    pub missing: u64,
}

/// A page of records.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecordPage {
    /// The records, newest first by default. A short or empty page is not necessarily the last.
    pub records: Vec<StoredRecord>,
    /// Cursor of the next page; `None` after the last.
    pub next: Option<String>,
    /// Number of records that match the query but are not shared for its purpose.
    pub excluded_count: u64,
    /// On the first page: the point from which a later query lists all further changes.
    pub resume: Option<ChangedSince>,
}

/// A version of a record, and its document.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredRecord {
    /// The version as the ledger records it.
    pub version: Version<Facts>,
    /// The time at which the document was filed. It can be earlier than the time of `version`,
    /// because some versions do not change the document. A withdrawal adds such a version, and so
    /// does a partner that confirms the record's content with the contract's method `agree`.
    pub filed_ms: u64,
    /// The state of this member's copy.
    pub state: CopyState,
    /// The transaction that notarized the version.
    pub transaction: TransactionId,
    /// The document as its author wrote it; `None` if this node does not have it.
    pub document: Option<String>,
    /// Whether only some of the fields were delivered to this node.
    pub partial: bool,
    /// The fields of the document that agreements withhold, under the names that the agreements
    /// use.
    pub withheld: Vec<String>,
    /// The last replaced version that this node holds, if the node lacks the document of a
    /// partner's newest version.
    pub earlier_copy: Option<EarlierCopy>,
    /// Whether the owner has lost the document.
    pub lost: bool,
    /// Whether this member owns the record, and holds it beyond its retention period.
    pub is_held: bool,
    /// The terms of use of a partner's document; `None` if this member owns the record, or
    /// `document` is `None`.
    pub sharing: Option<Sharing>,
}

/// A replaced version of a partner's record that this node holds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EarlierCopy {
    /// Number of the version.
    pub version: u32,
    /// Commitment of its document.
    pub commitment: Hash,
    /// The owner's reference, unless it is withheld.
    pub reference: Option<String>,
}

/// A version of a record with all inputs of its commitment.
pub struct RecordOpening {
    /// Number of the version.
    pub version: u32,
    /// Hash of its schema.
    pub schema: Hash,
    /// The JSON document.
    pub document: String,
    /// The secret of its commitment.
    pub secret: [u8; 32],
}

/// A page of the documents that mention a person or a firm.
#[derive(Default)]
pub struct Mentions {
    /// The documents, in the order of their commitments.
    pub documents: Vec<MentioningDocument>,
    /// Number of damaged documents, which could not be examined.
    pub damaged_count: u64,
    /// Whether the node is still asking other nodes for copies of its member's records.
    pub is_recovering: bool,
    /// The commitment with which the next page begins; `None` after the last.
    pub next: Option<Hash>,
}

/// A stored document that mentions a person or a firm.
pub struct MentioningDocument {
    /// The record.
    pub record: RecordRef,
    /// The record's newest version, if the ledger has one.
    pub newest: Option<Version<Facts>>,
    /// The version that notarized the document, with the copy's state and terms of use; `None` for
    /// one of this member's drafts.
    pub notarized: Option<(Version<Facts>, CopyState, Option<Sharing>)>,
    /// The part of the document that may be read.
    pub document: String,
    /// JSON pointers of the fields that match.
    pub matching_fields: Vec<String>,
    /// If this member owns the document: the nodes that might have received one of the
    /// `matching_fields`. The flag is `true` if the node certainly received one.
    pub holders: Vec<(Holder, bool)>,
    /// See [`Holders::reports_since_ms`].
    pub reports_since_ms: Option<u64>,
    /// For a partner's record: one entry for each agreement that covers the record. The entry is
    /// that agreement's rule for onward transfer.
    pub onward: Vec<Option<precinto_protocol::agreements::Onward>>,
}
