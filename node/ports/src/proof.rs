//! `ProofPort`: the reads of the ledger that a proof needs.

use precinto_protocol::{hash::Hash, proof::DatedSeal};

use crate::port::NodeError;

/// Direct state reads, with which a proof request finds its keys without a contract call.
pub trait ProofPort {
    /// Returns the plain value (not a record log) under a key of `contract` in the node's newest
    /// state. Returns `None` if there is none or it cannot be read; the caller then runs the
    /// contract's query, which reports why.
    fn state_value(&self, contract: &str, components: &[&[u8]]) -> Option<StateValue>;

    /// Returns the plain values under a prefix of `contract` in the node's newest state, 4,096 at
    /// most.
    ///
    /// # Errors
    /// The contract is not active, or the state cannot be read.
    fn state_values(&self, contract: &str, prefix: &[&[u8]]) -> Result<Vec<Vec<u8>>, NodeError>;

    /// Returns all seals since the genesis.
    ///
    /// # Errors
    /// The ledger cannot be read.
    fn seals(&self) -> Result<Vec<DatedSeal>, NodeError>;

    /// Returns the consistency proof between two sizes of the log, where `from <= to`.
    ///
    /// # Errors
    /// `node-behind` or `history-not-held`, if the node lacks that part of the log.
    fn consistency_proof(&self, from: u64, to: u64) -> Result<Vec<Hash>, NodeError>;
}

/// A value of a contract's state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StateValue {
    /// The stored bytes.
    pub value: Vec<u8>,
    /// Height of the state that was read.
    pub height: u64,
}
