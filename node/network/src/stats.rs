//! The network's counters, and the status view that is built from them.
//!
//! A *lane* is one class of traffic with a peer, with its own stream and queue. A *hello* is the
//! message with which a node identifies itself at the start of every stream.

use std::sync::atomic::{AtomicU64, Ordering};

use precinto_protocol::identity::NodeId;

use crate::{
    hello::{Refusal, StorageId},
    lane::Lane,
};

/// A monotonic counter. It uses relaxed ordering, because it synchronizes no other data.
#[derive(Default, Debug)]
pub struct Counter(AtomicU64);

impl Counter {
    /// Returns the current value.
    pub fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    /// Adds `amount`, and returns the previous value.
    pub(crate) fn add(&self, amount: usize) -> u64 {
        self.0.fetch_add(amount as u64, Ordering::Relaxed)
    }

    /// Adds one, and returns whether the counter was zero. Callers use this to log a repeated
    /// problem once, but count every occurrence.
    pub(crate) fn increment_and_check_first(&self) -> bool {
        self.add(1) == 0
    }
}

/// Node-wide counters.
#[derive(Default, Debug)]
pub struct NetworkStats {
    /// Connections dropped because the peer was authenticated, but not on the allow-list.
    pub unknown_peers: Counter,
    /// Incoming connections that failed before authentication, or exceeded a connection limit.
    pub failed_incoming: Counter,
    /// Failed attempts to connect to a peer.
    pub failed_dials: Counter,
    /// Peer events dropped because the event queue was not being read.
    pub dropped_events: Counter,
}

/// Counters of one lane of one peer.
#[derive(Default)]
pub(crate) struct LaneStats {
    pub(crate) frames_in: Counter,
    pub(crate) bytes_in: Counter,
    pub(crate) frames_out: Counter,
    pub(crate) bytes_out: Counter,
    pub(crate) queue_full: Counter,
    pub(crate) lost: Counter,
    pub(crate) oversized: Counter,
    pub(crate) malformed: Counter,
    pub(crate) refused_requests: Counter,
    pub(crate) late_responses: Counter,
}

/// The status of one lane of one peer. The counters are totals since the peer was added to the
/// allow-list in this process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LaneStatus {
    /// The lane.
    pub lane: Lane,
    /// Frames waiting to be sent now.
    pub queued: usize,
    /// Frames received.
    pub frames_in: u64,
    /// Bytes received, counting bodies and envelopes.
    pub bytes_in: u64,
    /// Frames written to a stream.
    pub frames_out: u64,
    /// Bytes written to a stream, counting only bodies.
    pub bytes_out: u64,
    /// Frames refused because the outbound queue was full.
    pub queue_full: u64,
    /// Frames dropped from the queue because the stream broke.
    pub lost: u64,
    /// Streams closed because a frame exceeded the lane's size limit.
    pub oversized: u64,
    /// Streams closed because of a malformed hello or envelope, or a write in the wrong direction.
    pub malformed: u64,
    /// Requests from the peer that were refused because it had too many in progress, or because the
    /// inbox was full or closed.
    pub refused_requests: u64,
    /// Replies that arrived after the requester had stopped waiting.
    pub late_responses: u64,
}

impl LaneStats {
    pub(crate) fn status(&self, lane: Lane, queued: usize) -> LaneStatus {
        LaneStatus {
            lane,
            queued,
            frames_in: self.frames_in.get(),
            bytes_in: self.bytes_in.get(),
            frames_out: self.frames_out.get(),
            bytes_out: self.bytes_out.get(),
            queue_full: self.queue_full.get(),
            lost: self.lost.get(),
            oversized: self.oversized.get(),
            malformed: self.malformed.get(),
            refused_requests: self.refused_requests.get(),
            late_responses: self.late_responses.get(),
        }
    }
}

/// The current status of one peer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PeerStatus {
    /// The peer's node id.
    pub node: NodeId,
    /// The peer's libp2p peer id, as text.
    pub peer_id: String,
    /// Whether the peer is connected and its hello was accepted.
    pub connected: bool,
    /// The number of times that the peer has become connected.
    pub connects: u64,
    /// The reason why the peer's last hello was refused, or `None` if it was accepted.
    pub refusal: Option<Refusal>,
    /// The storage id that the peer must present: the id in the channel's membership, or else the
    /// first id that the peer presented.
    pub storage_id: Option<StorageId>,
    /// Whether the peer's contract engine differs from this node's.
    pub engine_differs: bool,
    /// The peer's lanes, in the order of [`Lane::ALL`].
    pub lanes: [LaneStatus; Lane::COUNT],
}
