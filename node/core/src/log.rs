//! Persists the Raft log, with one fsync for several write tasks of the replica.

use precinto_consensus::WriteTask;
use precinto_storage::{HardState, LogBatch, LogEntry, RaftLog, SnapshotMark, StorageError};

use crate::mutated::mutated;

/// Maximum number of tasks in one write.
const MAX_TASKS: usize = 64;

/// A write accepts no more tasks once its payload reaches this many bytes. Beyond this size, the
/// slower fsync outweighs the gain from merging tasks.
const MAX_BYTES: usize = 1024 * 1024;

/// Write tasks that are made durable together.
pub struct GroupCommit {
    last_task_number: u64,
    payload_bytes: usize,
    batches: Vec<LogBatch>,
}

impl GroupCommit {
    /// Starts a write with the task `first`. If the task restarts the log after a snapshot
    /// ([`WriteTask::snapshot`]), the caller must already have installed that snapshot as the
    /// ledger.
    pub fn new(first: WriteTask) -> GroupCommit {
        let mut group = GroupCommit { last_task_number: 0, payload_bytes: 0, batches: Vec::new() };
        group.push(first);
        group
    }

    /// Adds the next task to this write.
    ///
    /// # Errors
    /// Returns the task, which must start a new write, if this write is full or the task restarts
    /// the log after a snapshot.
    pub fn add(&mut self, task: WriteTask) -> Result<(), WriteTask> {
        if self.is_full() || task.snapshot.is_some() {
            return Err(task);
        }
        self.push(task);
        Ok(())
    }

    /// Whether this write has reached its limit of tasks or bytes.
    pub fn is_full(&self) -> bool {
        self.batches.len() >= MAX_TASKS || self.payload_bytes >= MAX_BYTES
    }

    /// Writes and syncs everything; returns the last task's number, which the caller reports with
    /// [`Input::Persisted`](precinto_consensus::Input::Persisted).
    ///
    /// # Errors
    /// Any error of the Raft log. The node must then write nothing more, and acknowledge nothing.
    pub fn write(self, log: &RaftLog) -> Result<u64, StorageError> {
        log.append(&self.batches)?;
        Ok(self.last_task_number)
    }

    fn push(&mut self, task: WriteTask) {
        self.last_task_number = task.number;
        self.payload_bytes += task.entries.iter().map(|entry| entry.payload.len()).sum::<usize>();
        self.batches.push(to_log_batch(task));
    }
}

fn to_log_batch(task: WriteTask) -> LogBatch {
    let entry = |e: precinto_consensus::LogEntry| LogEntry {
        index: e.index,
        term: e.term,
        payload: e.payload,
    };
    LogBatch {
        snapshot: task.snapshot.map(|mark| SnapshotMark { index: mark.index, term: mark.term }),
        truncate_from: task.truncate_from,
        entries: task.entries.into_iter().map(entry).collect(),
        // `mutated` is true only in mutation tests, where it enables a deliberate bug.
        hard_state: task.hard_state.filter(|_| !mutated("forget-vote")).map(|state| HardState {
            term: state.term,
            vote: state.vote,
            commit: state.commit,
        }),
        sync: true,
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::hash::Hash;
    use precinto_storage::{StorageIdentity, memory::MemoryDisk};

    use super::*;

    fn task(number: u64, payload: usize) -> WriteTask {
        let entry =
            precinto_consensus::LogEntry { index: number, term: 1, payload: vec![7; payload] };
        WriteTask {
            number,
            snapshot: None,
            truncate_from: None,
            entries: vec![entry],
            hard_state: None,
        }
    }

    #[test]
    fn tasks_share_a_write_up_to_its_limits() {
        let disk = MemoryDisk::new();
        let identity = StorageIdentity { storage_id: [1; 16], node: 1, genesis: Hash::ZERO };
        let log = RaftLog::create_in_memory(&disk, identity).unwrap();
        let mut group = GroupCommit::new(task(1, 10));
        for number in 2..=MAX_TASKS as u64 {
            assert!(group.add(task(number, 10)).is_ok(), "{number}");
        }
        let refused = group.add(task(MAX_TASKS as u64 + 1, 10)).unwrap_err();
        assert_eq!(refused.number, MAX_TASKS as u64 + 1);
        assert_eq!(group.write(&log).unwrap(), MAX_TASKS as u64);
        // The entries are now durable.
        assert_eq!((log.last_index(), disk.pending_writes()), (MAX_TASKS as u64, 0));

        let mut large = GroupCommit::new(task(65, MAX_BYTES));
        assert!(large.is_full() && large.add(task(66, 0)).is_err());
    }

    #[test]
    fn a_task_that_restarts_the_log_begins_a_new_write() {
        let mark = precinto_consensus::SnapshotMark { index: 9, term: 1 };
        let restarting = || WriteTask { snapshot: Some(mark), ..task(2, 0) };
        let mut group = GroupCommit::new(task(1, 0));
        assert!(group.add(restarting()).is_err());
        let mut group = GroupCommit::new(restarting());
        assert!(group.add(task(3, 0)).is_ok());
    }
}
