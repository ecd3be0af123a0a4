//! Explains schema violations in plain words, using the titles, descriptions and examples in the
//! schema itself.

use jsonschema::{ValidationError, error::ValidationErrorKind as Kind};
use serde_json::Value;

use crate::{
    json_node::child_pointer,
    problem::{Fault, Problems, format_for_hint},
};

/// Adds the validation errors that explain a violation of `schema`.
pub(crate) fn explain(schema: &Value, violation: &ValidationError<'_>, problems: &mut Problems) {
    let pointer = violation.instance_path().as_str();
    let keyword_path = violation.schema_path().as_str();
    let subschema =
        keyword_path.rsplit_once('/').and_then(|(path, _)| schema.pointer(path)).unwrap_or(schema);
    let expected = || describe_expected(subschema);
    let value = violation.instance();
    let (code, hint) = match violation.kind() {
        Kind::Required { property } => {
            let name = property.as_str().unwrap_or_default();
            let hint = format!("missing: {}", title(schema, keyword_path, name));
            return problems.add(child_pointer(pointer, name), Fault::Missing, hint);
        }
        Kind::AdditionalProperties { unexpected } => {
            let fields = subschema["properties"].as_object().into_iter().flatten();
            let fields: Vec<&str> = fields.map(|(name, _)| name.as_str()).collect();
            let hint = format!("is not a known field; allowed fields: {}", fields.join(", "));
            for name in unexpected {
                problems.add(child_pointer(pointer, name), Fault::UnknownField, hint.as_str());
            }
            return;
        }
        Kind::Type { .. } => {
            let kind = subschema["type"].as_str().unwrap_or_default();
            let kind = if kind == "string" { "text in quotes" } else { kind };
            (Fault::WrongType, format!("must be {kind}: {}", expected()))
        }
        Kind::Format { format } if format.starts_with("date") && is_before_1970(value) => (
            Fault::WrongForm,
            format!(
                "{}: the year must be 1970 or later, and that of the recorded event 1990 or later",
                format_for_hint(value)
            ),
        ),
        Kind::Pattern { pattern } if pattern.contains("{1,9}") && has_ten_decimals(value) => (
            Fault::WrongForm,
            format!(
                "{} has more than 9 decimals: round it, in an import with `round = 9` in the mapping",
                format_for_hint(value)
            ),
        ),
        Kind::Pattern { .. } | Kind::Format { .. } => {
            (Fault::WrongForm, format!("{}: {}", format_for_hint(value), expected()))
        }
        Kind::Enum { options } => {
            let options: Vec<&str> =
                options.as_array().into_iter().flatten().filter_map(Value::as_str).collect();
            let reason = subschema["description"]
                .as_str()
                .map(|reason| format!("; {reason}"))
                .unwrap_or_default();
            let hint =
                format!("{} is not one of {}{reason}", format_for_hint(value), options.join(", "));
            (Fault::UnknownValue, hint)
        }
        Kind::MaxLength { limit } | Kind::MaxItems { limit } | Kind::MaxProperties { limit } => (
            Fault::TooLong,
            format!("has too many {} (at most {limit}): {}", length_unit(value), expected()),
        ),
        Kind::MinLength { limit } | Kind::MinItems { limit } | Kind::MinProperties { limit } => (
            Fault::TooShort,
            format!("has too few {} (at least {limit}): {}", length_unit(value), expected()),
        ),
        Kind::Minimum { limit } => {
            (Fault::OutOfRange, format!("must be at least {limit}: {}", expected()))
        }
        Kind::Maximum { limit } => {
            (Fault::OutOfRange, format!("must be at most {limit}: {}", expected()))
        }
        Kind::UniqueItems => {
            (Fault::EntryTwice, "contains a duplicate entry: remove the duplicate".into())
        }
        // Only the `not` keyword remains. Our schemas use it to forbid combinations of fields.
        _ => (Fault::Contradiction, expected()),
    };
    problems.add(pointer, code, hint);
}

/// Returns whether a string starts like a date that the ledger cannot represent. Older systems
/// write 1900-01-01 for "unknown".
fn has_ten_decimals(value: &Value) -> bool {
    let fraction = value.as_str().and_then(|it| it.split_once('.')).map(|(_, fraction)| fraction);
    fraction.is_some_and(|it| it.len() >= 10 && it.bytes().all(|digit| digit.is_ascii_digit()))
}

fn is_before_1970(value: &Value) -> bool {
    let year = value.as_str().and_then(|it| it.split_once('-')).map(|(year, _)| year);
    year.is_some_and(|digits| {
        digits.len() == 4 && digits.parse().is_ok_and(|year: u16| year < 1970)
    })
}

/// Returns the unit in which the length of a value is counted.
fn length_unit(value: &Value) -> &'static str {
    if value.is_string() { "characters" } else { "entries" }
}

/// Describes the value that a schema node expects, with an example if the node has one.
fn describe_expected(node: &Value) -> String {
    let words = node["description"].as_str().or(node["title"].as_str()).unwrap_or("see the schema");
    match node["examples"][0].as_str() {
        Some(example) => format!("{words}; for example {example:?}"),
        None => words.into(),
    }
}

/// Returns the title of a required field. Searches from the schema node that requires the field up
/// to the root, and falls back to the field's name.
fn title<'s>(schema: &'s Value, keyword_path: &str, name: &'s str) -> &'s str {
    let ancestor_paths = keyword_path.match_indices('/').map(|(end, _)| &keyword_path[..end]).rev();
    let titles = ancestor_paths
        .filter_map(|path| schema.pointer(path)?["properties"][name]["title"].as_str());
    titles.into_iter().next().unwrap_or(name)
}
