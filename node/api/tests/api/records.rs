//! Private records over HTTP.

use axum::http::Method;
use precinto_protocol::agreements::reading::Content;
use serde_json::{Value, json, value::RawValue};

use crate::{
    audit::trail,
    support::{ADMIN, AUDITOR, Answer, Api, OFFICER, SUPERVISOR, api},
};

pub(crate) const RICE: &str =
    include_str!("../../../../schemas/records/control-result/examples/good/rice-as-declared.json");
const COCAINE: &str =
    include_str!("../../../../schemas/records/control-result/examples/good/cocaine-in-reefer.json");
pub(crate) const PATH: &str = "/v1/records/control-result";

async fn file(api: &Api, account: &str, documents: &[&str], mode: &str) -> Answer {
    let records: Vec<&RawValue> =
        documents.iter().map(|it| serde_json::from_str(it).unwrap()).collect();
    let records = serde_json::to_string(&records).unwrap();
    let form = format!(r#"{{"records":{records},"mode":"{mode}"}}"#);
    api.post_bytes(account, PATH, "application/json", form.into_bytes()).await
}

#[tokio::test]
async fn records_are_filed_found_and_shown_as_they_were_written() {
    let api = api();
    let filed = file(&api, OFFICER, &[RICE, COCAINE], "strict").await;
    assert_eq!(
        (filed.status.as_u16(), &filed.json()["good"]),
        (200, &json!(2)),
        "{:?}",
        filed.json()
    );

    let all = api.get(PATH).await.json();
    assert_eq!(all["records"].as_array().unwrap().len(), 2);
    for (question, found) in [
        ("text=EVAPORATOR%20fan", 1),
        ("identifier=container%20csqu%20305438-3", 1),
        ("hs=0803&finding=discrepancy&category=narcotics", 1),
        ("hs=1006&finding=discrepancy", 0),
        ("irregularity=drugs&from=2026-03-14&until=2026-03-14", 1),
        ("irregularity=drugs&until=2026-03-13", 0),
    ] {
        let answer = api.get(&format!("{PATH}?{question}")).await.json();
        assert_eq!(answer["records"].as_array().unwrap().len(), found, "{question}");
    }
    let id = filed.json()["results"][1]["id"].as_str().unwrap().to_owned();
    let shown = api.get(&format!("{PATH}/{id}")).await;
    // The commitment covers the exact numbers and their order, so the text must be unchanged.
    let expected: &RawValue = serde_json::from_str(COCAINE).unwrap();
    assert!(String::from_utf8(shown.body.clone()).unwrap().contains(expected.get()));
    assert_eq!(shown.json()["public"]["facts"]["finding"], "discrepancy");
}

#[tokio::test]
async fn a_total_counts_beyond_the_page_and_reports_no_further_read() {
    let api = api();
    file(&api, OFFICER, &[RICE, COCAINE], "strict").await;
    let page = api.get(&format!("{PATH}?limit=1&total=true")).await.json();
    assert_eq!(page["total"], json!({ "count": 2, "exact": true }));
    assert_eq!(*api.records.reads.lock().unwrap(), [Content::Document]);
    assert_eq!(api.get(&format!("{PATH}?hs=0803&total=true")).await.json()["total"]["count"], 1);
    assert_eq!(api.get(PATH).await.json().get("total"), None);
    let changes = api.get(&format!("{PATH}?total=true&changed_since=2026-01-01")).await;
    changes.problem(400, "invalid-parameter");
}

#[tokio::test]
async fn records_are_listed_without_their_documents_and_proven_together() {
    let api = api();
    file(&api, OFFICER, &[RICE, COCAINE], "strict").await;
    let outline = api.get(&format!("{PATH}?outline=true&limit=1000")).await.json();
    let outline = outline["records"].as_array().unwrap();
    assert_eq!(outline.len(), 2);
    assert!(outline.iter().all(|it| it.get("record").is_none() && it["version"] == 1));
    api.get(&format!("{PATH}?limit=1000")).await.problem(400, "invalid-parameter");

    let name = |it: &Value| json!({ "member": it["member"], "id": it["id"] });
    let names: Vec<Value> = outline.iter().chain(outline).map(name).collect();
    let path = format!("{PATH}/proof");
    let proof = api.post(&path, json!({ "records": names })).await;
    assert_eq!(proof.body, crate::fake::proofs::bundle());
    assert_eq!(api.node.seen().proofs.pop().unwrap().len(), 2);
    for records in [json!([]), json!([{ "member": "uy-dna", "id": "x" }])] {
        let refused = api.post(&path, json!({ "records": records })).await;
        assert_eq!(refused.status.as_u16(), 400);
    }
}

#[tokio::test]
async fn an_invalid_document_gets_all_its_errors_and_blocks_the_valid_ones() {
    let api = api();
    let bad = r#"{"reference":"X","result":"Z9"}"#;
    let strict = file(&api, OFFICER, &[RICE, bad], "strict").await.json();
    assert_eq!((&strict["good"], &strict["refused"]), (&json!(0), &json!(2)));
    assert_eq!(strict["results"][0]["error"]["code"], "not-submitted");
    let faults = strict["results"][1]["faults"].as_array().unwrap();
    let at = |pointer: &str| faults.iter().find(|it| it["pointer"] == pointer);
    assert!(at("/result").is_some() && at("/controlled").is_some(), "{faults:?}");

    let checked = file(&api, OFFICER, &[RICE, bad], "check").await.json();
    let comparison = json!({ "verdict": "new", "newest": 0 });
    assert_eq!(checked["results"][0], json!({ "outcome": "good", "comparison": comparison }));
    let miscounted = api.post(PATH, json!({ "records": [{}, {}], "follows": [1] })).await.json();
    assert_eq!(miscounted["code"], "invalid-field");
    assert_eq!(api.get(PATH).await.json()["records"], json!([]));
    let skipped = file(&api, OFFICER, &[RICE, bad], "skip-bad").await.json();
    assert_eq!((&skipped["good"], &skipped["refused"]), (&json!(1), &json!(1)));
}

#[tokio::test]
async fn callers_without_the_required_role_are_refused() {
    let api = api();
    for account in [SUPERVISOR, AUDITOR, ADMIN] {
        file(&api, account, &[RICE], "strict").await.problem(403, "role-required");
    }
    api.call(Method::GET, ADMIN, PATH, None).await.problem(403, "role-required");
    let unknown = format!("{PATH}/{}", "0".repeat(32));
    api.get(&unknown).await.problem(404, "unknown-record");
    for path in ["/v1/records/models", "/v1/records/x"] {
        api.get(path).await.problem(400, "invalid-parameter");
    }
    for question in ["hs=10063", "finding=x", "identifier=container%20MSCU6639871", "until=x"] {
        api.get(&format!("{PATH}?{question}")).await.problem(400, "invalid-parameter");
    }
}

#[tokio::test]
async fn every_version_stays_with_what_it_changed() {
    let api = api();
    let corrected =
        COCAINE.replace("62.4", "62.1").replace("2026-03-14T09:52:10", "2026-03-15T09:52:10");
    let filed = file(&api, OFFICER, &[COCAINE], "strict").await.json();
    file(&api, OFFICER, &[&corrected], "strict").await;
    let record = format!("{PATH}/{}", filed["results"][0]["id"].as_str().unwrap());

    let first = api.get(&format!("{record}?version=1")).await.json();
    let newest = api.get(&record).await.json();
    let amount = |shown: &Value| shown["record"]["irregularities"][0]["quantity"]["amount"].clone();
    assert_eq!((&first["version"], amount(&first)), (&json!(1), json!("62.4")));
    assert_eq!((&newest["version"], amount(&newest)), (&json!(2), json!("62.1")));
    assert_eq!(first["delay"]["entry_ms"], json!(22 * 60 * 1000 + 10 * 1000));
    api.get(&format!("{record}?version=3")).await.problem(404, "unknown-record");

    let history = api.get(&format!("{record}/versions")).await.json();
    let [one, two] = &history["versions"].as_array().unwrap()[..] else { panic!("{history}") };
    assert_eq!((&one["changes"], &one["author"]["method"]), (&Value::Null, &json!("laboratory")));
    let quantity = "/irregularities/0/quantity/amount";
    assert_eq!(
        two["changes"][1],
        json!({ "pointer": quantity, "before": "62.4", "after": "62.1" })
    );
    assert_eq!((two["changes"].as_array().unwrap().len(), &two["record"]), (2, &Value::Null));
    let last = api.get(&format!("{record}/versions?from=2")).await.json();
    assert_eq!(last["versions"], json!([two]), "a page knows what was before it");
}

#[tokio::test]
async fn a_read_is_reported_to_the_owner_whichever_part_comes_first() {
    let api = api();
    let told = || std::mem::take(&mut *api.records.reads.lock().unwrap());
    let id = "ab".repeat(16);
    let file_digest = "08".repeat(32);
    for (chunk, expected) in [(1, 1), (2, 0), (0, 1), (1, 0)] {
        let path = format!("/v1/records/reference-data/{id}/files/{file_digest}/{chunk}");
        assert_eq!(api.get(&path).await.status.as_u16(), 200);
        assert_eq!(told(), vec![Content::Attachment; expected], "chunk {chunk}");
    }

    let filed = file(&api, OFFICER, &[COCAINE], "strict").await.json();
    file(&api, OFFICER, &[&COCAINE.replace("62.4", "62.1")], "strict").await;
    api.records.lose_newest();
    let id = filed["results"][0]["id"].as_str().unwrap();
    assert_eq!(api.get(&format!("{PATH}/{id}/versions")).await.status.as_u16(), 200);
    assert_eq!(told(), [Content::Document], "the first version was shown");
}

#[tokio::test]
async fn a_proposal_waits_for_four_eyes_approval() {
    let api = api();
    let filed = file(&api, OFFICER, &[RICE], "strict").await.json();
    let id = filed["results"][0]["id"].as_str().unwrap();
    let reason = json!({ "reason": "rights" });
    let withdraw = format!("{PATH}/{id}/withdraw");
    let proposed = api.call(Method::POST, SUPERVISOR, &withdraw, Some(reason)).await.json();
    assert_eq!(proposed["outcome"], "proposed", "{proposed}");

    let pending = format!("{PATH}/pending");
    let waiting = api.call(Method::GET, SUPERVISOR, &pending, None).await.json();
    let [waiting] = &waiting["pending"].as_array().unwrap()[..] else { panic!("{waiting}") };
    assert_eq!(
        (&waiting["withdrawal"], &waiting["role"]),
        (&json!("rights"), &json!("supervisor"))
    );
    assert_eq!(waiting["record"]["reference"], "UY-2026-000187");
    let proposal = json!({ "id": id, "proposal": waiting["proposal"] });
    assert_eq!(proposal["proposal"], proposed["proposal"]);

    let approve = format!("{PATH}/approve");
    let form = json!({ "proposals": [proposal] });
    let by_maker = api.call(Method::POST, SUPERVISOR, &approve, Some(form.clone())).await.json();
    assert_eq!(by_maker["results"][0]["error"]["code"], "same-person");
    api.call(Method::POST, OFFICER, &approve, Some(form)).await.problem(403, "role-required");
    let decline = format!("{PATH}/decline");
    api.call(Method::POST, AUDITOR, &decline, Some(proposal.clone()))
        .await
        .problem(403, "role-required");
    let dropped = api.call(Method::POST, SUPERVISOR, &decline, Some(proposal)).await;
    assert_eq!(dropped.status.as_u16(), 204);
    assert_eq!(api.get(&pending).await.json()["pending"], json!([]));
}

#[tokio::test]
async fn only_supervisors_decline_a_colleagues_proposal_and_that_is_audited() {
    let api = api();
    let filed = file(&api, OFFICER, &[RICE], "strict").await.json();
    let id = filed["results"][0]["id"].as_str().unwrap();
    let withdraw = format!("{PATH}/{id}/withdraw");
    let decline = format!("{PATH}/decline");
    let propose = async |token: &str| {
        let proposed = api.post_as(token, &withdraw, json!({ "reason": "rights" })).await.json();
        json!({ "id": id, "proposal": proposed["proposal"] })
    };
    let proposal = propose(SUPERVISOR).await;
    let by_colleague = api.post_as(OFFICER, &decline, proposal.clone()).await;
    assert!(by_colleague.problem(403, "role-required").contains("supervisor"));
    assert_eq!(api.post_as(SUPERVISOR, &decline, proposal).await.status.as_u16(), 204);
    let line = &trail(&api, "reads", "account=susi", 1).await[0];
    assert_eq!(line["route"], "POST /v1/records/{type}/decline");
    assert_eq!(line["asked"]["id"], id);

    // The proposer can decline their own proposal in any role.
    let roles = json!({ "roles": ["officer", "supervisor"] });
    api.call(Method::PUT, ADMIN, "/v1/users/olga/roles", Some(roles)).await;
    let token = json!({ "name": "chief", "roles": ["supervisor"] });
    let token = api.post_as(ADMIN, "/v1/users/olga/tokens", token).await.json();
    let own = propose(token["token"].as_str().unwrap()).await;
    assert_eq!(api.post_as(OFFICER, &decline, own).await.status.as_u16(), 204);
}

#[tokio::test]
async fn a_holder_says_that_its_reads_may_be_incomplete() {
    let path = format!("/v1/records/control-result/{}/holders", "ab".repeat(16));
    let response = api().get(&path).await;
    let holders = response.json();
    assert_eq!(holders["holders"][0]["missing_reports"], 2, "{holders}");
    assert_eq!(holders["reports_since_ms"], crate::fake::TIME_MS);
    assert_eq!(response.headers["precinto-may-lack"], "reports");
}
