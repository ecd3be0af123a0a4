//! `precinto-chaos`: runs rounds of fault injection, and stops at the first failure.

use std::{
    path::PathBuf,
    process::ExitCode,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use clap::Parser;
use precinto_chaos::{Trial, namespaces, print_progress, slow, testbed::Capabilities};
use precinto_cluster_tests::Program;

/// Maximum number of rounds on one network. More rounds would fill the small disks, and reproducing
/// a failure repeats all earlier rounds of its network.
const ROUNDS_PER_NETWORK: u64 = 10;

/// Inject faults into a network of real processes under load, and check after each round that
/// nothing is lost, duplicated or contradicted.
#[derive(Parser)]
struct Options {
    /// Run this many rounds.
    #[arg(long, default_value_t = 10)]
    rounds: u64,
    /// Use this seed for the first network, and the following numbers for later networks. The
    /// default comes from the clock.
    #[arg(long)]
    seed: Option<u64>,
    /// Start faults during this many seconds of each round.
    #[arg(long, default_value_t = 8)]
    seconds: u64,
    /// Run the fixed scenario instead of rounds: import 1,000 records at 200 ms round trip and 2
    /// Mbit/s.
    #[arg(long, conflicts_with_all = ["rounds", "seed", "seconds"])]
    slow_link: bool,
    /// Binary that the nodes run. The default is the one beside this program.
    #[arg(long)]
    binary: Option<PathBuf>,
}

fn main() -> ExitCode {
    let mut options = Options::parse();
    if let Some(binary) = &options.binary
        && let Err(error) = Program::choose(binary)
    {
        print_progress(format_args!("cannot use {}: {error}", binary.display()));
        return ExitCode::FAILURE;
    }
    let runtime = tokio::runtime::Runtime::new().expect("threads can be started");
    let _in_runtime = runtime.enter();
    let (capabilities, reason) = match namespaces::enter() {
        Ok(found) => found,
        Err(error) => {
            print_progress(format_args!("cannot start itself in namespaces: {error}"));
            return ExitCode::FAILURE;
        }
    };
    if let Some(reason) = reason {
        let test = if options.slow_link { "chaos::slow_link" } else { "chaos::links_and_disks" };
        precinto_cluster_tests::skip(test, &format!("namespaces are not allowed ({reason})"));
    }
    if options.slow_link {
        if let Some(links) = &capabilities.links {
            runtime.block_on(slow::check(links));
        }
        return ExitCode::SUCCESS;
    }
    let seed = *options.seed.get_or_insert_with(clock_seed);
    runtime.block_on(run(&options, seed, &capabilities));
    ExitCode::SUCCESS
}

fn clock_seed() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}

async fn run(options: &Options, seed: u64, capabilities: &Capabilities) {
    let length = Duration::from_secs(options.seconds);
    let mut left = options.rounds;
    for seed in seed.. {
        let rounds = left.min(ROUNDS_PER_NETWORK);
        let mut trial = Trial::begin(seed, capabilities.clone(), length).await;
        for _ in 0..rounds {
            trial.round().await;
        }
        left -= rounds;
        if left == 0 {
            break;
        }
    }
    print_progress(format_args!("{} rounds from seed {seed} on: everything held", options.rounds));
}
