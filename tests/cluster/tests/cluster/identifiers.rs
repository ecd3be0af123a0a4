//! Identifiers, authorization numbers and records as administrations write them.

use precinto_client::types::{BatchMode, BatchRow, CertifyRequest};
use precinto_cluster_tests::{Network, WAIT};
use serde_json::{Value, json};

use crate::commands::{assert_fails, json as cli, run};

const EXPORTER: &str = include_str!("../../../../schemas/records/aeo/examples/good/exporter.json");
const RUT: &str = "217770090017";

fn printed(network: &Network, args: &[&str]) -> String {
    let output = run(network, args);
    assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Returns the arguments of `aeo certify`; `rest` ends with the scheme, the identifier and the
/// number.
fn certify<'a>(rest: &[&'a str]) -> Vec<&'a str> {
    let terms = "aeo certify --types aeof --roles exporter --from 2026-01-01 --publish";
    terms.split(' ').chain(rest.iter().copied()).collect()
}

/// Writes a document to a file and returns the path.
fn saved(network: &Network, document: &Value) -> String {
    let file = network.directory().join("document.json");
    std::fs::write(&file, document.to_string()).unwrap();
    file.display().to_string()
}

#[tokio::test]
async fn real_spellings_are_accepted_and_damaged_ones_are_refused() {
    let network = Network::start_voters().await;
    identifiers(&network).await;
    numbers(&network);
    details(&network);
    shortest_result(&network);
}

async fn identifiers(network: &Network) {
    assert_fails(network, &certify(&["cl-rut", "76.777.128", "A1"]), 1, &["digit is missing"]);
    assert_fails(network, &certify(&["bo-nit", "1027770011.0", "A1"]), 1, &["decimals"]);
    let rfc = ["mx-rfc", "TLN980312KJ5", "MX-1"];
    assert_fails(network, &certify(&rfc), 1, &["--accept-irregular-rfc"]);
    printed(network, &[certify(&rfc), vec!["--accept-irregular-rfc"]].concat());
    printed(network, &certify(&["co-nit", "1.017.770.001\u{2013}3", "CO-1"]));
    for (scheme, identifier) in [("mx-rfc", "TLN980312KJ5"), ("co-nit", "10177700013")] {
        printed(network, &["aeo", "show", scheme, identifier, "--check"]);
    }
    printed(network, &[&["aeo", "suspend", "--reason", "security"][..], &rfc[..]].concat());

    let rows = [BatchRow::Certify(CertifyRequest {
        scheme: "mx-rfc".into(),
        identifier: "TLN980312KJ5".into(),
        number: "-A1".into(),
        types: vec!["AEOS".into()],
        roles: vec!["carrier".into()],
        valid_from: "2026-01-01".into(),
        ..CertifyRequest::default()
    })];
    let client = network.node(1).client("officer");
    for (client, accepted) in [(client.clone(), 0), (client.accepting_irregular_rfc(), 1)] {
        let answer = client.aeo_batch(&rows, BatchMode::Strict, Some(WAIT)).await.unwrap();
        assert_eq!(answer.accepted, accepted);
    }
    let export = printed(network, &["aeo", "export"]);
    assert!(export.contains(",'-A1,"), "{export}");
    assert!(
        export.lines().any(|it| it.contains(",MX-1,") && it.contains(",suspended,")),
        "{export}"
    );
}

fn numbers(network: &Network) {
    printed(network, &certify(&["uy-rut", RUT, "UY OEC/0901"]));
    let shown = printed(network, &["aeo", "show", "uy/oec 0901"]);
    for expected in ["UY-OEC-0901", "AEOC+AEOS", "UNTIL (UTC)"] {
        assert!(shown.contains(expected), "{shown}");
    }
    let history = cli(network, &["aeo", "history", "uy-rut", RUT, "--number", "UY OEC 0901"]);
    assert_eq!(history["entries"].as_array().unwrap().len(), 1);
    let by_tin = printed(network, &["aeo", "show", "tin", "UY217770090017"]);
    assert!(by_tin.contains("UY-OEC-0901"), "{by_tin}");
    let missed = printed(network, &["aeo", "show", "aeo", RUT]);
    assert!(missed.contains("were not searched"), "{missed}");
    for text in ["UY217770090017", "uy oec/0901"] {
        let found = cli(network, &["aeo", "find", text]);
        assert_eq!(found["operators"][0]["number"], "UY-OEC-0901", "{text}");
    }
}

fn details(network: &Network) {
    let mut details: Value = serde_json::from_str(EXPORTER).unwrap();
    details["number"] = "UY OEC/0901".into();
    let file = saved(network, &details);
    assert_fails(network, &["record", "file", "aeo", &file], 1, &["UY-OEC-0901 was granted", RUT]);
    details["identifiers"][0]["value"] = RUT.into();
    let file = saved(network, &details);
    printed(network, &["record", "check", "aeo", &file]);
    assert_eq!(cli(network, &["record", "file", "aeo", &file])["filed"], 1);
}

fn shortest_result(network: &Network) {
    let mut result = json!({
        "reference": "S-1", "kind": "control", "controlled": "2026-06-02T09:00:00-03:00",
        "direction": "import", "transport_mode": "1", "selection": { "reason": "random" },
        "controls": ["10", "43"], "result": "A1", "author": { "method": "goods" },
    });
    let file = saved(network, &result);
    printed(network, &["record", "check", "control-result", &file]);
    let command = ["record", "file", "control-result", &file];
    assert_eq!(cli(network, &command)["filed"], 1);
    // The time of entry has a resolution of one second.
    std::thread::sleep(std::time::Duration::from_millis(1100));
    assert_eq!(cli(network, &command)["unchanged"], 1);
    result["direction"] = "export".into();
    saved(network, &result);
    assert_eq!(cli(network, &command)["record"]["version"], 2);
}
