//! Tests of a model after its training.

use precinto_analytics::{
    Assignment, External, FEATURE_VERSION, Model, ModelDescription, Parameters, Period,
    PublishedTables, Review, TrainingOutput, TrainingSet, Verdict,
    card::{Card, Method},
};
use precinto_protocol::aeo::Date;
use serde_json::{Value, json};

use crate::{OWN, chance, codes, history_of, input, result, set_of};

/// Heavy consignments are irregular.
fn heavy(mass: u32) -> f64 {
    if mass > 1_600 { 0.7 } else { 0.05 }
}

fn light(mass: u32) -> f64 {
    if mass < 500 { 0.55 } else { 0.1 }
}

/// Returns the 500 random controls of a year.
fn year(seed: u32, year: u32, risk: fn(u32) -> f64) -> Vec<Value> {
    let control = |at: u32| {
        let number = seed * 10_000 + year * 500 + at;
        let mass = (chance("mass", number) * 2_000.0) as u32;
        let mut control =
            result(number, year * 365 + at * 360 / 500, mass, chance("found", number) < risk(mass));
        control["selection"] = json!({"reason": "random"});
        control
    };
    (0..500).map(control).collect()
}

fn set(results: &[Value]) -> TrainingSet {
    set_of(results.iter().map(|it| input(OWN, it)).collect()).unwrap()
}

pub(crate) fn registered(
    name: &str,
    set: &TrainingSet,
    TrainingOutput { file, evaluation, thresholds, .. }: TrainingOutput,
) -> (Vec<u8>, Card) {
    let listed = json!({"sha256": "", "bytes": 0, "media_type": ""});
    let card = json!({
        "reference": name, "trained": "", "engine": "", "feature_version": FEATURE_VERSION,
        "parameters": {"trees": 0, "depth": 0}, "file": listed, "manifest": listed, "manifest_root": "",
        "data": set.data_summary(), "importance": [], "evaluation": evaluation, "warnings": [],
        "thresholds": thresholds,
    });
    (file, serde_json::from_value(card).unwrap())
}

fn trained(name: &str, results: &[Value]) -> (Vec<u8>, Card) {
    let set = set(results);
    let parameters = Parameters { trees: 10, depth: 2, learning_rate: 0.3 };
    registered(name, &set, set.train(parameters, None, &mut || ()).unwrap())
}

/// Runs a review as a node's child process does.
fn review(results: &[Value], models: &[&(Vec<u8>, Card)], period: Period) -> Review {
    let described = |(file, card): &&(Vec<u8>, Card)| {
        (file.clone(), ModelDescription::BuiltIn(Box::new(card.clone())))
    };
    let newest =
        results.iter().filter_map(|it| Date::parse(&it["controlled"].as_str()?[..10])).max();
    review_on(results, models.iter().map(described).collect(), (period, newest.unwrap()))
}

fn review_on(
    results: &[Value],
    models: Vec<(Vec<u8>, ModelDescription)>,
    period: (Period, Date),
) -> Review {
    let history = history_of(&Vec::from_iter(results.iter().map(|it| input(OWN, it))));
    let assignment = Assignment::new(
        OWN,
        (history.snapshot(), &PublishedTables::default()),
        models,
        period,
        None,
    );
    Assignment::decode(&assignment.encode().concat()).unwrap().run().unwrap()
}

#[test]
fn a_change_of_pattern_gives_a_warning_and_a_steady_pattern_hardly_ever() {
    let mut false_alarms = 0;
    for seed in 0..20 {
        let first = year(seed, 0, heavy);
        let model = trained("risk/1", &first);
        let [steady, changed] = [heavy, light].map(|risk| {
            let results = [&first[..], &year(seed, 1, risk)].concat();
            review(&results, &[&model], Period::default()).models.remove(0).judgement
        });
        false_alarms += usize::from(steady.verdict != Verdict::Works);
        assert_eq!(
            codes(changed.warnings),
            ["not-better-than-random", "worse-than-card"],
            "seed {seed}"
        );
    }
    assert!(false_alarms <= 1, "{false_alarms}");
}

#[test]
fn the_verdict_follows_the_newest_controls_that_no_model_filtered() {
    let first = year(0, 0, |mass| f64::from(mass > 1_400));
    let model = trained("risk/1", &first);
    let verdict = |later: &[Value]| {
        review(&[&first, later].concat(), &[&model], Period::default()).models[0].judgement.verdict
    };
    assert_eq!(verdict(&[]), Verdict::TooFewCases);
    assert_eq!(verdict(&year(0, 1, light)[..80]), Verdict::TooFewCases);
    assert_eq!(verdict(&year(0, 1, heavy)), Verdict::WorseThanCard);
    let late_change = [year(0, 1, heavy), year(0, 2, heavy), year(0, 3, light)].concat();
    assert_eq!(verdict(&late_change), Verdict::NotBetterThanRandom);
    let after_a_gap = [&year(0, 1, light)[..], &year(0, 3, heavy)[..1]].concat();
    assert_eq!(verdict(&after_a_gap), Verdict::NotBetterThanRandom);
    let mut selected = year(0, 1, |_| 0.7);
    selected
        .iter_mut()
        .for_each(|it| it["selection"] = json!({"reason": "model", "model": "risk/1"}));
    assert_eq!(verdict(&selected), Verdict::TooFewCases);
    let worked = year(0, 1, |mass| f64::from(mass > 1_400));
    for (hit_rate, expected) in [
        ((|_| 0.7) as fn(u32) -> f64, Verdict::TooFewCases),
        (|_| 0.04, Verdict::NotBetterThanRandom),
    ] {
        let mut later = year(0, 2, hit_rate);
        later.iter_mut().for_each(|it| it["selection"] = selected[0]["selection"].clone());
        assert_eq!(
            verdict(&[&worked[..], &later].concat()),
            expected,
            "random controls ended a year ago"
        );
    }
}

/// Returns the controls of a second year: 5 % drawn at random, the tenth that `model` scores
/// highest, and a fifth of the rest.
fn year_in_use(
    seed: u32,
    first: &[Value],
    model: &(Vec<u8>, Card),
    risk: fn(u32) -> f64,
) -> Vec<Value> {
    let history = history_of(&Vec::from_iter(first.iter().map(|it| input(OWN, it))));
    let model = Model::read(&model.0).unwrap();
    let scorer = history.scorer(&model, OWN);
    // Only the mass varies, so a hundred scores serve all declarations.
    let score = |step: u32| {
        let declared = input(OWN, &result(0, 365, step * 20, false)).result.unpack();
        scorer.score(&model, declared.consignment(), 0).score
    };
    let mut steps: Vec<(f64, u32)> = (0..100).map(|it| (score(it), it)).collect();
    steps.sort_by(|a, b| b.0.total_cmp(&a.0));
    let control = |at: u32| {
        let number = seed * 10_000 + 1_000 + at;
        let step = (chance("mass", number) * 100.0) as u32;
        let selection = match chance("draw", number) {
            ..0.05 => json!({"reason": "random"}),
            _ if steps[..10].iter().any(|it| it.1 == step) => {
                json!({"reason": "model", "model": "risk/1"})
            }
            ..0.25 => json!({"reason": "officer"}),
            _ => return None,
        };
        let mut control = result(
            number,
            365 + at * 360 / 2_000,
            step * 20,
            chance("found", number) < risk(step * 20),
        );
        control["selection"] = selection;
        Some(control)
    };
    (0..2_000).filter_map(control).collect()
}

#[test]
fn in_a_year_of_use_a_failed_model_gets_a_warning_and_a_good_one_does_not() {
    let first = year(0, 0, heavy);
    let model = trained("risk/1", &first);
    let warned = |risk: fn(u32) -> f64| {
        let is_warned = |seed: &u32| {
            let results = [first.clone(), year_in_use(*seed, &first, &model, risk)].concat();
            !review(&results, &[&model], Period::default()).models[0].judgement.warnings.is_empty()
        };
        (1..=20).filter(is_warned).count()
    };
    let [good, failed] = [heavy, |_| 0.18].map(warned);
    assert!(good <= 1 && failed >= 18, "{good} and {failed} of 20");
}

fn external(unseen_from: &str, judged_from: &str) -> (Vec<u8>, ModelDescription) {
    let [unseen_from, judged_from] = [unseen_from, judged_from].map(|it| Date::parse(it).unwrap());
    let model = External {
        name: "own/1".into(),
        unseen_from: unseen_from.0,
        judged_from_ms: judged_from.start_ms(),
        evaluation: None,
    };
    (Vec::new(), ModelDescription::External(model))
}

#[test]
fn supplied_scores_are_judged_like_the_nodes_own_unless_they_are_old_early_or_incomplete() {
    let first = year(0, 0, heavy);
    let mut second = year(0, 1, heavy);
    for it in &mut second {
        let mass: f64 = it["lines"][0]["net_mass"].as_str().unwrap().parse().unwrap();
        it["selection"] = json!({"reason": "random", "model": "own/1", "score": format!("{:.4}", mass / 2_100.0)});
    }
    let on = |day: &str| (Period::default(), Date::parse(day).unwrap());
    let test = |second: &[Value], judged_from: &str, today: &str| {
        review_on(&[&first, second].concat(), vec![external("2026-01-01", judged_from)], on(today))
    };
    let whole = test(&second, "2026-01-01", "2026-12-31");
    assert_eq!((whole.cases, whole.models[0].judgement.verdict), (500, Verdict::Works));
    assert_eq!(codes(whole.warnings), ["unverified-scores"]);
    for (judged_from, today) in [("2026-12-20", "2026-12-31"), ("2026-01-01", "2029-01-01")] {
        let review = test(&second, judged_from, today);
        assert_eq!((review.cases, review.models[0].judgement.verdict), (500, Verdict::TooFewCases));
    }

    // The team leaves out the findings that its model missed.
    let is_missed =
        |it: &&mut Value| it["result"] == "A5" && it["selection"]["score"].as_str() < Some("0.8");
    let missed = second
        .iter_mut()
        .filter(is_missed)
        .map(|it| it["selection"] = json!({"reason": "random"}))
        .count();
    let partial = test(&second, "2026-01-01", "2026-12-31");
    assert_eq!(partial.models[0].judgement.verdict, Verdict::TooFewCases);
    assert_eq!(codes(partial.warnings), ["unverified-scores", "missing-scores"]);

    let (file, card) = trained("risk/1", &first);
    let pair = vec![
        external("2026-01-01", "2026-01-01"),
        (file, ModelDescription::BuiltIn(Box::new(card))),
    ];
    let compared = review_on(&[first, second].concat(), pair, on("2026-12-31"));
    for it in &compared.models {
        assert_eq!(it.evaluation.as_ref().unwrap().cases, 500 - missed as u64);
    }
    assert!(compared.difference.is_some());
}

#[test]
fn two_models_are_compared_on_cases_that_neither_has_seen() {
    let first = year(0, 0, heavy);
    let second = year(0, 1, light);
    let all = [first.clone(), second].concat();
    let old = trained("risk/1", &first);
    let new = trained("risk/2", &all);
    let compared = review(&all, &[&new, &old], Period::default());
    let card = new.1.evaluation.as_ref().unwrap();
    assert_eq!((&compared.from, compared.cases), (&card.from, card.cases));
    assert_eq!(Vec::from_iter(compared.models.iter().map(|it| it.holdout)), [true, false]);
    let [on_card, now] = [card, compared.models[0].evaluation.as_ref().unwrap()]
        .map(|it| it.performance_of(Method::Pooled).unwrap().metrics.auc.value.0);
    assert!((on_card - now).abs() < 1e-3, "{on_card} {now}");
    assert!(compared.difference.unwrap().auc.low.0 > 0.0);

    let recent = trained("risk/3", &all[..800]);
    let compared = review(&all, &[&new, &recent], Period::default());
    assert_eq!(
        (compared.difference, codes(compared.warnings)),
        (None, vec!["outdated-stand-in".into()])
    );

    // A stand-in decides against its model only if the other model has the same data.
    let steady = [first.clone(), year(0, 1, heavy)].concat();
    let misled = trained("risk/4", &[year(0, 0, light), year(0, 1, light)].concat());
    let compared = review(&steady, &[&misled, &trained("risk/5", &steady)], Period::default());
    assert!(compared.difference.unwrap().auc.high.0 < 0.0);
    assert!(
        compared.models.iter().all(|it| it.holdout && it.judgement.verdict == Verdict::TooFewCases)
    );
    let compared = review(&steady, &[&misled, &old], Period::default());
    assert_eq!(
        (&compared.difference, compared.models[1].judgement.verdict),
        (&None, Verdict::Works)
    );

    let [from, until] = ["2025-01-01", "2026-02-28"].map(Date::parse);
    let period = review(&[all, year(0, 2, light)].concat(), &[&old], Period { from, until });
    let random = &period.models[0].random;
    assert_eq!(Vec::from_iter(random.months.keys()).last().unwrap().as_str(), "2026-02");
    assert_eq!(random.months.values().map(|it| it.cases).sum::<u64>(), period.cases);
    assert_eq!(random.calibration.iter().map(|it| it.findings).sum::<u64>(), period.findings);
    assert!(period.models[0].selected.months.is_empty());
}

#[test]
fn an_imported_model_is_calibrated_and_keeps_its_trees() {
    let results = year(0, 0, heavy);
    let later = year(0, 1, heavy);
    let mut foreign: Value = serde_json::from_slice(&trained("", &results).0).unwrap();
    foreign["learner"]["attributes"] = json!({"note": "kept"});
    foreign["learner"]["learner_model_param"]["base_score"] = "[9E-1]".into();
    foreign.as_object_mut().unwrap().remove("holdout");
    let file = foreign.to_string().into_bytes();
    let set = set(&results);
    let model = Model::read(&file).unwrap().with_default_version(FEATURE_VERSION);
    let adopted = set.calibrate_and_evaluate_imported((&file, model), None).unwrap();
    assert_eq!(adopted.calibration.unwrap().controls, 500);
    let stored: Value = serde_json::from_slice(&adopted.file).unwrap();
    assert_eq!(stored["learner"]["gradient_booster"], foreign["learner"]["gradient_booster"]);
    assert_eq!(stored["learner"]["attributes"]["note"], "kept");
    let model = registered("risk/1", &set, adopted);
    let reviewed =
        review(&[results, later].concat(), &[&model], Period::default()).models.remove(0);
    let random = reviewed.evaluation.unwrap().random.unwrap();
    assert!((random.mean_score.0 - random.findings as f64 / 500.0).abs() < 0.05, "{random:?}");
    assert_eq!(reviewed.judgement.verdict, Verdict::Works);
}
