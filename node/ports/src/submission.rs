//! A document that is submitted for filing, and its relation to the versions on record.

use precinto_records::{
    Change, Problem, RecordType, changes, complete_control_result, with_normalized_number,
    with_rounded_score,
};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

/// A document to check or to file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Submission {
    /// The document as it would be stored.
    pub document: String,
    /// The version that must be the newest for the filing to succeed. `Some(0)` requires that the
    /// record does not exist yet, and `None` sets no condition.
    pub follows: Option<u32>,
    /// The document as its author wrote it, if the node has filled in fields.
    original_text: Option<String>,
}

impl Submission {
    /// Prepares a document. `completion` holds the entry time and the author's pseudonym, which are
    /// filled in if a control result omits them.
    pub fn new(
        record_type: RecordType,
        text: &str,
        completion: Option<(&str, &str)>,
        follows: Option<u32>,
    ) -> Submission {
        let (document, original_text) = match (record_type, completion) {
            (RecordType::Aeo, _) => (with_normalized_number(text), None),
            (RecordType::ControlResult, Some((now, pseudonym))) => {
                let text = with_rounded_score(text);
                let completed = complete_control_result(&text, now, pseudonym);
                let original_text = (completed != text).then_some(text);
                (completed, original_text)
            }
            (RecordType::ControlResult, None) => (with_rounded_score(text), None),
            _ => (text.to_owned(), None),
        };
        Submission { document, follows, original_text }
    }

    /// Returns the document as its author wrote it, which is the same in each repetition of a
    /// request.
    pub fn as_written(&self) -> &str {
        self.original_text.as_ref().unwrap_or(&self.document)
    }

    /// Returns the differences from a stored document. Spacing, the order of fields, and the time
    /// and pseudonym that the node has filled in do not count.
    pub fn changes_from(&self, stored: &Value) -> Vec<Change> {
        let stored_text =
            |pointer| stored.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
        let original_text = self.original_text.as_ref();
        let completed = original_text.map(|text| {
            complete_control_result(text, stored_text("/entered"), stored_text("/author/pseudonym"))
        });
        let document = serde_json::from_str(completed.as_ref().unwrap_or(&self.document));
        changes(stored, &document.unwrap_or_default())
    }
}

/// The relation of a document to the record with its reference: `new`, `unchanged`, `correction`,
/// `earlier` (the document repeats a replaced version, and is filed only with `follows`),
/// `withdrawn` (the record takes no further version), or `expired` (the retention period has ended:
/// an import skips the document).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RecordVerdict {
    /// No record has the reference.
    #[default]
    New,
    /// The document equals the newest version.
    Unchanged,
    /// The document differs from every version.
    Correction,
    /// The document repeats a replaced version, or this node cannot rule that out.
    Earlier,
    /// The record is withdrawn.
    Withdrawn,
    /// The record has expired, or the document is older than the member's cutoff.
    Expired,
}

/// The result of comparing a valid document with the versions on record.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Comparison {
    /// The relation of the document to the record.
    pub verdict: RecordVerdict,
    /// Number of the newest version; 0 if the record is new.
    pub newest_version: u32,
    /// For [`RecordVerdict::Earlier`]: the version that the document repeats, if this node holds
    /// it.
    pub repeated_version: Option<u32>,
    /// The first differences from the newest version.
    pub changes: Vec<Change>,
    /// Number of differences that `changes` omits.
    pub omitted_change_count: usize,
    /// Values that are valid, but probably mistaken.
    pub warnings: Vec<Problem>,
}
