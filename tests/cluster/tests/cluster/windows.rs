//! A model with a window at a node, while results change and months pass.

use std::{collections::BTreeMap, fs};

use precinto_cluster_tests::{Network, PATIENCE, eventually};
use precinto_protocol::{aeo::Date, hash::sha256, records::Month};
use serde_json::{Value, json};

use crate::{
    commands::{assert_fails, json, run},
    exchange::TYPE,
    searching::{call, get},
    seizures::words,
};

const NODE: u64 = 1;
const WINDOW: u32 = 3;
const RESULTS: u32 = 400;
const MONTHS: u32 = 10;
const ORIGINS: [&str; 4] = ["AR", "BR", "CL", "CN"];

/// Returns a number below `limit` that depends only on the arguments.
fn draw(purpose: &str, number: u32, limit: u32) -> u32 {
    u32::from_le_bytes(
        *sha256(&[purpose.as_bytes(), &number.to_le_bytes()]).0.first_chunk().unwrap(),
    ) % limit
}

/// The results that the node should have.
struct Oracle {
    /// The node's current month.
    month: Month,
    /// The month of each result, by its number.
    results: BTreeMap<u32, Month>,
}

impl Oracle {
    /// Creates or changes a result in one of the past months, and returns its document.
    fn write(&mut self, number: u32, seed: u32) -> Value {
        let month = Month(self.month.0 - 1 - draw("month", seed, MONTHS));
        let origin = ORIGINS[draw("origin", seed, 4) as usize];
        let found = draw("found", seed, 10) < if origin == "AR" { 7 } else { 1 };
        self.results.insert(number, month);
        let time = format!("{month}-{:02}T12:00:00Z", 1 + draw("day", seed, 28));
        let mut result = json!({
            "reference": format!("R-{number}"), "kind": "control", "controlled": time, "entered": time,
            "direction": "import", "transport_mode": "3", "hs_edition": "2022", "controls": ["40"],
            "selection": {"reason": "random", "model": "shadow/1"}, "result": "A1",
            "author": {"pseudonym": "1".repeat(32), "method": "goods"},
            "lines": [{"line": 1, "hs": "240220", "origin": origin}],
        });
        if found {
            result["result"] = "A5".into();
            result["irregularities"] = json!([{"type": "other", "severity": "major"}]);
        }
        result
    }

    /// Returns the number of results in a window.
    fn count(&self, months: u32) -> usize {
        self.results.values().filter(|month| month.0 + months >= self.month.0).count()
    }
}

fn declaration(origin: Option<&str>) -> Value {
    let mut declaration = json!({
        "reference": "D-1", "accepted": "2099-01-01T08:00:00Z", "direction": "import",
        "transport_mode": "3", "hs_edition": "2022", "lines": [{"line": 1, "hs": "240220"}],
    });
    if let Some(origin) = origin {
        declaration["lines"][0]["origin"] = origin.into();
    }
    declaration
}

/// Returns the number of results on which a model's score rests, and the score with its reasons.
async fn scored(network: &Network, model: &str) -> (usize, Value) {
    let path = format!("analytics/score?model={model}&reasons=10&screening=off");
    let mut answer = call(network, (NODE, "officer"), &path, declaration(Some("AR"))).await;
    let count = answer["results"].as_u64().unwrap_or_else(|| panic!("{answer}"));
    (count as usize, answer["scores"][0].take())
}

async fn documents_read(network: &Network) -> usize {
    network.node(NODE).metrics().await.value("precinto_indexed_documents_total") as usize
}

#[tokio::test]
async fn a_window_follows_every_change_and_a_start_decrypts_only_its_months() {
    let mut network = Network::make_small(1).await;
    network.boot_all().await;
    let now_ms = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as u64;
    let mut oracle = Oracle { month: Month::of(Date::of_ms(now_ms)), results: BTreeMap::new() };
    let cli = |network: &Network, line: &str| json(network, &words(&format!("--at uy-dna {line}")));
    let records = Vec::from_iter((0..RESULTS).map(|it| oracle.write(it, it)));
    let filed =
        call(&network, (NODE, "officer"), "records/control-result", json!({ "records": records }))
            .await;
    let id = |number: u32| filed["results"][number as usize]["id"].as_str().unwrap().to_owned();

    let train = "--account analyst model train --trees 5 --learning-rate 0.5";
    let all = cli(&network, &format!("{train} --name all"));
    let recent = cli(&network, &format!("{train} --name recent --window {WINDOW}"));
    let facts = |it: &Value| [it["card"]["feature_version"].clone(), it["card"]["window"].clone()];
    assert_eq!([facts(&all), facts(&recent)], [[3.into(), Value::Null], [4.into(), WINDOW.into()]]);
    assert_eq!(recent["card"]["data"]["sources"][0]["results"], oracle.count(WINDOW));
    let too_early = format!("--at uy-dna {train} --window 1 --until 2001-01-01");
    assert_fails(&network, &words(&too_early), 1, &["no-results", "longer --window"]);
    let score_of_all = scored(&network, "all/1").await;
    cli(&network, "--account supervisor model activate recent/1");
    assert_eq!(scored(&network, "all/1").await, score_of_all);
    a_client_computes_the_same_score(&network).await;
    a_vanished_field_is_a_problem(&network).await;
    an_imported_model_gets_the_window_of_its_table(&network).await;
    an_earlier_schema_takes_only_a_card_without_a_window(&network);

    let mut trained_on = oracle.results.clone();
    trained_on.retain(|_, month| month.0 + WINDOW >= oracle.month.0);
    for round in 1..=2 {
        for step in (0..8).map(|it| 1_000 * round + it) {
            let number = draw("number", step, RESULTS);
            if !oracle.results.contains_key(&number) {
                continue;
            } else if step % 2 == 0 {
                oracle.results.remove(&number);
                cli(
                    &network,
                    &format!(
                        "--account supervisor record withdraw {TYPE} {} --reason rights",
                        id(number)
                    ),
                );
            } else {
                let file = network.root().join("correction.json");
                fs::write(&file, oracle.write(number, step).to_string()).unwrap();
                cli(&network, &format!("record file {TYPE} {}", file.display()));
            }
        }
        // The clock first jumps to the month's last day, so that the next month begins with a
        // routine pass.
        oracle.month.0 += 1;
        let first_ms = Date::parse(&format!("{}-01", oracle.month)).unwrap().start_ms();
        for (offset_ms, months) in [(-3_600_000, WINDOW + 1), (3_600_000, WINDOW)] {
            network.node(NODE).shift_clock((first_ms as i64 - now_ms as i64 + offset_ms).max(0));
            let has_window = async || {
                (scored(&network, "recent/1").await.0 == oracle.count(months)).then_some(())
            };
            eventually("the months of the window", PATIENCE, has_window).await;
        }
        let records = Vec::from_iter(
            (0..30).map(|it| oracle.write(1_000 * round + it, 1_000 * round + 100 + it)),
        );
        call(&network, (NODE, "officer"), "records/control-result", json!({ "records": records }))
            .await;
        let followed = [scored(&network, "recent/1").await, scored(&network, "all/1").await];
        assert_eq!([followed[0].0, followed[1].0], [oracle.count(WINDOW), oracle.results.len()]);

        // A start builds new rates from only the window's results.
        network.kill(NODE);
        network.boot(NODE);
        network.ready(&[NODE]).await;
        assert_eq!(scored(&network, "recent/1").await, followed[0]);
        assert_eq!(documents_read(&network).await, oracle.count(WINDOW));
        assert_eq!(scored(&network, "all/1").await, followed[1]);
    }

    let health =
        get(&network, NODE, &format!("records/model/{}/health", recent["id"].as_str().unwrap()))
            .await;
    let erased = trained_on.keys().filter(|it| !oracle.results.contains_key(it)).count();
    assert_eq!(health["uncovered"], erased, "a result before the window is still covered");

    let read_before = documents_read(&network).await;
    for months in [1, 6, 2 * MONTHS] {
        let from = Month(oracle.month.0 - months);
        let path = format!("records/control-result/summary?from={from}&hit_rates=false");
        let complete =
            async || Some(get(&network, NODE, &path).await).filter(|it| it["indexing"] == false);
        let summary = eventually("the summary", PATIENCE, complete).await;
        let counted: u64 = summary["rows"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["count"].as_u64().unwrap())
            .sum();
        assert_eq!(counted as usize, oracle.count(months));
        assert_eq!(documents_read(&network).await - read_before, oracle.count(months));
    }
}

/// Compares the node's score with those that the CLI computes from the window's results.
async fn a_client_computes_the_same_score(network: &Network) {
    let [declared, model] = ["declaration.json", "model.json"].map(|it| network.root().join(it));
    fs::write(&declared, declaration(Some("AR")).to_string()).unwrap();
    let cli = |line: String| json(network, &words(&format!("--at uy-dna {line}")));
    cli(format!("model show recent/1 --model-file {}", model.display()));
    let local = cli(format!("score {} --model-file {}", declared.display(), model.display()));
    assert_eq!(local["score"], scored(network, "recent/1").await.1["score"]);

    let monitor = run(network, &words("--at uy-dna model monitor shadow/1")).stdout;
    let monitor = String::from_utf8(monitor).unwrap();
    assert!(monitor.contains(&format!("{RESULTS} random controls name shadow/1")), "{monitor}");
}

async fn a_vanished_field_is_a_problem(network: &Network) {
    for (origin, count, is_listed) in
        [(Some("BR"), 60, false), (None, 100, true), (Some("BR"), 100, false)]
    {
        let body = json!({ "declarations": vec![declaration(origin); count] });
        call(network, (NODE, "officer"), "analytics/score?reasons=0&screening=off", body).await;
        let problems = get(network, NODE, "problems").await["problems"].to_string();
        assert_eq!(
            problems.contains("vanished-fields") && problems.contains("origin (in"),
            is_listed,
            "{problems}"
        );
    }
}

async fn an_imported_model_gets_the_window_of_its_table(network: &Network) {
    let [table, model] = ["table", "model.json"].map(|it| network.root().join(it));
    let mut foreign: Value = serde_json::from_slice(&fs::read(&model).unwrap()).unwrap();
    foreign["learner"]["attributes"] = json!({"precinto_feature_version": "4"});
    foreign.as_object_mut().unwrap().remove("holdout");
    fs::write(&model, foreign.to_string()).unwrap();
    let table = table.display();
    let model = model.display();
    let declared = network.root().join("declaration.json");
    let score = format!("--at uy-dna score {} --model-file {model}", declared.display());
    assert_fails(network, &words(&score), 1, &["states no window"]);

    json(network, &words(&format!("--at uy-dna model table {table} --window {WINDOW}")));
    let import =
        format!("--at uy-dna --account analyst model import {model} --table {table} --name own");
    assert_fails(
        network,
        &words(&format!("{import} --window all")),
        1,
        &["written with --window 3"],
    );
    assert_eq!(json(network, &words(&import))["card"]["window"], WINDOW);
    assert_eq!(scored(network, "own/1").await.0, scored(network, "recent/1").await.0);
}

fn an_earlier_schema_takes_only_a_card_without_a_window(network: &Network) {
    let schema = concat!(env!("CARGO_MANIFEST_DIR"), "/../../schemas/records/model/6.json");
    let publish = format!(
        "--at uy-dna --account supervisor table publish {schema} --name schema-model --kind schema --label 6 \
         --from 2020-01-01 --common"
    );
    json(network, &words(&publish));
    let train = "--at uy-dna --account analyst model train --trees 1 --name pinned";
    let card = json(network, &words(train))["card"].take();
    assert_eq!((&card["reference"], &card["thresholds"]), (&json!("pinned/1"), &Value::Null));
    assert_fails(network, &words(&format!("{train} --window 3")), 1, &["publish model/7"]);
}
