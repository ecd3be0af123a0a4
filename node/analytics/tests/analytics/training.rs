//! Training and evaluation.

use std::collections::BTreeSet;

use precinto_analytics::{
    Consignment, DataError, Input, Model, Parameters, Part, TrainingSet,
    card::{Evaluation, Method, Warning},
    monitor,
};
use precinto_records::read_declaration;
use serde_json::{Value, json};

use crate::{DOCUMENTS, MODEL_FILE, OWN, POOLED, input, inputs, result, sample};

fn evaluate(set: &TrainingSet, truth: Option<&[(Consignment, bool)]>) -> Option<Evaluation> {
    let model = Model::read(&set.fit(Part::BeforeTest, Parameters::default()).unwrap()).unwrap();
    set.evaluate(&model, Parameters::default(), truth).unwrap()
}

fn truth(seed: u64, member: &str) -> Vec<(Consignment, bool)> {
    let sample = sample(seed, member);
    let reference =
        |text: String| serde_json::from_str::<Value>(&text).unwrap()["reference"].to_string();
    let irregular: BTreeSet<String> = sample.truth().map(reference).collect();
    let case = |text: String| {
        let declaration = read_declaration(text.as_bytes()).unwrap();
        let label = irregular.contains(&declaration["reference"].to_string());
        (Consignment::of_declaration(&declaration, member), label)
    };
    sample.declarations().map(case).collect()
}

fn own(documents: impl Iterator<Item = Value>) -> Result<TrainingSet, DataError> {
    TrainingSet::new(OWN, documents.map(|it| input(OWN, &it)).collect())
}

fn codes(warnings: Vec<Warning>) -> Vec<String> {
    warnings.into_iter().map(|it| it.code).collect()
}

#[test]
fn the_pooled_model_beats_its_baselines_on_a_sample() {
    let evaluation = evaluate(&POOLED, Some(&truth(1, OWN))).unwrap();
    let recall = |method| evaluation.of(method).unwrap().metrics.at(5).unwrap().recall.value.0;
    assert!(recall(Method::Pooled) > 0.3, "{evaluation:#?}");
    assert!(recall(Method::Pooled) > recall(Method::Local), "{evaluation:#?}");
    assert!((recall(Method::Random) - 0.05).abs() < 1e-9);
    let gain = evaluation.gain.as_ref().unwrap().at(5).unwrap().recall.value.0;
    assert!((gain - (recall(Method::Pooled) - recall(Method::Local))).abs() < 1e-9);
    assert_eq!((codes(evaluation.warnings()), codes(POOLED.data().warnings())), (vec![], vec![]));
}

#[test]
fn the_same_results_give_the_same_bytes_in_any_order() {
    let reversed = inputs(&DOCUMENTS).into_iter().rev().collect();
    let set = TrainingSet::new(OWN, reversed).unwrap();
    assert!(set.fit(Part::All, Parameters::default()).unwrap() == *MODEL_FILE);
}

#[test]
fn the_evaluated_model_has_not_seen_the_test_period() {
    let first_day = evaluate(&POOLED, None).unwrap().from;
    assert!(("2025-09-01".."2025-11-01").contains(&first_day.as_str()), "{first_day}");
    let later = |row: &precinto_analytics::Row<'_>| row.day.to_string() > first_day;
    assert!(POOLED.rows().filter(later).all(|row| row.holdout));
    assert!(POOLED.rows().filter(|row| !row.holdout).count() > POOLED.rows().count() / 2);
}

#[test]
fn labels_that_can_be_looked_up_raise_the_leak_warning() {
    // The outcome follows from the mass, but not in a way that small trees can learn.
    let kind = |number: u32| number * 7 % 200;
    let found = |kind: u32| kind.wrapping_mul(2_654_435_761) >> 30 == 0;
    let set = own((0..2_000).map(|it| result(it, it / 10, kind(it), found(kind(it))))).unwrap();
    let evaluation = evaluate(&set, None).unwrap();
    assert_eq!(codes(evaluation.warnings()), ["leak"]);
    assert!(evaluation.gain.is_none() && evaluation.of(Method::Local).is_none());
}

#[test]
fn data_that_teaches_nothing_is_refused_or_flagged() {
    assert_eq!(own([].into_iter()).err(), Some(DataError::NoResults(0)));
    assert_eq!(own([json!({"result": "A2"})].into_iter()).err(), Some(DataError::NoResults(1)));
    for found in [false, true] {
        let error = own((0..9).map(|it| result(it, it, 0, found))).err();
        assert_eq!(error, Some(DataError::OneClass(found)));
    }
    let two = own((0..2).map(|it| result(it, it, it, it == 0))).unwrap();
    Model::read(&two.fit(Part::All, Parameters::default()).unwrap()).unwrap();
    assert!(!two.can_fit(Part::BeforeTest));
    let early = own((0..40).map(|it| result(it, it, it, it < 3))).unwrap();
    assert_eq!(codes(early.data().warnings()), ["few-findings", "no-partners"]);
    assert_eq!(evaluate(&early, None), None, "the test period has no finding");
}

#[test]
fn results_of_a_findings_only_agreement_are_neither_rows_nor_counts() {
    let mut all = inputs(&DOCUMENTS);
    let findings = (0..500).map(|it| input("ar-arca", &result(it, it % 300, 0, true)));
    all.extend(findings.map(|it| Input { findings_only: true, ..it }));
    let set = TrainingSet::new(OWN, all).unwrap();
    assert_eq!((set.data().findings_only, set.records()), (500, POOLED.records()));
    assert!(set.fit(Part::All, Parameters::default()).unwrap() == *MODEL_FILE);
}

#[test]
fn hit_rates_are_by_month_and_selecting_model() {
    let selected = |day, selection: Value, code: &str| {
        let mut document = result(0, day, 0, false);
        (document["selection"], document["result"]) = (selection, code.into());
        input(OWN, &document).result
    };
    let model = || json!({"reason": "model", "model": "risk/1"});
    let results = [
        selected(0, model(), "B1"),
        selected(30, model(), "A1"),
        selected(30, model(), "A2"),
        selected(31, model(), "A1"),
        selected(3, json!({"reason": "random"}), "A1"),
        selected(3, json!({"reason": "officer"}), "B1"),
    ];
    let row = |it: &precinto_analytics::HitRate| {
        format!("{} {:?} {}/{} {}", it.month, it.model, it.findings, it.controls, it.unlabelled)
    };
    assert_eq!(
        monitor(results.iter()).iter().map(row).collect::<Vec<_>>(),
        ["2025-01 None 0/1 0", "2025-01 Some(\"risk/1\") 1/2 1", "2025-02 Some(\"risk/1\") 0/1 0",]
    );
}
