//! A client that moves between the nodes of its member, with the real contract. The tests simulate
//! another node with the same ledger and accounts, but without the journal of idempotency keys.

use axum::http::Method;
use precinto_ports::CutOff;
use precinto_protocol::{
    aeo::{Action, ChangeStatus, DAY_MS, ReasonClass},
    cbor,
};
use serde_json::{Value, json};

use crate::{
    executing,
    fake::{FakeNode, TIME_MS},
    idempotency::post,
    national::day,
    support::{
        ADMIN, Answer, Api, OFFICER, SUPERVISOR, api, restart, restart_as, sibling_of, synchronize,
    },
    withholdings::{call, granted, tag},
};

const PATH: &str = "/v1/aeo/authorizations";

fn other_node(api: Api) -> Api {
    std::fs::remove_dir_all(api.directory.path().join("saved/idempotency")).unwrap();
    restart(api)
}

async fn change(api: &Api, key: &str, action: &str) -> Answer {
    let body = json!({ "number": "UY-2", "class": "security" });
    post(api, OFFICER, key, &format!("{PATH}/{action}?wait=committed"), &body).await
}

/// Returns the changes of `UY-2` after its grant.
fn actions() -> Vec<Action> {
    executing::histories()[1][1..].iter().map(|it| it.transition.action).collect()
}

/// Has another officer change `UY-2`.
fn interfere(action: &str) {
    let number = "UY-2".into();
    let class = ReasonClass::Criteria;
    let reference = String::new();
    let args = ChangeStatus { operator: tag(2), number, effective_ms: None, class, reference };
    call("uy-dna", action, cbor::encode(&args));
}

#[tokio::test]
async fn a_late_repetition_at_another_node_lifts_nothing() {
    let api = granted();
    let decide = async |api: &Api, key, path: &str| {
        let path = format!("/v1/aeo/withholdings{path}");
        let body = json!({ "number": "BR-1", "class": "security" });
        post(api, SUPERVISOR, key, &path, &body).await.json()["id"].clone()
    };
    change(&api, "a", "suspend").await;
    let reinstated = change(&api, "b", "reinstate").await.json();
    change(&api, "c", "suspend").await;
    decide(&api, "a", "").await;
    let lifted = decide(&api, "b", "/lift").await;
    decide(&api, "c", "").await;

    let api = other_node(api);
    assert_eq!(change(&api, "b", "reinstate").await.json(), reinstated);
    assert_eq!(decide(&api, "b", "/lift").await, lifted);
    change(&api, "b", "withdraw").await.problem(422, "idempotency-key-reused");
    assert_eq!(actions(), [Action::Suspend, Action::Reinstate, Action::Suspend]);
    assert_eq!(executing::withholdings().len(), 3);
}

#[tokio::test]
async fn of_two_attempts_that_race_the_first_commits_and_is_reported() {
    let api = granted();
    interfere("suspend");
    // Capture the first attempt on a separate ledger, then execute it just before the second
    // attempt.
    change(&api, "k", "reinstate").await;
    let (nonce, _) = api.node.seen().keyed.pop_first().unwrap();
    let (officer, first) = api.node.seen().calls[0].clone();
    drop(granted());
    interfere("suspend");
    let api = other_node(api);
    api.node.seen().before_keyed = Some(Box::new(move |node: &FakeNode| {
        node.execute_keyed(officer, nonce, first).unwrap();
        interfere("suspend");
    }));
    let second = change(&api, "k", "reinstate").await.json();
    assert_eq!(second["id"], api.node.seen().keyed[&nonce].to_string(), "{second}");
    assert_eq!(actions(), [Action::Suspend, Action::Reinstate, Action::Suspend]);
}

#[tokio::test]
async fn a_suspension_does_not_fail_because_of_the_version_that_the_node_added() {
    let api = granted();
    api.node.seen().before_keyed = Some(Box::new(|_: &FakeNode| {
        interfere("suspend");
        interfere("reinstate");
    }));
    let body = json!({ "number": "UY-2", "class": "security" });
    post(&api, OFFICER, "k", &format!("{PATH}/suspend"), &body).await;
    assert_eq!(actions(), [Action::Suspend, Action::Reinstate, Action::Suspend]);

    let rows = ["reinstate", "suspend", "reinstate"]
        .map(|action| json!({ "action": action, "number": "UY-2", "class": "security" }));
    let path = format!("{PATH}/batch?wait=committed");
    let batch = post(&api, OFFICER, "rows", &path, &json!({ "rows": rows })).await.json();
    assert_eq!([&batch["accepted"], &batch["pending"]], [3, 0], "{batch}");
    assert_eq!(actions()[3..], [Action::Reinstate, Action::Suspend, Action::Reinstate]);
    assert_eq!(api.node.seen().calls.len(), 5, "only the overtaken call is signed twice");
}

#[tokio::test]
async fn a_lost_change_is_signed_again() {
    let api = granted();
    change(&api, "k", "suspend").await;
    drop(granted());
    api.node.seen().views.clear();
    api.node.seen().keyed.clear();
    assert_eq!(change(&restart(api), "k", "suspend").await.json()["status"], "committed");
    assert_eq!(actions(), [Action::Suspend]);
}

#[tokio::test]
async fn a_node_without_the_last_days_blocks_refuses_what_may_be_a_repetition() {
    let api = granted();
    interfere("suspend");
    change(&api, "b", "reinstate").await;
    interfere("suspend");
    let api = other_node(api);
    let today = day("2026-07-01");
    api.node.seen().keyed.clear();
    api.node.seen().unseen = Some(today.start_ms()..=today.end_ms());
    change(&api, "b", "reinstate").await.problem(503, "not-caught-up");
    // This account has not suspended it in those blocks.
    interfere("reinstate");
    assert_eq!(change(&api, "c", "suspend").await.json()["status"], "committed");
}

#[tokio::test]
async fn a_node_that_is_behind_a_cursor_serves_no_page() {
    let api = granted();
    let tomorrow = day("2026-07-02").start_ms();
    let body = json!({ "number": "UY-2", "class": "security", "effective": tomorrow });
    post(&api, OFFICER, "k", &format!("{PATH}/suspend"), &body).await;
    let read = async |api: &Api, after: &Value| {
        let after = after.as_str().map(|it| format!("&after={it}")).unwrap_or_default();
        api.get(&format!("/v1/feed?types=authorization{after}")).await
    };
    executing::advance_to(day("2026-07-02"));
    let cursor = read(&api, &Value::Null).await.json()["next"].clone();
    let api = other_node(api);
    assert_eq!(read(&api, &cursor).await.json()["items"][0]["kind"], "reset");
    // This node has the same blocks, but has not applied the scheduled suspension.
    executing::advance_to(day("2026-07-01"));
    read(&api, &cursor).await.problem(503, "not-caught-up");
}

#[tokio::test]
async fn every_query_but_the_diagnostic_ones_honours_the_accepted_age() {
    let api = api();
    let since_ms = TIME_MS - DAY_MS;
    *api.node.cut_off.lock().unwrap() = Some(CutOff { since_ms, now_ms: TIME_MS, stale: true });
    for (path, is_refused) in [
        ("aeo/mras", true),
        ("agreements", true),
        ("tables", true),
        ("trust", true),
        ("status", false),
    ] {
        let request = crate::support::request(Method::GET, &format!("/v1/{path}"), OFFICER);
        let request = request.header("precinto-max-age", "60").body(Default::default()).unwrap();
        assert_eq!(api.send(request).await.json()["code"] == "cut-off", is_refused, "{path}");
    }
}

#[tokio::test]
async fn a_copied_account_has_the_same_tokens_and_pseudonym() {
    let one = api();
    let other = api();
    one.post_as(ADMIN, "/v1/users", json!({ "name": "risk", "roles": ["officer"] })).await;
    let form = json!({ "name": "engine", "roles": ["officer"] });
    let token = one.post_as(ADMIN, "/v1/users/risk/tokens", form).await.json()["token"].clone();
    let export = async || one.post_as(ADMIN, "/v1/users/risk/export", Value::Null).await.json();
    let import = async |copy| other.post_as(ADMIN, "/v1/user-copies", copy).await;
    assert_eq!(import(export().await).await.json()["tokens"][0]["name"], "engine");
    let suspend = async |api: &Api| {
        let body = json!({ "scheme": "duns", "identifier": "000000001", "number": "1", "class": "security" });
        api.post_as(token.as_str().unwrap(), &format!("{PATH}/suspend"), body).await.status
    };
    assert_eq!([suspend(&one).await, suspend(&other).await], [202; 2]);
    assert_eq!(one.node.seen().calls[0].0, other.node.seen().calls[0].0);

    for (pointer, value, words) in [
        ("/account/name", "second", "a copy of the account"),
        ("/account/pseudonym_seed", &"07".repeat(32), "another account named"),
        ("/member", "br-rfb", "one member"),
    ] {
        let mut copy = export().await;
        *copy.pointer_mut(pointer).unwrap() = value.into();
        let refusal = import(copy).await.json();
        assert!(refusal["detail"].as_str().unwrap().contains(words), "{refusal}");
    }
    one.call(Method::DELETE, ADMIN, "/v1/users/risk/tokens/engine", None).await;
    import(export().await).await;
    assert_eq!(suspend(&other).await, 401);
}

#[tokio::test]
async fn a_node_says_that_it_may_lack_decisions_until_it_has_reached_its_sibling() {
    let first = granted();
    let second = sibling_of(&first);
    let second = restart_as(2, second, None);
    second.siblings.set_nodes(&[1].into(), [].into(), true);
    let lacks = async |path| {
        let response = second.call(Method::GET, ADMIN, path, None).await;
        assert!(response.status.is_success(), "{path}: {}", response.json());
        response.headers.get("precinto-may-lack").map(|it| it.to_str().unwrap().to_owned())
    };
    for path in ["/v1/users", "/v1/aeo/watch", "/v1/webhooks", "/v1/feed?types=authorization"] {
        assert_eq!(lacks(path).await.as_deref(), Some("decisions"), "{path}");
    }
    assert_eq!(lacks("/v1/status").await, None);
    synchronize(&first, &second);
    assert_eq!(lacks("/v1/aeo/watch").await, None);
}
