//! Tests of a webhook's receiver, repeated requests, and the webhooks of a restored node.

use std::time::Duration;

use axum::http::{Method, StatusCode};
use precinto_member::webhooks::hold_private_webhooks;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use crate::{
    fake::HEIGHT,
    idempotency::post,
    support::{ADMIN, Api, OFFICER, api, restart, sibling_of, synchronize},
    webhooks::{Receiver, STEP_TIMEOUT, add, is_signed, list},
};

fn path_of(webhook: &Value, action: &str) -> String {
    format!("/v1/webhooks/{}{action}", webhook["id"].as_str().unwrap())
}

fn bodies(receiver: &Receiver) -> Vec<Value> {
    receiver.seen.lock().unwrap().iter().map(|it| serde_json::from_slice(&it.1).unwrap()).collect()
}

async fn problems(api: &Api) -> String {
    api.get("/v1/problems").await.json()["problems"].to_string()
}

#[tokio::test]
async fn a_test_is_signed_and_listed_and_changes_nothing() {
    let receiver = Receiver::default();
    receiver.bad.lock().unwrap().push(StatusCode::GONE);
    let api = api();
    let added =
        add(&api, json!({ "url": format!("http://{}/hook", receiver.start().await) })).await;
    let before = list(&api).await;
    let path = path_of(&added, "/test");
    api.call(Method::POST, OFFICER, &path, None).await.problem(403, "role-required");
    let unknown = api.call(Method::POST, ADMIN, "/v1/webhooks/0/test", None).await;
    unknown.problem(404, "unknown-webhook");
    for status in [410, 204, 204, 204, 204, 204] {
        let attempt = api.call(Method::POST, ADMIN, &path, None).await.json();
        assert_eq!(json!([attempt["status"], attempt["test"]]), json!([status, true]));
        assert!(attempt["duration_ms"].is_u64() && is_signed(&receiver, &[&added]));
        assert_eq!(list(&api).await[0]["attempts"][0], attempt);
    }
    let body = &bodies(&receiver)[0];
    assert_eq!(json!([body["events"], body["test"]]), json!([[], true]));
    let mut after = list(&api).await;
    let attempts = after[0].as_object_mut().unwrap().remove("attempts").unwrap();
    assert_eq!((after, attempts.as_array().unwrap().len()), (before, 5));
    api.node.emit(HEIGHT + 1, 0, "aeo.suspended");
    assert_eq!(receiver.until(7).await[6], [format!("{}-0", HEIGHT + 1)]);
}

#[tokio::test]
async fn a_test_names_the_cause_if_the_receiver_does_not_respond() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/hook?key=hidden", listener.local_addr().unwrap());
    drop(listener);
    let api = api();
    let added = add(&api, json!({ "url": url })).await;
    let attempt = api.call(Method::POST, ADMIN, &path_of(&added, "/test"), None).await.json();
    let problem = attempt["problem"].as_str().unwrap();
    assert!(attempt["status"].is_null() && problem.contains("refused"), "{attempt}");
    assert!(!problem.contains("hidden"));
}

#[tokio::test]
async fn a_repeated_request_adds_no_webhook_and_rotates_no_secret_at_either_node() {
    let first = api();
    let second = sibling_of(&first);
    let form = json!({ "url": format!("http://{}/hook", Receiver::default().start().await) });
    let add = async |api: &Api| post(api, ADMIN, "add", "/v1/webhooks", &form).await;
    let added = add(&first).await.json();
    assert_eq!(add(&first).await.json(), added);
    synchronize(&first, &second);
    assert_eq!(add(&second).await.json(), added);
    let other_form = json!({ "url": form["url"], "topics": ["aeo."] });
    post(&second, ADMIN, "add", "/v1/webhooks", &other_form)
        .await
        .problem(422, "idempotency-key-reused");

    let path = path_of(&added, "/secret");
    let rotated = post(&first, ADMIN, "rotate", &path, &json!({})).await.json();
    assert_ne!(rotated["secret"], added["secret"]);
    synchronize(&first, &second);
    assert_eq!(post(&second, ADMIN, "rotate", &path, &json!({})).await.json(), rotated);

    // The first attempt has not reached the node of the second.
    for api in [&first, &second] {
        post(api, ADMIN, "unseen", "/v1/webhooks", &form).await;
    }
    synchronize(&first, &second);
    assert_eq!(list(&first).await.as_array().unwrap().len(), 2);

    first.call(Method::DELETE, ADMIN, &path_of(&added, ""), None).await;
    assert!(add(&restart(first)).await.problem(404, "unknown-webhook").ends_with("now removed"));
}

#[tokio::test]
async fn a_restored_node_delivers_events_but_no_private_data_until_the_acknowledgement() {
    let private = Receiver::default();
    let public = Receiver::default();
    let api = api();
    let feed = json!({ "url": format!("http://{}/hook", private.start().await), "feed": true, "topics": ["authorization"] });
    let added = add(&api, feed).await;
    add(&api, json!({ "url": format!("http://{}/hook", public.start().await) })).await;
    hold_private_webhooks(api.siblings.store(), 1).unwrap();
    let api = restart(api);
    api.node.emit(HEIGHT + 1, 0, "aeo.suspended");
    public.until(1).await;
    let attempts = async || {
        let webhooks = list(&api).await;
        let webhook = webhooks.as_array().unwrap().iter().find(|it| it["id"] == added["id"]);
        webhook.unwrap()["attempts"].as_array().cloned().unwrap_or_default()
    };
    api.call(Method::POST, ADMIN, &path_of(&added, "/test"), None).await;
    let test = bodies(&private).pop().unwrap();
    assert_eq!(json!([test["items"], test["more"], test["test"]]), json!([[], true, true]));
    assert_eq!(attempts().await.len(), 1, "the test is the only attempt");
    let listed = problems(&api).await;
    assert!(listed.contains("node acknowledge webhook-restored"), "{listed}");
    assert!(listed.contains(added["id"].as_str().unwrap()), "{listed}");

    let path = "/v1/problems/webhook-restored/acknowledge";
    assert_eq!(api.call(Method::POST, ADMIN, path, None).await.status, StatusCode::NO_CONTENT);
    assert!(!problems(&api).await.contains("webhook-restored"));
    let delivered = async {
        while attempts().await.len() < 2 {
            sleep(Duration::from_millis(20)).await;
        }
    };
    timeout(STEP_TIMEOUT, delivered).await.expect("the feed is delivered");
}
