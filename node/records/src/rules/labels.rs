//! Validation rules for labels: each must be in the published table that the record's `taxonomy`
//! refers to.

use crate::{
    MAX_PROBLEMS,
    json_node::JsonNode,
    nearest,
    problem::{Fault, Problems, quoted},
    tables::TablesInForce,
};

/// Maximum length of a label, in bytes. The schema stage already reports longer labels.
const MAX_LABEL_BYTES: usize = 64;

/// Similar labels are suggested only if the taxonomy has at most this many. Nobody types the labels
/// of a larger taxonomy from memory.
const MAX_LABELS_FOR_SUGGESTIONS: usize = 1000;

/// Maximum number of labels that a hint lists.
const MAX_LISTED_LABELS: usize = 20;

pub(super) fn check(record: &JsonNode<'_>, tables: &TablesInForce<'_>, problems: &mut Problems) {
    let Some(taxonomy) = record.field("taxonomy") else { return };
    let table_version = taxonomy.text("table").zip(taxonomy.text("version"));
    let Some((table, version)) = table_version else { return };
    let Some(versions) = tables.taxonomy(table) else { return };
    let Some(labels_if_known) = versions.get(version) else {
        let known_versions = versions.keys().map(String::as_str).collect::<Vec<_>>().join(", ");
        let hint = format!("is not a known version of {table}; known versions: {known_versions}");
        return problems.add(taxonomy.pointer_to("version"), Fault::UnknownCode, hint);
    };
    if let Some(hint) = tables.missing_taxonomy_hint(table, version)
        && record.entries("annotations").next().is_some()
    {
        return problems.add(taxonomy.pointer_to("version"), Fault::TableMissing, hint);
    }
    let Some(labels) = labels_if_known else { return };
    let known: Vec<&str> = labels.iter().map(String::as_str).collect();
    let used_labels =
        record.entries("annotations").filter_map(|entry| Some((entry.text("label")?, entry)));
    let unknown_labels =
        used_labels.filter(|(label, _)| label.len() <= MAX_LABEL_BYTES && !labels.contains(*label));
    for (label, annotation) in unknown_labels.take(MAX_PROBLEMS) {
        let advice = advice(label, &known);
        let hint = format!("{} is not a label of {table} {version}; {advice}", quoted(label));
        problems.add(annotation.pointer_to("label"), Fault::UnknownCode, hint);
    }
}

/// Returns advice for an unknown label: similar labels, all labels, or how to download them.
fn advice(label: &str, known: &[&str]) -> String {
    let suggestions =
        if known.len() <= MAX_LABELS_FOR_SUGGESTIONS { nearest(label, known) } else { Vec::new() };
    if !suggestions.is_empty() {
        format!("did you mean {}?", suggestions.join(" or "))
    } else if known.len() <= MAX_LISTED_LABELS {
        format!("valid labels: {}", known.join(", "))
    } else {
        format!("the table has {} labels: download them with `precinto table fetch`", known.len())
    }
}
