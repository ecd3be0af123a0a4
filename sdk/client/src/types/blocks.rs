//! Blocks, checkpoints and evidence of misconduct.

use precinto_protocol::{hash::Hash, transaction::TransactionId};
use serde::{Deserialize, Serialize};

use super::{AsOf, Status, text::as_text};

/// A page of blocks.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BlocksAnswer {
    /// By height, ascending.
    pub blocks: Vec<Block>,
    /// When this was true.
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
    /// Committed transactions.
    pub committed: u32,
    /// Rejected transactions.
    pub rejected: u32,
    /// Content hash.
    #[serde(with = "as_text")]
    pub content: Hash,
    /// Content hash of the block before.
    #[serde(with = "as_text")]
    pub previous: Hash,
    /// Root of the state tree after it.
    #[serde(with = "as_text")]
    pub state_root: Hash,
    /// Quorum-loss recoveries so far.
    pub epoch: u32,
    /// Raft term in which it was proposed.
    pub term: u64,
    /// Index of its Raft entry.
    pub raft_index: u64,
    /// Identity key of the leader that signed it.
    pub leader: String,
    /// Version of the signer set in force.
    pub signer_set_version: u64,
    /// Protocol version that executed it.
    pub protocol_version: u32,
}

/// A block with its executed transactions.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BlockDetail {
    /// The block.
    #[serde(flatten)]
    pub block: Block,
    /// In order; void and repeated items are left out.
    pub transactions: Vec<BlockItem>,
}

/// An executed transaction of a block.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BlockItem {
    /// Index of the item in the block.
    pub index: u32,
    /// The transaction.
    #[serde(with = "as_text")]
    pub id: TransactionId,
    /// `committed` or `rejected`.
    pub status: Status,
    /// Why it was rejected.
    pub code: Option<String>,
}

/// The newest checkpoint of each node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CheckpointsAnswer {
    /// By node.
    pub checkpoints: Vec<Checkpoint>,
    /// When this was true.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A node's signature over the log.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Checkpoint {
    /// The node that signed it.
    pub node: u64,
    /// Its member.
    pub member: String,
    /// Leaves covered.
    pub size: u64,
    /// Root over them.
    #[serde(with = "as_text")]
    pub root: Hash,
    /// When it was signed by the signer's clock, seconds since 1970.
    pub time_s: u64,
    /// The signed note (C2SP tlog-checkpoint, cosignature/v1).
    pub note: String,
}

/// The evidence against nodes that a node keeps.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EvidenceAnswer {
    /// In the order in which it came.
    pub evidence: Vec<Evidence>,
    /// When this was true.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// Evidence that a node signed what it must not have.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Evidence {
    /// Its number at the asked node.
    pub number: u64,
    /// The node that it speaks against.
    pub node: u64,
    /// That node's member.
    pub member: String,
    /// Of what it convicts the node; `None` if only the asked node's ledger speaks against it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub misconduct: Option<String>,
    /// Ledger time when the asked node noticed, milliseconds since 1970.
    pub noticed_ms: u64,
    /// Height of the block in which such misconduct of the node was put on the ledger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notarized_height: Option<u64>,
    /// Length of the file.
    pub bytes: u64,
}
