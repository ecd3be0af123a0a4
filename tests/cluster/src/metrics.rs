//! Parses a node's Prometheus metrics.

use std::collections::{BTreeMap, BTreeSet};

/// The metrics of one node at one moment.
#[derive(Debug)]
pub struct Metrics {
    families: BTreeSet<String>,
    values: BTreeMap<String, f64>,
}

impl Metrics {
    /// Parses the Prometheus text format.
    pub(crate) fn parse(text: &str) -> Metrics {
        let families = text.lines().filter_map(|line| {
            line.strip_prefix("# TYPE ")?.split_whitespace().next().map(str::to_owned)
        });
        let samples = text.lines().filter(|line| !line.starts_with('#'));
        let values = samples.filter_map(|line| {
            let (name, value) = line.rsplit_once(' ')?;
            Some((name.to_owned(), value.parse().ok()?))
        });
        Metrics { families: families.collect(), values: values.collect() }
    }

    /// Names without labels, and without the suffixes of histograms.
    pub fn families(&self) -> BTreeSet<String> {
        self.families.clone()
    }

    /// Returns the value of a sample, written as `name{label="value"}`. Panics if the sample is
    /// missing.
    pub fn value(&self, sample: &str) -> f64 {
        let value = self.get(sample);
        value.unwrap_or_else(|| panic!("no {sample} in {:?}", self.values.keys()))
    }

    /// Returns the value of a sample, or `None` if the sample is missing.
    pub fn get(&self, sample: &str) -> Option<f64> {
        self.values.get(sample).copied()
    }

    /// Returns the sum of the samples of `family` that have `label`, written as `name="value"`.
    pub fn sum(&self, family: &str, label: &str) -> f64 {
        let prefix = format!("{family}{{");
        let matches = |name: &str| name.starts_with(&prefix) && name.contains(label);
        self.values.iter().filter(|(name, _)| matches(name)).map(|(_, value)| value).sum()
    }
}
