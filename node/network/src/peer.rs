//! The state that all tasks share: the peers and their lanes.

use std::{collections::BTreeMap, sync::Arc};

use libp2p::PeerId;
use parking_lot::{Mutex, RwLock};
use precinto_protocol::identity::NodeId;
use tokio::sync::Semaphore;

use crate::{
    hello::{Hello, Refusal, StorageId},
    inbox::{InboxSenders, PeerEvent},
    lane::Lane,
    meter::Meter,
    queue::{Outgoing, SendError, SendQueue},
    requests::PendingRequests,
    stats::{LaneStats, NetworkStats, PeerStatus},
};

/// The state shared by the handle, the driver and every reader and writer.
pub(crate) struct Shared {
    /// This node's handshake message.
    pub(crate) hello: Hello,
    pub(crate) stats: NetworkStats,
    pub(crate) inbox: InboxSenders,
    peers: RwLock<BTreeMap<NodeId, Arc<PeerState>>>,
}

impl Shared {
    pub(crate) fn new(hello: Hello, inbox: InboxSenders) -> Shared {
        let peers = RwLock::new(BTreeMap::new());
        Shared { hello, stats: NetworkStats::default(), inbox, peers }
    }

    pub(crate) fn peer(&self, node: NodeId) -> Option<Arc<PeerState>> {
        self.peers.read().get(&node).cloned()
    }

    pub(crate) fn peers(&self) -> Vec<Arc<PeerState>> {
        self.peers.read().values().cloned().collect()
    }

    pub(crate) fn add_peer(&self, peer: Arc<PeerState>) {
        self.peers.write().insert(peer.node, peer);
    }

    pub(crate) fn remove_peer(&self, node: NodeId) {
        self.peers.write().remove(&node);
    }

    pub(crate) fn emit_event(&self, event: PeerEvent) {
        if self.inbox.events.try_send(event).is_err()
            && self.stats.dropped_events.increment_and_check_first()
        {
            tracing::warn!("the peer event queue is not being read; dropping events");
        }
    }
}

/// One lane of one peer.
pub(crate) struct LaneState {
    pub(crate) queue: SendQueue,
    /// Outgoing requests that await a reply.
    pub(crate) pending_requests: PendingRequests,
    /// The budget for bytes that were received from the peer, but not yet consumed.
    pub(crate) inbound_budget: Arc<Semaphore>,
    pub(crate) stats: LaneStats,
}

struct ConnectionState {
    connected: bool,
    /// Number of times that the peer has connected.
    connects: u64,
    /// The reason why this node refused the peer's latest handshake message, if it did.
    refusal: Option<Refusal>,
    storage_id: Option<StorageId>,
    /// Whether the peer runs a different contract engine.
    engine_differs: bool,
}

/// One peer.
pub(crate) struct PeerState {
    pub(crate) node: NodeId,
    pub(crate) id: PeerId,
    pub(crate) meter: Meter,
    lanes: [LaneState; Lane::COUNT],
    connection: Mutex<ConnectionState>,
}

impl PeerState {
    pub(crate) fn new(node: NodeId, id: PeerId, storage_id: Option<StorageId>) -> PeerState {
        let lanes = Lane::ALL.map(|lane| LaneState {
            queue: SendQueue::new(lane.limits()),
            pending_requests: PendingRequests::default(),
            inbound_budget: Arc::new(Semaphore::new(lane.limits().inbound_bytes)),
            stats: LaneStats::default(),
        });
        let connection = ConnectionState {
            connected: false,
            connects: 0,
            refusal: None,
            storage_id,
            engine_differs: false,
        };
        PeerState { node, id, meter: Meter::default(), lanes, connection: Mutex::new(connection) }
    }

    pub(crate) fn lane(&self, lane: Lane) -> &LaneState {
        &self.lanes[lane.index()]
    }

    /// Queues a frame. If the queue is full, counts the failure in the lane's statistics.
    pub(crate) fn send(&self, lane: Lane, frame: Outgoing) -> Result<(), SendError> {
        let lane = self.lane(lane);
        let result = lane.queue.push(frame);
        if result == Err(SendError::QueueFull) {
            lane.stats.queue_full.add(1);
        }
        result
    }

    /// Validates the peer's hello and records the result. Logs a warning only for a new refusal
    /// reason or a new engine difference.
    pub(crate) fn validate_hello(
        &self,
        local_hello: &Hello,
        hello: Option<Hello>,
    ) -> Result<(), Refusal> {
        let mut connection = self.connection.lock();
        let validated = hello.ok_or(Refusal::Malformed).and_then(|hello| {
            hello.check(local_hello, self.node, connection.storage_id)?;
            Ok(hello)
        });
        match validated {
            Ok(hello) => {
                let differs = hello.engine_fingerprint != local_hello.engine_fingerprint;
                if differs && !connection.engine_differs {
                    tracing::warn!(node = self.node, "the peer runs a different contract engine");
                }
                connection.engine_differs = differs;
                connection.storage_id = Some(hello.storage_id);
                connection.refusal = None;
                Ok(())
            }
            Err(refusal) => {
                if connection.refusal != Some(refusal) {
                    tracing::warn!(node = self.node, "peer refused: {refusal}");
                }
                connection.refusal = Some(refusal);
                Err(refusal)
            }
        }
    }

    /// Marks the peer as connected and opens its queues. Returns whether it was disconnected
    /// before.
    pub(crate) fn mark_connected(&self) -> bool {
        let mut connection = self.connection.lock();
        if connection.connected {
            return false;
        }
        connection.connected = true;
        connection.connects += 1;
        self.lanes.iter().for_each(|lane| lane.queue.open());
        true
    }

    /// Marks the peer as disconnected, closes its queues, and fails the pending requests. Returns
    /// whether the peer was connected before.
    pub(crate) fn mark_disconnected(&self) -> bool {
        let mut connection = self.connection.lock();
        for lane in &self.lanes {
            lane.stats.lost.add(lane.queue.close());
            lane.pending_requests.fail_all();
        }
        std::mem::replace(&mut connection.connected, false)
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.connection.lock().connected
    }

    pub(crate) fn status(&self) -> PeerStatus {
        let connection = self.connection.lock();
        PeerStatus {
            node: self.node,
            peer_id: self.id.to_base58(),
            connected: connection.connected,
            connects: connection.connects,
            refusal: connection.refusal,
            storage_id: connection.storage_id,
            engine_differs: connection.engine_differs,
            lanes: Lane::ALL.map(|lane| {
                let lane_state = self.lane(lane);
                lane_state.stats.status(lane, lane_state.queue.len())
            }),
        }
    }
}
