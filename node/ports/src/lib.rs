//! The ports: the traits through which the API and the member's decisions use a node, and the types
//! that cross them.
//!
//! # Mental model
//! The server implements each port, such as [`NodePort`] or [`RecordsPort`], for one channel. A
//! method that fails returns a [`NodeError`] with one of the [`codes`]. [`problems`] lists the
//! conditions that a node reports about itself.
//!
//! This crate must never depend on an HTTP library, or on a workspace crate that stores data,
//! connects to peers or executes contracts.
#![forbid(unsafe_code)]
#![allow(unused_qualifications, reason = "utoipa's macros qualify the types they are given")]

mod analytics;
pub mod codes;
mod exchange;
mod feed;
mod governance;
pub mod keyed;
mod keyed_lock;
mod library;
pub mod limits;
mod loading;
mod port;
pub mod problems;
mod proof;
mod read_context;
mod records;
mod retention;
mod search;
mod submission;
mod tlog;

pub use analytics::{
    AnalyticsPort, DeclarationScore, EvaluationQuery, ModelHealth, ModelStanding, ModelWarning,
    MoneyAtStake, ResultsPage, ResultsQuery, ScoreDetails, ScoreReason, ScoreRequest, Scores,
    ThreatAnswer, TrainingResult,
};
pub use exchange::{
    AccessReport, Deliveries, ExchangeStatus, Holder, Holders, LostRecord, LostRecords,
    OutstandingErasures, Partner, Recovery, ReplacedErasure, ReportedReads, UnerasedRecord, Upload,
};
pub use feed::{AwaitedQuery, ChangesQuery, RecordChanges, ShownRecord};
pub use governance::{
    AppliedStatement, ContractUpgrades, GovernancePort, GovernanceState, PendingSeal, ProposalPage,
    ProposalQuery,
};
pub use keyed_lock::{KeyGuard, KeyedLock};
pub use library::LibraryPort;
pub use loading::LoadProgress;
pub use port::{
    Backlog, BlockDetail, BlockItem, BlockSummary, BoxFuture, CheckpointView, Consistency, Cursor,
    Cut, CutOff, Epochs, EventView, EvidenceView, Health, NodeError, NodePort, NodeStatus,
    NodeView, OfficerCall, ParseCursorError, PortFuture, ProofOf, QueryAnswer, QueryCall, RaftRole,
    TransactionView, Wait,
};
pub use proof::{ProofPort, StateValue};
pub use read_context::ReadContext;
pub use records::{
    AcceptedChange, ChangedSince, CheckResult, Coverage, CoveredRecords, EarlierCopy, FileState,
    FilingError, MentioningDocument, Mentions, PendingChange, PendingPage, ProposalRef,
    RecordOpening, RecordPage, RecordSearch, RecordsPort, Sharing, StoredRecord, TableObstacle,
    TableReceivers,
};
pub use retention::{ExpiryProgress, RecordAges, RetentionChange, RetentionState};
pub use search::{
    CategoryCount, ChapterCount, ControlSummary, DelayCount, HitRateRow, IndexGuard, LeftOut,
    NameMatches, OriginCount, SearchPort, SeizedQuantity, SummaryRow, SummaryScope,
    TransactionFilter, TransactionOutline, TransactionPage,
};
pub use submission::{Comparison, RecordVerdict, Submission};
pub use tlog::{Tile, TileKind, TlogPort};
