//! A Byzantine node signs false histories. The test acts as the learner, whose checkpoints all
//! nodes receive but no quorum needs.

use std::{fs, net::SocketAddr, path::Path};

use futures::StreamExt;
use precinto_client::{EventFilter, types::Evidence};
use precinto_cluster_tests::{Author, LEARNER, Network, PATIENCE, VOTERS, WAIT, eventually};
use precinto_network::{
    FrameLane, Hello, Inbox, Network as Peering, NetworkConfig, NetworkHandle, Peer,
};
use precinto_protocol::{
    block::SignedHeader,
    cbor,
    checkpoint::{Checkpoint, SignedCheckpoint},
    governance::{self, MisconductEvent},
    hash::Hash,
    keys::SigningKey,
    limits::PROTOCOL_VERSION,
    log::{Frontier, leaf_hash},
    registry::Node,
};
use tokio::time::timeout;

use crate::tlog::AnonymousClient;

/// A gossiped checkpoint: `[0, [signed checkpoint]]`.
type Gossip = (u8, (SignedCheckpoint,));

/// The learner, played by the test with the node's own keys.
pub(crate) struct ByzantineNode {
    pub(crate) handle: NetworkHandle,
    pub(crate) inbox: Inbox,
    attestation_key: SigningKey,
}

fn key(keys: &Path, name: &str) -> SigningKey {
    let text = fs::read_to_string(keys.join(name).with_extension("key")).unwrap();
    let mut seed = [0; 32];
    hex::decode_to_slice(text.trim(), &mut seed).unwrap();
    SigningKey::from_seed(&seed)
}

impl ByzantineNode {
    pub(crate) async fn start(network: &Network) -> ByzantineNode {
        let genesis = network.genesis();
        let node = |id: u64| genesis.nodes.iter().find(|node| node.id == id).unwrap();
        let keys = network.node(LEARNER).directory().join("keys");
        let hello = Hello {
            genesis: genesis.hash(),
            protocol_version: PROTOCOL_VERSION,
            engine_fingerprint: Hash::ZERO,
            node: LEARNER,
            storage_id: node(LEARNER).storage_id,
        };
        let listen: Vec<SocketAddr> =
            node(LEARNER).addresses.iter().map(|it| it.parse().unwrap()).collect();
        let config = NetworkConfig { identity: key(&keys, "network"), listen, hello };
        let peer = |node: &Node| Peer {
            node: node.id,
            network_key: node.network_key,
            addresses: node.addresses.clone(),
            storage_id: None,
        };
        let peers = VOTERS.map(|id| peer(node(id))).into();
        let (handle, inbox) = Peering::start(config, peers).await.unwrap();
        ByzantineNode { handle, inbox, attestation_key: key(&keys, "attestation") }
    }

    /// Waits for a voter's next checkpoint with at least `size` leaves.
    async fn next_checkpoint(&mut self, size: u64) -> Checkpoint {
        loop {
            let frame = timeout(PATIENCE, self.inbox.gossip.recv()).await.unwrap().unwrap();
            if let Ok((0, (signed,))) = cbor::decode::<Gossip>(&frame.bytes)
                && signed.checkpoint.size >= size
            {
                return signed.checkpoint;
            }
        }
    }

    /// Shows the voters their own block of a log with at least `size` leaves, as a node with a
    /// defect would.
    async fn show_block(&mut self, size: u64) {
        let mut reached = Vec::new();
        loop {
            let frame = timeout(PATIENCE, self.inbox.gossip.recv()).await.unwrap().unwrap();
            if cbor::decode::<Gossip>(&frame.bytes).is_ok_and(|it| it.1.0.checkpoint.size >= size) {
                reached.push(frame.from);
            }
            if reached.contains(&frame.from)
                && cbor::decode::<(u8, (SignedHeader,))>(&frame.bytes).is_ok()
            {
                for id in VOTERS {
                    self.handle.send(id, FrameLane::Gossip, frame.bytes.clone()).unwrap();
                }
                return;
            }
        }
    }

    fn send_checkpoint(&self, to: u64, checkpoint: Checkpoint) {
        let signed = SignedCheckpoint::sign(checkpoint, LEARNER, 1, &self.attestation_key);
        let frame: Gossip = (0, (signed,));
        self.handle.send(to, FrameLane::Gossip, cbor::encode(&frame)).unwrap();
    }
}

/// Honest voters and a Byzantine learner.
struct ByzantineNetwork {
    network: Network,
    liar: ByzantineNode,
    author: Author,
}

impl ByzantineNetwork {
    async fn open() -> ByzantineNetwork {
        let mut network = Network::make().await;
        let liar = ByzantineNode::start(&network).await;
        // The true log can be read by anybody.
        network.node(1).configure("# open = false", "open = true");
        VOTERS.iter().for_each(|id| network.boot(*id));
        network.ready(&VOTERS).await;
        let author = Author::enrol(&network, 1).await;
        for id in VOTERS {
            network.connected(id, &[LEARNER]).await;
        }
        ByzantineNetwork { network, liar, author }
    }

    /// Waits until the ledger records the misconduct. Then checks that the evidence is available
    /// and that the voters continue.
    async fn assert_misconduct_recorded(&self, misconduct: &str) {
        let network = &self.network;
        let filter = EventFilter {
            from: Some("0".into()),
            contract: Some(governance::CONTRACT.into()),
            topic: Some("governance.misconduct".into()),
            ..EventFilter::default()
        };
        let mut events = network.client(3).events(filter);
        let event =
            timeout(PATIENCE, events.next()).await.expect("the ledger names it").unwrap().unwrap();
        let event: MisconductEvent = cbor::decode(&event.payload).unwrap();
        assert_eq!((event.node, event.member.as_str()), (LEARNER, network.member(LEARNER)));

        let file = format!("data/evidence/node-4-{misconduct}.precinto");
        let file = network.node(1).directory().join(file);
        eventually("node 1 has a file for others", PATIENCE, async || file.exists().then_some(()))
            .await;
        let mut verify = network.program().command(["--json", "--dir"]);
        let verified = verify.arg(network.directory()).arg("verify").arg(&file).output().unwrap();
        assert!(verified.status.success(), "{}", String::from_utf8_lossy(&verified.stderr));
        let verified: serde_json::Value = serde_json::from_slice(&verified.stdout).unwrap();
        assert_eq!(
            (&verified["node"], &verified["misconduct"]),
            (&LEARNER.into(), &misconduct.into())
        );

        let listed = eventually("node 1 knows that it is on the ledger", PATIENCE, async || {
            let listed = network.client(1).evidence().await.unwrap().evidence;
            let is_it = |it: &Evidence| it.misconduct.as_deref() == Some(misconduct);
            listed.into_iter().find(|it| is_it(it) && it.notarized_height.is_some())
        })
        .await;
        assert_eq!((listed.node, &listed.member), (LEARNER, &event.member));
        assert_eq!(network.client(1).integrity().await.unwrap().convicted, [LEARNER]);
        let status = crate::commands::run(network, &["status"]).stdout;
        assert!(String::from_utf8_lossy(&status).contains("misconduct is proven for node 4"));
        let served = network.client(1).evidence_file(listed.number).await.unwrap();
        assert_eq!(served, fs::read(&file).unwrap());

        let answer = network.client(2).submit(&self.author.certify("Z9"), Some(WAIT)).await;
        let height = answer.unwrap().height.expect("the others go on");
        for id in VOTERS {
            network.reached(id, height).await;
        }
    }

    /// Sends the same false history to all voters. `lie` alters the entries of the true log.
    async fn broadcast_false_history(&mut self, lie: impl FnOnce(&mut Vec<Vec<u8>>)) {
        let before = self.liar.next_checkpoint(0).await.size;
        for operator in ["A1", "A2", "A3"] {
            let client = self.network.client(1);
            let item = self.author.certify(operator);
            assert!(client.submit(&item, Some(WAIT)).await.unwrap().height.is_some());
        }
        let truth = self.liar.next_checkpoint(before + 9).await;
        let mut entries = AnonymousClient::at(&self.network, 1).entries(0, truth.size).await;
        lie(&mut entries);
        self.liar.show_block(truth.size).await;
        let mut log = Frontier::new();
        entries.iter().for_each(|entry| log.append(leaf_hash(entry)));
        for id in VOTERS {
            self.liar
                .send_checkpoint(id, Checkpoint { size: log.size(), root: log.root(), ..truth });
        }
    }
}

#[tokio::test]
async fn who_tells_different_histories_is_convicted_and_the_others_go_on() {
    let mut scenario = ByzantineNetwork::open().await;
    let truth = scenario.liar.next_checkpoint(0).await;
    scenario.liar.send_checkpoint(1, truth);
    scenario.liar.send_checkpoint(2, Checkpoint { root: Hash([9; 32]), ..truth });
    scenario.assert_misconduct_recorded("two-histories").await;
}

#[tokio::test]
async fn who_drops_a_transaction_is_convicted() {
    let mut scenario = ByzantineNetwork::open().await;
    // Remove one transaction's statement and outcome.
    scenario
        .broadcast_false_history(|entries| {
            drop(entries.drain(entries.len() - 6..entries.len() - 4))
        })
        .await;
    scenario.assert_misconduct_recorded("outvoted").await;
}

#[tokio::test]
async fn who_alters_a_record_is_convicted() {
    let mut scenario = ByzantineNetwork::open().await;
    scenario
        .broadcast_false_history(|entries| {
            let records = entries.iter_mut().rev();
            let record = records.filter_map(|entry| {
                let at = entry.windows(4).position(|it| it == b"T-A2")?;
                Some(&mut entry[at + 3])
            });
            *record.into_iter().next().expect("the authorization T-A2") = b'7';
        })
        .await;
    scenario.assert_misconduct_recorded("outvoted").await;
}

#[tokio::test]
async fn who_forks_history_is_convicted() {
    let mut scenario = ByzantineNetwork::open().await;
    // The learner extends a correctly signed history with entries of its own.
    let truth = scenario.liar.next_checkpoint(0).await;
    VOTERS.iter().for_each(|id| scenario.liar.send_checkpoint(*id, truth));
    scenario
        .broadcast_false_history(|entries| {
            let fork = truth.size as usize;
            entries[fork..].iter_mut().for_each(|entry| entry.push(0));
        })
        .await;
    scenario.assert_misconduct_recorded("outvoted").await;
}
