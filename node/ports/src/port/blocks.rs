//! Blocks, as [`NodePort`](super::NodePort) returns them.

use precinto_protocol::{
    identity::KeyId, leaf::BlockLeaf, outcome::Outcome, transaction::TransactionId,
};

/// A block without its items.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BlockSummary {
    /// The block's leaf in the log, computed when the block was executed.
    pub leaf: BlockLeaf,
    /// Index of its Raft entry.
    pub raft_index: u64,
    /// Identity key of the leader that signed it.
    pub leader: KeyId,
}

/// A block with its executed items.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BlockDetail {
    /// The block.
    pub summary: BlockSummary,
    /// Executed transactions in order. Invalid (void) and duplicate items are not executed, and are
    /// left out.
    pub items: Vec<BlockItem>,
}

/// An executed transaction of a block.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BlockItem {
    /// Index of the item in the block.
    pub index: u32,
    /// The transaction.
    pub id: TransactionId,
    /// Its outcome.
    pub outcome: Outcome,
}
