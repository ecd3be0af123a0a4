//! Annotation, review and adjudication.

use precinto_library::{
    Decision, Drawn, EditError, LabelTableName, ReviewState, Ruling, ScanReview, adjudicate,
    annotate,
};
use precinto_records::{Checker, RecordType, Schema, Tables};
use serde_json::{Value, json};

pub(crate) const ANA: &str = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
pub(crate) const BEN: &str = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";
pub(crate) const CAT: &str = "cccccccccccccccccccccccccccccccc";
pub(crate) const DAN: &str = "dddddddddddddddddddddddddddddddd";

/// Returns the example record without its annotations.
pub(crate) fn blank() -> Value {
    let example = Schema::newest(RecordType::ReferenceData).example;
    let mut document: Value = serde_json::from_str(example).expect("the example is JSON");
    for name in ["annotations", "agreement", "consensus"] {
        document.as_object_mut().expect("a record is an object").remove(name);
    }
    document
}

/// Returns a box of 30 by 10 pixels.
pub(crate) fn at(label: &str, x: u32) -> Drawn {
    let shape = json!({"box": {"x": x.to_string(), "y": "0", "width": "30", "height": "10"}});
    Drawn { image: 0, label: label.into(), shape, confidence: None }
}

fn polygon(corners: impl IntoIterator<Item = (u32, u32)>) -> Drawn {
    let corner = |(x, y): (u32, u32)| json!({"x": x.to_string(), "y": y.to_string()});
    Drawn {
        shape: json!({"polygon": Vec::from_iter(corners.into_iter().map(corner))}),
        ..at("gun", 0)
    }
}

pub(crate) fn drawn(work: &[(&str, &[Drawn])]) -> Value {
    let add = |document, (author, shapes): &(&str, &[Drawn])| {
        annotate(&document, author, None, shapes).expect("the shapes are valid")
    };
    work.iter().fold(blank(), add)
}

fn decide(
    document: &Value,
    by: &str,
    accept: &[&str],
    reject: &[&str],
) -> Result<Value, EditError> {
    let [accept, reject] =
        [accept, reject].map(|ids| Vec::from_iter(ids.iter().map(|it| it.to_string())));
    rule(document, by, Ruling::Choice { accept: &accept, reject: &reject })
}

pub(crate) fn rule(document: &Value, by: &str, ruling: Ruling<'_>) -> Result<Value, EditError> {
    let decided = "2026-12-01T00:00:00Z";
    adjudicate(
        document,
        &Decision {
            adjudicator: by,
            role: "officer",
            decided_at: decided,
            taxonomy: None,
            ruling,
            reason: None,
        },
    )
}

/// Returns the version of the oldest schema under which a document is valid.
pub(crate) fn schema_of(document: &Value) -> u32 {
    let text = document.to_string();
    let checker = Checker::new(Tables::default());
    let check = |schema| checker.check(schema, text.as_bytes(), 1_800_000_000_000);
    assert_eq!(check(Schema::newest(RecordType::ReferenceData)).err(), None);
    let mut schemas = Schema::ALL.iter().filter(|it| it.record_type == RecordType::ReferenceData);
    schemas.find(|it| check(it).is_ok()).expect("the newest schema fits").version
}

/// Returns the consensus shapes, each as its label and left edge.
pub(crate) fn holding(document: &Value) -> Vec<String> {
    let consensus = ScanReview::of(document).consensus;
    let all = document["annotations"].as_array().into_iter().flatten();
    let holding = all.filter(|it| consensus.iter().any(|id| it["id"] == *id));
    let text = |it: &Value| it.as_str().unwrap_or_default().to_owned();
    holding.map(|it| format!("{} {}", text(&it["label"]), text(&it["shape"]["box"]["x"]))).collect()
}

fn outcome(document: &Value) -> (ReviewState, Vec<String>) {
    let review = ScanReview::of(document);
    (review.state, review.consensus)
}

#[test]
fn one_annotator_proposes_and_a_second_one_confirms() {
    assert_eq!(outcome(&blank()), (ReviewState::None, vec![]));
    assert_eq!(outcome(&drawn(&[(ANA, &[at("gun", 0)])])), (ReviewState::Proposed, vec![]));
    let both = drawn(&[(ANA, &[at("gun", 0)]), (BEN, &[at("gun", 10)])]);
    assert_eq!(outcome(&both), (ReviewState::Reviewed, vec!["a1".into()]));
    assert_eq!(both["agreement"], json!({"measure": "mean-iou", "value": "0.5", "annotators": 2}));
    assert_eq!(schema_of(&both), 1);
    let apart = drawn(&[(ANA, &[at("gun", 0)]), (BEN, &[at("gun", 11)])]);
    assert_eq!(outcome(&apart), (ReviewState::Contested, vec![]));
    assert_eq!(apart["agreement"]["value"], "0");
    assert_eq!(schema_of(&apart), 1);
}

#[test]
fn polygons_overlap_by_their_area() {
    let square = polygon([(0, 0), (20, 0), (20, 20), (0, 20)]);
    let diamond = polygon([(10, 0), (20, 10), (10, 20), (0, 10)]);
    let cut = polygon([(0, 0), (20, 0), (20, 10), (10, 20), (0, 20)]);
    let bow_tie = polygon([(0, 0), (20, 20), (20, 0), (0, 20)]);
    for (other, overlap) in
        [(diamond, "0.5"), (cut, "0.875"), (bow_tie, "0.5"), (square.clone(), "1")]
    {
        let both = drawn(&[(ANA, std::slice::from_ref(&square)), (BEN, &[other])]);
        assert_eq!(both["agreement"]["value"], overlap);
    }
}

#[test]
fn an_annotator_who_sees_nothing_counts_once() {
    let contested = drawn(&[(ANA, &[at("gun", 0)]), (BEN, &[])]);
    assert_eq!(outcome(&contested), (ReviewState::Contested, vec![]));
    assert_eq!(annotate(&contested, BEN, None, &[]).unwrap(), contested);
    let convinced = annotate(&contested, BEN, None, &[at("gun", 0)]).unwrap();
    assert_eq!(
        (ScanReview::of(&convinced).annotators, outcome(&convinced).0),
        (2, ReviewState::Reviewed)
    );
    assert_eq!(drawn(&[(ANA, &[at("gun", 0)]), (ANA, &[])]), drawn(&[(ANA, &[])]));
    assert_eq!(convinced.get("answers"), None, "the scan fits the first schema again");
}

#[test]
fn two_empty_answers_are_a_reviewed_clean_scan() {
    let mut unexamined = blank();
    unexamined["goods"] = json!({});
    let first = annotate(&unexamined, ANA, None, &[]).unwrap();
    let second = annotate(&first, BEN, None, &[]).unwrap();
    assert_eq!(annotate(&first, ANA, None, &[]).unwrap(), first);
    let summary = |document| {
        let review = ScanReview::of(document);
        (review.state, review.annotators, review.clean)
    };
    assert_eq!(summary(&unexamined), (ReviewState::None, 0, false));
    assert_eq!(summary(&first), (ReviewState::Proposed, 1, false));
    assert_eq!(summary(&second), (ReviewState::Reviewed, 2, true));
    assert_eq!(ScanReview::of(&second).authors, [ANA, BEN]);
    assert_eq!(schema_of(&second), 3);

    let mut imported = first.clone();
    imported["answers"][0]["review"] = "accepted".into();
    assert_eq!(summary(&imported), (ReviewState::Reviewed, 1, true));
    assert!(!ScanReview::of(&drawn(&[(ANA, &[]), (BEN, &[])])).clean, "the record lists narcotics");
}

#[test]
fn an_agreed_object_is_clean_only_if_the_cargo_was_opened() {
    let mut scan = drawn(&[(ANA, &[at("gun", 0)]), (BEN, &[at("gun", 1)])]);
    scan["goods"] = json!({"irregularities": []});
    assert!(!ScanReview::of(&scan).clean);
    scan["goods"]["confirmed"] = "opened".into();
    assert!(ScanReview::of(&scan).clean);
}

#[test]
fn a_stored_scan_keeps_its_state_until_the_next_answer() {
    let knife = [at("knife", 0)];
    let mut stored =
        drawn(&[(ANA, &knife), (BEN, &knife), (CAT, &[at("knife", 0), at("gun", 100)])]);
    assert_eq!(outcome(&stored).0, ReviewState::Contested);
    stored.as_object_mut().unwrap().remove("answers");
    assert_eq!((outcome(&stored).0, schema_of(&stored)), (ReviewState::Reviewed, 1));
    assert_eq!(annotate(&stored, ANA, None, &knife).unwrap(), stored);
    assert_eq!(outcome(&annotate(&stored, DAN, None, &knife).unwrap()).0, ReviewState::Contested);
}

#[test]
fn the_majority_of_three_settles_an_object() {
    let three = drawn(&[(ANA, &[at("gun", 0)]), (BEN, &[at("drill", 1)]), (CAT, &[at("gun", 2)])]);
    assert_eq!(outcome(&three), (ReviewState::Reviewed, vec!["a1".into()]));
    assert!(ScanReview::of(&three).objects.iter().all(|it| it.settled && !it.unanimous));
}

#[test]
fn an_adjudicator_decides_every_disputed_object() {
    let ana = [at("gun", 0), at("gun", 100), at("pallet", 200)];
    let contested = drawn(&[(ANA, &ana), (BEN, &[at("drill", 1), at("pallet", 200)])]);
    let refusal =
        |by, accept: &[&str], reject: &[&str]| decide(&contested, by, accept, reject).unwrap_err();
    assert_eq!(refusal(BEN, &["a4"], &["a2"]), EditError::OwnAnnotation("a4".into()));
    assert_eq!(refusal(CAT, &["a4"], &[]), EditError::Undecided("a2".into()));
    assert_eq!(refusal(CAT, &["a1", "a4"], &["a2"]), EditError::Undecided("a1, a4".into()));
    assert_eq!(refusal(CAT, &["a4"], &["a1", "a2"]), EditError::Undecided("a1, a4".into()));
    assert_eq!(refusal(CAT, &["a4"], &["a2", "a3"]), EditError::NotDisputed("a3".into()));

    let decided = decide(&contested, CAT, &["a4"], &["a2"]).unwrap();
    assert_eq!(outcome(&decided), (ReviewState::Adjudicated, vec!["a4".into(), "a3".into()]));
    assert_eq!(decided["adjudication"]["contested"], json!(["a1", "a4", "a2"]));
    assert_eq!(schema_of(&decided), 1);
    assert_eq!(
        annotate(&decided, ANA, None, &ana).unwrap(),
        decided,
        "the same shapes change nothing"
    );
    assert_eq!(annotate(&decided, ANA, None, &ana[..2]), Err(EditError::Adjudicated));
    assert_eq!(decide(&blank(), CAT, &[], &[]), Err(EditError::NothingToDecide));
    let unseen = drawn(&[(ANA, &[at("gun", 0)]), (BEN, &[])]);
    assert_eq!(decide(&unseen, BEN, &[], &["a1"]), Err(EditError::NoThirdPerson));
}

#[test]
fn shapes_need_a_taxonomy() {
    let table = LabelTableName { table: "other".into(), version: "1".into() };
    let mut without = blank();
    without.as_object_mut().unwrap().remove("taxonomy");
    assert_eq!(annotate(&without, ANA, None, &[at("gun", 0)]), Err(EditError::NoTaxonomy));
    let named = annotate(&without, ANA, Some(&table), &[at("gun", 0)]).unwrap();
    assert_eq!(named["taxonomy"], json!({"table": "other", "version": "1"}));
}

#[test]
fn withheld_fields_never_create_a_consensus() {
    let both = drawn(&[(ANA, &[at("gun", 0)]), (BEN, &[at("gun", 1)])]);
    let without = |field: &str| {
        let mut document = both.clone();
        for annotation in document["annotations"].as_array_mut().unwrap() {
            annotation.as_object_mut().unwrap().remove(field);
        }
        outcome(&document)
    };
    assert_eq!(without("author"), (ReviewState::Reviewed, vec!["a1".into()]));
    for field in ["id", "image", "label", "shape"] {
        assert_eq!(without(field), (ReviewState::Contested, vec![]), "{field}");
    }
    assert_eq!(outcome(&json!({"annotations": [null, 1]})), (ReviewState::Proposed, vec![]));
}

#[test]
fn limits_are_refused() {
    assert_eq!(annotate(&blank(), ANA, None, &vec![at("gun", 0); 5001]), Err(EditError::TooMany));
    let stacked = vec![at("gun", 0); 500];
    assert_eq!(
        annotate(&drawn(&[(ANA, &stacked)]), BEN, None, &stacked),
        Err(EditError::TooComplex)
    );
}
