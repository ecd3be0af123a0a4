//! Finds the files that a verified record refers to by digest, such as the images of a scan.

use std::collections::BTreeMap;

use precinto_protocol::commitment::RecordType;
use serde::Serialize;
use serde_json::Value;

use super::{record, shown::ShownClaim};
use crate::output::plain;

/// The fields of one record version that a proof or an export reveals.
pub(super) struct RevealedFields<'a> {
    pub(super) record_type: RecordType,
    pub(super) member: &'a str,
    pub(super) id: &'a str,
    /// The version number.
    pub(super) number: u32,
    /// The values, by JSON pointer.
    pub(super) fields: &'a BTreeMap<String, Value>,
}

/// A file that a notarized record lists.
#[derive(Debug, Serialize)]
pub(super) struct ShownFile {
    pub(super) sha256: String,
    member: String,
    id: String,
    /// The record's version number.
    number: u32,
    /// The JSON pointer of the file's entry in the record, such as `/images/0`.
    pointer: String,
    /// The direction from which an image was taken.
    #[serde(skip_serializing_if = "Option::is_none")]
    view: Option<String>,
    /// Whether the proof shows that this is the record's newest document, and that the record is
    /// not withdrawn.
    current: bool,
    /// Whether the ledger tracks this file's status separately, as it does for a trade document. A
    /// proof of the record does not prove that status.
    #[serde(skip)]
    has_own_status: bool,
}

/// Returns the files that are listed in an exported record, or in a record's disclosed fields.
pub(super) fn files(shown: &[ShownClaim]) -> Vec<ShownFile> {
    let records = shown.iter().filter_map(|claim| match claim {
        ShownClaim::Record(record) => Some(record.revealed()),
        ShownClaim::Fields(fields) => Some(fields.as_revealed_fields()),
        _ => None,
    });
    records.flat_map(|it| it.files(shown)).collect()
}

impl RevealedFields<'_> {
    /// Returns the listed files. `shown` has the proven versions of the record.
    fn files(&self, shown: &[ShownClaim]) -> Vec<ShownFile> {
        let current = self.is_current(shown);
        let file = |(pointer, digest): (&String, &Value)| {
            let pointer = pointer.strip_suffix("/sha256")?;
            let view = self.fields.get(&format!("{pointer}/view")).and_then(Value::as_str);
            Some(ShownFile {
                sha256: digest.as_str()?.into(),
                member: self.member.into(),
                id: self.id.into(),
                number: self.number,
                pointer: pointer.into(),
                view: view.map(Into::into),
                current,
                has_own_status: !matches!(
                    self.record_type,
                    RecordType::ReferenceData | RecordType::ControlResult
                ),
            })
        };
        self.fields.iter().filter_map(file).collect()
    }

    fn is_current(&self, shown: &[ShownClaim]) -> bool {
        let versions = record::versions_of(shown, self.record_type, self.member, self.id);
        let this_version = versions.iter().find(|it| it.number == self.number);
        let newest = versions.iter().max_by_key(|it| it.number).filter(|it| it.withdrawn.is_none());
        this_version
            .zip(newest)
            .is_some_and(|(this_version, newest)| this_version.commitment == newest.commitment)
    }
}

impl ShownFile {
    /// Whether `--check` passes for this file.
    pub(super) fn passes_check(&self) -> bool {
        self.current && !self.has_own_status
    }

    /// Returns the line `GENUINE FILE: ...` with the file's position, such as `photo 2`.
    pub(super) fn describe_position(&self) -> String {
        let (list, position) =
            self.pointer.trim_start_matches('/').split_once('/').unwrap_or_default();
        let noun = match list {
            "images" => "view",
            "spectra" => "spectrum",
            "photos" => "photo",
            _ => "",
        };
        let place = match position.parse::<u32>() {
            Ok(position) if !noun.is_empty() => format!("{noun} {}", position.saturating_add(1)),
            _ => format!("the entry {}", self.pointer),
        };
        let view = self.view.as_ref().map(|it| format!(" ({it})")).unwrap_or_default();
        let caveat = if self.has_own_status { "; the file's own status is not proven" } else { "" };
        plain(&format!("GENUINE FILE: {place}{view} of the record{caveat}"))
    }
}
