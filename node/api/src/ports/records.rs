//! `RecordsPort`: files, finds and reads private records. The server implements it in `services::records`.
//!
//! A search is a `RecordQuestion`: search terms (`precinto_records::Terms`), and other filters as separate fields.

use std::{collections::BTreeMap, sync::Arc};

use minicbor::{Decode, Encode};
use precinto_import::tables::{Contents, Correlation};
use precinto_protocol::{
    agreements::{CopyState, EraseCopies, Purpose, RecordRef, reading::Content},
    commitment::Disclosure,
    hash::Hash,
    identity::MemberId,
    records::{RecordId, Version, WithdrawalReason},
    statement::OnBehalf,
    tables::{Publish, TableVersion},
    transaction::TransactionId,
};
use precinto_records::{Facts, Problem, RecordType, Terms};
use precinto_register::Mention;
use serde::Serialize;
use tokio::sync::watch;
use utoipa::ToSchema;

use crate::{
    Reader, Upload,
    ports::{
        exchange::{ExchangeStatus, Holder, Told},
        feed::{ChangesQuestion, RecordChanges},
        port::{BoxFuture, Cursor, EventView, NodeError, OfficerCall, PortFuture},
        submission::{Comparison, Submission},
    },
};

/// The records of a node's own member, as the HTTP interface sees them. Only of types that have a
/// [`contract`](precinto_records::contract) of notarized records.
pub trait RecordsPort: Send + Sync + 'static {
    /// Validates documents and compares each with its record; nothing is filed.
    fn check(
        &self,
        record_type: RecordType,
        documents: Vec<Submission>,
    ) -> PortFuture<'_, Vec<Checked>>;

    /// Keeps documents and puts them on the ledger, on behalf of an officer: one answer per document, in
    /// order. One whose reference is known becomes a new version, unless it says the same. `strict`: none,
    /// if anything is wrong with one of them.
    ///
    /// A document with [`Submission::follows`] fails with `not-newest` if that version is not the newest, and
    /// with `pending-exists` if another person's change awaits approval. Any other document fails with
    /// `earlier-version` if it repeats a replaced version.
    fn file(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        documents: Vec<Submission>,
        strict: bool,
    ) -> BoxFuture<'_, Vec<Result<Filed, Unfiled>>>;

    /// Returns the published tables of labels whose files this node has, the newest version first.
    fn label_tables(&self) -> BoxFuture<'_, Vec<LabelTable>>;

    /// Declares on behalf of an officer that a record no longer counts. Fails with `not-newest` if `follows`
    /// is not the newest version.
    fn withdraw(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        id: RecordId,
        reason: WithdrawalReason,
        follows: Option<u32>,
    ) -> BoxFuture<'_, Result<Filed, Unfiled>>;

    /// Orders on behalf of an officer that every holder erases a record's replaced versions. Fails with `not-newest` if
    /// `follows` is not the newest version.
    fn erase_replaced(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        id: RecordId,
        follows: Option<u32>,
    ) -> BoxFuture<'_, Result<Filed, Unfiled>>;

    /// Checks an order to erase the member's copies of another member's records, and returns its call.
    fn copies_erasure(&self, order: EraseCopies) -> PortFuture<'_, OfficerCall>;

    /// Counts the records of one owner of which this node holds a version.
    fn count_copies(&self, owner: MemberId) -> PortFuture<'_, u64>;

    /// Returns a page of the stored documents that mention a person or a firm, from a commitment on.
    fn mentions(&self, query: Mention, from: Hash) -> PortFuture<'_, Mentions>;

    /// A page of what waits until a second person approves it, after a record.
    fn pending(
        &self,
        record_type: RecordType,
        after: Option<RecordId>,
        limit: usize,
    ) -> PortFuture<'_, PendingPage>;

    /// Does what others have proposed, on their behalf, now that `officer` approves it: one answer per proposal, in
    /// order.
    fn approve(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        proposed: Vec<Proposed>,
    ) -> BoxFuture<'_, Vec<Result<Filed, Unfiled>>>;

    /// Drops a proposal.
    fn decline(&self, record_type: RecordType, proposed: Proposed) -> PortFuture<'_, ()>;

    /// Records whose newest version fits, the newest first.
    fn find(
        &self,
        record_type: RecordType,
        question: RecordQuestion,
    ) -> PortFuture<'_, RecordsFound>;

    /// Shows that some fields are those of a version of a record, the newest if absent: for each JSON pointer the field
    /// there, or all within that place.
    fn disclose(
        &self,
        record_type: RecordType,
        id: RecordId,
        version: Option<u32>,
        fields: Vec<String>,
    ) -> PortFuture<'_, Disclosure>;

    /// Returns the document and the secret of a version of an own record, the newest if absent.
    fn opening(
        &self,
        record_type: RecordType,
        id: RecordId,
        version: Option<u32>,
    ) -> PortFuture<'_, Opened>;

    /// A version of a record, the newest if absent; `None` if there is none.
    fn show(&self, record: RecordRef, version: Option<u32>) -> PortFuture<'_, Option<KeptRecord>>;

    /// Returns the newest version with the fields that are shared for a purpose; `None` if it may not be used for that.
    fn show_for(&self, record: RecordRef, purpose: Purpose) -> PortFuture<'_, Option<KeptRecord>>;

    /// Returns the records whose visible state changed, for any cause, in the order of their last changes.
    fn changes(&self, question: ChangesQuestion) -> PortFuture<'_, RecordChanges>;

    /// What is here of the file with this SHA-256.
    fn file_state(&self, digest: Hash) -> PortFuture<'_, Option<FileState>>;

    /// Adds a chunk of a file of `bytes` bytes, in order; one that is here already changes nothing.
    fn add_chunk(
        &self,
        digest: Hash,
        bytes: u64,
        index: u32,
        content: Vec<u8>,
    ) -> PortFuture<'_, FileState>;

    /// A chunk of a file of a record that is here, fetched from the record's owner if need be. Chunks that are not here
    /// must be asked for in order.
    fn chunk(&self, record: RecordRef, file: Hash, index: u32) -> PortFuture<'_, Vec<u8>>;

    /// A chunk of a file that is published as a reference table since a ledger time: from here, or else from the owner of a
    /// record that is here and describes it. Empty after the last one.
    fn published_chunk(
        &self,
        reader: Reader,
        file: Hash,
        published_ms: u64,
        index: u32,
    ) -> PortFuture<'_, Vec<u8>>;

    /// Returns the cells of a table version, under the conditions of [`RecordsPort::published_chunk`].
    fn table_contents(
        &self,
        reader: Reader,
        version: TableVersion,
    ) -> PortFuture<'_, Arc<Contents>>;

    /// Returns a version of a correlation table, read from the first of the `editions` to the second, under the same conditions.
    fn correlation(
        &self,
        reader: Reader,
        version: TableVersion,
        editions: [u16; 2],
    ) -> PortFuture<'_, Arc<Correlation>>;

    /// Returns the other members that can fetch a file as a common table, or as a table of the node's member.
    fn table_receivers(&self, file: Hash, common: bool) -> PortFuture<'_, TableReceivers>;

    /// Files the `reference-table` record of a version whose file the node has.
    fn describe_table(
        &self,
        officer: OnBehalf,
        version: Publish,
    ) -> BoxFuture<'_, Result<Filed, Unfiled>>;

    /// Notes that somebody has read records, each once. Owners other than the node's member are told.
    fn note_reads(
        &self,
        reader: Reader,
        content: Content,
        records: Vec<RecordRef>,
    ) -> PortFuture<'_, ()>;

    /// Returns up to `limit` unfiled uploads after a digest.
    fn uploads(&self, after: Option<Hash>, limit: usize) -> PortFuture<'_, Vec<Upload>>;

    /// Erases an unfiled upload.
    fn remove_upload(&self, file: Hash) -> PortFuture<'_, ()>;

    /// Counts the records of a type that the node's member may use, for any purpose or for one.
    fn coverage(
        &self,
        record_type: RecordType,
        purpose: Option<Purpose>,
    ) -> PortFuture<'_, Coverage>;

    /// How the exchange of records with each other member stands.
    fn partners(&self) -> PortFuture<'_, ExchangeStatus>;

    /// To which nodes of other members a record of the node's member was given.
    fn holders(&self, record_type: RecordType, id: RecordId) -> PortFuture<'_, Vec<Holder>>;

    /// What another member's node has told of its reading, notarized in this transaction.
    fn told(&self, transaction: TransactionId) -> PortFuture<'_, Option<Told>>;

    /// Records of other members that came here and are the notarized ones, in this order, from a place on: each is an event
    /// `<contract>.received` whose height is its number, with the newest version as payload.
    fn received(&self, from: Cursor, limit: usize) -> PortFuture<'_, Vec<EventView>>;

    /// The height of the newest of these events; ends when the node stops.
    fn received_heights(&self) -> watch::Receiver<u64>;

    /// Encrypts a note on one of the member's records, so that only the member's nodes can read the note.
    fn encrypt_note(&self, record: RecordId, text: String) -> PortFuture<'_, Vec<u8>>;

    /// Decrypts such a note; `None` if none of the member's keys fits.
    fn decrypt_note(&self, record: RecordId, note: Vec<u8>) -> PortFuture<'_, Option<String>>;

    /// Seals the records under another key, while they are used.
    fn rotate_key(&self) -> PortFuture<'_, ()>;
}

/// A version of a published table of labels.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct LabelTable {
    /// Name of the table, as in a record's `taxonomy`.
    pub table: String,
    /// Label of the version.
    pub version: String,
    /// The labels, sorted.
    pub labels: Vec<String>,
}

/// What is here of a file. It comes in chunks of 262,144 bytes, the last one of what is left.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FileState {
    /// Size of the whole file.
    pub bytes: u64,
    /// Chunks that are here, from the first on.
    pub chunks: u32,
    /// Whether all of it is here, and has its digest.
    pub complete: bool,
}

/// The comparison of a document with its record, or the reason why the document is refused.
pub type Checked = Result<Comparison, Unfiled>;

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

/// A change that was taken. The journal of idempotency keys stores its encoding.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Filed {
    /// Id of the record.
    #[n(0)]
    pub id: RecordId,
    /// Number of its version.
    #[n(1)]
    pub version: u32,
    /// What puts it on the ledger; `None` if the ledger has the same already, or a second person must approve it.
    #[n(2)]
    pub transaction: Option<TransactionId>,
    /// By what a second person names it who must approve it first.
    #[n(3)]
    pub proposal: Option<Hash>,
}

/// What one person of the member has proposed, and another one has seen.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Proposed {
    /// Id of the record.
    pub id: RecordId,
    /// Commitment of the document that is to be filed, or of the version that is to be withdrawn.
    pub commitment: Hash,
}

/// What waits for a second person.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Pending {
    /// About which record, and which document.
    pub proposed: Proposed,
    /// Why the record is to be withdrawn; `None` if the document is to be filed.
    pub withdrawal: Option<WithdrawalReason>,
    /// Whether the replaced versions are to be erased instead. The document is then the last of them.
    pub erases_replaced: bool,
    /// Who proposed it.
    pub by: OnBehalf,
    /// When, by the node's clock, milliseconds since 1970.
    pub proposed_ms: u64,
    /// The document.
    pub document: Option<String>,
}

/// A page of what waits.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PendingPage {
    /// By the records' ids. There may be fewer than asked for although more follow.
    pub pending: Vec<Pending>,
    /// After which record the next page begins; `None` after the last.
    pub next: Option<RecordId>,
}

/// Why a change was not taken.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Unfiled {
    /// Something is wrong with it.
    Invalid(Vec<Problem>),
    /// It is good, but others of the same request are not.
    OthersInvalid,
    /// The node or the ledger did not take it.
    Refused(NodeError),
}

impl From<NodeError> for Unfiled {
    fn from(error: NodeError) -> Unfiled {
        Unfiled::Refused(error)
    }
}

/// Which records are looked for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecordQuestion {
    /// What a record must have, all of it.
    pub terms: Terms,
    /// Not before this time, milliseconds since 1970.
    pub from_ms: u64,
    /// Not after this time.
    pub until_ms: u64,
    /// Where the page before ended; `None` for the first.
    pub after: Option<String>,
    /// At most this many.
    pub limit: usize,
    /// Only own records, and those that an agreement in force shares for this purpose.
    pub purpose: Option<Purpose>,
    /// Only records that changed or arrived since this point.
    pub changed_since: Option<ChangedSince>,
    /// Whether the order is reversed. Changes have no order.
    pub oldest_first: bool,
    /// Whether withdrawn records are listed. Changes always list them.
    pub withdrawn: bool,
}

/// The point from which changes are listed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ChangedSince {
    /// Earliest ledger time of a version, Unix time in milliseconds.
    pub time_ms: u64,
    /// Number of the first arrival of a partner's record; if `None`, arrivals go by `time_ms`.
    pub arrival: Option<u64>,
}

/// The records of one type that a member may use.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
pub struct Coverage {
    /// Usable records by owner and agreement. Withdrawn records are not counted.
    pub sources: Vec<CoveredRecords>,
    /// Number of partners' records at this node that no agreement in force covers, or none covers for
    /// the specified purpose.
    pub not_covered: u64,
    /// Number of records that their owner has lost, by owner; absent if there is none. They are not in
    /// `sources`, and waiting does not bring them.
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

/// The terms under which a partner's record may be used now.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
pub struct Sharing {
    /// Agreements in force that cover the record with all fields shown here. Empty if there is none.
    pub agreements: Vec<String>,
    /// Purposes of these agreements.
    pub purposes: Vec<&'static str>,
    /// End of the retention period, Unix time in milliseconds; absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keep_until_ms: Option<u64>,
}

/// A page of records.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecordsFound {
    /// The newest first. There may be fewer than asked for, even none, although more follow.
    pub records: Vec<KeptRecord>,
    /// Where the next page begins; `None` after the last.
    pub next: Option<String>,
    /// Records that fit the query but are not shared for its purpose.
    pub excluded: u64,
    /// On the first page: the point from which a later query lists all further changes.
    pub resume: Option<ChangedSince>,
}

/// A version of a record, and its document.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct KeptRecord {
    /// What the ledger has of it.
    pub version: Version<Facts>,
    /// The state of this member's copy.
    pub state: CopyState,
    /// The transaction that put it there.
    pub transaction: TransactionId,
    /// The document as its author wrote it; `None` if this node does not have it.
    pub document: Option<String>,
    /// Whether only some of its fields were given to this node.
    pub partial: bool,
    /// Whether the owner has lost the document.
    pub lost: bool,
    /// The terms of use of a partner's document; `None` for own records and without a document.
    pub sharing: Option<Sharing>,
}

/// A version of a record with all that its commitment is computed from.
pub struct Opened {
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
    pub found: Vec<Mentioning>,
    /// Number of damaged documents, which could not be examined.
    pub damaged: u64,
    /// The commitment with which the next page begins; `None` after the last.
    pub next: Option<Hash>,
}

/// A stored document that mentions a person or a firm.
pub struct Mentioning {
    /// The record.
    pub record: RecordRef,
    /// The record's newest version, if the ledger has one.
    pub newest: Option<Version<Facts>>,
    /// The version that filed the document, with the copy's state and terms; `None` for an own draft.
    pub notarized: Option<(Version<Facts>, CopyState, Option<Sharing>)>,
    /// The part of the document that may be read.
    pub document: String,
    /// JSON pointers of the fields that match.
    pub places: Vec<String>,
    /// The nodes that received a version of an own record.
    pub holders: Vec<Holder>,
}
