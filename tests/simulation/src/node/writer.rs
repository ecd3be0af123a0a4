//! The log writer. Tasks accumulate during an fsync.

use std::collections::VecDeque;

use precinto_consensus::{Input, SnapshotMark, WriteTask};
use precinto_core::log::GroupCommit;

use super::{Process, execute::Work};
use crate::{
    environment::{Environment, Step},
    event::{Event, Timer},
};

enum Job {
    Write(WriteTask),
    Compact(SnapshotMark),
}

/// The current activity of the log writer.
#[derive(Default)]
enum WriterState {
    #[default]
    Idle,
    /// The apply thread is installing a snapshot. Afterwards, this task resets the log.
    Installing(WriteTask),
    /// An fsync is under way.
    Writing(GroupCommit),
}

/// The log writer's queue and state.
#[derive(Default)]
pub(crate) struct Writer {
    jobs: VecDeque<Job>,
    state: WriterState,
}

impl Process {
    pub(super) fn write(&mut self, task: WriteTask, env: &mut Environment) -> Step {
        // Crash soon, because an incomplete truncation is visible only if the node restarts before
        // new entries overwrite the old ones.
        if task.truncate_from.is_some() && env.random.chance(200) {
            let soon = env.random.below(4 * env.parameters.fsync);
            env.after(soon, Event::Crash(self.host.node));
        }
        self.writer.jobs.push_back(Job::Write(task));
        self.start_write(env)
    }

    pub(super) fn compact(&mut self, mark: SnapshotMark, env: &mut Environment) -> Step {
        self.writer.jobs.push_back(Job::Compact(mark));
        self.start_write(env)
    }

    fn start_write(&mut self, env: &mut Environment) -> Step {
        while matches!(self.writer.state, WriterState::Idle)
            && let Some(job) = self.writer.jobs.pop_front()
        {
            match job {
                Job::Compact(mark) => self.raft_log.compact_to(mark.index)?,
                Job::Write(task) => match task.snapshot {
                    Some(mark) => {
                        self.writer.state = WriterState::Installing(task);
                        self.work(Work::Install(mark), env);
                    }
                    None => self.start_fsync(task, env),
                },
            }
        }
        Ok(())
    }

    fn start_fsync(&mut self, task: WriteTask, env: &mut Environment) {
        let mut gathered = GroupCommit::new(task);
        while let Some(Job::Write(_)) = self.writer.jobs.front()
            && let Some(Job::Write(next)) = self.writer.jobs.pop_front()
        {
            if let Err(next) = gathered.add(next) {
                self.writer.jobs.push_front(Job::Write(next));
                break;
            }
        }
        self.writer.state = WriterState::Writing(gathered);
        let fsync = env.parameters.fsync;
        let delay = if env.is_healed { fsync.min(1_000) } else { env.random.around(fsync) };
        self.set_timer(delay, Timer::Written, env);
    }

    /// Resets the log, now that the snapshot is installed.
    pub(super) fn snapshot_in_use(&mut self, env: &mut Environment) {
        if let WriterState::Installing(task) = std::mem::take(&mut self.writer.state) {
            self.start_fsync(task, env);
        }
    }

    pub(super) fn written(&mut self, env: &mut Environment) -> Step {
        let WriterState::Writing(gathered) = std::mem::take(&mut self.writer.state) else {
            return Ok(());
        };
        let number = gathered.write(&self.raft_log)?;
        env.trace.event(env.now, self.host.node, "wrote", number, &[]);
        env.checkers.raft.acknowledged(self.host.node, number);
        self.feed(Input::Persisted(number), env);
        self.start_write(env)
    }

    /// Completes the current write without acknowledging it, as when a process dies during an
    /// fsync.
    pub(crate) fn write_unacknowledged(&mut self) {
        if let WriterState::Writing(gathered) = std::mem::take(&mut self.writer.state) {
            // A failed write is simply lost.
            let _ = gathered.write(&self.raft_log);
        }
    }
}
