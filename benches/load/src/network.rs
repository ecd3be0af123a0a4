//! The measured network: the development network's three voters or other nodes, each a process of
//! its own.

use std::{path::PathBuf, sync::Arc, time::Duration};

use anyhow::{Context, bail};
use precinto_bench_report::results::{
    Arrival, At, DiskUse, Keys, Kind, Mix, NodeCost, Point, Workload,
};
use precinto_client::Client;
use precinto_cluster_tests::{Network, VOTERS, audit, network_configs};
use tokio::time::Instant;

use crate::{
    dataset::Dataset,
    drive::drive,
    machine,
    pace::Pace,
    process::{self, Usage},
};

/// Duration of the load before each measurement, which opens connections and fills caches.
const WARM_UP: Duration = Duration::from_millis(500);

/// Environment variable that stops a node from signing checkpoints.
const UNSIGNED: &str = "PRECINTO_UNSIGNED";

/// Transactions of one request while a network is filled.
const FILL_BATCH: u64 = 500;

/// Number of clients that fill a network.
const FILL_CLIENTS: usize = 6;

/// Requests after which all clients wait for each other. Raft does not wait for a follower's
/// execution, so the slowest node of a saturated machine would otherwise fall behind until its
/// clients time out.
const FILL_ROUND: u64 = 100;

/// A network, and the records on it. The development network's learner is not started.
pub(crate) struct Bench {
    pub(crate) network: Network,
    /// The nodes that are started, loaded and measured.
    pub(crate) nodes: Vec<u64>,
    pub(crate) dataset: Arc<Dataset>,
}

impl Bench {
    /// Starts the development network, optionally with another policy for the method `certify`.
    pub(crate) async fn start(certify_policy: Option<&str>) -> anyhow::Result<Bench> {
        Ok(Self::boot(match certify_policy {
            None => Network::make().await,
            Some(policy) => with_policy(policy).await?,
        })
        .await)
    }

    /// Starts a network whose nodes sign no checkpoints.
    pub(crate) async fn unsigned() -> Bench {
        let mut network = Network::make().await;
        network.set_environment(&[(UNSIGNED, "1")]);
        Self::boot(network).await
    }

    /// Starts the voters of `network`, and enrols an officer of each voter's member.
    pub(crate) async fn boot(network: Network) -> Bench {
        Self::boot_nodes(network, VOTERS.to_vec()).await
    }

    /// Starts `nodes`, which must include [`VOTERS`], and enrols an officer of each node's member.
    pub(crate) async fn boot_nodes(mut network: Network, nodes: Vec<u64>) -> Bench {
        for &id in &nodes {
            network.boot(id);
        }
        network.ready(&nodes).await;
        for &id in &nodes {
            network.connected(id, &nodes).await;
        }
        let dataset = Arc::new(Dataset::new(&network).await);
        Bench { network, nodes, dataset }
    }

    /// Commits certifications until the ledger has at least `records`. Returns the commits per
    /// second.
    pub(crate) async fn fill(&self, records: u64) -> anyhow::Result<f64> {
        let missing = records.saturating_sub(self.dataset.generated());
        let batch = FILL_BATCH.min(missing.max(1));
        let workload = Workload { batch: batch as usize, ..fill_workload() };
        let nodes = self.targets(At::Spread, VOTERS[0]);
        let requests = missing.div_ceil(batch);
        let began = Instant::now();
        let mut done = 0;
        for sent in (0..requests).step_by(FILL_ROUND as usize) {
            let pace = Pace::requests(FILL_ROUND.min(requests - sent));
            let tally = drive(&workload, &self.dataset, &nodes, pace).await?;
            if !tally.failed().is_empty() {
                bail!("the network was not filled: {:?}", tally.failed());
            }
            done += tally.done();
        }
        let per_second = done as f64 / began.elapsed().as_secs_f64();
        // Wait for all nodes, because any node may be queried for any record.
        audit::assert_agreement(&self.network, &self.nodes).await;
        self.dataset.mark_all_committed();
        Ok(per_second)
    }

    /// Measures a workload.
    pub(crate) async fn measure(&self, workload: &Workload) -> anyhow::Result<Point> {
        let records = self.dataset.generated();
        let sync = machine::sync_time(self.network.root())?;
        let leader = self.network.leader_among(&self.nodes).await;
        let nodes = self.targets(workload.at, leader);
        drive(workload, &self.dataset, &nodes, pace(workload, WARM_UP)).await?;

        let before = self.usages()?;
        let own = Usage::of(std::process::id())?;
        let began = Instant::now();
        let time = Duration::from_secs_f64(workload.seconds);
        let tally = drive(workload, &self.dataset, &nodes, pace(workload, time)).await?;
        let seconds = began.elapsed().as_secs_f64();
        let (own, _) = Usage::of(std::process::id())?.since(&own);
        let done = tally.done().max(1) as f64;
        let mut costs = Vec::new();
        for ((id, before), (_, after)) in before.iter().zip(self.usages()?) {
            let (all, threads) = after.since(before);
            costs.push(NodeCost {
                node: *id,
                leads: *id == leader,
                cpu_us: all / done,
                threads_us: threads.into_iter().map(|(name, us)| (name, us / done)).collect(),
                rss_bytes: process::rss_bytes(self.pid(*id)?)?,
            });
        }
        Ok(Point {
            workload: workload.clone(),
            records,
            seconds,
            done: tally.figures(seconds),
            nodes: costs,
            generator_cpu_us: own / done,
            sync,
        })
    }

    /// Returns the ids and clients of the nodes that receive requests.
    pub(crate) fn targets(&self, at: At, leader: u64) -> Vec<(u64, Client)> {
        let ids = self.nodes.iter().copied().filter(|id| match at {
            At::Leader => *id == leader,
            At::Follower => *id == follower(leader),
            At::Spread => true,
        });
        ids.map(|id| (id, self.network.client(id))).collect()
    }

    /// CPU time of each node so far.
    pub(crate) fn usages(&self) -> anyhow::Result<Vec<(u64, Usage)>> {
        self.nodes.iter().map(|&id| Ok((id, Usage::of(self.pid(id)?)?))).collect()
    }

    /// Returns the largest resident memory of any node, in bytes.
    pub(crate) fn rss_bytes(&self) -> anyhow::Result<u64> {
        let all = self.nodes.iter().map(|&id| process::rss_bytes(self.pid(id)?));
        all.collect::<anyhow::Result<Vec<_>>>()?.into_iter().max().context("no voter")
    }

    /// The process of a node.
    pub(crate) fn pid(&self, id: u64) -> anyhow::Result<u32> {
        self.network.node(id).pid().with_context(|| format!("node {id} does not run"))
    }

    /// Returns a node's disk use, without the compiled modules and the ballast, which do not grow.
    pub(crate) fn disk(&self, id: u64) -> DiskUse {
        let data = self.network.node(id).directory().join("data");
        let entries = std::fs::read_dir(&data).into_iter().flatten().flatten();
        let ledgers = entries.map(|entry| entry.path()).filter(|path| {
            let name = path.file_name().and_then(|name| name.to_str());
            name.is_some_and(|name| name.starts_with("ledger-"))
        });
        DiskUse {
            ledger_bytes: ledgers.map(|ledger| process::bytes_below(&ledger)).sum(),
            raft_bytes: process::bytes_below(&data.join("raft")),
        }
    }
}

/// Returns the workload that fills a network through all voters.
pub(crate) fn fill_workload() -> Workload {
    Workload {
        arrival: Arrival::Closed,
        clients: FILL_CLIENTS,
        batch: FILL_BATCH as usize,
        mix: Mix::only(Kind::Certify),
        keys: Keys::Uniform,
        at: At::Spread,
        endorse: false,
        attest: true,
        seconds: 0.0,
    }
}

/// A voter that does not lead.
fn follower(leader: u64) -> u64 {
    VOTERS.into_iter().find(|id| *id != leader).unwrap_or(leader)
}

fn pace(workload: &Workload, time: Duration) -> Pace {
    match workload.arrival {
        Arrival::Closed => Pace::closed(time),
        Arrival::Open { per_second } => {
            Pace::open(per_second, time, workload.clients, Duration::ZERO)
        }
    }
}

/// The development network with another policy of `certify`.
async fn with_policy(policy: &str) -> anyhow::Result<Network> {
    let shipped = network_configs().join("dev.toml");
    let text = std::fs::read_to_string(&shipped)?;
    let table = "[contracts.aeo]\n";
    if !text.contains(table) {
        bail!("{} has no table of the contract", shipped.display());
    }
    let edited = text.replace(table, &format!("{table}certify = {policy:?}\n"));
    let name = format!("precinto-bench-{}", std::process::id());
    let file: PathBuf = std::env::temp_dir().join(name).with_extension("toml");
    std::fs::write(&file, edited)?;
    let network = Network::make_of(&file.to_string_lossy()).await;
    std::fs::remove_file(file)?;
    Ok(network)
}
