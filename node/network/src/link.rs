//! The driver's state for one peer.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use libp2p::{Stream, swarm::ConnectionId};
use tokio::{
    sync::{mpsc, oneshot, watch},
    task::JoinHandle,
    time::Instant,
};

use crate::{
    backoff::{self, Backoff},
    config::Peer,
    driver::{OpenedStream, Signal},
    keep_alive,
    lane::Lane,
    peer::{PeerState, Shared},
    reader::LaneReader,
    writer::LaneWriter,
};

/// Delay before this node dials a peer again after refusing its handshake. The delay can be long,
/// because the peer itself dials this node as soon as the peer's administrator has fixed the cause.
const REDIAL_DELAY_AFTER_REFUSAL: Duration = Duration::from_secs(10);

/// A task that is aborted when its owner drops it.
pub(crate) struct Task(pub(crate) JoinHandle<()>);

impl Drop for Task {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// A lane writer's pending request for a stream.
struct StreamRequest {
    connection: ConnectionId,
    reply: oneshot::Sender<OpenedStream>,
}

/// The keep-alive tasks of one connection, for both directions.
struct KeepAliveTasks {
    /// Passes the peer's keep-alive stream to the listener task. `None` once it has been used.
    inbound: Option<oneshot::Sender<Stream>>,
    _listener: Task,
    _sender: Option<Task>,
}

/// One peer's connections, streams and dial state. Dropping the link aborts its tasks.
pub(crate) struct Link {
    pub(crate) state: Arc<PeerState>,
    pub(crate) peer: Peer,
    /// The live connections, newest last.
    connections: watch::Sender<Vec<ConnectionId>>,
    keep_alives: BTreeMap<ConnectionId, KeepAliveTasks>,
    stream_requests: [Option<StreamRequest>; Lane::COUNT],
    readers: [Option<Task>; Lane::COUNT],
    /// For each lane, whether the peer has opened a stream since it last had no connection.
    has_inbound_stream: [bool; Lane::COUNT],
    pub(crate) writers: Vec<Task>,
    /// Sends this node's introduction, if the peer asked for it.
    pub(crate) introduction_task: Option<Task>,
    hello_accepted_at: Option<Instant>,
    backoff: Backoff,
    dial_at: Instant,
    is_dialing: bool,
}

impl Link {
    /// Creates a link with one writer per lane. The peer is due to be dialed immediately.
    pub(crate) fn new(
        state: Arc<PeerState>,
        peer: Peer,
        shared: &Arc<Shared>,
        driver: &mpsc::Sender<Signal>,
    ) -> Link {
        let (connections, live) = watch::channel(Vec::new());
        let writers = Lane::ALL.map(|lane| {
            let writer = LaneWriter {
                shared: Arc::clone(shared),
                peer: Arc::clone(&state),
                lane,
                driver: driver.clone(),
                connections: live.clone(),
            };
            Task(tokio::spawn(writer.run()))
        });
        Link {
            state,
            peer,
            connections,
            keep_alives: BTreeMap::new(),
            stream_requests: Default::default(),
            readers: Default::default(),
            has_inbound_stream: Default::default(),
            writers: writers.into(),
            introduction_task: None,
            hello_accepted_at: None,
            backoff: Backoff::default(),
            dial_at: Instant::now(),
            is_dialing: false,
        }
    }

    /// Returns the newest connection, on which new streams are opened.
    pub(crate) fn newest_connection(&self) -> Option<ConnectionId> {
        self.connections.borrow().last().copied()
    }

    /// Records a new connection and starts its keep-alive listener. `dialed` is true if this node
    /// dialed.
    pub(crate) fn add_connection(
        &mut self,
        connection: ConnectionId,
        dialed: bool,
        driver: &mpsc::Sender<Signal>,
    ) {
        self.is_dialing &= !dialed;
        self.connections.send_modify(|live| live.push(connection));
        let (inbound, stream) = oneshot::channel();
        let peer = self.state.id;
        let driver = driver.clone();
        let state = Arc::clone(&self.state);
        let listener = tokio::spawn(async move {
            keep_alive::listen(stream, &state.meter).await;
            // If the driver has stopped, all connections are already closed.
            let _ = driver.send(Signal::Silent { peer, connection }).await;
        });
        let keep_alive =
            KeepAliveTasks { inbound: Some(inbound), _listener: Task(listener), _sender: None };
        self.keep_alives.insert(connection, keep_alive);
    }

    /// Starts to send keep-alives on `stream`.
    pub(crate) fn send_keep_alives(&mut self, connection: ConnectionId, stream: Stream) {
        if let Some(keep_alive) = self.keep_alives.get_mut(&connection) {
            keep_alive._sender = Some(Task(tokio::spawn(keep_alive::send(stream))));
        }
    }

    /// Starts to read the peer's keep-alives from `stream`. Only the first such stream of a
    /// connection is used.
    pub(crate) fn receive_keep_alives(&mut self, connection: ConnectionId, stream: Stream) {
        let keep_alive = self.keep_alives.get_mut(&connection);
        if let Some(inbound) = keep_alive.and_then(|keep_alive| keep_alive.inbound.take()) {
            // If the listener has ended, it has already reported the connection as silent.
            let _ = inbound.send(stream);
        }
    }

    /// Removes a lost or abandoned connection, and returns whether it was the last one.
    pub(crate) fn remove_connection(&mut self, connection: ConnectionId) -> bool {
        let was_live = self.connections.send_if_modified(|live| {
            match live.iter().position(|&id| id == connection) {
                Some(position) => {
                    live.remove(position);
                    true
                }
                None => false,
            }
        });
        self.keep_alives.remove(&connection);
        for request in &mut self.stream_requests {
            request.take_if(|request| request.connection == connection);
        }
        let was_last = was_live && self.newest_connection().is_none();
        if was_last {
            self.has_inbound_stream = Default::default();
            // Reset the backoff only if the peer stayed connected for longer than the maximum
            // delay. Otherwise, a peer whose connections break immediately would be dialed ten
            // times a second.
            if self
                .hello_accepted_at
                .take()
                .is_some_and(|since| since.elapsed() > backoff::MAX_DELAY)
            {
                self.backoff.reset();
            }
            self.dial_at = Instant::now() + self.backoff.next();
        }
        was_last
    }

    /// Records that a hello was accepted on `connection`, and returns whether that connection is
    /// still live.
    pub(crate) fn on_hello_accepted(&mut self, connection: ConnectionId) -> bool {
        let is_live = self.connections.borrow().contains(&connection);
        if is_live && self.hello_accepted_at.is_none() {
            self.hello_accepted_at = Some(Instant::now());
        }
        is_live
    }

    /// Postpones dialing after the peer's hello was refused.
    pub(crate) fn on_hello_refused(&mut self) {
        self.dial_at = Instant::now() + REDIAL_DELAY_AFTER_REFUSAL;
    }

    /// Records that a writer waits for a stream that was requested on `connection`.
    pub(crate) fn add_stream_request(
        &mut self,
        lane: Lane,
        connection: ConnectionId,
        reply: oneshot::Sender<OpenedStream>,
    ) {
        self.stream_requests[lane.index()] = Some(StreamRequest { connection, reply });
    }

    /// Passes the requested stream to the waiting writer. `stream` is `None` if it could not be
    /// opened.
    pub(crate) fn on_stream_opened(
        &mut self,
        lane: Lane,
        connection: ConnectionId,
        stream: Option<Stream>,
    ) {
        let request =
            self.stream_requests[lane.index()].take_if(|request| request.connection == connection);
        if let (Some(request), Some(stream)) = (request, stream) {
            // Ignore a send error, which means that the writer's task was aborted.
            let _ = request.reply.send(OpenedStream { stream, connection });
        }
    }

    /// Starts a reader for a stream that the peer opened. Aborts the lane's previous reader, so
    /// that frames stay in order.
    pub(crate) fn start_reader(&mut self, reader: LaneReader, stream: Stream) {
        // The peer's earlier stream has broken, and may have lost replies. This node's own stream
        // does not show that if it belongs to another connection.
        if std::mem::replace(&mut self.has_inbound_stream[reader.lane.index()], true) {
            self.state.lane(reader.lane).pending_requests.fail_all();
        }
        let slot = &mut self.readers[reader.lane.index()];
        *slot = Some(Task(tokio::spawn(reader.run(stream))));
    }

    /// Returns the time of the next dial attempt, or `None` if the peer is connected, is being
    /// dialed, or has no address.
    pub(crate) fn dial_at(&self) -> Option<Instant> {
        let needs_dialing = !self.is_dialing
            && self.newest_connection().is_none()
            && !self.peer.addresses.is_empty();
        needs_dialing.then_some(self.dial_at)
    }

    /// Records that a dial attempt has started.
    pub(crate) fn dial_started(&mut self) {
        self.is_dialing = true;
    }

    /// Records a failed dial attempt, and schedules the next one.
    pub(crate) fn dial_failed(&mut self) {
        self.is_dialing = false;
        self.dial_at = Instant::now() + self.backoff.next();
    }
}
