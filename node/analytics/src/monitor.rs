//! Hit rates of controls selected by models and of random controls. A finding is credited to the
//! method that selected the consignment for its first control.
//!
//! A *case* combines all control results of one member about one consignment. Its *label* says
//! whether an irregularity was found (a *finding*).

use std::{collections::BTreeMap, sync::Arc};

use serde::Serialize;

use crate::{ControlResult, History, draws::may_be_by_model, label::Selection};

/// The controls of one month that were selected by one model, or at random.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct HitRate {
    /// Month of the controls, `YYYY-MM`.
    pub month: String,
    /// Name of the model; `None` for random controls.
    pub model: Option<String>,
    /// Number of controls whose outcome is known, with or without a finding.
    pub controls: u64,
    /// Controls with a finding.
    pub findings: u64,
    /// Number of selected consignments whose outcome is unknown, for example because the officer
    /// dismissed the suspicion without a check.
    pub unlabelled: u64,
    /// For random controls, the number of `controls` that name each model in `selection.model`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub named_models: BTreeMap<String, u64>,
}

/// The controls that are in no [`HitRate`], although a model may have selected them. They have
/// another reason, such as `risk-rule`, or do not name their model.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Uncounted {
    /// Number of these controls, with or without a known outcome.
    pub controls: u64,
    /// The number of `controls` that name each model in `selection.model`. A risk system may also
    /// name a model that has only scored the consignment.
    pub named_models: BTreeMap<String, u64>,
}

impl History {
    /// Counts the possible selections of models that [`History::hit_rates`] omits. Reads all cases.
    pub fn uncounted_selections(&self) -> Uncounted {
        let mut uncounted = Uncounted::default();
        for case in self.results.cases().map(|(_, case)| case.unpack()) {
            if may_be_by_model(&case.selection) && case.selection.model_name().is_none() {
                uncounted.controls += 1;
                if let Some(name) = case.named_model {
                    *uncounted.named_models.entry(name).or_default() += 1;
                }
            }
        }
        uncounted
    }
}

impl Uncounted {
    /// Returns the note for a table of hit rates, or `None` if that table is complete. The note
    /// names only `model`, if there is one.
    pub fn note(&self, model: Option<&str>) -> Option<String> {
        let mut note = format!(
            "Not counted: {} controls with another reason, such as risk-rule, or without a model's \
             name. A model may have selected some of them.",
            self.controls
        );
        for (name, count) in &self.named_models {
            if model.is_none_or(|it| it == name.as_str()) {
                note += &format!(" {count} of them name {name} in selection.model.");
            }
        }
        note += " A model's selection counts only with the reason model and the model's name.";
        (self.controls > 0).then_some(note)
    }
}

/// The hit rates of all members, which a [`History`] computes from its cases.
#[derive(Default)]
pub(crate) struct HitRates(BTreeMap<Key, HitRate>);

/// Member, year, month and model.
type Key = (Arc<str>, u32, u32, Option<String>);

impl HitRates {
    /// Adds a case (`sign` 1) or removes it (`sign` -1).
    pub(crate) fn add_or_remove(&mut self, case: &ControlResult, sign: i64) {
        let model = match &case.selection {
            Selection::Model(name) => Some(name.clone()),
            Selection::Random => None,
            Selection::Campaign | Selection::Other | Selection::UnnamedModel => return,
        };
        let (year, month, _) = case.consignment.day.civil();
        let key = (case.member.clone(), year, month, model.clone());
        let mut rate = self.0.remove(&key).unwrap_or_else(|| HitRate {
            month: format!("{year:04}-{month:02}"),
            model,
            ..HitRate::default()
        });
        let count = if case.label().is_some() { &mut rate.controls } else { &mut rate.unlabelled };
        *count = count.saturating_add_signed(sign);
        if case.label() == Some(true) {
            rate.findings = rate.findings.saturating_add_signed(sign);
        }
        let is_random_control = rate.model.is_none() && case.label().is_some();
        if let Some(name) = case.named_model.as_ref().filter(|_| is_random_control) {
            let count = rate.named_models.entry(name.clone()).or_default();
            *count = count.saturating_add_signed(sign);
            rate.named_models.retain(|_, count| *count > 0);
        }
        if rate.controls + rate.unlabelled > 0 {
            self.0.insert(key, rate);
        }
    }

    /// Returns the rates by member, month and model. Within a month, the random controls come
    /// first.
    pub(crate) fn rates(&self) -> impl Iterator<Item = (&str, &HitRate)> {
        self.0.iter().map(|((member, ..), rate)| (&**member, rate))
    }
}
