//! Checks the contents of one node's Raft log after a power failure.

use std::collections::{BTreeMap, VecDeque};

use precinto_consensus::{HardState, SnapshotMark, WriteTask};
use precinto_protocol::identity::NodeId;

use super::CHECKER;
use crate::{Verdict, ensure};

/// The Raft state that a node found on its disk at startup.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Restart {
    /// Term, vote and commit index.
    pub hard_state: HardState,
    /// The last entry before the log's first entry.
    pub mark: SnapshotMark,
    /// Terms of the entries that follow the mark, in order.
    pub terms: Vec<u64>,
    /// The last entry that the ledger has executed.
    pub applied: u64,
}

/// Term, vote and log of a node.
#[derive(Clone, Default)]
struct State {
    term: u64,
    vote: NodeId,
    mark: SnapshotMark,
    /// Term by index.
    log: BTreeMap<u64, u64>,
}

/// A node's acknowledged writes, and the writes that its replica requested since.
#[derive(Default)]
pub(super) struct ExpectedDisk {
    acknowledged: State,
    /// The unacknowledged writes, in order. Any prefix of them may survive a power failure.
    requested: VecDeque<WriteTask>,
    /// The state after all requested writes.
    tip: State,
}

impl State {
    fn write(&mut self, task: &WriteTask) {
        if let Some(mark) = task.snapshot {
            self.mark = mark;
            self.log.clear();
        }
        if let Some(from) = task.truncate_from {
            self.log.split_off(&from);
        }
        self.log.extend(task.entries.iter().map(|entry| (entry.index, entry.term)));
        if let Some(hard_state) = task.hard_state {
            self.term = hard_state.term;
            self.vote = hard_state.vote;
        }
    }

    fn term_at(&self, index: u64) -> Option<u64> {
        let marked = (self.mark.index == index).then_some(self.mark.term);
        self.log.get(&index).copied().or(marked)
    }

    /// Whether this state matches `found`. Compaction may have moved the beginning of the log.
    fn is(&self, found: &Restart) -> bool {
        let hard_state = &found.hard_state;
        let kept = self.log.range(found.mark.index + 1..).map(|(_, term)| term);
        (self.term, self.vote) == (hard_state.term, hard_state.vote)
            && self.mark.index <= found.mark.index
            && kept.eq(&found.terms)
    }
}

impl ExpectedDisk {
    /// Returns a disk whose acknowledged state is `found`.
    pub(super) fn holding(found: &Restart) -> ExpectedDisk {
        let HardState { term, vote, .. } = found.hard_state;
        let log = (found.mark.index + 1..).zip(found.terms.iter().copied()).collect();
        let state = State { term, vote, mark: found.mark, log };
        ExpectedDisk { acknowledged: state.clone(), requested: VecDeque::new(), tip: state }
    }

    /// Returns the term of the entry before the task's first entry, if known.
    pub(super) fn term_before(&self, task: &WriteTask) -> Option<u64> {
        let first = task.entries.first()?.index;
        match task.snapshot {
            Some(mark) => (mark.index + 1 == first).then_some(mark.term),
            None if first == 1 => Some(0),
            None => self.tip.term_at(first - 1),
        }
    }

    pub(super) fn write_requested(&mut self, task: WriteTask) {
        self.tip.write(&task);
        self.requested.push_back(task);
    }

    pub(super) fn acknowledged(&mut self, number: u64) {
        while let Some(task) = self.requested.pop_front_if(|task| task.number <= number) {
            self.acknowledged.write(&task);
        }
    }

    /// Checks that `found` has all acknowledged writes and a prefix of the others, and adopts it as
    /// the new state.
    pub(super) fn restarted(&mut self, node: NodeId, found: &Restart) -> Verdict {
        let mut state = self.acknowledged.clone();
        let mut is_there = state.is(found);
        for task in &self.requested {
            if is_there {
                break;
            }
            state.write(task);
            is_there = state.is(found);
        }
        ensure(is_there, CHECKER, || {
            let State { term, vote, mark, log } = &self.acknowledged;
            format!(
                "node {node} does not find what it promised: term {term}, vote {vote}, after \
                 {mark:?} up to {:?}; it finds {found:?}",
                log.last_key_value(),
            )
        })?;
        self.requested.clear();
        self.acknowledged = state.clone();
        self.tip = state;
        Ok(())
    }
}
