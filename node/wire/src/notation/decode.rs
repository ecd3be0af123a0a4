//! Converts CBOR to its JSON notation (docs/assurance/FORMATS.md).

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{
    ARRAY, BYTES, MAP, MAX_ITEMS, MAX_SAFE_INTEGER, NEGATIVE, NotationError, SIMPLE, TAG, TEXT,
    UNSIGNED, argument_width, to_line,
};

/// Maximum number of arrays, maps and tags around an item. One level of CBOR takes up to three
/// levels of JSON, as in `{"$map": [[key, value]]}`. With this limit, the JSON has fewer than 128
/// levels. Some JSON parsers refuse deeper input.
const MAX_DEPTH: usize = 32;

const MALFORMED: &str = "the value is not one CBOR item in its shortest encoding";

/// Converts exactly one item.
pub(super) fn decode(cbor: &[u8]) -> Result<Value, NotationError> {
    let mut decoder = Decoder { rest: cbor, item_count: 0 };
    let value = decoder.item(0)?;
    if decoder.rest.is_empty() { Ok(value) } else { Err(MALFORMED.into()) }
}

struct Decoder<'a> {
    rest: &'a [u8],
    item_count: usize,
}

impl<'a> Decoder<'a> {
    fn take(&mut self, length: u64) -> Result<&'a [u8], NotationError> {
        let length = usize::try_from(length).unwrap_or(usize::MAX);
        let (taken, rest) = self.rest.split_at_checked(length).ok_or(MALFORMED)?;
        self.rest = rest;
        Ok(taken)
    }

    /// Reads an item's header. Returns the major type, the *argument* (a number, such as an
    /// integer's value or a string's length), and the bytes that encode the argument after the
    /// initial byte. An argument below 24 is part of the initial byte, so it has no such bytes.
    fn header(&mut self) -> Result<(u8, u64, &'a [u8]), NotationError> {
        let initial = self.take(1)?[0];
        match initial & 31 {
            info @ 0..24 => Ok((initial >> 5, u64::from(info), &[])),
            info @ 24..28 => {
                let bytes = self.take(1_u64 << (info - 24))?;
                let argument = bytes.iter().fold(0_u64, |sum, it| (sum << 8) | u64::from(*it));
                Ok((initial >> 5, argument, bytes))
            }
            _ => Err(MALFORMED.into()),
        }
    }

    fn item(&mut self, depth: usize) -> Result<Value, NotationError> {
        self.item_count += 1;
        if depth > MAX_DEPTH || self.item_count > MAX_ITEMS {
            let message = format!("the value exceeds {MAX_DEPTH} levels or {MAX_ITEMS} items");
            return Err(NotationError(message));
        }
        let (major, argument, bytes) = self.header()?;
        if major == SIMPLE && bytes.len() > 1 {
            return Ok(json!({ "$float": hex::encode(bytes) }));
        }
        if bytes.len() != argument_width(argument) {
            return Err(MALFORMED.into());
        }
        Ok(match (major, argument) {
            (UNSIGNED, _) => integer(i128::from(argument)),
            (NEGATIVE, _) => integer(-1 - i128::from(argument)),
            (BYTES, length) => special("$bytes", Value::String(hex::encode(self.take(length)?))),
            (TEXT, length) => {
                Value::from(str::from_utf8(self.take(length)?).map_err(|_| MALFORMED)?)
            }
            (ARRAY, length) => {
                let items = (0..length).map(|_| self.item(depth + 1));
                Value::Array(items.collect::<Result<Vec<Value>, NotationError>>()?)
            }
            (MAP, length) => self.map(length, depth + 1)?,
            (TAG, _) => {
                let content = self.item(depth + 1)?;
                special("$tag", Value::Array(vec![integer(i128::from(argument)), content]))
            }
            (_, 20) => Value::Bool(false),
            (_, 21) => Value::Bool(true),
            (_, 22) => Value::Null,
            (_, 24..32) => return Err(MALFORMED.into()),
            _ => json!({ "$simple": argument }),
        })
    }

    fn map(&mut self, length: u64, depth: usize) -> Result<Value, NotationError> {
        let mut encoded_keys = BTreeSet::new();
        let mut keys = Vec::new();
        let mut values = Vec::new();
        for _ in 0..length {
            let start = self.rest;
            let key = self.item(depth)?;
            if !encoded_keys.insert(&start[..start.len() - self.rest.len()]) {
                return Err(NotationError(format!("the key {:.80} is repeated", to_line(&key))));
            }
            keys.push(key);
            values.push(self.item(depth)?);
        }
        let names: Option<Vec<&str>> =
            keys.iter().map(|key| key.as_str().filter(|it| !it.starts_with('$'))).collect();
        if let Some(names) = names.filter(|it| it.is_sorted()) {
            return Ok(Value::Object(names.into_iter().map(str::to_owned).zip(values).collect()));
        }
        let pairs = keys.into_iter().zip(values).map(|(key, value)| Value::Array(vec![key, value]));
        Ok(special("$map", Value::Array(pairs.collect())))
    }
}

/// Builds an object with one key. Unlike `json!`, it does not copy the content.
fn special(name: &str, content: Value) -> Value {
    Value::from_iter([(name, content)])
}

fn integer(number: i128) -> Value {
    if number.abs() <= MAX_SAFE_INTEGER {
        Value::from(number as i64)
    } else {
        json!({ "$int": number.to_string() })
    }
}
