//! Serves the governance routes from the registry and the node's modules.

use std::{fs, sync::Arc, time::Duration};

use anyhow::Context;
use futures::{
    FutureExt,
    future::{join_all, ready},
};
use parking_lot::Mutex;
use precinto_core::{
    LedgerCell, StatePort,
    boundary::{Boundary, boundary},
    provable::Provable,
    root_seal::SealFile,
};
use precinto_execution::{Registry, StateView, verify_root_statement};
use precinto_ports::{
    AppliedStatement, ContractUpgrades, GovernancePort, GovernanceState, NodeError, PendingSeal,
    PortFuture, ProposalPage, ProposalQuery, codes,
};
use precinto_protocol::{
    cbor,
    checkpoint::Checkpoint,
    governance::{Configuration, Installation, Proposal, RootAction, SignedStatement, code},
    hash::{Hash, sha256},
    identity::NodeId,
    proof::Seal,
    registry::{ContractEntry, Node, RegistryKey},
    state::RecordLogEntry,
};
use tokio::{
    sync::{Semaphore, watch},
    time::timeout,
};

use super::modules::{ModuleError, Modules};
use crate::node::{owner, port::internal};

/// Maximum number of proposals that are scanned for one page. If a filter matches few of them, the
/// client gets a short page and a cursor to continue from.
const MAX_EXAMINED: usize = 1000;
/// Uploads are refused once the code directory has this many files. That limits the directory to
/// about 1 GiB.
const MAX_STORED_MODULES: usize = 1024;
/// Maximum time that an upload waits while another module is being compiled.
const COMPILER_WAIT: Duration = Duration::from_secs(10);

/// Ensures that the node compiles only one client's module at a time, across all channels.
static COMPILER: Semaphore = Semaphore::const_new(1);

/// The installed contracts, and the result of their comparison with this release.
pub(in crate::node) struct Comparison {
    contracts: Vec<ContractEntry>,
    upgrades: ContractUpgrades,
}

/// The governance of one channel, for clients.
pub(in crate::node) struct Governance {
    /// This node.
    pub node: NodeId,
    /// Genesis hash of the channel.
    pub channel: Hash,
    /// The ledger.
    pub ledger: LedgerCell,
    /// Stores contract modules, and queries peers for their protocol versions.
    pub modules: Modules,
    /// The last comparison. It is cached because every request for the metrics needs a comparison,
    /// and a new comparison reads all installed modules.
    pub last_comparison: Arc<Mutex<Option<Comparison>>>,
    /// The states that members have signed.
    pub provable: Provable,
    /// The change of the signer set that awaits its seal.
    pub seal: watch::Receiver<Option<PendingSeal>>,
}

impl Governance {
    async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&StatePort, Hash) -> anyhow::Result<T> + Send + 'static,
    ) -> Result<T, NodeError> {
        let ledger = self.ledger.clone();
        let channel = self.channel;
        let result = owner::blocking(move || read(&StatePort(ledger.view()), channel)).await;
        result.map_err(|error| internal(&error))
    }

    async fn store(&self, module: Vec<u8>) -> Result<Hash, NodeError> {
        let Ok(Ok(permit)) = timeout(COMPILER_WAIT, COMPILER.acquire()).await else {
            let message = "the node is compiling another module";
            return Err(NodeError::new(codes::OVERLOADED, message).retryable());
        };
        let modules = self.modules.clone();
        owner::blocking(move || {
            // The compilation continues if the client disconnects, so this thread holds the permit.
            let _permit = permit;
            let file_count = fs::read_dir(&modules.code.0).map_or(0, Iterator::count);
            if file_count >= MAX_STORED_MODULES && modules.read(&sha256(&[&module])).is_none() {
                let message = format!(
                    "the node's code directory has {file_count} files; its operator must delete modules that were never installed"
                );
                return Err(NodeError::new(codes::MODULE_REFUSED, message));
            }
            modules.store(&module).map_err(|error| match error {
                ModuleError::Storage(_) => internal(&anyhow::Error::new(error)),
                _ => NodeError::new(codes::MODULE_REFUSED, error.to_string()),
            })
        })
        .await
    }

    /// Checks that the node has a module, and that the module implements the listed methods.
    async fn check_installation(&self, installation: Installation) -> Result<(), NodeError> {
        let hash = installation.code_hash;
        let name = installation.name.clone();
        let modules = self.modules.clone();
        let Some(module) = owner::blocking(move || modules.read(&hash)).await else {
            let hint = "Submit the statement to the node at which it was drafted.".into();
            let missing =
                NodeError::new(codes::UNKNOWN_MODULE, format!("this node has no module {hash}"));
            return Err(NodeError { hint: Some(hint), ..missing });
        };
        self.store(module).await?;
        let checked = self.modules.check_methods(installation).await;
        checked.map_err(|error| NodeError::new(codes::MODULE_REFUSED, format!("{name}: {error}")))
    }

    /// Checks a root statement before it is submitted: the statement is valid, its module (if any)
    /// is usable, and the other nodes support its protocol version.
    async fn validate_statement(&self, signed: SignedStatement) -> Result<(), NodeError> {
        let action = signed.statement.action.clone();
        if let RootAction::Recover(_) = action {
            let message =
                "a recovery is applied offline, and cannot be submitted to a running node";
            let hint = "Stop the surviving nodes, and run `precinto root apply` at each.".into();
            let refused = NodeError::new(code::BAD_ROOT_STATEMENT, message);
            return Err(NodeError { hint: Some(hint), ..refused });
        }
        let node = self.node;
        let configuration = self
            .read(move |state, channel| verify_statement(state, (channel, node), &signed))
            .await??;
        if let Some(installation) = action.module() {
            self.check_installation(installation.clone()).await?;
        }
        if configuration.protocol >= action.protocol() {
            return Ok(());
        }
        self.check_peers(configuration.nodes, action.protocol()).await
    }

    /// Checks that all other active nodes support protocol version `required_version`. A node of an
    /// earlier release would reject the statement, and so compute a different state.
    async fn check_peers(
        &self,
        mut nodes: Vec<Node>,
        required_version: u32,
    ) -> Result<(), NodeError> {
        nodes.retain(|node| node.is_active() && node.id != self.node);
        let mut requests = Vec::new();
        for node in &nodes {
            requests.push(self.modules.protocol_of(node.id));
        }
        let versions = join_all(requests).await;
        let unready: Vec<String> = nodes
            .iter()
            .zip(versions)
            .filter(|(_, version)| version.is_none_or(|it| it < required_version))
            .map(|(node, _)| format!("node {} ({})", node.id, node.member))
            .collect();
        if unready.is_empty() {
            return Ok(());
        }
        let message = format!(
            "every node must be upgraded and running; no confirmation of protocol version {required_version} from {}",
            unready.join(", ")
        );
        Err(NodeError::new(codes::NODES_NOT_READY, message))
    }
}

impl GovernancePort for Governance {
    fn state(&self) -> PortFuture<'_, GovernanceState> {
        self.read(governance_state).boxed()
    }

    fn proposals(&self, query: ProposalQuery) -> PortFuture<'_, ProposalPage> {
        self.read(move |state, channel| proposal_page(state, channel, query)).boxed()
    }

    fn pending_proposals(&self) -> PortFuture<'_, Vec<Proposal>> {
        self.read(|state, _| Ok(Registry::new(state).pending_proposals()?)).boxed()
    }

    fn contract_upgrades(&self, contracts: Vec<ContractEntry>) -> PortFuture<'_, ContractUpgrades> {
        let modules = self.modules.clone();
        let last_comparison = self.last_comparison.clone();
        self.read(move |_, _| {
            let mut last = last_comparison.lock();
            if let Some(comparison) = last.as_ref().filter(|it| it.contracts == contracts) {
                return Ok(comparison.upgrades.clone());
            }
            let upgrades = modules.built_in.upgrades(&contracts, &modules)?;
            *last = Some(Comparison { contracts, upgrades: upgrades.clone() });
            Ok(upgrades)
        })
        .boxed()
    }

    fn root_statements(&self) -> PortFuture<'_, Vec<AppliedStatement>> {
        self.read(|state, _| applied_statements(state)).boxed()
    }

    fn store_module(&self, module: Vec<u8>) -> PortFuture<'_, Hash> {
        self.store(module).boxed()
    }

    fn check_methods(&self, installation: Installation) -> PortFuture<'_, ()> {
        // Skip the full check for a built-in module. That check compiles the module, and compiling
        // all modules of a release would take longer than a client waits.
        if self.modules.built_in.implements(&installation) {
            return ready(Ok(())).boxed();
        }
        self.check_installation(installation).boxed()
    }

    fn pending_seal(&self) -> Option<PendingSeal> {
        self.seal.borrow().clone()
    }

    fn draft_seal(&self) -> PortFuture<'_, Option<Seal>> {
        let provable = self.provable.clone();
        self.read(move |state, _| Ok(SealFile::draft(&state.0, &provable)?.map(|it| it.seal)))
            .boxed()
    }

    fn check_statement(&self, signed: SignedStatement) -> PortFuture<'_, ()> {
        self.validate_statement(signed).boxed()
    }
}

fn governance_state(state: &StatePort, genesis: Hash) -> anyhow::Result<GovernanceState> {
    let last_block = state.0.head()?.context("the ledger has no genesis block")?.block;
    let registry = Registry::new(state);
    let epoch = registry.epoch()?.into();
    Ok(GovernanceState {
        height: last_block.height,
        time_ms: last_block.time_ms,
        checkpoint: Checkpoint {
            genesis,
            epoch,
            size: last_block.log_size,
            root: last_block.log_root,
        },
        configuration: registry.configuration()?,
        pending: registry.pending_proposal_ids()?,
        recovery_pending: registry.pending_recovery()?.is_some(),
    })
}

fn proposal_page(
    state: &StatePort,
    channel: Hash,
    query: ProposalQuery,
) -> anyhow::Result<ProposalPage> {
    let registry = Registry::new(state);
    let end = registry.proposal_count()?.saturating_add(1).min(query.before.unwrap_or(u64::MAX));
    let mut proposals = Vec::new();
    let mut next = None;
    for id in (1..end).rev().take(MAX_EXAMINED) {
        let proposal = registry.proposal(id)?;
        proposals.extend(proposal.filter(|proposal| {
            query.status.is_none_or(|wanted_status| proposal.status == wanted_status)
        }));
        next = (id > 1).then_some(id);
        if proposals.len() >= query.limit {
            break;
        }
    }
    Ok(ProposalPage { state: governance_state(state, channel)?, proposals, next })
}

fn applied_statements(state: &StatePort) -> anyhow::Result<Vec<AppliedStatement>> {
    let key = RegistryKey::root_statements();
    let mut statements = Vec::new();
    while let Some(bytes) = state.record_log_entry(&key, statements.len() as u64)? {
        let entry: RecordLogEntry = cbor::decode(&bytes)?;
        let signed = cbor::decode(&entry.payload)?;
        statements.push(AppliedStatement { signed, height: entry.height, time_ms: entry.time_ms });
    }
    Ok(statements)
}

/// Checks a root statement that an admin submits at `node` against the ledger's state and history,
/// and returns the channel's configuration. The outer error is a failure to read the ledger. The
/// inner error is a refusal of the statement.
fn verify_statement(
    state: &StatePort,
    (channel, node): (Hash, NodeId),
    signed: &SignedStatement,
) -> anyhow::Result<Result<Configuration, NodeError>> {
    let current = governance_state(state, channel)?;
    let member = current.configuration.node(node).map(|it| it.member.as_str());
    if let Err(refusal) =
        verify_root_statement(&cbor::encode(signed), member, state, &channel, current.time_ms)?
    {
        return Ok(Err(NodeError::new(refusal.code, refusal.message)));
    }
    let checkpoint = &signed.statement.checkpoint;
    let cause = match boundary(&state.0, checkpoint.size)? {
        Boundary::At(block)
            if block.log_root == checkpoint.root
                && checkpoint.epoch == current.checkpoint.epoch =>
        {
            return Ok(Ok(current.configuration));
        }
        Boundary::At(_) | Boundary::Within => "the statement was drafted from another history",
        Boundary::Ahead => "this node has not reached it",
        Boundary::Unknown => "this node has not fetched that part yet, so use another node",
    };
    let message = format!(
        "the checkpoint of size {} is not in this node's history: {cause}",
        checkpoint.size
    );
    Ok(Err(NodeError::new(code::BAD_ROOT_STATEMENT, message)))
}
