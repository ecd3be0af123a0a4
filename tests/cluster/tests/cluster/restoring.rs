//! A voter whose disk is put back to an earlier copy.

use std::{fs, time::Duration};

use precinto_cluster_tests::{Author, Network, PATIENCE, VOTERS, WAIT, eventually};

use crate::{commands::run, setbacks::copy};

#[tokio::test]
async fn a_restored_voter_stops_when_the_leader_knows_better() {
    // Only the leader that has the voter's acknowledgement detects the restore, so there must be no election.
    let mut network = Network::start_with_election_timeout(Duration::from_secs(5)).await;
    let leader = network.leader_among(&VOTERS).await;
    let voter = VOTERS.into_iter().find(|it| *it != leader).unwrap();
    let author = Author::enrol(&network, leader).await;
    let (data, snapshot) =
        (network.node(voter).directory().join("data"), network.root().join("copy"));
    network.kill(voter);
    copy(&data, &snapshot);
    network.boot(voter);
    let done = network.client(leader).submit(&author.certify("A1"), Some(WAIT)).await.unwrap();
    network.reached(voter, done.height.unwrap()).await;
    let acknowledged = async || {
        let nodes = network.client(leader).nodes().await.ok()?.nodes;
        nodes.iter().any(|it| it.id == voter && it.lag == Some(0)).then_some(())
    };
    eventually("the leader has the acknowledgement", PATIENCE, acknowledged).await;
    network.kill(voter);
    fs::remove_dir_all(&data).unwrap();
    fs::rename(&snapshot, &data).unwrap();
    network.boot(voter);

    let client = network.client(voter);
    let halted = async || client.readiness().await.ok().filter(|it| it.halted.is_some());
    assert!(!eventually("the node halts", PATIENCE, halted).await.ready);
    let status =
        String::from_utf8(run(&network, &["--at", &voter.to_string(), "status"]).stdout).unwrap();
    assert!(status.contains("HALTED") && status.contains("replace this node"), "{status}");
    network.kill(voter);
    network.boot(voter);
    assert!(!network.ended(voter).await.success(), "it does not vote after a restart either");
}
