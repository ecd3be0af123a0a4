//! `NodePort`: transactions, queries, blocks, events and status. The server implements it in
//! `node::port`.

mod blocks;
mod epochs;
mod events;
mod status;

use std::time::Duration;

use precinto_protocol::{
    aeo::Scheme,
    block::BlockRange,
    hash::Hash,
    identity::MemberId,
    outcome::{OutcomeRecord, Status},
    registry::{ContractEntry, Member},
    statement::OnBehalf,
    transaction::{Transaction, TransactionId},
};
use tokio::sync::watch;

pub use self::{
    blocks::{BlockDetail, BlockItem, BlockSummary},
    epochs::{Cut, Epochs},
    events::{Cursor, EventView, ParseCursorError},
    status::{CheckpointView, CutOff, EvidenceView, Health, NodeStatus, NodeView, RaftRole},
};
use crate::keyed::{KEY_BYTES, KeyedCalls, Nonce};

/// A boxed future, so that the port is object safe.
pub type BoxFuture<'a, T> = futures::future::BoxFuture<'a, T>;

/// The future that a port method returns.
pub type PortFuture<'a, T> = BoxFuture<'a, Result<T, NodeError>>;

/// One node on one channel, as the HTTP API sees it.
///
/// Methods must not block the calling thread, and must enforce their own time limits.
pub trait NodePort: crate::ProofPort + Send + Sync + 'static {
    /// Genesis hash of the channel.
    fn channel(&self) -> Hash;

    /// The node's member.
    fn member(&self) -> MemberId;

    /// Returns a normalized identifier's [tag](precinto_protocol::aeo::lookup_tag). The lookup key
    /// stays in the node.
    fn lookup_tag(&self, scheme: Scheme, identifier: &str) -> Hash;

    /// Returns the channel's [TIN length
    /// limit](precinto_protocol::registry::parameter::TIN_MAX_LENGTH), in characters.
    fn tin_max_length(&self) -> usize;

    /// Collects the missing endorsements of encoded [`Transaction`]s, admits the transactions and
    /// forwards them to the leader. Returns one result per item, in order. A known id is accepted
    /// again, and keeps its status.
    fn submit(
        &self,
        transactions: Vec<Vec<u8>>,
    ) -> BoxFuture<'_, Vec<Result<TransactionId, NodeError>>>;

    /// Signs calls with the node's identity on behalf of a logged-in officer, collects the required
    /// endorsements and submits the calls. Returns one result per call, in order.
    fn call_as(
        &self,
        officer: OnBehalf,
        calls: Vec<OfficerCall>,
    ) -> BoxFuture<'_, Vec<Result<TransactionId, NodeError>>>;

    /// Like [`NodePort::call_as`], for calls that the node makes automatically, without an officer.
    fn call_as_node(
        &self,
        calls: Vec<OfficerCall>,
    ) -> BoxFuture<'_, Vec<Result<TransactionId, NodeError>>>;

    /// Runs calls as the next block would, each against the present state, and returns one result
    /// for each. The calls are never submitted, and never leave the node.
    fn simulate_as(
        &self,
        officer: OnBehalf,
        calls: Vec<OfficerCall>,
    ) -> BoxFuture<'_, Vec<Result<(), NodeError>>>;

    /// Returns this node's view of a transaction, with [`Status::Unknown`] if the node does not
    /// know it.
    fn transaction(&self, id: TransactionId) -> PortFuture<'_, TransactionView>;

    /// Waits until all the transactions meet the condition of `wait`, or until it times out.
    /// Returns their views in the order of `ids`.
    fn wait(&self, ids: Vec<TransactionId>, wait: Wait) -> PortFuture<'_, Vec<TransactionView>>;

    /// Returns an encoded [`ProofBundle`](precinto_protocol::proof::ProofBundle) for `claims`, from
    /// the newest state that members have signed. If the claimed data changed after that state,
    /// waits briefly for newer signatures. Fails with `not-attested` if they do not arrive.
    fn prove(&self, claims: Vec<ProofOf>) -> PortFuture<'_, Vec<u8>>;

    /// Runs a contract's query.
    fn query(&self, call: QueryCall, consistency: Consistency) -> PortFuture<'_, QueryAnswer>;

    /// The block at `height`, `None` if the node does not have it.
    fn block(&self, height: u64) -> PortFuture<'_, Option<BlockDetail>>;

    /// Returns up to `limit` blocks, ascending from height `from` or the node's first block,
    /// whichever is later.
    fn blocks(&self, from: u64, limit: u32) -> PortFuture<'_, Vec<BlockSummary>>;

    /// Returns whole blocks from height `from` (at least 1), up to `max_bytes` in total but always
    /// the first block. A node that started from a snapshot refuses older heights with
    /// `history-not-held`.
    fn whole_blocks(&self, from: u64, max_bytes: usize) -> PortFuture<'_, BlockRange>;

    /// The contract module with this SHA-256, `None` if the node does not have it.
    fn module(&self, hash: Hash) -> PortFuture<'_, Option<Vec<u8>>>;

    /// The encoded genesis of the channel.
    fn genesis(&self) -> Vec<u8>;

    /// Returns the channel's members, sorted by id.
    fn members(&self) -> PortFuture<'_, Vec<Member>>;

    /// Returns the channel's removed members, by id.
    fn former_members(&self) -> PortFuture<'_, Vec<precinto_protocol::governance::FormerMember>>;

    /// Like [`NodePort::call_as`], but the caller supplies each call's nonce.
    fn call_keyed(
        &self,
        officer: OnBehalf,
        calls: Vec<(Nonce, OfficerCall)>,
    ) -> BoxFuture<'_, Vec<Result<TransactionId, NodeError>>>;

    /// Returns the member's calls whose nonces start with `key`. Searches all executed blocks
    /// within the retention period.
    fn keyed_calls(&self, key: [u8; KEY_BYTES]) -> PortFuture<'_, KeyedCalls>;

    /// Returns the length of a contract's record log, and the entries recorded since `since_ms`,
    /// newest first.
    fn record_log(
        &self,
        contract: &'static str,
        key: Vec<Vec<u8>>,
        since_ms: u64,
    ) -> PortFuture<'_, (u64, Vec<precinto_protocol::state::RecordLogEntry>)>;

    /// Returns all decisions to withhold operators' benefits, or to lift a withholding, in the
    /// order of their recording.
    fn withholdings(
        &self,
    ) -> PortFuture<'_, std::sync::Arc<precinto_protocol::aeo::withholding::Withholdings>>;

    /// Returns the channel's nodes by id, with their status as this node sees it.
    fn nodes(&self) -> PortFuture<'_, Vec<NodeView>>;

    /// Returns the active contracts, sorted by name.
    fn contracts(&self) -> PortFuture<'_, Vec<ContractEntry>>;

    /// Returns this node's current status.
    fn status(&self) -> PortFuture<'_, NodeStatus>;

    /// The newest checkpoint of each node, by node id.
    fn checkpoints(&self) -> PortFuture<'_, Vec<CheckpointView>>;

    /// Returns the evidence of misconduct that is stored at this node, in order of arrival.
    fn evidence(&self) -> PortFuture<'_, Vec<EvidenceView>>;

    /// The file of the evidence with this number; `None` if there is none.
    fn evidence_file(&self, number: u64) -> PortFuture<'_, Option<Vec<u8>>>;

    /// Returns up to `limit` events at or after `from`, in order; fewer if there are no more yet. A
    /// cursor before [`NodePort::first_height`] is refused with `history-not-held`.
    fn events(&self, from: Cursor, limit: usize) -> PortFuture<'_, Vec<EventView>>;

    /// Returns the number of recoveries so far. Called for each audited read, so it must be cheap.
    fn epoch(&self) -> u32;

    /// Returns the cuts of those recoveries.
    fn epochs(&self) -> Epochs;

    /// Ends the problem `lost-transactions`.
    fn acknowledge_lost_transactions(&self) -> PortFuture<'_, ()>;

    /// Returns the height of the node's oldest block, or of the next block if the node has none
    /// yet. The height rises when the node installs a snapshot, and falls again as the node fetches
    /// the earlier blocks.
    fn first_height(&self) -> PortFuture<'_, u64>;

    /// Whether the node expects to receive the blocks below [`NodePort::first_height`].
    fn expects_history(&self) -> bool;

    /// Watches the applied height, which changes once the block's events can be read. Closes when
    /// the node stops.
    fn watch_height(&self) -> watch::Receiver<u64>;

    /// Returns the current outage, if the node is cut off. Called for each request, so it must be
    /// cheap.
    fn cut_off(&self) -> Option<CutOff>;

    /// Returns the conditions that decide whether the node can serve requests.
    fn health(&self) -> Health;

    /// Returns the counts on which load shedding is based. Called for each write request, so it
    /// must be cheap.
    fn backlog(&self) -> Backlog;
}

/// Counts of a node's transactions on one channel.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Backlog {
    /// Number of transactions that wait at the node; at the leader, including those that followers
    /// forwarded.
    pub unfinished: u64,
    /// Number of transactions that have left the backlog since the node started.
    pub finished: u64,
    /// Number of transactions that the node's own clients submitted since the node started.
    pub submitted: u64,
}

/// The error of a port method.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{code}: {message}")]
pub struct NodeError {
    /// Stable kebab-case code; [`crate::codes`] gives its HTTP status.
    pub code: String,
    /// Human-readable description of the failure.
    pub message: String,
    /// Suggested action; `None` for the code's default hint.
    pub hint: Option<String>,
    /// Whether the same request may succeed later unchanged.
    pub retryable: bool,
    /// The progress of the index that the request needs, while the node is loading it.
    pub loading: Option<Box<crate::LoadProgress>>,
}

impl NodeError {
    /// Creates a non-retryable error with the code's default hint.
    pub fn new(code: impl Into<String>, message: impl Into<String>) -> NodeError {
        NodeError {
            code: code.into(),
            message: message.into(),
            hint: None,
            retryable: false,
            loading: None,
        }
    }

    /// Marks the error as retryable.
    pub fn retryable(self) -> NodeError {
        NodeError { retryable: true, ..self }
    }

    /// Replaces the default hint of the code.
    pub fn with_hint(self, hint: impl Into<String>) -> NodeError {
        NodeError { hint: Some(hint.into()), ..self }
    }

    /// Logs that a contract's result could not be decoded, and returns an internal error. `what`
    /// describes the expected content. Such a failure is always a bug.
    pub fn undecodable(what: &str, error: impl std::fmt::Display) -> NodeError {
        tracing::error!(%error, "failed to decode {what} from the contract's response");
        let message = format!("failed to decode {what} from the contract's response");
        NodeError::new(crate::codes::INTERNAL, message)
    }

    /// Whether the same request may succeed later. Execution reports a pending recovery as an
    /// ordinary rejection, although the condition is temporary.
    pub fn is_temporary(&self) -> bool {
        self.retryable || self.code == precinto_protocol::governance::code::RECOVERY_PENDING
    }
}

/// The condition and the timeout of [`NodePort::wait`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Wait {
    /// Whether to wait for attestation, and not only for a final status.
    pub attested: bool,
    /// The timeout.
    pub timeout: Duration,
}

/// A claim: a part of the ledger that a proof must cover.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ProofOf {
    /// The outcome of a transaction.
    Transaction(TransactionId),
    /// All state entries of a contract whose keys begin with these components.
    Records {
        /// The contract's name.
        contract: String,
        /// The leading components of the state keys.
        components: Vec<Vec<u8>>,
    },
}

/// A call that the node signs for an officer. The node chooses the nonce, expiry and contract
/// version.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OfficerCall {
    /// Name of the contract.
    pub contract: String,
    /// Name of the method.
    pub method: String,
    /// Encoded arguments.
    pub args: Vec<u8>,
}

/// A call of a contract's query.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct QueryCall {
    /// Name of the contract.
    pub contract: String,
    /// Name of the query.
    pub method: String,
    /// Encoded arguments.
    pub args: Vec<u8>,
}

/// The required freshness of a query result.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Consistency {
    /// This node's applied state, however old: no network involved.
    #[default]
    Local,
    /// Not older than the request: confirmed with a quorum (Raft read index).
    Linearizable,
}

/// The result of a query, with the height and time of the state that it read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct QueryAnswer {
    /// Encoded result, defined by the query.
    pub result: Vec<u8>,
    /// Height of the state that was read.
    pub height: u64,
    /// Ledger time of that height, Unix time in milliseconds.
    pub time_ms: u64,
}

/// A node's view of a transaction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TransactionView {
    /// Id of the transaction.
    pub id: TransactionId,
    /// Status at this node.
    pub status: Status,
    /// The outcome; `None` until the transaction is executed.
    pub outcome: Option<OutcomeRecord>,
    /// Whether the channel's required number of members have signed a history that contains the
    /// transaction.
    pub attested: bool,
    /// The transaction itself, if the node has it available.
    pub transaction: Option<Transaction>,
}

impl TransactionView {
    /// Creates the view of a transaction that has not been executed.
    pub fn unfinished(id: TransactionId, status: Status) -> TransactionView {
        TransactionView { id, status, outcome: None, attested: false, transaction: None }
    }
}
