//! Limits the number of rows on which a model is trained or tested, by sampling. Features are still
//! computed from all results.

use std::collections::BTreeMap;

use crate::{
    ControlResult,
    label::Selection,
    threat::{HEAD_COUNT, OVERALL},
};

/// Maximum number of rows used to train or to test a model. A row is one declaration line of a
/// *case*: a member's results about one consignment, merged into one control.
pub const MAX_ROWS: usize = 200_000;

/// A class of cases that are sampled with the same probability. Separate strata keep rare threats,
/// the member's own cases and its random controls in the sample.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Stratum {
    /// Whether the case has any finding (index [`OVERALL`]), and then one flag for each threat.
    findings: [bool; HEAD_COUNT],
    /// Whether the case belongs to the member that trains the model.
    is_own: bool,
    /// Whether `is_own` is true and the consignment was selected for its control at random.
    is_own_random: bool,
}

/// The number of rows in each stratum of a member's training set.
pub(crate) struct Strata<'a> {
    member: &'a str,
    rows: BTreeMap<Stratum, usize>,
}

impl<'a> Strata<'a> {
    pub(crate) fn new(member: &'a str) -> Strata<'a> {
        Strata { member, rows: BTreeMap::new() }
    }

    pub(crate) fn count(&mut self, case: &ControlResult) {
        *self.rows.entry(self.stratum_of(case)).or_default() += case.consignment.lines.len();
    }

    fn stratum_of(&self, case: &ControlResult) -> Stratum {
        let is_own = *case.member == *self.member;
        Stratum {
            findings: std::array::from_fn(|head| case.has_finding(head)),
            is_own,
            is_own_random: is_own && case.selection == Selection::Random,
        }
    }

    /// Returns a sampling function. Call it once for each counted case; it returns the case's
    /// weight if the case is in the sample.
    ///
    /// `max_rows` is divided equally between findings and clean results, and then among the strata
    /// of each outcome. The function takes a stratum's cases at even intervals, so the order of the
    /// cases must be unrelated to their content. Sorting by record id gives such an order.
    pub(crate) fn sampler(self, max_rows: usize) -> impl FnMut(&ControlResult) -> Option<f64> {
        let outcomes = [false, true].map(|has_finding| {
            let strata =
                self.rows.iter().filter(|(stratum, _)| stratum.findings[OVERALL] == has_finding);
            strata.map(|(stratum, rows)| (*stratum, *rows)).unzip::<_, _, Vec<_>, Vec<_>>()
        });
        let totals = outcomes.each_ref().map(|(_, rows)| rows.iter().sum());
        let mut quotas = BTreeMap::new();
        for ((strata, rows), total) in outcomes.iter().zip(divide(max_rows, &totals)) {
            for (index, sampled_rows) in divide(total, rows).into_iter().enumerate() {
                quotas.insert(
                    strata[index],
                    Quota { sampled_rows, total_rows: rows[index], credit: rows[index] / 2 },
                );
            }
        }
        move |case| quotas.get_mut(&self.stratum_of(case))?.sample_next()
    }
}

/// Selects the fraction `sampled_rows / total_rows` of a stratum's cases, at even intervals.
struct Quota {
    sampled_rows: usize,
    total_rows: usize,
    /// Grows by `sampled_rows` for each case. When the credit reaches `total_rows`, the case is
    /// selected and `total_rows` is subtracted.
    credit: usize,
}

impl Quota {
    /// Returns the weight of the next case, or `None` if the case is not selected.
    fn sample_next(&mut self) -> Option<f64> {
        self.credit += self.sampled_rows;
        self.credit = self.credit.checked_sub(self.total_rows)?;
        Some(self.total_rows as f64 / self.sampled_rows as f64)
    }
}

/// Divides `total` as equally as possible, without giving any part more than its entry in `needs`.
fn divide(mut total: usize, needs: &[usize]) -> Vec<usize> {
    let mut order: Vec<usize> = (0..needs.len()).collect();
    order.sort_by_key(|index| needs[*index]);
    let mut parts = vec![0; needs.len()];
    for (parts_assigned, index) in order.into_iter().enumerate() {
        parts[index] = needs[index].min(total / (needs.len() - parts_assigned));
        total -= parts[index];
    }
    parts
}

/// Returns how many of the oldest cases to skip so that at most `max_rows` rows remain. `rows`
/// yields each case's number of rows, oldest first.
pub(crate) fn oldest_to_skip(
    rows: impl DoubleEndedIterator<Item = usize>,
    max_rows: usize,
) -> usize {
    let mut sum = 0;
    let older = rows.rev().skip_while(|rows| {
        sum += rows;
        sum <= max_rows
    });
    older.count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn divide_grants_small_demands_and_splits_the_rest_among_large_ones() {
        assert_eq!(divide(100, &[500, 10, 45, 0]), [45, 10, 45, 0]);
        assert_eq!(divide(usize::MAX, &[500, 10]), [500, 10]);
    }

    #[test]
    fn the_oldest_cases_are_skipped_to_fit_the_row_limit() {
        let skipped_cases = |max_rows| oldest_to_skip([5, 1, 3, 2].into_iter(), max_rows);
        assert_eq!([1, 4, 5, 10, 11].map(skipped_cases), [4, 3, 2, 1, 0]);
    }
}
