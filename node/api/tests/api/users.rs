//! Accounts, managed by admins.

use axum::http::{Method, StatusCode};
use precinto_member::store::{Profile, StoreError};
use serde_json::{Value, json};

use crate::{
    session::log_in_from,
    support::{ADMIN, AUDITOR, Answer, Api, OFFICER, api, restart, sibling_of, synchronize},
};

const PASSWORD: &str = "four random words here";

async fn put(api: &Api, path: &str, body: Value) -> Answer {
    api.call(Method::PUT, ADMIN, path, Some(body)).await
}

async fn post(api: &Api, path: &str, body: Option<Value>) -> Answer {
    api.call(Method::POST, ADMIN, path, body).await
}

#[tokio::test]
async fn an_account_works_until_it_is_disabled_and_survives_a_restart() {
    let api = api();
    let form = json!({ "name": "eva", "roles": ["officer"], "password": PASSWORD });
    let made = post(&api, "/v1/users", Some(form.clone())).await.json();
    assert_eq!((&made["name"], &made["has_password"]), (&json!("eva"), &json!(true)));
    post(&api, "/v1/users", Some(form)).await.problem(409, "user-exists");
    let session = log_in_from(&api, 1, "eva", PASSWORD).await.json();
    let session = session["token"].as_str().unwrap();
    let roles = put(&api, "/v1/users/eva/roles", json!({ "roles": ["auditor", "supervisor"] }));
    assert_eq!(roles.await.json()["roles"], json!(["supervisor", "auditor"]));
    // The new role applies immediately, even in an existing session.
    let trail = api.call(Method::GET, session, "/v1/audit/reads", None).await;
    assert_eq!(trail.status, StatusCode::OK);
    let gone = post(&api, "/v1/users/eva/disable", None).await.json();
    assert_eq!(gone["disabled"], true);
    api.call(Method::GET, session, "/v1/status", None).await.problem(401, "unauthorized");
    log_in_from(&api, 1, "eva", PASSWORD).await.problem(401, "wrong-password");
    let back = post(&api, "/v1/users/eva/enable", None).await.json();
    assert_eq!(back["disabled"], false);
    api.call(Method::GET, session, "/v1/status", None).await.problem(401, "unauthorized");
    let list = api.call(Method::GET, ADMIN, "/v1/users", None).await.json();
    let names: Vec<_> = list["users"].as_array().unwrap().iter().map(|u| &u["name"]).collect();
    assert_eq!(names, ["adam", "aldo", "eva", "olga", "susi"]);

    let file = api.directory.path().join("saved/member/accounts.json");
    let mode = std::os::unix::fs::PermissionsExt::mode(&file.metadata().unwrap().permissions());
    assert_eq!(mode & 0o777, 0o600);
    let text = std::fs::read_to_string(&file).unwrap();
    assert!(text.contains("eva") && !text.contains(PASSWORD), "{text}");
    let listed = restart(api).call(Method::GET, ADMIN, "/v1/users", None).await.json();
    assert_eq!(listed["users"][2]["has_password"], true);
}

#[tokio::test]
async fn a_token_is_limited_to_its_accounts_roles_and_ends_when_revoked() {
    let api = api();
    put(&api, "/v1/users/olga/roles", json!({ "roles": ["officer", "auditor"] })).await;
    let path = "/v1/users/olga/tokens";
    let form = |name: &str, roles: Value| Some(json!({ "name": name, "roles": roles }));
    post(&api, path, form("x", json!(["admin"]))).await.problem(400, "invalid-field");
    post(&api, path, form("first", json!(["officer"]))).await.problem(400, "invalid-field");
    let days = json!({ "name": "x", "roles": ["auditor"], "days": 0 });
    post(&api, path, Some(days)).await.problem(400, "invalid-field");
    let made = post(&api, path, form("reader", json!(["auditor"]))).await.json();
    let token = made["token"].as_str().unwrap();
    assert!(token.len() == 64 && made["expires_ms"].is_null());
    let can_audit = async || api.call(Method::GET, token, "/v1/audit/reads", None).await;
    assert_eq!(can_audit().await.status, StatusCode::OK);
    let form =
        json!({ "scheme": "aeo", "identifier": "X1", "number": "A", "class": "examination" });
    let act = api.post_as(token, "/v1/aeo/authorizations/suspend", form).await;
    act.problem(403, "role-required");
    // A token loses the roles that its account loses.
    put(&api, "/v1/users/olga/roles", json!({ "roles": ["officer"] })).await;
    can_audit().await.problem(401, "unauthorized");
    put(&api, "/v1/users/olga/roles", json!({ "roles": ["auditor"] })).await;
    let revoked = api.call(Method::DELETE, ADMIN, &format!("{path}/reader"), None).await;
    assert_eq!(revoked.status, StatusCode::OK);
    can_audit().await.problem(401, "unauthorized");
    let again = api.call(Method::DELETE, ADMIN, &format!("{path}/reader"), None).await;
    again.problem(404, "unknown-token");
}

#[tokio::test]
async fn somebody_can_always_manage_accounts() {
    let api = api();
    post(&api, "/v1/users/adam/disable", None).await.problem(409, "last-admin-account");
    let demoted = put(&api, "/v1/users/adam/roles", json!({ "roles": ["officer"] })).await;
    demoted.problem(409, "last-admin-account");
    put(&api, "/v1/users/olga/roles", json!({ "roles": ["admin"] })).await;
    let disabled = post(&api, "/v1/users/adam/disable", None).await;
    assert_eq!(disabled.status, StatusCode::OK);
}

#[tokio::test]
async fn bad_names_roles_and_passwords_are_refused_and_change_nothing() {
    let api = api();
    let before = std::fs::read(api.directory.path().join("users.json")).unwrap();
    for (form, status, code) in [
        (json!({ "name": "", "roles": ["officer"] }), 400, "invalid-field"),
        (json!({ "name": "a/b", "roles": ["officer"] }), 400, "invalid-field"),
        (json!({ "name": "eva", "roles": [] }), 400, "invalid-field"),
        (json!({ "name": "eva", "roles": ["boss"] }), 400, "invalid-field"),
        (json!({ "name": "eva", "roles": ["node"] }), 400, "invalid-field"),
        (json!({ "name": "eva", "roles": ["officer"], "password": "short" }), 422, "weak-password"),
        (json!({ "name": "eva", "roles": ["officer"], "disabled": false }), 400, "malformed-body"),
    ] {
        post(&api, "/v1/users", Some(form)).await.problem(status, code);
    }
    put(&api, "/v1/users/nobody/password", json!({ "password": PASSWORD }))
        .await
        .problem(404, "unknown-user");
    let after = std::fs::read(api.directory.path().join("users.json")).unwrap();
    assert_eq!(before, after);
    assert!(!api.directory.path().join("saved/member").exists());
}

#[tokio::test]
async fn only_admins_manage_accounts() {
    let api = api();
    for token in [OFFICER, AUDITOR] {
        for (method, path, body) in [
            (Method::GET, "/v1/users", None),
            (Method::POST, "/v1/users", Some(json!({ "name": "eva", "roles": ["officer"] }))),
            (Method::PUT, "/v1/users/olga/roles", Some(json!({ "roles": ["admin"] }))),
            (Method::POST, "/v1/users/adam/disable", None),
            (Method::POST, "/v1/users/olga/enable", None),
            (Method::PUT, "/v1/users/adam/password", Some(json!({ "password": PASSWORD }))),
            (Method::POST, "/v1/users/olga/tokens", Some(json!({ "name": "x", "roles": [] }))),
            (Method::DELETE, "/v1/users/adam/tokens/first", None),
        ] {
            let answer = api.call(method, token, path, body).await;
            assert!(answer.problem(403, "role-required").contains("admin"), "{path}");
        }
    }
}

#[tokio::test]
async fn a_revocation_names_the_siblings_that_lack_it_and_is_audited_there() {
    let first = api();
    let second = sibling_of(&first);
    let status_at_second =
        async || second.call(Method::GET, OFFICER, "/v1/status", None).await.status;
    let olga = post(&first, "/v1/users/olga/enable", None).await.json();
    assert_eq!(olga["unshared"], true);
    let path = format!("/v1/users/olga/tokens/{}", olga["tokens"][0]["name"].as_str().unwrap());
    first.siblings.mark_outdated(2).unwrap();
    let revoked = first.call(Method::DELETE, ADMIN, &path, None).await;
    assert_eq!(revoked.headers["precinto-unconfirmed-nodes"], "2;outdated");
    assert_eq!(revoked.json()["unconfirmed_nodes"], json!([2]));
    let problems = first.call(Method::GET, ADMIN, "/v1/problems", None).await.json().to_string();
    assert!(problems.contains("member-differs") && problems.contains("release 0.5"), "{problems}");
    assert_eq!(status_at_second().await, 200);
    second.siblings.expect(vec![1]);
    assert_eq!(status_at_second().await, 503, "a starting node first asks its sibling");

    synchronize(&first, &second);
    assert_eq!(status_at_second().await, 401);
    let lines = crate::audit::trail(&second, "accounts", "account=node%201", 1).await;
    let changes = &lines[0]["asked"]["changes"];
    assert_eq!(json!([changes[0]["disabled"], changes[1]["user"]]), json!([false, "olga"]));
}

#[tokio::test]
async fn a_password_works_at_the_sibling_until_the_account_is_disabled() {
    let first = api();
    let second = sibling_of(&first);
    post(
        &first,
        "/v1/users",
        Some(json!({ "name": "eva", "roles": ["officer"], "password": PASSWORD })),
    )
    .await
    .json();
    synchronize(&first, &second);
    let session = log_in_from(&second, 1, "eva", PASSWORD).await.json();
    for action in ["disable", "enable"] {
        post(&first, &format!("/v1/users/eva/{action}"), None).await.json();
        synchronize(&first, &second);
        second
            .call(Method::GET, session["token"].as_str().unwrap(), "/v1/status", None)
            .await
            .problem(401, "unauthorized");
    }
}

#[tokio::test]
async fn an_erased_account_leaves_every_node_and_only_the_audit_trail_keeps_its_name() {
    let first = api();
    let second = sibling_of(&first);
    let form = json!({ "name": "eva.vrunkel", "roles": ["officer"], "password": PASSWORD });
    post(&first, "/v1/users", Some(form.clone())).await.json();
    let watch_list = format!("watch-{}", hex::encode("eva.vrunkel"));
    let watched = format!("operator/{}", "ab".repeat(32));
    let store = first.siblings.store();
    store.change(&watch_list, |it| Ok::<_, StoreError>(it.insert(watched, Value::Null))).unwrap();
    synchronize(&first, &second);
    let erase = async || post(&first, "/v1/users/eva.vrunkel/disable?erase=true", None).await;
    erase().await.problem(409, "sibling-outdated");
    second.siblings.publish(&Profile::default()).unwrap();
    synchronize(&first, &second);
    post(&first, "/v1/users/admin/disable?erase=true", None).await.problem(400, "invalid-field");

    let stored_text = |api: &Api| {
        let files = std::fs::read_dir(api.directory.path().join("saved/member")).unwrap();
        let read = |path| format!("{path:?} {}", std::fs::read_to_string(&path).unwrap());
        String::from_iter(files.map(|it| read(it.unwrap().path())))
    };
    let traces =
        ["eva.vrunkel".into(), hex::encode("eva.vrunkel"), "ab".repeat(32), "$argon2".into()];
    let found = |api: &Api| traces.each_ref().map(|it: &String| stored_text(api).contains(it));
    assert_eq!([&first, &second].map(found), [[true; 4]; 2]);
    assert_eq!(erase().await.json()["erased"], true);
    // The sibling changes the account before it learns of the erasure.
    put(&second, "/v1/users/eva.vrunkel/roles", json!({ "roles": ["auditor"] })).await.json();
    synchronize(&first, &second);
    for api in [&first, &second] {
        // A node's task does this in each round of synchronization.
        api.accounts.erase_watch_lists(api.siblings.store()).unwrap();
        assert_eq!(found(api), [false; 4], "{}", stored_text(api));
        log_in_from(api, 1, "eva.vrunkel", PASSWORD).await.problem(401, "wrong-password");
        post(api, "/v1/users", Some(form.clone())).await.problem(400, "invalid-field");
    }
    assert_eq!(erase().await.json()["erased"], true, "a repetition succeeds");
    let lines = crate::audit::trail(&first, "accounts", "account=adam", 4).await;
    let erasure = lines
        .iter()
        .find(|it| it["asked"]["erase"] == true && it["asked"]["user"] == "eva.vrunkel");
    assert!(erasure.is_some(), "{lines:?}");
}
