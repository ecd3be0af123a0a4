//! Checks the holdout model that comes with an imported model. A holdout model is trained without
//! the test period, and the model card shows the holdout model's metrics.

use crate::{History, Input, Model, ModelError, Row, TrainingSet, threat::OVERALL};

/// Minimum correlation between the log-odds of a model and its holdout model. A lower value means
/// that they were not trained by the same method.
const MIN_CORRELATION: f64 = 0.4;

impl TrainingSet {
    /// Checks that `holdout` is plausibly the same model as `model`, trained without the test
    /// period. Returns the correlation of their log-odds.
    ///
    /// # Errors
    /// If the two are the same, if `holdout` was trained on all rows, or if their scores disagree.
    pub fn check_holdout(&self, model: &Model, holdout: &Model) -> Result<f64, ModelError> {
        let refuse = |cause: String| Err(ModelError(format!("the holdout model {cause}")));
        if model.version != holdout.version {
            return refuse("has other features than the model".into());
        }
        let cases: Vec<_> = self.sample.iter().map(|it| &it.case.consignment).collect();
        let results = self.inputs.iter().map(Input::history_entry);
        let log_odds_pairs = History::new(self.references.clone()).replay(
            results,
            self.window,
            &cases,
            |history, case_indices| {
                let scorer = history.scorer(model, &self.member);
                let log_odds_of_both = |index: &usize| {
                    let features = scorer.measure_lines(cases[*index])[0].features[OVERALL];
                    [model, holdout].map(|it| it.overall.log_odds(&features))
                };
                case_indices.iter().map(log_odds_of_both).collect()
            },
        );
        if log_odds_pairs.iter().all(|[a, b]| a == b) {
            return refuse(
                "gives the same scores as the model, so it has seen the test period".into(),
            );
        }
        let correlation = correlation(&log_odds_pairs);
        if correlation < MIN_CORRELATION {
            return refuse(format!(
                "disagrees with the model: the correlation of their scores is {correlation:.2}, and must be at least {MIN_CORRELATION}"
            ));
        }
        // The model file does not say whether training used the weights of the rows. Compute the
        // share of rows before the test period with and without weights, and use the larger share.
        let rows = self.rows();
        // `is_holdout` marks the rows of the test period, which the holdout model must not see.
        let share_before_test = |weight: fn(&Row<'_>) -> f64| {
            let weight_before_test: f64 = rows.iter().filter(|it| !it.is_holdout).map(weight).sum();
            weight_before_test / rows.iter().map(weight).sum::<f64>()
        };
        let expected_share = share_before_test(|_| 1.0).max(share_before_test(|it| it.weight));
        let trained_share = holdout.overall.trained_weight() / model.overall.trained_weight();
        // Refuse a holdout model that left out less than a quarter of the test period's rows. The
        // check is skipped if the test period has at most 10 % of the rows.
        if expected_share < 0.9 && trained_share > 1.0 - (1.0 - expected_share) / 4.0 {
            return refuse(format!(
                "was trained on {:.0} % as many rows as the model, but only {:.0} % of the rows precede the test period",
                100.0 * trained_share,
                100.0 * expected_share
            ));
        }
        Ok(correlation)
    }
}

/// Returns Pearson's correlation; 0 if either variable is constant.
fn correlation(pairs: &[[f64; 2]]) -> f64 {
    let means =
        [0, 1].map(|side| pairs.iter().map(|it| it[side]).sum::<f64>() / pairs.len() as f64);
    let sum_of_products = |a: usize, b: usize| -> f64 {
        pairs.iter().map(|it| (it[a] - means[a]) * (it[b] - means[b])).sum()
    };
    let scale = (sum_of_products(0, 0) * sum_of_products(1, 1)).sqrt();
    if scale > 1e-12 { sum_of_products(0, 1) / scale } else { 0.0 }
}
