//! Heads: a checkpoint with its last block and its cosignatures.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{CheckSignature, ProofError};
use crate::{
    cbor,
    checkpoint::{Checkpoint, SignedCheckpoint},
    hash::Hash,
    identity::{MemberId, NodeId},
    leaf::BlockLeaf,
    log::{LogProofError, leaf_hash, root_from_inclusion},
    registry::SignerSet,
};

/// A node's signature over a checkpoint, without the checkpoint itself. CBOR
/// `[node, time_s, signature]`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Cosignature {
    /// The node that signed.
    #[n(0)]
    pub node: NodeId,
    /// Time of signing by the node's clock, Unix time in seconds.
    #[n(1)]
    pub time_s: u64,
    /// C2SP `cosignature/v1` by the node's attestation key.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub signature: [u8; 64],
}

impl From<&SignedCheckpoint> for Cosignature {
    fn from(signed: &SignedCheckpoint) -> Cosignature {
        let SignedCheckpoint { node, time_s, signature, .. } = *signed;
        Cosignature { node, time_s, signature }
    }
}

/// A cosigned checkpoint at the end of a block: the log's size, the block leaf, which is the last
/// leaf, and its inclusion path. CBOR `[size, [cosignature, ...], block leaf, [hash, ...]]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Head {
    /// Number of leaves in the log.
    #[n(0)]
    pub size: u64,
    /// The signatures over the checkpoint, ascending by node, one per member.
    #[n(1)]
    pub cosignatures: Vec<Cosignature>,
    /// The last leaf.
    #[n(2)]
    pub block: BlockLeaf,
    /// Inclusion path of that leaf.
    #[n(3)]
    pub path: Vec<Hash>,
}

impl Head {
    /// Computes the checkpoint from the block leaf and its path. The cosignatures are not verified.
    ///
    /// # Errors
    /// [`LogProofError`] if the path does not fit the size.
    pub fn checkpoint(&self) -> Result<Checkpoint, LogProofError> {
        let last_index = self.size.checked_sub(1).ok_or(LogProofError::OutOfRange)?;
        let leaf = leaf_hash(&cbor::encode(&self.block));
        Ok(Checkpoint {
            genesis: self.block.channel,
            epoch: u64::from(self.block.epoch),
            size: self.size,
            root: root_from_inclusion(&leaf, last_index, self.size, &self.path)?,
        })
    }

    /// Checks that at least `needed` members of `signers` signed the checkpoint, and returns the
    /// checkpoint. `signers` must be the set in force at the head's block.
    ///
    /// # Errors
    /// [`ProofError`].
    pub fn verify(
        &self,
        channel: &Hash,
        signers: &SignerSet,
        needed: usize,
        check: CheckSignature<'_>,
    ) -> Result<Checkpoint, ProofError> {
        if self.block.channel != *channel {
            return Err(ProofError::WrongChannel(self.block.channel));
        }
        let set_in_block = (self.block.signer_set_version, self.block.signer_set);
        if set_in_block != (signers.version, signers.digest()) {
            return Err(ProofError::WrongSigners);
        }
        let checkpoint = self.checkpoint()?;
        let found = verify_and_count_members(&checkpoint, &self.cosignatures, signers, check)?;
        if found < needed {
            Err(ProofError::TooFewMembers { found, needed })
        } else {
            Ok(checkpoint)
        }
    }
}

/// Returns the number of members of `signers` that signed the checkpoint. The cosignatures must be
/// valid, from different members, and ascending by node.
pub(crate) fn verify_and_count_members(
    checkpoint: &Checkpoint,
    cosignatures: &[Cosignature],
    signers: &SignerSet,
    check: CheckSignature<'_>,
) -> Result<usize, ProofError> {
    let mut members: Vec<&MemberId> = Vec::new();
    let mut previous_node = 0;
    for cosignature in cosignatures {
        let Cosignature { node, time_s, signature } = *cosignature;
        let signer = signers.signer(node).ok_or(ProofError::UnknownSigner(node))?;
        if node <= previous_node || members.contains(&&signer.member) {
            return Err(ProofError::RepeatedSigner);
        }
        let signed = SignedCheckpoint { checkpoint: *checkpoint, node, time_s, signature };
        if !signed.verify_with(&signer.key, check) {
            return Err(ProofError::BadSignature(node));
        }
        members.push(&signer.member);
        previous_node = node;
    }
    Ok(members.len())
}
