//! The node's automatic governance tasks: installing proposed contract modules, advancing
//! proposals, completing a recovery, and exporting the configuration for offline tools.

use std::{collections::BTreeMap, fs, path::PathBuf, time::Duration};

use precinto_core::{LedgerCell, StatePort, prove::ProveError, recovery::StatementFile};
use precinto_execution::{Registry, StateView, ViewError};
use precinto_protocol::{
    cbor,
    governance::{
        Action, CONTRACT, Installed, MAX_PROBLEM_BYTES, Proposal, ProposalId, ROOT_STATEMENT,
    },
    hash::Hash,
    identity::{KeyId, MemberId, NodeId, Role},
    limits::NEWEST_VERSION,
    registry::{Identity, RegistryKey},
};
use precinto_storage::LedgerView;
use tokio::time::{Instant, MissedTickBehavior, interval};

use super::{
    modules::{ModuleError, Modules},
    own_calls::OwnCalls,
    task_runner::{GovernanceCall, GovernanceTask, TaskAction},
};
use crate::{
    files,
    node::owner,
    node_config::{ADMINS_FILE, CONFIGURATION_FILE},
};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Pause before the node retries a failed installation, or resends an installation report that has
/// not reached the ledger.
const RETRY_AFTER: Duration = Duration::from_secs(10);

/// Enacts or closes the proposals that are due.
pub(in crate::node) struct ProposalAdvancer;

impl GovernanceTask for ProposalAdvancer {
    fn next_action(&self, view: &LedgerView) -> Result<TaskAction, ProveError> {
        let state = StatePort(view.clone());
        let registry = Registry::new(&state);
        let pending = registry.pending_proposals()?;
        let Some(head) = view.head()?.filter(|_| !pending.is_empty()) else {
            return Ok(TaskAction::Nothing);
        };
        let configuration = registry.configuration()?;
        let due_proposal = pending.iter().find(|proposal| {
            proposal.is_due(&configuration, head.block.time_ms, head.block.height)
        });
        let call = |proposal: &Proposal| {
            TaskAction::Call(GovernanceCall { method: "advance", args: cbor::encode(&proposal.id) })
        };
        Ok(due_proposal.map_or(TaskAction::Nothing, call))
    }
}

/// Submits the signed recovery statement to the ledger. Holds the path of the statement file that
/// the administrator applied.
pub(in crate::node) struct RecoveryPublisher(pub PathBuf);

impl GovernanceTask for RecoveryPublisher {
    fn next_action(&self, view: &LedgerView) -> Result<TaskAction, ProveError> {
        let Some(digest) = Registry::new(&StatePort(view.clone())).pending_recovery()? else {
            return Ok(TaskAction::Nothing);
        };
        let file = files::read_small(&self.0)
            .ok()
            .and_then(|bytes| cbor::decode::<StatementFile>(&bytes).ok());
        Ok(match file.filter(|file| file.signed.statement.digest() == digest) {
            Some(file) => TaskAction::Call(GovernanceCall {
                method: ROOT_STATEMENT,
                args: cbor::encode(&file.signed),
            }),
            None => TaskAction::NotYet,
        })
    }
}

/// Installs the contract modules of pending proposals, and reports the result on the ledger.
pub(in crate::node) struct Installer {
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
    /// Runs until the node stops.
    pub(in crate::node) async fn run(self) {
        let mut timer = interval(POLL_INTERVAL);
        timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut last_attempts: BTreeMap<ProposalId, Instant> = BTreeMap::new();
        loop {
            timer.tick().await;
            last_attempts.retain(|_, attempted_at| attempted_at.elapsed() < RETRY_AFTER);
            let view = self.ledger.view();
            let pending =
                owner::blocking(move || Registry::new(&StatePort(view)).pending_proposals()).await;
            let pending = pending.unwrap_or_else(|error| {
                tracing::error!(%error, "failed to read the pending proposals");
                Vec::new()
            });
            for proposal in pending.iter().filter(|it| it.needs_installs()) {
                let own_report = proposal.installs.iter().find(|report| report.node == self.node);
                // `None`: this node has not reported yet. `Some(None)`: it reported success.
                let reported_problem = own_report.map(|report| &report.problem);
                let has_reported_success = reported_problem == Some(&None);
                if has_reported_success || last_attempts.contains_key(&proposal.id) {
                    continue;
                }
                let problem = self.install(proposal).await.err();
                last_attempts.insert(proposal.id, Instant::now());
                if reported_problem != Some(&problem) {
                    let calls = self.calls.clone();
                    let report = Installed { proposal: proposal.id, problem };
                    owner::blocking(move || {
                        calls.submit(CONTRACT, "installed", cbor::encode(&report))
                    })
                    .await;
                }
            }
        }
    }

    /// Checks the proposal's protocol version and installs its modules. The error is the problem to
    /// report, as one short line.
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
            if let Action::InstallContract(installation) = action {
                self.modules.install(installation.code_hash).await.map_err(problem)?;
                self.modules.check_methods(installation.clone()).await.map_err(problem)?;
            }
        }
        Ok(())
    }
}

/// Exports the channel's configuration and the admin keys of `member` to files in `dir`, whenever
/// they change. Tools read these files while the node is running.
pub(in crate::node) async fn export_configuration(
    ledger: LedgerCell,
    member: MemberId,
    dir: PathBuf,
) {
    let mut timer = interval(POLL_INTERVAL);
    timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut exported = Vec::new();
    loop {
        timer.tick().await;
        let state = StatePort(ledger.view());
        let member = member.clone();
        let dir = dir.clone();
        let export = move || -> Result<_, ViewError> {
            let current = vec![
                (CONFIGURATION_FILE, cbor::encode(&Registry::new(&state).configuration()?)),
                (ADMINS_FILE, cbor::encode(&admins(&state, &member)?)),
            ];
            for (name, bytes) in current.iter().filter(|it| !exported.contains(*it)) {
                let file = dir.join(name);
                let temporary_file = file.with_extension("draft");
                if let Err(error) = fs::write(&temporary_file, bytes)
                    .and_then(|()| files::sync_and_rename(&temporary_file, &file))
                {
                    tracing::error!(%error, file = %file.display(), "failed to export the channel's configuration");
                }
            }
            Ok(current)
        };
        exported = owner::blocking(export).await.unwrap_or_default();
    }
}

/// Reads a member's admin identities through its index, which maps key ids to roles.
fn admins(state: &dyn StateView, member: &str) -> Result<Vec<Identity>, ViewError> {
    const PAGE_SIZE: usize = 256;
    let mut identities = Vec::new();
    let mut cursor = None;
    let Ok(index) = RegistryKey::member_identities(member) else { return Ok(identities) };
    loop {
        let mut page = state.scan(&index, cursor.as_ref(), PAGE_SIZE)?;
        for (key, roles) in &page {
            if cbor::decode::<Vec<Role>>(roles).is_ok_and(|it| it.contains(&Role::Admin))
                && let Some(Ok(id)) = key.components().last().map(TryInto::try_into)
            {
                identities.extend(Registry::new(state).identity(&KeyId(Hash(id)))?);
            }
        }
        if page.len() < PAGE_SIZE {
            return Ok(identities);
        }
        cursor = page.pop().map(|(key, _)| key);
    }
}
