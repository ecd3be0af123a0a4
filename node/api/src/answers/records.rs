//! JSON types of records in responses.

use precinto_ports::{NodeError, Sharing, StoredRecord};
use precinto_protocol::{hash::Hash, records::Version};
use precinto_records::{Delay, Facts, Problem};
use precinto_wire::results::ControlSubject;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;

use crate::error::ApiError;

/// A validation error at one location in a document.
#[derive(Serialize, ToSchema)]
pub(crate) struct FaultAnswer {
    /// Location of the error, as a JSON pointer (RFC 6901).
    #[schema(example = "/lines/0/hs")]
    pointer: String,
    /// Machine-readable error code.
    #[schema(example = "unknown-code")]
    code: &'static str,
    /// Human-readable description of the error and how to fix it.
    hint: String,
}

impl From<Problem> for FaultAnswer {
    fn from(problem: Problem) -> FaultAnswer {
        let Problem { pointer, code, hint } = problem;
        FaultAnswer { pointer, code: code.code(), hint }
    }
}

/// A version of a record.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct RecordAnswer {
    /// Id of the member that owns the record.
    #[schema(example = "uy-dna")]
    member: String,
    /// Id of the record.
    id: String,
    /// Number of the version.
    version: u32,
    /// Id of the transaction that notarized this version.
    transaction: String,
    /// Time at which the ledger recorded this version, Unix time in milliseconds.
    recorded_ms: u64,
    /// Reason for the withdrawal; absent unless the record is withdrawn.
    withdrawn: Option<&'static str>,
    /// The data on the ledger, which every member can see.
    public: PublicAnswer,
    /// Reporting delay; absent if the document at this node does not have the data for it.
    delay: Option<DelayAnswer>,
    /// The document as its author wrote it; absent if this node does not hold the document.
    #[schema(value_type = Option<Object>)]
    pub(crate) record: Option<Box<RawValue>>,
    /// The owner's reference, if this node's copy of the document has one. Returned in outlines,
    /// which are list entries without the document.
    reference: Option<String>,
    /// In an outline: the time of the control or image, taken from this node's copy of the
    /// document.
    happened: Option<String>,
    /// In the outline of a control result: its operators and goods. See the parameter `subjects`.
    subject: Option<ControlSubject>,
    /// State of this member's copy: `current`, `uncovered` (no agreement in force covers it),
    /// `withdrawn` or `replaced` (a later version corrects it). A copy without a document can also
    /// be `expired` (its retention period has ended) or `erased`. Only `current` copies are used
    /// for counts and training.
    #[schema(example = "current", required = false)]
    state: &'static str,
    /// Present and true if the document has only the fields that its owner shares.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    partial: bool,
    /// The fields that an agreement withholds, as JSON pointers. A listed field does not
    /// necessarily exist in the original document.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    withheld: Vec<String>,
    /// The last version of a partner's record that this node holds. Present only if the partner has
    /// corrected the record and this node lacks the corrected document. The held version is no
    /// longer valid, but `reference` is taken from it.
    replaces_held: Option<u32>,
    /// Present and true if the owner has lost the document, and no partner could return it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    lost: bool,
    /// Present and true if a supervisor has put a hold on this member's record. The record then
    /// neither expires, nor can it be erased.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    on_hold: bool,
    /// Terms of use of a partner's record; absent for this member's records.
    sharing: Option<Sharing>,
}

/// The reporting delay of a record version, in milliseconds.
#[derive(Serialize, ToSchema)]
pub(crate) struct DelayAnswer {
    /// Delay from the control or image to its entry in the administration's own system.
    entry_ms: u64,
    /// Delay from the entry in the administration's own system to the recording on the ledger.
    recording_ms: u64,
}

impl From<Delay> for DelayAnswer {
    fn from(Delay { entry_ms, recording_ms }: Delay) -> DelayAnswer {
        DelayAnswer { entry_ms, recording_ms }
    }
}

/// The public data of a record on the ledger.
#[derive(Serialize, ToSchema)]
pub(crate) struct PublicAnswer {
    /// Commitment of the document.
    commitment: String,
    /// SHA-256 of the schema under which the document is valid.
    schema: String,
    /// Lookup tags of the consignment's identifiers.
    tags: Vec<String>,
    /// Other members whose staff signed the record.
    endorsed_by: Vec<String>,
    /// Pseudonym of the approver at the owning member, if four-eyes approval was required.
    #[serde(skip_serializing_if = "Option::is_none")]
    approved_by: Option<String>,
    /// Public facts, which identify nobody.
    facts: FactsAnswer,
}

/// The public facts of a record on the ledger.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
pub(crate) enum FactsAnswer {
    /// Facts of a control result.
    Control {
        /// Month of the control, `YYYY-MM`.
        month: String,
        /// Finding of the control: `conforming`, `minor`, `discrepancy` or `not-verified`.
        finding: &'static str,
        /// HS chapter of the goods; 0 for none or several.
        chapter: u8,
        /// Categories of the irregularities found.
        categories: Vec<&'static str>,
    },
    /// Facts of reference data.
    Reference {
        /// Kind of data: `x-ray` or `spectrum`.
        modality: &'static str,
        /// Origin of the data: `real`, `synthetic` or `staged`.
        nature: &'static str,
        /// Number of images or spectra.
        images: u16,
        /// Categories of the items shown.
        categories: Vec<&'static str>,
        /// Annotation status: `none`, `proposed`, `reviewed` or `agreed`.
        annotation: &'static str,
        /// Licence that defines the permitted use of the data.
        licence: &'static str,
    },
    /// Facts of an operator's details.
    Details {
        /// Number of the authorization that the details belong to.
        number: String,
    },
    /// Facts of a record that describes a document or a reference table.
    Kind {
        /// Kind of the document or table.
        kind: &'static str,
    },
    /// Facts of a risk model.
    Model {
        /// Status of the model: `candidate`, `active` or `retired`; for an external model also
        /// `approved`.
        status: &'static str,
    },
}

impl FactsAnswer {
    fn from_version(version: &Version<Facts>) -> FactsAnswer {
        match &version.facts {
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
            Facts::Details(facts) => FactsAnswer::Details { number: facts.number.clone() },
            Facts::Document(facts) => FactsAnswer::Kind { kind: facts.kind.name() },
            Facts::Model(facts) => FactsAnswer::Model { status: facts.status.name_in(version) },
            Facts::Table(facts) => FactsAnswer::Kind { kind: facts.kind.name() },
        }
    }
}

impl RecordAnswer {
    /// Returns the outline of a control result with its operators and goods. For a partner's
    /// result, the caller must report this as a read.
    pub(crate) fn outline_with_subject(stored: StoredRecord) -> Result<RecordAnswer, ApiError> {
        let document = stored.document.as_ref().and_then(|it| serde_json::from_str(it).ok());
        let subject = document.as_ref().map(ControlSubject::from_document);
        Ok(RecordAnswer { subject, ..RecordAnswer::outline(stored)? })
    }

    /// Returns the outline of a record. It omits the document, but keeps `reference` and
    /// `happened`, so that a user can recognize the record in a list.
    pub(crate) fn outline(mut stored: StoredRecord) -> Result<RecordAnswer, ApiError> {
        #[derive(Default, Deserialize)]
        struct Outline {
            reference: Option<String>,
            #[serde(alias = "controlled", alias = "captured")]
            happened: Option<String>,
        }
        let outline = stored.document.take().and_then(|it| serde_json::from_str(&it).ok());
        let Outline { reference, happened } = outline.unwrap_or_default();
        let answer = RecordAnswer::try_from(stored)?;
        Ok(RecordAnswer { reference: reference.or(answer.reference.clone()), happened, ..answer })
    }
}

impl TryFrom<StoredRecord> for RecordAnswer {
    type Error = ApiError;

    fn try_from(stored: StoredRecord) -> Result<RecordAnswer, ApiError> {
        let facts = FactsAnswer::from_version(&stored.version);
        let Version { member, id, number, commitment, schema, tags, .. } = stored.version;
        let delay =
            stored.document.as_ref().and_then(|it| Delay::of(it, stored.version.recorded_ms));
        let record = stored.document.map(RawValue::from_string).transpose();
        let record = record.map_err(|error| {
            ApiError::from(NodeError::new(
                precinto_ports::codes::INTERNAL,
                format!("failed to parse record {id}: {error}"),
            ))
        })?;
        Ok(RecordAnswer {
            member,
            id: id.to_string(),
            version: number,
            transaction: stored.transaction.to_string(),
            recorded_ms: stored.version.recorded_ms,
            state: stored.state.name(),
            withdrawn: stored.version.withdrawn.map(|reason| reason.name()),
            public: PublicAnswer {
                commitment: commitment.to_hex(),
                schema: schema.to_hex(),
                tags: tags.iter().map(Hash::to_hex).collect(),
                endorsed_by: stored.version.endorsed_by,
                approved_by: stored.version.approved_by.map(hex::encode),
                facts,
            },
            delay: delay.map(DelayAnswer::from),
            record,
            replaces_held: stored.earlier_copy.as_ref().map(|it| it.version),
            reference: stored.earlier_copy.and_then(|it| it.reference),
            withheld: stored.withheld,
            on_hold: stored.is_held,
            happened: None,
            subject: None,
            partial: stored.partial,
            lost: stored.lost,
            sharing: stored.sharing,
        })
    }
}
