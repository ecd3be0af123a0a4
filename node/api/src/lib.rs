//! HTTP interface of a node: REST, server-sent events, OpenAPI, accounts.
//!
//! # Mental model
//! [`router`] turns a [`NodePort`] (what a node can do, implemented by the server over consensus,
//! execution and storage) into an axum router; [`serve`] runs it on a socket. A request passes, in
//! this order: connection limit and header timeout ([`serve`]), metrics (`middleware`), the bearer token or
//! session cookie of an account (`auth`, `cookie`, `accounts`, `sso`), load shedding for bulk writes
//! (`shedding`), concurrency limit and deadline (`middleware`), strict
//! extractors (`extract`), one handler in `routes/`, the port; an answer with records leaves a line
//! in the audit trail first (`reading`, [`audit`]). Whatever fails on the way becomes an
//! `ApiError` and leaves as a problem document (RFC 9457) whose code stands in [`codes`].
//!
//! # Invariants
//! * Default deny: only `/livez`, `/readyz`, the explorer's static files and logging in work without a token; writes on behalf of
//!   an officer need the role `officer`.
//! * No record is answered that was not recorded in the audit trail.
//! * Nothing a client sends can make a handler panic or grow memory without a limit of [`limits`].
//! * An answer about the ledger's state carries the height and the ledger time it is true at.
//! * A time-out while waiting is never reported as a failure: the status stays `pending`.
//! * `schemas/openapi.json` is what the code serves; a test compares them.
//!
//! # What this crate must never depend on
//! Any crate of ours that stores data, reaches peers or executes contracts: storage, execution and consensus
//! are reached through [`NodePort`] alone.
#![forbid(unsafe_code)]
#![allow(unused_qualifications, reason = "utoipa's macros qualify the types they are given")]

mod accounts;
mod analytics;
pub mod audit;
mod auth;
mod channels;
mod clock;
pub mod codes;
mod cookie;
mod error;
mod extract;
mod feed;
mod governance;
mod json_file;
mod library;
pub mod limits;
mod loading;
mod metrics;
mod middleware;
mod model;
mod outbound;
mod pages;
mod port;
mod proof;
mod reader;
mod reading;
mod records;
mod request_id;
mod restore_scope;
mod routes;
mod search;
mod serve;
mod shedding;
mod sso;
mod state;
mod submission;
mod tlog;
mod tls;
mod training;
pub mod trust;
mod unread;
mod watching;
mod webhooks;

/// What [`router`] makes and [`serve`] serves.
pub use axum::Router;

pub use accounts::restore::*;
pub use accounts::{
    Account, AccountError, Accounts, ApiToken, OpenError, SessionLimits, token_digest,
};
pub use analytics::{
    AnalyticsPort, ModelHealth, ModelWarning, MoneyAtStake, ResultsPage, ResultsQuery,
    ScoreDetails, ScoreReason, ScoreRequest, Scored, Scores, ThreatAnswer, TrainingResult,
};
pub use channels::{Channels, FurtherChannels, Siblings};
pub use governance::{
    AppliedStatement, GovernancePort, GovernanceState, PendingSeal, ProposalPage, ProposalQuery,
};
pub use library::LibraryPort;
pub use loading::LoadProgress;
pub use metrics::{HttpMetrics, MetricsError};
pub use outbound::{Outbound, OutboundError};
pub use pages::{Pages, with_pages};
pub use port::{
    Backlog, BlockDetail, BlockItem, BlockSummary, BoxFuture, CheckpointView, Consistency, Cursor,
    EventView, EvidenceView, Health, NodeError, NodePort, NodeStatus, NodeView, OfficerCall,
    ParseCursorError, PortFuture, ProofOf, QueryAnswer, QueryCall, RaftRole, TransactionView, Wait,
};
pub use proof::{ProofPort, StateValue};
pub use reader::Reader;
pub use records::{
    ChangedSince, Checked, Coverage, CoveredRecords, Deliveries, ExchangeStatus, FileState, Filed,
    Holder, KeptRecord, LabelTable, LostRecord, LostRecords, Opened, OutstandingErasures, Partner,
    Pending, PendingPage, Proposed, ReadBy, RecordQuestion, RecordsFound, RecordsPort, Recovery,
    Sharing, TableObstacle, TableReceivers, Told, UnerasedRecord, Unfiled,
};
pub use routes::imports::ImportJob;
pub use routes::{no_fault_tolerance, openapi, read_time, router, uploads::Upload};
pub use search::{
    CategoryCount, ChapterCount, ControlSummary, DelayCount, Held, HitRateRow, NameMatches,
    OriginCount, SearchPort, SummaryRow, TransactionFilter, TransactionOutline, TransactionPage,
};
pub use serve::{serve, serve_with};
pub use shedding::pause_before_idle;
pub use sso::{Sso, SsoError, SsoSettings};
pub use state::ApiConfig;
pub use submission::{Comparison, RecordVerdict, Submission};
pub use tlog::{Tile, TileKind, TlogPort};
pub use tls::{Tls, TlsError, TlsFiles};
pub use training::JOB_VARIABLE;
pub use webhooks::{Webhooks, WebhooksError};
