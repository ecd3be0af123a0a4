//! Publishing reference tables, and validating records against them.

use std::{env, fs, path::PathBuf};

use precinto_client::types::PublishRequest;
use precinto_cluster_tests::{LEARNER, NODES, Network, PATIENCE, WAIT, eventually};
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

    // The 2022 code for rice has changed, and new records must use the new code.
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
    let network = Network::start_voters().await;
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
async fn tables_reach_other_members_and_private_files_do_not() {
    let mut network = Network::start().await;
    partners_fetch_a_table(&network).await;
    a_digest_discloses_no_file(&network).await;
    decoded_rows_end_with_their_record(&network).await;
    all_nodes_validate_by_a_common_table(&mut network).await;
}

/// Longer than one chunk, with headings that the schema of the describing record does not allow as
/// names.
fn offices() -> String {
    format!("código,,Office name,Office name\n{}", "001,a,Montevideo,b\n".repeat(20_000))
}

/// Publishes a table of `uy-dna`, or a common one, and returns the command's notices.
fn notices(network: &Network, name: &str, text: &str, options: &[&str]) -> String {
    let path = file(network, "table.csv", text);
    let of = ["--name", name, "--kind", "codes", "--label", "rev. 1", "--from", "2020-01-01"];
    let output = run(network, &[&["table", "publish", &path], &of[..], options].concat());
    String::from_utf8(output.stderr).unwrap()
}

fn request(name: &str, content: &[u8], common: bool) -> PublishRequest {
    PublishRequest {
        name: name.into(),
        kind: "codes".into(),
        label: "rev. 1".into(),
        effective: "2020-01-01".into(),
        digest: sha256(&[content]),
        rows: 1,
        source: String::new(),
        common,
    }
}

/// Returns the last page of rows of `uy-dna/offices`, or the problem.
async fn last_office(network: &Network, node: u64) -> Value {
    let node = network.node(node);
    let token = fs::read_to_string(node.directory().join("tokens/officer")).unwrap();
    let url = format!("{}/v1/tables/uy-dna/offices/versions/0/rows?cursor=19999", node.url());
    let response = reqwest::Client::new().get(url).bearer_auth(token.trim()).send().await;
    response.unwrap().json().await.unwrap()
}

async fn partners_fetch_a_table(network: &Network) {
    let said = notices(network, "document", r#"{"not":"a table"}"#, &[]);
    assert!(said.contains("Not shared: no agreement"), "{said}");
    network.pool("reference-table", &[1, 2]).await;
    let said = notices(network, "offices", &offices(), &[]);
    assert!(said.contains("Shared with br-rfb."), "{said}");
    let digest = sha256(&[offices().as_bytes()]);
    let fetch = async |node| network.client(node).table_file("uy-dna", "offices", &digest).await;
    let rows = async || last_office(network, 2).await.get("rows").cloned();
    assert_eq!(
        eventually("the partner's rows", PATIENCE, rows).await,
        json!([["001", "a", "Montevideo", "b"]])
    );
    assert!(fetch(2).await.unwrap() == offices().as_bytes());
    network.reached(3, network.status(1).await.as_of.height).await;
    assert_eq!(fetch(3).await.unwrap_err().code(), Some("file-not-here"));
    assert_eq!(last_office(network, 3).await["code"], "file-not-here");

    // A script's own description replaces the generated one, and a later publication leaves it
    // alone.
    let find = ["record", "find", "reference-table", "--reference", "offices"];
    let mut described = json(network, &find)["records"][0]["record"].clone();
    assert_eq!(
        (&described["rows"], &described["columns"][0]["description"]),
        (&json!(20_000), &json!("código"))
    );
    described["title"] = "Customs offices".into();
    let path = file(network, "described.json", &described.to_string());
    json(network, &["record", "file", "reference-table", &path]);
    assert!(notices(network, "posts", &offices(), &[]).contains("Shared with br-rfb."));
    assert_eq!(json(network, &find)["records"][0]["record"], described);

    // Publishing again shares a version that has no record. A rejected publication shares nothing.
    let owner = network.client(1);
    let text = "code\nA\n";
    let bare = request("bare", text.as_bytes(), false);
    owner.publish_table(&bare, Some(WAIT)).await.unwrap();
    let said = notices(network, "Bad Name", text, &[]);
    let receivers = owner.table_receivers(&bare.digest, false).await.unwrap();
    assert_eq!(receivers.obstacle.as_deref(), Some("no-record"), "{said}");
    let said = notices(network, "bare", text, &[]);
    assert!(said.contains("[already-published]") && said.contains("Shared with br-rfb."), "{said}");
}

async fn decoded_rows_end_with_their_record(network: &Network) {
    let found = json(network, &["record", "find", "reference-table", "--reference", "offices"]);
    let id = found["records"][0]["id"].as_str().unwrap();
    json(
        network,
        &[
            "--account",
            "supervisor",
            "record",
            "withdraw",
            "reference-table",
            id,
            "--reason",
            "mistake",
        ],
    );
    eventually("the end of access", PATIENCE, async || {
        (last_office(network, 2).await["code"] == "file-not-here").then_some(())
    })
    .await;
}

async fn all_nodes_validate_by_a_common_table(network: &mut Network) {
    let foreign = fs::read_to_string(RICE).unwrap().replace(r#""UY""#, r#""EC""#);
    let foreign = file(network, "foreign.json", &foreign);
    let at = |member| ["--at", member, "record", "file", "control-result", &foreign];
    network.kill(LEARNER);
    let said = notices(
        network,
        "countries",
        "Member,Partner\nEC,UY\nEC,BR\n",
        &["--column", "Partner", "--common", "--account", "supervisor"],
    );
    assert!(said.contains("Shared with br-rfb, cl-sna, pe-sunat."), "{said}");
    let refuses = async |network: &Network, node, member, code: &str| {
        network.reached(node, network.status(2).await.as_of.height).await;
        eventually(code, PATIENCE, async || {
            let output = run(network, &at(member));
            assert!(!output.status.success(), "{member} accepts what others refuse");
            String::from_utf8_lossy(&output.stderr).contains(code).then_some(())
        })
        .await;
    };
    network.reached(2, network.status(1).await.as_of.height).await;
    refuses(network, 3, "pe-sunat", "[unknown-code]").await;

    // A node that was offline gets the file although the publisher is down.
    network.kill(1);
    network.boot(LEARNER);
    network.ready(&[2, 3, LEARNER]).await;
    refuses(network, LEARNER, "cl-sna", "[unknown-code]").await;

    let absent = request("countries", b"code\nEC\n", true);
    network.node(2).client("supervisor").publish_table(&absent, Some(WAIT)).await.unwrap();
    refuses(network, 3, "pe-sunat", "[table-missing]").await;
    network.client(2).add_chunk(&absent.digest, 8, 0, b"code\nEC\n".to_vec()).await.unwrap();
    eventually("the late file", PATIENCE, async || {
        run(network, &at("pe-sunat")).status.success().then_some(())
    })
    .await;
}

async fn a_digest_discloses_no_file(network: &Network) {
    let owner = network.client(1);
    let images = [1_u8, 2].map(|seed| vec![seed; 9]);
    let publish_common = async |node, name, content: &[u8]| {
        let chief = network.node(node).client("supervisor");
        chief.publish_table(&request(name, content, true), Some(WAIT)).await
    };
    publish_common(1, "early", &images[1]).await.unwrap();
    let mut scan: Value = serde_json::from_str(&fs::read_to_string(ANNOTATED).unwrap()).unwrap();
    scan["reference"] = "LATE-1".into();
    scan["images"][0]["sha256"] = sha256(&[&images[1]]).to_hex().into();
    json(
        network,
        &["record", "file", "reference-data", &file(network, "late.json", &scan.to_string())],
    );
    file_images(&owner, &images).await;

    let own = request("codes", &images[0], false);
    owner.publish_table(&own, Some(WAIT)).await.unwrap();
    let auditor = network.node(1).client("auditor");
    let refused = auditor.table_file("uy-dna", "codes", &own.digest).await.unwrap_err();
    assert_eq!(refused.code(), Some("unknown-file"));
    let receivers = owner.table_receivers(&own.digest, false).await.unwrap();
    assert_eq!(receivers.obstacle.as_deref(), Some("private-file"));

    let table = offices().into_bytes();
    let unfiled = vec![3; 9];
    for (node, content) in [(1, &images[0]), (2, &table)] {
        let refused = publish_common(node, "held", content).await.unwrap_err();
        assert_eq!(refused.code(), Some("invalid-field"));
    }
    owner.add_chunk(&sha256(&[&unfiled]), 9, 0, unfiled.clone()).await.unwrap();
    for content in [&images[0], &images[1], &table, &unfiled] {
        let height = publish_common(3, "guessed", content).await.unwrap().height.unwrap();
        network.reached(1, height).await;
        let fetched = network.client(3).table_file("common", "guessed", &sha256(&[content])).await;
        assert_eq!(fetched.unwrap_err().code(), Some("file-not-here"));
    }
}

/// The lists that members really use. `PRECINTO_DATA` names their folder.
#[tokio::test]
async fn open_tables_are_published_as_they_are() {
    let data = env::var_os("PRECINTO_DATA").map(PathBuf::from).unwrap_or_default();
    let path = |name: &str| data.join(name).to_str().unwrap().to_owned();
    let hs = path("harmonized-system.csv");
    let countries = path("country-codes.csv");
    if fs::metadata(&hs).is_err() || fs::metadata(&countries).is_err() {
        return precinto_cluster_tests::skip(
            "tables::open_tables",
            "PRECINTO_DATA names no directory with the public code lists",
        );
    }
    let network = Network::start_voters().await;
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
