//! The effects of enacted proposals and of a recovery on identities.

use precinto_protocol::{
    governance::{Action, NewNode, ProposalId, Recovery},
    identity::{KeyId, MemberId, Role},
    registry::{Identity, IdentityStatus, NO_END_MS},
    transaction::TransactionId,
};

use super::Model;
use crate::{Verdict, ballots::BallotChecker};

impl Model {
    /// Returns the checker of ballots, which has seen every committed call.
    pub fn ballots(&self) -> &BallotChecker {
        &self.ballots
    }

    /// Whether a transaction was executed.
    pub fn has_executed(&self, id: &TransactionId) -> bool {
        self.executed.contains_key(id)
    }

    /// Records a node's claim that a transaction of the next block enacted a proposal.
    pub fn enacts(&mut self, transaction: TransactionId, proposal: ProposalId) {
        self.enacting.insert(transaction, proposal);
    }

    /// Executes a recovery block.
    pub fn recover(&mut self, recovery: &Recovery) {
        self.height += 1;
        self.time_ms += 1;
        self.recovering = true;
        self.ballots.recovered(recovery);
        recovery.successors.iter().for_each(|node| self.register(node, self.time_ms));
        self.revoke_retired(self.time_ms);
    }

    /// Applies the proposal that a committed transaction enacted, if it enacted one.
    pub(super) fn enact(&mut self, transaction: &TransactionId, now_ms: u64) -> Verdict {
        let Some(proposal) = self.enacting.remove(transaction) else { return Ok(()) };
        for action in self.ballots.enacted(proposal, now_ms, self.height)? {
            action.new_nodes().iter().for_each(|node| self.register(node, now_ms));
            if let Action::AddMember(it) = action {
                self.enrol(permanent(it.admin_key, it.member.id, Role::Admin, now_ms));
            }
        }
        self.revoke_retired(now_ms);
        Ok(())
    }

    fn register(&mut self, node: &NewNode, now_ms: u64) {
        let new = &node.request.successor;
        self.node_keys.insert(new.id, new.identity_key);
        self.enrol(permanent(new.identity_key, node.member.clone(), Role::Node, now_ms));
    }

    /// Revokes the keys of retired nodes and of removed members.
    fn revoke_retired(&mut self, now_ms: u64) {
        let decided = self.ballots.decided();
        let retired = self.node_keys.iter().filter(|(id, _)| !decided.nodes.contains_key(id));
        let removed =
            self.identities.iter().filter(|(_, it)| !decided.members.contains(&it.member));
        let keys: Vec<KeyId> =
            retired.map(|(_, key)| KeyId::of(key)).chain(removed.map(|(id, _)| *id)).collect();
        keys.iter().for_each(|key| self.revoke(key, now_ms));
    }
}

fn permanent(public_key: [u8; 32], member: MemberId, role: Role, now_ms: u64) -> Identity {
    Identity {
        public_key,
        member,
        roles: vec![role],
        valid_from_ms: now_ms,
        valid_until_ms: NO_END_MS,
        status: IdentityStatus::Active,
    }
}
