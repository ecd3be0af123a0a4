//! Determines which node is at fault when histories differ.
//!
//! A voter that was restored from a disk copy can elect a leader that lacks acknowledged blocks.
//! The majority then contradicts the nodes that hold those blocks, although they did nothing wrong.
//! Therefore:
//!
//! * Every node regularly sends its peers the header of the block that it signed last. A node that
//!   executed other blocks is not outvoted; a node that computed another root from the same blocks
//!   is.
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

use super::{Attestation, Notice, case, written};
use crate::{
    boundary::{first_block, root_at},
    compare::{Case, Verdict},
    evidence,
};

/// Number of calls of [`Attestation::review`] within which a contradicting node is expected to send
/// its block header.
const GRACE: u8 = 3;

/// A message that nodes send only after their histories have diverged.
#[derive(Debug, Clone, Encode, Decode)]
pub enum Dispute {
    /// The sender's log contradicts the receiver's. A receiver with the shorter log cannot
    /// determine that from a checkpoint.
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
        /// Whether the sender's ledger lacks the block whose header the receiver sent. Affects only
        /// the message of a halt.
        #[n(3)]
        lacks_block: bool,
    },
    /// A node's last signature of the sender's history. It may be outdated, so it never counts
    /// towards a halt.
    #[n(1)]
    Signed(#[n(0)] SignedCheckpoint),
    /// Evidence that a node signed two histories. The sender may be unable to write to the ledger.
    #[n(2)]
    Proven(#[n(0)] Box<Evidence>),
}

/// The block headers that active peers sent, and the progress of the disputes with them.
#[derive(Default)]
pub(super) struct Inquiries {
    peers: BTreeMap<NodeId, Inquiry>,
    /// Whether dispute messages are due.
    pub(super) due: bool,
    /// Whether [`Notice::LostBlocks`] was already reported.
    explained: bool,
}

#[derive(Default, Clone, Copy)]
struct Inquiry {
    /// The newest header that the peer sent.
    header: Option<SignedHeader>,
    /// Whether that header arrived after the grace period, so that it cannot be older than the
    /// contradiction.
    is_current: bool,
    /// Reviews since the peer first contradicted this node.
    reviews: u8,
    /// Whether the peer reported that it lacks this node's block.
    lacks_block: bool,
}

/// The relation of a peer's block to this ledger.
#[derive(PartialEq, Eq)]
enum Shown {
    /// The peer sent no header of a block that is in this ledger or that a voter signed.
    Nothing,
    /// This ledger has the block, and has this log size after it.
    Same(u64),
    /// This ledger has passed the block's position without the block.
    Other,
    /// The position is outside this ledger.
    Outside,
}

impl Attestation {
    /// Returns the header of the block that this node signed last. The caller sends it to all peers
    /// regularly.
    ///
    /// # Errors
    /// Any storage error.
    pub fn signed_block(&self) -> Result<Option<SignedHeader>, StorageError> {
        let view = self.parts.ledger.view();
        match self.newest.map(|it| it.checkpoint) {
            Some(own) if root_at(&view, own.size)? == Some(own.root) => {
                evidence::block_around(&view, own.size)
            }
            _ => Ok(None),
        }
    }

    /// Receives the header of a block that the peer `from` has executed.
    ///
    /// # Errors
    /// Any storage error, after which the node must stop.
    pub fn hear_block(&mut self, theirs: &SignedHeader, from: NodeId) -> Result<(), StorageError> {
        written(evidence::compare_blocks(&self.parts.ledger.get(), theirs, &self.nodes))?;
        if self.keys.contains_key(&from) && theirs.header.origin == self.parts.origin {
            let inquiry = self.inquiries.peers.entry(from).or_default();
            // A restored node continues at a lower index, in a later term.
            let position = |it: &SignedHeader| (it.header.term, it.header.raft_index);
            if inquiry.header.is_none_or(|it| position(&it) <= position(theirs)) {
                inquiry.header = Some(*theirs);
                inquiry.is_current = inquiry.reviews >= GRACE;
            }
        }
        Ok(())
    }

    /// Examines the open contradictions again, and schedules the messages about them again. Call
    /// this at the interval at which peers send their block headers.
    ///
    /// # Errors
    /// Any storage error, after which the node must stop.
    pub fn review(&mut self) -> Result<(), StorageError> {
        self.inquiries.due = true;
        for signed in self.compare.to_be_proven(self.parts.node, u64::MAX) {
            let inquiry = self.inquiries.peers.entry(signed.node).or_default();
            inquiry.reviews = inquiry.reviews.saturating_add(1);
            self.prove(&signed)?;
        }
        self.explain_halt()
    }

    /// Returns the messages that are due, each with its receiver.
    ///
    /// # Errors
    /// Any storage error.
    pub fn take_disputes(&mut self) -> Result<Vec<(NodeId, Dispute)>, StorageError> {
        let mut messages = Vec::new();
        if !mem::take(&mut self.inquiries.due) {
            return Ok(messages);
        }
        let view = self.parts.ledger.view();
        let peers = || self.keys.keys().copied().filter(|it| *it != self.parts.node);
        for (opponent, size) in self.compare.opponents() {
            for signer in peers() {
                let last = view.last_checkpoint(signer)?;
                let last = last.and_then(|it| cbor::decode(&it.bytes).ok());
                messages.extend(last.map(|it| (opponent, Dispute::Signed(it))));
            }
            messages.extend(self.differs(&view, opponent, size)?.map(|it| (opponent, it)));
        }
        if self.keys.keys().any(|it| self.compare.case(*it) == Some(Case::Convicted)) {
            for kept in evidence::kept(&view)? {
                let recorded = evidence::notarized(&view, kept.node, kept.misconduct.code());
                if self.is_equivocation(&kept) && !matches!(recorded, Ok(Some(_))) {
                    messages.extend(peers().map(|to| (to, Dispute::Proven(kept.clone().into()))));
                }
            }
        }
        Ok(messages)
    }

    /// Receives a message from the peer `from`.
    ///
    /// # Errors
    /// Any storage error, after which the node must stop.
    pub fn hear_dispute(&mut self, message: Dispute, from: NodeId) -> Result<(), StorageError> {
        let view = self.parts.ledger.view();
        let evidence = match message {
            Dispute::Differs { signed, size, path, lacks_block } => {
                let differs = |own: Checkpoint| {
                    own.conflicts_with(&signed.checkpoint)
                        || own.conflicts_along(&signed.checkpoint, &path)
                };
                if signed.node == from
                    && self.is_valid(&signed)
                    && let Some(root) = root_at(&view, size)?
                    && differs(Checkpoint { size, root, ..signed.checkpoint })
                {
                    self.inquiries.peers.entry(from).or_default().lacks_block = lacks_block;
                    self.inquiries.due |= self.compare.denied(from, size);
                    self.judge();
                }
                return self.explain_halt();
            }
            Dispute::Signed(signed) if self.is_valid(&signed) => {
                evidence::against(&view, &signed, &self.nodes, false)?
            }
            Dispute::Signed(_) => None,
            Dispute::Proven(evidence) => Some(*evidence),
        };
        let Some(evidence) = evidence.filter(|it| self.is_equivocation(it)) else { return Ok(()) };
        self.parts.distrust(evidence.node)?;
        self.keep(&evidence)
    }

    /// Whether the signer of `signed` may be outvoted. That requires ruling out that it contradicts
    /// this ledger because it executed different blocks.
    pub(super) fn may_outvote(
        &self,
        view: &LedgerView,
        signed: &SignedCheckpoint,
    ) -> Result<bool, StorageError> {
        let inquiry = self.inquiry(signed.node);
        Ok(match self.shown(view, signed.node)? {
            Shown::Other | Shown::Outside => false,
            Shown::Same(size) if size >= signed.checkpoint.size || inquiry.is_current => true,
            // A silent node may have crashed, or may run an earlier release.
            Shown::Same(_) | Shown::Nothing => {
                inquiry.reviews >= GRACE && agreed_in_this_term(view, signed.node)?
            }
        })
    }

    fn inquiry(&self, node: NodeId) -> Inquiry {
        self.inquiries.peers.get(&node).copied().unwrap_or_default()
    }

    fn shown(&self, view: &LedgerView, node: NodeId) -> Result<Shown, StorageError> {
        let Some(signed) = self.inquiry(node).header else { return Ok(Shown::Nothing) };
        let index = signed.header.raft_index;
        let content = signed.header.content;
        let ordered = |it: &Node| {
            it.role == NodeRole::Voter && signed.verify_with(&it.identity_key, &verify_signature)
        };
        Ok(match first_block(view, |block| block.raft_index >= index)? {
            Some(own)
                if (own.raft_index, own.raft_term, own.content)
                    == (index, signed.header.term, content) =>
            {
                Shown::Same(own.log_size)
            }
            _ if !self.nodes.iter().any(ordered) => Shown::Nothing,
            Some(own) if view.summary(own.height.saturating_sub(1))?.is_some() => Shown::Other,
            _ => Shown::Outside,
        })
    }

    fn differs(
        &self,
        view: &LedgerView,
        opponent: NodeId,
        size: u64,
    ) -> Result<Option<Dispute>, StorageError> {
        let Some(signed) = self.newest else { return Ok(None) };
        let own = signed.checkpoint;
        let size = size.min(signed.checkpoint.size);
        let Some(root) = root_at(view, size)? else { return Ok(None) };
        let path = evidence::path(view, &Checkpoint { size, root, ..own }, own.size)?;
        let lacks_block = self.shown(view, opponent)? == Shown::Other;
        Ok(path.map(|path| Dispute::Differs { signed, size, path, lacks_block }))
    }

    /// Whether an active node signed the checkpoint, for this ledger and epoch.
    fn is_valid(&self, signed: &SignedCheckpoint) -> bool {
        self.is_ours(&signed.checkpoint)
            && self.keys.get(&signed.node).is_some_and(|key| signed.verify(key))
    }

    /// Whether the evidence proves that an active node signed two histories.
    fn is_equivocation(&self, evidence: &Evidence) -> bool {
        matches!(evidence.misconduct, Misconduct::TwoHistories { .. })
            && self.keys.contains_key(&evidence.node)
            && case(evidence, &self.parts.origin.channel, &self.nodes) == Case::Convicted
    }

    /// Reports once that the majority which halted this node has other blocks.
    fn explain_halt(&mut self) -> Result<(), StorageError> {
        if self.inquiries.explained || !matches!(self.compare.verdict(), Verdict::Refuted { .. }) {
            return Ok(());
        }
        let view = self.parts.ledger.view();
        let mut lacking = Vec::new();
        for node in self.compare.opponents().into_keys() {
            if self.inquiry(node).lacks_block || self.shown(&view, node)? == Shown::Other {
                lacking.push(node);
            }
        }
        if self.compare.is_majority(&lacking) {
            self.inquiries.explained = true;
            self.notices.push(Notice::LostBlocks);
        }
        Ok(())
    }
}

/// Whether `node` signed a block of this ledger from the newest block's term. Acknowledged blocks
/// can be lost only in an election.
fn agreed_in_this_term(view: &LedgerView, node: NodeId) -> Result<bool, StorageError> {
    let (Some(agreed), Some(head)) = (view.last_checkpoint(node)?, view.head()?) else {
        return Ok(false);
    };
    let block = first_block(view, |block| block.log_size >= agreed.size)?;
    Ok(block.is_some_and(|it| it.log_root == agreed.root && it.raft_term == head.block.raft_term))
}
