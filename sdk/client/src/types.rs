//! Request and response types of the node's HTTP API. Unknown fields in responses are ignored.
//! Times are Unix time in milliseconds, dates are `YYYY-MM-DD`, and keys and encoded bytes are
//! lower-case hex.

mod aeo;
mod aeo_requests;
mod aeo_versions;
mod agreements;
mod analytics;
mod blocks;
mod channels;
mod documents;
mod governance;
mod library;
mod losses;
mod mentions;
mod notices;
mod plans;
mod records;
mod register;
mod scores;
mod search;
mod tables;
pub(crate) mod text;
mod training;
mod uploads;
mod users;
mod webhooks;

use precinto_protocol::{hash::Hash, transaction::TransactionId};
use serde::{Deserialize, Serialize};

pub use aeo::{
    Acceptance, Alias, AliasesAnswer, AsKnown, Authorization, BenefitAnswer, Departure,
    FoundAnswer, FoundOperator, HistoryAnswer, HistoryEntry, Identifier, ListAnswer, Mra,
    MraAnswer, MrasAnswer, NumberAnswer, PendingAction, PendingListAnswer, Period, Person,
    StandingAuthorization, Terms, Transition, Via,
};
pub use aeo_requests::{
    Activation, AliasRequest, AmendRequest, Asked, BatchAnswer, BatchMode, BatchRow,
    BenefitQuestion, CertifyRequest, ChangeRequest, DecideRequest, ListFilter, NewMra,
    RetireRequest, WrittenIdentifier,
};
pub use aeo_versions::{
    AuthorizationVersion, AuthorizationVersions, ChangeGuard, ChangedTerm, KeptStatus,
};
pub use agreements::{
    Agreement, AgreementsAnswer, Grant, GrantsAnswer, NewAgreement, Party, Share, SharingTerms,
};
pub use analytics::{
    ResultsAnswer, ResultsQuery, Score, ScoreOptions, ScoreReason, ScoresAnswer, TrainingResult,
};
pub use blocks::{
    Block, BlockDetail, BlockItem, BlocksAnswer, Checkpoint, CheckpointsAnswer, Evidence,
    EvidenceAnswer,
};
pub use channels::{Channel, ChannelDifference, ChannelsAnswer};
pub use documents::{
    CarnetMovement, DetailedDocument, DocumentAnswer, DocumentFilter, DocumentsAnswer, Goods,
    IssueRequest, MissingExit, MovementRequest, NewHolder, PlacedGoods, Title, TransferRequest,
};
pub use governance::{
    Ballot, FormerMember, GovernanceAnswer, Installs, NewAddresses, NewKey, NodeInstall, Parameter,
    PendingSeal, Proposal, ProposalAnswer, ProposalChange, ProposalModule, ProposalPreview,
    ProposalWarning, ProposalsAnswer, Quorum, RootAnswer, RootStatementSummary,
};
pub use library::{
    AnnotatorAgreement, LabelCount, LibraryCount, LibraryReport, PartnerImages, ScanAnswer,
    ScanCover, ScanObject, ScanOutline, ScanPage, ScanQuery, ScanReview, UnsharedImages,
};
pub use losses::{CoverageReport, ExchangeReport, LostRecord, LostRecords, RecordRecovery};
pub use mentions::{Mention, Mentions};
pub use notices::{
    ArrangementNotice, FindingNotice, MatchedFinding, NamedOperator, PartnerFinding,
    ScheduledStatus, StatusChange, StatusChanges, TypeAndRole,
};
pub use plans::{
    ImportOptions, ListedNumbers, MissingAuthorization, MissingAuthorizations, PlannedChange,
    PlannedError, PlannedRefusal, PlannedRemedy, PlannedRow, PlannedStatus,
};
pub use records::{
    Change, ComparedFiling, Comparison, Coverage, CoveredRecords, Delay, Deliveries,
    ExchangeAnswer, Fault, FileAnswer, FiledAnswer, Filing, FilingOptions, Holder, HoldersAnswer,
    KeptRecord, Partner, PendingRecord, PendingRecords, PublicRecord, ReadBy, Reads, RecordFilter,
    RecordOpening, RecordScope, RecordVersion, RecordsAnswer, Sharing, ToldReading, ToldReads,
    VersionsAnswer,
};
pub use register::{
    AuthorizationRow, CheckedDeclaration, CheckedDeclarations, CheckedEntry, CheckedList,
    CheckedRow, DeclaredOperator, DetailedSearch, Flaw, ListCheck, MraDecision, RegisterPage,
    RegisterQuery, RegisterRow, WatchList,
};
pub use scores::{
    AtStake, DetailedReason, DetailedScore, DetailedScores, EvaluationOptions, ModelHealth,
    ModelStanding, ModelWarning, ThreatScore,
};
pub use search::{
    Detailed, DetailedFound, DetailedList, DetailedNumber, DetailedOperator, DetailedPending,
    Eligibility, EligibilityAnswer, ExchangeStatus, LoadProgress, OperatorDetails, OperatorHit,
    OutstandingErasures, RecordHit, SearchAnswer, UnerasedRecord,
};
pub use tables::{
    PublishRequest, Table, TableReceivers, TableVersion, TableVersionsAnswer, TablesAnswer,
};
pub use training::{
    ModelHistory, ModelVersion, TrainingError, TrainingJob, TrainingOptions, TrainingStatus,
};
pub use uploads::{UnfiledUpload, UploadsAnswer};
pub use users::{
    AuditAnswer, AuditEntry, AuditFilter, NewTokenAnswer, SessionAnswer, User, UserToken,
    UsersAnswer, WhoAnswer,
};
pub use webhooks::{NewWebhook, Webhook, WebhookFilter, WebhookSecret, WebhooksAnswer};

use crate::error::Problem;
use text::{as_text, hex};

/// The ledger state from which a response was read.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AsOf {
    /// Height of the state that was read.
    pub height: u64,
    /// Ledger time of that height.
    pub time_ms: u64,
    /// Age of that state by the node's clock, in milliseconds.
    pub age_ms: u64,
}

/// Status of a transaction as one node knows it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// The node has never seen the transaction.
    Unknown,
    /// Accepted, not yet final.
    Pending,
    /// Executed; its writes are in the state.
    Committed,
    /// Executed and refused, with a code.
    Rejected,
    /// Not executed before ledger time passed the transaction's expiry.
    Expired,
}

impl Status {
    /// Whether the status can no longer change.
    pub fn is_final(self) -> bool {
        matches!(self, Status::Committed | Status::Rejected | Status::Expired)
    }
}

impl std::fmt::Display for Status {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Status::Unknown => "unknown",
            Status::Pending => "pending",
            Status::Committed => "committed",
            Status::Rejected => "rejected",
            Status::Expired => "expired",
        })
    }
}

/// The status and the outcome of a transaction, as known to one node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TransactionAnswer {
    /// Id of the transaction.
    #[serde(with = "as_text")]
    pub id: TransactionId,
    /// Status of the transaction.
    pub status: Status,
    /// Whether the required number of members have signed a checkpoint that covers the transaction;
    /// present after execution.
    pub attested: Option<bool>,
    /// Error code of a rejected transaction. With the status `unknown`, the code `history-not-held`
    /// means that the transaction might be in an old block that the node lacks.
    pub code: Option<String>,
    /// The contract's message about the rejection, or the explanation of `history-not-held`.
    pub message: Option<String>,
    /// Height of the transaction's block.
    pub height: Option<u64>,
    /// Index of the transaction in its block.
    pub index: Option<u32>,
    /// Ledger time of the transaction's block.
    pub time_ms: Option<u64>,
    /// Index of the leaf that records the outcome in the ledger's Merkle log.
    pub leaf: Option<u64>,
    /// Fuel used.
    pub fuel: Option<u64>,
    /// The contract's result (CBOR).
    pub result: Option<String>,
    /// Id of the author's key.
    pub author: Option<String>,
    /// The author's member.
    pub member: Option<String>,
    /// The contract call, if the node has it available.
    pub call: Option<CallAnswer>,
}

/// A transaction's call.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CallAnswer {
    /// Name of the contract.
    pub contract: String,
    /// The contract version the author expected.
    pub contract_version: u32,
    /// Name of the method.
    pub method: String,
    /// Arguments (CBOR).
    pub args: String,
    /// Ledger time after which the call must not be executed.
    pub expires_ms: u64,
    /// The officer for whom the member's node signed.
    pub on_behalf: Option<OnBehalfAnswer>,
    /// Ids of the endorsers' keys.
    pub endorsers: Vec<String>,
}

/// An officer for whom a member's node signed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OnBehalfAnswer {
    /// Random pseudonym that only the member can resolve.
    pub pseudonym: String,
    /// The role in which the officer acted.
    pub role: String,
}

/// The outcome of one item of a batch request.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum ItemAnswer {
    /// The item was refused.
    Refused {
        /// The problem of this item.
        error: Problem,
    },
    /// The item's transaction.
    Transaction(Box<TransactionAnswer>),
}

impl ItemAnswer {
    /// Converts the outcome into a `Result` with the item's transaction.
    ///
    /// # Errors
    /// The item's problem.
    pub fn into_result(self) -> Result<TransactionAnswer, Box<Problem>> {
        match self {
            ItemAnswer::Transaction(answer) => Ok(*answer),
            ItemAnswer::Refused { error } => Err(error.into()),
        }
    }
}

/// The outcomes of the transactions in one request.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SubmitAnswer {
    /// One outcome for each transaction, in the order of the request.
    pub results: Vec<ItemAnswer>,
}

/// The result of a contract query.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct QueryAnswer {
    /// The result (CBOR), defined by the query.
    #[serde(with = "hex")]
    pub result: Vec<u8>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// The active contracts.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ContractsAnswer {
    /// The contracts, sorted by name.
    pub contracts: Vec<Contract>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A contract's active version.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Contract {
    /// Name used in calls.
    pub name: String,
    /// Version that a call must expect.
    pub version: u32,
    /// SHA-256 of the WASM module.
    #[serde(with = "as_text")]
    pub code_hash: Hash,
    /// Methods that can be called.
    pub methods: Vec<Method>,
}

/// A contract method with its endorsement policy.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Method {
    /// Name of the method.
    pub name: String,
    /// The method's endorsement policy.
    pub policy: String,
}

/// The channel's members.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MembersAnswer {
    /// The members, sorted by id.
    pub members: Vec<Member>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// An administration.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Member {
    /// Id within the channel.
    pub id: String,
    /// Official name.
    pub name: String,
    /// ISO 3166-1 alpha-2 code.
    pub country: String,
}

/// The channel's nodes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NodesAnswer {
    /// The nodes, sorted by id.
    pub nodes: Vec<Node>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A node of the channel, as seen by the responding node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Node {
    /// Id within the channel.
    pub id: u64,
    /// The member that runs the node.
    pub member: String,
    /// `voter`, `learner` or `joining`. A joining node is a learner for which a voter slot is
    /// reserved.
    pub role: String,
    /// Ledger time at which the node's member retired it, Unix time in milliseconds; `None` while
    /// the node is active.
    pub retired_ms: Option<u64>,
    /// Addresses at which peers reach the node.
    pub addresses: Vec<String>,
    /// Ed25519 key that signs its checkpoints.
    pub attestation_key: String,
    /// Whether the listed node is the responding node.
    pub this: bool,
    /// Whether the responding node has an open connection to the listed node.
    pub connected: bool,
    /// Whether the listed node is the Raft leader, as far as the responding node knows.
    pub leader: bool,
    /// Whether the listed node counts towards the Raft quorum. A newly promoted node counts only
    /// after it has caught up.
    pub votes: bool,
    /// Number of Raft entries by which the node is behind; absent if unknown.
    pub lag: Option<u64>,
    /// The reason why the node's last connection was refused.
    pub refused: Option<String>,
}

/// The current status of a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NodeStatus {
    /// Name of network and channel.
    pub network: String,
    /// Genesis hash of the channel. Every signed transaction includes it.
    #[serde(with = "as_text")]
    pub channel: Hash,
    /// Number of recoveries from a loss of quorum so far.
    pub epoch: u32,
    /// The node's id.
    pub node: u64,
    /// The member that runs the node.
    pub member: String,
    /// `voter`, `learner` or `joining`.
    pub role: String,
    /// `leader`, `follower` or `candidate`.
    pub raft_role: String,
    /// Raft term.
    pub term: u64,
    /// Id of the leader, where known.
    pub leader: Option<u64>,
    /// Raft commit index.
    pub commit: u64,
    /// Raft index of the last executed entry.
    pub applied: u64,
    /// Number of leaves in the ledger's Merkle log.
    pub log_size: u64,
    /// Root hash of the Merkle log.
    #[serde(with = "as_text")]
    pub log_root: Hash,
    /// Root of the state tree.
    #[serde(with = "as_text")]
    pub state_root: Hash,
    /// Protocol version in force.
    pub protocol_version: u32,
    /// The reason why the node has halted execution, if it has.
    pub halted: Option<String>,
    /// The newest executed block.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A node's view of forks and of nodes with proven misconduct.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Integrity {
    /// Whether this node's history differs from the leader's, or from that of half of the members.
    #[serde(default)]
    pub disputed: bool,
    /// Active nodes whose misconduct is proven.
    #[serde(default)]
    pub convicted: Vec<u64>,
    /// The change of the signer set that awaits its seal: the proof with which the current signers
    /// hand over to the next.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seal: Option<PendingSeal>,
}

/// The result of a node's readiness check.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Readiness {
    /// Whether the node is ready: it knows a leader that has committed a Raft entry in its term, is
    /// not lagging, has not halted, and has no disk or clock problem.
    pub ready: bool,
    /// Whether a leader is known.
    pub leader_known: bool,
    /// Whether the leader has committed a Raft entry in its term; until then linearizable reads
    /// wait.
    pub leader_settled: bool,
    /// Committed Raft entries not executed yet.
    pub lag: u64,
    /// The reason why the node has halted execution, if it has.
    pub halted: Option<String>,
    /// Whether the disk is full. The node then serves reads and refuses writes.
    pub disk_full: bool,
    /// Whether the node's clock is wrong, compared with the clocks of a majority of the voters.
    pub clock_off: bool,
}

/// A private record that an event is about.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EventRecord {
    /// Record type.
    #[serde(rename = "type")]
    pub record_type: String,
    /// Id of the record.
    pub id: String,
    /// The member that owns the record.
    pub member: String,
    /// The record's version number.
    pub version: u32,
}

/// An event of the ledger.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Event {
    /// Height of the block.
    pub height: u64,
    /// Index among the events of the block.
    pub index: u32,
    /// Ledger time of the block.
    pub time_ms: u64,
    /// The transaction that emitted the event.
    #[serde(with = "as_text")]
    pub transaction: TransactionId,
    /// The author's member.
    pub member: String,
    /// Name of the contract.
    pub contract: String,
    /// The kind of event, such as `aeo.suspended`.
    pub topic: String,
    /// Payload (CBOR), defined by contract and topic.
    #[serde(with = "hex")]
    pub payload: Vec<u8>,
    /// The private record that the event is about, if it is about one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<EventRecord>,
    /// The decoded payload of an authorization's change (`aeo.certified`, `aeo.suspended`, ...).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transition: Option<Transition>,
    /// The decoded payload of `aeo.proposed` and `aeo.declined`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pending: Option<PendingAction>,
    /// The decoded payload of `aeo.alias-declared` and `aeo.alias-retired`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alias: Option<Alias>,
    /// The decoded payload of `aeo.mra-proposed`, `aeo.mra-accepted` and `aeo.mra-left`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mra: Option<Mra>,
}
