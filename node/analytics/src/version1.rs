//! The features of version 1, retained so that older models keep their scores. These definitions
//! must not change.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use crate::{
    Consignment, ControlResult, FEATURES, Features,
    consignment::{Key, Line, key},
    features::{Kind, RateCounts, Scope, group_keys},
    label::{Check, Outcome},
    medians::{Medians, adjust_count},
    threat::OVERALL,
};

/// Number of features that are rates of findings; these come first.
const RATE_FEATURES: usize = 15;

/// A group's rate is smoothed by adding this many imaginary controls that have the overall rate.
const SMOOTHING: f64 = 10.0;

/// Statistics of a set of control results.
#[derive(Default)]
pub(crate) struct Counts {
    overall: Tally,
    groups: HashMap<Key, Tally>,
    medians: Medians,
}

/// The controls of one group. A result counts once, however many of its lines are in the group.
#[derive(Default)]
struct Tally {
    controls: i64,
    findings: i64,
    findings_by_member: BTreeMap<Arc<str>, i64>,
    /// Findings by type of irregularity.
    irregularities: BTreeMap<Arc<str>, i64>,
}

/// Returns a line's group for each rate.
fn groups(consignment: &Consignment, line: &Line, member: &str) -> [Option<Key>; RATE_FEATURES] {
    let subject = (consignment, consignment.operators_as_written());
    let keys = group_keys(subject, line, line.hs.map(|it| (it, None)), None);
    std::array::from_fn(|index| match FEATURES[index].kind {
        Kind::Rate(group, Scope::Own) => Some(key((keys[group as usize]?, member))),
        Kind::Rate(group, _) => keys[group as usize],
        _ => None,
    })
}

/// Returns the logarithms of the mass and of the value per kilogram. Each comes with the key of the
/// median that it is compared with.
fn amounts(line: &Line) -> [Option<(Key, f32)>; 2] {
    let hs6 = line.hs.and_then(|it| it.prefix(6));
    let value = |value| Some((key((hs6?, line.value?.currency)), line.log_per_kg(value)?));
    [hs6.map(key).zip(line.log_mass), line.value.and_then(value)]
}

/// Returns the label of each line: `true` for a finding, `false` if clean, and `None` if unknown.
/// Only an examination of the goods shows that a line is clean.
fn labels(result: &ControlResult) -> Vec<Option<bool>> {
    let lines_without_finding_are_clean = match result.outcome {
        Outcome::Found => matches!(result.check, Check::Goods | Check::Scan),
        Outcome::Satisfactory => true,
        Outcome::Passed | Outcome::Unknown => false,
    };
    let label =
        |share: f64| (share > 0.0 || lines_without_finding_are_clean).then_some(share > 0.0);
    result.finding_shares(OVERALL).into_iter().map(label).collect()
}

impl Counts {
    /// Returns the number of labelled results.
    pub(crate) fn result_count(&self) -> u64 {
        self.overall.controls.unsigned_abs()
    }

    /// Adds a result (`sign` 1) or removes it (`sign` -1).
    pub(crate) fn count(&mut self, result: &ControlResult, sign: i64) {
        let labels = labels(result);
        let Some(has_finding) = labels.iter().copied().max().flatten() else { return };
        self.overall.controls += sign;
        self.overall.findings += sign * i64::from(has_finding);
        // For each group, the lines with a finding.
        let mut findings_by_group: BTreeMap<Key, Vec<usize>> = BTreeMap::new();
        for (index, (line, label)) in result.consignment.lines.iter().zip(labels).enumerate() {
            let Some(has_finding) = label else { continue };
            for key in groups(&result.consignment, line, &result.member).into_iter().flatten() {
                findings_by_group.entry(key).or_default().extend(has_finding.then_some(index));
            }
            for (key, amount) in amounts(line).into_iter().flatten() {
                self.medians.add_or_remove(key, amount, sign);
            }
        }
        for (key, finding_lines) in findings_by_group {
            let tally = self.groups.entry(key).or_default();
            tally.count(result, &finding_lines, sign);
            if tally.controls == 0 {
                self.groups.remove(&key);
            }
        }
    }

    /// Computes the features of a line declared to `member`. Columns that were added in later
    /// versions are NaN.
    pub(crate) fn features(
        &self,
        consignment: &Consignment,
        line: &Line,
        member: &str,
    ) -> Features {
        let mut features = [f32::NAN; FEATURES.len()];
        let rates = groups(consignment, line, member).map(|key| Some(self.relative_rate(key?)));
        let vs_median = amounts(line).map(|amount| {
            let (median_key, log_amount) = amount?;
            Some(log_amount - self.medians.median(median_key)?)
        });
        let log_value = line.value.map(|value| value.log_amount());
        let log_value_per_kg = line.value.and_then(|value| line.log_per_kg(value));
        let amounts = [line.log_mass, log_value, log_value_per_kg];
        let values = rates.into_iter().chain(amounts).chain(vs_median);
        for (feature, value) in features.iter_mut().zip(values) {
            *feature = value.unwrap_or(f32::NAN);
        }
        features
    }

    /// Returns the counts from which the feature at `index` is computed.
    pub(crate) fn evidence(
        &self,
        consignment: &Consignment,
        line: &Line,
        member: &str,
        index: usize,
    ) -> RateCounts {
        let tally =
            groups(consignment, line, member).get(index).and_then(|key| self.groups.get(&(*key)?));
        tally.map_or_else(RateCounts::default, |tally| RateCounts {
            controls: tally.controls.unsigned_abs(),
            findings: tally.findings.unsigned_abs(),
            members: tally.findings_by_member.len() as u64,
            irregularities: tally.irregularities.clone(),
        })
    }

    /// Returns a group's smoothed rate of findings as a multiple of the overall rate.
    fn relative_rate(&self, key: Key) -> f32 {
        let Some(group) = self.groups.get(&key) else { return 1.0 };
        let overall = (self.overall.findings as f64 + 1.0) / (self.overall.controls as f64 + 2.0);
        ((group.findings as f64 / overall + SMOOTHING) / (group.controls as f64 + SMOOTHING)) as f32
    }
}

impl Tally {
    /// Counts a result. `finding_lines` lists the indices of the result's lines that are in this
    /// group and have a finding, in ascending order.
    fn count(&mut self, result: &ControlResult, finding_lines: &[usize], sign: i64) {
        self.controls += sign;
        if finding_lines.is_empty() {
            return;
        }
        self.findings += sign;
        adjust_count(&mut self.findings_by_member, result.member.clone(), sign);
        for irregularity in &result.irregularities {
            if irregularity.line.is_none_or(|line| finding_lines.binary_search(&line).is_ok()) {
                adjust_count(&mut self.irregularities, irregularity.kind.clone(), sign);
            }
        }
    }
}
