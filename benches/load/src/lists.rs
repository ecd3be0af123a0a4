//! Measures bulk imports and exports with the CLI, and propagation latency with `precinto-news`.

use std::{
    fmt::Write,
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Instant,
};

use anyhow::{Context, bail};
use precinto_bench_report::results::{Lists, Propagation};
use precinto_cluster_tests::{Network, VOTERS, built, in_days};
use tokio::task::spawn_blocking;

use crate::network::Bench;

/// The importing member, which runs the first node.
const MEMBER: &str = "uy-dna";

/// Arguments that file control results.
const FILE: [&str; 3] = ["record", "file", "control-result"];

/// Arguments that export control results.
pub(crate) const EXPORT: [&str; 4] = ["record", "find", "control-result", "--export"];

/// Imports `rows` authorizations twice, and exports them.
pub(crate) async fn measure(bench: &Bench, rows: usize) -> anyhow::Result<Lists> {
    let list = bench.network.root().join("list.csv");
    fs::write(&list, csv(rows))?;
    let import = || command(&bench.network, &["aeo", "import"], Some(&list));
    let first_import_s = seconds(import()).await?;
    let second_import_s = seconds(import()).await?;
    let exported = bench.network.root().join("exported.csv");
    let export = command(&bench.network, &["aeo", "export", "--output"], Some(&exported));
    let export_s = seconds(export).await?;
    let lines = fs::read_to_string(&exported)?.lines().count();
    if lines <= rows {
        bail!("{lines} lines were exported of {rows} rows");
    }
    Ok(Lists { rows, first_import_s, second_import_s, export_s })
}

/// Files `rows` synthetic control results twice, and exports them.
pub(crate) async fn records(bench: &Bench, rows: usize) -> anyhow::Result<Lists> {
    let results = sample(&bench.network, rows).await?;
    let file = || command(&bench.network, &FILE, Some(&results));
    let first_import_s = seconds(file()).await?;
    let second_import_s = seconds(file()).await?;
    let export = command(&bench.network, &EXPORT, None);
    Ok(Lists { rows, first_import_s, second_import_s, export_s: seconds(export).await? })
}

/// Generates `count` control results, and returns the path of their file.
pub(crate) async fn sample(network: &Network, count: usize) -> anyhow::Result<PathBuf> {
    let mut sample = network.program().command::<&str>([]);
    let folder = network.root().join("sample");
    let count = count.to_string();
    sample.args(["sample", "--images", "0"]);
    sample.args(["--control-results", &count, "--declarations", &count]).arg(&folder);
    seconds(sample).await?;
    Ok(folder.join("control-results.jsonl"))
}

/// Returns a CLI command for the first node, with `file` as an optional last argument.
pub(crate) fn command(network: &Network, args: &[&str], file: Option<&Path>) -> Command {
    let mut command = network.program().command(["--at", MEMBER, "--dir"]);
    command.arg(network.directory()).args(args).args(file);
    command
}

/// Returns an import file with the authorizations `LIST-0`, `LIST-1` and so on.
pub(crate) fn csv(rows: usize) -> String {
    let mut text = String::from(
        "scheme,identifier,number,types,roles,valid_from,valid_until,consent,publish\n",
    );
    let last_day = in_days(3_650);
    for row in 0..rows {
        writeln!(
            text,
            "aeo,LIST{row},LIST-{row},AEOC+AEOS,importer+exporter,2026-01-01,{last_day},yes,yes"
        )
        .expect("text takes everything");
    }
    text
}

/// Runs a command, which must succeed, and returns its duration in seconds.
pub(crate) async fn seconds(mut command: Command) -> anyhow::Result<f64> {
    let began = Instant::now();
    let output = spawn_blocking(move || command.output()).await??;
    if !output.status.success() {
        bail!("a command failed: {}", String::from_utf8_lossy(&output.stderr));
    }
    Ok(began.elapsed().as_secs_f64())
}

/// Measures the time that each suspension takes to reach every voter.
pub(crate) async fn news(bench: &Bench, suspensions: usize) -> anyhow::Result<Propagation> {
    let out = bench.network.root().join("news.json");
    let urls: Vec<&str> = VOTERS.iter().map(|id| bench.network.node(*id).url()).collect();
    let mut command = built("precinto-news");
    command.arg("--dir").arg(bench.network.directory()).args(["--nodes", &urls.join(",")]);
    command.args(["--count", &suspensions.to_string(), "--out"]).arg(&out);
    seconds(command).await?;
    serde_json::from_slice(&fs::read(out)?).context("precinto-news wrote something else")
}
