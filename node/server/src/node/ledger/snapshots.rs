//! Snapshots: a node creates them for lagging followers, and fetches one when it lags itself.

mod chunks;
mod serving;
mod staging;

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc,
    },
    time::Duration,
};

use anyhow::ensure;
use precinto_consensus::{Applied, Input, SnapshotMark, SnapshotOffer};
use precinto_core::{
    LedgerCell,
    open::{self, Tools},
};
use precinto_execution::Ledger as Executor;
use precinto_network::{NetworkHandle, Request};
use precinto_protocol::{cbor, genesis::Genesis, hash::Hash, identity::NodeId};
use precinto_storage::{
    ChannelDirectory, Ledger, RaftLog, StorageError,
    snapshot::{Manifest, SNAPSHOT_CHUNK_BYTES},
};
use tokio::{
    task::spawn_blocking,
    time::{interval, sleep},
};

use self::{
    chunks::ChunkFetcher,
    serving::{ChunkLookup, SnapshotServer},
    staging::{GRACE, RefusedPeers, Staged, Staging},
};
use super::{apply::Install, history, modules::Modules, raft::RaftHandle, verify::Work};
use crate::node::{
    health::{disk::Disk, halt::Halt, metrics::Metrics},
    messages::SnapshotRequest,
    owner,
};

/// Pause after a failed snapshot build. Without it, the node would retry on every request, and a
/// follower sends ten a second.
const BUILD_AGAIN_AFTER: Duration = Duration::from_secs(60);

/// Builds, serves, fetches and installs the snapshots of a channel.
pub(in crate::node) struct Snapshots {
    /// The channel's directory.
    pub directory: ChannelDirectory,
    /// The channel's Raft log.
    pub raft_log: RaftLog,
    /// The ledger in use.
    pub ledger: LedgerCell,
    /// The channel's genesis.
    pub genesis: Genesis,
    /// The contract runtime and other dependencies of execution.
    pub tools: Tools,
    /// Fetches the modules of the snapshot's contracts.
    pub modules: Modules,
    /// The connections to the peers.
    pub network: NetworkHandle,
    /// The replica.
    pub raft: RaftHandle,
    /// Checks the free disk space for snapshots.
    pub disk: Arc<Disk>,
    /// The halt state. A halted node fetches no snapshots.
    pub halt: Halt,
    /// The node's metrics.
    pub metrics: Arc<Metrics>,
    /// The queue to the apply thread, through the verify thread.
    pub work: mpsc::Sender<Work>,
    /// The mutable state.
    pub state: SnapshotState,
}

/// The mutable state of [`Snapshots`].
#[derive(Default)]
pub(in crate::node) struct SnapshotState {
    is_building: AtomicBool,
    serving: SnapshotServer,
    staging: Staging<Executor>,
    refused_peers: RefusedPeers,
}

impl Snapshots {
    /// Builds a snapshot of the current ledger and offers it to the replica, unless a build is
    /// already running.
    pub(in crate::node) fn build(self: &Arc<Self>) {
        if self.state.is_building.swap(true, Ordering::AcqRel) {
            return;
        }
        let this = self.clone();
        owner::spawn_task("snapshot build", async move {
            if !this.blocking(Self::build_now).await {
                // The build failed, so hand over leadership: another voter may have more free disk
                // space.
                this.raft.send_internal(Input::TransferLeadership);
                sleep(BUILD_AGAIN_AFTER).await;
            }
            this.state.is_building.store(false, Ordering::Release);
        });
    }

    /// Builds a snapshot on this thread, and returns whether that succeeded.
    fn build_now(self: &Arc<Self>) -> bool {
        let parent = self.directory.snapshots_path();
        let view = self.ledger.view();
        let has_space = |bytes| self.disk.has_space_for(bytes);
        match self.state.serving.build(&parent, &view, has_space) {
            Ok(source) => {
                tracing::info!(index = source.mark.index, "made a snapshot");
                self.raft.send_internal(Input::SnapshotReady(source));
                true
            }
            Err(error) => {
                self.metrics.raise_alarm("no-snapshot");
                tracing::error!(%error, "failed to create a snapshot");
                false
            }
        }
    }

    /// Serves peers' chunk and block requests until the node stops. Requests are served one at a
    /// time, because a chunk takes a mebibyte of memory and only milliseconds to read.
    pub(in crate::node) async fn serve(
        self: Arc<Self>,
        mut requests: tokio::sync::mpsc::Receiver<Request>,
    ) {
        self.blocking(Self::reopen).await;
        // This loop also removes the files of unneeded ledgers, which stay on disk for at least
        // `GRACE`.
        let mut sweep = interval(GRACE);
        loop {
            tokio::select! {
                request = requests.recv() => {
                    let Some(request) = request else { return };
                    self.blocking(|this| this.handle_request(request)).await;
                }
                _ = sweep.tick() => self.blocking(Self::remove_leftovers).await,
            }
        }
    }

    /// Offers the replica the snapshot that was built before the node started, if there is one.
    fn reopen(self: &Arc<Self>) {
        match self.state.serving.reopen(&self.directory.snapshots_path()) {
            Ok(Some(source)) => self.raft.send_internal(Input::SnapshotReady(source)),
            Ok(None) => {}
            Err(error) => tracing::warn!(%error, "failed to reopen an earlier snapshot"),
        }
    }

    fn remove_leftovers(self: &Arc<Self>) {
        if let Err(error) = self.state.staging.sweep(&self.directory, GRACE) {
            tracing::error!(%error, "failed to remove an obsolete ledger");
        }
    }

    fn handle_request(self: &Arc<Self>, request: Request) {
        let (index, chunk) = match cbor::decode(&request.body) {
            Ok(SnapshotRequest::Chunk { index, chunk }) => (index, chunk),
            Ok(SnapshotRequest::Blocks { from, max_bytes }) => {
                return history::serve(&self.ledger, request, from, max_bytes);
            }
            Err(_) => {
                return tracing::warn!(node = request.from, "dropped a malformed snapshot request");
            }
        };
        match self.state.serving.chunk(index, chunk as usize) {
            Ok(ChunkLookup::Chunk { bytes, last }) => {
                // If the peer has disconnected, it repeats the request.
                if request.responder.respond(bytes).is_ok() && last {
                    self.report_delivery(request.from, true);
                }
            }
            Ok(ChunkLookup::Gone) => {
                // An empty reply means that the snapshot is gone. The replica must offer the peer
                // another one.
                let _ = request.responder.respond(Vec::new());
                self.report_delivery(request.from, false);
            }
            Err(error) => {
                tracing::error!(%error, index, "failed to serve a snapshot");
                self.report_delivery(request.from, false);
                self.build();
            }
        }
    }

    fn report_delivery(&self, node: NodeId, complete: bool) {
        self.raft.send_internal(Input::SnapshotDelivered { node, complete });
    }

    /// Fetches an offered snapshot, and reports the result to the replica.
    pub(in crate::node) fn fetch(self: &Arc<Self>, offer: SnapshotOffer) {
        let this = self.clone();
        owner::spawn_task("snapshot download", async move {
            let index = offer.mark.index;
            tracing::info!(index, from = offer.from, "fetching a snapshot");
            match this.fetch_now(&offer).await {
                Ok((applied, staged)) => {
                    this.state.staging.stage(offer.mark, staged);
                    this.raft.send_internal(Input::SnapshotStaged(applied));
                }
                Err(error) => {
                    this.record_failure(&offer, &error);
                    this.raft.send_internal(Input::SnapshotFailed(index));
                }
            }
        });
    }

    /// Records a failed download. An invalid snapshot means a malicious peer or a damaged disk, so
    /// it raises an alarm and logs the peer for the node operator. Any other failure is temporary.
    fn record_failure(&self, offer: &SnapshotOffer, error: &anyhow::Error) {
        self.state.staging.mark_failed();
        let index = offer.mark.index;
        let from = offer.from;
        let text = format!("{error:#}");
        if matches!(error.downcast_ref(), Some(StorageError::BadSnapshot(_))) {
            self.state.refused_peers.record(from);
            self.metrics.raise_alarm("snapshot");
            tracing::error!(index, from, error = text, "refused a peer's snapshot");
        } else {
            tracing::warn!(index, from, error = text, "failed to fetch a snapshot");
        }
    }

    async fn fetch_now(
        self: &Arc<Self>,
        offer: &SnapshotOffer,
    ) -> anyhow::Result<(Applied, Staged<Executor>)> {
        ensure!(self.halt.reason().is_none(), "this node halted");
        ensure!(
            !self.state.refused_peers.was_refused_recently(offer.from),
            "this peer's last snapshot was refused"
        );
        let manifest = manifest_of(offer)?;
        let bytes = manifest.chunks.len() as u64 * SNAPSHOT_CHUNK_BYTES as u64;
        ensure!(self.disk.has_space_for(bytes), "not enough free disk space for {bytes} bytes");
        let SnapshotMark { index, term } = offer.mark;
        let content = manifest.block.content_hash;
        let time_ms = manifest.block.time_ms;
        let this = self.clone();
        let mut install = spawn_blocking(move || {
            let identity = *this.raft_log.identity();
            this.state.staging.begin(&this.directory, identity, manifest)
        })
        .await??;
        let chunks = ChunkFetcher { network: &self.network, from: offer.from, index };
        while let Some(chunk) = install.loader().next_chunk_index() {
            // With 0 bytes, this checks only that the disk's reserve is still free.
            ensure!(self.disk.has_space_for(0), "the disk is full");
            let bytes = chunks.fetch(chunk as u32).await?;
            let put = spawn_blocking(move || install.loader().put_chunk(&bytes).map(|()| install));
            install = put.await??;
        }
        let genesis = self.genesis.clone();
        let tools = self.tools.clone();
        let modules = self.modules.clone();
        let runtime = tokio::runtime::Handle::current();
        // A failed fetch is ignored here: the verification reports any module that is missing.
        let fetch_module = move |hash: &Hash| drop(modules.install_blocking(*hash, &runtime));
        let verified = spawn_blocking(move || {
            open::fetch_modules_and_verify_snapshot(install, &genesis, &tools, &fetch_module)
        })
        .await??;
        let (ledger, executor) = verified;
        Ok((Applied { index, term, content, time_ms }, Staged { ledger, executor }))
    }

    /// Drops a staged snapshot that is not needed any more.
    pub(in crate::node) fn discard(&self, index: u64) {
        self.state.staging.discard(index);
    }

    /// Replaces the ledger with the staged snapshot, and returns once the snapshot is in use.
    /// Called by the writer of the Raft log.
    ///
    /// # Errors
    /// [`NotInstalled`] if the node has halted. The caller must then not reset the Raft log.
    pub(in crate::node) fn install(&self, mark: SnapshotMark) -> Result<(), NotInstalled> {
        let Some(Staged { ledger, executor }) = self.state.staging.take(mark) else {
            owner::abort_process("cannot install a snapshot that was not staged");
        };
        let raft_log = self.raft_log.clone();
        let (done, installed) = mpsc::channel();
        let activate = move |old: &Ledger| Ok((ledger.activate(&raft_log, old)?, executor));
        let work = Work::Install(Box::new(Install { activate: Box::new(activate), done }));
        if self.work.send(work).is_err() {
            owner::abort_process("the apply thread stopped before a snapshot was installed");
        }
        // If the node has halted, the apply thread drops the job and its sender, so `recv` fails.
        installed.recv().map_err(|_| NotInstalled)?;
        self.state.staging.mark_installed();
        tracing::info!(index = mark.index, "a snapshot took over");
        Ok(())
    }

    /// Runs file I/O on a blocking thread.
    async fn blocking<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Arc<Self>) -> T + Send + 'static,
    ) -> T {
        let this = self.clone();
        owner::blocking(move || work(&this)).await
    }
}

/// The node halted before the snapshot was installed, so it keeps its current ledger and Raft log.
#[derive(Debug)]
pub(in crate::node) struct NotInstalled;

/// Decodes an offer's manifest, and checks that it matches the offered entry and membership.
fn manifest_of(offer: &SnapshotOffer) -> Result<Manifest, StorageError> {
    let manifest = Manifest::decode(&offer.manifest)?;
    let mark = SnapshotMark { index: manifest.applied.index, term: manifest.applied.term };
    let matches_offer =
        mark == offer.mark && manifest.membership == cbor::encode(&offer.membership);
    let mismatch_error = || {
        StorageError::BadSnapshot(
            "the manifest does not match the offered entry or membership".into(),
        )
    };
    matches_offer.then_some(manifest).ok_or_else(mismatch_error)
}

#[cfg(test)]
mod tests;
