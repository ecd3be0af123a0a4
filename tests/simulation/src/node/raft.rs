//! The raft thread, which feeds inputs to the replica and dispatches its outputs.

use precinto_consensus::{Fitness, Input, Output, Status};

use super::{Process, execute::Work};
use crate::{
    environment::{Environment, Step},
    event::{Body, Timer},
    parameters::MS,
};

/// Longest delay before the outputs are dispatched, in microseconds. Inputs within that time form
/// one batch.
const BATCH_WINDOW: u64 = 200;

/// Time needed to build a snapshot.
const SNAPSHOT_BUILD_TIME: u64 = 30 * MS;

impl Process {
    /// Gives the replica an input.
    pub(crate) fn feed(&mut self, input: Input, env: &mut Environment) {
        let now_ms = self.now(env).wall_ms;
        self.replica.feed(now_ms, input);
        self.schedule_dispatch(env);
    }

    /// Sets whether the replica may lead and accept entries.
    pub(crate) fn set_fitness(&mut self, fitness: Fitness, env: &mut Environment) {
        self.feed(Input::Fitness(fitness), env);
    }

    /// Returns the replica's status.
    pub(crate) fn status(&self) -> Status {
        self.replica.status()
    }

    pub(super) fn schedule_dispatch(&mut self, env: &mut Environment) {
        if !self.is_dispatch_scheduled {
            self.is_dispatch_scheduled = true;
            let delay = env.random.below(BATCH_WINDOW);
            self.set_timer(delay, Timer::Dispatch, env);
        }
    }

    pub(super) fn dispatch(&mut self, env: &mut Environment) -> Step {
        self.is_dispatch_scheduled = false;
        let mut output = self.replica.take_output();
        let node = self.host.node;
        let status = self.replica.status();
        let synced = self.ledger.get().last_synced().index;
        env.checkers.output(node, &output, &status, synced)?;
        if let Some(leadership) = output.leadership {
            let role = leadership.role as u64;
            env.trace.event(env.now, node, "role", role, &leadership.term.to_be_bytes());
        }
        for (to, bytes) in std::mem::take(&mut output.messages) {
            env.trace.event(env.now, node, "sends", to, &bytes);
            if !env.send(node, to, Body::Raft(bytes)) && env.random.chance(300) {
                self.feed(Input::Unreachable(to), env);
            }
        }
        for entry in std::mem::take(&mut output.committed) {
            env.trace.event(env.now, node, "commits", entry.index, &entry.block);
            self.work(Work::Entry(entry), env);
        }
        for task in std::mem::take(&mut output.writes) {
            self.write(task, env)?;
        }
        for outcome in std::mem::take(&mut output.reads) {
            self.read_ready(outcome, env)?;
        }
        self.dispatch_remaining(output, env)
    }

    fn dispatch_remaining(&mut self, output: Output, env: &mut Environment) -> Step {
        for _ in &output.returned_transactions {
            // The transaction stays pending at the node that accepted it, and that node resends it.
            env.count("transactions returned");
        }
        for alarm in &output.alarms {
            env.trace.remark(env.now, || format!("n{}: {alarm:?}", self.host.node));
            env.count("alarms");
        }
        if !output.snapshot_wanted.is_empty() && !self.building {
            self.building = true;
            self.set_timer(SNAPSHOT_BUILD_TIME, Timer::Build, env);
        }
        if let Some(offer) = output.snapshot_offer {
            self.fetch(offer, env)?;
        }
        if let Some(index) = output.snapshot_discarded {
            self.discard(index);
        }
        if let Some(mark) = output.compact {
            env.count("compactions");
            self.compact(mark, env)?;
        }
        Ok(())
    }
}
