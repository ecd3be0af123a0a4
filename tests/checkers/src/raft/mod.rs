//! Checks the invariants of Raft, and that each node's disk retains the writes that the node
//! acknowledged.

mod disk;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use precinto_consensus::{
    Alarm, BlockRefusal, Committed, MessageRefusal, RaftRole, ReadOutcome, SnapshotMark, Status,
    WriteTask,
};
use precinto_protocol::{
    hash::{Hash, sha256},
    identity::NodeId,
    membership::Membership,
};

use self::disk::ExpectedDisk;
pub use self::disk::Restart;
use crate::{Verdict, Violation, ensure};

const CHECKER: &str = "raft";

/// Returns whether an entry would survive a power failure on a node: the node's synced log has that
/// index and term, or begins after the entry.
pub type Durable<'a> = &'a dyn Fn(NodeId, SnapshotMark) -> bool;

/// The history of the Raft group, and the latest status of each replica.
///
/// Each node's events must be reported in order. In particular, the request for a write comes
/// before its acknowledgement.
pub struct RaftChecker {
    /// The recovery block with which the epoch starts; index 0 in the first epoch.
    start: SnapshotMark,
    /// The committed entries after `start`: term and digest.
    history: Vec<(u64, Hash)>,
    /// For each term, the last entry committed during that term. The entry itself may be from an
    /// earlier term.
    committed_in: BTreeMap<u64, SnapshotMark>,
    /// Each Raft membership, by the index at which it takes effect.
    groups: BTreeMap<u64, Membership>,
    /// The leader of each term.
    leaders: BTreeMap<u64, NodeId>,
    /// Digest and predecessor's term of every entry that any node was asked to write.
    entries: BTreeMap<(u64, u64), (Hash, Option<u64>)>,
    disks: BTreeMap<NodeId, ExpectedDisk>,
    running: BTreeMap<NodeId, ReplicaProgress>,
    /// The commit index at the start of each open read, by node and read id.
    reads: BTreeMap<(NodeId, u64), u64>,
}

/// The latest status of a running replica.
#[derive(Clone, Copy, Default)]
struct ReplicaProgress {
    term: u64,
    commit: u64,
    applied: u64,
    /// Index of the last entry that the replica delivered for execution.
    delivered: u64,
    /// Index of the latest snapshot that the replica began to install. The replica adopts the
    /// snapshot's membership before the ledger reaches that index.
    snapshot: u64,
}

impl RaftChecker {
    /// Creates the checker, with the membership `group` of the genesis.
    pub fn new(group: Membership) -> RaftChecker {
        RaftChecker {
            start: SnapshotMark::default(),
            history: Vec::new(),
            committed_in: BTreeMap::new(),
            groups: BTreeMap::from([(0, group)]),
            leaders: BTreeMap::new(),
            entries: BTreeMap::new(),
            disks: BTreeMap::new(),
            running: BTreeMap::new(),
            reads: BTreeMap::new(),
        }
    }

    /// Starts an epoch at the recovery block `start`, with the Raft group `group` and the disks of
    /// the survivors. A node that joins later has the group `at_genesis` until it installs a
    /// snapshot.
    pub fn recovered(
        start: SnapshotMark,
        (at_genesis, group): (Membership, Membership),
        survivors: impl IntoIterator<Item = (NodeId, Restart)>,
    ) -> RaftChecker {
        let disks = survivors.into_iter().map(|(node, it)| (node, ExpectedDisk::holding(&it)));
        let mut checker =
            RaftChecker { start, disks: disks.collect(), ..RaftChecker::new(at_genesis) };
        checker.groups.insert(start.index, group);
        checker
    }

    /// Returns the index of the last entry that any replica delivered for execution.
    pub fn committed(&self) -> u64 {
        self.start.index + self.history.len() as u64
    }

    /// Returns the term and the digest of a committed entry of this epoch.
    fn committed_at(&self, index: u64) -> Option<(u64, Hash)> {
        self.history.get(index.checked_sub(self.start.index + 1)? as usize).copied()
    }

    /// The group after the last change that any node executed.
    pub fn group(&self) -> &Membership {
        self.groups.values().next_back().expect("the first group stays")
    }

    /// Checks the state that a node found on its disk at startup.
    ///
    /// # Errors
    /// The disk does not hold exactly the acknowledged writes and a prefix of the later writes.
    pub fn started(&mut self, node: NodeId, found: &Restart) -> Verdict {
        let disk = self.disks.entry(node).or_default();
        disk.restarted(node, found)?;
        self.expect_committed(
            node,
            SnapshotMark { index: found.mark.index, term: found.mark.term },
        )?;
        let applied = found.applied;
        ensure(found.mark.index <= applied, CHECKER, || {
            format!("node {node}: the log begins after {:?}, the ledger at {applied}", found.mark)
        })?;
        ensure(applied <= self.committed(), CHECKER, || {
            format!("node {node} starts at {applied}, {} are committed", self.committed())
        })?;
        let start = ReplicaProgress {
            term: found.hard_state.term,
            commit: 0,
            applied,
            delivered: applied,
            snapshot: 0,
        };
        self.running.insert(node, start);
        Ok(())
    }

    /// Records that a node stopped or lost power. Its unacknowledged writes may be lost.
    pub fn stopped(&mut self, node: NodeId) {
        self.running.remove(&node);
        self.reads.retain(|(reader, _), _| *reader != node);
    }

    /// Records that a replica requested a write.
    ///
    /// # Errors
    /// Two logs have an entry with the same index and term, but differ at or before that entry.
    pub fn write_requested(&mut self, node: NodeId, task: &WriteTask) -> Verdict {
        if let Some(mark) = task.snapshot {
            self.running.entry(node).or_default().snapshot = mark.index;
        }
        let disk = self.disks.entry(node).or_default();
        let mut before = disk.term_before(task);
        for entry in &task.entries {
            let written = (sha256(&[&entry.payload]), before);
            let place = (entry.index, entry.term);
            let (known, known_before) = *self.entries.entry(place).or_insert(written);
            let same_past = known_before.zip(before).is_none_or(|(a, b)| a == b);
            ensure(known == written.0 && same_past, CHECKER, || {
                format!(
                    "two logs differ at or before (index, term) {place:?}; one is node {node}'s"
                )
            })?;
            before = Some(entry.term);
        }
        disk.write_requested(task.clone());
        Ok(())
    }

    /// Records that all writes up to `number` were acknowledged to the replica, so they must
    /// survive a crash.
    pub fn acknowledged(&mut self, node: NodeId, number: u64) {
        self.disks.entry(node).or_default().acknowledged(number);
    }

    /// Records that a node installed a snapshot. Delivery of entries continues after `mark`.
    ///
    /// # Errors
    /// The snapshot's last entry was not committed.
    pub fn installed(&mut self, node: NodeId, mark: SnapshotMark) -> Verdict {
        self.expect_committed(node, mark)?;
        let running = self.running.entry(node).or_default();
        running.delivered = running.delivered.max(mark.index);
        Ok(())
    }

    /// Checks a replica's status after a step.
    ///
    /// # Errors
    /// * A term has two leaders, or a demoted or removed node leads.
    /// * A leader lacks an entry that was committed up to its term.
    /// * The term, commit index or applied index decreased.
    /// * An uncommitted entry was applied.
    /// * The replica's membership differs from the executed one.
    pub fn observed(&mut self, status: &Status, durable: Durable<'_>) -> Verdict {
        let node = status.node;
        let last = *self.running.entry(node).or_default();
        let now = ReplicaProgress {
            term: status.term,
            commit: status.commit,
            applied: status.applied,
            ..last
        };
        let rising =
            now.term >= last.term && now.commit >= last.commit && now.applied >= last.applied;
        ensure(rising, CHECKER, || {
            format!("node {node} went back in term, commit or applied: {status:?}")
        })?;
        ensure(now.applied <= now.commit && now.applied <= self.committed(), CHECKER, || {
            format!("node {node} applied {}, which is not committed", now.applied)
        })?;
        let group = self.group_at(now.applied.max(now.snapshot));
        ensure(*group == *status.membership, CHECKER, || {
            let reported = &status.membership;
            format!(
                "node {node} counts with {reported:?} at {}, executed is {group:?}",
                now.applied
            )
        })?;
        ensure(status.role != RaftRole::Leader || group.voters.contains(&node), CHECKER, || {
            format!("node {node} leads {group:?}, in which it does not vote")
        })?;
        self.running.insert(node, now);
        if status.role == RaftRole::Leader { self.leads(node, now.term, durable) } else { Ok(()) }
    }

    fn leads(&mut self, node: NodeId, term: u64, durable: Durable<'_>) -> Verdict {
        if let Some(leader) = self.leaders.get(&term) {
            let known = *leader;
            return ensure(known == node, CHECKER, || {
                format!("nodes {known} and {node} both lead term {term}")
            });
        }
        self.leaders.insert(term, node);
        // Leader Completeness (Ongaro and Ousterhout, figure 3) does not cover entries committed in
        // later terms, and a paused candidate may count its votes long after those. By Log
        // Matching, checking the last entry suffices.
        let last = self.committed_in.range(..=term).map(|(_, it)| *it).max_by_key(|it| it.index);
        let complete = last.is_none_or(|entry| durable(node, entry));
        ensure(complete, CHECKER, || {
            format!("node {node} leads term {term} without the committed entry {last:?}")
        })
    }

    /// Checks the entries that a replica delivers for execution.
    ///
    /// # Errors
    /// An entry is skipped or repeated, differs from another replica's entry at that index, is not
    /// on the disks of a quorum, or was never written.
    pub fn committed_by(
        &mut self,
        node: NodeId,
        entries: &[Committed],
        durable: Durable<'_>,
    ) -> Verdict {
        for entry in entries {
            let running = self.running.entry(node).or_default();
            let expected = running.delivered + 1;
            running.delivered = entry.index;
            ensure(entry.index == expected, CHECKER, || {
                format!("node {node} hands out entry {} instead of {expected}", entry.index)
            })?;
            self.commit(node, entry, durable)?;
        }
        Ok(())
    }

    fn commit(&mut self, node: NodeId, entry: &Committed, durable: Durable<'_>) -> Verdict {
        let index = entry.index;
        let term = entry.term;
        let written = self.entries.get(&(index, term)).map(|(digest, _)| *digest);
        let digest = match entry.change {
            // The encoded payload of a membership change is not delivered, so it cannot be
            // compared.
            Some(_) => written,
            None => written.filter(|digest| *digest == sha256(&[&entry.block])),
        };
        let Some(digest) = digest else {
            let what = format!("node {node} hands out ({index}, {term}), which nobody wrote");
            return Err(Violation::new(CHECKER, what));
        };
        if index <= self.committed() {
            return ensure(self.committed_at(index) == Some((term, digest)), CHECKER, || {
                format!("two histories: node {node} has another entry {index}, of term {term}")
            });
        }
        ensure(index == self.committed() + 1, CHECKER, || {
            format!("entry {index} is handed out, {} are committed", self.committed())
        })?;
        self.history.push((term, digest));
        let now = self.running.entry(node).or_default().term.max(term);
        self.committed_in.insert(now, SnapshotMark { index, term });
        ensure(self.is_on_a_quorum(SnapshotMark { index, term }, durable), CHECKER, || {
            format!("entry ({index}, {term}) is committed, but not on a quorum's disks")
        })
    }

    /// Whether a quorum of one of the last two memberships stores `entry`. A leader may not have
    /// executed the latest change yet.
    fn is_on_a_quorum(&self, entry: SnapshotMark, durable: Durable<'_>) -> bool {
        self.groups.range(self.start.index..).rev().take(2).any(|(_, group)| {
            let holders = group.voters.iter().filter(|voter| durable(**voter, entry)).count();
            2 * holders > group.voters.len()
        })
    }

    /// Records that a node executed the membership change at `index`, which resulted in `group`.
    ///
    /// # Errors
    /// Another node reached a different membership, or more than one voter was promoted, demoted or
    /// removed.
    pub fn changed(&mut self, node: NodeId, index: u64, group: &Membership) -> Verdict {
        let known = self.group_at(index);
        let is_new = self.groups.keys().next_back().is_some_and(|last| *last < index);
        if known != group && is_new {
            ensure(known.voters.symmetric_difference(&group.voters).count() <= 1, CHECKER, || {
                format!("entry {index} changes several voters: from {known:?} to {group:?}")
            })?;
            self.groups.insert(index, group.clone());
            return Ok(());
        }
        ensure(known == group, CHECKER, || {
            format!("node {node} has the group {group:?} at {index}, others have {known:?}")
        })
    }

    /// Checks a compaction of the log up to `mark`, while the ledger is synced up to `synced`.
    ///
    /// # Errors
    /// A power failure would now leave a gap between the ledger and the log.
    pub fn compacted(&self, node: NodeId, mark: SnapshotMark, synced: u64) -> Verdict {
        self.expect_committed(node, mark)?;
        ensure(mark.index <= synced, CHECKER, || {
            format!(
                "node {node} drops its log up to {mark:?}, its ledger is on disk up to {synced}"
            )
        })
    }

    /// Checks an alarm that a replica raised.
    ///
    /// # Errors
    /// The alarm is impossible among honest nodes: two blocks for one index, a lost log, or a block
    /// refused for any reason except a clock or an unknown leader.
    pub fn alarmed(&self, node: NodeId, alarm: &Alarm) -> Verdict {
        let (from, index, reason) = match alarm {
            Alarm::Block { from, index, reason } => (from, index, reason),
            Alarm::TwoBlocks { from, blocks } => {
                let index = blocks[0].header.raft_index;
                return ensure(false, CHECKER, || {
                    format!("node {node} got two blocks {index} from node {from}")
                });
            }
            // This refusal stops the node permanently, and no checked run lets a disk lose a synced
            // write.
            Alarm::Message { reason: reason @ MessageRefusal::LogLost { .. }, .. } => {
                return ensure(false, CHECKER, || format!("node {node} stops: {reason}"));
            }
            Alarm::Message { .. } | Alarm::Stalled { .. } => return Ok(()),
        };
        let is_excusable =
            matches!(reason, BlockRefusal::ClockAhead { .. } | BlockRefusal::UnknownLeader(_));
        ensure(is_excusable, CHECKER, || {
            format!("node {node} refuses block {index} that node {from} sent: {reason}")
        })
    }

    /// Records the start of a linearizable read.
    pub fn read_started(&mut self, node: NodeId, read: u64) {
        self.reads.insert((node, read), self.committed());
    }

    /// Checks the reads that a node completes after executing up to `applied`.
    ///
    /// # Errors
    /// A read misses an entry that was committed before the read started.
    pub fn read_answered(&mut self, node: NodeId, reads: &[ReadOutcome], applied: u64) -> Verdict {
        for outcome in reads {
            let committed = self.reads.remove(&(node, outcome.read_id)).unwrap_or_default();
            ensure(!outcome.is_ready || applied >= committed, CHECKER, || {
                format!(
                    "node {node} answers a read at {applied}, {committed} were committed before"
                )
            })?;
        }
        Ok(())
    }

    /// The group in force after the entry at `index`.
    fn group_at(&self, index: u64) -> &Membership {
        let (_, group) = self.groups.range(..=index).next_back().expect("the first group is at 0");
        group
    }

    /// Checks that `mark` names a committed entry.
    fn expect_committed(&self, node: NodeId, mark: SnapshotMark) -> Verdict {
        let known = match mark.index {
            0 => Some(0),
            index if index == self.start.index => Some(self.start.term),
            index => self.committed_at(index).map(|(term, _)| term),
        };
        ensure(known == Some(mark.term), CHECKER, || {
            format!("node {node} begins after {mark:?}, which was not committed")
        })
    }

    /// Returns the nodes that have led a term.
    pub fn leaders(&self) -> BTreeSet<NodeId> {
        self.leaders.values().copied().collect()
    }

    /// Returns the leader of a term.
    pub fn leader_of(&self, term: u64) -> Option<NodeId> {
        self.leaders.get(&term).copied()
    }

    /// Number of terms that had a leader.
    pub fn elections(&self) -> usize {
        self.leaders.len()
    }
}
