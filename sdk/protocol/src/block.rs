//! Blocks: ordered batches of transactions. Each block is one Raft log entry, signed by the leader
//! that proposed it.
//!
//! A block's effects are known only after execution (see [`crate::leaf::BlockLeaf`]). The signed
//! header binds the facts that the leader knows beforehand: the position in the Raft log and the
//! content of the previous block. Two different blocks that one leader signed for the same term and
//! Raft index are evidence of misconduct.

mod range;

pub use range::{BlockRange, ExecutedBlock};

use alloc::vec::Vec;

use minicbor::{Decode, Decoder, Encode, bytes::ByteVec};

use crate::{
    cbor::{self, CborError},
    hash::{Hash, tagged},
    identity::KeyId,
    limits::{MAX_BLOCK_BYTES, MAX_BLOCK_ITEMS, PROTOCOL_VERSION},
    proof::CheckSignature,
};

/// A ledger and its epoch: the genesis hash and the number of quorum-loss recoveries.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Origin {
    /// The channel's genesis hash.
    #[n(0)]
    pub channel: Hash,
    /// Number of quorum-loss recoveries so far.
    #[n(1)]
    pub epoch: u32,
}

/// The content of a block: its protocol version, time and transactions.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BlockContent {
    /// Protocol version that was active at the leader. A binary that does not know this version
    /// stops before the block.
    #[n(0)]
    pub version: u32,
    /// Ledger time, Unix time in milliseconds: `max(previous block's time + 1, leader's clock)`.
    #[n(1)]
    pub time_ms: u64,
    /// Encoded [`crate::transaction::Transaction`]s, in order.
    #[n(2)]
    pub items: Vec<ByteVec>,
}

impl BlockContent {
    /// Creates the content of a block for protocol version 1, the oldest ([`PROTOCOL_VERSION`]).
    pub fn new(time_ms: u64, items: Vec<Vec<u8>>) -> BlockContent {
        BlockContent {
            version: PROTOCOL_VERSION,
            time_ms,
            items: items.into_iter().map(ByteVec::from).collect(),
        }
    }
}

/// The position of a block in the Raft log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BlockPlace {
    /// Ledger and epoch.
    pub origin: Origin,
    /// Raft term of the proposing leader.
    pub term: u64,
    /// Raft index of the entry.
    pub raft_index: u64,
    /// Content hash of the previous block; [`Hash::ZERO`] for the first block.
    pub previous: Hash,
}

/// The part of a block that the leader signs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BlockHeader {
    /// Ledger and epoch.
    #[n(0)]
    pub origin: Origin,
    /// Raft term of the proposing leader.
    #[n(1)]
    pub term: u64,
    /// Raft index of the entry.
    #[n(2)]
    pub raft_index: u64,
    /// Content hash of the previous block; [`Hash::ZERO`] for the first block.
    #[n(3)]
    pub previous: Hash,
    /// SHA-256(tag "precinto/block-content", encoded [`BlockContent`]).
    #[n(4)]
    pub content: Hash,
    /// The leader's node identity key.
    #[n(5)]
    pub leader: KeyId,
}

/// A signed block. Encoding: CBOR array [header, signature, content].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Block {
    /// The header that the leader signed.
    #[n(0)]
    pub header: BlockHeader,
    /// Ed25519 by [`BlockHeader::leader`] over SHA-256(tag "precinto/block", encoded header).
    #[cbor(n(1), with = "minicbor::bytes")]
    pub signature: [u8; 64],
    /// Encoded [`BlockContent`].
    #[cbor(n(2), with = "minicbor::bytes")]
    content: Vec<u8>,
}

/// A block header with its leader's signature. CBOR `[header, signature]`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SignedHeader {
    /// The header that the leader signed.
    #[n(0)]
    pub header: BlockHeader,
    /// See [`Block::signature`].
    #[cbor(n(1), with = "minicbor::bytes")]
    pub signature: [u8; 64],
}

impl SignedHeader {
    /// Whether `key` is the leader's public key, and the header's signature is valid under that
    /// key. `check` is the function that verifies signatures.
    pub fn verify_with(&self, key: &[u8; 32], check: CheckSignature<'_>) -> bool {
        KeyId::of(key) == self.header.leader
            && check(key, self.header.digest().as_bytes(), &self.signature)
    }
}

/// The reason why a block was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum BlockError {
    /// Larger than [`MAX_BLOCK_BYTES`].
    #[error("block larger than {MAX_BLOCK_BYTES} bytes")]
    TooLarge,
    /// Not the deterministic encoding of a block.
    #[error("block: {0}")]
    Encoding(#[from] CborError),
    /// The content does not match the hash in the header.
    #[error("block content does not match its hash")]
    ContentMismatch,
    /// More items than [`MAX_BLOCK_ITEMS`].
    #[error("block with more than {MAX_BLOCK_ITEMS} items")]
    TooManyItems,
    /// The signature is not by the header's leader.
    #[error("block not signed by its leader")]
    BadSignature,
}

impl Block {
    /// Builds the block at position `place` and signs it with the leader's `key`.
    #[cfg(feature = "signatures")]
    pub fn sign(content: &BlockContent, place: BlockPlace, key: &crate::keys::SigningKey) -> Block {
        let content = cbor::encode(content);
        let header = BlockHeader::new(place, &content, key.key_id());
        let signature = key.sign(header.digest().as_bytes());
        Block { header, signature, content }
    }

    /// Builds a block without a leader or a signature. The first block after a recovery is built
    /// this way, because it does not pass through Raft.
    pub(crate) fn unsigned(content: &BlockContent, place: BlockPlace) -> Block {
        let content = cbor::encode(content);
        Block {
            header: BlockHeader::new(place, &content, KeyId(Hash::ZERO)),
            signature: [0; 64],
            content,
        }
    }

    /// Decodes a block, and checks that the encoding is canonical, that the limits are respected
    /// and that the content matches the header. Use [`Block::verify`] to check the signature.
    ///
    /// # Errors
    /// See [`BlockError`].
    pub fn decode(bytes: &[u8]) -> Result<Block, BlockError> {
        if bytes.len() > MAX_BLOCK_BYTES {
            return Err(BlockError::TooLarge);
        }
        let block: Block = cbor::decode(bytes)?;
        if content_hash(&block.content) != block.header.content {
            return Err(BlockError::ContentMismatch);
        }
        let content: BlockContent = cbor::decode(&block.content)?;
        if content.items.len() > MAX_BLOCK_ITEMS {
            return Err(BlockError::TooManyItems);
        }
        Ok(block)
    }

    /// Returns item `index` of an encoded block without decoding the rest, or `None` if there is no
    /// such item. Use it only on blocks that [`Block::decode`] checked before they were stored.
    pub fn item_of(block: &[u8], index: u32) -> Option<&[u8]> {
        nth_item(block, index).ok().flatten()
    }

    /// Returns the signed header of an encoded block without decoding the content, or `None` if the
    /// bytes do not begin like a block. Nothing is verified.
    pub fn header_of(block: &[u8]) -> Option<SignedHeader> {
        let mut block = Decoder::new(block);
        block.array().ok()?;
        let header = block.decode().ok()?;
        let signature = block.bytes().ok()?.try_into().ok()?;
        Some(SignedHeader { header, signature })
    }

    /// The deterministic encoding.
    pub fn encode(&self) -> Vec<u8> {
        cbor::encode(self)
    }

    /// Returns the header and its signature, without the content.
    pub fn signed_header(&self) -> SignedHeader {
        SignedHeader { header: self.header, signature: self.signature }
    }

    /// The decoded content.
    pub fn content(&self) -> BlockContent {
        cbor::decode(&self.content).expect("content was checked when the block was made")
    }

    /// Returns the ledger time of the block, Unix time in milliseconds.
    pub fn time_ms(&self) -> u64 {
        let mut content = Decoder::new(&self.content);
        let time_ms = content.array().and_then(|_| content.u32()).and_then(|_| content.u64());
        time_ms.expect("content was checked when the block was made")
    }

    /// Checks that the leader's `key` signed the header.
    ///
    /// # Errors
    /// [`BlockError::BadSignature`] if the signature is invalid, or `key` does not match
    /// [`BlockHeader::leader`].
    #[cfg(feature = "signatures")]
    pub fn verify(&self, key: &crate::keys::PublicKey) -> Result<(), BlockError> {
        let valid = key.key_id() == self.header.leader
            && key.verify(self.header.digest().as_bytes(), &self.signature);
        if valid { Ok(()) } else { Err(BlockError::BadSignature) }
    }
}

impl BlockHeader {
    fn new(place: BlockPlace, content: &[u8], leader: KeyId) -> BlockHeader {
        let BlockPlace { origin, term, raft_index, previous } = place;
        BlockHeader { origin, term, raft_index, previous, content: content_hash(content), leader }
    }

    /// Whether this is the header of a [recovery
    /// block](crate::governance::RootStatement::recovery_block), which has no leader and no
    /// signature. Such a block is validated when it is executed.
    pub fn is_recovery(&self) -> bool {
        self.origin.epoch > 0 && self.leader == KeyId(Hash::ZERO)
    }

    /// Returns the digest that the leader signs.
    pub fn digest(&self) -> Hash {
        tagged("precinto/block", &[&cbor::encode(self)])
    }
}

fn nth_item(block: &[u8], index: u32) -> Result<Option<&[u8]>, minicbor::decode::Error> {
    let mut block = Decoder::new(block);
    block.array()?;
    // Skip the header and the signature.
    block.skip()?;
    block.skip()?;
    let mut content = Decoder::new(block.bytes()?);
    content.array()?;
    // Skip the version and the time.
    content.skip()?;
    content.skip()?;
    if content.array()?.is_none_or(|items| u64::from(index) >= items) {
        return Ok(None);
    }
    for _ in 0..index {
        content.skip()?;
    }
    content.bytes().map(Some)
}

fn content_hash(content: &[u8]) -> Hash {
    tagged("precinto/block-content", &[content])
}

#[cfg(all(test, feature = "signatures"))]
mod tests {
    use super::*;
    use crate::keys::SigningKey;
    use alloc::vec;

    fn place() -> BlockPlace {
        BlockPlace {
            origin: Origin { channel: Hash([1; 32]), epoch: 0 },
            term: 2,
            raft_index: 3,
            previous: Hash::ZERO,
        }
    }

    #[test]
    fn a_block_round_trips_and_verifies_only_under_its_leader() {
        let key = SigningKey::from_seed(&[1; 32]);
        let block = Block::sign(&BlockContent::new(5, vec![vec![1, 2]]), place(), &key);
        let decoded = Block::decode(&block.encode()).expect("valid");
        assert_eq!(decoded, block);
        assert_eq!(decoded.content().items.len(), 1);
        for time_ms in [0, 24, 1 << 40, u64::MAX] {
            let content = BlockContent { version: 300, time_ms, items: vec![] };
            assert_eq!(Block::sign(&content, place(), &key).time_ms(), time_ms);
        }
        assert_eq!(Block::header_of(&block.encode()), Some(block.signed_header()));
        assert_eq!(Block::header_of(&block.encode()[..60]), None);
        assert_eq!(decoded.verify(&key.public()), Ok(()));
        let other = SigningKey::from_seed(&[2; 32]);
        assert_eq!(decoded.verify(&other.public()), Err(BlockError::BadSignature));
    }

    #[test]
    fn single_items_are_found_in_the_encoding() {
        let items = [vec![1; 3], vec![], vec![2; 300]];
        let block = Block::sign(
            &BlockContent::new(5, items.to_vec()),
            place(),
            &SigningKey::from_seed(&[1; 32]),
        );
        let bytes = block.encode();
        for (index, item) in (0..).zip(&items) {
            assert_eq!(Block::item_of(&bytes, index), Some(item.as_slice()));
        }
        assert_eq!(Block::item_of(&bytes, 3), None);
        assert_eq!(Block::item_of(&bytes[..60], 0), None);
        assert_eq!(Block::item_of(&[], 0), None);
    }

    #[test]
    fn changed_content_or_header_is_refused() {
        let key = SigningKey::from_seed(&[1; 32]);
        let block = Block::sign(&BlockContent::new(5, vec![]), place(), &key);
        let mut content = block.clone();
        content.content = cbor::encode(&BlockContent::new(6, vec![]));
        assert_eq!(Block::decode(&content.encode()), Err(BlockError::ContentMismatch));
        let mut header = block;
        header.header.term = 9;
        assert_eq!(header.verify(&key.public()), Err(BlockError::BadSignature));
    }

    #[test]
    fn oversized_and_truncated_bytes_are_refused() {
        assert_eq!(Block::decode(&vec![0; MAX_BLOCK_BYTES + 1]), Err(BlockError::TooLarge));
        assert_eq!(Block::decode(&[0x83]), Err(BlockError::Encoding(CborError::Malformed)));
    }
}
