//! Medians of logarithmic amounts, by group.

use std::collections::{BTreeMap, HashMap};

use crate::consignment::Key;

/// Resolution: steps per unit of the natural logarithm, about 3 % each.
const STEPS_PER_LOG_UNIT: f32 = 32.0;

/// For each group, the number of amounts and their histogram. A key of the histogram is a
/// logarithmic amount, multiplied by [`STEPS_PER_LOG_UNIT`] and rounded.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Medians(HashMap<Key, (i64, BTreeMap<i16, i64>)>);

impl Medians {
    /// Adds an amount (`sign` 1) or removes it (`sign` -1).
    pub(crate) fn add_or_remove(&mut self, group: Key, log_amount: f32, sign: i64) {
        let (amount_count, histogram) = self.0.entry(group).or_default();
        *amount_count += sign;
        adjust_count(histogram, (log_amount * STEPS_PER_LOG_UNIT).round() as i16, sign);
        if *amount_count == 0 {
            self.0.remove(&group);
        }
    }

    /// Returns the number of amounts in a group.
    pub(crate) fn amount_count(&self, group: Key) -> i64 {
        self.0.get(&group).map_or(0, |(amount_count, _)| *amount_count)
    }

    /// Returns the median of a group's logarithmic amounts; `None` if the group is empty.
    pub(crate) fn median(&self, group: Key) -> Option<f32> {
        let (amount_count, histogram) = self.0.get(&group)?;
        let mut cumulative_count = 0;
        let middle = histogram.iter().find(|(_, count)| {
            cumulative_count += **count;
            2 * cumulative_count >= *amount_count
        });
        middle.map(|(step, _)| f32::from(*step) / STEPS_PER_LOG_UNIT)
    }
}

/// Adds `delta` to a count, and removes the entry if the count reaches zero.
pub(crate) fn adjust_count<K: Ord + Clone>(counts: &mut BTreeMap<K, i64>, key: K, delta: i64) {
    let count = counts.entry(key.clone()).or_default();
    *count += delta;
    if *count == 0 {
        counts.remove(&key);
    }
}
