//! An image classifier and an external detector in the registry, and the library commands.

use std::{fs, path::Path, process::Stdio};

use precinto_cluster_tests::{Network, PATIENCE, WAIT, eventually};
use serde_json::{Value, json};

use crate::{
    commands::{assert_fails, json, run},
    exchange::file_images,
};

const TYPE: &str = "reference-data";
const CARD: &str = include_str!("../../../../schemas/records/model/examples/good/classifier.json");

/// Runs a command that succeeds; returns what it prints for people.
fn text(network: &Network, args: &[&str]) -> String {
    let output = run(network, args);
    assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Writes a model directory with one weight and one training record.
fn write_model(directory: &Path, engine: &str, weight: u8, record: &Value) {
    let example: Value = serde_json::from_str(CARD).unwrap();
    let card = json!({
        "trained": example["trained"], "engine": engine,
        "classifier": example["classifier"], "warnings": example["warnings"],
    });
    let header = br#"{"w":{"dtype":"U8","shape":[1],"data_offsets":[0,1]}}"#;
    let weights = [&(header.len() as u64).to_le_bytes()[..], &header[..], &[weight][..]].concat();
    fs::create_dir_all(directory).unwrap();
    fs::write(directory.join("card.json"), card.to_string()).unwrap();
    fs::write(directory.join("model.safetensors"), weights).unwrap();
    fs::write(directory.join("records.jsonl"), format!("{record}\n")).unwrap();
}

#[tokio::test]
async fn a_classifier_is_registered_shown_and_traced() {
    let network = Network::start_voters().await;
    network.pool(TYPE, &[2, 1]).await;
    let client = network.client(1);
    let theirs = file_images(&network.client(2), &[vec![1], vec![2]]).await;
    let own = file_images(&client, &[vec![3], vec![4]]).await;
    let both = async || client.library_report(None).await.ok().filter(|it| it.scans == 2);
    eventually("both scans in the library", PATIENCE, both).await;

    let report = text(&network, &["library", "report"]);
    assert!(report.starts_with("Images that uy-dna may use: 4 (2 own, 4 real)."), "{report}");
    assert!(report.contains("Images by scanner:") && report.contains("br-rfb"), "{report}");
    assert_eq!(json(&network, &["library", "report", "--few", "3"])["few"], 3);
    let listed = text(&network, &["library", "list", "--member", "br-rfb"]);
    assert!(listed.contains(&theirs) && listed.contains("Scans: 1 of 1."), "{listed}");

    let scan = client.scan(&theirs, Some("br-rfb")).await.unwrap().record;
    let document: Value = serde_json::from_str(scan.record.unwrap().get()).unwrap();
    let record = json!({"member": "br-rfb", "id": theirs, "version": 1, "commitment": scan.public.commitment});
    let [model, weights, inside, outside] = ["model", "weights", "in", "out"]
        .map(|it| network.root().join(it).to_str().unwrap().to_owned());
    let directory = Path::new(&model);
    let register = ["--account", "analyst", "model", "register", &model];
    assert_fails(&network, &register, 1, &["card.json", "[invalid-model]"]);
    write_model(directory, "", 1, &record);
    assert_fails(&network, &register, 1, &["/engine", "[invalid-model]"]);
    let mut altered = record.clone();
    altered["commitment"] = "0".repeat(64).into();
    write_model(directory, "test", 1, &altered);
    assert_fails(&network, &register, 1, &[&theirs, "[unknown-record]"]);

    write_model(directory, "test", 1, &record);
    let start = |_| {
        let mut command = network.program().command(register);
        command
            .args(["--at", "uy-dna", "--dir"])
            .arg(network.directory())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap()
    };
    let concurrent = [(); 2].map(start).map(|it| it.wait_with_output().unwrap().stdout).concat();
    let printed = String::from_utf8(concurrent).unwrap();
    assert!(printed.contains("Model images/1 (candidate)"), "{printed}");
    assert!(printed.contains("already registered as images/1"), "{printed}");
    assert!(text(&network, &register).contains("already registered as images/1"));
    assert_eq!(json(&network, &["model", "list"])["models"].as_array().unwrap().len(), 1);
    assert!(text(&network, &["model", "list"]).contains("200 images"));
    let shown = json(&network, &["model", "show", "images/1", "--model-file", &weights]);
    assert_eq!(shown["changes"], json!({"unusable": 0, "corrected": 0}));
    assert_eq!(fs::read(&weights).unwrap(), fs::read(directory.join("model.safetensors")).unwrap());
    let activate = ["--account", "supervisor", "model", "activate", "images/1"];
    assert_fails(&network, &activate, 1, &["image classifier", "[invalid-model]"]);

    let reference = document["reference"].as_str().unwrap();
    json(
        &network,
        &["model", "trace", "images/1", reference, "--member", "br-rfb", "--proof", &inside],
    );
    json(&network, &["model", "trace", "images/1", &own, "--proof", &outside]);
    let proven = text(&network, &["verify", &inside, "--check"]);
    assert!(proven.starts_with("IN THE SET: version 1"), "{proven}");
    assert!(proven.contains(&format!("{theirs} of br-rfb")), "{proven}");
    assert_eq!(json(&network, &["verify", &outside])["proves"][0]["record_type"], TYPE);
    assert_fails(&network, &["verify", &outside, "--check"], 5, &[]);

    // An external detector: any file, with the manifest of an exported training set.
    let listed = directory.join("manifest.jsonl");
    let list = |record: &Value| {
        fs::write(&listed, format!("{}\n{record}\n", json!({"format": "precinto/training-set/1"})))
            .unwrap()
    };
    let external = [
        "--external",
        &weights,
        "--records",
        listed.to_str().unwrap(),
        "--engine",
        "YOLO",
        "--name",
    ];
    let detector = |name| [&register[..4], &external, &[name]].concat();
    list(&altered);
    assert_fails(&network, &detector("guns"), 1, &[&theirs, "no such version", "[invalid-model]"]);
    list(&record);
    assert_eq!(json(&network, &detector("guns"))["card"]["external"]["record_type"], TYPE);
    assert!(text(&network, &detector("guns")).contains("already registered as guns/1"));
    let by_default = crate::searching::get(&network, 1, "records/model").await;
    assert_eq!(
        by_default["records"].as_array().unwrap().len(),
        1,
        "earlier clients cannot read the card"
    );
    let decide = |action, name| ["--account", "supervisor", "model", action, name];
    assert_fails(&network, &decide("activate", "guns/1"), 1, &["model approve", "[invalid-model]"]);
    assert_fails(&network, &decide("approve", "images/1"), 1, &["[invalid-model]"]);
    json(&network, &[&decide("approve", "guns/1")[..], &["--reason", "Tested in March"]].concat());
    let shown = json(&network, &["model", "show", "guns/1"]);
    assert_eq!([&shown["status"], &shown["history"][1]["reason"]], ["approved", "Tested in March"]);
    json(
        &network,
        &["model", "trace", "guns/1", reference, "--member", "br-rfb", "--proof", &inside],
    );
    let proven = text(&network, &["verify", &inside, "--check"]);
    assert!(
        proven.starts_with("IN THE SET: version 1") && proven.contains(" approved"),
        "{proven}"
    );

    let chief = network.node(1).client("supervisor");
    chief.change_agreement("pool", "suspend", Some(WAIT)).await.unwrap();
    for command in [&["agreement", "show", "pool"][..], &["agreement", "list"]] {
        assert!(text(&network, command).contains("suspended by a party"), "{command:?}");
    }
    assert_eq!(json(&network, &["model", "show", "images/1"])["changes"]["unusable"], 1);
    let health = &json(&network, &["model", "show", "guns/1"])["health"];
    assert_eq!(
        [&health["uncovered"], &health["warnings"][0]["code"]],
        [&json!(1), &json!("uncovered-data")]
    );
    assert_fails(&network, &detector("knives"), 1, &["not shared for risk-model-training"]);
    write_model(directory, "test", 2, &record);
    assert_fails(&network, &register, 1, &["risk-model-training", "[agreement-ended]"]);
    json(&network, &["--account", "supervisor", "model", "retire", "images/1"]);
}
