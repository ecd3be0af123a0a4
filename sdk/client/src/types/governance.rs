//! Responses of the governance routes.

use precinto_protocol::{hash::Hash, transaction::TransactionId};
use serde::{Deserialize, Serialize};

use super::{AsOf, text::as_text};

/// The governance of a channel.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct GovernanceAnswer {
    /// Whether the governance contract supports proposals.
    pub enabled: bool,
    /// The active protocol version.
    pub protocol_version: u32,
    /// The newest protocol version that the node can execute.
    pub newest_protocol_version: u32,
    /// Number of recoveries so far.
    pub epoch: u64,
    /// Whether a recovery has begun, but the members' signatures of it are not yet on the ledger.
    pub recovery_pending: bool,
    /// The quorum of each kind of decision.
    pub quorums: Vec<Quorum>,
    /// Number of members.
    pub members: u32,
    /// The members that were removed.
    pub former_members: Vec<FormerMember>,
    /// The parameters that are set, sorted by name.
    pub parameters: Vec<Parameter>,
    /// The root statements that took effect, oldest first.
    pub root_statements: Vec<RootStatementSummary>,
    /// The state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// The quorum of one kind of decision.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Quorum {
    /// Name of the quorum's parameter.
    pub name: String,
    /// Percentage of the members; `None` for the default of two thirds.
    pub percent: Option<u64>,
    /// Number of the current members that make the quorum.
    pub needed: u32,
}

/// A member that was removed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FormerMember {
    /// Id of the member.
    pub id: String,
    /// Official name.
    pub name: String,
    /// ISO 3166-1 alpha-2 code.
    pub country: String,
    /// Ledger time of the removal.
    pub removed_ms: u64,
}

/// A parameter of a channel.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Parameter {
    /// Name of the parameter.
    pub name: String,
    /// Value of the parameter.
    pub value: u64,
}

/// A decision that members signed with their root keys.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RootStatementSummary {
    /// `enable`, `recover`, `repair` or `replace-root`.
    pub action: String,
    /// The epoch in which the statement was signed.
    pub epoch: u64,
    /// Size of the ledger's Merkle log, as specified in the statement.
    pub size: u64,
    /// Root of that log.
    #[serde(with = "as_text")]
    pub root: Hash,
    /// The members that signed.
    pub members: Vec<String>,
    /// For a recovery: the number of transactions discarded from the Raft log of the node that
    /// drafted the statement.
    pub cut_off: u64,
    /// Height of the block that recorded the statement.
    pub height: u64,
    /// Ledger time of that block.
    pub time_ms: u64,
}

/// The committed transaction of a root statement or a root call.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RootAnswer {
    /// Id of the transaction.
    #[serde(with = "as_text")]
    pub transaction: TransactionId,
    /// Height of its block.
    pub height: u64,
}

/// A page of proposals.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProposalsAnswer {
    /// The proposals, newest first.
    pub proposals: Vec<Proposal>,
    /// Pass this as `before` to get the next page. With a filter, an empty page does not mark the
    /// end.
    pub next: Option<u64>,
    /// The state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// One proposal.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProposalAnswer {
    /// The proposal.
    pub proposal: Proposal,
    /// The state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// The effect and the quorum that a proposal would have.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProposalPreview {
    /// The effect on which members would vote.
    pub changes: Vec<ProposalChange>,
    /// The members that would be entitled to vote.
    pub electorate: Vec<String>,
    /// Number of yes votes needed.
    pub needed: u32,
    /// The members that would have to vote yes.
    pub required: Vec<String>,
    /// The problems that the proposal would cause if it took effect now.
    pub warnings: Vec<ProposalWarning>,
    /// The state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A proposal, with its ballots and its progress.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Proposal {
    /// Number of the proposal within the channel.
    pub id: u64,
    /// The member that opened the proposal.
    pub proposer: String,
    /// The proposer's reason.
    pub reason: String,
    /// `open`, `accepted`, `enacted`, `rejected`, `expired`, `failed` or `withdrawn`.
    pub status: String,
    /// Ledger time at which the proposal was opened.
    pub created_ms: u64,
    /// Time at which the proposal expires unless it has taken effect.
    pub expires_ms: u64,
    /// Earliest time at which the proposal takes effect.
    pub not_before_ms: Option<u64>,
    /// Earliest height at which the proposal takes effect.
    pub not_before_height: Option<u64>,
    /// Ledger time at which the proposal's status became final.
    pub closed_ms: Option<u64>,
    /// The reason why an accepted proposal failed or expired.
    pub failure: Option<String>,
    /// The effect on which members vote.
    pub changes: Vec<ProposalChange>,
    /// The modules that the proposal installs.
    pub modules: Vec<ProposalModule>,
    /// The keys that the proposal registers.
    pub new_keys: Vec<NewKey>,
    /// The addresses of the nodes that the proposal registers.
    pub new_addresses: Vec<NewAddresses>,
    /// The members that may vote.
    pub electorate: Vec<String>,
    /// Number of yes votes needed.
    pub needed: u32,
    /// The members that must vote yes, because the proposal registers a node in their name.
    pub required: Vec<String>,
    /// Number of yes votes.
    pub yes: u32,
    /// Number of no votes.
    pub no: u32,
    /// The ballots, in the order in which they were cast.
    pub ballots: Vec<Ballot>,
    /// The nodes' installation reports, if the proposal installs a module or activates a protocol
    /// version.
    pub installs: Option<Installs>,
    /// The condition that an accepted proposal waits for: `installs`, `time`, `height` or
    /// `node-change`.
    pub waiting: Option<String>,
    /// The problems that the pending proposal would cause if it took effect now.
    pub warnings: Vec<ProposalWarning>,
}

/// One value before and after a proposal.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProposalChange {
    /// `member`, `node`, `parameter`, `contract`, `policy`, `protocol`, or `proposal` for a
    /// cancellation.
    pub subject: String,
    /// Id or name of the subject; empty for the protocol version.
    pub name: String,
    /// The old value; `None` for something new.
    pub before: Option<String>,
    /// The new value; `None` for something removed.
    pub after: Option<String>,
}

/// A module that a proposal installs.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProposalModule {
    /// Name of the contract.
    pub contract: String,
    /// SHA-256 of the module.
    #[serde(with = "as_text")]
    pub code_hash: Hash,
    /// Id that prefixes the contract's state keys.
    pub id: u32,
    /// The methods that can be called, sorted.
    pub methods: Vec<String>,
}

/// A key that a proposal registers.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NewKey {
    /// The member that holds the key.
    pub member: String,
    /// The node that holds the key; `None` for a root key or an admin key.
    pub node: Option<u64>,
    /// `root`, `admin`, `identity`, `network` or `attestation`.
    pub purpose: String,
    /// Id of the key.
    pub key_id: String,
}

/// The addresses of a node that a proposal registers.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NewAddresses {
    /// Id of the node.
    pub node: u64,
    /// Addresses at which peers reach the node.
    pub addresses: Vec<String>,
}

/// A member's ballot.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Ballot {
    /// The member.
    pub member: String,
    /// Whether the member voted yes.
    pub approve: bool,
    /// Ledger time of the ballot.
    pub time_ms: u64,
}

/// The progress of a proposal's installation.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Installs {
    /// Number of members whose nodes all report the status `installed` for the proposal.
    pub installed: u32,
    /// The value that `installed` must reach.
    pub needed: u32,
    /// The active nodes.
    pub nodes: Vec<NodeInstall>,
}

/// A node's installation report for a proposal.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NodeInstall {
    /// Id of the node.
    pub node: u64,
    /// The member that runs the node.
    pub member: String,
    /// `installed`, `failed`, or `pending` if the node has not reported.
    pub status: String,
    /// The reason why the installation failed.
    pub problem: Option<String>,
    /// Ledger time of the report.
    pub time_ms: Option<u64>,
}

/// A problem that a proposal would cause if it took effect.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProposalWarning {
    /// `proposal-conflict`, `would-lose-quorum` or `would-lose-history`.
    pub code: String,
    /// The cause.
    pub message: String,
}

/// A change of the signer set that awaits its seal: the proof with which the current signers hand
/// over to the next.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PendingSeal {
    /// Version of the next signer set.
    pub version: u64,
    /// Number of members whose signatures the seal needs. They must belong to the current signer
    /// set.
    pub needed: usize,
    /// Members with a connected node in the current signer set.
    pub signing: Vec<String>,
    /// Members whose nodes in the current signer set are not connected.
    pub offline: Vec<String>,
    /// Members whose nodes in the current signer set are all retired. These members can sign only
    /// with their root keys.
    pub root_key_only: Vec<String>,
    /// Whether the seal is overdue.
    pub stuck: bool,
}
