//! The results of checking operators: `/v1/aeo/check` and `/v1/aeo/eligibility`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{
    authorizations::{AuthorizationRow, DecisionAnswer, IdentifierAnswer},
    findings::FindingGaps,
    ledger::AsKnown,
    lookouts::Lookout,
    spellings::ConfirmedSpelling,
    withholdings::WithholdingAnswer,
};

/// The results of checking a list of operators.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CheckAnswer {
    /// One row for each entry, in the order of the request.
    pub rows: Vec<CheckRow>,
    /// Number of eligible rows.
    pub eligible: usize,
    /// The role that was checked; absent for any role.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// Whether the caller may read names. If not, no entry matches by name, or by an identifier
    /// that only the issuer's private record lists.
    pub names: bool,
    /// Number of authorizations on the ledger whose holder's name is not available to the caller at
    /// this node. An entry cannot match them by name.
    pub unnamed: usize,
    /// The partners whose agreements do not permit using their control results as findings.
    #[serde(flatten)]
    pub finding_gaps: FindingGaps,
    /// The ledger state and the times on which the response is based.
    #[serde(flatten)]
    pub as_of: AsKnown,
}

/// The reading of an entry that names neither a firm nor a container.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Conveyance {
    /// `plate`, `vessel`, `seal`, `transport-document`, `ucr`, `mrn` or `parcel`.
    #[schema(example = "plate")]
    pub kind: String,
    /// The value, in upper case and without separators.
    #[schema(example = "SBA1234")]
    pub value: String,
}

/// The result for one entry.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CheckRow {
    /// The entry, as it was sent. If it was sent as a row of fields: its identifier, or else its
    /// authorization number or its name.
    pub entry: String,
    /// The result of the check.
    #[serde(flatten)]
    pub result: CheckedAnswer,
    /// With `findings=true`: the number of this member's and its partners' serious findings that
    /// name the entry, in any role and within the windows of screening. Present only with
    /// `container` or `conveyance`, or if the entry identifies a single firm: by an identifier, an
    /// authorization number, a legal name or a confirmed spelling. Each counted finding is reported
    /// to its owner as a read.
    pub findings: Option<usize>,
    /// With `findings=true`: the roles in which these findings name the firm.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub finding_roles: Vec<String>,
    /// With `findings=true`: the container that the entry names, with its correct check digit.
    pub container: Option<String>,
    /// With `findings=true`: the plate, vessel, seal or transport document that the entry names.
    pub conveyance: Option<Conveyance>,
    /// With `findings=true`: this member's lookouts on the entry.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub lookouts: Vec<Lookout>,
    /// Id of the name's spelling; present if the name is ambiguous or only similar to an
    /// operator's. A confirmation with `POST /v1/aeo/spellings` applies to all rows with this id.
    pub spelling: Option<String>,
    /// The officer's confirmation, if the entry matched through a confirmed spelling instead of a
    /// unique legal name.
    pub confirmed: Option<ConfirmedSpelling>,
}

/// The result for an identifier, an authorization number or a name.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CheckedAnswer {
    /// The kind of match. These kinds lead to a decision: `identifier`, `number`,
    /// `other-identifier` (an identifier that only the issuer's private record lists) and `name`
    /// (the legal name with its legal form, or a confirmed spelling). These are never eligible:
    /// `similar`, `ambiguous`, `none` and `invalid`.
    #[serde(rename = "match")]
    #[schema(example = "identifier")]
    pub matched: String,
    /// The eligibility, with its reason.
    #[serde(flatten)]
    pub decision: DecisionAnswer,
    /// Always absent; use `withheld` instead. A withholding extends to all identifiers of a firm,
    /// so `withheld` also reports a withholding that was made under another identifier.
    #[schema(deprecated)]
    pub firm_withheld: Option<WithholdingAnswer>,
    /// With a decision, the parts of the entry that fit the operator: `identifier`, `branch` (the
    /// identifier of a branch, which led to the head office), `number`, `name` and `country`. A
    /// part that the node cannot compare is absent.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub evidence: Vec<String>,
    /// Whether the row's country was not compared, because the node does not recognize its name or
    /// code.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub unreadable_country: bool,
    /// The identifier that the node recognized in the entry.
    pub read_as: Option<IdentifierAnswer>,
    /// The authorization on which the decision is based. If the entry has a number, it is the
    /// authorization with that number; otherwise it is the one closest to eligibility. Absent
    /// unless the entry names exactly one operator.
    pub authorization: Option<AuthorizationRow>,
    /// The operator's other authorizations, or the candidates for a similar or ambiguous entry: up
    /// to 10, valid ones first. For a branch, this list covers the branch and its head office.
    pub others: Vec<AuthorizationRow>,
    /// The types and roles for which the entry is eligible, by authorization. If the request has a
    /// type or a role, only that one is listed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub covers: Vec<Coverage>,
    /// For an eligible entry, the other authorizations that are suspended or revoked. For a branch,
    /// this list covers the branch and its head office.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub suspended_or_revoked: Vec<AuthorizationRow>,
    /// For a branch without a decision, the authorizations of its head office. They do not cover
    /// the branch, for example because they are those of a warehouse.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub head_office_only: Vec<AuthorizationRow>,
    /// The lookup tags of the candidates in `others` whose benefits this member withholds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub withheld_candidates: Vec<String>,
    /// The reason why the entry is invalid. With the match `none`, the reason why it may be
    /// mistyped.
    pub flaw: Option<FlawAnswer>,
}

/// The types and roles for which one authorization is eligible. Each type is eligible in each role.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = EligibilityCoverage)]
pub struct Coverage {
    /// Id of the member that granted the authorization.
    pub member: String,
    /// Authorization number.
    pub number: String,
    /// The eligible AEO types.
    pub types: Vec<String>,
    /// The eligible supply chain roles.
    pub roles: Vec<String>,
}

/// The reason why a text that looks like an identifier is invalid.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FlawAnswer {
    /// `wrong-check-digit`, `damaged-identifier`, `empty` or `too-long`.
    pub code: String,
    /// The identifier schemes whose format the text resembles; may be empty.
    pub schemes: Vec<String>,
    /// The cause, in English.
    pub explanation: String,
}

/// The result for one operator of a declaration.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OperatorEligibility {
    /// The operator's role in the declaration.
    pub role: String,
    /// The supply chain role that was checked. Absent for a seller, buyer, consignor or consignee,
    /// because authorizations do not cover these roles.
    pub checked_as: Option<String>,
    /// The result; absent if the operator was not checked.
    pub result: Option<CheckedAnswer>,
}
