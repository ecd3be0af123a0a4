//! Builds evidence of misconduct by nodes from the contents of this node's ledger.
//!
//! A *history* is the sequence of log leaves that a checkpoint covers. A node is *outvoted* if
//! enough other members signed a history that contradicts the one that it signed.

use std::collections::BTreeMap;

use precinto_execution::BlockEffects;
use precinto_protocol::{
    block::{Block, SignedHeader},
    cbor,
    checkpoint::{Checkpoint, SignedCheckpoint},
    evidence::{Evidence, Misconduct},
    hash::Hash,
    identity::{KeyId, MemberId, NodeId},
    log::{consistency_path, consistency_proof},
    outcome::VoidReason,
    proof::Cosignature,
    registry::{Identity, Node, RegistryKey},
    transaction::Transaction,
};
use precinto_storage::{Ledger, LedgerView, MAX_READ_ITEMS, StorageError};

use crate::{
    boundary::{first_block_where, root_at},
    log_path,
    prove::{ProveError, record_log_entries},
};

/// Builds the strongest available evidence against the signer of `signed`, a checkpoint that
/// contradicts this ledger.
///
/// Prefers a conflicting checkpoint of the same node. Otherwise, if `signer_may_be_outvoted`, uses
/// the checkpoints of other members, which may be too few to prove misconduct. Returns `None` if
/// the signer is unknown, or if this ledger cannot determine the root at that size.
pub(crate) fn build_against_signer(
    view: &LedgerView,
    signed: &SignedCheckpoint,
    nodes: &[Node],
    signer_may_be_outvoted: bool,
) -> Result<Option<Evidence>, StorageError> {
    let accused = nodes.iter().find(|node| node.id == signed.node);
    let (Some(accused), Some(root)) = (accused, root_at(view, signed.checkpoint.size)?) else {
        return Ok(None);
    };
    let local = Checkpoint { root, ..signed.checkpoint };
    let misconduct = match prove_two_histories(view, signed, &local)? {
        Some(misconduct) => misconduct,
        None => build_outvoted_claim(
            view,
            signed,
            &local,
            if signer_may_be_outvoted { nodes } else { &[] },
        )?,
    };
    Ok(Some(Evidence { node: accused.id, key: accused.attestation_key, misconduct }))
}

/// Builds the proof that the signer of `signed` also signed this ledger's history. `local` is this
/// ledger's checkpoint at the size of `signed`.
fn prove_two_histories(
    view: &LedgerView,
    signed: &SignedCheckpoint,
    local: &Checkpoint,
) -> Result<Option<Misconduct>, StorageError> {
    // The ledger stores only checkpoints that agree with its own log. Any stored checkpoint of the
    // signer at this size or a larger size therefore conflicts with `signed`.
    let Some(stored) = view.checkpoints(signed.node, local.size, 1)?.pop() else { return Ok(None) };
    let Ok(second) = cbor::decode(&stored.bytes) else { return Ok(None) };
    let path = build_consistency_path(view, local, stored.size)?;
    Ok(path.map(|path| Misconduct::TwoHistories { first: *signed, second, path }))
}

/// Builds the claim that other members signed this ledger's history. Uses the checkpoint with the
/// most signers. The claim has no cosignatures if no consistency path from `local` to that
/// checkpoint is available.
fn build_outvoted_claim(
    view: &LedgerView,
    signed: &SignedCheckpoint,
    local: &Checkpoint,
    nodes: &[Node],
) -> Result<Misconduct, StorageError> {
    let mut by_size: BTreeMap<u64, BTreeMap<&MemberId, SignedCheckpoint>> = BTreeMap::new();
    for node in nodes.iter().filter(|node| node.is_active() && node.id != signed.node) {
        for stored in view.checkpoints(node.id, local.size, MAX_READ_ITEMS)? {
            if let Ok(other) = cbor::decode::<SignedCheckpoint>(&stored.bytes) {
                by_size.entry(stored.size).or_default().entry(&node.member).or_insert(other);
            }
        }
    }
    let most_signed = by_size.into_values().max_by_key(BTreeMap::len).unwrap_or_default();
    let mut agreeing_checkpoints: Vec<SignedCheckpoint> = most_signed.into_values().collect();
    agreeing_checkpoints.sort_unstable_by_key(|other| other.node);
    let other = agreeing_checkpoints.first().map_or(*local, |other| other.checkpoint);
    let checkpoint = *signed;
    Ok(match build_consistency_path(view, local, other.size)? {
        Some(path) => {
            let cosignatures = agreeing_checkpoints.iter().map(Cosignature::from).collect();
            Misconduct::Outvoted { checkpoint, other, path, cosignatures }
        }
        None => {
            let path = Vec::new();
            let cosignatures = Vec::new();
            Misconduct::Outvoted { checkpoint, other: *local, path, cosignatures }
        }
    })
}

/// Returns the consistency path from `local` to the log of `size` leaves. The path is empty if the
/// sizes are equal, and `None` if it cannot be built.
pub(crate) fn build_consistency_path(
    view: &LedgerView,
    local: &Checkpoint,
    size: u64,
) -> Result<Option<Vec<Hash>>, StorageError> {
    if size == local.size {
        return Ok(Some(Vec::new()));
    }
    // There is no path from the empty log, which is a prefix of every log. A ledger that started
    // from a snapshot may also lack older tree nodes.
    let proof = log_path(view, |node| consistency_proof(local.size, size, node))?;
    let proof = proof.filter(|_| local.size > 0);
    Ok(proof.map(|proof| consistency_path(local.size, &local.root, &proof)))
}

/// Stores evidence against a block's leader if `effects` show an item that the leader should have
/// refused. Such evidence is stored at most once per leader.
///
/// # Errors
/// Any storage error.
pub fn store_bad_item(
    ledger: &Ledger,
    effects: &BlockEffects,
    nodes: &[Node],
) -> Result<(), StorageError> {
    let view = ledger.view();
    for (item, reason) in effects.items_blamed_on_leader() {
        if let Some(evidence) = bad_item_evidence(&view, (effects.height, item), reason, nodes)? {
            return store_once(ledger, &evidence);
        }
    }
    Ok(())
}

/// Returns the header of the block in which the log reached `size` leaves. A node that has a
/// different block at the same position can then prove that the leader signed both.
pub(crate) fn header_at_size(
    view: &LedgerView,
    size: u64,
) -> Result<Option<SignedHeader>, StorageError> {
    let block = first_block_where(view, |block| block.log_size >= size)?;
    block.map_or(Ok(None), |block| signed_header(view, block.height))
}

/// Compares a peer's block with this ledger's block at the same Raft index; see
/// [`store_two_blocks`].
pub(crate) fn compare_blocks(
    ledger: &Ledger,
    peer_header: &SignedHeader,
    nodes: &[Node],
) -> Result<(), StorageError> {
    let view = ledger.view();
    let index = peer_header.header.raft_index;
    let Some(local_block) = first_block_where(&view, |block| block.raft_index >= index)? else {
        return Ok(());
    };
    if local_block.content_hash == peer_header.header.content {
        let previous = view.summary(local_block.height.saturating_sub(1))?;
        if previous.is_some_and(|block| block.content_hash == peer_header.header.previous) {
            // The blocks are the same. This usual case does not need to read the block.
            return Ok(());
        }
    }
    let local_header = signed_header(&view, local_block.height)?;
    local_header.map_or(Ok(()), |local_header| {
        store_two_blocks(ledger, [local_header, *peer_header], nodes)
    })
}

/// Stores evidence against a leader if it signed both headers, and they are different blocks for
/// the same position in the Raft log. The first header is from this node's ledger.
///
/// # Errors
/// Any storage error.
pub fn store_two_blocks(
    ledger: &Ledger,
    [first, second]: [SignedHeader; 2],
    nodes: &[Node],
) -> Result<(), StorageError> {
    let Some(leader) = node_with_key(second.header.leader, nodes) else { return Ok(()) };
    let misconduct = Misconduct::TwoBlocks { first, second };
    let evidence = Evidence { node: leader.id, key: leader.identity_key, misconduct };
    // Most pairs are not evidence: the blocks are the same, or have different positions.
    match evidence.verify(&first.header.origin.channel, nodes) {
        Ok(_) => store_once(ledger, &evidence),
        Err(_) => Ok(()),
    }
}

fn signed_header(view: &LedgerView, height: u64) -> Result<Option<SignedHeader>, StorageError> {
    let block = view.block(height)?.and_then(|bytes| Block::decode(&bytes).ok());
    Ok(block.map(|block| block.signed_header()))
}

fn node_with_key(key: KeyId, nodes: &[Node]) -> Option<&Node> {
    nodes.iter().find(|node| KeyId::of(&node.identity_key) == key)
}

/// Stores evidence, unless evidence of the same kind against the same node is already stored.
fn store_once(ledger: &Ledger, evidence: &Evidence) -> Result<(), StorageError> {
    let is_duplicate = |stored: &Evidence| {
        stored.node == evidence.node && stored.misconduct.code() == evidence.misconduct.code()
    };
    if load_all(&ledger.view())?.iter().any(is_duplicate) {
        return Ok(());
    }
    ledger.save_evidence(&evidence.encode()).map(drop)
}

/// Builds evidence that a leader included an invalid item in a block. Returns `None` if a verifier
/// would need the registry to see that the item is invalid, or if the leader is unknown.
fn bad_item_evidence(
    view: &LedgerView,
    (height, item): (u64, usize),
    reason: VoidReason,
    nodes: &[Node],
) -> Result<Option<Evidence>, StorageError> {
    let index = item as u32;
    let Some(bytes) = view.block(height)? else { return Ok(None) };
    let Ok(block) = Block::decode(&bytes) else { return Ok(None) };
    let Some(leader) = node_with_key(block.header.leader, nodes) else { return Ok(None) };
    let author = match reason {
        VoidReason::Malformed | VoidReason::WrongChannel => None,
        VoidReason::BadSignature => {
            let item =
                Block::item_of(&bytes, index).and_then(|encoded| Transaction::decode(encoded).ok());
            let Some(item) = item else { return Ok(None) };
            let key = RegistryKey::identity(&item.statement.key_id());
            let identity = view.state(key.as_bytes())?;
            let identity = identity.and_then(|encoded| cbor::decode::<Identity>(&encoded).ok());
            let Some(identity) = identity else { return Ok(None) };
            Some(identity.public_key.into())
        }
        VoidReason::UnknownIdentity | VoidReason::ExpiryTooFar | VoidReason::Endorsements => {
            return Ok(None);
        }
    };
    let misconduct = Misconduct::BadItem { block: bytes.into(), item: index, author };
    Ok(Some(Evidence { node: leader.id, key: leader.identity_key, misconduct }))
}

/// Returns all evidence that this node stores, including evidence that does not yet prove
/// misconduct.
///
/// # Errors
/// Any storage error.
pub fn load_all(view: &LedgerView) -> Result<Vec<Evidence>, StorageError> {
    let entries = view.evidence(0, MAX_READ_ITEMS)?;
    Ok(entries.iter().filter_map(|stored| Evidence::decode(&stored.bytes).ok()).collect())
}

/// Returns the height at which the ledger recorded a report against `node` for this kind of
/// misconduct, if it did. The ledger has at most one report per node and kind.
///
/// # Errors
/// See [`ProveError`].
pub fn report_height(
    view: &LedgerView,
    node: NodeId,
    misconduct: &str,
) -> Result<Option<u64>, ProveError> {
    for entry in record_log_entries(view, &RegistryKey::misconduct(node))? {
        let reported: Evidence = cbor::decode(&entry.payload)?;
        if reported.misconduct.code() == misconduct {
            return Ok(Some(entry.height));
        }
    }
    Ok(None)
}

/// Whether the ledger records evidence of any kind of misconduct by `node`.
///
/// # Errors
/// See [`ProveError`].
pub fn is_reported(view: &LedgerView, node: NodeId) -> Result<bool, ProveError> {
    Ok(!record_log_entries(view, &RegistryKey::misconduct(node))?.is_empty())
}
