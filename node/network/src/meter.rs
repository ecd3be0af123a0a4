//! Counts the bytes of each TCP connection as they arrive and leave, below the encryption layer.
//!
//! On a slow link, one frame takes seconds to arrive, and even one Noise message takes a large part
//! of an election timeout. The bytes of an incomplete message already show that the peer is alive
//! and that the link is busy.

use std::{
    io,
    pin::Pin,
    sync::{Arc, OnceLock},
    task::{Context, Poll, ready},
    time::{Duration, Instant},
};

use futures::{AsyncRead, AsyncWrite, FutureExt, future::BoxFuture};
use libp2p::{
    PeerId,
    core::upgrade::{InboundConnectionUpgrade, OutboundConnectionUpgrade, UpgradeInfo},
    noise,
};
use parking_lot::Mutex;

use crate::peer::{PeerState, Shared};

/// Traffic counts as bulk data once this many bytes pass within one [`WINDOW`]. Heartbeats,
/// keep-alives and gossip stay below it.
const BULK_BYTES: usize = 2_560;

/// Period over which bytes are summed.
const WINDOW: Duration = Duration::from_millis(100);

/// Longest expected time for which TCP delivers nothing while it recovers from a loss on a
/// congested link.
const MAX_STALL: Duration = Duration::from_secs(4);

/// Longest expected time for which written data waits in the socket buffer and in routers.
const MAX_DRAIN_TIME: Duration = Duration::from_secs(15);

/// The traffic with one peer in one direction.
#[derive(Default)]
pub(crate) struct Flow(Mutex<FlowState>);

#[derive(Default)]
struct FlowState {
    window_start: Option<Instant>,
    /// Bytes that have passed since `window_start`.
    bytes: usize,
    last_traffic: Option<Instant>,
    last_bulk: Option<Instant>,
}

impl Flow {
    fn add(&self, bytes: usize, now: Instant) {
        let mut state = self.0.lock();
        if state.window_start.is_none_or(|start| now - start >= WINDOW) {
            state.window_start = Some(now);
            state.bytes = 0;
        }
        state.bytes += bytes;
        state.last_traffic = Some(now);
        if state.bytes >= BULK_BYTES {
            state.last_bulk = Some(now);
        }
    }

    /// Whether bulk data passed within the last `period`.
    pub(crate) fn had_bulk_data_within(&self, period: Duration) -> bool {
        self.0.lock().last_bulk.is_some_and(|instant| instant.elapsed() <= period)
    }

    pub(crate) fn had_traffic_within(&self, period: Duration) -> bool {
        self.0.lock().last_traffic.is_some_and(|instant| instant.elapsed() <= period)
    }
}

/// The traffic with one peer, over all its connections.
#[derive(Default)]
pub(crate) struct Meter {
    pub(crate) received: Flow,
    pub(crate) sent: Flow,
}

impl Meter {
    /// Whether the peer is alive and a request or its reply may be waiting behind bulk data.
    pub(crate) fn is_busy(&self) -> bool {
        self.received.had_bulk_data_within(MAX_STALL)
            || (self.sent.had_bulk_data_within(MAX_DRAIN_TIME)
                && self.received.had_traffic_within(MAX_STALL))
    }
}

/// A socket that reports to its peer's [`Meter`], once the handshake has identified the peer.
pub(crate) struct MeteredSocket<T> {
    socket: T,
    shared: Arc<Shared>,
    id: Arc<OnceLock<PeerId>>,
    peer: Option<Arc<PeerState>>,
}

impl<T> MeteredSocket<T> {
    fn meter(&mut self) -> Option<&Meter> {
        if self.peer.is_none() {
            let id = *self.id.get()?;
            self.peer = self.shared.peers().into_iter().find(|peer| peer.id == id);
        }
        self.peer.as_ref().map(|peer| &peer.meter)
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for MeteredSocket<T> {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let bytes = ready!(Pin::new(&mut this.socket).poll_read(cx, buffer))?;
        if let Some(meter) = this.meter() {
            meter.received.add(bytes, Instant::now());
        }
        Poll::Ready(Ok(bytes))
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for MeteredSocket<T> {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let bytes = ready!(Pin::new(&mut this.socket).poll_write(cx, buffer))?;
        if let Some(meter) = this.meter() {
            meter.sent.add(bytes, Instant::now());
        }
        Poll::Ready(Ok(bytes))
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().socket).poll_flush(cx)
    }

    fn poll_close(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().socket).poll_close(cx)
    }
}

/// The Noise handshake over a [`MeteredSocket`]. On the wire it is plain Noise.
#[derive(Clone)]
pub(crate) struct MeteredNoise {
    pub(crate) noise: noise::Config,
    pub(crate) shared: Arc<Shared>,
}

type SecuredStream<T> = (PeerId, noise::Output<MeteredSocket<T>>);
type Handshake<T> = BoxFuture<'static, Result<SecuredStream<T>, noise::Error>>;

impl MeteredNoise {
    fn secure<T: Send + 'static>(
        self,
        socket: T,
        start_handshake: impl FnOnce(noise::Config, MeteredSocket<T>) -> Handshake<T>,
    ) -> Handshake<T> {
        let id = Arc::new(OnceLock::new());
        let socket = MeteredSocket { socket, shared: self.shared, id: Arc::clone(&id), peer: None };
        let handshake = start_handshake(self.noise, socket);
        async move {
            let (peer, stream) = handshake.await?;
            id.get_or_init(|| peer);
            Ok((peer, stream))
        }
        .boxed()
    }
}

impl UpgradeInfo for MeteredNoise {
    type Info = <noise::Config as UpgradeInfo>::Info;
    type InfoIter = <noise::Config as UpgradeInfo>::InfoIter;

    fn protocol_info(&self) -> Self::InfoIter {
        self.noise.protocol_info()
    }
}

impl<T: AsyncRead + AsyncWrite + Unpin + Send + 'static> InboundConnectionUpgrade<T>
    for MeteredNoise
{
    type Output = SecuredStream<T>;
    type Error = noise::Error;
    type Future = Handshake<T>;

    fn upgrade_inbound(self, socket: T, info: Self::Info) -> Self::Future {
        self.secure(socket, |noise, socket| noise.upgrade_inbound(socket, info))
    }
}

impl<T: AsyncRead + AsyncWrite + Unpin + Send + 'static> OutboundConnectionUpgrade<T>
    for MeteredNoise
{
    type Output = SecuredStream<T>;
    type Error = noise::Error;
    type Future = Handshake<T>;

    fn upgrade_outbound(self, socket: T, info: Self::Info) -> Self::Future {
        self.secure(socket, |noise, socket| noise.upgrade_outbound(socket, info))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE_HOUR: Duration = Duration::from_secs(3_600);

    #[test]
    fn only_enough_bytes_within_one_window_count_as_bulk_data() {
        let flow = Flow::default();
        let start = Instant::now();
        for step in 0..100_u32 {
            flow.add(500, start + step * WINDOW / 2);
        }
        assert!(flow.had_traffic_within(ONE_HOUR) && !flow.had_bulk_data_within(ONE_HOUR));
        for _ in 0..2 {
            flow.add(1_400, start + 100 * WINDOW);
        }
        assert!(flow.had_bulk_data_within(ONE_HOUR));
    }
}
