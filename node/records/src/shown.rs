//! Partial records, of which only some fields were disclosed.

use precinto_protocol::{
    commitment::{self, Disclosure},
    hash::Hash,
};
use serde_json::{Map, Value};

use crate::{Record, Schema};

impl Record {
    /// Reads a stored document, which may lack withheld fields, without validating it again.
    pub fn from_stored(schema: Hash, text: &str) -> Option<Record> {
        Some(Record::unchecked(Schema::find_by_hash(schema)?, serde_json::from_str(text).ok()?))
    }

    /// Builds a partial record from the disclosed fields. Array entries without a disclosed field
    /// are omitted. The result is not validated and may violate its schema. Returns `None` if the
    /// schema is unknown.
    pub fn from_disclosure(disclosure: &Disclosure) -> Option<Record> {
        let schema = Schema::find_by_hash(disclosure.schema)?;
        let mut root = Value::Object(Map::new());
        for disclosed in &disclosure.fields {
            let field = &disclosed.field;
            let names = field.pointer.split('/').skip(1);
            *names.fold(&mut root, |node, name| get_or_insert_field(node, name)) =
                to_json(&field.value);
        }
        Some(Record::unchecked(schema, restore_arrays(root)))
    }
}

/// Returns the object's field with this escaped name, and creates it if necessary. A disclosed
/// field is never nested in another one, so no value is overwritten.
fn get_or_insert_field<'v>(node: &'v mut Value, name: &str) -> &'v mut Value {
    if !node.is_object() {
        *node = Value::Object(Map::new());
    }
    let fields = node.as_object_mut().expect("any other value was just replaced with an object");
    fields.entry(name.replace("~1", "/").replace("~0", "~")).or_insert(Value::Null)
}

fn to_json(value: &commitment::Value) -> Value {
    match value {
        commitment::Value::Text(text) => Value::String(text.to_string()),
        commitment::Value::Bool(flag) => Value::Bool(*flag),
        commitment::Value::Null => Value::Null,
        commitment::Value::Integer(integer) => Value::from(*integer),
        commitment::Value::EmptyList => Value::Array(Vec::new()),
        commitment::Value::EmptyObject => Value::Object(Map::new()),
    }
}

/// Converts objects whose keys are all numbers into arrays. Such keys must be array indexes,
/// because no schema has numeric field names.
fn restore_arrays(value: Value) -> Value {
    let Value::Object(fields) = value else { return value };
    let indexes: Option<Vec<u64>> = fields.keys().map(|name| name.parse().ok()).collect();
    let fields = fields.into_iter().map(|(name, value)| (name, restore_arrays(value)));
    match indexes.filter(|it| !it.is_empty()) {
        None => Value::Object(fields.collect()),
        Some(indexes) => {
            let mut entries: Vec<_> = indexes.into_iter().zip(fields).collect();
            entries.sort_unstable_by_key(|(index, _)| *index);
            Value::Array(entries.into_iter().map(|(_, (_, value))| value).collect())
        }
    }
}
