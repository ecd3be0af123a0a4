//! Changes of the tables and aliases in a history that is in use.

use std::{collections::BTreeMap, sync::Arc};

use precinto_analytics::{
    Correlation, ExchangeRates, History, Input, Model, PublishedTables, References,
};
use precinto_protocol::hash::sha256;
use serde_json::{Value, json};

use crate::{DOCUMENTS, OWN, TRAINED, chance, history_of, input, inputs, set_references};

fn rates(from: &str, base: &str, dollar: f64) -> ExchangeRates {
    let in_base = BTreeMap::from([("USD".into(), dollar), (base.into(), 1.0)]);
    ExchangeRates { from: from.into(), base: Some(base.into()), in_base }
}

fn with_rates(exchange_rates: Vec<ExchangeRates>) -> References {
    References::new(&PublishedTables { exchange_rates, ..PublishedTables::default() })
}

/// Returns references that differ from those of other rounds in rates, correlations and aliases.
fn references(round: u32) -> Arc<References> {
    let codes = DOCUMENTS.iter().filter_map(|(_, it)| it["lines"][0]["hs"].as_str());
    let changed = codes.filter(|code| chance(code, round) < 0.2);
    let changes = changed.map(|code| (code.into(), ["080390".into()].into())).collect();
    let tables = PublishedTables {
        exchange_rates: vec![
            rates("2025-03-01", ["EUR", "UYU"][round as usize / 3 % 2], 0.9),
            rates(&format!("2025-{:02}-01", 6 + round % 6), "EUR", 2.0 + f64::from(round % 2)),
        ],
        correlations: Vec::from_iter(
            round.is_multiple_of(2).then_some(Correlation { editions: [2022, 2028], changes }),
        ),
        unusable: Vec::new(),
    };
    let firm = move |_, identifier: &str| {
        let group = (chance(identifier, round) * 10.0) as u8;
        (group < 2).then(|| sha256(&[&[group]]))
    };
    Arc::new(References::new(&tables).with_aliases(firm))
}

/// Returns a version of a result. Some versions share a consignment with other results.
fn version(index: usize, round: u32) -> Input {
    let (member, document) = &DOCUMENTS[index];
    let mut document = document.clone();
    if chance("linked", round * 10_000 + index as u32) < 0.5 {
        document["identifiers"] = json!([{"scheme": "ucr", "value": format!("UCR{}", index / 4)}]);
    }
    input(member, &document)
}

#[test]
fn a_history_whose_references_change_during_its_use_scores_like_a_new_one() {
    const RESULTS: usize = 600;
    let mut file: Value = serde_json::from_slice(&TRAINED.file).unwrap();
    let newest = Model::read(&TRAINED.file).unwrap();
    file["learner"]["attributes"] = json!({});
    let older = Model::read(file.to_string().as_bytes()).unwrap().with_default_version(2);
    let declared = Vec::from_iter(inputs(&DOCUMENTS[..RESULTS]).into_iter().step_by(10));
    let scores = |history: &History, model: &Model| {
        let scorer = history.scorer(model, OWN);
        let score = |it: &Input| {
            let score = scorer.score(model, it.result.unpack().consignment(), 30);
            let reasons = score.reasons.into_iter().map(|it| (it.value, it.controls, it.findings));
            (score.score, Vec::from_iter(reasons))
        };
        Vec::from_iter(declared.iter().map(score))
    };
    let mut history = History::default();
    let mut stored = BTreeMap::new();
    for round in 0..8 {
        let mut change_results = |history: &mut History, phase: u32| {
            for step in (0..100).map(|it| round * 1_000 + phase * 100 + it) {
                let index = (chance("index", step) * (RESULTS - 1) as f64) as usize;
                let input = version(index, step);
                let (record, result) = input.history_entry();
                if chance("removal", step) < 0.25 {
                    history.remove(record);
                    stored.remove(&index);
                } else {
                    history.insert(record, result.clone());
                    stored.insert(index, input);
                }
            }
        };
        let snapshot = history.prepare_change();
        change_results(&mut history, 0);
        let references = references(round);
        history.switch(references.clone(), snapshot.affected_by(&references));
        change_results(&mut history, 1);
        history.recount(20);
        if round == 2 {
            // The counts of the older feature version begin in the middle of a recount.
            scores(&history, &older);
        }
        change_results(&mut history, 2);
        assert!(!history.recount(usize::MAX));

        let mut new = History::new(references);
        for (record, result) in stored.values().map(Input::history_entry) {
            new.insert(record, result.clone());
        }
        for model in [&newest].into_iter().chain((round >= 2).then_some(&older)) {
            assert_eq!(scores(&history, model), scores(&new, model), "round {round}");
        }
    }
}

#[test]
fn the_rates_of_a_day_affect_only_the_results_from_that_day_on() {
    let mut history = history_of(&inputs(&DOCUMENTS));
    let first = || rates("2025-01-01", "EUR", 0.9);
    set_references(&mut history, Arc::new(with_rates(vec![first()])));
    let affected =
        |from| history.snapshot().affected_by(&with_rates(vec![first(), rates(from, "EUR", 1.0)]));
    let late = DOCUMENTS.iter().filter(|(_, it)| it["controlled"].as_str() >= Some("2025-12-30"));
    assert_eq!(affected("2025-12-30").len(), late.count());
    assert_eq!(affected("2027-01-01").len(), 0);
}
