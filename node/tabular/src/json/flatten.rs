//! Turns a JSON object into cells whose headings are paths, such as `lines/0/hs`.

use std::{collections::BTreeSet, fmt};

use serde::{
    Deserializer as _,
    de::{MapAccess, Visitor},
};
use serde_json::value::RawValue;

use super::scan::error_cause;
use crate::{Cell, MAX_COLUMNS, values};

const MAX_DEPTH: usize = 32;
const MAX_HEADING_BYTES: usize = 1024;

/// Returns an object's (heading, cell) pairs, or an error message. Stops collecting once there are
/// more than [`MAX_COLUMNS`] cells.
pub(super) fn flatten(text: &str) -> Result<Vec<(String, Cell)>, String> {
    if !text.starts_with('{') {
        return Err("the row is not a JSON object".into());
    }
    let mut cells = Vec::new();
    add_cells(text, "", 0, &mut cells)?;
    let mut seen = BTreeSet::new();
    match cells.iter().find(|(heading, _)| !seen.insert(heading.as_str())) {
        Some((heading, _)) => Err(duplicate_key_message(heading)),
        None => Ok(cells),
    }
}

fn duplicate_key_message(heading: &str) -> String {
    format!("the key {heading:?} appears twice")
}

fn add_cells(
    text: &str,
    path: &str,
    depth: usize,
    cells: &mut Vec<(String, Cell)>,
) -> Result<(), String> {
    if depth > MAX_DEPTH {
        return Err(format!("the object has more than {MAX_DEPTH} levels"));
    }
    if path.len() > MAX_HEADING_BYTES {
        return Err(format!("a key has more than {MAX_HEADING_BYTES} bytes"));
    }
    if cells.len() > MAX_COLUMNS {
        return Ok(());
    }
    let invalid = |error| format!("invalid JSON: {}", error_cause(&error));
    let cell = match text.as_bytes().first() {
        Some(b'{') => {
            let mut parser = serde_json::Deserializer::from_str(text);
            let members = parser.deserialize_map(Members).map_err(invalid)?;
            parser.end().map_err(invalid)?;
            let mut seen = BTreeSet::new();
            for (key, value) in &members {
                let key = crate::table::trim(key);
                let path = if depth == 0 { key.to_owned() } else { [path, key].join("/") };
                add_cells(value.get(), &path, depth + 1, cells)?;
                if !seen.insert(key) {
                    return Err(duplicate_key_message(&path));
                }
            }
            return Ok(());
        }
        Some(b'[') => {
            let elements: Vec<&RawValue> = serde_json::from_str(text).map_err(invalid)?;
            let mut elements = elements.iter().enumerate();
            return elements.try_for_each(|(index, element)| {
                add_cells(element.get(), &format!("{path}/{index}"), depth + 1, cells)
            });
        }
        Some(b'"') => Cell::from_text(&serde_json::from_str::<String>(text).map_err(invalid)?),
        Some(b'n') => Cell::Empty,
        Some(b't') => Cell::Bool(true),
        Some(b'f') => Cell::Bool(false),
        _ => values::typed_number(text),
    };
    cells.push((path.to_owned(), cell));
    Ok(())
}

/// Collects an object's members in their order, including repeated keys.
struct Members;

impl<'de> Visitor<'de> for Members {
    type Value = Vec<(String, &'de RawValue)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        std::iter::from_fn(|| map.next_entry().transpose()).collect()
    }
}
