//! A classifier's scores of the member's own scans. They are kept outside the records.

use std::collections::BTreeMap;

use precinto_protocol::{hash::sha256, records::RecordId};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::matching::entries;

/// A classifier's highest score of a scan.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize, ToSchema)]
pub struct ScanScore {
    /// Name of the classifier.
    pub model: String,
    /// The label with the highest score.
    pub label: String,
    /// The score, from 0 to 1. It ranks scans, and is not a probability.
    pub value: f64,
}

/// A score, with the [`images_key`] of the scan at the time of scoring.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct StoredScore {
    /// The score.
    #[serde(flatten)]
    pub score: ScanScore,
    /// The key of the scored images.
    pub images: String,
}

/// The scores of one member's scans.
#[derive(Clone, Debug, Default)]
pub struct ScanScores {
    /// Id of the member.
    pub member: String,
    /// The score of each scan.
    pub by_scan: BTreeMap<RecordId, StoredScore>,
}

impl ScanScores {
    /// Returns the score of a scan, unless a correction has changed its `images` since.
    pub fn get(&self, member: &str, id: RecordId, images: &str) -> Option<&ScanScore> {
        let stored = self.by_scan.get(&id).filter(|_| member == self.member)?;
        (stored.images == images).then_some(&stored.score)
    }
}

/// Returns a short value that changes with the image files of a scan.
pub fn images_key(document: &Value) -> String {
    let digests = entries(&document["images"]).filter_map(|it| it["sha256"].as_str());
    sha256(&Vec::from_iter(digests.map(str::as_bytes))).to_hex()[..16].into()
}
