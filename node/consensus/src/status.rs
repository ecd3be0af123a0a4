//! A replica's state, for status reports and metrics.

use std::sync::Arc;

use precinto_protocol::{identity::NodeId, membership::Membership};
use raft::StateRole;

use crate::{
    log::LogStore,
    replica::{Replica, node_id},
};

/// A replica's role in its current term.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RaftRole {
    /// Proposes blocks.
    Leader,
    /// A voter that follows the leader, or waits for one.
    Follower,
    /// A voter that requests votes.
    Candidate,
    /// Replicates and does not vote.
    Learner,
}

/// A replica's state at one moment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Status {
    /// This node's id.
    pub node: NodeId,
    /// This node's role.
    pub role: RaftRole,
    /// This node's term.
    pub term: u64,
    /// The leader of that term, if known.
    pub leader: Option<NodeId>,
    /// Whether the leader is known to have committed an entry in its term. Until it has, the leader
    /// does not know which entries its predecessors committed, and serves no linearizable read.
    pub has_committed_in_term: bool,
    /// Highest raft index known to be committed.
    pub commit: u64,
    /// Index of the last executed entry.
    pub applied: u64,
    /// First raft index that the log retains.
    pub first_index: u64,
    /// Last raft index of the log, on disk or not.
    pub last_index: u64,
    /// Last raft index known to be on this node's disk.
    pub persisted: u64,
    /// Transactions waiting for a block.
    pub queued_transactions: usize,
    /// Total bytes of the queued transactions.
    pub queued_bytes: usize,
    /// Messages dropped since this replica started.
    pub refused_messages: u64,
    /// The membership in effect.
    pub membership: Arc<Membership>,
    /// The other nodes, if this node is the leader.
    pub peers: Vec<PeerStatus>,
}

/// A leader's view of another node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PeerStatus {
    /// The node.
    pub node: NodeId,
    /// Highest raft index that the node has on disk, as far as the leader knows.
    pub matched: u64,
    /// Whether the node has replied recently.
    pub active: bool,
}

impl<L: LogStore> Replica<L> {
    /// Returns the replica's current state.
    pub fn status(&self) -> Status {
        let raft = &self.raw_node.raft;
        let leader = self.leader();
        Status {
            node: self.node,
            role: self.role(),
            term: raft.term,
            leader,
            has_committed_in_term: leader.is_some() && raft.commit_to_current_term(),
            commit: raft.raft_log.committed,
            applied: self.applied.index,
            first_index: raft.store().first(),
            last_index: raft.raft_log.last_index(),
            persisted: raft.raft_log.persisted,
            queued_transactions: self.queue.len(),
            queued_bytes: self.queue.bytes(),
            refused_messages: self.refused_messages,
            membership: self.membership.clone(),
            peers: self.peers(),
        }
    }

    /// Returns the leader of this term, if known.
    ///
    /// A learner cannot campaign, so raft-rs never makes it forget a silent leader. This method
    /// returns `None` for a learner after two election timeouts of silence.
    ///
    /// A voter can also be barred from campaigning, for example while its disk is full. The replica
    /// then stops counting ticks of silence (the *election clock*) one tick before the voter would
    /// campaign. From that tick on, this method returns `None` for the voter too.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        let is_leader_silent =
            self.raw_node.raft.election_elapsed >= 2 * self.timing.election_ticks();
        let is_leader_presumed_gone = (is_leader_silent && self.role() == RaftRole::Learner)
            || self.is_election_clock_stopped();
        node_id(self.raw_node.raft.leader_id).filter(|_| !is_leader_presumed_gone)
    }

    pub(crate) fn role(&self) -> RaftRole {
        match self.raw_node.raft.state {
            StateRole::Leader => RaftRole::Leader,
            StateRole::Candidate | StateRole::PreCandidate => RaftRole::Candidate,
            StateRole::Follower if self.membership.voters.contains(&self.node) => {
                RaftRole::Follower
            }
            StateRole::Follower => RaftRole::Learner,
        }
    }

    /// Returns the peers, sorted by node id. The list is empty unless this node is the leader.
    fn peers(&self) -> Vec<PeerStatus> {
        if self.role() != RaftRole::Leader {
            return Vec::new();
        }
        let peer_progress = self.raw_node.raft.prs().iter().filter(|(node, _)| **node != self.node);
        let mut peers: Vec<_> = peer_progress
            .map(|(&node, progress)| PeerStatus {
                node,
                matched: progress.matched,
                active: progress.recent_active,
            })
            .collect();
        peers.sort_by_key(|peer| peer.node);
        peers
    }
}
