//! A node whose clock is wrong.

use precinto_cluster_tests::{
    Author, LEARNER, Load, NODES, Network, PATIENCE, VOTERS, audit, eventually, now_ms,
};

const HOUR_MS: i64 = 3_600_000;

/// Maximum error of ledger time while a node's clock is wrong. Voters refuse blocks that are 30
/// seconds ahead, and a leader with a slow clock transfers its leadership within seconds.
const MAX_TIME_ERROR_MS: u64 = 40_000;

async fn assert_sane_time(network: &Network, id: u64) {
    let time_ms = network.status(id).await.as_of.time_ms;
    assert!(
        time_ms.abs_diff(now_ms()) < MAX_TIME_ERROR_MS,
        "ledger time {time_ms}, now {}",
        now_ms()
    );
}

#[tokio::test]
async fn a_leader_whose_clock_is_an_hour_off_gives_way_and_the_network_goes_on() {
    let network = Network::start().await;
    let author = Author::enrol(&network, LEARNER).await;
    let mut load = Load::start(author, vec![network.client(LEARNER)]);
    load.await_commits(10).await;

    for shift in [HOUR_MS, -HOUR_MS] {
        let wrong = network.leader_among(&VOTERS).await;
        let others: Vec<u64> = VOTERS.into_iter().filter(|id| *id != wrong).collect();
        network.node(wrong).shift_clock(shift);
        let client = network.client(wrong);
        let sane = network.client(others[0]);
        eventually("the leader gives way and says why", PATIENCE, async || {
            let told = client.readiness().await.ok()?;
            let leader = sane.status().await.ok()?.leader?;
            (told.clock_off && !told.ready && leader != wrong).then_some(())
        })
        .await;
        load.await_commits(10).await;
        assert_sane_time(&network, others[0]).await;
        assert_ne!(network.leader_among(&others).await, wrong);
        let refused = client.submit_encoded(vec![0], None).await.unwrap_err();
        assert_eq!(refused.code(), Some("clock-wrong"), "{refused}");
        let problems = client.problems().await.unwrap();
        assert!(
            problems.iter().any(
                |it| it.code == "clock" && it.detail.contains("the clocks of the other voters")
            ),
            "{problems:?}"
        );
        assert!(network.node(wrong).log().contains("this node's clock is wrong"));
        assert_eq!(network.node(wrong).metrics().await.value("precinto_clock_off"), 1.0);
        // The metric exists only while the peer replies.
        let offset = format!("precinto_clock_offset_seconds{{node=\"{}\"}}", others[0]);
        let offset = async || network.node(wrong).metrics().await.get(&offset);
        let offset = eventually("how far it is off", PATIENCE, offset).await;
        assert!((offset - shift as f64 / 1000.0).abs() < 5.0, "{offset}");
        assert_eq!(network.node(others[0]).metrics().await.value("precinto_clock_off"), 0.0);

        network.node(wrong).shift_clock(0);
        eventually("the node is ready with the right clock", PATIENCE, async || {
            client.readiness().await.ok()?.ready.then_some(())
        })
        .await;
    }
    let acknowledged = load.finish().await;
    // Ledger time stands still during the audit, which may be long.
    assert_sane_time(&network, 1).await;
    audit::assert_nothing_lost(&network, &NODES, &acknowledged).await;
}
