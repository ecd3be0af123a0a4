//! The advice on replacing a model, in a simulated administration that trains real models.
//!
//! Fraud comes from one origin. When it *moves*, it also comes from low prices. The administration
//! makes six random controls a day, and its model selects about as many declarations.

use precinto_analytics::{
    Assignment, Consignment, History, Input, Model, ModelDescription, OUTDATED_STAND_IN,
    Parameters, Period, PublishedTables, Review, Verdict,
    card::{Card, Threshold},
};
use precinto_protocol::aeo::Date;
use serde_json::{Value, json};

use crate::{OWN, codes, input, replacement::Generator, review::registered, set_of};

const ORIGINS: [&str; 20] = [
    "AR", "BR", "CL", "CN", "CO", "DE", "EC", "ES", "IN", "IT", "JP", "KR", "MX", "PE", "TH", "TR",
    "US", "VN", "ZA", "FR",
];

/// HS codes with their usual prices per kilogram.
const GOODS: [(&str, f64); 6] = [
    ("610910", 20.0),
    ("640299", 15.0),
    ("851713", 400.0),
    ("950300", 9.0),
    ("420222", 25.0),
    ("940360", 4.0),
];

const DECLARATIONS_PER_DAY: u32 = 120;
const RANDOM_SHARE: f64 = 0.05;

/// A model is clearly worse than another if its true AUC is lower by this much.
const CLEAR_DIFFERENCE: f64 = 0.05;

#[derive(Clone, Copy, Debug)]
struct Scenario {
    years: u32,
    does_fraud_move: bool,
    /// Whether the random controls are drawn before the model selects.
    is_draw_first: bool,
}

/// A model with its file and its card.
struct Trained {
    model: Model,
    file: Vec<u8>,
    card: Card,
}

struct Administration {
    scenario: Scenario,
    generator: Generator,
    today: Date,
    has_fraud_moved: bool,
    /// Whether a random control stores the score of the model in use.
    stores_scores: bool,
    documents: Vec<Value>,
    history: History,
}

impl Administration {
    /// Makes random controls for the years of the scenario.
    fn new(scenario: Scenario, seed: u64) -> Administration {
        let mut administration = Administration {
            scenario,
            generator: Generator(seed),
            today: Date::parse("2020-01-01").unwrap(),
            has_fraud_moved: false,
            stores_scores: seed.is_multiple_of(2),
            documents: Vec::new(),
            history: History::default(),
        };
        for _ in 0..365 * scenario.years {
            for _ in 0..6 {
                let declared = administration.declare();
                administration.file(declared, json!({"reason": "random"}));
            }
            administration.today.0 += 1;
        }
        administration.has_fraud_moved = scenario.does_fraud_move;
        administration
    }

    /// Returns a declaration, and whether it is irregular.
    fn declare(&mut self) -> (Value, bool) {
        let mut choose = |count: usize| (self.generator.uniform() * count as f64) as usize;
        let origin = ORIGINS[choose(ORIGINS.len())];
        let (hs, usual_price) = GOODS[choose(GOODS.len())];
        let mass = 50 + choose(4_950);
        let price = (0.5 * self.generator.normal()).exp();
        let risk = match origin {
            _ if self.has_fraud_moved && price < 0.55 => 0.7,
            "AR" => 0.5,
            _ => 0.03,
        };
        let value = json!({"amount": format!("{:.2}", mass as f64 * usual_price * price), "currency": "USD"});
        let line = json!({"line": 1, "hs": hs, "origin": origin, "net_mass": mass.to_string(), "value": value});
        let time = format!("{}T12:00:00Z", self.today);
        let declaration = json!({"direction": "import", "accepted": time, "lines": [line]});
        (declaration, self.generator.uniform() < risk)
    }

    fn file(&mut self, (mut document, is_irregular): (Value, bool), selection: Value) {
        document["reference"] = format!("R-{}", self.documents.len()).into();
        document["controlled"] = document["accepted"].clone();
        document["entered"] = document["accepted"].clone();
        document["controls"] = json!(["40"]);
        document["result"] = if is_irregular { "A5" } else { "A1" }.into();
        document["selection"] = selection;
        let input = input(OWN, &document);
        let (record, result) = input.history_entry();
        self.history.insert(record, result.clone());
        self.documents.push(document);
    }

    fn score(&self, model: &Model, declarations: &[(Value, bool)]) -> Vec<f64> {
        let scorer = self.history.scorer(model, OWN);
        let score = |(it, _): &(Value, bool)| {
            scorer.score(model, &Consignment::of_declaration(it, OWN), 0).score
        };
        declarations.iter().map(score).collect()
    }

    /// Lets a model select for some days, with the threshold for 5 % on its card.
    fn work(&mut self, Trained { model, card, .. }: &Trained, days: u32) {
        let budgets = &card.thresholds.as_ref().unwrap().budgets;
        let threshold = budgets.iter().find(|it| it.percent == 5).unwrap().score.0;
        for _ in 0..days {
            let declarations = Vec::from_iter((0..DECLARATIONS_PER_DAY).map(|_| self.declare()));
            let scores = self.score(model, &declarations);
            for (declared, score) in declarations.into_iter().zip(scores) {
                let is_drawn = self.generator.uniform() < RANDOM_SHARE;
                let is_random = is_drawn && (self.scenario.is_draw_first || score < threshold);
                let mut selection = json!({"reason": if is_random { "random" } else { "model" }});
                if !is_random || self.stores_scores {
                    selection["model"] = card.reference.clone().into();
                    selection["score"] = format!("{score:.6}").into();
                }
                if is_random || score >= threshold {
                    self.file(declared, selection);
                }
            }
            self.today.0 += 1;
        }
    }

    /// Trains a model as the CLI does. A model named `blind/1` does not see the origins.
    fn train(&self, name: &str, in_use: Option<&Trained>) -> Trained {
        let to_input = |document: &Value| -> Input {
            let mut document = document.clone();
            if name == "blind/1" {
                document["lines"][0]["origin"].take();
            }
            input(OWN, &document)
        };
        let selector = in_use.map(|it| description(it).1.load(&it.file).unwrap());
        let set = set_of(self.documents.iter().map(to_input).collect()).unwrap();
        let set = set.with_selectors(Vec::from_iter(selector));
        let output = set.train(Parameters::default(), None, &mut || ()).unwrap();
        let run_warnings = output.warnings.clone();
        let calibration = output.calibration;
        let (file, mut card) = registered(name, &set, output);
        card.calibration = calibration;
        card.warnings = [card.evaluation.as_ref().unwrap().warnings(), run_warnings].concat();
        card.compare_with_used(&Vec::from_iter(in_use.map(|it| it.card.clone())));
        Trained { model: Model::read(&file).unwrap(), file, card }
    }

    fn review(&self, models: &[&Trained], from: Option<Date>) -> Review {
        let results = (self.history.snapshot(), &PublishedTables::default());
        let period = (Period { from, until: None }, self.today);
        let models = models.iter().copied().map(description).collect();
        Assignment::new(OWN, results, models, period, None).run().unwrap()
    }

    fn compare(&self, models: [&Trained; 2]) -> Review {
        self.review(&models, None)
    }

    /// Returns each model's AUC on the next declarations, whose outcomes only the simulation knows.
    fn true_aucs<const N: usize>(&mut self, models: [&Trained; N]) -> [f64; N] {
        let declarations = Vec::from_iter((0..4_000).map(|_| self.declare()));
        models.map(|it| {
            let mut by_outcome = [Vec::new(), Vec::new()];
            for (score, (_, is_irregular)) in
                self.score(&it.model, &declarations).into_iter().zip(&declarations)
            {
                by_outcome[usize::from(*is_irregular)].push(score);
            }
            let [mut clean, irregular] = by_outcome;
            clean.sort_by(f64::total_cmp);
            let twice_below = |score: &f64| {
                clean.partition_point(|it| it < score) + clean.partition_point(|it| it <= score)
            };
            irregular.iter().map(twice_below).sum::<usize>() as f64
                / (2 * clean.len() * irregular.len()) as f64
        })
    }
}

fn description(it: &Trained) -> (Vec<u8>, ModelDescription) {
    (it.file.clone(), ModelDescription::BuiltIn(Box::new(it.card.clone())))
}

/// Returns 1 if the review calls its first model better, -1 if it calls it worse, and otherwise 0.
fn advice(review: &Review) -> f64 {
    let auc = review.difference.as_ref().map(|it| it.auc);
    auc.map_or(0.0, |it| f64::from(it.low.0 > 0.0) - f64::from(it.high.0 < 0.0))
}

#[test]
fn an_outdated_stand_in_decides_nothing_against_a_retrained_model() {
    let scenario = Scenario { years: 2, does_fraud_move: true, is_draw_first: true };
    let mut administration = Administration::new(scenario, 3);
    let old = administration.train("risk/1", None);
    administration.work(&old, 100);
    let new = administration.train("risk/2", Some(&old));
    let [new_auc, old_auc] = administration.true_aucs([&new, &old]);
    assert!(new_auc > old_auc + 0.15, "{new_auc} {old_auc}");
    assert_eq!(codes(new.card.warnings.clone()), [OUTDATED_STAND_IN]);
    assert!(new.card.evaluation.as_ref().unwrap().model_selected > 200);
    let mut released = old.card.for_earlier_schema().unwrap();
    assert!(released.listed_evaluation().is_some());
    released.evaluation.as_mut().unwrap().random.as_mut().unwrap().metrics = None;
    assert_eq!(released.listed_evaluation(), None, "a model may have selected its test cases");

    let declarations = Vec::from_iter((0..4_000).map(|_| administration.declare()));
    let scores = administration.score(&new.model, &declarations);
    let budgets = &new.card.thresholds.as_ref().unwrap().budgets;
    assert_eq!(Vec::from_iter(budgets.iter().map(|it| it.percent)), [2, 5, 10]);
    for Threshold { score, share, .. } in budgets {
        let selected = scores.iter().filter(|it| **it >= score.0).count() as f64 / 4_000.0;
        assert!((0.67..1.5).contains(&(selected / share.value.0)), "{selected} {share:?}");
    }

    for review in [administration.compare([&new, &old]), administration.compare([&old, &new])] {
        assert_eq!((review.difference, review.needed.unwrap().findings), (None, 30));
        assert_eq!(codes(review.warnings), [OUTDATED_STAND_IN]);
        let verdict =
            |name| review.models.iter().find(|it| it.model == name).unwrap().judgement.verdict;
        assert_eq!(verdict("risk/2"), Verdict::TooFewCases);
        assert_eq!(
            verdict("risk/1"),
            administration.review(&[&old], None).models[0].judgement.verdict
        );
        assert_ne!(verdict("risk/1"), Verdict::TooFewCases);
    }
    // In this seed, the stand-in is worse than random choice since fraud has moved.
    let stand_in =
        administration.review(&[&new], Some(Date(administration.today.0 - 100))).models.remove(0);
    assert!(stand_in.judgement.recent.metrics.unwrap().auc.value.0 < 0.5);
    assert!(stand_in.holdout);
    // This review lacks the selecting model, whose scores would confirm the draw.
    assert_eq!(codes(stand_in.judgement.warnings), ["unconfirmed-draw"]);

    administration.work(&old, 45);
    let review = administration.compare([&new, &old]);
    assert_eq!((advice(&review), review.models[0].holdout), (1.0, false));
    assert!(review.models[1].judgement.summary.ends_with("--window 3, and compare the models."));
}

#[test]
fn a_card_has_no_figures_at_the_border_from_a_draw_among_the_rest() {
    // The random controls store no scores, so the test must recompute them.
    let scenario = Scenario { years: 1, does_fraud_move: false, is_draw_first: false };
    let mut administration = Administration::new(scenario, 1);
    let old = administration.train("risk/1", None);
    administration.work(&old, 100);
    let Card { evaluation, thresholds, warnings, calibration, .. } =
        administration.train("risk/2", Some(&old)).card;
    let evaluation = evaluation.unwrap();
    let random = evaluation.random.as_ref().unwrap();
    assert!(random.left_out > 300 && random.cases == 0, "{random:?}");
    assert_eq!((evaluation.fair_metrics(), thresholds.unwrap().budgets), (None, vec![]));
    assert_eq!(codes(warnings), ["random-among-the-rest"]);
    // Only the random controls from before the model's use calibrate the scores.
    assert_eq!(calibration.unwrap().controls, old.card.calibration.unwrap().controls);
    // The verdict on an older model also needs the scores of the model in use.
    let unused = Trained {
        card: Card { reference: "unused/1".into(), ..old.card.clone() },
        file: old.file.clone(),
        model: Model::read(&old.file).unwrap(),
    };
    let named = administration.compare([&unused, &old]);
    assert_eq!(named.models[0].judgement.recent.cases, 0);
    // The selections need not name the model that made them.
    for document in &mut administration.documents {
        if document["selection"]["reason"] == "model" {
            document["selection"] = json!({"reason": "risk-rule"});
        }
        let input = input(OWN, document);
        let (record, result) = input.history_entry();
        administration.history.insert(record, result.clone());
    }
    let unnamed = administration.compare([&unused, &old]);
    assert_eq!(codes(named.warnings), ["random-among-the-rest"]);
    assert_eq!(codes(unnamed.warnings), ["random-among-the-rest", "unchecked-selections"]);
    assert_eq!((unnamed.cases, unnamed.difference), (0, None));
    assert_eq!(unnamed.models[1].judgement.verdict, Verdict::TooFewCases);
    let card = administration.train("risk/3", Some(&old)).card;
    assert_eq!(codes(card.warnings), ["random-among-the-rest", "unchecked-selections"]);
}

/// The outcome of one seed.
#[derive(Default)]
struct Outcome {
    /// Whether one of the compared models was clearly worse than the other.
    has_worse_model: bool,
    /// A comparison that called such a model better, or a card that wrongly called a model useless.
    wrong_advice: Option<String>,
    /// Whether a comparison called the retrained model better.
    is_recognized: bool,
    abstains_at_the_end: bool,
    /// The share of new declarations that the retrained model's threshold for 5 % selects, divided
    /// by the share on its card; `None` without a threshold.
    threshold_ratio: Option<f64>,
}

/// Retrains after 100 days of use, also without the origins. Compares both new models with the one
/// in use on that day, and after 30, 60 and 90 days.
fn run(scenario: Scenario, seed: u64) -> Outcome {
    let mut administration = Administration::new(scenario, seed);
    let old = administration.train("risk/1", None);
    administration.work(&old, 100);
    let new = ["risk/2", "blind/1"].map(|name| administration.train(name, Some(&old)));
    let [old_auc, new_aucs @ ..] = administration.true_aucs([&old, &new[0], &new[1]]);
    let declarations = Vec::from_iter((0..4_000).map(|_| administration.declare()));
    let scores = administration.score(&new[0].model, &declarations);
    let threshold =
        new[0].card.thresholds.iter().flat_map(|it| &it.budgets).find(|it| it.percent == 5);
    let threshold_ratio = threshold.map(|Threshold { score, share, .. }| {
        scores.iter().filter(|it| **it >= score.0).count() as f64 / 4_000.0 / share.value.0
    });
    let mut outcome = Outcome { threshold_ratio, ..Outcome::default() };
    for days in [0, 30, 30, 30] {
        administration.work(&old, days);
        for (model, auc) in new.iter().zip(new_aucs) {
            let review = administration.compare([model, &old]);
            let is_called_useless =
                model.card.warnings.iter().any(|it| it.code == "not-better-than-random");
            outcome.has_worse_model |= (auc - old_auc).abs() >= CLEAR_DIFFERENCE;
            if advice(&review) * (auc - old_auc) <= -CLEAR_DIFFERENCE
                || is_called_useless && auc > 0.6
            {
                let name = &model.card.reference;
                let said = review.difference.as_ref().map(|it| it.auc.to_string());
                outcome.wrong_advice = Some(format!(
                    "seed {seed}: {name} has {auc:.2} against {old_auc:.2}; said {said:?} on {} findings",
                    review.findings
                ));
            }
            if model.card.reference == "risk/2" {
                outcome.is_recognized |= advice(&review) > 0.0;
                outcome.abstains_at_the_end = review.difference.is_none();
            }
        }
    }
    outcome
}

#[test]
#[ignore = "trains 480 models; `make advice` runs it"]
#[allow(clippy::print_stdout, reason = "the table is the measurement")]
fn the_advice_is_right_in_every_scenario() {
    let flags = [true, false];
    let scenarios = [1, 5].map(|years| {
        flags.map(|does_fraud_move| {
            flags.map(|is_draw_first| Scenario { years, does_fraud_move, is_draw_first })
        })
    });
    let mut failures = Vec::new();
    for scenario in scenarios.as_flattened().as_flattened() {
        let outcomes = std::thread::scope(|scope| {
            let halves = [0..10, 10..20].map(|seeds| {
                scope.spawn(|| Vec::from_iter(seeds.map(|seed| run(*scenario, seed))))
            });
            Vec::from_iter(halves.into_iter().flat_map(|it| it.join().unwrap()))
        });
        let count = |flag: fn(&Outcome) -> bool| outcomes.iter().filter(|it| flag(it)).count();
        let wrong = count(|it| it.wrong_advice.is_some());
        let recognized = count(|it| it.is_recognized);
        let mut ratios = Vec::from_iter(outcomes.iter().filter_map(|it| it.threshold_ratio));
        ratios.sort_by(f64::total_cmp);
        println!(
            "{scenario:?}: of 20 seeds, {} have a clearly worse model, {wrong} get wrong advice, {recognized} \
             prefer the retrained model, and {} abstain at the end. The real share of a threshold is \
             {:.2?} to {:.2?} times the card's.",
            count(|it| it.has_worse_model),
            count(|it| it.abstains_at_the_end),
            ratios.first(),
            ratios.last(),
        );
        outcomes.iter().flat_map(|it| &it.wrong_advice).for_each(|it| println!("  {it}"));
        if wrong > 1 || scenario.does_fraud_move && scenario.is_draw_first && recognized < 16 {
            failures.push(*scenario);
        }
    }
    assert!(failures.is_empty(), "{failures:?}");
}
