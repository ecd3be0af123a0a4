//! A node with ten years of control results, half of them its own and half a partner's.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Instant,
};

use anyhow::{Context, ensure};
use futures::future::try_join_all;
use precinto_bench_report::scale::{Scale, ScaleRun};
use precinto_cluster_tests::Network;
use precinto_protocol::aeo::Date;
use serde_json::Value;

use crate::{
    analytics, exchange, lists, pauses, print_progress, process,
    restart::{self, NODES, Probe, has_all, until},
};

/// Measures a network with a tenth of the results, and then a network with all of them, which it
/// moves to `keep`.
pub(crate) async fn measure(results: usize, keep: Option<&Path>) -> anyhow::Result<Scale> {
    ensure!(!keep.is_some_and(Path::exists), "the directory of --keep exists already");
    let scale = Scale { runs: [run(results / 20, None).await?, run(results / 2, keep).await?] };
    print_progress(format_args!("{}", scale.table()))?;
    Ok(scale)
}

/// Measures a network whose two members have `each` results.
async fn run(each: usize, keep: Option<&Path>) -> anyhow::Result<ScaleRun> {
    let mut network = start(&[]).await?;
    let node = NODES[0];
    let client = network.client(NODES[0]);
    let directory = network.node(node).directory().to_owned();
    let mut run = ScaleRun { results: 2 * each, ..ScaleRun::default() };
    let list = network.root().join("list.csv");
    fs::write(&list, lists::csv(1))?;
    lists::seconds(lists::command(&network, &["aeo", "import"], Some(&list))).await?;

    let probe;
    (probe, run.filing_s) = fill(&network, each).await?;
    (run.export_s, _) = process::watch(lists::command(&network, &lists::EXPORT, None)).await?;
    print_progress(format_args!("{run:.1?}"))?;
    (run.training_s, run.training_bytes) =
        process::watch(analytics::train_command(&network, node)).await?;

    let mut backup = network.program().command(["node", "backup"]);
    backup.arg(&directory).arg("--to").arg(network.root().join("backup"));
    run.backup_s = lists::seconds(backup).await?;
    print_progress(format_args!("{run:.1?}"))?;

    let activate = ["--account", "supervisor", "model", "activate", "risk/1"];
    lists::seconds(lists::command(&network, &activate, None)).await?;
    let scores = probe.scores(&client).await?;
    run.peak_bytes = process::peak_bytes(network.node(node).pid().context("the node has ended")?)?;
    restart::stop(&mut network, node).await?;
    run.disk_bytes = process::bytes_below(&directory);
    run.restart = restart::measure(&mut network, &probe).await?;
    run.peak_bytes = run.peak_bytes.max(run.restart.peak_bytes);
    print_progress(format_args!("{run:.1?}"))?;
    let is_same = probe.scores(&client).await? == scores;
    ensure!(is_same, "the rates count other results than before the restart");
    run.pauses = Some(pauses::measure(&network, &probe).await?);
    if let Some(keep) = keep {
        restart::keep(network, &probe, keep).await?;
    }
    Ok(run)
}

/// Files `each` results at both members. Also returns the seconds until all are delivered.
pub(crate) async fn fill(network: &Network, each: usize) -> anyhow::Result<(Probe, f64)> {
    let years = ["2016-01-01", "2026-01-01"].map(|it| Date::parse(it).expect("a valid date"));
    let samples = try_join_all(NODES.map(|node| sample(network, node, each, years))).await?;
    let read = |it: &PathBuf| fs::read_to_string(it.join("control-results.jsonl"));
    let texts = samples.iter().map(read).collect::<Result<Vec<_>, _>>()?;
    let first: Value = serde_json::from_str(texts[1].lines().next().context("no result")?)?;
    let reference = first["reference"].as_str().context("a result has no reference")?;
    let declaration = fs::read_to_string(samples[0].join("declarations.jsonl"))?;
    let declaration = declaration.lines().next().context("no declaration")?.into();
    let probe = Probe { each, reference: reference.into(), declaration };
    samples.iter().try_for_each(fs::remove_dir_all)?;

    let began = Instant::now();
    let file = async |(node, text): (u64, &String)| {
        exchange::file(&network.client(node), &text.lines().collect::<Vec<_>>()).await
    };
    try_join_all(NODES.into_iter().zip(&texts).map(file)).await?;
    drop(texts);
    let client = network.client(NODES[0]);
    let seconds =
        until("all results are delivered", began, async || has_all(&client, each).await).await?;
    Ok((probe, seconds))
}

/// Starts two members that share their control results.
pub(crate) async fn start(environment: &[(&str, &str)]) -> anyhow::Result<Network> {
    let mut network = Network::make_small(NODES.len()).await;
    network.set_environment(environment);
    network.boot_all().await;
    network.pool("control-result", &NODES).await;
    Ok(network)
}

/// Generates the results of a node's member; returns their directory.
pub(crate) async fn sample(
    network: &Network,
    node: u64,
    results: usize,
    [from, until]: [Date; 2],
) -> anyhow::Result<PathBuf> {
    let member = network.member(node);
    let directory = network.root().join(format!("sample-{node}"));
    let options = format!(
        "sample --images 0 --from {from} --until {until} --member {member} \
         --control-results {results} --declarations {results}"
    );
    let mut sample = network.program().command(options.split(' '));
    sample.arg(&directory);
    lists::seconds(sample).await?;
    Ok(directory)
}
