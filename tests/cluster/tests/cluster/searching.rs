//! Search, operators' names, eligibility, and the lists and counters of the explorer.

use precinto_client::types::{BatchMode, NewMra, Share};
use precinto_cluster_tests::{Network, PATIENCE, WAIT, eventually, terms};
use serde_json::{Value, json, value::RawValue};

use crate::{
    commands::{assert_fails, json as cli, run},
    exchange::finding,
    purposes::agree,
};

const EXPORTER: &str = include_str!("../../../../schemas/records/aeo/examples/good/exporter.json");

/// Sends a GET request, or a POST request if there is a body, and returns the JSON response.
pub(crate) async fn call(
    network: &Network,
    (node, account): (u64, &str),
    path: &str,
    body: Value,
) -> Value {
    let node = network.node(node);
    let token = std::fs::read_to_string(node.directory().join("tokens").join(account)).unwrap();
    let http = reqwest::Client::builder().no_proxy().build().unwrap();
    let url = format!("{}/v1/{path}", node.url().trim_end_matches('/'));
    let request = if body.is_null() { http.get(url) } else { http.post(url).json(&body) };
    let response = request.bearer_auth(token.trim()).send().await.unwrap();
    if response.status() == 204 { Value::Null } else { response.json().await.unwrap() }
}

pub(crate) async fn get(network: &Network, node: u64, path: &str) -> Value {
    call(network, (node, "officer"), path, Value::Null).await
}

/// Returns one field of every item of a list.
fn column(list: &Value, field: &str) -> Value {
    list.as_array().unwrap_or_else(|| panic!("{list}")).iter().map(|it| it[field].clone()).collect()
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn printed(network: &Network, line: &str) -> String {
    let output = run(network, &words(line));
    assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Waits until a search at Brazil's node finds exactly these authorizations.
async fn finds(network: &Network, text: &str, numbers: &[&str]) {
    eventually(text, PATIENCE, async || {
        let found = network.client(2).search(text, 20).await.ok().filter(|it| !it.indexing)?;
        found
            .operators
            .iter()
            .map(|it| it.number.as_str())
            .eq(numbers.iter().copied())
            .then_some(())
    })
    .await;
}

/// Brazil's node applies everything that is committed.
async fn settle(network: &Network) {
    network.reached(2, network.status(1).await.as_of.height).await;
}

#[tokio::test]
async fn an_officer_finds_operators_controls_and_transactions() {
    let mut network = Network::start().await;
    let record = certify(&network).await;
    find_operators(&network).await;
    check_eligibility(&network).await;
    count_controls(&network).await;
    list_transactions(&network).await;
    find_controls(&network).await;
    let at_ms = network.status(1).await.as_of.time_ms + 86_400_000;
    printed(&network, &format!("aeo suspend UY-3 --reason security --effective {at_ms}"));
    for path in ["search?q=UY-3", "aeo/authorizations?changes=true"] {
        assert_eq!(get(&network, 1, path).await["changes_ms"], at_ms, "{path}");
    }

    // The index is rebuilt at the start, and follows agreements and withdrawals.
    network.kill(2);
    network.boot(2);
    network.ready(&[1, 2]).await;
    finds(&network, "penar", &["UY-1"]).await;
    let chief = network.node(1).client("supervisor");
    chief.change_agreement("pool", "suspend", Some(WAIT)).await.unwrap();
    finds(&network, "penar", &[]).await;
    let shown = get(&network, 2, "aeo/numbers/uy-dna/UY-1?names=true").await;
    assert!(
        shown["authorization"]["number"] == "UY-1" && shown["authorization"]["details"].is_null()
    );
    chief.change_agreement("pool", "resume", Some(WAIT)).await.unwrap();
    finds(&network, "penar", &["UY-1"]).await;
    let path = format!("records/aeo/{record}/withdraw?wait=committed");
    call(&network, (1, "supervisor"), &path, json!({ "reason": "mistake" })).await;
    finds(&network, "arroz", &["UY-2"]).await;
}

/// Grants two authorizations with details, and one without. Returns the id of the first record.
async fn certify(network: &Network) -> String {
    network.pool("aeo", &[1, 2]).await;
    let terms = "--types AEOC+AEOS --roles importer+exporter --from 2026-01-01 --consent";
    for what in ["uy-rut 214033020011 UY-1", "eori UY77 UY-2 --publish", "eori UY77 UY-3"] {
        printed(network, &format!("aeo certify {what} {terms}"));
    }
    let mut details: [Value; 2] = [(); 2].map(|()| serde_json::from_str(EXPORTER).unwrap());
    details[0]["number"] = "UY-1".into();
    details[0]["names"][0]["name"] = "Molino Peñarol S.A.".into();
    details[1]["number"] = "UY-2".into();
    details[1]["identifiers"] = json!([{ "scheme": "eori", "value": "UY77" }]);
    let documents = details.map(|it| RawValue::from_string(it.to_string()).unwrap());
    let owner = network.client(1);
    let filed = owner.file_records("aeo", &documents, BatchMode::Strict, Some(WAIT)).await;
    finds(network, "arroz s", &["UY-2"]).await;
    filed.unwrap().results.remove(0).id.unwrap()
}

async fn find_operators(network: &Network) {
    for text in ["PENAROL mol", "21.403302-0011", "uy-rut 214033020011", "150483782", "uy-1"] {
        finds(network, text, &["UY-1"]).await;
    }
    let short = get(network, 2, "search?q=arroz&limit=1").await;
    assert_eq!((short["operators"].as_array().unwrap().len(), &short["more"]), (1, &json!(true)));
    assert_eq!(get(network, 2, "search?q=a").await["code"], "invalid-parameter");
    assert_eq!(get(network, 2, "search?q=1").await["blocks"], json!([1]));

    // An administrator may not read records, and a member outside the agreement has none.
    for (caller, name) in [
        ((2, "officer"), json!("Molino Peñarol S.A.")),
        ((2, "admin"), Value::Null),
        ((3, "officer"), Value::Null),
    ] {
        network.reached(caller.0, network.status(1).await.as_of.height).await;
        let found = call(network, caller, "search?q=UY-1", Value::Null).await;
        assert_eq!(column(&found["operators"], "name"), json!([name]), "{caller:?}");
        assert_eq!(found["operators"][0]["identifier"].is_null(), name.is_null());
        let path = "aeo/authorizations?member=uy-dna&names=true";
        let listed = call(network, caller, path, Value::Null).await;
        assert_eq!(listed["authorizations"][0]["details"]["name"], name, "{caller:?}");
    }
    for command in
        ["show uy-rut 214033020011", "show UY-1", "show --number uy-1", "list", "find molino"]
    {
        let text = printed(network, &format!("--at br-rfb aeo {command}"));
        assert!(text.contains("Molino Peñarol S.A."), "{command}: {text}");
    }
    // As in a declaration, the scheme `aeo` takes an authorization number.
    assert!(printed(network, "aeo show aeo UY-1 --check").contains("Molino Peñarol S.A."));
    assert_fails(network, &words("aeo show tin UY-1 --check"), 5, &["aeo show --number UY-1"]);
    let identities = get(network, 1, "identities").await;
    assert_eq!(identities["identities"][0]["member"], "uy-dna", "{identities}");
}

async fn check_eligibility(network: &Network) {
    let mra = NewMra {
        id: "br-uy".into(),
        parties: vec!["br-rfb".into(), "uy-dna".into()],
        types: vec!["AEOS".into()],
        roles: vec!["exporter".into()],
        valid_from: "2026-01-01".into(),
        ..NewMra::default()
    };
    let [chief, partner] = [1, 2].map(|node| network.node(node).client("supervisor"));
    chief.aeo_propose_mra(&mra, Some(WAIT)).await.unwrap();
    partner.aeo_accept_mra("br-uy", Some(WAIT)).await.unwrap();
    let checked = cli(network, &words("--at br-rfb aeo eligibility molino --check"));
    let entry = &checked["results"][0]["arrangements"][0];
    assert_eq!((&entry["types"], &entry["roles"]), (&json!(["AEOS"]), &json!(["exporter"])));
    assert_fails(network, &words("--at br-rfb aeo eligibility arroz"), 2, &["several operators"]);
    assert_eq!(
        get(network, 1, "aeo/numbers/uy-dna/UY-1/eligibility").await["arrangements"],
        json!([])
    );

    // The operator's valid UY-3 does not make its suspended UY-2 eligible.
    printed(network, "aeo suspend UY-2 --reason examination");
    settle(network).await;
    let suspended = get(network, 2, "aeo/numbers/uy-dna/UY-2/eligibility").await;
    assert_eq!(column(&suspended["arrangements"], "reason"), json!(["suspended"]));
    assert_fails(network, &words("--at br-rfb aeo eligibility UY-2 --check"), 5, &[]);

    let amend = "aeo/authorizations/amend?wait=committed";
    let mut form = json!({ "number": "UY-2", "types": ["AEOS"], "roles": ["exporter"] });
    assert_eq!(call(network, (1, "officer"), amend, form.clone()).await["status"], "committed");
    let published = async || {
        get(network, 1, "aeo/numbers/uy-dna/UY-2").await["authorization"]["identifier"].is_object()
    };
    assert!(published().await);
    printed(network, "aeo amend UY-2 --publish false");
    assert!(!published().await);
    assert_fails(network, &words("aeo amend UY-2 --publish true"), 1, &["requires `scheme`"]);
    form["scheme"] = "eori".into();
    assert_eq!(call(network, (1, "officer"), amend, form).await["code"], "invalid-field");
    printed(network, "aeo revoke UY-1 --reason infringement");
    assert!(printed(network, "aeo pending").contains("Molino Peñarol S.A."));
}

async fn count_controls(network: &Network) {
    let mut document: Value = serde_json::from_str(finding("C-1", "Routine.").get()).unwrap();
    document.as_object_mut().unwrap().remove("entered");
    document["author"].as_object_mut().unwrap().remove("pseudonym");
    document["selection"] = json!({ "reason": "model", "model": "risk/1" });
    let summary = async || {
        eventually("complete counts", PATIENCE, async || {
            let summary = get(network, 1, "records/control-result/summary").await;
            (summary["indexing"] == false).then_some(summary)
        })
        .await
    };
    assert_eq!(summary().await["rows"], json!([]));
    let path = "records/control-result?complete=true&wait=committed";
    let filed = call(network, (1, "officer"), path, json!({ "records": [document] })).await;
    let id = filed["results"][0]["id"].as_str().unwrap_or_else(|| panic!("{filed}"));
    let shown = get(network, 1, &format!("records/control-result/{id}")).await;
    assert_eq!(
        shown["record"]["author"]["pseudonym"],
        get(network, 1, "session").await["pseudonym"]
    );
    let consignment = document["identifiers"][0]["value"].as_str().unwrap();
    for text in [id, "c-1", &consignment.to_lowercase()] {
        let found = get(network, 1, &format!("search?q={text}")).await;
        assert_eq!(column(&found["records"], "reference"), json!(["C-1"]), "{text}");
    }
    let counted = summary().await;
    assert_eq!(column(&counted["rows"], "finding"), json!(["discrepancy"]));
    assert_eq!(counted["chapters"], json!([{ "chapter": 8, "count": 1, "findings": 1 }]));
    assert_eq!(counted["categories"], json!([{ "category": "narcotics", "count": 1 }]));
    assert_eq!(column(&counted["delays"], "count"), json!([0, 0, 0, 0, 1]));
    let month = &document["controlled"].as_str().unwrap()[..7];
    let hits = json!([{
        "member": "uy-dna", "month": month, "model": "risk/1", "controls": 1, "findings": 1, "unlabelled": 0,
    }]);
    assert_eq!(counted["hit_rates"], hits);
    let outline = &get(network, 1, "records/control-result?outline=true").await["records"][0];
    assert_eq!(
        [&outline["reference"], &outline["happened"], &outline["record"]],
        [&json!("C-1"), &document["controlled"], &Value::Null]
    );
    let path = format!("records/control-result/{id}/withdraw?wait=committed");
    call(network, (1, "supervisor"), &path, json!({ "reason": "mistake" })).await;
    let counted = summary().await;
    assert_eq!([&counted["chapters"], &counted["hit_rates"]], [&json!([]); 2]);
}

/// Returns the references of the matching control results, read in pages of one.
async fn references(network: &Network, node: u64, filter: &str) -> String {
    let mut all = Vec::new();
    let mut cursor = String::new();
    loop {
        let path = format!("records/control-result?outline=true&limit=1&{filter}{cursor}");
        let page = get(network, node, &path).await;
        let found = column(&page["records"], "reference");
        all.extend(serde_json::from_value::<Vec<String>>(found).unwrap());
        let Some(next) = page["next"].as_str() else { return all.join(" ") };
        cursor = format!("&cursor={next}");
    }
}

async fn find_controls(network: &Network) {
    for (node, id, withheld) in [(2, "whole", vec![]), (3, "part", vec!["/operators".to_owned()])] {
        let share = Share { record_type: "control-result".into(), withheld, ..Share::default() };
        agree(network, [1, node], id, terms(share)).await;
    }
    let result = |day: u8, operators: &[(&str, &str)]| {
        let operator =
            |it: &(&str, &str)| json!({ "role": "exporter", "scheme": it.0, "value": it.1 });
        // More words than the index holds of one record.
        let line = |line| json!({ "line": line, "hs": "080390", "description": format!("lot{day}x{line}") });
        json!({
            "reference": format!("OP-{day}"), "kind": "control", "office": "001", "direction": "import",
            "controlled": format!("2026-01-0{day}T10:00:00Z"), "transport_mode": "1", "controls": ["40"],
            "selection": { "reason": "officer" }, "result": "A1", "author": { "method": "goods" },
            "operators": operators.iter().map(operator).collect::<Value>(),
            "hs_edition": "2022", "lines": (1..300).map(line).collect::<Value>(),
        })
    };
    let records = json!({ "records": [
        result(1, &[("eori", "NL555000111")]),
        result(2, &[("eori", "nl 555-000-111"), ("uy-rut", "214033020011")]),
        result(3, &[("eori", "NL555000222"), ("tin", "UY214033020011")]),
    ]});
    let path = "records/control-result?complete=true&wait=committed";
    let filed = call(network, (1, "officer"), path, records).await;
    assert_eq!(column(&filed["results"], "outcome"), json!(["filed", "filed", "filed"]), "{filed}");
    for node in 1..=3 {
        eventually("the results", PATIENCE, async || {
            (references(network, node, "until=2026-01-03").await == "OP-3 OP-2 OP-1").then_some(())
        })
        .await;
        for (identifier, expected) in [
            ("EORI+nl555.000.111", "OP-2 OP-1"),
            ("uy-rut+214033020011", "OP-3 OP-2"),
            ("eori+NL555000111,tin+UY214033020011", "OP-3 OP-2 OP-1"),
        ] {
            let found = references(network, node, &format!("identifier={identifier}")).await;
            assert_eq!(found, if node == 3 { "" } else { expected }, "{identifier} at {node}");
        }
    }
    // A total omits what the list omits: at the third node, the matches in a withheld field.
    let filter = "identifier=eori+NL555000111,tin+UY214033020011&oldest_first=true";
    assert_eq!(references(network, 2, filter).await, "OP-1 OP-2 OP-3");
    for (node, count) in [(2, 3), (3, 0)] {
        let path = format!("records/control-result?outline=true&limit=1&total=true&{filter}");
        assert_eq!(
            get(network, node, &path).await["total"],
            json!({ "count": count, "exact": true })
        );
    }
    let found = get(network, 2, "search?q=NL555000111").await;
    assert_eq!(column(&found["records"], "reference"), json!(["OP-2", "OP-1"]));
    assert_eq!(references(network, 1, "text=lot2x99").await, "OP-2");
    assert_eq!(get(network, 1, "grants?owner=uy").await["code"], "invalid-parameter");
}

async fn list_transactions(network: &Network) {
    let mut all = Vec::new();
    let mut cursor = String::new();
    loop {
        let path = format!("transactions?contract=aeo&member=uy-dna&limit=3{cursor}");
        let page = get(network, 1, &path).await;
        all.extend(page["transactions"].as_array().unwrap().clone());
        let Some(next) = page["next"].as_str() else { break };
        cursor = format!("&cursor={next}");
    }
    let methods = column(&all.clone().into(), "method");
    assert_eq!(all.len(), 8, "{methods}");
    assert_eq!((&methods[0], &methods[3]), (&json!("revoke"), &json!("suspend")));
    let id = all[3]["id"].as_str().unwrap();
    let time = &all[3]["time_ms"];
    let path = format!("transactions?contract=aeo&from_ms={time}&until_ms={time}");
    assert_eq!(get(network, 1, &path).await["transactions"], json!([all[3]]));
    let rejected = get(network, 1, "transactions?contract=aeo&status=rejected").await;
    assert_eq!(rejected["transactions"], json!([]));
    assert_eq!(get(network, 1, &format!("search?q={id}")).await["transactions"], json!([id]));
    let shown = get(network, 1, &format!("transactions/{id}?events=true")).await;
    assert_eq!(column(&shown["events"], "topic"), json!(["aeo.suspended"]));

    // Rows name their subject, and the operator for those who may read its name.
    let suspended =
        json!({ "kind": "authorization", "id": "UY-2", "member": "uy-dna", "number": "UY-2" });
    assert_eq!(all[3]["subject"], suspended);
    assert_eq!(all[4]["subject"], json!({ "kind": "arrangement", "id": "br-uy" }));
    settle(network).await;
    let path = "transactions?contract=aeo&limit=1&names=true";
    for (account, name) in [("officer", json!("Molino Peñarol S.A.")), ("admin", Value::Null)] {
        let page = call(network, (2, account), path, Value::Null).await;
        assert_eq!(page["transactions"][0]["subject"]["name"], name, "{page}");
    }
    // These two were filed together, and may share a block.
    let details = get(network, 1, "transactions?contract=aeo-details").await;
    let numbers = column(&column(&details["transactions"], "subject"), "number");
    assert!(numbers == json!(["UY-2", "UY-1"]) || numbers == json!(["UY-1", "UY-2"]), "{details}");
}
