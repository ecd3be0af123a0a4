//! The audit trail: every read of records is recorded, or else refused.

use std::time::Duration;

use axum::http::{Method, StatusCode};
use precinto_protocol::aeo::{AsOf, Scheme, lookup_tag, query::FindAnswer};
use serde_json::{Value, json};

use crate::{
    auth::operations,
    fake::{HEIGHT, LOOKUP_KEY, TIME_MS},
    session::{api_with_password, log_in_from},
    support::{ADMIN, Api, OFFICER, api, unaudited_api, unknown_id},
};

/// Paths that return no records, but public ledger data, the node's state or the caller's own
/// account.
const NOT_RECORDS: &[&str] = &[
    "/v1/agreements",
    "/v1/exchange",
    "/v1/aeo/mras",
    "/v1/aeo/spellings",
    "/v1/aeo/watch",
    "/v1/aeo/mras/abababababababababababababababababababababababababababababababab",
    "/v1/analytics/tables",
    "/v1/analytics/training",
    "/v1/library/labels",
    "/v1/webhooks",
    "/livez",
    "/readyz",
    "/readyz/indexes",
    "/metrics",
    "/v1/blocks",
    "/v1/blocks/1",
    "/v1/channels",
    "/v1/channels/differences",
    "/v1/checkpoint",
    "/v1/checkpoints",
    "/v1/consistency",
    "/v1/consistency-proof",
    "/v1/contracts",
    "/v1/governance",
    "/v1/governance/configuration",
    "/v1/idempotency",
    "/v1/identities",
    "/v1/ledger/genesis",
    "/v1/ledger/modules/0808080808080808080808080808080808080808080808080808080808080808",
    "/v1/members",
    "/v1/members/proof",
    "/v1/nodes",
    "/v1/problems",
    "/v1/proposals",
    "/v1/pseudonyms",
    "/v1/records/control-result/coverage",
    "/v1/retention",
    "/v1/session",
    "/v1/sso",
    "/v1/status",
    "/v1/tables/{owner}/olga/proof",
    "/v1/trust",
    "/v1/uploads",
    "/v1/users",
];

/// Waits until the trail has `count` entries of a kind, and returns them.
pub(crate) async fn trail(api: &Api, kind: &str, query: &str, count: usize) -> Vec<Value> {
    for _ in 0..3_000 {
        let page = api.get(&format!("/v1/audit/{kind}?limit=100&{query}")).await.json();
        let entries = page["entries"].as_array().unwrap().clone();
        if entries.len() >= count {
            return entries;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("no {count} lines");
}

fn nothing_found() -> FindAnswer {
    let as_of = AsOf { effective_ms: TIME_MS, recorded_ms: TIME_MS };
    FindAnswer { as_of, operators: vec![] }
}

#[tokio::test]
async fn a_read_tells_who_asked_what_and_when_without_the_identifier() {
    let api = api();
    api.node.answer("find", &nothing_found());
    let path = "/v1/aeo/operators/uy-rut/21-403302-0011";
    let answer = api.call(Method::GET, OFFICER, path, None).await;
    assert_eq!(answer.status, StatusCode::OK);
    let lines = trail(&api, "reads", "account=olga", 1).await;
    let line = &lines[0];
    assert_eq!(line["account"], "olga");
    assert_eq!(line["roles"], json!(["officer"]));
    assert_eq!(line["route"], "GET /v1/aeo/operators/{scheme}/{identifier}");
    let tag = lookup_tag(&LOOKUP_KEY, Scheme::UyRut, "214033020011").to_hex();
    assert_eq!(line["asked"], json!({ "operator": tag }));
    assert_eq!((&line["height"], &line["results"]), (&json!(HEIGHT), &json!(0)));
    assert_eq!(line["request"], answer.headers["x-request-id"].to_str().unwrap());
    assert!(!line.to_string().contains("214033020011"));
    // Reading the trail leaves lines, too.
    assert!(!trail(&api, "reads", "account=aldo", 1).await.is_empty());
    let none = api.get("/v1/audit/reads?account=olga&to_ms=5").await.json();
    assert_eq!(none["entries"], json!([]));
    assert!(none["head_seq"].as_u64().unwrap() >= 2);
}

#[tokio::test]
async fn a_search_leaves_a_line_that_can_be_read_back_without_the_identifier() {
    let api = api();
    let reference = "x".repeat(20_000);
    let question = format!("reference={reference}&identifier=uy-rut%20214033020011");
    let path = format!("/v1/records/control-result?{question}");
    assert_eq!(api.call(Method::GET, OFFICER, &path, None).await.status, StatusCode::OK);
    let line = &trail(&api, "reads", "account=olga", 1).await[0];
    let tag = lookup_tag(&LOOKUP_KEY, Scheme::UyRut, "214033020011").to_hex();
    assert_eq!(line["asked"]["operator"], tag);
    let line = line.to_string();
    assert!(line.len() < 1000 && !line.contains("214033020011"), "{line}");
}

#[tokio::test]
async fn a_contract_query_leaves_its_hashes_and_no_text() {
    let api = api();
    api.node.answer("find", &nothing_found());
    let tag = lookup_tag(&LOOKUP_KEY, Scheme::UyRut, "214033020011");
    let args = hex::encode(precinto_protocol::cbor::encode(&("Quintanilla", 7, vec![tag; 500])));
    api.post("/v1/query", json!({ "contract": "aeo", "method": "find", "args": args })).await;
    let line = &trail(&api, "reads", "account=olga", 1).await[0];
    let clipped = vec![tag.to_hex(); 52];
    assert_eq!(line["asked"], json!({ "contract": "aeo", "method": "find", "hashes": clipped }));
}

#[tokio::test]
async fn pages_follow_each_other_to_the_end() {
    let api = api();
    let path = format!("/v1/transactions/{}", unknown_id());
    for _ in 0..5 {
        assert_eq!(api.call(Method::GET, OFFICER, &path, None).await.status, StatusCode::OK);
    }
    trail(&api, "reads", "account=olga", 5).await;
    let mut found = 0;
    let mut after = String::new();
    loop {
        let page = api.get(&format!("/v1/audit/reads?account=olga&limit=2{after}")).await.json();
        let entries = page["entries"].as_array().unwrap();
        assert!(entries.len() <= 2);
        found += entries.len();
        match page["next"].as_str() {
            Some(next) => after = format!("&after={next}"),
            None => break,
        }
    }
    assert_eq!(found, 5);
    for bad in ["after=x", "after=1-", "after=%2B1-2", "limit=0", "from_ms=-1", "who=olga"] {
        let answer = api.get(&format!("/v1/audit/reads?{bad}")).await;
        answer.problem(400, "invalid-parameter");
    }
}

#[tokio::test]
async fn a_search_for_an_authorization_finds_the_lookups_of_its_holder() {
    let api = crate::withholdings::granted();
    let tag = crate::withholdings::tag(1).to_hex();
    let identifier = crate::national::duns(1);
    let path = format!("/v1/aeo/operators/duns/{identifier}");
    api.call(Method::GET, OFFICER, &path, None).await.json();
    let lines = trail(&api, "reads", "account=olga&subject=br-rfb/BR-1", 1).await;
    assert_eq!(lines[0]["asked"]["operator"], tag);
}

#[tokio::test]
async fn the_trail_is_listed_newest_first_and_by_subject() {
    let api = api();
    let ids = ["aa", "bb", "cc"].map(|it| it.repeat(16));
    for id in &ids {
        api.call(Method::GET, OFFICER, &format!("/v1/records/aeo/{id}"), None).await;
    }
    trail(&api, "reads", "account=olga", 3).await;
    let query =
        format!("newest_first=true&subject={},uy-dna/uy+1,{}", ids[0], ids[2].to_uppercase());
    let lines = trail(&api, "reads", &query, 2).await;
    let read: Value = lines.iter().map(|it| it["asked"]["id"].clone()).collect();
    assert_eq!(read, json!([ids[2], ids[0]]));
    for bad in ["", "Molino", "uy/UY-1", "uy-dna/", &["uy-dna/A"; 33].join(",")] {
        let answer = api.get(&format!("/v1/audit/reads?subject={bad}")).await;
        answer.problem(400, "invalid-parameter");
    }
}

#[tokio::test]
async fn only_auditors_read_the_trail() {
    let api = api();
    for path in ["/v1/audit/reads", "/v1/audit/accounts"] {
        for token in [OFFICER, ADMIN] {
            let answer = api.call(Method::GET, token, path, None).await;
            answer.problem(403, "role-required");
        }
    }
}

#[tokio::test]
async fn logins_and_account_changes_are_audited_with_their_outcomes() {
    let api = api_with_password().await;
    log_in_from(&api, 1, "olga", "wrong").await.problem(401, "wrong-password");
    log_in_from(&api, 1, "hunter2hunter2", "olga").await.problem(401, "wrong-password");
    log_in_from(&api, 1, "olga", "correct horse battery").await;
    api.call(Method::POST, ADMIN, "/v1/users/adam/disable", None).await;
    let lines = trail(&api, "accounts", "", 6).await;
    let seen: Vec<_> = lines
        .iter()
        .map(|line| (line["account"].as_str().unwrap(), line["asked"]["refused"].as_str()))
        .collect();
    let expected = [
        ("adam", None),
        ("olga", Some("wrong-password")),
        ("", Some("wrong-password")),
        ("olga", None),
        ("adam", None),
        ("adam", Some("last-admin-account")),
    ];
    assert_eq!(seen, expected);
    assert_eq!(lines[1]["asked"]["source"], "192.0.2.1");
    let text = serde_json::to_string(&lines).unwrap();
    assert!(!text.contains("hunter2") && !text.contains("battery"), "no password in the trail");
}

#[tokio::test]
async fn a_long_name_hides_nothing_that_comes_after_it() {
    let api = api();
    let form = json!({ "name": "x".repeat(20_000), "roles": ["officer"] });
    api.post_as(ADMIN, "/v1/users", form).await.problem(400, "invalid-field");
    let lines = trail(&api, "accounts", "account=adam", 2).await;
    assert_eq!(lines[1]["asked"]["refused"], "invalid-field");
}

/// While the trail accepts no entries, every route that returns records must refuse.
#[tokio::test]
async fn no_record_is_read_while_the_trail_takes_no_lines() {
    let api = unaudited_api(false);
    let path = format!("/v1/transactions/{}", unknown_id());
    let mut taken = 0;
    while api.get(&path).await.status == StatusCode::OK {
        taken += 1;
    }
    assert!(taken > 1_000, "the queue takes {taken}");
    let refused = api.get(&path).await;
    refused.problem(503, "audit-unavailable");
    assert!(refused.headers.contains_key("retry-after"));
    api.node.answer("find", &nothing_found());
    let path = "/v1/aeo/operators/uy-rut/214033020011";
    api.get(path).await.problem(503, "audit-unavailable");
    api.get("/v1/events").await.problem(503, "audit-unavailable");
    assert_eq!(api.get("/v1/status").await.status, StatusCode::OK);
    let admin = api.call(Method::POST, ADMIN, "/v1/users/olga/disable", None).await;
    admin.problem(503, "audit-unavailable");
    assert_eq!(api.get("/v1/session").await.status, StatusCode::OK);
    let olga = api.call(Method::GET, OFFICER, "/v1/session", None).await;
    assert_eq!(olga.status, StatusCode::OK, "what is not recorded was not done");
    for (method, path) in operations() {
        if method == Method::GET && !NOT_RECORDS.contains(&path.as_str()) {
            let answer = api.get(&path).await;
            assert!(
                !answer.status.is_success(),
                "{path} is answered without a line in the trail: record it, or list it as no record"
            );
        }
    }
}

#[tokio::test]
async fn changes_of_a_webhook_are_audited_without_its_secrets() {
    let api = api();
    let form = json!({ "url": "http://127.0.0.1:9/hidden?key=hidden" });
    let id = api.post_as(ADMIN, "/v1/webhooks", form).await.json()["id"].take();
    let path = format!("/v1/webhooks/{}", id.as_str().unwrap());
    api.post_as(ADMIN, &format!("{path}/secret"), json!({ "overlap_hours": 1 })).await;
    api.call(Method::DELETE, ADMIN, &path, None).await;
    let lines = trail(&api, "accounts", "account=adam", 3).await;
    assert_eq!(
        Value::from_iter(lines.iter().map(|it| json!([it["route"], it["asked"]]))),
        json!([
            ["POST /v1/webhooks", { "webhook": id, "receiver": "http://127.0.0.1:9" }],
            ["POST /v1/webhooks/{id}/secret", { "webhook": id, "overlap_hours": 1 }],
            ["DELETE /v1/webhooks/{id}", { "webhook": id }],
        ])
    );
}
