//! `NodePort`: transactions, queries, blocks, events and status. The server implements it in
//! `node::port`.

use std::{collections::BTreeMap, fmt, str::FromStr, time::Duration};

use super::keyed::{KEY_BYTES, KeyedCalls, Nonce};
use precinto_protocol::{
    aeo::Scheme,
    block::BlockRange,
    hash::Hash,
    identity::{KeyId, MemberId, NodeId},
    leaf::BlockLeaf,
    outcome::{Event, Outcome, OutcomeRecord, Status},
    registry::{ContractEntry, Member, Node, NodeRole},
    statement::OnBehalf,
    transaction::{Transaction, TransactionId},
};
use tokio::sync::watch;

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

    /// Admits encoded [`Transaction`]s and forwards them to the leader. Returns one result per
    /// item, in order. A known id is accepted again, and keeps its status.
    fn submit(
        &self,
        transactions: Vec<Vec<u8>>,
    ) -> BoxFuture<'_, Vec<Result<TransactionId, NodeError>>>;

    /// Collects the other members' endorsements that each method's policy requires, then acts like
    /// [`NodePort::submit`]. A transaction whose endorsements cannot be collected is not submitted.
    fn endorse_and_submit(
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
    fn call_own(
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

    /// Returns each [`NodePort::transaction`] in order, once all meet the condition of `wait` or
    /// the wait times out.
    fn wait(&self, ids: Vec<TransactionId>, wait: Wait) -> PortFuture<'_, Vec<TransactionView>>;

    /// Returns an encoded [`ProofBundle`](precinto_protocol::proof::ProofBundle) for `what`, from
    /// the newest state that members have signed. If the subject changed since, waits briefly for
    /// signatures, then fails (`not-attested`).
    fn prove(&self, what: Vec<ProofOf>) -> PortFuture<'_, Vec<u8>>;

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

    /// The channel's members by id.
    fn members(&self) -> PortFuture<'_, Vec<Member>>;

    /// Returns the channel's removed members, by id.
    fn former_members(&self) -> PortFuture<'_, Vec<precinto_protocol::governance::FormerMember>>;

    /// Like [`NodePort::call_as`], with the nonce of each call.
    fn call_keyed(
        &self,
        officer: OnBehalf,
        calls: Vec<(Nonce, OfficerCall)>,
    ) -> BoxFuture<'_, Vec<Result<TransactionId, NodeError>>>;

    /// Returns the member's calls of the retention period whose nonces start with `key`, from all
    /// executed blocks.
    fn keyed_calls(&self, key: [u8; KEY_BYTES]) -> PortFuture<'_, KeyedCalls>;

    /// Returns the length of a contract's record log, and its entries from a ledger time on, newest
    /// first.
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

    /// The active contracts by name.
    fn contracts(&self) -> PortFuture<'_, Vec<ContractEntry>>;

    /// Returns this node's current status.
    fn status(&self) -> PortFuture<'_, NodeStatus>;

    /// The newest checkpoint of each node, by node id.
    fn checkpoints(&self) -> PortFuture<'_, Vec<CheckpointView>>;

    /// Returns the evidence against nodes that this node stores, in order of arrival.
    fn evidence(&self) -> PortFuture<'_, Vec<EvidenceView>>;

    /// The file of the evidence with this number; `None` if there is none.
    fn evidence_file(&self, number: u64) -> PortFuture<'_, Option<Vec<u8>>>;

    /// Returns up to `limit` events at or after `from`, in order; fewer if there are no more yet. A
    /// cursor before [`NodePort::first_height`] is refused with `history-not-held`.
    fn events(&self, from: Cursor, limit: usize) -> PortFuture<'_, Vec<EventView>>;

    /// Height of the first block that the node has, or will have. A snapshot raises it, and the
    /// backfill lowers it again.
    fn first_height(&self) -> PortFuture<'_, u64>;

    /// Whether the node expects to receive the blocks below [`NodePort::first_height`].
    fn expects_history(&self) -> bool;

    /// Watches the applied height, which changes once the block's events can be read. Closes when
    /// the node stops.
    fn heights(&self) -> watch::Receiver<u64>;

    /// Returns the current outage, if the node is cut off. Called for each request, so it must be
    /// cheap.
    fn cut_off(&self) -> Option<CutOff>;

    /// Whether the node can serve.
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
    /// Number of transactions that stopped waiting since the node started.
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
}

/// The condition and the timeout of [`NodePort::wait`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Wait {
    /// Whether to wait for attestation, and not only for a final status.
    pub attested: bool,
    /// The timeout.
    pub within: Duration,
}

/// The subject of a proof.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ProofOf {
    /// The outcome of a transaction.
    Transaction(TransactionId),
    /// All records of a contract whose keys begin with these components.
    Records {
        /// The contract's name.
        contract: String,
        /// The components.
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

/// A block without its items.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BlockSummary {
    /// The block's log leaf, which execution derived.
    pub leaf: BlockLeaf,
    /// Index of its Raft entry.
    pub raft_index: u64,
    /// Identity key of the leader that signed it.
    pub leader: KeyId,
}

/// A block with its executed items.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BlockDetail {
    /// The block.
    pub summary: BlockSummary,
    /// Executed transactions in order; void and repeated items are left out.
    pub items: Vec<BlockItem>,
}

/// An executed transaction of a block.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BlockItem {
    /// Index of the item in the block.
    pub index: u32,
    /// The transaction.
    pub id: TransactionId,
    /// Its outcome.
    pub outcome: Outcome,
}

/// A node of the channel as this node sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeView {
    /// Its registry entry.
    pub node: Node,
    /// Whether this entry describes the local node.
    pub this: bool,
    /// Whether a connection to the node is open; true for the local node.
    pub connected: bool,
    /// Whether the local node regards this node as the leader.
    pub leader: bool,
    /// Whether it is a Raft voter, according to the entries that this node has executed.
    pub votes: bool,
    /// Number of Raft entries that it is behind. Only the leader knows the lag of other nodes.
    pub lag: Option<u64>,
    /// Human-readable reason why its last connection was refused.
    pub refused: Option<String>,
    /// 0 if it holds the whole history, otherwise the height of its first block; `None` if this
    /// node does not know.
    pub history_from: Option<u64>,
}

/// A node's current role in its Raft group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RaftRole {
    /// Orders blocks.
    Leader,
    /// Follows a leader, as voter or learner.
    Follower,
    /// Requests votes in an election.
    Candidate,
}

/// The current status of this node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeStatus {
    /// Display name of the network and channel.
    pub network: String,
    /// Genesis hash of the channel.
    pub channel: Hash,
    /// Quorum-loss recoveries so far.
    pub epoch: u32,
    /// This node's id.
    pub node: NodeId,
    /// Its member.
    pub member: MemberId,
    /// Voter or learner.
    pub role: NodeRole,
    /// Current Raft role.
    pub raft_role: RaftRole,
    /// Raft term.
    pub term: u64,
    /// The leader, if known.
    pub leader: Option<NodeId>,
    /// Raft commit index.
    pub commit: u64,
    /// Raft index of the last executed entry.
    pub applied: u64,
    /// Height of the last executed block; 0 before the first.
    pub height: u64,
    /// Ledger time of that block, Unix time in milliseconds.
    pub time_ms: u64,
    /// Leaves in the log.
    pub log_size: u64,
    /// Root of the log.
    pub log_root: Hash,
    /// Root of the state tree.
    pub state_root: Hash,
    /// Protocol version in force.
    pub protocol_version: u32,
    /// Human-readable reason why the node has stopped executing; `None` if it has not.
    pub halted: Option<String>,
    /// Whether half of the members, or the leader, have another history than this node.
    pub disputed: bool,
    /// Active nodes whose misconduct is proven, ascending.
    pub convicted: Vec<NodeId>,
}

/// A node's signature over the log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CheckpointView {
    /// The node that signed it.
    pub node: NodeId,
    /// Its member.
    pub member: MemberId,
    /// Number of log leaves that the checkpoint covers.
    pub size: u64,
    /// Root hash of these leaves.
    pub root: Hash,
    /// Time of signing by the signer's clock, Unix time in seconds.
    pub time_s: u64,
    /// The signed note (C2SP tlog-checkpoint with a cosignature line).
    pub note: String,
}

/// Evidence that a node signed something that the protocol forbids.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EvidenceView {
    /// Its number at this node, from 1.
    pub number: u64,
    /// The accused node.
    pub node: NodeId,
    /// That node's member.
    pub member: MemberId,
    /// The misconduct that the evidence proves; `None` if it proves none, or none yet.
    pub misconduct: Option<&'static str>,
    /// Ledger time at which this node detected the evidence, Unix time in milliseconds.
    pub noticed_ms: u64,
    /// Height of the block in which such misconduct of the node was put on the ledger.
    pub notarized: Option<u64>,
    /// Length of the file.
    pub bytes: usize,
}

/// The position of an event: the height of its block, and its index among all events of that block.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Cursor {
    /// Height of the block.
    pub height: u64,
    /// Index among the events of the block, over all its transactions in order.
    pub index: u32,
}

impl Cursor {
    /// Returns the next position.
    pub fn next(self) -> Cursor {
        match self.index.checked_add(1) {
            Some(index) => Cursor { index, ..self },
            None => Cursor { height: self.height.saturating_add(1), index: 0 },
        }
    }

    /// Returns the previous position, whether or not it holds an event; `None` before the first.
    pub fn previous(self) -> Option<Cursor> {
        match self.index.checked_sub(1) {
            Some(index) => Some(Cursor { index, ..self }),
            None => Some(Cursor { height: self.height.checked_sub(1)?, index: u32::MAX }),
        }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.height, self.index)
    }
}

/// The text is neither `<height>` nor `<height>-<index>`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected <height> or <height>-<index>")]
pub struct ParseCursorError;

impl FromStr for Cursor {
    type Err = ParseCursorError;

    /// Parses a cursor. A height alone means the first event of that block.
    fn from_str(text: &str) -> Result<Cursor, ParseCursorError> {
        let (height, index) = text.split_once('-').unwrap_or((text, "0"));
        // Integer parsing would accept a plus sign.
        if text.contains('+') {
            return Err(ParseCursorError);
        }
        match (height.parse(), index.parse()) {
            (Ok(height), Ok(index)) => Ok(Cursor { height, index }),
            _ => Err(ParseCursorError),
        }
    }
}

/// An event with its position and origin.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EventView {
    /// Position of the event.
    pub cursor: Cursor,
    /// Ledger time of the block, Unix time in milliseconds.
    pub time_ms: u64,
    /// The transaction that emitted it.
    pub transaction: TransactionId,
    /// The author's member.
    pub member: MemberId,
    /// The event.
    pub event: Event,
}

/// Whether a node can serve.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Health {
    /// Whether it knows a leader.
    pub leader_known: bool,
    /// Whether that leader can serve linearizable reads, because it has committed an entry in its
    /// term.
    pub leader_settled: bool,
    /// Committed Raft entries not executed yet.
    pub lag: u64,
    /// The reason why the node has stopped executing; `None` if it has not.
    pub halted: Option<String>,
    /// Whether half of the members, or the leader, have another history than this node.
    pub disputed: bool,
    /// Whether its own misconduct is proven.
    pub convicted: bool,
    /// Whether it takes no writes because its disk is full.
    pub disk_full: bool,
    /// Whether its clock is wrong, by the clocks of a majority of the voters.
    pub clock_off: bool,
    /// The reason why no quorum is in reach.
    pub obstacle: Option<String>,
    /// The active nodes whose misconduct is proven.
    pub misconduct: Vec<NodeId>,
    /// The problems that the node's parts report, with their details.
    pub problems: BTreeMap<crate::problems::Code, String>,
}

/// Present while no quorum confirms the node's copy of the ledger. The response may lack later
/// changes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, serde::Serialize, utoipa::ToSchema)]
pub struct CutOff {
    /// Time up to which the node has every change, Unix time in milliseconds.
    pub since_ms: u64,
    /// Current time by the node's clock, Unix time in milliseconds. The node applies expiries and
    /// scheduled changes up to this time.
    pub now_ms: u64,
    /// Whether the outage has lasted for the node's setting `cut_off.max_age_seconds`.
    pub stale: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursors_round_trip_and_bad_ones_are_refused() {
        let cursor = Cursor { height: 12, index: 3 };
        assert_eq!(cursor.to_string().parse(), Ok(cursor));
        assert_eq!("12".parse(), Ok(Cursor { height: 12, index: 0 }));
        for bad in ["", "-", "12-", "-3", "+1", "1-+2", "a", "1-2-3", "99999999999999999999"] {
            assert_eq!(bad.parse::<Cursor>(), Err(ParseCursorError), "{bad}");
        }
    }

    #[test]
    fn previous_is_the_inverse_of_next_also_across_blocks() {
        for cursor in [Cursor { height: 5, index: 0 }, Cursor { height: 5, index: 7 }] {
            assert_eq!(cursor.previous().map(Cursor::next), Some(cursor));
        }
        assert_eq!(Cursor { height: 0, index: 0 }.previous(), None);
    }
}
