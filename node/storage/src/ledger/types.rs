//! The types that are written to the ledger and read from it.
//!
//! Unless qualified, *the log* is the ledger's Merkle log, not the Raft log. Its *frontier* is the
//! list of subtree hashes that is needed to append leaves. A state key holds either a single value
//! (a *plain entry*) or an append-only list of entries (a *record log*).

use minicbor::{Decode, Encode};
use precinto_protocol::{hash::Hash, identity::NodeId, log::Frontier};

/// A block's position in the ledger and in the Raft log, with its time, roots and counts.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BlockSummary {
    /// Number of blocks before this one; 0 for the genesis.
    #[n(0)]
    pub height: u64,
    /// Index of the Raft entry that holds the block; 0 for the genesis.
    #[n(1)]
    pub raft_index: u64,
    /// Term of that entry.
    #[n(2)]
    pub raft_term: u64,
    /// Hash of the block's content, to which the next block links.
    #[n(3)]
    pub content_hash: Hash,
    /// Ledger time, in Unix milliseconds.
    #[n(4)]
    pub time_ms: u64,
    /// State root after the block.
    #[n(5)]
    pub state_root: Hash,
    /// Number of leaves in the log after the block.
    #[n(6)]
    pub log_size: u64,
    /// Root of the log after the block.
    #[n(7)]
    pub log_root: Hash,
    /// Number of transactions with an outcome in this block.
    #[n(8)]
    pub outcome_count: u32,
    /// Number of events in this block.
    #[n(9)]
    pub event_count: u32,
}

/// The last Raft entry whose effect the ledger holds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct Applied {
    /// The entry's index.
    #[n(0)]
    pub index: u64,
    /// The entry's term.
    #[n(1)]
    pub term: u64,
    /// Raft's commit index when the entry was applied. A restart never resumes below it.
    #[n(2)]
    pub commit: u64,
}

/// The ledger's current position. Written with every block, in the block's batch.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Head {
    /// The newest block.
    pub block: BlockSummary,
    /// The newest applied Raft entry. It may be later than the block's entry, because some entries
    /// hold no block.
    pub applied: Applied,
    /// The log's frontier after the block.
    pub frontier: Frontier,
    /// Raft's membership as of `applied` (opaque; the server's encoding).
    pub membership: Vec<u8>,
}

/// The stored part of [`Head`]; the block's summary is stored once, under its height.
#[derive(Encode, Decode)]
pub(crate) struct HeadRecord {
    #[n(0)]
    pub(crate) height: u64,
    #[n(1)]
    pub(crate) applied: Applied,
    #[n(2)]
    pub(crate) frontier: Frontier,
    #[n(3)]
    #[cbor(with = "minicbor::bytes")]
    pub(crate) membership: Vec<u8>,
}

/// Entries appended to one record log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecordLogAppend {
    /// The record log's state key.
    pub key: Vec<u8>,
    /// Index of the first new entry, which equals the number of existing entries.
    pub first_index: u64,
    /// The new entries, in order.
    pub entries: Vec<Vec<u8>>,
    /// The record log's Merkle frontier after the append, in the protocol's encoding.
    pub commitment: Vec<u8>,
}

/// A record log's length and Merkle frontier, stored so that startup need not read every entry.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RecordLogHead {
    /// Number of entries.
    #[n(0)]
    pub count: u64,
    /// The record log's Merkle frontier, in the protocol's encoding.
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    pub commitment: Vec<u8>,
}

/// A complete node of the log's Merkle tree: all leaves below it exist, so its hash is final.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct LogNode {
    /// Level in the tree; 0 for leaf hashes.
    pub level: u8,
    /// Position from the left within the level.
    pub index: u64,
    /// The node's hash.
    pub hash: Hash,
}

/// Everything one block changes. Byte strings are opaque to storage.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BlockBatch {
    /// The block's position, time, roots and counts.
    pub summary: BlockSummary,
    /// Raft's commit index.
    pub commit_index: u64,
    /// The encoded block.
    pub block: Vec<u8>,
    /// The plain state entries that the block set (`Some`) or removed (`None`). Each key appears
    /// once.
    pub state_writes: Vec<(Vec<u8>, Option<Vec<u8>>)>,
    /// The appends to record logs, at most one for each log.
    pub record_logs: Vec<RecordLogAppend>,
    /// The log's new leaves; the last one's index is `summary.log_size - 1`.
    pub leaves: Vec<Vec<u8>>,
    /// The log nodes that the block completed, including leaf hashes, in any order.
    pub log_nodes: Vec<LogNode>,
    /// Transaction id and outcome of each executed transaction, in the block's order.
    pub outcomes: Vec<(Hash, Vec<u8>)>,
    /// The block's events, in order.
    pub events: Vec<Vec<u8>>,
    /// The log's frontier after the block.
    pub frontier: Frontier,
    /// Raft's membership after the block.
    pub membership: Vec<u8>,
}

/// The position of an outcome or event in the ledger; also the cursor of event streams.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Position {
    /// Height of the block.
    pub height: u64,
    /// Index within the block. Outcomes and events are counted separately.
    pub index: u32,
}

/// The outcome of an executed transaction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredOutcome {
    /// The transaction's id.
    pub id: Hash,
    /// The position of the outcome.
    pub position: Position,
    /// The encoded outcome.
    pub bytes: Vec<u8>,
}

/// An event with its cursor.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredEvent {
    /// The position of the event.
    pub position: Position,
    /// The encoded event.
    pub bytes: Vec<u8>,
}

/// A node's signed checkpoint. The root is a separate field, so that storage can refuse a
/// conflicting checkpoint without decoding `bytes`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredCheckpoint {
    /// The signing node.
    pub node: NodeId,
    /// Size of the log.
    pub size: u64,
    /// Root of the log at that size.
    pub root: Hash,
    /// The encoded signed checkpoint.
    pub bytes: Vec<u8>,
}

/// Evidence of a node's misconduct.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredEvidence {
    /// Sequence number on this node, from 1, in order of arrival.
    pub number: u64,
    /// Ledger time at which the evidence was stored, as Unix time in milliseconds.
    pub noticed_ms: u64,
    /// The encoded evidence.
    pub bytes: Vec<u8>,
}
