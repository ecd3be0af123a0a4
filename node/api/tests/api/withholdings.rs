//! Withholdings through the routes, with the real contract. The node is Uruguay's.

use axum::{body::Body, http::Method};
use precinto_ports::OfficerCall;
use precinto_protocol::{
    aeo::{
        AeoType, AliasMode, Certify, ChangeStatus, DeclareAlias, ReasonClass, Scheme,
        SupplyChainRole, Terms, lookup_tag,
    },
    cbor,
    hash::Hash,
    outcome::Outcome,
};
use serde_json::{Value, json};

use crate::{
    executing,
    fake::{LOOKUP_KEY, TIME_MS},
    national::{day, duns},
    support::{AUDITOR, Answer, Api, SUPERVISOR, api, request, restart, sibling_of, synchronize},
};

const PATH: &str = "/v1/aeo/withholdings";

pub(crate) fn tag(operator: usize) -> Hash {
    lookup_tag(&LOOKUP_KEY, Scheme::Duns, &duns(operator))
}

pub(crate) fn call(member: &str, method: &str, args: Vec<u8>) {
    let call = OfficerCall { contract: "aeo".into(), method: method.into(), args };
    assert_eq!(executing::call(member, &call), Some(Outcome::Committed), "{method}");
}

fn grant(member: &str, operator: usize, number: &str) {
    grant_to_tag(member, tag(operator), number);
}

fn grant_to_tag(member: &str, operator: Hash, number: &str) {
    let terms = Terms {
        types: vec![AeoType::S],
        roles: vec![SupplyChainRole::Exporter],
        valid_until: None,
        consent: true,
        identifier: None,
        record: None,
    };
    let number = number.into();
    let valid_from = day("2025-01-01");
    call(member, "certify", cbor::encode(&Certify { operator, number, valid_from, terms }));
}

/// Starts a ledger on which Brazil has granted `BR-1` and Uruguay `UY-2`, and lets time pass to 1
/// July.
pub(crate) fn granted() -> Api {
    executing::start();
    grant("br-rfb", 1, "BR-1");
    grant("uy-dna", 2, "UY-2");
    executing::advance_to(day("2026-07-01"));
    api()
}

async fn decide(api: &Api, path: &str, mut form: Value) -> Answer {
    form["class"] = "security".into();
    api.post_as(SUPERVISOR, &format!("{PATH}{path}?wait=committed"), form).await
}

async fn feed(api: &Api, after: &Value) -> (Vec<Value>, Value) {
    let after = after.as_str().map(|it| format!("&after={it}")).unwrap_or_default();
    let page = api.get(&format!("/v1/feed?types=authorization{after}")).await.json();
    let items = page["items"].as_array().unwrap().iter().map(|it| it["authorization"].clone());
    (items.filter(Value::is_object).collect(), page["next"].clone())
}

/// Returns what each route says about `BR-1` at the end of a day.
async fn decisions(api: &Api, on: &str) -> [Value; 5] {
    let benefit = format!("mra=south&partner=br-rfb&scheme=duns&identifier={}", duns(1));
    let benefit = format!("/v1/aeo/benefit?{benefit}&role=exporter&type=AEOS&date={on}");
    let mut eligibility =
        api.get(&format!("/v1/aeo/numbers/br-rfb/BR-1/eligibility?date={on}")).await.json();
    eligibility["reason"] = eligibility["arrangements"][0]["reason"].clone();
    eligibility["due"] = eligibility["arrangements"][0]["due"].clone();
    let list = json!({ "entries": ["BR-1", format!("DUNS {}", duns(1))], "date": on });
    let checked = api.post("/v1/aeo/check", list).await.json();
    let register = api.get(&format!("/v1/aeo/register?member=br-rfb&effective={on}")).await.json();
    let [by_number, by_identifier] = [0, 1].map(|it| checked["rows"][it].clone());
    let listed = register["authorizations"][0].clone();
    [api.get(&benefit).await.json(), eligibility, by_number, by_identifier, listed]
}

#[tokio::test]
async fn every_route_shows_a_withholding_for_its_days() {
    let api = granted();
    let (_, cursor) = feed(&api, &Value::Null).await;
    let form = json!({ "number": "br-1", "reference": "RES-7", "effective": "2026-06-20" });
    assert_eq!(decide(&api, "", form).await.json()["status"], "committed");
    let (items, cursor) = feed(&api, &cursor).await;
    assert_eq!((items.len(), &items[0]["standing"]), (1, &json!("valid")));
    for it in decisions(&api, "2026-06-20").await.iter().chain(&items) {
        let is_due = it.get("due").or(it.get("eligible"));
        assert_eq!((is_due, &it["reason"]), (Some(&json!(false)), &json!("withheld")), "{it}");
        assert_eq!(it["withheld"]["effective_ms"], day("2026-06-20").start_ms(), "{it}");
        assert_eq!(it["withheld"]["reference"], "RES-7");
    }
    let open = api.get(PATH).await.json();
    assert_eq!(open["withholdings"][0]["authorizations"][0]["number"], "BR-1", "{open}");
    let shown = api.get("/v1/aeo/numbers/br-rfb/BR-1").await.json();
    assert_eq!(shown["authorization"]["withheld_by"][0]["reference"], "RES-7", "{shown}");
    let found = api.get("/v1/search?q=BR-1").await.json();
    assert_eq!(found["operators"][0]["withheld"]["reference"], "RES-7", "{found}");

    executing::advance_to(day("2026-07-05"));
    decide(&api, "/lift", json!({ "number": "BR-1" })).await.json();
    for (on, reason) in [("2026-06-19", "due"), ("2026-07-04", "withheld"), ("2026-07-05", "due")] {
        for it in decisions(&api, on).await {
            assert_eq!(
                (&it["reason"], it["withheld"].is_null()),
                (&json!(reason), reason == "due")
            );
        }
    }
    assert_eq!(feed(&api, &cursor).await.0[0]["eligible"], true);
    assert_eq!(api.get(PATH).await.json()["total"], 0);
    let all = api.get(&format!("{PATH}?lifted=true")).await.json();
    let row = &all["withholdings"][0];
    assert_eq!([&row["earlier"][0]["action"], &row["action"]], ["withhold", "lift"]);
}

#[tokio::test]
async fn the_grounds_stay_off_the_ledger_and_leave_every_route_when_erased() {
    let api = granted();
    executing::withhold("uy-dna", tag(1), true, None);
    decide(&api, "/lift", json!({ "number": "BR-1", "reference": "LIFT-1" })).await.json();
    decide(&api, "", json!({ "number": "BR-1", "reference": "RES-7" })).await.json();
    let refused = decide(&api, "", json!({ "number": "BR-1", "reference": "RES-8" })).await;
    refused.problem(409, "already-withheld");
    for entry in &executing::withholdings()[1..] {
        let it = &entry.decision;
        assert_eq!((it.class, it.result), (ReasonClass::Examination, None));
        assert!(it.reference.starts_with("not-published/"), "{}", it.reference);
    }
    let grounds = |it: &Value| json!([it["class"], it["reference"], it["grounds"]]);
    let row = api.get(PATH).await.json()["withholdings"][0].take();
    assert_eq!(grounds(&row), json!(["security", "RES-7", "private"]));
    assert_eq!(grounds(&row["earlier"][1]), json!(["security", "LIFT-1", "private"]));
    assert_eq!(row["earlier"][0].get("grounds"), None);

    let (_, cursor) = feed(&api, &Value::Null).await;
    let path = format!("{PATH}/erase-grounds");
    let form = json!({ "number": "BR-1" });
    api.post_as(AUDITOR, &path, form.clone()).await.problem(403, "role-required");
    let erased = api.post_as(SUPERVISOR, &path, form).await.json();
    assert_eq!(erased, json!({ "erased": 2, "permanent": 1 }));
    let (items, _) = feed(&api, &cursor).await;
    assert_eq!(items.len(), 1, "a copy learns of the erasure");
    for it in decisions(&api, "2026-07-01").await.iter().chain(&items) {
        assert_eq!([&it["reason"], &it["withheld"]["grounds"]], ["withheld", "unavailable"]);
        assert!(!it.to_string().contains("RES-7"), "{it}");
    }
}

#[tokio::test]
async fn the_issuer_is_told_until_it_dismisses_that_very_decision() {
    let api = granted();
    let (_, cursor) = feed(&api, &Value::Null).await;
    executing::withhold("br-rfb", tag(2), true, None);
    let (items, _) = feed(&api, &cursor).await;
    assert_eq!([&items[0]["number"], &items[0]["withheld_by"][0]["party"]], ["UY-2", "br-rfb"]);
    let told = async || api.get("/v1/aeo/changes").await.json();
    let dismiss = async |form| {
        let answer = api.post_as(AUDITOR, "/v1/aeo/changes/dismiss", form).await;
        assert_eq!(answer.status, 204, "{}", String::from_utf8_lossy(&answer.body));
    };
    dismiss(json!({ "until_ms": TIME_MS })).await;
    let notice = told().await["withholdings"][0].clone();
    assert_eq!([&notice["action"], &notice["authorizations"][0]["number"]], ["withhold", "UY-2"]);
    let seen = json!({ "party": "br-rfb", "operator": notice["operator"], "recorded_ms": notice["recorded_ms"] });
    dismiss(json!({ "withholdings": [seen] })).await;
    assert_eq!(told().await["total_withholdings"], 0);
    executing::advance_to(day("2026-07-02"));
    executing::withhold("br-rfb", tag(2), false, None);
    assert_eq!(told().await["withholdings"][0]["action"], "lift");
}

/// Returns a node at which `BR-1` and `BR-4` are withheld, and Brazil has declared the first an
/// alias of `BR-3`.
async fn linked(revision: u32) -> Api {
    let api = granted();
    api.node.answer("revision", &revision);
    grant("br-rfb", 3, "BR-3");
    grant("br-rfb", 4, "BR-4");
    for number in ["BR-1", "BR-4"] {
        decide(&api, "", json!({ "number": number, "effective": "2026-06-20" })).await.json();
        executing::advance_to(day("2026-07-02"));
    }
    let alias =
        DeclareAlias { alias: tag(1), operator: tag(3), mode: AliasMode::Sender, identifier: None };
    call("br-rfb", "declare-alias", cbor::encode(&alias));
    executing::advance_to(day("2026-07-03"));
    api
}

/// Returns the reasons for `BR-3` by its number and its identifier, and for the identifier of
/// `BR-1`.
async fn reasons(api: &Api, on: &str) -> Value {
    let entries = ["BR-3".into(), format!("DUNS {}", duns(3)), format!("DUNS {}", duns(1))];
    let checked = api.post("/v1/aeo/check", json!({ "entries": entries, "date": on })).await.json();
    json!([0, 1, 2].map(|at| checked["rows"][at]["reason"].clone()))
}

#[tokio::test]
async fn a_withholding_extends_to_a_linked_operator_until_a_supervisor_releases_that() {
    for (revision, is_recorded) in [(5, true), (4, false)] {
        let api = linked(revision).await;
        assert_eq!(reasons(&api, "2026-06-19").await, json!(["due", "due", "due"]));
        assert_eq!(reasons(&api, "2026-06-20").await, json!(["withheld", "withheld", "withheld"]));
        assert_eq!(executing::withholdings().len(), 2 + usize::from(is_recorded));
        let benefit = format!("mra=south&partner=br-rfb&scheme=duns&identifier={}", duns(3));
        let benefit = format!("/v1/aeo/benefit/proof?{benefit}&role=exporter&type=AEOS");
        let list = json!({ "entries": ["BR-3"] });
        for proof in [api.get(&benefit).await, api.post("/v1/aeo/check/proof", list).await] {
            if is_recorded {
                assert_eq!(proof.status, 200);
            } else {
                assert!(proof.problem(409, "withholding-not-recorded").contains("BR-3"));
            }
        }

        let first = api.get(&format!("{PATH}?limit=2")).await.json();
        let next = first["next"].as_str().unwrap();
        let second = api.get(&format!("{PATH}?limit=2&after={next}")).await.json();
        assert_eq!((&second["total"], second.get("next")), (&json!(3), None));
        let of_firm = api.get(&format!("{PATH}?same_firm={}", tag(1).to_hex())).await.json();
        let row = &of_firm["withholdings"][0];
        assert_eq!([&of_firm["total"], &row["source"]["number"]], [&json!(1), &json!("BR-1")]);
        assert_eq!(row["extends"], tag(1).to_hex());
        assert_eq!(row.get("unrecorded").is_none(), is_recorded);

        let changes = || request(Method::GET, "/v1/aeo/changes", SUPERVISOR).body(Body::empty());
        let told = async || api.send(changes().unwrap()).await.json();
        assert_eq!(told().await["extensions"], json!([row]));
        let seen = json!({ "party": "uy-dna", "operator": row["operator"], "recorded_ms": row["recorded_ms"] });
        api.post_as(SUPERVISOR, "/v1/aeo/changes/dismiss", json!({ "withholdings": [seen] })).await;
        assert_eq!(told().await["total_extensions"], 0);

        // This request means a withholding of BR-3 itself, which a colleague may have lifted.
        let stale = json!({ "number": "BR-3", "ends": tag(3).to_hex() });
        decide(&api, "/lift", stale).await.problem(409, "decision-changed");
        decide(&api, "/lift", json!({ "number": "BR-3", "ends": tag(1).to_hex() })).await.json();
        for on in ["2026-06-20", "2026-07-03"] {
            assert_eq!(reasons(&api, on).await, json!(["due", "due", "withheld"]), "{revision}");
        }
    }
}

#[tokio::test]
async fn a_lifting_ends_the_extensions_and_keeps_their_past() {
    for revision in [5, 4] {
        let api = linked(revision).await;
        decide(&api, "/lift", json!({ "number": "BR-1" })).await.json();
        assert_eq!(reasons(&api, "2026-07-03").await, json!(["due", "due", "due"]));
        assert_eq!(reasons(&api, "2026-07-02").await, json!(["withheld", "withheld", "withheld"]));
        decide(&api, "/lift", json!({ "number": "BR-3" })).await.problem(409, "not-withheld");
    }
}

#[tokio::test]
async fn a_row_ends_with_its_newest_decision_even_if_that_concerns_an_earlier_period() {
    let api = granted();
    api.node.answer("revision", &5);
    grant("br-rfb", 3, "BR-3");
    for (path, number, effective, next_day) in [
        ("", "BR-1", "2026-06-01", "2026-07-02"),
        ("/lift", "BR-1", "2026-06-05", "2026-07-03"),
        ("", "BR-3", "2026-06-20", "2026-07-04"),
        ("/lift", "BR-3", "2026-06-25", "2026-07-05"),
    ] {
        decide(&api, path, json!({ "number": number, "effective": effective })).await.json();
        executing::advance_to(day(next_day));
    }
    let alias =
        DeclareAlias { alias: tag(1), operator: tag(3), mode: AliasMode::Sender, identifier: None };
    call("br-rfb", "declare-alias", cbor::encode(&alias));
    executing::advance_to(day("2026-07-06"));
    assert_eq!(reasons(&api, "2026-06-02").await[0], "withheld");

    let listed = api.get(&format!("{PATH}?lifted=true&operator={}", tag(3).to_hex())).await.json();
    let row = &listed["withholdings"][0];
    assert_eq!([&row["action"], &row["source"]["number"]], ["lift", "BR-1"]);
    let earlier = Vec::from_iter(row["earlier"].as_array().unwrap().iter().map(|it| &it["action"]));
    assert_eq!(earlier, ["withhold", "lift", "withhold"]);
}

#[tokio::test]
async fn a_decision_that_is_unclear_or_impossible_is_refused() {
    let api = granted();
    grant("cl-sna", 5, "BR-1");
    grant("cl-sna", 5, "CL-5");
    for (form, status, code, words) in [
        (json!({ "number": "BR-1" }), 400, "invalid-field", "br-rfb, cl-sna"),
        (json!({ "number": "UY-2" }), 400, "invalid-field", "suspend it"),
        (json!({ "number": "BR-9" }), 404, "unknown-authorization", "BR-9"),
        (json!({ "number": "CL-5", "result": "07".repeat(16) }), 400, "invalid-field", "your own"),
    ] {
        let detail = decide(&api, "", form).await.problem(status, code);
        assert!(detail.contains(words), "{detail}");
    }
    decide(&api, "", json!({ "number": "CL-5" })).await.problem(409, "no-arrangement");
    api.node.answer("revision", &3);
    let outdated = decide(&api, "", json!({ "number": "BR-1", "member": "br-rfb" })).await;
    assert!(outdated.problem(409, "contract-outdated").contains("release 0.5"));
}

#[tokio::test]
async fn a_backdated_suspension_is_announced_with_its_effective_time() {
    let api = granted();
    grant("br-rfb", 3, "BR-3");
    let since_ms = day("2026-06-20").start_ms();
    for (operator, effective_ms) in [(1, Some(since_ms)), (3, None)] {
        let number = format!("BR-{operator}");
        let class = ReasonClass::Security;
        let operator = tag(operator);
        let reference = String::new();
        let change = ChangeStatus { operator, number, effective_ms, class, reference };
        call("br-rfb", "suspend", cbor::encode(&change));
    }
    let changes = api.get("/v1/aeo/changes").await.json()["changes"].clone();
    assert_eq!([1, 0].map(|it| changes[it]["backdated_ms"].as_u64()), [Some(since_ms), None]);
    assert_eq!(changes[0]["authorization"]["number"], "BR-3");
}

#[tokio::test]
async fn a_reinstatement_repeats_the_backdated_period_unless_that_was_dismissed() {
    for is_dismissed in [false, true] {
        let api = granted();
        let since_ms = day("2026-06-20").start_ms();
        let change = |effective_ms| {
            cbor::encode(&ChangeStatus {
                operator: tag(1),
                number: "BR-1".into(),
                effective_ms,
                class: ReasonClass::Security,
                reference: String::new(),
            })
        };
        call("br-rfb", "suspend", change(Some(since_ms)));
        let loss = api.get("/v1/aeo/changes").await.json()["changes"][0].clone();
        assert_eq!(loss["past_losses"], Value::Null);
        if is_dismissed {
            let seen = json!({
                "member": "br-rfb", "number": "BR-1", "cause": "status", "changed_ms": loss["changed_ms"],
            });
            let form = json!({ "changes": [seen] });
            assert_eq!(api.post_as(AUDITOR, "/v1/aeo/changes/dismiss", form).await.status, 204);
        }
        executing::advance_to(day("2026-07-02"));
        call("br-rfb", "reinstate", change(None));
        let changes = api.get("/v1/aeo/changes").await.json()["changes"].clone();
        let period =
            json!([{ "cause": "status", "from_ms": since_ms, "until_ms": loss["changed_ms"] }]);
        assert_eq!(changes.as_array().unwrap().len(), 1);
        assert_eq!(changes[0]["lost"], false);
        assert_eq!(changes[0]["past_losses"], if is_dismissed { Value::Null } else { period });
    }
}

#[tokio::test]
async fn an_erasure_reaches_grounds_that_only_the_sibling_holds() {
    let first = granted();
    let second = sibling_of(&first);
    decide(&first, "", json!({ "number": "BR-1", "reference": "FILE-1" })).await.json();
    synchronize(&first, &second);
    assert_eq!(second.get(PATH).await.json()["withholdings"][0]["reference"], "FILE-1");
    executing::advance_to(day("2026-07-02"));
    decide(&first, "/lift", json!({ "number": "BR-1", "reference": "FILE-2" })).await.json();
    let counts = second
        .post_as(SUPERVISOR, &format!("{PATH}/erase-grounds"), json!({ "number": "BR-1" }))
        .await
        .json();
    assert_eq!(counts, json!({ "erased": 1, "permanent": 0, "not_held": 1 }));
    synchronize(&first, &second);
    for api in [first, second] {
        let file = api.directory.path().join("saved/member/grounds.json");
        assert!(!std::fs::read_to_string(file).unwrap().contains("FILE-"));
    }
}

#[tokio::test]
async fn a_learned_link_survives_a_restart_and_reaches_the_sibling() {
    let first = granted();
    first.node.answer("revision", &4);
    let second = sibling_of(&first);
    let branches = ["47318265000287", "47318265000368"];
    for (cnpj, number) in branches.into_iter().zip(["BRANCH-2", "BRANCH-3"]) {
        grant_to_tag("br-rfb", lookup_tag(&LOOKUP_KEY, Scheme::BrCnpj, cnpj), number);
    }
    let identifiers = json!([{ "scheme": "br-cnpj", "identifier": branches[0] }]);
    // A client that repeats the request must get the warning again.
    for _ in 0..2 {
        let tags = first.post("/v1/aeo/tags", json!({ "identifiers": identifiers })).await;
        assert_eq!(tags.headers["precinto-unconfirmed-nodes"], "2");
    }
    first.post("/v1/aeo/check", json!({ "entries": [branches[1]] })).await.json();
    decide(&first, "", json!({ "number": "BRANCH-2" })).await.json();
    let reason = async |api: &Api| {
        let checked = api.post("/v1/aeo/check", json!({ "entries": ["BRANCH-3"] })).await;
        checked.json()["rows"][0]["reason"].take()
    };
    second.node.answer("revision", &4);
    assert_eq!(reason(&second).await, "due", "the ledger shows only unrelated tags");
    synchronize(&first, &second);
    assert_eq!(reason(&second).await, "withheld");
    assert_eq!(reason(&restart(first)).await, "withheld");
}
