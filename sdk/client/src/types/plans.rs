//! The plan of an import of authorizations.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::{AuthorizationRow, Comparison};

/// Options of a bulk import.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct ImportOptions {
    /// If set, the statuses in the import file are applied. The value is the reason class to record
    /// for these changes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub statuses: Option<String>,
    /// Whether a row may return to the terms of an earlier version.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub restore: bool,
    /// If true, terms and names that differ from the stored ones are reported, but not amended.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub no_amend: bool,
    /// The treatment of a row that changes the first day of validity without extending the last
    /// day: `renew` grants a new period, and `correct` replaces a mistyped day.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_day: Option<String>,
    /// The same reason class as in [`ListedNumbers::suspend_missing`]. If set, an authorization
    /// that was suspended for being missing from an earlier import file is reinstated when it
    /// appears again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub suspend_missing: Option<String>,
    /// For [`Client::aeo_plan`](crate::Client::aeo_plan): if the rows come from an XML message, the
    /// sender of that message.
    #[serde(skip)]
    pub sender: Option<String>,
}

/// The authorization numbers in an import file, and the options for authorizations that are missing
/// from the file.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct ListedNumbers {
    /// The authorization number of every row that could be read.
    pub numbers: Vec<String>,
    /// Number of rows that could not be read.
    pub unread_rows: usize,
    /// Whether the file lists only new and changed authorizations. Such a file does not show which
    /// authorizations are missing, so none is suspended.
    pub partial: bool,
    /// The reason class with which the missing authorizations are to be suspended.
    pub suspend_missing: Option<String>,
    /// The number of suspensions that the caller confirms. If unusually many authorizations are
    /// missing, the node suspects a truncated file, and reports `truncated-list`. To suspend them
    /// anyway, repeat the request with their number in this field.
    pub expect_missing: Option<usize>,
}

/// The authorizations that are missing from an import file.
#[derive(Clone, Debug, Default, Deserialize)]
#[non_exhaustive]
pub struct MissingAuthorizations {
    /// The missing authorizations that are valid, not yet valid or suspended, sorted by number.
    pub authorizations: Vec<MissingAuthorization>,
    /// The reason why no authorization has a `request`, although suspension was requested.
    pub problem: Option<PlannedRefusal>,
}

/// An authorization that is missing from an import file.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct MissingAuthorization {
    /// The authorization.
    #[serde(flatten)]
    pub authorization: AuthorizationRow,
    /// The request that suspends it, for [`Client::aeo_send`](crate::Client::aeo_send).
    pub request: Option<serde_json::Value>,
}

/// The import plan for one row.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct PlannedRow {
    /// The row's line number in the file. The list has exactly one element.
    pub lines: Vec<u64>,
    /// Position among the rows, if rows share a line.
    pub position: Option<u32>,
    /// The reasons why the row cannot be imported. A `status_change` of the row applies despite
    /// these errors.
    pub errors: Vec<PlannedError>,
    /// `new`, `amend`, `unchanged`, `conflict`, or `status` for a row that has only a
    /// `status_change`.
    pub verdict: Option<String>,
    /// If `verdict` is `amend`: `renewal`, `extension`, `correction` or `consent`; absent for other
    /// amendments.
    pub amendment: Option<String>,
    /// If `verdict` is `amend`: the time spans that are after the row's last day of validity, but
    /// keep their old status because the amendment cannot be backdated that far.
    #[serde(default)]
    pub kept: Vec<super::KeptStatus>,
    /// If `verdict` is `new`: another member that has granted this number to this operator.
    pub partner: Option<String>,
    /// The terms and the name that differ from the ledger.
    #[serde(default)]
    pub differences: Vec<PlannedChange>,
    /// The request that grants or amends the authorization. Pass it as a row to
    /// [`Client::aeo_batch_of`](crate::Client::aeo_batch_of).
    pub request: Option<Box<RawValue>>,
    /// The planned handling of a status that differs from the ledger.
    pub status_change: Option<PlannedStatus>,
    /// The status of the authorization after the import.
    pub standing: Option<String>,
    /// The `aeo` record that stores the operator's name from this row.
    pub document: Option<Box<RawValue>>,
    /// The comparison of `document` with its record.
    pub comparison: Option<Comparison>,
    /// The state of the operator's name: `proposed` (it already awaits approval) or `not-stored`.
    pub name_status: Option<String>,
    /// The reason why the name is not stored.
    pub name_refusal: Option<PlannedRefusal>,
    /// Human-readable summary of the differences and of the name's state.
    pub change: Option<String>,
}

/// A reason why a row cannot be imported.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[non_exhaustive]
pub struct PlannedError {
    /// Heading of the column; empty if the error concerns the whole row.
    pub field: String,
    /// The first characters of the offending value.
    pub value: String,
    /// Human-readable description of the cause.
    pub reason: String,
    /// Suggested action.
    pub hint: String,
    /// Stable code of the cause.
    #[serde(default)]
    pub code: String,
    /// The kind of conflict, or `rejected` if the contract refuses the row's request.
    pub cause: Option<String>,
    /// The import option that the hint advises the user to set.
    pub remedy: Option<PlannedRemedy>,
}

/// An import option that resolves an error.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[non_exhaustive]
pub struct PlannedRemedy {
    /// Key of the option in the request or in a mapping.
    pub option: String,
    /// The values from which the user can choose, or which the user must add to the option.
    pub values: Vec<String>,
}

/// A field that a row changes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PlannedChange {
    /// `valid_from`, `types`, `roles`, `valid_until`, `consent`, `publish` or `name`.
    pub field: String,
    /// The present value.
    pub from: String,
    /// The row's value.
    pub to: String,
}

/// A change of status that a row causes, or the reason why it causes none.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct PlannedStatus {
    /// Stable name of the change, such as `suspend` or `proposal-pending`.
    pub code: String,
    /// Human-readable description of the change.
    pub detail: String,
    /// If this change reverses an earlier suspension or reinstatement: the date on which that one
    /// took effect.
    pub undoes: Option<String>,
    /// The batch row that changes the status. Send it after [`PlannedRow::request`] has been
    /// committed.
    pub request: Option<Box<RawValue>>,
}

/// The reason why an operator's name is not stored, or why missing authorizations are not
/// suspended.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[non_exhaustive]
pub struct PlannedRefusal {
    /// Name of the cause.
    pub code: String,
    /// Human-readable description of the cause.
    pub detail: String,
    /// Suggested action.
    pub hint: String,
    /// The import option that the hint advises the user to set.
    pub remedy: Option<PlannedRemedy>,
}
