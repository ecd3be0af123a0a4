//! Reference tables as their keepers publish them, and records that are checked by them.

use std::{env, fs, path::PathBuf};

use precinto_client::types::PublishRequest;
use precinto_cluster_tests::{NODES, Network, PATIENCE, WAIT, eventually};
use precinto_protocol::hash::sha256;
use serde_json::{Value, json};

use crate::{
    commands::{assert_fails, json, run},
    documents::file,
    exchange::file_images,
};

const RICE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../schemas/records/control-result/examples/good/rice-as-declared.json"
);

const ANNOTATED: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../schemas/records/reference-data/examples/good/adjudicated.json"
);

/// Publishes a file as a version of a table of `uy-dna`.
pub(crate) fn publish(
    network: &Network,
    file: &str,
    name: &str,
    kind: &str,
    [label, from]: [&str; 2],
) {
    let of = ["--name", name, "--kind", kind, "--label", label, "--from", from];
    json(network, &[&["table", "publish", file], &of[..]].concat());
}

#[tokio::test]
async fn a_nomenclature_changes_on_a_day_and_records_are_checked_by_it() {
    let mut network = Network::start().await;
    let old = file(&network, "2017.csv", "code,text\n10,Cereals\n100630,Rice\n852580,Cameras\n");
    let new = file(&network, "2022.csv", "Code;Text\n10;Cereals\n1006.40;Rice\n8525.89;Cameras\n");
    publish(&network, &old, "hs", "nomenclature", ["2017", "2017-01-01"]);
    let hs = |file, label| {
        let of = ["--name", "hs", "--kind", "nomenclature", "--from", "2022-01-01", "--label"];
        [&["table", "publish", file], &of[..], &[label]].concat()
    };
    let short =
        file(&network, "short.csv", "code,text\n10121,Horses\n80390,Bananas\n100630,Rice\n");
    assert_fails(&network, &hs(short.as_str(), "2022"), 1, &["lines 2, 3", "[bad-codes]"]);
    assert_fails(&network, &hs(new.as_str(), "current"), 1, &["[bad-label]"]);
    let dry = json(&network, &[&hs(new.as_str(), "HS2022")[..], &["--dry-run"]].concat());
    assert_eq!((&dry["edition"], &dry["rows"]), (&"2022".into(), &3.into()));
    assert_eq!(dry["understood"][1]["codes"], json!(["100640"]));
    let versions = json(&network, &["table", "versions", "uy-dna/hs"]);
    assert_eq!(versions["versions"].as_array().unwrap().len(), 1);
    let digest = sha256(&[&fs::read(&new).unwrap()]);
    assert_eq!(network.client(1).file(&digest).await.unwrap_err().code(), Some("unknown-file"));
    publish(&network, &new, "hs", "nomenclature", ["HS2022", "2022-01-01"]);
    let proof = network.root().join("hs.precinto").to_str().unwrap().to_owned();
    let diff = ["table", "diff", "uy-dna/hs", "2021-12-31", "2022-01-01"];
    let changed = json(&network, &diff);
    assert_eq!(
        (&changed["old"]["label"], &changed["new"]["label"]),
        (&"2017".into(), &"HS2022".into())
    );
    assert_eq!(changed["difference"]["removed"].as_array().unwrap().len(), 2);
    assert_fails(&network, &["table", "diff", "uy-dna/hs", "2016-12-31"], 1, &["[unknown-table]"]);

    // Rice of 2022 has another code now: what is filed must have it.
    let rice = ["record", "file", "control-result", RICE];
    assert_fails(&network, &rice, 1, &["/lines/0/hs", "[unknown-code]"]);
    let right = fs::read_to_string(RICE).unwrap().replace("100630", "100640");
    let right = file(&network, "rice.json", &right);
    assert!(run(&network, &["record", "file", "control-result", &right]).status.success());
    let elsewhere = [&["--at", "br-rfb"], &rice[..]].concat();
    assert!(run(&network, &elsewhere).status.success(), "it is the table of uy-dna");

    let places = file(&network, "places.json", r#"[{"Code":"UY MVD"},{"Code":"cl vap"}]"#);
    publish(&network, &places, "places", "codes", ["1", "2022-01-01"]);
    let at = |place: &str| {
        let mut record: Value = serde_json::from_str(&fs::read_to_string(&right).unwrap()).unwrap();
        record["reference"] = place.into();
        record["place"] = place.into();
        file(&network, "placed.json", &record.to_string())
    };
    assert_eq!(json(&network, &["record", "file", "control-result", &at("CLVAP")])["filed"], 1);
    let unknown = ["record", "file", "control-result", &at("CLSAI")];
    assert_fails(&network, &unknown, 1, &["/place", "CLVAP, UYMVD"]);

    let pairs = file(&network, "pairs.csv", "from,to\n1006.30,1006.40\nex 8525.80,8525.89\n");
    publish(&network, &pairs, "hs-2017-2022", "correlation", ["1", "2022-01-01"]);
    let correlate = ["table", "correlate", "8525.80", "100590", "--from", "2017", "--to", "2022"];
    let found = json(&network, &[&correlate[..], &["--table", "uy-dna/hs-2017-2022"]].concat());
    let expected =
        json!([{ "code": "852580", "became": ["852589"] }, { "code": "100590", "became": null }]);
    assert_eq!(found["codes"], expected);

    let prove = [&diff[..], &["--proof", &proof]].concat();
    eventually("a proof", PATIENCE, async || run(&network, &prove).status.success().then_some(()))
        .await;
    for node in NODES {
        network.kill(node);
    }
    let shown = json(&network, &["verify", &proof, "--effective", "2021-12-31"]);
    assert_eq!(
        (&shown["proves"][0]["name"], &shown["proves"][0]["in_force"]),
        (&"hs".into(), &0.into())
    );
}

#[tokio::test]
async fn labels_are_those_of_the_published_taxonomy() {
    let network = Network::start().await;
    let labels =
        file(&network, "labels.csv", "code,text\nnarcotics.bricks,Bricks\nspare-part,Part\n");
    publish(&network, &labels, "cargo-labels", "labels", ["2026-1", "2026-01-01"]);
    let unnamed = file(&network, "unnamed.csv", "label,text\nnarcotics.bricks,Bricks\n");
    let of = ["--name", "cargo-labels", "--kind", "labels", "--label", "2", "--from", "2026-02-01"];
    assert_fails(
        &network,
        &[&["table", "publish", &unnamed], &of[..]].concat(),
        1,
        &["[no-codes]"],
    );
    let scan = |text: &str| file(&network, "scan.json", text);
    let annotated = fs::read_to_string(ANNOTATED).unwrap();
    let refused = |text: &str, says: &[&str]| {
        assert_fails(&network, &["record", "file", "reference-data", &scan(text)], 1, says);
    };
    refused(&annotated, &["/annotations/0/label", "did you mean narcotics.bricks?"]);
    let right = annotated.replace("narcotics.brick", "narcotics.bricks");
    refused(&right.replace("2026-1", "2026-9"), &["/taxonomy/version", "known versions: 2026-1"]);
    assert_eq!(json(&network, &["record", "file", "reference-data", &scan(&right)])["filed"], 1);
}

#[tokio::test]
async fn an_image_is_no_table_though_somebody_publishes_its_digest() {
    let network = Network::start().await;
    let owner = network.client(1);
    let images = [1_u8, 2].map(|seed| vec![seed; 9]);
    file_images(&owner, &images).await;
    let request = PublishRequest {
        name: "codes".into(),
        kind: "codes".into(),
        label: "1".into(),
        effective: "2026-01-01".into(),
        digest: sha256(&[&images[0]]),
        rows: 1,
        source: String::new(),
        common: false,
    };
    owner.publish_table(&request, Some(WAIT)).await.unwrap();
    let auditor = network.node(1).client("auditor");
    let refused = auditor.table_file("uy-dna", "codes", &request.digest).await.unwrap_err();
    assert_eq!(refused.code(), Some("unknown-file"));
}

/// The lists that members really use. `PRECINTO_DATA` names their folder.
#[tokio::test]
async fn open_tables_are_published_as_they_are() {
    let data = env::var_os("PRECINTO_DATA").map(PathBuf::from).unwrap_or_default();
    let path = |name: &str| data.join(name).to_str().unwrap().to_owned();
    let (hs, countries) = (path("harmonized-system.csv"), path("country-codes.csv"));
    if fs::metadata(&hs).is_err() || fs::metadata(&countries).is_err() {
        return precinto_cluster_tests::skip(
            "tables::open_tables",
            "PRECINTO_DATA names no directory with the public code lists",
        );
    }
    let network = Network::start().await;
    publish(&network, &hs, "hs", "nomenclature", ["2022", "2022-01-01"]);
    publish(&network, &countries, "countries", "codes", ["2026", "2026-01-01"]);
    let others = [
        "unlocode-function-classifiers.csv",
        "unlocode-status-indicators.csv",
        "unlocode-subdivision-codes.csv",
        "codelists/controlResult.json",
        "codelists/ControlType.json",
    ];
    for (name, table) in
        others.iter().zip(["functions", "statuses", "subdivisions", "results", "controls"])
    {
        publish(&network, &path(name), table, "codes", ["1", "2026-01-01"]);
    }
    let listed = json(&network, &["table", "list"]);
    assert_eq!(listed["tables"].as_array().unwrap().len(), 2 + others.len());
    let shown = json(&network, &["table", "show", "uy-dna/hs"]);
    assert_eq!(shown["rows"], 6940);

    assert!(run(&network, &["record", "file", "control-result", RICE]).status.success());
    let mistyped = fs::read_to_string(RICE).unwrap().replace("100630", "100699");
    let mistyped = file(&network, "mistyped.json", &mistyped);
    let refused = ["record", "file", "control-result", &mistyped];
    assert_fails(&network, &refused, 1, &["/lines/0/hs", "Harmonized System of 2022"]);
}
