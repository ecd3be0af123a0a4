//! A node's own governance calls: reporting installations, advancing proposals, becoming a signer,
//! and completing a recovery.

use precinto_core::StatePort;
use precinto_execution::Registry;
use precinto_protocol::{
    cbor,
    governance::{CONTRACT, Installed, ROOT_STATEMENT, START_SIGNING},
};

use super::Process;
use crate::{
    channel::{KeyUse, key},
    clients::{call, no_client},
    environment::{Environment, Step},
    event::{Event, Request, RequestBody, Timer},
    parameters::MS,
};

/// Interval between checks of the registry. It is shorter than in a real node, so that a run
/// completes many proposals.
pub(super) const CHECK_EVERY: u64 = 300 * MS;

impl Process {
    /// Makes the calls that are due.
    pub(super) fn run_governance_tasks(&mut self, env: &mut Environment) -> Step {
        self.set_timer(CHECK_EVERY, Timer::GovernanceTasks, env);
        let node = self.host.node;
        let state = StatePort(self.view());
        let registry = Registry::new(&state);
        let leads = self.status().leader == Some(node);
        if leads
            && registry.pending_recovery()?.is_some()
            && let Some(statement) = &env.channel.recovery
        {
            self.call_governance(ROOT_STATEMENT, cbor::encode(statement), env);
        }
        if self.is_awaited()? {
            self.call_governance(START_SIGNING, cbor::encode(&()), env);
            env.count("calls of start-signing");
        }
        for proposal in registry.pending_proposals()? {
            let report = proposal.installs.iter().find(|it| it.node == node);
            let reported = report.map(|it| it.problem.clone());
            if proposal.needs_installs() && reported != Some(None) {
                let lacks = proposal.modules().next().is_some() && !self.fetch_module(env);
                let problem = lacks.then(|| "no connected node has the module".to_owned());
                if reported.as_ref() != Some(&problem) {
                    let report = Installed { proposal: proposal.id, problem };
                    self.call_governance("installed", cbor::encode(&report), env);
                }
            }
            let time_ms = self.applier.last_applied().time_ms;
            let height = self.height();
            if leads && proposal.is_due(&registry.configuration()?, time_ms, height) {
                self.call_governance("advance", cbor::encode(&proposal.id), env);
            }
        }
        Ok(())
    }

    /// Whether this node's member stays outside the signer set until it calls `start-signing`.
    pub(super) fn is_awaited(&self) -> Step<bool> {
        let awaited = Registry::new(&StatePort(self.view())).awaited_members()?;
        Ok(self.nodes.iter().any(|it| it.id == self.host.node && awaited.contains(&it.member)))
    }

    /// Tries to obtain the module of the upgrade, and returns whether the node has it now.
    pub(super) fn fetch_module(&self, env: &mut Environment) -> bool {
        if env.parameters.upgrades && (env.is_healed || env.random.chance(400)) {
            self.host.code.store_upgrade();
        }
        self.host.code.has_upgrade()
    }

    /// Submits a call of the governance contract, signed by this node.
    pub(super) fn call_governance(&self, method: &str, args: Vec<u8>, env: &mut Environment) {
        let node = self.host.node;
        let transaction = call(env, (CONTRACT, method, args), &key(KeyUse::Identity, node), false);
        let request =
            Request { step: no_client(), body: RequestBody::Submit(transaction.encode()) };
        env.after(0, Event::Request(node, request));
    }
}
