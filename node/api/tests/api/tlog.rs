//! Proofs about the log in standard formats.

use axum::{
    body::Body,
    http::{Request, StatusCode, header},
};
use precinto_api::limits::MAX_ANONYMOUS_REQUESTS;
use serde_json::json;
use tower::ServiceExt;

use crate::{
    audit::trail,
    fake::{EVIDENCE, HEIGHT, TIME_MS},
    support::{AUDITOR, api, api_with, transaction, unknown_id},
};

fn anonymous(path: &str) -> Request<Body> {
    Request::builder().uri(path).body(Body::empty()).unwrap()
}

#[tokio::test]
async fn a_receipt_is_answered_as_cose_and_recorded() {
    let api = api();
    let encoded = transaction(1).encode();
    api.post_bytes(AUDITOR, "/v1/transactions", "application/octet-stream", encoded).await;
    let id = transaction(1).id();
    let receipt = api.get(&format!("/v1/transactions/{id}/receipt")).await;
    assert_eq!((receipt.status, &receipt.body[..]), (StatusCode::OK, &id.0.0[..]));
    assert_eq!(receipt.headers[header::CONTENT_TYPE], "application/cose");
    let lines = trail(&api, "reads", "account=aldo", 1).await;
    assert_eq!(lines[0]["asked"], json!({ "transaction": id.to_string() }));

    let unknown = format!("/v1/transactions/{}/receipt", unknown_id());
    api.get(&unknown).await.problem(409, "not-committed");
    api.get("/v1/transactions/7/receipt").await.problem(400, "invalid-parameter");
}

#[tokio::test]
async fn consistency_is_proven_from_an_earlier_log_size() {
    let api = api();
    let receipt = api.get("/v1/consistency?from=5").await;
    assert_eq!((receipt.status, &receipt.body[..]), (StatusCode::OK, &5_u64.to_be_bytes()[..]));
    let newest = api.get("/v1/consistency?from=400").await;
    newest.problem(404, "no-checkpoint");
    assert_eq!(newest.headers[header::RETRY_AFTER], "1");
    for bad in ["", "?from=0", "?from=-1", "?from=1&to=2"] {
        api.get(&format!("/v1/consistency{bad}")).await.problem(400, "invalid-parameter");
    }
}

#[tokio::test]
async fn evidence_is_listed_and_downloaded_and_both_are_recorded() {
    let api = api();
    let listed = api.get("/v1/evidence").await.json();
    let proven = json!({
        "number": 2, "node": 4, "member": "cl-sna", "misconduct": "two-histories", "noticed_ms": TIME_MS,
        "notarized_height": HEIGHT, "bytes": EVIDENCE.len(),
    });
    assert_eq!((&listed["evidence"][1], &listed["height"]), (&proven, &json!(HEIGHT)));
    assert!(listed["evidence"][0].get("misconduct").is_none(), "it convicts nobody");
    let file = api.get("/v1/evidence/2").await;
    assert_eq!((file.status, &file.body[..]), (StatusCode::OK, EVIDENCE));
    let name = &file.headers[header::CONTENT_DISPOSITION];
    assert_eq!(name, "attachment; filename=\"evidence-2.precinto\"");
    let lines = trail(&api, "reads", "account=aldo", 2).await;
    let asked = |asked| lines.iter().any(|line| line["asked"] == asked);
    assert!(asked(json!({})) && asked(json!({ "evidence": 2 })), "{lines:?}");
    api.get("/v1/evidence/3").await.problem(404, "unknown-evidence");
    api.get("/v1/evidence/-1").await.problem(400, "invalid-parameter");
}

#[tokio::test]
async fn the_log_needs_an_account_and_every_tile_read_is_recorded() {
    let api = api();
    for path in ["/tlog/checkpoint", "/tlog/policy", "/tlog/tile/0/000", "/tlog/tile/entries/000"] {
        api.send(anonymous(path)).await.problem(401, "unauthorized");
        assert_eq!(api.get(path).await.status, StatusCode::OK, "{path}");
    }
    let lines = trail(&api, "reads", "account=aldo", 2).await;
    assert!(
        lines.iter().any(|line| line["asked"] == json!({ "tile": "entries/000" })),
        "{lines:?}"
    );
}

#[tokio::test]
async fn an_open_log_is_read_by_anybody_but_not_at_the_cost_of_others() {
    let api = api_with(true);
    let checkpoint = api.send(anonymous("/tlog/checkpoint")).await;
    assert_eq!(checkpoint.headers[header::CONTENT_TYPE], "text/plain; charset=utf-8");
    assert_eq!(checkpoint.headers[header::CACHE_CONTROL], "no-store");
    let tile = api.send(anonymous("/tlog/tile/1/000.p/5")).await;
    assert_eq!((tile.status, tile.body.len()), (StatusCode::OK, 5));
    assert_eq!(tile.headers[header::CACHE_CONTROL], "max-age=31536000, immutable");
    let pruned = api.send(anonymous("/tlog/tile/0/001")).await;
    pruned.problem(404, "history-not-held");
    assert_eq!(pruned.headers[header::CACHE_CONTROL], "no-store");
    api.send(anonymous("/tlog/tile/0/1")).await.problem(400, "invalid-parameter");
    api.send(anonymous("/v1/status")).await.problem(401, "unauthorized");

    let mut unread = Vec::new();
    for _ in 0..MAX_ANONYMOUS_REQUESTS {
        let request = anonymous("/tlog/tile/0/000");
        unread.push(api.router.clone().oneshot(request).await.unwrap());
    }
    api.send(anonymous("/tlog/checkpoint")).await.problem(503, "overloaded");
    assert_eq!(api.get("/v1/status").await.status, StatusCode::OK);
    drop(unread);
    assert_eq!(api.send(anonymous("/tlog/checkpoint")).await.status, StatusCode::OK);
}
