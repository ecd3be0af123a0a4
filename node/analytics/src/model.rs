//! Gradient-boosted trees: fitting, prediction and TreeSHAP, by `forust-ml`.

use forust_ml::{
    GradientBooster, Matrix, constraints::Constraint, gradientbooster::ContributionsMethod,
};
use precinto_protocol::aeo::Date;

use crate::{
    Currency, FEATURES, Feature, Features, Threat, WINDOW_FEATURE_VERSION, Window, card::Card,
    features::Kind, fields::Fields, profile::Profile, threat::OVERALL, xgboost,
};

/// Maximum number of trees of a [`Head`], the part of a model that computes one score.
pub const MAX_TREES: usize = 2_000;
/// Greatest depth of a tree.
pub const MAX_DEPTH: usize = 10;
/// Largest model file, in bytes.
pub const MAX_MODEL_BYTES: usize = 32 * 1024 * 1024;

/// A model relies on a feature if the feature has at least this share of a head's gain.
const MIN_RELEVANT_GAIN: f64 = 0.01;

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
pub struct Model {
    /// The version of the features that the model was trained on.
    pub(crate) version: u64,
    /// Whether `version` was inferred from the feature names, because other software wrote the
    /// file.
    pub(crate) is_version_assumed: bool,
    /// The months of results from which the model's rates are computed.
    pub(crate) window: Window,
    /// The currency of the amounts that the model was trained on.
    pub(crate) currency: Option<Currency>,
    /// The head for all findings.
    pub(crate) overall: Head,
    /// The heads for individual threats, sorted by threat.
    pub(crate) threats: Vec<(Threat, Head)>,
    /// The optional fields on which some head relies.
    pub(crate) relevant_fields: Fields,
    /// The distributions of inputs and scores in the test period.
    pub(crate) profile: Option<Profile>,
    /// The holdout model, whose evaluation is on the model card, and the first day of its test
    /// period. The holdout model has only the overall head.
    pub(crate) holdout: Option<(Box<Model>, Date)>,
}

/// A set of trees that computes one score: the overall score, or the score for one threat.
pub struct Head(pub(crate) GradientBooster);

/// A row to which a head is fitted.
pub(crate) struct Example<'a> {
    pub(crate) features: &'a Features,
    pub(crate) label: bool,
    pub(crate) weight: f64,
}

impl Model {
    /// Reads a model in XGBoost's JSON format.
    ///
    /// # Errors
    /// If the file is damaged, is not a binary classifier, matches no known feature version, or
    /// exceeds a limit.
    pub fn read(file: &[u8]) -> Result<Model, ModelError> {
        xgboost::read(file)
    }

    pub(crate) fn new(
        (version, window): (u64, Window),
        currency: Option<Currency>,
        overall: Head,
        threats: Vec<(Threat, Head)>,
    ) -> Model {
        let relevant_fields = Fields::default();
        let profile = None;
        let holdout = None;
        let mut model = Model {
            version,
            is_version_assumed: false,
            window,
            currency,
            overall,
            threats,
            relevant_fields,
            profile,
            holdout,
        };
        let shares = model.heads().flat_map(|(_, head)| FEATURES.iter().zip(head.importance()));
        let relevant_features: Vec<_> = shares
            .filter(|(_, share)| *share >= MIN_RELEVANT_GAIN)
            .map(|(feature, _)| feature)
            .collect();
        model.relevant_fields = Fields::matching(|field| {
            relevant_features.iter().any(|it| it.fields().contains(&field))
        });
        model
    }

    /// Returns a model without trees.
    pub(crate) fn without_trees() -> Model {
        Model::new(
            (crate::FEATURE_VERSION, Window::All),
            None,
            Head(GradientBooster::default()),
            Vec::new(),
        )
    }

    /// Checks that a file written by other software has only keys that this release knows. An
    /// unknown key might change the scores.
    ///
    /// # Errors
    /// If a key is unknown. The error names the first such key.
    pub fn check_keys(file: &[u8]) -> Result<(), ModelError> {
        crate::keys::check(file)
    }

    /// Sets the currency, unless the model file specifies one. Files from other software do not.
    #[must_use]
    pub fn with_default_currency(self, currency: Option<Currency>) -> Model {
        Model { currency: self.currency.or(currency), ..self }
    }

    /// Sets the feature version, unless the model file specifies one. Does nothing if `version` has
    /// different columns from the model.
    #[must_use]
    pub fn with_default_version(self, version: u64) -> Model {
        let columns = |version| Feature::for_version(version).map(<[Feature]>::len);
        match self.is_version_assumed && columns(version) == columns(self.version) {
            true => Model { version, is_version_assumed: false, ..self },
            false => self,
        }
    }

    /// Sets the window, unless the model file specifies one. Files from other software do not.
    ///
    /// # Errors
    /// If the model then has a window although its feature version has none, or the reverse.
    pub fn with_default_window(self, window: Window) -> Result<Model, ModelError> {
        let window = if self.window == Window::All { window } else { self.window };
        let version = self.version;
        match (version == WINDOW_FEATURE_VERSION, window) {
            (true, Window::All) => Err(ModelError(format!(
                "the model has feature version {version}, but states no window; `precinto model import` adds it"
            ))),
            (false, Window::Months(_)) => Err(ModelError(format!(
                "a model of feature version {version} cannot have a window"
            ))),
            _ => Ok(Model { window, ..self }),
        }
    }

    /// Completes a model from its card, which has what a file from other software lacks.
    ///
    /// # Errors
    /// If the file contradicts the card's feature version or window.
    pub fn with_card(self, card: &Card) -> Result<Model, ModelError> {
        let version = card.feature_version;
        let model = self.with_default_currency(card.currency).with_default_version(version);
        if model.version != version {
            return Err(ModelError(format!(
                "the model file does not have the features of version {version}, which its card names"
            )));
        }
        let model = model.with_default_window(card.window.into())?;
        match model.window.months() == card.window {
            true => Ok(model),
            false => Err(ModelError("the model file has another window than its card".into())),
        }
    }

    /// Returns the months of results from which the model's rates are computed.
    pub fn window(&self) -> Window {
        self.window
    }

    /// Whether the file states no feature version. The earliest version with the model's columns is
    /// then assumed.
    pub fn is_version_assumed(&self) -> bool {
        self.is_version_assumed
    }

    /// Returns the version of the features that the model was trained on.
    pub fn feature_version(&self) -> u64 {
        self.version
    }

    /// Returns the head for all findings.
    pub fn overall(&self) -> &Head {
        &self.overall
    }

    /// Returns all heads, each with its index.
    pub(crate) fn heads(&self) -> impl Iterator<Item = (usize, &Head)> {
        let threats = self.threats.iter().map(|(threat, head)| (threat.head_index(), head));
        [(OVERALL, &self.overall)].into_iter().chain(threats)
    }
}

impl Head {
    /// Trains a head. One thread does the work, which leaves the other cores to a node on the same
    /// machine.
    pub(crate) fn fit(rows: &[Example<'_>], parameters: Parameters) -> Result<Head, ModelError> {
        // Some features are rates of findings, such as the rate of the line's importer. A higher
        // rate must never lower the score. `forust-ml` enforces this only if the splits higher in
        // the tree are on constrained columns too. Each amount (a feature of mass or value)
        // therefore gets two columns: one constrained to raise the score, and one to lower it.
        let rising = (0..FEATURES.len()).map(|index| (index, Constraint::Positive));
        let amounts =
            (0..FEATURES.len()).filter(|index| !matches!(FEATURES[*index].kind, Kind::Rate(..)));
        let falling = amounts.map(|index| (index, Constraint::Negative));
        let (column_features, constraints): (Vec<_>, Vec<_>) = rising.chain(falling).unzip();
        // Copy row by row. The rows are scattered in memory, so copying column by column would
        // cause a cache miss for each value.
        let mut columns = vec![0.0; column_features.len() * rows.len()];
        for (index, row) in rows.iter().enumerate() {
            for (column, feature) in column_features.iter().enumerate() {
                columns[column * rows.len() + index] = f64::from(row.features[*feature]);
            }
        }
        let (labels, weights): (Vec<f64>, Vec<f64>) =
            rows.iter().map(|row| (f64::from(row.label), row.weight)).unzip();
        // Make each leaf large enough that about one finding is expected among its rows. If there
        // are fewer than ten findings in total, the minimum is a tenth of their number instead.
        let findings: f64 = rows.iter().filter(|it| it.label).map(|it| it.weight).sum();
        let rarer_class_weight = findings.min(weights.iter().sum::<f64>() - findings);
        let monotone = constraints.into_iter().enumerate().collect();
        let mut booster = GradientBooster::default()
            .set_iterations(parameters.trees)
            .set_max_depth(parameters.depth)
            .set_learning_rate(parameters.learning_rate)
            .set_min_leaf_weight((rarer_class_weight / 10.0).min(1.0) as f32)
            .set_monotone_constraints(Some(monotone))
            .set_tiled_histograms(true)
            .set_parallel(false);
        let data = Matrix::new(&columns, rows.len(), column_features.len());
        let fitted = booster.fit(&data, &labels, &weights, None);
        fitted.map_err(|error| ModelError(format!("training failed: {error}")))?;
        // The fitted splits refer to columns. Convert them to feature indices.
        for node in booster.trees.iter_mut().flat_map(|tree| &mut tree.nodes) {
            node.split_feature = column_features[node.split_feature];
        }
        Ok(Head(booster))
    }

    /// Returns the score of a line, from 0 to 1.
    pub fn predict(&self, features: &Features) -> f64 {
        logistic(self.log_odds(features))
    }

    pub(crate) fn log_odds(&self, features: &Features) -> f64 {
        let row = features.map(f64::from);
        let trees =
            self.0.trees.iter().map(|tree| tree.predict_row_from_row_slice(&row, &f64::NAN));
        self.0.base_score + trees.sum::<f64>()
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

    /// Returns the total weight of the rows that the head was trained on. The root of the first
    /// tree stores the weighted sum of the rows' Hessians. For that tree, every row has the base
    /// score, so every Hessian is `base * (1 - base)`. Dividing the sum by this value leaves the
    /// total weight.
    pub(crate) fn trained_weight(&self) -> f64 {
        let base = logistic(self.0.base_score);
        f64::from(self.0.trees[0].nodes[0].hessian_sum) / (base * (1.0 - base))
    }

    /// Returns the number of trees.
    pub fn tree_count(&self) -> usize {
        self.0.trees.len()
    }

    /// Returns the depth of the deepest tree; 0 if no tree has a split.
    pub fn depth(&self) -> usize {
        self.0.trees.iter().flat_map(|tree| &tree.nodes).map(|it| it.depth).max().unwrap_or(0)
    }

    /// Returns the number of nodes in all trees; the cost of an explanation grows with it.
    pub fn node_count(&self) -> usize {
        self.0.trees.iter().map(|tree| tree.nodes.len()).sum()
    }
}

pub(crate) fn logistic(log_odds: f64) -> f64 {
    1.0 / (1.0 + (-log_odds).exp())
}
