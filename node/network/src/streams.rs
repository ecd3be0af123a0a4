//! The libp2p behaviour that opens and accepts the streams of the lanes. The *driver* is the task
//! that owns all connections.
//!
//! The crate `libp2p-stream` is not used, for three reasons. First, the driver must know the
//! connection of each stream, so that it can close a silent connection. Second, `libp2p-stream`
//! drops incoming streams that are not polled in time. Third, it never frees its entry for a
//! connection.

use std::{
    collections::VecDeque,
    convert::Infallible,
    future::{Ready, ready},
    task::{Context, Poll},
};

use libp2p::{
    Multiaddr, PeerId, Stream,
    core::{
        Endpoint,
        transport::PortUse,
        upgrade::{InboundUpgrade, OutboundUpgrade, UpgradeInfo},
    },
    swarm::{
        ConnectionDenied, ConnectionHandler, ConnectionHandlerEvent, ConnectionId, FromSwarm,
        NetworkBehaviour, NotifyHandler, SubstreamProtocol, THandler, THandlerInEvent,
        THandlerOutEvent, ToSwarm,
        handler::{
            ConnectionEvent, DialUpgradeError, FullyNegotiatedInbound, FullyNegotiatedOutbound,
        },
    },
};

use crate::lane::Lane;

/// Maximum number of negotiated streams that one connection queues for the driver: two for each
/// purpose. The purposes are the lanes, the keep-alive and the introduction.
const MAX_WAITING_STREAMS: usize = 2 * (Lane::COUNT + 2);

/// The purpose of a stream.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Purpose {
    /// Carries a lane. The first frame is a hello.
    Lane(Lane),
    /// Carries keep-alives; see [`crate::keep_alive`].
    KeepAlive,
    /// Requests the introduction of an unknown peer; see [`crate::guests`]. On this stream alone,
    /// the opening side reads instead of writing.
    Introduction,
}

impl Purpose {
    /// The name negotiated when the stream is opened (multistream-select).
    fn protocol(self) -> &'static str {
        match self {
            Purpose::Lane(Lane::Raft) => "/precinto/raft/1",
            Purpose::Lane(Lane::Gossip) => "/precinto/gossip/1",
            Purpose::Lane(Lane::Request) => "/precinto/request/1",
            Purpose::Lane(Lane::Snapshot) => "/precinto/snapshot/1",
            Purpose::KeepAlive => "/precinto/pulse/1",
            Purpose::Introduction => "/precinto/introduction/1",
        }
    }
}

/// The result of a stream negotiation.
#[derive(Debug)]
pub(crate) enum NegotiationResult {
    /// The peer opened the stream.
    Inbound(Purpose, Stream),
    /// This node opened the stream.
    Outbound(Purpose, Stream),
    /// This node tried to open a stream, but the negotiation failed.
    Failed(Purpose),
}

/// A [`NegotiationResult`], with its peer and connection.
pub(crate) struct StreamEvent {
    pub(crate) peer: PeerId,
    pub(crate) connection: ConnectionId,
    pub(crate) negotiated: NegotiationResult,
}

impl From<Infallible> for StreamEvent {
    fn from(never: Infallible) -> StreamEvent {
        match never {}
    }
}

/// Passes the driver's stream requests to the connections, and their negotiated streams back to the
/// driver.
#[derive(Default)]
pub(crate) struct Behaviour {
    actions: VecDeque<ToSwarm<StreamEvent, Purpose>>,
}

impl Behaviour {
    /// Requests a stream. A [`StreamEvent`] follows unless the connection ends. The caller polls
    /// the swarm afterwards, so no waker is stored.
    pub(crate) fn open(&mut self, peer: PeerId, connection: ConnectionId, purpose: Purpose) {
        self.actions.push_back(ToSwarm::NotifyHandler {
            peer_id: peer,
            handler: NotifyHandler::One(connection),
            event: purpose,
        });
    }
}

impl NetworkBehaviour for Behaviour {
    type ConnectionHandler = Handler;
    type ToSwarm = StreamEvent;

    fn handle_established_inbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        _: &Multiaddr,
        _: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        Ok(Handler::default())
    }

    fn handle_established_outbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        _: &Multiaddr,
        _: Endpoint,
        _: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        Ok(Handler::default())
    }

    fn on_swarm_event(&mut self, _: FromSwarm) {}

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        negotiated: THandlerOutEvent<Self>,
    ) {
        let event = StreamEvent { peer, connection, negotiated };
        self.actions.push_back(ToSwarm::GenerateEvent(event));
    }

    fn poll(&mut self, _: &mut Context<'_>) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        self.actions.pop_front().map_or(Poll::Pending, Poll::Ready)
    }
}

/// The per-connection part of the behaviour. It opens the keep-alive stream automatically.
pub(crate) struct Handler {
    requested: VecDeque<Purpose>,
    negotiated: VecDeque<NegotiationResult>,
}

impl Default for Handler {
    fn default() -> Handler {
        Handler { requested: VecDeque::from([Purpose::KeepAlive]), negotiated: VecDeque::new() }
    }
}

impl ConnectionHandler for Handler {
    type FromBehaviour = Purpose;
    type ToBehaviour = NegotiationResult;
    type InboundProtocol = Upgrade;
    type OutboundProtocol = Upgrade;
    type InboundOpenInfo = ();
    type OutboundOpenInfo = Purpose;

    fn listen_protocol(&self) -> SubstreamProtocol<Upgrade> {
        let lanes = Lane::ALL.into_iter().map(Purpose::Lane);
        SubstreamProtocol::new(
            Upgrade(lanes.chain([Purpose::KeepAlive, Purpose::Introduction]).collect()),
            (),
        )
    }

    fn connection_keep_alive(&self) -> bool {
        // The driver decides how long a connection lives.
        true
    }

    // No waker is needed: stream requests and negotiated streams reach the handler during the
    // connection's own poll, which then polls the handler again.
    fn poll(
        &mut self,
        _: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<Upgrade, Purpose, NegotiationResult>> {
        if let Some(negotiated) = self.negotiated.pop_front() {
            return Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(negotiated));
        }
        if let Some(purpose) = self.requested.pop_front() {
            let protocol = SubstreamProtocol::new(Upgrade(vec![purpose]), purpose);
            return Poll::Ready(ConnectionHandlerEvent::OutboundSubstreamRequest { protocol });
        }
        Poll::Pending
    }

    fn on_behaviour_event(&mut self, purpose: Purpose) {
        self.requested.push_back(purpose);
    }

    fn on_connection_event(&mut self, event: ConnectionEvent<'_, Upgrade, Upgrade, (), Purpose>) {
        match event {
            ConnectionEvent::FullyNegotiatedInbound(FullyNegotiatedInbound {
                protocol: (purpose, stream),
                ..
            }) if self.negotiated.len() < MAX_WAITING_STREAMS => {
                self.negotiated.push_back(NegotiationResult::Inbound(purpose, stream));
            }
            // Drop streams beyond the limit. An honest peer opens the stream again.
            ConnectionEvent::FullyNegotiatedInbound(_) => {}
            ConnectionEvent::FullyNegotiatedOutbound(FullyNegotiatedOutbound {
                protocol: (purpose, stream),
                ..
            }) => self.negotiated.push_back(NegotiationResult::Outbound(purpose, stream)),
            ConnectionEvent::DialUpgradeError(DialUpgradeError { info: purpose, .. }) => {
                self.negotiated.push_back(NegotiationResult::Failed(purpose));
            }
            _ => {}
        }
    }
}

/// Negotiates one of several purposes by its protocol name, and leaves the stream unchanged.
#[derive(Debug)]
pub(crate) struct Upgrade(Vec<Purpose>);

/// A purpose as a multistream-select protocol name.
#[derive(Clone, Debug)]
pub(crate) struct Protocol(Purpose);

impl AsRef<str> for Protocol {
    fn as_ref(&self) -> &str {
        self.0.protocol()
    }
}

impl UpgradeInfo for Upgrade {
    type Info = Protocol;
    type InfoIter = Vec<Protocol>;

    fn protocol_info(&self) -> Vec<Protocol> {
        self.0.iter().copied().map(Protocol).collect()
    }
}

impl InboundUpgrade<Stream> for Upgrade {
    type Output = (Purpose, Stream);
    type Error = Infallible;
    type Future = Ready<Result<(Purpose, Stream), Infallible>>;

    fn upgrade_inbound(self, stream: Stream, protocol: Protocol) -> Self::Future {
        ready(Ok((protocol.0, stream)))
    }
}

impl OutboundUpgrade<Stream> for Upgrade {
    type Output = (Purpose, Stream);
    type Error = Infallible;
    type Future = Ready<Result<(Purpose, Stream), Infallible>>;

    fn upgrade_outbound(self, stream: Stream, protocol: Protocol) -> Self::Future {
        ready(Ok((protocol.0, stream)))
    }
}
