//! Versions of authorizations.

use serde::{Deserialize, Serialize};

use super::{AsOf, Terms};

/// The versions of an authorization.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AuthorizationVersions {
    /// The newest version.
    pub version: u32,
    /// One version for each entry of the history, oldest first.
    pub versions: Vec<AuthorizationVersion>,
    /// The time spans in which the authorization kept its old status, although an amendment moved
    /// its last day of validity. The earliest span comes first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept: Vec<KeptStatus>,
    /// The ledger state that was read.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// A time span whose status an amendment did not change. The amendment moved the last day of
/// validity, but took effect only after the span, so the old status still applies to the span.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeptStatus {
    /// The status during the span. If the amendment shortened the validity, the span is after the
    /// new last day, but stays `valid` or `suspended`. If the amendment extended the validity, the
    /// span is after the old last day, and stays `expired`.
    pub standing: String,
    /// Start of the span, Unix time in milliseconds.
    pub from_ms: u64,
    /// End of the span (exclusive), Unix time in milliseconds.
    pub until_ms: u64,
}

/// One version of an authorization: the original grant, or a later change.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AuthorizationVersion {
    /// Version number, starting at 1.
    pub version: u32,
    /// `certify`, `amend`, `suspend`, `reinstate`, `revoke`, `withdraw` or `annul`.
    pub action: String,
    /// Effective time, Unix time in milliseconds.
    pub effective_ms: u64,
    /// The state of the change: `applied`, `scheduled`, `replaced` (before it took effect) or
    /// `cancellation` (this version only cancels a scheduled change).
    pub phase: String,
    /// The terms that were recorded with this version.
    pub terms: Terms,
    /// For an amendment, the terms that it changed.
    pub changes: Vec<ChangedTerm>,
}

/// A term before and after an amendment. Lists are joined by `+`, and an absent value is empty.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ChangedTerm {
    /// `valid_from`, `types`, `roles`, `valid_until`, `consent`, `publish` or `record`.
    pub term: String,
    /// The value before the amendment.
    pub from: String,
    /// The value after the amendment.
    pub to: String,
}

/// Preconditions and options for a change to an authorization.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct ChangeGuard {
    /// The expected number of the authorization's newest version. If the actual number differs, the
    /// change is refused.
    pub follows: Option<u32>,
    /// An amendment is refused if it would undo another amendment that takes effect later. This
    /// field lists the terms for which undoing is allowed. See [`ChangedTerm::term`] for their
    /// names.
    pub overwrite: Vec<String>,
    /// If the amendment renews the authorization under the same number: the first day (UTC) of the
    /// new validity period.
    pub renew_from: Option<String>,
    /// The corrected first day (UTC), if the amendment replaces a mistyped one.
    pub correct_from: Option<String>,
}
