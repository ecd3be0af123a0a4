//! The schema keyword `x-codes`, which marks the fields whose values come from a code list.

use serde_json::Value;

use crate::{
    place::Way,
    problem::{Fault, Problems, quoted},
    tables::InForce,
};

/// Places of one schema that have codes.
pub(crate) struct Coded(Vec<(Vec<String>, String)>);

impl Coded {
    /// Of a schema, whose definitions do not contain themselves.
    pub(crate) fn of(schema: &Value) -> Coded {
        let mut found = Vec::new();
        collect(schema, schema, &mut Vec::new(), &mut found);
        Coded(found)
    }

    /// Adds the codes of a record that are not in their lists.
    pub(crate) fn check(&self, record: &Value, tables: &InForce<'_>, problems: &mut Problems) {
        for (names, list) in &self.0 {
            visit(record, &Way::Root, names, &mut |value, way| {
                let Some(code) = value.as_str() else { return };
                if let Some(refusal) = tables.refusal(list, code) {
                    let hint = format!("{} {refusal}", quoted(code));
                    problems.add(way.pointer(), Fault::UnknownCode, hint);
                } else if let Some(hint) = tables.missing(list) {
                    problems.add(way.pointer(), Fault::TableMissing, hint);
                }
            });
        }
    }
}

/// What stands for all entries of a list.
const ENTRIES: &str = "*";

/// Adds the places at and below a node of a schema: their names, and the list.
fn collect(
    root: &Value,
    node: &Value,
    names: &mut Vec<String>,
    found: &mut Vec<(Vec<String>, String)>,
) {
    if let Some(list) = node["x-codes"].as_str() {
        found.push((names.clone(), list.into()));
    }
    let definition = node["$ref"].as_str().and_then(|it| root.pointer(it.strip_prefix('#')?));
    if let Some(definition) = definition {
        collect(root, definition, names, found);
    }
    let fields = node["properties"].as_object().into_iter().flatten();
    let fields = fields.map(|(name, node)| (name.as_str(), node));
    for (name, below) in fields.chain(node.get("items").map(|items| (ENTRIES, items))) {
        names.push(name.into());
        collect(root, below, names, found);
        names.pop();
    }
}

/// Calls for every value at a place.
fn visit(value: &Value, way: &Way<'_>, names: &[String], call: &mut impl FnMut(&Value, &Way<'_>)) {
    let Some((name, rest)) = names.split_first() else { return call(value, way) };
    if name == ENTRIES {
        for (index, entry) in value.as_array().into_iter().flatten().enumerate() {
            visit(entry, &Way::Entry(way, index), rest, call);
        }
    } else if let Some(field) = value.get(name) {
        visit(field, &Way::Field(way, name), rest, call);
    }
}
