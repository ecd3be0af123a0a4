//! Requests the chunks of a snapshot from a peer.

use std::time::Duration;

use anyhow::bail;
use bytes::Bytes;
use precinto_network::{NetworkHandle, RequestLane};
use precinto_protocol::{cbor, identity::NodeId};
use tokio::time::{Instant, sleep};

use crate::node::messages::SnapshotRequest;

/// Timeout of one chunk request.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(10);

/// Pause before a chunk request is retried.
const CHUNK_PAUSE: Duration = Duration::from_millis(500);

/// Time for which one chunk is retried before the download fails. It allows for a restart of the
/// peer.
const CHUNK_RETRY_PERIOD: Duration = Duration::from_secs(20);

/// Downloads the chunks of one snapshot from one peer.
pub(super) struct ChunkFetcher<'a> {
    /// The connections to the peers.
    pub network: &'a NetworkHandle,
    /// The peer that has the snapshot.
    pub from: NodeId,
    /// The snapshot's Raft index.
    pub index: u64,
}

impl ChunkFetcher<'_> {
    /// Fetches one chunk, without verifying it.
    ///
    /// # Errors
    /// The peer no longer has the snapshot, or does not reply in time.
    pub(super) async fn fetch(&self, chunk: u32) -> anyhow::Result<Bytes> {
        let request = cbor::encode(&SnapshotRequest::Chunk { index: self.index, chunk });
        let deadline = Instant::now() + CHUNK_RETRY_PERIOD;
        loop {
            let lane = RequestLane::Snapshot;
            let body = request.clone();
            match self.network.request(self.from, lane, body, CHUNK_TIMEOUT).await {
                Ok(bytes) if bytes.is_empty() => bail!("the peer no longer has the snapshot"),
                Ok(bytes) => return Ok(bytes),
                Err(error) if Instant::now() >= deadline => {
                    bail!("chunk {chunk} did not arrive: {error}")
                }
                Err(error) => tracing::debug!(chunk, %error, "a chunk did not arrive"),
            }
            sleep(CHUNK_PAUSE).await;
        }
    }
}
