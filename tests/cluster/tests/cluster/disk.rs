//! A node whose disk is full.

use std::{
    fs::File,
    io::{ErrorKind, Write},
    path::Path,
};

use precinto_client::ClientError;
use precinto_cluster_tests::{
    Author, LEARNER, Load, NODES, Network, PATIENCE, VOTERS, audit, can_make_small_disks,
    eventually,
};

/// Holds three databases with their preallocated logs, and the reserve.
pub(crate) const DISK_MIB: u64 = 400;

/// Configures the smallest allowed reserve of disk space.
pub(crate) const RESERVE: (&str, &str) = ("# reserve_mib = 256", "reserve_mib = 64");

const SOME: usize = 20;

/// Writes to `file` until the disk is full.
pub(crate) fn fill(file: &Path) {
    let mut file = File::create(file).unwrap();
    let bytes = vec![7; 1024 * 1024];
    loop {
        match file.write_all(&bytes) {
            Ok(()) => {}
            Err(error) if error.kind() == ErrorKind::StorageFull => return,
            Err(error) => panic!("{error}"),
        }
    }
}

#[tokio::test]
async fn a_leader_whose_disk_fills_up_reads_on_gives_way_and_recovers() {
    if !can_make_small_disks() {
        return precinto_cluster_tests::skip(
            "disk::full_leader",
            "users cannot mount a tmpfs with unshare",
        );
    }
    let mut network = Network::make().await;
    for id in VOTERS {
        network.use_small_disk(id, DISK_MIB);
        network.node(id).configure(RESERVE.0, RESERVE.1);
    }
    for id in NODES {
        network.boot(id);
    }
    network.ready(&NODES).await;
    let author = Author::enrol(&network, LEARNER).await;
    let full = network.leader_among(&VOTERS).await;
    let others: Vec<u64> = VOTERS.into_iter().filter(|id| *id != full).collect();
    let own = author.certify("OWN");
    let clients = [others[0], others[1], LEARNER].map(|id| network.client(id));
    let mut load = Load::start(author, clients.into());
    load.await_commits(SOME).await;

    let filler = network.node(full).data_in_use().join("filler");
    let filled = filler.clone();
    tokio::task::spawn_blocking(move || fill(&filled)).await.unwrap();
    let client = network.client(full);
    eventually("the node says that its disk is full", PATIENCE, async || {
        let told = client.readiness().await.ok()?;
        (told.disk_full && !told.ready).then_some(())
    })
    .await;
    assert_ne!(network.leader_among(&others).await, full);
    load.await_commits(SOME).await;

    // The node still serves reads, but accepts no transactions and acknowledges no entries.
    let refused = client.submit(&own, None).await.unwrap_err();
    let ClientError::Problem(problem) = &refused else { panic!("{refused:?}") };
    assert_eq!((&problem.code[..], problem.status, problem.retryable), ("disk-full", 503, true));
    let height = network.status(full).await.as_of.height;
    load.await_commits(SOME).await;
    assert_eq!(network.status(full).await.as_of.height, height);
    assert!(client.block(height).await.is_ok());
    let metrics = network.node(full).metrics().await;
    assert_eq!(metrics.value("precinto_disk_full"), 1.0);
    assert_eq!(metrics.value("precinto_alarms_total{kind=\"disk-full\"}"), 1.0);

    std::fs::remove_file(&filler).unwrap();
    network.ready(&[full]).await;
    load.await_commits(SOME).await;
    let acknowledged = load.finish().await;
    audit::assert_nothing_lost(&network, &NODES, &acknowledged).await;
    assert!(network.node(full).log().contains("there is room on the disk again"));
}
