//! The effects of executing a block, which storage persists and the node announces.
//!
//! Here, *the log* is the ledger's Merkle log. A *record log* is an append-only list in the state.

use std::collections::BTreeMap;

use precinto_protocol::{
    hash::Hash,
    limits::MAX_LEAF_BYTES,
    log::{Frontier, leaf_hash},
    outcome::{Event, OutcomeRecord, VoidReason},
    state::{EntryKind, StateKey, Trie},
    transaction::TransactionId,
};

use crate::overlay::{Change, Changes, RecordLogAppend};

/// The result of processing one item of a block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ItemResult {
    /// Committed or rejected: see its [`OutcomeRecord`].
    Executed(TransactionId),
    /// The item is void: it leaves nothing in the ledger, and its id is not consumed.
    Void(VoidReason),
    /// The transaction has expired. This result is final.
    Expired(TransactionId),
    /// The transaction was already executed.
    Duplicate(TransactionId),
}

/// The root of a complete subtree of the log, used to build proofs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogNode {
    /// Height above the leaves.
    pub level: u8,
    /// Position within the level.
    pub index: u64,
    /// The subtree's root hash. At level 0, this is the leaf hash.
    pub hash: Hash,
}

/// An event with the transaction that emitted it. The event's index in the block is its index in
/// [`BlockEffects::events`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EmittedEvent {
    /// The transaction.
    pub transaction: TransactionId,
    /// Index of the transaction's item in the block.
    pub index: u32,
    /// The event.
    pub event: Event,
}

/// State changes for the store. The store must apply `plain` before `record_logs`, because one
/// block can remove a plain key and start a record log under the same key.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StateWrites {
    /// New values of plain keys. `None` removes the key, which may already be absent.
    pub plain: BTreeMap<StateKey, Option<Vec<u8>>>,
    /// Record logs that grew.
    pub record_logs: BTreeMap<StateKey, RecordLogAppend>,
}

impl StateWrites {
    /// Converts `changes` into store writes. `before` is the state tree before the changes.
    pub(crate) fn new(changes: Changes, before: &Trie) -> StateWrites {
        let mut writes = StateWrites::default();
        for (key, change) in changes {
            match change {
                Change::Plain(value) => {
                    writes.plain.insert(key, value);
                }
                Change::RecordLog(append) => {
                    if before.get(&key).is_some_and(|entry| entry.kind == EntryKind::Plain) {
                        writes.plain.insert(key.clone(), None);
                    }
                    writes.record_logs.insert(key, append);
                }
            }
        }
        writes
    }
}

/// The initial state of a channel, with its root.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GenesisEffects {
    /// The writes that create the initial state.
    pub writes: StateWrites,
    /// Root of the initial state tree.
    pub state_root: Hash,
}

/// The effects of one block. The store must persist them in one atomic write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlockEffects {
    /// The block's height, from 1.
    pub height: u64,
    /// The block's ledger time, as Unix time in milliseconds.
    pub time_ms: u64,
    /// Hash of the block's content. The next block refers to it as `previous`.
    pub content: Hash,
    /// Changes of the state.
    pub writes: StateWrites,
    /// Root of the state tree after the block.
    pub state_root: Hash,
    /// The log index of `leaves[0]`.
    pub first_leaf: u64,
    /// The log's new leaves.
    pub leaves: Vec<Vec<u8>>,
    /// The roots of the log's subtrees that become complete with the new leaves.
    pub log_nodes: Vec<LogNode>,
    /// The log's frontier after the block.
    pub log: Frontier,
    /// Root of the log after the block.
    pub log_root: Hash,
    /// Outcomes of the executed transactions, in order.
    pub outcomes: Vec<(TransactionId, OutcomeRecord)>,
    /// The result of each item, in order.
    pub item_results: Vec<ItemResult>,
    /// Events of the committed transactions, in order.
    pub events: Vec<EmittedEvent>,
}

impl BlockEffects {
    /// Returns the index and reason of each void item for which the leader is to blame. If there
    /// are any, the signed block is evidence against the leader.
    pub fn items_blamed_on_leader(&self) -> impl Iterator<Item = (usize, VoidReason)> + '_ {
        self.item_results.iter().enumerate().filter_map(|(index, item_result)| match item_result {
            ItemResult::Void(reason) if reason.blames_leader() => Some((index, *reason)),
            _ => None,
        })
    }
}

/// Collects the leaves and tree nodes that one block appends to the log.
pub(crate) struct LogWriter {
    pub(crate) frontier: Frontier,
    pub(crate) first_leaf: u64,
    pub(crate) leaves: Vec<Vec<u8>>,
    pub(crate) nodes: Vec<LogNode>,
}

impl LogWriter {
    pub(crate) fn new(frontier: Frontier) -> LogWriter {
        let first_leaf = frontier.size();
        LogWriter { frontier, first_leaf, leaves: Vec::new(), nodes: Vec::new() }
    }

    /// Appends a leaf and returns its index.
    pub(crate) fn append(&mut self, leaf: Vec<u8>) -> u64 {
        assert!(
            leaf.len() <= MAX_LEAF_BYTES,
            "a leaf exceeds MAX_LEAF_BYTES, which the size limits of statements and names should prevent"
        );
        let index = self.frontier.size();
        self.frontier.append_with(leaf_hash(&leaf), |level, index, hash| {
            self.nodes.push(LogNode { level, index, hash: *hash });
        });
        self.leaves.push(leaf);
        index
    }
}
