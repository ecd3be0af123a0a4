//! The driver: one task that owns all connections.
//!
//! A *guest* is an unknown peer that may connect briefly to introduce itself; see
//! [`crate::guests`].

use std::{
    collections::BTreeMap,
    error::Error,
    net::{SocketAddr, TcpListener},
    sync::Arc,
    time::Duration,
};

use futures::{StreamExt, future::join_all};
use libp2p::{
    Multiaddr, PeerId, Stream, Swarm,
    allow_block_list::NotAllowed,
    multiaddr::Protocol,
    swarm::{
        ConnectionId, ListenError, SwarmEvent,
        dial_opts::{DialOpts, PeerCondition},
    },
};
use tokio::{
    net::lookup_host,
    sync::{mpsc, oneshot},
    time::{Instant, sleep_until, timeout},
};

use crate::{
    config::{KnownPeer, NetworkError},
    guests::{Guests, Introductions},
    inbox::PeerEvent,
    lane::Lane,
    link::{Link, Task},
    peer::{PeerState, Shared},
    reader::LaneReader,
    streams::{NegotiationResult, Purpose, StreamEvent},
    swarm::Behaviour,
    unknown_peers::UnknownPeers,
};

/// Capacity of the signal queue. Senders wait while it is full.
const SIGNAL_CAPACITY: usize = 256;

/// Timeout for name resolution, after which the dial attempt fails.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(2);

/// Maximum time that a shutdown waits for peers to read their queued frames.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(500);

/// A newly opened stream and its connection.
pub(crate) struct OpenedStream {
    pub(crate) stream: Stream,
    pub(crate) connection: ConnectionId,
}

/// A message to the driver from a reader, a writer, a keep-alive listener or a name resolver.
pub(crate) enum Signal {
    /// A writer needs a stream. No reply comes if there is no connection or it is lost.
    Open { peer: PeerId, lane: Lane, reply: oneshot::Sender<OpenedStream> },
    /// The peer's hello was accepted.
    Accepted { peer: PeerId, connection: ConnectionId },
    /// The peer's hello was refused.
    Refused { peer: PeerId, connection: ConnectionId },
    /// The connection's keep-alive timed out, or its stream broke.
    Silent { peer: PeerId, connection: ConnectionId },
    /// The peer's resolved addresses. The list is empty if no name resolved.
    Resolved { peer: PeerId, addresses: Vec<Multiaddr> },
}

/// A command from the handle to the driver.
pub(crate) enum Command {
    /// Replaces the allow-list.
    SetPeers { peers: Vec<KnownPeer>, done: oneshot::Sender<()> },
    /// Replaces the introduction settings.
    SetIntroductions(Introductions),
    /// Flushes the send queues and stops the driver.
    Shutdown { done: oneshot::Sender<()> },
}

/// Owns the swarm and a [`Link`] per peer.
pub(crate) struct Driver {
    swarm: Swarm<Behaviour>,
    shared: Arc<Shared>,
    links: BTreeMap<PeerId, Link>,
    signals: mpsc::Receiver<Signal>,
    signal_sender: mpsc::Sender<Signal>,
    commands: mpsc::Receiver<Command>,
    unknown_peers: UnknownPeers,
    guests: Guests,
}

impl Driver {
    pub(crate) fn new(
        swarm: Swarm<Behaviour>,
        shared: Arc<Shared>,
        commands: mpsc::Receiver<Command>,
    ) -> Driver {
        let (signal_sender, signals) = mpsc::channel(SIGNAL_CAPACITY);
        Driver {
            swarm,
            shared,
            links: BTreeMap::new(),
            signals,
            signal_sender,
            commands,
            unknown_peers: UnknownPeers::default(),
            guests: Guests::default(),
        }
    }

    /// Listens on `address`, and returns it with the port that was bound.
    pub(crate) async fn listen(&mut self, address: SocketAddr) -> Result<SocketAddr, NetworkError> {
        let listen_error = |reason: String| NetworkError::Listen { address, reason };
        // libp2p sets `SO_REUSEPORT`, so two nodes could silently share a port. A plain bind
        // detects that the port is in use.
        if address.port() != 0 {
            TcpListener::bind(address).map_err(|error| listen_error(error.to_string()))?;
        }
        let listener = self.swarm.listen_on(multiaddr(address)).map_err(|error| {
            let hint = match address.ip().is_unspecified() {
                true => " (on Linux, listening on all interfaces also needs AF_NETLINK sockets)",
                false => "",
            };
            listen_error(error_chain_text(&error) + hint)
        })?;
        loop {
            match self.swarm.select_next_some().await {
                SwarmEvent::NewListenAddr { listener_id, address: bound }
                    if listener_id == listener =>
                {
                    let port = bound.iter().find_map(|part| match part {
                        Protocol::Tcp(port) => Some(port),
                        _ => None,
                    });
                    return Ok(SocketAddr::new(address.ip(), port.unwrap_or(address.port())));
                }
                SwarmEvent::ListenerClosed { listener_id, reason, .. }
                    if listener_id == listener =>
                {
                    let cause = reason.err().map(|error| error_chain_text(&error));
                    return Err(listen_error(
                        cause.unwrap_or_else(|| "the listener closed".into()),
                    ));
                }
                SwarmEvent::ListenerError { listener_id, error } if listener_id == listener => {
                    return Err(listen_error(error_chain_text(&error)));
                }
                other => self.on_swarm_event(other),
            }
        }
    }

    /// Runs until a shutdown command arrives or every handle is dropped.
    pub(crate) async fn run(mut self) {
        loop {
            let dial_at = self.links.values().filter_map(Link::dial_at).min();
            let (expires_at, guest) = self.guests.next_expiry().unzip();
            tokio::select! {
                event = self.swarm.select_next_some() => self.on_swarm_event(event),
                Some(signal) = self.signals.recv() => self.on_signal(signal),
                () = sleep_until_some(dial_at) => self.dial_due_peers(),
                () = sleep_until_some(expires_at) => guest.into_iter().for_each(|id| self.remove_guest(id)),
                command = self.commands.recv() => match command {
                    Some(Command::SetPeers { peers, done }) => {
                        self.set_peers(peers);
                        // Ignore a send error: the caller may have stopped waiting.
                        let _ = done.send(());
                    }
                    Some(Command::SetIntroductions(new)) => self.guests.introductions = new,
                    Some(Command::Shutdown { done }) => {
                        self.flush().await;
                        self.set_peers(Vec::new());
                        drop(self);
                        // Ignore a send error: the caller may have stopped waiting.
                        let _ = done.send(());
                        return;
                    }
                    None => return self.set_peers(Vec::new()),
                },
            }
        }
    }

    /// Replaces the allow-list with `peers`: disconnects removed peers and adds new ones.
    pub(crate) fn set_peers(&mut self, peers: Vec<KnownPeer>) {
        let mut new_peers: BTreeMap<_, _> =
            peers.into_iter().map(|known| (known.id, known.peer)).collect();
        let removed_ids: Vec<PeerId> = self
            .links
            .iter()
            .filter(|(id, link)| {
                !new_peers.get(id).is_some_and(|peer| {
                    peer.node == link.peer.node && peer.storage_id == link.peer.storage_id
                })
            })
            .map(|(id, _)| *id)
            .collect();
        for id in removed_ids {
            self.remove_peer(id);
        }
        for (id, link) in &mut self.links {
            if let Some(peer) = new_peers.remove(id) {
                link.peer = peer;
            }
        }
        for (id, peer) in new_peers {
            // A guest's connections have no lanes, so close them before it becomes a peer.
            self.remove_guest(id);
            let state = Arc::new(PeerState::new(peer.node, id, peer.storage_id));
            self.shared.add_peer(Arc::clone(&state));
            self.swarm.behaviour_mut().allowed.allow_peer(id);
            self.links.insert(id, Link::new(state, peer, &self.shared, &self.signal_sender));
        }
    }

    /// Frees a guest's slot and closes its connections.
    fn remove_guest(&mut self, id: PeerId) {
        if self.guests.remove(id) {
            self.swarm.behaviour_mut().allowed.disallow_peer(id);
        }
    }

    fn remove_peer(&mut self, id: PeerId) {
        let Some(link) = self.links.remove(&id) else {
            return;
        };
        self.swarm.behaviour_mut().allowed.disallow_peer(id);
        self.shared.remove_peer(link.state.node);
        report_disconnected(&self.shared, &link.state);
    }

    fn on_swarm_event(&mut self, event: SwarmEvent<StreamEvent>) {
        match event {
            SwarmEvent::Behaviour(event) => self.on_stream(event),
            SwarmEvent::ConnectionEstablished { peer_id, connection_id, endpoint, .. } => {
                match self.links.get_mut(&peer_id) {
                    Some(link) => {
                        link.add_connection(
                            connection_id,
                            endpoint.is_dialer(),
                            &self.signal_sender,
                        );
                    }
                    None if self.guests.needs_introduction(peer_id) => {
                        let streams = &mut self.swarm.behaviour_mut().streams;
                        streams.open(peer_id, connection_id, Purpose::Introduction);
                    }
                    // The peer was removed while the connection was being established.
                    None => {
                        self.swarm.close_connection(connection_id);
                    }
                }
            }
            SwarmEvent::ConnectionClosed { peer_id, connection_id, .. } => {
                self.remove_connection(peer_id, connection_id);
            }
            SwarmEvent::OutgoingConnectionError { peer_id: Some(peer), error, .. } => {
                self.dial_failed(peer, &error.to_string());
            }
            SwarmEvent::IncomingConnectionError { peer_id, error, send_back_addr, .. } => {
                self.on_incoming_failure(peer_id, &error, &send_back_addr);
            }
            SwarmEvent::ListenerError { error, .. } => {
                tracing::error!("the peer listener failed: {}", error_chain_text(&error));
            }
            SwarmEvent::ListenerClosed { addresses, reason, .. } => {
                tracing::error!(?addresses, ?reason, "the peer listener closed");
            }
            _ => {}
        }
    }

    fn on_stream(&mut self, StreamEvent { peer, connection, negotiated }: StreamEvent) {
        let Some(link) = self.links.get_mut(&peer) else {
            return match negotiated {
                NegotiationResult::Outbound(Purpose::Introduction, stream) => {
                    self.guests.read_introduction(peer, stream)
                }
                NegotiationResult::Outbound(Purpose::KeepAlive, stream) => {
                    self.guests.hold_keep_alive_stream(peer, stream)
                }
                _ => {}
            };
        };
        match negotiated {
            NegotiationResult::Inbound(Purpose::Introduction, stream) => {
                link.introduction_task = Some(self.guests.send_introduction(stream))
            }
            // The guest has become a peer since its introduction was requested.
            NegotiationResult::Outbound(Purpose::Introduction, _)
            | NegotiationResult::Failed(Purpose::Introduction) => {}
            NegotiationResult::Outbound(Purpose::Lane(lane), stream) => {
                link.on_stream_opened(lane, connection, Some(stream));
            }
            NegotiationResult::Failed(Purpose::Lane(lane)) => {
                link.on_stream_opened(lane, connection, None)
            }
            NegotiationResult::Outbound(Purpose::KeepAlive, stream) => {
                link.send_keep_alives(connection, stream)
            }
            NegotiationResult::Inbound(Purpose::KeepAlive, stream) => {
                link.receive_keep_alives(connection, stream)
            }
            // Nothing to do: the peer will receive no keep-alive, and will close the connection.
            NegotiationResult::Failed(Purpose::KeepAlive) => {}
            NegotiationResult::Inbound(Purpose::Lane(lane), stream) => {
                let reader = LaneReader {
                    shared: Arc::clone(&self.shared),
                    peer: Arc::clone(&link.state),
                    lane,
                    connection,
                    driver: self.signal_sender.clone(),
                };
                link.start_reader(reader, stream);
            }
        }
    }

    fn on_signal(&mut self, signal: Signal) {
        match signal {
            Signal::Open { peer, lane, reply } => {
                let Some(link) = self.links.get_mut(&peer) else {
                    return;
                };
                if let Some(connection) = link.newest_connection() {
                    link.add_stream_request(lane, connection, reply);
                    self.swarm.behaviour_mut().streams.open(peer, connection, Purpose::Lane(lane));
                }
            }
            Signal::Accepted { peer, connection } => {
                let Some(link) = self.links.get_mut(&peer) else {
                    return;
                };
                if link.on_hello_accepted(connection) && link.state.mark_connected() {
                    tracing::info!(node = link.state.node, "connected");
                    self.shared.emit_event(PeerEvent::Connected(link.state.node));
                }
            }
            Signal::Refused { peer, connection } => {
                self.abandon_connection(peer, connection);
                if let Some(link) = self.links.get_mut(&peer) {
                    link.on_hello_refused();
                }
            }
            Signal::Silent { peer, connection } => self.abandon_connection(peer, connection),
            Signal::Resolved { peer, addresses } => self.dial(peer, addresses),
        }
    }

    /// Treats a connection as lost immediately, because TCP can take minutes to close a connection
    /// whose other end is gone.
    fn abandon_connection(&mut self, peer: PeerId, connection: ConnectionId) {
        self.remove_connection(peer, connection);
        self.swarm.close_connection(connection);
    }

    fn remove_connection(&mut self, peer: PeerId, connection: ConnectionId) {
        let Some(link) = self.links.get_mut(&peer) else {
            return;
        };
        if link.remove_connection(connection) {
            report_disconnected(&self.shared, &link.state);
        }
    }

    fn on_incoming_failure(&mut self, peer: Option<PeerId>, error: &ListenError, from: &Multiaddr) {
        let unknown_peer = match error {
            ListenError::Denied { cause } if cause.downcast_ref::<NotAllowed>().is_some() => peer,
            _ => None,
        };
        let Some(id) = unknown_peer else {
            self.shared.stats.failed_incoming.add(1);
            tracing::debug!(%from, "incoming connection failed: {error}");
            return;
        };
        self.shared.stats.unknown_peers.add(1);
        if !self.links.contains_key(&id) && self.guests.admit(id) {
            self.swarm.behaviour_mut().allowed.allow_peer(id);
        }
        if self.unknown_peers.should_log(id) {
            tracing::warn!(peer = %id, %from, "refused a connection from an unknown peer");
        }
    }

    /// Starts name resolution for every peer that is due to be dialed.
    fn dial_due_peers(&mut self) {
        let now = Instant::now();
        for (&peer, link) in &mut self.links {
            if link.dial_at().is_some_and(|dial_time| dial_time <= now) {
                link.dial_started();
                let names = link.peer.addresses.clone();
                let driver = self.signal_sender.clone();
                tokio::spawn(async move {
                    let resolved = timeout(RESOLVE_TIMEOUT, resolve(names)).await;
                    let addresses = resolved.unwrap_or_default();
                    // If the driver has stopped, the addresses are not needed.
                    let _ = driver.send(Signal::Resolved { peer, addresses }).await;
                });
            }
        }
    }

    fn dial(&mut self, peer: PeerId, addresses: Vec<Multiaddr>) {
        if addresses.is_empty() {
            self.dial_failed(peer, "no address resolved");
            return;
        }
        // Dial from a new port. If two nodes dialed each other from their listening ports at the
        // same time, they would share one TCP connection, and both would act as the dialer. Dial
        // even if libp2p still has a connection: an abandoned one may not have closed yet.
        let options = DialOpts::peer_id(peer)
            .condition(PeerCondition::Always)
            .addresses(addresses)
            .allocate_new_port()
            .build();
        if let Err(error) = self.swarm.dial(options) {
            self.dial_failed(peer, &error.to_string());
        }
    }

    fn dial_failed(&mut self, peer: PeerId, reason: &str) {
        let Some(link) = self.links.get_mut(&peer) else {
            return;
        };
        self.shared.stats.failed_dials.add(1);
        tracing::debug!(node = link.state.node, "dialing failed: {reason}");
        link.dial_failed();
    }

    /// Waits up to `FLUSH_TIMEOUT` for the writers of connected peers to finish.
    async fn flush(&mut self) {
        let mut writers = Vec::new();
        for link in self.links.values_mut().filter(|link| link.state.is_connected()) {
            for lane in Lane::ALL {
                link.state.lane(lane).queue.finish();
            }
            writers.append(&mut link.writers);
        }
        let finished = join_all(writers.iter_mut().map(|Task(writer)| writer));
        let finished = timeout(FLUSH_TIMEOUT, finished);
        tokio::pin!(finished);
        loop {
            tokio::select! {
                _ = &mut finished => return,
                // Ignore new events, but poll the swarm so that the connections make progress.
                _ = self.swarm.select_next_some() => {}
            }
        }
    }
}

/// Joins the messages of an error and its sources. Some of libp2p's errors display nothing.
fn error_chain_text(error: &(dyn Error + 'static)) -> String {
    let mut texts: Vec<String> = Vec::new();
    let mut next = Some(error);
    while let Some(error) = next {
        let text = error.to_string();
        if !text.is_empty() && !texts.iter().any(|earlier| earlier.contains(&text)) {
            texts.push(text);
        }
        next = error.source();
    }
    if texts.is_empty() { format!("{error:?}") } else { texts.join(": ") }
}

/// Closes the peer's send queues, and reports the disconnection if the peer was connected.
fn report_disconnected(shared: &Shared, peer: &PeerState) {
    if peer.mark_disconnected() {
        tracing::info!(node = peer.node, "disconnected");
        shared.emit_event(PeerEvent::Disconnected(peer.node));
    }
}

/// Sleeps until `instant`. Never returns if it is `None`.
async fn sleep_until_some(instant: Option<Instant>) {
    match instant {
        Some(instant) => sleep_until(instant).await,
        None => std::future::pending().await,
    }
}

async fn resolve(names: Vec<String>) -> Vec<Multiaddr> {
    let lookups = join_all(names.iter().map(lookup_host)).await;
    lookups.into_iter().flatten().flatten().map(multiaddr).collect()
}

fn multiaddr(address: SocketAddr) -> Multiaddr {
    Multiaddr::from(address.ip()).with(Protocol::Tcp(address.port()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cause_of_a_transport_error_is_reported() {
        let error = libp2p::TransportError::Other(std::io::Error::other("family not supported"));
        assert_eq!(error_chain_text(&error), "family not supported");
    }
}
