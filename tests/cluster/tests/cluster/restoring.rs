//! A voter whose disk is put back to an earlier copy.

use std::{fs, time::Duration};

use precinto_cluster_tests::{Author, LEARNER, Network, PATIENCE, VOTERS, WAIT, eventually};

use crate::{commands::run, setbacks::copy};

#[tokio::test]
async fn a_restored_voter_stops_or_is_named_for_the_fork() {
    // Only the leader that has the voter's acknowledgement detects the restore, so there must be no
    // election.
    let mut network = Network::start_with_election_timeout(Duration::from_secs(5)).await;
    let leader = network.leader_among(&VOTERS).await;
    let voter = VOTERS.into_iter().find(|it| *it != leader).unwrap();
    let author = Author::enrol(&network, leader).await;
    let data = network.node(voter).directory().join("data");
    let snapshot = network.root().join("copy");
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
    let current = network.root().join("current");
    fs::rename(&data, &current).unwrap();
    fs::rename(&snapshot, &data).unwrap();
    network.boot(voter);

    let client = network.client(voter);
    let halted = async || client.readiness().await.ok().filter(|it| it.halted.is_some());
    assert!(!eventually("the node halts", PATIENCE, halted).await.ready);
    let status =
        String::from_utf8(run(&network, &["--at", &voter.to_string(), "status"]).stdout).unwrap();
    assert!(status.contains("[halted]") && status.contains("replace this node"), "{status}");
    network.kill(voter);
    network.boot(voter);
    assert!(!network.ended(voter).await.success(), "it does not vote after a restart either");

    // Restore again while no running node can detect it: the second voter and the learner miss a
    // block.
    let lagging = VOTERS.into_iter().find(|it| ![leader, voter].contains(it)).unwrap();
    fs::remove_dir_all(&data).unwrap();
    copy(&current, &data);
    network.boot(voter);
    network.ready(&[voter]).await;
    network.kill(lagging);
    network.kill(LEARNER);
    let client = network.client(leader);
    let lost = client.submit(&author.certify("A2"), Some(WAIT)).await.unwrap().height.unwrap();
    network.reached(voter, lost).await;
    let size = network.status(voter).await.log_size;
    eventually("both nodes have signed the block", PATIENCE, async || {
        let signed = client.checkpoints().await.ok()?.checkpoints;
        (signed.iter().filter(|it| it.size >= size).count() == 2).then_some(())
    })
    .await;
    network.kill(leader);
    network.kill(voter);
    fs::remove_dir_all(&data).unwrap();
    fs::rename(&current, &data).unwrap();
    let others = [voter, lagging, LEARNER];
    others.iter().for_each(|id| network.boot(*id));
    network.ready(&others).await;
    for operator in ["B1", "B2", "B3"] {
        network.client(lagging).submit(&author.certify(operator), Some(WAIT)).await.unwrap();
    }
    network.boot(leader);
    eventually("the node reports its blocks as lost", PATIENCE, async || {
        client.status().await.ok()?.halted.filter(|it| it.contains("holds acknowledged blocks"))
    })
    .await;
    for client in others.map(|id| network.client(id)) {
        eventually("the ledger names the restored voter", PATIENCE, async || {
            let listed = client.evidence().await.ok()?.evidence;
            listed.iter().find_map(|it| it.notarized_height.filter(|_| it.node == voter))
        })
        .await;
        assert_eq!(client.integrity().await.unwrap().convicted, [voter]);
    }
}
