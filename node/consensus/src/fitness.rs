//! [`Fitness`]: the work that a node can currently do, as reported by the thread that drives the
//! replica.
//!
//! A node with a wrong clock, or one that has halted execution, must not lead. A node with a full
//! disk must neither lead nor accept entries.
//!
//! Such nodes still vote and reply to heartbeats, so that they do not make an election or a read
//! fail. If a majority of the disks are full, no entry can be committed. Reads then continue only
//! under the current leader, because a new leader must commit an entry before it serves reads.

use raft::StateRole;

use crate::{log::LogStore, mutated::mutated, replica::Replica, status::RaftRole};

/// The work that a node can do, ordered from least to most.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Fitness {
    /// The disk is full. The node accepts no entries, but serves the data that it has.
    Serve,
    /// The clock is wrong. The node follows and votes, but does not lead.
    Follow,
    /// Execution has halted. The node follows and votes, but does not lead. The only difference
    /// from `Follow` is that the node can still rely on its clock when it checks the time of a
    /// block.
    Halted,
    /// The node can do all work, including leading.
    #[default]
    Lead,
}

impl<L: LogStore> Replica<L> {
    pub(crate) fn set_fitness(&mut self, fitness: Fitness) {
        self.fitness = fitness;
        self.transfer_if_unfit();
    }

    pub(crate) fn may_lead(&self) -> bool {
        self.fitness == Fitness::Lead
    }

    /// Returns whether this voter may start an election. It must not while a snapshot is being
    /// installed, because raft-rs would read entries that the snapshot has replaced.
    pub(crate) fn may_campaign(&self) -> bool {
        let is_installing = self.snapshots.is_installing() && !mutated("campaign-while-installing");
        self.may_lead() && !is_installing && !self.log_lost
    }

    pub(crate) fn accepts_entries(&self) -> bool {
        self.fitness > Fitness::Serve
    }

    /// Transfers leadership if this node is unfit to lead. If no other voter can take over, the
    /// node remains the leader and proposes no blocks.
    fn transfer_if_unfit(&mut self) {
        let is_leader = self.raw_node.raft.state == StateRole::Leader;
        if is_leader && !self.may_lead() {
            self.transfer_leadership();
        }
    }

    /// Retries an unfit leader's transfer once per election timeout, because raft-rs abandons a
    /// transfer after that time. Called at every tick.
    pub(crate) fn retry_transfer(&mut self) {
        if self.ticks.is_multiple_of(self.timing.election_ticks() as u64) {
            self.transfer_if_unfit();
        }
    }

    /// Returns the longest election timeout that raft-rs accepts, in ticks. A voter that must not
    /// campaign uses this timeout.
    pub(crate) fn unfit_election_timeout(&self) -> usize {
        2 * self.timing.election_ticks() - 1
    }

    /// Returns whether the election clock (the count of ticks without a leader) is stopped. For a
    /// voter that must not campaign, the clock stops one tick before the voter would campaign. The
    /// clock must run until then, so that the voter can vote for another node: raft-rs ignores vote
    /// requests until the clock reaches the minimum election timeout (the leader's lease).
    pub(crate) fn is_election_clock_stopped(&self) -> bool {
        let is_follower_or_candidate =
            matches!(self.role(), RaftRole::Follower | RaftRole::Candidate);
        let last_tick = self.unfit_election_timeout() - 1;
        is_follower_or_candidate
            && !self.may_campaign()
            && self.raw_node.raft.election_elapsed >= last_tick
    }
}
