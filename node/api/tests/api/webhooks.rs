use std::{
    net::SocketAddr,
    os::unix::fs::PermissionsExt,
    sync::{Arc, Mutex},
    time::{Duration, SystemTime},
};

use axum::{
    Router,
    body::Body,
    extract::State,
    http::{HeaderMap, Method, StatusCode},
    routing::post,
};
use base64ct::{Base64, Encoding};
use hmac::{Hmac, KeyInit, Mac};
use precinto_client::types::WebhookFilter;
use serde_json::{Value, json};
use sha2::Sha256;
use tokio::{net::TcpListener, time::timeout};

use crate::{
    fake::{CHANNEL, HEIGHT},
    support::{ADMIN, AUDITOR, Api, api, request, restart, sibling_of, synchronize},
};

/// Longer than any step of a test takes.
pub(crate) const STEP_TIMEOUT: Duration = Duration::from_secs(20);

/// Headers and body of a delivery.
type Delivery = (HeaderMap, Vec<u8>);

/// A fake national system that records the deliveries.
#[derive(Clone, Default)]
pub(crate) struct Receiver {
    pub(crate) seen: Arc<Mutex<Vec<Delivery>>>,
    /// A stack of error statuses to return before the receiver accepts a delivery.
    pub(crate) bad: Arc<Mutex<Vec<StatusCode>>>,
    /// Headers of every response.
    headers: HeaderMap,
}

impl Receiver {
    pub(crate) async fn start(&self) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let router = Router::new().route("/hook", post(receive)).with_state(self.clone());
        tokio::spawn(async move { axum::serve(listener, router).await });
        address
    }

    /// Ids of the events received, by delivery.
    fn ids(&self) -> Vec<Vec<String>> {
        let seen = self.seen.lock().unwrap();
        let ids = |body: &[u8]| {
            let body: Value = serde_json::from_slice(body).unwrap();
            assert_eq!(body["channel"], CHANNEL.to_hex());
            let events = body["events"].as_array().unwrap();
            events.iter().map(|event| event["id"].as_str().unwrap().to_owned()).collect()
        };
        seen.iter().map(|(_, body)| ids(body)).collect()
    }

    pub(crate) async fn until(&self, deliveries: usize) -> Vec<Vec<String>> {
        let arrived = async {
            while self.seen.lock().unwrap().len() < deliveries {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        timeout(STEP_TIMEOUT, arrived).await.expect("deliveries in time");
        self.ids()
    }
}

async fn receive(
    State(receiver): State<Receiver>,
    headers: HeaderMap,
    body: axum::body::Bytes,
) -> (StatusCode, HeaderMap) {
    receiver.seen.lock().unwrap().push((headers, body.to_vec()));
    (receiver.bad.lock().unwrap().pop().unwrap_or(StatusCode::NO_CONTENT), receiver.headers.clone())
}

pub(crate) async fn add(api: &Api, form: Value) -> Value {
    let answer = api.post_as(ADMIN, "/v1/webhooks", form).await;
    assert_eq!(answer.status, StatusCode::CREATED, "{}", answer.json());
    answer.json()
}

pub(crate) async fn list(api: &Api) -> Value {
    let request = request(Method::GET, "/v1/webhooks", ADMIN).body(Body::empty()).unwrap();
    api.send(request).await.json()["webhooks"].clone()
}

#[tokio::test]
async fn wanted_events_arrive_in_order_and_signed() {
    let receiver = Receiver::default();
    let url = format!("http://{}/hook", receiver.start().await);
    let api = api();
    let added = add(&api, json!({ "url": url, "topics": ["aeo.suspended", "aeo.mra-left"] })).await;
    api.node.emit(HEIGHT + 1, 0, "aeo.certified");
    api.node.emit(HEIGHT + 2, 0, "aeo.suspended");
    receiver.until(1).await;
    api.node.emit(HEIGHT + 3, 0, "aeo.mra-left");
    let ids = receiver.until(2).await;
    assert_eq!(ids, [[format!("{}-0", HEIGHT + 2)], [format!("{}-0", HEIGHT + 3)]]);

    assert!(is_signed(&receiver, &[&added]));
}

/// Whether the last delivery has exactly the signatures of the secrets in these responses.
pub(crate) fn is_signed(receiver: &Receiver, by: &[&Value]) -> bool {
    let (headers, body) = receiver.seen.lock().unwrap().last().unwrap().clone();
    let text = |name: &str| headers[name].to_str().unwrap();
    let expected = by.iter().map(|it| {
        let secret = it["secret"].as_str().unwrap().strip_prefix("whsec_").unwrap();
        let mut mac = Hmac::<Sha256>::new_from_slice(&Base64::decode_vec(secret).unwrap()).unwrap();
        mac.update(format!("{}.{}.", text("webhook-id"), text("webhook-timestamp")).as_bytes());
        mac.update(&body);
        format!("v1,{}", Base64::encode_string(&mac.finalize().into_bytes()))
    });
    expected.eq(text("webhook-signature").split(' '))
}

#[tokio::test]
async fn a_rotated_secret_overlaps_with_the_replaced_one_and_loses_no_event() {
    let receiver = Receiver::default();
    receiver.bad.lock().unwrap().extend([StatusCode::UNAUTHORIZED; 20]);
    let api = api();
    let first =
        add(&api, json!({ "url": format!("http://{}/hook", receiver.start().await) })).await;
    let path = format!("/v1/webhooks/{}/secret", first["id"].as_str().unwrap());
    let delivered = async |api: &Api, height: u64| {
        let moved = async {
            while list(api).await[0]["cursor"] != format!("{height}-1") {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        timeout(STEP_TIMEOUT, moved).await.expect("the cursor moves");
        assert_eq!(receiver.ids().pop().unwrap(), [format!("{height}-0")]);
    };
    api.node.emit(HEIGHT + 1, 0, "aeo.suspended");
    receiver.until(1).await;
    let second = api.post_as(ADMIN, &path, json!({})).await.json();
    // An attempt that was signed before the rotation may still arrive.
    receiver.bad.lock().unwrap().truncate(1);
    delivered(&api, HEIGHT + 1).await;
    assert!(is_signed(&receiver, &[&second, &first]), "a retry");

    let api = restart(api);
    api.node.emit(HEIGHT + 2, 0, "aeo.reinstated");
    delivered(&api, HEIGHT + 2).await;
    assert!(is_signed(&receiver, &[&second, &first]), "after stored progress and a restart");

    let third = api.post_as(ADMIN, &path, json!({ "overlap_hours": 0 })).await.json();
    api.post_as(ADMIN, &path, json!({ "overlap_hours": 721 })).await.problem(400, "invalid-field");
    api.post_as(ADMIN, "/v1/webhooks/0/secret", json!({})).await.problem(404, "unknown-webhook");
    api.node.emit(HEIGHT + 3, 0, "aeo.suspended");
    delivered(&api, HEIGHT + 3).await;
    assert!(is_signed(&receiver, &[&third]));
    let stored =
        std::fs::read_to_string(api.directory.path().join("saved/member/webhooks.json")).unwrap();
    assert_eq!(stored.matches("whsec_").count(), 1);
}

#[tokio::test]
async fn a_refused_delivery_is_retried_before_later_ones() {
    let receiver = Receiver::default();
    let bad = [StatusCode::SERVICE_UNAVAILABLE, StatusCode::FOUND];
    receiver.bad.lock().unwrap().extend(bad);
    let url = format!("http://{}/hook", receiver.start().await);
    let api = api();
    add(&api, json!({ "url": url })).await;
    api.node.emit(HEIGHT + 1, 0, "aeo.suspended");
    receiver.until(1).await;
    api.node.emit(HEIGHT + 2, 0, "aeo.reinstated");
    let ids = receiver.until(4).await;
    let first = format!("{}-0", HEIGHT + 1);
    let second = format!("{}-0", HEIGHT + 2);
    assert_eq!(ids, [[&first[..]], [&first], [&first], [&second]]);
}

#[tokio::test]
async fn what_a_receiver_missed_arrives_after_a_restart_of_the_node() {
    // Nobody listens yet.
    let place = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = place.local_addr().unwrap();
    drop(place);
    let api = api();
    add(&api, json!({ "url": format!("http://{address}/hook") })).await;
    api.node.emit(HEIGHT + 1, 0, "aeo.suspended");
    let failing = async {
        while list(&api).await[0]["failures"] == 0 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(STEP_TIMEOUT, failing).await.expect("a failure is told");
    let problem = list(&api).await[0]["problem"].as_str().unwrap().to_owned();
    assert!(problem.contains("refused"), "{problem}");

    let api = restart(api);
    let receiver = Receiver::default();
    let listener = TcpListener::bind(address).await.unwrap();
    let router = Router::new().route("/hook", post(receive)).with_state(receiver.clone());
    tokio::spawn(async move { axum::serve(listener, router).await });
    assert_eq!(receiver.until(1).await, [[format!("{}-0", HEIGHT + 1)]]);

    // Delivered events are not sent again.
    let delivered = async {
        while list(&api).await[0]["cursor"] != format!("{}-1", HEIGHT + 1) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(STEP_TIMEOUT, delivered).await.expect("the cursor moves");
    let api = restart(api);
    api.node.emit(HEIGHT + 2, 0, "aeo.reinstated");
    let ids = receiver.until(2).await;
    assert_eq!(ids[1], [format!("{}-0", HEIGHT + 2)]);
}

#[tokio::test]
async fn missing_events_are_reported_as_missed_and_later_ones_follow() {
    let receiver = Receiver::default();
    let url = format!("http://{}/hook", receiver.start().await);
    let api = api();
    api.node.seen().first_height = HEIGHT;
    api.node.emit(HEIGHT, 0, "aeo.suspended");
    add(&api, json!({ "url": url, "from": "7-1" })).await;
    let first = format!("{HEIGHT}-0");
    assert_eq!(receiver.until(2).await, [vec![], vec![first.clone()]]);
    let notice: Value = serde_json::from_slice(&receiver.seen.lock().unwrap()[0].1).unwrap();
    assert_eq!(notice["missed"], json!({ "from": "7-1", "to": first }));
}

#[tokio::test]
async fn events_that_the_backfill_brings_are_not_missed() {
    let receiver = Receiver::default();
    let url = format!("http://{}/hook", receiver.start().await);
    let api = api();
    api.node.seen().first_height = HEIGHT + 1;
    api.node.seen().backfills = true;
    api.node.emit(HEIGHT, 0, "aeo.suspended");
    add(&api, json!({ "url": url, "from": "7-1" })).await;
    assert_eq!(receiver.until(1).await, [[format!("{HEIGHT}-0")]]);
}

#[tokio::test]
async fn many_events_come_in_few_deliveries() {
    let api = api();
    for index in 0..250 {
        api.node.emit(HEIGHT + 1, index, "aeo.certified");
    }
    let receiver = Receiver::default();
    let url = format!("http://{}/hook", receiver.start().await);
    add(&api, json!({ "url": url, "from": "1" })).await;
    let ids = receiver.until(4).await;
    let sizes: Vec<_> = ids.iter().map(Vec::len).collect();
    assert_eq!(sizes, [64, 64, 64, 58]);
    let all: Vec<_> = (0..250).map(|index| format!("{}-{index}", HEIGHT + 1)).collect();
    assert_eq!(ids.concat(), all);
}

#[tokio::test]
async fn a_removed_webhook_gets_no_deliveries() {
    let receiver = Receiver::default();
    let url = format!("http://{}/hook", receiver.start().await);
    let api = api();
    let gone = add(&api, json!({ "url": url })).await["id"].as_str().unwrap().to_owned();
    let path = format!("/v1/webhooks/{gone}");
    let removal = || request(Method::DELETE, &path, ADMIN).body(Body::empty()).unwrap();
    assert_eq!(api.send(removal()).await.status, StatusCode::NO_CONTENT);
    api.send(removal()).await.problem(404, "unknown-webhook");
    add(&api, json!({ "url": url })).await;
    api.node.emit(HEIGHT + 1, 0, "aeo.suspended");
    receiver.until(1).await;
    api.node.emit(HEIGHT + 2, 0, "aeo.suspended");
    assert_eq!(receiver.until(2).await.len(), 2, "one receiver is left");
}

#[tokio::test]
async fn a_webhook_needs_an_admin_and_a_valid_url() {
    let api = api();
    let good = json!({ "url": "https://risk.example/hook" });
    api.post_as(AUDITOR, "/v1/webhooks", good.clone()).await.problem(403, "role-required");
    for bad in ["", "risk.example", "ftp://risk.example/", "http://", "https://a:b@risk.example/"] {
        let answer = api.post_as(ADMIN, "/v1/webhooks", json!({ "url": bad })).await;
        assert!(answer.problem(400, "invalid-field").starts_with("url:"), "{bad}");
    }
    for bad in [
        json!({ "topics": ["Aeo"] }),
        json!({ "topics": ["aeo.suspend"] }),
        json!({ "from": "x" }),
        json!({ "topics": [""] }),
    ] {
        let mut form = good.clone();
        form.as_object_mut().unwrap().extend(bad.as_object().unwrap().clone());
        api.post_as(ADMIN, "/v1/webhooks", form).await.problem(400, "invalid-field");
    }
    for _ in 0..32 {
        add(&api, good.clone()).await;
    }
    api.post_as(ADMIN, "/v1/webhooks", good).await.problem(409, "too-many-webhooks");
    let text = list(&api).await.to_string();
    assert!(!text.contains("whsec_"), "secrets are shown once");
    let file = api.directory.path().join("saved/member/webhooks.json");
    assert_eq!(std::fs::metadata(file).unwrap().permissions().mode() & 0o777, 0o600);
}

#[tokio::test]
async fn the_rust_client_manages_webhooks() {
    let api = api();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let base = format!("http://{}", listener.local_addr().unwrap());
    let router = api.router.clone();
    tokio::spawn(precinto_api::serve(listener, router, std::future::pending()));
    let client = precinto_client::Client::new(&base, ADMIN).unwrap();
    let filter = WebhookFilter { topics: vec!["aeo-details.".into()], received: true };
    let added = client.add_webhook("https://risk.example/hook", &filter, Some("7-1")).await;
    let added = added.unwrap();
    assert_eq!(added.cursor, "7-1");
    let all = client.webhooks().await.unwrap().webhooks;
    assert_eq!((&all[0].id, &all[0].topics, all[0].received), (&added.id, &filter.topics, true));
    client.remove_webhook(&added.id).await.unwrap();
    assert!(client.webhooks().await.unwrap().webhooks.is_empty());
    assert!(client.remove_webhook(&added.id).await.is_err());
}

/// Returns a receiver whose first answer is 503 with this `Retry-After`.
fn busy(retry_after: &str) -> Receiver {
    let mut receiver = Receiver::default();
    receiver.headers.insert("retry-after", retry_after.parse().unwrap());
    receiver.bad.lock().unwrap().push(StatusCode::SERVICE_UNAVAILABLE);
    receiver
}

#[tokio::test]
async fn a_delivery_that_is_repeated_after_a_restart_has_the_same_events() {
    for events in [1, 3] {
        let receiver = busy("600");
        let api = api();
        (0..events).for_each(|index| api.node.emit(HEIGHT + 1, index, "aeo.suspended"));
        let url = format!("http://{}/hook", receiver.start().await);
        add(&api, json!({ "url": url, "from": "1" })).await;
        let first = receiver.until(1).await.remove(0);
        assert_eq!(first.len(), events as usize);
        api.node.emit(HEIGHT + 2, 0, "aeo.revoked");
        let _api = restart(api);
        let later = vec![format!("{}-0", HEIGHT + 2)];
        assert_eq!(receiver.until(3).await, [first.clone(), first, later]);
        let seen = receiver.seen.lock().unwrap();
        assert_eq!(seen[0].0["webhook-id"], seen[1].0["webhook-id"]);
    }
}

#[tokio::test]
async fn a_repetition_is_not_sent_before_the_time_in_retry_after() {
    for as_date in [true, false] {
        let api = api();
        // An HTTP date has whole seconds, so this one is one to two seconds ahead.
        let date = httpdate::fmt_http_date(SystemTime::now() + Duration::from_secs(2));
        let (retry_after, earliest) = match as_date {
            true => (date.as_str(), httpdate::parse_http_date(&date).unwrap()),
            false => ("1", SystemTime::now() + Duration::from_secs(1)),
        };
        let receiver = busy(retry_after);
        add(&api, json!({ "url": format!("http://{}/hook", receiver.start().await) })).await;
        api.node.emit(HEIGHT + 1, 0, "aeo.suspended");
        receiver.until(2).await;
        assert!(SystemTime::now() >= earliest, "{retry_after}");
    }
}

#[tokio::test]
async fn a_receiver_that_is_gone_disables_its_webhook_permanently() {
    let gone = Receiver::default();
    let other = Receiver::default();
    let api = api();
    gone.bad.lock().unwrap().push(StatusCode::GONE);
    add(&api, json!({ "url": format!("http://{}/hook", gone.start().await) })).await;
    api.node.emit(HEIGHT + 1, 0, "aeo.suspended");
    let disabled = async {
        while !list(&api).await[0]["problem"].to_string().contains("disabled") {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(STEP_TIMEOUT, disabled).await.expect("the list shows it");
    let api = restart(api);
    let problems = api.get("/v1/problems").await.json()["problems"].to_string();
    let id = list(&api).await[0]["id"].as_str().unwrap().to_owned();
    assert!(
        problems.contains(&format!("webhook {id} to")) && problems.contains("410 Gone"),
        "{problems}"
    );
    assert_eq!(list(&api).await[0]["cursor"], format!("{}-0", HEIGHT + 1));
    add(&api, json!({ "url": format!("http://{}/hook", other.start().await) })).await;
    api.node.emit(HEIGHT + 2, 0, "aeo.suspended");
    other.until(1).await;
    assert_eq!(gone.ids().len(), 1);
}

#[tokio::test]
async fn a_sibling_continues_an_old_webhook_from_the_last_exchanged_cursor() {
    let receiver = Receiver::default();
    let url = format!("http://{}/hook", receiver.start().await);
    let first = api();
    let secret = format!("whsec_{}", Base64::encode_string(&[7; 32]));
    let old = json!({ "id": "01", "url": url, "topics": [], "secret": secret, "created_ms": 0, "cursor": format!("{}-0", HEIGHT + 1) });
    let old_file = first.directory.path().join("webhooks.json");
    std::fs::write(&old_file, json!([old]).to_string()).unwrap();
    std::fs::set_permissions(&old_file, std::fs::Permissions::from_mode(0o600)).unwrap();
    let first = restart(first);
    assert!(!old_file.exists());
    add(&first, json!({ "url": url, "received": true })).await;
    let second = sibling_of(&first);
    let cursor_at = async |api: &Api| {
        list(api).await.as_array().unwrap().iter().find(|it| it["id"] == "01").unwrap()["cursor"]
            .clone()
    };
    for api in [&first, &second] {
        api.node.emit(HEIGHT + 1, 0, "aeo.suspended");
    }
    receiver.until(1).await;
    let advanced = async {
        while cursor_at(&first).await == old["cursor"] {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(STEP_TIMEOUT, advanced).await.unwrap();
    synchronize(&first, &second);

    second.node.emit(HEIGHT + 2, 0, "aeo.reinstated");
    second.siblings.set_nodes(&[].into(), [1].into(), true);
    assert_eq!(receiver.until(2).await, [1, 2].map(|block| [format!("{}-0", HEIGHT + block)]));
    assert_eq!(receiver.seen.lock().unwrap()[1].0["webhook-id"], format!("{}-0-node2", HEIGHT + 2));
    assert!(is_signed(&receiver, &[&old]));
    let problems = second.get("/v1/problems").await.json().to_string();
    assert!(problems.contains("only node 1 can deliver"), "arrivals do not move: {problems}");
}

#[tokio::test]
async fn after_a_recovery_the_new_events_arrive_and_an_acknowledgement_repeats_them() {
    let receiver = Receiver::default();
    let url = format!("http://{}/hook", receiver.start().await);
    let api = api();
    add(&api, json!({ "url": url, "from": "130" })).await;
    api.node.recover(HEIGHT);
    let api = restart(api);
    api.node.emit(HEIGHT + 1, 0, "aeo.suspended");
    receiver.until(2).await;
    let problem = async || {
        let problems = api.get("/v1/problems").await.json()["problems"].take();
        problems.as_array().unwrap().iter().find(|it| it["code"] == "webhook-cut").cloned()
    };
    let listed = problem().await.unwrap();
    assert!(listed["detail"].as_str().unwrap().contains("from 121-0 on"), "{listed}");
    assert_eq!(listed["commands"], json!(["precinto node acknowledge webhook-cut"]));
    // In an additional channel, that command would acknowledge the problem of `main`.
    api.channels.send_replace([("drugs".into(), Some(Ok(CHANNEL)))].into());
    let command = "precinto --channel drugs node acknowledge webhook-cut";
    assert_eq!(problem().await.unwrap()["commands"], json!([command]));
    api.channels.send_replace([].into());

    let acknowledge = async |code: &str| {
        api.post_as(ADMIN, &format!("/v1/problems/{code}/acknowledge"), json!({})).await
    };
    acknowledge("disk-full").await.problem(400, "invalid-parameter");
    acknowledge("lost-transactions").await.problem(404, "unknown-problem");
    assert_eq!(acknowledge("webhook-cut").await.status, StatusCode::NO_CONTENT);
    assert_eq!(problem().await, None);
    receiver.until(4).await;
    let describe = |(headers, body): &Delivery| {
        let body: Value = serde_json::from_slice(body).unwrap();
        json!([headers["webhook-id"].to_str().unwrap(), body["cut"], body["events"][0]["epoch"]])
    };
    let cut = json!({ "epoch": 1, "from": "121-0" });
    assert_eq!(
        Value::from_iter(receiver.seen.lock().unwrap().iter().map(describe)),
        json!([
            ["cut-121-0-epoch1", cut, null],
            ["121-0-epoch1", null, 1],
            ["cut-121-0-epoch1-again", cut, null],
            ["121-0-epoch1-again", null, 1],
        ])
    );
}
