//! A node's persistent storage: the Raft log and the ledger.
//!
//! # Mental model
//! A channel has two RocksDB instances in one [directory](ChannelDirectory). The [Raft
//! log](RaftLog) holds entries and votes, and is synced before the node acknowledges them to its
//! peers. The [ledger](Ledger) holds the results of execution, as one atomic batch per block. These
//! batches are not synced, because blocks lost in a power failure are replayed from the Raft log.
//! Readers use a [view](LedgerView) of one height. A [snapshot](snapshot) transfers the state to a
//! node that is too far behind. The ledger built from the snapshot replaces the old ledger
//! atomically, and the earlier blocks are then added from [segments](Segment).
//!
//! Keys, blocks, leaves and outcomes are opaque byte strings to storage. Only [`verify`], which
//! checks a stopped node's disk, decodes them. Views of an open ledger serve the head, the
//! registry's keys and the newest blocks from bounded caches. Both stores use one small engine
//! interface (ordered tables with atomic batches), which has two implementations: RocksDB, and a
//! [simulated disk](memory::MemoryDisk) that can lose power.
//!
//! # Invariants
//! * The Raft log has no gaps. Committed and compacted entries are never overwritten. Term, vote
//!   and commit index never move backwards.
//! * Blocks are committed in order, and the ledger's Merkle log and the record logs (the histories
//!   of single state keys) are append-only. A caller that violates this rule or the previous one
//!   has an unrecoverable bug, so assertions enforce both.
//! * After a node has signed a checkpoint, it never stores a checkpoint of its own that covers
//!   fewer leaves, or that conflicts with the signed checkpoint.
//! * The caller compacts the Raft log only as far as the ledger is synced ([`Ledger::last_synced`],
//!   [`RaftLog::compact_to`]).
//! * After a failed write, no write succeeds until a restart. Corrupt data is reported as an error,
//!   and never returned.
//! * A directory of another node, network or installation is refused.
//!
//! # What this crate must never depend on
//! Any workspace crate except `precinto-protocol` and `precinto-durability`; async, clocks and
//! randomness. The caller supplies the random storage id.

pub mod archive;
mod channel;
mod engine;
mod error;
mod files;
mod identity;
mod keys;
mod ledger;
pub mod memory;
mod mutated;
mod pages;
mod raft_log;
mod rebuild;
mod reindex;
mod segment;
pub mod snapshot;
pub mod verify;
mod volume;

pub use channel::{ChannelDirectory, LedgerInstall, StagedLedger};
pub use engine::{DatabaseMetrics, value::FORMAT_VERSION};
pub use error::StorageError;
pub use identity::{StorageId, StorageIdentity};
pub use ledger::{
    Applied, BlockBatch, BlockSummary, Head, Ledger, LedgerView, LogNode, MAX_READ_ITEMS, Position,
    RecordLogAppend, RecordLogHead, RecordLogs, StateEntries, StateEntry, StoredCheckpoint,
    StoredEvent, StoredEvidence, StoredOutcome,
};
pub use raft_log::{HardState, LogBatch, LogEntry, RaftLog, SnapshotMark};
pub use rebuild::Rebuild;
pub use segment::Segment;

#[cfg(test)]
mod tests;
