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

/// Facts of a record of any of these kinds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Facts {
    /// Of a control result.
    Control(ControlFacts),
    /// Of reference data.
    Reference(ReferenceFacts),
    /// Of an operator's details.
    Details(DetailFacts),
    /// Of what a document says.
    Document(DocumentFacts),
    /// Of what a reference table is.
    Table(TableFacts),
    /// Of a risk model.
    Model(ModelFacts),
}

/// Types of records that are filed, and shared under agreements.
pub const FILED: [RecordType; 5] = [
    RecordType::Aeo,
    RecordType::ControlResult,
    RecordType::ReferenceData,
    RecordType::ReferenceTable,
    RecordType::Document,
];

/// All types of notarized records: those that are [`FILED`], and models, which stay with their member.
pub const NOTARIZED: [RecordType; 6] = [
    RecordType::Aeo,
    RecordType::ControlResult,
    RecordType::ReferenceData,
    RecordType::ReferenceTable,
    RecordType::Document,
    RecordType::Model,
];

/// What a new version of a record is on the ledger, but for its facts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Stated {
    /// The record's id.
    pub id: RecordId,
    /// Commitment of the private record.
    pub commitment: Hash,
    /// Hash of its schema.
    pub schema: Hash,
    /// Lookup tags, sorted, unique.
    pub tags: Vec<Hash>,
    /// Number of the version that it supersedes.
    pub supersedes: Option<u32>,
    /// Pseudonym of the second person, if one had to approve it.
    pub approved_by: Option<[u8; 16]>,
}

/// The contract that keeps track of records of this type; `None` unless it is [`NOTARIZED`].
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

/// A version as the contract of its record type keeps it.
///
/// # Errors
/// If it is none of that contract.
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

/// The bytes of a version, as [`decode_version`] reads them.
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
    /// What the ledger may know of it; `None` of types without a [`contract`].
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
    /// What agreements on sharing go by, of a record that was recorded at this time: all that the record says itself. What
    /// details of an operator belong to is for the ledger to say.
    pub fn scope(&self, recorded_ms: u64) -> ScopeFacts<'_> {
        let (chapter, categories) = match self {
            Facts::Control(facts) => (facts.chapter, &facts.categories[..]),
            Facts::Reference(facts) => (0, &facts.categories[..]),
            Facts::Details(_) | Facts::Document(_) | Facts::Table(_) | Facts::Model(_) => {
                (0, &[][..])
            }
        };
        ScopeFacts { chapter, categories, recorded_ms, ..ScopeFacts::default() }
    }

    /// The method that puts a version with these facts on the ledger, and its arguments.
    pub fn call(self, stated: Stated) -> (&'static str, Vec<u8>) {
        match self {
            Facts::Control(facts) => call(stated, facts),
            Facts::Reference(facts) => call(stated, facts),
            Facts::Details(facts) => call(stated, facts),
            Facts::Document(facts) => call(stated, facts),
            Facts::Table(facts) => call(stated, facts),
            // A card cannot be corrected; the contract refuses a second card of the same name.
            Facts::Model(facts) => call(Stated { supersedes: None, ..stated }, facts),
        }
    }
}

fn call<F: minicbor::Encode<()>>(stated: Stated, facts: F) -> (&'static str, Vec<u8>) {
    let Stated { id, commitment, schema, tags, supersedes, approved_by } = stated;
    let version = Notarize { id, commitment, schema, tags, facts, approved_by };
    match supersedes {
        None => ("notarize", cbor::encode(&version)),
        Some(supersedes) => ("correct", cbor::encode(&Correct { supersedes, version })),
    }
}
