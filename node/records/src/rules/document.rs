//! Validation rules for `document` records.

use precinto_protocol::aeo::{DAY_MS, Date};

use super::check_unique;
use crate::{
    json_node::JsonNode,
    problem::{Fault, Problems},
};

pub(super) fn check(record: &JsonNode<'_>, now_ms: u64, problems: &mut Problems) {
    let date = |name| record.text(name).and_then(Date::parse);
    // Allow one more day, because eastern time zones are up to 14 hours ahead of UTC.
    if date("issued").is_some_and(|issued| issued > Date::of_ms(now_ms.saturating_add(DAY_MS))) {
        problems.add(record.pointer_to("issued"), Fault::InFuture, "is in the future");
    }
    if date("valid_until").zip(date("issued")).is_some_and(|(until, issued)| until < issued) {
        problems.add(record.pointer_to("valid_until"), Fault::TooEarly, "is before issued");
    }
    check_unique(record.entries("items"), "number", problems);
}
