//! A program's proposals.

use precinto_library::{Drawn, EditError, ReviewState, ScanReview, annotate, propose};
use serde_json::{Value, json};

use crate::annotating::{ANA, BEN, CAT, at, blank, drawn, holding, schema_of};

fn guess(label: &str, x: u32) -> Drawn {
    Drawn { confidence: Some("0.31".into()), ..at(label, x) }
}

/// Turns the shapes of `author` into those that release 0.6.0 stored for a program.
fn as_program(mut scan: Value, author: &str) -> Value {
    let annotations = scan["annotations"].as_array_mut().expect("the fixture is valid").iter_mut();
    for annotation in annotations.filter(|it| it["author"] == author) {
        annotation["method"] = "tool".into();
        annotation["tool"] = "detector 1".into();
    }
    scan
}

fn state(scan: &Value) -> (ReviewState, usize) {
    let review = ScanReview::of(scan);
    (review.state, review.annotators)
}

#[test]
fn a_program_replaces_only_its_own_proposals() {
    let first = propose(&blank(), "one 1", None, &[guess("knife", 0), guess("gun", 100)]).unwrap();
    let both = propose(&first, "other 1", None, &[guess("drill", 0)]).unwrap();
    assert_eq!(propose(&both, "other 1", None, &[guess("drill", 0)]).unwrap(), both);
    let replaced = propose(&both, "one 1", None, &[]).unwrap();
    let [kept] = &replaced["annotations"].as_array().unwrap()[..] else { panic!("{replaced}") };
    assert_eq!(json!([kept["tool"], kept["confidence"]]), json!(["other 1", "0.31"]));
    assert_eq!((state(&both), ScanReview::of(&both).proposals.len()), ((ReviewState::None, 0), 3));
    assert_eq!(annotate(&both, ANA, None, &[guess("gun", 0)]), Err(EditError::ConfidenceOfPerson));
}

#[test]
fn the_vote_that_an_earlier_release_counted_for_a_program_is_ignored() {
    let knife = [at("knife", 0)];
    let tie = as_program(drawn(&[(CAT, &knife), (ANA, &[at("gun", 0)]), (BEN, &knife)]), CAT);
    let alarm = as_program(drawn(&[(CAT, &knife), (ANA, &[]), (BEN, &[])]), CAT);
    let copied = as_program(drawn(&[(CAT, &knife), (ANA, &knife)]), CAT);
    let expected =
        [(ReviewState::Contested, 2), (ReviewState::Reviewed, 2), (ReviewState::Proposed, 1)];
    for (scan, expected) in [tie, alarm, copied].iter().zip(expected) {
        assert_eq!((state(scan), holding(scan).len()), (expected, 0));
        let rewritten = propose(scan, "other 1", None, &[guess("gun", 200)]).unwrap();
        assert_eq!((state(&rewritten), schema_of(&rewritten) <= 3), (expected, true));
    }
}

#[test]
fn guesses_that_a_person_has_checked_are_that_persons_answer() {
    let mut checked = as_program(drawn(&[(ANA, &[at("gun", 0)])]), ANA);
    assert_eq!(state(&checked), (ReviewState::None, 0));
    checked["annotations"][0]["review"] = "accepted".into();
    assert_eq!((state(&checked), holding(&checked).len()), ((ReviewState::Reviewed, 1), 1));
    assert_eq!(state(&annotate(&checked, BEN, None, &[]).unwrap()), (ReviewState::Contested, 2));
}

#[test]
fn the_program_that_drew_a_synthetic_scan_knows_its_content() {
    let mut scan = as_program(drawn(&[(ANA, &[at("gun", 0)])]), ANA);
    scan["device"] = json!({"maker": "Detector", "model": "1 portal"});
    assert_eq!(state(&scan), (ReviewState::None, 0));
    scan["nature"] = "synthetic".into();
    assert_eq!(state(&scan), (ReviewState::Proposed, 1));
}

#[test]
fn a_partner_does_not_count_a_program_whatever_fields_are_withheld() {
    let scan = propose(&drawn(&[(ANA, &[])]), "one 1", None, &[guess("gun", 0)]).unwrap();
    for lists in [&["annotations"][..], &["answers"], &["annotations", "answers"]] {
        let mut copy = scan.clone();
        for list in lists {
            for entry in copy[list].as_array_mut().unwrap() {
                let fields = entry.as_object_mut().unwrap();
                fields.retain(|name, _| !["author", "method", "tool"].contains(&name.as_str()));
            }
        }
        assert_eq!(state(&copy), (ReviewState::Proposed, 1), "{lists:?}");
    }
}
