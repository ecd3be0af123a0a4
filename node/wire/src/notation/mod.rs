//! The JSON notation of a contract's CBOR values and state keys (docs/assurance/FORMATS.md).
//!
//! Any bytes convert to JSON and back to the same bytes, even if a tool in between sorts the keys
//! of objects and reads all numbers as doubles.

mod decode;
mod encode;
mod parse;

use serde_json::{Value, json};

use self::parse::Json;

/// The largest integer that every JSON implementation reads exactly.
const MAX_SAFE_INTEGER: i128 = (1 << 53) - 1;
/// Maximum number of CBOR items in a value, including the keys of maps.
const MAX_ITEMS: usize = 100_000;

// The major types of CBOR.
const UNSIGNED: u8 = 0;
const NEGATIVE: u8 = 1;
const BYTES: u8 = 2;
const TEXT: u8 = 3;
const ARRAY: u8 = 4;
const MAP: u8 = 5;
const TAG: u8 = 6;
const SIMPLE: u8 = 7;

/// The reason why a text is not in the notation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct NotationError(String);

impl From<&str> for NotationError {
    fn from(message: &str) -> NotationError {
        NotationError(message.to_owned())
    }
}

/// Converts any bytes to JSON. Bytes that have no other notation become `{"$raw": HEX}`.
pub fn to_json(cbor: &[u8]) -> Value {
    decode::decode(cbor).unwrap_or_else(|_| json!({ "$raw": hex::encode(cbor) }))
}

/// Converts JSON to CBOR. The argument is text, so that repeated keys can be refused: a parsed
/// [`Value`] retains only one of them.
///
/// # Errors
/// If the text is not in the notation, or exceeds its limits.
pub fn from_json(json: &str) -> Result<Vec<u8>, NotationError> {
    let value = parse::parse(json)?;
    if let Some(("$raw", content)) = value.as_special() {
        return content.to_bytes();
    }
    let mut cbor = Vec::new();
    encode::write_value(&value, &mut cbor)?;
    // Decode the result only to validate it. The decoder is the one place that checks the limits
    // and refuses repeated keys, so conversions in both directions apply the same rules.
    decode::decode(&cbor)?;
    Ok(cbor)
}

/// Converts the components of a state key to a JSON array.
pub fn key_to_json(components: impl IntoIterator<Item = Vec<u8>>) -> Value {
    Value::Array(components.into_iter().map(|it| component_to_json(&it)).collect())
}

fn component_to_json(component: &[u8]) -> Value {
    let number = <[u8; 8]>::try_from(component).map(u64::from_be_bytes);
    match (str::from_utf8(component), number) {
        (Ok(text), _) if !component.iter().any(u8::is_ascii_control) => json!(text),
        (_, Ok(number)) if i128::from(number) <= MAX_SAFE_INTEGER => json!(number),
        _ => json!({ "$bytes": hex::encode(component) }),
    }
}

/// Converts a JSON array to the components of a state key. The caller checks the key's length.
///
/// # Errors
/// If the text is not an array of texts, unsigned integers and byte strings.
pub fn key_from_json(json: &str) -> Result<Vec<Vec<u8>>, NotationError> {
    const RULE: &str =
        r#"a key must be an array of texts, unsigned integers and $bytes, such as ["seal", 17]"#;
    let Json::Array(components) = parse::parse(json)? else { return Err(RULE.into()) };
    let to_bytes = |component: &Json| match (component, component.as_special()) {
        (Json::Text(text), _) => Ok(text.as_bytes().to_vec()),
        (_, Some(("$bytes", content))) => content.to_bytes(),
        _ => component.as_u64().map(|it| it.to_be_bytes().to_vec()).ok_or_else(|| RULE.into()),
    };
    components.iter().map(to_bytes).collect()
}

/// Formats a value as one line of JSON. Control and invisible characters are escaped, so that a
/// contract's text cannot move the cursor or reorder the line.
pub fn to_line(value: &Value) -> String {
    let mut line = String::new();
    for character in value.to_string().chars() {
        if character <= '~' || character.escape_debug().len() == 1 {
            line.push(character);
        } else {
            let mut buffer = [0; 2];
            let units = character.encode_utf16(&mut buffer);
            line.extend(units.iter().map(|unit| format!("\\u{unit:04x}")));
        }
    }
    line
}

/// Returns how many bytes follow the initial byte when a CBOR header encodes `argument` in the
/// shortest form. The *argument* is the number in the header, such as an integer's value or a
/// string's length.
fn argument_width(argument: u64) -> usize {
    match argument {
        0..24 => 0,
        24..=0xff => 1,
        0x100..=0xffff => 2,
        0x1_0000..=0xffff_ffff => 4,
        _ => 8,
    }
}
