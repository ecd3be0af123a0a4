//! Features and counts.

use precinto_analytics::{Consignment, ControlResult, Counts, FEATURES, TrainingSet};
use serde_json::{Value, json};

use crate::{DOCUMENTS, OWN, POOLED, input, inputs, result};

fn feature(counts: &Counts, declaration: &Value, name: &str) -> f32 {
    let features = counts.features_by_line(&Consignment::of_declaration(declaration, OWN))[0].1;
    features[FEATURES.iter().position(|it| it.name == name).unwrap()]
}

/// Rewrites everything that became known from a day on; no row up to that day may notice.
#[test]
fn no_feature_sees_the_future() {
    for day in ["2025-02-10", "2025-07-01", "2025-11-20"] {
        let mut changed = DOCUMENTS.clone();
        for (_, document) in &mut changed {
            let on = |field: &str| document[field].as_str().unwrap()[..10].to_owned();
            let (controlled, entered) = (on("controlled"), on("entered"));
            // The members' time zones differ, so a partner's day may begin before the own one.
            if entered.as_str() > day {
                document["result"] = if document["result"] == "A1" { "B1" } else { "A1" }.into();
            }
            if controlled.as_str() > day {
                document["lines"] = json!([{"line": 1, "hs": "851713", "net_mass": "0.001"}]);
            }
        }
        let rows = |set: &TrainingSet, up_to_the_day: bool| -> std::collections::BTreeMap<_, _> {
            let rows =
                set.rows().filter(|row| (row.day.to_string().as_str() <= day) == up_to_the_day);
            rows.map(|it| {
                ((it.record.owner.clone(), it.record.id, it.line), it.features.map(f32::to_bits))
            })
            .collect()
        };
        let changed = TrainingSet::new(OWN, inputs(&changed)).unwrap();
        let (before, after) = (rows(&POOLED, true), rows(&changed, true));
        let compared =
            before.iter().filter_map(|(key, features)| Some((features, after.get(key)?)));
        assert!(compared.inspect(|(a, b)| assert_eq!(a, b, "{day}")).count() > 200);
        assert_ne!(rows(&POOLED, false), rows(&changed, false));
    }
}

#[test]
fn a_row_sees_neither_its_own_day_nor_a_late_entry() {
    let mut late = result(2, 0, 0, true);
    late["entered"] = "2025-01-06T00:00:00Z".into();
    let mut other = result(3, 0, 0, false);
    other["lines"][0]["hs"] = "090111".into();
    let documents = [
        result(0, 0, 0, true),
        result(1, 0, 0, true),
        late,
        other,
        result(4, 5, 0, false),
        result(5, 6, 0, false),
    ];
    let set = TrainingSet::new(OWN, documents.iter().map(|it| input(OWN, it)).collect()).unwrap();
    let mut rates: Vec<_> = set.rows().map(|row| (row.day, row.features[3])).collect();
    rates.sort_by_key(|it| it.0);
    // (findings / overall rate + 10) / (controls + 10), where the overall rate is (findings + 1) / (controls + 2).
    let expected = [1.0, 1.0, 1.0, 1.0, (2.0 / 0.6 + 10.0) / 12.0, (3.0 * 7.0 / 4.0 + 10.0) / 14.0];
    assert_eq!(rates.iter().map(|it| it.1).collect::<Vec<_>>(), expected.map(|it: f64| it as f32));
}

#[test]
fn removing_results_undoes_adding_them() {
    let results: Vec<_> = inputs(&DOCUMENTS).into_iter().map(|it| it.result).collect();
    let (mut all, mut half) = (Counts::default(), Counts::default());
    results.iter().for_each(|it| all.add(it));
    results.iter().step_by(2).rev().for_each(|it| half.add(it));
    results.iter().skip(1).step_by(2).for_each(|it| all.remove(it));
    assert!(all == half && half.results() > 1_000);
    results.iter().step_by(2).for_each(|it| all.remove(it));
    assert!(all == Counts::default(), "nothing of a removed result stays in memory");
}

#[test]
fn operators_link_across_members_and_offices_do_not() {
    let with = |identifier: &str| {
        let mut document = result(0, 0, 0, true);
        document["office"] = "10".into();
        document["operators"] =
            json!([{"role": "seller", "scheme": "uy-rut", "value": identifier}]);
        document
    };
    let mut counts = Counts::default();
    counts.add(&ControlResult::read(&with("21.403302/0011"), "br-rfb", 0));
    let rate = |name| feature(&counts, &with("214033020011"), name);
    assert!(rate("rate_exporter") > 1.0 && rate("rate_exporter_hs6") > 1.0);
    assert_eq!([rate("rate_office"), rate("rate_own_exporter_hs6")], [1.0, 1.0]);
    assert!(rate("rate_importer").is_nan() && rate("log_value").is_nan(), "absent is not zero");
}

#[test]
fn values_are_compared_within_one_currency() {
    let worth = |amount: &str, currency: &str| {
        let mut document = result(0, 0, 0, false);
        document["lines"][0]["value"] = json!({"amount": amount, "currency": currency});
        document
    };
    let mut counts = Counts::default();
    for (amount, currency) in [("100", "USD"), ("200", "USD"), ("90000", "USD"), ("5", "EUR")] {
        counts.add(&ControlResult::read(&worth(amount, currency), OWN, 0));
    }
    let ratio =
        |currency| feature(&counts, &worth("100", currency), "value_per_kg_vs_median").exp();
    assert!((ratio("USD") - 0.5).abs() < 0.01 && ratio("BRL").is_nan());
}
