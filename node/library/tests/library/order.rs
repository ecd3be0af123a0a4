//! The order of the annotators' answers never matters, and a program's proposals change nothing.

use precinto_library::{Drawn, EditError, ReviewState, Ruling, ScanReview, annotate, propose};
use proptest::{option::weighted, prelude::*, sample::select};
use serde_json::Value;

use crate::annotating::{ANA, BEN, CAT, DAN, at, blank, holding, rule, schema_of};

const AUTHORS: [&str; 4] = [ANA, BEN, CAT, DAN];
const ADJUDICATOR: &str = "eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee";

/// Generates an annotator's shapes for two objects. There are few offsets, which causes many ties
/// and some shapes that do not match.
fn answer() -> impl Strategy<Value = Vec<Drawn>> {
    let shape = |left: u32| {
        let label = select(&["gun", "gun", "gun", "drill"][..]);
        let offset = select(&[0, 0, 4, 4, 8, 12][..]);
        weighted(0.9, (label, offset).prop_map(move |(label, offset)| at(label, left + offset)))
    };
    let shapes = [shape(0), shape(100)].prop_map(|it| it.into_iter().flatten().collect());
    prop_oneof![1 => Just(Vec::new()), 3 => shapes]
}

/// Returns all permutations of the numbers below `count`.
fn orders(count: usize) -> Vec<Vec<usize>> {
    let Some(last) = count.checked_sub(1) else { return vec![Vec::new()] };
    let mut all = Vec::new();
    for shorter in orders(last) {
        for position in 0..count {
            let mut order = shorter.clone();
            order.insert(position, last);
            all.push(order);
        }
    }
    all
}

/// Returns all that the gallery and a training set take from a scan's review.
fn outcome(scan: &Value) -> impl PartialEq + std::fmt::Debug + use<> {
    let ScanReview { state, clean, annotators, authors, overlap, objects, .. } =
        ScanReview::of(scan);
    (state, clean, annotators, authors, overlap, objects.len(), holding(scan))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn every_order_gives_the_same_state_and_the_same_shapes(
        answers in prop::collection::vec(answer(), 2..=4),
        earlier in answer(),
        finals in answer(),
        guesses in prop::collection::vec(answer(), 5),
    ) {
        let mut results = Vec::new();
        let mut scan = blank();
        for order in orders(answers.len()) {
            // The first person also changes an earlier answer.
            scan = annotate(&blank(), AUTHORS[order[0]], None, &earlier).unwrap();
            for at in order {
                scan = annotate(&scan, AUTHORS[at], None, &answers[at]).unwrap();
            }
            results.push((ScanReview::of(&scan).state, holding(&scan), scan["agreement"].clone()));
        }
        prop_assert!(results.iter().all(|it| *it == results[0]), "{results:?}");

        let review = ScanReview::of(&scan);
        prop_assert_eq!(review.annotators, answers.len());
        let lacks_majority = review.objects.iter().any(|it| 2 * it.annotations.len() <= answers.len());
        prop_assert!(!lacks_majority || review.state == ReviewState::Contested);
        prop_assert_eq!(schema_of(&scan) == 3, scan.get("answers").is_some());

        let decided = rule(&scan, ADJUDICATOR, Ruling::Shapes(&finals)).unwrap();
        prop_assert_eq!(holding(&decided).len(), finals.len());
        prop_assert!(ScanReview::of(&decided).objects.iter().all(|it| it.settled));
        prop_assert!(schema_of(&decided) >= schema_of(&scan));

        // One of two programs acts before each answer, and after the adjudication.
        let guess = |scan: &Value, step: usize| {
            propose(scan, ["one 1", "other 1"][step % 2], None, &guesses[step]).unwrap()
        };
        let mut plain = blank();
        let mut guessed = blank();
        for (step, shapes) in answers.iter().enumerate() {
            guessed = guess(&guessed, step);
            prop_assert_eq!(outcome(&guessed), outcome(&plain));
            [plain, guessed] = [plain, guessed].map(|it| annotate(&it, AUTHORS[step], None, shapes).unwrap());
            prop_assert_eq!(outcome(&guessed), outcome(&plain));
            prop_assert!(schema_of(&guessed) <= 3);
        }
        [plain, guessed] = [plain, guessed].map(|it| rule(&it, ADJUDICATOR, Ruling::Shapes(&finals)).unwrap());
        guessed = guess(&guessed, 4);
        prop_assert_eq!(outcome(&guessed), outcome(&plain));
        prop_assert!(schema_of(&guessed) <= 3);
        if guessed.get("adjudication").is_some() {
            let late = annotate(&guessed, &"f".repeat(32), None, &earlier);
            prop_assert_eq!(late, Err(EditError::Adjudicated));
        }
    }
}
