//! Commit latency, throughput and elections over the slow links of the chaos test.

use std::time::Duration;

use anyhow::Context;
use clap::{Args, value_parser};
use precinto_bench_report::{
    links::{LinkRun, SlowLinks},
    results::{Arrival, At, RequestResults, Workload},
};
use precinto_chaos::{
    links::{Links, SlowLink},
    namespaces, slow,
};

use crate::{
    network::{Bench, fill_workload},
    print_progress,
};

/// Single transactions are sent on a schedule, at a rate that fills no link.
const SINGLES: Arrival = Arrival::Open { per_second: 20.0 };

/// Options of `precinto-load links`.
#[derive(Debug, Args)]
pub(crate) struct LinkArgs {
    /// Round-trip times between nodes, separated by commas
    #[arg(long, value_delimiter = ',', default_value = "50,200", value_parser = value_parser!(u64).range(..=2_000))]
    round_trip_ms: Vec<u64>,
    /// Rates of each node's access link in Mbit/s, separated by commas
    #[arg(long, value_delimiter = ',', default_value = "2,20", value_parser = value_parser!(u64).range(1..=1_000))]
    mbit: Vec<u64>,
    /// Size of each access link's queue, as the time needed to drain it
    #[arg(long, default_value_t = SlowLink::INTERNATIONAL.queue.as_millis() as u64, value_parser = value_parser!(u64).range(1..=5_000))]
    queue_ms: u64,
    /// Duration of each of the three workloads
    #[arg(long, default_value_t = 10, value_parser = value_parser!(u64).range(1..=600))]
    seconds: u64,
}

/// Restarts this process in new namespaces, and measures a new network for each round-trip time and
/// rate.
pub(crate) async fn measure(args: &LinkArgs) -> anyhow::Result<SlowLinks> {
    let (capabilities, reason) = namespaces::enter()?;
    let reason = reason.unwrap_or_default();
    let links =
        capabilities.links.with_context(|| format!("namespaces are not allowed ({reason})"))?;
    let mut rows = Vec::new();
    for &round_trip_ms in &args.round_trip_ms {
        for &mbit in &args.mbit {
            rows.push(row(&links, args, round_trip_ms, mbit).await?);
        }
    }
    let results = SlowLinks { queue_ms: args.queue_ms, rows };
    print_progress(format_args!("{}", results.table()))?;
    Ok(results)
}

async fn row(
    links: &Links,
    args: &LinkArgs,
    round_trip_ms: u64,
    mbit_per_second: u64,
) -> anyhow::Result<LinkRun> {
    let link = SlowLink {
        round_trip: Duration::from_millis(round_trip_ms),
        kbit_per_second: mbit_per_second * 1_000,
        queue: Duration::from_millis(args.queue_ms),
    };
    print_progress(format_args!("{link}"))?;
    let bench = Bench::boot(slow::network(links, link).await).await;
    let first_term = slow::term(&bench.network).await;
    let seconds = args.seconds as f64;
    let singles =
        |at| Workload { arrival: SINGLES, clients: 64, batch: 1, at, seconds, ..fill_workload() };
    let at_leader = certify(&bench, singles(At::Leader)).await?;
    let at_follower = certify(&bench, singles(At::Follower)).await?;
    let import = slow::import(&bench.network).await;
    print_progress(format_args!("{import:.1?}"))?;
    let batches = Workload { clients: 9, batch: 100, seconds, ..fill_workload() };
    let batches = certify(&bench, batches).await?;
    Ok(LinkRun {
        round_trip_ms,
        mbit_per_second,
        at_leader,
        at_follower,
        batches,
        import_s: import.committed.ok().map(|it| it.as_secs_f64()),
        delivered_s: import.delivered.map(|it| it.as_secs_f64()),
        import_elections: import.elections,
        elections: slow::term(&bench.network).await - first_term,
    })
}

async fn certify(bench: &Bench, workload: Workload) -> anyhow::Result<RequestResults> {
    let mut point = bench.measure(&workload).await?;
    crate::print_point(&point)?;
    point.done.pop().context("no transaction was sent")
}
