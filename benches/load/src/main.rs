//! Load generator: starts its own networks of real processes with fsync, and benchmarks them.
//!
//! # Mental model
//! A [`network`] is, by default, the three voters of the development network in a temporary
//! directory. A workload defines the number of clients, the requests, their records and their
//! target nodes. In a closed loop, each client sends its next request when it has a response. In an
//! open loop, requests are sent at a fixed rate, and latency counts from the scheduled send time,
//! so that waiting clients cannot hide a slow network (coordinated omission). [`drive`] runs the
//! workload, [`process`] reads the kernel's statistics for each thread of each node, and
//! [`machine`] measures the disk just before the run.
//!
//! Clients sign their transactions during the run; only [`overload`] signs in advance. Each result
//! includes the generator's own CPU time, because the generator shares the cores with the nodes.
//!
//! # Invariants
//! * A transaction counts only when its response is `committed`. Other responses are counted by
//!   their code.
//! * All networks stop when the generator exits.
#![forbid(unsafe_code)]

mod analytics;
mod binary;
mod dataset;
mod drive;
mod etcd;
mod exchange;
mod expiry;
mod explorer;
mod failover;
mod feed;
mod growth;
mod import;
mod keys;
mod lag;
mod links;
mod lists;
mod machine;
mod members;
mod network;
mod overload;
mod pace;
mod pauses;
mod process;
mod request;
mod restart;
mod scale;
mod screening;
mod suite;
mod window;
mod wire;

use std::{
    fmt,
    io::{Write, stdout},
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use clap::{Args, Parser, Subcommand, ValueEnum};
use precinto_bench_report::{
    directory::machine_of,
    results::{Arrival, At, Keys, MACHINE_FIELD, Mix, Point, Workload},
};
use serde_json::Value;

use crate::{binary::BuildArgs, network::Bench, suite::RunSize};

/// Start networks and benchmark them. Their data goes to TMPDIR, which should be on the disk that
/// you want to measure.
#[derive(Debug, Parser)]
struct Cli {
    /// Write the result to this file, as JSON that also names the build and the machine
    #[arg(long, global = true)]
    out: Option<PathBuf>,
    #[command(flatten)]
    build: BuildArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Describe the machine
    Machine,
    /// Check that a result comes from this build and this machine
    Current {
        /// The result file
        file: PathBuf,
    },
    /// Take another program's result, so that --out adds the build and the machine
    Adopt {
        /// The result: a JSON object
        file: PathBuf,
    },
    /// Run all benchmarks of docs/assurance/BENCHMARKS.md that use a network of three voters
    Network {
        /// Run a short smoke test
        #[arg(long)]
        quick: bool,
    },
    /// Measure the resource use and speed of a network with many records
    Growth {
        /// Number of records
        #[arg(long)]
        records: u64,
        /// Measure only the fill, and the disk use and memory afterwards; the page's tables need a
        /// full run
        #[arg(long)]
        fill_only: bool,
        /// Run a short smoke test
        #[arg(long)]
        quick: bool,
    },
    /// Offer three times the peak load without retries
    Overload {
        /// Run a short smoke test
        #[arg(long)]
        quick: bool,
    },
    /// Compare batches with single requests, and one signature with two
    Endorsement {
        /// Run a short smoke test
        #[arg(long)]
        quick: bool,
    },
    /// Measure the memory of a follower that falls behind under load
    Lag {
        /// Authorizations to commit
        #[arg(long, default_value_t = 500_000)]
        records: u64,
    },
    /// Measure filing, export, training, backup, restart, pauses and memory of a node with many
    /// control results, and with a tenth of them
    Scale {
        /// Control results of both members together
        #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(10_000..))]
        results: u32,
        /// Move the larger network to this new directory afterwards, for `restart`; it must be on
        /// the disk of TMPDIR
        #[arg(long)]
        keep: Option<PathBuf>,
    },
    /// Measure the restart of a network that `scale --keep` has left
    Restart {
        /// The network's directory
        directory: PathBuf,
        /// Also measure the pauses after routine events, which change the network
        #[arg(long)]
        pauses: bool,
    },
    /// File ten years of control results at one node, for `window`
    Decade {
        /// Number of control results
        #[arg(long, default_value_t = 2_000_000, value_parser = clap::value_parser!(u32).range(10_000..))]
        results: u32,
        /// Move the network to this new directory afterwards; it must be on the disk of TMPDIR
        #[arg(long)]
        keep: PathBuf,
    },
    /// Measure training and restart on a copy of a network that `decade` has left: with all
    /// results, and after an upgrade with a window of twelve months
    Window {
        /// The network's directory
        directory: PathBuf,
        /// Binary that replaces --binary after the first measurement
        #[arg(long)]
        upgrade: PathBuf,
    },
    /// Measure the expiry of half of a node's control results, and the pauses meanwhile; needs `cc`
    Expiry {
        /// Control results of both members together
        #[arg(long, default_value_t = 200_000, value_parser = clap::value_parser!(u32).range(10_000..))]
        results: u32,
    },
    /// Measure an etcd cluster of three members: Raft with fsync, but without signatures
    Etcd {
        /// Run a short smoke test
        #[arg(long)]
        quick: bool,
    },
    /// Measure networks of 5 and 8 members
    Members {
        /// Run a short smoke test
        #[arg(long)]
        quick: bool,
    },
    /// Measure the delivery of control results to three partners
    Exchange {
        /// Number of records in each bulk delivery
        #[arg(long, default_value_t = 20_000)]
        records: usize,
    },
    /// Measure the time and memory of checking large tables
    Import {
        /// Rows of each table
        #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(10..))]
        rows: u32,
    },
    /// Measure the recall of risk models on the samples of five seeds
    Recall,
    /// Measure the training time and scoring speed of risk models
    Analytics {
        /// Control results of all members together
        #[arg(long, default_value_t = 100_000)]
        results: usize,
    },
    /// Measure the delay from a partner's seizure to its first flag, and the time that screening
    /// adds to scoring
    Screening {
        /// Control results of both members together
        #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u32).range(2_000..))]
        results: u32,
    },
    /// Measure the response times of the explorer's searches, lists and list checks
    Explorer {
        /// Number of authorizations, and of control results
        #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u32).range(1_000..))]
        records: u32,
    },
    /// Measure the feed of current state: a first copy, the delay of a suspension, and the node's
    /// memory
    Feed {
        /// Number of authorizations
        #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u32).range(i64::from(feed::SUSPENSIONS)..))]
        authorizations: u32,
        /// Number of control results
        #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u32).range(1..))]
        results: u32,
    },
    /// Measure commit latency, throughput and elections over slow links between network namespaces
    Links(links::LinkArgs),
    /// Kill the leader under load; `network` includes this measurement
    Failover,
    /// Measure one workload
    Point(PointArgs),
}

#[derive(Debug, Args)]
struct PointArgs {
    /// Maximum number of concurrent requests
    #[arg(long, default_value_t = 1)]
    clients: usize,
    /// Transactions in each request of kind certify, at most 1000
    #[arg(long, default_value_t = 1)]
    batch: usize,
    /// Send this many requests per second (open loop); by default, each client waits for its
    /// response
    #[arg(long)]
    rate: Option<f64>,
    /// Kinds of request with their weights: certify, status, history, linearizable, proof
    #[arg(long, default_value = "certify")]
    mix: Mix,
    /// Distribution of the queries over the records
    #[arg(long, value_enum, default_value_t = KeysArg::Uniform)]
    keys: KeysArg,
    /// Nodes that receive the requests
    #[arg(long, value_enum, default_value_t = AtArg::Spread)]
    at: AtArg,
    /// Duration in seconds
    #[arg(long, default_value_t = 10.0)]
    seconds: f64,
    /// Number of records to create before the measurement
    #[arg(long, default_value_t = 1000)]
    records: u64,
    /// Disable the signing of checkpoints, to measure its cost
    #[arg(long)]
    unsigned: bool,
    /// Require a second member's signature on each certification; the node collects it
    #[arg(long, conflicts_with = "unsigned")]
    endorse: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum KeysArg {
    /// Query all records equally often
    Uniform,
    /// Query a few records most of the time
    Zipf,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum AtArg {
    /// The leader
    Leader,
    /// One follower
    Follower,
    /// All voters
    Spread,
}

impl From<&PointArgs> for Workload {
    fn from(args: &PointArgs) -> Workload {
        Workload {
            arrival: args.rate.map_or(Arrival::Closed, |per_second| Arrival::Open { per_second }),
            clients: args.clients,
            batch: args.batch,
            mix: args.mix.clone(),
            keys: match args.keys {
                KeysArg::Uniform => Keys::Uniform,
                KeysArg::Zipf => Keys::Zipf,
            },
            at: match args.at {
                AtArg::Leader => At::Leader,
                AtArg::Follower => At::Follower,
                AtArg::Spread => At::Spread,
            },
            endorse: args.endorse,
            attest: !args.unsigned,
            seconds: args.seconds,
        }
    }
}

#[tokio::main(worker_threads = 2)]
async fn main() -> anyhow::Result<()> {
    let cli = Cli::parse();
    cli.build.choose()?;
    let machine = machine::describe(&std::env::temp_dir(), &cli.build.path())?;
    let mut result = match &cli.command {
        Command::Machine => serde_json::to_value(&machine)?,
        Command::Current { file } => {
            let found = machine_of(file)?.identity();
            ensure!(found == machine.identity(), "{} is of {found}", file.display());
            return Ok(());
        }
        Command::Adopt { file } => {
            let bytes =
                std::fs::read(file).with_context(|| format!("cannot read {}", file.display()));
            Value::Object(serde_json::from_slice(&bytes?)?)
        }
        Command::Network { quick } => {
            serde_json::to_value(suite::measure(RunSize::new(*quick)).await?)?
        }
        Command::Growth { records, fill_only: true, .. } => {
            serde_json::to_value(growth::fill(*records).await?.1)?
        }
        Command::Growth { records, fill_only: false, quick } => {
            let seconds = RunSize::new(*quick).seconds;
            serde_json::to_value(growth::measure(*records, seconds).await?)?
        }
        Command::Overload { quick } => serde_json::to_value(overload::measure(*quick).await?)?,
        Command::Endorsement { quick } => {
            let figures = suite::endorsement(RunSize::new(*quick)).await?;
            print_progress(format_args!("{}", figures.table()))?;
            serde_json::to_value(figures)?
        }
        Command::Lag { records } => serde_json::to_value(lag::measure(*records).await?)?,
        Command::Scale { results, keep } => {
            serde_json::to_value(scale::measure(*results as usize, keep.as_deref()).await?)?
        }
        Command::Restart { directory, pauses } => {
            serde_json::to_value(restart::of_kept(directory, *pauses).await?)?
        }
        Command::Decade { results, keep } => window::fill(*results as usize, keep).await?,
        Command::Window { directory, upgrade } => window::measure(directory, upgrade).await?,
        Command::Expiry { results } => expiry::measure(*results as usize).await?,
        Command::Recall => serde_json::to_value(analytics::recall_of_seeds().await?)?,
        Command::Etcd { quick } => serde_json::to_value(etcd::measure(*quick).await?)?,
        Command::Members { quick } => serde_json::to_value(members::measure(*quick).await?)?,
        Command::Exchange { records } => serde_json::to_value(exchange::measure(*records).await?)?,
        Command::Import { rows } => serde_json::to_value(import::measure(*rows as usize).await?)?,
        Command::Analytics { results } => {
            let figures = analytics::measure(*results).await?;
            print_progress(format_args!("{}", figures.table()))?;
            serde_json::to_value(figures)?
        }
        Command::Screening { results } => {
            serde_json::to_value(screening::measure(*results as usize).await?)?
        }
        Command::Explorer { records } => {
            serde_json::to_value(explorer::measure(*records as usize).await?)?
        }
        Command::Feed { authorizations, results } => {
            serde_json::to_value(feed::measure(*authorizations as usize, *results as usize).await?)?
        }
        Command::Links(args) => serde_json::to_value(links::measure(args).await?)?,
        Command::Failover => {
            let mut bench = Bench::start(None).await?;
            bench.fill(RunSize::new(false).records).await?;
            let failover = failover::measure(&mut bench).await?;
            print_progress(format_args!("{failover:.1?}"))?;
            serde_json::to_value(failover)?
        }
        Command::Point(args) => {
            let bench = match args {
                PointArgs { unsigned: true, .. } => Bench::unsigned().await,
                PointArgs { endorse: true, .. } => suite::with_endorsement(args.records).await?,
                _ => Bench::start(None).await?,
            };
            bench.fill(args.records).await?;
            let point = bench.measure(&args.into()).await?;
            print_point(&point)?;
            serde_json::to_value(point)?
        }
    };
    result[MACHINE_FIELD] = serde_json::to_value(machine)?;
    match &cli.out {
        Some(out) => write(out, &result),
        None => Ok(()),
    }
}

fn write(out: &Path, result: &Value) -> anyhow::Result<()> {
    std::fs::write(out, serde_json::to_vec_pretty(result)?)
        .with_context(|| format!("cannot write {}", out.display()))
}

/// Prints a progress line.
pub(crate) fn print_progress(line: fmt::Arguments<'_>) -> anyhow::Result<()> {
    Ok(writeln!(stdout(), "{line}")?)
}

/// Prints the results of a measurement.
pub(crate) fn print_point(point: &Point) -> anyhow::Result<()> {
    let Workload { arrival, clients, batch, at, .. } = &point.workload;
    for done in &point.done {
        let latency = done.latency;
        print_progress(format_args!(
            "{}, {clients} clients x {batch}, {arrival:?}, at {at:?}: {:.0}/s, p50 {:.2} ms, p99 \
             {:.2} ms, p99.9 {:.2} ms, failed {:?}",
            done.kind, done.per_second, latency.p50, latency.p99, latency.p999, done.failed
        ))?;
    }
    for node in &point.nodes {
        let mut threads: Vec<_> = node.threads_us.iter().filter(|(_, us)| **us >= 0.5).collect();
        threads.sort_by(|one, other| other.1.total_cmp(one.1));
        let threads: Vec<_> = threads.iter().map(|(name, us)| format!("{name} {us:.0}")).collect();
        print_progress(format_args!(
            "  node {}{}: {:.0} us each: {}; {} MB",
            node.node,
            if node.leads { " (leader)" } else { "" },
            node.cpu_us,
            threads.join(", "),
            node.rss_bytes / 1_000_000
        ))?;
    }
    print_progress(format_args!(
        "  generator: {:.0} us each; fdatasync p50 {:.0} us",
        point.generator_cpu_us, point.sync.p50_us
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_binary_can_be_named_before_or_after_any_command() {
        for line in ["load links --binary old", "load --binary old point --endorse"] {
            let cli = Cli::try_parse_from(line.split(' ')).unwrap();
            assert_eq!(cli.build.binary, Some(PathBuf::from("old")), "{line}");
        }
        assert!(Cli::try_parse_from(["load", "point", "--endorse", "--unsigned"]).is_err());
    }
}
