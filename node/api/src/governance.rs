//! The port through which the HTTP interface reads governance state and stores contract modules.

use precinto_protocol::{
    checkpoint::Checkpoint,
    governance::{Configuration, Proposal, ProposalId, ProposalStatus, SignedStatement},
    hash::Hash,
};

use crate::port::PortFuture;

/// A node's view of the governance of one channel.
pub trait GovernancePort: Send + Sync + 'static {
    /// Returns the newest applied state.
    fn state(&self) -> PortFuture<'_, GovernanceState>;

    /// Returns a page of proposals, with the state from which it was read.
    fn proposals(&self, query: ProposalQuery) -> PortFuture<'_, ProposalPage>;

    /// Returns the root statements that took effect, oldest first.
    fn root_statements(&self) -> PortFuture<'_, Vec<AppliedStatement>>;

    /// Admits, compiles and stores a module, and returns its code hash.
    fn store_module(&self, module: Vec<u8>) -> PortFuture<'_, Hash>;

    /// Checks that a statement enables governance, fits this ledger, and can be executed by every active node.
    fn check_enable(&self, signed: SignedStatement) -> PortFuture<'_, ()>;
}

/// The configuration of a channel at one height.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GovernanceState {
    /// The height.
    pub height: u64,
    /// Ledger time of that height, milliseconds since 1970.
    pub time_ms: u64,
    /// The end of the log at that height.
    pub checkpoint: Checkpoint,
    /// Members, nodes, contracts and parameters.
    pub configuration: Configuration,
    /// Whether the ledger awaits the signatures of a recovery.
    pub recovery_pending: bool,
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
    /// The `before` of the next page. A filtered page can be short, or empty, and still have a next one.
    pub next: Option<ProposalId>,
}

/// A root statement on the ledger.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AppliedStatement {
    /// The statement and its signatures.
    pub signed: SignedStatement,
    /// Height of the block that recorded it.
    pub height: u64,
    /// Ledger time of that block, milliseconds since 1970.
    pub time_ms: u64,
}
