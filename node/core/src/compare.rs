//! Tracks which peers' checkpoints agree with this node's log, and derives the [`Verdict`] on this
//! node.
//!
//! A root covers the whole log up to its size. A peer that signs this node's root at some size
//! therefore agrees at every smaller size too. A peer that signs a different root contradicts this
//! node at that size.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::{
    checkpoint::SignedCheckpoint,
    identity::{MemberId, NodeId},
    registry::{Node, SignerSet},
};

/// Maximum number of contradicting checkpoints retained per peer. Above the limit, the checkpoint
/// with the smallest log size is dropped. The limit is per peer, so a malicious peer that signs
/// many checkpoints cannot evict those of other peers.
const MAX_CONTRADICTIONS: usize = 64;

/// Maximum number of checkpoints retained per peer while they are ahead of this node's log. The
/// limit covers over three minutes under load, and takes about a megabyte.
const MAX_WAITING: usize = 4096;

/// The strength of the evidence against a node that signed a different history. Evidence is stored
/// only when the strength increases, so at most once per level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum EvidenceStrength {
    /// The node contradicts this node, which proves nothing to a third party.
    Unproven,
    /// More than half of the members contradict the node.
    Outvoted,
    /// The node signed two conflicting checkpoints (equivocation).
    Equivocated,
}

/// The conclusion about this node's log that follows from the members' checkpoints.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// Fewer than half of the members contradict the log, or half do but a majority has agreed with
    /// it since.
    Upheld,
    /// Half of the members contradict the log at this size, so neither side has a majority. No
    /// majority has agreed with this node at this size or a larger one.
    Split {
        /// Leaves in the log.
        size: u64,
    },
    /// A majority of the members contradicts the log at this size, so this node is considered
    /// wrong.
    Refuted {
        /// Leaves in the log.
        size: u64,
        /// Number of members that contradict the log at that size.
        against: usize,
    },
}

/// The log sizes at which each peer agrees with this node or contradicts it. Memory is bounded by
/// the number of nodes, [`MAX_CONTRADICTIONS`] and [`MAX_WAITING`].
pub(crate) struct PeerComparison {
    local_member: MemberId,
    member_by_node: BTreeMap<NodeId, MemberId>,
    /// Checkpoints beyond the end of this node's log, by node and size. A lagging node needs them
    /// to prove the states that it reaches while it catches up.
    waiting: BTreeMap<NodeId, BTreeMap<u64, SignedCheckpoint>>,
    /// The largest size at which a node signed this node's root.
    agreed_sizes: BTreeMap<NodeId, u64>,
    /// Checkpoints whose root differs from this node's, by node and size.
    contradictions: BTreeMap<NodeId, BTreeMap<u64, SignedCheckpoint>>,
    /// Maps a node to the smallest size at which its log is known to differ from this node's.
    /// Contains only nodes that sent a proof of the difference (`Dispute::Differs`).
    diverged_at: BTreeMap<NodeId, u64>,
    /// The strength of the evidence against each node that ever contradicted this node. The
    /// signatures of these nodes no longer count.
    strengths: BTreeMap<NodeId, EvidenceStrength>,
}

impl PeerComparison {
    /// Creates an empty comparison for a node of the member `local_member`. `nodes` are the
    /// channel's nodes.
    pub(crate) fn new(local_member: MemberId, nodes: &[Node]) -> PeerComparison {
        PeerComparison {
            local_member,
            member_by_node: members_of_active_nodes(nodes),
            waiting: BTreeMap::new(),
            agreed_sizes: BTreeMap::new(),
            contradictions: BTreeMap::new(),
            diverged_at: BTreeMap::new(),
            strengths: BTreeMap::new(),
        }
    }

    /// Replaces the channel's nodes. The signatures of retired nodes no longer count.
    pub(crate) fn set_nodes(&mut self, nodes: &[Node]) {
        self.member_by_node = members_of_active_nodes(nodes);
    }

    /// Returns the number of members that have an active node.
    pub(crate) fn member_count(&self) -> usize {
        self.member_by_node.values().collect::<BTreeSet<_>>().len()
    }

    /// Retains a checkpoint until this node's log reaches its size. Above the limit, drops the
    /// signer's largest checkpoint.
    pub(crate) fn add_waiting(&mut self, signed: SignedCheckpoint) {
        let sizes = self.waiting.entry(signed.node).or_default();
        sizes.entry(signed.checkpoint.size).or_insert(signed);
        if sizes.len() > MAX_WAITING {
            sizes.pop_last();
        }
    }

    /// Removes and returns the waiting checkpoints of at most `size` leaves, each node's in
    /// ascending order.
    pub(crate) fn take_waiting(&mut self, size: u64) -> Vec<SignedCheckpoint> {
        let take_reached = |sizes: &mut BTreeMap<u64, SignedCheckpoint>| {
            let ahead = sizes.split_off(&size.saturating_add(1));
            std::mem::replace(sizes, ahead).into_values()
        };
        self.waiting.values_mut().flat_map(take_reached).collect()
    }

    /// Records that `node` signed this node's root at `size`. Returns whether that is the node's
    /// largest agreed size so far.
    pub(crate) fn record_agreement(&mut self, node: NodeId, size: u64) -> bool {
        let is_larger = self.agreed_sizes.get(&node).is_none_or(|agreed| *agreed < size);
        if is_larger {
            self.agreed_sizes.insert(node, size);
            self.diverged_at.retain(|other, from| *other != node || *from > size);
        }
        is_larger
    }

    /// Returns the recorded contradicting checkpoint of `node` at `size`, if any.
    pub(crate) fn contradiction(&self, node: NodeId, size: u64) -> Option<&SignedCheckpoint> {
        self.contradictions.get(&node)?.get(&size)
    }

    /// Records a checkpoint whose root differs from this node's.
    pub(crate) fn record_contradiction(&mut self, signed: SignedCheckpoint) {
        let sizes = self.contradictions.entry(signed.node).or_default();
        sizes.insert(signed.checkpoint.size, signed);
        if sizes.len() > MAX_CONTRADICTIONS {
            sizes.pop_first();
        }
    }

    /// Records that the log of `node` differs from this node's from `size` on. Returns whether this
    /// is the first known divergence of `node`.
    pub(crate) fn record_divergence(&mut self, node: NodeId, size: u64) -> bool {
        let from = self.diverged_at.get(&node).map_or(size, |from| size.min(*from));
        self.diverged_at.insert(node, from).is_none()
    }

    /// Returns the active nodes with another history, each with a size at which the logs differ.
    pub(crate) fn opponents(&self) -> BTreeMap<NodeId, u64> {
        let contradicting = self.contradictions.iter();
        let contradicting =
            contradicting.filter_map(|(node, sizes)| Some((node, sizes.keys().next_back()?)));
        let all = self.diverged_at.iter().chain(contradicting).map(|(node, size)| (*node, *size));
        all.filter(|(node, _)| self.member_by_node.contains_key(node)).collect()
    }

    /// Whether these nodes belong to more than half of the members.
    pub(crate) fn is_majority(&self, nodes: &[NodeId]) -> bool {
        2 * self.count_members(nodes.iter()) > self.member_count()
    }

    fn count_members<'a>(&self, nodes: impl Iterator<Item = &'a NodeId>) -> usize {
        nodes.filter_map(|node| self.member_by_node.get(node)).collect::<BTreeSet<_>>().len()
    }

    /// Returns the contradicting checkpoints whose evidence may become stronger now that `node` has
    /// agreed with this node's log at `size`. That agreement covers all smaller sizes too. It can
    /// prove that `node` signed two histories, or help to outvote another node.
    pub(crate) fn unproven_contradictions(&self, node: NodeId, size: u64) -> Vec<SignedCheckpoint> {
        let first_unproven = |(accused, sizes): (&NodeId, &BTreeMap<u64, SignedCheckpoint>)| {
            let target_strength = if *accused == node {
                EvidenceStrength::Equivocated
            } else {
                EvidenceStrength::Outvoted
            };
            let can_strengthen = self.evidence_strength(*accused)? < target_strength;
            let (_, signed) = sizes.range(..=size).next().filter(|_| can_strengthen)?;
            Some(*signed)
        };
        self.contradictions.iter().filter_map(first_unproven).collect()
    }

    /// Returns the strength of the evidence against `node`, if there is any.
    pub(crate) fn evidence_strength(&self, node: NodeId) -> Option<EvidenceStrength> {
        self.strengths.get(&node).copied()
    }

    /// Records the strength of the evidence against `node`.
    pub(crate) fn set_evidence_strength(&mut self, node: NodeId, strength: EvidenceStrength) {
        self.strengths.insert(node, strength);
    }

    /// Returns the worst verdict that holds at any log size.
    pub(crate) fn verdict(&self) -> Verdict {
        let members = self.member_count();
        let mut verdict = Verdict::Upheld;
        let sizes =
            self.contradictions.values().flat_map(BTreeMap::keys).chain(self.diverged_at.values());
        for size in sizes.copied().collect::<BTreeSet<_>>() {
            let against = self.count_contradicting(size);
            if 2 * against > members {
                return Verdict::Refuted { size, against };
            }
            if 2 * against == members && 2 * self.count_agreeing(size) <= members {
                verdict = Verdict::Split { size };
            }
        }
        verdict
    }

    /// Returns the largest log size that enough members have signed to attest it; `signers` defines
    /// how many are enough. Ignores nodes that contradicted this one. `local_signature` is this
    /// node's id and the size that it signed last.
    pub(crate) fn attested_size(&self, signers: &SignerSet, local_signature: (NodeId, u64)) -> u64 {
        self.size_signed_by(signers.attesting(), signers, local_signature)
    }

    /// Like `attested_size`, but requires the signatures of `count` members.
    pub(crate) fn size_signed_by(
        &self,
        count: usize,
        signers: &SignerSet,
        local_signature: (NodeId, u64),
    ) -> u64 {
        let mut size_by_member: BTreeMap<&MemberId, u64> = BTreeMap::new();
        let agreed =
            self.agreed_sizes.iter().filter(|(node, _)| self.evidence_strength(**node).is_none());
        for (node, size) in agreed.map(|(node, size)| (*node, *size)).chain([local_signature]) {
            if let Some(signer) = signers.signer(node) {
                let signed = size_by_member.entry(&signer.member).or_default();
                *signed = size.max(*signed);
            }
        }
        let mut sizes: Vec<u64> = size_by_member.into_values().collect();
        sizes.sort_unstable();
        sizes.iter().rev().nth(count - 1).copied().unwrap_or_default()
    }

    /// Counts the members with a node that contradicts this one at `size`. Their roots need not
    /// match each other.
    fn count_contradicting(&self, size: u64) -> usize {
        let nodes = self.contradictions.iter().filter(|(_, sizes)| sizes.contains_key(&size));
        let diverged =
            self.diverged_at.iter().filter(|(_, from)| **from <= size).map(|(node, _)| node);
        self.count_members(nodes.map(|(node, _)| node).chain(diverged))
    }

    /// Counts the members with a node that agrees with this one at `size`, including this node's
    /// member.
    fn count_agreeing(&self, size: u64) -> usize {
        let nodes = self.agreed_sizes.iter().filter(|(_, agreed)| **agreed >= size);
        let members = nodes.filter_map(|(node, _)| self.member_by_node.get(node));
        members.chain([&self.local_member]).collect::<BTreeSet<_>>().len()
    }
}

fn members_of_active_nodes(nodes: &[Node]) -> BTreeMap<NodeId, MemberId> {
    let active = nodes.iter().filter(|node| node.is_active());
    active.map(|node| (node.id, node.member.clone())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use precinto_protocol::{
        checkpoint::Checkpoint, hash::Hash, keys::SigningKey, registry::NodeRole,
    };

    fn checkpoint(node: NodeId, size: u64) -> SignedCheckpoint {
        let checkpoint = Checkpoint { genesis: Hash::ZERO, epoch: 0, size, root: Hash([1; 32]) };
        SignedCheckpoint::sign(checkpoint, node, 1, &SigningKey::from_seed(&[1; 32]))
    }

    fn node(id: NodeId, member: &str) -> Node {
        Node {
            id,
            member: member.into(),
            role: NodeRole::Voter,
            identity_key: [0; 32],
            network_key: [0; 32],
            attestation_key: [0; 32],
            addresses: Vec::new(),
            storage_id: [0; 16],
            retired_ms: None,
        }
    }

    /// Returns the comparison of node 1, where nodes 1, 2, ... belong to these members.
    fn comparison_for(members: &[&str]) -> PeerComparison {
        let nodes: Vec<_> = (1..).zip(members).map(|(id, member)| node(id, member)).collect();
        PeerComparison::new(members[0].into(), &nodes)
    }

    #[test]
    fn checkpoints_of_a_retired_node_no_longer_count() {
        let mut comparison = comparison_for(&["uy", "br", "pe"]);
        comparison.record_contradiction(checkpoint(2, 7));
        comparison.record_contradiction(checkpoint(3, 7));
        assert_eq!(comparison.verdict(), Verdict::Refuted { size: 7, against: 2 });
        let retired = Node { retired_ms: Some(1), ..node(3, "pe") };
        comparison.set_nodes(&[node(1, "uy"), node(2, "br"), retired, node(4, "pe")]);
        assert_eq!(comparison.verdict(), Verdict::Upheld);
    }

    #[test]
    fn the_nearest_checkpoints_of_each_node_wait_until_they_are_reached() {
        let mut comparison = comparison_for(&["uy", "br"]);
        let limit = MAX_WAITING as u64;
        (1..=limit + 9).rev().for_each(|size| comparison.add_waiting(checkpoint(1, size)));
        comparison.add_waiting(checkpoint(2, 2));
        let mut take = |size| -> Vec<u64> {
            comparison.take_waiting(size).iter().map(|signed| signed.checkpoint.size).collect()
        };
        assert_eq!(take(3), [1, 2, 3, 2]);
        assert!(take(3).is_empty());
        assert_eq!(take(2 * limit), Vec::from_iter(4..=limit));
    }

    #[test]
    fn the_verdict_is_refuted_when_a_majority_contradicts_at_one_size() {
        let mut comparison = comparison_for(&["uy", "br", "br", "pe", "cl", "co"]);
        comparison.record_contradiction(checkpoint(2, 7));
        comparison.record_contradiction(checkpoint(3, 7));
        comparison.record_contradiction(checkpoint(4, 8));
        comparison.record_contradiction(checkpoint(5, 9));
        assert_eq!(
            comparison.verdict(),
            Verdict::Upheld,
            "only one member contradicts at each size"
        );
        comparison.record_contradiction(checkpoint(4, 7));
        assert_eq!(comparison.verdict(), Verdict::Upheld, "only two of five members contradict");
        comparison.record_contradiction(checkpoint(5, 7));
        assert_eq!(comparison.verdict(), Verdict::Refuted { size: 7, against: 3 });
    }

    #[test]
    fn the_verdict_is_split_when_half_contradict_until_a_majority_agrees() {
        let mut comparison = comparison_for(&["uy", "br", "pe", "cl"]);
        comparison.record_agreement(4, 9);
        comparison.record_contradiction(checkpoint(2, 7));
        assert_eq!(comparison.verdict(), Verdict::Upheld);
        comparison.record_contradiction(checkpoint(3, 7));
        assert_eq!(comparison.verdict(), Verdict::Split { size: 7 });
        comparison.record_agreement(2, 6);
        assert_eq!(
            comparison.verdict(),
            Verdict::Split { size: 7 },
            "an agreement at a smaller size does not end the split"
        );
        comparison.record_agreement(2, 8);
        assert_eq!(comparison.verdict(), Verdict::Upheld, "uy, br and cl are a majority");
        comparison.record_contradiction(checkpoint(4, 7));
        assert_eq!(comparison.verdict(), Verdict::Refuted { size: 7, against: 3 });
    }

    #[test]
    fn only_a_larger_agreement_is_recorded() {
        let mut comparison = comparison_for(&["uy", "br"]);
        assert!(comparison.record_agreement(2, 5));
        assert!(!comparison.record_agreement(2, 5));
        assert!(!comparison.record_agreement(2, 4));
        assert!(comparison.record_agreement(2, 6));
    }

    #[test]
    fn a_malicious_node_evicts_only_its_own_contradictions() {
        let mut comparison = comparison_for(&["uy", "br", "pe"]);
        comparison.record_contradiction(checkpoint(3, 7));
        for size in 0..=2 * MAX_CONTRADICTIONS as u64 {
            comparison.record_contradiction(checkpoint(2, size));
        }
        assert_eq!(comparison.contradictions[&2].len(), MAX_CONTRADICTIONS);
        let is_retained = |node, size| comparison.contradiction(node, size).is_some();
        assert!(
            is_retained(3, 7)
                && !is_retained(2, 7)
                && is_retained(2, 2 * MAX_CONTRADICTIONS as u64)
        );
    }

    #[test]
    fn an_agreeing_checkpoint_strengthens_earlier_evidence() {
        let mut comparison = comparison_for(&["uy", "br", "pe"]);
        for (node, size) in [(2, 5), (2, 7), (3, 7)] {
            comparison.record_contradiction(checkpoint(node, size));
            comparison.set_evidence_strength(node, EvidenceStrength::Unproven);
        }
        let unproven = |comparison: &PeerComparison, node, size| -> Vec<(NodeId, u64)> {
            let unproven = comparison.unproven_contradictions(node, size).into_iter();
            unproven.map(|signed| (signed.node, signed.checkpoint.size)).collect()
        };
        assert_eq!(unproven(&comparison, 2, 6), [(2, 5)]);
        assert_eq!(unproven(&comparison, 2, 7), [(2, 5), (3, 7)]);
        assert_eq!(unproven(&comparison, 1, 8), [(2, 5), (3, 7)]);
        assert_eq!(unproven(&comparison, 1, 4), []);
        comparison.set_evidence_strength(2, EvidenceStrength::Outvoted);
        assert_eq!(unproven(&comparison, 1, 7), [(3, 7)]);
        assert_eq!(unproven(&comparison, 2, 6), [(2, 5)]);
        comparison.set_evidence_strength(2, EvidenceStrength::Equivocated);
        assert_eq!(unproven(&comparison, 2, 6), []);
    }

    #[test]
    fn a_contradicting_node_no_longer_counts_for_attestation() {
        let mut comparison = comparison_for(&["uy", "br", "pe"]);
        let nodes = [node(1, "uy"), node(2, "br"), node(3, "pe")];
        let signers = SignerSet::of(1, Some(2), &nodes);
        comparison.record_agreement(2, 9);
        comparison.record_agreement(3, 7);
        assert_eq!(comparison.attested_size(&signers, (1, 9)), 9);
        comparison.set_evidence_strength(2, EvidenceStrength::Unproven);
        assert_eq!(comparison.attested_size(&signers, (1, 9)), 7);
    }
}
