//! Several channels behind one address.

use axum::http::{Method, StatusCode};
use precinto_api::Channels;
use precinto_protocol::{
    aeo::{AsOf, query::FindAnswer},
    hash::Hash,
};
use serde_json::json;

use crate::{
    audit::trail,
    fake::TIME_MS,
    support::{Api, OFFICER, api},
};

const OPERATOR: &str = "/v1/aeo/operators/uy-rut/214033020011";

#[tokio::test]
async fn an_additional_channel_serves_the_whole_api_under_its_name() {
    let main = api();
    let drugs = api();
    let as_of = AsOf { effective_ms: TIME_MS, recorded_ms: TIME_MS };
    drugs.node.answer("find", &FindAnswer { as_of, operators: vec![] });
    let channels = Channels::new(main.router.clone(), main.channels.clone());
    let node = Api { router: channels.router(), ..main };
    node.get("/channels/drugs/v1/status").await.problem(404, "unknown-channel");

    channels.announce("drugs");
    node.get("/channels/drugs/v1/status").await.problem(503, "not-caught-up");
    assert_eq!(node.get("/v1/channels").await.json()["channels"], json!([{ "name": "drugs" }]));

    channels.add("drugs", Ok((Hash([7; 32]), drugs.router.clone())));
    channels.add("stale", Err("its disk is gone".into()));
    assert_eq!(node.get("/v1/status").await.status, StatusCode::OK);
    let path = format!("/channels/drugs{OPERATOR}");
    let answer = node.call(Method::GET, OFFICER, &path, None).await;
    assert_eq!(answer.status, StatusCode::OK);
    let line = &trail(&drugs, "reads", "account=olga", 1).await[0];
    let route = "GET /channels/drugs/v1/aeo/operators/{scheme}/{identifier}";
    assert_eq!(line["route"], route, "the trail tells the channel");
    assert_eq!(line["request"], answer.headers["x-request-id"].to_str().unwrap());
    node.call(Method::GET, "nobody's", &path, None).await.problem(401, "unauthorized");

    let detail = node.get("/channels/stale/v1/status").await.problem(503, "channel-closed");
    assert!(!detail.contains("disk"), "why is for those who have an account");
    let detail = node.get("/channels/drogs/v1/status").await.problem(404, "unknown-channel");
    assert!(detail.contains("drogs"), "{detail}");
    let listed = json!([
        { "name": "drugs", "channel": Hash([7; 32]).to_hex() },
        { "name": "stale", "problem": "its disk is gone" },
    ]);
    assert_eq!(node.get("/v1/channels").await.json()["channels"], listed);

    channels.remove("drugs");
    node.get("/channels/drugs/v1/status").await.problem(404, "unknown-channel");
    node.get("/channels/stale/v1/status").await.problem(503, "channel-closed");
    assert_eq!(node.get("/v1/channels").await.json()["channels"], json!([listed[1]]));
}
