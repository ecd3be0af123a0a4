//! The node's own part in governance: it installs what proposals name, advances proposals, completes a recovery, and
//! exports the configuration for offline tools.

use std::{collections::BTreeMap, fs, path::PathBuf, time::Duration};

use precinto_core::{LedgerCell, StatePort, prove::ProveError, recovery::StatementFile};
use precinto_execution::{Registry, ViewError};
use precinto_protocol::{
    cbor,
    governance::{
        Action, CONTRACT, Configuration, Installed, MAX_PROBLEM_BYTES, Proposal, ProposalId,
        ROOT_STATEMENT,
    },
    identity::NodeId,
    limits::NEWEST_VERSION,
};
use precinto_storage::LedgerView;
use tokio::time::{Instant, MissedTickBehavior, interval};

use super::{
    modules::{ModuleError, Modules},
    own_calls::OwnCalls,
    owner,
    steward::{Due, Duty, GovernanceCall},
};
use crate::files;

const LOOK_EVERY: Duration = Duration::from_secs(1);
/// Pause before a failed installation is tried again, or a report that is not on the ledger is sent again.
const AGAIN_AFTER: Duration = Duration::from_secs(10);

/// Enacts or closes the proposals whose time has come.
pub(super) struct Advancer;

impl Duty for Advancer {
    fn due(&self, view: &LedgerView) -> Result<Due, ProveError> {
        let state = StatePort(view.clone());
        let registry = Registry::new(&state);
        let pending = registry.pending_proposals()?;
        let Some(head) = view.head()?.filter(|_| !pending.is_empty()) else {
            return Ok(Due::Nothing);
        };
        let configuration = registry.configuration()?;
        let due = pending
            .iter()
            .find(|it| it.is_due(&configuration, head.block.time_ms, head.block.height));
        let call = |it: &Proposal| {
            Due::Call(GovernanceCall { method: "advance", args: cbor::encode(&it.id) })
        };
        Ok(due.map_or(Due::Nothing, call))
    }
}

/// Puts the signatures of a recovery on the ledger, from the file that the node's administrator applied.
pub(super) struct Recoverer(pub PathBuf);

impl Duty for Recoverer {
    fn due(&self, view: &LedgerView) -> Result<Due, ProveError> {
        let Some(digest) = Registry::new(&StatePort(view.clone())).recovery()? else {
            return Ok(Due::Nothing);
        };
        let file = files::read_small(&self.0)
            .ok()
            .and_then(|bytes| cbor::decode::<StatementFile>(&bytes).ok());
        Ok(match file.filter(|file| file.signed.statement.digest() == digest) {
            Some(file) => Due::Call(GovernanceCall {
                method: ROOT_STATEMENT,
                args: cbor::encode(&file.signed),
            }),
            None => Due::NotYet,
        })
    }
}

/// Installs what pending proposals name, and reports the result on the ledger.
pub(super) struct Installer {
    /// This node.
    pub node: NodeId,
    /// The ledger.
    pub ledger: LedgerCell,
    /// Fetches and admits modules.
    pub modules: Modules,
    /// Submits the reports.
    pub calls: OwnCalls,
}

impl Installer {
    /// Runs until the node ends.
    pub(super) async fn run(self) {
        let mut timer = interval(LOOK_EVERY);
        timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut tried: BTreeMap<ProposalId, Instant> = BTreeMap::new();
        loop {
            timer.tick().await;
            tried.retain(|_, at| at.elapsed() < AGAIN_AFTER);
            let view = self.ledger.view();
            let pending =
                owner::blocking(move || Registry::new(&StatePort(view)).pending_proposals()).await;
            let pending = pending.unwrap_or_else(|error| {
                tracing::error!(%error, "failed to read the pending proposals");
                Vec::new()
            });
            for proposal in pending.iter().filter(|it| it.needs_installs()) {
                let reported = proposal.installs.iter().find(|report| report.node == self.node);
                let reported = reported.map(|report| &report.problem);
                if reported == Some(&None) || tried.contains_key(&proposal.id) {
                    continue;
                }
                let problem = self.install(proposal).await.err();
                tried.insert(proposal.id, Instant::now());
                if reported != Some(&problem) {
                    let (calls, report) =
                        (self.calls.clone(), Installed { proposal: proposal.id, problem });
                    owner::blocking(move || {
                        calls.submit(CONTRACT, "installed", cbor::encode(&report))
                    })
                    .await;
                }
            }
        }
    }

    /// Fails with the problem to report: one short line.
    async fn install(&self, proposal: &Proposal) -> Result<(), String> {
        if proposal.protocol().is_some_and(|version| version > NEWEST_VERSION) {
            return Err(format!(
                "the node's binary executes protocol versions up to {NEWEST_VERSION}"
            ));
        }
        let problem = |error: ModuleError| {
            let line = error.to_string().replace(char::is_control, " ");
            line[..line.floor_char_boundary(MAX_PROBLEM_BYTES)].to_owned()
        };
        for action in &proposal.terms.actions {
            if let Action::InstallContract(it) = action {
                self.modules.install(it.code_hash).await.map_err(problem)?;
                self.modules.check_methods(it.clone()).await.map_err(problem)?;
            }
        }
        Ok(())
    }
}

/// Keeps the channel's configuration in `file`, for tools that work on the directory of a running node.
pub(super) async fn export_configuration(ledger: LedgerCell, file: PathBuf) {
    let mut timer = interval(LOOK_EVERY);
    timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut exported: Option<Configuration> = None;
    loop {
        timer.tick().await;
        let (view, file) = (ledger.view(), file.clone());
        let export = move || -> Result<Configuration, ViewError> {
            let configuration = Registry::new(&StatePort(view)).configuration()?;
            let draft = file.with_extension("draft");
            if exported.as_ref() != Some(&configuration)
                && let Err(error) = fs::write(&draft, cbor::encode(&configuration))
                    .and_then(|()| files::publish(&draft, &file))
            {
                tracing::error!(%error, file = %file.display(), "failed to export the channel's configuration");
            }
            Ok(configuration)
        };
        exported = owner::blocking(export).await.ok();
    }
}
