//! The apply thread: executes committed entries in order, and reports the outcomes.

use std::{
    sync::{Arc, mpsc},
    thread,
    time::Duration,
};

use precinto_core::{
    apply::{self, ApplyError, JobResult},
    evidence,
    pending::Pending,
};
use precinto_execution::{BlockEffects, Ledger as Executor};
use precinto_protocol::registry::Node;
use precinto_storage::Ledger;
use tokio::{runtime::Handle, sync::watch};

use super::{modules::Modules, raft::RaftHandle, waiters::Waiters};
use crate::node::{
    health::{disk::Disk, halt::Halt, metrics::Metrics},
    owner,
};

/// Capacity of the queue from the verify thread, in blocks: enough to keep both threads busy.
pub(in crate::node) const QUEUE_CAPACITY: usize = 64;

/// Pause before peers are asked again for a module that the next block needs.
const FETCH_AGAIN_AFTER: Duration = Duration::from_secs(2);

/// A job for the apply thread.
pub(in crate::node) enum Job {
    /// Execute an entry.
    Entry {
        /// The entry.
        job: apply::Job,
        /// Size of the entry's block, in bytes. Used only for metrics.
        bytes: usize,
    },
    /// Replace the ledger with a snapshot. All earlier entries are executed first.
    Install(Box<Install>),
}

/// Replaces the old ledger, and returns the new one with its in-memory execution state.
type Activate = dyn FnOnce(&Ledger) -> anyhow::Result<(Ledger, Executor)> + Send;

/// A staged snapshot.
pub(in crate::node) struct Install {
    /// Activates the snapshot. Called once all earlier entries are executed.
    pub activate: Box<Activate>,
    /// Notified when the snapshot is in use.
    pub done: mpsc::Sender<()>,
}

/// The state and dependencies of the apply thread.
pub(in crate::node) struct Applier {
    /// Executes entries and commits their effects to the ledger.
    pub core: apply::Applier,
    /// The replica, which is notified of applied entries.
    pub raft: RaftHandle,
    /// The pending transactions, from which finished ones are removed.
    pub pending: Arc<Pending>,
    /// The waiting clients, which are woken after `pending` is updated.
    pub waiters: Arc<Waiters>,
    /// Publishes the applied height to the tasks that wait for new blocks.
    pub heights: watch::Sender<u64>,
    /// Publishes the registry's nodes to other tasks.
    pub registered_nodes: watch::Sender<Arc<Vec<Node>>>,
    /// The halt state. A halted node executes nothing more.
    pub halt: Halt,
    /// The disk that holds the ledger.
    pub disk: Arc<Disk>,
    /// The node's metrics.
    pub metrics: Arc<Metrics>,
    /// Fetches modules that this node lacks.
    pub modules: Modules,
    /// The async runtime on which missing modules are fetched.
    pub runtime: Handle,
}

impl Applier {
    /// Starts the thread.
    pub(in crate::node) fn start(mut self, jobs: mpsc::Receiver<Job>) {
        owner::spawn("apply", move || {
            for job in jobs {
                // A halted node keeps its state and executes nothing more. Dropping an `Install`
                // job drops its `done` sender, which wakes the thread that waits for the snapshot.
                if self.halt.reason().is_some() {
                    continue;
                }
                match job {
                    Job::Entry { job, bytes } => {
                        let started = std::time::Instant::now();
                        let Some(result) = self.execute(job) else { return };
                        self.finish_entry(result, bytes, started);
                    }
                    Job::Install(install) => self.install(*install),
                }
            }
        });
    }

    /// Executes an entry, and waits for the modules that it needs. Returns `None` if the node stops
    /// meanwhile.
    fn execute(&mut self, mut job: apply::Job) -> Option<JobResult> {
        if let Err(error) = self.disk.free_ballast_if_needed() {
            tracing::error!(%error, "failed to check free disk space");
        }
        loop {
            let hash;
            (hash, job) = match self.core.apply(job) {
                Ok(result) => return Some(result),
                Err(ApplyError::MissingCode { hash, job }) => (hash, job),
                Err(error) => owner::abort_process(&error.to_string()),
            };
            if let Err(error) = self.modules.install_blocking(hash, &self.runtime)? {
                self.metrics.raise_alarm("missing-module");
                tracing::error!(%hash, %error, "failed to obtain a contract module; execution waits for it");
                thread::sleep(FETCH_AGAIN_AFTER);
            }
        }
    }

    fn finish_entry(&mut self, result: JobResult, bytes: usize, started: std::time::Instant) {
        // The boolean says whether the membership change took effect.
        match result.change {
            Some((change, true)) => tracing::info!(?change, "the raft group changed"),
            Some((change, false)) => {
                tracing::warn!(
                    ?change,
                    "ignored a Raft membership change that the ledger did not request"
                );
            }
            None => {}
        }
        if let Some(effects) = &result.effects {
            self.report_invalid_items(effects);
            let elapsed = started.elapsed();
            self.metrics.ledger.observe_block(effects, bytes, elapsed);
            tracing::debug!(
                height = effects.height,
                raft_index = self.core.last_applied().index,
                outcomes = effects.outcomes.len(),
                took_us = elapsed.as_micros() as u64,
                "executed"
            );
        }
        self.publish(result);
    }

    fn install(&mut self, install: Install) {
        let Install { activate, done } = install;
        let activated = activate(&self.core.ledger());
        let (ledger, executor) = match activated {
            Ok(replacement) => replacement,
            Err(error) => {
                owner::abort_process(&format!("failed to activate a snapshot: {error:#}"))
            }
        };
        match self.core.install(ledger, executor) {
            Ok(result) => self.publish(result),
            Err(error) => owner::abort_process(&error.to_string()),
        }
        // The log writer waits for this signal before it resets the Raft log.
        let _ = done.send(());
    }

    /// Passes a job's result to the waiting clients, the replica and this node's other tasks.
    fn publish(&self, result: JobResult) {
        match result.remove_finished_from(&self.pending) {
            Ok(finished_ids) => self.waiters.wake(finished_ids),
            Err(error) => owner::abort_process(&format!("failed to read the ledger: {error}")),
        }
        for input in result.inputs() {
            self.raft.send_internal(input);
        }
        if let Some(nodes) = result.nodes {
            self.registered_nodes.send_replace(Arc::new(nodes));
        }
        self.heights.send_replace(result.height);
    }

    fn report_invalid_items(&self, effects: &BlockEffects) {
        for (item, reason) in effects.items_blamed_on_leader() {
            tracing::error!(
                height = effects.height,
                item,
                reason = reason.code(),
                "the leader ordered an invalid item; the block is evidence of misconduct"
            );
        }
        let nodes = self.registered_nodes.borrow().clone();
        if let Err(error) = evidence::store_bad_item(&self.core.ledger(), effects, &nodes) {
            tracing::error!(%error, "failed to store evidence");
        }
    }
}
