//! Records as answers show them.

use precinto_protocol::{hash::Hash, records::Version};
use precinto_records::{Delay, Facts, Problem};
use serde::Serialize;
use serde_json::value::RawValue;
use utoipa::ToSchema;

use crate::{
    error::ApiError,
    port::NodeError,
    records::{KeptRecord, Sharing},
};

/// Something wrong at one place of a document.
#[derive(Serialize, ToSchema)]
pub(crate) struct FaultAnswer {
    /// Where: a JSON pointer (RFC 6901).
    #[schema(example = "/lines/0/hs")]
    pointer: String,
    /// What, for programs.
    #[schema(example = "unknown-code")]
    code: &'static str,
    /// What, and what to do about it, for people.
    hint: String,
}

impl From<Problem> for FaultAnswer {
    fn from(problem: Problem) -> FaultAnswer {
        let Problem { pointer, code, hint } = problem;
        FaultAnswer { pointer, code: code.code(), hint }
    }
}

/// A version of a record.
#[derive(Serialize, ToSchema)]
pub(crate) struct RecordAnswer {
    /// The member that owns it.
    #[schema(example = "uy-dna")]
    member: String,
    /// Its id.
    id: String,
    /// Number of the version.
    version: u32,
    /// The transaction that put it on the ledger.
    transaction: String,
    /// When the ledger recorded it, milliseconds since 1970.
    recorded_ms: u64,
    /// Why it no longer counts; absent while it does.
    #[serde(skip_serializing_if = "Option::is_none")]
    withdrawn: Option<&'static str>,
    /// What the ledger has for all to see.
    public: PublicAnswer,
    /// How late it is; absent if the document that is here does not tell.
    #[serde(skip_serializing_if = "Option::is_none")]
    delay: Option<DelayAnswer>,
    /// The document as its author wrote it; absent if this node does not have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub(super) record: Option<Box<RawValue>>,
    /// Present and true if the document has only the fields that its owner shares.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    partial: bool,
    /// Terms of use of a partner's record; absent for own records.
    #[serde(skip_serializing_if = "Option::is_none")]
    sharing: Option<Sharing>,
}

/// How late a version of a record is, in milliseconds.
#[derive(Serialize, ToSchema)]
pub(crate) struct DelayAnswer {
    /// From the control, or the image, until it was entered in the administration's own system.
    entry_ms: u64,
    /// From then until it was on the ledger.
    recording_ms: u64,
}

impl From<Delay> for DelayAnswer {
    fn from(Delay { entry_ms, recording_ms }: Delay) -> DelayAnswer {
        DelayAnswer { entry_ms, recording_ms }
    }
}

/// What the ledger has of a record.
#[derive(Serialize, ToSchema)]
pub(crate) struct PublicAnswer {
    /// Commitment of the document.
    commitment: String,
    /// SHA-256 of the schema under which it is valid.
    schema: String,
    /// Lookup tags of the consignment's identifiers.
    tags: Vec<String>,
    /// Other members whose people signed it.
    endorsed_by: Vec<String>,
    /// Pseudonym of the second person of its owner, if one had to approve it.
    #[serde(skip_serializing_if = "Option::is_none")]
    approved_by: Option<String>,
    /// Facts that identify nobody.
    facts: FactsAnswer,
}

/// Facts on the ledger.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
pub(crate) enum FactsAnswer {
    /// Of a control result.
    Control {
        /// Month of the control, `YYYY-MM`.
        month: String,
        /// `conforming`, `minor`, `discrepancy` or `not-verified`.
        finding: &'static str,
        /// HS chapter of the goods; 0 for none or several.
        chapter: u8,
        /// Categories of what was irregular.
        categories: Vec<&'static str>,
    },
    /// Of reference data.
    Reference {
        /// `x-ray` or `spectrum`.
        modality: &'static str,
        /// `real`, `synthetic` or `staged`.
        nature: &'static str,
        /// How many images or spectra.
        images: u16,
        /// Categories of what is shown.
        categories: Vec<&'static str>,
        /// `none`, `proposed`, `reviewed` or `agreed`.
        annotation: &'static str,
        /// What they may be used for.
        licence: &'static str,
    },
    /// Of an operator's details.
    Details {
        /// Number of the authorization that they belong to.
        number: String,
    },
    /// Of what a document says, or what a reference table is.
    Kind {
        /// What it is.
        kind: &'static str,
    },
    /// Facts of a risk model.
    Model {
        /// `candidate`, `active` or `retired`.
        status: &'static str,
    },
}

impl From<Facts> for FactsAnswer {
    fn from(facts: Facts) -> FactsAnswer {
        match facts {
            Facts::Control(facts) => FactsAnswer::Control {
                month: facts.month.to_string(),
                finding: facts.finding.name(),
                chapter: facts.chapter,
                categories: facts.categories.iter().map(|it| it.name()).collect(),
            },
            Facts::Reference(facts) => FactsAnswer::Reference {
                modality: facts.modality.name(),
                nature: facts.nature.name(),
                images: facts.images,
                categories: facts.categories.iter().map(|it| it.name()).collect(),
                annotation: facts.annotation.name(),
                licence: facts.licence.name(),
            },
            Facts::Details(facts) => FactsAnswer::Details { number: facts.number },
            Facts::Document(facts) => FactsAnswer::Kind { kind: facts.kind.name() },
            Facts::Model(facts) => FactsAnswer::Model { status: facts.status.name() },
            Facts::Table(facts) => FactsAnswer::Kind { kind: facts.kind.name() },
        }
    }
}

impl TryFrom<KeptRecord> for RecordAnswer {
    type Error = ApiError;

    fn try_from(kept: KeptRecord) -> Result<RecordAnswer, ApiError> {
        let Version { member, id, number, commitment, schema, tags, facts, .. } = kept.version;
        let delay = kept.document.as_ref().and_then(|it| Delay::of(it, kept.version.recorded_ms));
        let record = kept.document.map(RawValue::from_string).transpose();
        let record = record.map_err(|error| {
            ApiError::from(NodeError::new(crate::codes::INTERNAL, format!("record {id}: {error}")))
        })?;
        Ok(RecordAnswer {
            member,
            id: id.to_string(),
            version: number,
            transaction: kept.transaction.to_string(),
            recorded_ms: kept.version.recorded_ms,
            withdrawn: kept.version.withdrawn.map(|reason| reason.name()),
            public: PublicAnswer {
                commitment: commitment.to_hex(),
                schema: schema.to_hex(),
                tags: tags.iter().map(Hash::to_hex).collect(),
                endorsed_by: kept.version.endorsed_by,
                approved_by: kept.version.approved_by.map(hex::encode),
                facts: facts.into(),
            },
            delay: delay.map(DelayAnswer::from),
            record,
            partial: kept.partial,
            sharing: kept.sharing,
        })
    }
}
