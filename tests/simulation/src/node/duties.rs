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
    clients::{call, nobody},
    event::{Ask, Event, Request, Wake},
    parameters::MS,
    stage::{Stage, Step},
};

/// Interval between checks of the registry. It is shorter than in a real node, so that a run
/// completes many proposals.
pub(super) const LOOK_EVERY: u64 = 300 * MS;

impl Process {
    /// Makes the calls that are due.
    pub(super) fn see_to_duties(&mut self, stage: &mut Stage) -> Step {
        self.wake(LOOK_EVERY, Wake::Duties, stage);
        let node = self.host.node;
        let state = StatePort(self.view());
        let registry = Registry::new(&state);
        let leads = self.status().leader == Some(node);
        if leads
            && registry.recovery()?.is_some()
            && let Some(statement) = &stage.channel.recovery
        {
            self.call_governance(ROOT_STATEMENT, cbor::encode(statement), stage);
        }
        if self.is_awaited()? {
            self.call_governance(START_SIGNING, cbor::encode(&()), stage);
            stage.count("calls of start-signing");
        }
        for proposal in registry.pending_proposals()? {
            let report = proposal.installs.iter().find(|it| it.node == node);
            let reported = report.map(|it| it.problem.clone());
            if proposal.needs_installs() && reported != Some(None) {
                let lacks = proposal.modules().next().is_some() && !self.fetch_module(stage);
                let problem = lacks.then(|| "no connected node has the module".to_owned());
                if reported.as_ref() != Some(&problem) {
                    let report = Installed { proposal: proposal.id, problem };
                    self.call_governance("installed", cbor::encode(&report), stage);
                }
            }
            let time_ms = self.applier.last().time_ms;
            let height = self.height();
            if leads && proposal.is_due(&registry.configuration()?, time_ms, height) {
                self.call_governance("advance", cbor::encode(&proposal.id), stage);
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
    pub(super) fn fetch_module(&self, stage: &mut Stage) -> bool {
        if stage.parameters.upgrades && (stage.calm || stage.random.chance(400)) {
            self.host.code.store_upgrade();
        }
        self.host.code.has_upgrade()
    }

    /// Submits a call of the governance contract, signed by this node.
    pub(super) fn call_governance(&self, method: &str, args: Vec<u8>, stage: &mut Stage) {
        let node = self.host.node;
        let transaction =
            call(stage, (CONTRACT, method, args), &key(KeyUse::Identity, node), false);
        let request = Request { step: nobody(), ask: Ask::Submit(transaction.encode()) };
        stage.after(0, Event::Request(node, request));
    }
}
