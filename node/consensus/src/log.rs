//! The replica's interface to the Raft log: reads from disk, and the writes that the replica
//! requests.

use precinto_protocol::identity::NodeId;

/// One entry of the Raft log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LogEntry {
    /// Raft index, from 1.
    pub index: u64,
    /// The term of the leader that created the entry.
    pub term: u64,
    /// An encoded block, an encoded membership change, or nothing. A new leader appends an empty
    /// entry to commit its predecessors' entries.
    pub payload: Vec<u8>,
}

/// The Raft state that a replica must persist in addition to its log.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct HardState {
    /// Latest term seen.
    pub term: u64,
    /// The node that this replica voted for in that term, or 0 if it has not voted.
    pub vote: NodeId,
    /// The highest index known to be committed at the time of the write. It is a hint and may lag.
    pub commit: u64,
}

/// The last Raft entry that a snapshot or a compaction covers. The ledger contains everything up to
/// this entry, so the log may start just after it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct SnapshotMark {
    /// Raft index.
    pub index: u64,
    /// Term of the entry at that index.
    pub term: u64,
}

/// An error from reading the log. The node cannot continue without its log, so the replica panics.
pub type LogError = Box<dyn std::error::Error + Send + Sync>;

/// Read side of the Raft log on disk.
///
/// The replica holds new entries in memory until [`crate::Input::Persisted`], and tracks the
/// compactions that it requested. It therefore reads only entries that are durable and not
/// compacted, and another thread may write to the store concurrently.
pub trait LogStore {
    /// Returns the last hard state written, or all zeros for a new log.
    ///
    /// # Errors
    /// The store cannot be read.
    fn hard_state(&self) -> Result<HardState, LogError>;

    /// Returns the index of the first retained entry, or 1 for a new log.
    ///
    /// # Errors
    /// The store cannot be read.
    fn first_index(&self) -> Result<u64, LogError>;

    /// Returns the index of the last entry, or `first_index() - 1` if there is none.
    ///
    /// # Errors
    /// The store cannot be read.
    fn last_index(&self) -> Result<u64, LogError>;

    /// Returns the term of the entry at `index`, which ranges from `first_index() - 1` to
    /// `last_index()`. The store retains the term of the last compacted entry. Index 0 has term 0.
    ///
    /// # Errors
    /// The store cannot be read, or does not hold the index.
    fn term(&self, index: u64) -> Result<u64, LogError>;

    /// Returns consecutive entries in the range `low..high`: at least one, and then as many as keep
    /// the total payload size within `max_bytes`.
    ///
    /// # Errors
    /// The store cannot be read, or does not hold an index.
    fn entries(&self, low: u64, high: u64, max_bytes: u64) -> Result<Vec<LogEntry>, LogError>;
}

/// One atomic, synced write to the Raft log. The replica's caller confirms it with
/// [`crate::Input::Persisted`].
///
/// A writer may merge consecutive tasks into one write and report only the last number.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WriteTask {
    /// An increasing task number. Report it once all the fields below are on disk.
    pub number: u64,
    /// If set, replace the ledger with the staged snapshot of this index, and restart the log after
    /// it. Every earlier task has already been persisted. Committed entries that were delivered but
    /// not yet executed are obsolete, and no more are delivered until this task is persisted.
    pub snapshot: Option<SnapshotMark>,
    /// Drop all entries from this index on, before the new ones are appended.
    pub truncate_from: Option<u64>,
    /// Consecutive entries to append.
    pub entries: Vec<LogEntry>,
    /// The hard state, if it changed. A change of the commit index alone does not cause a write
    /// task.
    pub hard_state: Option<HardState>,
}
