//! Request types for Authorized Economic Operators (AEOs).

use precinto_protocol::transaction::TransactionId;
use serde::{Deserialize, Serialize};

use super::{ItemAnswer, text::as_text};
use crate::client::Consistency;

/// An authorization to grant.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct CertifyRequest {
    /// Scheme of the operator's identifier (`uy-rut`).
    pub scheme: String,
    /// The operator's identifier; spaces, hyphens, dots and slashes do not matter.
    pub identifier: String,
    /// A number the member has never used: 1 to 24 letters, digits and hyphens. The node stores
    /// letters in upper case, and spaces and slashes as hyphens.
    pub number: String,
    /// `AEOC`, `AEOS` or both.
    pub types: Vec<String>,
    /// The operator's supply chain roles, such as `importer`; at least one.
    pub roles: Vec<String>,
    /// First day (UTC) of validity.
    pub valid_from: String,
    /// Last day (UTC) of validity; if absent, the authorization has no end date.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// Whether the holder consents to benefits abroad.
    pub consent: bool,
    /// Whether the member's national law makes the identifier public.
    pub publish: bool,
    /// Commitment of the private record, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<String>,
}

/// An amendment of an authorization. It states all new terms, including the unchanged ones.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct AmendRequest {
    /// Scheme of the operator's identifier. Leave this and `identifier` empty to select by `number`
    /// alone.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub scheme: String,
    /// The operator's identifier.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub identifier: String,
    /// Authorization number.
    pub number: String,
    /// `AEOC`, `AEOS` or both.
    pub types: Vec<String>,
    /// The operator's supply chain roles; at least one.
    pub roles: Vec<String>,
    /// Last day (UTC) of validity; if absent, the authorization has no end date.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// Whether the holder consents to benefits abroad.
    pub consent: bool,
    /// Whether the member's national law makes the identifier public.
    pub publish: bool,
    /// Commitment of the private record, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<String>,
    /// Effective time: a date (its start in UTC), an RFC 3339 time or Unix time in milliseconds;
    /// default: now.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub effective: Option<String>,
}

/// A change of an authorization's status.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ChangeRequest {
    /// Scheme of the operator's identifier. Leave this and `identifier` empty to select by `number`
    /// alone.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub scheme: String,
    /// The operator's identifier.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub identifier: String,
    /// Authorization number.
    pub number: String,
    /// The reason class, such as `examination`, `infringement` or `holder-request`.
    pub class: String,
    /// The member's own reference for its decision; may be empty.
    pub reference: String,
    /// Effective time: a date (its start in UTC), an RFC 3339 time or Unix time in milliseconds;
    /// default: now.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub effective: Option<String>,
}

/// A request to approve or decline a proposed revocation or annulment.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DecideRequest {
    /// Authorization number.
    pub number: String,
    /// The proposing transaction.
    #[serde(with = "as_text")]
    pub proposal: TransactionId,
}

/// A row of a batch. Each action uses the same request type as when it is sent individually.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(tag = "action", rename_all = "kebab-case")]
pub enum BatchRow {
    /// Grants an authorization.
    Certify(CertifyRequest),
    /// Amends the terms of an authorization.
    Amend(AmendRequest),
    /// Suspends an authorization.
    Suspend(ChangeRequest),
    /// Reinstates a suspended authorization.
    Reinstate(ChangeRequest),
    /// Ends an authorization that its holder gave up.
    Withdraw(ChangeRequest),
    /// Proposes to revoke an authorization.
    Revoke(ChangeRequest),
    /// Proposes to annul an authorization.
    Annul(ChangeRequest),
}

/// The handling of invalid rows in a batch.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BatchMode {
    /// Submit nothing, and only report invalid rows.
    Check,
    /// Submit nothing unless every row is valid.
    #[default]
    Strict,
    /// Submit the valid rows, and skip the others.
    SkipBad,
}

/// The outcomes of the rows of a batch.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BatchAnswer {
    /// Number of rows whose transaction was accepted and, if the caller waited, not refused.
    pub accepted: usize,
    /// Number of rows that were refused before or after submission.
    pub refused: usize,
    /// One outcome for each row, in the order of the request; `None` for a valid row that was not
    /// submitted.
    pub results: Vec<Option<ItemAnswer>>,
}

/// An identifier as a person writes it, before normalization.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WrittenIdentifier {
    /// Scheme of the identifier.
    pub scheme: String,
    /// The identifier; spaces, hyphens, dots and slashes do not matter.
    pub identifier: String,
}

/// A request to declare an identifier as an alias of an operator.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AliasRequest {
    /// The operator's alternative identifier.
    pub alias: WrittenIdentifier,
    /// The identifier under which the operator was authorized.
    pub operator: WrittenIdentifier,
    /// The identity model, which says how two members identify the same operator. The *sender* is
    /// the member that authorized the operator, and the *receiver* is its partner. With `receiver`,
    /// the receiver translates the sender's identifier into its own. With `sender`, the sender
    /// translates its identifier into the receiver's. With `adopted`, the sender uses an identifier
    /// that a partner assigned. With `common`, both use one identifier, such as a DUNS number.
    pub mode: String,
    /// Whether the member's national law makes the alias public.
    pub publish: bool,
}

/// A request to retire an alias declaration.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RetireRequest {
    /// The operator's alternative identifier.
    pub alias: WrittenIdentifier,
    /// The identifier under which the operator was authorized.
    pub operator: WrittenIdentifier,
}

/// A mutual recognition arrangement: id and terms.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct NewMra {
    /// 1 to 32 lower-case letters, digits and hyphens.
    pub id: String,
    /// Two or more members' ids.
    pub parties: Vec<String>,
    /// The AEO types that the parties recognize.
    pub types: Vec<String>,
    /// The supply chain roles that get benefits.
    pub roles: Vec<String>,
    /// Whether the holder's consent is needed.
    pub needs_consent: bool,
    /// First day (UTC).
    pub valid_from: String,
    /// Last day (UTC), if the arrangement has an end date.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// Pairs of parties for which the arrangement starts later than `valid_from`.
    #[serde(default)]
    pub activations: Vec<Activation>,
    /// SHA-256 of the legal text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
}

/// The day from which a multilateral arrangement applies between two of its parties.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Activation {
    /// One party.
    pub a: String,
    /// The other party.
    pub b: String,
    /// First day (UTC).
    pub from: String,
}

/// The effective time, recorded time and consistency of a query. A time is a date (its last
/// millisecond in UTC), an RFC 3339 time or Unix time in milliseconds.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Asked {
    /// Effective time: the moment that the query is about. Default: `known`, or now if both are
    /// absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub effective: Option<String>,
    /// Recorded time: only data that the ledger had recorded by then counts. Default: all recorded
    /// data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub known: Option<String>,
    /// The read consistency.
    pub consistency: Consistency,
}

/// Creates a query about the present, with this consistency.
impl From<Consistency> for Asked {
    fn from(consistency: Consistency) -> Asked {
        Asked { consistency, ..Asked::default() }
    }
}

/// The filter of a list of authorizations. An authorization must meet every condition that is set.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct ListFilter {
    /// Only authorizations that this member granted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// Only authorizations with this status at the effective time, such as `valid` or `suspended`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub standing: Option<String>,
    /// Only authorizations of this type: `AEOC` or `AEOS`.
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    pub aeo_type: Option<String>,
    /// Only authorizations with this supply chain role.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// Only authorizations that this arrangement recognizes: a party granted them, and they have a
    /// type and a role that the arrangement lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mra: Option<String>,
    /// Only authorizations whose last day (UTC) of validity is on or before this day.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ends_by: Option<String>,
    /// Only authorizations whose last day (UTC) of validity is today, or within this many days.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ends_within_days: Option<u32>,
    /// The times and the consistency of the query.
    #[serde(flatten)]
    pub asked: Asked,
}

/// A query that checks whether an operator is entitled to a benefit under an arrangement.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct BenefitQuestion {
    /// Id of the arrangement.
    pub mra: String,
    /// The member that authorized the operator.
    pub partner: String,
    /// The member that would grant the benefit; default: the node's member.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// Scheme of the identifier under which the operator appears.
    pub scheme: String,
    /// The identifier.
    pub identifier: String,
    /// The operator's role in this consignment.
    pub role: String,
    /// The AEO type that the benefit requires: `AEOC` or `AEOS`.
    #[serde(rename = "type")]
    pub aeo_type: String,
    /// Effective time, as [`Asked::effective`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub date: Option<String>,
    /// Recorded time, as [`Asked::known`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub known: Option<String>,
    /// The read consistency.
    pub consistency: Consistency,
}
