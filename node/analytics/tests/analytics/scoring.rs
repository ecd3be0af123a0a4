//! Scores and their reasons.

use precinto_analytics::{Consignment, FEATURES, History, Model, Score};
use precinto_records::Declaration;
use serde_json::{Value, json};

use crate::{DOCUMENTS, OWN, POOLED, TRAINED, history_of, input, inputs};

fn declaration(lines: &[&str]) -> Value {
    let line = |(number, hs)| json!({"line": number, "hs": hs, "origin": "IS"});
    json!({
        "reference": "D-1", "accepted": "2026-01-05T08:00:00-03:00", "direction": "import",
        "transport_mode": "1", "hs_edition": "2022",
        "operators": [{"role": "exporter", "scheme": "tin", "value": "IS0001"}],
        "lines": (5..).zip(lines).map(line).collect::<Vec<_>>(),
    })
}

fn scored(history: &History, lines: &[&str]) -> Score {
    let model = Model::read(&TRAINED.file).unwrap();
    let declaration = Consignment::of_declaration(&declaration(lines), OWN);
    history.scorer(&model, OWN).score(&model, &declaration, 26)
}

#[test]
fn findings_raise_the_score_of_their_line_and_are_named_in_its_reasons() {
    let mut history = history_of(&inputs(&DOCUMENTS));
    let before = scored(&history, &["030211", "970191"]);
    let controls = [("br-rfb", "B1"), ("br-rfb", "B1"), ("cl-sna", "B1"), ("cl-sna", "A1")];
    for (number, (member, code)) in controls.into_iter().enumerate() {
        let mut result = declaration(&["030211", "970191", "970191"]);
        result["result"] = code.into();
        result["controls"] = json!(["40"]);
        result["irregularities"] =
            json!([{"type": "drugs", "line": 6}, {"type": "drugs", "line": 7}]);
        result["reference"] = number.into();
        result["controlled"] = result["accepted"].clone();
        let result = input(member, &result);
        history.insert(result.history_entry().0, result.result.clone());
    }
    let after = scored(&history, &["030211", "970191"]);
    assert!(after.score > 2.0 * before.score, "{before:?} {after:?}");
    assert_eq!((after.line, after.score), (6, scored(&history, &["970191"]).score));
    let reason = after.reasons.iter().find(|it| it.feature == "rate_exporter_hs6").unwrap();
    assert_eq!(
        reason.text,
        "In the rates, 3 of 4 import controls of this exporter and HS subheading had a finding, at 2 \
         administrations (drugs)."
    );
    assert!(reason.contribution > 0.0);
    assert!(after.reasons.is_sorted_by(|a, b| a.contribution.abs() >= b.contribution.abs()));
}

#[test]
fn a_higher_rate_never_lowers_a_score() {
    let model = Model::read(&TRAINED.file).unwrap();
    let rates = FEATURES
        .iter()
        .enumerate()
        .filter(|(_, it)| it.name.starts_with("rate_") || it.name.starts_with("recent_"));
    for (at, feature) in rates {
        for row in POOLED.rows().into_iter().step_by(11) {
            let mut features = *row.features;
            let scores = [0.2, 0.6, 0.9, 1.0, 1.2, 2.0, 4.0, 9.0].map(|rate| {
                features[at] = rate;
                model.overall().predict(&features)
            });
            assert!(scores.is_sorted(), "{}: {scores:?}", feature.name);
        }
    }
}

#[test]
fn contributions_add_up_to_the_score() {
    let model = Model::read(&TRAINED.file).unwrap();
    for row in POOLED.rows().into_iter().step_by(97) {
        let log_odds: f64 = model.overall().contributions(row.features).iter().sum();
        assert!(
            (1.0 / (1.0 + (-log_odds).exp()) - model.overall().predict(row.features)).abs() < 1e-5
        );
    }
}

#[test]
fn a_declaration_with_missing_unknown_or_repeated_fields_is_refused() {
    let mut bad = declaration(&["030211", "0302.11"]);
    bad.as_object_mut().unwrap().remove("accepted");
    bad["lines"][0]["orign"] = "IS".into();
    bad["lines"][1]["line"] = 5.into();
    bad["operators"][0] = json!({"role": "exporter", "scheme": "uy-rut", "value": "214033020012"});
    let faults = Declaration::read(bad.to_string().as_bytes()).faults;
    assert_eq!(
        faults.iter().map(|it| (&*it.pointer, it.code.code())).collect::<Vec<_>>(),
        [
            ("/accepted", "missing"),
            ("/lines/0/orign", "unknown-field"),
            ("/lines/1/hs", "wrong-form"),
            ("/lines/1/line", "entry-twice"),
            ("/operators/0/value", "check-digit"),
        ]
    );
}
