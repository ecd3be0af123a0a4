//! A node's own tests of its models. The steps run on the network of `models.rs`, at a member that
//! shares nothing.

use std::fs;

use precinto_cluster_tests::{Network, PATIENCE, eventually};
use precinto_protocol::aeo::Date;
use serde_json::{Value, json};

use crate::{
    commands::{json, run},
    exchange::TYPE,
};

const NODE: u64 = 3;

/// Files 300 random controls of a year, in which the heavy or else the light consignments are
/// irregular.
fn file_year(network: &Network, year: &str, is_heavy: bool) {
    let first = Date::parse(&format!("{year}-01-01")).unwrap();
    let result = |number: u32| {
        let time = format!("{}T12:00:00Z", Date(first.0 + number));
        let mass = 1 + number * 37 % 100;
        let found = (mass > 50) == is_heavy;
        let mut result = json!({
            "reference": format!("{year}-{number}"), "kind": "control", "controlled": time, "entered": time,
            "direction": "import", "transport_mode": "3", "hs_edition": "2022", "selection": {"reason": "random"},
            "controls": ["40"], "result": "A1", "author": {"pseudonym": "1".repeat(32), "method": "goods"},
            "lines": [{"line": 1, "hs": "240220", "net_mass": mass.to_string()}],
        });
        if found {
            result["result"] = "A5".into();
            result["irregularities"] = json!([{"type": "other", "severity": "major"}]);
        }
        format!("{result}\n")
    };
    let file = network.root().join("year.jsonl");
    fs::write(&file, (0..300).map(result).collect::<String>()).unwrap();
    at_peru(network, &format!("record file {TYPE} {}", file.display()));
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
        (&compared["cases"], &compared["models"][0]["holdout"]),
        (&json!(150), &json!(true))
    );
    let activate = "--at pe-sunat --account supervisor model activate risk/2";
    let notices =
        String::from_utf8(run(network, &Vec::from_iter(activate.split(' '))).stderr).unwrap();
    assert!(
        notices.contains("risk/1: AUC 0.00") && notices.contains("difference in AUC"),
        "{notices}"
    );
}
