//! Deterministic simulation of whole nodes, with one virtual clock, one event queue and one seeded
//! random generator.
//!
//! # Mental model
//! A seed determines a [simulation run](run), which the output calls a *world*: the number of
//! nodes, clients and keys, the latency of disks and links, and the faults. The nodes run the real
//! code: consensus, execution with the built contracts, storage on simulated disks, and the steps
//! of `precinto-core`. Events, processed in the order of virtual time, replace a node's threads. A
//! run starts with a fault phase (*trouble*). Then all faults are removed, and the network must
//! converge. The checkers of `precinto-checkers` validate every step and the final state.
//!
//! ```text
//!  seed --> parameters --> event queue --> machine: process --> outputs --> event queue
//!                            ^                 |
//!   faults, clients, operators                 +--> checkers; trace: the hash
//! ```
//!
//! # Invariants
//! * The same seed gives the same trace: a run uses no real clock, no threads, and no order that
//!   depends on addresses.
//! * Faults stay within what the nodes are guaranteed to tolerate: a minority of the clocks and of
//!   the disks at a time.
//!
//! # What this crate must never depend on
//! `precinto-server`, `precinto-network`, tokio.
#![forbid(unsafe_code)]

mod admins;
mod auditor;
mod channel;
mod checkers;
mod clients;
mod contacts;
mod disaster;
mod environment;
mod event;
mod faults;
mod guard;
mod history;
mod machine;
mod network;
mod node;
mod operator;
mod parameters;
mod random;
mod runner;
mod simulation;
mod trace;

pub use parameters::{FaultKind, Parameters, Scenario};
pub use runner::{add_counts, run_seeds};
pub use simulation::{Report, run};
