//! A consumer of the feed of current state, at a node that holds a partner's authorizations and
//! control results.

use std::{
    collections::BTreeSet,
    fs,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use precinto_bench_report::feed::{Feed, FirstCopy};
use precinto_client::types::ChangeRequest;
use precinto_cluster_tests::{Network, VOTERS, WAIT};
use serde_json::Value;
use tokio::time::{sleep, timeout};

use crate::{
    drive, exchange,
    explorer::Api,
    lists, machine,
    network::Bench,
    print_progress,
    process::{self, Usage},
};

/// The node whose member owns the data.
const OWNER: u64 = VOTERS[0];

/// The consumer's node.
const NODE: u64 = VOTERS[1];

/// Number of timed suspensions.
pub(crate) const SUSPENSIONS: u32 = 30;

/// Longest wait for a complete copy.
const PATIENCE: Duration = Duration::from_secs(1200);

/// Fills a network, and times a new consumer after each of two restarts of its node, and then the
/// suspensions.
pub(crate) async fn measure(authorizations: usize, results: usize) -> anyhow::Result<Feed> {
    let mut bench = Bench::start(None).await?;
    let network = &bench.network;
    network.pool("control-result", &[OWNER, NODE]).await;
    let list = network.root().join("list.csv");
    fs::write(&list, lists::csv(authorizations))?;
    lists::seconds(lists::command(network, &["aeo", "import"], Some(&list))).await?;
    let documents = fs::read_to_string(lists::sample(network, results).await?)?;
    exchange::file(&network.client(OWNER), &documents.lines().collect::<Vec<_>>()).await?;
    exchange::verified(network, &[NODE], results).await;

    let (cold, _) = first_copy(&mut bench, (authorizations, results), false).await?;
    let (loaded, cursor) = first_copy(&mut bench, (authorizations, results), true).await?;
    let suspension = drive::distribution(suspensions(&bench.network, cursor).await?);
    let figures = Feed { authorizations, results, copies: [cold, loaded], suspension };
    print_progress(format_args!("{}", figures.table()))?;
    Ok(figures)
}

/// Restarts the node, which empties its journals, and reads the whole feed. Also returns the last
/// cursor.
async fn first_copy(
    bench: &mut Bench,
    (authorizations, results): (usize, usize),
    loads_register: bool,
) -> anyhow::Result<(FirstCopy, String)> {
    bench.network.terminate(NODE);
    ensure!(bench.network.ended(NODE).await.success(), "node {NODE} did not stop in order");
    bench.network.boot(NODE);
    bench.network.ready(&[NODE]).await;
    let api = Api::new(&bench.network, NODE)?;
    let pid = bench.pid(NODE)?;
    process::idle(pid).await?;
    if loads_register {
        let total = api.get("aeo/register?limit=1").await?["total"].take();
        ensure!(total == authorizations, "the register has {total} authorizations");
    }

    let before_bytes = process::rss_bytes(pid)?;
    let usage = Usage::of(pid)?;
    let began = Instant::now();
    let (keys, cursor) = timeout(PATIENCE, read_all(&api)).await.context("no complete copy")??;
    let copy = FirstCopy {
        seconds: began.elapsed().as_secs_f64(),
        cpu_s: Usage::of(pid)?.since(&usage).0 / 1e6,
        load_average: machine::load_average()?,
        before_bytes,
        after_bytes: process::rss_bytes(pid)?,
    };

    let owner = bench.network.member(OWNER);
    let mut expected = (0..authorizations).map(|n| format!("authorization/{owner}/LIST-{n}"));
    let missing = expected.find(|key| !keys.contains(key));
    ensure!(missing.is_none(), "the copy lacks {missing:?}");
    let prefix = format!("control-result/{owner}/");
    let copied = keys.iter().filter(|key| key.starts_with(&prefix)).count();
    ensure!(copied == results, "the copy has {copied} of {results} control results");
    Ok((copy, cursor))
}

/// Returns the keys that a new consumer has once `more` is false, and its cursor.
async fn read_all(api: &Api) -> anyhow::Result<(BTreeSet<String>, String)> {
    let mut keys = BTreeSet::new();
    let mut cursor = String::new();
    loop {
        let (items, more) = page(api, &mut cursor).await?;
        for item in &items {
            match (item["kind"].as_str(), item["key"].as_str()) {
                (Some("gone"), Some(key)) => keys.remove(key),
                (_, Some(key)) => keys.insert(key.to_owned()),
                (_, None) => continue,
            };
        }
        if !more {
            return Ok((keys, cursor));
        }
    }
}

/// Waits for the page after a cursor, which is empty at first, and advances the cursor. Returns the
/// items and `more`.
async fn page(api: &Api, cursor: &mut String) -> anyhow::Result<(Vec<Value>, bool)> {
    let after = if cursor.is_empty() { String::new() } else { format!("&after={cursor}") };
    let mut page = api.get(&format!("feed?wait_ms=30000{after}")).await?;
    *cursor = page["next"].as_str().context("a page has no cursor")?.to_owned();
    let items = std::mem::take(page["items"].as_array_mut().context("a page has no items")?);
    Ok((items, page["more"] == true))
}

/// Returns the times from the owner's response `committed` until a waiting consumer has each
/// suspension.
async fn suspensions(network: &Network, mut cursor: String) -> anyhow::Result<Vec<Duration>> {
    let api = Api::new(network, NODE)?;
    let owner = network.client(OWNER);
    let mut times = Vec::new();
    for n in 0..SUSPENSIONS {
        let request = ChangeRequest {
            scheme: "aeo".into(),
            identifier: format!("LIST{n}"),
            number: format!("LIST-{n}"),
            class: "examination".into(),
            ..ChangeRequest::default()
        };
        let suspend = async {
            // A waiting request looks for changes at intervals, so each round commits at another
            // phase.
            sleep(Duration::from_millis(300 + 7 * u64::from(n))).await;
            owner.aeo_suspend(&request, Some(WAIT)).await?.height.context("no commit")?;
            anyhow::Ok(Instant::now())
        };
        let is_suspended = |item: &Value| {
            let row = &item["authorization"];
            row["number"] == request.number && row["standing"] == "suspended"
        };
        let receive = async {
            while !page(&api, &mut cursor).await?.0.iter().any(is_suspended) {}
            Ok(Instant::now())
        };
        let both = timeout(WAIT, async { tokio::try_join!(suspend, receive) });
        let (committed, received) = both.await.context("a suspension did not arrive")??;
        times.push(received.saturating_duration_since(committed));
    }
    Ok(times)
}
