//! Introductions: proofs of the registry's node list. A new node sends one to any peer that missed
//! its registration.

use precinto_protocol::{
    block::Origin,
    cbor::{self, CborError},
    proof::{Claim, Found, ProofBundle, ProofError, RecordValue, Trust},
    registry::{Node, RegistryKey},
};
use precinto_storage::{LedgerView, StorageError};

use crate::{
    provable::{SignedVersion, signer_set},
    prove::{ProofQuery, ProveError},
};

/// The reason why an introduction was refused.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    /// The proof is invalid, or its signers cannot be traced back to this node's signer set.
    #[error(transparent)]
    Proof(#[from] ProofError),
    /// The proof is not newer than this node's ledger, so it could list nodes that have since been
    /// retired.
    #[error("the proof is not newer than this node's ledger")]
    Outdated,
    /// The proof is from another epoch. Nodes of different epochs refuse each other.
    #[error(
        "the proof is of epoch {0}, which differs from this node's: the channel has had a recovery"
    )]
    Epoch(u32),
    /// The proof is about other state entries.
    #[error("the proof does not list the channel's nodes")]
    NoNodes,
    /// A proven state entry is not a node.
    #[error("failed to decode a node: {0}")]
    Unreadable(#[from] CborError),
    /// The ledger cannot be read.
    #[error(transparent)]
    Storage(#[from] StorageError),
}

/// Builds the introduction.
///
/// # Errors
/// See [`ProveError`].
pub fn build(signed: &SignedVersion) -> Result<Vec<u8>, ProveError> {
    // `Records` means the state entries under a key prefix, not private records.
    Ok(signed.prove(&[ProofQuery::Records(RegistryKey::nodes())])?.encode())
}

/// Returns the nodes that an introduction proves. The chain of seals starts at the signer set of
/// `view`, so signatures by keys that were retired earlier do not count.
///
/// # Errors
/// See [`Refusal`].
pub fn verify(bytes: &[u8], origin: Origin, view: &LedgerView) -> Result<Vec<Node>, Refusal> {
    let mut bundle = ProofBundle::decode(bytes)?;
    let signers = signer_set(view)?;
    // Skip the handovers up to this node's signer set, where the verification starts.
    bundle.seals.retain(|seal| seal.next.version > signers.version);
    bundle.verify(&Trust { channel: origin.channel, signers, members: None, pin: None })?;
    let block = &bundle.head.block;
    if block.epoch != origin.epoch {
        return Err(Refusal::Epoch(block.epoch));
    }
    if view.head()?.is_some_and(|head| head.block.height >= block.height) {
        return Err(Refusal::Outdated);
    }
    let node_listing = bundle.claims.iter().find_map(|claim| match claim {
        Claim::Listing(listing) if listing.prefix == RegistryKey::nodes() => Some(&listing.found),
        _ => None,
    });
    let Some(Found::All { records, .. }) = node_listing else { return Err(Refusal::NoNodes) };
    let nodes = records.iter().map(|record| match &record.value {
        RecordValue::Plain(value) => Ok(cbor::decode(value)?),
        RecordValue::Log(_) => Err(Refusal::NoNodes),
    });
    nodes.collect()
}
