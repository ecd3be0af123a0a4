//! Training and evaluation.

use std::collections::BTreeMap;

use precinto_analytics::{
    DataError, Input, Parameters, Row, TrainingError, TrainingSet, card::Method,
};
use serde_json::{Value, json};

use crate::{
    DOCUMENTS, OWN, POOLED, TRAINED, codes, input, inputs, result, sample, set_of, shapes::truth,
    train, warnings,
};

fn own(documents: impl Iterator<Item = Value>) -> Result<TrainingSet, DataError> {
    set_of(documents.map(|it| input(OWN, &it)).collect())
}

#[test]
fn the_pooled_model_beats_its_baselines_on_a_sample() {
    let truth = truth(&sample(1, OWN));
    let trained = POOLED.train(Parameters::default(), Some(&truth), &mut || ()).unwrap();
    let evaluation = trained.evaluation.as_ref().unwrap();
    let recall = |method| {
        evaluation.performance_of(method).unwrap().metrics.at_percent(5).unwrap().recall.value.0
    };
    assert!(recall(Method::Pooled) > 0.3, "{evaluation:#?}");
    assert!(recall(Method::Pooled) > recall(Method::Local), "{evaluation:#?}");
    assert!((recall(Method::Random) - 0.05).abs() < 1e-9);
    let gain = evaluation.gain.as_ref().unwrap().at_percent(5).unwrap().recall.value.0;
    assert!((gain - (recall(Method::Pooled) - recall(Method::Local))).abs() < 1e-9);
    assert_eq!(warnings(&POOLED, &trained), [""; 0]);
}

#[test]
fn beyond_the_bound_the_rows_are_a_weighted_sample_with_complete_rates() {
    let all = POOLED.rows();
    let bound = all.len() / 3;
    let set = TrainingSet::new(OWN, inputs(&DOCUMENTS), Default::default(), bound).unwrap();
    let rows = set.rows();
    assert!(rows.len().abs_diff(bound) < bound / 20, "{} rows", rows.len());
    let bits = |row: &Row<'_>| ((row.record.clone(), row.line), row.features.map(f32::to_bits));
    let features: BTreeMap<_, _> = all.iter().map(bits).collect();
    assert!(rows.iter().map(bits).all(|(row, it)| features[&row] == it));
    let weights = |rows: &[Row<'_>]| {
        [false, true]
            .map(|it| rows.iter().filter(|row| row.label == it).map(|row| row.weight).sum::<f64>())
    };
    for (sampled, whole) in weights(&rows).into_iter().zip(weights(&all)) {
        assert!((sampled / whole - 1.0).abs() < 0.1, "{sampled} for {whole}");
    }
    assert_eq!((set.data_summary(), set.records()), (POOLED.data_summary(), POOLED.records()));
    assert_eq!(codes(set.warnings()), ["sampled"]);
    let trained = train(&set);
    let [sampled, whole] = [&trained, &*TRAINED].map(|it| it.evaluation.as_ref().unwrap());
    assert_eq!((&sampled.from, sampled.cases), (&whole.from, whole.cases));
    let [sampled, whole] =
        [sampled, whole].map(|it| it.performance_of(Method::Pooled).unwrap().metrics.auc);
    assert!(sampled.value > whole.low, "{sampled:?} {whole:?}");

    let few = TrainingSet::new(OWN, inputs(&DOCUMENTS), Default::default(), 100).unwrap();
    assert!(few.test_from_ms() > set.test_from_ms(), "the test period is shorter");
}

#[test]
fn the_same_results_give_the_same_bytes_in_any_order() {
    let reversed = inputs(&DOCUMENTS).into_iter().rev().collect();
    assert!(train(&set_of(reversed).unwrap()).file == TRAINED.file);
}

#[test]
fn the_evaluated_model_has_not_seen_the_test_period() {
    let first_day = TRAINED.evaluation.clone().unwrap().from;
    let rows = POOLED.rows();
    assert!(("2025-09-01".."2025-11-01").contains(&first_day.as_str()), "{first_day}");
    let later = |row: &&Row<'_>| row.day.to_string() > first_day;
    assert!(rows.iter().filter(later).all(|row| row.is_holdout));
    assert!(rows.iter().filter(|row| !row.is_holdout).count() > rows.len() / 2);
}

#[test]
fn labels_that_can_be_looked_up_raise_the_leak_warning() {
    // The outcome follows from the mass, but not in a way that small trees can learn.
    let kind = |number: u32| number * 7 % 200;
    let found = |kind: u32| kind.wrapping_mul(2_654_435_761) >> 30 == 0;
    let set = own((0..2_000).map(|it| result(it, it / 10, kind(it), found(kind(it))))).unwrap();
    let evaluation = train(&set).evaluation.unwrap();
    assert_eq!(codes(evaluation.warnings()), ["leak", "few-random-controls"]);
    assert!(evaluation.gain.is_none() && evaluation.performance_of(Method::Local).is_none());
}

#[test]
fn data_that_teaches_nothing_is_refused_or_flagged() {
    assert_eq!(own([].into_iter()).err(), Some(DataError::NoResults(0)));
    assert_eq!(own([json!({"result": "A3"})].into_iter()).err(), Some(DataError::NoResults(1)));
    for found in [false, true] {
        let error = own((0..9).map(|it| result(it, it, 0, found))).err();
        assert_eq!(error, Some(DataError::OneClass(found)));
    }
    let alike = own((0..200).map(|it| result(it, 0, 0, it < 20))).unwrap();
    let error = alike.train(Parameters::default(), None, &mut || ()).err();
    assert_eq!(error, Some(TrainingError::NoSplits));
    let early = own((0..40).map(|it| result(it, it, it, it < 3))).unwrap();
    assert_eq!(
        warnings(&early, &train(&early)),
        ["few-findings", "no-partners", "no-rates", "no-evaluation"]
    );
}

#[test]
fn the_card_says_when_random_controls_are_too_few() {
    let random = TRAINED.evaluation.as_ref().unwrap().random.as_ref().unwrap();
    assert!(random.cases > 10 && random.findings < 20 && random.metrics.is_none(), "{random:?}");
    assert!(warnings(&POOLED, &TRAINED).contains(&"few-random-controls".into()));
    assert!(TRAINED.calibration.is_none());
}

#[test]
fn results_of_a_findings_only_agreement_are_neither_rows_nor_counts() {
    let mut all = inputs(&DOCUMENTS);
    let findings = (0..500).map(|it| input("ar-arca", &result(it, it % 300, 0, true)));
    all.extend(findings.map(|it| Input { findings_only: true, ..it }));
    let set = set_of(all).unwrap();
    assert_eq!((set.data_summary().findings_only, set.records()), (500, POOLED.records()));
    assert!(train(&set).file == TRAINED.file);
}

#[test]
fn hit_rates_are_by_month_and_selecting_model() {
    let mut numbers = 0..;
    let mut selected = |day, selection: Value, code: &str| {
        let mut document = result(numbers.next().unwrap(), day, 0, false);
        document["selection"] = selection;
        document["result"] = code.into();
        input(OWN, &document)
    };
    let model = || json!({"reason": "model", "model": "risk/1"});
    let results = [
        selected(0, model(), "B1"),
        selected(30, model(), "A1"),
        selected(30, model(), "A2"),
        selected(30, model(), "A3"),
        selected(31, model(), "A1"),
        selected(3, json!({"reason": "random"}), "A1"),
        selected(3, json!({"reason": "officer"}), "B1"),
    ];
    let row = |it: &precinto_analytics::HitRate| {
        format!("{} {:?} {}/{} {}", it.month, it.model, it.findings, it.controls, it.unlabelled)
    };
    assert_eq!(
        crate::history_of(&results).hit_rates().map(|it| row(it.1)).collect::<Vec<_>>(),
        ["2025-01 None 0/1 0", "2025-01 Some(\"risk/1\") 1/3 1", "2025-02 Some(\"risk/1\") 0/1 0",]
    );
}
