use std::net::SocketAddr;

use axum::{
    body::Body,
    extract::ConnectInfo,
    http::{Method, Request, StatusCode, header},
};
use precinto_ports::Health;
use serde_json::json;

use crate::support::{
    ADMIN, AUDITOR, OFFICER, SUPERVISOR, api, api_with, request, restart, transaction,
};

/// Paths that need no account, besides the password logins.
const OPEN: [&str; 6] =
    ["/livez", "/readyz", "/readyz/indexes", "/v1/sso", "/v1/sso/start", "/v1/sso/finish"];

/// Every documented operation, with its path's parameters filled in.
pub(crate) fn operations() -> Vec<(Method, String)> {
    let document = serde_json::to_value(precinto_api::openapi()).unwrap();
    let mut operations = Vec::new();
    for (path, item) in document["paths"].as_object().unwrap() {
        let path = path.replace("{type}/{id}", &format!("control-result/{}", "ab".repeat(16)));
        let path = path.replace("{type}", "control-result").replace("{document}", "1");
        let path = path.replace("{sha256}", &"08".repeat(32)).replace("{chunk}", "0");
        let path = path.replace("{id}", &"ab".repeat(32)).replace("{height}", "1");
        let path = path.replace("{scheme}", "uy-rut").replace("{identifier}", "1");
        let path = path.replace("{hash}", &"08".repeat(32));
        let path = path.replace("{name}", "olga").replace("{token}", "first");
        for method in item.as_object().unwrap().keys() {
            if let Ok(method) = method.to_uppercase().parse() {
                operations.push((method, path.clone()));
            }
        }
    }
    operations
}

#[tokio::test]
async fn nothing_but_health_answers_without_a_known_token() {
    let api = api();
    let mut refused = 0;
    for (method, path) in operations() {
        let login = method == Method::POST && path.starts_with("/v1/session");
        if login || OPEN.contains(&path.as_str()) {
            continue;
        }
        let none = Request::builder().method(&method).uri(&path).body(Body::empty()).unwrap();
        let unknown = request(method.clone(), &path, "nobody").body(Body::empty()).unwrap();
        let basic = Request::builder().method(&method).uri(&path);
        let basic = basic.header(header::AUTHORIZATION, "Basic eDp5").body(Body::empty()).unwrap();
        for attempt in [none, unknown, basic] {
            let answer = api.send(attempt).await;
            answer.problem(401, "unauthorized");
            assert!(
                answer.headers[header::WWW_AUTHENTICATE].to_str().unwrap().starts_with("Bearer")
            );
        }
        refused += 1;
    }
    assert!(refused >= 38, "the document lists {refused} operations");
    let document = Request::builder().uri("/v1/openapi.json").body(Body::empty()).unwrap();
    api.send(document).await.problem(401, "unauthorized");
}

#[tokio::test]
async fn every_account_reads_but_only_officers_write() {
    let api = api();
    for path in [
        "/v1/status",
        "/v1/members",
        "/v1/nodes",
        "/v1/contracts",
        "/v1/governance",
        "/v1/governance/configuration",
        "/v1/proposals",
        "/v1/blocks",
        "/v1/blocks/3",
        "/v1/checkpoints",
        "/v1/checkpoint",
        "/v1/openapi.json",
    ] {
        assert_eq!(api.get(path).await.status, StatusCode::OK, "{path}");
    }
    let certify = json!({ "scheme": "uy-rut", "identifier": "1", "number": "A",
        "types": ["AEOC"], "roles": ["importer"], "valid_from": "2026-01-01" });
    let change = json!({ "scheme": "uy-rut", "identifier": "1", "number": "A", "class": "c" });
    let forms = [
        ("", certify),
        ("/batch", json!({ "rows": [] })),
        ("/suspend", change.clone()),
        ("/reinstate", change.clone()),
        ("/withdraw", change.clone()),
        ("/revoke", change.clone()),
        ("/annul", change),
    ];
    for (path, complete) in forms {
        let path = format!("/v1/aeo/authorizations{path}");
        // The role is checked first, so the caller learns only that the role is missing.
        let detail = api.post_as(AUDITOR, &path, complete).await.problem(403, "role-required");
        assert!(detail.contains("officer") && detail.contains("aldo"), "{detail}");
        api.post_as(AUDITOR, &path, json!({})).await.problem(400, "malformed-body");
    }
    assert!(api.node.seen().calls.is_empty());
}

#[tokio::test]
async fn metrics_are_for_auditors_or_this_machine_where_configured() {
    let local = SocketAddr::from(([127, 0, 0, 1], 5000));
    let remote = SocketAddr::from(([192, 0, 2, 1], 5000));
    let from = |peer: SocketAddr| {
        let request = Request::builder().uri("/metrics").extension(ConnectInfo(peer));
        request.body(Body::empty()).unwrap()
    };
    let closed = api();
    closed.send(from(local)).await.problem(401, "unauthorized");
    let as_officer = request(Method::GET, "/metrics", OFFICER).body(Body::empty()).unwrap();
    let detail = closed.send(as_officer).await.problem(403, "role-required");
    assert!(detail.contains("auditor"), "{detail}");
    closed.send(Request::builder().method("INVENTED").body(Body::empty()).unwrap()).await;
    let answer = closed.get("/metrics").await;
    assert_eq!(answer.status, StatusCode::OK);
    let text = String::from_utf8(answer.body).unwrap();
    let counted = r#"precinto_http_requests_total{method="GET",route="/metrics",status="401"} 1"#;
    assert!(text.contains(counted) && !text.contains("INVENTED"), "{text}");
    let open = api_with(true);
    assert_eq!(open.send(from(local)).await.status, StatusCode::OK);
    open.send(from(remote)).await.problem(401, "unauthorized");
}

#[tokio::test]
async fn health_needs_no_token_and_tells_why_a_node_is_not_ready() {
    let api = api();
    let open = |path: &str| Request::builder().uri(path).body(Body::empty()).unwrap();
    assert_eq!(api.send(open("/livez")).await.status, StatusCode::OK);
    assert_eq!(api.send(open("/readyz")).await.status, StatusCode::OK);
    let well = Health { leader_known: true, leader_serves_reads: true, ..Health::default() };
    let ill = [
        Health::default(),
        Health { leader_serves_reads: false, ..well.clone() },
        Health { lag: 1_000, ..well.clone() },
        Health { halt_reason: Some("roots differ".into()), ..well.clone() },
        Health { disputed: true, ..well.clone() },
        Health { convicted: true, ..well.clone() },
        Health { disk_full: true, ..well.clone() },
        Health { has_clock_skew: true, ..well.clone() },
    ];
    for health in ill {
        *api.node.health.lock().unwrap() = health.clone();
        let answer = api.send(open("/readyz")).await;
        assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE, "{health:?}");
        assert_eq!(answer.json()["ready"], false);
    }
}

/// `tests/security/roles.py` tries the token on every route.
#[tokio::test]
async fn a_restore_token_relays_no_other_query_or_transaction() {
    let api = api();
    let tokens = "/v1/users/adam/tokens";
    for bad in [
        json!({ "name": "uy", "roles": [], "days": 1 }),
        json!({ "name": "uy", "roles": [], "restore": true }),
        json!({ "name": "uy", "roles": ["admin"], "days": 1, "restore": true }),
    ] {
        api.post_as(ADMIN, tokens, bad).await.problem(400, "invalid-field");
    }
    let form = json!({ "name": "uy", "roles": [], "days": 1, "restore": true });
    let created = api.post_as(ADMIN, tokens, form).await.json();
    let api = restart(api);
    let token = created["token"].as_str().unwrap();
    assert_eq!(api.call(Method::GET, token, "/v1/status", None).await.status, StatusCode::OK);
    for path in ["/v1/pseudonyms", "/v1/records/reference-data", "/v1/records/v1/status"] {
        api.call(Method::GET, token, path, None).await.problem(403, "role-required");
    }
    for (contract, method) in [("aeo", "nodes"), ("governance", "identities")] {
        let query = json!({ "contract": contract, "method": method, "args": "80" });
        api.post_as(token, "/v1/query", query).await.problem(403, "role-required");
        let proof = json!({ "contract": contract, "prove": [] });
        api.post_as(token, "/v1/query", proof).await.problem(403, "role-required");
    }
    let kind = "application/octet-stream";
    let signed = transaction(1).encode();
    api.post_bytes(token, "/v1/transactions", kind, signed).await.problem(403, "role-required");
    assert!(api.node.seen().submitted.is_empty());
    api.call(Method::DELETE, ADMIN, &format!("{tokens}/uy"), None).await;
    api.call(Method::GET, token, "/v1/status", None).await.problem(401, "unauthorized");
}

#[tokio::test]
async fn a_monitoring_token_reads_only_metrics_status_and_problems() {
    let api = api();
    let tokens = "/v1/users/adam/tokens";
    let with_role = json!({ "name": "scrape", "roles": ["admin"], "monitoring": true });
    api.post_as(ADMIN, tokens, with_role).await.problem(400, "invalid-field");
    // With an expiry, a token without roles would otherwise be a restore token.
    let form = json!({ "name": "scrape", "roles": [], "days": 1, "monitoring": true });
    let created = api.post_as(ADMIN, tokens, form).await.json();
    let api = restart(api);
    let token = created["token"].as_str().unwrap();
    let mut permitted = Vec::new();
    for (method, path) in operations() {
        let status = api.call(method.clone(), token, &path, None).await.status;
        let is_login = method == Method::POST && path.starts_with("/v1/session");
        if status != StatusCode::FORBIDDEN && !OPEN.contains(&path.as_str()) && !is_login {
            permitted.push(format!("{method} {path}"));
        }
    }
    permitted.sort();
    let expected = [
        "/metrics",
        "/v1/channels/differences",
        "/v1/checkpoints",
        "/v1/nodes",
        "/v1/problems",
        "/v1/status",
    ];
    assert_eq!(permitted, expected.map(|it| format!("GET {it}")));
    assert_eq!(api.call(Method::GET, token, "/metrics", None).await.status, StatusCode::OK);
}

#[tokio::test]
async fn the_list_of_accounts_has_the_last_use_also_after_a_restart() {
    let api = api();
    api.call(Method::GET, OFFICER, "/v1/status", None).await;
    let listed = restart(api).call(Method::GET, ADMIN, "/v1/users", None).await.json();
    let used = listed["users"].as_array().unwrap().iter().filter(|it| it["last_used_ms"].is_u64());
    assert_eq!(Vec::from_iter(used.map(|it| &it["name"])), ["adam", "olga"]);
}

#[tokio::test]
async fn only_overseeing_roles_resolve_the_pseudonyms_of_colleagues() {
    let api = api();
    for (token, count) in [(ADMIN, 4), (SUPERVISOR, 4), (AUDITOR, 4), (OFFICER, 1)] {
        let listed = api.call(Method::GET, token, "/v1/pseudonyms", None).await.json();
        let accounts = listed["accounts"].as_array().unwrap();
        assert!(accounts.len() == count && accounts.iter().any(|it| it["name"] == "olga"));
    }
}
