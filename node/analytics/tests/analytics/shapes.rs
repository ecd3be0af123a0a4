//! Samples with the shapes of real data.

use std::collections::BTreeMap;

use precinto_analytics::{Consignment, Parameters, card::Method};
use precinto_sample::{Sample, Shape};
use serde_json::Value;

use crate::{MEMBERS, OWN, chance, inputs, sample, set_of, warnings};

/// Returns the declarations of a sample of [`OWN`], each with its irregularity.
pub(crate) fn truth(sample: &Sample) -> Vec<(Consignment, Option<String>)> {
    let read = |text: String| serde_json::from_str::<Value>(&text).unwrap();
    let entry =
        |it: Value| (it["reference"].to_string(), it["irregularity"].as_str().unwrap().into());
    let irregular: BTreeMap<String, String> = sample.truth().map(read).map(entry).collect();
    let case = |it: Value| {
        (
            Consignment::of_declaration(&it, OWN),
            irregular.get(&it["reference"].to_string()).cloned(),
        )
    };
    sample.declarations().map(read).map(case).collect()
}

/// Returns a member's results, with the outcomes and the kinds of checks shuffled.
fn shuffled(member: &'static str, shapes: &[Shape]) -> Vec<(&'static str, Value)> {
    // Omit the lines only after shuffling, because `DetailsWithFindings` depends on the outcome.
    let (omits, others): (Vec<Shape>, Vec<Shape>) =
        shapes.iter().partition(|it| **it == Shape::DetailsWithFindings);
    let sample = sample(2, member).with_shapes(&others);
    let results = sample.control_results().step_by(if member == OWN { 1 } else { 10 });
    let results: Vec<Value> = results.map(|it| serde_json::from_str(&it).unwrap()).collect();
    let mut others: Vec<_> = (0..).zip(&results).map(|it| (chance(member, it.0), it.1)).collect();
    others.sort_by(|a, b| a.0.total_cmp(&b.0));
    let deal = |(result, (_, other)): (&Value, (f64, &Value))| {
        let mut result = result.clone();
        for field in ["result", "controls", "irregularities", "recovered"] {
            result[field] = other[field].clone();
        }
        if member == OWN && !omits.is_empty() && result["irregularities"].is_null() {
            result["lines"].take();
        }
        (member, result)
    };
    results.iter().zip(others).map(deal).collect()
}

#[test]
fn shuffled_labels_give_an_auc_of_one_half_in_every_shape() {
    let alone = Shape::ALL.iter().map(std::slice::from_ref);
    for shapes in alone.chain([&[][..], &Shape::ALL]) {
        let set = set_of(inputs(&MEMBERS.map(|it| shuffled(it, shapes)).concat())).unwrap();
        let parameters = Parameters { trees: 30, learning_rate: 0.15, ..Parameters::default() };
        let trained = set.train(parameters, None, &mut || ()).unwrap();
        let auc = trained
            .evaluation
            .as_ref()
            .unwrap()
            .performance_of(Method::Pooled)
            .unwrap()
            .metrics
            .auc;
        assert!(auc.low.0 <= 0.5 && 0.5 <= auc.high.0, "{shapes:?}: {auc}");
        let is_named = warnings(&set, &trained).contains(&"outcome-dependent-fields".into());
        assert_eq!(is_named, shapes.contains(&Shape::DetailsWithFindings), "{shapes:?}");
    }
}
