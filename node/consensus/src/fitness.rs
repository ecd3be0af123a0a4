//! What a node is fit for at the moment, as its owner measures it: a node whose clock is wrong must
//! not lead, one whose disk is full must not take entries either.
//!
//! Both still vote and answer heartbeats: an election or a read must not fail because of them. With the disks of
//! a majority full, reads go on under the present leader alone: a new one has to commit something first.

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
