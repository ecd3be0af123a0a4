//! Determines which node is at fault when histories differ.
//!
//! A voter that was restored from an old disk copy has lost blocks that it acknowledged. Its vote
//! can therefore elect a leader that lacks those blocks. The majority then contradicts the nodes
//! that still hold the blocks, although these nodes did nothing wrong. Therefore:
//!
//! * Every node regularly sends its peers the header of the block that it signed last. The
//!   majority's checkpoints are evidence against a node (`Misconduct::Outvoted`) if it computed a
//!   different root from the same blocks, but not if it executed different blocks.
//! * Nodes with different histories exchange the signatures that they hold, which exposes a node
//!   that signed both.

use std::{collections::BTreeMap, mem};

use minicbor::{Decode, Encode};
use precinto_protocol::{
    block::SignedHeader,
    cbor,
    checkpoint::{Checkpoint, SignedCheckpoint},
    evidence::{Evidence, Misconduct},
    hash::Hash,
    identity::NodeId,
    keys::verify_signature,
    registry::{Node, NodeRole},
};
use precinto_storage::{LedgerView, StorageError};

use super::{Attestation, Notice, evidence_strength, store::unless_writes_disabled};
use crate::{
    boundary::{first_block_where, root_at},
    compare::{EvidenceStrength, Verdict},
    evidence,
};

/// A contradicting node is expected to send its block header within this many calls of
/// [`Attestation::review_disputes`].
const GRACE_REVIEWS: u8 = 3;

/// A message that nodes send only after their histories have diverged.
#[derive(Debug, Clone, Encode, Decode)]
pub enum Dispute {
    /// The sender's log contradicts the receiver's. This message is needed because a receiver whose
    /// log is shorter cannot detect the contradiction from the sender's checkpoint alone.
    #[n(0)]
    Differs {
        /// The sender's newest checkpoint.
        #[n(0)]
        signed: SignedCheckpoint,
        /// A size at which the logs differ.
        #[n(1)]
        size: u64,
        /// Consistency path from that size to the checkpoint; empty at equal sizes.
        #[n(2)]
        path: Vec<Hash>,
        /// Whether the sender's ledger lacks the block whose header the receiver sent. This only
        /// affects how the receiver explains its halt to its node operator.
        #[n(3)]
        lacks_block: bool,
    },
    /// A checkpoint that agrees with the sender's history: the newest one that the sender has
    /// stored for one of its peers. The checkpoint might be outdated, so it never counts towards a
    /// halt.
    #[n(1)]
    Signed(#[n(0)] SignedCheckpoint),
    /// Evidence that a node signed two histories. The sender may be unable to record the evidence
    /// on the ledger, so it lets the receiver try too.
    #[n(2)]
    Proven(#[n(0)] Box<Evidence>),
}

/// The block headers that active peers sent, and the progress of the disputes with them.
#[derive(Default)]
pub(super) struct Disputes {
    peers: BTreeMap<NodeId, PeerDispute>,
    /// Whether dispute messages are due.
    pub(super) messages_due: bool,
    /// Whether [`Notice::LostBlocks`] was already reported.
    lost_blocks_reported: bool,
}

#[derive(Default, Clone, Copy)]
struct PeerDispute {
    /// The newest header that the peer sent.
    header: Option<SignedHeader>,
    /// Whether that header arrived when `review_count` was at least [`GRACE_REVIEWS`]. Peers send a
    /// header at every review interval, so such a header cannot be older than the contradiction.
    header_is_current: bool,
    /// Number of calls of [`Attestation::review_disputes`] since the peer first contradicted this
    /// node.
    review_count: u8,
    /// Whether the peer reported that it lacks this node's block.
    lacks_block: bool,
}

/// The relation of a peer's block to this ledger.
#[derive(PartialEq, Eq)]
enum PeerBlock {
    /// The peer sent no header, or its header is neither in this ledger nor signed by a voter.
    Unknown,
    /// This ledger has the block. The value is the log's size after the block.
    Same(u64),
    /// This ledger covers the block's Raft index, but does not contain the block.
    Conflicting,
    /// The block's Raft index is before the start of this ledger, or after its end.
    OutOfRange,
}

impl Attestation {
    /// Returns the header of the block that this node signed last. The caller sends it to all peers
    /// regularly.
    ///
    /// # Errors
    /// Any storage error.
    pub fn last_signed_header(&self) -> Result<Option<SignedHeader>, StorageError> {
        let view = self.attester.ledger.view();
        match self.newest.map(|signed| signed.checkpoint) {
            Some(local_checkpoint)
                if root_at(&view, local_checkpoint.size)? == Some(local_checkpoint.root) =>
            {
                evidence::header_at_size(&view, local_checkpoint.size)
            }
            _ => Ok(None),
        }
    }

    /// Receives the header of a block that the peer `from` has executed.
    ///
    /// # Errors
    /// Any storage error, after which the node must stop.
    pub fn receive_header(
        &mut self,
        peer_header: &SignedHeader,
        from: NodeId,
    ) -> Result<(), StorageError> {
        unless_writes_disabled(evidence::compare_blocks(
            &self.attester.ledger.get(),
            peer_header,
            &self.nodes,
        ))?;
        if self.keys.contains_key(&from) && peer_header.header.origin == self.attester.origin {
            let peer_dispute = self.disputes.peers.entry(from).or_default();
            // Compare terms first: a node restored from a disk copy continues at a lower index, but
            // in a later term.
            let position = |signed: &SignedHeader| (signed.header.term, signed.header.raft_index);
            if peer_dispute.header.is_none_or(|known| position(&known) <= position(peer_header)) {
                peer_dispute.header = Some(*peer_header);
                peer_dispute.header_is_current = peer_dispute.review_count >= GRACE_REVIEWS;
            }
        }
        Ok(())
    }

    /// Examines the open contradictions again, and schedules the messages about them again. Call
    /// this at the interval at which peers send their block headers.
    ///
    /// # Errors
    /// Any storage error, after which the node must stop.
    pub fn review_disputes(&mut self) -> Result<(), StorageError> {
        self.disputes.messages_due = true;
        for signed in self.comparison.unproven_contradictions(self.attester.node, u64::MAX) {
            let peer_dispute = self.disputes.peers.entry(signed.node).or_default();
            peer_dispute.review_count = peer_dispute.review_count.saturating_add(1);
            self.build_evidence(&signed)?;
        }
        self.explain_halt()
    }

    /// Returns the messages that are due, each with its receiver.
    ///
    /// # Errors
    /// Any storage error.
    pub fn take_disputes(&mut self) -> Result<Vec<(NodeId, Dispute)>, StorageError> {
        let mut messages = Vec::new();
        if !mem::take(&mut self.disputes.messages_due) {
            return Ok(messages);
        }
        let view = self.attester.ledger.view();
        let peers = || self.keys.keys().copied().filter(|node| *node != self.attester.node);
        // An opponent is an active node with another history. The two logs differ at `size`.
        for (opponent, size) in self.comparison.opponents() {
            for signer in peers() {
                let last = view.last_checkpoint(signer)?;
                let last = last.and_then(|stored| cbor::decode(&stored.bytes).ok());
                messages.extend(last.map(|signed| (opponent, Dispute::Signed(signed))));
            }
            messages.extend(
                self.divergence_message(&view, opponent, size)?.map(|message| (opponent, message)),
            );
        }
        if self.keys.keys().any(|node| {
            self.comparison.evidence_strength(*node) == Some(EvidenceStrength::Equivocated)
        }) {
            for stored in evidence::load_all(&view)? {
                let report_height =
                    evidence::report_height(&view, stored.node, stored.misconduct.code());
                if self.is_equivocation(&stored) && !matches!(report_height, Ok(Some(_))) {
                    messages.extend(peers().map(|to| (to, Dispute::Proven(stored.clone().into()))));
                }
            }
        }
        Ok(messages)
    }

    /// Receives a message from the peer `from`.
    ///
    /// # Errors
    /// Any storage error, after which the node must stop.
    pub fn receive_dispute(&mut self, message: Dispute, from: NodeId) -> Result<(), StorageError> {
        let view = self.attester.ledger.view();
        let evidence = match message {
            Dispute::Differs { signed, size, path, lacks_block } => {
                let differs = |local_checkpoint: Checkpoint| {
                    local_checkpoint.conflicts_with(&signed.checkpoint)
                        || local_checkpoint.conflicts_along(&signed.checkpoint, &path)
                };
                if signed.node == from
                    && self.is_valid_checkpoint(&signed)
                    && let Some(root) = root_at(&view, size)?
                    && differs(Checkpoint { size, root, ..signed.checkpoint })
                {
                    self.disputes.peers.entry(from).or_default().lacks_block = lacks_block;
                    self.disputes.messages_due |= self.comparison.record_divergence(from, size);
                    self.apply_verdict();
                }
                return self.explain_halt();
            }
            Dispute::Signed(signed) if self.is_valid_checkpoint(&signed) => {
                let may_outvote = false;
                evidence::build_against_signer(&view, &signed, &self.nodes, may_outvote)?
            }
            Dispute::Signed(_) => None,
            Dispute::Proven(evidence) => Some(*evidence),
        };
        let Some(evidence) = evidence.filter(|evidence| self.is_equivocation(evidence)) else {
            return Ok(());
        };
        self.attester.distrust(evidence.node)?;
        self.store_evidence(&evidence)
    }

    /// Whether a majority's checkpoints may serve as evidence against the signer of `signed`. They
    /// must not if the signer could have executed different blocks, because an honest node would
    /// then contradict this ledger too.
    pub(super) fn may_outvote(
        &self,
        view: &LedgerView,
        signed: &SignedCheckpoint,
    ) -> Result<bool, StorageError> {
        let peer_dispute = self.peer_dispute(signed.node);
        Ok(match self.locate_peer_block(view, signed.node)? {
            PeerBlock::Conflicting | PeerBlock::OutOfRange => false,
            PeerBlock::Same(size)
                if size >= signed.checkpoint.size || peer_dispute.header_is_current =>
            {
                true
            }
            // The peer has sent no header that covers the contradiction. A missing header alone
            // proves nothing: the peer might have crashed, or might run an earlier release.
            PeerBlock::Same(_) | PeerBlock::Unknown => {
                peer_dispute.review_count >= GRACE_REVIEWS
                    && agreed_in_this_term(view, signed.node)?
            }
        })
    }

    fn peer_dispute(&self, node: NodeId) -> PeerDispute {
        self.disputes.peers.get(&node).copied().unwrap_or_default()
    }

    fn locate_peer_block(
        &self,
        view: &LedgerView,
        node: NodeId,
    ) -> Result<PeerBlock, StorageError> {
        let Some(signed) = self.peer_dispute(node).header else { return Ok(PeerBlock::Unknown) };
        let index = signed.header.raft_index;
        let content = signed.header.content;
        let is_signer = |voter: &Node| {
            voter.role == NodeRole::Voter
                && signed.verify_with(&voter.identity_key, &verify_signature)
        };
        Ok(match first_block_where(view, |block| block.raft_index >= index)? {
            Some(local_block)
                if (local_block.raft_index, local_block.raft_term, local_block.content_hash)
                    == (index, signed.header.term, content) =>
            {
                PeerBlock::Same(local_block.log_size)
            }
            _ if !self.nodes.iter().any(is_signer) => PeerBlock::Unknown,
            Some(local_block) if view.summary(local_block.height.saturating_sub(1))?.is_some() => {
                PeerBlock::Conflicting
            }
            _ => PeerBlock::OutOfRange,
        })
    }

    fn divergence_message(
        &self,
        view: &LedgerView,
        opponent: NodeId,
        size: u64,
    ) -> Result<Option<Dispute>, StorageError> {
        let Some(signed) = self.newest else { return Ok(None) };
        let local_checkpoint = signed.checkpoint;
        let size = size.min(signed.checkpoint.size);
        let Some(root) = root_at(view, size)? else { return Ok(None) };
        let path = evidence::build_consistency_path(
            view,
            &Checkpoint { size, root, ..local_checkpoint },
            local_checkpoint.size,
        )?;
        let lacks_block = self.locate_peer_block(view, opponent)? == PeerBlock::Conflicting;
        Ok(path.map(|path| Dispute::Differs { signed, size, path, lacks_block }))
    }

    /// Whether an active node signed the checkpoint, for this ledger and epoch.
    fn is_valid_checkpoint(&self, signed: &SignedCheckpoint) -> bool {
        self.matches_origin(&signed.checkpoint)
            && self.keys.get(&signed.node).is_some_and(|key| signed.verify(key))
    }

    /// Whether the evidence proves that an active node signed two histories.
    fn is_equivocation(&self, evidence: &Evidence) -> bool {
        matches!(evidence.misconduct, Misconduct::TwoHistories { .. })
            && self.keys.contains_key(&evidence.node)
            && evidence_strength(evidence, &self.attester.origin.channel, &self.nodes)
                == EvidenceStrength::Equivocated
    }

    /// Reports [`Notice::LostBlocks`], at most once, if the majority that halted this node has
    /// executed different blocks.
    fn explain_halt(&mut self) -> Result<(), StorageError> {
        if self.disputes.lost_blocks_reported
            || !matches!(self.comparison.verdict(), Verdict::Refuted { .. })
        {
            return Ok(());
        }
        let view = self.attester.ledger.view();
        let mut nodes_lacking_block = Vec::new();
        for node in self.comparison.opponents().into_keys() {
            if self.peer_dispute(node).lacks_block
                || self.locate_peer_block(&view, node)? == PeerBlock::Conflicting
            {
                nodes_lacking_block.push(node);
            }
        }
        if self.comparison.is_majority(&nodes_lacking_block) {
            self.disputes.lost_blocks_reported = true;
            self.notices.push(Notice::LostBlocks);
        }
        Ok(())
    }
}

/// Whether `node` signed one of this ledger's blocks that has the same Raft term as the newest
/// block. Acknowledged blocks can be lost only in an election, which starts a new term. A node that
/// agreed in this term is therefore assumed to have executed the same blocks as this node.
fn agreed_in_this_term(view: &LedgerView, node: NodeId) -> Result<bool, StorageError> {
    let (Some(agreed), Some(head)) = (view.last_checkpoint(node)?, view.head()?) else {
        return Ok(false);
    };
    let block = first_block_where(view, |block| block.log_size >= agreed.size)?;
    Ok(block.is_some_and(|block| {
        block.log_root == agreed.root && block.raft_term == head.block.raft_term
    }))
}
