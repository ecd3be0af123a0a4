//! Metrics of the performance of the models in use, and of the active model's input.

use precinto_analytics::{Comparison, card::Warning};
use prometheus::{GaugeVec, IntGaugeVec, Result};

use super::register::Registrar;

/// The codes of the warnings. Each has a gauge, which is zero while the warning is absent.
const CODES: [&str; 10] = [
    "not-better-than-random",
    "worse-than-card",
    "scores-not-recorded",
    "not-evaluated",
    "unknown-values",
    "unusual-scores",
    "vanished-fields",
    "random-among-the-rest",
    "unchecked-draw",
    "thin-window",
];

#[derive(Clone)]
pub(in crate::node) struct ModelMetrics {
    warnings: IntGaugeVec,
    /// Fractions of declarations with some property, in the recent input and in the model's test
    /// data.
    shares: GaugeVec,
}

impl ModelMetrics {
    pub(super) fn register(registrar: &Registrar) -> Result<ModelMetrics> {
        Ok(ModelMetrics {
            warnings: registrar.gauges(
                "precinto_model_warning",
                "1 while the active risk model, its recent input, or an approved model has this warning.",
                &["code"],
            )?,
            shares: registrar.float_gauges(
                "precinto_model_input_share",
                "Share of the recently scored declarations with a known value, or in a band of scores, and that in the test.",
                &["name", "period"],
            )?,
        })
    }

    pub(in crate::node) fn set(&self, warnings: &[Warning], shares: &[Comparison]) {
        for code in CODES {
            self.warnings
                .with_label_values(&[code])
                .set(warnings.iter().any(|warning| warning.code == code).into());
        }
        if shares.is_empty() {
            self.shares.reset();
        }
        // `total` is the denominator: the number of declarations that were compared.
        for comparison in shares.iter().filter(|comparison| comparison.total > 0) {
            self.shares
                .with_label_values(&[comparison.name, "recent"])
                .set(comparison.count as f64 / comparison.total as f64);
            self.shares.with_label_values(&[comparison.name, "test"]).set(comparison.expected);
        }
    }
}
