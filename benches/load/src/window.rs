//! Training and restart at a node with ten years of results: an earlier release, which uses all
//! results, beside a later one with a window of twelve months.

use std::{
    fs,
    path::Path,
    process::Command,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use precinto_client::types::{EvaluationOptions, ScoreOptions};
use precinto_cluster_tests::Network;
use precinto_protocol::aeo::Date;
use rustix::fs::{Advice, fadvise};
use serde::Serialize;
use serde_json::{Value, json, value::RawValue};
use tokio::time::sleep;

use crate::{
    analytics, exchange, lists,
    pauses::now_ms,
    print_progress, process,
    restart::{self, Probe, until},
    scale,
};

const NODE: u64 = 1;

/// The days of results. The models do not learn from the newest `TEST_DAYS`, on which they are
/// compared.
const DAYS: u32 = 3_652;
const TEST_DAYS: u32 = 120;

/// The figures of one release.
#[derive(Debug, Serialize)]
struct Run {
    training_s: f64,
    training_bytes: u64,
    /// Seconds from the start of the process to the first score.
    scoring_s: f64,
    /// The node's peak memory from its start until it is idle, including a list of the models.
    peak_bytes: u64,
    /// The number of results that the rates count.
    counted: u64,
}

/// Files `results` of the last ten years at a member's only node, and moves the network to `keep`.
pub(crate) async fn fill(results: usize, keep: &Path) -> anyhow::Result<Value> {
    ensure!(!keep.exists(), "the directory of --keep exists already");
    let mut network = Network::make_small(1).await;
    network.boot_all().await;
    let today = Date::of_ms(now_ms()?);
    let sample = scale::sample(&network, NODE, results, [Date(today.0 - DAYS), today]).await?;
    let declarations = fs::read_to_string(sample.join("declarations.jsonl"))?;
    let declaration = declarations.lines().last().context("no declaration")?.into();
    drop(declarations);
    let text = fs::read_to_string(sample.join("control-results.jsonl"))?;
    fs::remove_dir_all(sample)?;
    let began = Instant::now();
    for (index, part) in Vec::from_iter(text.lines()).chunks(100_000).enumerate() {
        exchange::file(&network.client(NODE), part).await?;
        print_progress(format_args!("part {} after {:.0?}", index + 1, began.elapsed()))?;
    }
    let filing_s = began.elapsed().as_secs_f64();
    let probe = Probe { each: results, reference: String::new(), declaration };
    restart::keep(network, &probe, keep).await?;
    Ok(json!({ "results": results, "filing_s": filing_s }))
}

/// Measures a copy of a network that [`fill`] has left: first with the chosen binary, and then with
/// `upgrade`.
pub(crate) async fn measure(kept: &Path, upgrade: &Path) -> anyhow::Result<Value> {
    let probe = Probe::read(kept)?;
    let upgrade = upgrade.canonicalize().context("cannot use the binary of --upgrade")?;
    let mut network = Network::founded_by(|_, root, _| {
        let copied = Command::new("cp").arg("-a").arg(kept).arg(root.join("network")).status();
        assert!(copied.is_ok_and(|it| it.success()), "cannot copy {}", kept.display());
        root.join("network")
    })
    .await;
    let all = run(&mut network, &probe, "all", &[]).await?;
    // Otherwise the upgraded node would load all results while the next model is trained.
    lists::seconds(supervise(&network, "retire", "all")).await?;
    restart::stop(&mut network, NODE).await?;
    network.upgrade_to(upgrade);
    let window = run(&mut network, &probe, "window", &["--window", "12"]).await?;
    let (difference, longest_pause_s) = compare(&network, &probe).await?;
    restart::stop(&mut network, NODE).await?;
    let result = json!({
        "results": probe.each,
        "all": all,
        "window": window,
        "ratios": {
            "scoring": window.scoring_s / all.scoring_s,
            "node_memory": window.peak_bytes as f64 / all.peak_bytes as f64,
            "training_memory": window.training_bytes as f64 / all.training_bytes as f64,
            "training_time": window.training_s / all.training_s,
        },
        "window_minus_all": difference,
        "longest_pause_s": longest_pause_s,
    });
    print_progress(format_args!("{result:#}"))?;
    Ok(result)
}

/// Starts the stopped node, trains and activates a model, and measures a restart.
async fn run(
    network: &mut Network,
    probe: &Probe,
    name: &str,
    options: &[&str],
) -> anyhow::Result<Run> {
    network.boot_all().await;
    process::idle(pid(network)?).await?;
    let last_day = Date(Date::of_ms(now_ms()?).0 - TEST_DAYS).to_string();
    let mut train = analytics::train_command(network, NODE);
    train.args(["--name", name, "--until", &last_day]).args(options);
    let (training_s, training_bytes) = process::watch(train).await?;
    print_progress(format_args!("{name}: trained in {training_s:.0} s, {training_bytes} bytes"))?;
    lists::seconds(supervise(network, "activate", name)).await?;
    restart::stop(network, NODE).await?;
    evict_from_page_cache(network.node(NODE).directory())?;

    let began = Instant::now();
    network.boot(NODE);
    let counted = probe.scores(&network.client(NODE)).await?;
    let scoring_s = began.elapsed().as_secs_f64();
    // Listing the models must not load the results of a retired one.
    lists::seconds(lists::command(network, &["model", "list"], None)).await?;
    process::idle(pid(network)?).await?;
    let peak_bytes = process::peak_bytes(pid(network)?)?;
    let run = Run { training_s, training_bytes, scoring_s, peak_bytes, counted };
    print_progress(format_args!("{name}: {run:.1?}"))?;
    Ok(run)
}

/// Compares the two models, which loads all results, while the active model scores. Returns the
/// differences of their metrics, and the longest time between two scores.
async fn compare(network: &Network, probe: &Probe) -> anyhow::Result<(Value, f64)> {
    let client = network.client(NODE);
    let mut options = EvaluationOptions::default();
    options.against = Some("all/1".into());
    let declaration = [RawValue::from_string(probe.declaration.clone())?];
    let mut longest_pause = Duration::ZERO;
    let score = async {
        loop {
            let began = Instant::now();
            sleep(Duration::from_millis(200)).await;
            if let Err(error) = client.score(&declaration, &ScoreOptions::default()).await {
                return error;
            }
            longest_pause = longest_pause.max(began.elapsed());
        }
    };
    let is_done = async || !client.evaluate_models(&options).await.is_err_and(|it| it.retryable());
    tokio::select! {
        error = score => return Err(error).context("scoring failed during the comparison"),
        waited = until("the models are compared", Instant::now(), is_done) => waited?,
    };
    let mut review = client.evaluate_models(&options).await?;
    Ok((review["difference"].take(), longest_pause.as_secs_f64()))
}

fn supervise(network: &Network, action: &str, name: &str) -> Command {
    let model = format!("{name}/1");
    lists::command(network, &["--account", "supervisor", "model", action, &model], None)
}

fn pid(network: &Network) -> anyhow::Result<u32> {
    network.node(NODE).pid().context("the node has ended")
}

/// Makes the next start read the files below a directory from the disk, as after a reboot.
fn evict_from_page_cache(directory: &Path) -> anyhow::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            evict_from_page_cache(&entry.path())?;
        } else if entry.file_type()?.is_file() {
            let file = fs::File::open(entry.path())?;
            file.sync_all()?;
            fadvise(&file, 0, None, Advice::DontNeed)?;
        }
    }
    Ok(())
}
