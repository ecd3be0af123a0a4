//! The verify and apply threads, which execute one entry at a time.

use std::sync::Arc;

use precinto_consensus::{Committed, Input, SnapshotMark};
use precinto_core::apply::{self, ApplyError, Job, JobResult};
use precinto_execution::precheck;

use super::Process;
use crate::{
    environment::{Environment, Step, Stop},
    event::Timer,
    parameters::MS,
};

/// Pause before peers are asked again for a module that the next block needs.
const FETCH_AGAIN_AFTER: u64 = 300 * MS;

/// A job of the apply thread.
pub(crate) enum Work {
    /// A committed entry.
    Entry(Committed),
    /// A committed entry that waits for a module.
    Waiting(Committed, Job),
    /// The staged snapshot becomes the ledger.
    Install(SnapshotMark),
}

impl Process {
    pub(super) fn work(&mut self, work: Work, env: &mut Environment) {
        self.work.push_back(work);
        self.start_work(env);
    }

    fn start_work(&mut self, env: &mut Environment) {
        let usual = match self.work.front() {
            Some(Work::Entry(_)) if !self.executing => env.parameters.execute,
            Some(Work::Waiting(..)) if !self.executing => FETCH_AGAIN_AFTER,
            Some(Work::Install(_)) if !self.executing => env.parameters.install,
            _ => return,
        };
        self.executing = true;
        let delay = if env.is_healed { usual.min(1_000) } else { env.random.around(usual) };
        self.set_timer(delay, Timer::Executed, env);
    }

    pub(super) fn executed(&mut self, env: &mut Environment) -> Step {
        self.executing = false;
        match self.work.pop_front() {
            Some(Work::Entry(entry)) => {
                let keys = &self.tools.keys;
                let job = apply::prepare(entry.clone(), |items| {
                    items.iter().map(|item| precheck(item, keys)).collect()
                });
                self.apply(entry, job, env)?;
            }
            Some(Work::Waiting(entry, job)) => {
                self.fetch_module(env);
                self.apply(entry, job, env)?;
            }
            Some(Work::Install(mark)) => {
                let done = self.install(mark, env)?;
                self.report_applied(&done, env)?;
                self.snapshot_in_use(env);
            }
            None => {}
        }
        self.start_work(env);
        Ok(())
    }

    fn apply(&mut self, entry: Committed, job: Job, env: &mut Environment) -> Step {
        let done = match self.applier.apply(job) {
            Err(ApplyError::MissingCode { job, .. }) => {
                env.count("blocks that waited for a module");
                self.work.push_front(Work::Waiting(entry, job));
                return Ok(());
            }
            done => done?,
        };
        let node = self.host.node;
        let ledger = self.ledger.get();
        env.checkers.applied(node, &entry, &done, (self.applier.membership(), &ledger))?;
        if let Some(effects) = &done.effects {
            let events = effects.events.iter().map(|it| &it.event);
            env.checkers.exchange.block(done.height, env.now, events)?;
            let root = effects.state_root.as_bytes();
            env.trace.event(env.now, node, "executed", done.height, root);
            env.count("blocks executed");
            for (id, record) in &effects.outcomes {
                let outcome = &record.outcome;
                let message = &record.message;
                env.trace.remark(env.now, || format!("n{node}: {id} {outcome:?} {message}"));
            }
        }
        if let Some((change, true)) = done.change {
            env.trace.remark(env.now, || format!("n{node}: {change:?}"));
            env.count("group changes executed");
        }
        self.report_applied(&done, env)
    }

    /// Reports a stored result to the pending transactions, the replica and the attestation.
    fn report_applied(&mut self, done: &JobResult, env: &mut Environment) -> Step {
        done.remove_finished_from(&self.pending)?;
        for input in done.inputs() {
            self.feed(input, env);
        }
        if let Some(nodes) = &done.nodes {
            self.nodes.clone_from(nodes);
            self.feed(Input::Contacts(self.contacts.ids(nodes)), env);
            self.attestation.set_nodes(Arc::new(nodes.clone()));
            let own = nodes.iter().find(|node| node.id == self.host.node);
            if own.is_some_and(|own| !own.is_active()) {
                return Err(Stop::Retired);
            }
        }
        Ok(())
    }
}
