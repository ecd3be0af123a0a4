//! The comparison of a document with its record, as checks and previews return it.

use precinto_ports::{Comparison, RecordVerdict};
use serde::Serialize;
use utoipa::ToSchema;

use super::history::ChangeAnswer;
use crate::answers::records::FaultAnswer;

/// A valid document, compared with the versions of its record.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct ComparisonAnswer {
    /// The relation of the document to the record.
    verdict: RecordVerdict,
    /// Number of the newest version, or 0 if the record is new. Pass it as `follows` when you
    /// submit the document. The verdict `earlier` means that the document repeats a replaced
    /// version. In that case, pass this number only if the document should replace the newest
    /// version.
    newest: u32,
    /// For `earlier`: the version that the document repeats. Absent if this node cannot compare the
    /// document with all earlier versions.
    repeats: Option<u32>,
    /// Up to 20 differences from the newest version, if this node holds that version.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    changes: Vec<ChangeAnswer>,
    /// Number of differences omitted from `changes` because there are too many or they are too
    /// large.
    more_changes: Option<usize>,
    /// Values that are valid, but probably mistaken.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<FaultAnswer>,
}

impl From<Comparison> for ComparisonAnswer {
    fn from(comparison: Comparison) -> ComparisonAnswer {
        let Comparison {
            verdict,
            newest_version,
            repeated_version,
            changes,
            omitted_change_count,
            warnings,
        } = comparison;
        ComparisonAnswer {
            verdict,
            newest: newest_version,
            repeats: repeated_version,
            changes: changes.into_iter().map(Into::into).collect(),
            more_changes: Some(omitted_change_count).filter(|count| *count > 0),
            warnings: warnings.into_iter().map(Into::into).collect(),
        }
    }
}
