//! Completes a seal with root keys. This is needed when too few members still have a working node
//! in the signer set.
//!
//! A root key belongs to the signer set and counts for its member, so the result is an ordinary
//! seal.

use minicbor::{Decode, Encode};
use precinto_execution::Registry;
use precinto_protocol::{
    checkpoint::{Checkpoint, SignedCheckpoint},
    governance::{Objection, code},
    identity::{MemberId, NodeId},
    keys::{Signature, SigningKey, verify_signature},
    proof::{ProofError, Seal},
    registry::{FIRST_ROOT_SIGNER, SignerSet},
};
use precinto_storage::LedgerView;

use crate::{StatePort, provable::Provable, prove::ProveError, recovery::bad_statement};

/// A seal that members pass to each other for signing. CBOR `[seal, signer set]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SealFile {
    /// The seal, with the cosignatures so far.
    #[n(0)]
    pub seal: Seal,
    /// The signer set in force. The seal's head (its cosigned checkpoint) contains the digest of
    /// this set.
    #[n(1)]
    pub signers: SignerSet,
}

impl SealFile {
    /// Drafts the pending seal from the retained state that has the most members' cosignatures.
    /// `view` is the newest state. Returns `None` if no seal is pending, or if no retained state
    /// has the pending signer set yet.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn draft(view: &LedgerView, provable: &Provable) -> Result<Option<SealFile>, ProveError> {
        let state = StatePort(view.clone());
        let registry = Registry::new(&state);
        let signers = registry.signer_set()?;
        let next = registry.next_signer_set()?;
        let mut seals = Vec::new();
        for retained in provable.candidates() {
            seals.extend(retained.seal()?.filter(|seal| Some(&seal.next) == next.as_ref()));
        }
        let best = seals.into_iter().max_by_key(|seal| seal.head.cosignatures.len());
        Ok(best.map(|seal| SealFile { seal, signers }))
    }

    /// Returns the checkpoint that members cosign, after verifying everything except the number of
    /// cosignatures.
    ///
    /// # Errors
    /// The file's parts do not belong together.
    pub fn checkpoint(&self) -> Result<Checkpoint, Objection> {
        let head = &self.seal.head;
        let members_needed = 0;
        let verified =
            self.seal.verify(&head.block.channel, &self.signers, members_needed, &verify_signature);
        let checkpoint = verified.and_then(|_| head.checkpoint().map_err(ProofError::from));
        checkpoint.map_err(|error| bad_statement(format!("the file was altered: {error}")))
    }

    /// Returns the members that have cosigned, with a node's key or their root key.
    pub fn cosigning_members(&self) -> Vec<MemberId> {
        let signers = self
            .seal
            .head
            .cosignatures
            .iter()
            .filter_map(|cosignature| self.signers.signer(cosignature.node));
        signers.map(|signer| signer.member.clone()).collect()
    }

    /// Adds the cosignature of the member whose root key is `key`, unless that member has signed.
    /// Returns the member.
    ///
    /// # Errors
    /// The key is not in the signer set, or the file's parts do not belong together.
    pub fn sign(&mut self, key: &impl RootKey) -> Result<MemberId, Objection> {
        let checkpoint = self.checkpoint()?;
        let public_key = key.public_key();
        let root_signer = self
            .signers
            .signers
            .iter()
            .find(|signer| signer.node >= FIRST_ROOT_SIGNER && signer.key == public_key);
        let root_signer = root_signer.ok_or_else(|| Objection {
            code: code::BAD_ROOT_SIGNATURE,
            message: "the key is no root key of the signer set in force; after a rotation that is not sealed, use the old key".into(),
        })?;
        if !self.cosigning_members().contains(&root_signer.member) {
            let head = &mut self.seal.head;
            let cosigned = key.cosign(checkpoint, root_signer.node, head.block.time_ms / 1000)?;
            head.cosignatures.push((&cosigned).into());
            head.cosignatures.sort_by_key(|cosignature| cosignature.node);
        }
        Ok(root_signer.member.clone())
    }
}

/// A root key, in memory or in a device that can fail.
pub trait RootKey {
    /// Returns the public key.
    fn public_key(&self) -> [u8; 32];

    /// Signs a message.
    ///
    /// # Errors
    /// The device did not sign.
    fn signature(&self, message: &[u8]) -> Result<Signature, Objection>;

    /// Cosigns a checkpoint as the signer `node`.
    ///
    /// # Errors
    /// The device did not sign.
    fn cosign(
        &self,
        checkpoint: Checkpoint,
        node: NodeId,
        time_s: u64,
    ) -> Result<SignedCheckpoint, Objection> {
        let signature = self.signature(checkpoint.cosigned_message(time_s).as_bytes())?;
        Ok(SignedCheckpoint { checkpoint, node, time_s, signature })
    }
}

impl RootKey for SigningKey {
    fn public_key(&self) -> [u8; 32] {
        self.public().to_bytes()
    }

    fn signature(&self, message: &[u8]) -> Result<Signature, Objection> {
        Ok(self.sign(message))
    }
}
