//! Repeated writes with the header `Idempotency-Key`.

use axum::{
    body::Body,
    http::{Method, header},
};
use precinto_ports::TransactionView;
use precinto_protocol::outcome::Status;
use serde_json::{Value, json};

use crate::{
    fake::{DUPLICATE, QUEUE_FULL},
    fake_records::TRANSACTION,
    records::{PATH as RESULTS, RICE},
    support::{ADMIN, Answer, Api, OFFICER, SUPERVISOR, api, request, restart},
};

const CERTIFY: &str = "/v1/aeo/authorizations";
const WAITING: &str = "/v1/aeo/authorizations?wait=committed&timeout_ms=900";

fn grant(number: &str) -> Value {
    json!({
        "scheme": "uy-rut", "identifier": "214033020011", "number": number,
        "types": ["AEOC"], "roles": ["exporter"], "valid_from": "2026-01-01",
    })
}

pub(crate) async fn post(api: &Api, token: &str, key: &str, path: &str, body: &Value) -> Answer {
    let request = request(Method::POST, path, token).header("idempotency-key", key.as_bytes());
    let request = request.header(header::CONTENT_TYPE, "application/json");
    api.send(request.body(Body::from(body.to_string())).unwrap()).await
}

fn calls(api: &Api) -> usize {
    api.node.seen().calls.len()
}

#[tokio::test]
async fn a_repetition_gets_the_first_transaction_also_after_a_restart() {
    let api = api();
    let body = grant("UY-1");
    let attempts = (0..4).map(|_| post(&api, OFFICER, "k", CERTIFY, &body));
    let attempts = futures::future::join_all(attempts).await;
    let id = attempts[0].json()["id"].clone();
    assert!(id.is_string() && attempts.iter().all(|it| it.json()["id"] == id));

    let api = restart(api);
    for path in [CERTIFY, WAITING] {
        let repeated = post(&api, OFFICER, "k", path, &body).await.json();
        assert_eq!((&repeated["id"], &repeated["status"]), (&id, &json!("committed")));
    }
    assert_eq!(calls(&api), 1);
    post(&api, OFFICER, "another", CERTIFY, &body).await;
    assert_eq!(calls(&api), 2);
}

#[tokio::test]
async fn a_repetition_gets_the_first_rejection() {
    let api = api();
    for _ in 0..2 {
        post(&api, OFFICER, "k", WAITING, &grant(DUPLICATE)).await.problem(409, "number-taken");
    }
    assert_eq!(calls(&api), 1);
}

#[tokio::test]
async fn a_key_belongs_to_one_request_of_one_account() {
    let api = api();
    let body = grant("UY-1");
    // A request that submits nothing leaves the key free.
    post(&api, OFFICER, "k", CERTIFY, &grant(QUEUE_FULL)).await.problem(503, "queue-full");
    assert_eq!(post(&api, OFFICER, "k", WAITING, &body).await.status, 200);
    for (path, body) in [(CERTIFY, &grant("UY-2")), ("/v1/aeo/authorizations/amend", &body)] {
        post(&api, OFFICER, "k", path, body).await.problem(422, "idempotency-key-reused");
    }
    post(&api, SUPERVISOR, "k", CERTIFY, &body).await.problem(403, "role-required");
    for key in ["", "año", &"k".repeat(256)] {
        let detail =
            post(&api, OFFICER, key, CERTIFY, &body).await.problem(400, "invalid-parameter");
        assert!(detail.starts_with("Idempotency-Key: "), "{detail}");
    }
    assert_eq!(calls(&api), 2);
}

#[tokio::test]
async fn a_repeated_batch_submits_only_the_rows_that_had_no_transaction() {
    let api = api();
    let path = "/v1/aeo/authorizations/batch?wait=committed";
    let body = json!({ "mode": "skip-bad", "rows": [grant(QUEUE_FULL), {}, grant("UY-1")] });
    let first = post(&api, OFFICER, "k", path, &body).await.json();
    assert_eq!((&first["accepted"], calls(&api)), (&json!(1), 2));
    assert_eq!(post(&api, OFFICER, "k", path, &body).await.json(), first);
    assert_eq!(calls(&api), 3);
}

#[tokio::test]
async fn a_crash_during_the_submission_leaves_the_outcome_unknown() {
    // An alias has no version, so a second attempt could commit too.
    let named = |identifier| json!({ "scheme": "duns", "identifier": identifier });
    let body =
        json!({ "alias": named("000000001"), "operator": named("000000002"), "mode": "receiver" });
    let api = api();
    let path = "/v1/aeo/aliases";
    let first = post(&api, OFFICER, "k", path, &body).await.json();
    let file = api.directory.path().join("saved/idempotency/current");
    let journal = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, &journal[..journal.len() - 9]).unwrap();

    let api = restart(api);
    assert_eq!(post(&api, OFFICER, "k", path, &body).await.json()["id"], first["id"]);
    api.node.seen().keyed.clear();
    let repeated = post(&api, OFFICER, "k", path, &body).await;
    repeated.problem(504, "outcome-unknown");
    assert_eq!((&repeated.json()["retryable"], calls(&api)), (&json!(false), 1));
}

#[tokio::test]
async fn a_filing_is_repeated_only_if_the_node_has_lost_its_transaction() {
    let body = json!({ "records": [serde_json::from_str::<Value>(RICE).unwrap()] });
    let file_and_count = async |api: &Api| {
        // No response may call the record filed before its transaction is committed.
        post(api, OFFICER, "k", RESULTS, &body).await.problem(503, "request-timeout");
        api.get(RESULTS).await.json()["records"].as_array().unwrap().len()
    };
    let api = api();
    let pending = TransactionView::unfinished(TRANSACTION, Status::Pending);
    api.node.seen().views.insert(TRANSACTION, pending);
    for _ in 0..2 {
        assert_eq!(file_and_count(&api).await, 1, "a pending filing must not be repeated");
    }

    // The restart loses the transaction and the record, but not the key.
    api.node.seen().views.clear();
    assert_eq!(file_and_count(&restart(api)).await, 1, "a lost filing must be repeated");
}

/// Serves the API, and answers the first write with a proxy's error after the node has processed
/// it.
async fn losing_first_response(api: &Api, has_keys: bool) -> precinto_client::Client {
    use std::sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    };

    use axum::{extract::Request, http::StatusCode, middleware::Next, response::IntoResponse};

    let is_first = Arc::new(AtomicBool::new(true));
    let proxy = move |mut request: Request, next: Next| {
        let is_lost = is_first.swap(false, Ordering::Relaxed);
        if !has_keys {
            request.headers_mut().remove("idempotency-key");
        }
        async move {
            if !has_keys && request.uri().path() == "/v1/idempotency" {
                return StatusCode::NOT_FOUND.into_response();
            }
            let response = next.run(request).await;
            if is_lost { StatusCode::BAD_GATEWAY.into_response() } else { response }
        }
    };
    let router = api.router.clone().layer(axum::middleware::from_fn(proxy));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, router).into_future());
    precinto_client::Client::new(&url, OFFICER).unwrap()
}

#[tokio::test]
async fn the_rust_client_repeats_only_at_a_node_that_has_the_key() {
    let write = async |has_keys| {
        let api = api();
        let client = losing_first_response(&api, has_keys).await;
        let result = client.aeo_send(&grant("UY-1"), None).await;
        (result.map(drop).map_err(|it| it.retry()), calls(&api))
    };
    let (repeated, earlier) = tokio::join!(write(true), write(false));
    assert_eq!(repeated, (Ok(()), 1));
    assert!(matches!(earlier, (Err(precinto_client::Retry::AskFirst(_)), 1)), "{earlier:?}");
}

#[tokio::test]
async fn a_repeated_request_for_a_token_names_the_first_token_even_after_its_revocation() {
    let api = api();
    let path = "/v1/users/olga/tokens";
    let form = json!({ "name": "erp", "roles": ["officer"] });
    let refused = json!({ "name": "erp", "roles": ["admin"] });
    post(&api, ADMIN, "a", path, &refused).await.problem(400, "invalid-field");
    assert!(post(&api, ADMIN, "a", path, &form).await.json()["token"].is_string());
    post(&api, ADMIN, "a", path, &refused).await.problem(422, "idempotency-key-reused");
    api.call(Method::DELETE, ADMIN, &format!("{path}/erp"), None).await;
    let api = restart(api);
    let detail = post(&api, ADMIN, "a", path, &form).await.problem(409, "token-created");
    assert!(detail.contains(r#"the token "erp" of account "olga""#), "{detail}");
    assert_eq!(api.accounts.get("olga").unwrap().tokens().len(), 1);
    assert!(post(&api, ADMIN, "b", path, &form).await.json()["token"].is_string());
}

#[test]
fn every_operation_but_a_get_takes_a_key_or_is_listed_as_exempt() {
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/API.md");
    let page = std::fs::read_to_string(page).unwrap();
    let (_, section) = page.split_once("## Operations without an idempotency key").unwrap();
    let quoted = section.split("\n## ").next().unwrap().split('`').skip(1).step_by(2);
    let mut listed = Vec::from_iter(quoted.filter(|it| it.contains(" /v1/")));
    let document = serde_json::to_value(precinto_api::openapi()).unwrap();
    let mut exempt = Vec::new();
    for (path, methods) in document["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            let mut parameters = operation["parameters"].as_array().into_iter().flatten();
            if method != "get" && !parameters.any(|it| it["name"] == "Idempotency-Key") {
                exempt.push(format!("{} {path}", method.to_uppercase()));
            }
        }
    }
    listed.sort_unstable();
    exempt.sort_unstable();
    assert_eq!(listed, exempt);
}
