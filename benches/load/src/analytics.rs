//! Benchmarks of risk models: the gain from pooling, training and evaluation time, and scoring
//! speed.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use futures::{StreamExt, TryStreamExt, stream};
use precinto_bench_report::{
    analytics::{Analytics, Quality, Recall, Training},
    results::Latency,
};
use precinto_client::{
    Client,
    types::{CertifyRequest, ScoreOptions, Share},
};
use precinto_cluster_tests::{NODES, Network, eventually};
use serde_json::{Value, value::RawValue};
use tokio::{task::spawn_blocking, time::sleep};

use crate::{drive, exchange, lists, print_progress, process};

const TYPE: &str = "control-result";
const WAIT: Duration = Duration::from_secs(120);

/// The fields that the manual's agreement without operators withholds.
const WITHHELD: [&str; 8] = [
    "/operators",
    "/identifiers",
    "/author",
    "/lines/*/description",
    "/lines/*/checked",
    "/irregularities/*/goods",
    "/irregularities/*/note",
    "/irregularities/*/drug/packaging",
];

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

/// Measures quality on fifteen small networks.
pub(crate) async fn recall_of_seeds() -> anyhow::Result<Recall> {
    let mut quality = [Quality::default(); 5];
    for (seed, quality) in (1..).zip(&mut quality) {
        *quality = measure_quality(seed).await?;
        print_progress(format_args!("seed {seed}: {quality:.3?}"))?;
    }
    Ok(Recall { quality })
}

/// Measures speed on a network with `results` control results.
pub(crate) async fn measure(results: usize) -> anyhow::Result<Analytics> {
    let network = Network::start().await;
    network.pool(TYPE, &NODES).await;
    let each = results / NODES.len();
    let tenth = results / NODES.len() / 10;
    let samples = samples(&network, (1, ""), each).await?;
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
        training: [small, large],
        single: singles(&client, &declarations[..SINGLES]).await?,
        batch_per_s: batches(&client, &declarations, 0).await?,
        explained_per_s: batches(&client, &declarations[..DECLARATIONS / 5], 3).await?,
        // Evaluate after scoring, when the node has already loaded its rates.
        evaluation_s: evaluate(&network).await?,
        commit: [idle, busy],
    })
}

async fn measure_quality(seed: u64) -> anyhow::Result<Quality> {
    let (network, plain) = pooling(seed, "", &[]).await?;
    let cards = train_all(&network, &plain).await?;
    let of_method = |name| {
        move |card: &Value| {
            recall(&entry(&card["evaluation"]["methods"], "method", name)?["metrics"], 5)
        }
    };
    let local = mean(&cards, of_method("local"))?;
    let pooled = mean(&cards, of_method("pooled"))?;

    // With 1,000 results per member, there are too few narcotics findings to train a separate model
    // head.
    fill(&network, &plain, |at| at % 5 != 0, 5_000).await?;
    let cards = train_all(&network, &plain).await?;
    let narcotics = |score: &str| {
        mean(&cards, |card| {
            recall(&entry(&card["threats"], "threat", "narcotics")?["evaluation"][score], 1)
        })
    };
    drop(network);

    let (network, plain) = pooling(seed, "", &WITHHELD).await?;
    let withheld = mean(&train_all(&network, &plain).await?, of_method("pooled"))?;
    drop(network);

    let (network, shaped) = pooling(seed, " --shape all", &[]).await?;
    for (node, sample) in NODES.into_iter().zip(&shaped) {
        let options = "table publish --name exchange-rates --kind exchange-rates --label 2025 --from 2025-01-01";
        let mut publish = command(&network, node, "officer");
        publish.args(options.split(' ')).arg(sample.join("exchange-rates.csv"));
        lists::seconds(publish).await?;
    }
    Ok(Quality {
        local,
        pooled,
        withheld,
        shaped: mean(&train_all(&network, &shaped).await?, of_method("pooled"))?,
        narcotics_single: narcotics("single")?,
        narcotics_head: narcotics("metrics")?,
    })
}

/// Starts a network whose members pool every fifth of their 5,000 results; returns it with the
/// samples.
async fn pooling(
    seed: u64,
    shapes: &str,
    withheld: &[&str],
) -> anyhow::Result<(Network, Vec<PathBuf>)> {
    let network = Network::start().await;
    let withheld = withheld.iter().map(ToString::to_string).collect();
    network
        .pool_shares(vec![Share { record_type: TYPE.into(), withheld, ..Share::default() }], &NODES)
        .await;
    let samples = samples(&network, (seed, shapes), 5_000).await?;
    fill(&network, &samples, |at| at % 5 == 0, 1_000).await?;
    Ok((network, samples))
}

/// Trains a model at each member, and returns the cards with the evaluation on the sample's truth.
async fn train_all(network: &Network, samples: &[PathBuf]) -> anyhow::Result<Vec<Value>> {
    let mut cards = Vec::new();
    for (node, sample) in NODES.into_iter().zip(samples) {
        let mut train = train_command(network, node);
        train.arg("--truth").arg(sample);
        cards.push(printed(train).await?["card"].take());
    }
    Ok(cards)
}

/// Runs a command, which must succeed, and returns the JSON that it prints.
async fn printed(mut command: Command) -> anyhow::Result<Value> {
    let output = spawn_blocking(move || command.output()).await??;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(serde_json::from_slice(&output.stdout)?)
}

fn mean(cards: &[Value], figure: impl Fn(&Value) -> Option<f64>) -> anyhow::Result<f64> {
    let sum: Option<f64> = cards.iter().map(figure).sum();
    Ok(sum.context("a card lacks an evaluation")? / cards.len() as f64)
}

/// Returns the entry of a list in which a field has a value.
fn entry<'a>(list: &'a Value, field: &str, value: impl Into<Value>) -> Option<&'a Value> {
    let value = value.into();
    list.as_array()?.iter().find(|it| it[field] == value)
}

fn recall(metrics: &Value, percent: u8) -> Option<f64> {
    entry(&metrics["budgets"], "percent", percent)?["recall"]["value"].as_str()?.parse().ok()
}

/// Generates each member's sample of the year 2025, with the options `shapes`; returns the
/// directories.
async fn samples(
    network: &Network,
    (seed, shapes): (u64, &str),
    results: usize,
) -> anyhow::Result<Vec<PathBuf>> {
    let mut directories = Vec::new();
    for member in NODES.map(|node| network.member(node)) {
        let directory = network.root().join(member);
        let options = format!(
            "sample --images 0 --from 2025-01-01 --until 2026-01-01 --member {member} --seed {seed} \
             --control-results {results} --declarations {}{shapes}",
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

fn command(network: &Network, node: u64, account: &str) -> Command {
    let options = ["--json", "--account", account, "--at", network.member(node), "--dir"];
    let mut command = network.program().command(options);
    command.arg(network.directory());
    command
}

pub(crate) fn train_command(network: &Network, node: u64) -> Command {
    let mut command = command(network, node, "analyst");
    command.args(["model", "train"]);
    command
}

async fn train(network: &Network, results: usize) -> anyhow::Result<Training> {
    let (seconds, peak_bytes) = process::watch(train_command(network, NODES[0])).await?;
    let training = Training { results, seconds, peak_bytes };
    print_progress(format_args!("{training:?}"))?;
    Ok(training)
}

/// Trains a model on the first half of the year, and returns the seconds of its evaluation on the
/// second half.
async fn evaluate(network: &Network) -> anyhow::Result<f64> {
    let mut train = train_command(network, NODES[0]);
    train.args(["--name", "half", "--until", "2025-06-30"]);
    printed(train).await?;
    let mut evaluate = command(network, NODES[0], "analyst");
    // An explicit period keeps the node from returning the stored result of its automatic test.
    evaluate.args(["model", "evaluate", "half/1", "--from", "2025-07-01"]);
    let began = Instant::now();
    let review = printed(evaluate).await?;
    let seconds = began.elapsed().as_secs_f64();
    ensure!(review["models"][0]["evaluation"].is_object(), "the evaluation has no figures");
    print_progress(format_args!("evaluated on {} cases in {seconds:.1} s", review["cases"]))?;
    Ok(seconds)
}

/// Commits certifications one at a time, while `should_continue` returns true for their count.
async fn commits(
    client: &Client,
    series: &str,
    should_continue: impl Fn(usize) -> bool,
) -> anyhow::Result<Latency> {
    let mut times = Vec::new();
    while should_continue(times.len()) {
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
    let options = ScoreOptions { reasons: Some(reasons), ..ScoreOptions::default() };
    let began = Instant::now();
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
