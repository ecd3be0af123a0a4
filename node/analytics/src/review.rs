//! The evaluation of trained models on a period of the member's own results.
//!
//! All models of a review are tested on the same cases, which are [fair](crate::fairness) and newer
//! than every model's training data. For a model that was just trained, no such cases exist. The
//! review then tests that model's holdout model instead: a second model that was trained without
//! the newest results. The evaluation on the model card comes from the holdout model. Such a
//! [stand-in](crate::stand_in) cannot decide every question.

use std::{collections::BTreeMap, sync::Arc};

use precinto_protocol::{aeo::Date, records::Month};
use serde::{Deserialize, Serialize};

use crate::{
    Candidate, ControlResult, External, Fingerprint, MAX_ROWS, Model, PackedResult, References,
    Threat, Window,
    candidate::day_after_training,
    card::{Card, Estimate, Evaluation, Figure, Metrics, ThreatEvaluation, Warning},
    cases::cases,
    draws::{Control, RuleEvidence, among_the_rest_warning},
    evaluation::{Case, FEW_TEST_FINDINGS, Prediction, Test, TestedModel, few_findings_warning},
    fairness::{ModelUse, Needed},
    fields::FieldPresence,
    label::{RuleName, Selection},
    lookup::LookupBaseline,
    metrics::{Ranking, estimate_metrics},
    sampling::oldest_to_skip,
    shortfall::Shortfalls,
    stand_in::objection,
    threat::OVERALL,
    trained::backdated_results_warning,
    verdict::Judgement,
};

/// A month's AUC is computed only if the month has at least this many findings and this many clean
/// results.
const MIN_MONTHLY_CASES: u64 = 5;

/// Two holdout models are compared only if their training periods end at most this many days apart.
const MAX_HOLDOUT_GAP_DAYS: u32 = 14;

/// Maximum number of bins in a calibration plot.
const MAX_BINS: usize = 10;
const MIN_CASES_PER_BIN: usize = 30;

/// The period of the controls on which models are tested. The first and the last day are included.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Period {
    /// The first day. The default is the day after the training data ends.
    pub from: Option<Date>,
    /// The last day; by default, there is none.
    pub until: Option<Date>,
}

impl Period {
    /// Returns the months of results that a review of some models needs on `today`. `cards` has
    /// `None` for an external model, which has no window.
    pub fn needed_window(self, cards: &[Option<&Card>], today: Date) -> Window {
        let window = |card: &Option<&Card>| Window::from(card.and_then(|it| it.window));
        let longest = cards.iter().map(window).max().unwrap_or_default();
        if longest == Window::All || !allows_holdouts(cards.len(), self) {
            return longest;
        }
        let earliest_start = |card: &&Card| {
            let test_start = card.evaluation.as_ref().and_then(|it| Date::parse(&it.from));
            test_start.unwrap_or(day_after_training(card))
        };
        let start = cards.iter().flatten().map(earliest_start).chain(self.from).max();
        Window::reaching(longest.first_month(start.unwrap_or(today).min(today)), today)
    }
}

/// The test of one or two models on the same cases.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Review {
    /// Day of the first case. If there are no cases, the first day of the test period.
    pub from: String,
    /// Day of the last case; `None` without cases.
    pub until: Option<String>,
    /// Test cases.
    pub cases: u64,
    /// Irregular test cases.
    pub findings: u64,
    /// Controls that are not test cases, because a model was in use, and they were not drawn at
    /// random among all declarations.
    #[serde(default)]
    pub left_out: u64,
    /// The models, in the order of the request.
    pub models: Vec<ReviewedModel>,
    /// The first model's metrics minus the second model's; `None` for one model, or with too few
    /// findings.
    pub difference: Option<Metrics>,
    /// The cases that are missing for `difference`.
    pub needed: Option<Needed>,
    /// Warnings about the data.
    pub warnings: Vec<Warning>,
}

/// The review's results for one model.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ReviewedModel {
    /// Name of the model; empty for a file without a card.
    pub model: String,
    /// Whether the holdout model was tested instead, because the model itself was trained on
    /// controls of the test period.
    pub holdout: bool,
    /// Whether the model works.
    #[serde(flatten)]
    pub judgement: Judgement,
    /// The same metrics as on a model card; `None` unless the cases have both outcomes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub evaluation: Option<Evaluation>,
    /// The metrics of each threat's head: the set of trees that scores the threat.
    pub threats: BTreeMap<Threat, ThreatEvaluation>,
    /// The random controls.
    pub random: Controls,
    /// The controls that were not drawn at random, including those that are not test cases.
    pub selected: Controls,
}

/// A model's performance on one kind of control: the random controls, or all others.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Controls {
    /// By month, `YYYY-MM`.
    pub months: BTreeMap<String, SubsetStats>,
    /// Bins of about equal size, in ascending order of score.
    pub calibration: Vec<SubsetStats>,
}

/// Statistics of a subset of the test cases.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct SubsetStats {
    /// Number of cases.
    pub cases: u64,
    /// Number of cases with a finding.
    pub findings: u64,
    /// Mean score of the cases.
    pub mean_score: Figure,
    /// The AUC. Present only if the subset is a month with at least five cases of each outcome.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub auc: Option<Estimate>,
}

/// The attributes of a case that decide whether it is tested.
struct CaseSummary<'a> {
    day: Date,
    /// The result's sampling seed, which orders the cases of one day.
    seed: u64,
    has_finding: bool,
    selection: Selection,
    rule: Option<RuleName>,
    /// Number of the consignment's lines.
    rows: usize,
    case: &'a PackedResult,
}

/// Returns the member's labelled cases in time order, and how often each field is filled in.
fn case_summaries<'a>(
    member: &str,
    cases: &'a [(usize, PackedResult)],
) -> (Vec<CaseSummary<'a>>, FieldPresence) {
    let mut summaries = Vec::new();
    let mut presence = FieldPresence::default();
    for (_, case) in cases {
        let unpacked = case.unpack();
        let Some(has_finding) = unpacked.label().filter(|_| *unpacked.member == *member) else {
            continue;
        };
        presence.add_or_remove(&unpacked, has_finding, 1);
        let day = unpacked.consignment.day;
        let rows = unpacked.consignment.lines.len();
        let ControlResult { seed, selection, rule, .. } = unpacked;
        summaries.push(CaseSummary { day, seed, has_finding, selection, rule, rows, case });
    }
    summaries.sort_by_key(|it| (it.day, it.seed));
    (summaries, presence)
}

/// Tests `candidates` on the controls of `member`. `selectors` are the models that may have
/// selected controls, including any candidates. `results` must include every result from
/// `first_month` on that the member may use, already processed by
/// [`backdate_imported`](crate::backdate_imported).
pub fn review(
    member: &str,
    (results, first_month, references): (&[PackedResult], Month, &Arc<References>),
    (candidates, selectors): (&[Candidate], &[Candidate]),
    (period, today): (Period, Date),
) -> Review {
    // Early in the results, a window is mostly empty, and a model would seem worse than it is.
    let half_windows =
        candidates.iter().filter_map(|it| it.window().months()).map(|it| it.div_ceil(2));
    let first_test_month = half_windows.max().map(|it| Month(first_month.0 + u32::from(it)));
    let first_test_day = first_test_month.and_then(|it| Date::parse(&format!("{it}-01")));
    let tested_period = Period { from: period.from.max(first_test_day), ..period };
    let test = |allows_holdouts| {
        test_models(
            member,
            (results, references),
            (candidates, selectors),
            (tested_period, today),
            allows_holdouts,
        )
    };
    let mut outcome = test(allows_holdouts(candidates.len(), period));
    if let Some(objection) = objection(&outcome, candidates) {
        outcome = test(false);
        outcome.warnings.push(objection);
    }
    // A model has one verdict, whatever it is compared with. That verdict rests on all controls
    // since the model's own training, and never on a stand-in.
    if candidates.len() > 1 && period == Period::default() {
        for (candidate, reviewed) in candidates.iter().zip(&mut outcome.models) {
            let first_month = candidate.window().first_month(today);
            let has_cases =
                results.iter().any(|it| it.day() >= candidate.first_day_after_training());
            let needed = results.iter().filter(|it| has_cases && it.month() >= first_month);
            let results = (&Vec::from_iter(needed.cloned())[..], first_month, references);
            let alone = (std::slice::from_ref(candidate), selectors);
            reviewed.judgement =
                review(member, results, alone, (period, today)).models.remove(0).judgement;
        }
    }
    outcome
}

fn test_models(
    member: &str,
    (results, references): (&[PackedResult], &Arc<References>),
    (candidates, selectors): (&[Candidate], &[Candidate]),
    (period, today): (Period, Date),
    allows_holdouts: bool,
) -> Review {
    let all_cases = cases(results.iter());
    let (mut own_cases, presence) = case_summaries(member, &all_cases);
    let model_use = ModelUse::new(own_cases.iter().map(|it| (it.day, &it.selection)));
    let controls = own_cases.iter().map(|it| Control {
        day: it.day,
        selection: &it.selection,
        rule: it.rule.as_deref(),
    });
    let evidence = RuleEvidence::new(&Vec::from_iter(controls));
    let random_cases = own_cases.iter().filter(|it| it.selection == Selection::Random);
    let random_outcomes = Vec::from_iter(random_cases.map(|it| it.has_finding));
    own_cases.retain(|it| period.until.is_none_or(|until| it.day <= until));
    let (from, models) =
        choose_start_and_models((&own_cases, &model_use), candidates, period, allows_holdouts);
    // Use a model without trees in place of an external model. The baselines need only the rates of
    // findings.
    let blank = Model::without_trees();
    let models: Vec<&Model> = models.into_iter().map(|it| it.unwrap_or(&blank)).collect();
    own_cases.retain(|it| it.day >= from);
    let omitted = oldest_to_skip(own_cases.iter().map(|it| it.rows), MAX_ROWS);
    let own_cases: Vec<_> = own_cases[omitted..].iter().map(|it| it.case.unpack()).collect();

    let from = own_cases.first().map_or(from, |it| it.consignment.day);
    let from_ms = own_cases.iter().map(|it| it.consignment.day_ms).min().unwrap_or(0);
    let cases = Vec::from_iter(own_cases.iter().map(|it| Case {
        fairness: model_use.fairness(it.consignment.day, &it.selection),
        ..Case::from_control_result(it, &presence)
    }));
    let earlier = all_cases.into_iter().map(|(_, case)| case.unpack());
    let earlier = earlier.filter(|it| it.label().is_some() && it.known_ms < from_ms);
    let lookup = LookupBaseline::new(earlier, &cases);
    let mut test = Test { member, references, from, cases, lookup };
    let numbered_results = (0..).map(Fingerprint).zip(results);
    let mut predictions = test.predict_cases(&models, numbered_results.clone());
    let tested_model = |index: usize| match candidates[index].external() {
        Some(external) => {
            let scores = own_cases.iter().map(|it| it.external_score(&external.name)).collect();
            TestedModel { model: None, scores }
        }
        None => TestedModel::built_in(models[index], &predictions[index]),
    };
    let tested_models = Vec::from_iter((0..candidates.len()).map(tested_model));
    let known = (&evidence, Shortfalls::Search(&[]));
    let draws = test.check_draws(selectors, &tested_models, known, numbered_results);
    let is_stand_in =
        |index: usize| candidates[index].model().is_some_and(|it| !std::ptr::eq(it, models[index]));
    let judge_candidate = |(index, predictions): (usize, &Vec<Prediction>)| {
        let model = &candidates[index];
        let scored: Vec<_> = match model.external() {
            Some(external) => {
                let counts = external.verdict_filter(&own_cases);
                let counted = test.cases.iter().zip(&own_cases).filter(|it| counts(it.1));
                counted.map(|(case, it)| (case, it.external_score(&external.name))).collect()
            }
            None => test
                .cases
                .iter()
                .zip(predictions.iter().map(|it| Some(it.scores[OVERALL])))
                .collect(),
        };
        let mut judgement = Judgement::new(&scored, model, &draws, today);
        if is_stand_in(index) {
            judgement.limit_to_stand_in(model);
        }
        judgement
    };
    let judgements: Vec<Judgement> = predictions.iter().enumerate().map(judge_candidate).collect();
    let mut warnings = external_warnings(&test.cases, candidates);
    warnings.extend(among_the_rest_warning(draws.among_the_rest.len() as u64));
    warnings.extend(draws.unchecked_warning());
    warnings.extend(draws.unconfirmed.warning());
    warnings.extend(draws.undecided_warning());
    let shortened_message = format!(
        "A test takes at most {MAX_ROWS} lines, so it omits {omitted} controls up to {from}. Choose an earlier last day to test them."
    );
    warnings.extend((omitted > 0).then(|| Warning::new("shortened-test", shortened_message)));
    let tested = || test.cases.iter().filter_map(|it| it.result);
    let unscored_model = candidates.iter().find(|model| {
        let is_unscored = tested().all(|it| it.external_score(model.name()).is_none());
        model.external().is_some() && is_unscored && tested().next().is_some()
    });
    apply_external_scores(&mut test, &mut predictions, candidates);
    let by_kind = |predictions: &Vec<Prediction>| {
        let scored = test.cases.iter().zip(predictions.iter().map(|it| it.scores[OVERALL]));
        let scored = Vec::from_iter(scored.filter(|(case, _)| !case.is_unfair_draw()));
        [true, false]
            .map(|random| Controls::new(scored.iter().filter(|it| it.0.is_random() == random)))
    };
    let controls = Vec::from_iter(predictions.iter().map(by_kind));
    let is_fair = Vec::from_iter(test.cases.iter().map(|it| it.fairness.is_fair()));
    retain_cases(&mut test, &mut predictions, &is_fair);
    let own_cases: Vec<_> = test.cases.iter().filter_map(|it| it.result).collect();
    let ranking = |predictions: &[Prediction]| {
        Ranking::new(
            predictions
                .iter()
                .zip(&test.cases)
                .map(|(prediction, case)| (prediction.scores[OVERALL], case.labels[OVERALL])),
        )
    };
    let findings = own_cases.iter().filter(|it| it.has_finding(OVERALL)).count() as u64;
    let review_model = |(index, (judgement, [random, selected])): (usize, (_, [Controls; 2]))| {
        let (evaluation, threats) = test.evaluate(models[index], &predictions[index], None).unzip();
        ReviewedModel {
            model: candidates[index].name().into(),
            holdout: is_stand_in(index),
            judgement,
            evaluation,
            threats: threats.unwrap_or_default(),
            random,
            selected,
        }
    };
    let backdated_count = results.iter().filter(|it| it.unpack().is_backdated).count() as u64;
    warnings.extend(backdated_results_warning(backdated_count, results.len() as u64));
    warnings
        .extend(few_findings_warning(findings).filter(|_| findings > 0 && candidates.len() == 1));
    // More random controls do not help while most of them are left out.
    let mut needed = Needed::estimate(findings, random_outcomes.into_iter()).filter(|_| {
        candidates.len() > 1
            && draws.among_the_rest.len() + draws.unverifiable.len() <= own_cases.len()
    });
    if needed.is_some() && candidates.iter().filter(|it| reads_stored_scores(it)).count() > 1 {
        // Further controls would not help, because they too would name only one model.
        needed = None;
        let message = "A control result has the score of only one model, so these two models have no common cases. \
                       Supply the scores of the first model for the controls that name the second.";
        warnings.push(Warning::new("no-common-scores", message));
    } else if let Some(model) = unscored_model.filter(|_| needed.is_some()) {
        needed = None;
        let message = format!(
            "No control has a score of the {}. A comparison takes only the first model's scores from a \
             file, and needs the second model's scores in the control results.",
            model.title()
        );
        warnings.push(Warning::new("no-common-scores", message));
    }
    Review {
        from: test.from.to_string(),
        until: own_cases.last().map(|it| it.consignment.day.to_string()),
        cases: own_cases.len() as u64,
        findings,
        left_out: (is_fair.len() - own_cases.len()) as u64,
        needed,
        models: judgements.into_iter().zip(controls).enumerate().map(review_model).collect(),
        difference: match &predictions[..] {
            [a, b] if findings >= FEW_TEST_FINDINGS => {
                estimate_metrics(&ranking(a), Some(&ranking(b)))
            }
            _ => None,
        },
        warnings,
    }
}

fn reads_stored_scores(candidate: &Candidate) -> bool {
    candidate.external().is_some_and(External::reads_stored_scores)
}

/// Returns warnings about the unverified and missing scores of external models.
fn external_warnings(cases: &[Case<'_>], candidates: &[Candidate]) -> Vec<Warning> {
    let fair_cases = cases.iter().filter(|it| it.fairness.is_fair());
    let cases = Vec::from_iter(fair_cases.filter_map(|it| it.result));
    let mut warnings = Vec::new();
    for candidate in candidates {
        let Some(external) = candidate.external() else { continue };
        let title = candidate.title();
        let verdict_note = if external.reads_stored_scores() {
            " The verdict counts only the controls after the registration."
        } else {
            ""
        };
        let message = format!(
            "The team supplied the scores of the {title}. The node cannot prove that a score preceded its control, or that \
             the manifest lists all training data.{verdict_note}"
        );
        warnings.push(Warning::new("unverified-scores", message));
        let has_score = |case: &&ControlResult| case.external_score(candidate.name()).is_some();
        let mut cases = cases.clone();
        if external.reads_stored_scores() {
            // Controls from before a model's use cannot have its scores.
            let first_ms = cases.iter().copied().filter(has_score).map(|it| it.controlled_ms).min();
            cases.retain(|it| Some(it.controlled_ms) >= first_ms && external.can_have_score(it));
        }
        let unscored: Vec<_> = cases.iter().filter(|case| !has_score(case)).collect();
        let message = format!(
            "{} of {} controls have no score of the {title}, and are not in the figures; {} of them are irregular.",
            unscored.len(),
            cases.len(),
            unscored.iter().filter(|it| it.has_finding(OVERALL)).count()
        );
        warnings.extend((!unscored.is_empty()).then(|| Warning::new("missing-scores", message)));
    }
    warnings
}

/// Copies the external models' scores into `predictions`. Removes every case that lacks one of
/// these scores.
fn apply_external_scores(
    test: &mut Test<'_>,
    predictions: &mut [Vec<Prediction>],
    candidates: &[Candidate],
) {
    let mut is_scored = vec![true; test.cases.len()];
    for (model, predictions) in candidates.iter().zip(&mut *predictions) {
        let Some(model) = model.external() else { continue };
        for (index, case) in test.cases.iter().enumerate() {
            match case.result.and_then(|it| it.external_score(&model.name)) {
                Some(score) => predictions[index].scores[OVERALL] = score,
                None => is_scored[index] = false,
            }
        }
    }
    retain_cases(test, predictions, &is_scored);
}

/// Keeps the marked cases and their predictions.
fn retain_cases(test: &mut Test<'_>, predictions: &mut [Vec<Prediction>], marks: &[bool]) {
    fn retain_marked<T>(items: &mut Vec<T>, marks: &[bool]) {
        let mut marks = marks.iter();
        items.retain(|_| marks.next() == Some(&true));
    }
    predictions.iter_mut().for_each(|it| retain_marked(it, marks));
    retain_marked(&mut test.cases, marks);
    test.from = test.cases.first().map_or(test.from, |it| it.consignment.day);
}

/// Whether the review may use holdout models. They are not used for a single model and the default
/// period, because the result would only repeat the model's card.
pub(crate) fn allows_holdouts(models: usize, period: Period) -> bool {
    models > 1 || period != Period::default()
}

/// Returns the first day of the test, and the model to test for each candidate. A candidate that
/// was trained on cases of the test period is replaced by its holdout model. The model is `None`
/// for an external candidate.
fn choose_start_and_models<'a>(
    (own_cases, model_use): (&[CaseSummary<'_>], &ModelUse),
    candidates: &'a [Candidate],
    period: Period,
    allows_holdouts: bool,
) -> (Date, Vec<Option<&'a Model>>) {
    // Returns the first day that every candidate and the requested period allow.
    let common_start = |start: &dyn Fn(&Candidate) -> Date| {
        candidates.iter().map(start).chain(period.from).max().unwrap_or(Date(0))
    };
    let mut from = common_start(&Candidate::first_day_after_training);
    let fair_cases =
        own_cases.iter().filter(|it| model_use.fairness(it.day, &it.selection).is_fair());
    let findings = fair_cases.filter(|it| it.day >= from && it.has_finding);
    if (findings.count() as u64) < FEW_TEST_FINDINGS && allows_holdouts {
        let earliest_start = |candidate: &Candidate| {
            candidate.holdout().map_or(candidate.first_day_after_training(), |(_, test_start)| {
                (*test_start).min(candidate.first_day_after_training())
            })
        };
        let newest_candidate_start = candidates.iter().map(earliest_start).max().unwrap_or(from);
        // If a candidate is much older than the other, start the test after the older candidate's
        // training, so that its holdout model is not needed. That holdout model has even older
        // training data, and would lose the comparison only because of its age.
        let start = common_start(&|candidate| {
            if earliest_start(candidate).0 + MAX_HOLDOUT_GAP_DAYS >= newest_candidate_start.0 {
                earliest_start(candidate)
            } else {
                candidate.first_day_after_training()
            }
        });
        from = if own_cases.last().is_some_and(|it| it.day >= start) { start } else { from };
    }
    let model_to_test = |candidate: &'a Candidate| {
        candidate
            .holdout()
            .filter(|_| from < candidate.first_day_after_training())
            .map(|(holdout, _)| &**holdout)
            .or(candidate.model())
    };
    (from, candidates.iter().map(model_to_test).collect())
}

impl Controls {
    fn new<'a, 'c: 'a>(cases: impl Iterator<Item = &'a (&'c Case<'c>, f64)>) -> Controls {
        let mut months: BTreeMap<String, Vec<(f64, bool)>> = BTreeMap::new();
        for (case, score) in cases {
            let (year, month, _) = case.consignment.day.civil();
            months
                .entry(format!("{year:04}-{month:02}"))
                .or_default()
                .push((*score, case.labels[OVERALL]));
        }
        let mut scored_cases: Vec<_> = months.values().flatten().copied().collect();
        // Sort by score only, with a stable sort, so that cases with equal scores are not grouped
        // by outcome.
        scored_cases.sort_by(|a, b| a.0.total_cmp(&b.0));
        let bins = (scored_cases.len() / MIN_CASES_PER_BIN).min(MAX_BINS);
        let bin = |index: usize| {
            SubsetStats::new(
                &scored_cases
                    [index * scored_cases.len() / bins..(index + 1) * scored_cases.len() / bins],
            )
        };
        let month = |(month, cases): (String, Vec<(f64, bool)>)| {
            let stats = SubsetStats::new(&cases);
            let has_enough = stats.findings.min(stats.cases - stats.findings) >= MIN_MONTHLY_CASES;
            let metrics =
                has_enough.then(|| estimate_metrics(&Ranking::new(cases.into_iter()), None));
            (month, SubsetStats { auc: metrics.flatten().map(|it| it.auc), ..stats })
        };
        Controls {
            calibration: (0..bins).map(bin).collect(),
            months: months.into_iter().map(month).collect(),
        }
    }
}

impl SubsetStats {
    fn new(cases: &[(f64, bool)]) -> SubsetStats {
        SubsetStats {
            cases: cases.len() as u64,
            findings: cases.iter().filter(|(_, has_finding)| *has_finding).count() as u64,
            mean_score: Figure(
                cases.iter().map(|(score, _)| *score).sum::<f64>() / cases.len() as f64,
            ),
            auc: None,
        }
    }
}
