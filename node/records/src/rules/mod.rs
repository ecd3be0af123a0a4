//! Validation rules that a schema cannot express: relations between fields, check digits and
//! arithmetic.
//!
//! The rules also run on records that violate their schema. They skip missing or mistyped fields,
//! which the schema stage has already reported.

mod aeo;
mod annotations;
mod common;
mod control_result;
mod document;
mod labels;
mod reference_data;
mod units;

use std::collections::BTreeSet;

use precinto_protocol::{aeo::Scheme, records::Month};
use serde_json::Value;

pub(crate) use self::common::{HS_EDITIONS, NormalizeIdentifier};
use crate::{
    RecordType,
    json_node::JsonNode,
    problem::{Fault, Problems, format_for_hint},
    tables::TablesInForce,
    time,
};

/// Allowed clock skew between the author of a record and the validating node, in milliseconds.
const MAX_CLOCK_SKEW_MS: u64 = 5 * 60 * 1000;

pub(crate) fn check(
    record_type: RecordType,
    record: JsonNode<'_>,
    tables: &TablesInForce<'_>,
    now_ms: u64,
    normalize: NormalizeIdentifier,
    problems: &mut Problems,
) {
    common::check(&record, tables, normalize, problems);
    match record_type {
        RecordType::ControlResult => control_result::check(&record, now_ms, problems),
        RecordType::ReferenceData => reference_data::check(&record, tables, now_ms, problems),
        RecordType::Document => document::check(&record, now_ms, problems),
        RecordType::Aeo => aeo::check(&record, problems),
        RecordType::ReferenceTable | RecordType::Model => {}
    }
}

/// Checks a customs declaration's identifiers and HS codes, and that its line numbers are unique.
pub(crate) fn check_declaration(
    declaration: &JsonNode<'_>,
    tables: &TablesInForce<'_>,
    problems: &mut Problems,
) {
    common::check(declaration, tables, Scheme::normalize_lenient, problems);
    check_unique(declaration.entries("lines"), "line", problems);
}

/// Checks the event time, which is in `event_field`, and the entry time. Neither may be in the
/// future, the event must not be before 1990, and the entry must not be before the event.
fn check_times(record: &JsonNode<'_>, event_field: &str, now_ms: u64, problems: &mut Problems) {
    check_not_in_future(record, event_field, now_ms, problems);
    let month = record.text(event_field).and_then(|time| time.get(..7)?.parse::<Month>().ok());
    if month.is_some_and(|month| month < Month::FIRST) {
        problems.add(record.pointer_to(event_field), Fault::OutOfRange, "is before 1990");
    }
    check_not_in_future(record, "entered", now_ms, problems);
    check_not_before(record.field("entered"), (event_field, record.text(event_field)), problems);
}

/// Checks that a time is not in the future.
fn check_not_in_future(node: &JsonNode<'_>, name: &str, now_ms: u64, problems: &mut Problems) {
    let time_ms = node.text(name).and_then(time::parse);
    if time_ms.is_some_and(|time_ms| time_ms > now_ms.saturating_add(MAX_CLOCK_SKEW_MS)) {
        problems.add(
            node.pointer_to(name),
            Fault::InFuture,
            "is in the future: check the date and the time zone",
        );
    }
}

/// Checks that `time` is not before `earlier`, the value of the field `earlier_field`. A difference
/// of up to [`MAX_CLOCK_SKEW_MS`] is tolerated.
fn check_not_before(
    time: Option<JsonNode<'_>>,
    (earlier_field, earlier): (&str, Option<&str>),
    problems: &mut Problems,
) {
    let Some(time) = time else { return };
    let later_ms = time.value.as_str().and_then(time::parse);
    let times = later_ms.zip(earlier.and_then(time::parse));
    if times.is_some_and(|(later_ms, earlier_ms)| later_ms + MAX_CLOCK_SKEW_MS < earlier_ms) {
        problems.add(time.pointer, Fault::TooEarly, format!("is before {earlier_field}"));
    }
}

/// Checks that the field `name` is unique among the entries, and returns its values as JSON text.
fn check_unique<'r>(
    entries: impl Iterator<Item = JsonNode<'r>>,
    name: &str,
    problems: &mut Problems,
) -> BTreeSet<String> {
    let mut seen_values = BTreeSet::new();
    for entry in entries {
        let value = entry.value.get(name).map(Value::to_string);
        if value.is_some_and(|value| !seen_values.insert(value)) {
            let hint = format!("another entry has the same {name}");
            problems.add(entry.pointer_to(name), Fault::EntryTwice, hint);
        }
    }
    seen_values
}

/// Checks that a reference to an entry is among the values that [`check_unique`] returned.
fn check_reference_exists(
    reference: Option<JsonNode<'_>>,
    known: &BTreeSet<String>,
    list: &str,
    problems: &mut Problems,
) {
    if let Some(reference) = reference.filter(|it| !known.contains(&it.value.to_string())) {
        let hint = format!("{} is not in {list}", format_for_hint(reference.value));
        problems.add(reference.pointer, Fault::Dangling, hint);
    }
}
