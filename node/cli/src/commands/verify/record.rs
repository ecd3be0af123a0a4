//! The notarized records in a proof, and the fields that their owners disclose.

use std::collections::BTreeMap;

use precinto_protocol::{
    cbor,
    commitment::{RecordType, Value},
    proof::{Listing, ProofBundle, Record, RecordValue},
    records::{
        self, AnyFacts, Category, ControlFacts, DetailFacts, DocumentFacts, ModelFacts,
        ReferenceFacts, TableFacts, Version, control, details, document, model, reference, table,
    },
};
use serde::Serialize;

use super::{listed::RevealedFields, shown::ShownClaim};
use crate::output;

type Facts = BTreeMap<&'static str, String>;

/// A notarized version of a private record.
#[derive(Clone, Debug, Serialize)]
pub(super) struct ShownVersion {
    #[serde(skip)]
    pub(super) contract: String,
    pub(super) member: String,
    pub(super) id: String,
    pub(super) number: u32,
    pub(super) commitment: String,
    schema: String,
    /// The record's public facts, by name.
    pub(super) facts: Facts,
    pub(super) recorded_ms: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) withdrawn: Option<&'static str>,
}

impl ShownVersion {
    /// Whether this is a version of the given record. The contract must match too. Otherwise an
    /// owner could make a withdrawn record look current, by notarizing the same id and commitment
    /// again in another contract.
    fn is_of(&self, contract: &str, member: &str, id: &str) -> bool {
        self.contract == contract && self.member == member && self.id == id
    }

    /// Says whether this version is current, given all known versions of its record.
    pub(super) fn status<'a>(&'a self, versions: impl Iterator<Item = &'a ShownVersion>) -> String {
        let record_versions =
            versions.filter(|it| it.is_of(&self.contract, &self.member, &self.id));
        let newest = record_versions.max_by_key(|it| it.number).unwrap_or(self);
        match newest.withdrawn {
            Some(reason) => format!("NOT CURRENT: WITHDRAWN ({reason})"),
            None if newest.commitment == self.commitment => "NOTARIZED, and current".into(),
            None => format!("NOT CURRENT: CORRECTED by version {}", newest.number),
        }
    }
}

/// Returns the proven versions of one record.
pub(super) fn versions_of<'a>(
    shown: &'a [ShownClaim],
    record_type: RecordType,
    member: &str,
    id: &str,
) -> Vec<&'a ShownVersion> {
    let Some(contract) = precinto_records::contract(record_type) else { return Vec::new() };
    let all_versions = shown.iter().flat_map(|claim| match claim {
        ShownClaim::Versions { versions } => &versions[..],
        _ => &[],
    });
    all_versions.filter(|it| it.is_of(contract, member, id)).collect()
}

/// Returns the name of the record type that a contract notarizes.
pub(super) fn record_type(contract: &str) -> Option<&'static str> {
    let mut record_types = precinto_records::NOTARIZED_TYPES.into_iter();
    record_types.find(|it| precinto_records::contract(*it) == Some(contract)).map(|it| it.name())
}

/// The disclosed fields of one version of a record.
#[derive(Debug, Serialize)]
pub(super) struct ShownFields {
    #[serde(skip)]
    record_type: RecordType,
    pub(super) member: String,
    pub(super) id: String,
    pub(super) number: u32,
    /// The values, by JSON pointer.
    pub(super) fields: BTreeMap<String, serde_json::Value>,
}

impl ShownFields {
    pub(super) fn as_revealed_fields(&self) -> RevealedFields<'_> {
        let ShownFields { record_type, member, id, number, fields } = self;
        RevealedFields { record_type: *record_type, member, id, number: *number, fields }
    }
}

/// Decodes the record versions in a listing of `contract`. Returns `None` if the listing holds
/// other data.
pub(super) fn versions(listing: &Listing, contract: &str) -> Option<Vec<ShownVersion>> {
    let kind = listing.prefix.components().next()?;
    if ![records::HISTORY, records::RECORD].contains(&kind.as_slice()) {
        return None;
    }
    let decode_version = match contract {
        control::CONTRACT => {
            |value: &[u8]| Some(shown_version(cbor::decode(value).ok()?, control_facts))
        }
        reference::CONTRACT => {
            |value: &[u8]| Some(shown_version(cbor::decode(value).ok()?, reference_facts))
        }
        details::CONTRACT => {
            |value: &[u8]| Some(shown_version(cbor::decode(value).ok()?, detail_facts))
        }
        document::CONTRACT => {
            |value: &[u8]| Some(shown_version(cbor::decode(value).ok()?, document_facts))
        }
        table::CONTRACT => {
            |value: &[u8]| Some(shown_version(cbor::decode(value).ok()?, table_facts))
        }
        model::CONTRACT => |value: &[u8]| Some(model_version(cbor::decode(value).ok()?)),
        _ => return None,
    };
    let decode_with_contract =
        |value| Some(ShownVersion { contract: contract.into(), ..decode_version(value)? });
    listing.records().iter().flat_map(encoded_values).map(decode_with_contract).collect()
}

/// Returns the values of an entry of the ledger's state. `Record` is not a private record here.
pub(super) fn encoded_values(record: &Record) -> Vec<&[u8]> {
    match &record.value {
        RecordValue::Plain(value) => vec![value],
        RecordValue::Log(entries) => entries.iter().map(|it| it.payload.as_slice()).collect(),
    }
}

fn shown_version<F>(version: Version<F>, facts: fn(&F) -> Facts) -> ShownVersion {
    ShownVersion {
        contract: String::new(),
        facts: facts(&version.facts),
        member: version.member,
        id: version.id.to_string(),
        number: version.number,
        commitment: version.commitment.to_hex(),
        schema: version.schema.to_hex(),
        recorded_ms: version.recorded_ms,
        withdrawn: version.withdrawn.map(|reason| reason.name()),
    }
}

fn control_facts(facts: &ControlFacts) -> Facts {
    BTreeMap::from([
        ("month", facts.month.to_string()),
        ("finding", facts.finding.to_string()),
        ("chapter", facts.chapter.to_string()),
        ("categories", category_names(&facts.categories)),
    ])
}

fn reference_facts(facts: &ReferenceFacts) -> Facts {
    BTreeMap::from([
        ("modality", facts.modality.to_string()),
        ("nature", facts.nature.to_string()),
        ("images", facts.images.to_string()),
        ("categories", category_names(&facts.categories)),
        ("annotation", facts.annotation.to_string()),
        ("licence", facts.licence.to_string()),
    ])
}

fn detail_facts(facts: &DetailFacts) -> Facts {
    BTreeMap::from([("number", facts.number.clone())])
}

fn document_facts(facts: &DocumentFacts) -> Facts {
    BTreeMap::from([("kind", facts.kind.to_string())])
}

fn table_facts(facts: &TableFacts) -> Facts {
    BTreeMap::from([("kind", facts.kind.to_string())])
}

fn model_version(model: Version<ModelFacts>) -> ShownVersion {
    let facts = BTreeMap::from([("status", model.facts.status.name_in(&model).into())]);
    ShownVersion { facts, ..shown_version(model, |_| Facts::new()) }
}

fn category_names(categories: &[Category]) -> String {
    categories.iter().map(|it| it.name()).collect::<Vec<_>>().join(", ")
}

/// The fields that a verified bundle discloses, if any.
pub(super) fn disclosed_fields(bundle: &ProofBundle) -> Option<ShownFields> {
    let Version::<AnyFacts> { member, id, number, .. } = bundle.disclosed().ok()??;
    let disclosure = bundle.disclosure.as_ref()?;
    let record_type = disclosure.record_type;
    let fields =
        disclosure.fields.iter().map(|it| (it.field.pointer.clone(), json(&it.field.value)));
    Some(ShownFields { record_type, member, id: id.to_string(), number, fields: fields.collect() })
}

pub(super) fn json(value: &Value) -> serde_json::Value {
    match value {
        Value::Text(text) => text.as_str().into(),
        Value::Bool(boolean) => (*boolean).into(),
        Value::Null => serde_json::Value::Null,
        Value::Integer(integer) => (*integer).into(),
        Value::EmptyList => serde_json::json!([]),
        Value::EmptyObject => serde_json::json!({}),
    }
}

/// Prints versions as text.
pub(super) fn print_versions(versions: &[ShownVersion]) {
    for version in versions {
        let withdrawn =
            version.withdrawn.map_or_else(String::new, |reason| format!(", withdrawn ({reason})"));
        let recorded = output::time(version.recorded_ms);
        output::line(format_args!(
            "Record {} of {}, version {}, recorded {recorded} UTC{withdrawn}",
            version.id, version.member, version.number
        ));
        for (name, fact) in version.facts.iter().filter(|(_, fact)| !fact.is_empty()) {
            output::line(format_args!("  {name}: {fact}"));
        }
    }
}

/// Prints disclosed fields as text.
pub(super) fn print_fields(disclosed: &ShownFields) {
    let ShownFields { member, id, number, fields, .. } = disclosed;
    output::line(format_args!("Fields of record {id}, version {number}, as {member} recorded it:"));
    for (pointer, value) in fields {
        output::line(format_args!("  {pointer:?}: {value}"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(contract: &str, number: u32, withdrawn: Option<&'static str>) -> ShownVersion {
        ShownVersion {
            contract: contract.into(),
            member: "uy-dna".into(),
            id: "01".into(),
            number,
            commitment: "02".into(),
            schema: String::new(),
            facts: Facts::new(),
            recorded_ms: 0,
            withdrawn,
        }
    }

    #[test]
    fn the_same_commitment_in_another_contract_hides_no_withdrawal() {
        let withdrawn = version(control::CONTRACT, 1, Some("error"));
        let decoy = version(reference::CONTRACT, 2, None);
        let status = withdrawn.status([&withdrawn, &decoy].into_iter());
        assert_eq!(status, "NOT CURRENT: WITHDRAWN (error)");

        let shown = [withdrawn, decoy].map(|it| ShownClaim::Versions { versions: vec![it] });
        let versions = versions_of(&shown, RecordType::ControlResult, "uy-dna", "01");
        assert_eq!(Vec::from_iter(versions.iter().map(|it| it.number)), [1]);
    }
}
