//! The receiving half of one lane from one peer: checks the hello and delivers frames.
//!
//! A *lane* is one class of traffic, with its own stream. The *hello* is the stream's first
//! message, with which the peer identifies itself.

use std::sync::Arc;

use bytes::Bytes;
use futures::AsyncRead;
use libp2p::swarm::ConnectionId;
use precinto_protocol::cbor;
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use crate::{
    driver::Signal,
    hello::MAX_HELLO_BYTES,
    inbox::Frame,
    lane::{FRAME_OVERHEAD_BYTES, Lane},
    peer::{PeerState, Shared},
    requests,
    wire::{Envelope, FrameReader, ReadError},
};

/// Reads one lane from one peer.
pub(crate) struct LaneReader {
    pub(crate) shared: Arc<Shared>,
    pub(crate) peer: Arc<PeerState>,
    pub(crate) lane: Lane,
    pub(crate) connection: ConnectionId,
    pub(crate) driver: mpsc::Sender<Signal>,
}

enum StreamEnd {
    Closed,
    Oversized(u32),
    Malformed,
    Refused,
}

impl From<ReadError> for StreamEnd {
    fn from(error: ReadError) -> StreamEnd {
        match error {
            ReadError::Closed => StreamEnd::Closed,
            ReadError::Oversized(length) => StreamEnd::Oversized(length),
        }
    }
}

impl LaneReader {
    /// Runs until the stream ends or the peer violates the protocol. Dropping the stream resets it.
    pub(crate) async fn run(self, stream: impl AsyncRead + Unpin) {
        let mut frames = FrameReader::new(stream);
        let end = match self.read_hello(&mut frames).await {
            Ok(()) => self.read_until_end(&mut frames).await,
            Err(end) => end,
        };
        self.report_end(end).await;
    }

    async fn read_hello(
        &self,
        frames: &mut FrameReader<impl AsyncRead + Unpin>,
    ) -> Result<(), StreamEnd> {
        let hello = match frames.read_length(MAX_HELLO_BYTES).await {
            Ok(length) => cbor::decode(&frames.read_body(length).await?).ok(),
            Err(ReadError::Oversized(_)) => None,
            Err(other) => return Err(other.into()),
        };
        if hello.is_none() {
            self.peer.lane(self.lane).stats.malformed.add(1);
        }
        self.peer.validate_hello(&self.shared.hello, hello).map_err(|_| StreamEnd::Refused)?;
        self.notify_driver(Signal::Accepted { peer: self.peer.id, connection: self.connection })
            .await;
        Ok(())
    }

    async fn read_until_end(&self, frames: &mut FrameReader<impl AsyncRead + Unpin>) -> StreamEnd {
        loop {
            if let Err(end) = self.read_next_frame(frames).await {
                return end;
            }
        }
    }

    async fn read_next_frame(
        &self,
        frames: &mut FrameReader<impl AsyncRead + Unpin>,
    ) -> Result<(), StreamEnd> {
        match self.lane {
            Lane::Raft => self.deliver(frames, &self.shared.inbox.raft).await,
            Lane::Gossip => self.deliver(frames, &self.shared.inbox.gossip).await,
            Lane::Request | Lane::Snapshot => {
                let length =
                    frames.read_length(self.lane.limits().body_bytes + Envelope::BYTES).await?;
                let frame = self.read_body(frames, length).await?;
                requests::receive(&self.shared.inbox, &self.peer, self.lane, frame)
                    .ok_or(StreamEnd::Malformed)
            }
        }
    }

    /// Delivers one frame. Reserves budget before it reads the body, so unconsumed frames apply
    /// backpressure only to this peer on this lane.
    async fn deliver(
        &self,
        frames: &mut FrameReader<impl AsyncRead + Unpin>,
        queue: &mpsc::Sender<Frame>,
    ) -> Result<(), StreamEnd> {
        let length = frames.read_length(self.lane.limits().body_bytes).await?;
        let _budget = self.reserve_budget(length).await;
        let bytes = self.read_body(frames, length).await?;
        let frame = Frame { from: self.peer.node, bytes, _budget };
        queue.send(frame).await.map_err(|_| StreamEnd::Closed)
    }

    /// Waits until a frame of `length` bytes fits the lane's budget: the limit on bytes that were
    /// received from this peer, but not yet consumed.
    async fn reserve_budget(&self, length: usize) -> OwnedSemaphorePermit {
        let cost = u32::try_from(length + FRAME_OVERHEAD_BYTES)
            .expect("a frame within its lane's limit is far below 4 GiB");
        let budget = Arc::clone(&self.peer.lane(self.lane).inbound_budget);
        budget.acquire_many_owned(cost).await.expect("the budget's semaphore is never closed")
    }

    async fn read_body(
        &self,
        frames: &mut FrameReader<impl AsyncRead + Unpin>,
        length: usize,
    ) -> Result<Bytes, StreamEnd> {
        let body = frames.read_body(length).await?;
        let stats = &self.peer.lane(self.lane).stats;
        stats.frames_in.add(1);
        stats.bytes_in.add(length);
        Ok(body)
    }

    async fn report_end(self, end: StreamEnd) {
        let peer = self.peer.id;
        let connection = self.connection;
        let node = self.peer.node;
        let lane = self.lane.name();
        let stats = &self.peer.lane(self.lane).stats;
        match end {
            StreamEnd::Closed => {}
            StreamEnd::Refused => self.notify_driver(Signal::Refused { peer, connection }).await,
            StreamEnd::Oversized(length) => {
                if stats.oversized.increment_and_check_first() {
                    tracing::warn!(
                        node,
                        lane,
                        length,
                        "frame exceeds the size limit; closed the stream"
                    );
                }
            }
            StreamEnd::Malformed => {
                if stats.malformed.increment_and_check_first() {
                    tracing::warn!(node, lane, "malformed frame; closed the stream");
                }
            }
        }
    }

    async fn notify_driver(&self, signal: Signal) {
        // If the driver has stopped, all connections are closed and the signal is not needed.
        let _ = self.driver.send(signal).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{hello::Hello, inbox::inbox, queue::Outgoing, wire::write_frame};
    use futures::{FutureExt, io::Cursor};
    use libp2p::PeerId;
    use precinto_protocol::hash::Hash;

    const FRAME_BYTES: usize = 1024 * 1024;

    fn hello(node: u64) -> Hello {
        Hello {
            genesis: Hash::ZERO,
            protocol_version: 1,
            engine_fingerprint: Hash::ZERO,
            node,
            storage_id: [0; 16],
        }
    }

    async fn encode_frames(bodies: impl IntoIterator<Item = Bytes>) -> Cursor<Vec<u8>> {
        let mut bytes = Vec::new();
        for body in bodies {
            let frame = Outgoing { envelope: None, body };
            write_frame(&mut bytes, &frame).await.expect("writing to a Vec cannot fail");
        }
        Cursor::new(bytes)
    }

    #[tokio::test]
    async fn the_reader_waits_until_earlier_frames_are_consumed() {
        let capacity = Lane::Raft.limits().inbound_bytes / (FRAME_BYTES + FRAME_OVERHEAD_BYTES);
        let (senders, mut inbox) = inbox();
        let (driver, mut signals) = mpsc::channel(1);
        let reader = LaneReader {
            shared: Arc::new(Shared::new(hello(1), senders)),
            peer: Arc::new(PeerState::new(2, PeerId::random(), None)),
            lane: Lane::Raft,
            connection: ConnectionId::new_unchecked(1),
            driver,
        };
        let frames = vec![Bytes::from(vec![0; FRAME_BYTES]); capacity + 2];
        let hello = Bytes::from(cbor::encode(&hello(2)));
        let mut reader_future =
            Box::pin(reader.run(encode_frames([hello].into_iter().chain(frames)).await));
        assert!((&mut reader_future).now_or_never().is_none(), "the reader waits for budget");
        assert!(matches!(signals.try_recv(), Ok(Signal::Accepted { .. })));
        assert_eq!(inbox.raft.len(), capacity);
        drop(inbox.raft.recv().await);
        assert!((&mut reader_future).now_or_never().is_none(), "the reader waits for budget again");
        assert_eq!(inbox.raft.len(), capacity);
        drop(inbox.raft.recv().await);
        assert!(reader_future.now_or_never().is_some(), "the reader has delivered every frame");
        assert_eq!(inbox.raft.len(), capacity);
    }
}
