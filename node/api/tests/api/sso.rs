//! Single sign-on against a scripted provider. The explorer's browser test uses a real one.

use std::{fs, os::unix::fs::PermissionsExt, path::Path, time::UNIX_EPOCH};

use axum::{
    body::Body,
    http::{Method, Request, StatusCode},
};
use base64ct::{Base64, Encoding};
use precinto_api::{Outbound, Sso, SsoSettings};
use precinto_protocol::identity::Role;
use serde_json::{Value, json};

use crate::{
    audit::trail,
    sso_provider::{Provider, SECRET, fields, merged},
    support::{ADMIN, Answer, Api, api, restart_with, unaudited_api},
};

const FINISH: &str = "POST /v1/sso/finish";
const START: &str = "POST /v1/sso/start";

fn settings(provider: &Provider) -> SsoSettings {
    SsoSettings {
        issuer: provider.script().issuer.clone(),
        client_id: "precinto".into(),
        client_secret_file: None,
        name: "Customs login".into(),
        scopes: vec!["profile".into()],
        name_claim: "preferred_username".into(),
        groups_claim: "groups".into(),
        roles: [("officers".into(), [Role::Officer].into()), ("it".into(), [Role::Admin].into())]
            .into(),
        reauthenticate: false,
        public_url: "https://ledger.example".into(),
    }
}

fn write_secret(file: &Path, mode: u32) {
    fs::write(file, format!("{SECRET}\n")).unwrap();
    fs::set_permissions(file, fs::Permissions::from_mode(mode)).unwrap();
}

/// Returns a node with only its local accounts, as a confidential or a public client.
fn node(provider: &Provider, confidential: bool) -> Api {
    let api = unaudited_api(false);
    let file = api.directory.path().join("secret");
    write_secret(&file, 0o600);
    let client_secret_file = confidential.then_some(file);
    let settings = SsoSettings { client_secret_file, ..settings(provider) };
    restart_with(api, Some(Sso::new(settings, [7; 32], None, Outbound::new().unwrap()).unwrap()))
}

async fn setup() -> (Api, Provider) {
    let provider = Provider::start().await;
    (node(&provider, true), provider)
}

/// Sends a request as the explorer does.
async fn browse(api: &Api, route: &str, cookie: &str, body: Value) -> Answer {
    let (method, path) = route.split_once(' ').unwrap();
    let request = Request::builder().method(method).uri(path).header("cookie", cookie);
    let request = request.header("sec-fetch-site", "same-origin");
    let request = request.header("content-type", "application/json");
    api.send(request.body(Body::from(body.to_string())).unwrap()).await
}

fn cookie(answer: &Answer) -> String {
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.json());
    answer.headers["set-cookie"].to_str().unwrap().split(';').next().unwrap().to_owned()
}

/// Starts a login as Ana with changed claims. Returns the cookie and the body that finish it.
async fn authorize(api: &Api, provider: &Provider, changes: Value) -> (String, Value) {
    let started = browse(api, START, "", Value::Null).await;
    let cookie = cookie(&started);
    let query = fields(started.json()["url"].as_str().unwrap().split_once('?').unwrap().1);
    assert_eq!(query["redirect_uri"], "https://ledger.example/sso/callback");
    assert_eq!(query["scope"], "openid profile");
    let mut script = provider.script();
    let claims = json!({
        "iss": script.issuer, "aud": "precinto", "sub": "1", "iat": 1, "exp": 9_000_000_000_u64,
        "nonce": query["nonce"], "preferred_username": "ana", "groups": ["officers", "other", 5, null],
    });
    script.claims = merged(claims, &changes);
    script.challenge = Some(query["code_challenge"].clone());
    (cookie, json!({ "code": "code", "state": query["state"], "iss": script.issuer }))
}

async fn log_in(api: &Api, provider: &Provider, changes: Value) -> Answer {
    let (cookie, form) = authorize(api, provider, changes).await;
    browse(api, FINISH, &cookie, form).await
}

async fn who(api: &Api, session: &str) -> Answer {
    browse(api, "GET /v1/session", session, Value::Null).await
}

#[tokio::test]
async fn the_first_login_creates_an_account_with_a_stable_name_and_pseudonym() {
    let (api, provider) = setup().await;
    assert_eq!(api.get("/v1/sso").await.json()["name"], "Customs login");
    assert_eq!(api.get("/v1/sso").await.json()["needs_first_login"], false);
    assert_eq!(provider.script().requests, 0);
    let session = cookie(&log_in(&api, &provider, json!({})).await);
    let ana = who(&api, &session).await.json();
    assert_eq!((&ana["name"], &ana["sso"]), (&json!("ana"), &json!(true)));
    assert_eq!(ana["roles"], json!(["officer"]));
    let lines = trail(&api, "accounts", "account=ana", 2).await;
    assert!(lines.iter().any(|it| it["asked"]["change"] == "created"), "{lines:?}");
    let file = fs::read_to_string(api.directory.path().join("saved/member/accounts.json")).unwrap();
    assert_eq!(file.matches("\"subject\"").count(), 1, "the account is shared");

    let renamed = json!({ "preferred_username": "Ana.Pérez@customs.example" });
    let again = log_in(&api, &provider, renamed.clone()).await.json();
    assert_eq!((&again["name"], &again["pseudonym"]), (&ana["name"], &ana["pseudonym"]));
    // A node that was restored from before the first login.
    let restored = log_in(&node(&provider, true), &provider, renamed).await.json();
    assert_eq!(restored["name"], "ana.perez_customs.example");
    assert_eq!(restored["pseudonym"], ana["pseudonym"]);

    for (subject, name) in [("2", "ana"), ("3", "Adam")] {
        let claims = json!({ "sub": subject, "preferred_username": name });
        let other = log_in(&api, &provider, claims).await.json();
        let prefix = format!("{}-", name.to_lowercase());
        assert!(other["name"].as_str().unwrap().starts_with(&prefix), "{other}");
        assert_eq!(other["roles"], json!(["officer"]));
        assert_ne!(other["pseudonym"], ana["pseudonym"]);
    }
}

#[tokio::test]
async fn invalid_id_tokens_are_refused() {
    let (api, provider) = setup().await;
    for (claims, cause) in [
        (json!({ "nonce": "other" }), "nonce"),
        (json!({ "aud": "other" }), "audience"),
        (json!({ "aud": ["precinto", "other"] }), "audience"),
        (json!({ "azp": "other" }), "authorized party"),
        (json!({ "iss": "https://other.example" }), "issuer"),
        (json!({ "exp": 1000 }), "expired"),
        (json!({ "sub": "" }), "subject"),
        (json!({ "nonce": null }), "nonce"),
        (json!({ "exp": null }), "malformed"),
        (json!({ "iss": null }), "malformed"),
        (json!({ "aud": [] }), "audience"),
    ] {
        let detail = log_in(&api, &provider, claims).await.problem(401, "sso-failed");
        assert!(detail.contains(cause), "{detail}");
    }
    let before = provider.script().requests;
    for algorithm in ["none", "HS256", "EdDSA"] {
        provider.script().algorithm = Some(algorithm);
        provider.script().wrong_key = true;
        let detail = log_in(&api, &provider, json!({})).await.problem(401, "sso-failed");
        assert!(detail.contains("Signature"), "{algorithm}: {detail}");
    }
    assert!(provider.script().requests < before + 3 * 3, "keys are not fetched every time");
    let lines = trail(&api, "accounts", "", 14).await;
    assert!(lines.iter().all(|it| it["asked"]["refused"] == "sso-failed"), "{lines:?}");
}

#[tokio::test]
async fn a_login_does_not_depend_on_unused_parts_of_the_responses() {
    let (api, provider) = setup().await;
    provider.script().metadata = json!({ "op_tos_uri": "", "claims_supported": "sub" });
    provider.script().tokens = json!({ "expires_in": "3599", "scope": ["openid"] });
    provider.script().refuses_user_info = true;
    for claims in [
        json!({ "preferred_username": null, "upn": "ana@customs.example" }),
        json!({ "amr": "pwd", "acr": 1, "address": "Rambla 25", "email": [], "auth_time": "" }),
    ] {
        let answer = log_in(&api, &provider, claims).await.json();
        assert_eq!(answer["roles"], json!(["officer"]), "{answer}");
    }
    let problems = async || api.get("/v1/problems").await.json()["problems"].to_string();
    log_in(&api, &provider, json!({ "groups": null })).await.problem(503, "sso-unavailable");
    assert!(problems().await.contains("UserInfo request"), "{}", problems().await);
    log_in(&api, &provider, json!({})).await.json();
    assert!(!problems().await.contains("single-sign-on"));
    for claims in [
        json!({ "groups": null, "_claim_names": { "groups": "src1" } }),
        json!({ "groups": null, "hasgroups": true }),
    ] {
        let detail = log_in(&api, &provider, claims).await.problem(403, "sso-no-role");
        assert!(detail.contains("overage") && detail.contains("application roles"), "{detail}");
    }
}

#[tokio::test]
async fn a_provider_that_refuses_the_node_is_a_problem_but_one_that_refuses_a_person_is_not() {
    let (api, provider) = setup().await;
    let problems = async || api.get("/v1/problems").await.json()["problems"].to_string();
    let (own, form) = authorize(&api, &provider, json!({})).await;
    for (cookie, error, is_listed) in [
        (&*own, "access_denied", false),
        ("", "invalid_scope", false),
        (&*own, "invalid_scope", true),
    ] {
        browse(&api, FINISH, cookie, merged(form.clone(), &json!({ "code": "", "error": error })))
            .await;
        assert_eq!(problems().await.contains(error), is_listed, "{error}");
    }
    log_in(&api, &provider, json!({ "aud": "other" })).await;
    assert!(problems().await.contains("audience"));
}

#[tokio::test]
async fn a_shared_desk_requests_and_verifies_a_new_authentication() {
    let (usual, provider) = setup().await;
    let settings = SsoSettings { reauthenticate: true, ..settings(&provider) };
    let sso = Sso::new(settings, [7; 32], None, Outbound::new().unwrap()).unwrap();
    let api = restart_with(unaudited_api(false), Some(sso));
    for (api, prompts) in [(&usual, false), (&api, true)] {
        let started = browse(api, START, "", Value::Null).await.json();
        assert_eq!(started["url"].as_str().unwrap().contains("prompt=login"), prompts);
    }
    let now = UNIX_EPOCH.elapsed().unwrap().as_secs();
    assert_eq!(log_in(&api, &provider, json!({ "auth_time": now })).await.status, StatusCode::OK);
    for (time, cause) in [(json!(now - 120), "earlier session"), (Value::Null, "auth_time")] {
        let answer = log_in(&api, &provider, json!({ "auth_time": time })).await;
        assert!(answer.problem(401, "sso-failed").contains(cause), "{cause}");
    }
}

#[tokio::test]
async fn a_login_finishes_once_and_only_in_the_browser_that_started_it() {
    let (api, provider) = setup().await;
    let (other_browser, _) = authorize(&api, &provider, json!({})).await;
    let (own, form) = authorize(&api, &provider, json!({})).await;
    for (cookie, changes, cause) in [
        ("", json!({}), "cookie"),
        (other_browser.as_str(), json!({}), "state"),
        (own.as_str(), json!({ "state": "wrong" }), "state"),
        (own.as_str(), json!({ "iss": "https://other.example" }), "issuer"),
    ] {
        let answer = browse(&api, FINISH, cookie, merged(form.clone(), &changes)).await;
        assert!(answer.problem(401, "sso-failed").contains(cause), "{cause}");
    }
    assert_eq!(provider.script().requests, 2, "only the metadata and the keys were fetched");
    for path in ["/v1/sso/start", "/v1/sso/finish"] {
        api.post(path, form.clone()).await.problem(403, "cross-origin");
    }
    assert_eq!(browse(&api, FINISH, &own, form.clone()).await.status, StatusCode::OK);
    let replayed = browse(&api, FINISH, &own, form.clone()).await;
    assert!(replayed.problem(401, "sso-failed").contains("invalid_grant"));
    for _ in 5..20 {
        browse(&api, FINISH, &own, form.clone()).await.problem(401, "sso-failed");
    }
    browse(&api, FINISH, "", form.clone()).await;
    browse(&api, FINISH, &own, form).await.problem(429, "too-many-attempts");
    let password = json!({ "name": "olga", "password": "not throttled" });
    api.post("/v1/session", password).await.problem(401, "wrong-password");
}

#[tokio::test]
async fn every_login_replaces_the_roles_of_all_sessions() {
    let (api, provider) = setup().await;
    let first = cookie(&log_in(&api, &provider, json!({ "groups": ["it", "officers"] })).await);
    assert_eq!(who(&api, &first).await.json()["roles"], json!(["admin", "officer"]));
    let last = api.call(Method::POST, ADMIN, "/v1/users/adam/disable", None).await;
    assert_eq!(last.json()["code"], "last-admin-account");
    log_in(&api, &provider, json!({ "groups": "officers" })).await;
    assert_eq!(who(&api, &first).await.json()["roles"], json!(["officer"]));
    let refused = log_in(&api, &provider, json!({ "groups": ["other"] })).await;
    assert!(refused.problem(403, "sso-no-role").contains("no group"));
    who(&api, &first).await.problem(401, "unauthorized");
    let users = api.call(Method::GET, ADMIN, "/v1/users", None).await.json();
    assert!(users["users"].as_array().unwrap().iter().any(|it| it["roles"] == json!([])));
    let missing = log_in(&api, &provider, json!({ "groups": null })).await;
    assert!(missing.problem(403, "sso-no-role").contains("did not send"));
    log_in(&api, &provider, json!({ "groups": 7 })).await.problem(503, "sso-unavailable");

    provider.script().user_info = json!({ "groups": ["it"] });
    let admin = log_in(&api, &provider, json!({ "groups": null })).await;
    assert_eq!(admin.json()["roles"], json!(["admin"]));
    who(&api, &first).await.problem(401, "unauthorized");
    provider.script().user_info = json!({ "groups": ["it"], "sub": "2" });
    log_in(&api, &provider, json!({ "groups": null })).await.problem(401, "sso-failed");
}

#[tokio::test]
async fn an_admin_can_only_disable_and_enable_such_an_account() {
    let (api, provider) = setup().await;
    let session = cookie(&log_in(&api, &provider, json!({})).await);
    let password = "a long enough secret";
    for (method, what, form) in [
        (Method::PUT, "password", json!({ "password": password })),
        (Method::PUT, "roles", json!({ "roles": ["admin"] })),
        (Method::POST, "tokens", json!({ "name": "t", "roles": ["officer"] })),
    ] {
        let path = format!("/v1/users/ana/{what}");
        api.call(method, ADMIN, &path, Some(form)).await.problem(400, "account-invalid");
    }
    let form = json!({ "current": "", "new": password });
    browse(&api, "PUT /v1/session/password", &session, form).await.problem(400, "account-invalid");
    let disabled = api.call(Method::POST, ADMIN, "/v1/users/ana/disable", None).await;
    assert_eq!(disabled.json()["sso"], true);
    who(&api, &session).await.problem(401, "unauthorized");
    log_in(&api, &provider, json!({})).await.problem(403, "sso-account-disabled");
    api.call(Method::POST, ADMIN, "/v1/users/ana/enable", None).await;
    assert_eq!(log_in(&api, &provider, json!({})).await.status, StatusCode::OK);
}

#[tokio::test]
async fn keys_rotate_and_the_client_authenticates_as_advertised() {
    let (api, provider) = setup().await;
    for key in [0, 1] {
        provider.script().key = key;
        assert_eq!(log_in(&api, &provider, json!({})).await.status, StatusCode::OK);
    }
    let basic = Base64::encode_string(format!("precinto:{SECRET}").as_bytes());
    assert_eq!(provider.script().credentials, (Some(format!("Basic {basic}")), None));
    provider.script().metadata =
        json!({ "token_endpoint_auth_methods_supported": ["client_secret_post"] });
    for confidential in [true, false] {
        let answer = log_in(&node(&provider, confidential), &provider, json!({})).await;
        assert_eq!(answer.status, StatusCode::OK);
        assert_eq!(provider.script().credentials, (None, confidential.then(|| SECRET.to_owned())));
    }
}

#[tokio::test]
async fn a_failing_provider_affects_only_single_sign_on() {
    let (api, provider) = setup().await;
    let (cookie, form) = authorize(&api, &provider, json!({})).await;
    provider.script().is_down = true;
    browse(&api, FINISH, &cookie, form).await.problem(503, "sso-unavailable");
    let api = node(&provider, true);
    provider.script().requests = 0;
    for _ in 0..3 {
        browse(&api, START, "", Value::Null).await.problem(503, "sso-unavailable");
    }
    assert_eq!(provider.script().requests, 1);
    assert_eq!(api.get("/v1/session").await.json()["sso"], false);
    provider.script().is_down = false;
    for metadata in [
        json!({ "authorization_endpoint": "http://login.example/auth" }),
        json!({ "issuer": "https://other.example" }),
        json!({ "padding": "x".repeat(precinto_api::limits::MAX_SSO_RESPONSE_BYTES) }),
    ] {
        provider.script().metadata = metadata;
        let answer = browse(&node(&provider, true), START, "", Value::Null).await;
        answer.problem(503, "sso-unavailable");
    }
}

#[tokio::test]
async fn missing_or_invalid_settings_are_reported() {
    let api = api();
    let provider = Provider::start().await;
    let member =
        json!({ "id": "uy-dna", "name": "Dirección Nacional de Aduanas", "country": "UY" });
    let off = json!({
        "enabled": false, "name": null, "public_url": null, "member": member, "needs_first_login": true,
    });
    assert_eq!(api.get("/v1/sso").await.json(), off);
    browse(&api, START, "", Value::Null).await.problem(404, "sso-disabled");
    let file = api.directory.path().join("secret");
    write_secret(&file, 0o644);
    let good = settings(&provider);
    for (settings, cause) in [
        (SsoSettings { issuer: "http://login.example".into(), ..good.clone() }, "sso.issuer"),
        (SsoSettings { public_url: "http://node.example".into(), ..good.clone() }, "public_url"),
        (SsoSettings { roles: Default::default(), ..good.clone() }, "sso.roles"),
        (SsoSettings { client_secret_file: Some(file), ..good }, "chmod 600"),
    ] {
        let Err(error) = Sso::new(settings, [7; 32], None, Outbound::new().unwrap()) else {
            panic!("accepted despite {cause}");
        };
        assert!(error.to_string().contains(cause), "{error}");
    }
}
