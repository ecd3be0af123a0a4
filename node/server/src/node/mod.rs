//! A running node: its channels, their threads, and the queues between them.
//!
//! ```text
//!  peers, clients --> raft thread --> log writer  (fsync) --> raft thread
//!                         |
//!                         +---------> verify --> apply  (one batch per block) --> raft thread
//!                                                  |
//!                                                  +--> heights: waiters, events, attestation
//! ```
//! The replica, the Raft log and the execution each belong to one thread, their [`owner`]. Tokio
//! tasks serve peers and, on separate threads, [`clients`]. Locks protect the state that these
//! tasks share, such as the vault and the indexes in memory. Every queue is bounded, by its
//! own capacity or by the Raft replica's limits on entries in flight. The HTTP API passes
//! transactions to `port`, and `ledger` orders and executes them. For private records, the API
//! calls `services`.

mod clients;
mod health;
mod host;
mod ledger;
#[doc(hidden)]
pub mod messages;
mod owner;
mod port;
mod requests;
mod run;
mod services;
mod start;

pub use host::{ChannelFiles, run};
pub use ledger::{boot, endorse, tlog::WitnessAddress, verify};
pub use owner::{STACK_BYTES, join_all};
pub use services::{
    exchange::{COPIED_WITHIN_MS, Duplicates, ExpectedRecord, Quota, each_expected_record},
    offline::OfflineLedger,
};
