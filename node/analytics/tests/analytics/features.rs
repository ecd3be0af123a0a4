//! Features and counts.

use precinto_analytics::Window;
use precinto_analytics::{Consignment, FEATURES, History, Input, TrainingRecords, TrainingSet};
use precinto_protocol::records::Month;
use precinto_protocol::{cbor, proof::trace::Manifest};
use serde_json::{Value, json};

use crate::{DOCUMENTS, OWN, POOLED, codes, history_of, input, inputs, result, set_of};

pub(crate) fn feature(history: &History, version: u64, declaration: &Value, name: &str) -> f32 {
    let declaration = Consignment::of_declaration(declaration, OWN);
    let features =
        history.scorer_for_version(version, None, OWN).features_by_line(&declaration)[0].1;
    features[FEATURES.iter().position(|it| it.name == name).unwrap()]
}

/// Flips the results that became known from a day on. The rows up to that day must not change.
#[test]
fn no_feature_sees_the_future() {
    for day in ["2025-02-10", "2025-07-01", "2025-11-20"] {
        let mut changed = DOCUMENTS.clone();
        for (_, document) in &mut changed {
            let on = |field: &str| document[field].as_str().unwrap()[..10].to_owned();
            let controlled = on("controlled");
            let entered = on("entered");
            // The members' time zones differ, so a partner's day may begin before this member's
            // day.
            if entered.as_str() > day {
                document["result"] = if document["result"] == "A1" { "B1" } else { "A1" }.into();
            }
            if controlled.as_str() > day {
                for line in document["lines"].as_array_mut().unwrap() {
                    line["hs"] = "851713".into();
                    line["net_mass"] = "0.001".into();
                }
            }
        }
        let rows = |set: &TrainingSet, up_to_the_day: bool| -> std::collections::BTreeMap<_, _> {
            let rows = set.rows().into_iter();
            let rows = rows.filter(|row| (row.day.to_string().as_str() <= day) == up_to_the_day);
            rows.map(|it| {
                ((it.record.owner.clone(), it.record.id, it.line), it.features.map(f32::to_bits))
            })
            .collect()
        };
        let changed = set_of(inputs(&changed)).unwrap();
        let before = rows(&POOLED, true);
        let after = rows(&changed, true);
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
    let all: Vec<_> = documents.iter().map(|it| input(OWN, it)).collect();
    let cases = documents.map(|it| (it["controlled"].clone(), it)).map(|(time, mut it)| {
        it["accepted"] = time;
        Consignment::of_declaration(&it, OWN)
    });
    let cases: Vec<_> = cases.iter().collect();
    let rates = |version| {
        History::default().replay(
            all.iter().map(Input::history_entry),
            Window::All,
            &cases,
            |history, day| {
                let scorer = history.scorer_for_version(version, None, OWN);
                day.iter().map(|at| scorer.features_by_line(cases[*at])[0].1[3]).collect()
            },
        )
    };
    // (findings / overall rate + 10) / (controls + 10), where the overall rate is (findings + 1) /
    // (controls + 2).
    let expected = [1.0, 1.0, 1.0, 1.0, (2.0 / 0.6 + 10.0) / 12.0, (3.0 * 7.0 / 4.0 + 10.0) / 14.0];
    assert_eq!(rates(1), expected.map(|it: f64| it as f32));
    // (2 + 1) / (2 × 2/3 + 1) and (3 + 1) / (4 × 3/5 + 1), rounded to a power of 1.2.
    assert_eq!([rates(2), rates(3)], [[1.0, 1.0, 1.0, 1.0, 1.2, 1.2]; 2]);
}

#[test]
fn removing_results_undoes_adding_them() {
    let all = inputs(&DOCUMENTS);
    let half: Vec<_> = all.iter().step_by(2).rev().cloned().collect();
    let features = |history: &History| -> Vec<_> {
        let cases = DOCUMENTS.iter().step_by(7).map(|it| Consignment::of_declaration(&it.1, OWN));
        let scorers = [1, 2, 3].map(|version| history.scorer_for_version(version, None, OWN));
        let lines =
            cases.flat_map(|it| scorers.each_ref().map(|scorer| scorer.features_by_line(&it)));
        lines.flatten().map(|it| it.1.map(f32::to_bits)).collect()
    };
    let mut history = history_of(&all);
    let before = features(&history);
    all.iter().skip(1).step_by(2).for_each(|it| history.remove(it.history_entry().0));
    assert!(features(&history) == features(&history_of(&half)) && features(&history) != before);
    half.iter().for_each(|it| history.remove(it.history_entry().0));
    assert!(features(&history) == features(&History::default()));
    assert_eq!(history.members(Month(0)).count(), 0);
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
    let mut clean = result(1, 0, 0, false);
    clean["office"] = "20".into();
    clean["operators"] = json!([{"role": "seller", "scheme": "tin", "value": "IS0001"}]);
    let history = history_of(&[input("br-rfb", &with("21.403302/0011")), input("br-rfb", &clean)]);
    let rate = |version, name| feature(&history, version, &with("214033020011"), name);
    for version in [1, 2, 3] {
        assert!(rate(version, "rate_exporter") > 1.0 && rate(version, "rate_exporter_hs6") > 1.0);
        assert_eq!(["rate_office", "rate_own_exporter_hs6"].map(|it| rate(version, it)), [1.0; 2]);
        assert!(rate(version, "log_value").is_nan(), "absent is not zero");
    }
    assert!(rate(1, "rate_importer").is_nan());
    assert_eq!(rate(2, "rate_importer"), 1.0, "like an unknown importer");
}

#[test]
fn without_exchange_rates_values_are_compared_within_one_currency() {
    let worth = |number, amount: &str, currency: &str| {
        let mut document = result(number, 0, 0, false);
        document["lines"][0]["value"] = json!({"amount": amount, "currency": currency});
        document
    };
    let values = (0..).zip([("100", "USD"), ("200", "USD"), ("90000", "USD"), ("5", "EUR")]);
    let all: Vec<_> = values.map(|(at, it)| input(OWN, &worth(at, it.0, it.1))).collect();
    let history = history_of(&all);
    for version in [1, 2] {
        let ratio = |currency| {
            feature(&history, version, &worth(9, "100", currency), "value_per_kg_vs_median").exp()
        };
        assert!((ratio("USD") - 0.5).abs() < 0.01 && ratio("BRL").is_nan());
    }
}

#[test]
fn a_manifest_is_read_in_pieces_of_any_size_and_only_if_it_is_complete() {
    let records = Vec::from_iter(POOLED.records().into_iter().take(30));
    let manifest = cbor::encode(&Manifest { seed: [0; 32], records });
    let read = |bytes: &[u8], size: usize| {
        let mut reader = precinto_analytics::ManifestReader::default();
        bytes.chunks(size).try_for_each(|piece| reader.push(piece)).ok()?;
        Some(reader.finish().ok()?.record_count())
    };
    for size in [1, 7, 100, manifest.len()] {
        assert_eq!(read(&manifest, size), Some(30));
        assert_eq!(read(&manifest[..manifest.len() - 1], size), None);
    }
    assert_eq!(read(b"no manifest", 4), None);
}

#[test]
fn health_warns_of_lost_records_and_of_new_members() {
    let manifest = cbor::encode(&Manifest { seed: [0; 32], records: POOLED.records() });
    let all = inputs(&DOCUMENTS);
    let trained_on = TrainingRecords::read(&manifest).unwrap();
    let health_after_expiry = |history: &History, expired: usize| {
        let expired = POOLED.records().into_iter().take(expired);
        let expired = expired.map(|it| precinto_analytics::Fingerprint::from_record(&it)).collect();
        trained_on.health(
            history,
            Month(0),
            &trained_on.count_missing((history, &Default::default()), &expired),
        )
    };
    let health = |history: &History| health_after_expiry(history, 0);
    let without = |lost: usize| {
        let mut history = history_of(&all);
        let records = POOLED.records().into_iter().take(lost);
        records.for_each(|it| history.remove(precinto_analytics::Fingerprint::from_record(&it)));
        history
    };
    let few = health(&without(100));
    assert_eq!((few.uncovered, few.warnings), (100, vec![]));
    let many = health(&without(300));
    assert!(many.warnings[0].message.contains("(300 of br-rfb)"), "{many:?}");
    assert_eq!(codes(many.warnings), ["uncovered-data"]);
    for (expired, warning) in [(50, "uncovered-data"), (300, "expired-data")] {
        let health = health_after_expiry(&without(350), expired);
        assert_eq!([health.uncovered, health.expired], [350 - expired as u64, expired as u64]);
        assert_eq!(codes(health.warnings), [warning]);
    }

    let mut joined = without(0);
    let new = input("ar-arca", &result(0, 0, 0, false));
    joined.insert(new.history_entry().0, new.result.clone());
    let joined = health(&joined);
    assert_eq!(joined.new_members, ["ar-arca"]);
    assert_eq!(codes(joined.warnings), ["new-members"]);
}
