//! Amendments that omit `consent`, with the real contract.

use precinto_ports::OfficerCall;
use precinto_protocol::{
    aeo::{Amend, Terms},
    cbor,
    outcome::Outcome,
};
use serde_json::{Value, json};

use crate::{
    executing,
    fake::FakeNode,
    idempotency::post,
    national::{day, duns, granted, reason},
    support::{Api, OFFICER},
};

const AMEND: &str = "/v1/aeo/authorizations/amend?wait=committed";
const BATCH: &str = "/v1/aeo/authorizations/batch?wait=committed";

/// Returns an amendment of `N-0` that is valid until the end of a year, with further fields.
fn until(year: u32, mut fields: Value) -> Value {
    fields["number"] = "N-0".into();
    fields["types"] = json!(["AEOS"]);
    fields["roles"] = json!(["exporter"]);
    fields["valid_until"] = format!("{year}-12-31").into();
    fields
}

/// Returns the consent in each version of `N-0`.
fn consents() -> Vec<bool> {
    executing::histories()[0].iter().map(|it| it.transition.authorization.terms.consent).collect()
}

async fn commit(api: &Api, form: Value) {
    let response = api.post(AMEND, form).await.json();
    assert_eq!(response["status"], "committed", "{response}");
}

#[tokio::test]
async fn every_kind_of_amendment_keeps_an_omitted_consent() {
    for consent in [true, false] {
        let (api, _) = granted(1, "2029-03-31").await;
        commit(&api, until(2029, json!({ "consent": consent }))).await;
        commit(&api, until(2030, json!({}))).await;
        commit(&api, until(2031, json!({ "scheme": "duns", "identifier": duns(0) }))).await;
        commit(&api, until(2032, json!({ "effective": "2026-08-01" }))).await;
        commit(&api, until(2033, json!({ "renew_from": "2026-09-01" }))).await;
        commit(&api, until(2033, json!({ "correct_from": "2026-09-02" }))).await;
        assert!(consents()[1..].iter().all(|it| *it == consent), "{:?}", consents());
    }
}

#[tokio::test]
async fn a_row_keeps_the_consent_that_earlier_rows_have_set() {
    let grant = json!({
        "scheme": "duns", "identifier": duns(0), "valid_from": "2026-01-01", "consent": true,
    });
    let omitted = json!({ "action": "amend", "scheme": "duns", "identifier": duns(0) });
    let mut withdrawn = omitted.clone();
    withdrawn["consent"] = false.into();
    let batch = json!({ "rows": [
        until(2029, grant), until(2030, omitted.clone()), until(2031, withdrawn), until(2032, omitted),
    ] });
    for key in [None, Some("k")] {
        let api = crate::support::api();
        executing::start();
        let response = match key {
            Some(key) => post(&api, OFFICER, key, BATCH, &batch).await,
            None => api.post(BATCH, batch.clone()).await,
        };
        assert_eq!(consents(), [true, true, false, false], "{}", response.json());
    }
}

#[tokio::test]
async fn neither_a_race_nor_a_repetition_undoes_a_change_of_the_consent() {
    let (api, _) = granted(1, "2029-03-31").await;
    api.node.seen().before_keyed = Some(Box::new(|_: &FakeNode| {
        let stored = executing::histories()[0][0].transition.authorization.clone();
        let terms = Terms { consent: false, ..stored.terms };
        let args =
            Amend { operator: stored.operator, number: stored.number, effective_ms: None, terms };
        let args = cbor::encode(&args);
        let call = OfficerCall { contract: "aeo".into(), method: "amend".into(), args };
        assert_eq!(executing::call("uy-dna", &call), Some(Outcome::Committed));
    }));
    let extension = until(2030, json!({}));
    let first = post(&api, OFFICER, "k", AMEND, &extension).await.json();
    commit(&api, until(2031, json!({ "consent": true }))).await;
    assert_eq!(post(&api, OFFICER, "k", AMEND, &extension).await.json()["id"], first["id"]);
    assert_eq!(consents(), [true, false, false, true]);
}

#[tokio::test]
async fn a_scheduled_withdrawal_of_the_consent_keeps_its_day() {
    let (api, _) = granted(1, "2029-12-31").await;
    commit(&api, until(2029, json!({ "consent": false, "effective": "2026-08-01" }))).await;
    for fields in [json!({ "overwrite": ["consent"] }), json!({ "renew_from": "2026-09-01" })] {
        api.post(AMEND, until(2030, fields)).await.problem(409, "later-amendment");
    }
    commit(&api, until(2030, json!({ "effective": "2026-09-01" }))).await;
    executing::advance_to(day("2026-10-01"));
    assert_eq!(reason(&api, 0, day("2026-07-31")).await, "due");
    assert_eq!(reason(&api, 0, day("2026-09-02")).await, "no-consent");
}
