//! Evaluates a model that is in use, by comparing the hit rate of its selections with the hit rate
//! of random controls. A *selection* is a consignment that the model chose for a control. The *hit
//! rate* is the share of the controls that found an irregularity.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{
    Candidate, Verdict,
    evaluation::Case,
    label::Selection,
    threat::OVERALL,
    verdict::{MAX_AGE_DAYS, RECENT_DAYS, ScoredCase, age_days},
};

/// Bounds for the expected lift, which is read from the model's card. The lift is the model's hit
/// rate divided by the hit rate of random controls.
const MIN_EXPECTED_LIFT: f64 = 2.0;
const MAX_EXPECTED_LIFT: f64 = 4.0;

/// Minimum number of selections, and of random controls, for a reliable interval of the lift.
const MIN_CASES: u64 = 20;

/// The inspection budget, in percent, at which the lift is read from the card.
const BUDGET_PERCENT: u8 = 10;

/// The outcomes of a model's newest selections, and of random controls.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Selections {
    /// Length of the period in which the selections were counted, in days.
    pub days: u32,
    /// Cases that the model selected.
    pub selected: u64,
    /// Selected cases in which an irregularity was found.
    pub hits: u64,
    /// Random controls.
    pub controls: u64,
    /// Random controls in which an irregularity was found.
    pub findings: u64,
    /// Random controls that fail the check of the draw. They may overstate the lift, but still show
    /// whether it is above 1.
    #[serde(default)]
    pub among_the_rest: u64,
}

impl Selections {
    /// Returns the verdict that the hit rates support. Returns `None` if they are inconclusive: the
    /// lift's interval includes both 1 and the expected lift.
    pub(crate) fn verdict_from_hit_rates(
        cases: &[ScoredCase<'_>],
        model: &Candidate,
    ) -> Option<(Verdict, Selections)> {
        let count_cases_and_findings = |days: u32, selection: &Selection| {
            let is_counted = |case: &&Case<'_>| {
                age_days(case, cases) < days
                    && case.result.is_some_and(|it| it.selection == *selection)
            };
            let counted_cases = cases.iter().map(|(case, _)| *case).filter(is_counted);
            counted_cases.fold((0, 0), |(total, findings), case| {
                (total + 1, findings + u64::from(case.labels[OVERALL]))
            })
        };
        let card_evaluation = model.evaluation();
        // Prefer the card's metrics on random controls to its metrics on all controls.
        let at_budget = card_evaluation.and_then(|evaluation| {
            evaluation.metrics(true).or(evaluation.metrics(false))?.at_percent(BUDGET_PERCENT)
        });
        // A lift equals the recall divided by the share inspected. Use the recall's lower bound.
        let expected_lift =
            at_budget.map_or(0.0, |budget| budget.recall.low.0 * 100.0 / f64::from(BUDGET_PERCENT));
        let model_selection = Selection::Model(model.name().into());
        let compare = |days: u32, (controls, findings, among_the_rest): (u64, u64, u64)| {
            let (selected, hits) = count_cases_and_findings(days, &model_selection);
            let selections =
                Selections { days, selected, hits, controls, findings, among_the_rest };
            match selections.lift_interval()? {
                (low, _) if low > 1.0 => Some((Verdict::Works, selections)),
                (_, high) if high < expected_lift.clamp(MIN_EXPECTED_LIFT, MAX_EXPECTED_LIFT) => {
                    Some((Verdict::NotBetterThanRandom, selections))
                }
                _ => None,
            }
        };
        let (controls, findings) = count_cases_and_findings(MAX_AGE_DAYS, &Selection::Random);
        let recent = cases.iter().filter(|(case, _)| age_days(case, cases) < MAX_AGE_DAYS);
        let random =
            (controls, findings, recent.filter(|(case, _)| case.is_unfair_draw()).count() as u64);
        // If the recent random controls give no verdict, compare with the random controls on the
        // card. Those are too old to show that the model works, so accept only the verdict
        // `NotBetterThanRandom`.
        let compare_with_card = || {
            let card_controls = card_evaluation?.random.as_ref()?;
            compare(RECENT_DAYS, (card_controls.cases, card_controls.findings, 0))
                .filter(|(verdict, _)| *verdict != Verdict::Works)
        };
        compare(RECENT_DAYS, random)
            .or_else(|| compare(MAX_AGE_DAYS, random))
            .or_else(compare_with_card)
    }

    /// Returns the 95 % confidence interval of the lift. It is computed on the log scale, with 0.5
    /// added to each count.
    fn lift_interval(&self) -> Option<(f64, f64)> {
        let [selected, hits, controls, findings] =
            [self.selected, self.hits, self.controls, self.findings].map(|it| it as f64 + 0.5);
        let ratio = (hits / selected) / (findings / controls);
        let standard_error = (1.0 / hits - 1.0 / selected + 1.0 / findings - 1.0 / controls).sqrt();
        let factor = (1.96 * standard_error).exp();
        (self.selected.min(self.controls) >= MIN_CASES).then_some((ratio / factor, ratio * factor))
    }
}

impl fmt::Display for Selections {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Selections { days, selected, hits, controls, findings, among_the_rest } = *self;
        let percent = |part: u64, total: u64| 100.0 * part as f64 / total as f64;
        write!(
            f,
            "its {selected} selections of the newest {days} days have a hit rate of {:.1} %, and {controls} random controls {:.1} %",
            percent(hits, selected),
            percent(findings, controls)
        )?;
        match among_the_rest {
            0 => Ok(()),
            count => write!(
                f,
                " (which may be too low for all declarations, because {count} fail the check of the draw)"
            ),
        }
    }
}
