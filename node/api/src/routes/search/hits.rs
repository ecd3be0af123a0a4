//! The authorizations and records that a search finds.

use precinto_ports::{Sharing, StoredRecord};
use precinto_protocol::aeo::{self, StandingAuthorization};
use precinto_records::{Facts, RecordType, Seized};
use precinto_register::CheckedEntry;
use precinto_wire::{
    authorizations::IdentifierAnswer, checks::CheckedAnswer, results::ResultOutline,
    withholdings::WithholdingAnswer,
};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::answers::{aeo::identifier_answer, rows::RowBuilder, withholdings};

/// An authorization that matches a search.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(super) struct OperatorHit {
    /// Id of the member that granted the authorization.
    member: String,
    /// Authorization number.
    number: String,
    /// Present status: `not-yet-valid`, `valid`, `suspended`, `expired`, `revoked`, `withdrawn`,
    /// `annulled` or `issuer-left`.
    standing: &'static str,
    /// Time at which the issuer was removed from the network, if it was, Unix time in milliseconds.
    issuer_left_ms: Option<u64>,
    /// Legal name, if this node holds a record that the caller may read.
    name: Option<String>,
    /// The published identifier, or else the first identifier in that record.
    identifier: Option<IdentifierAnswer>,
    /// Present while the node's member withholds the holder's benefits.
    withheld: Option<WithholdingAnswer>,
    /// Lookup tag of the holder.
    #[schema(required = false)]
    operator: String,
    /// The holder's eligibility by all its authorizations, in any type and role. Absent while the
    /// node is building an index.
    eligibility: Option<CheckedAnswer>,
}

/// A private record that matches a search.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(super) struct RecordHit {
    /// Record type.
    #[serde(rename = "type")]
    record_type: &'static str,
    /// Id of the member that owns the record.
    member: String,
    /// Id of the record.
    id: String,
    /// The owner's reference, if this node holds it.
    reference: Option<String>,
    /// State of this member's copy, with the same values as the `state` field of a record.
    #[schema(example = "current", required = false)]
    state: &'static str,
    /// Reason for which the record was withdrawn, if it was. Its findings then no longer hold.
    withdrawn: Option<&'static str>,
    /// The number of the last version that this node has. Present only if the owner has corrected
    /// the record, and this node lacks the corrected version. The version at this node is no longer
    /// valid.
    replaces_held: Option<u32>,
    /// Terms of use of a partner's record; absent for this member's records.
    sharing: Option<Sharing>,
    /// The findings of a control result. Absent if the result is withdrawn.
    control: Option<ControlHit>,
}

/// The outcome of a control, as far as its owner shares it.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
struct ControlHit {
    /// `conforming`, `minor`, `discrepancy` or `not-verified`.
    finding: &'static str,
    /// The categories of the irregularities.
    categories: Vec<&'static str>,
    /// Whether the result says that goods were seized or destroyed.
    seized: bool,
    /// Time of the control, as RFC 3339.
    controlled: Option<String>,
    #[serde(flatten)]
    outline: ResultOutline,
}

impl OperatorHit {
    pub(super) fn new(
        hit: StandingAuthorization,
        rows: &RowBuilder,
        checked: Option<&CheckedEntry>,
        member: &str,
    ) -> OperatorHit {
        let RowBuilder { names, removals, .. } = rows;
        // A search is about the present, so all recorded `removals` (former members and
        // withholdings) apply.
        let latest = aeo::AsOf { effective_ms: u64::MAX, recorded_ms: u64::MAX };
        let (standing, _) = removals.authorization(&hit, latest);
        let withheld = withholdings::in_force(removals, &hit, &[], [], member, latest);
        let authorization = hit.authorization;
        let details = names.get(&authorization.member, &authorization.number);
        let private_identifier = || details?.identifiers.first().cloned();
        OperatorHit {
            standing,
            withheld,
            operator: authorization.operator.to_hex(),
            eligibility: checked.map(|it| rows.checked_answer(it.clone())),
            issuer_left_ms: removals.removed_ms(&authorization.member, latest.recorded_ms),
            name: details.map(|it| it.name.clone()),
            identifier: authorization
                .terms
                .identifier
                .or_else(private_identifier)
                .map(identifier_answer),
            member: authorization.member,
            number: authorization.number,
        }
    }
}

impl From<(RecordType, StoredRecord)> for RecordHit {
    fn from((record_type, stored): (RecordType, StoredRecord)) -> RecordHit {
        let document = stored.document.and_then(|it| serde_json::from_str::<Value>(&it).ok());
        let document = document.unwrap_or_default();
        let text = |field: &str| document[field].as_str().map(str::to_owned);
        let reference = text("reference");
        let control = match &stored.version.facts {
            Facts::Control(facts) if stored.version.withdrawn.is_none() => Some(ControlHit {
                finding: facts.finding.name(),
                categories: facts.categories.iter().map(|it| it.name()).collect(),
                seized: Seized::is_seizure(&document),
                controlled: text("controlled"),
                outline: ResultOutline::from_document(&document),
            }),
            _ => None,
        };
        RecordHit {
            control,
            record_type: record_type.name(),
            member: stored.version.member,
            id: stored.version.id.to_string(),
            replaces_held: stored.earlier_copy.as_ref().map(|it| it.version),
            reference: reference.or(stored.earlier_copy.and_then(|it| it.reference)),
            state: stored.state.name(),
            withdrawn: stored.version.withdrawn.map(|it| it.name()),
            sharing: stored.sharing,
        }
    }
}
