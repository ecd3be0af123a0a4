//! Time-based evaluation: each test case is scored with the results that were known before its day.
//!
//! During training, the newest 25 % of the member's own results form the test period, and a model
//! is fitted to the earlier results. `review.rs` tests registered models later.
//!
//! A *head* is the part of a model that computes one score: overall, or for one threat. The
//! *pooled* model is trained on all members' results, and the *local* model only on the member's
//! own results. A model's *profile* is the distribution of its inputs and scores in the test
//! period.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    ptr,
    sync::Arc,
};

use precinto_protocol::aeo::Date;

use crate::{
    Candidate, Consignment, ControlResult, Fingerprint, History, Input, Model, ModelError,
    PackedResult, Parameters, Part, References, Threat, TrainingSet, Window,
    calibration::UnfairDraws,
    card::{
        Evaluation, Figure, Method, Performance, RandomControls, Recovered, RecoveredShares,
        Segment, ThreatEvaluation, Thresholds, Warning,
    },
    draws::{self, Draws, RuleEvidence, Unconfirmed, among_the_rest_warning},
    fairness::{Fairness, IN_USE_DAYS},
    features::HS_ORIGIN_COLUMN,
    fields::FieldPresence,
    label::Selection,
    lookup::LookupBaseline,
    metrics::{BUDGET_PERCENTS, Ranking, estimate_metrics},
    profile::{DriftInput, MIN_CASES, Profile},
    references::{Currency, Money},
    score::{Scorer, drift_input, predict},
    shortfall::Shortfalls,
    threat::{HEAD_COUNT, Heads, OVERALL},
    training::FEW_RANDOM_FINDINGS,
};

/// If the [`LookupBaseline`] exceeds this AUC, the training data might reveal the test cases'
/// outcomes (label leakage).
const LEAK_AUC: f64 = 0.9;
/// The metrics are unreliable if the test cases have fewer findings than this.
pub(crate) const FEW_TEST_FINDINGS: u64 = 30;
/// Maximum number of origins on the model card, which lists the origins with the most cases.
const MAX_ORIGINS: usize = 15;

/// Declarations of a synthetic sample, each with the type of its irregularity if it has one.
pub type LabelledDeclarations = [(Consignment, Option<String>)];

/// The evaluation of the overall score, and the evaluation of each threat's head.
pub type Evaluations = (Evaluation, BTreeMap<Threat, ThreatEvaluation>);

/// The controls that the test of a card leaves out.
#[derive(Default)]
pub(crate) struct LeftOut {
    pub(crate) warnings: Vec<Warning>,
    /// The random controls that the test keeps, although nothing confirms their draw.
    pub(crate) unconfirmed: Unconfirmed,
    /// Whether the calibration may have used some of them. Their hit rate may be too low, and the
    /// scores are then no probabilities.
    pub(crate) spoils_calibration: bool,
}

/// A test case.
pub(crate) struct Case<'a> {
    pub(crate) consignment: Consignment,
    /// For each head, whether the case has a finding.
    pub(crate) labels: [bool; HEAD_COUNT],
    /// The control result; `None` if the case is a declaration from a synthetic sample.
    pub(crate) result: Option<&'a ControlResult>,
    pub(crate) fairness: Fairness,
}

/// A model's output for one test case.
#[derive(Default)]
pub(crate) struct Prediction {
    /// For each head of the model, the highest score among the lines.
    pub(crate) scores: [f64; HEAD_COUNT],
    /// The score of the baseline that ranks by the rate of findings for HS subheading and origin.
    hs_origin_rate: f64,
    /// The estimate of the money that a control would recover, based on the revenue scores.
    at_stake: Option<Money>,
    /// The total declared value of the lines.
    value: Option<Money>,
    drift_input: DriftInput,
}

/// A model that a test judges, with its overall score of each case.
pub(crate) struct TestedModel<'a> {
    /// `None` for an external model, whose scores can be missing.
    pub(crate) model: Option<&'a Model>,
    pub(crate) scores: Vec<Option<f64>>,
}

impl<'a> TestedModel<'a> {
    pub(crate) fn built_in(model: &'a Model, predictions: &[Prediction]) -> TestedModel<'a> {
        let scores = predictions.iter().map(|it| Some(it.scores[OVERALL])).collect();
        TestedModel { model: Some(model), scores }
    }
}

/// A member's test cases in the period that starts on the day `from`.
pub(crate) struct Test<'a> {
    pub(crate) member: &'a str,
    pub(crate) references: &'a Arc<References>,
    pub(crate) from: Date,
    pub(crate) cases: Vec<Case<'a>>,
    /// The lookup baseline, built from the cases before the test period.
    pub(crate) lookup: LookupBaseline,
}

impl TrainingSet {
    /// Evaluates `holdout`, a model fitted to [`Part::BeforeTest`], against the baselines. Stores
    /// `holdout` and the profile of the test period in `model`.
    ///
    /// The test cases are the declarations in `truth`, if any, and otherwise the member's own cases
    /// in the test period. Returns the evaluations, the thresholds of `model`, and the
    /// controls that the test leaves out. There are no evaluations without a `holdout`, or if all
    /// test cases have the same outcome.
    pub(crate) fn evaluate_holdout(
        &self,
        model: &mut Model,
        holdout: Option<Model>,
        parameters: Parameters,
        truth: Option<&LabelledDeclarations>,
    ) -> Result<(Option<Evaluations>, Thresholds, LeftOut), ModelError> {
        let Some((from_ms, from)) = self.test_start else { return Ok(Default::default()) };
        let is_own = |input: &&Input| input.record.owner == self.member;
        let own_results = self.cases().filter(|(input, _)| is_own(input)).map(|(_, case)| case);
        let own_results = Vec::from_iter(own_results.filter(|it| it.consignment.day_ms >= from_ms));
        let mut cases: Vec<Case<'_>> = match truth {
            Some(truth) => truth.iter().map(Case::from_declaration).collect(),
            None => own_results
                .iter()
                .map(|result| Case::from_control_result(result, &self.presence[&result.member]))
                .collect(),
        };
        cases.retain(|case| case.consignment.day_ms >= from_ms);
        // Sort as `review.rs` does, so that the same cases give the same bootstrap intervals.
        cases.sort_by_key(|case| (case.consignment.day, case.result.map(|it| it.seed)));
        let earlier = self.cases().map(|(_, case)| case).filter(|case| !self.is_holdout(case));
        let lookup = LookupBaseline::new(earlier, &cases);
        let mut test =
            Test { member: &self.member, references: &self.references, from, cases, lookup };
        let results = self.inputs.iter().map(Input::history_entry);
        let models: Vec<&Model> = [&*model].into_iter().chain(&holdout).collect();
        let predictions = test.predict_cases(&models, results.clone());
        let tested = models.iter().zip(&predictions).skip(1);
        let tested = Vec::from_iter(tested.map(|(model, it)| TestedModel::built_in(model, it)));
        // The test period alone may be too short to show a shortfall.
        let UnfairDraws { evidence, shortfalls: known, .. } = self.unfair_draws();
        let prior = (evidence, Shortfalls::Search(known));
        let draws = test.check_draws(&self.selectors, &tested, prior, results);
        let is_known = |index: &usize| {
            known.iter().any(|days| days.contains(&test.cases[*index].consignment.day))
        };
        // While the newest draws fall short, the earlier ones may have passed only by chance.
        let is_ongoing = test.cases.last().is_some_and(|last| {
            known.iter().any(|days| last.consignment.day.0 < days.end().0 + IN_USE_DAYS)
        });
        let spoils_calibration = is_ongoing || !draws.unverifiable.iter().all(is_known);
        let left_out = LeftOut {
            warnings: draws.card_warnings(),
            unconfirmed: draws.unconfirmed,
            spoils_calibration,
        };
        model.profile = test.profile(&predictions[0]);
        let thresholds = self.thresholds(model, &test.cases);
        let Some(holdout) = holdout else { return Ok((None, thresholds, left_out)) };

        let own_inputs: Vec<Input> = self.inputs.iter().filter(is_own).cloned().collect();
        let mut local_predictions = None;
        if own_inputs.len() < self.inputs.len()
            && let Some(model) = self.local_model(own_inputs.clone(), parameters)?
        {
            local_predictions =
                test.predict_cases(&[&model], own_inputs.iter().map(Input::history_entry)).pop();
        }
        let evaluations = test.evaluate(&holdout, &predictions[1], local_predictions.as_deref());
        model.holdout = Some((Box::new(holdout), from));
        Ok((evaluations, thresholds, left_out))
    }

    /// Trains a model on the member's own results only. Returns `None` if they are not enough for
    /// training.
    fn local_model(
        &self,
        own_inputs: Vec<Input>,
        parameters: Parameters,
    ) -> Result<Option<Model>, ModelError> {
        match TrainingSet::new(&self.member, own_inputs, self.references.clone(), self.max_rows) {
            Ok(local) if local.can_fit(OVERALL, Part::BeforeTest) => {
                Ok(Some(local.fit(Part::BeforeTest, (parameters, &[]), &mut || ())?.0))
            }
            _ => Ok(None),
        }
    }
}

impl Test<'_> {
    /// Compares a model's predictions with the baselines and with the `local` predictions. Returns
    /// `None` if all cases have the same outcome.
    pub(crate) fn evaluate(
        &self,
        model: &Model,
        predictions: &[Prediction],
        local: Option<&[Prediction]>,
    ) -> Option<Evaluations> {
        let Test { cases, lookup, from, .. } = self;
        let is_synthetic = cases.first()?.result.is_none();
        let head_scores = |predictions: &[Prediction], head: usize| -> Vec<f64> {
            predictions.iter().map(|it| it.scores[head]).collect()
        };
        let pooled_scores = head_scores(predictions, OVERALL);
        let mut scores = vec![(Method::Pooled, pooled_scores.clone())];
        scores.extend(local.map(|it| (Method::Local, head_scores(it, OVERALL))));
        scores.push((Method::HsOrigin, predictions.iter().map(|it| it.hs_origin_rate).collect()));
        let lookup_scores =
            cases.iter().map(|it| lookup.rate(&it.consignment).unwrap_or(lookup.overall_rate));
        scores.push((Method::Lookup, lookup_scores.collect()));
        scores.push((Method::Random, vec![0.0; cases.len()]));

        let rank = |scores: &[f64], head: usize| {
            Ranking::new(scores.iter().copied().zip(cases.iter().map(|case| case.labels[head])))
        };
        let findings = |head: usize| cases.iter().filter(|case| case.labels[head]).count() as u64;
        let rankings: Vec<_> =
            scores.iter().map(|(method, scores)| (*method, rank(scores, OVERALL))).collect();
        let methods = rankings.iter().map(performance).collect::<Option<_>>()?;
        let local = rankings.iter().find(|(method, _)| *method == Method::Local);
        let evaluation = Evaluation {
            from: from.to_string(),
            basis: if is_synthetic { "truth" } else { "controls" }.into(),
            cases: cases.len() as u64,
            findings: findings(OVERALL),
            model_selected: cases.iter().filter(|it| it.is_by_model()).count() as u64,
            methods,
            gain: local.and_then(|(_, local)| estimate_metrics(&rankings[0].1, Some(local))),
            segments: segments(cases, &pooled_scores, lookup),
            random: (!is_synthetic).then(|| random_controls(cases, &pooled_scores)),
            money: model.currency.and_then(|currency| self.recovered_shares(predictions, currency)),
        };
        let evaluate_threat = |threat: Threat| {
            let head = threat.head_index();
            let metrics = estimate_metrics(&rank(&head_scores(predictions, head), head), None)?;
            let overall_score_metrics = estimate_metrics(&rank(&pooled_scores, head), None)?;
            let cases = cases.len() as u64;
            let findings = findings(head);
            Some((
                threat,
                ThreatEvaluation { cases, findings, metrics, single: overall_score_metrics },
            ))
        };
        Some((
            evaluation,
            model.threats.iter().filter_map(|(threat, _)| evaluate_threat(*threat)).collect(),
        ))
    }

    /// Marks the random controls that were [drawn among the rest](crate::draws). `selectors` has
    /// the models that may have selected the cases.
    pub(crate) fn check_draws<'r>(
        &mut self,
        selectors: &[Candidate],
        tested: &[TestedModel<'_>],
        (evidence, shortfalls): (&RuleEvidence, Shortfalls<'_>),
        results: impl Iterator<Item = (Fingerprint, &'r PackedResult)> + Clone,
    ) -> Draws {
        let recompute = |model: &Model| {
            let is_model = |it: &&TestedModel<'_>| it.model.is_some_and(|it| ptr::eq(it, model));
            match tested.iter().find(is_model) {
                Some(known) => known.scores.iter().flatten().copied().collect(),
                None => {
                    let predictions = self.predict_cases(&[model], results.clone());
                    predictions[0].iter().map(|it| it.scores[OVERALL]).collect()
                }
            }
        };
        let scores = Vec::from_iter(tested.iter().map(|it| &it.scores[..]));
        let draws =
            draws::check((&self.cases, evidence), selectors, &scores, shortfalls, recompute);
        draws.selections.iter().for_each(|it| self.cases[*it].fairness.is_model_in_use = true);
        for index in draws.among_the_rest.union(&draws.unverifiable) {
            let is_among_the_rest = draws.among_the_rest.contains(index);
            self.cases[*index].fairness =
                Fairness { is_random: false, is_among_the_rest, is_model_in_use: true };
        }
        draws
    }

    /// Returns each model's prediction for each case. A prediction uses only the `results` that
    /// were known before the case's day, and that were in the model's window on that day.
    pub(crate) fn predict_cases<'r>(
        &self,
        models: &[&Model],
        results: impl Iterator<Item = (Fingerprint, &'r PackedResult)> + Clone,
    ) -> Vec<Vec<Prediction>> {
        let cases: Vec<_> = self.cases.iter().map(|case| &case.consignment).collect();
        let mut by_model: Vec<Vec<Prediction>> = models.iter().map(|_| Vec::new()).collect();
        for window in BTreeSet::<Window>::from_iter(models.iter().map(|it| it.window)) {
            let indices =
                Vec::from_iter((0..models.len()).filter(|it| models[*it].window == window));
            let predict_day = |history: &History, case_indices: &[usize]| {
                let scorer =
                    |index: &usize| (models[*index], history.scorer(models[*index], self.member));
                let scorers = Vec::from_iter(indices.iter().map(scorer));
                let predict_case = |index: &usize| {
                    let predict_with = |(model, scorer): &(&Model, Scorer<'_>)| {
                        Prediction::new(model, scorer, cases[*index])
                    };
                    scorers.iter().map(predict_with).collect::<Vec<_>>()
                };
                case_indices.iter().map(predict_case).collect()
            };
            let history = History::new(self.references.clone());
            for predictions in history.replay(results.clone(), window, &cases, predict_day) {
                for (index, prediction) in indices.iter().zip(predictions) {
                    by_model[*index].push(prediction);
                }
            }
        }
        by_model
    }

    /// Builds the profile from the representative cases, or from all cases if those are too few.
    fn profile(&self, predictions: &[Prediction]) -> Option<Profile> {
        let has_enough_unbiased =
            self.cases.iter().filter(|it| it.is_representative()).count() >= MIN_CASES;
        let cases = self
            .cases
            .iter()
            .zip(predictions)
            .filter(|(case, _)| !has_enough_unbiased || case.is_representative());
        Profile::new(
            &Vec::from_iter(
                cases.map(|(_, prediction)| (prediction.drift_input, prediction.scores[OVERALL])),
            ),
            has_enough_unbiased,
        )
    }

    /// Ranks the cases by money at stake, by revenue score and by declared value. For each ranking,
    /// returns the share of the recovered money that comes from its top cases.
    fn recovered_shares(
        &self,
        predictions: &[Prediction],
        currency: Currency,
    ) -> Option<Recovered> {
        let cases = predictions.iter().any(|it| it.at_stake.is_some()).then_some(&self.cases)?;
        let amount = |money: Option<Money>| {
            money.filter(|it| it.currency == currency).map_or(0.0, |it| it.amount)
        };
        let converted = |case: &Case<'_>| {
            self.references.convert(case.result?.recovered?, currency, case.consignment.day)
        };
        let amounts: Vec<f64> = cases.iter().map(|case| amount(converted(case))).collect();
        let total = Some(amounts.iter().sum::<f64>()).filter(|it| *it > 0.0)?;
        let share = |percent: u8, sort_key: &dyn Fn(&Prediction) -> f64| {
            let mut order: Vec<usize> = (0..cases.len()).collect();
            order.sort_by(|a, b| sort_key(&predictions[*b]).total_cmp(&sort_key(&predictions[*a])));
            order.truncate((cases.len() * usize::from(percent)).div_ceil(100));
            Figure(order.iter().map(|index| amounts[*index]).sum::<f64>() / total)
        };
        let shares = |percent| RecoveredShares {
            percent,
            at_stake: share(percent, &|it| amount(it.at_stake)),
            score: share(percent, &|it| it.scores[Threat::Revenue.head_index()]),
            value: share(percent, &|it| amount(it.value)),
        };
        let findings = amounts.iter().filter(|it| **it > 0.0).count() as u64;
        Some(Recovered { currency, findings, budgets: BUDGET_PERCENTS.map(shares).into() })
    }
}

impl Prediction {
    fn new(model: &Model, scorer: &Scorer<'_>, case: &Consignment) -> Prediction {
        let lines = scorer.measure_lines(case);
        let mut prediction = Prediction::default();
        for (index, head) in model.heads() {
            let scores = predict(&lines, index, head);
            prediction.scores[index] = scores.iter().copied().fold(0.0, f64::max);
            if index == Threat::Revenue.head_index() {
                prediction.at_stake = scorer.at_stake(case, &lines, &scores);
                prediction.value = scorer.weighted_value(case, &vec![1.0; lines.len()]);
            }
        }
        let rates = lines.iter().map(|it| it.features[OVERALL][HS_ORIGIN_COLUMN]);
        let rates = rates.map(|rate| if rate.is_nan() { 1.0 } else { rate.into() });
        Prediction {
            hs_origin_rate: rates.fold(0.0, f64::max),
            drift_input: drift_input(&lines),
            ..prediction
        }
    }
}

impl<'a> Case<'a> {
    /// Creates a test case from a control result. `presence` must have counted the filled-in fields
    /// of all cases of the result's member.
    pub(crate) fn from_control_result(
        result: &'a ControlResult,
        presence: &FieldPresence,
    ) -> Case<'a> {
        let labels = std::array::from_fn(|head| result.has_finding(head));
        let consignment = presence.masked_consignment(result, 0.0);
        let fairness =
            Fairness { is_random: result.selection == Selection::Random, ..Fairness::default() };
        Case { consignment, labels, result: Some(result), fairness }
    }

    pub(crate) fn is_random(&self) -> bool {
        self.fairness.is_random
    }

    /// Whether a model selected the case, as its reason or the check of the draw shows.
    fn is_by_model(&self) -> bool {
        self.result.is_some_and(|it| {
            it.selection.is_by_model()
                || it.selection == Selection::Other && self.fairness.is_model_in_use
        })
    }

    /// Whether the case has the reason `random`, but failed the check of the draw.
    pub(crate) fn is_unfair_draw(&self) -> bool {
        !self.is_random() && self.result.is_some_and(|it| it.selection == Selection::Random)
    }

    /// Whether the case is a random control, or a declaration of a synthetic sample.
    pub(crate) fn is_representative(&self) -> bool {
        self.result.is_none() || self.is_random()
    }

    fn from_declaration((consignment, irregularity): &(Consignment, Option<String>)) -> Case<'a> {
        let heads = irregularity.as_deref().map(|it| Heads::for_irregularity(it, false));
        let labels = std::array::from_fn(|head| heads.is_some_and(|it| it.has(head)));
        Case {
            consignment: consignment.clone(),
            labels,
            result: None,
            fairness: Fairness::default(),
        }
    }
}

fn random_controls(cases: &[Case<'_>], scores: &[f64]) -> RandomControls {
    let random = cases.iter().zip(scores).filter(|(case, _)| case.is_random());
    let random: Vec<(f64, bool)> =
        random.map(|(case, score)| (*score, case.labels[OVERALL])).collect();
    let findings = random.iter().filter(|(_, has_finding)| *has_finding).count() as u64;
    let ranking = (findings >= FEW_RANDOM_FINDINGS).then(|| Ranking::new(random.iter().copied()));
    RandomControls {
        cases: random.len() as u64,
        findings,
        left_out: cases.iter().filter(|it| it.fairness.is_among_the_rest).count() as u64,
        mean_score: Figure(
            random.iter().fold(0.0, |sum, (score, _)| sum + *score) / random.len().max(1) as f64,
        ),
        uncalibrated: false,
        metrics: ranking.and_then(|it| estimate_metrics(&it, None)),
    }
}

fn performance((method, ranking): &(Method, Ranking)) -> Option<Performance> {
    let metrics = estimate_metrics(ranking, None)?;
    let curve = ranking.curve();
    // The model card stores the recall at inspection budgets of 2 %, 4 %, and so on up to 100 %.
    let curve = (1..=50).map(|step| Figure(curve.precision_and_recall_at(2 * step).1)).collect();
    Some(Performance { method: *method, metrics, curve })
}

fn segments(cases: &[Case<'_>], scores: &[f64], lookup: &LookupBaseline) -> Vec<Segment> {
    let mut order: Vec<usize> = (0..cases.len()).collect();
    order.sort_by(|a, b| scores[*b].total_cmp(&scores[*a]));
    // A case counts as selected if its score is in the top 5 %.
    let mut selected = vec![false; cases.len()];
    order.iter().take(cases.len().div_ceil(20)).for_each(|index| selected[*index] = true);
    let segment = |kind: &str, origin: Option<String>, indices: Vec<usize>| {
        let ranking = Ranking::new(
            indices.iter().map(|index| (scores[*index], cases[*index].labels[OVERALL])),
        );
        Segment {
            kind: kind.into(),
            origin,
            cases: indices.len() as u64,
            findings: indices.iter().filter(|index| cases[**index].labels[OVERALL]).count() as u64,
            selected: indices.iter().filter(|index| selected[**index]).count() as u64,
            auc: ranking.curve().auc().map(Figure),
        }
    };
    let mut origins: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for (index, case) in cases.iter().enumerate() {
        for origin in case.consignment.lines.iter().filter_map(|line| line.origin) {
            let indices = origins.entry(String::from_utf8_lossy(&origin).into()).or_default();
            if indices.last() != Some(&index) {
                indices.push(index);
            }
        }
    }
    let mut origins: Vec<_> = origins.into_iter().collect();
    origins.sort_by_key(|(_, indices)| Reverse(indices.len()));
    let origins = origins.into_iter().take(MAX_ORIGINS);
    let indices_where = |predicate: &dyn Fn(&Case<'_>) -> bool| {
        (0..cases.len()).filter(|index| predicate(&cases[*index])).collect()
    };
    let other_segments = [
        segment(
            "unbiased",
            None,
            indices_where(&|case| {
                case.result.is_some_and(ControlResult::is_unbiased) && !case.is_unfair_draw()
            }),
        ),
        segment("unseen", None, indices_where(&|case| lookup.rate(&case.consignment).is_none())),
    ];
    let by_origin = origins.map(|(origin, indices)| segment("origin", Some(origin), indices));
    other_segments.into_iter().filter(|it| it.cases > 0).chain(by_origin).collect()
}

/// Returns a warning if a test has too few findings for reliable figures.
pub(crate) fn few_findings_warning(findings: u64) -> Option<Warning> {
    let message = format!(
        "The test has only {findings} of the {FEW_TEST_FINDINGS} findings that it needs, so its figures are uncertain. With very \
         few findings, the intervals are also too narrow."
    );
    (findings < FEW_TEST_FINDINGS).then(|| Warning::new("few-test-findings", message))
}

impl Evaluation {
    /// Returns the warnings that follow from the evaluation.
    pub fn warnings(&self) -> Vec<Warning> {
        let mut warnings = Vec::new();
        let auc = |method| self.performance_of(method).map_or(0.0, |it| it.metrics.auc.value.0);
        let lookup = auc(Method::Lookup);
        let model = auc(Method::Pooled);
        if lookup > LEAK_AUC && lookup > model {
            let unseen = self.segments.iter().find(|it| it.kind == "unseen").and_then(|it| it.auc);
            let unseen = unseen.map_or_else(String::new, |auc| {
                format!(" On cases that the lookup has not seen, the model's AUC is {:.2}.", auc.0)
            });
            let message = format!(
                "The labels leak: looking up HS code, departure, origin and mass in earlier results \
                 (AUC {lookup:.2}) beats the model (AUC {model:.2}). The data has duplicates or is \
                 synthetic, so these figures overstate the performance at a border.{unseen}"
            );
            warnings.push(Warning::new("leak", message));
        }
        warnings.extend(few_findings_warning(self.findings));
        warnings.extend(self.weakness_warning());
        warnings.extend(self.random.as_ref().and_then(|it| among_the_rest_warning(it.left_out)));
        if let Some(RandomControls { cases, findings, left_out: 0, metrics: None, .. }) =
            self.random
        {
            let message = format!(
                "The test period has too few random controls to measure the model at the border: \
                 {cases}, of which {findings} had a finding, and {FEW_RANDOM_FINDINGS} findings are \
                 needed. Precision on selected controls is usually much higher than on all declarations."
            );
            warnings.push(Warning::new("few-random-controls", message));
        }
        warnings
    }
}
