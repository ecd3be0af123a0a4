//! The expiry of half of a node's control results, while clients score and check.

use std::{
    cell::Cell,
    fs,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    process::Command,
    time::Instant,
};

use anyhow::{Context, ensure};
use precinto_client::{Client, Request};
use precinto_cluster_tests::Network;
use precinto_protocol::{aeo::Date, agreements::retention::WAITING_MS, records::Month};
use serde_json::{Value, json};

use crate::{
    analytics, lists,
    pauses::{Clients, now_ms},
    print_progress, process,
    restart::{NODES, until},
    scale,
};

const PATH: [&str; 2] = ["v1", "retention"];

/// The middle of the sample's ten years.
const CUTOFF: &str = "2021-01";

/// The two shifts of the clocks: to an hour before the period starts, and to an hour after. A jump
/// of days makes a node rebuild its indexes, which must not count as a pause of the expiry.
const SHIFTS_MS: [u64; 2] = [WAITING_MS - 3_600_000, WAITING_MS + 3_600_000];

/// Measures a network whose two members have `results` together, and both set the same period.
pub(crate) async fn measure(results: usize) -> anyhow::Result<Value> {
    let directory = tempfile::tempdir()?;
    let library = build_clock_library(directory.path())?;
    let shift = directory.path().join("shift");
    fs::write(&shift, 0i64.to_ne_bytes())?;
    let [library_path, shift_path] = [&library, &shift].map(|it| it.to_string_lossy());
    let network =
        scale::start(&[("LD_PRELOAD", &library_path), ("SHIFTED_CLOCK", &shift_path)]).await?;
    let (probe, _) = scale::fill(&network, results / 2).await?;
    lists::seconds(analytics::train_command(&network, NODES[0])).await?;
    let activate = ["--account", "supervisor", "model", "activate", "risk/1"];
    lists::seconds(lists::command(&network, &activate, None)).await?;

    let client = network.client(NODES[0]);
    let counted_before = probe.scores(&client).await?;
    let months = Month::of(Date::of_ms(now_ms()? + SHIFTS_MS[1])).0 - CUTOFF.parse::<Month>()?.0;
    let mut expiring = 0;
    for node in NODES {
        expiring += approve_period(&network, node, months).await?;
    }
    print_progress(format_args!("{expiring} of {results} results expire"))?;

    // The nodes have mapped the file, so it must not be truncated.
    let file = fs::File::options().write(true).open(&shift)?;
    let shift_clocks = |ms: u64| file.write_all_at(&(ms as i64 / 1000).to_ne_bytes(), 0);
    shift_clocks(SHIFTS_MS[0])?;
    let clients = Clients::connect(&network, &probe).await?;
    for node in NODES {
        process::idle(network.node(node).pid().context("the node has ended")?).await?;
    }

    let expiry_s = Cell::new(0.0);
    let expire = async {
        let began = Instant::now();
        shift_clocks(SHIFTS_MS[1])?;
        let is_declared = async || is_declared(&client).await.unwrap_or(false);
        expiry_s.set(until("every node has declared the erasure", began, is_declared).await?);
        Ok(())
    };
    let pause = clients.watch(expire).await?;
    let counted_after = probe.scores(&client).await?;
    let expiry_s = expiry_s.get();
    print_progress(format_args!(
        "declared after {expiry_s:.1} s; the rates counted {counted_before} results, and now {counted_after}"
    ))?;
    // The rates omit a few results, which may be among the expired ones.
    let omitted = results as u64 - counted_before;
    let is_explained =
        (counted_before..=counted_before + omitted).contains(&(counted_after + expiring));
    ensure!(is_explained, "the rates differ from the preview");
    Ok(json!({ "results": results, "expired": expiring, "expiry_s": expiry_s, "pause": pause }))
}

/// Compiles the library that shifts the wall clock of a package's build, which has no switch for
/// it.
fn build_clock_library(directory: &Path) -> anyhow::Result<PathBuf> {
    fs::write(directory.join("clock.c"), include_str!("shifted_clock.c"))?;
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-O2", "clock.c", "-o", "clock.so", "-ldl"]);
    let status = compiler.current_dir(directory).status().context("cannot run cc")?;
    ensure!(status.success(), "cc failed to compile the clock's library");
    Ok(directory.join("clock.so"))
}

/// Has two supervisors of a node's member set a period. Returns the number of expiring results.
async fn approve_period(network: &Network, node: u64, months: u32) -> anyhow::Result<u64> {
    let node = network.node(node);
    let roles = ["supervisor".to_owned()];
    node.client("admin").add_user("second", &roles, None).await?;
    let token = node.client("admin").add_user_token("second", "load", &roles, None).await?;
    let form = json!({ "type": "control-result", "months": months });
    let first = node.client("supervisor");
    for supervisor in [&first, &Client::new(node.url(), &token.token)?] {
        let result: Value =
            supervisor.call(Request::Signed(&form), &PATH, &[("wait", "committed")]).await?;
        ensure!(result["status"] == "committed", "the period was refused: {result}");
    }
    let query = [("type", "control-result".to_owned()), ("months", months.to_string())];
    let listed: Value = first.call(Request::<()>::Get, &PATH, &query).await?;
    listed["periods"][0]["preview"]["expiring"].as_u64().context("the period has no preview")
}

/// Whether both nodes have declared the cutoffs of both members.
async fn is_declared(client: &Client) -> anyhow::Result<bool> {
    let listed: Value = client.call(Request::<()>::Get, &PATH, &[("", ""); 0]).await?;
    let periods = listed["periods"].as_array().context("no periods")?;
    let nodes = periods.iter().filter_map(|it| it["nodes"].as_array()).flatten();
    Ok(nodes.filter(|it| it["cutoff"] == CUTOFF).count() == NODES.len() * NODES.len())
}
