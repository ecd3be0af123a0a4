//! Training, scoring and model files, on synthetic samples.
#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod beside_rules;
mod cases;
mod features;
mod files;
mod firms;
mod real_data;
mod recounting;
mod replacement;
mod retraining;
mod review;
mod scoring;
mod shapes;
mod training;
mod windows;

use std::sync::{Arc, LazyLock};

use precinto_analytics::{
    ControlResult, DataError, History, Input, MAX_ROWS, Parameters, References, TrainingOutput,
    TrainingSet, backdate_imported, card::Warning,
};
use precinto_protocol::{aeo::Date, hash::sha256, proof::trace::TrainingRecord, records::RecordId};
use precinto_sample::{Options, Sample};
use serde_json::{Value, json};

const MEMBERS: [&str; 4] = ["uy-dna", "br-rfb", "pe-sunat", "cl-sna"];
const OWN: &str = MEMBERS[0];

fn sample(seed: u64, member: &str) -> Sample {
    let [from, until] = ["2025-01-01", "2026-01-01"].map(|it| Date::parse(it).unwrap());
    let member = member.into();
    let declarations = 50_000;
    let control_results = 5_000;
    let images = 0;
    Sample::new(Options { seed, member, from, until, declarations, control_results, images })
        .unwrap()
}

fn input(member: &str, document: &Value) -> Input {
    let commitment = sha256(&[document.to_string().as_bytes()]);
    let id =
        RecordId(*sha256(&[document["reference"].to_string().as_bytes()]).0.first_chunk().unwrap());
    Input {
        record: TrainingRecord { owner: member.into(), id, version: 1, commitment },
        agreement: (member != OWN).then(|| "pool".into()),
        findings_only: false,
        result: ControlResult::read(document, member, 0).pack(),
    }
}

/// Returns every fifth result of each member's sample: 1,000 results per member.
fn documents(seed: u64) -> Vec<(&'static str, Value)> {
    let of = |member| -> Vec<_> {
        let read = |text: String| (member, serde_json::from_str(&text).unwrap());
        sample(seed, member).control_results().step_by(5).map(read).collect()
    };
    MEMBERS.into_iter().flat_map(of).collect()
}

static DOCUMENTS: LazyLock<Vec<(&str, Value)>> = LazyLock::new(|| documents(1));

fn inputs(documents: &[(&str, Value)]) -> Vec<Input> {
    documents.iter().map(|(member, document)| input(member, document)).collect()
}

fn set_of(mut inputs: Vec<Input>) -> Result<TrainingSet, DataError> {
    backdate_imported(inputs.iter_mut().map(|it| &mut it.result));
    TrainingSet::new(OWN, inputs, Arc::default(), MAX_ROWS)
}

fn train(set: &TrainingSet) -> TrainingOutput {
    set.train(Parameters::default(), None, &mut || ()).unwrap()
}

fn history_of(inputs: &[Input]) -> History {
    let mut history = History::default();
    inputs
        .iter()
        .map(Input::history_entry)
        .for_each(|(record, it)| history.insert(record, it.clone()));
    history
}

fn set_references(history: &mut History, references: Arc<References>) {
    let affected = history.prepare_change().affected_by(&references);
    history.switch(references, affected);
    assert!(!history.recount(usize::MAX));
}

fn codes(warnings: Vec<Warning>) -> Vec<String> {
    warnings.into_iter().map(|it| it.code).collect()
}

/// Returns the codes of all warnings on the card.
fn warnings(set: &TrainingSet, trained: &TrainingOutput) -> Vec<String> {
    let evaluation = trained.evaluation.iter().flat_map(|it| it.warnings());
    let others = [set.data_summary().warnings(), set.warnings(), trained.warnings.clone()];
    codes(others.into_iter().flatten().chain(evaluation).collect())
}

/// Returns a number from 0 to 1 that depends only on its arguments.
fn chance(purpose: &str, number: u32) -> f64 {
    let hash = sha256(&[purpose.as_bytes(), &number.to_le_bytes()]);
    f64::from(u32::from_le_bytes(*hash.0.first_chunk().unwrap())) / f64::from(u32::MAX)
}

static POOLED: LazyLock<TrainingSet> = LazyLock::new(|| set_of(inputs(&DOCUMENTS)).unwrap());

static TRAINED: LazyLock<TrainingOutput> = LazyLock::new(|| train(&POOLED));

/// A result on a day of 2025 with one line, whose goods are `kind`.
fn result(number: u32, day: u32, kind: u32, found: bool) -> Value {
    let time = format!("{}T12:00:00Z", Date(Date::parse("2025-01-01").unwrap().0 + day));
    json!({
        "reference": format!("R-{number}"), "controlled": time, "entered": time,
        "result": if found { "A5" } else { "A1" }, "controls": ["40"],
        "lines": [{"line": 1, "hs": "080390", "origin": "EC", "net_mass": format!("{}", 100 + kind)}],
    })
}
