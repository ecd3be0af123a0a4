//! The indexes of a running node follow routine events, and always equal those of a node that has
//! just started.

use std::{fs, time::UNIX_EPOCH};

use precinto_cluster_tests::{Network, PATIENCE, eventually};
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    hash::sha256,
};
use serde_json::{Value, json};

use crate::{
    commands,
    exchange::TYPE,
    searching::{call, get},
    sibling_records::make_network,
};

/// Uruguay's node that runs throughout, and its sibling that restarts after each step.
const RUNNING: u64 = 4;
const RESTARTED: u64 = 1;
const BRAZIL: u64 = 2;

/// Control results of each member at the start.
const RESULTS: usize = 150;

const PARTIES: &str = "--party uy-dna --party br-rfb";
const SHARED: &str =
    "--share control-result --purpose risk-model-training --purpose joint-operation";

#[derive(Clone, Copy, Debug)]
enum Event {
    Rates,
    Alias,
    AgreementOnScans,
    Suspension,
    Filing,
    Correction,
    Erasure,
}

struct Story {
    network: Network,
    /// Brazil's results, of which the first [`RESULTS`] are filed at the start.
    partners_results: Vec<Value>,
    declarations: Vec<Value>,
    /// The day of the nodes' clocks.
    today: Date,
}

fn now_ms() -> u64 {
    UNIX_EPOCH.elapsed().unwrap().as_millis() as u64
}

impl Story {
    fn run(&self, node: u64, account: &str, line: &str) -> Value {
        let options = ["--at", &node.to_string(), "--account", account].map(String::from);
        let words = options.iter().map(String::as_str).chain(line.split(' '));
        commands::json(&self.network, &Vec::from_iter(words))
    }

    /// Runs a supervisor's command once the node has the other node's last block.
    async fn decide(&self, node: u64, line: &str) {
        for other in [RUNNING, BRAZIL] {
            self.network.reached(node, self.network.status(other).await.as_of.height).await;
        }
        self.run(node, "supervisor", line);
    }

    /// Returns the control results and the declarations of a member's sample.
    fn sample(&self, node: u64) -> [Vec<Value>; 2] {
        let member = self.network.member(node);
        let directory = self.network.root().join(member);
        let size = "--control-results 170 --declarations 170 --images 0 --from 2025-01-01 --until 2026-01-01";
        self.run(
            node,
            "officer",
            &format!("sample {} --member {member} {size}", directory.display()),
        );
        ["control-results.jsonl", "declarations.jsonl"].map(|name| {
            let text = fs::read_to_string(directory.join(name)).unwrap();
            text.lines().map(|it| serde_json::from_str(it).unwrap()).collect()
        })
    }

    async fn file(&self, node: u64, records: &[Value]) -> Value {
        let body = json!({ "records": records });
        let filed = call(&self.network, (node, "officer"), "records/control-result", body).await;
        assert_eq!(filed["refused"], 0, "{filed}");
        filed
    }

    async fn scores(&self, node: u64) -> Value {
        let body = json!({ "declarations": self.declarations });
        call(&self.network, (node, "officer"), "analytics/score?reasons=20", body).await
    }

    fn firm(&self, index: usize) -> [&str; 2] {
        let operator = &self.declarations[index]["operators"][0];
        ["scheme", "value"].map(|it| operator[it].as_str().unwrap())
    }

    /// Returns the responses that depend on the indexes.
    async fn responses(&self, node: u64) -> Value {
        let scores = self.scores(node).await;
        let mut summary = get(&self.network, node, "records/control-result/summary").await;
        summary.as_object_mut().unwrap().retain(|_, it| it.is_array());
        let firms = Vec::from_iter((0..self.declarations.len()).map(|it| self.firm(it).join(" ")));
        let check = json!({ "entries": firms });
        let checked =
            call(&self.network, (node, "officer"), "aeo/check?findings=true", check).await;
        let findings = checked["rows"].as_array().into_iter().flatten().map(|it| &it["findings"]);
        let exchange = get(&self.network, node, "exchange").await;
        let partners = exchange["partners"].as_array().into_iter().flatten();
        let held = partners.map(|it| [&it["total"]["held"], &it["total"]["lacking"]]);
        json!({
            "results": scores["results"], "scores": scores["scores"], "summary": summary,
            "findings": Vec::from_iter(findings), "held": Vec::from_iter(held),
        })
    }

    /// Checks that the running node comes to count `results`, and responds like a restarted one.
    async fn compare(&mut self, step: &str, results: usize) {
        let network = &mut self.network;
        network.terminate(RESTARTED);
        network.ended(RESTARTED).await;
        network.boot(RESTARTED);
        let url = format!("{}/readyz/indexes", network.node(RESTARTED).url().trim_end_matches('/'));
        let http = reqwest::Client::builder().no_proxy().build().unwrap();
        let is_ready = async || http.get(&url).send().await.ok()?.error_for_status().ok();
        eventually("the indexes", PATIENCE, is_ready).await;
        let are_equal = async || {
            let running = self.responses(RUNNING).await;
            let usable = get(&self.network, RUNNING, "analytics/results?limit=1000").await;
            let has_all = usable["results"].as_array()?.len() == results;
            (has_all && running["results"].is_u64() && running == self.responses(RESTARTED).await)
                .then_some(())
        };
        eventually(&format!("equal responses after {step}"), PATIENCE, are_equal).await;
        // A node that compared the clocks while they were being shifted refuses the next write.
        self.network.ready(&self.network.ids()).await;
    }

    async fn apply(&mut self, event: Event) {
        match event {
            Event::Rates => {
                let file = self.network.root().join("rates.csv");
                fs::write(&file, "currency,per EUR\nUSD,1.1\nBRL,6\n").unwrap();
                let table =
                    "--name exchange-rates --kind exchange-rates --label first --from 2025-07-01";
                self.run(RUNNING, "officer", &format!("table publish {} {table}", file.display()));
            }
            Event::Alias => {
                let [scheme, identifier] = self.firm(0);
                let other = (1..).map(|it| self.firm(it)).find(|it| it[1] != identifier).unwrap();
                let terms = "--types AEOS --roles exporter --from 2026-01-01";
                self.run(
                    RUNNING,
                    "officer",
                    &format!("aeo certify {scheme} {identifier} UY-1 {terms}"),
                );
                let alias = format!("{scheme} {identifier} {} --mode common", other.join(" "));
                self.run(RUNNING, "officer", &format!("aeo alias declare {alias}"));
            }
            Event::AgreementOnScans => {
                let terms = "--from 2026-01-01 --share reference-data --purpose operator-training";
                self.decide(RUNNING, &format!("agreement propose scans {PARTIES} {terms}")).await;
                self.decide(BRAZIL, "agreement sign scans").await;
            }
            Event::Suspension => {
                let before = self.scores(RUNNING).await["results"].as_u64();
                self.decide(RUNNING, "agreement suspend pool").await;
                let after = self.scores(RUNNING).await["results"].as_u64().unwrap();
                assert!(
                    after <= RESULTS as u64 && Some(after) < before,
                    "the very next score has {after} results"
                );
                self.decide(RUNNING, "agreement resume pool").await;
            }
            Event::Filing => drop(self.file(BRAZIL, &self.partners_results[RESULTS..]).await),
            Event::Correction => {
                self.partners_results[0]["lines"][0]["net_mass"] = "1".into();
                self.file(BRAZIL, &self.partners_results[..1]).await;
            }
            Event::Erasure => {
                let filed = self.file(BRAZIL, &self.partners_results[1..2]).await;
                let id = filed["results"][0]["id"].as_str().unwrap();
                self.decide(BRAZIL, &format!("record withdraw {TYPE} {id} --reason rights")).await;
            }
        }
    }

    /// Sets all clocks to a minute after the next midnight.
    fn pass_midnight(&mut self) {
        self.today = Date(self.today.0 + 1);
        let shift_ms = self.today.start_ms() as i64 + 60_000 - now_ms() as i64;
        self.network.ids().into_iter().for_each(|it| self.network.node(it).shift_clock(shift_ms));
    }
}

#[tokio::test]
async fn after_each_event_a_running_node_responds_like_one_that_has_just_started() {
    let network = make_network().await;
    // The story starts on the day after the real date, so that no real midnight can interrupt it.
    let today = Date::of_ms(now_ms() + DAY_MS);
    let mut story =
        Story { network, partners_results: Vec::new(), declarations: Vec::new(), today };
    story.pass_midnight();
    story.network.boot_all().await;
    let [own_results, declarations] = story.sample(RUNNING);
    story.declarations = declarations.into_iter().step_by(17).collect();
    [story.partners_results, _] = story.sample(BRAZIL);
    story.file(RUNNING, &own_results[..RESULTS]).await;
    story.file(BRAZIL, &story.partners_results[..RESULTS]).await;
    let [last_day, first_day] = [1, 3].map(|it| Date(story.today.0 + it));
    for (id, period) in
        [("pool", format!("2026-01-01 --until {last_day}")), ("later", first_day.to_string())]
    {
        story
            .decide(RUNNING, &format!("agreement propose {id} {PARTIES} {SHARED} --from {period}"))
            .await;
        story.decide(BRAZIL, &format!("agreement sign {id}")).await;
    }
    story.run(RUNNING, "analyst", "model train --trees 10 --learning-rate 0.3");
    story.decide(RUNNING, "model activate risk/1").await;

    use Event::{AgreementOnScans, Alias, Correction, Erasure, Filing, Rates, Suspension};
    let mut events = [Rates, Alias, AgreementOnScans, Suspension, Filing, Correction, Erasure];
    let seed = std::env::var("FOLLOWING_SEED").unwrap_or_default();
    events.sort_by_key(|it| sha256(&[format!("{seed}{it:?}").as_bytes()]));
    let mut results = 2 * RESULTS;
    for (index, event) in events.into_iter().enumerate() {
        story.apply(event).await;
        match event {
            Filing => results += story.partners_results.len() - RESULTS,
            Erasure => results -= 1,
            _ => {}
        }
        if index == 3 {
            story.pass_midnight();
        }
        story.compare(&format!("{event:?}"), results).await;
    }
    story.pass_midnight();
    story.compare("the end of the agreement", RESULTS).await;
    story.pass_midnight();
    story.compare("the start of the next agreement", results).await;
    replaced_versions_expire_with_the_newest(&mut story).await;
}

async fn replaced_versions_expire_with_the_newest(story: &mut Story) {
    story.decide(RUNNING, "agreement leave later").await;
    let propose = format!("agreement propose brief {PARTIES} {SHARED} --from 2026-01-01 --keep 1");
    story.decide(RUNNING, &propose).await;
    story.decide(BRAZIL, "agreement sign brief").await;
    story.partners_results[2]["lines"][0]["net_mass"] = "1".into();
    let filed = story.file(BRAZIL, &story.partners_results[2..3]).await;
    let id = filed["results"][0]["id"].as_str().unwrap();
    let holds = async |story: &Story, version: u32| {
        let path = format!("records/{TYPE}/{id}?member=br-rfb&version={version}");
        get(&story.network, RUNNING, &path).await["record"].is_object()
    };
    eventually("the correction", PATIENCE, async || holds(story, 2).await.then_some(())).await;
    assert!(holds(story, 1).await);
    story.pass_midnight();
    story.pass_midnight();
    eventually("the erasure", PATIENCE, async || (!holds(story, 1).await).then_some(())).await;
}
