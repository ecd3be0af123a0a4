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
    exchange::{Duplicates, Expected, Quota, each_expected},
    offline::OfflineLedger,
};
