//! The in-memory metadata of the Raft log: bounds, terms and hard state.

use super::{HardState, SnapshotMark};

/// The bounds and terms of the log. Terms never decrease and change only with elections, so a short
/// list of the indexes at which a term starts gives the term of every entry without a disk read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Extent {
    /// The index and term of the entry just before the log's first entry.
    pub(super) mark: SnapshotMark,
    pub(super) last_index: u64,
    pub(super) hard_state: HardState,
    /// The start of each term that has entries, in ascending order. The first term may start at an
    /// entry that has been compacted.
    term_starts: Vec<TermStart>,
}

/// The first entry of a term in the Raft log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TermStart {
    pub(crate) index: u64,
    pub(crate) term: u64,
}

impl Extent {
    pub(super) fn new(mark: SnapshotMark, hard_state: HardState) -> Extent {
        Extent { mark, last_index: mark.index, hard_state, term_starts: Vec::new() }
    }

    pub(super) fn first_index(&self) -> u64 {
        self.mark.index + 1
    }

    /// The term of the entry at `index`, or of the mark; `None` outside the log.
    pub(super) fn term(&self, index: u64) -> Option<u64> {
        if index == self.mark.index {
            return Some(self.mark.term);
        }
        if index < self.mark.index || index > self.last_index {
            return None;
        }
        let position =
            self.term_starts.partition_point(|start| start.index <= index).checked_sub(1);
        Some(
            self.term_starts
                [position.expect("the first term starts no later than the first entry")]
            .term,
        )
    }

    pub(super) fn last_term(&self) -> u64 {
        self.term_starts.last().map_or(self.mark.term, |start| start.term)
    }

    pub(super) fn push(&mut self, index: u64, term: u64) {
        assert_eq!(index, self.last_index + 1, "a Raft log has no holes");
        assert!(term >= self.last_term(), "terms never decrease along a Raft log");
        if self.term_starts.is_empty() || term > self.last_term() {
            self.term_starts.push(TermStart { index, term });
        }
        self.last_index = index;
    }

    /// Forgets the entries from `index` on.
    pub(super) fn truncate(&mut self, index: u64) {
        assert!(index > self.mark.index, "compacted Raft log entries are never overwritten");
        assert!(index > self.hard_state.commit, "committed Raft log entries are never overwritten");
        self.last_index = self.last_index.min(index - 1);
        self.term_starts.retain(|start| start.index < index);
    }

    /// Forgets the entries up to and including `index`.
    pub(super) fn compact(&mut self, index: u64) {
        let term = self.term(index).expect("only entries of the log are compacted");
        assert!(index <= self.hard_state.commit, "only committed Raft log entries are compacted");
        self.mark = SnapshotMark { index, term };
        let started_terms = self.term_starts.partition_point(|start| start.index <= index + 1);
        self.term_starts.drain(..started_terms.saturating_sub(1));
    }

    /// Empties the log, because a snapshot covers everything up to `mark`.
    ///
    /// The sender of the snapshot had committed all entries up to `mark.index`, and its term was at
    /// least `mark.term`. The stored commit index and term are therefore raised to these values.
    ///
    /// Raising the term clears the vote. This is safe: a vote is synced before it is sent, so a
    /// node with a lower stored term cannot have voted in `mark.term`.
    pub(super) fn restart_after(&mut self, mark: SnapshotMark) {
        assert!(mark.index >= self.hard_state.commit, "a snapshot never lowers the commit index");
        let mut hard_state = self.hard_state;
        if hard_state.term < mark.term {
            hard_state = HardState { term: mark.term, vote: 0, commit: 0 };
        }
        hard_state.commit = mark.index;
        *self = Extent::new(mark, hard_state);
    }

    pub(super) fn set_hard_state(&mut self, next: HardState) {
        let old = self.hard_state;
        assert!(next.term >= old.term, "a Raft term never decreases");
        assert!(
            next.term > old.term || old.vote == 0 || next.vote == old.vote,
            "a node votes once per term"
        );
        assert!(next.commit >= old.commit, "the commit index never decreases");
        assert!(next.commit <= self.last_index, "only entries of the log are committed");
        self.hard_state = next;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Returns a log that starts after index `base`, with one entry for each of `terms`.
    fn log(base: u64, terms: &[u64]) -> Extent {
        let mut extent = Extent::new(SnapshotMark { index: base, term: 1 }, HardState::default());
        for (offset, term) in terms.iter().enumerate() {
            extent.push(base + 1 + offset as u64, *term);
        }
        extent
    }

    proptest! {
        #[test]
        fn each_entry_keeps_its_term_after_truncation_and_compaction(
            base in 0u64..5,
            mut terms in prop::collection::vec(1u64..5, 0..20),
            kept_count in 0usize..25,
            compact in 0usize..25,
        ) {
            terms.sort_unstable();
            let mut extent = log(base, &terms);
            terms.truncate(kept_count);
            extent.truncate(base + 1 + kept_count as u64);
            let last = base + terms.len() as u64;
            let compact = (base + compact as u64).min(last);
            extent.hard_state.commit = last;
            extent.compact(compact);
            for index in 0..last + 3 {
                let expected = if index == base && compact == base {
                    Some(1)
                } else if index >= compact && index <= last {
                    Some(terms[(index - base - 1) as usize])
                } else {
                    None
                };
                prop_assert_eq!(extent.term(index), expected, "index {}", index);
            }
            let next_term = extent.last_term() + 1;
            extent.push(last + 1, next_term);
            prop_assert_eq!(extent.term(last + 1), Some(next_term));
        }
    }

    #[test]
    #[should_panic(expected = "no holes")]
    fn a_hole_is_refused() {
        log(3, &[1]).push(6, 1);
    }

    #[test]
    #[should_panic(expected = "committed Raft log entries are never overwritten")]
    fn a_committed_entry_is_not_truncated() {
        let mut extent = log(0, &[1, 1]);
        extent.set_hard_state(HardState { term: 1, vote: 1, commit: 2 });
        extent.truncate(2);
    }

    #[test]
    #[should_panic(expected = "compacted Raft log entries are never overwritten")]
    fn a_compacted_entry_is_not_truncated() {
        log(3, &[1]).truncate(3);
    }

    #[test]
    #[should_panic(expected = "votes once per term")]
    fn a_second_vote_in_a_term_is_refused() {
        let mut extent = log(0, &[]);
        extent.set_hard_state(HardState { term: 4, vote: 1, commit: 0 });
        extent.set_hard_state(HardState { term: 4, vote: 2, commit: 0 });
    }

    #[test]
    #[should_panic(expected = "only entries of the log are committed")]
    fn a_commit_beyond_the_log_is_refused() {
        log(0, &[1]).set_hard_state(HardState { term: 1, vote: 0, commit: 2 });
    }

    #[test]
    fn a_snapshot_raises_term_and_commit_and_keeps_the_vote_of_its_own_term() {
        let mark = SnapshotMark { index: 9, term: 3 };
        for (term, vote, expected) in [(2, 1, (3, 0)), (3, 1, (3, 1)), (5, 2, (5, 2))] {
            let mut extent = log(0, &[1]);
            extent.set_hard_state(HardState { term, vote, commit: 1 });
            extent.restart_after(mark);
            let HardState { term, vote, commit } = extent.hard_state;
            assert_eq!(((term, vote), commit), (expected, 9));
            assert_eq!((extent.first_index(), extent.last_index, extent.last_term()), (10, 9, 3));
        }
    }
}
