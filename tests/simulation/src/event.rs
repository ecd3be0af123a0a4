//! The events and messages of the simulation.

use precinto_core::intake::ForwardReply;
use precinto_exchange::RecordReply;
use precinto_protocol::{
    block::ExecutedBlock, checkpoint::SignedCheckpoint, identity::NodeId,
    transaction::TransactionId,
};

use crate::{contacts::Contacts, faults::FaultEnd, history::ReportedStatus};

/// An event that is scheduled at a virtual time.
#[derive(Debug)]
pub(crate) enum Event {
    /// A message arrives at a node.
    Arrive(Packet),
    /// A process's timer fires. It is ignored if the process has ended.
    Timer(NodeId, Incarnation, Timer),
    /// A request of a client arrives at a node.
    Request(NodeId, Request),
    /// A response arrives at a client.
    Response(Response),
    /// A client's timer fires. It is ignored if the client has moved to a later step.
    Client(ClientStep),
    /// A machine starts its process.
    Start(NodeId),
    /// Another fault is due.
    Fault,
    /// A process crashes soon after it began to replace entries of its Raft log.
    Crash(NodeId),
    /// A machine loses power between two steps of its backfill.
    InterruptBackfill(NodeId),
    /// A fault ends.
    Ends(FaultEnd),
    /// The operator checks for lost nodes.
    Operator,
    /// The members' admins look at the proposals.
    Admins,
    /// A majority of the voters is destroyed.
    Disaster,
}

/// The sequence number of a process on its machine. It identifies stale timers of ended processes.
pub(crate) type Incarnation = u64;

/// A timer within a process.
#[derive(Debug)]
pub(crate) enum Timer {
    /// The replica's clock ticks.
    Tick,
    /// The replica's outputs are dispatched.
    Dispatch,
    /// The log writer's fsync is over.
    Written,
    /// The apply thread's job is done.
    Executed,
    /// The ledger is synced.
    Sync,
    /// Pending transactions are resent if due.
    Resend,
    /// The newest block is attested.
    Attest,
    /// The node sends its newest checkpoint and its list of nodes to its peers.
    Gossip,
    /// A snapshot is built.
    Build,
    /// The backfill takes a step.
    Backfill,
    /// The node checks which private records are missing.
    ScanRecords,
    /// A user files a record or changes an agreement.
    UserAction,
    /// The node makes its own governance calls.
    GovernanceTasks,
    /// The request with this number times out.
    RequestTimeout(u64),
}

/// A message between nodes.
#[derive(Clone, Debug)]
pub(crate) struct Packet {
    /// The sender, as the transport authenticates it.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    pub body: Body,
}

/// The content of a message between nodes.
#[derive(Clone, Debug)]
pub(crate) enum Body {
    /// An encoded message of the replica.
    Raft(Vec<u8>),
    /// A request number, and transactions for the leader.
    Forward(u64, Vec<Vec<u8>>),
    /// The leader's reply to the `Forward` with this request number.
    Forwarded(u64, ForwardReply),
    /// Asks for a chunk of the snapshot at a Raft index.
    RequestChunk {
        /// The request number, which the reply repeats.
        request: u64,
        /// Raft index of the snapshot.
        index: u64,
        /// Number of the chunk.
        chunk: usize,
    },
    /// A chunk; empty if the snapshot is gone.
    Chunk(u64, Vec<u8>),
    /// 0 if the sender holds the whole history, otherwise the height of its first block.
    HistoryFrom(u64),
    /// Requests earlier blocks.
    RequestBlocks {
        /// The request number, which the reply repeats.
        request: u64,
        /// Height of the first block.
        from: u64,
    },
    /// The requested blocks; none if the sender lacks the first.
    Blocks(u64, Vec<ExecutedBlock>),
    /// A request number, and a request for private records.
    RequestRecords(u64, precinto_exchange::FetchRequest),
    /// The reply to the `RequestRecords` with this request number.
    Records(u64, Vec<RecordReply>),
    /// The sender's newest checkpoint.
    Checkpoint(SignedCheckpoint),
    /// Nodes that the sender's registry lists.
    Nodes(Contacts),
}

/// A client's request to a node.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    /// The client and attempt that sent the request.
    pub step: ClientStep,
    pub body: RequestBody,
}

/// The content of a [`Request`].
#[derive(Clone, Debug)]
pub(crate) enum RequestBody {
    /// Submits an encoded transaction.
    Submit(Vec<u8>),
    /// Requests a transaction's status.
    Status(TransactionId),
    /// Reads a key, locally or linearizably.
    Read {
        /// The method of `probe`.
        method: &'static str,
        key: Vec<u8>,
        /// Whether the read must reflect every write that was acknowledged before.
        linearizable: bool,
    },
}

/// Identifies one attempt of a client's call, so that the client can ignore stale responses and
/// timers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ClientStep {
    /// Number of the client.
    pub client: usize,
    /// Number of its call.
    pub call: u64,
    /// Number of the attempt within the call.
    pub attempt: u64,
}

/// A node's response to a client.
#[derive(Clone, Debug)]
pub(crate) struct Response {
    /// The client and attempt that sent the request.
    pub step: ClientStep,
    pub body: ResponseBody,
}

/// The content of a [`Response`].
#[derive(Clone, Debug)]
pub(crate) enum ResponseBody {
    /// The node admitted the transaction.
    Accepted,
    /// The node refused the transaction.
    Refused,
    /// The transaction's status, and its result if it was committed.
    Status(ReportedStatus, Vec<u8>),
    /// The encoded value that was read.
    Value(Vec<u8>),
    /// The node cannot serve the request.
    Unavailable,
}
