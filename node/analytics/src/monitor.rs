//! Hit rates of the controls that models selected, beside those of random controls.

use std::{collections::BTreeMap, sync::Arc};

use precinto_protocol::records::RecordId;
use serde::Serialize;

use crate::{ControlResult, Fingerprint, cases::Results, label::Selection};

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

/// A control result that a model or chance selected.
#[derive(Clone, Debug)]
pub struct Hit(Fingerprint, Arc<ControlResult>);

impl Hit {
    /// Reads a member's record as [`ControlResult::read`] does. Most results are no hit, and are not read.
    pub fn read(
        document: &serde_json::Value,
        (member, id): (&str, RecordId),
        recorded_ms: u64,
    ) -> Option<Hit> {
        let read = || Arc::new(ControlResult::read(document, member, recorded_ms));
        selector(&Selection::read(document)).map(|_| Hit(Fingerprint::new(member, id), read()))
    }
}

/// Returns [`HitRate::model`]; `None` for a control that was selected neither by a model nor at random.
fn selector(selection: &Selection) -> Option<Option<String>> {
    match selection {
        Selection::Model(name) => Some(Some(name.clone())),
        Selection::Random => Some(None),
        Selection::Campaign | Selection::Other => None,
    }
}

/// Hit rates that are updated one result at a time. The hits about one consignment count once.
#[derive(Default)]
pub struct HitRates {
    hits: Results,
    rates: BTreeMap<(String, Option<String>), HitRate>,
}

impl HitRates {
    /// Counts a result.
    pub fn add(&mut self, hit: &Hit) {
        self.remove(hit);
        self.hits.insert(hit.0, hit.1.clone());
        self.count(hit.0, 1);
    }

    /// Takes out a result that was added.
    pub fn remove(&mut self, hit: &Hit) {
        if self.hits.get(hit.0).is_some() {
            self.count(hit.0, -1);
            self.hits.remove(hit.0);
        }
    }

    fn count(&mut self, record: Fingerprint, sign: i64) {
        self.hits.changes(record, sign).for_each(|(case, by)| self.change(&case, by));
    }

    fn change(&mut self, case: &ControlResult, by: i64) {
        let ((year, month, _), found) = (case.consignment.day.civil(), case.label());
        let key = (format!("{year:04}-{month:02}"), selector(&case.selection).flatten());
        let mut rate = self.rates.remove(&key).unwrap_or_else(|| HitRate {
            month: key.0.clone(),
            model: key.1.clone(),
            ..HitRate::default()
        });
        let count = if found.is_some() { &mut rate.controls } else { &mut rate.unlabelled };
        *count = count.saturating_add_signed(by);
        if found == Some(true) {
            rate.findings = rate.findings.saturating_add_signed(by);
        }
        if rate.controls + rate.unlabelled > 0 {
            self.rates.insert(key, rate);
        }
    }

    /// Returns the rates by month and model. Within a month, the random controls come first.
    pub fn rates(&self) -> impl Iterator<Item = &HitRate> {
        self.rates.values()
    }
}

/// Counts results by month and selecting model, in the order of [`HitRates::rates`].
pub fn monitor<'a>(results: impl Iterator<Item = &'a ControlResult>) -> Vec<HitRate> {
    let mut rates = HitRates::default();
    let hits = (0..).zip(results.filter(|it| selector(&it.selection).is_some()));
    hits.for_each(|(at, it)| rates.add(&Hit(Fingerprint(at), Arc::new(it.clone()))));
    rates.rates.into_values().collect()
}
