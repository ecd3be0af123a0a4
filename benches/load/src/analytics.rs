//! Risk models: what pooling gains, how long training takes, and how fast a node scores.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use futures::{StreamExt, TryStreamExt, stream};
use precinto_bench_report::{
    analytics::{Analytics, Training},
    results::Latency,
};
use precinto_client::{
    Client,
    types::{CertifyRequest, ScoreOptions},
};
use precinto_cluster_tests::{NODES, Network, eventually};
use serde_json::{Value, value::RawValue};
use tokio::{task::spawn_blocking, time::sleep};

use crate::{drive, exchange, lists, process, say};

const TYPE: &str = "control-result";
const WAIT: Duration = Duration::from_secs(120);

/// Declarations of each sample.
const DECLARATIONS: usize = 50_000;

/// Requests with one declaration each.
const SINGLES: usize = 2_000;

/// Commits on the idle network.
const IDLE_COMMITS: usize = 300;

/// Longest wait for one commit; a node allows 30 seconds at most.
const COMMITTED_WITHIN: Duration = Duration::from_secs(20);

/// Pause between two commits.
const PAUSE: Duration = Duration::from_millis(20);

/// Measures quality on five small networks, and speed on one with `results` control results.
pub(crate) async fn measure(results: usize) -> anyhow::Result<Analytics> {
    let mut recall = [(0.0, 0.0); 5];
    for (seed, recall) in (1..).zip(&mut recall) {
        *recall = quality(seed).await?;
        say(format_args!("seed {seed}: local recall {:.3}, pooled {:.3}", recall.0, recall.1))?;
    }
    let network = Network::start().await;
    network.pool(TYPE, &NODES).await;
    let (each, tenth) = (results / NODES.len(), results / NODES.len() / 10);
    let samples = samples(&network, 1, each).await?;
    fill(&network, &samples, |at| at % 10 == 9, tenth).await?;
    let small = train(&network, tenth * NODES.len()).await?;
    fill(&network, &samples, |at| at % 10 != 9, each).await?;
    let large = train(&network, each * NODES.len()).await?;

    let client = network.client(NODES[0]);
    let idle = commits(&client, "IDLE", |count| count < IDLE_COMMITS).await?;
    let training = tokio::spawn(lists::seconds(train_command(&network, NODES[0])));
    let busy = commits(&client, "BUSY", |_| !training.is_finished()).await?;
    training.await??;

    let activate = ["--account", "supervisor", "model", "activate", "risk/2"];
    lists::seconds(lists::command(&network, &activate, None)).await?;
    let declarations = fs::read_to_string(samples[0].join("declarations.jsonl"))?;
    let declarations = declarations.lines().map(|it| RawValue::from_string(it.into()));
    let declarations: Vec<_> = declarations.collect::<Result<_, _>>()?;
    Ok(Analytics {
        recall,
        training: [small, large],
        single: singles(&client, &declarations[..SINGLES]).await?,
        batch_per_s: batches(&client, &declarations, 0).await?,
        explained_per_s: batches(&client, &declarations[..DECLARATIONS / 5], 3).await?,
        commit: [idle, busy],
    })
}

/// Returns the local and the pooled recall at 5 % with 1,000 results a member, as means over the members.
async fn quality(seed: u64) -> anyhow::Result<(f64, f64)> {
    let network = Network::start().await;
    network.pool(TYPE, &NODES).await;
    let samples = samples(&network, seed, 5_000).await?;
    fill(&network, &samples, |at| at % 5 == 0, 1_000).await?;
    let (mut local, mut pooled) = (0.0, 0.0);
    for (node, sample) in NODES.into_iter().zip(samples) {
        let mut train = train_command(&network, node);
        let output = spawn_blocking(move || train.arg("--truth").arg(sample).output()).await??;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let trained: Value = serde_json::from_slice(&output.stdout)?;
        let recall = |name: &str| -> Option<f64> {
            let methods = trained["card"]["evaluation"]["methods"].as_array()?;
            let budgets =
                methods.iter().find(|it| it["method"] == name)?["metrics"]["budgets"].as_array()?;
            budgets.iter().find(|it| it["percent"] == 5)?["recall"]["value"].as_str()?.parse().ok()
        };
        local += recall("local").context("the card has no local model")? / NODES.len() as f64;
        pooled += recall("pooled").context("the card has no evaluation")? / NODES.len() as f64;
    }
    Ok((local, pooled))
}

/// Generates each member's sample of the year 2025; returns the directories.
async fn samples(network: &Network, seed: u64, results: usize) -> anyhow::Result<Vec<PathBuf>> {
    let mut directories = Vec::new();
    for member in NODES.map(|node| network.member(node)) {
        let directory = network.root().join(member);
        let options = format!(
            "sample --images 0 --from 2025-01-01 --until 2026-01-01 --member {member} --seed {seed} \
             --control-results {results} --declarations {}",
            DECLARATIONS.max(results)
        );
        let mut sample = network.program().command(options.split(' '));
        sample.arg(&directory);
        lists::seconds(sample).await?;
        directories.push(directory);
    }
    Ok(directories)
}

/// Files the chosen results of each sample, and waits until each node has `each` of every partner.
async fn fill(
    network: &Network,
    samples: &[impl AsRef<Path>],
    is_chosen: fn(usize) -> bool,
    each: usize,
) -> anyhow::Result<()> {
    for (node, sample) in NODES.into_iter().zip(samples) {
        let results = fs::read_to_string(sample.as_ref().join("control-results.jsonl"))?;
        let chosen = results.lines().enumerate().filter(|(at, _)| is_chosen(*at));
        exchange::file(&network.client(node), &chosen.map(|it| it.1).collect::<Vec<_>>()).await?;
    }
    exchange::verified(network, &NODES, each * (NODES.len() - 1)).await;
    Ok(())
}

fn train_command(network: &Network, node: u64) -> Command {
    let mut command = network.program().command(["--json", "--account", "analyst", "--at"]);
    command
        .arg(network.member(node))
        .arg("--dir")
        .arg(network.directory())
        .args(["model", "train"]);
    command
}

async fn train(network: &Network, results: usize) -> anyhow::Result<Training> {
    let (seconds, peak_bytes) = process::watch(train_command(network, NODES[0])).await?;
    let training = Training { results, seconds, peak_bytes };
    say(format_args!("{training:?}"))?;
    Ok(training)
}

/// Commits one certification after the other, as long as `go_on` says so for their count.
async fn commits(
    client: &Client,
    series: &str,
    go_on: impl Fn(usize) -> bool,
) -> anyhow::Result<Latency> {
    let mut times = Vec::new();
    while go_on(times.len()) {
        let request = CertifyRequest {
            scheme: "tin".into(),
            identifier: format!("UY{series}{}", times.len()),
            number: format!("{series}-{}", times.len()),
            types: vec!["AEOS".into()],
            roles: vec!["importer".into()],
            valid_from: "2026-01-01".into(),
            ..CertifyRequest::default()
        };
        let began = Instant::now();
        client.aeo_certify(&request, Some(COMMITTED_WITHIN)).await?;
        times.push(began.elapsed());
        sleep(PAUSE).await;
    }
    Ok(drive::distribution(times))
}

async fn singles(client: &Client, declarations: &[Box<RawValue>]) -> anyhow::Result<Latency> {
    let options = ScoreOptions::default();
    eventually("the rates are loaded", WAIT, async || {
        client.score(&declarations[..1], &options).await.ok()
    })
    .await;
    let mut times = Vec::new();
    for one in declarations.chunks(1) {
        let began = Instant::now();
        ensure!(client.score(one, &options).await?.refused == 0, "a declaration was refused");
        times.push(began.elapsed());
    }
    Ok(drive::distribution(times))
}

/// Returns the declarations scored a second in requests of 1,000, three at a time.
async fn batches(
    client: &Client,
    declarations: &[Box<RawValue>],
    reasons: usize,
) -> anyhow::Result<f64> {
    let (options, began) =
        (ScoreOptions { reasons: Some(reasons), ..ScoreOptions::default() }, Instant::now());
    let score = async |batch| {
        ensure!(client.score(batch, &options).await?.refused == 0, "a declaration was refused");
        Ok(())
    };
    stream::iter(declarations.chunks(1_000).map(score))
        .buffer_unordered(3)
        .try_collect::<()>()
        .await?;
    Ok(declarations.len() as f64 / began.elapsed().as_secs_f64())
}
