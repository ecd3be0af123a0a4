//! A learner that was offline catches up from the Raft log, or from a snapshot if the log is
//! compacted.

use std::{fs, path::Path, time::Duration};

use futures::StreamExt;
use precinto_client::{ClientError, EventFilter, NewCall, ProofOf, types::Status};
use precinto_cluster_tests::{
    Author, LEARNER, Load, NODES, Network, PATIENCE, VOTERS, WAIT, audit, eventually, now_ms,
};
use precinto_protocol::{hash::Hash, transaction::Transaction};
use precinto_storage::{
    ChannelDirectory,
    snapshot::{Manifest, SnapshotFiles},
};
use tokio::time::timeout;

use crate::commands::run;

/// Number of transactions that the learner misses. With one writer, nearly each has its own block.
const MISSED: usize = 60;

/// Raft entries kept for followers: far fewer than are missed.
const FEW: &str = "8";

const SNAPSHOT_FETCHED: &str = "fetching a snapshot";
const SNAPSHOT_USED: &str = "a snapshot took over";
const SNAPSHOT_REFUSED: &str = "refused a peer's snapshot";

/// Time limit for getting a valid snapshot. A node avoids the sender of an invalid snapshot for a
/// minute, and there may be several such senders.
const VALID_SNAPSHOT_WITHIN: Duration = Duration::from_secs(240);

async fn write(network: &Network, author: Author, count: usize) {
    let mut load = Load::start(author, vec![network.client(VOTERS[0])]);
    load.await_commits(count).await;
    load.finish().await;
}

/// A transaction that was committed, and has expired since.
async fn expired_by_now(network: &Network, author: &Author) -> Transaction {
    let call = author.certification(&author.operator("E1"));
    // Long enough for a commit that an election delays.
    let expires_ms = now_ms() + 15_000;
    let transaction = author.signer.sign(NewCall { expires_ms, ..call });
    let answer = network.client(VOTERS[0]).submit(&transaction, Some(WAIT)).await.unwrap();
    assert_eq!(answer.status, Status::Committed);
    eventually("the clock passes the expiry", PATIENCE, async || {
        (now_ms() > expires_ms + 1).then_some(())
    })
    .await;
    transaction
}

/// First Raft entry that a node keeps, by its metrics.
async fn first_kept(network: &Network, id: u64) -> u64 {
    network.node(id).metrics().await.value("precinto_raft_first_index") as u64
}

/// Waits until none of these voters can give the learner the entry after `last` any more.
async fn compacted(network: &Network, voters: &[u64], last: u64) {
    for &id in voters {
        let what = format!("node {id} has compacted what the learner misses");
        eventually(&what, PATIENCE, async || {
            (first_kept(network, id).await > last + 1).then_some(())
        })
        .await;
    }
}

/// Waits until a node that has caught up has the first block too.
pub(crate) async fn whole_history(network: &Network, id: u64) {
    let client = network.client(id);
    eventually(&format!("node {id} has the whole history"), PATIENCE, async || {
        client.blocks(Some(1), Some(1)).await.ok()?.blocks.pop().filter(|it| it.height == 1)
    })
    .await;
}

/// Stores a snapshot with a wrong root in a stopped node's directory.
fn falsify_snapshot(data: &Path, node: u64, genesis: &Hash) {
    let channel = ChannelDirectory::new(data);
    let (_raft_log, ledger) = channel.open(node, genesis).unwrap();
    let files = SnapshotFiles::build(&channel.snapshots_path(), &ledger.view()).unwrap();
    let mut manifest: Manifest = files.manifest().clone();
    manifest.block.state_root.0[0] ^= 1;
    let name = format!("snapshot-{:020}", manifest.applied.index);
    fs::write(channel.snapshots_path().join(name).join("manifest"), manifest.encode()).unwrap();
}

#[tokio::test]
async fn a_learner_that_was_away_catches_up_by_the_log() {
    let mut network = Network::start().await;
    let author = Author::enrol(&network, VOTERS[0]).await;
    network.kill(LEARNER);
    write(&network, author, MISSED).await;
    network.boot(LEARNER);
    network.ready(&[LEARNER]).await;
    audit::assert_agreement(&network, &NODES).await;
    assert!(!network.node(LEARNER).log().contains(SNAPSHOT_FETCHED));
}

#[tokio::test]
async fn a_learner_that_was_away_too_long_catches_up_by_a_snapshot() {
    let mut network = Network::start_with(&[("PRECINTO_KEEP_ENTRIES", FEW)]).await;
    let author = Author::enrol(&network, VOTERS[0]).await;
    let known = audit::assert_agreement(&network, &NODES).await;
    let last = network.status(LEARNER).await.commit;
    network.kill(LEARNER);
    let missed = expired_by_now(&network, &author).await;
    write(&network, author, MISSED).await;
    compacted(&network, &VOTERS, last).await;

    // Block the backfill with a file at the path of its working directory.
    let data = network.node(LEARNER).directory().join("data");
    let obstacle = data.join("history.tmp");
    fs::write(&obstacle, "").unwrap();
    network.boot(LEARNER);
    network.ready(&[LEARNER]).await;
    let height = audit::assert_agreement(&network, &NODES).await;
    assert!(height > known);
    // The log is written a moment after the ledger is in use.
    eventually("the log tells of the snapshot", PATIENCE, async || {
        network.node(LEARNER).log().contains(SNAPSHOT_USED).then_some(())
    })
    .await;
    // The learner can prove the current state without the next block, which an idle network creates
    // only after a minute.
    let of = ProofOf::Operator { scheme: "uy-rut", identifier: "211000010012" };
    let prove = async || network.client(LEARNER).proof(of).await.ok();
    eventually("a proof at the node that came by a snapshot", WAIT, prove).await;
    let late = network.client(LEARNER).submit(&missed, None).await.unwrap_err();
    let ClientError::Problem(problem) = &late else { panic!("{late:?}") };
    assert_eq!(problem.code, "outcome-unknown", "it does not hold the block: {problem}");
    let receipt = network.client(LEARNER).receipt(missed.id()).await.unwrap_err();
    assert_eq!(receipt.code(), Some("history-not-held"));
    network.client(VOTERS[0]).receipt(missed.id()).await.expect("voters have it");
    let filter = EventFilter { from: Some(known.to_string()), ..EventFilter::default() };
    let next = timeout(PATIENCE, network.client(LEARNER).events(filter).next()).await.unwrap();
    assert_eq!(next.unwrap().unwrap_err().code(), Some("history-not-held"), "no silent gap");
    let shown =
        run(&network, &["--at", &LEARNER.to_string(), "tx", "show", &missed.id().to_string()]);
    let text = String::from_utf8_lossy(&shown.stdout);
    assert!(!shown.status.success() && text.contains("history-not-held"), "{shown:?}");

    fs::remove_file(obstacle).unwrap();
    whole_history(&network, LEARNER).await;
    let learner = network.client(LEARNER);
    let id = missed.id();
    assert_eq!(learner.submit(&missed, Some(WAIT)).await.unwrap().status, Status::Committed);
    learner.receipt(id).await.unwrap();
    learner.proof(ProofOf::Transaction(&id.to_string())).await.unwrap();
    let filter = EventFilter { from: Some(known.to_string()), ..EventFilter::default() };
    timeout(PATIENCE, learner.events(filter).next()).await.unwrap().unwrap().unwrap();

    // The installed snapshot survives a restart, and later blocks apply to it.
    network.kill(LEARNER);
    network.boot(LEARNER);
    network.ready(&[LEARNER]).await;
    let author = Author::enrol(&network, VOTERS[1]).await;
    write(&network, author, 5).await;
    let end = audit::assert_agreement(&network, &NODES).await;
    assert!(end > height);
    let voter = network.client(VOTERS[0]);
    let learner = network.client(LEARNER);
    let voter = audit::blocks(&voter, 1, end).await;
    let learner = audit::blocks(&learner, 1, end).await;
    audit::assert_same_blocks(&voter, &learner, (VOTERS[0], LEARNER));
}

#[tokio::test]
async fn a_false_snapshot_is_refused_and_the_learner_goes_on_with_what_it_has() {
    let mut network = Network::start_with(&[("PRECINTO_KEEP_ENTRIES", FEW)]).await;
    let author = Author::enrol(&network, VOTERS[0]).await;
    let later = Author::enrol(&network, VOTERS[1]).await;
    let known = audit::assert_agreement(&network, &NODES).await;
    let last = network.status(LEARNER).await.commit;
    network.kill(LEARNER);
    write(&network, author, MISSED).await;
    compacted(&network, &VOTERS, last).await;
    VOTERS.iter().for_each(|&id| network.kill(id));
    let genesis = network.genesis().hash();
    for id in VOTERS {
        falsify_snapshot(&network.node(id).directory().join("data"), id, &genesis);
    }

    VOTERS.iter().for_each(|&id| network.boot(id));
    network.ready(&VOTERS).await;
    let liar = network.leader_among(&VOTERS).await;
    network.boot(LEARNER);
    eventually("the false snapshot is refused", PATIENCE, async || {
        network.node(LEARNER).log().contains(SNAPSHOT_REFUSED).then_some(())
    })
    .await;
    // The node may refuse the snapshot before its API is available.
    let answers = async || network.client(LEARNER).status().await.ok();
    eventually("the learner answers", PATIENCE, answers).await;
    let alarms = r#"precinto_alarms_total{kind="snapshot"}"#;
    assert!(network.node(LEARNER).metrics().await.value(alarms) >= 1.0);
    assert_eq!(network.status(LEARNER).await.as_of.height, known, "it keeps its own ledger");

    // The invalid snapshot becomes outdated, and another leader offers a valid one.
    let last = network.status(liar).await.commit;
    write(&network, later, MISSED).await;
    let others: Vec<u64> = VOTERS.into_iter().filter(|id| *id != liar).collect();
    compacted(&network, &others, last).await;
    network.terminate(liar);
    network.ended(liar).await;
    network.boot(liar);
    eventually("the learner hears the truth", VALID_SNAPSHOT_WITHIN, async || {
        network.node(LEARNER).log().contains(SNAPSHOT_USED).then_some(())
    })
    .await;
    network.ready(&NODES).await;
    audit::assert_agreement(&network, &NODES).await;
}
