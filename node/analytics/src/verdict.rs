//! Decides whether a model performs well enough: in the test that its model card reports, and on
//! the newest controls since its training. A *case* is a consignment whose outcome is known.

use std::fmt;

use precinto_protocol::aeo::Date;
use serde::{Deserialize, Serialize};

use crate::{
    Candidate, External, Window,
    card::{Estimate, Evaluation, Method, Metrics, Warning},
    draws::{Draws, among_the_rest_warning},
    evaluation::{Case, FEW_TEST_FINDINGS},
    fairness::IN_USE_DAYS,
    metrics::{Ranking, estimate_metrics},
    selections::Selections,
    threat::OVERALL,
};

/// A verdict uses the cases of the newest `RECENT_DAYS` days. If these cases have fewer than
/// [`RECENT_FINDINGS`] findings, earlier cases are added until that number is reached.
pub(crate) const RECENT_DAYS: u32 = 90;
const RECENT_FINDINGS: u64 = 100;

/// A case is outdated if it is this many days older than the newest case.
pub(crate) const MAX_AGE_DAYS: u32 = 365;

/// At most this share of the findings, and of the clean cases, may lack a score. More missing
/// scores could hide the cases that the model got wrong.
const MAX_UNSCORED_SHARE: f64 = 0.05;

/// The AUC and the recall that are expected of a model whose card has no evaluation.
const DEFAULT_EXPECTED_METRICS: [f64; 2] = [0.65, 0.15];

/// The inspection budget, in percent of the cases, at which a model's recall must beat random
/// choice.
const BUDGET_PERCENT: u8 = 5;

/// Minimum number of cases for testing the recall. [`BUDGET_PERCENT`] then selects ten cases,
/// enough to distinguish the model from chance.
const MIN_CASES_FOR_RECALL: u64 = 200;

/// A model is clearly worse than its card if its AUC has fallen by at least this much. The fall
/// must also be at least [`MIN_DROP_STANDARD_ERRORS`] times its standard error.
pub(crate) const MIN_AUC_DROP: f64 = 0.05;
const MIN_DROP_STANDARD_ERRORS: f64 = 2.58;

/// A card with fewer findings cannot show a decline, because its bootstrap interval is too narrow.
const MIN_BASELINE_FINDINGS: u64 = 10;

/// The window that a verdict suggests for a model that has decayed.
const SHORT_WINDOW: Window = Window::Months(3);

/// A case with the model's score. The score of an external model can be missing.
pub(crate) type ScoredCase<'a> = (&'a Case<'a>, Option<f64>);

/// The result of a test on the newest controls.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// Clearly better than random choice, and not clearly worse than the card.
    Works,
    /// There are too few cases for a conclusion.
    TooFewCases,
    /// Not clearly better than random choice.
    NotBetterThanRandom,
    /// Better than random choice, but clearly worse than the card.
    WorseThanCard,
}

impl Verdict {
    /// Returns the stable name, which is also the code of the verdict's warning.
    pub fn name(self) -> &'static str {
        match self {
            Verdict::Works => "works",
            Verdict::TooFewCases => "too-few-cases",
            Verdict::NotBetterThanRandom => "not-better-than-random",
            Verdict::WorseThanCard => "worse-than-card",
        }
    }
}

/// The newest cases, on which a verdict is based.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct RecentCases {
    /// Day of the first case.
    pub from: String,
    /// Day of the last case.
    pub until: String,
    /// True if the cases are random controls. False if they are all the controls from days on which
    /// no model was in use.
    pub random: bool,
    /// Number of cases.
    pub cases: u64,
    /// Number of cases with a finding.
    pub findings: u64,
    /// Number of cases without a score, if there are too many of them for a ranking.
    #[serde(skip)]
    excess_unscored: Option<usize>,
    /// The metrics; `None` with too few findings, or if too many cases lack a score.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metrics: Option<Metrics>,
}

/// A verdict with its evidence.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Judgement {
    /// The verdict.
    pub verdict: Verdict,
    /// The verdict and its figures in English.
    pub summary: String,
    /// The cases.
    pub recent: RecentCases,
    /// The hit rates of the controls that the model selected and of random controls. Present only
    /// if these rates decide the verdict.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub selections: Option<Selections>,
    /// The warnings `not-better-than-random`, `worse-than-card`, `scores-not-recorded`,
    /// `random-among-the-rest`, `unchecked-draw` and `unconfirmed-draw`, where they apply.
    pub warnings: Vec<Warning>,
}

impl RecentCases {
    /// Takes the newest of `cases`, which are sorted by day. Outdated cases are used only if
    /// `include_outdated` is set.
    fn new(cases: &[ScoredCase<'_>], random: bool, include_outdated: bool) -> RecentCases {
        // A model's AUC depends on the kind of controls, so a verdict uses one kind of fair cases.
        let is_unbiased = |Case { fairness, .. }: &Case<'_>| {
            if random { fairness.is_random } else { !fairness.is_model_in_use }
        };
        let age = |case: &Case<'_>| age_days(case, cases);
        let unbiased_cases = cases.iter().rev().filter(|(case, _)| {
            is_unbiased(case) && (include_outdated || age(case) < MAX_AGE_DAYS)
        });
        let may_use_cases = include_outdated
            || unbiased_cases.clone().next().is_some_and(|(case, _)| age(case) < RECENT_DAYS);
        let mut recent_cases = Vec::new();
        let mut findings = 0;
        for scored_case in unbiased_cases.filter(|_| may_use_cases) {
            let (case, _) = *scored_case;
            if findings >= RECENT_FINDINGS && age(case) >= RECENT_DAYS {
                break;
            }
            findings += u64::from(case.labels[OVERALL]);
            recent_cases.push(scored_case);
        }
        recent_cases.reverse();
        let ranking = Ranking::new(
            recent_cases.iter().filter_map(|(case, score)| score.zip(Some(case.labels[OVERALL]))),
        );
        let has_enough_scores = |outcome: bool| {
            let cases = recent_cases.iter().filter(|(case, _)| case.labels[OVERALL] == outcome);
            cases.clone().filter(|(_, score)| score.is_none()).count() as f64
                <= MAX_UNSCORED_SHARE * cases.count() as f64
        };
        let lacks_scores = !has_enough_scores(true) || !has_enough_scores(false);
        let can_rank = findings >= FEW_TEST_FINDINGS && !lacks_scores;
        RecentCases {
            from: recent_cases
                .first()
                .map_or_else(String::new, |(case, _)| case.consignment.day.to_string()),
            until: recent_cases
                .last()
                .map_or_else(String::new, |(case, _)| case.consignment.day.to_string()),
            random,
            cases: recent_cases.len() as u64,
            findings,
            excess_unscored: lacks_scores
                .then(|| recent_cases.iter().filter(|it| it.1.is_none()).count()),
            metrics: can_rank.then(|| estimate_metrics(&ranking, None)).flatten(),
        }
    }
}

impl fmt::Display for RecentCases {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if self.random {
            "random controls"
        } else {
            "controls without a known selection by a model"
        };
        write!(
            f,
            "{} {kind} from {} to {}, {} of them irregular",
            self.cases, self.from, self.until, self.findings
        )
    }
}

impl Judgement {
    /// Judges a model's scores of `cases`, which are sorted by day.
    pub(crate) fn new(
        cases: &[ScoredCase<'_>],
        model: &Candidate,
        draws: &Draws,
        today: Date,
    ) -> Judgement {
        let title = model.title();
        let mut judgement = Judgement::from_ranking(cases, model, false);
        let lacks_scores = judgement.recent.excess_unscored.is_some();
        // Without enough recent cases or scores, use all scored cases, but only for a verdict
        // against the model. They cannot show that a model works now. But if they show that it
        // failed, a pause in the controls or the scores must not make that verdict disappear.
        if judgement.recent.metrics.is_none() {
            let scored = Vec::from_iter(cases.iter().copied().filter(|it| it.1.is_some()));
            let earlier = Judgement::from_ranking(&scored, model, true);
            judgement = Some(earlier).filter(|it| !it.warnings.is_empty()).unwrap_or(judgement);
        }
        if let Some((verdict, selections)) = Selections::verdict_from_hit_rates(cases, model) {
            judgement.apply_hit_rates(verdict, selections, &title);
        }
        if judgement.verdict == Verdict::TooFewCases
            && let Some(cause) = draws.undecided_warning()
        {
            judgement.summary += &format!(" {}", cause.message);
        }
        let newest = cases.last().map_or(today, |(case, _)| case.consignment.day);
        if judgement.verdict == Verdict::Works && newest.0 + MAX_AGE_DAYS < today.0 {
            judgement.verdict = Verdict::TooFewCases;
            judgement.summary = format!(
                "The controls end on {newest}, and are too old to tell whether the {title} works now. {}",
                judgement.summary.replace(&format!("The {title} works: "), "On them, ")
            );
        }
        if let Some(failure) = judgement.warnings.first_mut()
            && model.model().is_some_and(|it| it.window > SHORT_WINDOW)
        {
            failure.message += &format!(
                " Fraud may have moved: also train a model with --window {SHORT_WINDOW}, and compare the models."
            );
            judgement.summary.clone_from(&failure.message);
        }
        if lacks_scores && model.external().is_some_and(External::reads_stored_scores) {
            let message = format!(
                "Too many recent controls have no score of the {title}, so the node cannot rank them. Write the model and \
                 its score into every control result, or retire the model."
            );
            judgement.warnings.push(Warning::new("scores-not-recorded", message));
        }
        let RecentCases { from, until, random, metrics, .. } = &judgement.recent;
        let rests_on_random = *random && metrics.is_some() || judgement.selections.is_some();
        let days = Date::parse(from).unwrap_or(Date(0))..=Date::parse(until).unwrap_or(newest);
        if rests_on_random && draws.unconfirmed.days.values().any(|it| days.contains(it)) {
            judgement.summary += " Nothing confirms that the draw came first, so this holds only \
                                  for the declarations that the draw covered.";
            judgement.warnings.extend(draws.unconfirmed.warning());
        }
        // Count only the recent controls, so that the warning ends after the draw is corrected.
        let recent = cases.iter().filter(|(case, _)| age_days(case, cases) < IN_USE_DAYS);
        let left_out = recent.filter(|(case, _)| case.is_unfair_draw());
        let [among_the_rest, unverifiable] = [true, false].map(|wanted| {
            left_out.clone().filter(|it| it.0.fairness.is_among_the_rest == wanted).count() as u64
        });
        let causes =
            [among_the_rest_warning(among_the_rest), draws.unverifiable_warning(unverifiable)];
        judgement.warnings.extend(causes.into_iter().flatten().map(|warning| Warning {
            message: format!("In the newest {IN_USE_DAYS} days, {}", warning.message),
            ..warning
        }));
        judgement
    }

    /// Replaces `self.verdict` with `verdict` if they disagree. `self.verdict` comes from how well
    /// the scores rank the cases. `verdict` comes from the hit rate of the controls that the model
    /// selected.
    fn apply_hit_rates(&mut self, verdict: Verdict, selections: Selections, title: &str) {
        let not_better = Verdict::NotBetterThanRandom;
        // If the ranking says that the model is not better than random choice, a good hit rate can
        // overrule that verdict, but only if the hit rate comes from recent selections.
        let can_overrule_ranking = self.verdict == not_better && selections.days == RECENT_DAYS;
        if verdict == not_better && self.verdict != not_better {
            self.summary = format!(
                "The {title} is not clearly better than random choice: {selections}. Train a new model."
            );
            self.warnings.insert(0, Warning::new(not_better.name(), &self.summary));
            self.verdict = not_better;
        } else if verdict == Verdict::Works
            && (self.verdict == Verdict::TooFewCases || can_overrule_ranking)
        {
            self.warnings.retain(|it| it.code != not_better.name());
            (self.verdict, self.summary) = match self.warnings.first() {
                Some(worse_warning) => (Verdict::WorseThanCard, worse_warning.message.clone()),
                None => (Verdict::Works, format!("The {title} works: {selections}.")),
            };
        } else {
            return;
        }
        self.selections = Some(selections);
    }

    fn from_ranking(
        cases: &[ScoredCase<'_>],
        model: &Candidate,
        include_outdated: bool,
    ) -> Judgement {
        let card = model.evaluation();
        let title = model.title();
        // `all` has the controls of every kind, but only from days on which no model was in use.
        let [random, all] =
            [true, false].map(|random| RecentCases::new(cases, random, include_outdated));
        // A model's AUC depends on the kind of controls. Compare `random` with the card's AUC on
        // random controls. If either AUC is missing, compare `all` with the card's AUC on all
        // controls.
        let baseline = card.filter(|it| it.findings >= MIN_BASELINE_FINDINGS);
        let auc_comparison = [&random, &all].into_iter().find_map(|recent| {
            Some((recent, recent.metrics.as_ref()?.auc, baseline?.metrics(recent.random)?.auc))
        });
        let worse_warning = auc_comparison.filter(|(_, now, on_card)| is_clearly_below(*now, *on_card)).map(|(recent, now, on_card)| {
            let message = format!(
                "The {title} is clearly worse than its card: its AUC has fallen from {on_card} to {now} on {recent}. \
                 Train a new model."
            );
            Warning::new(Verdict::WorseThanCard.name(), message)
        });
        let prefers_random =
            (random.metrics.is_some(), random.findings) >= (all.metrics.is_some(), all.findings);
        let recent = if random.metrics.is_some() || prefers_random { random } else { all };
        let Some(metrics) = &recent.metrics else {
            let mut summary = match recent.excess_unscored {
                Some(unscored) => format!(
                    "There are too few scores to tell whether the {title} still works: {unscored} of {} controls have none. \
                     At most {:.0} % of the findings, and of the clean results, may lack a score.",
                    recent.cases,
                    100.0 * MAX_UNSCORED_SHARE
                ),
                None => format!(
                    "There are too few cases to tell whether the {title} still works. That needs {FEW_TEST_FINDINGS} findings \
                     among recent controls that no model selected, and some clean results. Findings so far: {}.",
                    recent.findings
                ),
            };
            let unfair_draws = cases.iter().filter(|(case, _)| case.is_unfair_draw()).count();
            if unfair_draws > 0 {
                summary = format!(
                    "{unfair_draws} random controls do not count, because they may come only from the declarations that other selections had left. {summary}"
                );
            }
            let mut results = cases.iter().filter_map(|(case, _)| case.result);
            if results.any(|it| it.selection.is_by_model()) {
                summary += " While a model selects controls, the verdict rests on the random controls and on the hit rate of those selections.";
            }
            if model.window() != Window::All {
                summary += " Without a chosen first day, the test uses only the newer half of the model's window.";
            }
            if model.external().is_some_and(External::reads_stored_scores) {
                summary += " The verdict counts only controls after the model's registration, from the first one that names the model.";
            }
            return Judgement {
                verdict: Verdict::TooFewCases,
                summary,
                recent,
                selections: None,
                warnings: Vec::new(),
            };
        };
        // The card is usually based on more cases than `recent`. A metric's interval on `recent`
        // can be so wide that it includes both the card's value and the value of random choice.
        // Such a metric is inconclusive, and does not count against the model.
        let reliable_card =
            card.filter(|it| it.findings >= FEW_TEST_FINDINGS && it.weakness_warning().is_none());
        let card_metrics = reliable_card
            .and_then(|card| card.metrics(recent.random).or(card.metrics(!recent.random)));
        let expected = card_metrics.map(|card_metrics| {
            Vec::from_iter(
                tested_metrics(card_metrics, recent.cases).map(|(metric, _)| metric.value.0),
            )
        });
        let is_undecided = expected
            .or(card.is_none().then(|| DEFAULT_EXPECTED_METRICS.into()))
            .is_some_and(|expected| {
                let mut tested_metrics = tested_metrics(metrics, recent.cases).zip(expected);
                tested_metrics
                    .all(|((now, chance), on_card)| now.low.0 > chance || now.high.0 >= on_card)
            });
        let weak_warning = weakness(metrics, recent.cases, &title, &format!("On {recent}"))
            .filter(|_| !is_undecided);
        let figures = format!("its AUC is {} on {recent}", metrics.auc);
        let (verdict, summary) = match (&weak_warning, &worse_warning) {
            (Some(warning), _) => (Verdict::NotBetterThanRandom, warning.message.clone()),
            (_, Some(warning)) => (Verdict::WorseThanCard, warning.message.clone()),
            _ if metrics.auc.low.0 > 0.5 => {
                (Verdict::Works, format!("The {title} works: {figures}."))
            }
            _ => (
                Verdict::TooFewCases,
                format!(
                    "There are too few cases to tell whether the {title} still works: {figures}."
                ),
            ),
        };
        let warnings = weak_warning.into_iter().chain(worse_warning).collect();
        Judgement { verdict, summary, recent, selections: None, warnings }
    }
}

/// Returns how many days older `case` is than the newest of `cases`.
pub(crate) fn age_days(case: &Case<'_>, cases: &[ScoredCase<'_>]) -> u32 {
    cases.last().map_or(0, |(newest, _)| newest.consignment.day.0 - case.consignment.day.0)
}

impl Evaluation {
    /// Returns the model's metrics on unbiased cases if `random` is set, and otherwise on all of
    /// the member's controls.
    pub(crate) fn metrics(&self, random: bool) -> Option<&Metrics> {
        match &self.random {
            Some(controls) if random => controls.metrics.as_ref(),
            // `self.random` is `None` if the evaluation used a synthetic sample. All its cases are
            // unbiased, so it has no metrics on the member's controls.
            None if !random => None,
            // The figures on all controls depend on the model that selected them.
            _ if self.model_selected > 0 => None,
            _ => Some(&self.performance_of(Method::Pooled)?.metrics),
        }
    }

    /// Returns the figures that may stand for the model in a list, and whether their cases
    /// represent all declarations. Figures on all controls qualify only if no model selected any.
    pub fn fair_metrics(&self) -> Option<(bool, &Metrics)> {
        [true, false].into_iter().find_map(|random| Some((random, self.metrics(random)?)))
    }

    /// Returns a warning if the test had enough findings and the model was not clearly better than
    /// random choice.
    pub fn weakness_warning(&self) -> Option<Warning> {
        let (cases, findings, metrics, kind) = match &self.random {
            Some(random) if self.model_selected > 0 => {
                (random.cases, random.findings, random.metrics.as_ref()?, "random controls")
            }
            _ => (
                self.cases,
                self.findings,
                &self.performance_of(Method::Pooled)?.metrics,
                "test cases",
            ),
        };
        weakness(metrics, cases, "model", &format!("On the {cases} {kind} of its card"))
            .filter(|_| findings >= FEW_TEST_FINDINGS)
    }
}

/// Returns the metrics in which a model must beat random choice, each with the value that random
/// choice achieves.
fn tested_metrics(metrics: &Metrics, cases: u64) -> impl Iterator<Item = (Estimate, f64)> {
    let recall = metrics
        .at_percent(BUDGET_PERCENT)
        .filter(|_| cases >= MIN_CASES_FOR_RECALL)
        .map(|it| (it.recall, f64::from(BUDGET_PERCENT) / 100.0));
    [(metrics.auc, 0.5)].into_iter().chain(recall)
}

/// Returns a warning unless the model clearly beats random choice in all [`tested_metrics`].
fn weakness(
    metrics: &Metrics,
    case_count: u64,
    title: &str,
    cases_phrase: &str,
) -> Option<Warning> {
    let recall = metrics.at_percent(BUDGET_PERCENT)?.recall;
    let auc = metrics.auc;
    let chance = f64::from(BUDGET_PERCENT) / 100.0;
    let message = match auc.low.0 > 0.5 {
        true => format!(
            "The highest scores of the {title} are not clearly better than random choice. {cases_phrase}, its recall at {BUDGET_PERCENT} % is \
             {recall} against {chance:.2}, although its AUC is {auc}."
        ),
        false => format!(
            "The {title} is not clearly better than random choice. {cases_phrase}, its AUC is {auc} against 0.50."
        ),
    };
    let is_weak =
        tested_metrics(metrics, case_count).any(|(metric, chance)| metric.low.0 <= chance);
    is_weak.then(|| Warning::new(Verdict::NotBetterThanRandom.name(), message))
}

/// Whether the first AUC is lower than the second by more than chance explains.
pub fn is_clearly_below(now: Estimate, on_card: Estimate) -> bool {
    let standard_error = |auc: Estimate| (auc.high.0 - auc.low.0) / (2.0 * 1.96);
    // Avoid `hypot`, which would need glibc 2.35.
    let combined_error = (standard_error(now).powi(2) + standard_error(on_card).powi(2)).sqrt();
    on_card.value.0 - now.value.0 >= MIN_AUC_DROP.max(MIN_DROP_STANDARD_ERRORS * combined_error)
}
