//! Changes of status that a list causes when the user makes it the master of statuses.
//!
//! A change takes effect when it is recorded. Its request names the version on which the decision is based, so the
//! contract refuses it after a colleague's change.

use precinto_protocol::aeo::{
    Action, AeoStatus, Date, Moment, ReasonClass, Standing,
    schedule::{deciding_at, statuses_after},
};
use serde::Serialize;
use serde_json::{Value, json};

use super::{
    Recorded, Row,
    status::{Listed, Since, disagreement, status_error},
};
use crate::RowError;

const NOT_GRANTED: &str = "not-granted";

/// The versions of an authorization, as far as a change of status depends on them.
#[derive(Clone, Debug)]
pub struct Timeline {
    moments: Vec<Moment>,
    now_ms: u64,
    has_proposal: bool,
}

impl Timeline {
    /// Creates a timeline from the action and the effective time of each version, oldest first, at the ledger time
    /// `now_ms`. `has_proposal` says whether a revocation or an annulment can still be approved.
    pub fn new(
        versions: impl IntoIterator<Item = (Action, u64)>,
        now_ms: u64,
        has_proposal: bool,
    ) -> Timeline {
        let moment = |(action, effective_ms): (Action, u64)| {
            let status = match action {
                Action::Amend => None,
                Action::Certify | Action::Reinstate => Some(AeoStatus::Valid),
                Action::Suspend => Some(AeoStatus::Suspended),
                Action::Revoke => Some(AeoStatus::Revoked),
                Action::Withdraw => Some(AeoStatus::Withdrawn),
                Action::Annul => Some(AeoStatus::Annulled),
            };
            Moment { recorded_ms: 0, effective_ms, status }
        };
        Timeline { moments: versions.into_iter().map(moment).collect(), now_ms, has_proposal }
    }
}

/// What an import does about a row whose status differs from the ledger.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct StatusChange {
    /// With a request: `suspend`, `grant-suspended`, `reinstate` or `revoke`. Without one: `proposal-pending`,
    /// `already-recorded`, `expired` or `not-granted`.
    pub code: &'static str,
    /// The change, or the reason why none is due, for people.
    pub detail: String,
    /// The day on which the suspension or reinstatement began that the change ends. An outdated list would undo it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub undoes: Option<String>,
    /// The row of the batch route that makes the change. Send it only after the row's grant or amendment is committed.
    #[serde(skip)]
    pub request: Option<Value>,
}

/// The user's decision to apply the statuses of a list.
#[derive(Clone, Copy, Debug)]
pub struct Statuses {
    /// The reason that every change records.
    pub reason: ReasonClass,
    /// The ledger's day.
    pub today: Date,
}

impl StatusChange {
    fn new(code: &'static str, detail: impl Into<String>) -> StatusChange {
        StatusChange { code, detail: detail.into(), undoes: None, request: None }
    }

    /// Whether the import leaves out the whole row: an ended authorization is never granted.
    pub fn skips_row(&self) -> bool {
        self.code == NOT_GRANTED
    }
}

impl Statuses {
    /// Decides on the status of a row that is not in conflict. `known` is absent for a new authorization, and `amends`
    /// says whether the import amends a known one. Returns `None` if the row's status agrees with the ledger.
    ///
    /// # Errors
    /// If no change leads to the row's status, the list is older than the ledger, or a scheduled change contradicts it.
    pub fn decide(
        self,
        row: &Row,
        known: Option<(&Recorded, &Timeline)>,
        amends: bool,
    ) -> Result<Option<StatusChange>, RowError> {
        let standing = known.map(|it| it.0.standing);
        let (Some(status), Some(differs)) = (&row.status, disagreement(row, standing, self.today))
        else {
            return Ok(None);
        };
        let has_ended =
            matches!(standing, Some(Standing::Revoked | Standing::Withdrawn | Standing::Annulled));
        if has_ended || status.listed == Listed::Expired {
            return Err(differs);
        }
        let last_day = match known {
            Some((recorded, _)) if !amends => recorded.terms.valid_until,
            _ => row.terms.valid_until,
        };
        let change = match known {
            None if status.listed == Listed::Ended => {
                StatusChange::new(NOT_GRANTED, "not granted, because the authorization has ended")
            }
            _ if last_day.is_some_and(|last| last < self.today) => {
                StatusChange::new("expired", "no change, because the authorization has expired")
            }
            None => {
                let change = StatusChange::new("grant-suspended", "to grant, and then to suspend");
                self.due(row, change, (Action::Suspend, 1), None)?
            }
            Some((_, timeline)) => self.of_known(row, status.listed, timeline, amends, differs)?,
        };
        Ok(Some(change))
    }

    /// Decides by the timeline alone, which may be newer than the standing and which the request's guard protects.
    fn of_known(
        self,
        row: &Row,
        listed: Listed,
        Timeline { moments, now_ms, has_proposal }: &Timeline,
        amends: bool,
        differs: RowError,
    ) -> Result<StatusChange, RowError> {
        let at_ms = row.valid_from.start_ms().max(*now_ms);
        let Some(&Moment { effective_ms, status: Some(present), .. }) =
            moments.get(deciding_at(moments, at_ms).status)
        else {
            return Err(differs);
        };
        let scheduled = statuses_after(moments, at_ms).into_iter().map(|at| moments[at]);
        let (ends, others): (Vec<Moment>, Vec<Moment>) =
            scheduled.partition(|it| it.status.is_some_and(AeoStatus::is_terminal));
        let day = |it: &Moment| Date::of_ms(it.effective_ms);
        let recorded = |status: AeoStatus, day: Date| {
            let detail = format!("no change, because the ledger has it as {status} from {day}");
            StatusChange::new("already-recorded", detail)
        };
        let (began, follows) = (Date::of_ms(effective_ms), moments.len() + usize::from(amends));
        match (listed, present) {
            (Listed::Valid, AeoStatus::Valid) | (Listed::Suspended, AeoStatus::Suspended) => {
                Ok(recorded(present, began))
            }
            (Listed::Ended, _) if present.is_terminal() => Ok(recorded(present, began)),
            (Listed::Ended, _) => match ends.first() {
                Some(end) => Ok(recorded(end.status.unwrap_or(present), day(end))),
                None if *has_proposal => {
                    let detail = format!("stays {present} until the pending proposal is approved");
                    Ok(StatusChange::new("proposal-pending", detail))
                }
                None => {
                    let detail = format!(
                        "to propose its revocation; it stays {present} until another person approves"
                    );
                    self.due(
                        row,
                        StatusChange::new("revoke", detail),
                        (Action::Revoke, follows),
                        None,
                    )
                }
            },
            (Listed::Valid, AeoStatus::Suspended) => {
                if let Some(next) = others.first().or(ends.first()) {
                    let reason =
                        format!("contradicts a change that is scheduled for {}", day(next));
                    let hint = "correct the status, or reinstate the authorization separately";
                    return Err(status_error(row, "status-scheduled", reason, hint));
                }
                let detail = format!("to reinstate, which ends the suspension of {began}");
                let change = StatusChange::new("reinstate", detail);
                self.due(row, change, (Action::Reinstate, follows), Some(effective_ms))
            }
            (Listed::Suspended, AeoStatus::Valid) => {
                let reinstated_ms = Some(effective_ms).filter(|it| *it > moments[0].effective_ms);
                let undone = reinstated_ms.map(|_| format!(", after the reinstatement of {began}"));
                let replaced = others.first().map(|it| {
                    format!("; this replaces the suspension that is scheduled for {}", day(it))
                });
                let detail = format!(
                    "to suspend{}{}",
                    undone.unwrap_or_default(),
                    replaced.unwrap_or_default()
                );
                let change = StatusChange::new("suspend", detail);
                self.due(row, change, (Action::Suspend, follows), reinstated_ms)
            }
            _ => Err(differs),
        }
    }

    /// Adds the request to a change, unless the row's date is in the future or before the decision of `undone_ms`.
    fn due(
        self,
        row: &Row,
        change: StatusChange,
        (action, follows): (Action, usize),
        undone_ms: Option<u64>,
    ) -> Result<StatusChange, RowError> {
        match (row.since, undone_ms) {
            (Since::Unreadable, _) => {
                let hint = "write status_since as YYYY-MM-DD, or as a time with its offset";
                return Err(status_error(row, "bad-status-date", "has an unreadable date", hint));
            }
            (Since::NoLaterThan(time_ms), _) if Date::of_ms(time_ms) > self.today => {
                let reason = format!("begins only on {}", Date::of_ms(time_ms));
                let hint = "import the list on that day (UTC), or schedule the change separately";
                return Err(status_error(row, "status-in-future", reason, hint));
            }
            (Since::NoLaterThan(time_ms), Some(undone_ms)) if time_ms < undone_ms => {
                let reason = format!(
                    "dates from {}, and would undo the later change of {}",
                    Date::of_ms(time_ms),
                    Date::of_ms(undone_ms)
                );
                let hint = "import a current list, or change the status separately";
                return Err(status_error(row, "status-outdated", reason, hint));
            }
            _ => {}
        }
        let request = json!({
            "action": action.name(),
            "number": row.number,
            "class": self.reason.name(),
            "reference": "",
            "follows": follows,
        });
        let undoes = undone_ms.map(|it| Date::of_ms(it).to_string());
        Ok(StatusChange { undoes, request: Some(request), ..change })
    }
}
