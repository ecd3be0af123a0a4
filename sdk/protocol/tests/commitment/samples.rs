//! Records to test with.

use precinto_protocol::{
    commitment::{Record, RecordType, Secret, Unfit},
    hash::{Hash, tagged},
};

/// A control result as an administration may keep it.
pub(crate) const CONTROL: &str = r#"{
  "reference": "26UY00017731",
  "office": "UYMVD",
  "date": "2026-03-04",
  "finding": "discrepancy",
  "declarant": { "name": "Despachos del Río S.A.", "identifier": "211234560018" },
  "containers": ["MSKU6011672"],
  "goods": [
    { "item": 1, "declared": "8471300000", "found": "8528520000", "value": "12500.00", "currency": "USD" },
    { "item": 2, "declared": "6109100010", "found": "6109100010", "value": "830.50", "currency": "USD" }
  ],
  "seized": false,
  "sample": null,
  "remarks": []
}"#;

/// Valid JSON that implementations may read differently: names that need escapes, names that sort
/// differently in UTF-8 and UTF-16, the largest integers, and strings with control characters.
pub(crate) const TRAPS: &str = r#" {
  "": "an empty name", "a/b": 1, "a~b": 2, "~1": 3, "a": { "b": -0 }, "a-b": {}, "A": [ [ ], { } ],
  "～": 9007199254740991, "\ud83d\ude00": -9007199254740991, "😁": "\ud83d\ude00",
  "n": [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10], "controls": "\u0000\u001b[2J\n\t\"\\\/", "é": "é"
} "#;

pub(crate) fn schema() -> Hash {
    tagged("precinto/test-schema", &[])
}

pub(crate) fn secret() -> Secret {
    Secret::new([7; 32])
}

/// The record that has this document.
pub(crate) fn record(document: &str) -> Record {
    Record::read(RecordType::ControlResult, schema(), document).unwrap()
}

/// Returns a document's validation errors as (pointer, code), sorted by pointer.
pub(crate) fn problems(document: &str) -> Vec<(String, &'static str)> {
    let error = Record::read(RecordType::ControlResult, schema(), document).unwrap_err();
    let problem = |it: precinto_protocol::commitment::Problem| (it.pointer, Unfit::code(&it.unfit));
    let mut found: Vec<_> = error.0.into_iter().map(problem).collect();
    found.sort();
    found
}
