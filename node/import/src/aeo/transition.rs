//! The status changes that an import causes when the user makes the file authoritative for
//! statuses.
//!
//! A change takes effect at the row's `status_since`, or else when it is recorded. The request
//! includes the version on which the decision is based, so the contract refuses the request if a
//! colleague has changed the authorization since.

use precinto_protocol::aeo::{
    Action, AeoStatus, DAY_MS, Date, Moment, ReasonClass, Standing,
    schedule::{MAX_EFFECTIVE_DISTANCE_MS, deciding_at, first_day, statuses_after},
};
use serde::Serialize;
use serde_json::{Value, json};

use super::{
    RecordedAuthorization, Row,
    status::{Decision, Since, StatedStatus, status_error, status_mismatch_error},
};
use crate::RowError;

/// The [`StatusChange::code`] of a row that lists an authorization as ended, if the ledger does not
/// have that authorization.
const NOT_GRANTED: &str = "not-granted";

/// The text that an import writes into the `reference` field of a status change that a row states.
/// A row without a status date is allowed to end a suspension that has this reference.
pub(super) const FROM_LIST: &str = "from-list";

/// The parts of an authorization's history that a status change depends on.
#[derive(Clone, Debug)]
pub struct Timeline {
    /// The effective time and status of each version, oldest first.
    pub moments: Vec<Moment>,
    /// The ledger time.
    pub now_ms: u64,
    /// Whether a revocation or an annulment can still be approved.
    pub has_proposal: bool,
    /// Whether the authorization is suspended only because an earlier import file lacked it.
    pub was_missing: bool,
    /// Whether the current suspension, or a scheduled one, was made manually instead of by an
    /// import.
    pub has_manual_suspension: bool,
    /// If an import's suspension replaced a manually scheduled one, the time when the manual
    /// suspension was to start.
    pub replaced_suspension_ms: Option<u64>,
}

/// The action that an import takes for a row whose status differs from the ledger.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct StatusChange {
    /// With a request: `suspend`, `grant-suspended`, `reinstate` or `revoke`. Without one:
    /// `proposal-pending`, `already-recorded`, `kept`, `expired` or `not-granted`.
    pub code: &'static str,
    /// A human-readable description of the change, or of the reason why none is needed.
    pub detail: String,
    /// The date of the suspension or reinstatement that this change reverses. It helps the user to
    /// notice an outdated file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub undoes: Option<String>,
    /// The effective time of the change, if the row has a date.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub effective_ms: Option<u64>,
    /// The batch request entry that makes the change. Send it only after the row's grant or
    /// amendment is committed.
    #[serde(skip)]
    pub request: Option<Value>,
}

/// The user's decision to apply the statuses in an import file.
#[derive(Clone, Copy, Debug)]
pub struct StatusRules {
    /// The reason that every change records.
    pub reason: ReasonClass,
    /// The current date, by ledger time.
    pub today: Date,
    /// Whether the channel's `aeo` contract supports renewals.
    pub supports_renewals: bool,
}

impl Timeline {
    /// Returns the last change of status that has taken effect, or else the grant.
    fn current_change(&self) -> Moment {
        self.moments[deciding_at(&self.moments, self.as_of_ms()).status]
    }

    /// Returns the time at which the status is evaluated: now, or the start of the authorization's
    /// first day if that is later.
    fn as_of_ms(&self) -> u64 {
        first_day(&self.moments).start_ms().max(self.now_ms)
    }

    /// Returns the status that the authorization would have if it had not expired.
    pub(super) fn status_ignoring_expiry(&self, standing: Standing) -> Standing {
        match (standing, self.current_change().status) {
            (Standing::Expired, Some(AeoStatus::Suspended)) => Standing::Suspended,
            (Standing::Expired, _) => Standing::Valid,
            _ => standing,
        }
    }
}

impl StatusChange {
    fn new(code: &'static str, detail: impl Into<String>) -> StatusChange {
        StatusChange {
            code,
            detail: detail.into(),
            undoes: None,
            effective_ms: None,
            request: None,
        }
    }

    /// Whether the import leaves out the whole row: an ended authorization is never granted.
    pub fn skips_row(&self) -> bool {
        self.code == NOT_GRANTED
    }

    /// Whether the change takes an authorization out of force.
    pub fn suspends(&self) -> bool {
        matches!(self.code, "suspend" | "grant-suspended" | "revoke")
    }
}

/// Returns the earliest time to which an import backdates a change. The contract's own limit moves
/// forward with the ledger time, so this one has a margin: it still holds if the request is sent as
/// late as the end of tomorrow.
pub(super) fn backdating_limit_ms(today: Date) -> u64 {
    (today.end_ms() + DAY_MS).saturating_sub(MAX_EFFECTIVE_DISTANCE_MS)
}

impl StatusRules {
    /// Decides the status change for a row. Returns `None` if the row's status agrees with the
    /// ledger.
    ///
    /// `existing` is `None` for a new authorization. `amends` says whether the import also amends
    /// the existing authorization to the row's terms.
    ///
    /// # Errors
    /// If no change leads to the row's status, the file is older than the ledger, a scheduled
    /// change contradicts the row, or a row without a date would end a manual suspension.
    pub fn decide(
        self,
        row: &Row,
        existing: Option<(&RecordedAuthorization, &Timeline)>,
        amends: bool,
    ) -> Result<Option<StatusChange>, RowError> {
        let last_day = match existing {
            Some((recorded, _)) if !amends => recorded.latest_version().1.valid_until,
            _ => row.terms.valid_until,
        };
        let has_expired = last_day.is_some_and(|last| last < self.today);
        let standing = existing.map(|(recorded, timeline)| {
            if has_expired {
                recorded.standing
            } else {
                timeline.status_ignoring_expiry(recorded.standing)
            }
        });
        let listed = row.status.as_ref().map_or(StatedStatus::Valid, |it| it.listed);
        let is_listed_again = row.status.is_none()
            && existing.is_some_and(|(_, timeline)| timeline.was_missing)
            && !has_expired;
        let mismatch_error = match status_mismatch_error(row, standing, self.today) {
            Some(mismatch_error) => mismatch_error,
            None if is_listed_again => status_error(
                row,
                "status-differs",
                "disagrees with the ledger",
                "import the list again",
            ),
            None => return Ok(None),
        };
        let has_ended =
            matches!(standing, Some(Standing::Revoked | Standing::Withdrawn | Standing::Annulled));
        if has_ended || listed == StatedStatus::Expired {
            return Err(mismatch_error);
        }
        // Apply the change even to an expired authorization, if the row's status began before the
        // expiry.
        let began_before_expiry = |last: Date| {
            row.since.span_ms().is_some_and(|(since_ms, _)| {
                self.supports_renewals
                    && since_ms.max(backdating_limit_ms(self.today)) < last.end_ms()
            })
        };
        let change = match existing {
            None if listed == StatedStatus::Ended => {
                StatusChange::new(NOT_GRANTED, "not granted, because the authorization has ended")
            }
            _ if has_expired && !last_day.is_some_and(began_before_expiry) => {
                StatusChange::new("expired", "no change, because the authorization has expired")
            }
            None => {
                let change = StatusChange::new("grant-suspended", "to grant, and then to suspend");
                self.with_request(
                    row,
                    change,
                    // The grant will be version 1, so the suspension is based on that version.
                    (Action::Suspend, 1),
                    self.effective_ms(row, row.valid_from.start_ms())?,
                )
            }
            Some((_, timeline)) => {
                self.decide_existing(row, listed, timeline, amends)?.ok_or(mismatch_error)?
            }
        };
        Ok(Some(change))
    }

    /// Decides the status change for an existing authorization. Returns `None` if no change leads
    /// to the listed status.
    ///
    /// The decision uses the timeline, because [`RecordedAuthorization::standing`] might be older
    /// than the timeline. The request's `follows` field makes the contract refuse the request if
    /// the timeline has changed since.
    fn decide_existing(
        self,
        row: &Row,
        listed: StatedStatus,
        timeline: &Timeline,
        amends: bool,
    ) -> Result<Option<StatusChange>, RowError> {
        let Timeline { moments, has_proposal, was_missing, .. } = timeline;
        let as_of_ms = timeline.as_of_ms();
        let Moment { effective_ms: current_status_since_ms, status: Some(current_status), .. } =
            timeline.current_change()
        else {
            return Ok(None);
        };
        let scheduled = statuses_after(moments, as_of_ms).into_iter().map(|index| moments[index]);
        let (scheduled_ends, scheduled_changes): (Vec<Moment>, Vec<Moment>) =
            scheduled.partition(|it| it.status.is_some_and(AeoStatus::is_terminal));
        let day = |it: &Moment| Date::of_ms(it.effective_ms);
        let already_recorded = |moment: &Moment| {
            let detail = format!(
                "no change, because the ledger has it as {} from {}",
                moment.status.unwrap_or(current_status),
                day(moment)
            );
            Ok(Some(StatusChange::new("already-recorded", detail)))
        };
        let target_status =
            if listed == StatedStatus::Valid { AeoStatus::Valid } else { AeoStatus::Suspended };
        match listed {
            StatedStatus::Ended if current_status.is_terminal() => {
                return already_recorded(&timeline.current_change());
            }
            _ if current_status.is_terminal() => return Ok(None),
            StatedStatus::Valid | StatedStatus::Suspended if current_status == target_status => {
                return already_recorded(&timeline.current_change());
            }
            StatedStatus::Valid if row.decision == Some(Decision::KeepSuspended) => {
                return Ok(Some(StatusChange::new("kept", "stays suspended, as you decided")));
            }
            _ => {}
        }
        // The time of the status change that the row would undo. A row whose status dates from
        // before that time is refused, unless the authorization was suspended only for being
        // missing from a file. `deciding_at(..).status` is an index into `moments`, where 0 is the
        // grant.
        let undone_ms = (listed != StatedStatus::Ended
            && deciding_at(moments, as_of_ms).status > 0)
            .then_some(current_status_since_ms);
        let is_row_outdated = row
            .since
            .span_ms()
            .zip(undone_ms)
            .is_some_and(|((_, latest_ms), change_ms)| latest_ms < change_ms);
        if is_row_outdated && !was_missing {
            let since = Date::of_ms(row.since.span_ms().map_or(0, |(start_ms, _)| start_ms));
            let reason = format!(
                "dates from {since}, and would undo the later change of {}",
                Date::of_ms(current_status_since_ms)
            );
            return Err(status_error(
                row,
                "status-outdated",
                reason,
                "import a current list, or change the status separately",
            ));
        }
        let valid_from =
            if amends { first_day(moments).min(row.valid_from) } else { first_day(moments) };
        let effective_ms = self
            .effective_ms(row, undone_ms.unwrap_or(valid_from.start_ms()))?
            .filter(|_| !is_row_outdated);
        let takes_effect_in_time =
            |moment: &&Moment| effective_ms.is_some_and(|time_ms| moment.effective_ms <= time_ms);
        let matching_change = scheduled_changes
            .first()
            .filter(|it| it.status == Some(target_status))
            .filter(takes_effect_in_time);
        let start_date = Date::of_ms(current_status_since_ms);
        let version_count = moments.len() + usize::from(amends);
        let with_request = |code, action, detail: String| {
            let change = StatusChange {
                undoes: undone_ms.map(|_| start_date.to_string()),
                ..StatusChange::new(code, detail)
            };
            Ok(Some(self.with_request(row, change, (action, version_count), effective_ms)))
        };
        let counts_as_suspended =
            current_status == AeoStatus::Suspended || matching_change.is_some();
        match (listed, scheduled_ends.first(), matching_change) {
            (StatedStatus::Ended, Some(end), _)
                if counts_as_suspended || takes_effect_in_time(&end) =>
            {
                already_recorded(end)
            }
            (StatedStatus::Ended, Some(end), _) => with_request(
                "suspend",
                Action::Suspend,
                format!("to suspend until its end on {}", day(end)),
            ),
            (StatedStatus::Ended, None, _) if *has_proposal && counts_as_suspended => {
                let detail = "stays suspended until the pending proposal is approved";
                Ok(Some(StatusChange::new("proposal-pending", detail)))
            }
            (StatedStatus::Ended, None, _) if *has_proposal => with_request(
                "suspend",
                Action::Suspend,
                "to suspend until the pending proposal is approved".into(),
            ),
            (StatedStatus::Ended, None, _) if !self.supports_renewals && !counts_as_suspended => {
                let detail = "to suspend; until the channel's aeo contract is upgraded, only a second import proposes the revocation";
                with_request("suspend", Action::Suspend, detail.into())
            }
            (StatedStatus::Ended, None, _) => {
                let detail = "to propose its revocation, and to keep it suspended until another person approves";
                with_request("revoke", Action::Revoke, detail.into())
            }
            (_, _, Some(change)) => already_recorded(change),
            (StatedStatus::Valid, end, None) => {
                if let Some(next) = scheduled_changes.first().or(end) {
                    let reason =
                        format!("contradicts a change that is scheduled for {}", day(next));
                    let hint = "correct the status, or reinstate the authorization separately";
                    return Err(status_error(row, "status-scheduled", reason, hint));
                }
                let listed_ms = row.since.span_ms().map_or(timeline.now_ms, |(_, end_ms)| end_ms);
                if let Some(start_ms) = timeline.replaced_suspension_ms.filter(|it| listed_ms < *it)
                {
                    let reason = format!(
                        "would also end the suspension that a person scheduled for {}",
                        Date::of_ms(start_ms)
                    );
                    let hint = "reinstate the authorization separately, and schedule that suspension again";
                    return Err(status_error(row, "status-scheduled", reason, hint));
                }
                let start_date = timeline.replaced_suspension_ms.map_or(start_date, Date::of_ms);
                if timeline.has_manual_suspension
                    && row.since == Since::Unstated
                    && row.decision.is_none()
                {
                    let reason = format!(
                        "has no date, and would end the suspension of {start_date}, which is not marked as an import's"
                    );
                    let hint = "the list may be older than the suspension: add status_since, or decide this row";
                    return Err(status_error(row, "status-undated", reason, hint));
                }
                let cause = if *was_missing { ", when a list lacked it" } else { "" };
                with_request(
                    "reinstate",
                    Action::Reinstate,
                    format!("to reinstate, which ends the suspension of {start_date}{cause}"),
                )
            }
            _ => {
                let undone =
                    undone_ms.map(|_| format!(", after the reinstatement of {start_date}"));
                let replaced = scheduled_changes.first().map(|it| {
                    format!("; this replaces the suspension that is scheduled for {}", day(it))
                });
                with_request(
                    "suspend",
                    Action::Suspend,
                    format!(
                        "to suspend{}{}",
                        undone.unwrap_or_default(),
                        replaced.unwrap_or_default()
                    ),
                )
            }
        }
    }

    /// Returns the time when the row's status takes effect, or `None` if the row has no date. The
    /// result is never earlier than `floor_ms` or the contract's backdating limit.
    fn effective_ms(self, row: &Row, floor_ms: u64) -> Result<Option<u64>, RowError> {
        if row.since == Since::Unreadable {
            let hint = "write status_since as YYYY-MM-DD, or as a time with its offset";
            return Err(status_error(row, "bad-status-date", "has an unreadable date", hint));
        }
        let Some((since_ms, _)) = row.since.span_ms() else { return Ok(None) };
        if since_ms > self.today.start_ms() + MAX_EFFECTIVE_DISTANCE_MS {
            let reason = format!("begins only on {}", Date::of_ms(since_ms));
            return Err(status_error(
                row,
                "status-in-future",
                reason,
                "correct the date, which is more than a year ahead",
            ));
        }
        Ok(Some(since_ms.max(floor_ms).max(backdating_limit_ms(self.today))))
    }

    /// Adds the request to a change.
    fn with_request(
        self,
        row: &Row,
        mut change: StatusChange,
        (action, version_count): (Action, usize),
        effective_ms: Option<u64>,
    ) -> StatusChange {
        let mut request = json!({
            "action": action.name(),
            "number": row.number,
            "class": self.reason.name(),
            "reference": FROM_LIST,
            "follows": version_count,
        });
        if action == Action::Revoke && self.supports_renewals {
            request["suspend"] = true.into();
        }
        if let Some((time_ms, (since_ms, _))) = effective_ms.zip(row.since.span_ms()) {
            request["effective"] = time_ms.into();
            change.detail += &format!("; counts from {}", Date::of_ms(time_ms));
            if Date::of_ms(since_ms) < Date::of_ms(time_ms) {
                change.detail +=
                    &format!(", because the ledger cannot date it {}", Date::of_ms(since_ms));
            }
        }
        StatusChange { effective_ms, request: Some(request), ..change }
    }
}
