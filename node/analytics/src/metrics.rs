//! Metrics of a ranking, with bootstrap intervals.
//!
//! Each case has a score and a label. A *finding* is a case whose label is true.

use std::array;

use crate::card::{Budget, Estimate, Figure, Metrics};

/// Inspection budgets, in percent of the cases.
pub(crate) const BUDGET_PERCENTS: [u8; 4] = [1, 2, 5, 10];

/// Number of bootstrap resamples. When sorted, the 5th and the 196th values are the ends of the
/// 95 % interval.
const RESAMPLES: usize = 200;

/// The AUC, then precision and recall at each budget.
type MetricValues = [f64; 1 + 2 * BUDGET_PERCENTS.len()];

/// Cases in descending order of score. For tied scores, a metric is its expected value over random
/// orders.
pub(crate) struct Ranking {
    /// Index and label of each case.
    cases: Vec<(usize, bool)>,
    /// Number of cases in each run of equal scores.
    tie_sizes: Vec<usize>,
}

/// The ROC polygon: cumulative cases and findings after each run of equal scores.
pub(crate) struct Curve(Vec<(f64, f64)>);

impl Ranking {
    /// Ranks cases, each given as score and label.
    pub(crate) fn new(cases: impl Iterator<Item = (f64, bool)>) -> Ranking {
        let mut cases: Vec<_> = cases.enumerate().collect();
        cases.sort_by(|(_, a), (_, b)| b.0.total_cmp(&a.0));
        let tie_sizes = cases.chunk_by(|(_, a), (_, b)| a.0 == b.0).map(<[_]>::len).collect();
        Ranking {
            cases: cases.into_iter().map(|(index, (_, label))| (index, label)).collect(),
            tie_sizes,
        }
    }

    /// Returns the curve of the cases, without resampling.
    pub(crate) fn curve(&self) -> Curve {
        self.weighted_curve(|_| 1)
    }

    /// Returns the curve on which each case counts as often as the `weight` of its index says.
    pub(crate) fn weighted_curve(&self, weight: impl Fn(usize) -> u32) -> Curve {
        let mut cases = self.cases.iter();
        let mut points = vec![(0.0, 0.0)];
        let mut case_count = 0.0;
        let mut finding_count = 0.0;
        for tie_size in &self.tie_sizes {
            for (index, label) in cases.by_ref().take(*tie_size) {
                case_count += f64::from(weight(*index));
                finding_count += f64::from(weight(*index) * u32::from(*label));
            }
            points.push((case_count, finding_count));
        }
        Curve(points)
    }
}

impl Curve {
    fn total(&self) -> (f64, f64) {
        self.0[self.0.len() - 1]
    }

    /// Returns the AUC; `None` unless both classes occur.
    pub(crate) fn auc(&self) -> Option<f64> {
        let (case_count, finding_count) = self.total();
        let trapezoid_area = |pair: &[(f64, f64)]| {
            let (start_cases, start_findings) = pair[0];
            let (end_cases, end_findings) = pair[1];
            ((end_cases - end_findings) - (start_cases - start_findings))
                * (start_findings + end_findings)
                / 2.0
        };
        let pairs = finding_count * (case_count - finding_count);
        (pairs > 0.0).then(|| self.0.windows(2).map(trapezoid_area).sum::<f64>() / pairs)
    }

    /// Returns precision and recall when the top `percent` of the cases are selected.
    pub(crate) fn precision_and_recall_at(&self, percent: u8) -> (f64, f64) {
        let (case_count, finding_count) = self.total();
        let selected = case_count * f64::from(percent) / 100.0;
        let next =
            self.0.partition_point(|(cases, _)| *cases < selected).clamp(1, self.0.len() - 1);
        let (start_cases, start_findings) = self.0[next - 1];
        let (end_cases, end_findings) = self.0[next];
        let hits = start_findings
            + (end_findings - start_findings) * (selected - start_cases)
                / (end_cases - start_cases);
        (hits / selected, hits / finding_count)
    }

    fn values(&self) -> Option<MetricValues> {
        let auc = self.auc()?;
        let budgets =
            BUDGET_PERCENTS.map(|percent| <[f64; 2]>::from(self.precision_and_recall_at(percent)));
        Some(array::from_fn(
            |index| if index == 0 { auc } else { budgets.as_flattened()[index - 1] },
        ))
    }
}

/// Returns the metrics of a ranking. If `baseline` is another ranking of the same cases, returns
/// the paired differences between their metrics instead. `None` unless both classes occur.
pub(crate) fn estimate_metrics(ranking: &Ranking, baseline: Option<&Ranking>) -> Option<Metrics> {
    let values = |weights: &[u32]| -> Option<MetricValues> {
        let metrics_of =
            |ranking: &Ranking| ranking.weighted_curve(|index| weights[index]).values();
        let values = metrics_of(ranking)?;
        let baseline_values = baseline.map_or(Some(MetricValues::default()), metrics_of)?;
        Some(array::from_fn(|index| values[index] - baseline_values[index]))
    };
    let count = ranking.cases.len();
    let observed = values(&vec![1; count])?;
    let mut rng_state = 0;
    let mut resamples = Vec::new();
    // A resample that contains only one class is drawn again. At least half of all resamples
    // contain both classes.
    while resamples.len() < RESAMPLES {
        let mut weights = vec![0; count];
        for _ in 0..count {
            weights[(split_mix(&mut rng_state) % count as u64) as usize] += 1;
        }
        resamples.extend(values(&weights));
    }
    let findings = ranking.cases.iter().filter(|(_, label)| *label).count() as f64;
    let estimate = |index: usize, trials: f64| {
        let mut sorted: Vec<f64> = resamples.iter().map(|values| values[index]).collect();
        sorted.sort_by(f64::total_cmp);
        // A fortieth is 2.5 %, the share of each tail outside the 95 % interval.
        let mut interval =
            [RESAMPLES / 40 - 1, RESAMPLES - RESAMPLES / 40].map(|index| sorted[index]);
        if baseline.is_none() {
            interval = widen_at_extremes(interval, trials);
        }
        let [low, high] = interval;
        Estimate { value: Figure(observed[index]), low: Figure(low), high: Figure(high) }
    };
    let budget = |(index, percent): (usize, u8)| Budget {
        percent,
        precision: estimate(1 + 2 * index, count as f64 * f64::from(percent) / 100.0),
        recall: estimate(2 + 2 * index, findings),
    };
    Some(Metrics {
        auc: estimate(0, findings.min(count as f64 - findings)),
        budgets: BUDGET_PERCENTS.into_iter().enumerate().map(budget).collect(),
    })
}

/// If all `trials` of a share have the same outcome, so has every resample, and the interval would
/// claim certainty. Returns the exact binomial (Clopper-Pearson) interval in that case.
fn widen_at_extremes([low, high]: [f64; 2], trials: f64) -> [f64; 2] {
    const ROUNDING_ERROR: f64 = 1e-9;
    let bound = 0.025_f64.powf(trials.recip());
    [
        if low > 1.0 - ROUNDING_ERROR { bound } else { low },
        if high < ROUNDING_ERROR { 1.0 - bound } else { high },
    ]
}

/// Returns the next SplitMix64 random number. The generator is defined here so that every release
/// computes the same intervals.
pub(crate) fn split_mix(state: &mut u64) -> u64 {
    *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let mixed = (*state ^ (*state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_equal_those_computed_by_definition() {
        // There are 6 ways to pair a finding with a clean case. The finding ranks higher in 4
        // pairs, and one pair is tied.
        let cases = [(0.9, true), (0.7, false), (0.5, true), (0.5, false), (0.1, false)];
        let curve = Ranking::new(cases.into_iter()).curve();
        assert_eq!(curve.auc(), Some(4.5 / 6.0));
        assert_eq!(
            [20, 40, 60, 100].map(|it| curve.precision_and_recall_at(it)),
            [(1.0, 0.5), (0.5, 0.5), (0.5, 0.75), (0.4, 1.0)]
        );
    }

    #[test]
    fn equal_scores_are_random_choice_and_one_class_has_no_metrics() {
        let random = Ranking::new((0..200).map(|at| (0.0, at < 20))).curve();
        assert_eq!((random.auc(), random.precision_and_recall_at(5)), (Some(0.5), (0.1, 0.05)));
        assert_eq!(estimate_metrics(&Ranking::new([(0.3, true); 4].into_iter()), None), None);
    }

    #[test]
    fn few_cases_with_one_outcome_give_no_certainty() {
        let metrics = |sign: f64| {
            let cases = (0..200).map(|at| (sign * f64::from(at), at >= 100));
            estimate_metrics(&Ranking::new(cases), None).unwrap()
        };
        let precision = |sign| metrics(sign).at_percent(5).unwrap().precision.to_string();
        assert_eq!([1.0, -1.0].map(precision), ["1.00 (0.69 to 1.00)", "0.00 (0.00 to 0.31)"]);
        assert_eq!(metrics(1.0).auc.to_string(), "1.00 (0.96 to 1.00)");
    }

    #[test]
    fn intervals_narrow_with_more_cases_and_differences_are_paired() {
        let ranking = |count: u32| {
            Ranking::new((0..count).map(|at| (f64::from(at % 100), at % 7 == 0 || at % 100 > 94)))
        };
        let width = |count| {
            let auc = estimate_metrics(&ranking(count), None).unwrap().auc;
            assert!(auc.low < auc.value && auc.value < auc.high);
            auc.high.0 - auc.low.0
        };
        assert!((3.0..5.5).contains(&(width(500) / width(8_000))));
        let difference = estimate_metrics(&ranking(500), Some(&ranking(500))).unwrap().auc;
        assert_eq!([difference.low, difference.high], [Figure(0.0); 2]);
    }
}
