//! Linearizable reads, which are never stale.

use precinto_client::Consistency;
use precinto_cluster_tests::{
    Author, LEARNER, NODES, Network, PATIENCE, VOTERS, WAIT, audit, eventually,
};

#[tokio::test]
async fn without_a_quorum_a_fresh_read_is_refused_and_a_local_one_says_its_age() {
    let mut network = Network::start().await;
    let leader = network.leader_among(&VOTERS).await;
    let lost: Vec<u64> = VOTERS.into_iter().filter(|id| *id != leader).collect();
    let height = audit::assert_agreement(&network, &NODES).await;
    for &id in &lost {
        network.kill(id);
    }
    for id in [leader, LEARNER] {
        let client = network.client(id);
        // The old leader must refuse too, although it may briefly still consider itself the leader.
        let refused = client.aeo_find("aeo", "1", Consistency::Linearizable).await.unwrap_err();
        assert_eq!(refused.code(), Some("no-leader"), "node {id}: {refused}");
        assert!(refused.retryable(), "node {id}: {refused}");
        let local = client.aeo_find("aeo", "1", Consistency::Local).await.unwrap();
        assert_eq!(local.as_of.state.height, height, "node {id}");
    }

    for id in [leader, LEARNER] {
        let client = network.client(id);
        eventually(&format!("node {id} is not ready without a quorum"), PATIENCE, async || {
            client.readiness().await.is_ok_and(|answer| !answer.ready).then_some(())
        })
        .await;
    }

    network.boot(lost[0]);
    network.ready(&[lost[0]]).await;
    for id in [leader, lost[0], LEARNER] {
        let client = network.client(id);
        // A new leader refuses reads until it has committed an entry in its term.
        eventually(&format!("node {id} reads afresh"), PATIENCE, async || {
            client.aeo_find("aeo", "1", Consistency::Linearizable).await.ok()
        })
        .await;
    }
}

/// After a pause, the old leader still considers itself the leader, but its state is stale.
#[tokio::test]
async fn a_leader_that_was_frozen_gives_no_stale_answer() {
    let network = Network::start().await;
    let leader = network.leader_among(&VOTERS).await;
    let others: Vec<u64> = VOTERS.into_iter().filter(|id| *id != leader).collect();
    let author = Author::enrol(&network, others[0]).await;
    network.freeze(leader);
    network.leader_among(&others).await;
    let transaction = author.certify("F1");
    let written = network.client(others[0]).submit(&transaction, Some(WAIT)).await.unwrap();
    let height = written.height.expect("it was waited for");

    // Send the query before the node resumes, so that it waits in the socket.
    let operator = author.operator("F1");
    let client = network.client(leader);
    let asked = tokio::spawn(async move {
        let scheme = &operator.scheme;
        let identifier = &operator.identifier;
        client.aeo_find(scheme, identifier, Consistency::Linearizable).await
    });
    tokio::task::yield_now().await;
    network.thaw(leader);
    match asked.await.unwrap() {
        Ok(answer) => {
            assert!(answer.as_of.state.height >= height, "{answer:?}");
            assert_eq!(answer.authorizations().count(), 1, "{answer:?}");
        }
        Err(refused) => assert!(refused.retryable(), "{refused}"),
    }
}
