//! The chain of signer sets since the genesis. Its seals come from the trust file and from the file
//! that is being verified (docs/assurance/FORMATS.md).

use alloc::{collections::BTreeMap, string::String, vec::Vec};

use minicbor::Encode;

use super::{CheckSignature, ProofBundle, ProofError, Proven, Seal, Trust};
use crate::{
    cbor,
    checkpoint::Checkpoint,
    hash::{Hash, tagged},
    registry::SignerSet,
};

/// A seal with the block in which it took effect. The height and the time are not signed, so they
/// cannot be verified.
#[derive(Clone, PartialEq, Eq, Debug, Encode)]
#[non_exhaustive]
pub struct DatedSeal {
    /// The seal.
    #[n(0)]
    pub seal: Seal,
    /// Height of the first block of the new signer set.
    #[n(1)]
    pub height: u64,
    /// Ledger time of that block, Unix time in milliseconds.
    #[n(2)]
    pub time_ms: u64,
}

impl DatedSeal {
    /// Creates a seal with the height and time of its entry in the record log `seals`.
    pub fn new(seal: Seal, height: u64, time_ms: u64) -> DatedSeal {
        DatedSeal { seal, height, time_ms }
    }
}

/// Verifies proofs, receipts and signed notes against the content of a trust file.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Verifier {
    /// The genesis signer set, the required number of members, and the pin (a state of the channel
    /// that was verified earlier).
    pub trust: Trust,
    /// The seals since the genesis, as far as they are known. Each verification checks them.
    pub seals: Vec<DatedSeal>,
    /// Sizes and roots of logs that are known to be prefixes of the pinned log, which is the log at
    /// the time of the pin.
    pub linked: Vec<(u64, Hash)>,
}

/// The reason why a [`Verifier`] refused a file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ChainError {
    /// The file or a seal is invalid.
    #[error(transparent)]
    Proof(#[from] ProofError),
    /// A short proof (one without seals) is signed by a newer signer set than the verifier knows.
    #[error(
        "this short proof is signed by signer set {needed}, but the genesis or trust file only reaches set {known}"
    )]
    NeedsSeals {
        /// Version of the set that signed.
        needed: u64,
        /// Version of the newest known set.
        known: u64,
    },
    /// The file and the trust file have different seals for the set with this version.
    #[error("the file and the trust file disagree about the change to signer set {0}")]
    OtherSeals(u64),
    /// The signer set with this version had already been replaced at the block that it signed.
    #[error("signer set {0} had already been replaced at the height or time that the proof claims")]
    AfterReplacement(u64),
    /// The signatures cover a part of the log that a recovery discarded.
    #[error("the file is about a part of the log that the members abandoned in a recovery")]
    Abandoned,
}

impl Verifier {
    /// Creates a verifier that knows no seals.
    pub fn new(trust: Trust) -> Verifier {
        Verifier { trust, seals: Vec::new(), linked: Vec::new() }
    }

    /// Returns the fingerprint of a trust file that consists of this verifier and the contract ids
    /// in `contracts`. The pin and [`Verifier::linked`] do not affect the fingerprint.
    pub fn fingerprint(&self, contracts: &BTreeMap<String, u32>) -> Hash {
        let Trust { channel, signers, members, .. } = &self.trust;
        let content = (channel, signers.digest(), members, &self.seals, Vec::from_iter(contracts));
        tagged("precinto/trust", &[&cbor::encode(&content)])
    }

    /// Returns the known seal that replaced `signers`.
    pub fn replacement(&self, signers: &SignerSet) -> Option<&DatedSeal> {
        self.seals.iter().find(|it| it.seal.head.block.signer_set_version == signers.version)
    }

    /// Verifies the known seals, and returns all signer sets, oldest first.
    ///
    /// # Errors
    /// [`ChainError::Proof`] if a seal is invalid.
    #[cfg(feature = "signatures")]
    pub fn signer_sets(&self) -> Result<Vec<&SignerSet>, ChainError> {
        Ok(self.build_chain(&[], &crate::keys::verify_signature)?.sets)
    }

    /// Verifies a bundle with or without seals. [`Verifier::replacement`] shows whether its signers
    /// are still in force.
    ///
    /// # Errors
    /// See [`ChainError`].
    #[cfg(feature = "signatures")]
    pub fn bundle(&self, bundle: &ProofBundle) -> Result<Proven, ChainError> {
        self.verify_bundle_with(bundle, &crate::keys::verify_signature)
    }

    pub(super) fn verify_bundle_with(
        &self,
        bundle: &ProofBundle,
        check: CheckSignature<'_>,
    ) -> Result<Proven, ChainError> {
        let trust = &self.trust;
        let block = &bundle.head.block;
        if block.channel != trust.channel {
            return Err(ProofError::WrongChannel(block.channel).into());
        }
        let chain = self.build_chain(&bundle.seals, check)?;
        // A bundle has either no seals, or all seals from the genesis to the set that signed it. In
        // the second case, the number of seals is the index of that set.
        let set_index = match bundle.seals.len() {
            0 => chain.index_of(block.signer_set_version)?,
            seal_count => seal_count,
        };
        let signers = chain.set_if_sufficiently_sealed(set_index)?;
        let checkpoint = bundle.head.verify(
            &trust.channel,
            signers,
            trust.required_member_count(signers),
            check,
        )?;
        let is_replaced_at_block = |replacement: &DatedSeal| {
            block.height >= replacement.height || block.time_ms >= replacement.time_ms
        };
        if self.replacement(signers).is_some_and(is_replaced_at_block) {
            return Err(ChainError::AfterReplacement(signers.version));
        }
        if chain.is_abandoned(checkpoint.epoch, checkpoint.size) {
            return Err(ChainError::Abandoned);
        }
        if !chain.is_allowed_by_pin(set_index, &checkpoint) || self.precedes_pin(&checkpoint) {
            return Err(ProofError::BehindPin.into());
        }
        bundle.verify_claims(&checkpoint, check)?;
        Ok(Proven { checkpoint, signers: signers.clone() })
    }

    /// Whether the checkpoint is older than the pin or conflicts with it, and is not a known prefix
    /// of the pinned log.
    pub(super) fn precedes_pin(&self, checkpoint: &Checkpoint) -> bool {
        !self.is_prefix_of_pinned_log(checkpoint)
            && self.trust.pin.is_some_and(|pin| pin.refuses(checkpoint))
    }

    fn is_prefix_of_pinned_log(&self, checkpoint: &Checkpoint) -> bool {
        self.linked.contains(&(checkpoint.size, checkpoint.root))
    }

    /// Merges the known seals with those that a file carries, and verifies them.
    pub(super) fn build_chain<'a>(
        &'a self,
        file_seals: &'a [Seal],
        check: CheckSignature<'_>,
    ) -> Result<Chain<'a>, ChainError> {
        let known_seals = self.seals.iter().map(|it| &it.seal);
        if let Some((seal, _)) = known_seals.clone().zip(file_seals).find(|(a, b)| a != b) {
            return Err(ChainError::OtherSeals(seal.next.version));
        }
        let seals: Vec<&Seal> =
            known_seals.chain(file_seals.iter().skip(self.seals.len())).collect();
        let mut signers = &self.trust.signers;
        let mut sets = Vec::from([signers]);
        for seal in &seals {
            // A majority is enough here, even if the trust file demands more members.
            // `Chain::set_if_sufficiently_sealed` enforces the full number, but only for the seals
            // that lead to the file's signer set.
            let needed = self.trust.required_member_count(signers).min(signers.majority());
            signers = seal.verify(&self.trust.channel, signers, needed, check)?;
            sets.push(signers);
        }
        Ok(Chain { verifier: self, seals, sets })
    }
}

/// Verified seals. `seals[n]` replaces `sets[n]` with `sets[n + 1]`.
pub(super) struct Chain<'a> {
    verifier: &'a Verifier,
    seals: Vec<&'a Seal>,
    pub(super) sets: Vec<&'a SignerSet>,
}

impl Chain<'_> {
    /// Returns the index in `sets` of the signer set whose version is `needed`.
    fn index_of(&self, needed: u64) -> Result<usize, ChainError> {
        let known = self.sets[self.seals.len()].version;
        if needed > known {
            return Err(ChainError::NeedsSeals { needed, known });
        }
        Ok(self.sets.iter().position(|it| it.version == needed).ok_or(ProofError::WrongSigners)?)
    }

    /// Returns the set at `index`, if the required number of members signed every seal that leads
    /// to it.
    pub(super) fn set_if_sufficiently_sealed(
        &self,
        index: usize,
    ) -> Result<&SignerSet, ProofError> {
        for (seal, signers) in self.seals[..index].iter().zip(&self.sets) {
            let found = seal.head.cosignatures.len();
            let needed = self.verifier.trust.required_member_count(signers);
            if found < needed {
                return Err(ProofError::WeakSeal { version: seal.next.version, found, needed });
            }
        }
        Ok(self.sets[index])
    }

    /// Whether a recovery discarded any of the first `size` leaves of the log of `epoch`.
    ///
    /// A recovery's seal has the new epoch, and its log ends with the recovery block's leaf. The
    /// recovery therefore kept only the first `seal.head.size - 1` leaves of the old log.
    pub(super) fn is_abandoned(&self, epoch: u64, size: u64) -> bool {
        self.seals
            .iter()
            .any(|seal| u64::from(seal.head.block.epoch) > epoch && seal.head.size <= size)
    }

    /// Whether the pin, if any, allows the set at `index` to sign `checkpoint`. The pinned signer
    /// set and its successors are allowed. Any other set may sign only a log that is known to be a
    /// prefix of the pinned log.
    pub(super) fn is_allowed_by_pin(&self, index: usize, checkpoint: &Checkpoint) -> bool {
        let pin = self.verifier.trust.pin;
        pin.is_none_or(|pin| self.sets[..=index].iter().any(|it| pin.matches_signer_set(it)))
            || self.verifier.is_prefix_of_pinned_log(checkpoint)
    }
}
