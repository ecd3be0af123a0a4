//! One node: its channels, the threads of each, what they own, and how they are wired.
//!
//! ```text
//!  peers, clients --> raft thread --> log writer  (fsync) --> raft thread
//!                         |
//!                         +---------> verify --> apply  (one batch per block) --> raft thread
//!                                                  |
//!                                                  +--> heights: waiters, events, attestation
//! ```
//! Owner threads ([`owner`]) hold all mutable state; tokio tasks serve peers and, on threads of their
//! own ([`clients`]), clients; they only read. Every queue between them is bounded, by its own length or by the replica's windows.

mod analytics;
mod apply;
mod attest;
pub mod boot;
mod clients;
mod clock;
mod controls;
mod cursor;
mod disk;
pub mod endorse;
mod exchange;
mod follower;
mod governance;
mod halt;
mod history;
mod host;
mod housekeeping;
mod introducer;
mod ledger_state;
mod library;
mod loading;
mod log_writer;
#[doc(hidden)]
pub mod messages;
mod metrics;
mod modules;
mod offline;
mod outlet;
mod own_calls;
mod owner;
mod port;
mod projection;
mod proposals;
mod raft;
mod records;
mod reporter;
mod requests;
mod roster;
mod run;
mod seal_watch;
mod sealer;
mod search;
mod signer;
mod snapshots;
mod start;
mod steward;
mod submit;
mod tlog;
pub mod verify;
mod waiters;

pub use exchange::{Duplicates, Expected, Quota, each_expected};
pub use host::{ChannelFiles, run};
pub use offline::OfflineLedger;
pub use owner::{STACK_BYTES, join_all};
pub use tlog::WitnessAddress;
