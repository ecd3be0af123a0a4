//! Training jobs, and the history of a model.

use serde::{Deserialize, Serialize};

use super::KeptRecord;

/// Options of training at the node. The defaults are those of `precinto model train`.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct TrainingOptions {
    /// Name of the model; the model registry appends a number, as in `risk/1`.
    pub name: Option<String>,
    /// Number of trees, at most 2000.
    pub trees: Option<usize>,
    /// Depth of each tree, at most 10.
    pub depth: Option<usize>,
    /// Learning rate, from 0.0001 to 1.
    pub learning_rate: Option<f32>,
    /// Whether to continue if some partners' results have not arrived yet.
    pub incomplete: bool,
}

/// A training job of a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TrainingJob {
    /// Id of the job.
    pub id: String,
    /// Status of the job.
    pub status: TrainingStatus,
    /// Start of the job, Unix time in milliseconds.
    pub started_ms: u64,
    /// Name of the account that started the job.
    pub started_by: String,
    /// `waiting`, `reading`, `training` or `registering`.
    pub step: String,
    /// Completed units of work of this step.
    pub done: u64,
    /// All units of work of this step, if the number is known.
    pub total: Option<u64>,
    /// Name of the registered model, once the job is done.
    pub model: Option<String>,
    /// Cause of the failure of a failed job.
    pub error: Option<TrainingError>,
}

/// Status of a training job.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum TrainingStatus {
    /// The job has not ended.
    Running,
    /// The model is registered as a candidate.
    Done,
    /// The job ended with an error.
    Failed,
    /// An analyst cancelled the job, and no model was registered.
    Cancelled,
}

/// The cause of a failed training job.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TrainingError {
    /// An error code of `precinto model train`, or `training-timeout` or `training-failed`.
    pub code: String,
    /// Description of the error.
    pub message: String,
    /// Advice for the analyst; may be empty.
    pub hint: String,
}

/// A page of a model's changes of status.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ModelHistory {
    /// The versions of the model's record, oldest first.
    pub versions: Vec<ModelVersion>,
    /// Pass this as `from` to get the next page; absent on the last page.
    pub next: Option<u32>,
}

/// A version of a model's record, without the model card.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ModelVersion {
    /// The version.
    #[serde(flatten)]
    pub version: KeptRecord,
    /// The supervisor's reason, if this version is an activation that has one.
    pub reason: Option<String>,
    /// Whether a reason was recorded for the activation, but cannot be decrypted with the member's
    /// keys.
    #[serde(default)]
    pub reason_unreadable: bool,
}
