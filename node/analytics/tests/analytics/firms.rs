//! The identifiers of one firm share their rates from feature version 3 on.

use std::sync::Arc;

use precinto_analytics::{Consignment, History, Input, References, TrainingSet};
use precinto_protocol::hash::Hash;
use serde_json::{Value, json};

use crate::{OWN, features::feature, history_of, input, result};

const RUT: &str = "uy-rut 214033020011";
const HEAD: &str = "br-cnpj 47318265000104";
const BRANCH: &str = "br-cnpj 47318265000287";
const ALIAS: &str = "duns 150483782";

/// Pairs of identifiers of one firm. The seizures are recorded under the first.
const PAIRS: [(&str, &str); 7] = [
    ("tin UY214033020011", RUT),
    (RUT, "tin UY214033020011"),
    (BRANCH, HEAD),
    (HEAD, "tin BR47318265000287"),
    (BRANCH, "br-cnpj 47318265000368"),
    (ALIAS, "tin UY214033020011"),
    (RUT, ALIAS),
];

/// Aliases that link [`ALIAS`] and [`RUT`].
fn declared() -> Arc<References> {
    Arc::new(References::default().with_aliases(|scheme, identifier| {
        [ALIAS, RUT].contains(&&*format!("{} {identifier}", scheme.name())).then_some(Hash::ZERO)
    }))
}

/// A result that names an operator in every role.
fn of(operator: &str, number: u32, day: u32, found: bool) -> Value {
    let (scheme, value) = operator.split_once(' ').unwrap();
    let mut document = result(number, day, 0, found);
    let roles = ["exporter", "importer", "declarant"];
    document["operators"] =
        json!(roles.map(|role| json!({ "role": role, "scheme": scheme, "value": value })));
    document
}

/// Five seizures of an operator, and twenty clean controls of another.
fn seizures(operator: &str) -> Vec<Input> {
    let document = |at| of(if at < 5 { operator } else { "tin IS0001" }, at, 0, at < 5);
    (0..25).map(|at| input(OWN, &document(at))).collect()
}

fn history(operator: &str) -> History {
    let mut history = history_of(&seizures(operator));
    crate::set_references(&mut history, declared());
    history
}

fn features(history: &History, version: u64, operator: &str) -> [u32; 26] {
    let declaration = Consignment::of_declaration(&of(operator, 99, 1, false), OWN);
    history.scorer_for_version(version, None, OWN).features_by_line(&declaration)[0]
        .1
        .map(f32::to_bits)
}

#[test]
fn seizures_under_one_identifier_count_for_the_others_in_scoring_and_in_training() {
    for (seized, other) in PAIRS {
        let history = history(seized);
        // (5 + 1) / (5 × 5/25 + 1), rounded to a power of 1.2.
        let rate = feature(&history, 3, &of(other, 99, 1, false), "rate_exporter");
        assert_eq!(rate, 1.2_f64.powi(6) as f32, "{seized}, {other}");
        assert_eq!(features(&history, 3, other), features(&history, 3, seized), "{other}");
        assert_ne!(features(&history, 3, "br-cnpj 12ABC345000188"), features(&history, 3, seized));

        let mut inputs = seizures(seized);
        // Training hides the exporter of a few rows.
        inputs.extend((30..35).map(|at| input(OWN, &of(other, at, 1, false))));
        let set = TrainingSet::new(OWN, inputs, declared(), usize::MAX).unwrap();
        let trained = set.rows().iter().map(|it| it.features[1]).fold(0.0, f32::max);
        assert_eq!(trained, rate, "{seized}, {other}");
    }
}

#[test]
fn released_versions_take_each_identifier_for_another_firm() {
    for ((seized, other), version) in PAIRS.into_iter().flat_map(|it| [(it, 1), (it, 2)]) {
        let linked = history(seized);
        let plain = history_of(&seizures("tin IS0002"));
        assert_eq!(features(&linked, version, seized), features(&plain, version, "tin IS0002"));
        assert_eq!(features(&linked, version, other), features(&plain, version, "tin IS0003"));
        assert_ne!(features(&linked, version, other), features(&linked, version, seized));
    }
}

#[test]
fn a_retired_alias_separates_the_rates_again() {
    let mut history = history(ALIAS);
    let linked = features(&history, 3, RUT);
    crate::set_references(&mut history, Arc::default());
    assert_eq!(features(&history, 3, RUT), features(&history, 3, "tin IS0003"));
    assert_eq!(features(&history, 3, ALIAS), linked);
}
