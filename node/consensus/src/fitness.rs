//! What a node is fit for at the moment, as its owner measures it: a node whose clock is wrong must
//! not lead, one whose disk is full must not take entries either.
//!
//! Both still vote and answer heartbeats: an election or a read must not fail because of them. With the disks of
//! a majority full, reads go on under the present leader alone: a new one has to commit something first.

use raft::StateRole;

use crate::{
    log::LogStore, mutated::mutated, replica::Replica, settings::ELECTION_TICKS, status::RaftRole,
};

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

/// Where the election clock of a voter that must not campaign stands still: past the time in which it
/// keeps the present leader from being voted out (`ELECTION_TICKS`), and before it campaigns itself,
/// which [`UNFIT_ELECTION_TIMEOUT`] puts off by one tick more.
const STANDSTILL: usize = UNFIT_ELECTION_TIMEOUT - 1;

/// The longest time-out raft takes.
pub(crate) const UNFIT_ELECTION_TIMEOUT: usize = 2 * ELECTION_TICKS - 1;

/// Ticks between two attempts of an unfit leader to hand over: raft gives up on a successor that
/// does not answer after as many.
const HAND_OVER_EVERY: u64 = ELECTION_TICKS as u64;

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

    /// With every tick.
    pub(crate) fn keep_handing_over(&mut self) {
        if self.ticks.is_multiple_of(HAND_OVER_EVERY) {
            self.hand_over_if_unfit();
        }
    }

    /// Whether the election clock stands still.
    pub(crate) fn stands_still(&self) -> bool {
        let follows = matches!(self.role(), RaftRole::Follower | RaftRole::Candidate);
        follows && !self.may_campaign() && self.raw.raft.election_elapsed >= STANDSTILL
    }
}
