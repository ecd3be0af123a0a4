//! The node's logic between the Raft replica, the Raft log, the ledger and clients, written as
//! steps without threads.
//!
//! # Mental model
//! `precinto-consensus` orders blocks, and `precinto-execution` computes their effects. This crate
//! connects the two to storage and to clients. It decides what must be persisted before a result is
//! reported, how a node resumes after a restart, and what happens to a transaction when the leader
//! fails. Each *step* is a plain function call. The threads of `precinto-server` and the
//! simulator's event queue call the same steps.
//!
//! ```text
//!  Output.writes      --> log::GroupCommit::write (1 fsync) --> Input::Persisted
//!  Output.committed   --> apply::prepare --> apply::Applier --> Input::Applied, MembershipChanged,
//!                                                               RegisteredNodes
//!  a client's request --> intake::Intake, pending::Pending  --> Input::Submit, or forwarded to
//!                                                               the leader
//!  a new height       --> attest::Attestation               --> saved, then sent by gossip
//!  misconduct         --> evidence                          --> a file, a report to governance
//!  signed checkpoints --> provable::Provable                --> proof bundles (prove)
//!  a stored ledger    --> open::open                        --> an executor that resumes from it
//!  a ledger's blocks  --> replay::Replay                    --> a rebuilt ledger
//!                     --> audit::Audit                      --> a comparison with the signed
//!                                                               checkpoints
//!                     --> backfill::Backfill                --> the history before a snapshot
//! ```
//!
//! # Invariants
//! * A step returns a result to report only after the reported work is done.
//! * The caller supplies the time.
//!
//! # What this crate must never depend on
//! Threads, sockets, tokio, clocks, randomness, hash maps; `precinto-network`, `precinto-api`.
#![deny(clippy::float_arithmetic)]
#![forbid(unsafe_code)]

pub mod apply;
pub mod attest;
pub mod audit;
pub mod backfill;
mod block_range;
pub mod boundary;
mod buffered;
mod compare;
pub mod cuts;
mod event;
pub mod evidence;
pub mod intake;
pub mod introduction;
mod ledger_cell;
pub mod log;
mod log_path;
mod lookup;
mod mutated;
pub mod open;
pub mod pending;
mod ports;
pub mod provable;
pub mod prove;
mod rate_limit;
pub mod recovery;
pub mod replay;
pub mod retained;
pub mod root_seal;

pub use block_range::{BlockRead, read_block_range};
pub use event::EventRecord;
pub use ledger_cell::LedgerCell;
pub use log_path::{SubtreeLookup, log_path};
pub use lookup::{LocalStatus, StatusLookup, look_up_statuses};
pub use ports::{LogPort, StatePort};
