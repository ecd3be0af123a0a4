//! Records from JSON documents.
//!
//! Documents are parsed from their text, because a generic JSON value loses details that matter
//! here: `1.0` looks like 1, and one of two duplicate names disappears. serde_json finds the bounds
//! of each value and decodes strings; the written form of a number decides whether it is an
//! integer. The parser is in this crate so that the owners and the receivers of records apply the
//! same rules.

use alloc::{borrow::Cow, collections::BTreeSet, format, string::String, vec::Vec};
use core::fmt;

use serde::{
    Deserialize, Deserializer,
    de::{MapAccess, Visitor},
};
use serde_json::value::RawValue;

use super::{
    Field, MAX_FIELDS, MAX_PROBLEMS, MAX_RECORD_BYTES, Problem, Record, RecordError, RecordType,
    Unfit, Value, field::pointer_error,
};
use crate::hash::Hash;

impl Record {
    /// Reads a record from a JSON document (RFC 8259).
    ///
    /// # Errors
    /// [`RecordError`] with the validation errors; if the text is not JSON, with the position of
    /// the syntax error.
    pub fn read(record_type: RecordType, schema: Hash, text: &str) -> Result<Record, RecordError> {
        let mut collector = FieldCollector::default();
        if text.len() > MAX_RECORD_BYTES {
            collector.report_error(Unfit::Large);
        } else {
            match serde_json::from_str(text) {
                Ok(document) => collector.collect_value(document),
                Err(error) => collector.report_error(error.into()),
            }
        }
        Record::validate_and_build(record_type, schema, collector.fields, collector.problems)
    }
}

/// Collects the fields of a JSON document. It continues after a validation error, so that several
/// errors can be reported together.
#[derive(Default)]
struct FieldCollector {
    /// JSON pointer of the current position.
    pointer: String,
    fields: Vec<Field>,
    problems: Vec<Problem>,
}

impl FieldCollector {
    fn collect_value(&mut self, raw: &RawValue) {
        match self.parse_value(raw.get()) {
            Ok(Some(value)) => self.fields.push(Field { pointer: self.pointer.clone(), value }),
            Ok(None) => {}
            Err(error) => self.report_error(error),
        }
    }

    /// Returns the leaf value in `text`. For a non-empty object or list, reads its children and
    /// returns `None`.
    fn parse_value(&mut self, text: &str) -> Result<Option<Value>, Unfit> {
        Ok(Some(match text.as_bytes() {
            [b'{', ..] => {
                let ObjectEntries(entries) = serde_json::from_str(text)?;
                if !entries.is_empty() {
                    self.collect_object(entries);
                    return Ok(None);
                }
                Value::EmptyObject
            }
            [b'[', ..] => {
                let elements: Vec<&RawValue> = serde_json::from_str(text)?;
                if !elements.is_empty() {
                    self.collect_list(elements);
                    return Ok(None);
                }
                Value::EmptyList
            }
            [b'"', ..] => Value::Text(decode_string(text)?.into()),
            b"true" => Value::Bool(true),
            b"false" => Value::Bool(false),
            b"null" => Value::Null,
            _ if text.contains(['.', 'e', 'E']) => return Err(Unfit::Decimal),
            _ => Value::Integer(text.parse().map_err(|_| Unfit::LargeInteger)?),
        }))
    }

    fn collect_object(&mut self, entries: Vec<(&RawValue, &RawValue)>) {
        let mut names = BTreeSet::new();
        for (name, value) in entries {
            match decode_string(name.get()) {
                Ok(name) => {
                    self.visit_child(&name, |collector| match names.contains(&name) {
                        true => collector.report_error(Unfit::Repeated),
                        false => collector.collect_value(value),
                    });
                    names.insert(name);
                }
                Err(error) => self.report_error(error),
            }
        }
    }

    fn collect_list(&mut self, elements: Vec<&RawValue>) {
        for (index, element) in elements.into_iter().enumerate() {
            self.visit_child(&format!("{index}"), |collector| collector.collect_value(element));
        }
    }

    /// Calls `read` for the child `name`, unless the limit on fields or validation errors is
    /// reached.
    fn visit_child(&mut self, name: &str, read: impl FnOnce(&mut FieldCollector)) {
        if self.fields.len() > MAX_FIELDS || self.problems.len() >= MAX_PROBLEMS {
            return;
        }
        let parent_len = self.pointer.len();
        self.pointer.push('/');
        if name.contains(['~', '/']) {
            self.pointer.push_str(&name.replace('~', "~0").replace('/', "~1"));
        } else {
            self.pointer.push_str(name);
        }
        match pointer_error(&self.pointer) {
            Some(error) => self.report_error(error),
            None => read(self),
        }
        self.pointer.truncate(parent_len);
    }

    fn report_error(&mut self, error: Unfit) {
        self.problems.push(Problem::at(&self.pointer, error));
    }
}

impl From<serde_json::Error> for Unfit {
    fn from(error: serde_json::Error) -> Unfit {
        Unfit::NotJson(format!("{error}"))
    }
}

/// Decodes a quoted string. The JSON was parsed before, so the only possible error is an unpaired
/// surrogate.
fn decode_string(text: &str) -> Result<Cow<'_, str>, Unfit> {
    match text.trim_matches('"') {
        plain if !text.contains('\\') => Ok(Cow::Borrowed(plain)),
        _ => serde_json::from_str(text).map(Cow::Owned).map_err(|_| Unfit::HalfCharacter),
    }
}

/// All names and values of an object, as they are written.
struct ObjectEntries<'a>(Vec<(&'a RawValue, &'a RawValue)>);

impl<'de> Deserialize<'de> for ObjectEntries<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct EntriesVisitor;
        impl<'de> Visitor<'de> for EntriesVisitor {
            type Value = ObjectEntries<'de>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
                let mut entries = Vec::new();
                while let Some(entry) = map.next_entry()? {
                    entries.push(entry);
                }
                Ok(ObjectEntries(entries))
            }
        }
        deserializer.deserialize_map(EntriesVisitor)
    }
}
