//! The link between record types and their contracts: public facts, calls and versions.

use precinto_protocol::{
    agreements::ScopeFacts,
    cbor::{self, CborError},
    hash::Hash,
    records::{
        ControlFacts, Correct, DetailFacts, DocumentFacts, ModelFacts, ModelStatus, Notarize,
        RecordId, ReferenceFacts, TableFacts, Version, control, details, document, model,
        reference, table,
    },
};

use crate::{Record, RecordType};

/// The public facts of a record of any type.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Facts {
    /// Facts of a control result.
    Control(ControlFacts),
    /// Facts of reference data.
    Reference(ReferenceFacts),
    /// Facts of an operator's details.
    Details(DetailFacts),
    /// Facts of a trade document.
    Document(DocumentFacts),
    /// Facts of a reference table.
    Table(TableFacts),
    /// Facts of a risk model.
    Model(ModelFacts),
}

/// The record types that members can file and share under agreements.
pub const FILEABLE_TYPES: [RecordType; 5] = [
    RecordType::Aeo,
    RecordType::ControlResult,
    RecordType::ReferenceData,
    RecordType::ReferenceTable,
    RecordType::Document,
];

/// All types of notarized records: the types in [`FILEABLE_TYPES`], plus models, which stay with
/// the member that owns them.
pub const NOTARIZED_TYPES: [RecordType; 6] = [
    RecordType::Aeo,
    RecordType::ControlResult,
    RecordType::ReferenceData,
    RecordType::ReferenceTable,
    RecordType::Document,
    RecordType::Model,
];

/// The data that the ledger stores for a new record version, apart from its facts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct VersionHeader {
    /// The record's id.
    pub id: RecordId,
    /// Commitment of the private record.
    pub commitment: Hash,
    /// Hash of the record's schema.
    pub schema: Hash,
    /// Lookup tags, sorted, unique.
    pub tags: Vec<Hash>,
    /// Number of the version that this version supersedes.
    pub supersedes: Option<u32>,
    /// Pseudonym of the approver, if the version needed four-eyes approval.
    pub approved_by: Option<[u8; 16]>,
}

/// Returns the contract that tracks records of this type, or `None` if the type is not in
/// [`NOTARIZED_TYPES`].
pub fn contract(record_type: RecordType) -> Option<&'static str> {
    match record_type {
        RecordType::ControlResult => Some(control::CONTRACT),
        RecordType::ReferenceData => Some(reference::CONTRACT),
        RecordType::Aeo => Some(details::CONTRACT),
        RecordType::ReferenceTable => Some(table::CONTRACT),
        RecordType::Document => Some(document::CONTRACT),
        RecordType::Model => Some(model::CONTRACT),
    }
}

/// Decodes a version as the contract of its record type stores it.
///
/// # Errors
/// If the bytes are not a valid version of that contract.
pub fn decode_version(record_type: RecordType, bytes: &[u8]) -> Result<Version<Facts>, CborError> {
    match record_type {
        RecordType::ControlResult => Ok(cbor::decode::<Version<_>>(bytes)?.map(Facts::Control)),
        RecordType::ReferenceData => Ok(cbor::decode::<Version<_>>(bytes)?.map(Facts::Reference)),
        RecordType::Aeo => Ok(cbor::decode::<Version<_>>(bytes)?.map(Facts::Details)),
        RecordType::ReferenceTable => Ok(cbor::decode::<Version<_>>(bytes)?.map(Facts::Table)),
        RecordType::Document => Ok(cbor::decode::<Version<_>>(bytes)?.map(Facts::Document)),
        RecordType::Model => Ok(cbor::decode::<Version<_>>(bytes)?.map(Facts::Model)),
    }
}

/// Encodes a version in the format that [`decode_version`] reads.
pub fn encode_version(version: Version<Facts>) -> Vec<u8> {
    match version.facts.clone() {
        Facts::Control(facts) => cbor::encode(&version.map(|_| facts)),
        Facts::Reference(facts) => cbor::encode(&version.map(|_| facts)),
        Facts::Details(facts) => cbor::encode(&version.map(|_| facts)),
        Facts::Table(facts) => cbor::encode(&version.map(|_| facts)),
        Facts::Document(facts) => cbor::encode(&version.map(|_| facts)),
        Facts::Model(facts) => cbor::encode(&version.map(|_| facts)),
    }
}

impl Record {
    /// Returns the public facts that the record's [`contract`] stores. Returns `None` if a field
    /// that they need is missing, as in a partial record.
    pub fn facts(&self) -> Option<Facts> {
        match self.schema().record_type {
            RecordType::ControlResult => self.control_facts().map(Facts::Control),
            RecordType::ReferenceData => self.reference_facts().map(Facts::Reference),
            RecordType::Aeo => {
                let number = self.reference()?.into();
                Some(Facts::Details(DetailFacts { number }))
            }
            RecordType::ReferenceTable => self.table_facts().map(Facts::Table),
            RecordType::Document => self.document_facts().map(Facts::Document),
            RecordType::Model => Some(Facts::Model(ModelFacts { status: ModelStatus::Candidate })),
        }
    }
}

impl Facts {
    /// Returns the facts that decide whether a sharing agreement covers a record. `recorded_ms` is
    /// the record's ledger time. The result has only facts that the record itself states. For an
    /// `aeo` record, the caller must add the facts about the authorization from the ledger.
    pub fn scope(&self, recorded_ms: u64) -> ScopeFacts<'_> {
        // The HS chapter 0 means that the record has no single chapter.
        let (chapter, categories) = match self {
            Facts::Control(facts) => (facts.chapter, &facts.categories[..]),
            Facts::Reference(facts) => (0, &facts.categories[..]),
            Facts::Details(_) | Facts::Document(_) | Facts::Table(_) | Facts::Model(_) => {
                (0, &[][..])
            }
        };
        ScopeFacts { chapter, categories, recorded_ms, ..ScopeFacts::default() }
    }

    /// Returns the contract method that records a version with these facts, and its encoded
    /// arguments.
    pub fn into_contract_call(self, header: VersionHeader) -> (&'static str, Vec<u8>) {
        match self {
            Facts::Control(facts) => call(header, facts),
            Facts::Reference(facts) => call(header, facts),
            Facts::Details(facts) => call(header, facts),
            Facts::Document(facts) => call(header, facts),
            Facts::Table(facts) => call(header, facts),
            // Ignore `supersedes`, because a model card cannot be corrected. The contract refuses a
            // second card with the same name.
            Facts::Model(facts) => call(VersionHeader { supersedes: None, ..header }, facts),
        }
    }
}

fn call<F: minicbor::Encode<()>>(header: VersionHeader, facts: F) -> (&'static str, Vec<u8>) {
    let VersionHeader { id, commitment, schema, tags, supersedes, approved_by } = header;
    let version = Notarize { id, commitment, schema, tags, facts, approved_by };
    match supersedes {
        None => ("notarize", cbor::encode(&version)),
        Some(supersedes) => ("correct", cbor::encode(&Correct { supersedes, version })),
    }
}
