//! The model card of an external model, which an analytics team trains and runs outside the node.
//! The node never parses the model's file.
//!
//! `schemas/records/model/7.json` is the schema.

use precinto_protocol::proof::trace::TrainingRecord;
use serde::{Deserialize, Serialize};

use crate::card::{Evaluation, File, Warning};

/// Description of one external model.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ExternalCard {
    /// Name of the model, such as `lgbm/1`.
    pub reference: String,
    /// Time at which the model was registered with the node (not trained), RFC 3339.
    pub trained: String,
    /// Software that trained the model.
    pub engine: String,
    /// The model, in any format.
    pub file: File,
    /// The training manifest.
    pub manifest: File,
    /// Root of the manifest's tree.
    pub manifest_root: String,
    /// The training data, and the metrics that the team reports.
    pub external: Origin,
    /// The node's test of the scores that the team supplied with the registration.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub evaluation: Option<Evaluation>,
    /// Warnings for the approver.
    pub warnings: Vec<Warning>,
}

/// The training data of an external model, and the metrics that its team reports.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Origin {
    /// Type of the training records: `control-result` or `reference-data`.
    pub record_type: String,
    /// The manifest's records by owner.
    pub sources: Vec<OwnerRecordCount>,
    /// The metrics that the team reports. They are not verified.
    pub metrics: Vec<Metric>,
}

/// The training records of one member.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OwnerRecordCount {
    /// The member.
    pub member: String,
    /// Number of records.
    pub records: u64,
}

/// A metric that the team reports.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Metric {
    /// Name of the metric.
    pub name: String,
    /// Value of the metric.
    pub value: String,
}

impl OwnerRecordCount {
    /// Counts the records of each owner. `records` must be sorted by owner.
    pub fn count_by_owner(records: &[TrainingRecord]) -> Vec<OwnerRecordCount> {
        let count_for_owner = |owner_records: &[TrainingRecord]| OwnerRecordCount {
            member: owner_records[0].owner.clone(),
            records: owner_records.len() as u64,
        };
        records.chunk_by(|a, b| a.owner == b.owner).map(count_for_owner).collect()
    }
}
