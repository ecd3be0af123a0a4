//! Rules for fields that have the same meaning in every record: identifiers, conveyances and HS
//! codes.

use precinto_protocol::{
    aeo::{Scheme, identifier::IdentifierError},
    records::ConsignmentScheme,
};
use serde_json::Value;

use crate::{
    conveyances::Conveyances,
    json_node::{JsonNode, JsonPath},
    problem::{Fault, Problems, quoted},
    tables::TablesInForce,
};

/// Editions of the Harmonized System that the WCO has published.
pub(crate) const HS_EDITIONS: [&str; 9] =
    ["1988", "1992", "1996", "2002", "2007", "2012", "2017", "2022", "2028"];

/// The method of [`Scheme`] that validates operators' identifiers.
pub(crate) type NormalizeIdentifier = fn(Scheme, &str) -> Result<String, IdentifierError>;

pub(super) fn check(
    record: &JsonNode<'_>,
    tables: &TablesInForce<'_>,
    normalize: NormalizeIdentifier,
    problems: &mut Problems,
) {
    let edition = record.text("hs_edition");
    if edition.is_some_and(|edition| !HS_EDITIONS.contains(&edition)) {
        let hint = format!("is not a valid HS edition; valid editions: {}", HS_EDITIONS.join(", "));
        problems.add(record.pointer_to("hs_edition"), Fault::UnknownCode, hint);
    }
    visit(record.value, &JsonPath::Root, &mut |node| {
        check_identifier(node, normalize, problems);
        check_hs(node, edition, tables, problems);
    });
    for problem in Conveyances::read(record).problems {
        problems.add(problem.pointer, problem.code, problem.hint);
    }
}

/// Calls `visitor` for every object with an identifier or an HS code, parents before children.
fn visit(value: &Value, path: &JsonPath<'_>, visitor: &mut impl FnMut(&JsonNode<'_>)) {
    match value {
        Value::Object(fields) => {
            if fields.contains_key("scheme") || fields.contains_key("hs") {
                visitor(&JsonNode { value, pointer: path.pointer() });
            }
            for (name, value) in fields {
                visit(value, &JsonPath::Field(path, name), visitor);
            }
        }
        Value::Array(entries) => {
            for (index, value) in entries.iter().enumerate() {
                visit(value, &JsonPath::Entry(path, index), visitor);
            }
        }
        _ => {}
    }
}

/// Validates an identifier, which is any object with `scheme` and `value`.
fn check_identifier(node: &JsonNode<'_>, normalize: NormalizeIdentifier, problems: &mut Problems) {
    let (Some(scheme), Some(value)) = (node.text("scheme"), node.text("value")) else { return };
    let normalized = match (scheme.parse::<Scheme>(), scheme.parse::<ConsignmentScheme>()) {
        (Ok(scheme), _) => normalize(scheme, value),
        (_, Ok(scheme)) => scheme.normalize(value),
        _ => return,
    };
    let Err(error) = normalized else { return };
    let value = quoted(value);
    let (code, hint) = match error {
        IdentifierError::Shape { expected, .. } => {
            (Fault::WrongForm, format!("{value} is not a valid {scheme}: expected {expected}"))
        }
        IdentifierError::CheckDigit { .. } => {
            let hint = format!("{value} is not valid: wrong check digit");
            (Fault::CheckDigit, hint)
        }
    };
    problems.add(node.pointer_to("value"), code, hint);
}

/// Checks that an HS code exists in the edition that the record names.
fn check_hs(
    node: &JsonNode<'_>,
    edition: Option<&str>,
    tables: &TablesInForce<'_>,
    problems: &mut Problems,
) {
    // The `hs` field is either a code, or an officer's verdict on a declared code. A verdict holds
    // the correct code in its `found` field.
    let code = node.field("hs").map(|hs| hs.field("found").unwrap_or(hs));
    let Some(JsonNode { value: Value::String(code), pointer }) = code else { return };
    let Some(edition) = edition else {
        let hint = "missing: the HS edition as text, which is required when HS codes are used";
        return problems.add("/hs_edition", Fault::Missing, hint);
    };
    let chapter = code.get(..2).unwrap_or(code);
    let table_name = ["hs-", edition].concat();
    let unknown_code_hint = tables
        .unknown_code_hint("hs-chapters", chapter)
        .or_else(|| tables.unknown_code_hint(&table_name, code));
    if unknown_code_hint.is_some() {
        let hint = format!("{} is not in the Harmonized System of {edition}", quoted(code));
        problems.add(pointer, Fault::UnknownCode, hint);
    } else if let Some(hint) = tables.missing_list_hint(&table_name) {
        problems.add(pointer, Fault::TableMissing, hint);
    }
}
