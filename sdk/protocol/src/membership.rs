//! The membership of the Raft group, and the steps that bring it in line with the registry.
//!
//! Members set each node's role in the registry, and consensus then updates the Raft group one
//! change at a time. Each change is a separate Raft log entry. It takes effect when it is executed,
//! and only if the registry at that entry [requires it](Membership::after). A leader therefore
//! cannot change the group alone, and all nodes reach the same result.

use alloc::collections::BTreeSet;

use minicbor::{Decode, Encode};

use crate::{
    identity::NodeId,
    registry::{Node, NodeRole},
};

/// The Raft group. CBOR `[[voter, ...], [learner, ...]]`, each in ascending order.
#[derive(Clone, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct Membership {
    /// Nodes that form the quorum.
    #[n(0)]
    pub voters: BTreeSet<NodeId>,
    /// Nodes that only replicate.
    #[n(1)]
    pub learners: BTreeSet<NodeId>,
}

/// One step from one membership to another.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MembershipChange {
    /// Adds a new node as a learner, or demotes a voter whose role in the registry is now learner.
    AddLearner(NodeId),
    /// A learner becomes a voter.
    Promote(NodeId),
    /// A node leaves the group.
    Remove(NodeId),
}

impl MembershipChange {
    /// The node that is changed.
    pub fn node(self) -> NodeId {
        match self {
            MembershipChange::AddLearner(node)
            | MembershipChange::Promote(node)
            | MembershipChange::Remove(node) => node,
        }
    }
}

impl Membership {
    /// Returns the membership that the registry entries `nodes` require.
    pub fn wanted<'n>(nodes: impl IntoIterator<Item = &'n Node>) -> Membership {
        let mut wanted = Membership::default();
        for node in nodes.into_iter().filter(|node| node.is_active()) {
            match node.role {
                NodeRole::Voter => wanted.voters.insert(node.id),
                NodeRole::Learner | NodeRole::Joining => wanted.learners.insert(node.id),
            };
        }
        wanted
    }

    /// Whether the node is in the group.
    pub fn contains(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.learners.contains(&node)
    }

    /// Returns the membership after `change`, where `node` is the changed node's registry entry.
    /// Returns `None` if the registry does not require the change, or if no voter would remain.
    pub fn after(&self, change: MembershipChange, node: Option<&Node>) -> Option<Membership> {
        let node = node.filter(|node| node.is_active());
        let mut after = self.clone();
        // Each arm also applies the change to `after`, through `insert` and `remove`.
        let is_required = match change {
            MembershipChange::AddLearner(id) => {
                let is_demoted = node.is_some_and(|node| node.role == NodeRole::Learner)
                    && after.voters.remove(&id);
                (is_demoted || (node.is_some() && !self.contains(id))) && after.learners.insert(id)
            }
            MembershipChange::Promote(id) => {
                node.is_some_and(|node| node.role == NodeRole::Voter)
                    && after.learners.remove(&id)
                    && after.voters.insert(id)
            }
            MembershipChange::Remove(id) => {
                node.is_none() && (after.voters.remove(&id) || after.learners.remove(&id))
            }
        };
        (is_required && !after.voters.is_empty()).then_some(after)
    }

    /// Returns the remaining steps towards `wanted`, in order: additions, removals, promotions,
    /// demotions. Additions come first so that new nodes can start to fetch the ledger. Removals
    /// precede promotions, because a retired voter no longer responds but still increases the size
    /// of the quorum.
    pub fn steps_to<'a>(
        &'a self,
        wanted: &'a Membership,
    ) -> impl Iterator<Item = MembershipChange> + 'a {
        let added = wanted.voters.iter().chain(&wanted.learners);
        let added = added.filter(|id| !self.contains(**id));
        let removed = self.voters.iter().chain(&self.learners);
        let removed = removed.filter(|id| !wanted.contains(**id));
        let promoted = self.learners.intersection(&wanted.voters);
        let added = added.map(|id| MembershipChange::AddLearner(*id));
        let removed = removed.map(|id| MembershipChange::Remove(*id));
        let demoted =
            self.voters.intersection(&wanted.learners).map(|id| MembershipChange::AddLearner(*id));
        added.chain(removed).chain(promoted.map(|id| MembershipChange::Promote(*id))).chain(demoted)
    }
}

#[cfg(test)]
mod tests {
    use alloc::{vec, vec::Vec};

    use super::*;

    fn node(id: NodeId, role: NodeRole, retired_ms: Option<u64>) -> Node {
        Node {
            id,
            member: "uy".into(),
            role,
            identity_key: [1; 32],
            network_key: [2; 32],
            attestation_key: [3; 32],
            addresses: vec![],
            storage_id: [0; 16],
            retired_ms,
        }
    }

    fn group(voters: &[NodeId], learners: &[NodeId]) -> Membership {
        Membership {
            voters: voters.iter().copied().collect(),
            learners: learners.iter().copied().collect(),
        }
    }

    #[test]
    fn valid_steps_lead_to_the_membership_in_the_registry() {
        let nodes = [
            node(1, NodeRole::Voter, Some(7)),
            node(2, NodeRole::Voter, None),
            node(3, NodeRole::Voter, None),
            node(4, NodeRole::Learner, Some(7)),
            node(5, NodeRole::Voter, None),
            node(6, NodeRole::Joining, None),
        ];
        let wanted = Membership::wanted(&nodes);
        assert_eq!(wanted, group(&[2, 3, 5], &[6]));
        let mut current = group(&[1, 2, 3], &[4]);
        let mut steps = Vec::new();
        while let Some(step) = { current.steps_to(&wanted).next() } {
            let node = nodes.iter().find(|node| node.id == step.node());
            current = current.after(step, node).expect("the registry requires this step");
            steps.push(step);
        }
        assert_eq!(current, wanted);
        use MembershipChange::{AddLearner, Promote, Remove};
        assert_eq!(steps, [AddLearner(5), AddLearner(6), Remove(1), Remove(4), Promote(5)]);
    }

    #[test]
    fn changes_that_the_registry_does_not_require_are_refused() {
        let current = group(&[1, 2], &[3]);
        let voter = node(3, NodeRole::Voter, None);
        let joining = node(3, NodeRole::Joining, None);
        let retired = node(3, NodeRole::Voter, Some(1));
        for (change, node) in [
            (MembershipChange::AddLearner(4), None),
            (MembershipChange::AddLearner(3), Some(&voter)),
            (MembershipChange::Promote(3), Some(&joining)),
            (MembershipChange::Promote(3), Some(&retired)),
            (MembershipChange::Promote(4), Some(&voter)),
            (MembershipChange::Remove(3), Some(&voter)),
            (MembershipChange::Remove(9), None),
        ] {
            assert_eq!(current.after(change, node), None, "{change:?} {node:?}");
        }
        assert_eq!(group(&[1], &[2]).after(MembershipChange::Remove(1), None), None);
    }
}
