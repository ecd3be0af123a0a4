//! The log that raft-rs reads: durable entries come from the store, and the newest entries (the
//! tail) from memory.

use std::{
    cell::RefCell,
    collections::{BTreeSet, VecDeque},
    ops::RangeInclusive,
};

use precinto_protocol::identity::NodeId;
use raft::{
    GetEntriesContext, RaftState, Storage, StorageError,
    eraftpb::{ConfState, Entry, Snapshot},
};

use crate::{
    io::SnapshotSource,
    log::{LogEntry, LogError, LogStore, SnapshotMark},
    membership::{conf_state, entry_type},
    settings::{ENTRY_OVERHEAD_BYTES, TAIL_BYTES},
};

/// An entry in memory and the write task that carries it.
struct TailEntry {
    task: u64,
    entry: Entry,
}

/// The log store, combined with an in-memory tail of the newest entries.
///
/// The tail is consecutive and ends at `last_index`. An entry is evicted only after its task is
/// persisted. An index in the tail is therefore never looked up in the store, where a pending write
/// may be replacing it.
pub(crate) struct TailedLog<L> {
    store: L,
    state: RaftState,
    last_compacted: SnapshotMark,
    last_index: u64,
    tail: VecDeque<TailEntry>,
    tail_bytes: usize,
    /// Payload sizes of the entries appended since the replica started. The last element belongs to
    /// the entry at `last_index`.
    sizes: VecDeque<u64>,
    /// The number of the newest write task that is on disk.
    persisted_task: u64,
    snapshot_source: Option<SnapshotSource>,
    /// Followers that need a snapshot. It is a `RefCell` because raft-rs requests snapshots through
    /// `&self`.
    snapshot_requests: RefCell<BTreeSet<NodeId>>,
}

impl<L: LogStore> TailedLog<L> {
    /// Opens the log in `store`. Raises the commit index to `applied`, because executed entries are
    /// committed.
    pub(crate) fn open(store: L, conf_state: ConfState, applied: u64) -> Result<Self, LogError> {
        let hard_state = store.hard_state()?;
        let first_index = store.first_index()?;
        let last_compacted =
            SnapshotMark { index: first_index - 1, term: store.term(first_index - 1)? };
        let last_index = store.last_index()?;
        let mut state = RaftState { conf_state, ..RaftState::default() };
        state.hard_state.term = hard_state.term;
        state.hard_state.vote = hard_state.vote;
        state.hard_state.commit = hard_state.commit.max(applied).max(last_compacted.index);
        Ok(TailedLog {
            store,
            state,
            last_compacted,
            last_index,
            tail: VecDeque::new(),
            tail_bytes: 0,
            sizes: VecDeque::new(),
            persisted_task: 0,
            snapshot_source: None,
            snapshot_requests: RefCell::default(),
        })
    }

    pub(crate) fn first(&self) -> u64 {
        self.last_compacted.index + 1
    }

    pub(crate) fn last(&self) -> u64 {
        self.last_index
    }

    /// Appends the entries that `task` will write, after dropping the entries that they replace.
    /// Returns the first index dropped, if any.
    pub(crate) fn append(&mut self, task: u64, entries: Vec<Entry>) -> Option<u64> {
        let first = entries.first()?.index;
        assert!(
            self.last_compacted.index < first && first <= self.last_index + 1,
            "entries from {first} leave a hole or replace compacted ones: log is {}..={}",
            self.first(),
            self.last_index,
        );
        let first_replaced_index = (first <= self.last_index).then_some(first);
        while self.tail.back().is_some_and(|last| last.entry.index >= first) {
            let dropped = self.tail.pop_back().expect("the tail is not empty");
            self.tail_bytes -= size_with_overhead(&dropped.entry);
        }
        let replaced_count = self.last_index + 1 - first;
        self.sizes.truncate(self.sizes.len().saturating_sub(replaced_count as usize));
        for entry in entries {
            self.last_index = entry.index;
            self.sizes.push_back(entry.data.len() as u64);
            self.tail_bytes += size_with_overhead(&entry);
            self.tail.push_back(TailEntry { task, entry });
        }
        first_replaced_index
    }

    /// Records that `task` and all earlier tasks are on disk. If the tail is too large, evicts
    /// their entries from memory, oldest first.
    pub(crate) fn on_persisted(&mut self, task: u64) {
        self.persisted_task = task;
        while self.tail_bytes > TAIL_BYTES
            && self.tail.front().is_some_and(|first| first.task <= self.persisted_task)
        {
            let dropped = self.tail.pop_front().expect("the tail is not empty");
            self.tail_bytes -= size_with_overhead(&dropped.entry);
        }
    }

    /// Empties the log and restarts it after a snapshot.
    pub(crate) fn reset(&mut self, mark: SnapshotMark) {
        self.last_compacted = mark;
        self.last_index = mark.index;
        self.tail.clear();
        self.tail_bytes = 0;
        self.sizes.clear();
    }

    /// Forgets all entries up to `mark`. The store may drop them from now on.
    pub(crate) fn compact(&mut self, mark: SnapshotMark) {
        assert!(self.last_compacted.index < mark.index && mark.index <= self.last_index);
        self.last_compacted = mark;
        let retained = (self.last_index - mark.index) as usize;
        self.sizes.drain(..self.sizes.len().saturating_sub(retained));
        while self.tail.front().is_some_and(|first| first.entry.index <= mark.index) {
            let dropped = self.tail.pop_front().expect("the tail is not empty");
            self.tail_bytes -= size_with_overhead(&dropped.entry);
        }
    }

    /// Returns the total payload bytes of these entries. An entry of unknown size counts as 0.
    pub(crate) fn bytes(&self, indices: RangeInclusive<u64>) -> u64 {
        indices.map(|index| self.payload_size_at(index)).sum()
    }

    /// Returns the last index to drop so that the remaining entries fit in `max_bytes`. Entries
    /// after `last` are not counted. Returns 0 if nothing needs to be dropped.
    pub(crate) fn cutoff_for_size(&self, last: u64, max_bytes: u64) -> u64 {
        let mut retained_bytes = 0;
        let first_sized_index = self.last_index + 1 - self.sizes.len() as u64;
        (first_sized_index..=last)
            .rev()
            .find(|index| {
                retained_bytes += self.payload_size_at(*index);
                retained_bytes > max_bytes
            })
            .unwrap_or(0)
    }

    fn payload_size_at(&self, index: u64) -> u64 {
        let first_sized_index = self.last_index + 1 - self.sizes.len() as u64;
        let size =
            index.checked_sub(first_sized_index).and_then(|offset| self.sizes.get(offset as usize));
        size.copied().unwrap_or(0)
    }

    pub(crate) fn set_snapshot_source(&mut self, source: SnapshotSource) {
        self.snapshot_source = Some(source);
    }

    pub(crate) fn take_snapshot_requests(&mut self) -> BTreeSet<NodeId> {
        self.snapshot_requests.take()
    }

    /// Reads entries in the range `low..high`: at least one, and then as many as fit `max_bytes`.
    pub(crate) fn read(&self, low: u64, high: u64, max_bytes: u64) -> Result<Vec<Entry>, LogError> {
        let tail_start = self.last_index + 1 - self.tail.len() as u64;
        let mut entries = Vec::new();
        let mut bytes = 0;
        if low < tail_start {
            let stored_high = high.min(tail_start);
            entries
                .extend(self.store.entries(low, stored_high, max_bytes)?.into_iter().map(to_raft));
            bytes = entries.iter().map(|entry| entry.data.len() as u64).sum();
            // If the store stopped early at `max_bytes`, adding the tail would leave a gap.
            if entries.last().is_none_or(|last| last.index + 1 < stored_high) {
                return Ok(entries);
            }
        }
        let tail_offset = low.max(tail_start) - tail_start;
        for TailEntry { entry, .. } in self.tail.range(tail_offset as usize..) {
            bytes += entry.data.len() as u64;
            if entry.index >= high || (bytes > max_bytes && !entries.is_empty()) {
                break;
            }
            entries.push(entry.clone());
        }
        Ok(entries)
    }
}

fn size_with_overhead(entry: &Entry) -> usize {
    entry.data.len() + ENTRY_OVERHEAD_BYTES
}

fn to_raft(entry: LogEntry) -> Entry {
    let entry_type = entry_type(&entry.payload) as i32;
    let LogEntry { index, term, payload: data } = entry;
    Entry { entry_type, index, term, data, ..Entry::default() }
}

impl<L: LogStore> Storage for TailedLog<L> {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(self.state.clone())
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if low <= self.last_compacted.index {
            return Err(StorageError::Compacted.into());
        }
        if high > self.last_index + 1 {
            return Err(StorageError::Unavailable.into());
        }
        let max_bytes = max_size.into().unwrap_or(u64::MAX);
        self.read(low, high, max_bytes).map_err(|error| StorageError::Other(error).into())
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index == self.last_compacted.index {
            return Ok(self.last_compacted.term);
        }
        if index < self.last_compacted.index {
            return Err(StorageError::Compacted.into());
        }
        let from_end = match self.last_index.checked_sub(index) {
            Some(from_end) => from_end as usize,
            None => return Err(StorageError::Unavailable.into()),
        };
        if from_end < self.tail.len() {
            return Ok(self.tail[self.tail.len() - 1 - from_end].entry.term);
        }
        self.store.term(index).map_err(|error| StorageError::Other(error).into())
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.first())
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.last_index)
    }

    fn snapshot(&self, request_index: u64, to: u64) -> raft::Result<Snapshot> {
        // A snapshot older than the start of the log would leave a gap. A snapshot from before the
        // follower joined the group is useless to that follower.
        let is_usable = |source: &&SnapshotSource| {
            source.mark.index >= request_index.max(self.last_compacted.index)
                && source.membership.contains(to)
        };
        let Some(source) = self.snapshot_source.as_ref().filter(is_usable) else {
            self.snapshot_requests.borrow_mut().insert(to);
            return Err(StorageError::SnapshotTemporarilyUnavailable.into());
        };
        let mut snapshot = Snapshot { data: source.manifest.clone(), ..Snapshot::default() };
        let metadata = snapshot.mut_metadata();
        metadata.index = source.mark.index;
        metadata.term = source.mark.term;
        metadata.set_conf_state(conf_state(&source.membership));
        Ok(snapshot)
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::membership::Membership;

    use super::*;
    use crate::log::HardState;

    /// A store that holds entries 1..=4 of term 1 and refuses everything else.
    struct Store;

    impl LogStore for Store {
        fn hard_state(&self) -> Result<HardState, LogError> {
            Ok(HardState { term: 1, vote: 0, commit: 1 })
        }
        fn first_index(&self) -> Result<u64, LogError> {
            Ok(1)
        }
        fn last_index(&self) -> Result<u64, LogError> {
            Ok(4)
        }
        fn term(&self, index: u64) -> Result<u64, LogError> {
            if index <= 4 { Ok(u64::from(index > 0)) } else { Err("beyond the store".into()) }
        }
        fn entries(&self, low: u64, high: u64, max: u64) -> Result<Vec<LogEntry>, LogError> {
            assert!(low >= 1 && high <= 5);
            let entry = |index| LogEntry { index, term: 1, payload: vec![index as u8; 10] };
            Ok((low..high).map(entry).take(((max / 10) as usize).max(1)).collect())
        }
    }

    fn entry(index: u64, term: u64, bytes: usize) -> Entry {
        Entry { index, term, data: vec![term as u8; bytes], ..Entry::default() }
    }

    fn log() -> TailedLog<Store> {
        TailedLog::open(Store, ConfState::default(), 2).expect("opens")
    }

    fn terms(log: &TailedLog<Store>, low: u64, high: u64, max: u64) -> Vec<(u64, u64)> {
        let entries = log.read(low, high, max).expect("readable");
        entries.iter().map(|entry| (entry.index, entry.term)).collect()
    }

    #[test]
    fn commit_is_raised_to_applied() {
        assert_eq!(log().initial_state().expect("state").hard_state.commit, 2);
    }

    #[test]
    fn unpersisted_entries_shadow_the_entries_that_they_replace() {
        let mut log = log();
        assert_eq!(log.append(1, vec![entry(5, 1, 10)]), None);
        let replacing = vec![entry(3, 2, TAIL_BYTES), entry(4, 2, TAIL_BYTES)];
        assert_eq!(log.append(2, replacing), Some(3));
        assert_eq!(log.last(), 4);
        assert_eq!(terms(&log, 1, 5, u64::MAX), [(1, 1), (2, 1), (3, 2), (4, 2)]);
        assert_eq!(log.term(4), Ok(2));
        // Persisting the first task does not persist the second.
        log.on_persisted(1);
        assert_eq!(terms(&log, 3, 5, u64::MAX), [(3, 2), (4, 2)]);
    }

    #[test]
    fn size_limits_hold_across_store_and_tail() {
        let mut log = log();
        log.append(1, vec![entry(5, 1, 10), entry(6, 1, 10)]);
        assert_eq!(terms(&log, 3, 7, 20), [(3, 1), (4, 1)]);
        assert_eq!(terms(&log, 3, 7, 35), [(3, 1), (4, 1), (5, 1)]);
        assert_eq!(terms(&log, 5, 7, 0), [(5, 1)]);
        assert_eq!(terms(&log, 5, 6, 1_000), [(5, 1)]);
    }

    #[test]
    fn only_persisted_entries_leave_memory() {
        let mut log = log();
        log.append(1, vec![entry(5, 1, TAIL_BYTES)]);
        log.append(2, vec![entry(6, 1, TAIL_BYTES)]);
        log.on_persisted(1);
        assert_eq!(log.tail.len(), 1, "only the unpersisted entry 6 stays in memory");
        assert_eq!(log.term(6), Ok(1));
        assert!(log.term(5).is_err(), "entry 5 was evicted, and the test store lacks it");
    }

    #[test]
    fn compaction_and_reset_move_the_start() {
        let mut log = log();
        log.compact(SnapshotMark { index: 3, term: 1 });
        assert_eq!(log.term(3), Ok(1));
        assert_eq!(log.term(2), Err(StorageError::Compacted.into()));
        log.reset(SnapshotMark { index: 9, term: 2 });
        assert_eq!((log.first(), log.last(), log.term(9)), (10, 9, Ok(2)));
    }

    #[test]
    fn entry_sizes_are_tracked_through_appends_compaction_and_reset() {
        let mut log = log();
        assert_eq!(
            (log.bytes(1..=4), log.cutoff_for_size(4, 0)),
            (0, 0),
            "sizes in the store are not known"
        );
        log.append(1, vec![entry(5, 1, 10), entry(6, 1, 20), entry(7, 1, 30)]);
        assert_eq!((log.bytes(5..=6), log.bytes(3..=9)), (30, 60));
        assert_eq!([60, 59, 30, 29, 0].map(|bytes| log.cutoff_for_size(7, bytes)), [0, 5, 6, 7, 7]);
        assert_eq!(log.cutoff_for_size(6, 20), 5, "entries after index 6 are not counted");
        log.append(2, vec![entry(6, 2, 5)]);
        assert_eq!((log.last(), log.bytes(1..=7)), (6, 15));
        log.append(3, vec![entry(3, 3, 7)]);
        assert_eq!(
            (log.last(), log.bytes(1..=6)),
            (3, 7),
            "entry 3 replaced all entries of known size"
        );
        log.append(4, vec![entry(4, 3, 8)]);
        log.compact(SnapshotMark { index: 3, term: 3 });
        assert_eq!(log.bytes(1..=4), 8);
        log.reset(SnapshotMark { index: 9, term: 3 });
        assert_eq!(log.cutoff_for_size(9, 0), 0);
    }

    #[test]
    fn a_snapshot_from_before_the_log_is_not_offered() {
        let mut log = log();
        log.compact(SnapshotMark { index: 3, term: 1 });
        let source = |index| SnapshotSource {
            mark: SnapshotMark { index, term: 1 },
            membership: Membership { voters: [7].into(), ..Membership::default() },
            manifest: vec![],
        };
        log.set_snapshot_source(source(2));
        assert!(log.snapshot(0, 7).is_err());
        assert_eq!(log.take_snapshot_requests(), BTreeSet::from([7]));
        log.set_snapshot_source(source(3));
        assert_eq!(log.snapshot(0, 7).expect("usable").get_metadata().index, 3);
        assert!(log.take_snapshot_requests().is_empty());
        assert!(log.snapshot(0, 8).is_err(), "node 8 joined later");
        assert_eq!(log.take_snapshot_requests(), BTreeSet::from([8]));
    }
}
