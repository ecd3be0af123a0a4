//! Search results, operators' names and eligibility.

use serde::{Deserialize, Serialize};

use super::{AsKnown, AsOf, Identifier, Partner, PendingAction, StandingAuthorization, Via};

/// The operator's name and identifiers, from the private `aeo` record of an authorization.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OperatorDetails {
    /// Id of the record.
    pub record: String,
    /// Legal name.
    pub name: String,
    /// Identifiers; empty if an agreement withholds them.
    pub identifiers: Vec<Identifier>,
}

/// An authorization or a four-eyes proposal, with the details of its operator.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Detailed<T = StandingAuthorization> {
    /// The public part.
    #[serde(flatten)]
    pub public: T,
    /// Present if the node holds a record that the account may read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub details: Option<OperatorDetails>,
}

/// [`super::FoundAnswer`] with operator names.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DetailedFound {
    /// Scheme of the identifier.
    pub scheme: String,
    /// Normalized identifier.
    pub identifier: String,
    /// Lookup tag under the channel's lookup key.
    pub tag: String,
    /// The operator with this identifier, then the operators to which aliases resolve.
    pub operators: Vec<DetailedOperator>,
    /// The ledger state, effective time and recorded time to which the response refers.
    #[serde(flatten)]
    pub as_of: AsKnown,
}

/// [`super::FoundOperator`] with operator names.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DetailedOperator {
    /// Lookup tag of the operator.
    pub operator: String,
    /// The alias declarations that resolved to the operator.
    pub via: Vec<Via>,
    /// The authorizations, sorted by member and number.
    pub authorizations: Vec<Detailed>,
}

/// [`super::NumberAnswer`] with the operator's name.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DetailedNumber {
    /// The authorization.
    pub authorization: Detailed,
    /// The ledger state, effective time and recorded time to which the response refers.
    #[serde(flatten)]
    pub as_of: AsKnown,
}

/// [`super::ListAnswer`] with operator names.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DetailedList {
    /// The authorizations.
    pub authorizations: Vec<Detailed>,
    /// Cursor of the next page; absent on the last page.
    pub next: Option<String>,
    /// The ledger state, effective time and recorded time to which the response refers.
    #[serde(flatten)]
    pub as_of: AsKnown,
}

/// [`super::PendingListAnswer`] with operator names.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DetailedPending {
    /// The proposals that await four-eyes approval.
    pub pending: Vec<Detailed<PendingAction>>,
    /// Cursor of the next page; absent on the last page.
    pub next: Option<String>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// The results of a search.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SearchAnswer {
    /// Authorizations: first the matches by number or identifier, then the matches by name.
    pub operators: Vec<OperatorHit>,
    /// Private records.
    pub records: Vec<RecordHit>,
    /// Ids of transactions.
    pub transactions: Vec<String>,
    /// Heights of blocks.
    pub blocks: Vec<u64>,
    /// SHA-256 digests of documents.
    pub documents: Vec<String>,
    /// Whether there might be more matches.
    pub more: bool,
    /// Whether matches might be missing because the node is still building the name index.
    pub indexing: bool,
}

/// An authorization that matches a search.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OperatorHit {
    /// The member that granted the authorization.
    pub member: String,
    /// Authorization number.
    pub number: String,
    /// Present status, as [`StandingAuthorization::standing`].
    pub standing: String,
    /// Legal name, if the node holds a record that the account may read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The published identifier, or else the first identifier in the operator's private record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identifier: Option<Identifier>,
}

/// A private record that matches a search.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RecordHit {
    /// Record type.
    #[serde(rename = "type")]
    pub record_type: String,
    /// The member that owns the record.
    pub member: String,
    /// Id of the record.
    pub id: String,
    /// The owner's reference, if the node holds it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
}

/// The eligibility of an authorization for benefits from the node's member.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EligibilityAnswer {
    /// One entry for each arrangement between the node's member and the issuer.
    pub arrangements: Vec<Eligibility>,
    /// The ledger state, effective time and recorded time to which the response refers.
    #[serde(flatten)]
    pub as_of: AsKnown,
}

/// Eligibility under one mutual recognition arrangement.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Eligibility {
    /// Id of the arrangement.
    pub mra: String,
    /// Whether the authorization is eligible for at least one combination of AEO type and role.
    pub due: bool,
    /// Reason code, as [`super::BenefitAnswer::reason`].
    pub reason: String,
    /// Time since which this result has applied, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since_ms: Option<u64>,
    /// The eligible AEO types.
    pub types: Vec<String>,
    /// The eligible supply chain roles.
    pub roles: Vec<String>,
}

/// [`super::ExchangeAnswer`] with the outstanding erasures.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ExchangeStatus {
    /// One entry for each partner.
    pub partners: Vec<Partner>,
    /// One entry for each partner that has yet to declare the erasure of a withdrawn record.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub erasures: Vec<OutstandingErasures>,
}

/// The withdrawn records that a partner has yet to erase.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OutstandingErasures {
    /// Id of the partner member.
    pub member: String,
    /// Number of records.
    pub count: u64,
    /// Up to 20 of the records.
    pub records: Vec<UnerasedRecord>,
}

/// A record whose erasure is outstanding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UnerasedRecord {
    /// Record type.
    #[serde(rename = "type")]
    pub record_type: String,
    /// Id of the record.
    pub id: String,
    /// Time of the withdrawal, Unix time in milliseconds.
    pub since_ms: u64,
}

/// The progress of an index that a node is loading.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LoadProgress {
    /// The index: `control-results`, `deliveries`, `names`, `register` or `scans`. Later releases
    /// may add indexes.
    pub index: String,
    /// Number of records that the node has examined.
    pub done: u64,
    /// Number of records that the node must examine.
    pub total: u64,
}
