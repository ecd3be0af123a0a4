//! Data derived from a record's versions: the delay of its filing, and the changes that a
//! correction made.

use std::{collections::BTreeSet, fmt};

use serde::de::{Deserializer, IgnoredAny, MapAccess, Visitor};
use serde_json::Value;

use crate::{json_node::child_pointer, time};

/// The filing delay of a record version. The times come from clocks that may differ by some
/// minutes, so a negative delay counts as zero.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Delay {
    /// Milliseconds from the event (the control or the capture) until the author entered the
    /// record.
    pub entry_ms: u64,
    /// Milliseconds from when the author entered the record until the ledger recorded the version,
    /// which made it visible to other members.
    pub recording_ms: u64,
}

/// The event time and the entry time of a document. The visitor stops as soon as it has both.
#[derive(Default)]
struct Times {
    event_time: Option<String>,
    entry_time: Option<String>,
}

impl<'de> Visitor<'de> for &mut Times {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<(), A::Error> {
        while self.event_time.is_none() || self.entry_time.is_none() {
            match fields.next_key::<String>()?.as_deref() {
                Some("controlled" | "captured") => self.event_time = Some(fields.next_value()?),
                Some("entered") => self.entry_time = Some(fields.next_value()?),
                Some(_) => {
                    fields.next_value::<IgnoredAny>()?;
                }
                None => break,
            }
        }
        Ok(())
    }
}

impl Delay {
    /// Returns the delay of a document that the ledger recorded at `recorded_ms` (Unix time in
    /// milliseconds). Returns `None` if the document lacks its event time or its entry time.
    pub fn of(document: &str, recorded_ms: u64) -> Option<Delay> {
        let mut times = Times::default();
        let mut source = serde_json::Deserializer::from_str(document);
        // Ignore the result. The visitor stops early, which the parser reports as an error. A real
        // error leaves one of the times unset, so the function returns `None`.
        let _ = source.deserialize_map(&mut times);
        let entered_ms = time::parse(&times.entry_time?)?;
        Some(Delay {
            entry_ms: entered_ms.saturating_sub(time::parse(&times.event_time?)?),
            recording_ms: recorded_ms.saturating_sub(entered_ms),
        })
    }
}

/// One difference between two documents.
#[derive(Clone, PartialEq, Debug)]
pub struct Change {
    /// Location of the difference, as a JSON pointer (RFC 6901).
    pub pointer: String,
    /// Value in the earlier document, if any.
    pub before: Option<Value>,
    /// Value in the later document, if any.
    pub after: Option<Value>,
}

/// Returns all differences between two documents. Arrays are compared index by index.
pub fn changes(before: &Value, after: &Value) -> Vec<Change> {
    let mut changes = Vec::new();
    compare("", Some(before), Some(after), &mut changes);
    changes
}

fn compare(
    pointer: &str,
    before: Option<&Value>,
    after: Option<&Value>,
    changes: &mut Vec<Change>,
) {
    match (before, after) {
        (before, after) if before == after => {}
        (Some(Value::Object(old)), Some(Value::Object(new))) => {
            let names: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
            for name in names {
                compare(&child_pointer(pointer, name), old.get(name), new.get(name), changes);
            }
        }
        (Some(Value::Array(old)), Some(Value::Array(new))) => {
            for index in 0..old.len().max(new.len()) {
                let pointer = format!("{pointer}/{index}");
                compare(&pointer, old.get(index), new.get(index), changes);
            }
        }
        (before, after) => changes.push(Change {
            pointer: pointer.into(),
            before: before.cloned(),
            after: after.cloned(),
        }),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_delay_needs_both_times() {
        let document = |event_field: &str| {
            let entry_time = "2026-03-14T10:30:00+01:00";
            json!({ event_field: "2026-03-14T09:30:00+01:00", "entered": entry_time }).to_string()
        };
        let entered_ms = time::parse("2026-03-14T09:30:00Z").unwrap();
        for event_field in ["controlled", "captured"] {
            let delay = Delay::of(&document(event_field), entered_ms + 5);
            assert_eq!(
                delay,
                Some(Delay { entry_ms: 3_600_000, recording_ms: 5 }),
                "{event_field}"
            );
        }
        let early = Delay::of(&document("controlled"), entered_ms - 5).unwrap();
        assert_eq!(early.recording_ms, 0, "a negative delay from clock skew counts as zero");
        assert_eq!(Delay::of(&document("withheld"), entered_ms), None);
    }

    #[test]
    fn each_difference_is_reported_once() {
        let before = json!({ "a/b": 1, "same": [{}], "lines": [{ "hs": "01" }, "x"], "gone": {} });
        let after = json!({ "a/b": "1", "same": [{}], "lines": [{ "hs": "02" }], "new": null });
        let change = |pointer: &str, before: Option<Value>, after: Option<Value>| Change {
            pointer: pointer.into(),
            before,
            after,
        };
        let expected = [
            change("/a~1b", Some(json!(1)), Some(json!("1"))),
            change("/gone", Some(json!({})), None),
            change("/lines/0/hs", Some(json!("01")), Some(json!("02"))),
            change("/lines/1", Some(json!("x")), None),
            change("/new", None, Some(Value::Null)),
        ];
        assert_eq!(changes(&before, &after), expected);
        assert_eq!(changes(&after, &after), []);
    }

    #[test]
    fn the_times_are_found_at_any_position_of_the_top_level() {
        let event_time = "\"1970-01-01T00:00:01Z\"";
        let entry_time = "\"1970-01-01T00:00:03Z\"";
        let nested = format!(r#""a":{{"entered":{event_time}}}"#);
        let delay = Some(Delay { entry_ms: 2000, recording_ms: 4000 });
        for (fields, expected) in [
            (format!(r#""controlled":{event_time},"entered":{entry_time},{nested}"#), delay),
            (format!(r#"{nested},"entered":{entry_time},"b":1,"captured":{event_time}"#), delay),
            (format!(r#"{nested},"controlled":{event_time}"#), None),
        ] {
            assert_eq!(Delay::of(&format!("{{{fields}}}"), 7000), expected, "{fields}");
        }
    }
}
