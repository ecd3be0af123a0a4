//! Ranges of blocks, as a node serves them to readers of its ledger.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use crate::hash::Hash;

/// Consecutive blocks of a node's ledger. CBOR `[newest, [executed block, ...]]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BlockRange {
    /// Height of the node's newest block at the time of the response.
    #[n(0)]
    pub newest: u64,
    /// The blocks in order of height; empty only if the range begins above `newest`.
    #[n(1)]
    pub blocks: Vec<ExecutedBlock>,
}

/// A block with the state root that the node reports for it. CBOR `[block, state root]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ExecutedBlock {
    /// The encoded [`Block`](super::Block), as its leader signed it.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub block: Vec<u8>,
    /// Root of the state tree after the block, as the node reports it, without proof.
    #[n(1)]
    pub state_root: Hash,
}
