//! A partner's copy of a scan has a proof of the images, but no file name and no withheld
//! annotator.

use std::fs;

use precinto_client::types::Share;
use precinto_cluster_tests::{Network, PATIENCE, eventually};
use serde_json::{Value, json};

use crate::{
    commands::{assert_fails, json, run},
    documents::file,
    exchange::file_images,
};

const TYPE: &str = "reference-data";
const AT_PARTNER: [&str; 2] = ["--at", "br-rfb"];

/// Waits until the partner's gallery shows the given version of its only scan, and returns the
/// outline.
async fn outline(network: &Network, version: u32) -> Value {
    let listed = async || {
        let page = run(network, &[&AT_PARTNER[..], &["--json", "library", "list"]].concat());
        let outline = serde_json::from_slice::<Value>(&page.stdout).ok()?["scans"].get(0)?.clone();
        (outline["version"] == version).then_some(outline)
    };
    eventually("the partner lists the version", PATIENCE, listed).await
}

#[tokio::test]
async fn a_partner_proves_an_image_and_never_learns_its_file_name() {
    let network = Network::start_voters().await;
    let labels = file(&network, "labels.csv", "code,name\nnarcotics.brick,Brick\n");
    let table = "--name cargo-labels --kind labels --label 2026-1 --from 2020-01-01";
    json(
        &network,
        &Vec::from_iter(["table", "publish", &labels].into_iter().chain(table.split(' '))),
    );
    let id = file_images(&network.client(1), &[b"side".to_vec(), b"top".to_vec()]).await;
    let withheld = vec!["/annotations/*/author".into()];
    let scans = Share { record_type: TYPE.into(), withheld, ..Share::default() };
    let tables = Share { record_type: "reference-table".into(), ..Share::default() };
    network.pool_shares(vec![scans, tables], &[1, 2]).await;

    let mut scan = json(&network, &["record", "show", TYPE, &id])["record"].take();
    scan["file_name"] = "informant-7.png".into();
    let annotations = scan["annotations"].as_array().unwrap().iter();
    let answers = annotations.map(|it| json!({ "author": it["author"], "review": "proposed" }));
    scan["answers"] = answers.collect();
    let named = file(&network, "named.json", &scan.to_string());
    scan["control_result"] = "0".repeat(32).into();
    let linked = file(&network, "linked.json", &scan.to_string());
    let refusal = run(&network, &["record", "file", TYPE, &linked]);
    let text = String::from_utf8([refusal.stdout, refusal.stderr].concat()).unwrap();
    assert!(!refusal.status.success() && text.contains("no control result"), "{text}");
    json(&network, &["record", "file", TYPE, &named]);

    let found = json(&network, &["library", "list", "--reference", "INFORMANT"]);
    assert_eq!(found["scans"][0]["id"], id);
    assert_eq!(outline(&network, 2).await["file_name"], Value::Null);
    let show = [&AT_PARTNER[..], &["record", "show", TYPE, &id, "--member", "uy-dna"]].concat();
    let copy = json(&network, &show);
    assert!(!copy.to_string().contains("informant"), "{copy}");
    assert_eq!(copy["record"]["answers"], json!([{"review": "proposed"}, {"review": "proposed"}]));

    let described = async || {
        let report = json(&network, &[&AT_PARTNER[..], &["library", "report"]].concat());
        (report["labels"][0]["description"] == "Brick").then_some(())
    };
    eventually("the partner's node fetches the table of labels", PATIENCE, described).await;

    // An annotator's agreement creates a new version with the same document.
    let agree = ["--account", "annotator", "record", "agree", &id, "--member", "uy-dna"];
    json(&network, &[&AT_PARTNER[..], &agree].concat());
    outline(&network, 3).await;

    let proof = network.root().join("images.precinto");
    let proof = proof.to_str().unwrap();
    let prove = |field| [&show[..], &["--proof", proof, "--field", field]].concat();
    assert_fails(&network, &prove("/goods"), 1, &["/images"]);
    json(&network, &prove("/images"));
    assert!(!fs::read(proof).unwrap().windows(9).any(|it| it == b"informant"));
    let genuine = file(&network, "top.png", "top");
    let verified = json(&network, &["verify", proof, "--document", &genuine, "--check"]);
    let listed = verified["proves"].as_array().unwrap().last().unwrap();
    assert_eq!((&listed["pointer"], &listed["view"]), (&"/images/1".into(), &"top".into()));
    let forged = file(&network, "forged.png", "tip");
    assert_fails(&network, &["verify", proof, "--document", &forged], 1, &["was changed"]);

    let exported = network.root().join("scan.json");
    let exported = exported.to_str().unwrap();
    json(&network, &["record", "export", TYPE, &id, "--output", exported]);
    json(&network, &["verify", exported, "--document", &genuine, "--check"]);
}
