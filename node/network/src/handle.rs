//! The entry point: [`Network`] starts the network and returns the handle that uses it.

use std::{collections::BTreeSet, net::SocketAddr, sync::Arc, time::Duration};

use bytes::Bytes;
use precinto_protocol::identity::NodeId;
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, timeout},
};

use crate::{
    config::{KnownPeer, NetworkConfig, NetworkError, Peer, check_peers},
    driver::{Command, Driver},
    guests::Introductions,
    inbox::{Inbox, inbox},
    lane::{FrameLane, Lane, RequestLane},
    peer::Shared,
    queue::{Outgoing, SendError},
    requests::RequestError,
    stats::{NetworkStats, PeerStatus},
    swarm,
    wire::{Envelope, Kind},
};

/// Capacity of the driver's command queue. Callers wait while it is full.
const COMMAND_CAPACITY: usize = 16;

/// Longest extension of a request's deadline: the largest reply takes this long at 280 kbit/s.
const MAX_EXTENSION: Duration = Duration::from_secs(120);

/// Step by which a deadline is extended.
const EXTENSION_STEP: Duration = Duration::from_millis(250);

/// The entry point that starts a network.
pub struct Network;

impl Network {
    /// Starts to listen, and keeps dialing `peers` whenever they are not connected. `peers` may
    /// include this node. Must be called within a tokio runtime, which runs the network's tasks.
    ///
    /// # Errors
    /// [`NetworkError`] if a peer is invalid or duplicated, or if listening on an address fails.
    pub async fn start(
        config: NetworkConfig,
        peers: Vec<Peer>,
    ) -> Result<(NetworkHandle, Inbox), NetworkError> {
        let peers = check_peers(config.hello.node, peers)?;
        let (senders, inbox) = inbox();
        let shared = Arc::new(Shared::new(config.hello, senders));
        let (commands, receiver) = mpsc::channel(COMMAND_CAPACITY);
        let swarm = swarm::build(&config.identity, Arc::clone(&shared))?;
        let mut driver = Driver::new(swarm, Arc::clone(&shared), receiver);
        driver.set_peers(peers);
        let mut listen_addresses = Vec::with_capacity(config.listen.len());
        for address in config.listen {
            listen_addresses.push(driver.listen(address).await?);
        }
        tokio::spawn(driver.run());
        let listen_addresses = listen_addresses.into();
        Ok((NetworkHandle { shared, commands, listen_addresses }, inbox))
    }
}

/// A handle to a running network. When the last clone is dropped, the network stops immediately.
/// Call [`NetworkHandle::shutdown`] to flush the send queues first.
#[derive(Clone)]
pub struct NetworkHandle {
    shared: Arc<Shared>,
    commands: mpsc::Sender<Command>,
    listen_addresses: Arc<[SocketAddr]>,
}

impl NetworkHandle {
    /// Queues a one-way frame. Never blocks, and may be called from any thread. `Ok` means that the
    /// frame was queued, not that it will arrive.
    ///
    /// # Errors
    /// [`SendError`]: nothing was sent.
    pub fn send(
        &self,
        node: NodeId,
        lane: FrameLane,
        bytes: impl Into<Bytes>,
    ) -> Result<(), SendError> {
        let peer = self.shared.peer(node).ok_or(SendError::NotConnected)?;
        peer.send(lane.into(), Outgoing { envelope: None, body: bytes.into() })
    }

    /// Sends a request to a node and waits up to `base_timeout` for the reply. Waits up to two more
    /// minutes while bulk data is in transit to or from the node, because the request or the reply
    /// may be part of that data, or queued behind it. Dropping the future abandons the request.
    ///
    /// # Errors
    /// [`RequestError`]; see [`RequestError::outcome_unknown`].
    pub async fn request(
        &self,
        node: NodeId,
        lane: RequestLane,
        body: impl Into<Bytes>,
        base_timeout: Duration,
    ) -> Result<Bytes, RequestError> {
        let peer = self.shared.peer(node).ok_or(RequestError::NotConnected)?;
        let lane = Lane::from(lane);
        let mut ticket = peer.lane(lane).pending_requests.register()?;
        let envelope = Some(Envelope { kind: Kind::Request, id: ticket.id });
        peer.send(lane, Outgoing { envelope, body: body.into() })?;
        let final_deadline = Instant::now() + base_timeout + MAX_EXTENSION;
        let mut wait = base_timeout;
        loop {
            match timeout(wait, &mut ticket.reply).await {
                Ok(Ok(reply)) => return reply,
                // Not expected, because the table of pending requests lives as long as `peer`.
                Ok(Err(_)) => return Err(RequestError::ConnectionLost),
                Err(_) if peer.meter.is_busy() && Instant::now() < final_deadline => {
                    wait = EXTENSION_STEP
                }
                Err(_) => return Err(RequestError::Timeout),
            }
        }
    }

    /// Whether any byte arrived from a node within the last `period`. An idle connection carries a
    /// keep-alive every second.
    pub fn has_heard_from(&self, node: NodeId, period: Duration) -> bool {
        self.shared.peer(node).is_some_and(|peer| peer.meter.received.had_traffic_within(period))
    }

    /// Returns the peers from which bulk data arrived within the last `period`. Bytes count as soon
    /// as they arrive, even if their frame is incomplete. Heartbeats, keep-alives and ordinary
    /// gossip are too small to count.
    pub fn peers_sending_bulk_data(&self, period: Duration) -> BTreeSet<NodeId> {
        let peers = self.shared.peers().into_iter();
        peers
            .filter(|peer| peer.meter.received.had_bulk_data_within(period))
            .map(|peer| peer.node)
            .collect()
    }

    /// Returns the peers to which this node sent bulk data within the last `period`. Bytes count
    /// when they are written to the socket.
    pub fn peers_receiving_bulk_data(&self, period: Duration) -> BTreeSet<NodeId> {
        let peers = self.shared.peers().into_iter();
        peers
            .filter(|peer| peer.meter.sent.had_bulk_data_within(period))
            .map(|peer| peer.node)
            .collect()
    }

    /// Replaces the allow-list with `peers` after a membership change. Disconnects removed peers,
    /// dials new ones, and updates the addresses of the others. `peers` may include this node.
    ///
    /// # Errors
    /// [`NetworkError::InvalidKey`] or [`NetworkError::Duplicate`], which leave the previous list
    /// in effect, or [`NetworkError::Stopped`].
    pub async fn set_peers(&self, peers: Vec<Peer>) -> Result<(), NetworkError> {
        let peers: Vec<KnownPeer> = check_peers(self.shared.hello.node, peers)?;
        let (done, completion) = oneshot::channel();
        let command = Command::SetPeers { peers, done };
        self.commands.send(command).await.map_err(|_| NetworkError::Stopped)?;
        completion.await.map_err(|_| NetworkError::Stopped)
    }

    /// Sets this node's introduction, and whether unknown peers may send theirs. An introduction is
    /// the single frame that a node reads from a peer that is not on its allow-list.
    ///
    /// # Errors
    /// [`NetworkError::Stopped`].
    pub async fn set_introductions(
        &self,
        introductions: Introductions,
    ) -> Result<(), NetworkError> {
        let command = Command::SetIntroductions(introductions);
        self.commands.send(command).await.map_err(|_| NetworkError::Stopped)
    }

    /// Returns the current status of each peer, ordered by node id.
    pub fn peers(&self) -> Vec<PeerStatus> {
        self.shared.peers().iter().map(|peer| peer.status()).collect()
    }

    /// Returns the node-wide counters.
    pub fn stats(&self) -> &NetworkStats {
        &self.shared.stats
    }

    /// Returns the listen addresses with the ports that were bound, in the configured order.
    pub fn listen_addresses(&self) -> &[SocketAddr] {
        &self.listen_addresses
    }

    /// Stops accepting frames to send, gives peers half a second to read their queued frames, and
    /// stops the network.
    pub async fn shutdown(&self) {
        let (done, completion) = oneshot::channel();
        if self.commands.send(Command::Shutdown { done }).await.is_ok() {
            // An error means that the driver has already stopped.
            let _ = completion.await;
        }
    }
}
