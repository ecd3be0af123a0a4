//! JSON types of proposals in responses.

use precinto_ports::GovernanceState;
use precinto_protocol::{
    governance::{Action, Change, Configuration, Objection, Proposal, ProposalStatus},
    identity::KeyId,
    registry::Node,
};
use serde::Serialize;
use utoipa::ToSchema;

use super::{cautions::NodeContext, preflight};
use crate::model::AsOf;

/// A proposal, with its ballots and its progress.
#[derive(Serialize, ToSchema)]
pub(crate) struct ProposalDetail {
    /// Number of the proposal within the channel.
    id: u64,
    /// The member that made the proposal.
    proposer: String,
    /// The proposer's reason.
    reason: String,
    /// `open`, `accepted`, `enacted`, `rejected`, `expired`, `failed` or `withdrawn`.
    status: &'static str,
    /// Ledger time of the proposal, Unix time in milliseconds.
    created_ms: u64,
    /// Time at which the proposal expires unless it has taken effect, Unix time in milliseconds.
    expires_ms: u64,
    /// Earliest time at which the proposal takes effect, Unix time in milliseconds.
    #[schema(required = true)]
    not_before_ms: Option<u64>,
    /// Earliest height at which the proposal takes effect.
    #[schema(required = true)]
    not_before_height: Option<u64>,
    /// Ledger time at which the status became final, Unix time in milliseconds.
    #[schema(required = true)]
    closed_ms: Option<u64>,
    /// The reason why an accepted proposal failed or expired. If another proposal cancelled this
    /// one, the text names that proposal.
    #[schema(required = true)]
    failure: Option<String>,
    /// The changes that the members vote on.
    changes: Vec<ProposalChange>,
    /// The modules that the proposal installs.
    modules: Vec<ProposalModule>,
    /// The keys that the proposal registers.
    new_keys: Vec<ProposalKey>,
    /// The addresses of the nodes that the proposal registers.
    new_addresses: Vec<ProposalAddresses>,
    /// The members that may vote.
    electorate: Vec<String>,
    /// Number of yes votes needed.
    needed: u32,
    /// The members that must vote yes, because the proposal registers a node in their name.
    required: Vec<String>,
    /// Number of yes votes.
    yes: usize,
    /// Number of no votes.
    no: usize,
    /// The ballots, in the order in which they were cast.
    ballots: Vec<ProposalBallot>,
    /// The nodes' installation reports, if the proposal installs a module or activates a protocol
    /// version.
    #[schema(required = true)]
    installs: Option<ProposalInstalls>,
    /// The condition for which an accepted proposal waits: `installs`, `time`, `height` or
    /// `node-change`.
    #[schema(required = true)]
    waiting: Option<&'static str>,
    /// The problems that the pending proposal would cause if it took effect now, as this node sees
    /// them.
    warnings: Vec<ProposalWarning>,
    /// Consequences that do not block the change.
    cautions: Vec<ProposalWarning>,
}

/// One value before and after a proposal.
#[derive(Serialize, ToSchema)]
struct ProposalChange {
    /// `member`, `node`, `parameter`, `contract`, `policy`, `protocol`, or `proposal` for a
    /// cancellation.
    subject: &'static str,
    /// Id or name of the subject; empty for the protocol version.
    name: String,
    /// The old value; null for something new.
    #[schema(required = true)]
    before: Option<String>,
    /// The new value; null for something removed.
    #[schema(required = true)]
    after: Option<String>,
}

/// A module that a proposal installs.
#[derive(Serialize, ToSchema)]
struct ProposalModule {
    /// Name of the contract.
    contract: String,
    /// SHA-256 of the module.
    code_hash: String,
    /// Id that prefixes the contract's state keys.
    id: u32,
    /// The methods that can be called, sorted.
    methods: Vec<String>,
}

/// A key that a proposal registers.
#[derive(Serialize, ToSchema)]
struct ProposalKey {
    /// The member that holds the key.
    member: String,
    /// The node that holds the key; null for a root key or an admin key.
    #[schema(required = true)]
    node: Option<u64>,
    /// `root`, `admin`, `identity`, `network` or `attestation`.
    purpose: &'static str,
    /// Id of the key.
    key_id: String,
}

/// The addresses of a node that a proposal registers.
#[derive(Serialize, ToSchema)]
struct ProposalAddresses {
    /// Id of the node.
    node: u64,
    /// Addresses at which peers reach the node.
    addresses: Vec<String>,
}

/// A member's ballot.
#[derive(Serialize, ToSchema)]
struct ProposalBallot {
    /// The member.
    member: String,
    /// Whether the member voted yes.
    approve: bool,
    /// Ledger time of the ballot, Unix time in milliseconds.
    time_ms: u64,
}

/// The progress of a proposal's installation.
#[derive(Serialize, ToSchema)]
struct ProposalInstalls {
    /// Number of members whose nodes have all installed the proposal.
    installed: usize,
    /// The value that `installed` must reach.
    needed: usize,
    /// The active nodes.
    nodes: Vec<ProposalNodeInstall>,
}

/// A node's report on a proposal.
#[derive(Serialize, ToSchema)]
struct ProposalNodeInstall {
    /// Id of the node.
    node: u64,
    /// The member that runs the node.
    member: String,
    /// `installed`, `failed`, or `pending` if the node has not reported.
    status: &'static str,
    /// The reason why the installation failed.
    #[schema(required = true)]
    problem: Option<String>,
    /// Ledger time of the report, Unix time in milliseconds.
    #[schema(required = true)]
    time_ms: Option<u64>,
}

/// A warning or a caution about a change. A warning blocks the change unless it is forced, and a
/// caution does not.
#[derive(Serialize, ToSchema)]
pub(super) struct ProposalWarning {
    /// `proposal-conflict`, `would-lose-quorum` or `would-lose-history`; for a caution,
    /// `no-fault-tolerance` or `stops-channel`.
    code: &'static str,
    /// The cause.
    message: String,
}

impl From<Objection> for ProposalWarning {
    fn from(Objection { code, message }: Objection) -> ProposalWarning {
        ProposalWarning { code, message }
    }
}

/// The effect and the quorum that a proposal would have.
#[derive(Serialize, ToSchema)]
pub(crate) struct ProposalPreview {
    /// The changes that the members would vote on.
    changes: Vec<ProposalChange>,
    /// The members that could vote.
    electorate: Vec<String>,
    /// Number of yes votes needed.
    needed: u32,
    /// The members that would have to vote yes.
    required: Vec<String>,
    /// The problems that the proposal would cause if it took effect now, as this node sees them.
    warnings: Vec<ProposalWarning>,
    /// Consequences that do not block the change.
    cautions: Vec<ProposalWarning>,
    #[serde(flatten)]
    as_of: AsOf,
}

impl ProposalPreview {
    pub(super) fn new(
        proposal: &Proposal,
        state: &GovernanceState,
        context: &NodeContext,
        as_of: AsOf,
    ) -> Self {
        let ProposalDetail { changes, electorate, needed, required, warnings, cautions, .. } =
            ProposalDetail::new(proposal, state, context);

        ProposalPreview { changes, electorate, needed, required, warnings, cautions, as_of }
    }
}

impl ProposalDetail {
    pub(super) fn new(proposal: &Proposal, state: &GovernanceState, context: &NodeContext) -> Self {
        let terms = &proposal.terms;
        let describe_change = |change: &Change| ProposalChange {
            subject: change.subject.name(),
            name: change.name.clone(),
            before: change.before.clone(),
            after: change.after.clone(),
        };
        let modules = terms.actions.iter().filter_map(|action| match action {
            Action::InstallContract(installation) => Some(ProposalModule {
                contract: installation.name.clone(),
                code_hash: installation.code_hash.to_hex(),
                id: installation.id,
                methods: installation.policies.iter().map(|policy| policy.method.clone()).collect(),
            }),
            _ => None,
        });
        let addresses = terms.actions.iter().flat_map(Action::new_nodes).map(|new_node| {
            let node = new_node.node();
            ProposalAddresses { node: node.id, addresses: node.addresses }
        });
        let ballots = proposal.ballots.iter().map(|ballot| ProposalBallot {
            member: ballot.member.clone(),
            approve: ballot.approve,
            time_ms: ballot.time_ms,
        });
        let waiting = proposal
            .waiting(&state.configuration, state.time_ms, state.height)
            .filter(|_| proposal.status == ProposalStatus::Accepted);
        let cancellations = terms.cancels().into_iter().map(|id| ProposalChange {
            subject: "proposal",
            name: id.to_string(),
            before: Some("pending".into()),
            after: Some("cancelled".into()),
        });
        let before = &state.configuration;
        let after = proposal.is_pending().then(|| proposal.effect(before, state.time_ms));
        let cautions = after.iter().flatten().flat_map(|after| context.cautions(before, after));
        ProposalDetail {
            id: proposal.id,
            proposer: proposal.proposer.clone(),
            reason: terms.reason.clone(),
            status: proposal.status.name(),
            created_ms: proposal.created_ms,
            expires_ms: terms.expires_ms,
            not_before_ms: (terms.not_before_ms > 0).then_some(terms.not_before_ms),
            not_before_height: (terms.not_before_height > 0).then_some(terms.not_before_height),
            closed_ms: proposal.closed_ms,
            failure: proposal.failure.clone(),
            changes: proposal.changes.iter().map(describe_change).chain(cancellations).collect(),
            modules: modules.collect(),
            new_keys: terms.actions.iter().flat_map(new_keys).collect(),
            new_addresses: addresses.collect(),
            electorate: proposal.electorate.clone(),
            needed: proposal.needed,
            required: proposal.required().into_iter().cloned().collect(),
            yes: proposal.votes(true),
            no: proposal.votes(false),
            ballots: ballots.collect(),
            installs: proposal
                .needs_installs()
                .then(|| installation_progress(proposal, &state.configuration)),
            waiting: waiting.map(|it| it.name()),
            cautions: cautions.map(Into::into).collect(),
            warnings: preflight::warnings(proposal, state, context)
                .into_iter()
                .map(Into::into)
                .collect(),
        }
    }
}

fn new_keys(action: &Action) -> Vec<ProposalKey> {
    let mut keys = Vec::new();
    let mut add_key = |member: &str, node: Option<u64>, purpose: &'static str, key: &[u8; 32]| {
        let key_id = KeyId::of(key).to_string();
        keys.push(ProposalKey { member: member.into(), node, purpose, key_id });
    };
    if let Action::AddMember(new_member) = action {
        add_key(&new_member.member.id, None, "root", &new_member.member.root_key);
        add_key(&new_member.member.id, None, "admin", &new_member.admin_key);
    }
    for node in action.new_nodes().iter().map(|it| it.node()) {
        add_key(&node.member, Some(node.id), "identity", &node.identity_key);
        add_key(&node.member, Some(node.id), "network", &node.network_key);
        add_key(&node.member, Some(node.id), "attestation", &node.attestation_key);
    }
    keys
}

fn installation_progress(proposal: &Proposal, configuration: &Configuration) -> ProposalInstalls {
    let mut configuration = configuration.clone();
    if let Some(closed_ms) = proposal.closed_ms {
        // For a closed proposal, list the nodes that were active when the proposal closed. The
        // registry does not store when a node was registered, but newer nodes have higher ids. So
        // find the highest id of a node that reported on the proposal, and leave out all nodes
        // above that id.
        let highest_node_id = proposal.installs.iter().map(|it| it.node).max().unwrap_or(u64::MAX);
        configuration.nodes.retain(|node| node.id <= highest_node_id);
        for node in &mut configuration.nodes {
            node.retired_ms.take_if(|retired_ms| *retired_ms > closed_ms);
        }
        let removed_later = configuration.former.iter().filter(|it| it.removed_ms > closed_ms);
        configuration.members.extend(removed_later.map(|it| it.member.clone()));
    }
    let node_status = |node: &Node| {
        let report = proposal.installs.iter().find(|it| it.node == node.id);
        ProposalNodeInstall {
            node: node.id,
            member: node.member.clone(),
            status: match report.map(|it| it.problem.is_some()) {
                None => "pending",
                Some(true) => "failed",
                Some(false) => "installed",
            },
            problem: report.and_then(|it| it.problem.clone()),
            time_ms: report.map(|it| it.time_ms),
        }
    };
    let member_to_remove = proposal.removes();
    let nodes = configuration.active_nodes().filter(|it| Some(&it.member) != member_to_remove);
    let (installed, needed) = proposal.installed_members(&configuration);
    ProposalInstalls { installed, needed, nodes: nodes.map(node_status).collect() }
}
