//! The test fixture: an attesting node between scripted peers, on real connections.

use std::{collections::BTreeMap, net::SocketAddr, sync::Arc, time::Duration};

use precinto_core::{
    LedgerCell,
    attest::SLOT_MS,
    evidence,
    provable::{Provable, Version},
};
use precinto_network::{
    Frame, FrameLane, Hello, Inbox, Network, NetworkConfig, NetworkHandle, Peer, PeerEvent,
};
use precinto_protocol::{
    block::{BlockHeader, Origin, SignedHeader},
    cbor,
    checkpoint::{Checkpoint, SignedCheckpoint},
    evidence::Evidence,
    hash::Hash,
    identity::NodeId,
    keys::SigningKey,
    log::{Frontier, leaf_hash},
    registry::{Node, NodeRole, RegistryKey, SignerSet},
    state::Trie,
};
use precinto_storage::{
    BlockBatch, BlockSummary, Ledger, LogNode, StorageIdentity, memory::MemoryDisk,
};
use prometheus::Registry;
use tempfile::TempDir;
use tokio::{
    sync::{mpsc, watch},
    task::JoinHandle,
    time::{interval, timeout},
};

use super::super::{Attester, Dependencies, Gossip, Halt, Metrics, run};

/// Timeout of every wait. A working machine never reaches it, even under load.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Number of leaves in every block except the genesis. With two, every odd size is within a block.
pub(super) const LEAVES_PER_BLOCK: u64 = 2;

pub(super) const ORIGIN: Origin = Origin { channel: Hash([7; 32]), epoch: 0 };

/// The node under test.
pub(super) const NODE_UNDER_TEST: NodeId = 1;

pub(super) async fn with_timeout<T>(what: impl Future<Output = T>) -> T {
    timeout(TIMEOUT, what).await.expect("it happens within the bound")
}

/// Waits for a condition that no event announces.
pub(super) async fn wait_until(mut condition: impl FnMut() -> bool) {
    let mut look = interval(Duration::from_millis(2));
    with_timeout(async {
        while !condition() {
            look.tick().await;
        }
    })
    .await;
}

fn network_key(node: NodeId) -> SigningKey {
    SigningKey::from_seed(&[node as u8; 32])
}

pub(super) fn attestation_key(node: NodeId) -> SigningKey {
    SigningKey::from_seed(&[node as u8 + 100; 32])
}

/// Four members with a node each.
pub(super) fn nodes() -> Vec<Node> {
    let node = |(id, member): (NodeId, &str)| Node {
        id,
        member: member.into(),
        role: NodeRole::Voter,
        identity_key: [0; 32],
        network_key: network_key(id).public().to_bytes(),
        attestation_key: attestation_key(id).public().to_bytes(),
        addresses: Vec::new(),
        storage_id: [id as u8; 16],
        retired_ms: None,
    };
    (1..).zip(["uy", "br", "pe", "cl"]).map(node).collect()
}

pub(super) fn identity() -> StorageIdentity {
    StorageIdentity { storage_id: [1; 16], node: NODE_UNDER_TEST, genesis: ORIGIN.channel }
}

/// Returns `checkpoint` signed by `node`.
pub(super) fn signed(node: NodeId, checkpoint: Checkpoint) -> SignedCheckpoint {
    SignedCheckpoint::sign(checkpoint, node, 1_700_000_000, &attestation_key(node))
}

/// Returns a checkpoint of the same size, with a false root derived from `lie`.
pub(super) fn false_root(checkpoint: Checkpoint, lie: u8) -> Checkpoint {
    Checkpoint { root: Hash([lie; 32]), ..checkpoint }
}

pub(super) fn gossip(checkpoint: SignedCheckpoint) -> Vec<u8> {
    cbor::encode(&Gossip::Checkpoint(checkpoint))
}

/// The state that survives a restart: a ledger with its genesis, and the data to build its next
/// block.
pub(super) struct TestLedger {
    pub(super) disk: MemoryDisk,
    pub(super) data: TempDir,
    pub(super) ledger: Ledger,
    frontier: Frontier,
    next: u64,
    /// Blocks in each slot. With 1, every block is signed immediately.
    pub(super) per_slot: u64,
}

impl TestLedger {
    pub(super) fn new() -> TestLedger {
        let disk = MemoryDisk::new();
        let ledger = Ledger::create_in_memory(&disk, identity()).unwrap();
        let data = tempfile::tempdir().unwrap();
        let mut storage =
            TestLedger { disk, data, ledger, frontier: Frontier::new(), next: 0, per_slot: 1 };
        storage.commit(0);
        storage
    }

    /// Returns the correct checkpoint after the next block, without committing the block.
    pub(super) fn next_checkpoint(&self) -> Checkpoint {
        self.checkpoint_after_leaves(LEAVES_PER_BLOCK)
    }

    /// Returns the correct checkpoint after `leaves` leaves of the next block, without committing
    /// the block.
    pub(super) fn checkpoint_after_leaves(&self, leaves: u64) -> Checkpoint {
        let mut frontier = self.frontier.clone();
        for leaf in self.leaves(leaves) {
            frontier.append(leaf_hash(&leaf));
        }
        self.checkpoint(&frontier)
    }

    /// Commits the next block.
    pub(super) fn commit_block(&mut self) -> Checkpoint {
        self.commit(LEAVES_PER_BLOCK);
        self.checkpoint(&self.frontier)
    }

    fn checkpoint(&self, frontier: &Frontier) -> Checkpoint {
        let epoch = u64::from(ORIGIN.epoch);
        Checkpoint { genesis: ORIGIN.channel, epoch, size: frontier.size(), root: frontier.root() }
    }

    fn leaves(&self, count: u64) -> Vec<Vec<u8>> {
        (0..count).map(|leaf| vec![self.next as u8, leaf as u8]).collect()
    }

    fn commit(&mut self, leaves: u64) {
        let height = self.next;
        let leaves = self.leaves(leaves);
        let mut log_nodes = Vec::new();
        for leaf in &leaves {
            self.frontier.append_with(leaf_hash(leaf), |level, index, hash| {
                log_nodes.push(LogNode { level, index, hash: *hash });
            });
        }
        let signers = cbor::encode(&SignerSet::of(1, Some(2), &nodes()));
        let batch = BlockBatch {
            summary: BlockSummary {
                height,
                raft_index: height,
                raft_term: 1,
                content_hash: Hash([height as u8; 32]),
                time_ms: height / self.per_slot * SLOT_MS,
                state_root: Hash::ZERO,
                log_size: self.frontier.size(),
                log_root: self.frontier.root(),
                outcome_count: 0,
                event_count: 0,
            },
            commit_index: height,
            block: Vec::new(),
            state_writes: vec![(RegistryKey::signer_set().into_bytes(), Some(signers))],
            record_logs: Vec::new(),
            leaves,
            log_nodes,
            outcomes: Vec::new(),
            events: Vec::new(),
            frontier: self.frontier.clone(),
            membership: Vec::new(),
        };
        self.ledger.commit_block(&batch).unwrap();
        self.next += 1;
    }

    /// Returns the size of this node's last stored checkpoint.
    pub(super) fn last_signed(&self) -> Option<u64> {
        self.ledger.view().last_checkpoint(NODE_UNDER_TEST).unwrap().map(|stored| stored.size)
    }

    /// Whether a checkpoint of `node` is stored.
    pub(super) fn has_checkpoint(&self, node: NodeId, checkpoint: &Checkpoint) -> bool {
        let stored = self.ledger.view().checkpoint(node, checkpoint.size).unwrap();
        stored.is_some_and(|stored| stored.root == checkpoint.root)
    }

    pub(super) fn evidence(&self) -> Vec<Evidence> {
        evidence::load_all(&self.ledger.view()).unwrap()
    }

    /// Returns the node and the misconduct code of all evidence that proves misconduct.
    pub(super) fn proven_misconduct(&self) -> Vec<(NodeId, &'static str)> {
        let convicts = |it: &Evidence| {
            let accused = it.verify(&ORIGIN.channel, &nodes()).ok()?.map(|node| node.id)?;
            Some((accused, it.misconduct.code()))
        };
        self.evidence().iter().filter_map(convicts).collect()
    }
}

/// A scripted peer, which sends only what the test specifies.
pub(super) struct ScriptedPeer {
    handle: NetworkHandle,
    inbox: Inbox,
}

impl ScriptedPeer {
    async fn start(node: NodeId) -> ScriptedPeer {
        let hello = Hello {
            genesis: ORIGIN.channel,
            protocol_version: 1,
            engine_fingerprint: Hash::ZERO,
            node,
            storage_id: [node as u8; 16],
        };
        let listen = vec![SocketAddr::from(([127, 0, 0, 1], 0))];
        let config = NetworkConfig { identity: network_key(node), listen, hello };
        let (handle, inbox) = Network::start(config, Vec::new()).await.unwrap();
        ScriptedPeer { handle, inbox }
    }

    async fn meet(&mut self, all: &[Peer], others: impl Iterator<Item = NodeId>) {
        self.handle.set_peers(all.to_vec()).await.unwrap();
        let mut missing: Vec<NodeId> = others.collect();
        while !missing.is_empty() {
            let event = with_timeout(self.inbox.events.recv()).await.unwrap();
            if let PeerEvent::Connected(node) = event {
                missing.retain(|other| *other != node);
            }
        }
    }

    /// Sends bytes on the gossip lane.
    pub(super) fn send(&self, bytes: Vec<u8>) {
        self.handle.send(NODE_UNDER_TEST, FrameLane::Gossip, bytes).unwrap();
    }

    /// Waits for the node's own checkpoint of `size`. Smaller ones may come before it, never larger
    /// ones.
    pub(super) async fn receive(&mut self, size: u64) -> SignedCheckpoint {
        loop {
            let received = self.receive_signed_by(NODE_UNDER_TEST).await;
            if received.checkpoint.size == size {
                return received;
            }
            assert!(
                received.checkpoint.size < size,
                "{} is above {size}",
                received.checkpoint.size
            );
        }
    }

    /// Waits until the node under test gossips a checkpoint that `signer` signed.
    pub(super) async fn receive_signed_by(&mut self, signer: NodeId) -> SignedCheckpoint {
        loop {
            let received = self.next().await;
            if received.node == signer {
                return received;
            }
        }
    }

    /// Waits for the next checkpoint that the node under test gossips.
    pub(super) async fn next(&mut self) -> SignedCheckpoint {
        loop {
            let frame: Frame = with_timeout(self.inbox.gossip.recv()).await.unwrap();
            assert_eq!(frame.from, NODE_UNDER_TEST);
            match cbor::decode(&frame.bytes).unwrap() {
                Gossip::Checkpoint(received) => return received,
                Gossip::Nodes(_) | Gossip::Dispute(_) => {}
                other => panic!("these blocks are none: {other:?}"),
            }
        }
    }
}

/// The node under test and its peers.
pub(super) struct Fixture {
    pub(super) storage: TestLedger,
    pub(super) cell: LedgerCell,
    pub(super) halt: Halt,
    pub(super) peers: BTreeMap<NodeId, ScriptedPeer>,
    pub(super) provable: Provable,
    pub(super) nodes: watch::Sender<Arc<Vec<Node>>>,
    metrics: Arc<Metrics>,
    network: NetworkHandle,
    gossip: Option<mpsc::Receiver<Frame>>,
    heights: watch::Sender<u64>,
    running: Option<JoinHandle<()>>,
}

impl Fixture {
    /// Connects all nodes, without starting attestation.
    pub(super) async fn connected(storage: TestLedger, peers: &[NodeId]) -> Fixture {
        let mut all = BTreeMap::new();
        for node in [NODE_UNDER_TEST].iter().chain(peers) {
            all.insert(*node, ScriptedPeer::start(*node).await);
        }
        let addresses: Vec<Peer> = all.iter().map(|(node, peer)| address(*node, peer)).collect();
        let ids: Vec<NodeId> = all.keys().copied().collect();
        // Set all allow-lists first: a node refuses an unknown peer, which would delay the
        // connection.
        for peering in all.values() {
            peering.handle.set_peers(addresses.clone()).await.unwrap();
        }
        for (node, peering) in &mut all {
            peering.meet(&addresses, ids.iter().copied().filter(|id| id != node)).await;
        }
        let subject = all.remove(&NODE_UNDER_TEST).unwrap();
        Fixture {
            cell: LedgerCell::new(storage.ledger.clone()),
            halt: Halt::open(storage.data.path()).unwrap(),
            metrics: Metrics::register(&Registry::new()).unwrap(),
            heights: watch::Sender::new(storage.ledger.head().unwrap().block.height),
            storage,
            peers: all,
            provable: Provable::default(),
            nodes: watch::Sender::new(Arc::new(nodes())),
            network: subject.handle,
            gossip: Some(subject.inbox.gossip),
            running: None,
        }
    }

    /// Connects all nodes and starts attestation.
    pub(super) async fn start(storage: TestLedger, peers: &[NodeId]) -> Fixture {
        let mut fixture = Fixture::connected(storage, peers).await;
        fixture.run();
        fixture
    }

    pub(super) fn run(&mut self) {
        let attester = Attester {
            node: NODE_UNDER_TEST,
            member: "uy".into(),
            origin: ORIGIN,
            key: attestation_key(NODE_UNDER_TEST),
            ledger: self.cell.clone(),
            provable: self.provable.clone(),
        };
        let deps = Dependencies {
            nodes: self.nodes.subscribe(),
            contact_reports: mpsc::channel(1).0,
            network: self.network.clone(),
            signature_progress: watch::Sender::default(),
            halt: self.halt.clone(),
            metrics: self.metrics.clone(),
        };
        let gossip = self.gossip.take().expect("it runs once");
        let run = run(attester, deps, self.heights.subscribe(), gossip);
        self.running = Some(tokio::spawn(run));
    }

    /// Stops attestation, and returns the state that survives a restart.
    pub(super) async fn stop(self) -> TestLedger {
        drop(self.heights);
        with_timeout(self.running.expect("it runs")).await.unwrap();
        self.storage
    }

    /// Commits the next block, and notifies the attestation task.
    pub(super) fn commit_block(&mut self) -> Checkpoint {
        let checkpoint = self.storage.commit_block();
        let block = self.storage.ledger.head().unwrap().block;
        let view = self.storage.ledger.view();
        self.provable.add_version(Version { block, trie: Trie::new(), view }, 0);
        self.announce();
        checkpoint
    }

    /// Notifies the attestation task of the newest height.
    pub(super) fn announce(&self) {
        let height = self.cell.get().head().unwrap().block.height;
        self.heights.send_replace(height);
    }

    /// Commits the next block, and waits until the attestation task has handled it. `node` sends
    /// its checkpoint of the block in advance, and this node stores that checkpoint only after its
    /// own signing step.
    pub(super) async fn commit_block_and_wait(&mut self, node: NodeId) -> Checkpoint {
        let ahead = self.storage.next_checkpoint();
        self.send(node, ahead);
        self.wait_processed(node).await;
        assert_eq!(self.commit_block(), ahead);
        wait_until(|| self.storage.has_checkpoint(node, &ahead)).await;
        ahead
    }

    /// Waits until all earlier messages of `node` are processed, by sending a malformed frame and
    /// waiting for its alarm.
    pub(super) async fn wait_processed(&self, node: NodeId) {
        let dropped = self.alarms("malformed-gossip");
        self.peers[&node].send(b"?".to_vec());
        wait_until(|| self.alarms("malformed-gossip") > dropped).await;
    }

    /// Makes `node` sign `checkpoint` and send it to the node under test.
    pub(super) fn send(&self, node: NodeId, checkpoint: Checkpoint) {
        self.peers[&node].send(gossip(signed(node, checkpoint)));
    }

    /// Makes `node` send the newest block's header, to show that it executed that block.
    pub(super) fn show_block(&self, node: NodeId) {
        let BlockSummary { raft_index, raft_term: term, content_hash: content, .. } =
            self.storage.ledger.head().unwrap().block;
        let previous = Hash::ZERO;
        let leader = network_key(node).key_id();
        let header = BlockHeader { origin: ORIGIN, term, raft_index, previous, content, leader };
        self.peers[&node]
            .send(cbor::encode(&Gossip::Block(SignedHeader { header, signature: [0; 64] })));
    }

    pub(super) async fn receive(&mut self, node: NodeId, size: u64) -> SignedCheckpoint {
        self.peers.get_mut(&node).unwrap().receive(size).await
    }

    pub(super) fn alarms(&self, kind: &str) -> u64 {
        self.metrics.alarms.with_label_values(&[kind]).get()
    }

    /// Returns the number of leaves that enough members signed.
    pub(super) fn attested(&self) -> i64 {
        self.metrics.attested_size.get()
    }

    /// Returns the size of the newest provable log, and the nodes whose signatures prove it.
    pub(super) fn proven(&self) -> Option<(u64, Vec<NodeId>)> {
        let proven = self.provable.proven()?;
        let mut signers: Vec<_> = proven.cosignatures.iter().map(|it| it.node).collect();
        signers.sort_unstable();
        Some((proven.version.block.log_size, signers))
    }

    pub(super) fn signed_count(&self) -> u64 {
        self.metrics.checkpoints.get()
    }
}

fn address(node: NodeId, peering: &ScriptedPeer) -> Peer {
    Peer {
        node,
        network_key: network_key(node).public().to_bytes(),
        addresses: vec![peering.handle.listen_addresses()[0].to_string()],
        storage_id: None,
    }
}
