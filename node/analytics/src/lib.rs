//! Risk models on control results: labels, features, training, evaluation, scoring and
//! explanations.
//!
//! # Mental model
//! ```text
//! control result --label policy--> ControlResult --insert, remove--> History <-- References
//!                                                                       |
//! declaration or result ---------> Consignment -------------------> Scorer --Model--> Score
//! ```
//! A [`Consignment`] holds the fields that a declaration and a control result have in common, so
//! one function computes the features for training and for scoring. Most features are rates of
//! findings in a [`History`]. A [`TrainingSet`] replays the results in time order to compute its
//! rows; a node keeps its history current, so a new finding changes scores without retraining. Both
//! hold each result as a [`PackedResult`]. Only the cases sampled for training (at most
//! [`MAX_ROWS`] rows) stay unpacked in memory.
//!
//! A [`Model`] has one set of gradient-boosted trees (a [`Head`]) for all findings and one for each
//! [`Threat`], and is stored as XGBoost JSON. Its [`card::Card`] describes the training data and
//! the evaluation. For image classifiers and external models, this crate defines only the card (see
//! [`classifier`] and [`external`]). [`review()`] tests trained models on later results, and
//! [`DriftMonitor`] compares scored declarations with the test period.
//!
//! # Invariants
//! * A feature of a row depends only on results that were known before the row's day.
//! * The results of one member about one consignment are merged into one case, which is counted
//!   once.
//! * The same results and parameters give the same model file, in whatever order the results come.
//! * Removing a result from a history undoes adding it, except for rounding errors. These are far
//!   smaller than the precision to which rates are rounded.
//! * A model scores with the features of the version that it was trained on, and with the results
//!   of its [`Window`].
//! * A model file is validated before its trees are passed to `forust-ml`, which does no
//!   validation.
//!
//! # What this crate must never depend on
//! Storage, network, clocks, and randomness other than its own seeded generator.
#![forbid(unsafe_code)]

mod assignment;
mod calibration;
mod candidate;
pub mod card;
mod cases;
pub mod classifier;
mod consignment;
mod counts;
mod draws;
mod evaluation;
pub mod external;
mod fairness;
mod features;
mod fields;
mod health;
mod history;
mod holdout;
mod keys;
mod label;
mod lookup;
mod medians;
mod metrics;
mod model;
mod monitor;
mod packed;
mod profile;
mod rates;
mod reason;
mod references;
mod review;
mod sampling;
mod score;
mod selections;
mod sensitivity;
mod shortfall;
mod snapshot;
mod stand_in;
mod threat;
mod thresholds;
mod trained;
mod training;
mod vanishing;
mod verdict;
mod version;
mod version1;
mod window;
mod xgboost;

pub use assignment::Assignment;
pub use candidate::{Candidate, External, ModelDescription};
pub use consignment::Consignment;
pub use draws::{
    AMONG_THE_REST, UNCHECKED_DRAW, UNCHECKED_SELECTIONS, UNCONFIRMED_DRAW, selecting_models,
};
pub use evaluation::{Evaluations, LabelledDeclarations};
pub use fairness::Needed;
pub use features::{FEATURES, Feature, Features};
pub use health::{Health, ManifestReader, MissingRecords, TrainingRecords, expiry_warning};
pub use history::{Fingerprint, History};
pub use label::{ControlResult, backdate_imported};
pub use model::{Head, MAX_DEPTH, MAX_MODEL_BYTES, MAX_TREES, Model, ModelError, Parameters};
pub use monitor::{HitRate, Uncounted};
pub use packed::PackedResult;
pub use profile::{Comparison, DriftInput, DriftMonitor};
pub use reason::Reason;
pub use references::{Correlation, Currency, ExchangeRates, PublishedTables, References};
pub use review::{Controls, Period, Review, ReviewedModel, SubsetStats, review};
pub use sampling::MAX_ROWS;
pub use score::{AtStake, Score, Scorer, ThreatScore};
pub use selections::Selections;
pub use snapshot::Snapshot;
pub use stand_in::OUTDATED_STAND_IN;
pub use threat::Threat;
pub use trained::{NOT_EVALUATED_WARNING, TrainingError, TrainingOutput};
pub use training::{DataError, Input, Part, Row, TrainingSet};
pub use vanishing::{Presence, VANISHED_FIELDS};
pub use verdict::{Judgement, RecentCases, Verdict, is_clearly_below};
pub use version::{FEATURE_VERSION, WINDOW_FEATURE_VERSION};
pub use window::{MANY_RESULTS, Window};
