//! Networks of 5 and 8 members with one node each: speed, traffic and disk use.

use std::time::Duration;

use anyhow::{Context, ensure};
use precinto_bench_report::{
    members::{Load, Members, Size, Traffic},
    results::{At, Workload},
};
use precinto_cluster_tests::{Network, audit, eventually};
use tempfile::TempDir;
use tokio::time::sleep;

use crate::{
    failover,
    network::{Bench, fill_workload},
    print_point, print_progress,
    suite::RunSize,
};

/// The shipped network of eight members. Its first five nodes are voters, and the others are
/// learners.
const TEMPLATE: &str = include_str!("../../../network-configs/cadena.toml");

/// Numbers of members. [`crate::suite`] measures three members.
const SIZES: [usize; 2] = [5, 8];

const PEER_BYTES: &str = "precinto_peer_bytes_total";

/// Wait for current traffic counters: a node updates them once a second.
const COUNTERS_UPDATED: Duration = Duration::from_millis(1_200);

/// Time without a change of size after which compaction counts as finished.
const QUIET: Duration = Duration::from_secs(1);

const QUIET_WITHIN: Duration = Duration::from_secs(120);

/// Measures each size on a new network.
pub(crate) async fn measure(quick: bool) -> anyhow::Result<Members> {
    let mut sizes = Vec::new();
    for members in SIZES {
        print_progress(format_args!("{members} members"))?;
        sizes.push(measure_size(members, 1.5 * RunSize::new(quick).seconds).await?);
    }
    Ok(Members { sizes })
}

async fn measure_size(members: usize, seconds: f64) -> anyhow::Result<Size> {
    let text = network_file(members);
    let directory = TempDir::with_prefix("precinto-members-")?;
    let file = directory.path().join("network.toml");
    std::fs::write(&file, &text)?;
    let network = Network::make_of(&file.to_string_lossy()).await;
    let nodes = network.ids();
    ensure!(nodes.len() == members, "the template has no network of {members} members");
    let mut bench = Bench::boot_nodes(network, nodes).await;

    let workload = |clients, batch, at| Workload { clients, batch, at, seconds, ..fill_workload() };
    let empty_bytes = ledger_bytes(&mut bench).await?;
    let one = load(&bench, &workload(1, 1, At::Follower)).await?;
    let singles = load(&bench, &workload(256, 1, At::Spread)).await?;
    let batches = load(&bench, &workload(8, 500, At::Spread)).await?;
    let ledger_bytes = ledger_bytes(&mut bench).await?.saturating_sub(empty_bytes);
    let voters = voters(&text);
    let records = bench.dataset.generated();
    Ok(Size { members, voters, one, singles, batches, records, ledger_bytes })
}

/// Returns the template reduced to its first `members` nodes and their members.
fn network_file(members: usize) -> String {
    let tables = || TEMPLATE.split("\n\n");
    let nodes: Vec<&str> =
        tables().filter(|table| table.starts_with("[[nodes]]")).take(members).collect();
    let kept = tables().filter(|table| match table.strip_prefix("[[members]]\nid = ") {
        Some(rest) => rest.lines().next().is_some_and(|id| nodes.iter().any(|it| it.contains(id))),
        None => !table.starts_with("[[nodes]]") || nodes.contains(table),
    });
    kept.collect::<Vec<_>>().join("\n\n")
}

fn voters(network_file: &str) -> usize {
    network_file.matches("role = \"voter\"").count()
}

/// Measures a workload and the traffic that it causes. Fails unless every transaction is committed.
async fn load(bench: &Bench, workload: &Workload) -> anyhow::Result<Load> {
    let before = traffic(bench).await?;
    let generated = bench.dataset.generated();
    let point = bench.measure(workload).await?;
    print_point(&point)?;
    let done = point.done.first().context("no transaction was submitted")?.clone();
    ensure!(done.failed.is_empty(), "failed to commit transactions: {:?}", done.failed);
    let after = traffic(bench).await?;
    // Both this count and the traffic counters include the warm-up.
    let transactions = (bench.dataset.generated() - generated) as f64;
    let traffic = after.iter().zip(before).map(|(after, before)| Traffic {
        sent: (after.sent - before.sent) / transactions,
        received: (after.received - before.received) / transactions,
    });
    Ok(Load { done, nodes: point.nodes.into_iter().zip(traffic).collect() })
}

/// Returns the bytes that each node has exchanged with its peers, once all nodes have the same
/// blocks.
async fn traffic(bench: &Bench) -> anyhow::Result<Vec<Traffic>> {
    audit::assert_agreement(&bench.network, &bench.nodes).await;
    sleep(COUNTERS_UPDATED).await;
    let mut all = Vec::new();
    for &id in &bench.nodes {
        let metrics = bench.network.node(id).metrics().await;
        let sent = metrics.sum(PEER_BYTES, "direction=\"out\"");
        let received = metrics.sum(PEER_BYTES, "direction=\"in\"");
        ensure!(sent > 0.0 && received > 0.0, "node {id} reports no {PEER_BYTES}");
        all.push(Traffic { sent, received });
    }
    Ok(all)
}

/// Returns the size of the last node's ledger after a restart, which moves the write-ahead log into
/// compressed tables.
async fn ledger_bytes(bench: &mut Bench) -> anyhow::Result<u64> {
    let id = *bench.nodes.last().context("the network has no node")?;
    bench.network.terminate(id);
    ensure!(bench.network.ended(id).await.success(), "node {id} did not stop cleanly");
    failover::start(bench, id).await;
    bench.network.connected(id, &bench.nodes).await;
    let settled = eventually("compaction ends", QUIET_WITHIN, async || {
        let before = bench.disk(id).ledger_bytes;
        sleep(QUIET).await;
        (bench.disk(id).ledger_bytes == before).then_some(before)
    });
    Ok(settled.await)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_size_has_one_node_per_member_and_at_most_five_voters() {
        for members in SIZES {
            let text = network_file(members);
            assert_eq!(text.matches("[[members]]").count(), members);
            assert_eq!(text.matches("[[nodes]]").count(), members);
            assert_eq!(voters(&text), members.min(5));
        }
        assert_eq!(network_file(8), TEMPLATE);
    }
}
