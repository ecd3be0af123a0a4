//! Hit rates of the controls that models selected, beside those of random controls.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::{ControlResult, label::Selection};

/// The controls that one method selected in one month.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct HitRate {
    /// Month of the controls, `YYYY-MM`.
    pub month: String,
    /// Name of the model; `None` for random controls.
    pub model: Option<String>,
    /// Controls with a label.
    pub controls: u64,
    /// Controls with a finding.
    pub findings: u64,
    /// Selections after which nothing was checked, such as dismissals.
    pub unlabelled: u64,
}

/// The part that one control result has in the hit rates.
#[derive(Clone, Debug)]
pub struct Hit {
    month: String,
    model: Option<String>,
    found: Option<bool>,
}

impl Hit {
    /// Returns [`Hit::of`] a document that [`ControlResult::read`] takes. Most results have no hit, and are not read.
    pub fn read(document: &serde_json::Value, member: &str, recorded_ms: u64) -> Option<Hit> {
        match Selection::read(document) {
            Selection::Campaign | Selection::Other => None,
            _ => Hit::of(&ControlResult::read(document, member, recorded_ms)),
        }
    }

    /// Returns `None` for a control that was selected neither by a model nor at random.
    pub fn of(result: &ControlResult) -> Option<Hit> {
        let model = match &result.selection {
            Selection::Model(name) => Some(name.clone()),
            Selection::Random => None,
            Selection::Campaign | Selection::Other => return None,
        };
        let (year, month, _) = result.consignment.day.civil();
        Some(Hit { month: format!("{year:04}-{month:02}"), model, found: result.label() })
    }
}

/// Hit rates that are updated one result at a time.
#[derive(Default, Debug)]
pub struct HitRates(BTreeMap<(String, Option<String>), HitRate>);

impl HitRates {
    /// Counts a result.
    pub fn add(&mut self, hit: &Hit) {
        self.change(hit, 1);
    }

    /// Takes out a result that was added.
    pub fn remove(&mut self, hit: &Hit) {
        self.change(hit, -1);
    }

    fn change(&mut self, Hit { month, model, found }: &Hit, by: i64) {
        let key = (month.clone(), model.clone());
        let mut rate = self.0.remove(&key).unwrap_or_else(|| HitRate {
            month: month.clone(),
            model: model.clone(),
            ..HitRate::default()
        });
        let count = if found.is_some() { &mut rate.controls } else { &mut rate.unlabelled };
        *count = count.saturating_add_signed(by);
        if *found == Some(true) {
            rate.findings = rate.findings.saturating_add_signed(by);
        }
        if rate.controls + rate.unlabelled > 0 {
            self.0.insert(key, rate);
        }
    }

    /// Returns the rates by month and model. Within a month, the random controls come first.
    pub fn rates(&self) -> impl Iterator<Item = &HitRate> {
        self.0.values()
    }
}

/// Counts results by month and selecting model, in the order of [`HitRates::rates`].
pub fn monitor<'a>(results: impl Iterator<Item = &'a ControlResult>) -> Vec<HitRate> {
    let mut rates = HitRates::default();
    results.filter_map(Hit::of).for_each(|hit| rates.add(&hit));
    rates.0.into_values().collect()
}
