//! A follower that gets too little processor time under load, and whose signature the majority
//! needs.

use std::{fs, time::Duration};

use anyhow::{Context, ensure};
use precinto_bench_report::{lag::Lag, results::At};
use precinto_cluster_tests::{VOTERS, eventually};
use rustix::process::{Pid, setpriority_process};
use tokio::time::{Instant, sleep};

use crate::{
    drive::drive,
    network::{Bench, fill_workload},
    pace::Pace,
    print_progress, process,
};

/// Niceness of the follower: a tenth of the weight of the other nodes.
const NICE: i32 = 10;

/// Leaves of the log for each committed transaction.
const LEAVES: u64 = 2;

const CAUGHT_UP_WITHIN: Duration = Duration::from_secs(900);

/// Commits `records` authorizations at the leader, as fast as the leader takes them.
pub(crate) async fn measure(records: u64) -> anyhow::Result<Lag> {
    let bench = Bench::start(None).await?;
    let leader = bench.network.leader_among(&VOTERS).await;
    let (slow, slow_client) = bench.targets(At::Follower, leader).pop().context("no follower")?;
    // Linux has a priority for each thread, which new threads inherit.
    for thread in fs::read_dir(format!("/proc/{}/task", bench.pid(slow)?))? {
        let id = Pid::from_raw(thread?.file_name().to_string_lossy().parse()?);
        match setpriority_process(Some(id.context("a thread has the id 0")?), NICE) {
            Err(rustix::io::Errno::SRCH) => {}
            result => result?,
        }
    }
    let workload = fill_workload();
    let nodes = bench.targets(At::Leader, leader);
    let behind = async || {
        let theirs = slow_client.status().await.ok()?;
        let own = nodes[0].1.status().await.ok()?;
        Some(own.log_size.saturating_sub(theirs.log_size) / LEAVES)
    };
    let began = Instant::now();
    let mut most_behind = 0;
    let watch = async {
        loop {
            sleep(Duration::from_secs(1)).await;
            most_behind = most_behind.max(behind().await.unwrap_or(0));
        }
    };
    let pace = Pace::requests(records.div_ceil(workload.batch as u64));
    let tally = tokio::select! {
        tally = drive(&workload, &bench.dataset, &nodes, pace) => tally?,
        never = watch => never,
    };
    let per_second = tally.done() as f64 / began.elapsed().as_secs_f64();
    ensure!(tally.failed().is_empty(), "transactions failed: {:?}", tally.failed());
    eventually("the follower catches up", CAUGHT_UP_WITHIN, async || {
        behind().await.filter(|it| *it == 0)
    })
    .await;
    let peak = |node| process::peak_bytes(bench.pid(node)?);
    let peers = VOTERS.into_iter().filter(|node| *node != slow).map(peak);
    let peer_bytes =
        peers.collect::<anyhow::Result<Vec<_>>>()?.into_iter().min().context("no peer")?;
    let lag = Lag {
        records: tally.done(),
        per_second,
        most_behind,
        follower_bytes: peak(slow)?,
        peer_bytes,
    };
    print_progress(format_args!("{}", lag.table()))?;
    Ok(lag)
}
