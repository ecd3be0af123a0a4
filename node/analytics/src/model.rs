//! Gradient-boosted trees: fitting, prediction and TreeSHAP, by `forust-ml`.

use forust_ml::{
    GradientBooster, Matrix, constraints::Constraint, gradientbooster::ContributionsMethod,
};

use crate::{FEATURES, Features, features::RATES, xgboost};

/// Most trees of a model.
pub const MAX_TREES: usize = 2_000;
/// Greatest depth of a tree.
pub const MAX_DEPTH: usize = 10;
/// Largest model file, in bytes.
pub const MAX_MODEL_BYTES: usize = 32 * 1024 * 1024;

/// Training parameters.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Parameters {
    /// Number of trees, 1 to [`MAX_TREES`].
    pub trees: usize,
    /// Depth of each tree, 1 to [`MAX_DEPTH`].
    pub depth: usize,
    /// Learning rate, above 0 and at most 1.
    pub learning_rate: f32,
}

impl Default for Parameters {
    fn default() -> Parameters {
        Parameters { trees: 100, depth: 3, learning_rate: 0.05 }
    }
}

/// The reason why a model cannot be trained or loaded.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub struct ModelError(pub(crate) String);

/// A validated model.
pub struct Model(GradientBooster);

impl Model {
    /// Reads a model in XGBoost's JSON format.
    ///
    /// # Errors
    /// If the file is damaged, is not a binary classifier on [`FEATURES`], or exceeds a limit.
    pub fn read(file: &[u8]) -> Result<Model, ModelError> {
        xgboost::read(file).map(Model)
    }

    /// Trains a model and returns its file. One thread does the work, which leaves the other cores
    /// to a node on the same machine.
    pub(crate) fn fit(
        rows: &[(&Features, bool)],
        parameters: Parameters,
    ) -> Result<Vec<u8>, ModelError> {
        // More findings in a group must never lower the score. forust keeps that promise only below
        // splits on constrained columns, so each amount is offered twice: rising and falling.
        let rising = (0..FEATURES.len()).map(|at| (at, Constraint::Positive));
        let falling = (RATES..FEATURES.len()).map(|at| (at, Constraint::Negative));
        let (features, constraints): (Vec<_>, Vec<_>) = rising.chain(falling).unzip();
        let column = |at: &usize| {
            let at = *at;
            rows.iter().map(move |(features, _)| f64::from(features[at]))
        };
        let columns: Vec<f64> = features.iter().flat_map(column).collect();
        let labels: Vec<f64> = rows.iter().map(|(_, label)| f64::from(*label)).collect();
        let monotone = constraints.into_iter().enumerate().collect();
        let mut booster = GradientBooster::default()
            .set_iterations(parameters.trees)
            .set_max_depth(parameters.depth)
            .set_learning_rate(parameters.learning_rate)
            .set_monotone_constraints(Some(monotone))
            .set_parallel(false);
        let data = Matrix::new(&columns, rows.len(), features.len());
        let fitted = booster.fit_unweighted(&data, &labels, None);
        fitted.map_err(|error| ModelError(format!("training failed: {error}")))?;
        for node in booster.trees.iter_mut().flat_map(|tree| &mut tree.nodes) {
            node.split_feature = features[node.split_feature];
        }
        Ok(xgboost::write(&booster))
    }

    /// Returns the score of a line, from 0 to 1.
    pub fn predict(&self, features: &Features) -> f64 {
        let row = features.map(f64::from);
        let trees = self.0.trees.iter().map(|it| it.predict_row_from_row_slice(&row, &f64::NAN));
        1.0 / (1.0 + (-self.0.base_score - trees.sum::<f64>()).exp())
    }

    /// Returns each feature's TreeSHAP contribution to the log-odds of the score, then the bias.
    pub fn contributions(&self, features: &Features) -> Vec<f64> {
        let row = features.map(f64::from);
        let row = Matrix::new(&row, 1, FEATURES.len());
        self.0.predict_contributions(&row, ContributionsMethod::Shapley, false)
    }

    /// Returns each feature's share of the total gain of all splits.
    pub(crate) fn importance(&self) -> [f64; FEATURES.len()] {
        let mut gains = [0.0; FEATURES.len()];
        for node in self.0.trees.iter().flat_map(|tree| &tree.nodes).filter(|it| !it.is_leaf) {
            gains[node.split_feature] += f64::from(node.split_gain.max(0.0));
        }
        let total: f64 = gains.iter().sum();
        gains.map(|gain| gain / total.max(f64::MIN_POSITIVE))
    }

    /// Returns the number of trees.
    pub fn trees(&self) -> usize {
        self.0.trees.len()
    }

    /// Returns the depth of the deepest tree.
    pub fn depth(&self) -> usize {
        self.0.trees.iter().flat_map(|tree| &tree.nodes).map(|it| it.depth).max().unwrap_or(0)
    }

    /// Returns the number of nodes in all trees; the cost of an explanation grows with it.
    pub fn nodes(&self) -> usize {
        self.0.trees.iter().map(|tree| tree.nodes.len()).sum()
    }
}
