//! Tests of the snapshot components, with real files or connections. Cluster tests cover the whole
//! flow.

use std::{assert_matches, fs, net::SocketAddr, path::Path, time::Duration};

use precinto_network::{Hello, Inbox, Network, NetworkConfig, NetworkHandle, Peer};
use precinto_protocol::{hash::Hash, keys::SigningKey, log::Frontier, membership::Membership};
use precinto_storage::{
    Applied, BlockBatch, BlockSummary, LedgerInstall, StorageIdentity,
    snapshot::{SnapshotFiles, build},
};
use tempfile::TempDir;
use tokio::time::timeout;

use super::*;

const IDENTITY: StorageIdentity =
    StorageIdentity { storage_id: [1; 16], node: 1, genesis: Hash([7; 32]) };

const NO_GRACE: Duration = Duration::ZERO;

/// A channel on disk with its genesis.
struct TestLedger {
    temporary: TempDir,
    directory: ChannelDirectory,
    raft_log: RaftLog,
    ledger: Ledger,
}

impl TestLedger {
    fn new() -> TestLedger {
        let temporary = tempfile::tempdir().unwrap();
        let directory = ChannelDirectory::new(temporary.path().join("channel"));
        let (raft_log, ledger) = directory.create(IDENTITY).unwrap();
        let genesis = BlockSummary {
            height: 0,
            raft_index: 0,
            raft_term: 0,
            content_hash: Hash::ZERO,
            time_ms: 0,
            state_root: Hash::ZERO,
            log_size: 0,
            log_root: Frontier::new().root(),
            outcome_count: 0,
            event_count: 0,
        };
        let batch = BlockBatch {
            summary: genesis,
            commit_index: 0,
            block: Vec::new(),
            state_writes: vec![(b"key".to_vec(), Some(b"value".to_vec()))],
            record_logs: Vec::new(),
            leaves: Vec::new(),
            log_nodes: Vec::new(),
            outcomes: Vec::new(),
            events: Vec::new(),
            frontier: Frontier::new(),
            membership: membership(),
        };
        ledger.commit_block(&batch).unwrap();
        TestLedger { temporary, directory, raft_log, ledger }
    }

    /// Advances the ledger to the Raft entry at `index`.
    fn advance(&self, index: u64) {
        self.ledger
            .advance_applied(Applied { index, term: 1, commit: index }, &membership())
            .unwrap();
    }

    /// Builds a snapshot of the current ledger, with a manifest that claims the Raft index `index`.
    fn snapshot_at(&self, index: u64) -> (Manifest, Vec<Vec<u8>>) {
        let mut chunks = Vec::new();
        let manifest = build(&self.ledger.view(), |chunk| {
            chunks.push(chunk.to_vec());
            Ok(())
        });
        let mut manifest = manifest.unwrap();
        manifest.applied = precinto_storage::SnapshotMark { index, term: 1 };
        (manifest, chunks)
    }

    /// Begins to install a snapshot at `index`, as if a peer had offered it.
    fn begin(&self, staging: &Staging<()>, index: u64) -> LedgerInstall {
        let (manifest, chunks) = self.snapshot_at(index);
        let mut install = staging.begin(&self.directory, IDENTITY, manifest).unwrap();
        chunks.iter().for_each(|chunk| install.loader().put_chunk(chunk).unwrap());
        install
    }

    /// Returns the names of the ledger directories on disk.
    fn ledgers(&self) -> Vec<String> {
        let names = fs::read_dir(self.temporary.path().join("channel")).unwrap();
        let names = names.map(|name| name.unwrap().file_name().into_string().unwrap());
        let mut ledgers: Vec<_> = names.filter(|name| name.starts_with("ledger-")).collect();
        ledgers.sort_unstable();
        ledgers
    }
}

fn verified(install: LedgerInstall) -> Staged<()> {
    Staged { ledger: install.verify(|_| Ok(())).unwrap(), executor: () }
}

fn membership() -> Vec<u8> {
    cbor::encode(&Membership { voters: [1].into(), ..Membership::default() })
}

/// Returns a snapshot's *mark*: the Raft index and term of the last entry that it covers.
fn mark(index: u64) -> SnapshotMark {
    SnapshotMark { index, term: 1 }
}

fn bytes(served: ChunkLookup) -> Vec<u8> {
    match served {
        ChunkLookup::Chunk { bytes, .. } => bytes,
        ChunkLookup::Gone => panic!("expected a chunk, but the snapshot is gone"),
    }
}

fn chunk_file(parent: &Path, index: u64) -> std::path::PathBuf {
    parent.join(format!("snapshot-{index:020}")).join("chunk-00000")
}

#[test]
fn the_two_newest_snapshots_are_served_and_the_newest_again_after_a_restart() {
    let storage = TestLedger::new();
    let parent = storage.directory.snapshots_path();
    let serving = SnapshotServer::default();
    assert!(serving.reopen(&parent).unwrap().is_none());
    for index in 1..=3 {
        storage.advance(index);
        let source = serving.build(&parent, &storage.ledger.view(), |_| true).unwrap();
        assert_eq!(source.mark, mark(index));
        let manifest = Manifest::decode(&source.manifest).unwrap();
        assert_eq!(manifest.applied.index, index);
    }
    assert_eq!(serving.chunk(1, 0).unwrap(), ChunkLookup::Gone);
    let expected = storage.snapshot_at(3).1;
    assert_eq!(expected.len(), 1);
    for index in [2, 3] {
        let served = serving.chunk(index, 0).unwrap();
        assert_eq!(served, ChunkLookup::Chunk { bytes: expected[0].clone(), last: true });
        assert_eq!(serving.chunk(index, 1).unwrap(), ChunkLookup::Gone);
    }
    let restarted = SnapshotServer::default();
    assert_eq!(restarted.reopen(&parent).unwrap().unwrap().mark, mark(3));
    assert_eq!(bytes(restarted.chunk(3, 0).unwrap()), expected[0]);
    assert_eq!(restarted.chunk(2, 0).unwrap(), ChunkLookup::Gone);
}

#[test]
fn a_snapshot_at_the_same_mark_is_not_rebuilt() {
    let storage = TestLedger::new();
    let parent = storage.directory.snapshots_path();
    let serving = SnapshotServer::default();
    storage.advance(1);
    let first = serving.build(&parent, &storage.ledger.view(), |_| true).unwrap();
    // The files must not be rewritten, because a peer may be reading them.
    fs::write(chunk_file(&parent, 1), b"sentinel").unwrap();
    let again = serving.build(&parent, &storage.ledger.view(), |_| true).unwrap();
    assert_eq!((again.mark, again.manifest), (first.mark, first.manifest));
    assert_eq!(fs::read(chunk_file(&parent, 1)).unwrap(), b"sentinel");
}

#[test]
fn a_damaged_snapshot_fails_one_read_and_can_be_rebuilt() {
    let storage = TestLedger::new();
    let parent = storage.directory.snapshots_path();
    let serving = SnapshotServer::default();
    storage.advance(1);
    serving.build(&parent, &storage.ledger.view(), |_| true).unwrap();
    let good = bytes(serving.chunk(1, 0).unwrap());
    fs::write(chunk_file(&parent, 1), b"damage").unwrap();
    assert!(serving.chunk(1, 0).is_err());
    assert_eq!(serving.chunk(1, 0).unwrap(), ChunkLookup::Gone);
    serving.build(&parent, &storage.ledger.view(), |_| true).unwrap();
    assert_eq!(bytes(serving.chunk(1, 0).unwrap()), good);
}

#[test]
fn a_snapshot_ignores_commits_after_its_view_was_taken() {
    let storage = TestLedger::new();
    storage.advance(1);
    let view = storage.ledger.view();
    storage.advance(2);
    let source = SnapshotServer::default()
        .build(&storage.directory.snapshots_path(), &view, |_| true)
        .unwrap();
    assert_eq!(source.mark, mark(1));
    let newest = SnapshotFiles::open_newest(&storage.directory.snapshots_path()).unwrap().unwrap();
    assert_eq!(newest.manifest().encode(), source.manifest);
}

#[test]
fn a_staged_snapshot_is_taken_only_once_and_only_by_its_mark() {
    let storage = TestLedger::new();
    let staging = Staging::<()>::default();
    let install = storage.begin(&staging, 5);
    staging.stage(mark(5), verified(install));
    assert!(staging.take(SnapshotMark { index: 5, term: 2 }).is_none());
    staging.discard(4);
    assert!(staging.take(mark(5)).is_some());
    assert!(staging.take(mark(5)).is_none());
    let install = storage.begin(&staging, 6);
    staging.stage(mark(6), verified(install));
    staging.discard(6);
    assert!(staging.take(mark(6)).is_none());
}

#[test]
fn a_manifest_with_a_different_mark_or_membership_is_refused() {
    let storage = TestLedger::new();
    storage.advance(5);
    let (manifest, _) = storage.snapshot_at(5);
    let offer = |index, voter: NodeId| SnapshotOffer {
        from: 2,
        mark: mark(index),
        membership: Membership { voters: [voter].into(), ..Membership::default() },
        manifest: manifest.encode(),
    };
    assert_eq!(manifest_of(&offer(5, 1)).unwrap(), manifest);
    for mismatched_offer in [offer(6, 1), offer(5, 2)] {
        assert_matches!(manifest_of(&mismatched_offer), Err(StorageError::BadSnapshot(_)));
    }
}

#[test]
fn only_the_sender_of_an_invalid_snapshot_is_avoided() {
    let refused = RefusedPeers::default();
    refused.record(2);
    assert!(refused.was_refused_recently(2) && !refused.was_refused_recently(3));
}

#[test]
fn a_new_download_cancels_and_removes_the_previous_download() {
    let storage = TestLedger::new();
    let staging = Staging::<()>::default();
    // One download is abandoned, the next is staged, and a third is staged at the same entry.
    drop(storage.begin(&staging, 5));
    assert_eq!(storage.ledgers(), ["ledger-0", "ledger-5.tmp"]);
    let install = storage.begin(&staging, 6);
    staging.stage(mark(6), verified(install));
    assert_eq!(storage.ledgers(), ["ledger-0", "ledger-6.tmp"]);
    let install = storage.begin(&staging, 6);
    assert!(staging.take(mark(6)).is_none(), "a new download drops the staged snapshot");
    staging.stage(mark(6), verified(install));
    let install = staging.take(mark(6)).unwrap();
    drop(install.ledger.activate(&storage.raft_log, &storage.ledger).unwrap());
}

#[test]
fn leftovers_of_a_failed_download_are_removed() {
    let storage = TestLedger::new();
    let staging = Staging::<()>::default();
    let sweep = || staging.sweep(&storage.directory, NO_GRACE).unwrap();
    drop(storage.begin(&staging, 5));
    staging.mark_failed();
    sweep();
    assert_eq!(storage.ledgers(), ["ledger-0"]);
    let install = storage.begin(&staging, 6);
    staging.discard(6);
    sweep();
    assert_eq!(
        storage.ledgers(),
        ["ledger-0", "ledger-6.tmp"],
        "a running download is not discarded"
    );
    staging.stage(mark(6), verified(install));
    staging.discard(6);
    sweep();
    assert_eq!(storage.ledgers(), ["ledger-0"]);
}

#[test]
fn a_sweep_removes_the_old_ledger_after_the_grace_period_but_no_active_download() {
    let storage = TestLedger::new();
    let staging = Staging::<()>::default();
    let sweep = |grace| staging.sweep(&storage.directory, grace).unwrap();
    let install = storage.begin(&staging, 5);
    sweep(NO_GRACE);
    staging.stage(mark(5), verified(install));
    sweep(NO_GRACE);
    assert_eq!(storage.ledgers(), ["ledger-0", "ledger-5.tmp"]);
    let install = staging.take(mark(5)).unwrap();
    let ledger = install.ledger.activate(&storage.raft_log, &storage.ledger).unwrap();
    staging.mark_installed();
    sweep(GRACE);
    assert_eq!(
        storage.ledgers(),
        ["ledger-0", "ledger-5"],
        "queries may still read the old ledger"
    );
    // The next download begins within the grace period. The sweep must not remove it.
    let install = storage.begin(&staging, 9);
    assert_eq!(storage.ledgers(), ["ledger-5", "ledger-9.tmp"]);
    sweep(NO_GRACE);
    assert_eq!(storage.ledgers(), ["ledger-5", "ledger-9.tmp"]);
    drop(install);
    staging.mark_installed();
    sweep(NO_GRACE);
    assert_eq!(storage.ledgers(), ["ledger-5"]);
    assert_eq!(ledger.view().state(b"key").unwrap(), Some(b"value".to_vec()));
}

async fn network(node: NodeId) -> (NetworkHandle, Inbox) {
    let hello = Hello {
        genesis: IDENTITY.genesis,
        protocol_version: 1,
        engine_fingerprint: Hash::ZERO,
        node,
        storage_id: [node as u8; 16],
    };
    let identity = SigningKey::from_seed(&[node as u8; 32]);
    let listen = vec![SocketAddr::from(([127, 0, 0, 1], 0))];
    Network::start(NetworkConfig { identity, listen, hello }, Vec::new()).await.unwrap()
}

#[tokio::test]
async fn a_chunk_request_is_retried_until_it_succeeds_or_the_snapshot_is_gone() {
    let (requester, _unread) = network(1).await;
    let (server, mut inbox) = network(2).await;
    let peers: Vec<Peer> = [(1, &requester), (2, &server)]
        .map(|(node, handle)| Peer {
            node,
            network_key: SigningKey::from_seed(&[node as u8; 32]).public().to_bytes(),
            addresses: vec![handle.listen_addresses()[0].to_string()],
            storage_id: None,
        })
        .into();
    server.set_peers(peers.clone()).await.unwrap();
    requester.set_peers(peers).await.unwrap();
    // The nodes may not be connected yet, so the first attempts may fail.
    let chunks = ChunkFetcher { network: &requester, from: 2, index: 9 };
    let send_replies = async {
        for reply in [None, Some(b"chunk".to_vec()), Some(Vec::new())] {
            let request = inbox.snapshots.recv().await.unwrap();
            let decoded: SnapshotRequest = cbor::decode(&request.body).unwrap();
            assert_matches!(decoded, SnapshotRequest::Chunk { index: 9, chunk: 3 });
            if let Some(reply) = reply {
                request.responder.respond(reply).unwrap();
            }
        }
    };
    let send_requests = async {
        assert_eq!(chunks.fetch(3).await.unwrap(), &b"chunk"[..]);
        assert!(chunks.fetch(3).await.unwrap_err().to_string().contains("no longer"));
    };
    timeout(Duration::from_secs(30), async { tokio::join!(send_replies, send_requests) })
        .await
        .unwrap();
}
