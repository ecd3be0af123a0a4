//! The log writer: persists the Raft log, and batches several tasks into one fsync.

use std::{
    sync::{Arc, mpsc},
    time::Instant,
};

use precinto_consensus::{Input, SnapshotMark, WriteTask};
use precinto_core::log::GroupCommit;
use precinto_storage::RaftLog;

use super::{raft::RaftHandle, snapshots::NotInstalled};
use crate::node::{
    health::{disk::Disk, metrics::Metrics},
    owner,
};

/// A job for the log writer.
pub(in crate::node) enum LogJob {
    /// A task of the replica.
    Write(WriteTask),
    /// Drop the log up to this entry.
    Compact(SnapshotMark),
}

/// Starts the thread.
///
/// `install` replaces the ledger with a staged snapshot, and runs before the log is reset to that
/// snapshot. If `install` fails, the log stays unchanged: nothing more is written or acknowledged,
/// but the node continues to serve the data that it has.
pub(in crate::node) fn start(
    parts: LogParts,
    install: impl FnMut(SnapshotMark) -> Result<(), NotInstalled> + Send + 'static,
) -> mpsc::Sender<LogJob> {
    let (sender, jobs) = mpsc::channel();
    let writer = Writer { parts, install };
    owner::spawn("raft-log-writer", move || {
        if writer.run(&jobs).is_err() {
            tracing::error!(
                "stopped writing the Raft log: a halted node cannot activate a snapshot"
            );
            // Keep receiving jobs, and discard them.
            jobs.into_iter().for_each(drop);
        }
    });
    sender
}

/// The dependencies of the log writer.
pub(in crate::node) struct LogParts {
    /// The log.
    pub log: RaftLog,
    /// The replica, which is notified when a write is durable.
    pub raft: RaftHandle,
    /// The disk that holds the log.
    pub disk: Arc<Disk>,
    /// The node's metrics.
    pub metrics: Arc<Metrics>,
}

struct Writer<I> {
    parts: LogParts,
    install: I,
}

impl<I: FnMut(SnapshotMark) -> Result<(), NotInstalled>> Writer<I> {
    fn run(mut self, jobs: &mpsc::Receiver<LogJob>) -> Result<(), NotInstalled> {
        while let Ok(first) = jobs.recv() {
            let mut next = Some(first);
            while let Some(job) = next.take() {
                match job {
                    LogJob::Compact(mark) => self.compact(mark),
                    LogJob::Write(task) => next = self.write(task, jobs)?,
                }
            }
        }
        Ok(())
    }

    /// Writes `first` and the tasks queued behind it as one batch. Returns a dequeued job that
    /// could not join the batch, if any.
    fn write(
        &mut self,
        first: WriteTask,
        jobs: &mpsc::Receiver<LogJob>,
    ) -> Result<Option<LogJob>, NotInstalled> {
        if let Some(mark) = first.snapshot {
            (self.install)(mark)?;
        }
        let mut batch = GroupCommit::new(first);
        let mut deferred_job = None;
        while !batch.is_full() && deferred_job.is_none() {
            deferred_job = match jobs.try_recv() {
                Ok(LogJob::Write(task)) => batch.add(task).err().map(LogJob::Write),
                Ok(other) => Some(other),
                Err(_) => break,
            };
        }
        // The ballast is a file that reserves disk space for writes that cannot be refused.
        if let Err(error) = self.parts.disk.free_ballast_if_needed() {
            tracing::error!(%error, "failed to check free disk space");
        }
        let started = Instant::now();
        let task_number = match batch.write(&self.parts.log) {
            Ok(task_number) => task_number,
            Err(error) => owner::abort_process(&format!("failed to write the Raft log: {error}")),
        };
        self.parts.metrics.storage.raft_log_write_seconds.observe(started.elapsed().as_secs_f64());
        self.parts.raft.send_internal(Input::Persisted(task_number));
        Ok(deferred_job)
    }

    fn compact(&self, mark: SnapshotMark) {
        if let Err(error) = self.parts.log.compact_to(mark.index) {
            owner::abort_process(&format!("failed to compact the Raft log: {error}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use precinto_consensus::{Config, LogEntry, Margin, Replica, Timing};
    use precinto_core::LogPort;
    use precinto_protocol::{
        block::Origin,
        hash::Hash,
        keys::SigningKey,
        membership::Membership,
        registry::{Node, NodeRole},
    };
    use precinto_storage::{StorageIdentity, memory::MemoryDisk};

    use super::{super::raft, *};

    fn replica(log: &RaftLog) -> Replica<LogPort> {
        let signing_key = SigningKey::from_seed(&[1; 32]);
        let node = Node {
            id: 1,
            member: "uy".into(),
            role: NodeRole::Voter,
            identity_key: signing_key.public().to_bytes(),
            network_key: [0; 32],
            attestation_key: [0; 32],
            addresses: Vec::new(),
            storage_id: [1; 16],
            retired_ms: None,
        };
        let config = Config {
            node: 1,
            membership: Membership { voters: [1].into(), ..Membership::default() },
            nodes: vec![node],
            contacts: Default::default(),
            signing_key,
            origin: Origin { channel: Hash::ZERO, epoch: 0 },
            seed: 1,
            margin: Margin { entries: 8, ..Margin::default() },
            timing: Timing::default(),
        };
        let nothing_applied =
            precinto_consensus::Applied { index: 0, term: 0, content: Hash::ZERO, time_ms: 0 };
        Replica::new(config, LogPort(log.clone()), nothing_applied).unwrap()
    }

    #[test]
    fn a_failed_snapshot_install_leaves_the_log_unchanged() {
        let identity = StorageIdentity { storage_id: [1; 16], node: 1, genesis: Hash::ZERO };
        let log = RaftLog::create_in_memory(&MemoryDisk::new(), identity).unwrap();
        let directory = tempfile::tempdir().unwrap();
        let (raft, _inbox) = raft::channel(&replica(&log));
        let parts = LogParts {
            log: log.clone(),
            raft,
            disk: Arc::new(Disk::open(directory.path(), 1 << 16).unwrap()),
            metrics: Metrics::register(&prometheus::Registry::new()).unwrap(),
        };
        let task = |number, snapshot| WriteTask {
            number,
            snapshot,
            truncate_from: None,
            entries: match snapshot {
                None => vec![LogEntry { index: number, term: 1, payload: Vec::new() }],
                Some(_) => Vec::new(),
            },
            hard_state: None,
        };
        let (sender, jobs) = mpsc::channel();
        for task in [task(1, None), task(2, Some(SnapshotMark { index: 9, term: 1 }))] {
            sender.send(LogJob::Write(task)).unwrap();
        }
        let result = Writer { parts, install: |_| Err(NotInstalled) }.run(&jobs);
        assert!(result.is_err());
        assert_eq!((log.mark().index, log.last_index()), (0, 1));
    }
}
