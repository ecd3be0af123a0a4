//! The auditor's job: checking a record and receipts that were handed over, with every node off.

use std::fs;

use precinto_cluster_tests::{NODES, Network, VOTERS};
use precinto_protocol::receipt::TransparentStatement;
use serde_json::{Value, json};

use crate::{
    commands::{assert_fails, json, run},
    exchange::{TYPE, file, finding},
};

#[tokio::test]
async fn a_record_and_its_receipts_verify_offline_and_alterations_are_named() {
    let mut network = Network::start().await;
    let [first, second, forged, receipts] = ["1.json", "2.json", "forged", "receipts"]
        .map(|it| network.root().join(it).to_str().unwrap().to_owned());
    let id = file(&network.client(1), finding("A-1", "First.")).await;
    file(&network.client(1), finding("A-1", "Second.")).await;
    let transaction = network.client(1).record(TYPE, &id, None).await.unwrap().transaction;
    // The commands wait only five seconds for members' signatures.
    for node in VOTERS {
        network.proves(node, &transaction).await;
    }
    json(&network, &["record", "export", TYPE, &id, "--version", "1", "--to", &first]);
    json(&network, &["record", "export", TYPE, &id, "--to", &second]);
    network.kill(4);
    let mut collect =
        network.program().command(["--json", "--url", network.node(2).url(), "--token-file"]);
    collect.arg(network.node(2).directory().join("tokens/auditor"));
    let collected =
        collect.args(["tx", "receipt", &transaction, "--out", &receipts]).output().unwrap();
    assert!(
        String::from_utf8_lossy(&collected.stderr).contains("no receipt from node 4"),
        "{collected:?}"
    );
    NODES.into_iter().for_each(|node| network.kill(node));

    let proven = &json(&network, &["verify", &second, "--check"])["proves"][1];
    assert_eq!((&proven["number"], &proven["altered"]), (&json!(2), &json!([])));
    assert_eq!(json(&network, &["verify", &first])["proves"][1]["current"], false);
    assert_fails(&network, &["verify", &first, "--check"], 5, &[]);
    let genuine: Value = serde_json::from_slice(&fs::read(&second).unwrap()).unwrap();
    let mut altered = genuine.clone();
    altered["record"]["lines"][0]["hs"] = "930200".into();
    altered["record"]["added"] = true.into();
    altered["record"].as_object_mut().unwrap().remove("result");
    fs::write(&forged, altered.to_string()).unwrap();
    assert_fails(&network, &["verify", &forged], 1, &["[record-altered]"]);
    let report: Value =
        serde_json::from_slice(&run(&network, &["--json", "verify", &forged]).stdout).unwrap();
    let named: Vec<_> = report["proves"][1]["altered"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| &it["pointer"])
        .collect();
    assert_eq!(named, ["/added", "/lines/0/hs", "/result"]);
    let zeros = json!("00".repeat(32));
    let other_id = json!("00".repeat(16));
    for (field, value) in [
        ("version", json!(1)),
        ("member", json!("br-rfb")),
        ("id", other_id),
        ("type", json!("aeo")),
        ("secret", zeros),
    ] {
        let mut altered = genuine.clone();
        altered[field] = value;
        fs::write(&forged, altered.to_string()).unwrap();
        assert_fails(&network, &["verify", &forged], 1, &["PROVES NOTHING"]);
    }
    fs::write(&forged, genuine["record"].to_string()).unwrap();
    assert_fails(&network, &["verify", &forged], 1, &["precinto record export"]);

    let proven = json(&network, &["verify", &receipts]);
    assert_eq!(
        (proven["signed_by"].as_array().unwrap().len(), &proven["proves"][0]["id"]),
        (3, &json!(transaction))
    );
    let whole = TransparentStatement::decode(&fs::read(&receipts).unwrap()).unwrap();
    let mut repeated = whole.clone();
    let mut broken = whole.clone();
    repeated.receipts.fill(whole.receipts[0].clone());
    broken.receipts[2].signature[0] ^= 1;
    for file in [repeated, broken] {
        fs::write(&forged, file.encode()).unwrap();
        assert_fails(&network, &["verify", &forged], 1, &["PROVES NOTHING"]);
    }
}
