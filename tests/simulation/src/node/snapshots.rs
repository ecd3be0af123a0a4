//! Builds and serves snapshots for lagging followers, and fetches one when this node lags.

use std::collections::BTreeMap;

use precinto_consensus::{Applied, Input, SnapshotMark, SnapshotOffer, SnapshotSource};
use precinto_core::{apply::JobResult, open};
use precinto_execution::Ledger as Executor;
use precinto_protocol::{cbor, hash::Hash, identity::NodeId};
use precinto_storage::{
    LedgerInstall, StagedLedger, StorageError,
    snapshot::{Manifest, build},
};

use super::Process;
use crate::{
    channel::upgrade_hash,
    environment::{Environment, Step, Stop},
    event::{Body, Timer},
    parameters::SECOND,
};

/// Snapshots kept to serve: the newest, and the one before it that a peer may still be fetching.
const RETAINED_SNAPSHOTS: usize = 2;

/// Time limit for a chunk request.
const CHUNK_WITHIN: u64 = SECOND;

/// Number of requests for one chunk after which the download fails.
const ATTEMPTS: u32 = 5;

/// The snapshots that a machine keeps, by Raft index; they outlive its processes.
pub(crate) type ServedSnapshots = BTreeMap<u64, (Manifest, Vec<Vec<u8>>)>;

/// A download.
pub(crate) struct Fetch {
    offer: SnapshotOffer,
    applied: Applied,
    install: LedgerInstall,
    request: u64,
    attempts: u32,
}

/// A complete and checked snapshot beside the ledger.
pub(crate) struct StagedSnapshot {
    mark: SnapshotMark,
    ledger: StagedLedger,
    executor: Executor,
}

impl Process {
    /// Takes the built snapshots, which the machine retains when the process ends.
    pub(crate) fn served(&mut self) -> ServedSnapshots {
        std::mem::take(&mut self.served)
    }

    pub(super) fn reopen_snapshots(&mut self, env: &mut Environment) {
        if let Some((_, (manifest, _))) = self.served.last_key_value()
            && let Some(source) = source(manifest)
        {
            self.feed(Input::SnapshotReady(source), env);
        }
    }

    pub(super) fn build(&mut self, env: &mut Environment) -> Step {
        self.building = false;
        let mut chunks = Vec::new();
        let manifest = build(&self.ledger.view(), |chunk| {
            chunks.push(chunk.to_vec());
            Ok(())
        })?;
        let index = manifest.applied.index;
        env.trace.event(env.now, self.host.node, "built", index, manifest.hash().as_bytes());
        env.count("snapshots built");
        let source = source(&manifest);
        self.served.insert(index, (manifest, chunks));
        while self.served.len() > RETAINED_SNAPSHOTS {
            self.served.pop_first();
        }
        if let Some(source) = source {
            self.feed(Input::SnapshotReady(source), env);
        }
        Ok(())
    }

    pub(super) fn serve_chunk(
        &mut self,
        (to, request): (NodeId, u64),
        (index, chunk): (u64, usize),
        env: &mut Environment,
    ) {
        let chunks = self.served.get(&index).map(|(_, chunks)| chunks);
        let bytes = chunks.and_then(|chunks| chunks.get(chunk)).cloned().unwrap_or_default();
        let last = chunks.is_some_and(|chunks| chunk + 1 == chunks.len());
        if last || bytes.is_empty() {
            self.feed(Input::SnapshotDelivered { node: to, complete: last }, env);
        }
        env.send(self.host.node, to, Body::Chunk(request, bytes));
    }

    pub(super) fn fetch(&mut self, offer: SnapshotOffer, env: &mut Environment) -> Step {
        env.count("snapshots offered");
        let Ok(manifest) = Manifest::decode(&offer.manifest) else {
            self.feed(Input::SnapshotFailed(offer.mark.index), env);
            return Ok(());
        };
        let SnapshotMark { index, term } = offer.mark;
        let content = manifest.block.content_hash;
        let time_ms = manifest.block.time_ms;
        let applied = Applied { index, term, content, time_ms };
        // Abandon any earlier download or staged snapshot, and remove its files.
        self.fetch = None;
        self.staged = None;
        self.host.directory.remove_leftovers()?;
        let install = self.host.directory.begin_install(*self.raft_log.identity(), manifest)?;
        self.fetch = Some(Fetch { offer, applied, install, request: 0, attempts: 0 });
        self.request_chunk(env)
    }

    /// Requests the next chunk, or verifies and stages the snapshot once it is complete.
    fn request_chunk(&mut self, env: &mut Environment) -> Step {
        let request = self.number();
        let Some(fetch) = &mut self.fetch else { return Ok(()) };
        let Some(chunk) = fetch.install.loader().next_chunk_index() else {
            return self.stage_snapshot(env);
        };
        fetch.request = request;
        fetch.attempts += 1;
        let from = fetch.offer.from;
        let index = fetch.offer.mark.index;
        env.send(self.host.node, from, Body::RequestChunk { request, index, chunk });
        self.set_timer(CHUNK_WITHIN, Timer::RequestTimeout(request), env);
        Ok(())
    }

    fn stage_snapshot(&mut self, env: &mut Environment) -> Step {
        let Some(Fetch { offer, applied, install, .. }) = self.fetch.take() else { return Ok(()) };
        // If the module cannot be fetched, verification refuses the snapshot.
        let reachable = !env.parameters.upgrades || env.is_healed || env.random.chance(600);
        let fetch = |hash: &Hash| {
            if reachable && env.parameters.upgrades && *hash == upgrade_hash() {
                self.host.code.store_upgrade();
            }
        };
        match open::fetch_modules_and_verify_snapshot(
            install,
            &env.channel.genesis,
            &self.tools,
            &fetch,
        ) {
            Ok((ledger, executor)) => {
                self.staged = Some(StagedSnapshot { mark: offer.mark, ledger, executor });
                self.feed(Input::SnapshotStaged(applied), env);
            }
            Err(StorageError::BadSnapshot(_)) => {
                env.count("snapshot downloads failed");
                self.feed(Input::SnapshotFailed(offer.mark.index), env);
            }
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }

    pub(super) fn chunk(&mut self, request: u64, bytes: &[u8], env: &mut Environment) -> Step {
        let Some(fetch) = self.fetch.as_mut().filter(|fetch| fetch.request == request) else {
            return Ok(());
        };
        match fetch.install.loader().put_chunk(bytes) {
            Ok(()) => {
                fetch.attempts = 0;
                return self.request_chunk(env);
            }
            Err(StorageError::BadSnapshot(_)) => self.fetch_failed(env),
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }

    /// Retries or abandons the download after a timeout. Does nothing unless `request` is the open
    /// chunk request.
    pub(super) fn chunk_is_late(&mut self, request: u64, env: &mut Environment) -> Step {
        let Some(fetch) = self.fetch.as_ref().filter(|fetch| fetch.request == request) else {
            return Ok(());
        };
        if fetch.attempts < ATTEMPTS {
            return self.request_chunk(env);
        }
        self.fetch_failed(env);
        Ok(())
    }

    fn fetch_failed(&mut self, env: &mut Environment) {
        if let Some(fetch) = self.fetch.take() {
            env.count("snapshot downloads failed");
            self.feed(Input::SnapshotFailed(fetch.offer.mark.index), env);
        }
    }

    pub(super) fn discard(&mut self, index: u64) {
        self.staged.take_if(|staged| staged.mark.index == index);
    }

    /// Makes the staged snapshot the ledger.
    pub(super) fn install(&mut self, mark: SnapshotMark, env: &mut Environment) -> Step<JobResult> {
        let staged = self.staged.take_if(|staged| staged.mark == mark);
        let Some(StagedSnapshot { ledger, executor, .. }) = staged else {
            return Err(Stop::Ends("the replica installs a snapshot that was not staged".into()));
        };
        let replaced = self.heights()?;
        let ledger = ledger.activate(&self.raft_log, &self.ledger.get())?;
        env.checkers.held.replaced(self.host.node, replaced);
        self.start_backfill(env);
        env.checkers.installed(self.host.node, &ledger)?;
        env.trace.event(env.now, self.host.node, "installed", mark.index, &[]);
        env.count("snapshots installed");
        if env.channel.recovery.is_some() {
            env.count("recovery: snapshots installed");
        }
        Ok(self.applier.install(ledger, executor)?)
    }
}

fn source(manifest: &Manifest) -> Option<SnapshotSource> {
    let mark = SnapshotMark { index: manifest.applied.index, term: manifest.applied.term };
    let membership = cbor::decode(&manifest.membership).ok()?;
    Some(SnapshotSource { mark, membership, manifest: manifest.encode() })
}
