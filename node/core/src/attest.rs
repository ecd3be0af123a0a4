//! Attestation: a node signs checkpoints of its own ledger, and compares them with the checkpoints
//! of its peers.
//!
//! A checkpoint is at a block boundary. All nodes choose the same boundaries without coordination,
//! so that one proof can carry many signatures. Ledger time is divided into slots of [`SLOT_MS`]. A
//! node signs the first block of each slot, and the newest block if no other follows. An idle
//! network thus signs every block immediately, and a loaded network one block per slot. A node
//! signs only blocks that it has executed, and it executes only blocks that are committed and
//! synced in its own Raft log. A [`Draft`] releases the signature only after the checkpoint itself
//! is synced. Storage refuses a checkpoint that is smaller than one signed before, or that
//! conflicts with it.
//!
//! If a peer's checkpoint contradicts this node's log, the node stores the checkpoint and raises an
//! alarm. The node also forwards the checkpoint, because the peer may have sent a different
//! checkpoint to other nodes. The peer's signatures no longer count. A conflicting checkpoint of
//! the same peer, or the checkpoints of a majority, turn the contradicting checkpoint into
//! [evidence](crate::evidence) that anyone can verify.
//!
//! The node's own reaction depends on how many members contradict it at any one log size:
//! * Fewer than half: the node continues.
//! * Half: the node stops signing until a majority agrees with it again, or until the replacement
//!   of a node leaves fewer than half that contradict it.
//! * More than half: the node halts.
//!
//! A majority's checkpoints are not evidence against a node that executed different blocks: see
//! [`Dispute`].

mod dispute;
mod store;

pub use dispute::Dispute;
pub use store::to_stored_checkpoint;

use std::{collections::BTreeMap, mem, sync::Arc};

use precinto_protocol::{
    block::{Origin, SignedHeader},
    checkpoint::{Checkpoint, SignedCheckpoint},
    evidence::{Evidence, Misconduct},
    hash::Hash,
    identity::{MemberId, NodeId},
    keys::{PublicKey, SigningKey},
    registry::Node,
};
use precinto_storage::{BlockSummary, Head, Ledger, LedgerView, StorageError};

use self::store::{load_stored, prune, unless_writes_disabled};
use crate::{
    LedgerCell,
    boundary::{Boundary, boundary, root_at},
    compare::{EvidenceStrength, PeerComparison, Verdict},
    evidence,
    mutated::mutated,
    provable::{Provable, signer_set},
};

/// Ledger time between two checkpoints under load, in milliseconds. Each checkpoint costs every
/// node an fsync.
pub const SLOT_MS: u64 = 50;

/// Whether `block`, which came after `previous`, is the first of a slot.
pub(crate) fn opens_slot(previous: &BlockSummary, block: &BlockSummary) -> bool {
    previous.time_ms / SLOT_MS != block.time_ms / SLOT_MS
}

/// The identity, key and ledger with which a node attests.
pub struct Attester {
    /// This node.
    pub node: NodeId,
    /// This node's member.
    pub member: MemberId,
    /// The channel and the epoch.
    pub origin: Origin,
    /// This node's attestation key.
    pub key: SigningKey,
    /// The ledger that this node attests.
    pub ledger: LedgerCell,
    /// The ledger versions retained for proofs. Signatures that agree with the ledger are added to
    /// them.
    pub provable: Provable,
}

impl Attester {
    /// Excludes a node's signatures from proofs. Does nothing for this node, whose signatures
    /// always agree with its ledger.
    fn distrust(&self, node: NodeId) -> Result<(), StorageError> {
        if node == self.node { Ok(()) } else { self.provable.distrust(node) }
    }
}

/// An event that the caller must report or act on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Notice {
    /// A peer's checkpoint was dropped.
    Dropped {
        /// The reason, as a stable kebab-case code.
        kind: &'static str,
        /// The peer.
        node: NodeId,
    },
    /// A node signed a history that differs from the one that this node computed.
    Contradiction {
        /// The contradicting checkpoint.
        signed: SignedCheckpoint,
        /// Whether this is the signer's first contradicting checkpoint. If so, the caller forwards
        /// the checkpoint to all nodes.
        first: bool,
    },
    /// Half of the members contradict this node. The node stops signing, and should refuse writes.
    Split {
        /// Leaves in the log.
        size: u64,
    },
    /// The dispute is over: a majority backs this node again, or fewer than half contradict it.
    Upheld,
    /// This node must halt, for this reason.
    Halt(String),
    /// The majority that halted this node lacks blocks that this node executed.
    LostBlocks,
}

/// A checkpoint that is signed, but not yet durable.
pub struct Draft {
    signed: SignedCheckpoint,
    block: BlockSummary,
    ledger: Ledger,
}

impl Draft {
    /// Persists the checkpoint. Costs an fsync.
    ///
    /// # Errors
    /// Any storage error; [`StorageError::ContradictsSigned`] if the checkpoint conflicts with one
    /// that this node signed before.
    pub fn save(self) -> Result<SavedCheckpoint, StorageError> {
        let stored = to_stored_checkpoint(&self.signed);
        self.ledger.save_own_checkpoint(&stored)?;
        prune(&self.ledger, &stored)?;
        Ok(SavedCheckpoint { signed: self.signed, block: self.block })
    }
}

/// A checkpoint of this node that is durable, and so survives a power failure.
pub struct SavedCheckpoint {
    signed: SignedCheckpoint,
    block: BlockSummary,
}

/// The state of a node's attestation: its newest checkpoint, and the comparison with its peers.
pub struct Attestation {
    attester: Attester,
    nodes: Arc<Vec<Node>>,
    /// Parsed attestation keys of the active nodes.
    keys: BTreeMap<NodeId, PublicKey>,
    comparison: PeerComparison,
    disputes: dispute::Disputes,
    /// The checkpoint that this node signed last, possibly before a restart.
    newest: Option<SignedCheckpoint>,
    /// The block at which `newest` ends. `None` if that checkpoint was signed before a restart.
    newest_block: Option<BlockSummary>,
    /// Whether signing is suspended, because neither side of a dispute has a majority.
    suspended: bool,
    halted: bool,
    notices: Vec<Notice>,
}

impl Attestation {
    /// Resumes from the checkpoints and the evidence that the ledger stores. `nodes` are the
    /// registry's nodes.
    ///
    /// # Errors
    /// Any storage error.
    pub fn new(attester: Attester, nodes: Arc<Vec<Node>>) -> Result<Attestation, StorageError> {
        let mut comparison = PeerComparison::new(attester.member.clone(), &nodes);
        let newest = load_stored(&attester, &nodes, &mut comparison)?;
        Ok(Attestation {
            attester,
            keys: attestation_keys(&nodes),
            nodes,
            comparison,
            disputes: dispute::Disputes::default(),
            newest,
            newest_block: None,
            suspended: false,
            halted: false,
            notices: Vec::new(),
        })
    }

    /// Updates the registry's nodes. The replacement of a node may end a dispute.
    pub fn set_nodes(&mut self, nodes: Arc<Vec<Node>>) {
        self.comparison.set_nodes(&nodes);
        self.keys = attestation_keys(&nodes);
        self.nodes = nodes;
        self.apply_verdict();
    }

    /// Returns the checkpoint that this node signed last. It is durable, so it may be sent at any
    /// time.
    pub fn newest(&self) -> Option<&SignedCheckpoint> {
        self.newest.as_ref()
    }

    /// Returns the notices since the last call.
    pub fn take_notices(&mut self) -> Vec<Notice> {
        mem::take(&mut self.notices)
    }

    /// Signs the first block of the newest slot. If no block has arrived for a while (`is_idle`),
    /// signs the newest block instead. Returns `None` if that block is already signed, or if this
    /// node must not sign. `time_s` is the Unix time of the signature, in seconds.
    ///
    /// The caller must save the draft and report the result with
    /// [`Attestation::handle_save_result`] before it drafts the next checkpoint.
    ///
    /// # Errors
    /// Any storage error.
    pub fn draft(&self, is_idle: bool, time_s: u64) -> Result<Option<Draft>, StorageError> {
        if self.suspended || self.halted || !self.is_active_in_registry() {
            return Ok(None);
        }
        let ledger = self.attester.ledger.get();
        let Some(Head { mut block, .. }) = ledger.head() else { return Ok(None) };
        if !is_idle {
            let view = ledger.view();
            // Skip a slot in which this node has already signed a block. Skip it only if that block
            // is still in the ledger, because a snapshot might have replaced the ledger since.
            if let Some(signed) = &self.newest_block
                && !opens_slot(signed, &block)
                && view.summary(signed.height)?.as_ref() == Some(signed)
            {
                return Ok(None);
            }
            block = first_of_slot(&view, block)?;
        }
        if mutated("sign-below") && block.height % 2 == 1 {
            block = ledger.view().summary(block.height.saturating_sub(2))?.unwrap_or(block);
        }
        let checkpoint = self.checkpoint_at(&block);
        // Skip the empty log, and the checkpoint that is already signed.
        //
        // A checkpoint that is smaller than the last signed one normally indicates a fault. It is
        // still drafted, so that storage refuses it and the node halts. The first block of a slot
        // is the exception and is skipped, because the node may have signed a later block of that
        // slot while the network was idle.
        let skip = self.newest.map_or(checkpoint.size == 0, |newest| {
            newest.checkpoint == checkpoint || !is_idle && checkpoint.size < newest.checkpoint.size
        });
        Ok((!skip).then(|| Draft { signed: self.sign(checkpoint, time_s), block, ledger }))
    }

    /// Returns the attested log size: the largest size that the required number of members have
    /// signed.
    ///
    /// # Errors
    /// Any storage error.
    pub fn attested_size(&self) -> Result<u64, StorageError> {
        let signers = signer_set(&self.attester.ledger.view())?;
        let local_size = self.newest.map_or(0, |newest| newest.checkpoint.size);
        Ok(self.comparison.attested_size(&signers, (self.attester.node, local_size)))
    }

    /// Returns the log size that more than half of the members have signed, as a proof requires.
    ///
    /// # Errors
    /// Any storage error.
    pub fn majority_signed_size(&self) -> Result<u64, StorageError> {
        let signers = signer_set(&self.attester.ledger.view())?;
        let local_size = self.newest.map_or(0, |newest| newest.checkpoint.size);
        Ok(self.comparison.size_signed_by(
            signers.majority(),
            &signers,
            (self.attester.node, local_size),
        ))
    }

    /// Handles the result of saving a draft. Returns the checkpoint if it may now be sent to peers.
    ///
    /// # Errors
    /// Any storage error, after which the node must stop.
    pub fn handle_save_result(
        &mut self,
        saved: Result<SavedCheckpoint, StorageError>,
    ) -> Result<Option<SignedCheckpoint>, StorageError> {
        if let Err(error @ StorageError::ContradictsSigned { .. }) = saved {
            self.halt(format!("this node contradicts its own earlier checkpoint: {error}"));
            return Ok(None);
        }
        let Some(SavedCheckpoint { signed, block }) = unless_writes_disabled(saved)? else {
            return Ok(None);
        };
        self.newest = Some(signed);
        self.newest_block = Some(block);
        self.attester.provable.add_cosignature(&signed)?;
        self.strengthen_evidence(&signed)?;
        Ok(Some(signed))
    }

    /// Receives a checkpoint from the peer `from`, which either signed it or forwards it for
    /// another node.
    ///
    /// # Errors
    /// Any storage error, after which the node must stop.
    pub fn receive_checkpoint(
        &mut self,
        signed: SignedCheckpoint,
        from: NodeId,
    ) -> Result<(), StorageError> {
        let key = self.keys.get(&signed.node);
        let matches_origin = self.matches_origin(&signed.checkpoint);
        if matches_origin && key.is_none() && signed.node == from {
            // The peer was just retired, or this ledger has not reached its registration yet.
            return Ok(());
        }
        let is_signed_by_peer =
            signed.node != self.attester.node && key.is_some_and(|key| signed.verify(key));
        if !matches_origin || !is_signed_by_peer {
            self.report_dropped("bad-checkpoint", from);
            return Ok(());
        }
        self.compare_with_log(signed)
    }

    /// Returns the header of this node's block at log size `size`. The caller sends it to the peers
    /// when a checkpoint of that size contradicts this node's log.
    ///
    /// # Errors
    /// As [`Attestation::receive_header`].
    pub fn header_at_size(&self, size: u64) -> Result<Option<SignedHeader>, StorageError> {
        evidence::header_at_size(&self.attester.ledger.view(), size)
    }

    /// Compares the checkpoints that were waiting for this node's log to grow, if the log is now
    /// long enough.
    ///
    /// # Errors
    /// Any storage error, after which the node must stop.
    pub fn check_waiting(&mut self) -> Result<(), StorageError> {
        let size = self.attester.ledger.view().head()?.map_or(0, |head| head.block.log_size);
        let waiting = self.comparison.take_waiting(size);
        waiting.into_iter().try_for_each(|signed| self.compare_with_log(signed))
    }

    /// Returns the height of the newest state that can be proven; 0 if there is none.
    pub fn proven_height(&self) -> u64 {
        self.attester.provable.proven().map_or(0, |proven| proven.version.block.height)
    }

    fn checkpoint_at(&self, summary: &BlockSummary) -> Checkpoint {
        Checkpoint {
            genesis: self.attester.origin.channel,
            epoch: u64::from(self.attester.origin.epoch),
            size: summary.log_size,
            root: summary.log_root,
        }
    }

    /// Whether the checkpoint belongs to this channel and epoch.
    fn matches_origin(&self, checkpoint: &Checkpoint) -> bool {
        let Origin { channel, epoch } = self.attester.origin;
        checkpoint.genesis == channel && checkpoint.epoch == u64::from(epoch)
    }

    fn sign(&self, checkpoint: Checkpoint, time_s: u64) -> SignedCheckpoint {
        SignedCheckpoint::sign(checkpoint, self.attester.node, time_s, &self.attester.key)
    }

    /// Whether this node is active in the registry, so that its signature counts. A joining node
    /// might not have reached its own registration yet.
    fn is_active_in_registry(&self) -> bool {
        self.nodes.iter().any(|node| node.id == self.attester.node && node.is_active())
    }

    fn compare_with_log(&mut self, signed: SignedCheckpoint) -> Result<(), StorageError> {
        let view = self.attester.ledger.view();
        match boundary(&view, signed.checkpoint.size)? {
            Boundary::At(summary) if summary.log_root == signed.checkpoint.root => {
                self.record_agreement(&signed)?;
            }
            Boundary::At(_) => self.record_contradiction(signed)?,
            Boundary::Ahead => self.comparison.add_waiting(signed),
            // No honest node signs a log size that ends inside a block, but such a checkpoint
            // misleads nobody if its root is correct.
            Boundary::Within => match root_at(&view, signed.checkpoint.size)? {
                Some(root) if root != signed.checkpoint.root => {
                    self.record_contradiction(signed)?
                }
                _ => self.report_dropped("checkpoint-within-block", signed.node),
            },
            Boundary::Unknown => {}
        }
        Ok(())
    }

    fn record_agreement(&mut self, signed: &SignedCheckpoint) -> Result<(), StorageError> {
        self.attester.provable.add_cosignature(signed)?;
        if !self.comparison.record_agreement(signed.node, signed.checkpoint.size) {
            return Ok(());
        }
        let ledger = self.attester.ledger.get();
        let stored = to_stored_checkpoint(signed);
        if unless_writes_disabled(ledger.save_peer_checkpoint(&stored))?.is_some() {
            unless_writes_disabled(prune(&ledger, &stored))?;
        }
        self.strengthen_evidence(signed)?;
        self.apply_verdict();
        Ok(())
    }

    fn record_contradiction(&mut self, signed: SignedCheckpoint) -> Result<(), StorageError> {
        let node = signed.node;
        let size = signed.checkpoint.size;
        if let Some(previous) = self.comparison.contradiction(node, size).copied() {
            // The node either repeated its checkpoint, or signed different roots for the same size.
            return match previous.checkpoint.conflicts_with(&signed.checkpoint) {
                true => self.store_equivocation(previous, signed),
                false => Ok(()),
            };
        }
        let first = self.comparison.evidence_strength(node).is_none();
        self.notices.push(Notice::Contradiction { signed, first });
        self.comparison.record_contradiction(signed);
        self.attester.distrust(node)?;
        self.build_evidence(&signed)?;
        self.apply_verdict();
        Ok(())
    }

    /// Uses a checkpoint that agrees with this node's log to strengthen the evidence against
    /// contradicting nodes.
    fn strengthen_evidence(&mut self, agreeing: &SignedCheckpoint) -> Result<(), StorageError> {
        let unproven =
            self.comparison.unproven_contradictions(agreeing.node, agreeing.checkpoint.size);
        unproven.iter().try_for_each(|signed| self.build_evidence(signed))
    }

    /// Builds and stores evidence against the signer of `signed`, which contradicts this node.
    fn build_evidence(&mut self, signed: &SignedCheckpoint) -> Result<(), StorageError> {
        let view = self.attester.ledger.view();
        let evidence = evidence::build_against_signer(
            &view,
            signed,
            &self.nodes,
            self.may_outvote(&view, signed)?,
        )?;
        evidence.map_or(Ok(()), |evidence| self.store_evidence(&evidence))
    }

    /// Stores evidence that one node signed two checkpoints that conflict with each other. Both
    /// also contradict this node's log.
    fn store_equivocation(
        &mut self,
        first: SignedCheckpoint,
        second: SignedCheckpoint,
    ) -> Result<(), StorageError> {
        let Some(accused) = self.nodes.iter().find(|node| node.id == first.node) else {
            return Ok(());
        };
        let misconduct = Misconduct::TwoHistories { first, second, path: Vec::new() };
        self.store_evidence(&Evidence {
            node: accused.id,
            key: accused.attestation_key,
            misconduct,
        })
    }

    /// Stores evidence if it is stronger than the existing evidence against the same node.
    fn store_evidence(&mut self, evidence: &Evidence) -> Result<(), StorageError> {
        if self.comparison.evidence_strength(evidence.node) == Some(EvidenceStrength::Equivocated) {
            return Ok(());
        }
        let strength = evidence_strength(evidence, &self.attester.origin.channel, &self.nodes);
        if self.comparison.evidence_strength(evidence.node) < Some(strength)
            && unless_writes_disabled(self.attester.ledger.get().save_evidence(&evidence.encode()))?
                .is_some()
        {
            self.comparison.set_evidence_strength(evidence.node, strength);
            self.disputes.messages_due = true;
        }
        Ok(())
    }

    fn apply_verdict(&mut self) {
        match self.comparison.verdict() {
            Verdict::Upheld => {
                if mem::take(&mut self.suspended) {
                    self.notices.push(Notice::Upheld);
                }
            }
            Verdict::Split { size } => {
                if !mem::replace(&mut self.suspended, true) {
                    self.notices.push(Notice::Split { size });
                }
            }
            Verdict::Refuted { size, against } => self.halt(format!(
                "the checkpoints of {against} of {} members at size {size} contradict this \
                 node's root",
                self.comparison.member_count()
            )),
        }
    }

    fn halt(&mut self, reason: String) {
        if !mem::replace(&mut self.halted, true) {
            self.notices.push(Notice::Halt(reason));
        }
    }

    fn report_dropped(&mut self, kind: &'static str, node: NodeId) {
        self.notices.push(Notice::Dropped { kind, node });
    }
}

/// Parses the attestation keys of the active nodes. A node with an invalid key is left out.
fn attestation_keys(nodes: &[Node]) -> BTreeMap<NodeId, PublicKey> {
    let key = |node: &Node| Some((node.id, PublicKey::from_bytes(&node.attestation_key).ok()?));
    nodes.iter().filter(|node| node.is_active()).filter_map(key).collect()
}

/// Returns the first stored block in the slot of `block`.
fn first_of_slot(view: &LedgerView, mut block: BlockSummary) -> Result<BlockSummary, StorageError> {
    while let Some(previous) =
        block.height.checked_sub(1).map(|height| view.summary(height)).transpose()?
        && let Some(previous) = previous
        && !opens_slot(&previous, &block)
    {
        block = previous;
    }
    Ok(block)
}

/// Returns the strength of this evidence against the accused node.
fn evidence_strength(evidence: &Evidence, channel: &Hash, nodes: &[Node]) -> EvidenceStrength {
    match (evidence.verify(channel, nodes), &evidence.misconduct) {
        (Err(_), _) => EvidenceStrength::Unproven,
        (Ok(_), Misconduct::Outvoted { .. }) => EvidenceStrength::Outvoted,
        (Ok(_), _) => EvidenceStrength::Equivocated,
    }
}
