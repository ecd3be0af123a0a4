//! Notifications for an account, and partners' findings.

use serde::{Deserialize, Serialize};

use super::{AsOf, AuthorizationRow, MraDecision};

/// The changes that an account has not dismissed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StatusChanges {
    /// The changes. Losses of validity or benefits sort first. Within each group, watched operators
    /// sort first, and then newer changes.
    pub changes: Vec<StatusChange>,
    /// Number of changes, including those that did not fit into `changes`.
    pub total: usize,
    /// Number of these changes that concern watched operators.
    pub watched: usize,
    /// The arrangements with partners that began or ended.
    #[serde(default)]
    pub arrangements: Vec<ArrangementNotice>,
    /// Partners' recent findings about this member's AEOs and watched operators.
    #[serde(default)]
    pub findings: Vec<FindingNotice>,
    /// Number of findings, including those that did not fit into `findings`; absent while the node
    /// cannot list them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total_findings: Option<usize>,
    /// Whether names are missing because the node is still indexing them.
    pub indexing: bool,
    /// The next time at which any authorization changes without a transaction (for example, because
    /// it expires), Unix time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changes_ms: Option<u64>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A change by which an authorization lost or gained validity or benefits.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StatusChange {
    /// The authorization with its present status.
    pub authorization: AuthorizationRow,
    /// Whether validity or benefits were lost, rather than gained.
    pub lost: bool,
    /// The cause: `status`, `eligibility`, `scheduled` or `backdated`. `backdated` means that
    /// validity or benefits were lost retroactively. A node before release 0.4 omits the cause, and
    /// lists only changes of status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// With the cause `eligibility`: the benefits that were lost or gained.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub benefits: Vec<TypeAndRole>,
    /// If all benefits were lost: the reason at `changed_ms`, such as `no-consent`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// With the cause `scheduled`: the future status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scheduled: Option<ScheduledStatus>,
    /// The present eligibility.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decision: Option<MraDecision>,
    /// Time of the change, Unix time in milliseconds.
    pub changed_ms: u64,
    /// Whether the operator is on the account's watch list.
    pub watched: bool,
    /// If `lost` is true: another authorization of the operator that is valid now, such as a
    /// renewal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_instead: Option<AuthorizationRow>,
}

/// A type and a role for which benefits can be due.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TypeAndRole {
    /// AEO type.
    #[serde(rename = "type")]
    pub aeo_type: String,
    /// Supply chain role.
    pub role: String,
}

/// A status that is recorded and not yet in effect.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ScheduledStatus {
    /// The status.
    pub standing: String,
    /// Time at which it takes effect, Unix time in milliseconds.
    pub effective_ms: u64,
}

/// The start or the end of an arrangement with one partner.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ArrangementNotice {
    /// Id of the arrangement.
    pub mra: String,
    /// Id of the partner.
    pub partner: String,
    /// `true` if the arrangement ended, and `false` if it began.
    pub lost: bool,
    /// Time of the change, Unix time in milliseconds.
    pub changed_ms: u64,
    /// Number of the partner's valid authorizations that the arrangement covers or covered.
    pub authorizations: usize,
}

/// A partner's control result with an irregularity.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PartnerFinding {
    /// The owner of the result.
    pub member: String,
    /// Id of the record.
    pub id: String,
    /// The newest version number.
    pub version: u32,
    /// Ledger time of that version, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// Time of the control; the start of its month if the time is withheld.
    pub controlled_ms: u64,
    /// Local date of `controlled_ms` at the place of the control, `YYYY-MM-DD`.
    #[serde(default)]
    pub controlled_on: String,
    /// Whether the time is withheld, so that only the month of `controlled_on` is known.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub month_only: bool,
    /// Whether an irregularity is serious.
    pub serious: bool,
    /// Categories of the irregularities.
    pub categories: Vec<String>,
}

/// A finding about one of this member's AEOs or a watched operator.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FindingNotice {
    /// The finding.
    #[serde(flatten)]
    pub result: PartnerFinding,
    /// The authorizations of the operators that appear in the finding.
    pub operators: Vec<NamedOperator>,
}

/// An authorization of an operator that appears in a finding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NamedOperator {
    /// The holder's role in the consignment.
    pub role: String,
    /// The authorization with its present status.
    pub authorization: AuthorizationRow,
    /// The present eligibility.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decision: Option<MraDecision>,
    /// Whether the operator is on the account's watch list.
    pub watched: bool,
}

/// A finding that has a firm or a container in common with a declaration.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MatchedFinding {
    /// The finding.
    #[serde(flatten)]
    pub result: PartnerFinding,
    /// The values that match: `exporter`, `importer`, `container` and `subheading`.
    pub matched: Vec<String>,
}
