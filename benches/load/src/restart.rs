//! The restart of a node with many control results, also on a network that an earlier run has
//! filled.

use std::{
    fs,
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use precinto_bench_report::scale::Restart;
use precinto_client::{Client, Consistency, types::ScoreOptions};
use precinto_cluster_tests::Network;
use serde_json::value::RawValue;
use tokio::time::sleep;

use crate::{
    pauses, print_progress,
    process::{self, Usage},
};

/// The measured node, and its partner.
pub(crate) const NODES: [u64; 2] = [1, 2];

/// Longest wait for one condition.
const PATIENCE: Duration = Duration::from_secs(3600);

/// The file of a kept network that has its [`Probe`].
const PROBE: &str = "probe.json";

/// The data for the requests that detect when the restarted node serves again.
pub(crate) struct Probe {
    /// Control results of each member.
    pub(crate) each: usize,
    /// Reference of a partner's result.
    pub(crate) reference: String,
    /// A declaration, as JSON.
    pub(crate) declaration: String,
}

impl Probe {
    /// Reads the probe of a kept network.
    pub(crate) fn read(directory: &Path) -> anyhow::Result<Probe> {
        let file = fs::read(directory.join(PROBE));
        let file =
            file.with_context(|| format!("{} is not a kept network", directory.display()))?;
        let (each, reference, declaration) = serde_json::from_slice(&file)?;
        Ok(Probe { each, reference, declaration })
    }

    /// Waits until the node scores the declaration, and returns the number of results that its
    /// rates count.
    pub(crate) async fn scores(&self, client: &Client) -> anyhow::Result<u64> {
        let declaration = [RawValue::from_string(self.declaration.clone())?];
        let score = async || client.score(&declaration, &ScoreOptions::default()).await;
        until("the node scores", Instant::now(), async || score().await.is_ok()).await?;
        Ok(score().await?.results)
    }
}

/// Starts the stopped node, and sends it all four kinds of request until it has responded to each.
pub(crate) async fn measure(network: &mut Network, probe: &Probe) -> anyhow::Result<Restart> {
    let client = network.client(NODES[0]);
    let began = Instant::now();
    let declaration = [RawValue::from_string(probe.declaration.clone())?];
    network.boot(NODES[0]);
    let pid = network.node(NODES[0]).pid().context("the node has ended")?;
    let before = Usage::of(pid)?;
    let (aeo_s, search_s, exchange_s, scoring_s) = tokio::try_join!(
        until("an authorization is found", began, async || {
            client.aeo_number("uy-dna", "LIST-0", Consistency::Linearizable).await.is_ok()
        }),
        until("a partner's result is found", began, async || {
            let found = client.search(&probe.reference, 20).await;
            found.is_ok_and(|it| !it.indexing && !it.records.is_empty())
        }),
        until("all deliveries are counted", began, async || has_all(&client, probe.each).await),
        until("the node scores", began, async || {
            client.score(&declaration, &ScoreOptions::default()).await.is_ok()
        }),
    )?;
    let cpu_s = Usage::of(pid)?.since(&before).0 / 1e6;
    let peak_bytes = process::peak_bytes(pid)?;
    Ok(Restart { aeo_s, search_s, exchange_s, scoring_s, cpu_s, peak_bytes })
}

/// Stops a node gracefully.
pub(crate) async fn stop(network: &mut Network, node: u64) -> anyhow::Result<()> {
    network.terminate(node);
    ensure!(network.ended(node).await.success(), "node {node} did not stop in order");
    Ok(())
}

/// Stops a network, and moves it to the new directory `to`.
pub(crate) async fn keep(mut network: Network, probe: &Probe, to: &Path) -> anyhow::Result<()> {
    for node in network.ids() {
        stop(&mut network, node).await?;
    }
    let probe = serde_json::to_vec(&(probe.each, &probe.reference, &probe.declaration))?;
    fs::write(network.directory().join(PROBE), probe)?;
    fs::rename(network.directory(), to).with_context(|| format!("cannot keep {}", to.display()))
}

/// Measures the restart on a kept network, once the partner's node has finished its own start.
pub(crate) async fn of_kept(directory: &Path, with_pauses: bool) -> anyhow::Result<Restart> {
    let probe = Probe::read(directory)?;
    let mut network = Network::founded_by(|_, _, _| directory.to_owned()).await;
    network.boot_all().await;
    let partner = network.node(NODES[1]).pid().context("the partner's node has ended")?;
    process::idle(partner).await?;
    stop(&mut network, NODES[0]).await?;
    let restart = measure(&mut network, &probe).await?;
    print_progress(format_args!("{restart:.1?}"))?;
    if with_pauses {
        let pauses = pauses::measure(&network, &probe).await?;
        let pid = network.node(NODES[0]).pid().context("the node has ended")?;
        print_progress(format_args!("{pauses:.2?}, peak memory {}", process::peak_bytes(pid)?))?;
    }
    for node in NODES {
        stop(&mut network, node).await?;
    }
    Ok(restart)
}

/// Whether the node has delivered and received `each` results.
pub(crate) async fn has_all(client: &Client, each: usize) -> bool {
    let Ok(status) = client.exchange().await else { return false };
    status.partners.iter().any(|it| [it.total.given, it.total.held] == [each as u64; 2])
}

/// Returns the seconds from `began` until a condition holds.
pub(crate) async fn until(
    what: &str,
    began: Instant,
    holds: impl AsyncFn() -> bool,
) -> anyhow::Result<f64> {
    while !holds().await {
        ensure!(began.elapsed() < PATIENCE, "timed out waiting until {what}");
        sleep(Duration::from_millis(100)).await;
    }
    Ok(began.elapsed().as_secs_f64())
}
