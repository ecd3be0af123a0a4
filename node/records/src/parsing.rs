//! Parses the subset of JSON that all parsers read alike (based on I-JSON, RFC 7493).

use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};

use crate::{
    MAX_RECORD_BYTES,
    json_node::JsonPath,
    problem::{Fault, Problems, quoted},
};

/// The largest integer that a parser reads exactly if it stores all numbers as doubles.
const MAX_INTEGER: u64 = (1 << 53) - 1;

/// Maximum length of a field name, in bytes. All names in our schemas are shorter.
const MAX_NAME_BYTES: usize = 64;

/// Maximum number of JSON values in one record: one value for every 16 bytes of the size limit.
/// Without this maximum, a text full of empty objects would produce a million validation errors.
const MAX_VALUES: usize = MAX_RECORD_BYTES / 16;

/// Parses a text and adds its errors to `problems`. After an error, the returned value is useful
/// only for finding more errors. Returns `None` if the text is not JSON or is too large.
pub(crate) fn parse(text: &[u8], problems: &mut Problems) -> Option<Value> {
    if text.len() > MAX_RECORD_BYTES {
        let hint =
            format!("a record can have at most {MAX_RECORD_BYTES} bytes; attach files separately");
        problems.add("", Fault::TooLarge, hint);
        return None;
    }
    // Some Windows editors start a file with a byte order mark.
    let text = text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text);
    let mut source = serde_json::Deserializer::from_slice(text);
    let mut value_count = 0;
    let parser = ValueParser { path: &JsonPath::Root, problems, value_count: &mut value_count };
    let parsed = parser.deserialize(&mut source).and_then(|value| source.end().map(|()| value));
    match parsed {
        Ok(value) => return Some(value),
        Err(_) if value_count > MAX_VALUES => {
            problems.add(
                "",
                Fault::TooLarge,
                format!("a record can have at most {MAX_VALUES} values"),
            );
        }
        Err(error) => problems.add("", Fault::NotJson, format!("is not valid JSON: {error}")),
    }
    None
}

/// Parser for the value at one path.
struct ValueParser<'p> {
    path: &'p JsonPath<'p>,
    problems: &'p mut Problems,
    /// Number of values started so far in the whole document.
    value_count: &'p mut usize,
}

impl ValueParser<'_> {
    /// Adds a validation error for this path to `problems`.
    fn report(&mut self, code: Fault, hint: impl Into<String>) {
        self.problems.add(self.path.pointer(), code, hint);
    }

    fn for_path<'r>(&'r mut self, path: &'r JsonPath<'r>) -> ValueParser<'r> {
        ValueParser { path, problems: self.problems, value_count: self.value_count }
    }

    fn check_integer(mut self, magnitude: u64, number: serde_json::Number) -> Value {
        if magnitude > MAX_INTEGER {
            self.report(
                Fault::NotInteger,
                format!("is too large: the maximum integer is {MAX_INTEGER}"),
            );
        }
        Value::Number(number)
    }
}

impl<'de> DeserializeSeed<'de> for ValueParser<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, source: D) -> Result<Value, D::Error> {
        *self.value_count += 1;
        if *self.value_count > MAX_VALUES {
            return Err(D::Error::custom("too many values"));
        }
        source.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for ValueParser<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E: Error>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Value, E> {
        Ok(Value::Bool(value))
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<Value, E> {
        Ok(self.check_integer(value, value.into()))
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<Value, E> {
        Ok(self.check_integer(value.unsigned_abs(), value.into()))
    }

    fn visit_f64<E: Error>(mut self, _: f64) -> Result<Value, E> {
        self.report(Fault::NotInteger, "is not an integer: write decimals as text, like \"12.50\"");
        Ok(Value::Null)
    }

    fn visit_str<E: Error>(mut self, text: &str) -> Result<Value, E> {
        if let Some(character) = first_invisible(text) {
            let hint = format!("contains the invisible character {character:?}: retype the value");
            self.report(Fault::Invisible, hint);
        }
        if !text.is_empty() && text.trim().is_empty() {
            self.report(Fault::TooShort, "contains only whitespace: omit the field");
        }
        Ok(Value::String(text.into()))
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut source: A) -> Result<Value, A::Error> {
        let mut entries = Vec::new();
        loop {
            let path = JsonPath::Entry(self.path, entries.len());
            match source.next_element_seed(self.for_path(&path))? {
                Some(entry) => entries.push(entry),
                None => return Ok(Value::Array(entries)),
            }
        }
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut source: A) -> Result<Value, A::Error> {
        let mut fields = Map::new();
        while let Some(name) = source.next_key::<String>()? {
            let is_valid_name = name.len() <= MAX_NAME_BYTES && first_invisible(&name).is_none();
            if !is_valid_name {
                self.report(Fault::BadName, format!("{} is not a valid field name", quoted(&name)));
            }
            let path = if is_valid_name { JsonPath::Field(self.path, &name) } else { *self.path };
            if fields.contains_key(&name) {
                self.problems.add(
                    path.pointer(),
                    Fault::FieldTwice,
                    "appears twice: remove one occurrence",
                );
            }
            let value = source.next_value_seed(self.for_path(&path))?;
            if is_valid_name {
                fields.insert(name, value);
            }
        }
        Ok(Value::Object(fields))
    }
}

/// Returns the first character that records must not contain, because readers cannot see it.
pub fn first_invisible(text: &str) -> Option<char> {
    let is_printable_ascii = text.bytes().all(|it| (b' '..=b'~').contains(&it));
    if is_printable_ascii { None } else { text.chars().find(|it| is_invisible(*it)) }
}

/// Returns true for control characters other than line breaks and tabs, for the byte order mark,
/// and for characters that change the display order of text (Unicode bidirectional embeddings,
/// overrides and isolates).
fn is_invisible(character: char) -> bool {
    let is_forbidden_control = character.is_control() && !matches!(character, '\n' | '\r' | '\t');
    is_forbidden_control
        || matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}')
}
