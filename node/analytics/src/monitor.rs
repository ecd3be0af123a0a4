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
    /// Selections without a label, such as dismissals and document checks.
    pub unlabelled: u64,
}

/// Counts results by month and selecting model. Within a month, the random controls come first.
pub fn monitor<'a>(results: impl Iterator<Item = &'a ControlResult>) -> Vec<HitRate> {
    let mut rates: BTreeMap<_, HitRate> = BTreeMap::new();
    for result in results {
        let model = match &result.selection {
            Selection::Model(name) => Some(name.clone()),
            Selection::Random => None,
            Selection::Campaign | Selection::Other => continue,
        };
        let (year, month, _) = result.day.civil();
        let rate = rates.entry((year, month, model.clone())).or_insert_with(|| HitRate {
            month: format!("{year:04}-{month:02}"),
            model,
            ..HitRate::default()
        });
        match result.label() {
            None => rate.unlabelled += 1,
            Some(found) => {
                rate.controls += 1;
                rate.findings += u64::from(found);
            }
        }
    }
    rates.into_values().collect()
}
