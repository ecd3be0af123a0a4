//! Record logs: histories that no contract, version or vote can rewrite.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use crate::{
    cbor,
    hash::{Hash, tagged},
    identity::MemberId,
    log::{Frontier, leaf_hash},
};

/// One entry of a record log. CBOR `[height, index, time_ms, transaction, member, payload]`. The
/// contract supplies the payload, and the host adds the rest. These bytes are the entry's leaf in
/// the log's RFC 6962 tree.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct RecordLogEntry {
    /// Height of the block.
    #[n(0)]
    pub height: u64,
    /// Index of the transaction within the block.
    #[n(1)]
    pub index: u32,
    /// Ledger time of the block, Unix time in milliseconds.
    #[n(2)]
    pub time_ms: u64,
    /// Id of the transaction that appended the entry.
    #[n(3)]
    pub transaction: Hash,
    /// The member that signed the transaction.
    #[n(4)]
    pub member: MemberId,
    /// The bytes that the contract appended.
    #[cbor(n(5), with = "minicbor::bytes")]
    pub payload: Vec<u8>,
}

impl RecordLogEntry {
    /// The entry's leaf hash in its record log.
    pub fn leaf_hash(&self) -> Hash {
        leaf_hash(&cbor::encode(self))
    }
}

/// Returns the digest of a record log in the state tree: tagged("precinto/record-log", entry count
/// as u64 big-endian, RFC 6962 root over the entries).
pub fn record_log_digest(log: &Frontier) -> Hash {
    tagged("precinto/record-log", &[&log.size().to_be_bytes(), log.root().as_bytes()])
}
