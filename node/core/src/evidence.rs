//! Builds evidence of misconduct by nodes from the contents of this node's ledger.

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
    boundary::{first_block, root_at},
    log_path,
    prove::{ProveError, log_entries},
};

/// The best that can be shown against the node that signed `signed`, which contradicts this ledger: another
/// checkpoint of its own, or else, if `may_outvote`, those of other members, which may be too few to convict it.
/// `None` if this ledger cannot tell what is true.
pub(crate) fn against(
    view: &LedgerView,
    signed: &SignedCheckpoint,
    nodes: &[Node],
    may_outvote: bool,
) -> Result<Option<Evidence>, StorageError> {
    let accused = nodes.iter().find(|node| node.id == signed.node);
    let (Some(accused), Some(root)) = (accused, root_at(view, signed.checkpoint.size)?) else {
        return Ok(None);
    };
    let truth = Checkpoint { root, ..signed.checkpoint };
    let misconduct = match two_histories(view, signed, &truth)? {
        Some(misconduct) => misconduct,
        None => outvoted(view, signed, &truth, if may_outvote { nodes } else { &[] })?,
    };
    Ok(Some(Evidence { node: accused.id, key: accused.attestation_key, misconduct }))
}

/// That the same node also signed what is true. `truth` is what it should have signed.
fn two_histories(
    view: &LedgerView,
    signed: &SignedCheckpoint,
    truth: &Checkpoint,
) -> Result<Option<Misconduct>, StorageError> {
    // Only what agrees with this ledger is stored.
    let Some(stored) = view.checkpoints(signed.node, truth.size, 1)?.pop() else { return Ok(None) };
    let Ok(second) = cbor::decode(&stored.bytes) else { return Ok(None) };
    let path = path(view, truth, stored.size)?;
    Ok(path.map(|path| Misconduct::TwoHistories { first: *signed, second, path }))
}

/// That other members signed what is true, as many of them as signed the same; none, if nothing shows that what they
/// signed begins with it.
fn outvoted(
    view: &LedgerView,
    signed: &SignedCheckpoint,
    truth: &Checkpoint,
    nodes: &[Node],
) -> Result<Misconduct, StorageError> {
    let mut by_size: BTreeMap<u64, BTreeMap<&MemberId, SignedCheckpoint>> = BTreeMap::new();
    for node in nodes.iter().filter(|node| node.is_active() && node.id != signed.node) {
        for stored in view.checkpoints(node.id, truth.size, MAX_READ_ITEMS)? {
            if let Ok(other) = cbor::decode::<SignedCheckpoint>(&stored.bytes) {
                by_size.entry(stored.size).or_default().entry(&node.member).or_insert(other);
            }
        }
    }
    let most = by_size.into_values().max_by_key(BTreeMap::len).unwrap_or_default();
    let mut others: Vec<SignedCheckpoint> = most.into_values().collect();
    others.sort_unstable_by_key(|other| other.node);
    let other = others.first().map_or(*truth, |other| other.checkpoint);
    let checkpoint = *signed;
    Ok(match path(view, truth, other.size)? {
        Some(path) => {
            let cosignatures = others.iter().map(Cosignature::from).collect();
            Misconduct::Outvoted { checkpoint, other, path, cosignatures }
        }
        None => {
            let (path, cosignatures) = (Vec::new(), Vec::new());
            Misconduct::Outvoted { checkpoint, other: *truth, path, cosignatures }
        }
    })
}

/// The path that shows what the log of `size` leaves begins with: empty at the size of `truth`, `None` if
/// there is none to show.
pub(crate) fn path(
    view: &LedgerView,
    truth: &Checkpoint,
    size: u64,
) -> Result<Option<Vec<Hash>>, StorageError> {
    if size == truth.size {
        return Ok(Some(Vec::new()));
    }
    // Every log begins with the empty one; and a ledger that came by a snapshot may lack what is older.
    let proof = log_path(view, |node| consistency_proof(truth.size, size, node))?;
    let proof = proof.filter(|_| truth.size > 0);
    Ok(proof.map(|proof| consistency_path(truth.size, &truth.root, &proof)))
}

/// Keeps evidence against the leader that signed the block with these `effects`, if it had to refuse an
/// item: once for each leader.
///
/// # Errors
/// Those of storage.
pub fn keep_blame(
    ledger: &Ledger,
    effects: &BlockEffects,
    nodes: &[Node],
) -> Result<(), StorageError> {
    let view = ledger.view();
    for (item, reason) in effects.blamed() {
        if let Some(evidence) = bad_item(&view, (effects.height, item), reason, nodes)? {
            return keep_once(ledger, &evidence);
        }
    }
    Ok(())
}

/// The header of the block in which the log reached `size` leaves: whoever has another one for its place can
/// convict the leader that signed both.
pub(crate) fn block_around(
    view: &LedgerView,
    size: u64,
) -> Result<Option<SignedHeader>, StorageError> {
    let block = first_block(view, |block| block.log_size >= size)?;
    block.map_or(Ok(None), |block| signed_header(view, block.height))
}

/// Compares a block that a peer has with the one that this ledger has at its place; see [`keep_two_blocks`].
pub(crate) fn compare_blocks(
    ledger: &Ledger,
    theirs: &SignedHeader,
    nodes: &[Node],
) -> Result<(), StorageError> {
    let (view, index) = (ledger.view(), theirs.header.raft_index);
    let Some(own) = first_block(&view, |block| block.raft_index >= index)? else { return Ok(()) };
    if own.content == theirs.header.content {
        let before = view.summary(own.height.saturating_sub(1))?;
        if before.is_some_and(|it| it.content == theirs.header.previous) {
            // The usual case, for which the block need not be read.
            return Ok(());
        }
    }
    let own = signed_header(&view, own.height)?;
    own.map_or(Ok(()), |own| keep_two_blocks(ledger, [own, *theirs], nodes))
}

/// Keeps evidence against the leader that signed both blocks, if it did, and they are two for one place. The first
/// is this node's own.
///
/// # Errors
/// Those of storage.
pub fn keep_two_blocks(
    ledger: &Ledger,
    [first, second]: [SignedHeader; 2],
    nodes: &[Node],
) -> Result<(), StorageError> {
    let Some(leader) = leader(second.header.leader, nodes) else { return Ok(()) };
    let misconduct = Misconduct::TwoBlocks { first, second };
    let evidence = Evidence { node: leader.id, key: leader.identity_key, misconduct };
    // Most are one and the same block, or have places of their own.
    match evidence.verify(&first.header.origin.channel, nodes) {
        Ok(_) => keep_once(ledger, &evidence),
        Err(_) => Ok(()),
    }
}

fn signed_header(view: &LedgerView, height: u64) -> Result<Option<SignedHeader>, StorageError> {
    let block = view.block(height)?.and_then(|bytes| Block::decode(&bytes).ok());
    Ok(block.map(|block| block.signed_header()))
}

fn leader(key: KeyId, nodes: &[Node]) -> Option<&Node> {
    nodes.iter().find(|node| KeyId::of(&node.identity_key) == key)
}

/// Keeps evidence unless there is some of this kind against this node.
fn keep_once(ledger: &Ledger, evidence: &Evidence) -> Result<(), StorageError> {
    let same = |it: &Evidence| {
        it.node == evidence.node && it.misconduct.code() == evidence.misconduct.code()
    };
    if kept(&ledger.view())?.iter().any(same) {
        return Ok(());
    }
    ledger.save_evidence(&evidence.encode()).map(drop)
}

/// `None` if the item shows it only together with the registry, or the leader is unknown.
fn bad_item(
    view: &LedgerView,
    (height, item): (u64, usize),
    reason: VoidReason,
    nodes: &[Node],
) -> Result<Option<Evidence>, StorageError> {
    let index = item as u32;
    let Some(bytes) = view.block(height)? else { return Ok(None) };
    let Ok(block) = Block::decode(&bytes) else { return Ok(None) };
    let Some(leader) = leader(block.header.leader, nodes) else { return Ok(None) };
    let author = match reason {
        VoidReason::Malformed | VoidReason::WrongChannel => None,
        VoidReason::BadSignature => {
            let item = Block::item_of(&bytes, index).and_then(|it| Transaction::decode(it).ok());
            let Some(item) = item else { return Ok(None) };
            let key = RegistryKey::identity(&item.statement.key_id());
            let identity = view.state(key.as_bytes())?;
            let identity = identity.and_then(|it| cbor::decode::<Identity>(&it).ok());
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

/// All evidence that this node keeps, also what does not convict anybody (yet).
///
/// # Errors
/// Those of storage.
pub fn kept(view: &LedgerView) -> Result<Vec<Evidence>, StorageError> {
    let kept = view.evidence(0, MAX_READ_ITEMS)?;
    Ok(kept.iter().filter_map(|it| Evidence::decode(&it.bytes).ok()).collect())
}

/// Height of the block in which evidence of this kind of misconduct against `node` was put on the ledger, if it
/// was. There is one for each kind.
///
/// # Errors
/// See [`ProveError`].
pub fn notarized(
    view: &LedgerView,
    node: NodeId,
    misconduct: &str,
) -> Result<Option<u64>, ProveError> {
    for entry in log_entries(view, &RegistryKey::misconduct(node))? {
        let reported: Evidence = cbor::decode(&entry.payload)?;
        if reported.misconduct.code() == misconduct {
            return Ok(Some(entry.height));
        }
    }
    Ok(None)
}

/// Whether the ledger has a report of any misconduct of a node.
///
/// # Errors
/// See [`ProveError`].
pub fn is_reported(view: &LedgerView, node: NodeId) -> Result<bool, ProveError> {
    Ok(!log_entries(view, &RegistryKey::misconduct(node))?.is_empty())
}
