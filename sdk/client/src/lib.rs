//! Rust client of a Precinto node.
//!
//! # Mental model
//! A [`Client`] speaks to one node's HTTP interface with the token of an account at it: typed
//! methods in, typed answers ([`types`]) or a [`ClientError`] out. [`Signer`] builds signed
//! transactions for authors who hold their own key; officers let their node sign (`aeo_*`).
//! [`Client::events`] follows the ledger and resumes by itself.
//!
//! # Invariants
//! * A time-out never means "failed": the transaction may have been ordered. Submitting the same
//!   bytes again is safe (the id is the same); see [`ClientError::retryable`].
//! * Commands that the node signs are repeated up to five times after `overloaded`. `submit` and its
//!   variants return that error immediately, so that the caller can slow down: see [`ClientError::retry`].
//! * These commands carry an `Idempotency-Key`. After a lost response, the client repeats one up to five times if the node
//!   confirms that it remembers the key. Otherwise the error is [`Retry::AskFirst`].
//! * Answers of newer nodes with fields this client does not know are read all the same;
//!   [`with_json`] also returns those fields.
//! * A node that is cut off from its quorum keeps answering. [`on_cut_off`] reports such answers, and
//!   [`Client::with_max_age`] refuses them.
//!
//! # What this crate must never depend on
//! A crate of a node. It is what others build on.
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
pub use error::{ClientError, Problem, Retry};
pub use events::{EventFilter, EventStream};
pub use files::CHUNK_BYTES;
pub use json::with_json;
pub use proof::{ProofOf, ProofOptions};
#[doc(hidden)]
pub use route::Request;
pub use signer::{NewCall, Signer};
pub use users::AuditKind;
