//! Measures the delay from a partner's seizure to its first flag, and the time that screening adds
//! to scoring.

use std::{
    fs,
    path::PathBuf,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use precinto_bench_report::{
    results::Latency,
    screening::{BATCH, Modes, Screening},
};
use precinto_client::{Client, Request, types::BatchMode};
use precinto_cluster_tests::{NODES, Network, eventually, now_ms};
use precinto_protocol::aeo::{DAY_MS, Date};
use serde_json::{
    Value, json,
    value::{RawValue, to_raw_value},
};
use tokio::time::sleep;

use crate::{analytics, drive, exchange, lists, print_progress};

const TYPE: &str = "control-result";
const SEIZURE: &str =
    include_str!("../../../schemas/records/control-result/examples/good/cocaine-in-reefer.json");

/// The node that screens, and the node of the partner that seizes.
const BORDER: u64 = NODES[0];
const PARTNER: u64 = NODES[1];

/// Number of seizures whose delay is measured.
const SEIZURES: usize = 100;

/// Number of large requests with each value of the parameter `screening`.
const BATCH_ROUNDS: usize = 15;

/// The values of the parameter `screening`. The first is the baseline.
const MODES: [Option<&str>; 3] = [Some("off"), None, Some("required")];

/// Pause between two requests that look for a flag.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

const TIMEOUT: Duration = Duration::from_secs(20);
const LOAD_TIMEOUT: Duration = Duration::from_secs(600);

/// Measures a member that stores `results` control results of the last year. Half of them are its
/// partner's.
pub(crate) async fn measure(results: usize) -> anyhow::Result<Screening> {
    let network = Network::start().await;
    conclude_agreement(&network).await?;
    let own_sample = fill(&network, BORDER, results / 2).await?;
    fill(&network, PARTNER, results / 2).await?;
    exchange::verified(&network, &[BORDER, PARTNER], results / 2).await;
    lists::seconds(analytics::train_command(&network, BORDER)).await?;
    let activate = ["--account", "supervisor", "model", "activate", "risk/1"];
    lists::seconds(lists::command(&network, &activate, None)).await?;

    let border = network.client(BORDER);
    let text = fs::read_to_string(own_sample.join("declarations.jsonl"))?;
    let sampled = text.lines().map(serde_json::from_str).collect::<Result<Vec<Value>, _>>()?;
    let mut declarations = unflagged(&border, &sampled).await?;
    let delay = flag_delay(&network, &declarations[0]).await?;

    for (number, declaration) in declarations.iter_mut().step_by(100).enumerate() {
        declaration["identifiers"] = seized_identifiers(number);
    }
    let flagged_count = flags(&border, &declarations).await?.into_iter().filter(|it| *it).count();
    ensure!(flagged_count == BATCH / 100, "{flagged_count} declarations are flagged");
    let single = compare_modes(&border, declarations.chunks(1)).await?;
    let batch = compare_modes(&border, [&declarations[..]; BATCH_ROUNDS].into_iter()).await?;
    let figures = Screening { results, delay, single, batch };
    print_progress(format_args!("{}", figures.table()))?;
    Ok(figures)
}

async fn conclude_agreement(network: &Network) -> anyhow::Result<()> {
    let proposal = format!(
        "--account supervisor agreement propose border --party {} --party {} --share {TYPE} \
         --purpose joint-operation --purpose risk-model-training --from 2025-01-01",
        network.member(BORDER),
        network.member(PARTNER)
    );
    lists::seconds(lists::command(network, &Vec::from_iter(proposal.split(' ')), None)).await?;
    let supervisor = network.node(PARTNER).client("supervisor");
    let sign = async || supervisor.change_agreement("border", "sign", Some(TIMEOUT)).await.ok();
    eventually("the partner signs", TIMEOUT, sign).await;
    Ok(())
}

/// Generates a member's sample, files its control results, and returns its directory.
async fn fill(network: &Network, node: u64, results: usize) -> anyhow::Result<PathBuf> {
    let member = network.member(node);
    let directory = network.root().join(member);
    let [from, until] = [366, 1].map(|days| Date::of_ms(now_ms() - days * DAY_MS));
    let options = format!(
        "sample --images 0 --from {from} --until {until} --member {member} --seed 1 \
         --control-results {results} --declarations {}",
        results.max(20 * BATCH)
    );
    let mut sample = network.program().command(options.split(' '));
    sample.arg(&directory);
    lists::seconds(sample).await?;
    let documents = fs::read_to_string(directory.join("control-results.jsonl"))?;
    exchange::file(&network.client(node), &Vec::from_iter(documents.lines())).await?;
    Ok(directory)
}

/// Returns the response as it is, so that a measurement does not include its decoding.
async fn score(
    client: &Client,
    body: &RawValue,
    screening: Option<&str>,
) -> anyhow::Result<Box<RawValue>> {
    let query = [("reasons", Some("3")), ("screening", screening)];
    Ok(client.call(Request::Post(&body), &["v1", "analytics", "score"], &query).await?)
}

fn body(declarations: &[Value]) -> serde_json::Result<Box<RawValue>> {
    to_raw_value(&json!({ "declarations": declarations }))
}

/// Returns for each declaration whether it is flagged.
async fn flags(client: &Client, declarations: &[Value]) -> anyhow::Result<Vec<bool>> {
    let response = score(client, &body(declarations)?, Some("required")).await?;
    let response: Value = serde_json::from_str(response.get())?;
    let scores = response["scores"].as_array().into_iter().flatten();
    scores.map(|it| it["screening"]["flagged"].as_bool().context("nothing was screened")).collect()
}

/// Returns [`BATCH`] of the declarations that no finding of the samples flags.
async fn unflagged(client: &Client, sampled: &[Value]) -> anyhow::Result<Vec<Value>> {
    let probe = async || flags(client, &sampled[..1]).await.ok();
    eventually("the indexes are loaded", LOAD_TIMEOUT, probe).await;
    let mut chosen = Vec::new();
    for batch in sampled.chunks(BATCH) {
        let flagged = batch.iter().zip(flags(client, batch).await?);
        chosen.extend(flagged.filter(|(_, is_flagged)| !is_flagged).map(|(it, _)| it.clone()));
        if chosen.len() >= BATCH {
            chosen.truncate(BATCH);
            return Ok(chosen);
        }
    }
    anyhow::bail!("only {} declarations of the sample are not flagged", chosen.len())
}

fn seized_identifiers(number: usize) -> Value {
    json!([{ "scheme": "ucr", "value": format!("6SEIZED{number}") }])
}

/// Measures the time from the response to a filing until the other member flags the consignment.
async fn flag_delay(network: &Network, template: &Value) -> anyhow::Result<Latency> {
    let yesterday = Date::of_ms(now_ms() - DAY_MS).to_string();
    let mut seizure: Value = serde_json::from_str(&SEIZURE.replace("2026-03-14", &yesterday))?;
    let mut declaration = template.clone();
    let partner = network.client(PARTNER);
    let border = network.client(BORDER);
    let mut times = Vec::new();
    for number in 0..SEIZURES {
        seizure["reference"] = format!("SEIZED-{number}").into();
        seizure["identifiers"] = seized_identifiers(number);
        declaration["identifiers"] = seized_identifiers(number);
        let is_flagged = async || flags(&border, std::slice::from_ref(&declaration)).await;
        ensure!(is_flagged().await? == [false], "a declaration is flagged before its seizure");
        let records = [to_raw_value(&seizure)?];
        partner.file_records(TYPE, &records, BatchMode::Strict, Some(TIMEOUT)).await?;
        let filed = Instant::now();
        while is_flagged().await? != [true] {
            ensure!(filed.elapsed() < TIMEOUT, "seizure {number} raised no flag");
            sleep(POLL_INTERVAL).await;
        }
        times.push(filed.elapsed());
    }
    Ok(drive::distribution(times))
}

/// Sends each request in all [`MODES`], and returns the latency of each mode. The order of the
/// modes rotates, so that neither warm caches nor other load favour one of them.
async fn compare_modes(
    client: &Client,
    requests: impl Iterator<Item = &[Value]>,
) -> anyhow::Result<Modes> {
    let mut times = MODES.map(|_| Vec::new());
    for (round, declarations) in requests.enumerate() {
        let body = body(declarations)?;
        for mode in (round..round + MODES.len()).map(|it| it % MODES.len()) {
            let began = Instant::now();
            score(client, &body, MODES[mode]).await?;
            times[mode].push(began.elapsed());
        }
    }
    let [off, default, required] = times.map(drive::distribution);
    Ok(Modes { off, default, required })
}
