//! The verify and apply threads, which execute one entry at a time.

use std::sync::Arc;

use precinto_consensus::{Committed, Input, SnapshotMark};
use precinto_core::apply::{self, ApplyError, Done, Job};
use precinto_execution::precheck;

use super::Process;
use crate::{
    event::Wake,
    parameters::MS,
    stage::{Stage, Step, Stop},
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
    pub(super) fn work(&mut self, work: Work, stage: &mut Stage) {
        self.work.push_back(work);
        self.start_work(stage);
    }

    fn start_work(&mut self, stage: &mut Stage) {
        let usual = match self.work.front() {
            Some(Work::Entry(_)) if !self.executing => stage.parameters.execute,
            Some(Work::Waiting(..)) if !self.executing => FETCH_AGAIN_AFTER,
            Some(Work::Install(_)) if !self.executing => stage.parameters.install,
            _ => return,
        };
        self.executing = true;
        let delay = if stage.calm { usual.min(1_000) } else { stage.random.around(usual) };
        self.wake(delay, Wake::Executed, stage);
    }

    pub(super) fn executed(&mut self, stage: &mut Stage) -> Step {
        self.executing = false;
        match self.work.pop_front() {
            Some(Work::Entry(entry)) => {
                let keys = &self.tools.keys;
                let job = apply::prepare(entry.clone(), |items| {
                    items.iter().map(|item| precheck(item, keys)).collect()
                });
                self.apply(entry, job, stage)?;
            }
            Some(Work::Waiting(entry, job)) => {
                self.fetch_module(stage);
                self.apply(entry, job, stage)?;
            }
            Some(Work::Install(mark)) => {
                let done = self.install(mark, stage)?;
                self.tell_done(&done, stage)?;
                self.snapshot_in_use(stage);
            }
            None => {}
        }
        self.start_work(stage);
        Ok(())
    }

    fn apply(&mut self, entry: Committed, job: Job, stage: &mut Stage) -> Step {
        let done = match self.applier.apply(job) {
            Err(ApplyError::MissingCode { job, .. }) => {
                stage.count("blocks that waited for a module");
                self.work.push_front(Work::Waiting(entry, job));
                return Ok(());
            }
            done => done?,
        };
        let node = self.host.node;
        let ledger = self.ledger.get();
        stage.watch.applied(node, &entry, &done, (self.applier.membership(), &ledger))?;
        if let Some(effects) = &done.effects {
            let events = effects.events.iter().map(|it| &it.event);
            stage.watch.exchange.block(done.height, stage.now, events)?;
            let root = effects.state_root.as_bytes();
            stage.trace.event(stage.now, node, "executed", done.height, root);
            stage.count("blocks executed");
            for (id, record) in &effects.outcomes {
                let outcome = &record.outcome;
                let message = &record.message;
                stage.trace.remark(stage.now, || format!("n{node}: {id} {outcome:?} {message}"));
            }
        }
        if let Some((change, true)) = done.change {
            stage.trace.remark(stage.now, || format!("n{node}: {change:?}"));
            stage.count("group changes executed");
        }
        self.tell_done(&done, stage)
    }

    /// Reports a stored result to the pending transactions, the replica and the attestation.
    fn tell_done(&mut self, done: &Done, stage: &mut Stage) -> Step {
        done.settle(&self.pending)?;
        for input in done.inputs() {
            self.feed(input, stage);
        }
        if let Some(nodes) = &done.nodes {
            self.nodes.clone_from(nodes);
            self.feed(Input::Contacts(self.contacts.ids(nodes)), stage);
            self.attestation.set_nodes(Arc::new(nodes.clone()));
            let own = nodes.iter().find(|node| node.id == self.host.node);
            if own.is_some_and(|own| !own.is_active()) {
                return Err(Stop::Retired);
            }
        }
        Ok(())
    }
}
