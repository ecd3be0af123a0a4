//! Screening and lookouts through the routes, at a node without a model.

use axum::http::Method;
use precinto_ports::{NodeError, codes};
use serde_json::{Value, json};

use crate::{
    national::duns,
    support::{AUDITOR, Api, SUPERVISOR},
    withholdings::granted,
};

const SCREEN: &str = "/v1/analytics/score?screening=required&random_share=1";
const LOOKOUTS: &str = "/v1/lookouts";

fn declaration(exporter: &str, container: &str) -> Value {
    json!({
        "reference": "D-1", "accepted": "2026-06-01T10:00:00Z", "direction": "import", "transport_mode": "1",
        "hs_edition": "2022", "lines": [{ "line": 1, "hs": "080390" }],
        "identifiers": [{ "scheme": "container", "value": container }],
        "operators": [{ "role": "exporter", "scheme": "duns", "value": exporter }],
    })
}

fn lookout_form() -> Value {
    json!({ "scheme": "container", "identifier": "csqu 305438-3", "reason": "A tip" })
}

async fn set_lookout(api: &Api) -> Value {
    api.post(LOOKOUTS, lookout_form()).await.json()["lookout"].take()
}

#[tokio::test]
async fn a_mistyped_declaration_keeps_its_reference_its_draw_and_its_flag() {
    let api = granted();
    let lookout = set_lookout(&api).await;
    let declarations = [declaration(&duns(1), "CSQU3054384"), declaration("1", "CSQU3054383")];
    let body = json!({ "declarations": declarations });
    let answer = api.post(SCREEN, body.clone()).await.json();
    assert_eq!((&answer["model"], &answer["refused"]), (&json!(""), &json!(1)));
    assert_eq!(answer["warnings"][0]["code"], "no-active-model");
    let warned = &answer["scores"][0];
    let refused = &answer["scores"][1];
    assert_eq!(warned["warnings"][0]["code"], "check-digit");
    assert_eq!(warned["screening"]["operators"][0]["result"]["eligible"], true);
    assert_eq!(refused["faults"][0]["pointer"], "/operators/0/value");
    let checked = api.post("/v1/aeo/eligibility?findings=true", body).await.json();
    for (score, checked) in
        [warned, refused].into_iter().zip(checked["declarations"].as_array().unwrap())
    {
        assert_eq!((&score["reference"], &score["random"]), (&json!("D-1"), &json!(true)));
        assert_eq!(score["screening"]["lookouts"][0]["id"], lookout["id"]);
        for field in ["flagged", "findings", "related", "lookouts", "withheld", "operators"] {
            assert_eq!(score["screening"][field], checked[field], "{field}");
        }
    }
    let single = api.post(SCREEN, declarations[1].clone()).await.json();
    assert_eq!(single["scores"][0], *refused);
    let list = json!({ "entries": ["CSQU3054383"] });
    let rows = api.post("/v1/aeo/check?findings=true", list).await.json()["rows"].take();
    assert_eq!((&rows[0]["findings"], &rows[0]["lookouts"]), (&json!(0), &json!([lookout])));
}

#[tokio::test]
async fn only_a_required_screening_works_without_a_model_and_it_never_skips() {
    let api = granted();
    let body = || declaration(&duns(1), "CSQU3054383");
    let answer = api.post("/v1/analytics/score", body()).await;
    assert_eq!(answer.json()["code"], "no-active-model");
    let loading = NodeError::new(codes::INDEX_INCOMPLETE, "loading").retryable();
    api.records.indexes().names_error = Some(loading);
    api.post(SCREEN, body()).await.problem(503, "index-incomplete");
}

#[tokio::test]
async fn only_officers_and_supervisors_change_lookouts() {
    let api = granted();
    let lookout = set_lookout(&api).await;
    let list =
        async || api.call(Method::GET, AUDITOR, LOOKOUTS, None).await.json()["lookouts"].take();
    assert_eq!(list().await, json!([lookout]));
    assert_eq!(lookout["identifier"], "CSQU3054383");
    let end = json!({ "end": lookout["id"] });
    api.post_as(AUDITOR, LOOKOUTS, end.clone()).await.problem(403, "role-required");
    let ended = api.post_as(SUPERVISOR, LOOKOUTS, end.clone()).await.json();
    assert_eq!((ended, list().await), (json!({ "ended": [lookout["id"]] }), json!([])));
    assert!(api.post(LOOKOUTS, end).await.problem(400, "invalid-field").contains("no lookout"));
}

#[tokio::test]
async fn an_invalid_lookout_is_refused_with_its_cause() {
    let api = granted();
    for (field, value, cause) in [
        ("identifier", "CSQU3054384", "wrong check digit"),
        ("scheme", "ucr", "scheme"),
        ("reason", " ", "is required"),
        ("reason", &"x".repeat(201), "at most 200"),
        ("reason", "two\nlines", "one line"),
        ("until", "2020-01-01", "in the past"),
        ("until", "9000-01-01", "at most 366 days"),
        ("end", "1", "cannot be combined"),
    ] {
        let mut form = lookout_form();
        form[field] = value.into();
        let detail = api.post(LOOKOUTS, form).await.problem(400, "invalid-field");
        assert!(detail.contains(cause), "{detail}");
    }
}

#[tokio::test]
async fn only_a_known_finding_is_handled_for_the_unit() {
    let api = granted();
    let finding = json!({ "member": "br-rfb", "id": "01".repeat(16), "recorded_ms": 1 });
    let body = json!({ "findings": [finding], "unit": true });
    let path = "/v1/aeo/changes/dismiss";
    api.post_as(AUDITOR, path, body.clone()).await.problem(403, "role-required");
    assert!(api.post(path, body).await.problem(400, "invalid-field").contains("no such version"));
}
