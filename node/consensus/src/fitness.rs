//! [`Fitness`]: the work that a node can currently do, as reported by the replica's owner. A node with a wrong clock,
//! or one that has halted execution, must not lead. A node with a full disk must not accept entries either.
//!
//! Such nodes still vote and reply to heartbeats, so that they do not make an election or a read fail. If a majority of
//! the disks are full, reads continue only under the current leader, because a new leader must commit an entry first.

use raft::StateRole;

use crate::{log::LogStore, mutated::mutated, replica::Replica, status::RaftRole};

/// What a node is fit for, from least to most.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Fitness {
    /// Takes no entries: its disk is full. What it has, it serves.
    Serve,
    /// Follows and votes, but does not lead: its clock is wrong.
    Follow,
    /// The same with a right clock: it no longer executes what it orders.
    Halted,
    /// Everything.
    #[default]
    Lead,
}

impl<L: LogStore> Replica<L> {
    pub(crate) fn set_fitness(&mut self, fitness: Fitness) {
        self.fitness = fitness;
        self.hand_over_if_unfit();
    }

    pub(crate) fn may_lead(&self) -> bool {
        self.fitness == Fitness::Lead
    }

    /// Whether this voter may stand for election. While a snapshot is being installed it must not:
    /// raft would read entries that the snapshot has replaced.
    pub(crate) fn may_campaign(&self) -> bool {
        let installs = self.snapshots.is_installing() && !mutated("campaign-while-installing");
        self.may_lead() && !installs && !self.log_lost
    }

    pub(crate) fn takes_entries(&self) -> bool {
        self.fitness > Fitness::Serve
    }

    /// A leader that no other voter can follow stays one, and proposes nothing.
    fn hand_over_if_unfit(&mut self) {
        let leads = self.raw.raft.state == StateRole::Leader;
        if leads && !self.may_lead() {
            self.transfer_leadership();
        }
    }

    /// Runs at every tick. Raft gives up on a successor after an election timeout.
    pub(crate) fn keep_handing_over(&mut self) {
        if self.ticks.is_multiple_of(self.timing.election_ticks() as u64) {
            self.hand_over_if_unfit();
        }
    }

    /// The longest time-out that raft accepts.
    pub(crate) fn unfit_election_timeout(&self) -> usize {
        2 * self.timing.election_ticks() - 1
    }

    /// Whether the election clock stands still. For a voter that must not campaign, it stops after
    /// the leader's lease has ended, and one tick before the voter's own campaign.
    pub(crate) fn stands_still(&self) -> bool {
        let follows = matches!(self.role(), RaftRole::Follower | RaftRole::Candidate);
        let standstill = self.unfit_election_timeout() - 1;
        follows && !self.may_campaign() && self.raw.raft.election_elapsed >= standstill
    }
}
