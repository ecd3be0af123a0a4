//! Incoming data: one bounded queue per lane, and events about peers.

use bytes::Bytes;
use precinto_protocol::identity::NodeId;
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use crate::requests::Request;

/// A one-way frame. Its bytes count against the sender's budget on that lane until it is dropped.
#[derive(Debug)]
pub struct Frame {
    /// The sending node, as authenticated by the connection.
    pub from: NodeId,
    /// The frame's body.
    pub bytes: Bytes,
    pub(crate) _budget: OwnedSemaphorePermit,
}

/// A change in the connection to a node. Events are hints: if the event queue is not read, they are
/// dropped and counted. [`crate::NetworkHandle::peers`] returns the current state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PeerEvent {
    /// The node is connected and its hello was accepted. Frames can now be sent to it.
    Connected(NodeId),
    /// The last connection to the node was lost. Frames to it are now refused.
    Disconnected(NodeId),
    /// The Raft stream to the node broke. Frames that were already queued may be lost.
    Unreachable(NodeId),
}

/// The queues of incoming data. Separate tasks fill each queue, so an unread queue does not block
/// the others.
pub struct Inbox {
    /// Frames of [`crate::FrameLane::Raft`].
    pub raft: mpsc::Receiver<Frame>,
    /// Frames of [`crate::FrameLane::Gossip`].
    pub gossip: mpsc::Receiver<Frame>,
    /// Requests on [`crate::RequestLane::Request`].
    pub requests: mpsc::Receiver<Request>,
    /// Requests on [`crate::RequestLane::Snapshot`].
    pub snapshots: mpsc::Receiver<Request>,
    /// Changes in the connections to peers.
    pub events: mpsc::Receiver<PeerEvent>,
}

/// The sending ends of an [`Inbox`].
pub(crate) struct InboxSenders {
    pub(crate) raft: mpsc::Sender<Frame>,
    pub(crate) gossip: mpsc::Sender<Frame>,
    pub(crate) requests: mpsc::Sender<Request>,
    pub(crate) snapshots: mpsc::Sender<Request>,
    pub(crate) events: mpsc::Sender<PeerEvent>,
}

/// Capacity of each lane's queue, in frames or requests from all peers: a few milliseconds of work.
/// Bytes are bounded per peer (`Limits::inbound_bytes`).
const INBOX_FRAMES: usize = 256;

/// Capacity of the event queue: many times the largest burst in a network of a few dozen nodes.
const INBOX_EVENTS: usize = 1024;

pub(crate) fn inbox() -> (InboxSenders, Inbox) {
    let (raft, raft_receiver) = mpsc::channel(INBOX_FRAMES);
    let (gossip, gossip_receiver) = mpsc::channel(INBOX_FRAMES);
    let (requests, requests_receiver) = mpsc::channel(INBOX_FRAMES);
    let (snapshots, snapshots_receiver) = mpsc::channel(INBOX_FRAMES);
    let (events, events_receiver) = mpsc::channel(INBOX_EVENTS);
    let senders = InboxSenders { raft, gossip, requests, snapshots, events };
    let inbox = Inbox {
        raft: raft_receiver,
        gossip: gossip_receiver,
        requests: requests_receiver,
        snapshots: snapshots_receiver,
        events: events_receiver,
    };
    (senders, inbox)
}
