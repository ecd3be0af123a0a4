//! Fetches the blocks from before a snapshot. The history thread runs [`precinto_core::backfill`],
//! and a task polls the peers to learn which blocks each of them stores.
//!
//! Consensus has priority. After each period of working or waiting for a reply, the thread sleeps
//! equally long. It therefore uses at most half of one core and half of one link. It sends one
//! request at a time, small enough that the reply delays a heartbeat only briefly.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::{self, RecvTimeoutError},
    },
    time::{Duration, Instant},
};

use futures::future::join_all;
use parking_lot::Mutex;
use precinto_core::{
    BlockRead, LedgerCell,
    backfill::{Backfill, PeerHistories, Step},
    read_block_range,
};
use precinto_network::{NetworkHandle, Request, RequestError, RequestLane};
use precinto_protocol::{block::ExecutedBlock, cbor, identity::NodeId};
use tokio::{
    runtime::Handle,
    time::{sleep, timeout},
};

use super::{allow_list::RegisteredNodes, modules::Modules, raft::RaftHandle};
use crate::node::{
    health::{disk::Disk, halt::Halt, metrics::Metrics},
    messages::{PeerRequest, SnapshotRequest},
    owner,
};

/// Pause between polls of the peers.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// If a peer refuses a poll, wait this long before the next one, unless the peer reconnects. Older
/// releases do not support the poll, and log a warning each time.
const PAUSE_AFTER_REFUSED_POLL: Duration = Duration::from_secs(300);
/// Time for a peer's reply. The network extends it while blocks arrive.
const REPLY_TIMEOUT: Duration = Duration::from_secs(5);

/// Pause while there is nothing to do. It doubles after each failure, up to [`MAX_PAUSE`].
const IDLE_PAUSE: Duration = Duration::from_millis(500);
const MAX_PAUSE: Duration = Duration::from_secs(60);
/// Time that the thread works before it sleeps.
const WORK_SLICE: Duration = Duration::from_millis(20);
/// Time without progress after which the backfill counts as stalled.
const STALLED_AFTER: Duration = Duration::from_secs(15);
/// The backfill pauses to free the CPU when at least this many committed entries await execution.
const MAX_LAG: u64 = 64;

/// Bounds on the requested size of a reply, in bytes of blocks. A reply has at least one block.
const MIN_REPLY_BYTES: u32 = 8 * 1024;
const MAX_REPLY_BYTES: u32 = 1024 * 1024;
/// Time for which a reply should occupy the link.
const TARGET_TRANSFER_TIME: Duration = Duration::from_millis(100);

/// The latest report of a peer.
#[derive(Clone, Copy)]
struct Report {
    history_from: Option<u64>,
    /// The shortest round trip so far.
    round_trip: Duration,
}

/// Tracks which part of a channel's history each node holds.
pub(in crate::node) struct History {
    node: NodeId,
    ledger: LedgerCell,
    registered: RegisteredNodes,
    network: NetworkHandle,
    reports: Mutex<BTreeMap<NodeId, Report>>,
    is_stalled: AtomicBool,
}

impl History {
    pub(in crate::node) fn new(
        node: NodeId,
        ledger: LedgerCell,
        registered: RegisteredNodes,
        network: NetworkHandle,
    ) -> Arc<History> {
        let reports = Mutex::default();
        let is_stalled = AtomicBool::default();
        Arc::new(History { node, ledger, registered, network, reports, is_stalled })
    }

    /// Returns the height from which this node has the history. Returns `None` until the node's own
    /// registration is in its ledger, because a new node's empty ledger would otherwise look
    /// complete.
    pub(in crate::node) fn own_history_from(&self) -> Option<u64> {
        let has_joined = self.registered.borrow().iter().any(|it| it.id == self.node);
        self.ledger.view().history_start_height().ok().filter(|_| has_joined)
    }

    /// Returns the height from which `node` has the history. For a peer, this is the value that it
    /// last reported.
    pub(in crate::node) fn history_from_of(&self, node: NodeId) -> Option<u64> {
        if node == self.node {
            self.own_history_from()
        } else {
            self.reports.lock().get(&node)?.history_from
        }
    }

    /// Returns whether the backfill of the missing history has stopped making progress.
    pub(in crate::node) fn is_stalled(&self) -> bool {
        self.is_stalled.load(Ordering::Relaxed)
    }

    fn peer_histories(&self) -> PeerHistories {
        let connected = self.network.peers().into_iter().filter(|peer| peer.connected);
        connected.filter_map(|peer| Some((peer.node, self.history_from_of(peer.node)?))).collect()
    }

    async fn poll(&self) {
        let mut refused = BTreeMap::<NodeId, Instant>::new();
        loop {
            let mut peers = self.network.peers();
            self.reports.lock().retain(|node, _| peers.iter().any(|it| it.node == *node));
            peers.retain(|it| it.connected);
            refused.retain(|node, refused_at| {
                refused_at.elapsed() < PAUSE_AFTER_REFUSED_POLL
                    && peers.iter().any(|it| it.node == *node)
            });
            peers.retain(|it| !refused.contains_key(&it.node));
            let results = join_all(
                peers.iter().map(|peer| timeout(REPLY_TIMEOUT, self.poll_peer(peer.node))),
            )
            .await;
            for (peer, result) in peers.iter().zip(results) {
                // If the peer refuses the poll, forget its last report. A peer that had sent a
                // report supports the poll and is only busy, so it is polled again in the next
                // round. A peer without a report is paused for `PAUSE_AFTER_REFUSED_POLL`.
                if matches!(result, Ok(Err(RequestError::Refused)))
                    && self.reports.lock().remove(&peer.node).is_none()
                {
                    refused.insert(peer.node, Instant::now());
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn poll_peer(&self, node: NodeId) -> Result<(), RequestError> {
        let request = cbor::encode(&PeerRequest::History);
        let sent_at = Instant::now();
        let reply =
            self.network.request(node, RequestLane::Request, request, REPLY_TIMEOUT).await?;
        let mut reports = self.reports.lock();
        let elapsed = sent_at.elapsed();
        let round_trip =
            reports.get(&node).map_or(elapsed, |report| report.round_trip.min(elapsed));
        reports
            .insert(node, Report { history_from: cbor::decode(&reply).ok().flatten(), round_trip });
        Ok(())
    }
}

/// Replies to [`SnapshotRequest::Blocks`]. A request that is dropped counts as refused.
pub(in crate::node) fn serve(ledger: &LedgerCell, request: Request, from: u64, max_bytes: u32) {
    match read_block_range(&ledger.view(), from, max_bytes.min(MAX_REPLY_BYTES) as usize) {
        Ok(BlockRead::Available(range)) => {
            request.responder.respond(cbor::encode(&range.blocks)).ok();
        }
        Ok(BlockRead::BeforeSnapshot { .. }) => {}
        Err(error) => tracing::error!(%error, from, "failed to read blocks for a peer"),
    }
}

/// The progress of the backfill.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Progress {
    missing_blocks: u64,
    /// The height that the replay of the fetched blocks has reached, or 0 if no replay is running.
    replayed_height: u64,
}

/// The parts of the history thread.
pub(in crate::node) struct Fetcher {
    pub history: Arc<History>,
    pub backfill: Backfill,
    pub modules: Modules,
    pub raft: RaftHandle,
    pub halt: Halt,
    pub disk: Arc<Disk>,
    pub metrics: Arc<Metrics>,
    pub runtime: Handle,
}

impl Fetcher {
    /// Starts the polls and the thread. Both end with the channel's runtime.
    pub(in crate::node) fn start(self) {
        // Nothing is ever sent. The polling task holds the sender, so the thread sees a
        // disconnection when the runtime drops that task.
        let (running, stopped) = mpsc::channel::<()>();
        let history = self.history.clone();
        owner::spawn_task("history polls", async move {
            let _running = running;
            history.poll().await;
        });
        owner::spawn("history", move || {
            self.run(&|pause| stopped.recv_timeout(pause) == Err(RecvTimeoutError::Timeout));
        });
    }

    /// The thread's main loop. `sleep_while_running` sleeps, and returns whether the channel is
    /// still running.
    fn run(mut self, sleep_while_running: &dyn Fn(Duration) -> bool) {
        let mut pause = Duration::ZERO;
        let mut backoff = IDLE_PAUSE;
        let mut request_sizes = BTreeMap::new();
        let mut progress = Progress::default();
        let mut last_progress = Instant::now();
        while sleep_while_running(pause) {
            let started = Instant::now();
            let step = self.run_slice(&mut request_sizes, sleep_while_running);
            // The ledger's base is the height of its snapshot. The blocks up to that height are
            // missing.
            let missing =
                self.history.ledger.view().base_height().unwrap_or(progress.missing_blocks);
            match (progress.missing_blocks, missing) {
                (0, 1..) => tracing::info!(blocks = missing, "fetching the earlier history"),
                (1.., 0) => tracing::info!("the history is complete"),
                _ => {}
            }
            if missing < progress.missing_blocks {
                backoff = IDLE_PAUSE;
            }
            let new_progress = Progress {
                missing_blocks: missing,
                replayed_height: self.backfill.replayed_height(),
            };
            if missing == 0 || new_progress != progress {
                progress = new_progress;
                last_progress = Instant::now();
            }
            self.metrics
                .ledger
                .set_backfill_progress(progress.missing_blocks, progress.replayed_height);
            let is_stalled = last_progress.elapsed() >= STALLED_AFTER;
            let was_stalled = self.history.is_stalled.swap(is_stalled, Ordering::Relaxed);
            if is_stalled && !was_stalled {
                let reason =
                    if let Ok(Step::Waiting(reason)) = step { reason } else { "the sources fail" };
                tracing::warn!(reason, missing, "the earlier history is not arriving");
            }
            pause = match step {
                Ok(Step::Complete | Step::Waiting(_)) => IDLE_PAUSE,
                Ok(_) => started.elapsed(),
                Err(_) if !sleep_while_running(Duration::ZERO) => return,
                Err(error) => {
                    self.metrics.raise_alarm("history");
                    tracing::error!(%error, "failed to fetch the earlier history");
                    backoff = (backoff * 2).min(MAX_PAUSE);
                    backoff
                }
            };
        }
    }

    /// Runs backfill steps for one [`WORK_SLICE`], and returns the last step. `request_sizes` holds
    /// the number of bytes to request from each peer.
    fn run_slice(
        &mut self,
        request_sizes: &mut BTreeMap<NodeId, u32>,
        sleep_while_running: &dyn Fn(Duration) -> bool,
    ) -> anyhow::Result<Step> {
        let started = Instant::now();
        let ledger = self.history.ledger.get();
        let raft = self.raft.status();
        if self.halt.reason().is_some() {
            return Ok(Step::Waiting("the node has halted"));
        }
        if raft.commit.saturating_sub(raft.applied) >= MAX_LAG || ledger.metrics().write_stalled {
            return Ok(Step::Waiting("the node is busy with new blocks"));
        }
        let peer_histories = self.history.peer_histories();
        // The backfill calls `has_space` while it copies a large state. Return `false` once the
        // channel stops, so that a shutdown aborts the copy.
        let has_space = || self.disk.has_spare_space() && sleep_while_running(Duration::ZERO);
        loop {
            let step = self.backfill.step(&ledger, &peer_histories, &has_space)?;
            match step {
                Step::Complete | Step::Waiting(_) => return Ok(step),
                Step::Progressed => {}
                Step::Fetch { peer, from } => {
                    let blocks = self.fetch(
                        peer,
                        from,
                        request_sizes.entry(peer).or_insert(MIN_REPLY_BYTES),
                    );
                    self.backfill.receive(blocks.unwrap_or_default());
                }
                Step::FetchModule(hash) => {
                    if let Some(Err(error)) = self.modules.install_blocking(hash, &self.runtime) {
                        self.backfill.receive(Vec::new());
                        anyhow::bail!("cannot obtain module {hash}: {error}");
                    }
                }
            }
            if started.elapsed() >= WORK_SLICE {
                return Ok(step);
            }
        }
    }

    /// Requests `size` bytes of blocks, and adapts `size` to the link.
    fn fetch(&self, peer: NodeId, from: u64, size: &mut u32) -> Option<Vec<ExecutedBlock>> {
        let request = cbor::encode(&SnapshotRequest::Blocks { from, max_bytes: *size });
        let network = self.history.network.clone();
        let (sender, replied) = mpsc::channel();
        let sent_at = Instant::now();
        self.runtime.spawn(async move {
            sender.send(network.request(peer, RequestLane::Snapshot, request, REPLY_TIMEOUT).await)
        });
        let reply = replied.recv().ok()?.ok();
        let round_trip = self.history.reports.lock().get(&peer)?.round_trip;
        let bytes = reply.as_ref().map_or(0, |it| it.len());
        *size = next_size(*size, bytes, sent_at.elapsed().saturating_sub(round_trip));
        cbor::decode(&reply?).ok()
    }
}

/// Returns the size of the next request. The last reply carried `bytes` in `elapsed`; at that
/// speed, the next should take [`TARGET_TRANSFER_TIME`]. The result is at most twice the current
/// `size`.
fn next_size(size: u32, bytes: usize, elapsed: Duration) -> u32 {
    let target_bytes =
        bytes as u128 * TARGET_TRANSFER_TIME.as_micros() / elapsed.as_micros().max(1);
    (target_bytes.min(u128::from(size) * 2) as u32).clamp(MIN_REPLY_BYTES, MAX_REPLY_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reply_size_converges_to_100_ms_of_link_bandwidth() {
        for (bytes_per_s, expected) in
            [(1_000, MIN_REPLY_BYTES), (250_000, 25_000), (1 << 30, MAX_REPLY_BYTES)]
        {
            for start in [MIN_REPLY_BYTES, MAX_REPLY_BYTES] {
                let next = |size: u32, _| {
                    next_size(size, size as usize, Duration::from_secs(size.into()) / bytes_per_s)
                };
                assert_eq!((0..8).fold(start, next), expected);
            }
        }
    }
}
