//! `precinto-simulation`: runs simulations by their seeds, and reports the failures.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "a program for people")]

use std::{collections::BTreeMap, io, ops::Range, process::ExitCode, thread, time::Instant};

use clap::Parser;
use precinto_simulation::{Report, add_counts, run, run_seeds};
use precinto_vm::limits::THREAD_STACK_BYTES;

/// Number of runs between two progress lines. Thousands of runs take an hour.
const PROGRESS_EVERY: u64 = 100;

/// Simulate whole nodes on one virtual clock, with reproducible faults generated from a seed.
#[derive(Parser)]
struct Options {
    /// Run this seed only.
    #[arg(long, conflicts_with = "seeds")]
    seed: Option<u64>,
    /// Run a range of seeds, such as `0..1000`. The end is excluded.
    #[arg(long, value_parser = range, default_value = "0..100")]
    seeds: Range<u64>,
    /// Print every event of the run that `--seed` selects.
    #[arg(long, requires = "seed")]
    verbose: bool,
    /// Use this many threads. The default is one per core.
    #[arg(long)]
    threads: Option<usize>,
}

fn range(text: &str) -> Result<Range<u64>, String> {
    let parsed = text.split_once("..").map(|(from, to)| (from.parse(), to.parse()));
    match parsed {
        Some((Ok(from), Ok(to))) if from < to => Ok(from..to),
        _ => Err("two numbers, as in 0..1000".into()),
    }
}

fn main() -> ExitCode {
    let options = Options::parse();
    match options.seed {
        Some(seed) => run_one(seed, options.verbose),
        None => run_many(options.seeds, options.threads),
    }
}

fn run_one(seed: u64, verbose: bool) -> ExitCode {
    // Contracts need a larger stack than the main thread has.
    let simulation = thread::Builder::new().stack_size(THREAD_STACK_BYTES).spawn(move || {
        let lines = verbose.then(|| Box::new(io::stdout().lock()) as Box<dyn io::Write>);
        run(seed, lines)
    });
    let report = simulation.expect("a thread can be started").join();
    let report = report.expect("a panic has been printed");
    println!("{:#?}", report.parameters);
    print_counts(&report.counts);
    println!("trace hash {:016x}", report.trace_hash);
    report_failure(seed, &report)
}

fn run_many(seeds: Range<u64>, threads: Option<usize>) -> ExitCode {
    let started = Instant::now();
    let threads = threads.or_else(|| thread::available_parallelism().ok().map(Into::into));
    let mut worlds = 0_u64;
    let mut virtual_time = 0;
    let mut total = BTreeMap::new();
    let mut code = ExitCode::SUCCESS;
    let total_seeds = seeds.end - seeds.start;
    run_seeds(seeds, threads.unwrap_or(1), |seed, report| {
        worlds += 1;
        virtual_time += report.time;
        add_counts(&mut total, &report.counts);
        if report.violation.is_some() {
            code = report_failure(seed, &report);
        } else if worlds.is_multiple_of(PROGRESS_EVERY) {
            eprintln!(
                "{worlds} of {total_seeds} worlds held, in {} s",
                started.elapsed().as_secs()
            );
        }
        report.violation.is_none()
    });
    print_counts(&total);
    let took = started.elapsed().as_secs_f64();
    println!(
        "{worlds} worlds, {} s of virtual time, in {took:.1} s: {:.2} worlds a second",
        virtual_time / 1_000_000,
        worlds as f64 / took
    );
    code
}

fn print_counts(counts: &BTreeMap<&'static str, u64>) {
    for (what, count) in counts {
        println!("{count:>10}  {what}");
    }
}

fn report_failure(seed: u64, report: &Report) -> ExitCode {
    match report.failure(seed) {
        Some(failure) => {
            println!("{failure}");
            ExitCode::FAILURE
        }
        None => ExitCode::SUCCESS,
    }
}
