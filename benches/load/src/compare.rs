//! The same workloads on a baseline build and on the current build, alternately.
//!
//! A process selects its build once, so each run is a child process of this program.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, ensure};
use clap::{Args, ValueEnum, value_parser};
use precinto_bench_report::{
    compare::{Comparison, Run, ratios},
    results::{At, Kind, Point, Workload},
};
use tempfile::TempDir;
use tokio::task::spawn_blocking;

use crate::{
    binary::BuildArgs,
    lists,
    network::Bench,
    say, say_point,
    suite::{self, Extent},
};

/// A workload of the comparison.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
enum Row {
    /// Fill a new network with 10,000 authorizations
    Fill,
    /// Queries with proof, 128 clients
    Proofs,
    /// One transaction per request, 256 clients
    Single,
    /// Batches of 500, 8 clients
    Batches,
    /// Two members sign; one transaction per request, 256 clients
    Endorsed,
    /// File and export control results; one run of each build
    Records,
}

/// Options of `precinto-load compare`.
#[derive(Debug, Args)]
pub(crate) struct CompareArgs {
    /// Directory with the baseline's precinto, contracts/ and network-configs/; see scripts/bench-baseline.sh
    #[arg(long)]
    baseline: PathBuf,
    /// Runs of each build; default: 3, or 1 with --quick
    #[arg(long, value_parser = value_parser!(u32).range(1..=100))]
    runs: Option<u32>,
    /// Control results to file and export; default: 100,000, or 500 with --quick
    #[arg(long, value_parser = value_parser!(u32).range(1..))]
    records: Option<u32>,
    #[command(flatten)]
    workloads: Workloads,
}

#[derive(Debug, Args)]
struct Workloads {
    /// Measure only these workloads
    #[arg(long, value_enum, num_args = 1.., value_delimiter = ',')]
    only: Vec<Row>,
    /// Run a short smoke test
    #[arg(long)]
    quick: bool,
}

impl Workloads {
    fn has(&self, row: Row) -> bool {
        self.only.is_empty() || self.only.contains(&row)
    }
}

/// Options of one run of one build.
#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    /// File and export the control results in this file
    #[arg(long)]
    control_results: Option<PathBuf>,
    #[command(flatten)]
    workloads: Workloads,
}

/// Runs the baseline and `current` alternately.
pub(crate) async fn measure(args: &CompareArgs, current: &BuildArgs) -> anyhow::Result<Comparison> {
    for file in ["precinto", "contracts/aeo.wasm", "network-configs/dev.toml"] {
        let file = args.baseline.join(file);
        ensure!(file.is_file(), "{} is missing: run scripts/bench-baseline.sh", file.display());
    }
    let quick = args.workloads.quick;
    let scratch = TempDir::with_prefix("precinto-compare-")?;
    let mut control_results = None;
    if args.workloads.has(Row::Records) {
        // Both builds get the same file. The baseline generates it, because newer samples may have newer fields.
        let count = args.records.map_or(Extent::new(quick).filed, |count| count as usize);
        let binary = Command::new(args.baseline.join("precinto"));
        control_results = Some(lists::sample_with(binary, scratch.path(), count).await?);
    }
    let baseline = BuildArgs::of_directory(&args.baseline);
    let mut comparison = Comparison { quick, baseline: Vec::new(), current: Vec::new() };
    let rounds = args.runs.unwrap_or(if quick { 1 } else { 3 });
    for round in 1..=rounds {
        let file = control_results.take();
        for (name, build, runs) in [
            ("baseline", &baseline, &mut comparison.baseline),
            ("current", current, &mut comparison.current),
        ] {
            say(format_args!("run {round} of {rounds}, {name} build"))?;
            let run = child(build, &args.workloads, file.as_deref(), scratch.path()).await;
            runs.push(run.with_context(|| format!("run {round} of the {name} build failed"))?);
        }
    }
    say(format_args!("{}\n{}", ratios(Some(&comparison), &[], None), comparison.profile()))?;
    Ok(comparison)
}

/// Runs [`run`] in a child process.
async fn child(
    build: &BuildArgs,
    workloads: &Workloads,
    control_results: Option<&Path>,
    scratch: &Path,
) -> anyhow::Result<Run> {
    let out = scratch.join("run.json");
    let mut command = build.child()?;
    command.args(["compare-run", "--out"]).arg(&out).args(workloads.quick.then_some("--quick"));
    for row in workloads.only.iter().filter_map(Row::to_possible_value) {
        command.args(["--only", row.get_name()]);
    }
    if let Some(file) = control_results {
        command.arg("--control-results").arg(file);
    }
    let status = spawn_blocking(move || command.status()).await??;
    ensure!(status.success(), "the measuring process ended with {status}");
    Ok(serde_json::from_slice(&fs::read(out)?)?)
}

/// Measures the selected build once.
pub(crate) async fn run(args: &RunArgs) -> anyhow::Result<Run> {
    let extent = Extent::new(args.workloads.quick);
    let has = |row| args.workloads.has(row);
    let single = extent.closed(Kind::Certify, 256, At::Spread);
    let mut run = Run::default();
    if [Row::Fill, Row::Proofs, Row::Single, Row::Batches].into_iter().any(has) {
        let bench = Bench::start(None).await?;
        let per_second = bench.fill(extent.records).await?;
        say(format_args!("{} records: filled, {per_second:.0} a second", extent.records))?;
        run.fill_per_second = Some(per_second);
        // Queries come first, while both builds have ledgers of the same size.
        if has(Row::Proofs) {
            run.proofs = Some(point(&bench, extent.closed(Kind::Proof, 128, At::Spread)).await?);
        }
        if has(Row::Single) {
            run.single = Some(point(&bench, single.clone()).await?);
        }
        if has(Row::Batches) {
            let batches = Workload { clients: 8, batch: 500, ..single.clone() };
            run.batches = Some(point(&bench, batches).await?);
        }
    }
    if has(Row::Endorsed) {
        let bench = suite::with_endorsement(0).await?;
        say(format_args!("two members sign:"))?;
        run.endorsed = Some(point(&bench, Workload { endorse: true, ..single }).await?);
    }
    if let Some(file) = &args.control_results {
        let bench = Bench::start(None).await?;
        let records = lists::file_and_export(&bench, file).await?;
        say(format_args!("{records:.1?}"))?;
        run.records = Some(records);
    }
    Ok(run)
}

async fn point(bench: &Bench, workload: Workload) -> anyhow::Result<Point> {
    let point = bench.measure(&workload).await?;
    say_point(&point)?;
    Ok(point)
}
