//! An adjudicator's own shapes.

use precinto_library::{EditError, LabelTableName, ReviewState, Ruling, ScanReview, annotate};
use serde_json::json;

use crate::annotating::{ANA, BEN, CAT, DAN, at, drawn, holding, rule, schema_of};

#[test]
fn the_adjudicator_adds_moves_and_relabels_shapes() {
    let seen = [at("knife", 0), at("drill", 200)];
    let reviewed = drawn(&[(ANA, &seen), (BEN, &seen)]);
    let shapes = [at("knife", 3), at("gun", 100), at("gun", 200)];
    let decided = rule(&reviewed, CAT, Ruling::Shapes(&shapes)).unwrap();
    let review = ScanReview::of(&decided);
    assert_eq!(review.state, ReviewState::Adjudicated);
    assert_eq!(holding(&decided), ["knife 3", "gun 100", "gun 200"]);
    assert_eq!((review.annotators, review.overlap), (2, Some(1.0)), "the adjudicator has no vote");
    assert_eq!(review.authors, [ANA, BEN]);
    assert_eq!(decided["adjudication"]["contested"], json!(["a2", "a4"]));
    assert_eq!(schema_of(&decided), 1);
    assert_eq!(rule(&decided, CAT, Ruling::Shapes(&shapes)).unwrap(), decided);

    let again = rule(&decided, DAN, Ruling::Shapes(&[at("gun", 100)])).unwrap();
    assert_eq!(holding(&again), ["gun 100"]);
    assert_eq!(again["annotations"].as_array().unwrap().len(), 5);
    let choice = Ruling::Choice { accept: &[], reject: &[] };
    assert_eq!(rule(&decided, DAN, choice), Err(EditError::HasFinalShapes));
}

#[test]
fn two_overlapping_final_shapes_both_hold() {
    let contested = drawn(&[(ANA, &[at("knife", 0)]), (BEN, &[at("gun", 2)])]);
    let decided = rule(&contested, CAT, Ruling::Shapes(&[at("knife", 0), at("knife", 2)])).unwrap();
    assert_eq!(holding(&decided), ["knife 0", "knife 2"]);
}

#[test]
fn the_adjudicator_is_a_third_person_whose_own_answer_is_replaced() {
    let gun = [at("gun", 0)];
    let two = drawn(&[(ANA, &gun), (BEN, &[])]);
    for party in [ANA, BEN] {
        assert_eq!(rule(&two, party, Ruling::Shapes(&gun)), Err(EditError::NoThirdPerson));
    }
    let three = drawn(&[(ANA, &[]), (BEN, &[]), (CAT, &gun)]);
    assert_eq!(ScanReview::of(&three).state, ReviewState::Contested);
    let decided = rule(&three, CAT, Ruling::Shapes(&gun)).unwrap();
    assert_eq!(holding(&decided), ["gun 0"]);
    assert_eq!((ScanReview::of(&decided).annotators, schema_of(&decided)), (2, 3));
    let cleared = rule(&decided, DAN, Ruling::Shapes(&[])).unwrap();
    assert_eq!(cleared, drawn(&[(ANA, &[]), (BEN, &[])]));
}

#[test]
fn only_a_new_adjudication_changes_an_adjudicated_scan() {
    let knife = [at("knife", 0)];
    let reviewed = drawn(&[(ANA, &knife), (BEN, &knife)]);
    for shapes in [&[at("gun", 0)][..], &[]] {
        let decided = rule(&reviewed, CAT, Ruling::Shapes(shapes)).unwrap();
        assert_eq!(ScanReview::of(&decided).state, ReviewState::Adjudicated);
        for (author, answer) in
            [(DAN, &knife[..]), (DAN, &[]), (ANA, &[at("knife", 1)]), (CAT, &knife)]
        {
            assert_eq!(annotate(&decided, author, None, answer), Err(EditError::Adjudicated));
        }
        assert_eq!(holding(&rule(&decided, DAN, Ruling::Shapes(&knife)).unwrap()), ["knife 0"]);
    }
}

#[test]
fn a_move_to_another_table_keeps_the_decision() {
    let knife = [at("knife", 0)];
    let decided = rule(&drawn(&[(ANA, &knife), (BEN, &[])]), CAT, Ruling::Shapes(&knife)).unwrap();
    let table = LabelTableName { table: "other".into(), version: "2".into() };
    let mut moved = annotate(&decided, ANA, Some(&table), &knife).unwrap();
    assert_eq!(moved["taxonomy"], json!({"table": "other", "version": "2"}));
    moved["taxonomy"] = decided["taxonomy"].clone();
    assert_eq!(moved, decided);
}
