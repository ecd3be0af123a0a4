//! Imports of a national list with the real contract: renewals, conflicts, absences, and an
//! outdated module.

use precinto_ports::OfficerCall;
use precinto_protocol::{
    aeo::{AeoType, Certify, Date, Scheme, SupplyChainRole, Terms, lookup_tag},
    cbor,
};
use serde_json::{Value, json};

use crate::{
    executing,
    fake::LOOKUP_KEY,
    support::{Api, api},
};

const PATH: &str = "/v1/aeo/authorizations";

pub(crate) fn day(text: &str) -> Date {
    Date::parse(text).unwrap()
}

pub(crate) fn duns(operator: usize) -> String {
    format!("{:09}", operator + 1)
}

/// Returns the row of an exporter. `status` is the status, and perhaps its day after a space.
pub(crate) fn row(operator: usize, (from, until): (Date, Date), status: &str) -> Value {
    let (value, since) = status.split_once(' ').map_or((status, None), |it| (it.0, Some(it.1)));
    json!({
        "line": operator + 2, "scheme": "duns", "identifier": duns(operator), "number": format!("N-{operator}"),
        "types": ["AEOS"], "roles": ["exporter"], "valid_from": from.to_string(), "valid_until": until.to_string(),
        "consent": true, "status": { "value": value, "since_day": since },
    })
}

pub(crate) async fn send(api: &Api, request: &Value) {
    if request.is_object() {
        let sent = api
            .post(&format!("{PATH}/batch?wait=committed"), json!({ "rows": [request] }))
            .await
            .json();
        assert_eq!(sent["accepted"], 1, "{request}: {sent}");
    }
}

/// Plans rows and applies their statuses, sends all resulting requests, and returns the plans.
pub(crate) async fn import(api: &Api, rows: &[Value], mut options: Value) -> Vec<Value> {
    options["rows"] = rows.into();
    options["statuses"] = "criteria".into();
    let answer = api.post(&format!("{PATH}/plan"), options).await.json();
    let plans = answer["rows"].as_array().unwrap_or_else(|| panic!("{answer}"));
    for plan in plans {
        send(api, &plan["request"]).await;
        send(api, &plan["status_change"]["request"]).await;
    }
    plans.clone()
}

/// Suspends the authorizations that are missing from the rows, and returns the response.
pub(crate) async fn suspend_missing(api: &Api, rows: &[Value], mut options: Value) -> Value {
    options["numbers"] = rows.iter().map(|it| it["number"].clone()).collect();
    options["suspend_missing"] = "criteria".into();
    let answer = api.post(&format!("{PATH}/missing"), options).await.json();
    for it in answer["authorizations"].as_array().unwrap() {
        send(api, &it["request"]).await;
    }
    answer
}

/// Returns the reason of Brazil's decision for the end of a day.
pub(crate) async fn reason(api: &Api, operator: usize, day: Date) -> String {
    let query = format!(
        "mra=south&member=br-rfb&partner=uy-dna&scheme=duns&identifier={}&role=exporter&type=AEOS",
        duns(operator)
    );
    api.get(&format!("/v1/aeo/benefit?{query}&date={day}")).await.json()["reason"]
        .as_str()
        .unwrap()
        .into()
}

/// Starts a ledger on which `count` operators were granted until the end of March, and lets time
/// pass to July.
pub(crate) async fn granted(count: usize, until: &str) -> (Api, Vec<Value>) {
    let api = api();
    executing::start();
    let rows: Vec<_> =
        (0..count).map(|it| row(it, (day("2023-04-01"), day(until)), "valid")).collect();
    import(&api, &rows, json!({})).await;
    executing::advance_to(day("2026-07-01"));
    (api, rows)
}

#[tokio::test]
async fn a_conflict_in_the_terms_holds_back_no_suspension() {
    let (api, _) = granted(8, "2029-03-31").await;
    let period = (day("2023-04-01"), day("2029-03-31"));
    let moved = (day("2023-05-01"), day("2029-03-31"));
    import(&api, &[with(row(8, period, "valid"), "number", "N-007")], json!({})).await;
    let mut unreadable = row(5, period, "suspended");
    unreadable["status"]["since_unreadable"] = true.into();
    let rows = [
        row(0, moved, "suspended 2026-06-10"),
        row(1, moved, "ended"),
        with(row(2, moved, "suspended"), "identifier", &duns(NEW)),
        with(row(3, period, "ended"), "identifier", &duns(NEW)),
        with(row(4, period, "suspended"), "operator", &"07".repeat(32)),
        unreadable,
        row(6, moved, "suspended 2062-06-10"),
        // Without its zeros, the number is that of operator 7.
        with(row(8, period, "suspended"), "number", "N-7"),
    ];
    let plans = import(&api, &rows, json!({})).await;
    assert_eq!(
        Vec::from_iter(plans.iter().map(outcome)),
        [
            "other-start suspend",
            "other-start revoke",
            "number-taken suspend",
            "number-taken revoke",
            "other-tag suspend",
            "bad-status-date suspend",
            "other-start suspend",
            "similar-number suspend",
        ]
    );
    assert_eq!(reason(&api, 0, day("2026-06-09")).await, "due");
    assert_eq!(reason(&api, 0, day("2026-06-10")).await, "suspended");
    for operator in 1..=8 {
        let expected = if operator == 7 { "due" } else { "suspended" };
        assert_eq!(reason(&api, operator, day("2026-07-01")).await, expected, "{operator}");
    }
}

/// The operator whose identifier replaces another in a list.
const NEW: usize = 50;

fn with(mut row: Value, field: &str, value: &str) -> Value {
    row[field] = value.into();
    row
}

/// Returns the row of a [`granted`] authorization, with the identifier of `holder`.
fn held(number: usize, holder: usize, status: &str) -> Value {
    with(row(number, (day("2023-04-01"), day("2029-03-31")), status), "identifier", &duns(holder))
}

/// Returns the cause or code of a plan's error, or else its verdict, and then its change of status.
fn outcome(plan: &Value) -> String {
    let error = &plan["errors"][0];
    let first = error["cause"].as_str().or(error["code"].as_str()).or(plan["verdict"].as_str());
    Vec::from_iter(first.into_iter().chain(plan["status_change"]["code"].as_str())).join(" ")
}

async fn imported(api: &Api, row: Value) -> String {
    outcome(&import(api, &[row], json!({})).await[0])
}

#[tokio::test]
async fn a_merger_is_resolved_by_an_alias_that_partners_follow() {
    let (api, _) = granted(1, "2029-03-31").await;
    let mut published = held(0, 0, "valid");
    published["publish"] = true.into();
    imported(&api, published).await;
    let plan = &import(&api, &[held(0, NEW, "valid")], json!({})).await[0];
    assert_eq!(
        plan["errors"][0]["reason"],
        "N-0 is recorded for duns 000000001, but the row has duns 000000051; \
         the recorded identifier stays eligible whenever N-0 is valid"
    );
    assert_eq!(plan["recorded"]["identifier"], "duns 000000001");

    let [alias, operator] = [NEW, 0].map(|it| json!({ "scheme": "duns", "identifier": duns(it) }));
    let declare = async |mode: &str| {
        let form = json!({ "alias": alias, "operator": operator, "mode": mode });
        api.post("/v1/aeo/aliases?wait=committed", form).await;
    };
    declare("receiver").await;
    assert_eq!(imported(&api, held(0, NEW, "valid")).await, "number-taken");
    let retired = json!({ "alias": alias, "operator": operator });
    api.post("/v1/aeo/aliases/retire?wait=committed", retired).await;
    declare("sender").await;
    assert_eq!(imported(&api, held(0, NEW, "valid")).await, "unchanged");
    assert_eq!(reason(&api, NEW, day("2026-07-01")).await, "due");

    let later = with(held(0, NEW, "suspended"), "valid_until", "2030-03-31");
    assert_eq!(imported(&api, later.clone()).await, "amend suspend");
    assert_eq!(imported(&api, later).await, "unchanged");
    for operator in [0, NEW] {
        assert_eq!(reason(&api, operator, day("2026-07-01")).await, "suspended");
    }
}

#[tokio::test]
async fn a_successor_takes_the_place_of_a_mistyped_authorization() {
    let (api, _) = granted(3, "2029-03-31").await;
    send(&api, &json!({ "action": "suspend", "number": "N-2", "class": "security" })).await;
    for (number, class) in
        [("N-0", "correction"), ("N-1", "false-information"), ("N-2", "correction")]
    {
        send(&api, &json!({ "action": "annul", "number": number, "class": class })).await;
    }
    assert_eq!(imported(&api, held(0, NEW, "valid")).await, "number-taken");
    executing::approve_all();

    // The import grants a successor only after a correction, and only if no officer has suspended
    // the authorization.
    let rows = [0, 1, 2].map(|it| held(it, NEW + it, "valid"));
    let plans = import(&api, &rows, json!({})).await;
    assert_eq!(Vec::from_iter(plans.iter().map(outcome)), ["new", "number-taken", "number-taken"]);
    assert_eq!(plans[0]["request"]["number"], "N-0-R1");
    assert_eq!(plans[0]["differences"][0]["to"], "N-0-R1");
    send(
        &api,
        &with(with(plans[0]["request"].clone(), "number", "N-1-R1"), "identifier", &duns(NEW + 1)),
    )
    .await;
    for row in &rows[..2] {
        assert_eq!(imported(&api, row.clone()).await, "unchanged");
    }
    assert_eq!(suspend_missing(&api, &rows, json!({})).await["authorizations"], json!([]));
    let lacking = api.post(&format!("{PATH}/missing"), json!({ "numbers": ["N-1"] })).await.json();
    assert_eq!(lacking["authorizations"][0]["number"], "N-0-R1");

    // An export has the annulled authorization too.
    assert_eq!(imported(&api, held(0, 0, "ended")).await, "unchanged");
    assert_eq!(reason(&api, NEW, day("2026-07-01")).await, "due");
    assert_eq!(imported(&api, held(0, NEW, "suspended")).await, "status suspend");
    assert_eq!(imported(&api, held(1, 1, "suspended")).await, "number-taken suspend");
    for operator in [NEW, NEW + 1] {
        assert_eq!(reason(&api, operator, day("2026-07-01")).await, "suspended");
    }
}

#[tokio::test]
async fn an_undated_row_ends_only_a_suspension_that_an_import_made() {
    let (api, rows) = granted(4, "2029-03-31").await;
    let suspension = json!({ "action": "suspend", "number": "N-0", "class": "security" });
    send(&api, &suspension).await;
    send(&api, &with(suspension.clone(), "number", "N-1")).await;
    // The import replaces this scheduled suspension, which must still count as an officer's
    // decision.
    send(&api, &with(with(suspension, "number", "N-2"), "effective", "2026-08-01")).await;
    let end = json!({ "action": "reinstate", "number": "N-2", "class": "security" });
    send(&api, &with(end, "effective", "2026-09-01")).await;
    import(&api, &[2, 3].map(|it| held(it, it, "suspended")), json!({})).await;
    executing::advance_to(day("2026-07-02"));

    let plans = import(&api, &rows, json!({})).await;
    assert_eq!(
        Vec::from_iter(plans.iter().map(outcome)),
        ["status-undated", "status-undated", "status-scheduled", "status reinstate"]
    );
    let longer = with(held(0, 0, "valid"), "valid_until", "2030-03-31");
    assert_eq!(imported(&api, with(longer, "decision", "keep-suspended")).await, "amend kept");
    assert_eq!(
        imported(&api, with(held(1, 1, "valid"), "decision", "reinstate")).await,
        "status reinstate"
    );
    assert_eq!(imported(&api, held(2, 2, "valid 2026-07-02")).await, "status-scheduled");
    for (operator, expected) in ["suspended", "due", "suspended", "due"].into_iter().enumerate() {
        assert_eq!(reason(&api, operator, day("2026-07-02")).await, expected, "{operator}");
    }
}

#[tokio::test]
async fn an_absence_does_not_turn_a_scheduled_suspension_into_an_imports() {
    let (api, rows) = granted(4, "2029-03-31").await;
    let suspension = json!({ "action": "suspend", "number": "N-3", "class": "security" });
    send(&api, &with(suspension, "effective", "2026-08-01")).await;
    suspend_missing(&api, &rows[..3], json!({})).await;
    executing::advance_to(day("2026-07-02"));
    let decided = with(held(3, 3, "valid"), "decision", "reinstate");
    for row in [decided, held(3, 3, "valid 2026-07-02")] {
        assert_eq!(imported(&api, row).await, "status-scheduled");
    }
    executing::advance_to(day("2026-08-02"));
    let plans = import(&api, &rows, json!({ "suspend_missing": "criteria" })).await;
    assert_eq!(outcome(&plans[3]), "status-undated");
    assert!(plans[3].to_string().contains("the suspension of 2026-08-01"), "{}", plans[3]);
    assert_eq!(reason(&api, 3, day("2026-08-02")).await, "suspended");
}

#[tokio::test]
async fn nothing_is_suspended_for_a_file_that_may_be_incomplete() {
    let (api, rows) = granted(8, "2029-03-31").await;
    for (listed, options, expected) in [
        (4, json!({}), "truncated-list"),
        (4, json!({ "expect_missing": 3 }), "truncated-list"),
        (7, json!({ "unread_rows": 1 }), "unread-rows"),
        (7, json!({ "partial": true }), "partial-list"),
    ] {
        let answer = suspend_missing(&api, &rows[..listed], options).await;
        assert_eq!(
            (answer["problem"]["code"].as_str(), answer["authorizations"][0]["number"].as_str()),
            (Some(expected), Some(&*format!("N-{listed}")))
        );
    }
    assert_eq!(reason(&api, 7, day("2026-07-01")).await, "due");
    suspend_missing(&api, &rows[..4], json!({ "expect_missing": 4 })).await;
    assert_eq!(reason(&api, 7, day("2026-07-01")).await, "suspended");
}

#[tokio::test]
async fn a_number_that_the_list_has_only_with_other_zeros_is_reported_but_not_suspended() {
    let (api, mut rows) = granted(4, "2029-03-31").await;
    rows[3]["number"] = "N-003".into();
    let answer = suspend_missing(&api, &rows, json!({})).await;
    assert_eq!(answer["authorizations"][0]["number"], "N-3", "{answer}");
    assert_eq!(reason(&api, 3, day("2026-07-01")).await, "due");
}

#[tokio::test]
async fn a_partners_list_is_not_taken_for_the_members_own() {
    let (api, rows) = granted(1, "2029-03-31").await;
    api.post(&format!("{PATH}/plan"), json!({ "rows": rows, "sender": "BR" }))
        .await
        .problem(422, "partner-message");
    let valid_from = day("2026-01-01");
    let operator = lookup_tag(&LOOKUP_KEY, Scheme::Duns, &duns(5));
    let types = vec![AeoType::S];
    let roles = vec![SupplyChainRole::Exporter];
    let terms =
        Terms { types, roles, valid_until: None, consent: true, identifier: None, record: None };
    let args = cbor::encode(&Certify { operator, number: "N-5".into(), valid_from, terms });
    executing::call(
        "br-rfb",
        &OfficerCall { contract: "aeo".into(), method: "certify".into(), args },
    );
    let new = [4, 5].map(|it| row(it, (valid_from, day("2029-03-31")), "valid"));
    let plans = import(&api, &new, json!({ "sender": "UY" })).await;
    assert_eq!((&plans[0]["partner"], &plans[1]["partner"]), (&Value::Null, &json!("br-rfb")));
}

#[tokio::test]
async fn an_outdated_contract_names_its_upgrade() {
    let (api, _) = granted(1, "2026-03-31").await;
    api.node.answer("revision", &2);
    let plans =
        import(&api, &[row(0, (day("2026-04-01"), day("2029-03-31")), "valid")], json!({})).await;
    assert_eq!(plans[0]["errors"][0]["cause"], "contract-outdated");
    let amendment = json!({ "number": "N-0", "types": ["AEOS"], "roles": ["exporter"], "valid_until": "2026-03-31", "consent": true });
    for (field, value) in [
        ("valid_until", json!("2029-03-31")),
        ("consent", json!(false)),
        ("correct_from", json!("2023-01-01")),
    ] {
        let mut form = amendment.clone();
        form[field] = value;
        api.post(&format!("{PATH}/amend"), form).await.problem(409, "contract-outdated");
    }
}

#[tokio::test]
async fn a_withdrawn_consent_does_not_wait_for_a_renewal() {
    let (api, _) = granted(2, "2026-09-30").await;
    let mut renewed = [0, 1].map(|it| row(it, (day("2026-10-01"), day("2029-09-30")), "valid"));
    for operator in [0, 1] {
        renewed[operator]["consent"] = false.into();
        import(&api, &renewed, json!({})).await;
        for on in ["2026-07-01", "2026-10-01"] {
            assert_eq!(reason(&api, operator, day(on)).await, "no-consent", "{operator} {on}");
        }
    }
}

#[tokio::test]
async fn an_extension_after_a_gap_is_valid_since_the_end_of_the_gap() {
    let (api, _) = granted(1, "2026-03-31").await;
    let rows = [row(0, (day("2023-04-01"), day("2029-03-31")), "valid 2026-05-10")];
    assert_eq!(import(&api, &rows, json!({})).await[0]["differences"][1]["to"], "2026-05-10");
    let shown = api.get("/v1/aeo/numbers/uy-dna/N-0").await.json();
    assert_eq!(shown["authorization"]["since_ms"], day("2026-05-10").start_ms(), "{shown}");
    assert_eq!(reason(&api, 0, day("2026-05-09")).await, "expired");
}

#[tokio::test]
async fn a_correction_may_move_both_days_but_undoes_no_renewal() {
    let (api, _) = granted(2, "2027-03-31").await;
    let rows = [(0, "2023-05-01"), (1, "2027-03-01")]
        .map(|it| row(it.0, (day(it.1), day("2029-04-30")), "valid"));
    let plans = import(&api, &rows, json!({ "first_day": "correct" })).await;
    assert_eq!([&plans[0]["amendment"], &plans[1]["amendment"]], ["correction", "renewal"]);
}
