//! `GovernancePort`: reads the governance state and stores contract modules.

use std::{collections::BTreeSet, time::Duration};

use precinto_protocol::{
    checkpoint::Checkpoint,
    governance::{
        Configuration, Installation, Proposal, ProposalId, ProposalStatus, SignedStatement,
    },
    hash::Hash,
    identity::NodeId,
    proof::Seal,
    registry::ContractEntry,
};
use serde::Serialize;
use utoipa::ToSchema;

use crate::port::PortFuture;

/// A node's view of the governance of one channel.
pub trait GovernancePort: Send + Sync + 'static {
    /// Returns the newest applied state.
    fn state(&self) -> PortFuture<'_, GovernanceState>;

    /// Returns a page of proposals, with the state from which it was read.
    fn proposals(&self, query: ProposalQuery) -> PortFuture<'_, ProposalPage>;

    /// Returns the open and the accepted proposals, oldest first.
    fn pending_proposals(&self) -> PortFuture<'_, Vec<Proposal>>;

    /// Compares the installed `contracts` with those of this node's release.
    fn contract_upgrades(&self, contracts: Vec<ContractEntry>) -> PortFuture<'_, ContractUpgrades>;

    /// Returns the root statements that took effect, oldest first.
    fn root_statements(&self) -> PortFuture<'_, Vec<AppliedStatement>>;

    /// Validates, compiles and stores a contract module, and returns its code hash.
    fn store_module(&self, module: Vec<u8>) -> PortFuture<'_, Hash>;

    /// Checks that the node's copy of a module implements every method of `installation`.
    fn check_methods(&self, installation: Installation) -> PortFuture<'_, ()>;

    /// Returns the change of the signer set that awaits its seal. The result can be up to a second
    /// old.
    fn pending_seal(&self) -> Option<PendingSeal>;

    /// Returns the pending seal with the cosignatures that nodes have made.
    fn draft_seal(&self) -> PortFuture<'_, Option<Seal>>;

    /// Checks that a root statement applies to this ledger, and that every active node can execute
    /// it.
    fn check_statement(&self, signed: SignedStatement) -> PortFuture<'_, ()>;
}

/// The configuration of a channel at one height.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GovernanceState {
    /// The height.
    pub height: u64,
    /// Ledger time of that height, Unix time in milliseconds.
    pub time_ms: u64,
    /// The checkpoint of the ledger's log at that height.
    pub checkpoint: Checkpoint,
    /// Members, nodes, contracts and parameters.
    pub configuration: Configuration,
    /// The open and accepted proposals.
    pub pending: Vec<ProposalId>,
    /// Whether the ledger awaits the signatures of a recovery.
    pub recovery_pending: bool,
}

/// The upgrades that a channel's contracts need for this node's release.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct ContractUpgrades {
    /// One installation for each installed contract that is older than this release's. It has the
    /// release's module and the contract's present policies.
    pub installations: Vec<Installation>,
    /// Descriptions of what the upgrade leaves out, and of the policies that need a review.
    pub notes: Vec<String>,
}

/// A selection of proposals.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ProposalQuery {
    /// Only proposals with this status.
    pub status: Option<ProposalStatus>,
    /// Only proposals with a lower number.
    pub before: Option<ProposalId>,
    /// Maximum number of proposals; at least 1.
    pub limit: usize,
}

/// A page of proposals.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProposalPage {
    /// The state that was read.
    pub state: GovernanceState,
    /// Newest first.
    pub proposals: Vec<Proposal>,
    /// The `before` of the next page. A filtered page can be short, or empty, and still have a next
    /// one.
    pub next: Option<ProposalId>,
}

/// A root statement on the ledger.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AppliedStatement {
    /// The statement and its signatures.
    pub signed: SignedStatement,
    /// Height of the block that recorded it.
    pub height: u64,
    /// Ledger time of that block, Unix time in milliseconds.
    pub time_ms: u64,
}

/// A change of the signer set that awaits its seal: the signatures with which the current signers
/// hand over to the next set.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct PendingSeal {
    /// Version of the next signer set.
    pub version: u64,
    /// Number of members that must sign, out of the current signer set.
    pub needed: usize,
    /// Members that have a connected node in the current signer set.
    pub signing: Vec<String>,
    /// Members whose nodes in the current signer set are not connected.
    pub offline: Vec<String>,
    /// Members whose nodes in the current signer set are all retired. They can sign only with their
    /// root keys.
    pub root_key_only: Vec<String>,
    /// Whether the seal is overdue.
    pub stuck: bool,
}

impl PendingSeal {
    /// Determines which members could seal the next signer set of `configuration`.
    pub fn for_configuration(configuration: &Configuration, connected: &[NodeId]) -> PendingSeal {
        let signer_set = &configuration.signers;
        let all_members: BTreeSet<&String> =
            signer_set.signers.iter().map(|it| &it.member).collect();
        let active_members = configuration.sealing_members(|_| true);
        let signing = configuration.sealing_members(|node| connected.contains(&node));
        PendingSeal {
            version: signer_set.version + 1,
            needed: signer_set.majority(),
            offline: active_members.difference(&signing).copied().cloned().collect(),
            root_key_only: all_members.difference(&active_members).copied().cloned().collect(),
            signing: signing.into_iter().cloned().collect(),
            stuck: false,
        }
    }

    /// Returns how long to wait before the seal counts as overdue. The wait is longer if enough
    /// signers are connected, because they might only need to catch up.
    pub fn overdue_after(&self) -> Duration {
        Duration::from_secs(if self.signing.len() < self.needed { 5 } else { 60 })
    }
}
