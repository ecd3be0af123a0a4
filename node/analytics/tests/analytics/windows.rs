//! Models with a window: their files, their backtests and their reviews.

use std::sync::LazyLock;

use precinto_analytics::{
    Assignment, Consignment, History, Input, Model, ModelDescription, Parameters, Period,
    PublishedTables, Window, card::Card,
};
use precinto_protocol::{aeo::Date, records::Month};
use serde_json::{Value, json};

use crate::{DOCUMENTS, OWN, chance, history_of, inputs, review::registered, set_of};

const WINDOW: Window = Window::Months(3);

fn date(text: &str) -> Date {
    Date::parse(text).unwrap()
}

fn day(input: &Input) -> Date {
    input.result.unpack().consignment().day()
}

/// A model of the results from March to June.
static WINDOWED: LazyLock<(Vec<u8>, Card)> = LazyLock::new(|| {
    let mut inputs = inputs(&DOCUMENTS);
    inputs.retain(|it| (date("2025-03-01")..date("2025-07-01")).contains(&day(it)));
    let set = set_of(inputs).unwrap().with_window(WINDOW);
    let parameters = Parameters { trees: 10, depth: 3, learning_rate: 0.3 };
    let (file, card) =
        registered("recent/1", &set, set.train(parameters, None, &mut || ()).unwrap());
    (file, Card { feature_version: 4, window: Some(3), ..card })
});

#[test]
fn a_window_and_feature_version_4_come_only_together() {
    let (file, card) = &*WINDOWED;
    let model = Model::read(file).unwrap().with_card(card).unwrap();
    assert_eq!((model.feature_version(), model.window()), (4, WINDOW));
    let error = |attributes: Value, card: Card| {
        let mut file: Value = serde_json::from_slice(file).unwrap();
        file["learner"]["attributes"] = attributes;
        Model::read(file.to_string().as_bytes())
            .and_then(|it| it.with_card(&card))
            .err()
            .map(|it| it.to_string())
    };
    assert_eq!(
        error(json!({}), card.clone()),
        None,
        "the card completes a file from other software"
    );
    for (attributes, feature_version, window, cause) in [
        (json!({}), 4, None, "states no window"),
        (json!({}), 3, Some(3), "cannot have a window"),
        (json!({"precinto_window": "12"}), 4, Some(3), "another window than its card"),
        (json!({"precinto_window": "0"}), 4, Some(3), "precinto_window is invalid"),
    ] {
        let error = error(attributes, Card { feature_version, window, ..card.clone() }).unwrap();
        assert!(error.contains(cause), "{error}");
    }
    assert_eq!(card.for_earlier_schema(), None);
}

#[test]
fn a_replay_scores_each_day_like_a_new_history_of_that_days_window() {
    let model = Model::read(&WINDOWED.0).unwrap();
    // A withheld time can put a result into another month than its day suggests.
    let mut all = inputs(&DOCUMENTS[..1_500]);
    let mut months = Vec::new();
    for (number, input) in (0..).zip(&mut all) {
        months.push(Month(Month::of(day(input)).0 - u32::from(chance("month", number) < 0.1)));
        input.result = input.result.unpack().in_month(months[number as usize]).pack();
    }
    let declared = Vec::from_iter(DOCUMENTS[..1_000].iter().step_by(40).map(|(_, it)| {
        let mut declaration = it.clone();
        declaration["accepted"] =
            format!("{}T00:00:00Z", &it["controlled"].as_str().unwrap()[..10]).into();
        Consignment::of_declaration(&declaration, OWN)
    }));
    let score = |history: &History, declaration: &Consignment| {
        let scorer = history.scorer(&model, OWN);
        (scorer.result_count(), scorer.score(&model, declaration, 0).score)
    };
    let replayed = History::default().replay(
        all.iter().map(Input::history_entry),
        WINDOW,
        &Vec::from_iter(&declared),
        |history, indices| indices.iter().map(|it| score(history, &declared[*it])).collect(),
    );
    for (declaration, replayed) in declared.iter().zip(replayed) {
        let day = declaration.day();
        let known = all.iter().zip(&months).filter(|(it, month)| {
            it.result.unpack().known_ms() < day.start_ms() && **month >= WINDOW.first_month(day)
        });
        let new = history_of(&Vec::from_iter(known.map(|(it, _)| it.clone())));
        assert_eq!(replayed, score(&new, declaration), "{day}");
    }
}

#[test]
fn a_verdict_needs_only_the_window_and_another_review_the_months_before_its_first_case() {
    let (file, card) = &*WINDOWED;
    let today = date("2025-12-31");
    let since = |day| Period { from: Some(date(day)), until: None };
    let needed =
        |period: Period, cards: &[Option<&Card>]| period.needed_window(cards, today).to_string();
    assert_eq!(needed(Period::default(), &[Some(card)]), "3");
    assert_eq!(needed(since("2025-09-15"), &[Some(card)]), "6");
    assert_eq!(needed(Period::default(), &[Some(card), None]), "all");

    let review = |inputs: &[Input], period| {
        let results = (history_of(inputs).snapshot(), &PublishedTables::default());
        let models = vec![(file.clone(), ModelDescription::BuiltIn(Box::new(card.clone())))];
        let assignment = Assignment::new(OWN, results, models, (period, today), None);
        Assignment::decode(&assignment.encode().concat()).unwrap().run().unwrap()
    };
    let all = inputs(&DOCUMENTS);
    let recent = Vec::from_iter(all.iter().filter(|it| day(it) >= date("2025-09-01")).cloned());
    let verdict = review(&all, Period::default());
    assert_eq!(verdict, review(&recent, Period::default()), "longer rates give the same answer");
    assert!(verdict.from.starts_with("2025-11"), "only the newer half is tested: {}", verdict.from);
    assert!(review(&all, since("2025-07-01")).from.starts_with("2025-07"));
}
