//! The sending half of one lane to one peer: keeps a stream open and drains the queue into it.

use std::{io, sync::Arc};

use futures::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, io::BufWriter};
use libp2p::{Stream, swarm::ConnectionId};
use precinto_protocol::cbor;
use tokio::{
    sync::{mpsc, oneshot, watch},
    time::{Instant, sleep},
};

use crate::{
    backoff::{self, Backoff},
    driver::{OpenedStream, Signal},
    inbox::PeerEvent,
    lane::Lane,
    peer::{PeerState, Shared},
    queue::Outgoing,
    wire,
};

/// Size of a writer's buffer, so that small queued frames are sent together.
const WRITE_BUFFER_BYTES: usize = 16 * 1024;

/// Writes one lane to one peer.
pub(crate) struct LaneWriter {
    pub(crate) shared: Arc<Shared>,
    pub(crate) peer: Arc<PeerState>,
    pub(crate) lane: Lane,
    pub(crate) driver: mpsc::Sender<Signal>,
    /// The peer's connections, newest last.
    pub(crate) connections: watch::Receiver<Vec<ConnectionId>>,
}

enum StreamEnd {
    /// The queue accepts no more frames, and the peer has read all that were queued.
    Finished,
    Broken,
}

impl LaneWriter {
    /// Runs until the queue is finished (closed and drained), or the driver has stopped.
    pub(crate) async fn run(mut self) {
        let mut backoff = Backoff::default();
        while self.connections.wait_for(|live| !live.is_empty()).await.is_ok() {
            if let Some(opened) = self.open_stream().await {
                let opened_at = Instant::now();
                if let StreamEnd::Finished = self.write_to_stream(opened).await {
                    return;
                }
                self.on_broken_stream();
                if opened_at.elapsed() > backoff::MAX_DELAY {
                    backoff.reset();
                }
            }
            tokio::select! {
                () = sleep(backoff.next()) => {}
                // Once the peer has disconnected, skip the delay and wait for a new connection.
                () = wait_until_disconnected(&mut self.connections) => backoff.reset(),
            }
        }
    }

    async fn open_stream(&self) -> Option<OpenedStream> {
        let (reply, opened) = oneshot::channel();
        let signal = Signal::Open { peer: self.peer.id, lane: self.lane, reply };
        self.driver.send(signal).await.ok()?;
        opened.await.ok()
    }

    async fn write_to_stream(
        &self,
        OpenedStream { stream, connection }: OpenedStream,
    ) -> StreamEnd {
        let mut connections = self.connections.clone();
        let (mut read_half, write_half) = Stream::split(stream);
        let mut write_half = BufWriter::with_capacity(WRITE_BUFFER_BYTES, write_half);
        tokio::select! {
            written = self.write_frames(&mut write_half) => if written.is_err() {
                return StreamEnd::Broken;
            },
            () = self.wait_until_peer_closes(&mut read_half) => return StreamEnd::Broken,
            () = wait_until_connection_lost(&mut connections, connection) => return StreamEnd::Broken,
        }
        // The peer closes its half after it has read all frames. The driver bounds the wait.
        self.wait_until_peer_closes(&mut read_half).await;
        StreamEnd::Finished
    }

    /// Writes the hello, then frames until the queue is finished.
    async fn write_frames(&self, write_half: &mut (impl AsyncWrite + Unpin)) -> io::Result<()> {
        let hello = cbor::encode(&self.shared.hello);
        wire::write_frame(write_half, &Outgoing { envelope: None, body: hello.into() }).await?;
        write_half.flush().await?;
        let queue = &self.peer.lane(self.lane).queue;
        loop {
            let Some(mut frame) = queue.pop().await else {
                return write_half.close().await;
            };
            loop {
                wire::write_frame(write_half, &frame).await?;
                self.count_sent_frame(&frame);
                match queue.try_pop() {
                    Some(next_frame) => frame = next_frame,
                    None => break,
                }
            }
            write_half.flush().await?;
        }
    }

    fn count_sent_frame(&self, frame: &Outgoing) {
        let stats = &self.peer.lane(self.lane).stats;
        stats.frames_out.add(1);
        stats.bytes_out.add(frame.body.len());
    }

    /// Returns when the peer closes or resets the stream. It also returns if the peer writes to the
    /// stream, which violates the protocol.
    async fn wait_until_peer_closes(&self, read_half: &mut (impl AsyncRead + Unpin)) {
        if let Ok(1) = read_half.read(&mut [0]).await
            && self.peer.lane(self.lane).stats.malformed.increment_and_check_first()
        {
            let lane = self.lane.name();
            tracing::warn!(node = self.peer.node, lane, "the peer wrote to a read-only stream");
        }
    }

    /// Drops the frames that were queued for the broken stream, because they are stale. Notifies
    /// pending requests and Raft, which decide whether to send again.
    fn on_broken_stream(&self) {
        let lane = self.peer.lane(self.lane);
        lane.stats.lost.add(lane.queue.clear());
        lane.pending_requests.fail_all();
        if self.lane == Lane::Raft {
            self.shared.emit_event(PeerEvent::Unreachable(self.peer.node));
        }
    }
}

/// Returns when the peer has no connection, or the driver is gone.
async fn wait_until_disconnected(connections: &mut watch::Receiver<Vec<ConnectionId>>) {
    // An error means that the driver has stopped, which closes every connection.
    let _ = connections.wait_for(Vec::is_empty).await;
}

/// Returns when the connection is lost, or the driver is gone.
async fn wait_until_connection_lost(
    connections: &mut watch::Receiver<Vec<ConnectionId>>,
    connection: ConnectionId,
) {
    // An error means that the driver has stopped, which closes every connection.
    let _ = connections.wait_for(|live| !live.contains(&connection)).await;
}
