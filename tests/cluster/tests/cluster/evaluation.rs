//! A node's own tests of its models. The steps run on the network of `models.rs`, at a member that
//! shares nothing.

use std::fs;

use precinto_client::types::{BatchMode, ResultsQuery, TrainingResult};
use precinto_cluster_tests::{Network, PATIENCE, WAIT, eventually};
use precinto_protocol::aeo::Date;
use serde_json::{Value, json};

use crate::{
    commands::{json, run},
    exchange::TYPE,
    searching::call,
};

const NODE: u64 = 3;

/// Files 300 random controls of a year, in which the heavy or else the light consignments are
/// irregular.
fn file_year(network: &Network, year: &str, is_heavy: bool) {
    let first = Date::parse(&format!("{year}-01-01")).unwrap();
    let line = |number: u32| {
        let time = format!("{}T12:00:00Z", Date(first.0 + number));
        let found = (mass(number) > 50) == is_heavy;
        format!("{}\n", random_control(&format!("{year}-{number}"), &time, mass(number), found))
    };
    let file = network.root().join("year.jsonl");
    fs::write(&file, (0..300).map(line).collect::<String>()).unwrap();
    at_peru(network, &format!("record file {TYPE} {}", file.display()));
}

fn mass(number: u32) -> u32 {
    1 + number * 37 % 100
}

fn random_control(reference: &str, time: &str, mass: u32, found: bool) -> Value {
    let mut result = json!({
        "reference": reference, "kind": "control", "controlled": time, "entered": time,
        "direction": "import", "transport_mode": "3", "hs_edition": "2022", "selection": {"reason": "random"},
        "controls": ["40"], "result": "A1", "author": {"pseudonym": "1".repeat(32), "method": "goods"},
        "lines": [{"line": 1, "hs": "240220", "net_mass": mass.to_string()}],
    });
    if found {
        result["result"] = "A5".into();
        result["irregularities"] = json!([{"type": "other", "severity": "major"}]);
    }
    result
}

fn at_peru(network: &Network, line: &str) -> Value {
    json(network, &Vec::from_iter(["--at", "pe-sunat"].into_iter().chain(line.split(' '))))
}

pub(crate) async fn the_node_notices_that_its_active_model_has_stopped_working(network: &Network) {
    let train = || at_peru(network, "--account analyst model train --trees 5 --learning-rate 0.5");
    let health = || at_peru(network, "model show risk/1")["health"].take();
    file_year(network, "2024", true);
    train();
    at_peru(network, "--account supervisor model activate risk/1");
    assert_eq!(health()["since_training"]["verdict"], "too-few-cases");

    let declaration = json!({
        "reference": "D-1", "accepted": "2025-01-01T08:00:00Z", "direction": "import", "transport_mode": "3",
        "hs_edition": "2022", "lines": [{"line": 1, "hs": "240220", "net_mass": "90000"}],
    });
    let file = network.root().join("heavy.json");
    fs::write(&file, declaration.to_string()).unwrap();
    at_peru(network, &format!("score {}", file.display()));
    let is_counted = async || {
        let share = r#"precinto_model_input_share{name="heavy",period="recent"}"#;
        network.node(NODE).metrics().await.get(share).filter(|it| *it == 1.0)
    };
    eventually("the metric of the scored input", PATIENCE, is_counted).await;

    file_year(network, "2025", false);
    let warns = async || {
        let metrics = network.node(NODE).metrics().await;
        metrics.get(r#"precinto_model_warning{code="worse-than-card"}"#).filter(|it| *it == 1.0)
    };
    eventually("a warning that nobody asked for", PATIENCE, warns).await;
    assert_eq!(health()["warnings"][0]["code"], "not-better-than-random");

    train();
    let compared = at_peru(network, "model evaluate risk/2 --against risk/1");
    assert_eq!(
        [
            &compared["difference"],
            &compared["warnings"][0]["code"],
            &compared["models"][1]["verdict"]
        ],
        [&Value::Null, &json!("outdated-stand-in"), &json!("not-better-than-random")]
    );
    let activate = "--at pe-sunat --account supervisor model activate risk/2";
    let notices =
        String::from_utf8(run(network, &Vec::from_iter(activate.split(' '))).stderr).unwrap();
    assert!(
        notices.contains("risk/2 cannot be compared with risk/1 yet")
            && !notices.contains("not-better-than-random"),
        "{notices}"
    );
    the_node_corrects_the_card_of_an_earlier_release(network).await;
    an_external_model_is_tested_at_its_registration_and_watched_in_use(network).await;
}

async fn the_node_corrects_the_card_of_an_earlier_release(network: &Network) {
    let mut card = at_peru(network, "model show risk/2")["card"].take();
    card.as_object_mut().unwrap().remove("thresholds");
    card["reference"] = "released/1".into();
    card["warnings"] = json!([{"code": "not-better-than-random", "message": "It is useless."}]);
    let card = [serde_json::value::to_raw_value(&card).unwrap()];
    let analyst = network.node(NODE).client("analyst");
    analyst.file_records("model", &card, BatchMode::Strict, Some(WAIT)).await.unwrap();
    for command in ["model show released/1", "model list", "model activate released/1"] {
        let line = format!("--at pe-sunat --account supervisor {command}");
        let output = run(network, &Vec::from_iter(line.split(' ')));
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        let text = String::from_iter(text.lines().filter(|it| !it.trim().starts_with("risk/")));
        assert!(text.contains("outdated-stand-in"), "{text}");
        assert!(!text.contains("not-better-than-random"), "{text}");
    }
    at_peru(network, "--account supervisor model retire released/1");
}

async fn an_external_model_is_tested_at_its_registration_and_watched_in_use(network: &Network) {
    let write = |name: &str, text: String| {
        fs::write(network.root().join(name), text).unwrap();
        network.root().join(name).display().to_string()
    };
    let client = network.node(NODE).client("officer");
    let page = client.training_results(&ResultsQuery::default()).await.unwrap();
    let is_early = |it: &&TrainingResult| it.record.as_ref().unwrap().get().contains(r#""2024-"#);
    let seen = page.results.iter().find(is_early).unwrap();
    let listed = json!({
        "member": seen.member, "id": seen.id, "version": seen.version, "commitment": seen.commitment,
    });
    let records = write("records.jsonl", listed.to_string());
    let rows = (0..300).map(|it| format!("2025-{it},{}\n", 1.0 - f64::from(mass(it)) / 100.0));
    let scores =
        write("scores.csv", format!("reference,score\nNONE,0\n{}", String::from_iter(rows)));
    let register = format!(
        "--account analyst model register --external {records} --records {records} --engine X --name own \
         --scores {scores}"
    );
    let card = at_peru(network, &register)["card"].take();
    assert_eq!(card["evaluation"]["random"]["metrics"]["auc"]["value"], "1.0000");
    assert!(card["warnings"].to_string().contains("unknown-references"), "{card}");
    assert_eq!(at_peru(network, &register)["card"]["reference"], "own/1");
    at_peru(network, "--account supervisor model approve own/1");
    let twins = write("twins.csv", "reference,score\n2025-1,0.1\n2025-1.0,0.9\n".into());
    let refused =
        run(network, &["--at", "pe-sunat", "model", "evaluate", "own/1", "--scores", &twins]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("has two scores"), "{refused:?}");

    let is_warned = async |expected: f64| {
        let metrics = network.node(NODE).metrics().await;
        metrics
            .get(r#"precinto_model_warning{code="worse-than-card"}"#)
            .filter(|it| *it == expected)
    };
    eventually("no warning", PATIENCE, async || is_warned(0.0).await).await;
    let in_a_second = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() + 1;
    let hour = in_a_second / 3600 % 24;
    let minute = in_a_second / 60 % 60;
    let second = in_a_second % 60;
    let time = format!("{}T{hour:02}:{minute:02}:{second:02}Z", Date::of_ms(in_a_second * 1000));
    let result = |number: u32| {
        let mut result =
            random_control(&format!("USE-{number}"), &time, 1, number.is_multiple_of(2));
        result["selection"]["model"] = match number {
            0 => "risk/1",
            1 => "own/7",
            _ => "own/1",
        }
        .into();
        result["selection"]["score"] = (1.0 / f64::from(3 + number % 7)).into();
        result
    };
    let body = json!({ "records": Vec::from_iter((0..100).map(result)) });
    let filed = call(network, (NODE, "officer"), "records/control-result", body).await;
    let warnings = [0, 1, 2].map(|it| filed["results"][it]["warnings"][0]["hint"].to_string());
    assert!(warnings[0].contains("risk/1 is retired"), "{filed}");
    assert!(
        warnings[1].contains("own/7 is not registered") && warnings[2] == "null",
        "{warnings:?}"
    );
    let stored =
        client.record(TYPE, filed["results"][7]["id"].as_str().unwrap(), None).await.unwrap();
    assert!(stored.record.unwrap().get().contains(r#""0.333333333""#));
    eventually("the warning about the approved model", PATIENCE, async || is_warned(1.0).await)
        .await;
}
