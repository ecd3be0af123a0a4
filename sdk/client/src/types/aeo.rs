//! Response types for Authorized Economic Operators (AEOs).

use precinto_protocol::transaction::TransactionId;
use serde::{Deserialize, Serialize};

use super::{AsOf, text::as_text};

/// The ledger state, the effective time and the recorded time to which a response refers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AsKnown {
    /// The state that was read.
    #[serde(flatten)]
    pub state: AsOf,
    /// Effective time: the moment that the response describes.
    pub effective_ms: u64,
    /// Recorded time: the response uses only data that the ledger had recorded by then.
    pub known_ms: u64,
}

/// The public part of an authorization as recorded.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Authorization {
    /// The operator's lookup tag.
    pub operator: String,
    /// The member that granted the authorization.
    pub member: String,
    /// The member's authorization number.
    pub number: String,
    /// First day (UTC) of validity.
    pub valid_from: String,
    /// The terms of the authorization.
    #[serde(flatten)]
    pub terms: Terms,
    /// `valid`, `suspended`, `revoked`, `withdrawn` or `annulled`, as last recorded.
    pub status: String,
    /// Ledger time of the last transition.
    pub recorded_ms: u64,
}

/// The terms of an authorization.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Terms {
    /// AEO types: `AEOC`, `AEOS` or both.
    pub types: Vec<String>,
    /// The operator's supply chain roles.
    pub roles: Vec<String>,
    /// Last day (UTC) of validity; absent if the authorization has no end date.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// Whether the holder consents to benefits abroad.
    pub consent: bool,
    /// The operator's identifier, present if the member's national law makes it public.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identifier: Option<Identifier>,
    /// Commitment of the private record, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<String>,
}

/// A published identifier.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Identifier {
    /// Scheme of the identifier.
    pub scheme: String,
    /// Normalized identifier.
    pub value: String,
}

/// An authorization with its status at the effective time.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StandingAuthorization {
    /// The authorization.
    #[serde(flatten)]
    pub authorization: Authorization,
    /// Status at the effective time: `not-yet-valid`, `valid`, `suspended`, `expired`, `revoked`,
    /// `withdrawn` or `annulled`. Once the issuer has been removed from the channel, `issuer-left`
    /// is reported instead of `not-yet-valid`, `valid` or `suspended`.
    pub standing: String,
    /// Whether the authorization is in force, which means that `standing` is `valid`.
    pub in_force: bool,
    /// Time since which the status in `standing` has applied.
    pub since_ms: u64,
    /// Time since which the terms have applied.
    pub terms_since_ms: u64,
}

/// The operators that an identifier resolves to.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FoundAnswer {
    /// Scheme of the identifier.
    pub scheme: String,
    /// Normalized identifier.
    pub identifier: String,
    /// Lookup tag under the channel's lookup key.
    pub tag: String,
    /// The matching operators. A direct match comes first, followed by matches through the aliases
    /// that apply to the node's member. Empty if no member has granted an authorization.
    pub operators: Vec<FoundOperator>,
    /// The ledger state, effective time and recorded time to which the response refers.
    #[serde(flatten)]
    pub as_of: AsKnown,
}

impl FoundAnswer {
    /// Returns the authorizations of all operators.
    pub fn authorizations(&self) -> impl Iterator<Item = &StandingAuthorization> {
        self.operators.iter().flat_map(|operator| &operator.authorizations)
    }
}

/// An operator and its authorizations.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FoundOperator {
    /// Lookup tag of the operator.
    pub operator: String,
    /// The alias declarations that resolved to the operator; empty if the identifier is the
    /// operator's own.
    pub via: Vec<Via>,
    /// The authorizations, sorted by member and number.
    pub authorizations: Vec<StandingAuthorization>,
}

/// An alias declaration that resolved an identifier to an operator.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Via {
    /// The member that declared the alias.
    pub member: String,
    /// The identity model (see [`super::AliasRequest::mode`]): `receiver`, `sender`, `adopted` or
    /// `common`.
    pub mode: String,
}

/// One authorization.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NumberAnswer {
    /// The authorization with its status at the effective time.
    pub authorization: StandingAuthorization,
    /// The ledger state, effective time and recorded time to which the response refers.
    #[serde(flatten)]
    pub as_of: AsKnown,
}

/// A page of an authorization's history.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HistoryAnswer {
    /// The entries, oldest first.
    pub entries: Vec<HistoryEntry>,
    /// Index of the first entry of the next page. If this page is empty, that entry does not exist
    /// yet.
    pub next: u64,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// One recorded change in an authorization's history.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HistoryEntry {
    /// Index in the authorization's history, from 0.
    pub index: u64,
    /// Ledger time at which the change was recorded.
    pub recorded_ms: u64,
    /// Height of the block that recorded the change.
    pub recorded_height: u64,
    /// The member that made the change.
    pub member: String,
    /// The transaction that recorded the change.
    #[serde(with = "as_text")]
    pub transaction: TransactionId,
    /// The change.
    #[serde(flatten)]
    pub transition: Transition,
}

/// The grant of an authorization, or a change of its terms or status.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Transition {
    /// `certify`, `amend`, `suspend`, `reinstate`, `revoke`, `withdraw` or `annul`.
    pub action: String,
    /// Effective time of the change, as stated by the member.
    pub effective_ms: u64,
    /// The category of the reason, such as `infringement`; absent for `certify` and `amend`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    /// The member's reference for its decision; may be empty.
    pub reference: String,
    /// The proposer, if the change needed four-eyes approval.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proposed_by: Option<Person>,
    /// The person who made or approved the change.
    pub by: Person,
    /// The authorization as recorded with this change.
    pub authorization: Authorization,
}

/// A person who acted, as identified on the ledger.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Person {
    /// Id of the signing key.
    pub key_id: String,
    /// Pseudonym of the officer for whom a node signed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pseudonym: Option<String>,
}

/// A page of authorizations.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ListAnswer {
    /// The authorizations, sorted by operator, member and number; with a member filter, by number.
    pub authorizations: Vec<StandingAuthorization>,
    /// Cursor of the next page; absent on the last page. A short or empty page does not mark the
    /// end.
    pub next: Option<String>,
    /// The state and times of the response. The times are the same on every page.
    #[serde(flatten)]
    pub as_of: AsKnown,
}

/// A page of revocations and annulments that await four-eyes approval.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PendingListAnswer {
    /// The proposals, sorted by operator and number.
    pub pending: Vec<PendingAction>,
    /// Cursor of the next page; absent on the last.
    pub next: Option<String>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A revocation or annulment that awaits approval by a second person of the member.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PendingAction {
    /// The operator's lookup tag.
    pub operator: String,
    /// The member.
    pub member: String,
    /// The authorization's number.
    pub number: String,
    /// `revoke` or `annul`.
    pub action: String,
    /// Effective time; if absent, the action takes effect on approval.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub effective_ms: Option<u64>,
    /// The category of the reason, such as `infringement`.
    pub class: String,
    /// The member's reference for its decision; may be empty.
    pub reference: String,
    /// The proposer, who may decline the proposal but not approve it.
    pub proposed_by: Person,
    /// The proposing transaction, whose id is needed to approve or decline the proposal.
    #[serde(with = "as_text")]
    pub proposal: TransactionId,
    /// Ledger time of the proposal.
    pub proposed_ms: u64,
    /// Last ledger time at which the proposal can be approved.
    pub expires_ms: u64,
    /// Whether `expires_ms` has passed.
    pub expired: bool,
}

/// The alias declarations for an operator.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AliasesAnswer {
    /// Lookup tag of the operator.
    pub operator: String,
    /// The declarations, including retired ones, sorted by member and alias.
    pub aliases: Vec<Alias>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A declaration that an identifier is an alias of an operator.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Alias {
    /// Lookup tag of the alias.
    pub alias: String,
    /// Lookup tag of the operator to which the alias resolves.
    pub operator: String,
    /// The member that declared the alias.
    pub member: String,
    /// The identity model (see [`super::AliasRequest::mode`]): `receiver`, `sender`, `adopted` or
    /// `common`, as last declared.
    pub mode: String,
    /// The alias in plaintext, if the member's national law makes it public.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identifier: Option<Identifier>,
    /// The periods in which the declaration was in force, in ledger time, oldest first.
    pub periods: Vec<Period>,
    /// Whether the declaration is in force at the time of the response.
    pub in_force: bool,
}

/// A period in which an alias declaration was in force.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Period {
    /// Start of the period.
    pub from_ms: u64,
    /// Time at which the declaration was retired, if it was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until_ms: Option<u64>,
    /// The identity model (see [`super::AliasRequest::mode`]): `receiver`, `sender`, `adopted` or
    /// `common`.
    pub mode: String,
}

/// A page of arrangements.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MrasAnswer {
    /// The arrangements, sorted by id.
    pub mras: Vec<Mra>,
    /// Cursor of the next page; absent on the last.
    pub next: Option<String>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// One arrangement.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MraAnswer {
    /// The arrangement.
    pub mra: Mra,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A mutual recognition arrangement with its acceptances and departures.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Mra {
    /// Id and terms.
    #[serde(flatten)]
    pub proposal: super::NewMra,
    /// The member that proposed the arrangement, and thereby accepted it.
    pub proposed_by: String,
    /// The parties' acceptances, oldest first.
    pub acceptances: Vec<Acceptance>,
    /// The parties' departures, oldest first.
    pub departures: Vec<Departure>,
}

/// A party's acceptance of an arrangement.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Acceptance {
    /// The party.
    pub member: String,
    /// Ledger time of the acceptance.
    pub accepted_ms: u64,
}

/// A party's departure from an arrangement.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Departure {
    /// The party.
    pub member: String,
    /// Effective time of the departure.
    pub effective_ms: u64,
    /// Ledger time at which the departure was recorded.
    pub recorded_ms: u64,
}

/// The result of a benefit query.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BenefitAnswer {
    /// Whether the benefit is due.
    pub due: bool,
    /// Reason code: `due`, or the reason why the benefit is not due (`suspended`, `mra-ended`,
    /// ...).
    pub reason: String,
    /// The reason as a human-readable sentence.
    pub explanation: String,
    /// Time since which this result has applied, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since_ms: Option<u64>,
    /// The authorization that determined the result, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub authorization: Option<StandingAuthorization>,
    /// The ledger state, effective time and recorded time to which the response refers.
    #[serde(flatten)]
    pub as_of: AsKnown,
}
