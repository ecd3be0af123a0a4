//! Authorizations and their eligibility, as the rows of a list show them.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::withholdings::WithholdingAnswer;

/// An authorization with its status at the effective time.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AuthorizationRow {
    /// Id of the member that granted the authorization.
    pub member: String,
    /// Authorization number.
    pub number: String,
    /// Lookup tag of the operator.
    pub operator: String,
    /// Status: `not-yet-valid`, `valid`, `suspended`, `expired`, `revoked`, `withdrawn`, `annulled`
    /// or `issuer-left`.
    pub standing: String,
    /// Time since which the authorization had this status, Unix time in milliseconds.
    pub since_ms: u64,
    /// With the status `issuer-left`: the status that would apply if the issuer had not left.
    #[serde(flatten)]
    pub own: OwnStanding,
    /// AEO types.
    pub types: Vec<String>,
    /// Supply chain roles.
    pub roles: Vec<String>,
    /// First day of validity.
    #[schema(format = Date)]
    pub valid_from: String,
    /// Last day of validity, if there is one.
    #[schema(format = Date)]
    pub valid_until: Option<String>,
    /// Legal name, if this node holds a record that the caller may read.
    pub name: Option<String>,
    /// The published identifier, or else the first identifier in the operator's private record, if
    /// the caller may read it.
    pub identifier: Option<IdentifierAnswer>,
}

/// The status that an authorization would have if its issuer had not left.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct OwnStanding {
    /// The status that the issuer's own decisions would give: `not-yet-valid`, `valid` or
    /// `suspended`. Present only with the status `issuer-left`. The authorization is not in force,
    /// regardless of this value.
    pub own_standing: Option<String>,
    /// Time since which the authorization had `own_standing`, Unix time in milliseconds.
    pub own_since_ms: Option<u64>,
}

/// A published identifier.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct IdentifierAnswer {
    /// Identifier scheme.
    pub scheme: String,
    /// Normalized identifier.
    pub value: String,
}

/// Whether this node's member owes MRA benefits.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct DecisionAnswer {
    /// Whether benefits are due under at least one arrangement.
    pub eligible: bool,
    /// A reason code of `/v1/aeo/benefit`, such as `due`, `suspended` or `withheld`;
    /// `own-authorization` if this node's member is the issuer; `no-arrangement` if it has no
    /// arrangement with the issuer. If the checked entry does not identify exactly one operator:
    /// `similar`, `ambiguous`, `not-found`, `wrong-check-digit`, `damaged-identifier`, `empty` or
    /// `too-long`. If one part of the entry contradicts the others: `identifier-differs`,
    /// `number-differs`, `name-differs` or `country-differs`. If a name comes with a country that
    /// the node does not recognize: `country-unreadable`.
    #[schema(example = "due")]
    pub reason: String,
    /// The result under each arrangement with the issuer, closest to eligibility first.
    pub arrangements: Vec<ArrangementEligibility>,
    /// This member's withholding of the operator's benefits, if one is in force.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withheld: Option<WithholdingAnswer>,
    /// If this member issued the authorization: the partners' withholdings that are in force for
    /// its holder.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub withheld_by: Vec<WithholdingAnswer>,
}

/// Eligibility under one mutual recognition arrangement (MRA).
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ArrangementEligibility {
    /// Id of the arrangement.
    pub mra: String,
    /// Whether the authorization is eligible for at least one combination of AEO type and role.
    pub due: bool,
    /// Reason code for the combination of type and role that comes closest to eligibility. The
    /// codes are those of `/v1/aeo/benefit`.
    #[schema(example = "suspended")]
    pub reason: String,
    /// Time since which `reason` has applied, if known, Unix time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since_ms: Option<u64>,
    /// The eligible AEO types.
    pub types: Vec<String>,
    /// The eligible supply chain roles.
    pub roles: Vec<String>,
}

/// A firm that is watched by its identifier.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WatchedFirm {
    /// Lookup tag of the firm.
    pub operator: String,
    /// The scheme and the identifier, such as `duns 804700300`. A branch is watched as its head
    /// office. Absent if this node lacks the key that encrypted the identifier.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identifier: Option<String>,
}
