//! A national system that moves between two nodes of its member. The scenario runs on the network
//! of another test.

use precinto_cluster_tests::{Network, PATIENCE, eventually};
use serde_json::{Value, json};

use crate::{
    commands::json as cli,
    exchange::{TYPE, finding},
};

/// Nodes 1 and 6 belong to Brazil.
pub(crate) async fn a_key_and_a_cursor_hold_at_both_nodes(network: &Network) {
    let admin = |words: &str| {
        cli(
            network,
            &Vec::from_iter(
                ["--at", "1", "--account", "admin", "user"].into_iter().chain(words.split(' ')),
            ),
        )
    };
    admin("add risk --roles officer --no-password");
    let token = admin("token add risk engine --roles officer")["token"].take();

    let http = reqwest::Client::new();
    let urls = [1, 6].map(|it| network.node(it).url());
    let send = async |request: reqwest::RequestBuilder| -> Option<Value> {
        request.bearer_auth(token.as_str().unwrap()).send().await.ok()?.json().await.ok()
    };
    let write = async |node: usize, key: &str, action: &str| {
        let mut body = json!({ "scheme": "duns", "identifier": "150000011", "number": "F-1", "class": "security" });
        if action.is_empty() {
            body.as_object_mut().unwrap().remove("class");
            body["types"] = json!(["AEOS"]);
            body["roles"] = json!(["exporter"]);
            body["valid_from"] = "2026-01-01".into();
        }
        let url = format!("{}/v1/aeo/authorizations{action}?wait=committed", urls[node]);
        let answer = send(http.post(url).header("idempotency-key", key).json(&body)).await.unwrap();
        assert_eq!(answer["status"], "committed", "{answer}");
        answer["id"].clone()
    };
    write(0, "grant", "").await;
    let (one, other) = tokio::join!(write(0, "a", "/suspend"), write(1, "a", "/suspend"));
    assert_eq!(one, other, "both nodes report the attempt that came first");
    let reinstated = write(0, "b", "/reinstate").await;
    write(0, "c", "/suspend").await;
    assert_eq!(write(1, "b", "/reinstate").await, reinstated);
    let history = send(http.get(format!("{}/v1/aeo/numbers/br-rfb/F-1/history", urls[1]))).await;
    assert_eq!(history.unwrap()["next"], 4);

    // The second node has the block before it has the documents.
    let records = Vec::from_iter((0..20).map(|it| finding(&format!("F-{it}"), "Once.")));
    let file = async |node: usize| {
        let url = format!("{}/v1/records/{TYPE}", urls[node]);
        send(http.post(url).json(&json!({ "records": records }))).await.unwrap()["results"].take()
    };
    assert_eq!(file(0).await[19]["outcome"], "filed");
    let is_unchanged = async || {
        let results = file(1).await;
        let mut others =
            results.as_array().unwrap().iter().filter(|it| it["outcome"] != "unchanged");
        assert!(
            others.clone().all(|it| it["error"]["code"] == "not-caught-up" || it["version"] == 1),
            "{results}"
        );
        others.next().is_none().then_some(())
    };
    eventually("the repetition at the second node", PATIENCE, is_unchanged).await;

    let feed = async |node: usize, after: &str| {
        send(http.get(format!("{}/v1/feed?types=authorization{after}", urls[node]))).await.unwrap()
    };
    let cursor = feed(0, "").await["next"].take();
    let cursor = cursor.as_str().unwrap();
    let resets =
        async || (feed(1, &format!("&after={cursor}")).await["more"] == false).then_some(());
    eventually("the feed at the second node", PATIENCE, resets).await;
    // The cursor of a node that is far ahead: the last two numbers are the height and the time of a
    // scheduled change.
    let mut place: Place = precinto_protocol::cbor::decode(&hex::decode(cursor).unwrap()).unwrap();
    place.6.2 += 1_000_000;
    let ahead = hex::encode(precinto_protocol::cbor::encode(&place));
    assert_eq!(feed(1, &format!("&after={ahead}")).await["code"], "not-caught-up");
}

type Place = (u64, bool, u64, u64, u64, Option<u64>, (u32, u32, u64, u64));

/// Changes shared decisions at node 1, with and without its sibling. Node 6 requires approval at
/// first, and no longer at the end.
pub(crate) async fn decisions_reach_the_sibling(network: &mut Network) {
    let http = reqwest::Client::new();
    let [first, second] = [1, 6].map(|it| format!("{}/v1", network.node(it).url()));
    let admin = std::fs::read_to_string(network.node(1).directory().join("tokens/admin")).unwrap();
    let send = async |request: reqwest::RequestBuilder, token: &str| -> Value {
        request.bearer_auth(token.trim()).send().await.unwrap().json().await.unwrap()
    };
    let post = |path: &str, body: Value| http.post(format!("{first}/{path}")).json(&body);
    let named = json!({ "name": "system", "roles": ["admin", "officer"] });
    send(post("users", named.clone()), &admin).await;
    let added = send(post("users/system/tokens", named), &admin).await;
    let token = added["token"].as_str().unwrap();
    let get = async |node: &str, path: &str| send(http.get(format!("{node}/{path}")), token).await;
    let hook = format!("http://{}:9/hook", network.address());
    for (path, body, expected) in [
        (
            "aeo/watch",
            json!({ "add_firms": [{ "scheme": "duns", "identifier": "150000011" }] }),
            "150000011",
        ),
        ("mappings/entries", json!({ "name": "daily", "mapping": {} }), "daily"),
        ("webhooks", json!({ "url": hook, "topics": ["aeo.mra-left"] }), "/hook"),
    ] {
        send(post(path, body), token).await;
        let at_first = get(&first, path).await;
        assert!(at_first.to_string().contains(expected), "{at_first}");
        eventually(path, PATIENCE, async || (get(&second, path).await == at_first).then_some(()))
            .await;
    }
    // Node 6 reports its number of proposals once a second.
    let expected = json!([{ "node": 6, "count": 1, "unreachable": false }]);
    let is_reported = async || {
        let pending = get(&first, &format!("records/{TYPE}/pending")).await;
        (pending["other_nodes"] == expected).then_some(())
    };
    eventually("the sibling's proposal", PATIENCE, is_reported).await;
    assert!(
        get(&first, "problems").await.to_string().contains("other values for records.approval")
    );

    network.kill(6);
    let revoked = send(http.delete(format!("{first}/users/system/tokens/system")), &admin).await;
    assert_eq!(revoked["unconfirmed_nodes"], json!([6]));
    network.node(6).configure("approval = [\"control-result\"]", "approval = []");
    network.boot(6);
    network.ready(&[6]).await;
    assert_eq!(get(&second, "status").await["code"], "unauthorized");
}
