//! The AEO register: bulk checks of operators, sorted lists of authorizations, and watch lists.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{AsKnown, AsOf, Eligibility, Fault, Identifier, OperatorHit, SearchAnswer};

/// A request to check a list of operators. A time is a date (its last millisecond in UTC), an RFC
/// 3339 time or Unix time in milliseconds.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct ListCheck {
    /// 1 to 10,000 identifiers, authorization numbers or names, in any mixture.
    pub entries: Vec<String>,
    /// In place of `entries`: rows of a manifest, each with any of `identifier`, `number`, `name`
    /// and `country`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rows: Vec<BTreeMap<String, String>>,
    /// If set, identifiers are parsed with this scheme only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scheme: Option<String>,
    /// The operators' role in the consignments; any if absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// The AEO type that the benefit requires; any if absent.
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    pub aeo_type: Option<String>,
    /// Effective time. Default: `known`, or now if both are absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub date: Option<String>,
    /// Recorded time; all recorded data if absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub known: Option<String>,
    /// Whether [`Client::aeo_check`](crate::Client::aeo_check) counts partners' recent serious
    /// findings on each firm.
    #[serde(skip)]
    pub findings: bool,
}

impl ListCheck {
    /// Creates a request to check these entries at the current time, for any AEO type and role.
    pub fn new(entries: impl IntoIterator<Item = impl Into<String>>) -> ListCheck {
        ListCheck { entries: entries.into_iter().map(Into::into).collect(), ..ListCheck::default() }
    }

    /// Sets the effective and recorded times to those of an earlier response, so that a proof shows
    /// the same results as that response.
    #[must_use]
    pub fn at(self, as_of: &AsKnown) -> ListCheck {
        ListCheck {
            date: Some(as_of.effective_ms.to_string()),
            known: Some(as_of.known_ms.to_string()),
            ..self
        }
    }
}

/// The results of checking a list of operators.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CheckedList {
    /// One row for each entry, in the order of the request.
    pub rows: Vec<CheckedRow>,
    /// Number of eligible rows.
    pub eligible: usize,
    /// Whether the account may read names. If not, no entry matches by name, or by an identifier
    /// that only the issuer's private record lists.
    pub names: bool,
    /// Number of authorizations that cannot be matched by name, because the holder's name is not
    /// available to the account at this node.
    pub unnamed: usize,
    /// The ledger state, effective time and recorded time to which the response refers.
    #[serde(flatten)]
    pub as_of: AsKnown,
}

/// An entry with its result.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CheckedRow {
    /// The entry, as it was sent.
    pub entry: String,
    /// The result.
    #[serde(flatten)]
    pub result: CheckedEntry,
    /// If requested, and the entry has one identifier or number: the number of partners' recent
    /// serious findings on the firm.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub findings: Option<usize>,
}

/// The result for an identifier, an authorization number or a name.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CheckedEntry {
    /// The kind of match: `identifier`, `number`, `other-identifier`, `name`, `similar`,
    /// `ambiguous`, `none` or `invalid`. The last four are never eligible.
    #[serde(rename = "match")]
    pub matched: String,
    /// The eligibility.
    #[serde(flatten)]
    pub decision: MraDecision,
    /// The parts of the entry that match the operator: `identifier`, `branch` (the identifier of a
    /// branch, which led to the head office), `number`, `name` and `country`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub evidence: Vec<String>,
    /// The identifier that the node parsed from the entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read_as: Option<Identifier>,
    /// The authorization on which the decision is based; absent unless the entry identifies exactly
    /// one operator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub authorization: Option<AuthorizationRow>,
    /// Up to 10 other authorizations of the operator, or candidates for a similar or ambiguous
    /// entry.
    pub others: Vec<AuthorizationRow>,
    /// The reason why the entry is, or might be, mistyped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub flaw: Option<Flaw>,
}

/// The decision whether the node's member owes MRA benefits.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MraDecision {
    /// Whether benefits are due under at least one arrangement.
    pub eligible: bool,
    /// A code as in [`Eligibility::reason`], or `own-authorization` or `no-arrangement`. If the
    /// entry does not identify exactly one operator, the code says why.
    pub reason: String,
    /// The result under each arrangement with the issuer, closest to eligibility first.
    pub arrangements: Vec<Eligibility>,
}

/// An authorization with its status at the effective time.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AuthorizationRow {
    /// The member that granted the authorization.
    pub member: String,
    /// Authorization number.
    pub number: String,
    /// Lookup tag of the operator.
    pub operator: String,
    /// Status, as [`super::StandingAuthorization::standing`], or `issuer-left`.
    pub standing: String,
    /// Start of that status, Unix time in milliseconds.
    pub since_ms: u64,
    /// With `issuer-left`: the status that would apply if the issuer had not left. The
    /// authorization is not in force, regardless of this value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub own_standing: Option<String>,
    /// AEO types.
    pub types: Vec<String>,
    /// Supply chain roles.
    pub roles: Vec<String>,
    /// First day of validity.
    pub valid_from: String,
    /// Last day of validity, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// Legal name, if the node holds a record that the account may read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The published identifier, or else the first identifier in the operator's private record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identifier: Option<Identifier>,
}

/// The reason why a text that resembles an identifier is invalid.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Flaw {
    /// `wrong-check-digit`, `damaged-identifier`, `empty` or `too-long`.
    pub code: String,
    /// The schemes whose format the text resembles; may be empty.
    pub schemes: Vec<String>,
    /// The cause, in English.
    pub explanation: String,
}

/// [`SearchAnswer`] with similar names, and the flaw of a mistyped identifier.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DetailedSearch {
    /// The matches.
    #[serde(flatten)]
    pub matches: SearchAnswer,
    /// Authorizations whose name only resembles the text.
    #[serde(default)]
    pub similar: Vec<OperatorHit>,
    /// Present if no operator matches, and the text seems to be a mistyped identifier.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub flaw: Option<Flaw>,
}

/// The eligibility of the operators in declarations.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CheckedDeclarations {
    /// One result for each declaration, in the order of the request.
    pub declarations: Vec<CheckedDeclaration>,
    /// Number of declarations that were refused.
    pub refused: usize,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// The result for one declaration.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CheckedDeclaration {
    /// The declaration's reference; absent if the declaration was refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The time at which customs accepted the declaration, as Unix time in milliseconds. The
    /// results apply to that time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub effective_ms: Option<u64>,
    /// One result for each operator of the declaration, in its order.
    pub operators: Vec<DeclaredOperator>,
    /// If requested: up to five recent serious findings of partners on the declaration's firms or
    /// containers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub findings: Option<Vec<super::MatchedFinding>>,
    /// If requested: the number of such findings, including those beyond five.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total_findings: Option<usize>,
    /// Validation errors of a refused declaration.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<Fault>,
}

/// The result for one operator of a declaration.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DeclaredOperator {
    /// The operator's role in the declaration.
    pub role: String,
    /// The supply chain role that was checked; absent for a seller or a buyer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checked_as: Option<String>,
    /// The result; absent if the operator was not checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub result: Option<CheckedEntry>,
}

/// The filters, the order and the page of the register. An absent filter admits all authorizations.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct RegisterQuery {
    /// The issuer.
    pub member: Option<String>,
    /// The status at the effective time.
    pub standing: Option<String>,
    /// A type of the authorization.
    #[serde(rename = "type")]
    pub aeo_type: Option<String>,
    /// A role of the authorization.
    pub role: Option<String>,
    /// Only authorizations that this arrangement recognizes: a party granted them, and they have a
    /// type and a role that the arrangement lists.
    pub mra: Option<String>,
    /// Only authorizations whose validity ends on the effective date, or at most this many days
    /// later.
    pub ends_within_days: Option<u32>,
    /// Lookup tag of the operator, or of an alias.
    pub operator: Option<String>,
    /// Whether the operator must be on the account's watch list.
    pub watched: bool,
    /// Effective time, as [`ListCheck::date`].
    pub effective: Option<String>,
    /// Recorded time, as [`ListCheck::known`].
    pub known: Option<String>,
    /// `name` (the default), `number`, `member`, `standing`, `since` or `valid-until`.
    pub sort: Option<String>,
    /// Whether the greatest value comes first.
    pub descending: bool,
    /// The previous page's [`RegisterPage::next`]. Leave the other fields unchanged between pages.
    pub cursor: Option<String>,
    /// Page size: up to 1000, default 50.
    pub limit: Option<u32>,
}

/// A page of the register.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RegisterPage {
    /// The authorizations.
    pub authorizations: Vec<RegisterRow>,
    /// Number of matching authorizations in all pages.
    pub total: usize,
    /// Cursor of the next page; absent on the last page.
    pub next: Option<String>,
    /// Whether names are missing because the node is still indexing them.
    pub indexing: bool,
    /// The next time at which any authorization changes without a transaction (for example, because
    /// it expires), Unix time in milliseconds.
    pub changes_ms: Option<u64>,
    /// The ledger state, effective time and recorded time to which the response refers.
    #[serde(flatten)]
    pub as_of: AsKnown,
}

/// An authorization with its eligibility at the node's member.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RegisterRow {
    /// The authorization.
    #[serde(flatten)]
    pub authorization: AuthorizationRow,
    /// The eligibility.
    #[serde(flatten)]
    pub decision: MraDecision,
    /// Whether the operator is on the account's watch list.
    pub watched: bool,
}

/// An account's watch list.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WatchList {
    /// Lookup tags of the watched operators.
    pub operators: Vec<String>,
}
