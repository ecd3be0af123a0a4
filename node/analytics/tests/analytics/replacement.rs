//! Replacing a model: the comparison with the model in use, and the verdict on an external model.

use std::collections::BTreeMap;

use precinto_analytics::{
    Assignment, ControlResult, External, Fingerprint, History, ModelDescription, Period,
    PublishedTables, Review, Verdict,
    card::{Evaluation, Warning},
};
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    records::RecordId,
};
use serde_json::{Value, json};

use crate::{OWN, codes, history_of, input, result};

/// The share of the declarations that is irregular.
const IRREGULAR_SHARE: f64 = 0.04;

/// The distances between the mean scores of irregular and of other declarations, in standard
/// deviations, that give these AUCs.
const AUC_70: f64 = 0.742;
const AUC_75: f64 = 0.954;
pub(crate) const AUC_90: f64 = 1.812;

pub(crate) struct Generator(pub(crate) u64);

impl Generator {
    pub(crate) fn uniform(&mut self) -> f64 {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        ((self.0 >> 11) as f64 + 0.5) / (1u64 << 53) as f64
    }

    pub(crate) fn normal(&mut self) -> f64 {
        let angle = std::f64::consts::TAU * self.uniform();
        (-2.0 * self.uniform().ln()).sqrt() * angle.cos()
    }

    /// Returns a normally distributed score, scaled into the range from 0 to 1.
    pub(crate) fn score(&mut self, distance: f64, is_irregular: bool) -> f64 {
        0.5 + (self.normal() + distance * f64::from(is_irregular)) / 20.0
    }
}

pub(crate) fn control(
    number: u32,
    day: u32,
    is_irregular: bool,
    selection: (&str, &str, f64),
) -> Value {
    let (reason, model, score) = selection;
    let mut control = result(number, day, 0, is_irregular);
    control["selection"] =
        json!({"reason": reason, "model": model, "score": format!("{score:.6}")});
    control
}

pub(crate) fn external(
    name: &str,
    judged_from_ms: u64,
    test: Option<Evaluation>,
) -> (Vec<u8>, ModelDescription) {
    let evaluation = test.map(Box::new);
    let model = External { name: name.into(), unseen_from: 0, judged_from_ms, evaluation };
    (Vec::new(), ModelDescription::External(model))
}

pub(crate) fn review(
    history: &History,
    models: Vec<(Vec<u8>, ModelDescription)>,
    scores: Option<&BTreeMap<Fingerprint, f64>>,
) -> Review {
    let period = (Period::default(), Date::parse("2025-12-31").unwrap());
    Assignment::new(OWN, (history.snapshot(), &PublishedTables::default()), models, period, scores)
        .run()
        .unwrap()
}

pub(crate) fn history(controls: &[Value]) -> History {
    history_of(&Vec::from_iter(controls.iter().map(|it| input(OWN, it))))
}

/// Simulates a year in which `old/1`, whose AUC is 0.75, selects 5 % of the declarations. Compares
/// it with a challenger for each of `distances`.
fn compare<const N: usize>(
    seed: u64,
    (declarations, random_share): (u32, f64),
    distances: [f64; N],
) -> [Review; N] {
    let mut generator = Generator(seed);
    let declared = Vec::from_iter((0..declarations).map(|_| {
        let is_irregular = generator.uniform() < IRREGULAR_SHARE;
        (is_irregular, generator.score(AUC_75, is_irregular))
    }));
    let mut scores = Vec::from_iter(declared.iter().map(|it| it.1));
    let threshold = *scores.select_nth_unstable_by(declared.len() * 95 / 100, f64::total_cmp).1;
    let first_ms = Date::parse("2025-01-01").unwrap().start_ms();
    let mut history = History::default();
    let mut outcomes = Vec::new();
    for (number, (is_irregular, score)) in (0..).zip(declared) {
        let is_random = generator.uniform() < random_share;
        if is_random || score >= threshold {
            // The result has only the fields that a comparison needs, which keeps the test quick.
            let reason = if is_random { "random" } else { "model" };
            let document = json!({
                "result": if is_irregular { "A5" } else { "A1" },
                "selection": {"reason": reason, "model": "old/1", "score": (score as f32).to_string()},
            });
            let recorded_ms = first_ms + number * 365 * DAY_MS / u64::from(declarations);
            let record = Fingerprint::new(OWN, RecordId(u128::from(number).to_le_bytes()));
            history.insert(record, ControlResult::read(&document, OWN, recorded_ms).pack());
            outcomes.push((record, is_irregular));
        }
    }
    distances.map(|distance| {
        let scores = outcomes.iter().map(|(record, it)| (*record, generator.score(distance, *it)));
        let scores = scores.collect();
        review(
            &history,
            vec![external("new/1", 0, None), external("old/1", 1, None)],
            Some(&scores),
        )
    })
}

#[test]
fn a_weaker_challenger_hardly_ever_wins_and_a_much_better_one_usually_does() {
    let mut wins = [0, 0];
    for seed in 0..20 {
        for (wins, review) in wins.iter_mut().zip(compare(seed, (100_000, 0.02), [AUC_70, AUC_90]))
        {
            assert!(review.left_out > 4_500 && review.cases < 2_500, "{}", review.cases);
            *wins += u32::from(review.difference.unwrap().auc.low.0 > 0.0);
        }
    }
    assert!(wins[0] <= 1 && wins[1] >= 16, "{wins:?} of 20");
}

#[test]
fn with_few_random_controls_the_comparison_abstains_and_says_what_it_needs() {
    let [review] = compare(1, (20_000, 0.01), [AUC_70]);
    let needed = review.needed.unwrap();
    assert_eq!((review.difference, needed.findings), (None, 30 - review.findings));
    let expected = needed.findings as f64 * review.cases as f64 / review.findings as f64;
    assert!((needed.random_controls as f64 - expected).abs() <= 1.0, "{needed} {expected}");
    let selected = review.models[0].selected.months.values().map(|it| it.cases);
    assert_eq!(selected.sum::<u64>(), review.left_out);
}

/// Simulates 180 days in which `old/1` selects the highest 5 % of each day's declarations. It knows
/// half of the fraud very well, and the challenger has only a weak sign of all. `is_draw_first`
/// says of each day whether the random controls come from all declarations.
fn compare_with_a_broad_challenger(is_draw_first: fn(u32) -> bool) -> Review {
    compare_with_selections(is_draw_first, None)
}

/// Like [`compare_with_a_broad_challenger`], but the model's selections have `replacement`.
fn compare_with_selections(is_draw_first: fn(u32) -> bool, replacement: Option<&Value>) -> Review {
    let (history, scores, _) = simulate_selections(is_draw_first, replacement);
    review(&history, vec![external("new/1", 0, None), external("old/1", 1, None)], Some(&scores))
}

/// Returns the controls of [`compare_with_selections`], the challenger's scores, and the scores of
/// `old/1` for the random controls.
fn simulate_selections(
    is_draw_first: fn(u32) -> bool,
    replacement: Option<&Value>,
) -> (History, BTreeMap<Fingerprint, f64>, BTreeMap<Fingerprint, f64>) {
    let mut generator = Generator(4);
    let mut history = History::default();
    let mut scores = BTreeMap::new();
    let mut random_scores = BTreeMap::new();
    for day in 0..180 {
        let mut declared = Vec::from_iter((0..200).map(|_| {
            let is_irregular = generator.uniform() < 0.09;
            let distance = if generator.uniform() < 0.5 { 3.5 } else { 0.4 };
            (generator.score(distance, is_irregular), is_irregular)
        }));
        declared.sort_by(|a, b| b.0.total_cmp(&a.0));
        for (rank, (score, is_irregular)) in (0..).zip(declared) {
            let is_random = generator.uniform() < 0.05 && (rank >= 10 || is_draw_first(day));
            if is_random || rank < 10 {
                let selection = (if is_random { "random" } else { "model" }, "old/1", score);
                let mut control = control(day * 200 + rank, day, is_irregular, selection);
                if let Some(selection) = replacement.filter(|_| !is_random) {
                    control["selection"] = selection.clone();
                    if selection.get("score").is_some() {
                        control["selection"]["score"] = format!("{score:.6}").into();
                    }
                }
                let input = input(OWN, &control);
                let (record, result) = input.history_entry();
                history.insert(record, result.clone());
                scores.insert(record, generator.score(AUC_70, is_irregular));
                random_scores.extend(is_random.then_some((record, score)));
            }
        }
    }
    (history, scores, random_scores)
}

#[test]
fn random_controls_that_were_drawn_among_the_rest_are_no_fair_cases() {
    let warns = |warnings: &[Warning]| warnings.iter().any(|it| it.code == "random-among-the-rest");
    let first = compare_with_a_broad_challenger(|_| true);
    assert!(first.difference.unwrap().auc.high.0 < 0.0 && !warns(&first.warnings));

    let among_the_rest = compare_with_a_broad_challenger(|_| false);
    let in_use = &among_the_rest.models[1];
    assert_eq!(
        (among_the_rest.cases, &among_the_rest.difference, among_the_rest.needed),
        (0, &None, None)
    );
    assert!(warns(&among_the_rest.warnings) && warns(&in_use.judgement.warnings));
    assert_eq!(
        (in_use.judgement.verdict, &in_use.evaluation),
        (Verdict::Works, &None),
        "by its hit rate"
    );

    assert!(
        in_use.judgement.summary.contains("too low for all declarations"),
        "{}",
        in_use.judgement.summary
    );

    let corrected = compare_with_a_broad_challenger(|day| day >= 90);
    assert!(corrected.from.starts_with("2025-04"), "{}", corrected.from);
    assert!(warns(&corrected.warnings) && !warns(&corrected.models[1].judgement.warnings));
    assert!(corrected.difference.unwrap().auc.value.0 < 0.0);
}

#[test]
fn a_model_with_scores_only_for_the_random_controls_is_not_judged_on_an_unchecked_draw() {
    for selection in [
        json!({"reason": "model", "model": "old/1"}),
        json!({"reason": "model", "model": "national/9"}),
        json!({"reason": "model"}),
        json!({"reason": "risk-rule"}),
    ] {
        let comparison = compare_with_selections(|_| false, Some(&selection));
        let (history, _, scores) = simulate_selections(|_| false, Some(&selection));
        let alone = review(&history, vec![external("old/1", 1, None)], None);
        if selection["model"] != "old/1" {
            let judgement = &alone.models[0].judgement;
            assert_eq!(judgement.verdict, Verdict::TooFewCases, "{selection}");
            assert_eq!(codes(judgement.warnings.clone()), ["unchecked-draw"], "{selection}");
        }
        // A file can have the same scores, under the model's name or before its registration.
        let supplied = ["old/1", ""]
            .map(|name| review(&history, vec![external(name, 0, None)], Some(&scores)));
        for review in [comparison, alone].into_iter().chain(supplied) {
            assert_eq!((review.cases, review.difference), (0, None), "{selection}");
            assert!(review.warnings.iter().any(|it| it.code == "unchecked-draw"), "{selection}");
        }
    }
}

#[test]
fn a_challenger_alone_is_not_judged_while_the_model_in_use_lacks_scores() {
    let unnamed_rule = json!({"reason": "risk-rule"});
    let unscored_model = json!({"reason": "model", "model": "old/1"});
    let scored_model = json!({"reason": "model", "model": "old/1", "score": "0.9"});
    for (selection, random_count, scores_random, is_registered, is_judged) in [
        (&unnamed_rule, 12, true, false, false),
        (&unnamed_rule, 60, true, false, false),
        (&unscored_model, 60, true, false, false),
        (&scored_model, 60, false, true, false),
        (&scored_model, 60, false, false, true),
    ] {
        let mut controls = selected_and_random(30, random_count);
        let mut generator = Generator(1);
        let file = file_of(&controls).into_keys().map(|it| (it, generator.uniform())).collect();
        controls[..30].iter_mut().for_each(|it| it["selection"] = selection.clone());
        if !scores_random {
            remove_models(&mut controls[30..]);
        }
        let history = history(&controls);
        let data = (history.snapshot(), &PublishedTables::default());
        let period = (Period::default(), Date::parse("2025-12-31").unwrap());
        let assignment =
            Assignment::new(OWN, data, vec![external("new/1", 0, None)], period, Some(&file));
        let selectors = Vec::from_iter(is_registered.then(|| external("old/1", 1, None)));
        let review = assignment.with_selectors(selectors).run().unwrap();
        assert_eq!(review.cases > 0, is_judged, "{selection} {random_count}");
        let is_unchecked = codes(review.warnings).contains(&"unchecked-draw".into());
        assert_eq!(is_unchecked, !is_judged, "{selection}");
    }
}

#[test]
fn a_verdict_that_depends_on_the_draw_of_an_unknown_selector_is_withheld() {
    let mut generator = Generator(2);
    // Half of the fraud is among the selections. The random controls have the other half.
    let is_selected = |at: u32| at.is_multiple_of(2);
    let is_irregular = |at: u32| at % 20 < 2;
    let mut judge = |selection: &Value, distance_if_selected: f64| {
        let mut controls = Vec::new();
        let mut file = BTreeMap::new();
        for at in 0..1_200 {
            let mut control = result(at, at / 20, 0, is_irregular(at));
            control["selection"] =
                if is_selected(at) { selection.clone() } else { json!({"reason": "random"}) };
            let distance = if is_selected(at) { distance_if_selected } else { AUC_90 };
            let record = Fingerprint::from_record(&input(OWN, &control).record);
            file.insert(record, generator.score(distance, is_irregular(at)));
            controls.push(control);
        }
        let mut review = review(&history(&controls), vec![external("", 0, None)], Some(&file));
        let is_explained = review.warnings.iter().any(|it| it.message.contains("depends on that"));
        (review.models.remove(0).judgement.verdict, is_explained)
    };
    let withheld = (Verdict::TooFewCases, true);
    let by_rule = json!({"reason": "risk-rule"});
    let by_model = json!({"reason": "model", "model": "national/9"});
    for selection in [&by_rule, &by_model, &json!({"reason": "model"})] {
        assert_eq!(judge(selection, -AUC_90), withheld, "{selection}");
        assert_eq!(judge(selection, AUC_90), (Verdict::Works, false), "{selection}");
        // The challenger is blind to the selections' fraud, so its AUC is either 0.9 or about 0.7.
        assert_eq!(judge(selection, 0.0), withheld, "{selection}");
    }
}

/// Returns one day's controls: `selected` ones with high scores, and `random` ones with low scores.
/// Each has the reason `risk-rule` or `random`, and the score of `old/1`.
fn selected_and_random(selected: u32, random: u32) -> Vec<Value> {
    let control = |at: u32| {
        let (reason, score) = if at < selected { ("risk-rule", 0.9) } else { ("random", 0.1) };
        control(at, 0, at.is_multiple_of(2), (reason, "old/1", score + f64::from(at) / 1e4))
    };
    (0..selected + random).map(control).collect()
}

/// Returns the scores of `controls`, as a file supplies them.
fn file_of(controls: &[Value]) -> BTreeMap<Fingerprint, f64> {
    let entry = |it: &Value| {
        let score: f64 = it["selection"]["score"].as_str().unwrap().parse().unwrap();
        (Fingerprint::from_record(&input(OWN, it).record), score)
    };
    controls.iter().map(entry).collect()
}

fn remove_models(controls: &mut [Value]) {
    for it in controls {
        it["selection"] = json!({"reason": it["selection"]["reason"]});
    }
}

#[test]
fn an_unchecked_draw_asks_only_for_the_scores_that_are_missing() {
    let assert_asks = |warnings: &[Warning], expected: &str, unexpected: &str| {
        let message = &warnings.iter().find(|it| it.code == "unchecked-draw").unwrap().message;
        assert!(message.contains(expected) && !message.contains(unexpected), "{message}");
    };
    // The results have all scores, but a file with only the random controls replaces them.
    let mut controls = selected_and_random(30, 30);
    let [whole_file, random_file] = [&controls[..], &controls[30..]].map(file_of);
    let replaced =
        review(&history(&controls), vec![external("old/1", 0, None)], Some(&random_file));
    for warnings in [&replaced.warnings, &replaced.models[0].judgement.warnings] {
        assert_asks(warnings, "The file of scores lacks selected controls", "Write");
    }

    // At a registration, the file has all scores, but they do not count as those of `old/1`.
    remove_models(&mut controls[..30]);
    let history = history(&controls);
    let lack = "The control results lack scores of old/1 for selected controls";
    // One high random control shows that the draw came first.
    let mut file = whole_file;
    file.extend(random_file.keys().take(1).map(|record| (*record, 1.0)));
    let registered = review(&history, vec![external("", 0, None)], Some(&file));
    assert_asks(&registered.warnings, lack, "a file");
    let stored = review(&history, vec![external("old/1", 1, None)], None);
    assert_asks(&stored.warnings, lack, "The file");
}

#[test]
fn a_models_selections_are_no_fair_cases_under_another_reason() {
    let selection = json!({"reason": "risk-rule", "model": "old/1", "score": "its own"});
    let as_rule = compare_with_selections(|_| true, Some(&selection));
    let as_model = compare_with_a_broad_challenger(|_| true);
    assert_eq!((as_rule.cases, as_rule.difference), (as_model.cases, as_model.difference));
    assert!(codes(as_rule.warnings).contains(&"unchecked-selections".into()));
}

#[test]
fn possible_selections_are_no_fair_cases_if_the_controls_are_too_few_to_decide() {
    let assert_left_out = |review: Review, selected: u32| {
        assert_eq!(review.left_out, u64::from(selected));
        let summary = &review.models[0].judgement.summary;
        assert!(summary.contains("a model may have selected them"), "{summary}");
        assert!(codes(review.warnings).contains(&"unchecked-selections".into()));
    };
    for (selected, random) in [(29, 0), (20, 9), (10, 19), (10, 30)] {
        let mut controls = selected_and_random(selected, random);
        let file = file_of(&controls);
        let register = |controls: &[Value], file: &BTreeMap<Fingerprint, f64>| {
            review(&history(controls), vec![external("", 0, None)], Some(file))
        };
        assert_left_out(
            review(&history(&controls), vec![external("old/1", 1, None)], None),
            selected,
        );
        assert_left_out(register(&controls, &file), selected);

        // If the results name no model, only the scores can cast doubt on them.
        remove_models(&mut controls);
        if random > 0 {
            assert_left_out(register(&controls, &file), selected);
        }
        let mut generator = Generator(1);
        let unrelated = file.keys().map(|record| (*record, generator.uniform())).collect();
        let without_selector = register(&controls, &unrelated);
        assert_eq!(without_selector.cases, u64::from(selected + random));
        assert!(!codes(without_selector.warnings).contains(&"unchecked-selections".into()));
    }

    // Random controls without the model's scores decide nothing either.
    let mut controls = selected_and_random(30, 30);
    remove_models(&mut controls[30..]);
    let unscored = review(&history(&controls), vec![external("old/1", 1, None)], None);
    assert!(unscored.models[0].judgement.summary.contains("scores of old/1 for random controls"));
    assert_left_out(unscored, 30);

    // A file may have too few of the random controls.
    let file = file_of(&selected_and_random(30, 16));
    remove_models(&mut controls);
    assert_left_out(review(&history(&controls), vec![external("", 0, None)], Some(&file)), 30);
}

#[test]
fn a_few_random_controls_among_the_rest_are_detected_under_another_reason() {
    let selection = json!({"reason": "risk-rule", "model": "old/1", "score": "its own"});
    let (history, scores, _) = simulate_selections(|_| false, Some(&selection));
    let models = vec![external("new/1", 0, None), external("old/1", 1, None)];
    let period = Period { from: None, until: Date::parse("2025-01-25") };
    let period = (period, Date::parse("2025-12-31").unwrap());
    let data = (history.snapshot(), &PublishedTables::default());
    let review = Assignment::new(OWN, data, models, period, Some(&scores)).run().unwrap();
    assert_eq!((review.cases, review.difference), (0, None));
    assert!(codes(review.warnings).contains(&"random-among-the-rest".into()));

    // The selector's stored scores show the draw even if that model is not in the test.
    let alone = self::review(&history, vec![external("new/1", 0, None)], Some(&scores));
    assert!(alone.cases == 0 && codes(alone.warnings).contains(&"random-among-the-rest".into()));
}

#[test]
fn the_hit_rates_say_how_many_possible_selections_they_omit() {
    let mut controls = selected_and_random(10, 5);
    assert_eq!(history(&controls[10..]).uncounted_selections().note(None), None);
    controls[0]["selection"]["reason"] = "model".into();
    controls[1]["selection"]["reason"] = "campaign".into();
    controls[2]["selection"] = json!({"reason": "model"});
    controls[3]["selection"] = json!({"reason": "risk-rule"});
    controls[4]["selection"] = json!({"reason": "risk-rule", "model": "new/1"});
    let history = history(&controls);
    assert_eq!(Vec::from_iter(history.hit_rates().map(|(_, it)| it.controls)), [5, 1]);
    let uncounted = history.uncounted_selections();
    assert_eq!(json!(uncounted), json!({"controls": 8, "named_models": {"new/1": 1, "old/1": 5}}));
    let note = uncounted.note(Some("old/1")).unwrap();
    assert!(note.starts_with("Not counted: 8 controls"), "{note}");
    assert!(note.contains("5 of them name old/1") && !note.contains("new/1"), "{note}");
}

#[test]
fn a_model_without_any_score_needs_scores_and_not_more_controls() {
    let (history, scores, _) = simulate_selections(|_| true, None);
    let models = vec![external("new/1", 0, None), external("unused/1", 1, None)];
    let review = review(&history, models, Some(&scores));
    assert!(review.needed.is_none() && codes(review.warnings).contains(&"no-common-scores".into()));
}

/// Returns 400 random controls of one day, of which a fifth are irregular.
fn day_of_controls(day: u32, model: &str, distance: f64) -> Vec<Value> {
    let mut generator = Generator(day.into());
    let control = |at: u32| {
        let selection = ("random", model, generator.score(distance, at.is_multiple_of(5)));
        control(day * 1_000 + at, day, at.is_multiple_of(5), selection)
    };
    (0..400).map(control).collect()
}

#[test]
fn an_external_model_is_judged_against_its_test_from_its_first_control_on() {
    let judge = |controls: &[Value], test: Option<Evaluation>| {
        review(&history(controls), vec![external("new/1", 1, test)], None).models.remove(0)
    };
    let test = judge(&day_of_controls(1, "new/1", AUC_90), None).evaluation;
    let decayed = day_of_controls(3, "new/1", AUC_70);
    assert_eq!(judge(&decayed, None).judgement.verdict, Verdict::Works);

    let thin = judge(&day_of_controls(1, "new/1", 9.0)[..10], None).evaluation;
    let mut campaign = decayed.clone();
    campaign.iter_mut().for_each(|it| it["selection"]["reason"] = "campaign".into());
    assert_eq!(
        judge(&campaign, thin).judgement.verdict,
        Verdict::Works,
        "two findings are no baseline"
    );

    // The predecessor scores until the changeover, which happens during a day.
    let mut earlier = day_of_controls(2, "old/1", AUC_90);
    for it in &mut earlier[..100] {
        it["controlled"] = decayed[0]["controlled"].clone();
    }
    let judgement = judge(&[earlier, decayed].concat(), test).judgement;
    assert_eq!((judgement.verdict, judgement.recent.cases), (Verdict::WorseThanCard, 400));
    assert!(
        judgement.summary.starts_with("The model new/1 is clearly worse"),
        "{}",
        judgement.summary
    );
}

#[test]
fn a_warning_outlasts_a_changeover_and_a_rollback_is_judged() {
    let warnings = |days: &[Vec<Value>]| {
        let mut review = review(&history(&days.concat()), vec![external("old/1", 1, None)], None);
        codes([review.models.remove(0).judgement.warnings, review.warnings].concat()).join(" ")
    };
    let broken = |day| day_of_controls(day, "old/1", -AUC_70);
    let working = || day_of_controls(99, "old/1", AUC_70);
    let successor = || day_of_controls(100, "new/1", AUC_90);
    let not_better = "not-better-than-random unverified-scores";
    assert_eq!(warnings(&[broken(99), successor()]), not_better);
    assert_eq!(warnings(&[working(), successor(), broken(101)]), not_better);

    let mut unscored = day_of_controls(98, "", 0.0);
    let time = working()[0]["controlled"].take();
    for it in &mut unscored {
        it["selection"] = json!({"reason": "random"});
        it["controlled"] = time.clone();
    }
    let lack = "scores-not-recorded unverified-scores missing-scores";
    assert_eq!(warnings(&[working(), unscored.clone()]), lack);
    assert_eq!(warnings(&[broken(99), unscored]), format!("not-better-than-random {lack}"));
}

#[test]
fn a_selection_by_an_unnamed_model_is_not_a_fair_case() {
    let mut controls = day_of_controls(1, "new/1", AUC_90);
    let mut unnamed = result(0, 0, 0, true);
    unnamed["selection"] = json!({"reason": "model"});
    for it in &mut controls[..100] {
        it["selection"]["reason"] = "officer".into();
    }
    controls.push(unnamed);
    let review = review(&history(&controls), vec![external("new/1", 1, None)], None);
    assert_eq!((review.cases, review.left_out), (300, 100));
}

#[test]
fn two_models_whose_scores_are_in_different_results_are_not_compared() {
    let controls =
        [day_of_controls(1, "old/1", AUC_75), day_of_controls(2, "new/1", AUC_90)].concat();
    let models = vec![external("new/1", 1, None), external("old/1", 1, None)];
    let review = review(&history(&controls), models, None);
    assert_eq!((review.difference, review.needed), (None, None));
    assert!(codes(review.warnings).contains(&"no-common-scores".into()));
}
