//! Converts the JSON notation of CBOR (docs/assurance/FORMATS.md) back to CBOR.

use super::{
    ARRAY, BYTES, MAP, NEGATIVE, NotationError, SIMPLE, TAG, TEXT, UNSIGNED, argument_width,
    parse::Json,
};

const INTEGER_RULE: &str = "$int must be a decimal text from -2^64 to 2^64 - 1";
const MAP_RULE: &str = "$map must be an array of [key, value] pairs";
const TAG_RULE: &str = "$tag must be [unsigned integer, value]";
const NAME_RULE: &str = "a key that begins with $ must be the only key of its object, and be $int, \
    $bytes, $map, $tag, $simple, $float or, for the whole value, $raw; write other keys in a $map";

/// Appends the encoding of a value. The JSON parser has already limited its depth.
pub(super) fn write_value(value: &Json, cbor: &mut Vec<u8>) -> Result<(), NotationError> {
    match (value, value.as_special()) {
        (Json::Integer(_), _) | (_, Some(("$int", _))) => {
            let number = value.as_integer().ok_or(INTEGER_RULE)?;
            let major = if number < 0 { NEGATIVE } else { UNSIGNED };
            let argument = if number < 0 { -1 - number } else { number };
            write_header(major, u64::try_from(argument).map_err(|_| INTEGER_RULE)?, cbor);
        }
        (_, Some((name, content))) => write_special(name, content, cbor)?,
        (Json::Bool(false), _) => write_header(SIMPLE, 20, cbor),
        (Json::Bool(true), _) => write_header(SIMPLE, 21, cbor),
        (Json::Null, _) => write_header(SIMPLE, 22, cbor),
        (Json::Text(text), _) => write_string(TEXT, text.as_bytes(), cbor),
        (Json::Array(items), _) => {
            write_header(ARRAY, items.len() as u64, cbor);
            for item in items {
                write_value(item, cbor)?;
            }
        }
        (Json::Object(fields), _) => {
            write_header(MAP, fields.len() as u64, cbor);
            for (name, content) in fields {
                if name.starts_with('$') {
                    return Err(NAME_RULE.into());
                }
                write_string(TEXT, name.as_bytes(), cbor);
                write_value(content, cbor)?;
            }
        }
    }
    Ok(())
}

fn write_special(name: &str, content: &Json, cbor: &mut Vec<u8>) -> Result<(), NotationError> {
    match name {
        "$bytes" => write_string(BYTES, &content.to_bytes()?, cbor),
        "$map" => {
            let pairs = content.as_array().ok_or(MAP_RULE)?;
            write_header(MAP, pairs.len() as u64, cbor);
            for pair in pairs {
                let Some([key, value]) = pair.as_array() else { return Err(MAP_RULE.into()) };
                write_value(key, cbor)?;
                write_value(value, cbor)?;
            }
        }
        "$tag" => {
            let Some([tag, value]) = content.as_array() else { return Err(TAG_RULE.into()) };
            write_header(TAG, tag.as_u64().ok_or(TAG_RULE)?, cbor);
            write_value(value, cbor)?;
        }
        "$simple" => match content.as_u64() {
            Some(number @ (0..24 | 32..256)) => write_header(SIMPLE, number, cbor),
            _ => return Err("$simple must be 0 to 23, or 32 to 255".into()),
        },
        "$float" => {
            let bits = content.to_bytes()?;
            if ![2, 4, 8].contains(&bits.len()) {
                return Err("$float must have 2, 4 or 8 bytes".into());
            }
            write_wide_header(SIMPLE, &bits, cbor);
        }
        _ => return Err(NAME_RULE.into()),
    }
    Ok(())
}

fn write_string(major: u8, bytes: &[u8], cbor: &mut Vec<u8>) {
    write_header(major, bytes.len() as u64, cbor);
    cbor.extend_from_slice(bytes);
}

fn write_header(major: u8, argument: u64, cbor: &mut Vec<u8>) {
    match argument_width(argument) {
        0 => cbor.push((major << 5) | argument as u8),
        width => write_wide_header(major, &argument.to_be_bytes()[8 - width..], cbor),
    }
}

/// Appends a header whose argument has 1, 2, 4 or 8 bytes.
fn write_wide_header(major: u8, argument: &[u8], cbor: &mut Vec<u8>) {
    cbor.push((major << 5) | (24 + argument.len().ilog2() as u8));
    cbor.extend_from_slice(argument);
}
