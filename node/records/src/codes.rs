//! The schema keyword `x-codes`, which marks the fields whose values come from a code list.

use serde_json::Value;

use crate::{
    json_node::JsonPath,
    problem::{Fault, Problems, quoted},
    tables::TablesInForce,
};

/// A field whose values come from a code list.
struct CodeListField {
    /// The path of the field.
    segments: Vec<String>,
    list_name: String,
}

/// The coded fields of one schema.
pub(crate) struct CodedFields(Vec<CodeListField>);

impl CodedFields {
    /// Collects the coded fields of a schema. The schema's definitions must not be recursive.
    pub(crate) fn of(schema: &Value) -> CodedFields {
        let mut coded_fields = Vec::new();
        collect(schema, schema, &mut Vec::new(), &mut coded_fields);
        CodedFields(coded_fields)
    }

    /// Reports each code of a record that is not in its list, or whose table file is missing.
    pub(crate) fn check(
        &self,
        record: &Value,
        tables: &TablesInForce<'_>,
        problems: &mut Problems,
    ) {
        for CodeListField { segments, list_name } in &self.0 {
            visit(record, &JsonPath::Root, segments, &mut |value, path| {
                let Some(code) = value.as_str() else { return };
                if let Some(refusal) = tables.unknown_code_hint(list_name, code) {
                    let hint = format!("{} {refusal}", quoted(code));
                    problems.add(path.pointer(), Fault::UnknownCode, hint);
                } else if let Some(hint) = tables.missing_list_hint(list_name) {
                    problems.add(path.pointer(), Fault::TableMissing, hint);
                }
            });
        }
    }
}

/// Path segment that matches all entries of an array.
const ANY_ENTRY: &str = "*";

/// Adds the coded fields at and below a schema node to `coded_fields`. `segments` is the path of
/// the schema node.
fn collect(
    root: &Value,
    node: &Value,
    segments: &mut Vec<String>,
    coded_fields: &mut Vec<CodeListField>,
) {
    if let Some(list) = node["x-codes"].as_str() {
        coded_fields.push(CodeListField { segments: segments.clone(), list_name: list.into() });
    }
    let definition = node["$ref"].as_str().and_then(|it| root.pointer(it.strip_prefix('#')?));
    if let Some(definition) = definition {
        collect(root, definition, segments, coded_fields);
    }
    let fields = node["properties"].as_object().into_iter().flatten();
    let fields = fields.map(|(name, node)| (name.as_str(), node));
    for (name, child) in fields.chain(node.get("items").map(|items| (ANY_ENTRY, items))) {
        segments.push(name.into());
        collect(root, child, segments, coded_fields);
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
    if name == ANY_ENTRY {
        for (index, entry) in value.as_array().into_iter().flatten().enumerate() {
            visit(entry, &JsonPath::Entry(path, index), rest, visitor);
        }
    } else if let Some(field) = value.get(name) {
        visit(field, &JsonPath::Field(path, name), rest, visitor);
    }
}
