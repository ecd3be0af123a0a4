//! Changes of the Raft group's membership: their log entries, and how the leader proposes them.
//!
//! [`crate::Input::RegisteredNodes`] reports the membership that the registry requires. The leader
//! proposes one change towards that membership at a time. When the entry is executed, every node
//! decides in the same way whether the change takes effect ([`crate::Input::MembershipChanged`]).
//! The entry holds one change in the encoding of raft-rs.

use precinto_protocol::{
    identity::NodeId,
    membership::{Membership, MembershipChange},
};
use prost::Message as _;
use raft::{
    ProgressState, StateRole,
    eraftpb::{ConfChange, ConfChangeType, ConfState, Entry, EntryType},
};

use crate::{
    chain::Applied, log::LogStore, mutated::mutated, replica::Replica,
    settings::PROMOTE_WITHIN_ENTRIES,
};

/// The first byte of every block, which starts a CBOR array of three items. No [`ConfChange`]
/// begins with it: in protobuf it means a field number of at least 16, and the message has four
/// fields.
const BLOCK_FIRST_BYTE: u8 = 0x83;

/// Returns the raft-rs entry type for this payload.
pub(crate) fn entry_type(payload: &[u8]) -> EntryType {
    match payload.first() {
        None | Some(&BLOCK_FIRST_BYTE) => EntryType::EntryNormal,
        Some(_) => EntryType::EntryConfChange,
    }
}

/// Whether the entry holds a block.
pub(crate) fn is_block(payload: &[u8]) -> bool {
    payload.first() == Some(&BLOCK_FIRST_BYTE)
}

/// Returns the membership change in an entry, if it is of a form that this replica would propose.
pub(crate) fn change_in(entry: &Entry) -> Option<MembershipChange> {
    let decoded = ConfChange::decode(&entry.data[..]).ok()?;
    let node = decoded.node_id;
    let change = match ConfChangeType::from_i32(decoded.change_type)? {
        ConfChangeType::AddLearnerNode => MembershipChange::AddLearner(node),
        ConfChangeType::AddNode => MembershipChange::Promote(node),
        ConfChangeType::RemoveNode => MembershipChange::Remove(node),
    };
    // Accept only the canonical encoding, so that an entry cannot carry hidden data.
    let is_canonical = node != raft::INVALID_ID && to_raft(change).encode_to_vec() == entry.data;
    is_canonical.then_some(change)
}

fn to_raft(change: MembershipChange) -> ConfChange {
    let change_type = match change {
        MembershipChange::AddLearner(_) => ConfChangeType::AddLearnerNode,
        MembershipChange::Promote(_) => ConfChangeType::AddNode,
        MembershipChange::Remove(_) => ConfChangeType::RemoveNode,
    };
    ConfChange { change_type: change_type as i32, node_id: change.node(), ..ConfChange::default() }
}

pub(crate) fn conf_state(membership: &Membership) -> ConfState {
    ConfState {
        voters: membership.voters.iter().copied().collect(),
        learners: membership.learners.iter().copied().collect(),
        ..ConfState::default()
    }
}

/// Returns the membership of a snapshot, or `None` if it is invalid: for example, it has no voters,
/// a node with two roles, or a change in progress (joint consensus).
pub(crate) fn membership_of(state: &ConfState) -> Option<Membership> {
    let membership = Membership {
        voters: state.voters.iter().copied().collect(),
        learners: state.learners.iter().copied().collect(),
    };
    let valid = conf_state(&membership) == *state
        && !membership.voters.is_empty()
        && membership.voters.is_disjoint(&membership.learners)
        && !membership.contains(raft::INVALID_ID);
    valid.then_some(membership)
}

impl<L: LogStore> Replica<L> {
    /// Proposes the next change towards the membership that the registry requires, if this node is
    /// the leader and no change is pending. If the next change would remove the leader itself, the
    /// leader transfers leadership instead, and its successor proposes the change.
    pub(crate) fn propose_change(&mut self) {
        let raft = &self.raw_node.raft;
        // A leader knows which changes are committed only after it has committed in its own term.
        let may_propose = raft.state == StateRole::Leader
            && raft.lead_transferee.is_none()
            && raft.commit_to_current_term()
            && !raft.has_pending_conf();
        if !may_propose {
            return;
        }
        match self.next_change() {
            None => {}
            Some(change) if change.node() == self.node => self.transfer_leadership(),
            Some(change) => {
                let index = self.raw_node.raft.raft_log.last_index() + 1;
                self.raw_node
                    .propose_conf_change(Vec::new(), to_raft(change))
                    .expect("a leader that is not transferring leadership may propose");
                // Record that the new entry holds no block.
                self.chain.set(index, None);
                let node = self.nodes.get(&change.node());
                // A deliberate bug for mutation tests: apply the change before it is committed.
                if mutated("change-when-proposed")
                    && let Some(next_membership) = self.membership.after(change, node)
                {
                    self.membership = next_membership.into();
                }
            }
        }
    }

    fn next_change(&self) -> Option<MembershipChange> {
        let wanted = Membership::wanted(self.nodes.values());
        let mut steps = self.membership.steps_to(&wanted);
        steps.find(|step| match step {
            MembershipChange::Promote(node) => self.has_caught_up(*node),
            MembershipChange::AddLearner(_) | MembershipChange::Remove(_) => true,
        })
    }

    /// Returns whether a learner has caught up enough to contribute to the quorum immediately.
    fn has_caught_up(&self, node: NodeId) -> bool {
        let raft = &self.raw_node.raft;
        raft.prs().get(node).is_some_and(|progress| {
            progress.recent_active
                && progress.state == ProgressState::Replicate
                && progress.matched + PROMOTE_WITHIN_ENTRIES >= raft.raft_log.last_index()
        })
    }

    /// Handles an executed membership change. `membership` is in effect from that entry on.
    pub(crate) fn on_membership_changed(&mut self, applied: Applied, membership: Membership) {
        if !self.advances_applied_index(&applied) {
            return;
        }
        let change = self.delivery.change_at(applied.index);
        let change = change.expect("the executed entry was delivered as a membership change");
        if membership != *self.membership {
            let raft = &mut self.raw_node.raft;
            if !membership.voters.contains(&self.node) && raft.state == StateRole::Leader {
                // raft-rs does not support a leader that is not a voter.
                let term = raft.term;
                raft.become_follower(term, raft::INVALID_ID);
            }
            self.raw_node
                .apply_conf_change(&to_raft(change))
                .expect("execution never accepts a change that removes the last voter");
            self.membership = membership.into();
        }
        self.on_applied(applied);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(data: Vec<u8>) -> Entry {
        Entry { data, ..Entry::default() }
    }

    #[test]
    fn changes_differ_from_blocks_and_have_one_encoding() {
        for change in [
            MembershipChange::AddLearner(5),
            MembershipChange::Promote(5),
            MembershipChange::Remove(u64::MAX),
        ] {
            let data = to_raft(change).encode_to_vec();
            assert_eq!(entry_type(&data), EntryType::EntryConfChange);
            assert_eq!(change_in(&entry(data.clone())), Some(change));
            let mut longer = data;
            longer.extend([0x22, 0x01, 0x00]);
            assert_eq!(change_in(&entry(longer)), None, "a change with a context field is refused");
        }
        let without_node = ConfChange { change_type: 1, ..ConfChange::default() };
        assert_eq!(change_in(&entry(without_node.encode_to_vec())), None);
        assert_eq!(change_in(&entry(vec![])), None);
        assert_eq!(change_in(&entry(vec![0xff; 9])), None);
        assert_eq!(entry_type(&[]), EntryType::EntryNormal);
        assert_eq!(entry_type(&[BLOCK_FIRST_BYTE]), EntryType::EntryNormal);
    }

    #[test]
    fn an_invalid_membership_is_refused() {
        let valid = ConfState { voters: vec![1, 2], learners: vec![3], ..ConfState::default() };
        assert!(membership_of(&valid).is_some_and(|group| conf_state(&group) == valid));
        for bad in [
            ConfState::default(),
            ConfState { learners: vec![2], ..valid.clone() },
            ConfState { voters: vec![1, 1], ..valid.clone() },
            ConfState { voters: vec![0, 1], ..valid.clone() },
            ConfState { voters_outgoing: vec![1], ..valid.clone() },
            ConfState { auto_leave: true, ..valid },
        ] {
            assert_eq!(membership_of(&bad), None, "{bad:?}");
        }
    }
}
