//! Graceful shutdown of a node.

use std::time::{Duration, Instant};

use precinto_cluster_tests::{Author, LEARNER, Load, NODES, Network, VOTERS, audit};

/// Time limit for a leadership transfer. It needs only a round trip, but the machine may be busy.
const HANDED_OVER_WITHIN: Duration = Duration::from_secs(8);

/// Longer than [`HANDED_OVER_WITHIN`], so that an election cannot pass for a hand-over.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum number of leaders to stop. On a busy machine, one transfer may be slow, but not all of
/// them.
const LEADERS: usize = 3;

#[tokio::test]
async fn a_leader_that_is_stopped_hands_over() {
    let mut network = Network::start_with_election_timeout(ELECTION_TIMEOUT).await;
    let author = Author::enrol(&network, LEARNER).await;
    // The writer at the stopped node submits again until it is back.
    let mut load = Load::start(author, NODES.map(|id| network.client(id)).into());
    load.await_commits(40).await;

    let mut pauses: Vec<Duration> = Vec::new();
    while pauses.last().is_none_or(|pause| *pause >= HANDED_OVER_WITHIN) {
        assert!(pauses.len() < LEADERS, "nobody took over in time: {pauses:?}");
        let leader = network.leader_among(&VOTERS).await;
        let others: Vec<u64> = VOTERS.into_iter().filter(|id| *id != leader).collect();
        let asked = Instant::now();
        network.terminate(leader);
        network.leader_among(&others).await;
        // Wait for more commits than could have been in flight at the old leader.
        load.await_commits(2 * NODES.len()).await;
        pauses.push(asked.elapsed());
        let status = network.ended(leader).await;
        assert_eq!(status.code(), Some(0), "SIGTERM is a request, not a failure");
        load.await_commits(40).await;
        network.boot(leader);
        network.ready(&[leader]).await;
    }
    let acknowledged = load.finish().await;
    audit::assert_nothing_lost(&network, &NODES, &acknowledged).await;
}

#[tokio::test]
async fn every_node_ends_well_on_sigterm_and_goes_on_where_it_was() {
    let mut network = Network::start().await;
    let author = Author::enrol(&network, 1).await;
    let mut load = Load::start(author, vec![network.client(1)]);
    load.await_commits(10).await;
    let acknowledged = load.finish().await;
    audit::assert_agreement(&network, &NODES).await;
    let node = network.node(LEARNER);
    let token = std::fs::read_to_string(node.directory().join("tokens/officer")).unwrap();
    let events = reqwest::Client::new().get(format!("{}/v1/events", node.url()));
    let stream = events.bearer_auth(token.trim()).send().await.unwrap();
    assert_eq!(stream.status(), 200);
    for id in NODES {
        network.terminate(id);
    }
    let said = stream.text().await.expect("the stream ends in good order");
    assert!(said.contains("event: closed") && said.contains("node-stopping"), "{said}");
    for id in NODES {
        assert_eq!(network.ended(id).await.code(), Some(0), "node {id}");
    }
    for id in NODES {
        network.boot(id);
    }
    network.ready(&NODES).await;
    audit::assert_nothing_lost(&network, &NODES, &acknowledged).await;
}

#[tokio::test]
async fn a_node_that_is_compiling_its_contracts_stops_without_compiling_the_rest() {
    let mut network = Network::make().await;
    let modules = network.node(LEARNER).directory().join("data/modules");
    std::fs::remove_file(&modules).unwrap();
    network.boot(LEARNER);
    let is_starting = async || modules.exists().then_some(());
    precinto_cluster_tests::eventually("the start", Duration::from_secs(60), is_starting).await;
    network.terminate(LEARNER);
    assert_eq!(network.ended(LEARNER).await.code(), Some(0));
    // The cache has one directory for each configuration of the engine.
    let engines = std::fs::read_dir(modules).unwrap();
    let compiled: usize =
        engines.map(|engine| std::fs::read_dir(engine.unwrap().path()).unwrap().count()).sum();
    assert!(compiled < network.genesis().contracts.len(), "{compiled} contracts were compiled");
}
