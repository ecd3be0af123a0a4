//! Controls and findings by group, from which the features are computed.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use crate::{ControlResult, consignment::Key};

/// Resolution of medians: steps per unit of the natural logarithm, about 3 % each.
const STEPS: f32 = 32.0;

/// Statistics of a set of control results.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Counts {
    pub(crate) overall: Tally,
    groups: HashMap<Key, Tally>,
    /// Histograms of logarithmic amounts.
    amounts: HashMap<Key, BTreeMap<i16, i64>>,
}

/// The controls of one group. A result counts once, however many of its lines are in the group.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Tally {
    pub(crate) controls: i64,
    pub(crate) findings: i64,
    /// Findings by member.
    pub(crate) finders: BTreeMap<Arc<str>, i64>,
    /// Findings by type of irregularity.
    pub(crate) irregularities: BTreeMap<Arc<str>, i64>,
}

impl Counts {
    /// Adds a result. A result without a label changes nothing.
    pub fn add(&mut self, result: &ControlResult) {
        self.count(result, 1);
    }

    /// Removes a result that was added before.
    pub fn remove(&mut self, result: &ControlResult) {
        self.count(result, -1);
    }

    /// Returns the number of labelled results.
    pub fn results(&self) -> u64 {
        self.overall.controls.unsigned_abs()
    }

    pub(crate) fn group(&self, key: Key) -> Option<&Tally> {
        self.groups.get(&key)
    }

    /// Returns the median of a group's logarithmic amounts.
    pub(crate) fn median(&self, key: Key) -> Option<f32> {
        let histogram = self.amounts.get(&key)?;
        let (total, mut below) = (histogram.values().sum::<i64>(), 0);
        let middle = histogram.iter().find(|(_, count)| {
            below += **count;
            2 * below >= total
        });
        middle.map(|(step, _)| f32::from(*step) / STEPS)
    }

    fn count(&mut self, result: &ControlResult, sign: i64) {
        let Some(found) = result.label() else { return };
        self.overall.controls += sign;
        self.overall.findings += sign * i64::from(found);
        // For each group, the lines with a finding.
        let mut groups: BTreeMap<Key, Vec<usize>> = BTreeMap::new();
        for (at, (line, label)) in result.consignment.lines.iter().zip(&result.labels).enumerate() {
            let Some(found) = label else { continue };
            for key in line.groups.into_iter().flatten() {
                groups.entry(key).or_default().extend(found.then_some(at));
            }
            for (key, amount) in line.peers.into_iter().zip(line.amounts()) {
                let Some((key, amount)) = key.zip(amount) else { continue };
                let histogram = self.amounts.entry(key).or_default();
                change(histogram, (amount * STEPS).round() as i16, sign);
                if histogram.is_empty() {
                    self.amounts.remove(&key);
                }
            }
        }
        for (key, found) in groups {
            let tally = self.groups.entry(key).or_default();
            tally.count(result, &found, sign);
            if tally.controls == 0 {
                self.groups.remove(&key);
            }
        }
    }
}

impl Tally {
    /// Counts a result whose lines at the sorted indices `found` are findings of this group.
    fn count(&mut self, result: &ControlResult, found: &[usize], sign: i64) {
        self.controls += sign;
        if found.is_empty() {
            return;
        }
        self.findings += sign;
        change(&mut self.finders, result.member.clone(), sign);
        for (line, kind) in &result.irregularities {
            if line.is_none_or(|line| found.binary_search(&line).is_ok()) {
                change(&mut self.irregularities, kind.clone(), sign);
            }
        }
    }
}

/// Changes a count, and leaves no entry of zero behind.
fn change<K: Ord + Clone>(counts: &mut BTreeMap<K, i64>, key: K, by: i64) {
    let count = counts.entry(key.clone()).or_default();
    *count += by;
    if *count == 0 {
        counts.remove(&key);
    }
}
