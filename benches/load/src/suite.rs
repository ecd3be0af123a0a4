//! The measurements that docs/assurance/BENCHMARKS.md shows, in their order.

use anyhow::ensure;
use precinto_bench_report::{
    endorsement::Endorsement,
    results::{Arrival, At, Keys, Kind, Mix, NetworkRun, Workload},
    rounds::Rounds,
};
use precinto_cluster_tests::VOTERS;

use crate::{
    drive::drive,
    failover, lists,
    network::{Bench, fill_workload},
    pace::Pace,
    print_point,
};

/// The policy that requires a second member's signature on each certification.
const TWO_MEMBERS: &str = "owner.officer and 1 of others";

/// The size and duration of a benchmark run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RunSize {
    /// Whether the run is only a smoke test.
    quick: bool,
    /// Duration of each workload in one round.
    pub(crate) seconds: f64,
    rounds: usize,
    /// Number of records that clients can query.
    pub(crate) records: u64,
    /// Number of authorizations in the bulk import.
    rows: usize,
    /// Number of control results in the bulk import.
    filed: usize,
    suspensions: usize,
}

impl RunSize {
    /// Returns the settings for a smoke test or for a full run.
    pub(crate) fn new(quick: bool) -> RunSize {
        let (seconds, rounds) = if quick { (1.5, 1) } else { (3.0, 3) };
        let (records, rows, filed, suspensions) =
            if quick { (1_000, 500, 500, 10) } else { (10_000, 10_000, 10_000, 200) };
        RunSize { quick, seconds, rounds, records, rows, filed, suspensions }
    }

    /// Returns a closed loop of single requests.
    fn closed(self, kind: Kind, clients: usize, at: At) -> Workload {
        Workload {
            arrival: Arrival::Closed,
            clients,
            batch: 1,
            mix: Mix::only(kind),
            keys: Keys::Uniform,
            at,
            endorse: false,
            attest: true,
            seconds: self.seconds,
        }
    }

    fn open(self, kind: Kind, per_second: f64, at: At) -> Workload {
        let arrival = Arrival::Open { per_second };
        Workload { arrival, ..self.closed(kind, MAX_CLIENTS, at) }
    }
}

/// Maximum number of concurrent requests in an open loop.
const MAX_CLIENTS: usize = 512;

/// Returns the workloads. A smoke test runs a subset.
fn workloads(run_size: RunSize) -> Vec<Workload> {
    let closed = |kind, clients, at| run_size.closed(kind, clients, at);
    let open = |kind, rate, at| run_size.open(kind, rate, at);
    let batch = |clients, batch, at| Workload { batch, ..closed(Kind::Certify, clients, at) };
    let mixed = |text: &str, workload| Workload {
        mix: text.parse().expect("the mixes below are well-formed"),
        ..workload
    };
    let reading = "certify=10,status=80,history=5,linearizable=5";
    let mut all = vec![
        closed(Kind::Certify, 1, At::Follower),
        closed(Kind::Certify, 256, At::Spread),
        batch(4, 100, At::Spread),
        open(Kind::Certify, 200.0, At::Spread),
        closed(Kind::Status, 64, At::Follower),
        mixed(reading, closed(Kind::Status, 64, At::Spread)),
    ];
    if run_size.quick {
        return all;
    }
    all.extend([
        closed(Kind::Certify, 1, At::Leader),
        closed(Kind::Certify, 8, At::Spread),
        closed(Kind::Certify, 64, At::Spread),
        open(Kind::Certify, 1_000.0, At::Spread),
        closed(Kind::Status, 1, At::Follower),
        closed(Kind::History, 64, At::Follower),
        closed(Kind::Linearizable, 64, At::Follower),
        closed(Kind::Proof, 64, At::Follower),
        mixed("certify=50,status=50", closed(Kind::Status, 64, At::Spread)),
    ]);
    let open = |workload: &Workload| workload.arrival != Arrival::Closed;
    all.sort_by_key(|workload| (open(workload), workload.batch, workload.clients));
    all
}

/// Measures everything, each group on a network of its own.
pub(crate) async fn measure(run_size: RunSize) -> anyhow::Result<NetworkRun> {
    let mut bench = Bench::start(None).await?;
    let fresh_rss_bytes = bench.rss_bytes()?;
    bench.fill(run_size.records).await?;
    let workloads: Vec<_> = workloads(run_size).into_iter().map(|it| (&bench, it)).collect();
    let points = alternate(&workloads, run_size.rounds).await?;
    let failover = failover::measure(&mut bench).await?;
    let news = lists::news(&bench, run_size.suspensions).await?;
    drop(bench);

    let bench = Bench::start(None).await?;
    let lists = lists::measure(&bench, run_size.rows).await?;
    let records = lists::records(&bench, run_size.filed).await?;
    drop(bench);

    Ok(NetworkRun {
        quick: run_size.quick,
        fresh_rss_bytes,
        points,
        failover,
        lists,
        records,
        news,
    })
}

/// Measures each workload once in every round, so that a change of the machine's speed affects all
/// alike.
async fn alternate(workloads: &[(&Bench, Workload)], rounds: usize) -> anyhow::Result<Vec<Rounds>> {
    let mut all = vec![Rounds(Vec::new()); workloads.len()];
    for _ in 0..rounds {
        for ((bench, workload), Rounds(points)) in workloads.iter().zip(&mut all) {
            let point = bench.measure(workload).await?;
            print_point(&point)?;
            points.push(point);
        }
    }
    Ok(all)
}

/// Starts a network on which two members must sign each certification, and fills it with `records`
/// or a few more.
pub(crate) async fn with_endorsement(records: u64) -> anyhow::Result<Bench> {
    let bench = Bench::start(Some(TWO_MEMBERS)).await?;
    let batch = records.clamp(1, 100);
    let workload = Workload { endorse: true, batch: batch as usize, ..fill_workload() };
    let nodes = bench.targets(At::Spread, VOTERS[0]);
    let pace = Pace::requests(records.div_ceil(batch));
    let failed = drive(&workload, &bench.dataset, &nodes, pace).await?.failed();
    ensure!(failed.is_empty(), "the network was not filled: {failed:?}");
    // No record is missing now, so this only waits until every node has them all.
    bench.fill(records).await?;
    Ok(bench)
}

/// Measures batches, concurrent single requests and a lone client, each with one signature and with
/// two, on two networks.
pub(crate) async fn endorsement(run_size: RunSize) -> anyhow::Result<Endorsement> {
    let one = Bench::start(None).await?;
    let two = with_endorsement(run_size.records / 2).await?;
    one.fill(run_size.records / 2).await?;
    let mut workloads = Vec::new();
    for (clients, batch, at) in [(4, 100, At::Spread), (256, 1, At::Spread), (1, 1, At::Leader)] {
        let plain = Workload { batch, ..run_size.closed(Kind::Certify, clients, at) };
        workloads.extend([(&one, plain.clone()), (&two, Workload { endorse: true, ..plain })]);
    }
    Ok(Endorsement { workloads: alternate(&workloads, run_size.rounds).await? })
}
