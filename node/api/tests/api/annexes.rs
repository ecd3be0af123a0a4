use precinto_ports::Consistency;
use serde_json::json;

use crate::support::{SUPERVISOR, api};

#[tokio::test]
async fn a_node_catches_up_before_it_refuses_to_sign_an_annex() {
    let api = api();
    let path = format!("/v1/agreements/pool/sign?annex={}", "ab".repeat(32));
    let response = api.post_as(SUPERVISOR, &path, json!({})).await;
    assert_eq!(response.json()["code"], "annex-not-quoted");
    let consistency = api.node.seen().queries.last().map(|it| it.1);
    assert_eq!(consistency, Some(Consistency::Linearizable));
}
