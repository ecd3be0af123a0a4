//! Blocks, checkpoints and evidence of misconduct.

use precinto_protocol::{hash::Hash, transaction::TransactionId};
use serde::{Deserialize, Serialize};

use super::{AsOf, Status, text::as_text};

/// A page of blocks.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BlocksAnswer {
    /// The blocks, in ascending order of height.
    pub blocks: Vec<Block>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A block.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Block {
    /// Height, from 1.
    pub height: u64,
    /// Ledger time.
    pub time_ms: u64,
    /// Number of committed transactions.
    pub committed: u32,
    /// Number of rejected transactions.
    pub rejected: u32,
    /// Content hash.
    #[serde(with = "as_text")]
    pub content: Hash,
    /// Content hash of the previous block.
    #[serde(with = "as_text")]
    pub previous: Hash,
    /// Root of the state tree after the block.
    #[serde(with = "as_text")]
    pub state_root: Hash,
    /// Number of recoveries from a loss of quorum up to this block.
    pub epoch: u32,
    /// Raft term in which the block was proposed.
    pub term: u64,
    /// Index of its Raft entry.
    pub raft_index: u64,
    /// Identity key of the leader that signed the block.
    pub leader: String,
    /// Version of the signer set in force.
    pub signer_set_version: u64,
    /// Protocol version under which the block was executed.
    pub protocol_version: u32,
}

/// A block with its executed transactions.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BlockDetail {
    /// The block.
    #[serde(flatten)]
    pub block: Block,
    /// The executed transactions, in order. Duplicates and void items (which failed a check before
    /// execution) are omitted.
    pub transactions: Vec<BlockItem>,
}

/// An executed transaction of a block.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BlockItem {
    /// Index of the item in the block.
    pub index: u32,
    /// Id of the transaction.
    #[serde(with = "as_text")]
    pub id: TransactionId,
    /// `committed` or `rejected`.
    pub status: Status,
    /// Error code of a rejected transaction.
    pub code: Option<String>,
}

/// The newest checkpoint of each node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CheckpointsAnswer {
    /// The checkpoints, sorted by node.
    pub checkpoints: Vec<Checkpoint>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A node's signature over the ledger's Merkle log.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Checkpoint {
    /// The node that signed the checkpoint.
    pub node: u64,
    /// The member that runs the node.
    pub member: String,
    /// Number of log leaves that the checkpoint covers.
    pub size: u64,
    /// Root hash of these leaves.
    #[serde(with = "as_text")]
    pub root: Hash,
    /// Time of signing by the signer's clock, Unix time in seconds.
    pub time_s: u64,
    /// The signed note (C2SP tlog-checkpoint, cosignature/v1).
    pub note: String,
}

/// The evidence of misconduct that a node stores.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EvidenceAnswer {
    /// The entries, in order of arrival.
    pub evidence: Vec<Evidence>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// An evidence entry: signed messages that show misconduct by a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Evidence {
    /// Number of the entry at the responding node.
    pub number: u64,
    /// The accused node.
    pub node: u64,
    /// The member that runs the accused node.
    pub member: String,
    /// The kind of misconduct that the evidence proves. `None` if the evidence is no proof by
    /// itself, and only conflicts with the responding node's own ledger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub misconduct: Option<String>,
    /// Ledger time at which the responding node detected the misconduct, Unix time in milliseconds.
    pub noticed_ms: u64,
    /// Height of the block that recorded this kind of misconduct by the accused node, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notarized_height: Option<u64>,
    /// Size of the evidence file, in bytes.
    pub bytes: u64,
}
