//! Rust client of a Precinto node.
//!
//! # Mental model
//! A [`Client`] calls the HTTP API of one node with the token of an account at that node. Its
//! methods return typed responses ([`types`]) or a [`ClientError`]. [`Signer`] builds signed
//! transactions for authors who hold their own key; for officers, the node signs (`aeo_*`).
//! [`Client::events`] follows the ledger and resumes automatically. New routes that only the CLI
//! needs go through the hidden `Client::call` and add no public name.
//!
//! # Invariants
//! * A timeout never means "failed": the transaction may have been ordered. Submitting the same
//!   bytes again is safe, because the id is the same; see [`ClientError::retryable`].
//! * Commands that the node signs are repeated up to five times after `overloaded`. `submit` and
//!   its variants return that error immediately, so that the caller can slow down: see
//!   [`ClientError::retry`].
//! * Commands that the node signs carry an `Idempotency-Key`. After a lost response, the client
//!   repeats the command up to five times if the node confirms that it remembers the key. Otherwise
//!   the error is [`Retry::AskFirst`].
//! * The client ignores unknown fields in the responses of newer nodes; [`with_json`] also returns
//!   those fields.
//! * A node that is cut off from its quorum keeps responding. [`on_cut_off`] reports such
//!   responses, and [`Client::with_max_age`] refuses them.
//!
//! # What this crate must never depend on
//! Any crate of the node, because other applications build on this crate.
#![forbid(unsafe_code)]

mod aeo;
mod aeo_versions;
mod agreements;
mod analytics;
mod client;
mod condition;
mod copy;
mod documents;
mod error;
mod events;
mod files;
mod governance;
mod json;
mod library;
mod plans;
mod proof;
mod proxy;
mod records;
mod register;
mod rights;
mod route;
mod search;
mod signer;
mod sse;
mod tables;
mod tags;
mod tlog;
mod tls;
mod training;
pub mod types;
mod users;
mod webhooks;
mod writing;

pub use client::{Client, Consistency};
pub use condition::{CutOff, NodeProblem, on_cut_off};
#[doc(hidden)]
pub use condition::{on_incomplete, on_may_lack, on_unconfirmed_nodes};
pub use error::{ClientError, Problem, Retry};
pub use events::{EventFilter, EventStream};
pub use files::CHUNK_BYTES;
pub use json::with_json;
pub use proof::{ProofOf, ProofOptions};
#[doc(hidden)]
pub use route::Request;
pub use signer::{NewCall, Signer};
pub use users::AuditKind;
