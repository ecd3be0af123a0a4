//! Repeated measurements: their median, their range, and a verdict that respects the noise.

use serde::{Deserialize, Serialize};

use crate::{results::Point, targets::verdict};

/// The rounds of one workload, in the order of time. There is at least one.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Rounds(pub Vec<Point>);

/// Returns the operations per second of all kinds.
pub(crate) fn total_rate(point: &Point) -> f64 {
    point.done.iter().map(|done| done.per_second).sum()
}

impl Rounds {
    /// Returns the round with the median rate; in an open loop or with one client, the round with
    /// the median latency.
    pub(crate) fn median(&self) -> &Point {
        let key = |point: &Point| match point.workload.is_about_latency() {
            true => point.done.iter().map(|done| done.latency.p50).sum(),
            false => total_rate(point),
        };
        let mut sorted: Vec<&Point> = self.0.iter().collect();
        sorted.sort_by(|one, other| f64::total_cmp(&key(one), &key(other)));
        sorted[sorted.len() / 2]
    }
}

/// Returns the median of at least one value, followed by their range.
pub(crate) fn spread(values: impl Iterator<Item = f64>, show: impl Fn(f64) -> String) -> String {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    let [least, median, most] = [0, values.len() / 2, values.len() - 1].map(|at| show(values[at]));
    format!("{median} ({least} to {most})")
}

/// Returns a target with its mark, which is "undecided" if only some rounds reached it.
pub(crate) fn verdict_of(target: &str, reached: &[bool]) -> String {
    match (reached.contains(&true), reached.contains(&false)) {
        (true, true) => format!("{target}: undecided"),
        (is_reached, _) => verdict(target, is_reached),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_show_their_median_and_range_and_must_agree_on_a_target() {
        assert_eq!(spread([5.0, 9.0, 1.0].into_iter(), |it| it.to_string()), "5 (1 to 9)");
        let verdicts = [[true, true], [true, false], [false, false]].map(|it| verdict_of("x", &it));
        assert_eq!(verdicts, ["x: reached", "x: undecided", "x: **not reached**"]);
    }
}
