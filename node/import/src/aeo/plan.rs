//! The plan of one row: the only place that decides what an import does with it.

use precinto_protocol::{
    aeo::{Date, ReasonClass, Standing},
    hash::Hash,
};
use precinto_tabular::Remedy;
use serde_json::Value;

use super::{Change, Ledger, Row, StatusChange, Statuses, Timeline, Verdict, disagreement};
use crate::RowError;

/// The user's choices for a whole list.
#[derive(Clone, Copy, Debug, Default)]
pub struct PlanOptions {
    /// The reason with which the list's statuses apply. Without one, a row whose status differs is invalid.
    pub statuses: Option<ReasonClass>,
    /// Whether a row may return to the terms of an earlier version.
    pub restore: bool,
    /// Whether differing terms and names are only reported.
    pub no_amend: bool,
}

/// What the ledger says about one row.
#[derive(Debug)]
pub struct Facts {
    /// The lookup tag of the row's identifier.
    pub tag: Option<Hash>,
    /// The member's authorization with the row's number, or else those of the row's operator.
    pub ledger: Ledger,
    /// The versions of the authorization with the row's number.
    pub timeline: Option<Timeline>,
    /// The ledger's day.
    pub today: Date,
}

/// What an import does with a row.
#[derive(Debug, PartialEq)]
pub struct Plan {
    /// `new`, `amend`, `unchanged`, or `status` for a row that has only a [`Plan::status`].
    pub verdict: &'static str,
    /// The terms that differ from the ledger.
    pub changes: Vec<Change>,
    /// The row of the batch route that grants or amends the authorization.
    pub request: Option<Value>,
    /// What the import does about a status that differs from the ledger.
    pub status: Option<StatusChange>,
    /// The status of the authorization after the import. A proposed revocation does not change it.
    pub standing: Standing,
}

/// The reason why a row cannot be imported.
#[derive(Debug, PartialEq)]
pub struct Refusal {
    /// The error of the row.
    pub error: RowError,
    /// The kind of conflict, or `rejected` if the contract would refuse the row's request.
    pub cause: Option<&'static str>,
}

impl From<RowError> for Refusal {
    fn from(error: RowError) -> Refusal {
        Refusal { error, cause: None }
    }
}

impl Refusal {
    /// Returns the refusal of a row whose first request failed in a simulation, with the error's code, cause and hint.
    pub fn rejected(row: &Row, code: String, reason: String, hint: String) -> Refusal {
        let error = RowError::of_row(row.place, reason, hint);
        let error = RowError {
            field: "number".into(),
            value: row.number.clone(),
            code: code.into(),
            ..error
        };
        Refusal { error, cause: Some("rejected") }
    }
}

impl Plan {
    /// Plans a row. The caller then has the contract try [`Plan::first_request`].
    ///
    /// # Errors
    /// If the row's status or terms contradict the ledger.
    pub fn of(row: &Row, facts: Facts, options: PlanOptions) -> Result<Plan, Refusal> {
        let Facts { tag, mut ledger, timeline, today } = facts;
        let known = ledger.get(&row.number).cloned();
        let standing = known.as_ref().map(|it| it.standing);
        if let Some(error) =
            disagreement(row, standing, today).filter(|_| options.statuses.is_none())
        {
            return Err(error.into());
        }
        // Only the earlier versions show that a row would undo an amendment.
        if let Some(recorded) =
            ledger.get_mut(&row.number).filter(|_| options.restore || options.no_amend)
        {
            recorded.versions.clear();
        }
        let (verdict, changes) = match Verdict::of(row, tag, &ledger) {
            Verdict::New => ("new", Vec::new()),
            Verdict::Unchanged => ("unchanged", Vec::new()),
            Verdict::Amend(changes) => ("amend", changes),
            Verdict::Conflict { cause, reason, hint } => {
                let remedy = match cause {
                    "earlier-terms" => Some(Remedy::open("restore")),
                    "irregular-rfc" => Some(Remedy::open("accept_irregular_rfc")),
                    _ => None,
                };
                let error = RowError {
                    remedy,
                    ..RowError::of_row(row.place, reason, hint).coded("conflict")
                };
                return Err(Refusal { error, cause: Some(cause) });
            }
        };
        let amends = verdict == "amend" && !options.no_amend;
        let decide = |reason| {
            Statuses { reason, today }.decide(row, known.as_ref().zip(timeline.as_ref()), amends)
        };
        let status = options.statuses.map(decide).transpose()?.flatten();
        let is_skipped = status.as_ref().is_some_and(StatusChange::skips_row);
        let writes = amends || (verdict == "new" && !is_skipped);
        let last_day = known
            .as_ref()
            .filter(|_| !amends)
            .map_or(row.terms.valid_until, |it| it.terms.valid_until);
        let standing = match (status.as_ref().map(|it| it.code), standing) {
            (Some("suspend" | "grant-suspended"), _) => Standing::Suspended,
            (_, Some(ended @ (Standing::Revoked | Standing::Withdrawn | Standing::Annulled))) => {
                ended
            }
            _ if last_day.is_some_and(|last| last < today) => Standing::Expired,
            (Some("reinstate"), _) | (_, None) if today < row.valid_from => Standing::NotYetValid,
            (Some("reinstate"), _) | (_, None) => Standing::Valid,
            (_, Some(standing)) => standing,
        };
        Ok(Plan {
            verdict: if status.is_some() && (is_skipped || verdict == "unchanged") {
                "status"
            } else {
                verdict
            },
            changes,
            request: writes.then(|| row.request(known.as_ref())),
            status,
            standing,
        })
    }

    /// Returns the request that the import sends first, if the row writes.
    pub fn first_request(&self) -> Option<&Value> {
        self.request.as_ref().or_else(|| self.status.as_ref()?.request.as_ref())
    }

    /// Whether the ledger has the row's authorization after the import, so that the row's name can be filed.
    pub fn has_authorization(&self) -> bool {
        !self.status.as_ref().is_some_and(StatusChange::skips_row)
    }
}
