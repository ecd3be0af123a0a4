//! Decides whether a model performs well enough: on its card, and on the newest controls since its training.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{
    card::{Card, Estimate, Evaluation, Method, Metrics, Warning},
    evaluation::{Case, FEW_TEST_FINDINGS},
    label::Selection,
    metrics::{Ranking, estimate},
    threat::OVERALL,
};

/// The newest cases are those of this many days, and as many earlier ones as give [`RECENT_FINDINGS`].
const RECENT_DAYS: u32 = 90;
const RECENT_FINDINGS: u64 = 100;

/// Age beyond which a case says nothing about the present, in days before the newest case.
const MAX_AGE_DAYS: u32 = 365;

/// Findings that random choice would have had among a model's selections, from which these are judged.
const EXPECTED_FINDINGS: f64 = 10.0;

/// The share of the cases, in percent, at which a model must find more than random choice.
const BUDGET: u8 = 5;

/// Cases from which that share has ten, and so can be told from chance.
const MIN_RANKED: u64 = 200;

/// A model is clearly worse than its card if its AUC has fallen by this much, and by [`STANDARD_ERRORS`] of the difference.
const MIN_LOSS: f64 = 0.05;
const STANDARD_ERRORS: f64 = 2.58;

/// The result of a test on the newest controls.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// Clearly better than random choice, and not clearly worse than the card.
    Works,
    /// The cases cannot tell.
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

/// The newest cases, on which a verdict rests.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Recent {
    /// Day of the first of them.
    pub from: String,
    /// Day of the last.
    pub until: String,
    /// Whether they are random controls. Otherwise they are all controls that no model selected.
    pub random: bool,
    /// Their number.
    pub cases: u64,
    /// Those with a finding.
    pub findings: u64,
    /// The metrics; `None` with too few findings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metrics: Option<Metrics>,
}

/// A verdict with its grounds.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Judgement {
    /// The verdict.
    pub verdict: Verdict,
    /// The verdict and its figures in English.
    pub summary: String,
    /// The cases.
    pub recent: Recent,
    /// The warnings `not-better-than-random` and `worse-than-card`, where they apply.
    pub warnings: Vec<Warning>,
}

impl Recent {
    /// Takes the newest of `cases`, which are sorted by day. Unless `any_age` is set, they must be current.
    fn new(cases: &[(&Case<'_>, f64)], random: bool, any_age: bool) -> Recent {
        // A model's own selections all score high, so even a good model cannot rank them.
        let is_fair = |case: &Case<'_>| match random {
            true => case.is_random(),
            false => case.result.is_none_or(|it| !matches!(it.selection, Selection::Model(_))),
        };
        let age = |case: &Case<'_>| age(case, cases);
        let fair =
            cases.iter().rev().filter(|it| is_fair(it.0) && (any_age || age(it.0) < MAX_AGE_DAYS));
        let is_current = any_age || fair.clone().next().is_some_and(|it| age(it.0) < RECENT_DAYS);
        let (mut taken, mut findings) = (Vec::new(), 0);
        for it in fair.filter(|_| is_current) {
            if findings >= RECENT_FINDINGS && age(it.0) >= RECENT_DAYS {
                break;
            }
            findings += u64::from(it.0.labels[OVERALL]);
            taken.push(it);
        }
        taken.reverse();
        let ranking =
            Ranking::new(taken.iter().map(|(case, score)| (*score, case.labels[OVERALL])));
        Recent {
            from: taken.first().map_or_else(String::new, |it| it.0.consignment.day.to_string()),
            until: taken.last().map_or_else(String::new, |it| it.0.consignment.day.to_string()),
            random,
            cases: taken.len() as u64,
            findings,
            metrics: (findings >= FEW_TEST_FINDINGS).then(|| estimate(&ranking, None)).flatten(),
        }
    }
}

impl fmt::Display for Recent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if self.random { "random controls" } else { "controls that no model selected" };
        write!(
            f,
            "{} {kind} from {} to {}, {} of them irregular",
            self.cases, self.from, self.until, self.findings
        )
    }
}

impl Judgement {
    /// Judges a model's scores of `cases`, which are sorted by day.
    pub(crate) fn new(cases: &[(&Case<'_>, f64)], card: Option<&Card>) -> Judgement {
        let judge = |any_age| {
            Judgement::of_ranking(cases, card.and_then(|it| it.evaluation.as_ref()), any_age)
        };
        let mut judgement = judge(false);
        // Old controls cannot show that a model works now, but one that failed does not recover during a gap.
        if judgement.recent.metrics.is_none() {
            judgement = Some(judge(true)).filter(|it| !it.warnings.is_empty()).unwrap_or(judgement);
        }
        if judgement.verdict != Verdict::NotBetterThanRandom
            && let Some(warning) = card.and_then(|it| failed_selections(cases, it))
        {
            (judgement.verdict, judgement.summary) =
                (Verdict::NotBetterThanRandom, warning.message.clone());
            judgement.warnings.insert(0, warning);
        }
        judgement
    }

    fn of_ranking(
        cases: &[(&Case<'_>, f64)],
        card: Option<&Evaluation>,
        any_age: bool,
    ) -> Judgement {
        let [random, all] = [true, false].map(|random| Recent::new(cases, random, any_age));
        // Selected controls differ from random ones, so each kind is compared with its like on the card.
        let loss = [&random, &all].into_iter().find_map(|recent| {
            Some((recent, recent.metrics.as_ref()?.auc, card?.metrics(recent.random)?.auc))
        });
        let worse = loss.filter(|(_, now, then)| is_clearly_below(*now, *then)).map(|(recent, now, then)| {
            let message = format!(
                "The model is clearly worse than its card: its AUC has fallen from {then} to {now} on {recent}. \
                 Train a new model."
            );
            Warning::new(Verdict::WorseThanCard.name(), message)
        });
        let recent = if random.metrics.is_some() { random } else { all };
        let Some(metrics) = &recent.metrics else {
            let summary = format!(
                "There are too few cases to tell whether the model still works. That needs {FEW_TEST_FINDINGS} findings \
                 among recent controls that no model selected, and some clean results. Findings so far: {}.",
                recent.findings
            );
            return Judgement {
                verdict: Verdict::TooFewCases,
                summary,
                recent,
                warnings: Vec::new(),
            };
        };
        // A card usually has more cases. An interval that reaches from random choice to the card contradicts neither.
        let promised =
            card.filter(|it| it.findings >= FEW_TEST_FINDINGS && it.weakness().is_none());
        let promised =
            promised.and_then(|it| it.metrics(recent.random).or(it.metrics(!recent.random)));
        let is_undecided = promised.is_some_and(|card| {
            let mut tested = tested(metrics, recent.cases).zip(tested(card, recent.cases));
            tested.all(|((now, chance), (then, _))| now.low.0 > chance || now.high >= then.value)
        });
        let weak =
            weakness(metrics, recent.cases, &format!("On {recent}")).filter(|_| !is_undecided);
        let figures = format!("its AUC is {} on {recent}", metrics.auc);
        let (verdict, summary) = match (&weak, &worse) {
            (Some(it), _) => (Verdict::NotBetterThanRandom, it.message.clone()),
            (_, Some(it)) => (Verdict::WorseThanCard, it.message.clone()),
            _ if metrics.auc.low.0 > 0.5 => {
                (Verdict::Works, format!("The model works: {figures}."))
            }
            _ => (
                Verdict::TooFewCases,
                format!(
                    "There are too few cases to tell whether the model still works: {figures}."
                ),
            ),
        };
        let warnings = weak.into_iter().chain(worse).collect();
        Judgement { verdict, summary, recent, warnings }
    }
}

/// Returns the days from a case to the newest of `cases`.
fn age(case: &Case<'_>, cases: &[(&Case<'_>, f64)]) -> u32 {
    cases.last().map_or(0, |newest| newest.0.consignment.day.0 - case.consignment.day.0)
}

/// Returns a warning if the model's own recent selections found no more than the random controls since its card's test.
fn failed_selections(cases: &[(&Case<'_>, f64)], card: &Card) -> Option<Warning> {
    let count = |is_in: &dyn Fn(&Case<'_>) -> bool| {
        let taken = cases.iter().map(|it| it.0).filter(|it| is_in(it));
        taken.fold((0, 0), |(all, found), it| (all + 1, found + u64::from(it.labels[OVERALL])))
    };
    let own = Selection::Model(card.reference.clone());
    let (selected, hits) = count(&|it| {
        age(it, cases) < RECENT_DAYS && it.result.is_some_and(|it| it.selection == own)
    });
    let tested = card.evaluation.as_ref().and_then(|it| it.random.as_ref());
    let random = [count(&|it| it.is_random() && age(it, cases) < MAX_AGE_DAYS)].into_iter();
    let mut random = random.chain(tested.map(|it| (it.cases, it.findings)));
    let (controls, findings) = random.find(|it| it.1 as f64 >= EXPECTED_FINDINGS)?;
    let expected = selected as f64 * findings as f64 / controls as f64;
    let message = format!(
        "The model is not better than random choice. Its {selected} selections of the newest {RECENT_DAYS} days had \
         {hits} findings, where as many random controls would have about {expected:.0}. Train a new model."
    );
    (expected >= EXPECTED_FINDINGS && hits as f64 <= expected)
        .then(|| Warning::new(Verdict::NotBetterThanRandom.name(), message))
}

impl Evaluation {
    /// Returns the model's metrics on cases that resemble all declarations, or else on the member's controls.
    fn metrics(&self, random: bool) -> Option<&Metrics> {
        match &self.random {
            Some(controls) if random => controls.metrics.as_ref(),
            None if !random => None,
            _ => Some(&self.of(Method::Pooled)?.metrics),
        }
    }

    /// Returns the warning for a model that was not clearly better than random choice in a test with enough findings.
    pub fn weakness(&self) -> Option<Warning> {
        let metrics =
            &self.of(Method::Pooled).filter(|_| self.findings >= FEW_TEST_FINDINGS)?.metrics;
        weakness(metrics, self.cases, &format!("On the {} test cases of its card", self.cases))
    }
}

/// Returns the figures in which a model must beat random choice, each with the figure of random choice.
fn tested(metrics: &Metrics, cases: u64) -> impl Iterator<Item = (Estimate, f64)> {
    let recall = metrics
        .at(BUDGET)
        .filter(|_| cases >= MIN_RANKED)
        .map(|it| (it.recall, f64::from(BUDGET) / 100.0));
    [(metrics.auc, 0.5)].into_iter().chain(recall)
}

fn weakness(metrics: &Metrics, count: u64, cases: &str) -> Option<Warning> {
    let recall = metrics.at(BUDGET)?.recall;
    let (auc, chance) = (metrics.auc, f64::from(BUDGET) / 100.0);
    let message = match auc.low.0 > 0.5 {
        true => format!(
            "The model's highest scores are not clearly better than random choice. {cases}, its recall at {BUDGET} % is \
             {recall} against {chance:.2}, although its AUC is {auc}."
        ),
        false => format!(
            "The model is not clearly better than random choice. {cases}, its AUC is {auc} against 0.50."
        ),
    };
    let is_weak = tested(metrics, count).any(|(it, chance)| it.low.0 <= chance);
    is_weak.then(|| Warning::new(Verdict::NotBetterThanRandom.name(), message))
}

fn is_clearly_below(now: Estimate, then: Estimate) -> bool {
    let error = |it: Estimate| (it.high.0 - it.low.0) / (2.0 * 1.96);
    then.value.0 - now.value.0 >= MIN_LOSS.max(STANDARD_ERRORS * error(now).hypot(error(then)))
}
