//! The HTTP API of a node: REST, server-sent events, OpenAPI and accounts.
//!
//! # Mental model
//! [`router`] builds an axum router over the [ports](precinto_ports), which the server implements,
//! and the [member's decisions](precinto_member). [`serve`] runs the router on a socket. A request
//! passes, in this order: the connection limit and header timeout, metrics, authentication, load
//! shedding (bulk writes only), the concurrency limit and deadline, the idempotency key, strict
//! extractors, a handler, and a port. Every failure becomes an `ApiError`, and is returned as a
//! problem document (RFC 9457) with a code from [`precinto_ports::codes`].
//!
//! # Modules
//! * `http` is the transport and the middleware. `access` authenticates requests, and adds reads to
//!   the audit trail.
//! * `routes` has the handlers, and no other module imports it. To follow a record, start at
//!   `routes::records`. `answers` and `proofs` build what several routes return.
//! * `idempotency` handles repeated writes. `training` runs training jobs as child processes.
//! * `feed` reports the present state of each item that changed, and `event_source` reads events in
//!   order. `webhooks` posts the feed and the events to subscribers.
//!
//! # Invariants
//! * Default deny: only `/livez`, `/readyz`, static pages and login need no token, unless the node
//!   operator opens `/metrics` or `/tlog/`. A write on behalf of a person requires the matching
//!   role, such as `officer`.
//! * A response contains records only after the read was added to the audit trail.
//! * No client input can make a handler panic, or use memory beyond the [`limits`].
//! * A response about the ledger's state includes the height and the ledger time at which it is
//!   true.
//! * A timeout while waiting for a transaction is never reported as a failure: the status stays
//!   `pending`.
//! * A test checks that `schemas/openapi.json` equals the document that the code serves.
//!
//! This crate must never depend on a workspace crate that stores data, connects to peers or
//! executes contracts. It reaches storage, execution and consensus only through the ports.
#![forbid(unsafe_code)]
#![allow(unused_qualifications, reason = "utoipa's macros qualify the types they are given")]

mod access;
mod answers;
mod error;
mod event_source;
mod feed;
mod http;
mod idempotency;
mod model;
mod proofs;
mod routes;
mod state;
mod training;
pub mod trust;
mod webhooks;

/// The router type that [`router`] builds and [`serve`] serves.
pub use axum::Router;

pub use access::sso::{Sso, SsoError, SsoSettings};
pub use answers::withholdings::answer as withholding_answer;
pub use http::{
    channels::{ChannelRegistry, ChannelStates, Channels},
    limits,
    metrics::{HttpMetrics, MetricsError},
    outbound::{Outbound, OutboundError},
    pages::{Pages, with_pages},
    serve::{serve, serve_with},
    shedding::pause_before_idle,
    tls::{Tls, TlsError, TlsFiles},
};
pub use routes::{fault_tolerance_warning, imports::ImportJob, openapi, read_time, router};
pub use state::ApiConfig;
pub use training::JOB_VARIABLE;
pub use webhooks::Webhooks;
