//! The evaluation of trained models on a period of the member's own results.
//!
//! All models of a review are tested on the same cases, which follow the training data of each. A model that was just trained has
//! no such cases. Its holdout model, which its card tested, then stands in for it.

use std::{collections::BTreeMap, sync::Arc};

use precinto_protocol::aeo::Date;
use serde::{Deserialize, Serialize};

use crate::{
    ControlResult, Fingerprint, Model, References, Threat,
    card::{Card, Estimate, Evaluation, Figure, Metrics, ThreatEvaluation, Warning},
    cases::cases,
    evaluation::{Case, FEW_TEST_FINDINGS, Lookup, Ranked, Test},
    fields::Presence,
    metrics::{Ranking, estimate},
    threat::OVERALL,
    trained::assumed_entries,
    verdict::Judgement,
};

/// Findings, and clean results, below which a month has no AUC.
const FEW_IN_A_MONTH: u64 = 5;

/// Days by which the training data of two holdout models may differ in a comparison.
const SAME_AGE_DAYS: u32 = 14;

/// Most points of a calibration plot, and fewest cases in each.
const MAX_BINS: usize = 10;
const MIN_BIN: usize = 30;

/// The days of the controls on which models are tested, both included.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Period {
    /// The first day; by default, that after the training data.
    pub from: Option<Date>,
    /// The last day; by default, there is none.
    pub until: Option<Date>,
}

/// A model with its card, if it has one.
pub type Candidate<'a> = (&'a Model, Option<&'a Card>);

/// The test of one or two models on the same cases.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Review {
    /// Day of the first case; without cases, the first day on which one could lie.
    pub from: String,
    /// Day of the last case; `None` without cases.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
    /// Test cases.
    pub cases: u64,
    /// Irregular test cases.
    pub findings: u64,
    /// The models, in the order of the request.
    pub models: Vec<Reviewed>,
    /// The first model minus the second; `None` for one model, or with too few findings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub difference: Option<Metrics>,
    /// Warnings about the data.
    pub warnings: Vec<Warning>,
}

/// One model's part in a review.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Reviewed {
    /// Name of the model; empty for a file without a card.
    pub model: String,
    /// Whether the holdout model stood in, because the model was trained on controls of these days.
    pub holdout: bool,
    /// Whether the model works.
    #[serde(flatten)]
    pub judgement: Judgement,
    /// The figures of a card; `None` unless the cases have both outcomes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub evaluation: Option<Evaluation>,
    /// The figures of the heads for threats.
    pub threats: BTreeMap<Threat, ThreatEvaluation>,
    /// The random controls.
    pub random: Controls,
    /// All other controls.
    pub selected: Controls,
}

/// A model on one kind of controls.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Controls {
    /// By month, `YYYY-MM`.
    pub months: BTreeMap<String, Portion>,
    /// Parts of about equal size, in rising order of their scores.
    pub calibration: Vec<Portion>,
}

/// Some of the test cases.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Portion {
    /// Their number.
    pub cases: u64,
    /// Those with a finding.
    pub findings: u64,
    /// Mean of their scores.
    pub mean_score: Figure,
    /// The AUC of a month with at least five cases of each outcome.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub auc: Option<Estimate>,
}

/// Returns the day after a model's training data.
pub(crate) fn unseen_from(card: Option<&Card>) -> Date {
    card.and_then(|it| Date::parse(&it.data.until)).map_or(Date(0), |it| Date(it.0 + 1))
}

/// Tests models at the border of `member`. `results` are all that the member may use, after [`date_imported`](crate::date_imported).
pub fn review(
    member: &str,
    (results, references): (&[Arc<ControlResult>], &Arc<References>),
    candidates: &[Candidate<'_>],
    period: Period,
) -> Review {
    let all = cases(results.iter().filter(|it| it.label().is_some()));
    let mut own: Vec<_> = all.iter().map(|it| &*it.1).filter(|it| *it.member == *member).collect();
    own.sort_by_key(|it| (it.consignment.day, it.seed));
    let mut presence = Presence::default();
    own.iter().for_each(|it| presence.count(it, it.has_finding(OVERALL), 1));
    own.retain(|it| period.until.is_none_or(|until| it.consignment.day <= until));
    let (from, models) = fair_start(&own, candidates, period);
    own.retain(|it| it.consignment.day >= from);

    let from = own.first().map_or(from, |it| it.consignment.day);
    let from_ms = own.iter().map(|it| it.consignment.day_ms).min().unwrap_or(0);
    let lookup = Lookup::new(all.iter().map(|it| &*it.1).filter(|it| it.known_ms < from_ms));
    let cases = own.iter().map(|it| Case::controlled(it, &presence)).collect();
    let test = Test { member, references, from, cases, lookup };
    let ranked = test.rank(&models, (0..).map(Fingerprint).zip(results));
    let ranking = |ranked: &[Ranked]| {
        Ranking::new(
            ranked
                .iter()
                .zip(&test.cases)
                .map(|(it, case)| (it.scores[OVERALL], case.labels[OVERALL])),
        )
    };
    let findings = own.iter().filter(|it| it.has_finding(OVERALL)).count() as u64;
    let reviewed = |at: usize| {
        let ((model, card), ranked) = (candidates[at], &ranked[at]);
        let scored: Vec<_> =
            test.cases.iter().zip(ranked.iter().map(|it| it.scores[OVERALL])).collect();
        let (evaluation, threats) = test.evaluate(models[at], ranked, None).unzip();
        Reviewed {
            model: card.map_or_else(String::new, |it| it.reference.clone()),
            holdout: !std::ptr::eq(model, models[at]),
            judgement: Judgement::new(&scored, card),
            evaluation,
            threats: threats.unwrap_or_default(),
            random: Controls::new(scored.iter().filter(|it| it.0.is_random())),
            selected: Controls::new(scored.iter().filter(|it| !it.0.is_random())),
        }
    };
    let assumed = results.iter().filter(|it| it.is_entry_assumed).count() as u64;
    Review {
        from: from.to_string(),
        until: own.last().map(|it| it.consignment.day.to_string()),
        cases: own.len() as u64,
        findings,
        models: (0..candidates.len()).map(reviewed).collect(),
        difference: match &ranked[..] {
            [a, b] if findings >= FEW_TEST_FINDINGS => estimate(&ranking(a), Some(&ranking(b))),
            _ => None,
        },
        warnings: assumed_entries(assumed, results.len() as u64).into_iter().collect(),
    }
}

/// Whether holdout models may stand in. A model's test since its training would otherwise only repeat its card.
pub(crate) fn allows_holdouts(models: usize, period: Period) -> bool {
    models > 1 || period != Period::default()
}

/// Returns the first day of the test, and for each candidate the model that has not seen the cases from that day on.
fn fair_start<'a>(
    own: &[&ControlResult],
    candidates: &[Candidate<'a>],
    period: Period,
) -> (Date, Vec<&'a Model>) {
    let latest = |start: &dyn Fn(&Candidate<'a>) -> Date| {
        candidates.iter().map(start).chain(period.from).max().unwrap_or(Date(0))
    };
    let mut from = latest(&|it| unseen_from(it.1));
    let findings = own.iter().filter(|it| it.consignment.day >= from && it.has_finding(OVERALL));
    if (findings.count() as u64) < FEW_TEST_FINDINGS && allows_holdouts(candidates.len(), period) {
        let earliest = |(model, card): &Candidate<'a>| {
            model.holdout.as_ref().map_or(unseen_from(*card), |it| it.1.min(unseen_from(*card)))
        };
        let newest = candidates.iter().map(earliest).max().unwrap_or(from);
        // The holdout model of an older model would lose for its age alone.
        let start = latest(&|it| {
            if earliest(it).0 + SAME_AGE_DAYS >= newest.0 {
                earliest(it)
            } else {
                unseen_from(it.1)
            }
        });
        from = if own.last().is_some_and(|it| it.consignment.day >= start) { start } else { from };
    }
    let fair = |(model, card): &Candidate<'a>| {
        model.holdout.as_ref().filter(|_| from < unseen_from(*card)).map_or(*model, |it| &*it.0)
    };
    (from, candidates.iter().map(fair).collect())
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
        let mut all: Vec<_> = months.values().flatten().copied().collect();
        // A stable sort by the score alone leaves the outcomes of equal scores mixed.
        all.sort_by(|a, b| a.0.total_cmp(&b.0));
        let bins = (all.len() / MIN_BIN).min(MAX_BINS);
        let bin =
            |at: usize| Portion::new(&all[at * all.len() / bins..(at + 1) * all.len() / bins]);
        let month = |(month, cases): (String, Vec<(f64, bool)>)| {
            let portion = Portion::new(&cases);
            let has_enough =
                portion.findings.min(portion.cases - portion.findings) >= FEW_IN_A_MONTH;
            let metrics = has_enough.then(|| estimate(&Ranking::new(cases.into_iter()), None));
            (month, Portion { auc: metrics.flatten().map(|it| it.auc), ..portion })
        };
        Controls {
            calibration: (0..bins).map(bin).collect(),
            months: months.into_iter().map(month).collect(),
        }
    }
}

impl Portion {
    fn new(cases: &[(f64, bool)]) -> Portion {
        Portion {
            cases: cases.len() as u64,
            findings: cases.iter().filter(|it| it.1).count() as u64,
            mean_score: Figure(cases.iter().map(|it| it.0).sum::<f64>() / cases.len() as f64),
            auc: None,
        }
    }
}
