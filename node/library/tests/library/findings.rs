//! The join of a scan with its control results.

use precinto_library::{FindingState, NearbyResult, Ruling, ScanCargo, ScanResults};
use precinto_protocol::{
    aeo::Date,
    hash::Hash,
    records::{ControlFacts, Finding, Month, RecordId, Version, WithdrawalReason},
};
use precinto_records::{Facts, category_of};
use serde_json::{Value, json};

use crate::{
    annotating::{ANA, BEN, CAT, at, blank, drawn, rule},
    catalogue::version_of,
};

fn scan(changes: Value) -> ScanCargo {
    let mut document = blank();
    document["goods"] = json!({});
    document["captured"] = "2026-03-01T10:00:00Z".into();
    document["entered"] = document["captured"].clone();
    document["identifiers"] = json!([{"scheme": "container", "value": "MSKU9070323"}]);
    document.as_object_mut().expect("the fixture is valid").remove("control_result");
    document
        .as_object_mut()
        .expect("the fixture is valid")
        .extend(changes.as_object().expect("the fixture is valid").clone());
    let version = Version { tags: vec![Hash::ZERO], ..version_of(("uy", 1), &document) };
    ScanCargo::read(&version, &document, &[])
}

fn result(day: &str, irregularity: &str) -> NearbyResult {
    let facts = Facts::Control(ControlFacts {
        month: Month::of(Date::parse(day).expect("the fixture is valid")),
        finding: Finding::Discrepancy,
        chapter: 48,
        categories: vec![category_of(irregularity).expect("the fixture is valid")],
    });
    let document = json!({
        "reference": "R-1", "controlled": format!("{day}T09:00:00Z"), "lines": [{"hs": "480411"}],
        "identifiers": [{"scheme": "container", "value": "MSKU9070323"}],
        "irregularities": [{"type": irregularity}],
    });
    NearbyResult {
        version: Version { facts, tags: vec![Hash::ZERO], ..version_of(("uy", 2), &blank()) },
        is_usable: true,
        shown: Some(document.clone()),
        document: Some(document),
    }
}

fn seizure() -> NearbyResult {
    result("2026-03-02", "firearms")
}

fn join(scan: &ScanCargo, member: &str, result: NearbyResult) -> ScanResults {
    scan.join(member, &Vec::from_iter(Some(result).filter(|it| scan.may_concern(&it.version))))
}

#[test]
fn a_finding_is_open_if_images_can_show_it_and_it_concerns_the_cargo() {
    let plain = scan(json!({}));
    for (day, irregularity, is_open) in [
        ("2026-03-02", "firearms", true),
        ("2026-03-31", "undeclared-goods", true),
        ("2026-01-31", "hidden-compartment", true),
        ("2026-04-01", "firearms", false),
        ("2026-01-30", "firearms", false),
        ("2026-03-02", "undervaluation", false),
        ("2026-03-02", "wrong-weight", false),
    ] {
        let joined = join(&plain, "uy", result(day, irregularity));
        assert_eq!((joined.is_open, joined.needs_mark), (is_open, is_open), "{day} {irregularity}");
    }
    assert!(join(&plain, "uy", result("2026-03-02", "undervaluation")).hs.contains("480411"));

    let parcel = json!([{"scheme": "parcel", "value": "RR123456785UY"}]);
    let mut late = result("2026-09-01", "drugs");
    late.document.as_mut().unwrap()["identifiers"] = parcel.clone();
    assert!(join(&scan(json!({"identifiers": parcel})), "uy", late).is_open);
}

#[test]
fn a_person_closes_a_finding_by_stating_the_threat_or_dismissing_it() {
    let state = |changes| join(&scan(changes), "uy", seizure()).findings[0].state;
    let link = RecordId([2; 16]).to_string();
    let goods = |irregularity: &str| json!({"irregularities": [irregularity]});
    assert_eq!(state(json!({"goods": goods("firearms")})), FindingState::Stated);
    assert_eq!(state(json!({"goods": goods("other-weapons")})), FindingState::Open);
    assert_eq!(state(json!({"goods": goods("tobacco")})), FindingState::Open);
    assert_eq!(
        state(json!({"goods": goods("tobacco"), "control_result": link})),
        FindingState::Stated
    );
    assert_eq!(state(json!({"control_result": link})), FindingState::Open);

    let key = join(&scan(json!({})), "uy", seizure()).findings.remove(0).key;
    let dismissed = scan(json!({"dismissed_findings": [key], "open_finding": true}));
    let joined = join(&dismissed, "uy", seizure());
    assert_eq!((joined.findings[0].state, joined.needs_mark), (FindingState::Dismissed, false));
    assert!(join(&dismissed, "uy", result("2026-03-02", "drugs")).is_open, "another threat");
}

#[test]
fn shapes_from_before_a_finding_need_a_confirmation_or_an_adjudication() {
    let knife = [at("knife", 0)];
    let reviewed = drawn(&[(ANA, &knife), (BEN, &knife)]);
    let adjudicated = rule(&reviewed, CAT, Ruling::Shapes(&[at("gun", 0)])).unwrap();
    let finding = |shapes: &Value, mut changes: Value| {
        for name in ["annotations", "agreement", "consensus", "adjudication"] {
            shapes.get(name).inspect(|it| changes[name] = Value::clone(it));
        }
        changes["goods"] = json!({"irregularities": ["firearms"]});
        join(&scan(changes), "uy", seizure()).findings.remove(0)
    };
    let unconfirmed = finding(&reviewed, json!({"open_finding": true}));
    assert_eq!((unconfirmed.state, unconfirmed.state.is_open()), (FindingState::Unconfirmed, true));
    for (shapes, changes) in [
        (&reviewed, json!({})),
        (&reviewed, json!({"open_finding": true, "dismissed_findings": [unconfirmed.key]})),
        (&adjudicated, json!({"open_finding": true})),
    ] {
        assert_eq!(finding(shapes, changes).state, FindingState::Stated);
    }
}

#[test]
fn the_mark_outlasts_an_expired_result_but_not_a_mistaken_one() {
    let marked = scan(json!({"open_finding": true}));
    let expired = || NearbyResult { is_usable: false, document: None, shown: None, ..seizure() };
    let joined = join(&marked, "uy", expired());
    assert_eq!(
        (joined.is_open, joined.needs_mark, &joined.findings[0].result),
        (true, true, &None)
    );
    assert!(join(&scan(json!({})), "uy", expired()).findings.is_empty());

    let mut withdrawn = expired();
    withdrawn.version.withdrawn = Some(WithdrawalReason::Mistake);
    let joined = join(&marked, "uy", withdrawn);
    assert_eq!((joined.is_open, joined.needs_mark), (false, false));
    assert!(marked.join("br", &[]).is_open, "a partner without the result follows the mark");
}
