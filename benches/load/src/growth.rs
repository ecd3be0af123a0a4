//! Measures the resource use and speed of a network with many records.

use std::time::Duration;

use anyhow::{Context, ensure};
use precinto_bench_report::results::{
    Arrival, At, FillResult, GrowthRun, Keys, Kind, Mix, Workload,
};
use precinto_cluster_tests::{LEARNER, VOTERS, eventually};
use serde_json::Value;
use tokio::{
    task::spawn_blocking,
    time::{Instant, sleep},
};

use crate::{
    dataset::EXPIRES_AFTER_MS,
    drive::drive,
    failover::{READY_WITHIN, start},
    machine,
    network::{Bench, fill_workload},
    pace::Pace,
    print_progress, process,
    request::{Outcome, query},
};

/// Environment variable with the number of Raft entries that a node retains below its synced
/// ledger.
const KEEP_ENTRIES: &str = "PRECINTO_KEEP_ENTRIES";

/// The message that a node logs after it has installed a snapshot.
const SNAPSHOT_TAKEN: &str = "a snapshot took over";

/// Time limit for a message to appear in a node's log.
const LOGGED_WITHIN: Duration = Duration::from_secs(10);

/// Metric of the first entry that a node keeps.
const FIRST_INDEX: &str = "precinto_raft_first_index";

/// Number of retained entries that is so small that the joining learner always needs a snapshot.
const FEW_ENTRIES: &str = "4";

/// Time limit for a node to compact its Raft log, which happens after it syncs its ledger.
const COMPACTED_WITHIN: Duration = Duration::from_secs(60);

/// Number of single-transaction blocks that remove all expired replay entries. Each block removes
/// about 8,000.
const CLEANUP_BLOCKS: u64 = 20;

/// Compaction counts as finished when the disk use is constant for this long.
const QUIET: Duration = Duration::from_secs(3);

/// Time limit for compaction to finish.
const QUIET_WITHIN: Duration = Duration::from_secs(120);

/// Duration of the measurement of idle CPU use.
const IDLE: Duration = Duration::from_secs(4);

/// Fills a new network, and measures its disk use and memory once it is idle.
pub(crate) async fn fill(records: u64) -> anyhow::Result<(Bench, FillResult)> {
    let bench = Bench::start(None).await?;
    let fill_per_second = bench.fill(records).await?;
    print_progress(format_args!("{records} records: filled, {fill_per_second:.0} a second"))?;
    await_compaction(&bench).await?;
    let disk = bench.disk(VOTERS[0]);
    let idle_rss_bytes = bench.rss_bytes()?;
    print_progress(format_args!(
        "{records} records: {} MB of memory when idle",
        idle_rss_bytes / 1_000_000
    ))?;
    Ok((bench, FillResult { records, fill_per_second, disk, idle_rss_bytes }))
}

/// Fills a new network and measures it. Each workload runs for `seconds`.
pub(crate) async fn measure(records: u64, seconds: f64) -> anyhow::Result<GrowthRun> {
    let (mut bench, FillResult { fill_per_second, disk, idle_rss_bytes, .. }) =
        fill(records).await?;
    let idle_cpu_us_per_second = idle_cpu(&bench).await?;
    let sync = machine::sync_time(bench.network.root())?;

    let mut points = Vec::new();
    for workload in workloads(seconds) {
        points.push(bench.measure(&workload).await?);
    }
    let restarted = restart_all(&mut bench).await?;
    let join_ms = join(&mut bench).await?;
    let joined_rss_bytes = process::rss_bytes(bench.pid(LEARNER)?)?;
    let audited_per_second = audit(&mut bench).await?;
    print_progress(format_args!(
        "{records} records: {} bytes of ledger, restart {:.0} ms, join {join_ms:.0} ms, \
         {audited_per_second:.0} audited a second",
        disk.ledger_bytes, restarted.took_ms
    ))?;
    Ok(GrowthRun {
        records,
        fill_per_second,
        points,
        disk,
        idle_rss_bytes,
        idle_cpu_us_per_second,
        restart_ms: restarted.took_ms,
        restarted_rss_bytes: restarted.rss_bytes,
        join_ms,
        joined_rss_bytes,
        audited_per_second,
        sync,
    })
}

/// Returns the workloads for each ledger size: single clients for latency, and many clients for
/// throughput.
fn workloads(seconds: f64) -> Vec<Workload> {
    let workload = |kind, clients, batch, at| Workload {
        arrival: Arrival::Closed,
        clients,
        batch,
        mix: Mix::only(kind),
        keys: Keys::Uniform,
        at,
        endorse: false,
        attest: true,
        seconds,
    };
    vec![
        workload(Kind::Status, 1, 1, At::Follower),
        workload(Kind::History, 1, 1, At::Follower),
        workload(Kind::Linearizable, 1, 1, At::Follower),
        workload(Kind::Status, 32, 1, At::Follower),
        workload(Kind::Certify, 1, 1, At::Follower),
        workload(Kind::Certify, 4, 100, At::Spread),
    ]
}

/// Waits until the fill's replay entries are removed and compaction has finished.
async fn await_compaction(bench: &Bench) -> anyhow::Result<()> {
    sleep(Duration::from_millis(EXPIRES_AFTER_MS) + Duration::from_secs(1)).await;
    commit_cleanup_blocks(bench).await?;
    let mut before = (Instant::now(), bench.disk(VOTERS[0]));
    eventually("the disk comes to rest", QUIET_WITHIN, async || {
        let disk = bench.disk(VOTERS[0]);
        if disk != before.1 {
            before = (Instant::now(), disk);
        }
        (before.0.elapsed() >= QUIET).then_some(())
    })
    .await;
    Ok(())
}

/// Commits a few blocks.
async fn commit_cleanup_blocks(bench: &Bench) -> anyhow::Result<()> {
    let workload = Workload { batch: 1, clients: 1, ..fill_workload() };
    let nodes = bench.targets(At::Spread, VOTERS[0]);
    drive(&workload, &bench.dataset, &nodes, Pace::requests(CLEANUP_BLOCKS)).await?;
    Ok(())
}

/// A voter after its restart.
struct RestartResult {
    took_ms: f64,
    rss_bytes: u64,
}

/// Restarts each voter with a short Raft log, and waits for the compaction. Returns the first
/// voter's measurements.
async fn restart_all(bench: &mut Bench) -> anyhow::Result<RestartResult> {
    bench.network.set_environment(&[(KEEP_ENTRIES, FEW_ENTRIES)]);
    let mut first = None;
    for voter in VOTERS {
        bench.network.terminate(voter);
        ensure!(bench.network.ended(voter).await.success(), "node {voter} did not stop in order");
        let took_ms = start(bench, voter).await;
        let rss_bytes = process::rss_bytes(bench.pid(voter)?)?;
        first.get_or_insert(RestartResult { took_ms, rss_bytes });
    }
    bench.network.leader_among(&VOTERS).await;
    commit_cleanup_blocks(bench).await?;
    for voter in VOTERS {
        let node = bench.network.node(voter);
        eventually("the Raft log is short", COMPACTED_WITHIN, async || {
            (node.metrics().await.value(FIRST_INDEX) > 1.0).then_some(())
        })
        .await;
    }
    first.context("a network has voters")
}

/// Stops a voter, and audits the whole ledger from its directory. Returns the transactions per
/// second, including the time to compile the contracts.
async fn audit(bench: &mut Bench) -> anyhow::Result<f64> {
    let voter = VOTERS[0];
    bench.network.terminate(voter);
    ensure!(bench.network.ended(voter).await.success(), "node {voter} did not stop in order");
    let mut command = bench.network.program().command(["--json", "audit", "--from"]);
    command.arg(bench.network.node(voter).directory());
    command.arg("--genesis").arg(bench.network.directory().join("genesis.cbor"));
    command.arg("--to").arg(bench.network.root().join("audit"));
    let began = Instant::now();
    let output = spawn_blocking(move || command.output()).await??;
    let took = began.elapsed();
    let summary: Value = serde_json::from_slice(&output.stdout)
        .with_context(|| String::from_utf8_lossy(&output.stderr).into_owned())?;
    let transactions = summary["transactions"].as_f64().context("a summary counts transactions")?;
    ensure!(summary["findings"].as_array().is_some_and(Vec::is_empty), "it differs: {summary}");
    Ok(transactions / took.as_secs_f64())
}

/// Returns the CPU microseconds per second of the busiest voter while there are no requests.
async fn idle_cpu(bench: &Bench) -> anyhow::Result<f64> {
    let before = bench.usages()?;
    sleep(IDLE).await;
    let after = bench.usages()?;
    let spent = before.iter().zip(&after).map(|((_, before), (_, after))| after.since(before).0);
    Ok(spent.fold(0.0, f64::max) / IDLE.as_secs_f64())
}

/// Starts the learner for the first time. Returns the milliseconds until it has caught up and
/// serves a query.
async fn join(bench: &mut Bench) -> anyhow::Result<f64> {
    let height = bench.network.status(VOTERS[0]).await.as_of.height;
    let record = bench.dataset.record(0);
    let began = Instant::now();
    bench.network.boot(LEARNER);
    let client = bench.network.client(LEARNER);
    eventually("the learner has joined", READY_WITHIN, async || {
        let status = client.status().await.ok()?;
        let outcome = query(&client, Kind::Status, &record).await;
        (status.as_of.height >= height && outcome == Outcome { done: 1, ..Outcome::default() })
            .then_some(())
    })
    .await;
    let took = began.elapsed();
    // The log message appears slightly later.
    let node = bench.network.node(LEARNER);
    eventually("the learner took a snapshot, not the log", LOGGED_WITHIN, async || {
        node.log().contains(SNAPSHOT_TAKEN).then_some(())
    })
    .await;
    Ok(took.as_secs_f64() * 1e3)
}
