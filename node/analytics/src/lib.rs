//! Risk models on control results: labels, features, training, evaluation, scoring and explanations.
//!
//! # Mental model
//! ```text
//! control result --label policy--> ControlResult --add, remove--> Counts
//!                                                                   |
//! declaration or result ---------> Consignment ---------------> features --> Model --> Score
//! ```
//! A [`Consignment`] holds the fields that a declaration and a control result have in common, so
//! one function computes the features for training and for scoring. Most features are rates of
//! findings in [`Counts`]. A [`TrainingSet`] replays the results in time order to compute its rows;
//! a node keeps its counts current, so a new finding changes scores without retraining.
//!
//! A [`Model`] is a set of gradient-boosted trees, stored as XGBoost JSON. Its [`card::Card`]
//! describes the training data and the evaluation. Of an image classifier, this crate has only the
//! card: see [`classifier`].
//!
//! # Invariants
//! * A feature of a row depends only on results that were entered before the row's day.
//! * The same results and parameters give the same model file, in whatever order the results come.
//! * Removing a result from the counts undoes adding it exactly.
//! * A model file is validated before `forust-ml`, which validates nothing, sees its trees.
//!
//! # What this crate must never depend on
//! Storage, network, clocks, and randomness other than its own seeded generator.
#![forbid(unsafe_code)]

pub mod card;
pub mod classifier;
mod consignment;
mod counts;
mod evaluation;
mod features;
mod label;
mod metrics;
mod model;
mod monitor;
mod score;
mod training;
mod xgboost;

pub use consignment::Consignment;
pub use counts::Counts;
pub use evaluation::Truth;
pub use features::{FEATURE_VERSION, FEATURES, Feature, Features};
pub use label::ControlResult;
pub use model::{MAX_DEPTH, MAX_MODEL_BYTES, MAX_TREES, Model, ModelError, Parameters};
pub use monitor::{Hit, HitRate, HitRates, monitor};
pub use score::{Reason, Score, score};
pub use training::{DataError, Input, Part, Row, TrainingSet};
