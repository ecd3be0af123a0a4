//! Amendments that set a last day of validity in the past, with the real contract.

use serde_json::{Value, json};

use crate::{
    executing,
    national::{day, duns, granted, import, reason, row, send},
    support::Api,
};

const NUMBER: &str = "/v1/aeo/numbers/uy-dna/N-0";

fn start_ms(text: &str) -> u64 {
    day(text).start_ms()
}

/// Returns noon of a day, which is the time of day of the test ledger.
fn noon_ms(text: &str) -> u64 {
    start_ms(text) + 12 * 3_600_000
}

fn span(standing: &str, from_ms: u64, until_ms: u64) -> Value {
    json!({ "standing": standing, "from_ms": from_ms, "until_ms": until_ms })
}

async fn amend(api: &Api, until: &str, consent: bool) {
    let request = json!({
        "action": "amend", "number": "N-0", "types": ["AEOS"], "roles": ["exporter"], "valid_until": until,
        "consent": consent,
    });
    send(api, &request).await;
}

async fn kept(api: &Api) -> Value {
    api.get(&format!("{NUMBER}/versions")).await.json()["kept"].clone()
}

/// Checks that every route dates the expiry from `since_ms`.
async fn assert_expired_since(api: &Api, since_ms: u64) {
    let identifier = duns(0);
    let question = "mra=south&member=br-rfb&partner=uy-dna&scheme=duns&role=exporter&type=AEOS";
    for (path, pointer) in [
        (NUMBER.to_owned(), "/authorization/since_ms"),
        (format!("/v1/aeo/operators/duns/{identifier}"), "/operators/0/authorizations/0/since_ms"),
        ("/v1/aeo/authorizations".to_owned(), "/authorizations/0/since_ms"),
        (format!("/v1/aeo/benefit?{question}&identifier={identifier}"), "/since_ms"),
    ] {
        let answer = api.get(&path).await.json();
        assert_eq!(answer.pointer(pointer), Some(&json!(since_ms)), "{path}: {answer}");
    }
    let register = executing::register();
    let (present, _) = register.issued_by("uy-dna").next().expect("the authorization");
    assert_eq!((present.standing.name(), present.since_ms), ("expired", since_ms));
}

#[tokio::test]
async fn the_days_that_an_old_last_day_does_not_reach_are_named_and_stay_valid() {
    let (api, _) = granted(1, "2029-03-31").await;
    let listed = row(0, (day("2023-04-01"), day("2024-12-31")), "expired");
    let plans = import(&api, &[listed], json!({})).await;

    let end_ms = noon_ms("2025-06-30");
    let expected = json!([span("valid", start_ms("2025-01-01"), end_ms)]);
    assert_eq!(plans[0]["kept"], expected, "{}", plans[0]);
    assert_eq!(kept(&api).await, expected);
    assert_expired_since(&api, end_ms).await;
    assert_eq!(reason(&api, 0, day("2025-06-29")).await, "due");
    assert_eq!(reason(&api, 0, day("2025-06-30")).await, "expired");

    executing::advance_to(day("2026-08-01"));
    amend(&api, "2024-12-31", false).await;
    assert_eq!(kept(&api).await, expected);
    assert_expired_since(&api, end_ms).await;

    // An extension a month later no longer reaches the start of the expiry.
    executing::advance_to(day("2026-08-02"));
    amend(&api, "2029-03-31", false).await;
    assert_eq!(kept(&api).await, json!([span("expired", end_ms, noon_ms("2025-08-01"))]));
}

#[tokio::test]
async fn a_last_day_within_reach_keeps_no_status() {
    let (api, _) = granted(1, "2029-03-31").await;
    let listed = row(0, (day("2023-04-01"), day("2025-06-30")), "expired");
    let plans = import(&api, &[listed], json!({})).await;
    assert_eq!((&plans[0]["verdict"], &plans[0]["kept"]), (&json!("amend"), &Value::Null));
    assert_eq!(kept(&api).await, Value::Null);
    assert_expired_since(&api, start_ms("2025-07-01")).await;
}

#[tokio::test]
async fn an_extension_that_reaches_none_of_its_days_does_not_postpone_the_expiry() {
    let (api, _) = granted(1, "2023-12-31").await;
    amend(&api, "2024-12-31", true).await;
    let gap = span("expired", start_ms("2024-01-01"), start_ms("2025-01-01"));
    assert_eq!(kept(&api).await, json!([gap]));
    assert_expired_since(&api, start_ms("2024-01-01")).await;
}

#[tokio::test]
async fn a_suspension_among_the_kept_days_is_not_called_valid() {
    let (api, _) = granted(1, "2029-03-31").await;
    let suspension = json!({ "action": "suspend", "number": "N-0", "class": "security", "effective": "2025-08-01" });
    send(&api, &suspension).await;
    executing::advance_to(day("2026-10-01"));
    amend(&api, "2024-12-31", true).await;
    let valid = span("valid", start_ms("2025-01-01"), start_ms("2025-08-01"));
    let suspended = span("suspended", start_ms("2025-08-01"), noon_ms("2025-09-30"));
    assert_eq!(kept(&api).await, json!([valid, suspended]));
}

#[tokio::test]
async fn a_renewal_from_within_the_kept_days_leaves_the_others_named() {
    let (api, _) = granted(1, "2029-03-31").await;
    amend(&api, "2024-12-31", true).await;
    import(&api, &[row(0, (day("2025-04-01"), day("2030-03-31")), "valid")], json!({})).await;
    let valid = span("valid", start_ms("2025-01-01"), start_ms("2025-04-01"));
    assert_eq!(kept(&api).await, json!([valid]));
}
