//! Parses JSON without dropping a repeated key or rounding a number.

use std::{cell::Cell, fmt};

use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};

use super::{MAX_ITEMS, MAX_SAFE_INTEGER, NotationError};

const MAX_TEXT_BYTES: usize = 8 * 1024 * 1024;
/// Maximum number of JSON values, which bounds the parser's memory. No CBOR item takes more than
/// five JSON values, so this limit never refuses a value that is within `MAX_ITEMS`.
const MAX_VALUES: usize = 5 * MAX_ITEMS;

const NUMBER_RULE: &str = "a number must be an integer between -2^53 and 2^53, without a fraction \
    or an exponent; write a larger integer as {\"$int\": \"DIGITS\"}";

/// A parsed JSON value.
pub(super) enum Json {
    Null,
    Bool(bool),
    Integer(i128),
    Text(String),
    Array(Vec<Json>),
    /// The fields, sorted by name. Repeated names are retained.
    Object(Vec<(String, Json)>),
}

impl Json {
    /// Returns the name and the content of an object whose only key begins with `$`.
    pub(super) fn as_special(&self) -> Option<(&str, &Json)> {
        let Json::Object(fields) = self else { return None };
        let [(name, content)] = fields.as_slice() else { return None };
        name.starts_with('$').then_some((name.as_str(), content))
    }

    pub(super) fn as_array(&self) -> Option<&[Json]> {
        if let Json::Array(items) = self { Some(items.as_slice()) } else { None }
    }

    /// Returns the value of a number or an `$int`.
    pub(super) fn as_integer(&self) -> Option<i128> {
        match (self, self.as_special()) {
            (Json::Integer(number), _) => Some(*number),
            (_, Some(("$int", Json::Text(digits)))) => {
                let number = digits.parse::<i128>().ok()?;
                let shortest_digits = number.to_string();
                (shortest_digits == *digits).then_some(number)
            }
            _ => None,
        }
    }

    pub(super) fn as_u64(&self) -> Option<u64> {
        u64::try_from(self.as_integer()?).ok()
    }

    /// Decodes a hexadecimal text.
    pub(super) fn to_bytes(&self) -> Result<Vec<u8>, NotationError> {
        let bytes = if let Json::Text(text) = self { hex::decode(text).ok() } else { None };
        bytes.ok_or_else(|| "$bytes, $float and $raw must be pairs of hexadecimal digits".into())
    }
}

/// Parses exactly one value. serde_json limits the depth to 128 levels.
pub(super) fn parse(text: &str) -> Result<Json, NotationError> {
    if text.len() > MAX_TEXT_BYTES {
        return Err(NotationError(format!("the JSON exceeds {MAX_TEXT_BYTES} bytes")));
    }
    let value_count = Cell::new(0);
    let mut deserializer = serde_json::Deserializer::from_str(text);
    let parsed = Parser { value_count: &value_count }.deserialize(&mut deserializer);
    parsed
        .and_then(|value| deserializer.end().map(|()| value))
        .map_err(|error| NotationError(error.to_string()))
}

#[derive(Clone, Copy)]
struct Parser<'a> {
    value_count: &'a Cell<usize>,
}

impl<'de> DeserializeSeed<'de> for Parser<'_> {
    type Value = Json;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Json, D::Error> {
        self.value_count.set(self.value_count.get() + 1);
        if self.value_count.get() > MAX_VALUES {
            return Err(Error::custom(format!("the value exceeds {MAX_ITEMS} items")));
        }
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Parser<'_> {
    type Value = Json;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E: Error>(self) -> Result<Json, E> {
        Ok(Json::Null)
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Json, E> {
        Ok(Json::Bool(value))
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Json, E> {
        safe_integer(i128::from(number))
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Json, E> {
        safe_integer(i128::from(number))
    }

    /// Refuses a fraction, an exponent, `-0` and an integer beyond 64 bits.
    fn visit_f64<E: Error>(self, _: f64) -> Result<Json, E> {
        Err(E::custom(NUMBER_RULE))
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Json, E> {
        Ok(Json::Text(text.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Json, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = access.next_element_seed(self)? {
            items.push(item);
        }
        Ok(Json::Array(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut access: A) -> Result<Json, A::Error> {
        let mut fields = Vec::new();
        while let Some(name) = access.next_key::<String>()? {
            fields.push((name, access.next_value_seed(self)?));
        }
        fields.sort_by(|(a, _), (b, _)| a.cmp(b));
        Ok(Json::Object(fields))
    }
}

fn safe_integer<E: Error>(number: i128) -> Result<Json, E> {
    if number.abs() <= MAX_SAFE_INTEGER {
        Ok(Json::Integer(number))
    } else {
        Err(E::custom(NUMBER_RULE))
    }
}
