//! Evidence: a self-contained file with signed messages that an honest node would never sign.
//!
//! # Mental model
//! A node is accountable for everything that its keys sign: the blocks that it orders as leader,
//! and the checkpoints of the history that it computes. [`Misconduct`] lists the provable
//! violations. Signatures identify the node, but not the cause, which can be malice, a defect or a
//! stolen key.
//!
//! # Invariants
//! * Only signatures prove misconduct. A missing or invalid proof never does.
//! * Evidence accuses one node, identified by the key that signed. A verifier that knows the
//!   channel's nodes can look up the key's owner.
//! * A file is refused if it has an unnecessary part, or if any byte was changed.
//!
//! The caller supplies the function that verifies signatures, so that contracts can use the host
//! function for it.

use alloc::vec::Vec;

use minicbor::{
    Decode, Encode,
    bytes::{ByteArray, ByteVec},
};

use crate::{
    block::{Block, SignedHeader},
    checkpoint::{Checkpoint, SignedCheckpoint},
    hash::Hash,
    identity::{KeyId, NodeId},
    limits::{NEWEST_VERSION, PROTOCOL_VERSION},
    proof::{CheckSignature, Cosignature, FileFormat, ProofError, verify_and_count_members},
    registry::{Node, SignerSet},
    transaction::Transaction,
};

const FORMAT: FileFormat = FileFormat { label: "precinto/evidence/1", tag: "precinto/evidence" };

/// Evidence against one node. CBOR `[node, public key, misconduct]`. Its file has the same envelope
/// as a [proof bundle](crate::proof::ProofBundle), with the label `precinto/evidence/1`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Evidence {
    /// The accused node.
    #[n(0)]
    pub node: NodeId,
    /// The Ed25519 public key that signed: the node's attestation key for checkpoints, its identity
    /// key for blocks.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub key: [u8; 32],
    /// The violation, with the signed messages that prove it.
    #[n(2)]
    pub misconduct: Misconduct,
}

/// A protocol violation that a node's own signatures prove.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Misconduct {
    /// Equivocation: two checkpoints of one log that contradict each other.
    /// CBOR `[0, [signed checkpoint, signed checkpoint, [hash, ...]]]`.
    #[n(0)]
    TwoHistories {
        /// The first checkpoint: the smaller one, if the sizes differ.
        #[n(0)]
        first: SignedCheckpoint,
        /// The conflicting checkpoint.
        #[n(1)]
        second: SignedCheckpoint,
        /// If the sizes differ, the [`consistency_path`](crate::log::consistency_path) that proves
        /// that the smaller log is not a prefix of the larger one.
        #[n(2)]
        path: Vec<Hash>,
    },
    /// Two different blocks for the same Raft term and index. CBOR
    /// `[1, [signed header, signed header]]`.
    #[n(1)]
    TwoBlocks {
        /// The header of the first block.
        #[n(0)]
        first: SignedHeader,
        /// The header of the conflicting block.
        #[n(1)]
        second: SignedHeader,
    },
    /// A block with an item that the leader should have refused: a malformed transaction, one for
    /// another channel, or one that its author did not sign. CBOR
    /// `[2, [block (byte string), index, public key]]`; the public key is omitted when absent.
    #[n(2)]
    BadItem {
        /// The encoded block.
        #[n(0)]
        block: ByteVec,
        /// Index of the item.
        #[n(1)]
        item: u32,
        /// The public key of the item's author; present only if the violation is an invalid
        /// signature.
        #[n(2)]
        author: Option<ByteArray<32>>,
    },
    /// A checkpoint that contradicts the history that more than half of the members signed.
    /// CBOR `[3, [signed checkpoint, checkpoint, [hash, ...], [cosignature, ...]]]`.
    #[n(3)]
    Outvoted {
        /// The accused node's checkpoint.
        #[n(0)]
        checkpoint: SignedCheckpoint,
        /// The checkpoint that the majority signed, of the same or a larger size.
        #[n(1)]
        other: Checkpoint,
        /// The consistency path if the sizes differ, as in `TwoHistories`.
        #[n(2)]
        path: Vec<Hash>,
        /// The majority's signatures, ascending by node, one per member.
        #[n(3)]
        cosignatures: Vec<Cosignature>,
    },
}

impl Misconduct {
    /// Stable kebab-case code.
    pub fn code(&self) -> &'static str {
        match self {
            Misconduct::TwoHistories { .. } => "two-histories",
            Misconduct::TwoBlocks { .. } => "two-blocks",
            Misconduct::BadItem { .. } => "bad-item",
            Misconduct::Outvoted { .. } => "outvoted",
        }
    }
}

impl Evidence {
    /// Encodes the evidence as a `.precinto` file.
    pub fn encode(&self) -> Vec<u8> {
        FORMAT.encode(self)
    }

    /// Decodes a `.precinto` file without verifying the evidence.
    ///
    /// # Errors
    /// [`ProofError::TooLarge`], [`ProofError::UnknownFormat`], [`ProofError::Encoding`] and
    /// [`ProofError::Damaged`].
    pub fn decode(bytes: &[u8]) -> Result<Evidence, ProofError> {
        FORMAT.decode(bytes)
    }

    /// Verifies the evidence with strict Ed25519. `channel` is the genesis hash, and `nodes` are
    /// the channel's nodes.
    ///
    /// Returns the accused node. Returns `None` if no entry of `nodes` has the accused node's id or
    /// key: the misconduct is then proven, but the key's owner is unknown.
    ///
    /// # Errors
    /// [`ProofError`].
    #[cfg(feature = "signatures")]
    pub fn verify<'n>(
        &self,
        channel: &Hash,
        nodes: &'n [Node],
    ) -> Result<Option<&'n Node>, ProofError> {
        self.verify_with(channel, nodes, &crate::keys::verify_signature)
    }

    /// Like [`Evidence::verify`], but verifies signatures with `check`.
    ///
    /// # Errors
    /// See [`Evidence::verify`].
    pub fn verify_with<'n>(
        &self,
        channel: &Hash,
        nodes: &'n [Node],
        check: CheckSignature<'_>,
    ) -> Result<Option<&'n Node>, ProofError> {
        self.check_misconduct(channel, &SignerSet::of(1, None, nodes), check)?;
        self.find_accused_node(nodes)
    }

    /// Checks that the holder of [`Evidence::key`] committed the misconduct. For
    /// [`Misconduct::Outvoted`], the majority must come from `signers`. The caller must identify
    /// the key's owner.
    ///
    /// # Errors
    /// [`ProofError`].
    #[cfg(feature = "signatures")]
    pub fn verify_key(&self, channel: &Hash, signers: &SignerSet) -> Result<(), ProofError> {
        self.check_misconduct(channel, signers, &crate::keys::verify_signature)
    }

    fn check_misconduct(
        &self,
        channel: &Hash,
        signers: &SignerSet,
        check: CheckSignature<'_>,
    ) -> Result<(), ProofError> {
        let checker = EvidenceChecker { evidence: self, channel, check };
        match &self.misconduct {
            Misconduct::TwoHistories { first, second, path } => {
                checker.check_two_histories(first, second, path)?;
            }
            Misconduct::TwoBlocks { first, second } => checker.check_two_blocks(first, second)?,
            Misconduct::BadItem { block, item, author } => {
                checker.check_bad_item(block, *item, author.as_ref())?;
            }
            Misconduct::Outvoted { checkpoint, other, path, cosignatures } => {
                checker.check_checkpoint_signature(checkpoint)?;
                let is_conflict = checkpoints_conflict(&checkpoint.checkpoint, other, path);
                require_violation(
                    is_conflict,
                    "its checkpoint does not contradict the one that the others signed",
                )?;
                checker.check_majority(other, cosignatures, signers)?;
            }
        }
        Ok(())
    }

    fn find_accused_node<'n>(&self, nodes: &'n [Node]) -> Result<Option<&'n Node>, ProofError> {
        let key = |node: &Node| match &self.misconduct {
            Misconduct::TwoHistories { .. } | Misconduct::Outvoted { .. } => node.attestation_key,
            Misconduct::TwoBlocks { .. } | Misconduct::BadItem { .. } => node.identity_key,
        };
        match nodes.iter().find(|node| node.id == self.node || key(node) == self.key) {
            Some(node) if node.id != self.node || key(node) != self.key => {
                Err(ProofError::UnknownSigner(self.node))
            }
            accused_node => Ok(accused_node),
        }
    }
}

/// Verifies the signed messages in the evidence against one node, for one channel.
struct EvidenceChecker<'a> {
    evidence: &'a Evidence,
    channel: &'a Hash,
    check: CheckSignature<'a>,
}

impl EvidenceChecker<'_> {
    fn check_two_histories(
        &self,
        first: &SignedCheckpoint,
        second: &SignedCheckpoint,
        path: &[Hash],
    ) -> Result<(), ProofError> {
        self.check_checkpoint_signature(first)?;
        self.check_checkpoint_signature(second)?;
        let is_conflict = checkpoints_conflict(&first.checkpoint, &second.checkpoint, path);
        require_violation(is_conflict, "its checkpoints do not contradict each other")
    }

    fn check_two_blocks(
        &self,
        first: &SignedHeader,
        second: &SignedHeader,
    ) -> Result<(), ProofError> {
        self.check_block_signature(first)?;
        self.check_block_signature(second)?;
        let position = |signed: &SignedHeader| {
            (signed.header.origin, signed.header.term, signed.header.raft_index)
        };
        let is_conflict = position(first) == position(second) && first.header != second.header;
        require_violation(
            is_conflict,
            "its blocks are identical, or are at different log positions",
        )
    }

    fn check_bad_item(
        &self,
        block: &[u8],
        item: u32,
        author: Option<&ByteArray<32>>,
    ) -> Result<(), ProofError> {
        let block =
            Block::decode(block).map_err(|_| ProofError::Mismatch("the block is malformed"))?;
        self.check_block_signature(&block.signed_header())?;
        let content = block.content();
        // `PROTOCOL_VERSION` is the oldest version, so this range covers all known versions.
        if !(PROTOCOL_VERSION..=NEWEST_VERSION).contains(&content.version) {
            return Err(ProofError::Mismatch("the block has a different protocol version"));
        }
        let item = usize::try_from(item).ok().and_then(|item| content.items.get(item));
        let item = item.ok_or(ProofError::Mismatch("the block has no such item"))?;
        let shows_no_violation = match (Transaction::decode(item), author) {
            (Err(_), None) => false,
            (Ok(transaction), None) => transaction.statement.call().channel == *self.channel,
            (Ok(transaction), Some(author)) => {
                let statement = transaction.statement;
                // A signature that fails under a key other than the author's proves nothing.
                KeyId::of(author) != statement.key_id() || statement.verify_with(author, self.check)
            }
            (Err(_), Some(_)) => return Err(ProofError::Unneeded),
        };
        require_violation(!shows_no_violation, "the block item shows no violation")
    }

    /// Checks that more than half of the members of `signers` signed the checkpoint.
    fn check_majority(
        &self,
        checkpoint: &Checkpoint,
        cosignatures: &[Cosignature],
        signers: &SignerSet,
    ) -> Result<(), ProofError> {
        let found = verify_and_count_members(checkpoint, cosignatures, signers, self.check)?;
        let needed = signers.majority();
        if found < needed { Err(ProofError::TooFewMembers { found, needed }) } else { Ok(()) }
    }

    fn check_checkpoint_signature(&self, signed: &SignedCheckpoint) -> Result<(), ProofError> {
        let is_signed_by_accused =
            signed.node == self.evidence.node && signed.verify_with(&self.evidence.key, self.check);
        self.require_channel_and_signer(is_signed_by_accused, signed.checkpoint.genesis)
    }

    fn check_block_signature(&self, signed: &SignedHeader) -> Result<(), ProofError> {
        let is_signed_by_accused = signed.verify_with(&self.evidence.key, self.check);
        self.require_channel_and_signer(is_signed_by_accused, signed.header.origin.channel)
    }

    fn require_channel_and_signer(
        &self,
        is_signed_by_accused: bool,
        channel: Hash,
    ) -> Result<(), ProofError> {
        if channel != *self.channel {
            return Err(ProofError::WrongChannel(channel));
        }
        if is_signed_by_accused {
            Ok(())
        } else {
            Err(ProofError::BadSignature(self.evidence.node))
        }
    }
}

/// Whether two checkpoints contradict each other. With a path, `second` must be the larger one.
fn checkpoints_conflict(first: &Checkpoint, second: &Checkpoint, path: &[Hash]) -> bool {
    if path.is_empty() { first.conflicts_with(second) } else { first.conflicts_along(second, path) }
}

fn require_violation(is_violation: bool, error_message: &'static str) -> Result<(), ProofError> {
    if is_violation { Ok(()) } else { Err(ProofError::Innocent(error_message)) }
}
