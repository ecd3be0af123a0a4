//! The requests that train and activate a model. `tests/cluster` runs real jobs.

use axum::http::Method;
use minicbor::bytes::ByteVec;
use precinto_protocol::{
    cbor,
    records::{RecordId, model::ChangeStatus},
};
use serde_json::{Value, json};

use crate::support::{ADMIN, OFFICER, SUPERVISOR, api};

const TRAINING: &str = "/v1/analytics/training";

#[tokio::test]
async fn a_reason_is_optional_and_never_dropped() {
    let api = api();
    let id = RecordId([7; 16]);
    let path = format!("/v1/records/model/{id}/activate");
    let activate = async |body| api.call(Method::POST, SUPERVISOR, &path, body).await;
    let last_arguments = || api.node.seen().calls.pop().map(|(_, call)| call.args);
    for body in [None, Some(Value::Null), Some(json!({})), Some(json!({ "reason": " " }))] {
        assert!(activate(body).await.status.is_success());
        assert_eq!(last_arguments(), Some(cbor::encode(&ChangeStatus { id })));
    }
    for reason in ["two\nlines".to_owned(), "a".repeat(501)] {
        activate(Some(json!({ "reason": reason }))).await.problem(400, "invalid-field");
    }
    activate(Some(json!({ "raeson": "a" }))).await.problem(400, "malformed-body");

    // The node has no query `reason` yet, like the released module.
    let longest = "ñ".repeat(500);
    activate(Some(json!({ "reason": longest }))).await.problem(409, "contract-outdated");
    assert_eq!(last_arguments(), None);
    api.node.answer("reason", &None::<ByteVec>);
    assert!(activate(Some(json!({ "reason": longest }))).await.status.is_success());
    assert_eq!(last_arguments(), Some(cbor::encode(&(id, ByteVec::from(longest.into_bytes())))));
}

#[tokio::test]
async fn only_an_analyst_with_valid_options_starts_a_job() {
    let api = api();
    for method in [Method::POST, Method::DELETE] {
        api.call(method, SUPERVISOR, TRAINING, None).await.problem(403, "role-required");
    }
    let roles = json!({ "roles": ["officer", "analyst"] });
    api.call(Method::PUT, ADMIN, "/v1/users/olga/roles", Some(roles)).await;
    api.post_as(OFFICER, TRAINING, json!({})).await.problem(403, "role-required");
    let form = json!({ "name": "training", "roles": ["analyst"] });
    let token = api.post_as(ADMIN, "/v1/users/olga/tokens", form).await.json();
    for (field, value) in [
        ("name", json!("risk --out=x")),
        ("name", json!("")),
        ("trees", json!(0)),
        ("trees", json!(2001)),
        ("depth", json!(11)),
        ("learning_rate", json!(0)),
    ] {
        let token = token["token"].as_str().unwrap();
        let refused = api.post_as(token, TRAINING, json!({ field: value })).await;
        assert!(refused.problem(400, "invalid-field").starts_with(field));
    }
    assert_eq!(api.get(TRAINING).await.json(), json!({}));
}
