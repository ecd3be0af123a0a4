//! The inputs and outputs of a replica.
//!
//! The replica's *owner* is the code that drives it and does all I/O: the node's `raft` thread, or
//! the simulator.

use std::collections::BTreeSet;

use precinto_protocol::{
    block::SignedHeader,
    identity::NodeId,
    membership::{Membership, MembershipChange},
    registry::Node,
};

use crate::{
    chain::{Applied, BlockRefusal},
    fitness::Fitness,
    log::{SnapshotMark, WriteTask},
    status::RaftRole,
    wire::MessageRefusal,
};

/// An event that the owner passes to a replica.
#[derive(Clone, Debug)]
pub enum Input {
    /// One tick interval ([`crate::settings::TICK_MS`]) has passed.
    Tick,
    /// The bulk data traffic since the last tick. Feed it before [`Input::Tick`]. Its only effect
    /// is to delay timeouts.
    Traffic(Traffic),
    /// Bytes from an authenticated peer.
    Message {
        /// The peer, as the transport authenticated it.
        from: NodeId,
        /// An encoded message from the peer's [`Output::messages`].
        bytes: Vec<u8>,
    },
    /// An opaque transaction to order. Refused transactions are returned in
    /// [`Output::returned_transactions`]. An accepted transaction may still be lost if leadership
    /// changes. Submit it again in that case: execution drops duplicates.
    Submit(Vec<u8>),
    /// A linearizable read. The value is an id that identifies its result in [`Output::reads`].
    Read(u64),
    /// The write task with this number, and all earlier tasks, are on disk.
    Persisted(u64),
    /// Committed entries up to this one have been executed.
    Applied(Applied),
    /// A committed entry with a membership change has been executed.
    MembershipChanged {
        /// The applied position, as in [`Input::Applied`].
        applied: Applied,
        /// The membership from this entry on. It is unchanged if the registry did not require the
        /// change.
        membership: Membership,
    },
    /// The new list of nodes in the registry. Feed it before reporting the block that changed the
    /// list as applied.
    RegisteredNodes(Vec<Node>),
    /// The new set of nodes that, according to peers, are in the channel's registry. A node that is
    /// joining, or was offline, accepts messages from these nodes, but accepts a block only if its
    /// own registry lists the block's signer. A node that the local registry lists as a learner is
    /// in the set only if peers say that it has become a voter.
    Contacts(BTreeSet<NodeId>),
    /// The active protocol version, which this node writes into its blocks from now on. The initial
    /// version is 1.
    Protocol(u32),
    /// A change in the work that this node can do, for example because its disk is full.
    Fitness(Fitness),
    /// Transfers leadership to the voter with the longest log, if this node is the leader. Used
    /// before a shutdown.
    TransferLeadership,
    /// Messages to this peer are being lost.
    Unreachable(NodeId),
    /// The ledger is durable up to this index: the log may be compacted below it.
    Synced(u64),
    /// A snapshot of the ledger is ready to be offered to followers.
    SnapshotReady(SnapshotSource),
    /// A follower has fetched the snapshot it was offered, or failed to.
    SnapshotDelivered {
        /// The follower.
        node: NodeId,
        /// Whether the follower has the whole snapshot.
        complete: bool,
    },
    /// The offered snapshot was downloaded, verified and made durable beside the ledger.
    SnapshotStaged(Applied),
    /// The offered snapshot of this index could not be fetched or is not valid.
    SnapshotFailed(u64),
}

/// The peers with which bulk data was exchanged. Traffic on every network lane counts, including
/// partly transferred messages.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Traffic {
    /// Peers from which bulk data arrived.
    pub received: BTreeSet<NodeId>,
    /// Peers to which bulk data was sent.
    pub sent: BTreeSet<NodeId>,
}

/// The work that the replica's owner must do. The owner may do it in any order, unless a field
/// specifies an order.
#[derive(Default, Debug)]
pub struct Output {
    /// Messages to send immediately, in order for each peer. Losing a message is harmless.
    pub messages: Vec<(NodeId, Vec<u8>)>,
    /// Tasks for the log writer, in order.
    pub writes: Vec<WriteTask>,
    /// Committed entries for the apply thread, in order.
    pub committed: Vec<Committed>,
    /// The results of reads.
    pub reads: Vec<ReadOutcome>,
    /// Transactions that were not appended to the log.
    pub returned_transactions: Vec<Returned>,
    /// Set when role, term or leader changed.
    pub leadership: Option<Leadership>,
    /// Download and verify this snapshot, then feed [`Input::SnapshotStaged`] or
    /// [`Input::SnapshotFailed`].
    pub snapshot_offer: Option<SnapshotOffer>,
    /// The staged snapshot of this index is not needed any more: delete it.
    pub snapshot_discarded: Option<u64>,
    /// Followers that need a snapshot. Prepare one and feed [`Input::SnapshotReady`]. The request
    /// is repeated until it is satisfied.
    pub snapshot_wanted: BTreeSet<NodeId>,
    /// Drop the log up to and including this entry, but remember the entry's index and term. Best
    /// effort.
    pub compact: Option<SnapshotMark>,
    /// Events to report to the node operator.
    pub alarms: Vec<Alarm>,
}

/// A committed entry.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Committed {
    /// Raft index.
    pub index: u64,
    /// Raft term.
    pub term: u64,
    /// The encoded block. Empty for a membership change, and for a new leader's empty entry, which
    /// only advances the applied index.
    pub block: Vec<u8>,
    /// A membership change, which takes effect only if the registry requires it.
    pub change: Option<MembershipChange>,
}

/// The result of one [`Input::Read`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadOutcome {
    /// The id that was passed in [`Input::Read`].
    pub read_id: u64,
    /// Whether the applied ledger now reflects every transaction that was committed when the read
    /// was requested. If false, retry: for example, no leader is known, or the leader cannot
    /// confirm the read yet.
    pub is_ready: bool,
}

/// A transaction that is certainly not in the log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Returned {
    /// The transaction.
    pub transaction: Vec<u8>,
    /// The reason for returning it.
    pub reason: ReturnReason,
}

/// The reason why a transaction was returned.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReturnReason {
    /// This node is not the leader. Forward the transaction to the leader, if one is known.
    NotLeader(Option<NodeId>),
    /// The queue is full.
    Busy,
    /// The transaction is larger than [`crate::settings::MAX_TRANSACTION_BYTES`].
    TooLarge,
}

/// This node's view of the current leadership.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Leadership {
    /// This node's role.
    pub role: RaftRole,
    /// This node's term.
    pub term: u64,
    /// The leader of that term, if known.
    pub leader: Option<NodeId>,
}

/// A snapshot this node can serve.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SnapshotSource {
    /// The last entry the snapshot contains.
    pub mark: SnapshotMark,
    /// The membership as of that entry.
    pub membership: Membership,
    /// The data that followers need to fetch and verify the snapshot. It is opaque to this crate.
    pub manifest: Vec<u8>,
}

/// A snapshot the leader offers because it no longer has the entries this node needs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SnapshotOffer {
    /// The leader.
    pub from: NodeId,
    /// The last entry the snapshot contains.
    pub mark: SnapshotMark,
    /// The membership as of that entry. The manifest must contain the same membership.
    pub membership: Membership,
    /// The leader's manifest, which is untrusted until verified.
    pub manifest: Vec<u8>,
}

/// An event to report to the node operator. The replica continues, except after
/// [`MessageRefusal::LogLost`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Alarm {
    /// A message was dropped.
    Message {
        /// The authenticated sender.
        from: NodeId,
        /// The reason for dropping the message.
        reason: MessageRefusal,
    },
    /// A block was refused, and the whole message that carried it was dropped.
    Block {
        /// The authenticated sender.
        from: NodeId,
        /// The entry's raft index.
        index: u64,
        /// The reason for refusing the block.
        reason: BlockRefusal,
    },
    /// Two different blocks exist for one log position. If the same leader signed both, they prove
    /// equivocation. The message that carried the second block was dropped entirely.
    TwoBlocks {
        /// The authenticated sender.
        from: NodeId,
        /// The header of the block in this node's log, then the header of the received block.
        blocks: Box<[SignedHeader; 2]>,
    },
    /// This leader stepped down because its entries were not committed, or not persisted locally,
    /// although a quorum replies to heartbeats.
    Stalled {
        /// The number of entries that are not yet both committed and persisted locally.
        uncommitted: u64,
    },
}
