//! Loads, encodes and prunes the checkpoints in the ledger.

use precinto_protocol::{cbor, checkpoint::SignedCheckpoint, evidence::Misconduct, registry::Node};
use precinto_storage::{Ledger, StorageError, StoredCheckpoint};

use super::{Attester, evidence_strength};
use crate::{
    boundary::{Boundary, boundary},
    compare::PeerComparison,
    evidence,
};

/// Minimum number of checkpoints per node that remain after pruning.
const RETAINED_CHECKPOINTS: usize = 64;

/// On average, pruning runs once per this many new checkpoints. It is costly because it reads every
/// stored checkpoint of a node.
const PRUNE_EVERY: u8 = 16;

/// Loads the stored checkpoints and evidence. Returns the checkpoint that this node signed last.
pub(super) fn load_stored(
    attester: &Attester,
    nodes: &[Node],
    comparison: &mut PeerComparison,
) -> Result<Option<SignedCheckpoint>, StorageError> {
    let view = attester.ledger.view();
    for evidence in evidence::load_all(&view)? {
        match &evidence.misconduct {
            // Misconduct as a leader does not discredit the checkpoints that a node signed.
            Misconduct::TwoBlocks { .. } | Misconduct::BadItem { .. } => continue,
            Misconduct::TwoHistories { .. } => {}
            Misconduct::Outvoted { checkpoint, .. } => {
                let size = checkpoint.checkpoint.size;
                if let Boundary::At(block) = boundary(&view, size)?
                    && block.log_root == checkpoint.checkpoint.root
                {
                    // Ignore the evidence, because the accused node's checkpoint now matches this
                    // ledger. This node was wrong, and its ledger has been repaired since.
                    continue;
                }
                comparison.record_contradiction(*checkpoint);
            }
        }
        let strength = evidence_strength(&evidence, &attester.origin.channel, nodes);
        if comparison.evidence_strength(evidence.node) < Some(strength) {
            comparison.set_evidence_strength(evidence.node, strength);
        }
        attester.distrust(evidence.node)?;
    }
    let mut last_signed = None;
    for node in nodes {
        let Some(stored) = view.last_checkpoint(node.id)? else { continue };
        let signed: Option<SignedCheckpoint> = cbor::decode(&stored.bytes).ok();
        if let Some(signed) = &signed {
            attester.provable.add_cosignature(signed)?;
        }
        match node.id == attester.node {
            true => last_signed = signed,
            // Here, "agreement" means that the peer signed the same root as this node.
            false => drop(comparison.record_agreement(node.id, stored.size)),
        }
    }
    Ok(last_signed)
}

/// Returns the result of a write, or `None` if the ledger no longer accepts writes. Both possible
/// causes are handled elsewhere:
/// * A snapshot is replacing the ledger. Attestation resumes on the new ledger when the snapshot's
///   height is reported.
/// * An earlier write failed. The caller of that write stops the node.
pub(super) fn unless_writes_disabled<T>(
    result: Result<T, StorageError>,
) -> Result<Option<T>, StorageError> {
    match result {
        Ok(written) => Ok(Some(written)),
        Err(StorageError::WritesDisabled) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Converts a signed checkpoint to its stored format.
pub fn to_stored_checkpoint(signed: &SignedCheckpoint) -> StoredCheckpoint {
    StoredCheckpoint {
        node: signed.node,
        size: signed.checkpoint.size,
        root: signed.checkpoint.root,
        bytes: cbor::encode(signed),
    }
}

/// Deletes the signer's oldest [`RETAINED_CHECKPOINTS`] checkpoints once at least twice as many are
/// stored. Counting them is costly, so most calls do nothing. The last byte of the newest root
/// serves as a random number that decides whether a call does the work.
pub(super) fn prune(ledger: &Ledger, newest: &StoredCheckpoint) -> Result<(), StorageError> {
    if !newest.root.0[31].is_multiple_of(PRUNE_EVERY) {
        return Ok(());
    }
    let checkpoints = ledger.view().checkpoints(newest.node, 0, 2 * RETAINED_CHECKPOINTS)?;
    match checkpoints.len() {
        n if n == 2 * RETAINED_CHECKPOINTS => {
            ledger.prune_checkpoints(newest.node, checkpoints[RETAINED_CHECKPOINTS].size)
        }
        _ => Ok(()),
    }
}
