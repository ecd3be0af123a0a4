//! The longest time for which a large node gives no score and no check after a routine event.

use std::{
    cell::Cell,
    fs,
    time::{Duration, Instant, UNIX_EPOCH},
};

use anyhow::{Context, ensure};
use precinto_bench_report::scale::{Pause, Pauses};
use precinto_client::{
    Client,
    types::{ListCheck, ScoreOptions},
};
use precinto_cluster_tests::{Network, in_days};
use serde_json::{Value, value::RawValue};
use tokio::time::{MissedTickBehavior, interval, sleep};

use crate::{
    lists, print_progress,
    restart::{NODES, Probe, until},
};

/// Interval between requests.
const PERIOD: Duration = Duration::from_millis(200);

/// The time for which the requests continue after an event: a fixed part, and a part for each
/// result. A million results give a minute, which outlasts a count of all of them.
const MIN_WATCH: Duration = Duration::from_secs(5);
const WATCH_PER_RESULT: Duration = Duration::from_micros(55);

const DAY_MS: u64 = 24 * 3600 * 1000;

/// The clients that score and check at the first node.
pub(crate) struct Clients<'a> {
    client: Client,
    probe: &'a Probe,
    check: ListCheck,
}

/// Repeats `request` until `is_finished`, and returns the longest time between two answers.
async fn longest_pause(is_finished: &Cell<bool>, request: impl AsyncFn() -> bool) -> f64 {
    let mut timer = interval(PERIOD);
    timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut answered = Instant::now();
    let mut longest = Duration::ZERO;
    while !is_finished.get() {
        timer.tick().await;
        let has_answer = request().await;
        longest = longest.max(answered.elapsed());
        if has_answer {
            answered = Instant::now();
        }
    }
    longest.as_secs_f64()
}

impl<'a> Clients<'a> {
    /// Waits until the first node, whose model must be active, scores and checks.
    pub(crate) async fn connect(
        network: &Network,
        probe: &'a Probe,
    ) -> anyhow::Result<Clients<'a>> {
        let declaration: Value = serde_json::from_str(&probe.declaration)?;
        let operator = &declaration["operators"][0];
        let firm = operator["scheme"].as_str().zip(operator["value"].as_str());
        let (scheme, identifier) = firm.context("the declaration names no firm")?;
        let mut check = ListCheck::default();
        check.entries = vec![format!("{scheme} {identifier}")];
        check.findings = true;
        let clients = Clients { client: network.client(NODES[0]), probe, check };
        probe.scores(&clients.client).await?;
        until("the node checks", Instant::now(), async || clients.checks().await).await?;
        Ok(clients)
    }

    async fn checks(&self) -> bool {
        self.client.aeo_check(&self.check).await.is_ok()
    }

    /// Returns the longest pauses during an event, and for a while after it.
    pub(crate) async fn watch(
        &self,
        event: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<Pause> {
        let declaration = [RawValue::from_string(self.probe.declaration.clone())?];
        let scores =
            async || self.client.score(&declaration, &ScoreOptions::default()).await.is_ok();
        let is_finished = Cell::new(false);
        let event = async {
            let outcome = event.await;
            sleep(MIN_WATCH + WATCH_PER_RESULT * 2 * self.probe.each as u32).await;
            is_finished.set(true);
            outcome
        };
        let (outcome, scoring_s, check_s) = tokio::join!(
            event,
            longest_pause(&is_finished, scores),
            longest_pause(&is_finished, async || self.checks().await),
        );
        let pause = outcome.map(|()| Pause { scoring_s, check_s })?;
        print_progress(format_args!("{pause:.2?}"))?;
        Ok(pause)
    }
}

async fn run(network: &Network, node: u64, account: &str, line: &str) -> anyhow::Result<()> {
    let mut command =
        network.program().command(["--at", network.member(node), "--account", account]);
    command.arg("--dir").arg(network.directory()).args(line.split(' '));
    lists::seconds(command).await.map(drop)
}

/// Measures the pauses at the first node, whose model must be active. In a development build, the
/// nodes' clocks are a day ahead afterwards.
pub(crate) async fn measure(network: &Network, probe: &Probe) -> anyhow::Result<Pauses> {
    let [own, partner] = NODES;
    let clients = Clients::connect(network, probe).await?;

    // The height makes the names differ from those of an earlier run on a kept network.
    let height = network.status(own).await.as_of.height;
    let file = network.root().join("rates.csv");
    fs::write(&file, format!("currency,per USD\nEUR,0.9{height}\n"))?;
    let table = format!("--name exchange-rates --kind exchange-rates --label {height}");
    let publish = format!("table publish {} {table} --from {}", file.display(), in_days(0));
    let rates = clients.watch(run(network, own, "officer", &publish)).await?;

    let identifiers = format!("aeo LIST0 {}", clients.check.entries[0]);
    let declare = format!("aeo alias declare {identifiers} --mode common");
    let alias = clients.watch(run(network, own, "officer", &declare)).await?;

    let conclude = async {
        let parties =
            format!("--party {} --party {}", network.member(own), network.member(partner));
        let terms = "--from 2026-01-01 --share reference-data --purpose operator-training";
        run(
            network,
            own,
            "supervisor",
            &format!("agreement propose scans-{height} {parties} {terms}"),
        )
        .await?;
        network.reached(partner, network.status(own).await.as_of.height).await;
        run(network, partner, "supervisor", &format!("agreement sign scans-{height}")).await
    };
    let agreement = clients.watch(conclude).await?;

    // Only a development build lets a test shift its clock.
    let midnight = match cfg!(debug_assertions) {
        true => Some(clients.watch(pass_midnight(network)).await?),
        false => None,
    };
    run(network, own, "officer", &format!("aeo alias retire {identifiers}")).await?;
    let day = network.status(own).await.as_of.time_ms / DAY_MS;
    ensure!(
        midnight.is_none() || day > now_ms()? / DAY_MS,
        "the nodes have not shifted their clocks"
    );
    Ok(Pauses { rates, alias, agreement, midnight })
}

pub(crate) fn now_ms() -> anyhow::Result<u64> {
    Ok(UNIX_EPOCH.elapsed()?.as_millis() as u64)
}

/// Sets both clocks to two seconds before the midnight that follows the ledger's newest block.
async fn pass_midnight(network: &Network) -> anyhow::Result<()> {
    let midnight_ms = (network.status(NODES[0]).await.as_of.time_ms / DAY_MS + 1) * DAY_MS;
    let shift_ms = midnight_ms as i64 - 2_000 - now_ms()? as i64;
    NODES.into_iter().for_each(|node| network.node(node).shift_clock(shift_ms));
    Ok(())
}
