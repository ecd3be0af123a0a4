//! The schema keyword `x-codes`, which marks the fields whose values come from a code list.

use serde_json::Value;

use crate::{
    json_node::JsonPath,
    problem::{Fault, Problems, quoted},
    tables::TablesInForce,
};

/// The coded fields of one schema: the path of each field, and the name of its code list.
pub(crate) struct CodedFields(Vec<(Vec<String>, String)>);

impl CodedFields {
    /// Collects the coded fields of a schema. The schema's definitions must not be recursive.
    pub(crate) fn of(schema: &Value) -> CodedFields {
        let mut found = Vec::new();
        collect(schema, schema, &mut Vec::new(), &mut found);
        CodedFields(found)
    }

    /// Reports each code of a record that is not in its list, or whose table file is missing.
    pub(crate) fn check(
        &self,
        record: &Value,
        tables: &TablesInForce<'_>,
        problems: &mut Problems,
    ) {
        for (segments, list) in &self.0 {
            visit(record, &JsonPath::Root, segments, &mut |value, path| {
                let Some(code) = value.as_str() else { return };
                if let Some(refusal) = tables.refusal(list, code) {
                    let hint = format!("{} {refusal}", quoted(code));
                    problems.add(path.pointer(), Fault::UnknownCode, hint);
                } else if let Some(hint) = tables.missing(list) {
                    problems.add(path.pointer(), Fault::TableMissing, hint);
                }
            });
        }
    }
}

/// Path segment that matches all entries of an array.
const ENTRIES: &str = "*";

/// Adds the coded fields at and below a schema node to `found`, each with its path and its code
/// list.
fn collect(
    root: &Value,
    node: &Value,
    segments: &mut Vec<String>,
    found: &mut Vec<(Vec<String>, String)>,
) {
    if let Some(list) = node["x-codes"].as_str() {
        found.push((segments.clone(), list.into()));
    }
    let definition = node["$ref"].as_str().and_then(|it| root.pointer(it.strip_prefix('#')?));
    if let Some(definition) = definition {
        collect(root, definition, segments, found);
    }
    let fields = node["properties"].as_object().into_iter().flatten();
    let fields = fields.map(|(name, node)| (name.as_str(), node));
    for (name, child) in fields.chain(node.get("items").map(|items| (ENTRIES, items))) {
        segments.push(name.into());
        collect(root, child, segments, found);
        segments.pop();
    }
}

/// Calls `visitor` for every value that matches the path `segments`.
fn visit(
    value: &Value,
    path: &JsonPath<'_>,
    segments: &[String],
    visitor: &mut impl FnMut(&Value, &JsonPath<'_>),
) {
    let Some((name, rest)) = segments.split_first() else { return visitor(value, path) };
    if name == ENTRIES {
        for (index, entry) in value.as_array().into_iter().flatten().enumerate() {
            visit(entry, &JsonPath::Entry(path, index), rest, visitor);
        }
    } else if let Some(field) = value.get(name) {
        visit(field, &JsonPath::Field(path, name), rest, visitor);
    }
}
