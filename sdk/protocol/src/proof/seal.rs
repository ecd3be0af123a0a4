//! Seals: the proofs with which one signer set hands over to the next.

use minicbor::{Decode, Encode};

use super::{CheckSignature, Head, ProofError};
use crate::{
    cbor,
    hash::Hash,
    registry::{RegistryKey, SignerSet},
    state::{Entry, StateProof},
};

/// Proof that members of one signer set signed a ledger state that contains the next signer set.
/// CBOR `[head, signer set, state proof]`.
///
/// The governance contract's method `seal` takes this proof and puts the next set in force. The
/// seal then stays on the ledger permanently.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Seal {
    /// A checkpoint at the end of a block, which the old set signed.
    #[n(0)]
    pub head: Head,
    /// The new set.
    #[n(1)]
    pub next: SignerSet,
    /// Proof that the head's state holds the new set under [`RegistryKey::next_signer_set`].
    #[n(2)]
    pub proof: StateProof,
}

impl Seal {
    /// Checks that at least `needed` members of `signers` signed the handover to the next signer
    /// set, and returns that set.
    ///
    /// # Errors
    /// [`ProofError`].
    pub fn verify(
        &self,
        channel: &Hash,
        signers: &SignerSet,
        needed: usize,
        check: CheckSignature<'_>,
    ) -> Result<&SignerSet, ProofError> {
        let version = self.next.version;
        self.head.verify(channel, signers, needed, check).map_err(|error| match error {
            ProofError::TooFewMembers { found, needed } => {
                ProofError::WeakSeal { version, found, needed }
            }
            other => other,
        })?;
        let key = RegistryKey::next_signer_set();
        let proven_entry = self.proof.verify_key(&self.head.block.state_root, &key)?;
        let is_next_version = signers.version.checked_add(1) == Some(version);
        if is_next_version && proven_entry == Some(Entry::plain(&cbor::encode(&self.next))) {
            Ok(&self.next)
        } else {
            Err(ProofError::WrongSigners)
        }
    }
}
