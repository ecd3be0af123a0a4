//! The scores that select a share of all declarations, with which a team sets its capacity.

use std::collections::HashMap;

use crate::{
    Fingerprint, History, Model, TrainingSet,
    card::{Estimate, Figure, Threshold, Thresholds},
    evaluation::Case,
    metrics::BUDGET_PERCENTS,
};

/// A threshold is given only if at least this many cases are expected above it.
const MIN_SELECTED_CASES: usize = 10;

/// Only this many of the newest cases count, because trade changes.
const MAX_CASES: usize = 10_000;

/// A [`Figure`] is a multiple of one over this number.
const FIGURE_STEPS: f64 = 10_000.0;

impl TrainingSet {
    /// Computes a model's thresholds from the representative ones among the `cases` of its test.
    ///
    /// Each case is scored as if it arrived today: with the rates of all results except its own.
    /// The rates of the case's own day would give other scores after fraud has moved.
    pub(crate) fn thresholds(&self, model: &Model, cases: &[Case<'_>]) -> Thresholds {
        let newest =
            Vec::from_iter(cases.iter().rev().filter(|it| it.is_representative()).take(MAX_CASES));
        if newest.len() < Thresholds::needed_cases(BUDGET_PERCENTS[BUDGET_PERCENTS.len() - 1]) {
            return Thresholds { cases: newest.len() as u64, budgets: Vec::new() };
        }
        let seeds = newest.iter().filter_map(|it| Some((it.result?.seed, None)));
        let mut own_results = HashMap::<u64, Option<_>>::from_iter(seeds);
        let mut history = History::new(self.references.clone());
        // Add the cases in the order of their seeds, which does not depend on the ids of records.
        let mut all = Vec::from_iter(self.cases.iter().map(|(_, case)| (case.unpack().seed, case)));
        all.sort_by_key(|(seed, _)| *seed);
        for (record, (seed, case)) in (0..).map(Fingerprint).zip(all) {
            history.insert(record, case.clone());
            own_results.entry(seed).and_modify(|it| *it = Some((record, case)));
        }
        let score = |case: &&Case<'_>| {
            let own = case.result.and_then(|it| own_results[&it.seed]);
            own.inspect(|(record, _)| history.remove(*record));
            let score =
                history.scorer(model, &self.member).score(model, &case.consignment, 0).score;
            own.inspect(|(record, result)| history.insert(*record, (*result).clone()));
            score
        };
        Thresholds::new(&Vec::from_iter(newest.iter().map(score)))
    }
}

impl Thresholds {
    /// Computes the thresholds from the scores of cases that represent all declarations.
    fn new(scores: &[f64]) -> Thresholds {
        let cases = scores.len();
        // Round down as the card will, so that each share is that of the printed threshold.
        let mut steps = Vec::from_iter(scores.iter().map(|it| (it * FIGURE_STEPS) as u32));
        steps.sort_unstable_by(|a, b| b.cmp(a));
        let mut selected = 0;
        let choices = Vec::from_iter(steps.chunk_by(|a, b| a == b).map(|equal| {
            selected += equal.len();
            (equal[0], selected)
        }));
        let threshold = |percent: u8| {
            let wanted = cases * usize::from(percent);
            let (step, selected) = choices.iter().min_by_key(|it| (100 * it.1).abs_diff(wanted))?;
            (cases >= Thresholds::needed_cases(percent)).then(|| Threshold {
                percent,
                score: Figure(f64::from(*step) / FIGURE_STEPS),
                share: wilson_interval(*selected as f64, cases as f64),
            })
        };
        let budgets = BUDGET_PERCENTS.into_iter().filter_map(threshold).collect();
        Thresholds { cases: cases as u64, budgets }
    }

    /// Returns the budgets that lack a threshold, in percent, each with the cases that it needs.
    pub fn missing(&self) -> impl Iterator<Item = (u8, usize)> {
        let is_missing = |percent: &u8| self.budgets.iter().all(|it| it.percent != *percent);
        BUDGET_PERCENTS.into_iter().filter(is_missing).map(|it| (it, Thresholds::needed_cases(it)))
    }

    fn needed_cases(percent: u8) -> usize {
        100 * MIN_SELECTED_CASES / usize::from(percent)
    }
}

/// Returns a share with its 95 % Wilson score interval.
fn wilson_interval(part: f64, whole: f64) -> Estimate {
    const Z: f64 = 1.96;
    let centre = (part + Z * Z / 2.0) / (whole + Z * Z);
    let margin = Z * (part * (whole - part) / whole + Z * Z / 4.0).sqrt() / (whole + Z * Z);
    Estimate {
        value: Figure(part / whole),
        low: Figure(centre - margin),
        high: Figure((centre + margin).min(1.0)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(scores: impl Iterator<Item = f64>) -> Vec<(u8, f64, f64)> {
        let budgets = Thresholds::new(&Vec::from_iter(scores)).budgets;
        budgets.iter().map(|it| (it.percent, it.score.0, it.share.value.0)).collect()
    }

    #[test]
    fn each_threshold_selects_its_share_if_there_are_enough_cases() {
        let even = |count: u32| (0..count).map(move |at| f64::from(at) / f64::from(count) + 1e-6);
        assert_eq!(
            rows(even(1_000)),
            [(1, 0.99, 0.01), (2, 0.98, 0.02), (5, 0.95, 0.05), (10, 0.9, 0.1)]
        );
        assert_eq!(rows(even(200)), [(5, 0.95, 0.05), (10, 0.9, 0.1)]);
        assert_eq!(rows(even(99)), []);
        let missing = Vec::from_iter(Thresholds::new(&Vec::from_iter(even(499))).missing());
        assert_eq!(missing, [(1, 1_000), (2, 500)]);
    }

    #[test]
    fn equal_scores_give_the_share_that_the_threshold_really_selects() {
        let scores = (0..200).map(|at| if at < 16 { 0.700_05 } else { 0.03 });
        assert_eq!(rows(scores), [(5, 0.7, 0.08), (10, 0.7, 0.08)]);
    }

    #[test]
    fn the_interval_equals_a_published_one() {
        // Newcombe (1998), "Two-sided confidence intervals for the single proportion", table II.
        let Estimate { low, high, .. } = wilson_interval(15.0, 148.0);
        assert_eq!([low, high].map(String::from), ["0.0624", "0.1605"]);
    }
}
