//! What a node does between its replica, its log, its ledger and its clients: the steps, without
//! the threads that take them.
//!
//! # Mental model
//! Consensus decides an order and execution gives it a meaning; what can still go wrong lies in
//! between: what is written before what is told, what a restart finds, what becomes of a
//! transaction whose leader died. That is here, as steps that somebody else calls: the node's
//! owner threads in `precinto-server`, and the simulator's event queue. Both
//! run the same code.
//!
//! ```text
//!  Output.writes    --> log::Gathered::write (one fsync)      --> Input::Persisted
//!  Output.committed --> apply::prepare --> apply::Applier     --> Input::Applied, Changed, Members
//!  a client's request -> intake::Intake, pending::Pending      --> Input::Submit, or to the leader
//!  a new height     --> attest::Attestation (saved, then told) --> gossip
//!  a lie of a node  --> evidence                              --> a file, a report to governance
//!  who signed what  --> provable::Provable                    --> proof bundles (prove)
//!  what is on disk  --> open::open                            --> an executor that goes on from there
//!  a ledger's blocks --> replay::Replay                       --> the ledger that they give
//!                    --> audit::Audit                         --> and whether members signed the same
//!                    --> backfill::Backfill                   --> the history before a snapshot
//! ```
//!
//! # Invariants
//! * Nothing is reported that has not happened: a step returns what is to be told after it is done.
//! * Time comes in from the caller.
//!
//! # What this crate must never depend on
//! Threads, sockets, tokio, clocks, randomness, hash maps; `precinto-network`, `precinto-api`.
#![deny(clippy::float_arithmetic)]
#![forbid(unsafe_code)]

mod ahead;
pub mod apply;
pub mod attest;
pub mod audit;
pub mod backfill;
pub mod boundary;
mod budget;
mod compare;
mod event;
pub mod evidence;
mod found;
pub mod intake;
pub mod introduction;
mod ledger_cell;
pub mod log;
mod log_path;
mod mutated;
pub mod open;
pub mod pending;
mod ports;
pub mod provable;
pub mod prove;
pub mod recovery;
pub mod replay;
pub mod retained;
pub mod root_seal;
mod whole;

pub use event::EventRecord;
pub use found::{Found, Look, find};
pub use ledger_cell::LedgerCell;
pub use log_path::{LookUp, log_path};
pub use ports::{LogPort, StatePort};
pub use whole::{Whole, whole_blocks};
