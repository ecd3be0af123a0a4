//! The plan of an import of authorizations.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::{AuthorizationRow, Comparison};

/// The choices for the import of a list.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct ImportOptions {
    /// The reason class with which the list's statuses apply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub statuses: Option<String>,
    /// Whether a row may return to the terms of an earlier version.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub restore: bool,
    /// Whether differing terms and names are only reported.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub no_amend: bool,
    /// `renew` or `correct`: the meaning of a new first day, if the row's last day is not later too.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_day: Option<String>,
    /// The reason class of [`ListedNumbers::suspend_missing`]. A row then reinstates what was suspended for its absence.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub suspend_missing: Option<String>,
    /// For [`Client::aeo_plan`](crate::Client::aeo_plan): the sender of the XML message that has the rows.
    #[serde(skip)]
    pub sender: Option<String>,
}

/// The numbers of a list, and the choices for the authorizations that it lacks.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct ListedNumbers {
    /// The number of every row that could be read.
    pub numbers: Vec<String>,
    /// Number of the other rows.
    pub unread_rows: usize,
    /// Whether the file has only additions or changes.
    pub partial: bool,
    /// The reason class with which the missing authorizations are to be suspended.
    pub suspend_missing: Option<String>,
    /// The number of suspensions that the user has confirmed after the problem `truncated-list`.
    pub expect_missing: Option<usize>,
}

/// The authorizations that a list lacks.
#[derive(Clone, Debug, Default, Deserialize)]
#[non_exhaustive]
pub struct MissingAuthorizations {
    /// The valid, not yet valid and suspended ones, by number.
    pub authorizations: Vec<MissingAuthorization>,
    /// The reason why none has a request, although they were to be suspended.
    pub problem: Option<PlannedRefusal>,
}

/// An authorization that a list lacks.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct MissingAuthorization {
    /// The authorization.
    #[serde(flatten)]
    pub authorization: AuthorizationRow,
    /// The request that suspends it, for [`Client::aeo_send`](crate::Client::aeo_send).
    pub request: Option<serde_json::Value>,
}

/// What an import does with one row.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct PlannedRow {
    /// Line of the row, as the only entry.
    pub lines: Vec<u64>,
    /// Position among the rows, if rows share a line.
    pub position: Option<u32>,
    /// The reasons why the row cannot be imported. A `status_change` beside them is due all the same.
    pub errors: Vec<PlannedError>,
    /// `new`, `amend`, `unchanged`, `conflict`, or `status` for a row that has only a `status_change`.
    pub verdict: Option<String>,
    /// With `amend`: `renewal`, `extension`, `correction` or `consent`; absent for other amendments.
    pub amendment: Option<String>,
    /// With `new`: another member that has granted this number to this operator.
    pub partner: Option<String>,
    /// The terms and the name that differ from the ledger.
    #[serde(default)]
    pub differences: Vec<PlannedChange>,
    /// The row of [`Client::aeo_batch_of`](crate::Client::aeo_batch_of) that grants or amends the authorization.
    pub request: Option<Box<RawValue>>,
    /// What the import does about a status that differs from the ledger.
    pub status_change: Option<PlannedStatus>,
    /// The status of the authorization after the import.
    pub standing: Option<String>,
    /// The `aeo` record that stores the row's name.
    pub document: Option<Box<RawValue>>,
    /// The comparison of `document` with its record.
    pub comparison: Option<Comparison>,
    /// `proposed` if the name already awaits approval, or `not-stored`.
    pub name_status: Option<String>,
    /// The reason why the name is not stored.
    pub name_refusal: Option<PlannedRefusal>,
    /// The differences and the state of the name, for people.
    pub change: Option<String>,
}

/// A reason why a row cannot be imported.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[non_exhaustive]
pub struct PlannedError {
    /// Heading of the column; empty if the error concerns the whole row.
    pub field: String,
    /// The start of the value.
    pub value: String,
    /// The cause, for people.
    pub reason: String,
    /// Suggested action.
    pub hint: String,
    /// Stable code of the cause.
    #[serde(default)]
    pub code: String,
    /// The kind of conflict, or `rejected` if the contract refuses the row's request.
    pub cause: Option<String>,
    /// The option to which the hint refers.
    pub remedy: Option<PlannedRemedy>,
}

/// The option that settles an error.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[non_exhaustive]
pub struct PlannedRemedy {
    /// Key of the option in the request or in a mapping.
    pub option: String,
    /// The values to choose from, or to add.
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
    /// The same for people.
    pub detail: String,
    /// The day on which the suspension or reinstatement began that the change ends.
    pub undoes: Option<String>,
    /// The row of the batch route that makes the change, after the row's own request is committed.
    pub request: Option<Box<RawValue>>,
}

/// The reason why a name is not stored, or why nothing is suspended.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[non_exhaustive]
pub struct PlannedRefusal {
    /// Name of the cause.
    pub code: String,
    /// The cause, for people.
    pub detail: String,
    /// Suggested action.
    pub hint: String,
    /// The option to which the hint refers.
    pub remedy: Option<PlannedRemedy>,
}
