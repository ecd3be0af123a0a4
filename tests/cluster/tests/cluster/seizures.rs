//! A partner's officer is notified of a seizure, responds to it, and is notified of its retraction.

use std::fs;

use precinto_cluster_tests::{Network, PATIENCE, WAIT, eventually, now_ms};
use precinto_protocol::{aeo::Date, hash::sha256};
use precinto_records::{RecordType, Schema};
use serde_json::{Value, json, value::to_raw_value};

use crate::{
    commands::{assert_fails, json as cli, run},
    exchange::{RECENT_MONTH, TYPE, arrived, file, recent_cocaine},
    searching::{call, get},
};

const URUGUAY: u64 = 1;
const BRAZIL: u64 = 2;
const PERU: u64 = 3;

const PHOTO: &[u8] = b"\xff\xd8 the bricks behind the fan";

pub(crate) fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

pub(crate) fn printed(network: &Network, line: &str) -> String {
    let output = run(network, &words(line));
    assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Returns a serious seizure of cocaine from Paraguay.
pub(crate) fn seizure(reference: &str, exporter: &str, destination: &str) -> Value {
    let mut result = recent_cocaine();
    result["reference"] = reference.into();
    result["place"] = "UYMVD".into();
    result["route"] = json!({ "departure": "PY", "destination": destination });
    result["operators"] = json!([{ "role": "exporter", "scheme": "duns", "value": exporter }]);
    result
}

pub(crate) async fn filed(network: &Network, node: u64, result: &Value) -> String {
    file(&network.client(node), to_raw_value(result).unwrap()).await
}

/// Waits until an officer has notices of exactly these results and changes, and returns the
/// notices.
async fn notices(network: &Network, node: u64, expected: &[(&str, &str)]) -> Vec<Value> {
    eventually(&format!("the notices {expected:?}"), PATIENCE, async || {
        let results = get(network, node, "aeo/changes").await["results"].as_array()?.clone();
        let is_expected = |(it, (id, change)): (&Value, &(&str, &str))| {
            it["id"] == *id && it["change"] == *change && it["awaited"] == false
        };
        (results.len() == expected.len() && results.iter().zip(expected).all(is_expected))
            .then_some(results)
    })
    .await
}

/// Returns the document of a partner's result once a node has it.
async fn document(network: &Network, node: u64, owner: &str, id: &str) -> Value {
    let path = format!("records/{TYPE}/{id}?member={owner}");
    let held =
        async || Some(get(network, node, &path).await["record"].take()).filter(Value::is_object);
    eventually("the document", PATIENCE, held).await
}

/// Has the supervisors of some members conclude an agreement on seizures of drugs. The first member
/// proposes it.
async fn conclude(network: &Network, id: &str, nodes: &[u64], options: &str) {
    conclude_on_results(network, id, nodes, &format!(" --category narcotics{options}")).await;
}

async fn conclude_on_results(network: &Network, id: &str, nodes: &[u64], options: &str) {
    let parties =
        String::from_iter(nodes.iter().map(|it| format!(" --party {}", network.member(*it))));
    let terms = "--share control-result --purpose joint-operation --from 2026-01-01";
    let at = network.member(nodes[0]);
    printed(
        network,
        &format!("--at {at} --account supervisor agreement propose {id}{parties} {terms}{options}"),
    );
    for node in &nodes[1..] {
        let client = network.client(*node);
        eventually("the proposal", PATIENCE, async || client.agreement(id).await.ok()).await;
        let at = network.member(*node);
        printed(network, &format!("--at {at} --account supervisor agreement sign {id}"));
    }
}

#[tokio::test]
async fn a_seizure_reaches_an_officer_is_answered_and_is_retracted() {
    let mut network = Network::start_voters().await;
    conclude(&network, "drugs", &[URUGUAY, BRAZIL, PERU], " --withhold /author/remarks").await;
    let route = notices_come_in_the_order_of_their_concern(&network).await;
    search_by_route_and_names(&network).await;
    only_the_sender_receives_the_answers_link(&network, &route).await;
    let cleared = a_retraction_is_told_after_a_dismissal_and_a_restart(&mut network).await;
    the_own_measure_is_named_without_the_agreement_and_without_the_content(&network, &cleared)
        .await;
    photos_travel_only_by_choice_and_are_erased(&network).await;
    a_photo_warns_whether_it_arrives_before_or_after_its_result(&network).await;
    crate::grounds::a_withholding_keeps_its_grounds_private(&network).await;
    an_agreement_on_drugs_adds_its_fields_to_a_general_one(&network).await;
    crate::expiry::own_results_expire_everywhere(&network).await;
}

/// Returns the id of the seizure that is bound for Brazil.
async fn notices_come_in_the_order_of_their_concern(network: &Network) -> String {
    cli(network, &["--at", "br-rfb", "aeo", "watch", "add", "duns 804700300"]);
    let route = filed(network, URUGUAY, &seizure("ROUTE-1", "804700200", "BR")).await;
    let mut minor = seizure("WATCHED-1", "804700300", "ES");
    minor["irregularities"][0]["severity"] = "major".into();
    let watched = filed(network, URUGUAY, &minor).await;
    let far = filed(network, URUGUAY, &seizure("FAR-1", "804700200", "ES")).await;

    let told = notices(network, BRAZIL, &[(&route, "new"), (&watched, "new"), (&far, "new")]).await;
    let concerns = Vec::from_iter(told.iter().map(|it| &it["concerns"]));
    assert_eq!(json!(concerns), json!([["route"], ["watched"], []]));
    notices(network, PERU, &[(&far, "new"), (&route, "new")]).await;
    let table = printed(network, "--at br-rfb aeo changes");
    assert!(["ROUTE-1", "62.4", "cocaine"].iter().all(|it| table.contains(it)), "{table}");

    let first = Schema::ALL.iter().find(|it| it.record_type == RecordType::ControlResult).unwrap();
    let schema = arrived(&network.client(BRAZIL), "ROUTE-1").await.public.schema;
    assert_eq!(schema, first.hash().to_hex(), "a result without the new fields is filed as before");
    route
}

async fn search_by_route_and_names(network: &Network) {
    let places = network.root().join("places.csv");
    fs::write(&places, "code,name\nUYMVD,Montevidéu\nBRSSZ,Santos\n").unwrap();
    let table = "--name places --kind codes --label 1 --from 2020-01-01";
    printed(network, &format!("--at br-rfb table publish {} {table}", places.display()));
    for (search, count) in [
        ("--destination Brasil", 1),
        ("--departure PY --destination ES", 2),
        ("--departure BR", 0),
        ("--country Paraguay --drug cocaína", 3),
        ("--place UYMVD --transport-mode sea --concealment reefer-unit", 3),
        ("--drug heroin", 0),
        ("cocaína España", 2),
        ("UYMVD", 3),
        ("cocaína contêiner montevideu", 3),
        ("Santos", 0),
    ] {
        let found = cli(network, &words(&format!("--at br-rfb record find {TYPE} {search}")));
        assert_eq!(found["records"].as_array().unwrap().len(), count, "{search}");
    }
    assert_eq!(get(network, BRAZIL, "search?q=cocaina+Brasil").await["records"], json!([]));
    let hits = get(network, BRAZIL, "search?q=cocaina+Brasil&words=true").await["records"].take();
    let control = &hits[0]["control"];
    let facts =
        json!([hits[0]["reference"], hits[1], control["seized"], control["found"][0]["amount"]]);
    assert_eq!(facts, json!(["ROUTE-1", null, true, "62.4"]));
    assert_fails(network, &["record", "find", TYPE, "--country", "Atlantis"], 1, &["ISO 3166-1"]);
    let trail = printed(network, "--at br-rfb --account auditor --json audit reads");
    assert!(trail.contains("cocaine") && !trail.contains("España"), "{trail}");

    let month = &*RECENT_MONTH;
    let path = format!("records/control-result/summary?from={month}&until={month}");
    let summary = get(network, BRAZIL, &path).await;
    let quantity = |it: &Value| {
        format!("{} {} {}", it["destination"], it["amount"], it["unit"]).replace('"', "")
    };
    let mut by_route =
        Vec::from_iter(summary["seized_by_route"].as_array().unwrap().iter().map(quantity));
    by_route.sort();
    assert_eq!(by_route, ["BR 62.4 KGM", "ES 124.8 KGM"]);
    assert_eq!(summary["seized_by_concealment"][0]["amount"], "187.2");
    let by_month = json!({ "type": "drugs", "drug": "cocaine", "amount": "187.2", "unit": "KGM", "count": 3, "month": month });
    assert_eq!(summary["seized_by_month"], json!([by_month]));
    let this_month = &Date::of_ms(now_ms()).to_string()[..7];
    let path = format!("records/control-result/summary?from={this_month}");
    let later = get(network, BRAZIL, &path).await;
    assert_eq!(later["seized_by_route"], json!([]));
}

async fn only_the_sender_receives_the_answers_link(network: &Network, prompting: &str) {
    let mut answer = seizure("BR-ANSWER", "804700200", "BR");
    answer["irregularities"][0]["severity"] = "major".into();
    answer["prompted_by"] = json!({ "member": "pe-sunat", "id": prompting });
    let path = network.root().join("answer.json");
    fs::write(&path, answer.to_string()).unwrap();
    let filing = ["--at", "br-rfb", "record", "file", TYPE, path.to_str().unwrap()];
    let refusal = run(network, &filing);
    let text = [refusal.stdout, refusal.stderr].concat();
    assert!(!refusal.status.success() && String::from_utf8_lossy(&text).contains("/prompted_by"));

    answer["prompted_by"]["member"] = "uy-dna".into();
    let id = filed(network, BRAZIL, &answer).await;
    let told = notices(network, URUGUAY, &[(&id, "new")]).await;
    assert_eq!(
        (&told[0]["concerns"], &told[0]["finding"]["prompted_by"]),
        (&json!(["answer"]), &json!(prompting))
    );
    let answers = cli(network, &["record", "find", TYPE, "--prompted-by", prompting]);
    assert_eq!(answers["records"][0]["id"], id);
    let at_peru = document(network, PERU, "br-rfb", &id).await;
    assert_eq!(
        (&at_peru["reference"], &at_peru["prompted_by"]),
        (&json!("BR-ANSWER"), &Value::Null)
    );
}

/// Returns the id of the cleared result.
async fn a_retraction_is_told_after_a_dismissal_and_a_restart(network: &mut Network) -> String {
    for (firm, number) in [("804700101", "R-1"), ("804700102", "R-2")] {
        let terms = "--types AEOS --roles exporter --from 2026-01-01";
        printed(network, &format!("--at br-rfb aeo certify duns {firm} {number} {terms}"));
    }
    printed(network, "--at br-rfb aeo changes --dismiss");
    let mut cleared = seizure("LAB-1", "804700101", "ES");
    let mut moved = seizure("MOVED-1", "804700102", "ES");
    let overturned = seizure("APPEAL-1", "804700200", "ES");
    let lab = filed(network, URUGUAY, &cleared).await;
    let wrong_firm = filed(network, URUGUAY, &moved).await;
    let appeal = filed(network, URUGUAY, &overturned).await;
    notices(network, BRAZIL, &[(&wrong_firm, "new"), (&lab, "new"), (&appeal, "new")]).await;
    printed(network, "--at br-rfb aeo suspend R-1 --reason security");
    // A client that knows only `findings` dismisses by time, which must not hide a result.
    let until = json!({ "until_ms": get(network, BRAZIL, "aeo/changes").await["time_ms"] });
    call(network, (BRAZIL, "officer"), "aeo/changes/dismiss", until).await;
    let open = get(network, BRAZIL, "aeo/changes").await;
    assert_eq!([&open["total_findings"], &open["total_results"]], [0, 3]);
    printed(network, "--at br-rfb aeo changes --dismiss");
    notices(network, BRAZIL, &[]).await;

    network.kill(BRAZIL);
    network.leader_among(&[URUGUAY, PERU]).await;
    cleared["result"] = "A1".into();
    cleared["selection"] = json!({ "reason": "random" });
    cleared
        .as_object_mut()
        .unwrap()
        .retain(|name, _| !["irregularities", "measures"].contains(&name.as_str()));
    moved["operators"][0]["value"] = "804700200".into();
    filed(network, URUGUAY, &cleared).await;
    filed(network, URUGUAY, &moved).await;
    let chief = network.node(URUGUAY).client("supervisor");
    chief.withdraw_record(TYPE, &appeal, "overturned", Some(WAIT)).await.unwrap();
    network.boot(BRAZIL);
    network.ready(&[BRAZIL]).await;

    let expected = [(&*wrong_firm, "moved"), (&lab, "cleared"), (&appeal, "withdrawn")];
    let told = notices(network, BRAZIL, &expected).await;
    let holders = [&told[0], &told[1]].map(|it| &it["operators"][0]);
    let facts = holders.map(|it| {
        json!([it["authorization"]["number"], it["former"], it["suspended_ms"].is_u64()])
    });
    assert_eq!(facts, [json!(["R-2", true, false]), json!(["R-1", true, true])]);
    assert_eq!(told[1]["before"]["reference"], "LAB-1");
    let found = printed(network, &format!("--at br-rfb record find {TYPE} --reference LAB-1"));
    assert!(found.contains("CORRECTED") && found.contains(&lab), "{found}");
    assert_eq!(get(network, BRAZIL, "search?q=LAB-1").await["records"][0]["replaces_held"], 1);
    lab
}

async fn the_own_measure_is_named_without_the_agreement_and_without_the_content(
    network: &Network,
    cleared: &str,
) {
    let notice = async || {
        let results = get(network, BRAZIL, "aeo/changes").await["results"].take();
        results.as_array()?.iter().find(|it| it["id"] == cleared).cloned()
    };
    printed(network, "--at br-rfb --account supervisor agreement suspend drugs");
    let stopped =
        async || get(network, BRAZIL, "aeo/changes").await.get("findings_not_permitted").cloned();
    eventually("the suspension", PATIENCE, stopped).await;
    let told = eventually("the notice", PATIENCE, notice).await;
    assert_eq!(told["before"]["reference"], "LAB-1");
    assert!(told["operators"][0]["suspended_ms"].is_u64(), "{told}");
    printed(network, "--at br-rfb --account supervisor agreement resume drugs");

    printed(network, &format!("--account supervisor record erase-replaced {TYPE} {cleared}"));
    let erased = async || notice().await.filter(|it| it["before"]["subject"].is_null());
    let told = eventually("the erasure", PATIENCE, erased).await;
    let expected =
        json!({ "total": 1, "authorizations": [{ "member": "br-rfb", "number": "R-1" }] });
    assert_eq!(
        (&told["unlinked_measures"], &told["before"]["month_only"]),
        (&expected, &json!(true))
    );
    // The supervisor has never looked at the notices.
    let unseen = call(network, (BRAZIL, "supervisor"), "aeo/changes", Value::Null).await;
    let unseen = unseen["results"].as_array().unwrap().iter().find(|it| it["id"] == cleared);
    assert_eq!(unseen.expect("the supervisor is told")["unlinked_measures"], expected);
    let text = printed(network, "--at br-rfb aeo changes");
    let first_day = format!("{}-01", *RECENT_MONTH);
    assert!(text.contains("withheld R-1 of br-rfb") && !text.contains(&first_day), "{text}");
    let feed = get(network, BRAZIL, "feed?types=finding").await;
    let item = feed["items"].as_array().unwrap().iter().find(|it| it["id"] == cleared);
    assert_eq!(item.expect("a new consumer learns of the end")["revision"]["change"], "cleared");
}

async fn an_agreement_on_drugs_adds_its_fields_to_a_general_one(network: &Network) {
    conclude(network, "annexed", &[URUGUAY, PERU], " --schema control-result/3").await;
    conclude_on_results(network, "general", &[URUGUAY, PERU], "").await;
    let grants = get(network, PERU, "grants?owner=uy-dna").await["grants"].take();
    let grant = grants.as_array().unwrap().iter().find(|it| it["type"] == TYPE).unwrap();
    assert_eq!(
        [&grant["agreement"], &grant["supplemented_by"]],
        [&json!("general"), &json!(["annexed"])]
    );

    let mut result = seizure("TRUCK-1", "804700200", "PE");
    result["vehicles"] = json!([{ "plate": "SBA 1234" }]);
    let id = filed(network, URUGUAY, &result).await;
    assert_eq!(document(network, PERU, "uy-dna", &id).await["vehicles"], result["vehicles"]);
    let path = format!("records/{TYPE}/{id}?member=uy-dna&purpose=joint-operation");
    assert_eq!(get(network, PERU, &path).await["record"]["vehicles"], result["vehicles"]);
}

async fn photos_travel_only_by_choice_and_are_erased(network: &Network) {
    let digest = sha256(&[PHOTO]);
    let inspector = network.node(URUGUAY).client("inspector");
    inspector.add_chunk(&digest, PHOTO.len() as u64, 0, PHOTO.into()).await.unwrap();
    let mut result = seizure("PHOTO-1", "804700200", "BR");
    result["photos"] =
        json!([{ "sha256": digest.to_hex(), "bytes": PHOTO.len(), "format": "jpeg" }]);
    let id = filed(network, URUGUAY, &result).await;
    let photo = async |node| network.client(node).chunk(TYPE, &id, "uy-dna", (&digest, 0)).await;
    let is_refused = async |node| {
        assert!(document(network, node, "uy-dna", &id).await["photos"].is_null());
        assert_eq!(photo(node).await.unwrap_err().code(), Some("unknown-file"));
    };
    is_refused(BRAZIL).await;

    // The first agreement still withholds the fewest fields.
    let options = " --withhold /author/remarks --withhold /office --withhold /seals --photos";
    conclude(network, "photos", &[URUGUAY, BRAZIL], options).await;
    assert_eq!(eventually("the photo", PATIENCE, async || photo(BRAZIL).await.ok()).await, PHOTO);
    assert_eq!(document(network, BRAZIL, "uy-dna", &id).await["seals"], "intact");
    is_refused(PERU).await;
    let agreement = get(network, BRAZIL, "agreements/photos").await;
    assert_eq!(agreement["shown_by_photos"], json!(["/office"]));
    assert_eq!(agreement["shared_elsewhere"], json!({ "drugs": ["/office", "/seals"] }));
    let successor = json!({ "parties": ["br-rfb", "uy-dna"], "terms": get(network, URUGUAY, "agreements/photos").await["terms"] });
    let compared =
        call(network, (URUGUAY, "supervisor"), "agreements/drugs/compare", successor).await;
    let line = |it: &Value| {
        format!("{} {} {}", it["effect"], it["term"], it["values"][0]).replace('"', "")
    };
    let changes = Vec::from_iter(compared["changes"].as_array().unwrap().iter().map(line));
    assert_eq!(
        changes,
        ["omits parties pe-sunat", "adds fields /photos", "removes fields /office"]
    );

    let stored = [URUGUAY, BRAZIL]
        .map(|it| network.node(it).directory().join("vault/files").join(digest.to_hex()));
    assert!(stored.iter().all(|it| it.exists()));
    let chief = network.node(URUGUAY).client("supervisor");
    chief.withdraw_record(TYPE, &id, "rights", Some(WAIT)).await.unwrap();
    eventually("the erasure of the photo", PATIENCE, async || {
        stored.iter().all(|it| !it.exists()).then_some(())
    })
    .await;

    chief.change_agreement("photos", "leave", Some(WAIT)).await.unwrap();
    let left = async || get(network, BRAZIL, "aeo/changes").await["agreements"].get(0).cloned();
    let notice = eventually("the notice of the agreement", PATIENCE, left).await;
    assert_eq!(
        [&notice["agreement"], &notice["partner"], &notice["change"]],
        ["photos", "uy-dna", "left"]
    );
}

async fn a_photo_warns_whether_it_arrives_before_or_after_its_result(network: &Network) {
    let content = b"\0\0\0\x18ftypheic exif:GPSLatitude";
    let path = network.root().join("bricks.jpg");
    fs::write(&path, content).unwrap();
    let mut result = seizure("PHOTO-2", "804700200", "ES");
    result["photos"] = json!([{ "sha256": sha256(&[content]).to_hex(), "bytes": content.len(), "format": "jpeg" }]);
    filed(network, URUGUAY, &result).await;
    let attached = run(network, &["record", "attach", path.to_str().unwrap()]);
    let warnings = String::from_utf8(attached.stderr).unwrap();
    assert!(warnings.contains("format heic") && warnings.contains("the position"), "{warnings}");

    result["reference"] = "PHOTO-3".into();
    for (mode, pointer) in
        [("check", "/results/0/comparison/warnings"), ("strict", "/results/0/warnings")]
    {
        let form = json!({ "records": [result], "mode": mode });
        let answer = call(network, (URUGUAY, "inspector"), "records/control-result", form).await;
        let warnings = answer.pointer(pointer).and_then(Value::as_array).expect(pointer);
        let codes = warnings.iter().filter_map(|it| it["code"].as_str());
        let codes = Vec::from_iter(codes.filter(|it| it.starts_with("photo")));
        assert_eq!(codes, ["photo-format", "photo-has-position"]);
    }
}
