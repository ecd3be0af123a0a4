//! A sans-I/O Raft replica, built on raft-rs, that orders transactions into blocks.
//!
//! # Mental model
//! A [`Replica`] is a state machine that never waits, writes or sends. Its *owner* does all I/O:
//! the node's `raft` thread, or the simulator. The owner passes any number of [`Input`]s (a tick, a
//! message, a transaction, a completed write) to [`feed`](Replica::feed), and then calls
//! [`take_output`](Replica::take_output). The [`Output`] holds messages to send now, [`WriteTask`]s
//! for the log writer, committed entries for the apply thread, and the results of reads.
//!
//! ```text
//!            Submit, Message, Tick, Read            Output.messages  -> network
//!  owner --------------------------------> Replica  Output.writes    -> log writer -> Persisted
//!            Persisted, Applied, Snapshot*          Output.committed -> apply      -> Applied
//! ```
//!
//! A Raft entry holds one block ([`precinto_protocol::block`]), one membership change
//! ([`precinto_protocol::membership`]), or nothing (a new leader appends an empty entry). While few
//! blocks are in flight, the leader batches queued transactions into a block and signs it. Every
//! replica, voter or learner, verifies a block before appending it: canonical form, position, link
//! to the previous block, time, and the signature of a registered node.
//!
//! # Invariants
//! * A message that promises persistence is sent only after [`Input::Persisted`]. The leader's
//!   append messages are sent earlier, so that the followers write in parallel with the leader.
//! * Writes are numbered, and the owner must report them in order. The replica panics on a wrong
//!   number, which is a bug in the owner, and when the log cannot be read. Input from peers never
//!   causes a panic.
//! * Every log entry above the applied index has a position in the chain of blocks. The chain is
//!   tracked alongside the Raft log and truncated with it.
//! * The same inputs give the same outputs. The owner supplies the time, the seed and the keys, and
//!   the random election timeout of raft-rs is overwritten after every step.
//!
//! # What this crate must never depend on
//! Storage, network, tokio, threads, clocks, randomness, files, and any workspace crate except
//! `precinto-protocol`. Transactions are opaque to this crate.
#![deny(clippy::float_arithmetic)]
#![forbid(unsafe_code)]

mod batch;
mod chain;
mod config;
mod deliver;
mod fitness;
mod inbound;
mod io;
mod leader;
mod links;
mod log;
mod membership;
mod mutated;
mod reads;
mod ready;
mod replica;
pub mod settings;
mod snapshot;
mod status;
mod tail;
mod timing;
mod wire;

pub use chain::{Applied, BlockRefusal};
pub use config::{Config, Margin, StartError};
pub use fitness::Fitness;
pub use io::{
    Alarm, Committed, Input, Leadership, Output, ReadOutcome, ReturnReason, Returned,
    SnapshotOffer, SnapshotSource, Traffic,
};
pub use log::{HardState, LogEntry, LogError, LogStore, SnapshotMark, WriteTask};
pub use replica::Replica;
pub use status::{PeerStatus, RaftRole, Status};
pub use timing::{Timing, TimingError};
pub use wire::MessageRefusal;
