//! Verifies a file written by `record export`. Every field of the document must equal the field
//! that its owner notarized.

use std::collections::{BTreeMap, BTreeSet};

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    commitment::{Disclosure, Field, Record, RecordType, Secret},
    proof::ProofBundle,
};
use precinto_server::keyfile;
use serde::Serialize;

use super::{listed::RevealedFields, record, refusal_failure, shown::ShownClaim};
use crate::{
    commands::record::export::{ExportedRecord, FORMAT},
    exit::Failure,
    output,
};

/// Maximum size of an exported file. This is enough for the largest record with its disclosure and
/// its proof.
pub(super) const MAX_BYTES: usize = 64 * 1024 * 1024;

/// Maximum number of altered fields in the text output.
const MAX_SHOWN: usize = 50;

/// Result of comparing the document with the notarized version.
#[derive(Debug, Serialize)]
pub(super) struct ShownRecord {
    #[serde(rename = "type")]
    record_type: String,
    /// The record's type, and its notarized values by JSON pointer.
    #[serde(skip)]
    notarized: (RecordType, BTreeMap<String, serde_json::Value>),
    pub(super) member: String,
    pub(super) id: String,
    /// The version number.
    pub(super) number: u32,
    /// The reference that the owner assigned to the record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reference: Option<String>,
    /// Number of notarized fields.
    fields: usize,
    /// Whether this is the newest document of the record, and the record is not withdrawn.
    pub(super) current: bool,
    /// The fields that differ from the notarized version.
    altered: Vec<AlteredField>,
}

/// A field whose value in the file differs from the notarized value. A value is `None` if the field
/// is missing on that side: in the notarized version, or in the file.
#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize)]
struct AlteredField {
    pointer: String,
    notarized: Option<serde_json::Value>,
    /// The value in the file.
    found: Option<serde_json::Value>,
}

fn invalid(reason: impl std::fmt::Display) -> Failure {
    let hint = "ask the record's owner for the file that `precinto record export` writes";
    Failure::failed("proof-refused", format!("PROVES NOTHING: {reason}"), hint)
}

fn decode_base64(name: &str, text: &str) -> Result<Vec<u8>, Failure> {
    Base64::decode_vec(text).map_err(|_| invalid(format!("the field {name} is not base64")))
}

/// Reads a JSON file as an exported record and its proof. Returns `None` for a file that is not
/// JSON.
pub(super) fn read(file: &[u8]) -> Result<Option<(ExportedRecord, ProofBundle)>, Failure> {
    let file = file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file);
    if !file.trim_ascii_start().starts_with(b"{") {
        return Ok(None);
    }
    let exported: ExportedRecord = serde_json::from_slice(file)
        .map_err(|error| invalid(format!("the file is not a record with its proof ({error})")))?;
    if exported.format != FORMAT {
        return Err(super::later_format_failure(&exported.format));
    }
    let bundle = ProofBundle::decode(&decode_base64("proof", &exported.proof)?);
    Ok(Some((exported, bundle.map_err(|error| refusal_failure(&error))?)))
}

/// Compares the document with the version in the verified proof. `contracts` maps contract names to
/// ids.
pub(super) fn compare(
    exported: &ExportedRecord,
    shown_claims: &[ShownClaim],
    contracts: &BTreeMap<String, u32>,
) -> Result<ShownRecord, Failure> {
    let ExportedRecord { member, id, version: number, .. } = exported;
    let record_type: RecordType = exported.record_type.parse().map_err(invalid)?;
    let disclosure =
        Disclosure::decode(&decode_base64("disclosure", &exported.disclosure)?).map_err(invalid)?;
    let secret = Secret::new(*keyfile::parse(&exported.secret).map_err(invalid)?);
    let fields = disclosure.fields.into_iter().map(|it| it.field).collect();
    let notarized = Record::new(record_type, disclosure.schema, fields).map_err(invalid)?;
    // Recompute the commitment from exactly the disclosed fields. If it equals the commitment on
    // the ledger, no field is omitted. The disclosure's Merkle path alone cannot prove that.
    let commitment = notarized.commit(&secret).to_hex();

    // Fail here if the contract's id is unknown. Otherwise the error below would wrongly say that
    // the proof lacks the version.
    if let Some(name) = precinto_records::contract(record_type) {
        super::trust::contract_id(contracts, name)?;
    }
    let versions = record::versions_of(shown_claims, record_type, member, id);
    let (Some(version), Some(newest)) = (
        versions.iter().find(|it| it.number == *number),
        versions.iter().max_by_key(|it| it.number),
    ) else {
        return Err(invalid(format!("the proof does not show version {number} of this record")));
    };
    if version.commitment != commitment {
        return Err(invalid(
            "the disclosure and the secret do not match the commitment of this version",
        ));
    }
    let in_file =
        Record::read(record_type, disclosure.schema, exported.record.get()).map_err(|error| {
            Failure::failed("record-altered", format!("ALTERED: {error}"), ALTERED_RECORD_HINT)
        })?;
    let values = notarized.fields().iter().map(|it| (it.pointer.clone(), record::json(&it.value)));
    Ok(ShownRecord {
        record_type: record_type.name().into(),
        notarized: (record_type, values.collect()),
        member: member.clone(),
        id: id.clone(),
        number: *number,
        reference: reference(notarized.fields()),
        fields: notarized.fields().len(),
        current: newest.commitment == commitment && newest.withdrawn.is_none(),
        altered: differences(notarized.fields(), in_file.fields()),
    })
}

/// Returns the owner's own name for the record: its field `reference` or `number`.
fn reference(fields: &[Field]) -> Option<String> {
    let field =
        fields.iter().find(|it| ["/reference", "/number"].contains(&it.pointer.as_str()))?;
    record::json(&field.value).as_str().map(Into::into)
}

const ALTERED_RECORD_HINT: &str =
    "do not rely on this document; ask the record's owner for a new export";

fn differences(notarized: &[Field], in_file: &[Field]) -> Vec<AlteredField> {
    let [notarized, in_file]: [BTreeMap<_, _>; 2] = [notarized, in_file]
        .map(|fields| fields.iter().map(|it| (&it.pointer, &it.value)).collect());
    let pointers: BTreeSet<_> = notarized.keys().chain(in_file.keys()).collect();
    let altered = pointers.into_iter().filter(|it| notarized.get(**it) != in_file.get(**it));
    let describe = |pointer: &&String| AlteredField {
        pointer: (*pointer).clone(),
        notarized: notarized.get(*pointer).map(|it| record::json(it)),
        found: in_file.get(*pointer).map(|it| record::json(it)),
    };
    altered.map(describe).collect()
}

impl ShownRecord {
    /// Fails if any field is altered.
    pub(super) fn check(&self) -> Result<(), Failure> {
        let Some(first) = self.altered.first() else { return Ok(()) };
        let count = self.altered.len();
        let first = &first.pointer;
        let message = format!(
            "ALTERED: the document differs from the notarized record (fields: {count}, first {first:?})"
        );
        Err(Failure::failed("record-altered", message, ALTERED_RECORD_HINT))
    }

    /// Returns the fields as the owner notarized them, whatever the exported document says.
    pub(super) fn revealed(&self) -> RevealedFields<'_> {
        let ShownRecord { notarized: (record_type, fields), member, id, number, .. } = self;
        RevealedFields { record_type: *record_type, member, id, number: *number, fields }
    }

    pub(super) fn print(&self) {
        let ShownRecord { record_type, member, number, fields, .. } = self;
        if self.altered.is_empty() {
            output::line(format_args!(
                "GENUINE: the document is version {number} of this {record_type} as {member} notarized it, complete with \
                 all {fields} fields"
            ));
        }
        for AlteredField { pointer, notarized, found: in_file } in
            self.altered.iter().take(MAX_SHOWN)
        {
            let [notarized, in_file] = [notarized, in_file]
                .map(|it| it.as_ref().map_or("nothing".into(), ToString::to_string));
            output::line(format_args!(
                "ALTERED {pointer:?}: the file has {in_file}, {member} notarized {notarized}"
            ));
        }
        if self.altered.len() > MAX_SHOWN {
            output::line(format_args!("... and {} more", self.altered.len() - MAX_SHOWN));
        }
        if !self.current {
            output::line(format_args!("NOT CURRENT: the record was corrected or withdrawn later"));
        }
    }
}
