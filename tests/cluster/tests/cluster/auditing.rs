//! An auditor who trusts no node replays the whole ledger, and detects any difference.

use std::{
    collections::BTreeMap,
    process::{Command, Output},
    sync::{Arc, Mutex},
};

use precinto_client::Client;
use precinto_cluster_tests::{Author, LEARNER, Load, Network, PATIENCE, VOTERS, eventually};
use precinto_protocol::{
    block::{Block, BlockPlace, BlockRange},
    cbor,
    identity::KeyId,
    keys::SigningKey,
};
use serde_json::Value;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
};

use crate::fsck::damage;

const BLOCKS: &str = "/v1/ledger/blocks";

/// Height of the block that the proxy alters.
const ALTERED: usize = 5;

/// Returns a `precinto audit` command for the source `from`, with the auditor account of node `id`.
fn audit(network: &Network, id: u64, from: &str, to: &str) -> Command {
    let mut command = network.program().command(["--json", "audit", "--from", from, "--to"]);
    command.arg(network.root().join(to));
    command.arg("--genesis").arg(network.directory().join("genesis.cbor"));
    command.arg("--token-file").arg(network.node(id).directory().join("tokens/auditor"));
    command
}

/// Runs a command without blocking the test's other tasks.
async fn output(mut command: Command) -> Output {
    tokio::task::spawn_blocking(move || command.output().unwrap()).await.unwrap()
}

fn summary(output: &Output) -> Value {
    let errors = String::from_utf8_lossy(&output.stderr);
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {errors}"))
}

/// Asserts that an audit finds nothing up to a node's newest block, which most members have signed.
pub(crate) async fn assert_clean(network: &Network, id: u64) {
    let newest = network.status(id).await.as_of.height;
    let audited = output(audit(network, id, network.node(id).url(), "audited")).await;
    let summary = summary(&audited);
    assert_eq!(
        (&summary["verdict"], audited.status.code()),
        (&"clean".into(), Some(0)),
        "{summary}"
    );
    assert!(summary["height"].as_u64().unwrap() >= newest, "{summary}");
    assert_eq!(summary["confirmed"], summary["height"]);
}

/// Waits until a node has everybody's checkpoint over its newest block.
async fn everybody_signed(client: &Client) {
    eventually("everybody's newest checkpoint", PATIENCE, async || {
        let size = client.status().await.ok()?.log_size;
        let all = client.checkpoints().await.ok()?.checkpoints;
        (all.len() == 4 && all.iter().all(|it| it.size == size)).then_some(())
    })
    .await;
}

/// Commits some records of the member of node `by`, and waits until the learner has executed them.
async fn write(network: &Network, by: u64, count: usize) {
    let author = Author::enrol(network, by).await;
    let mut load = Load::start(author, vec![network.client(by), network.client(LEARNER)]);
    load.await_commits(count).await;
    let newest = load.finish().await.iter().map(|it| it.height).max().unwrap();
    network.reached(LEARNER, newest).await;
}

/// A proxy between the auditor and a node, which alters the node's responses.
struct TamperingProxy {
    url: String,
    /// Paths that were asked for.
    asked: Arc<Mutex<Vec<String>>>,
}

type Tamper = Arc<dyn Fn(&mut BlockRange) + Send + Sync>;

impl TamperingProxy {
    async fn start(
        network: &Network,
        id: u64,
        lie: impl Fn(&mut BlockRange) + Send + Sync + 'static,
    ) -> TamperingProxy {
        let listener = TcpListener::bind((network.address(), 0)).await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let asked = Arc::new(Mutex::new(Vec::new()));
        let node = network.node(id).url().trim_start_matches("http://").to_owned();
        let paths = asked.clone();
        let lie: Tamper = Arc::new(lie);
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(serve(client, node.clone(), paths.clone(), lie.clone()));
            }
        });
        TamperingProxy { url, asked }
    }
}

/// Proxies one request. Each request has its own connection.
async fn serve(mut client: TcpStream, node: String, paths: Arc<Mutex<Vec<String>>>, lie: Tamper) {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        let Ok(byte) = client.read_u8().await else { return };
        head.push(byte);
    }
    let head = String::from_utf8(head).unwrap();
    let path = head.split(' ').nth(1).unwrap().to_owned();
    paths.lock().unwrap().push(path.clone());
    let head = head.replacen("\r\n", "\r\nconnection: close\r\n", 1);
    let mut upstream = TcpStream::connect(node).await.unwrap();
    upstream.write_all(head.as_bytes()).await.unwrap();
    let mut answer = Vec::new();
    upstream.read_to_end(&mut answer).await.unwrap();
    if path.starts_with(BLOCKS) {
        let body = answer.windows(4).position(|end| end == b"\r\n\r\n").unwrap() + 4;
        let mut range: BlockRange = cbor::decode(&answer[body..]).unwrap();
        lie(&mut range);
        let body = cbor::encode(&range);
        answer = format!(
            "HTTP/1.1 200 OK\r\ncontent-length: {}\r\nconnection: close\r\n\r\n",
            body.len()
        )
        .into();
        answer.extend(body);
    }
    // The auditor may have disconnected.
    let _ = client.write_all(&answer).await;
}

#[tokio::test]
async fn a_network_is_audited_and_the_audit_goes_on_where_it_was() {
    let network = Network::start().await;
    write(&network, VOTERS[0], 60).await;
    let honest = TamperingProxy::start(&network, LEARNER, |_| {}).await;

    let mut killed = audit(&network, LEARNER, &honest.url, "audit").spawn().unwrap();
    let asked = honest.asked.clone();
    eventually("blocks are fetched", PATIENCE, async || {
        asked.lock().unwrap().iter().any(|path| path.starts_with(BLOCKS)).then_some(())
    })
    .await;
    killed.kill().unwrap();
    killed.wait().unwrap();

    let key = network.root().join("auditor.key");
    std::fs::copy(network.directory().join("members/uy-dna/admin.key"), &key).unwrap();
    let mut signed = audit(&network, LEARNER, &honest.url, "audit");
    signed.arg("--key").arg(&key);
    let first = output(signed).await;
    let first = (first.status.code(), summary(&first));
    assert_eq!((first.0, &first.1["verdict"]), (Some(0), &"clean".into()), "{first:?}");
    let height = first.1["height"].as_u64().unwrap();
    assert!(first.1["transactions"].as_u64().unwrap() > 60);

    let mut check = network.program().command(["--json", "audit", "--check"]);
    let checked = check.arg(network.root().join("audit/summary.note")).output().unwrap();
    let checked = summary(&checked);
    assert_eq!(checked["log_root"], first.1["log_root"]);

    write(&network, VOTERS[1], 5).await;
    honest.asked.lock().unwrap().clear();
    let again = summary(&output(audit(&network, LEARNER, &honest.url, "audit")).await);
    assert!(again["height"].as_u64().unwrap() > height, "{again}");
    let asked = honest.asked.lock().unwrap();
    let blocks = asked.iter().find(|path| path.starts_with(BLOCKS)).unwrap();
    assert_eq!(*blocks, format!("{BLOCKS}?from={height}"), "only what is new is fetched");
}

/// The keys that sign blocks.
fn leaders(network: &Network) -> BTreeMap<KeyId, SigningKey> {
    let key = |id: u64| {
        let file = network.node(id).directory().join("keys/identity.key");
        let mut seed = [0; 32];
        hex::decode_to_slice(std::fs::read_to_string(file).unwrap().trim(), &mut seed).unwrap();
        let key = SigningKey::from_seed(&seed);
        (key.key_id(), key)
    };
    VOTERS.map(key).into()
}

/// Returns the block without its last transaction, validly signed by its leader.
fn shortened(block: &[u8], leaders: &BTreeMap<KeyId, SigningKey>) -> Vec<u8> {
    let block = Block::decode(block).unwrap();
    let header = &block.header;
    let mut content = block.content();
    content.items.pop().unwrap();
    let place = BlockPlace {
        origin: header.origin,
        term: header.term,
        raft_index: header.raft_index,
        previous: header.previous,
    };
    Block::sign(&content, place, &leaders[&header.leader]).encode()
}

#[tokio::test]
async fn an_altered_block_is_found_and_named() {
    let network = Network::start().await;
    write(&network, VOTERS[0], 20).await;

    let careless = TamperingProxy::start(&network, LEARNER, |range| {
        if let Some(altered) = range.blocks.get_mut(ALTERED - 1) {
            *altered.block.last_mut().unwrap() ^= 1;
        }
    });
    let url = careless.await.url;
    let audited = output(audit(&network, LEARNER, &url, "careless")).await;
    let found = summary(&audited);
    assert_eq!((audited.status.code(), &found["verdict"]), (Some(1), &"differs".into()));
    let finding = &found["findings"][0];
    assert_eq!((&finding["height"], &finding["code"]), (&ALTERED.into(), &"bad-block".into()));
    assert_eq!(found["height"], ALTERED - 1);
    let evidence = std::fs::read_dir(network.root().join("careless/findings"))
        .unwrap()
        .next()
        .unwrap()
        .unwrap();
    let evidence: Value = serde_json::from_slice(&std::fs::read(evidence.path()).unwrap()).unwrap();
    assert_eq!((&evidence["finding"], evidence["block"].is_string()), (finding, true));

    // The proxy will remove this transaction from the newest block.
    write(&network, VOTERS[1], 1).await;
    everybody_signed(&network.client(LEARNER)).await;
    // The re-signed block is valid by itself. Only the other members' checkpoints reveal the
    // change.
    let leaders = leaders(&network);
    let lying = TamperingProxy::start(&network, LEARNER, move |range| {
        if let Some(newest) = range.blocks.last_mut() {
            newest.block = shortened(&newest.block, &leaders);
        }
    });
    let url = lying.await.url;
    let height = network.status(LEARNER).await.as_of.height;
    let audited = output(audit(&network, LEARNER, &url, "lying")).await;
    let found = summary(&audited);
    assert_eq!((audited.status.code(), &found["height"]), (Some(1), &height.into()), "{found}");
    assert!(found["confirmed"].as_u64().unwrap() < height);
    let findings = found["findings"].as_array().unwrap();
    assert!(findings.iter().all(|finding| finding["height"] == height), "{found}");
    let contradictions = findings.iter().filter(|finding| finding["code"] == "checkpoint");
    assert_eq!(contradictions.count(), 4, "every node's: {found}");
}

#[tokio::test]
async fn a_stopped_nodes_directory_is_audited_and_damage_is_named() {
    let mut network = Network::start().await;
    write(&network, VOTERS[0], 30).await;
    everybody_signed(&network.client(LEARNER)).await;
    network.terminate(LEARNER);
    assert!(network.ended(LEARNER).await.success());
    let directory = network.node(LEARNER).directory().to_owned();
    let from = directory.to_str().unwrap();
    let audited = output(audit(&network, LEARNER, from, "whole")).await;
    let whole = summary(&audited);
    assert_eq!((audited.status.code(), &whole["verdict"]), (Some(0), &"clean".into()), "{whole}");

    // The ledger archive of docs/operating/RECOVERY.md, which has no keys.
    let archive = network.root().join("archive");
    let copy = archive.join(format!("nodes/{LEARNER}"));
    std::fs::create_dir_all(&copy).unwrap();
    crate::setbacks::copy(&network.directory().join("code"), &archive.join("code"));
    crate::setbacks::copy(&directory.join("data"), &copy.join("data"));
    std::fs::copy(directory.join("node.toml"), copy.join("node.toml")).unwrap();
    let archived =
        summary(&output(audit(&network, LEARNER, copy.to_str().unwrap(), "later")).await);
    assert_eq!((&archived["verdict"], &archived["height"]), (&whole["verdict"], &whole["height"]));

    assert!(damage(&directory.join("data/ledger-0"), "blocks") > 0);
    let audited = output(audit(&network, LEARNER, from, "damaged")).await;
    let damaged = summary(&audited);
    let finding = &damaged["findings"][0];
    assert_eq!((audited.status.code(), &finding["code"]), (Some(1), &"unreadable-block".into()));
    assert_eq!(finding["height"].as_u64().unwrap(), damaged["height"].as_u64().unwrap() + 1);
}
