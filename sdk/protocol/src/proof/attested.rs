//! Verification of receipts and signed notes. Neither states which signer set signed it, so the
//! verifier tries each known set.
//!
//! The *pin* is a checkpoint that the user verified earlier, and that the trust file stores.

use alloc::{collections::BTreeSet, vec::Vec};

use super::{ChainError, ProofError, Verifier, chain::Chain};
use crate::{
    checkpoint::{Checkpoint, Note},
    identity::KeyId,
    keys::{PublicKey, verify_signature},
    receipt::{Evidence, SealedStatement},
    registry::{Signer, SignerSet},
};

/// The result of verifying receipts or a signed note: the signer set, and the nodes that signed.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Attested {
    /// The newest set in which enough members signed.
    pub signers: SignerSet,
    /// Whether a seal replaced that set.
    pub replaced: bool,
    /// The nodes of that set that signed, each with its checkpoint.
    pub signed: Vec<(Signer, Checkpoint)>,
}

impl Attested {
    /// Returns the members that signed.
    pub fn members(&self) -> BTreeSet<&str> {
        self.signed.iter().map(|(signer, _)| signer.member.as_str()).collect()
    }

    /// Returns the lowest epoch among the signed checkpoints. Taking the lowest prevents a single
    /// node from falsely claiming that a recovery happened.
    pub fn epoch(&self) -> u64 {
        self.signed.iter().map(|(_, checkpoint)| checkpoint.epoch).min().unwrap_or(0)
    }
}

/// A valid signature by a node of any known signer set.
struct Signature {
    key: [u8; 32],
    checkpoint: Checkpoint,
    /// Whether the signature vouches for a part of the log that a recovery discarded.
    is_abandoned: bool,
}

impl Verifier {
    /// Verifies that enough members of one signer set issued a receipt for the statement.
    ///
    /// # Errors
    /// See [`ChainError`].
    pub fn receipts(&self, file: &SealedStatement) -> Result<Attested, ChainError> {
        let receipts = &file.transparent.receipts;
        if let Some(foreign_receipt) = receipts.iter().find(|it| it.genesis != self.trust.channel) {
            return Err(ProofError::WrongChannel(foreign_receipt.genesis).into());
        }
        let chain = self.build_chain(&file.seals, &verify_signature)?;
        let leaf = file.transparent.statement.encode();
        let nodes = all_node_keys(&chain);
        let mut signatures = Vec::new();
        for receipt in receipts {
            let signer = nodes.iter().find(|(_, key)| KeyId::of(key) == receipt.key_id);
            let Some(&(node, key)) = signer else { continue };
            let public_key = PublicKey::from_bytes(&key).ok();
            let signed_checkpoint =
                public_key.and_then(|key| receipt.verify_inclusion(&leaf, &key).ok());
            // A receipt's `evidence` is its Merkle proof, and is unrelated to misconduct.
            let (Some(checkpoint), Evidence::Inclusion { index, .. }) =
                (signed_checkpoint, &receipt.evidence)
            else {
                return Err(ProofError::BadSignature(node).into());
            };
            // A receipt vouches only for the statement's leaf. It still counts if a recovery
            // discarded only later leaves, so check the first `index + 1` leaves.
            let is_abandoned = chain.is_abandoned(checkpoint.epoch, index + 1);
            signatures.push(Signature { key, checkpoint, is_abandoned });
        }
        self.find_attesting_set(&chain, &signatures)
    }

    /// Verifies that enough members of one signer set cosigned a note's checkpoint, and returns the
    /// checkpoint with its signers. To verify the signatures of external witnesses, use
    /// [`Checkpoint::cosigned`].
    ///
    /// # Errors
    /// See [`ChainError`].
    pub fn note(&self, note: &Note) -> Result<(Checkpoint, Attested), ChainError> {
        let checkpoint =
            Checkpoint::parse_body(&note.text).map_err(|_| ProofError::UnknownFormat)?;
        if checkpoint.genesis != self.trust.channel {
            return Err(ProofError::WrongChannel(checkpoint.genesis).into());
        }
        if self.precedes_pin(&checkpoint) {
            return Err(ProofError::BehindPin.into());
        }
        let chain = self.build_chain(&[], &verify_signature)?;
        let is_abandoned = chain.is_abandoned(checkpoint.epoch, checkpoint.size);
        let mut signatures = Vec::new();
        for (node, key) in all_node_keys(&chain) {
            let cosigner = checkpoint.cosigner_key(node, &key);
            if cosigner.line(note).is_some() {
                checkpoint.cosigned(&cosigner, note).ok_or(ProofError::BadSignature(node))?;
                signatures.push(Signature { key, checkpoint, is_abandoned });
            }
        }
        Ok((checkpoint, self.find_attesting_set(&chain, &signatures)?))
    }

    /// Finds the newest signer set for which the signatures pass all checks. If there is none,
    /// returns the error from the newest set that had enough signatures. If no set had enough,
    /// returns the error from the newest set.
    fn find_attesting_set(
        &self,
        chain: &Chain<'_>,
        signatures: &[Signature],
    ) -> Result<Attested, ChainError> {
        let is_too_few_members =
            |error: &_| matches!(error, ChainError::Proof(ProofError::TooFewMembers { .. }));
        let newest = chain.sets.len() - 1;
        let mut result = self.verify_against_set(chain, newest, signatures);
        for index in (0..newest).rev() {
            let Err(current_error) = &result else { break };
            match self.verify_against_set(chain, index, signatures) {
                Err(error) if is_too_few_members(&error) || !is_too_few_members(current_error) => {}
                older_result => result = older_result,
            }
        }
        result
    }

    fn verify_against_set(
        &self,
        chain: &Chain<'_>,
        set_index: usize,
        signatures: &[Signature],
    ) -> Result<Attested, ChainError> {
        let signers = chain.sets[set_index];
        let attested_where = |is_counted: &dyn Fn(&Signature) -> bool| {
            let signed = signatures.iter().filter(|signature| is_counted(signature)).filter_map(
                |signature| {
                    Some((
                        signers.nodes().find(|node| node.key == signature.key)?.clone(),
                        signature.checkpoint,
                    ))
                },
            );
            let replaced = set_index + 1 < chain.sets.len();
            Attested { signers: signers.clone(), replaced, signed: signed.collect() }
        };
        let found = attested_where(&|_| true).members().len();
        let needed = self.trust.required_member_count(signers);
        if found < needed {
            return Err(ProofError::TooFewMembers { found, needed }.into());
        }
        chain.set_if_sufficiently_sealed(set_index)?;
        if attested_where(&|signature| !signature.is_abandoned).members().len() < needed {
            return Err(ChainError::Abandoned);
        }
        let attested = attested_where(&|signature| {
            !signature.is_abandoned && chain.is_allowed_by_pin(set_index, &signature.checkpoint)
        });
        if attested.members().len() < needed {
            return Err(ProofError::BehindPin.into());
        }
        Ok(attested)
    }
}

/// Returns the id and the key of every node in the chain's signer sets.
fn all_node_keys(chain: &Chain<'_>) -> BTreeSet<(u64, [u8; 32])> {
    chain.sets.iter().flat_map(|set| set.nodes()).map(|it| (it.node, it.key)).collect()
}
