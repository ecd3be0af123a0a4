//! The features of a line, for training and for scoring.

use crate::{
    Consignment, ControlResult, Counts,
    consignment::{Key, Line},
};

/// Version of the definitions below. A model is valid only with the version that it was trained on.
pub const FEATURE_VERSION: u64 = 1;

/// Number of features that are rates of findings; these come first.
pub(crate) const RATES: usize = 15;

/// Index of the feature `rate_hs6_origin`, which is also a baseline of the evaluation.
pub(crate) const HS_ORIGIN: usize = 10;

/// Weight of the overall rate in a group's rate, in controls.
const SMOOTHING: f64 = 10.0;

/// A column of the feature table.
#[derive(Clone, Copy, Debug)]
pub struct Feature {
    /// Stable name.
    pub name: &'static str,
    /// The feature's subject in plain words.
    pub subject: &'static str,
}

const fn feature(name: &'static str, subject: &'static str) -> Feature {
    Feature { name, subject }
}

/// All features, in column order.
pub const FEATURES: [Feature; 20] = [
    feature("rate_importer", "importer"),
    feature("rate_exporter", "exporter"),
    feature("rate_declarant", "declarant"),
    feature("rate_hs6", "HS subheading"),
    feature("rate_hs4", "HS heading"),
    feature("rate_hs2", "HS chapter"),
    feature("rate_origin", "country of origin"),
    feature("rate_departure", "country of departure"),
    feature("rate_office", "customs office"),
    feature("rate_transport", "mode of transport"),
    feature("rate_hs6_origin", "HS subheading and origin"),
    feature("rate_exporter_hs6", "exporter and HS subheading"),
    feature("rate_importer_hs4", "importer and HS heading"),
    feature("rate_own_hs6_origin", "HS subheading and origin"),
    feature("rate_own_exporter_hs6", "exporter and HS subheading"),
    feature("log_mass", "net mass"),
    feature("log_value", "customs value"),
    feature("log_value_per_kg", "value per kilogram"),
    feature("mass_vs_median", "net mass"),
    feature("value_per_kg_vs_median", "value per kilogram"),
];

/// The feature values of one line; NaN is missing. XGBoost compares `f32` values, so wider ones
/// would send some rows of an imported model down another branch.
pub type Features = [f32; FEATURES.len()];

impl Counts {
    /// Computes the features of each line of a declaration, with the line's number.
    pub fn features_by_line(&self, declaration: &Consignment) -> Vec<(u16, Features)> {
        declaration.lines.iter().map(|it| (it.number.unwrap_or(1), self.features(it))).collect()
    }

    /// Computes the features of a line from these counts.
    pub(crate) fn features(&self, line: &Line) -> Features {
        let mut features = [f32::NAN; FEATURES.len()];
        let rates = line.groups.map(|key| Some(self.relative_rate(key?)));
        let [mass, unit_value] = line.amounts();
        let against =
            |amount: Option<f32>, peers: Option<Key>| Some(amount? - self.median(peers?)?);
        let [masses, unit_values] = line.peers;
        let amounts = [
            mass,
            line.log_value,
            unit_value,
            against(mass, masses),
            against(unit_value, unit_values),
        ];
        for (feature, value) in features.iter_mut().zip(rates.into_iter().chain(amounts)) {
            *feature = value.unwrap_or(f32::NAN);
        }
        features
    }

    /// Returns a group's smoothed rate of findings as a multiple of the overall rate. An unknown
    /// group has exactly 1, however the overall rate drifts or jumps when a partner joins.
    fn relative_rate(&self, key: Key) -> f32 {
        let Some(group) = self.group(key) else { return 1.0 };
        let overall = (self.overall.findings as f64 + 1.0) / (self.overall.controls as f64 + 2.0);
        ((group.findings as f64 / overall + SMOOTHING) / (group.controls as f64 + SMOOTHING)) as f32
    }
}

/// Computes the features of each case's lines from the results that were known before its day.
pub(crate) fn in_time_order(
    history: &[&ControlResult],
    cases: &[&Consignment],
) -> Vec<Vec<Features>> {
    let mut history = history.to_vec();
    history.sort_by_key(|result| result.known_ms);
    let mut order: Vec<usize> = (0..cases.len()).collect();
    order.sort_by_key(|at| cases[*at].day_ms);
    let (mut counts, mut history) = (Counts::default(), history.into_iter().peekable());
    let mut features = vec![Vec::new(); cases.len()];
    for at in order {
        while let Some(result) = history.next_if(|it| it.known_ms < cases[at].day_ms) {
            counts.add(result);
        }
        features[at] = cases[at].lines.iter().map(|line| counts.features(line)).collect();
    }
    features
}
