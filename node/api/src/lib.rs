//! HTTP interface of a node: REST, server-sent events, OpenAPI, accounts.
//!
//! # Mental model
//! [`router`] turns a [`NodePort`] (what a node can do, implemented by the server over consensus,
//! execution and storage) into an axum router; [`serve`] runs it on a socket. A request passes, in
//! this order: connection limit and header timeout ([`serve`]), metrics (`middleware`), the bearer token or
//! session cookie of an account (`auth`, `cookie`, `accounts`, `sso`), load shedding for bulk writes
//! (`shedding`), concurrency limit and deadline (`middleware`), the key of a repeated write (`idempotency`), strict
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

mod access;
mod clock;
pub mod codes;
mod error;
mod event_source;
mod feed;
mod http;
mod idempotency;
mod json_file;
mod keyed_lock;
mod model;
mod ports;
pub mod problems;
mod routes;
mod state;
mod training;
pub mod trust;
mod watching;
mod webhooks;

/// What [`router`] makes and [`serve`] serves.
pub use axum::Router;

pub use access::{
    accounts::{
        Account, AccountError, Accounts, ApiToken, OpenError, SessionLimits, restore::*,
        token_digest,
    },
    audit,
    sso::{Sso, SsoError, SsoSettings},
};
pub use http::{
    channels::{Channels, FurtherChannels, Siblings},
    limits,
    metrics::{HttpMetrics, MetricsError},
    outbound::{Outbound, OutboundError},
    pages::{Pages, with_pages},
    serve::{serve, serve_with},
    shedding::pause_before_idle,
    tls::{Tls, TlsError, TlsFiles},
};
pub use keyed_lock::{KeyGuard, KeyedLock};
pub use ports::{
    analytics::{
        AnalyticsPort, EvaluationQuery, ModelHealth, ModelStanding, ModelWarning, MoneyAtStake,
        ResultsPage, ResultsQuery, ScoreDetails, ScoreReason, ScoreRequest, Scored, Scores,
        ThreatAnswer, TrainingResult,
    },
    exchange::{
        Deliveries, ExchangeStatus, Holder, LostRecord, LostRecords, OutstandingErasures, Partner,
        ReadBy, Recovery, ReplacedErasure, Told, UnerasedRecord,
    },
    feed::{ChangesQuestion, RecordChanges, ShownRecord},
    governance::{
        AppliedStatement, GovernancePort, GovernanceState, PendingSeal, ProposalPage, ProposalQuery,
    },
    library::LibraryPort,
    loading::LoadProgress,
    port::{
        Backlog, BlockDetail, BlockItem, BlockSummary, BoxFuture, CheckpointView, Consistency,
        Cursor, CutOff, EventView, EvidenceView, Health, NodeError, NodePort, NodeStatus, NodeView,
        OfficerCall, ParseCursorError, PortFuture, ProofOf, QueryAnswer, QueryCall, RaftRole,
        TransactionView, Wait,
    },
    proof::{ProofPort, StateValue},
    reader::Reader,
    records::{
        ChangedSince, Checked, Coverage, CoveredRecords, FileState, Filed, KeptRecord, LabelTable,
        Mentioning, Mentions, Opened, Pending, PendingPage, Proposed, RecordQuestion, RecordsFound,
        RecordsPort, Sharing, TableObstacle, TableReceivers, Unfiled,
    },
    search::{
        CategoryCount, ChapterCount, ControlSummary, DelayCount, Held, HitRateRow, NameMatches,
        OriginCount, SearchPort, SummaryRow, TransactionFilter, TransactionOutline,
        TransactionPage,
    },
    submission::{Comparison, RecordVerdict, Submission},
    tlog::{Tile, TileKind, TlogPort},
};
pub use routes::{
    imports::ImportJob, no_fault_tolerance, openapi, read_time, router, uploads::Upload,
};
pub use state::ApiConfig;
pub use training::JOB_VARIABLE;
pub use webhooks::{Webhooks, WebhooksError};
