//! Suspensions, reinstatements and withdrawals, and how they affect changes that are already
//! scheduled.
//!
//! A [`Guard`] holds the optional conditions of a call, such as the version that the caller expects
//! (`follows`). The *time line* of an authorization has one [`Moment`] for each recorded change.

use alloc::{format, vec::Vec};

use minicbor::{Decode, Encode};
use precinto_contract::{Host, Rejection, Result, bad_argument, decode_args, encode_result};
use precinto_protocol::aeo::{
    Action, AeoStatus, Authorization, ChangeStatus, Date, Moment,
    schedule::{Guard, Guarded, deciding_at, first_day, statuses_after},
};

use crate::{
    code, fields,
    record::{self, Change},
};

/// Decodes the arguments of a change, with or without a guard.
pub(crate) fn decode_guarded_args<T>(args: &[u8]) -> Result<Guarded<T>>
where
    T: for<'b> Decode<'b, ()> + Encode<()>,
{
    decode_args(args).map(|plain| (plain, Guard::default())).or_else(|_| decode_args(args))
}

/// Returns the time line of an authorization. Fails if the guard expects a different version of the
/// authorization.
pub(crate) fn guarded_moments(
    host: &dyn Host,
    current: &Authorization,
    guard: &Guard,
) -> Result<Vec<Moment>> {
    let moments = record::moments(host, current)?;
    guard.check_version(moments.len()).map_err(|it| Rejection::new(code::NOT_NEWEST, it))?;
    Ok(moments)
}

/// Like [`guarded_moments`], but for a change of status. One amendment can record several versions.
/// If the last change was such an amendment, a guard that expects the first of those versions is
/// accepted too, although that version is not the newest.
pub(crate) fn guarded_moments_for_status(
    host: &dyn Host,
    current: &Authorization,
    guard: &Guard,
) -> Result<Vec<Moment>> {
    if guard.renews_from.or(guard.corrected_from).is_some() {
        return Err(bad_argument("guard", "only an amendment has a first day"));
    }
    let moments = record::moments(host, current)?;
    let moments_since_guard =
        guard.follows.and_then(|version| moments.get((version as usize).checked_sub(1)?..));
    let is_one_amendment = |rest: &[Moment]| {
        // The moments of one amendment have the same recorded time, and normally set no status. The
        // exception is an amendment that reinstates the authorization after a gap in its validity:
        // its last moment sets the status `Valid`.
        rest.first().is_some_and(|it| it.status.is_none())
            && rest.iter().all(|moment| {
                moment.status.is_none_or(|status| status == AeoStatus::Valid)
                    && moment.recorded_ms == rest[0].recorded_ms
            })
    };
    if moments_since_guard.is_some_and(is_one_amendment) {
        Ok(moments)
    } else {
        guarded_moments(host, current, guard)
    }
}

/// `suspend`, `reinstate` and `withdraw`, for an authorization that the author's member granted.
pub(crate) fn change_status(host: &mut dyn Host, action: Action, args: &[u8]) -> Result<Vec<u8>> {
    let (args, guard) = decode_guarded_args(args)?;
    apply(host, action, args, &guard)
}

/// Records a suspension, a reinstatement or a withdrawal.
pub(crate) fn apply(
    host: &mut dyn Host,
    action: Action,
    args: ChangeStatus,
    guard: &Guard,
) -> Result<Vec<u8>> {
    let ChangeStatus { operator, number, effective_ms, class, reference } = args;
    fields::check_reference(&reference)?;
    let current = record::load_own(host, &operator, &number)?;
    let moments = guarded_moments_for_status(host, &current, guard)?;
    let now_ms = host.context().time_ms;
    let status = record::next_status(&current, action, now_ms, effective_ms)?;
    let effective_ms = fields::resolve_effective_ms(now_ms, first_day(&moments), effective_ms)?;
    let mut change = Change {
        action,
        effective_ms,
        class: Some(class),
        reference,
        proposed_by: None,
        original_author: None,
    };
    if status.is_terminal() {
        return record::end(host, &current, change, status);
    }
    record::check_before_end(&current, effective_ms)?;
    let scheduled = statuses_after(&moments, effective_ms.max(now_ms));
    // `deciding_at(..).status` is not a status. It is the index of the moment whose status applies
    // at the given time.
    let deciding_moment = moments[deciding_at(&moments, effective_ms.max(now_ms)).status];
    let surviving = surviving_changes(&moments, &scheduled, deciding_moment, status, now_ms)?;
    let start_day = Date::of_ms(deciding_moment.effective_ms);
    if action == Action::Reinstate
        && deciding_moment.status != Some(status)
        && effective_ms < start_day.start_ms()
    {
        let message =
            format!("the suspension began on {start_day}, so it cannot end before that day");
        return Err(Rejection::new(code::NOT_SUSPENDED, message));
    }
    // An immediate suspension is allowed even if the history is full. A future suspension must
    // respect the limit if another change is already scheduled. Without that rule, a member could
    // grow the history endlessly by moving a suspension a little earlier each time.
    if action == Action::Reinstate || (effective_ms > now_ms && !scheduled.is_empty()) {
        record::check_history_limit(moments.len() + surviving.len())?;
    }
    let preceding_moment = moments[deciding_at(&moments, effective_ms.saturating_sub(1)).status];
    // If this call cancels a scheduled change, the status from before that change continues. Record
    // that status with its original effective time. Otherwise the status would seem to begin at the
    // time of the cancelled change.
    if guard.cancels && preceding_moment.status == Some(status) {
        change.effective_ms = preceding_moment.effective_ms;
    }
    let mut latest =
        record::change(host, &current, change, Authorization { status, ..current.clone() })?;
    // The new transition overrides all scheduled changes, so record the surviving changes again.
    for index in surviving {
        let transition = record::transition(host, &current, index)?;
        let changed = Authorization { status: transition.authorization.status, ..latest.clone() };
        latest = record::change(host, &latest, transition.into(), changed)?;
    }
    encode_result(&())
}

/// Returns the indexes of the `scheduled` changes that still apply after the status changes from
/// `deciding_moment.status` to `status`.
///
/// A scheduled withdrawal, revocation or annulment always survives. A suspension cancels all other
/// scheduled changes, so that no earlier decision can lift the suspension. A reinstatement cancels
/// only the next scheduled change.
fn surviving_changes(
    moments: &[Moment],
    scheduled: &[usize],
    deciding_moment: Moment,
    status: AeoStatus,
    now_ms: u64,
) -> Result<Vec<usize>> {
    let is_terminal = |index: &usize| moments[*index].status.is_some_and(AeoStatus::is_terminal);
    let last_moment =
        scheduled.iter().rfind(|it| !is_terminal(it)).map_or(deciding_moment, |it| moments[*it]);
    if deciding_moment.status == Some(status) && last_moment.status == Some(status) {
        return Err(no_change_rejection(status, deciding_moment.effective_ms, now_ms));
    }
    let mut surviving = Vec::new();
    let mut latest_status = Some(status);
    let status_changes =
        scheduled.iter().skip_while(|it| moments[**it].status == deciding_moment.status);
    for (position, index) in status_changes.enumerate() {
        let survives = is_terminal(index) || (status == AeoStatus::Valid && position > 0);
        if survives && moments[*index].status != latest_status {
            latest_status = moments[*index].status;
            surviving.push(*index);
        }
    }
    Ok(surviving)
}

/// Builds the rejection of a change that would have no effect, because the authorization already
/// has `status` from `since_ms` onwards.
fn no_change_rejection(status: AeoStatus, since_ms: u64, now_ms: u64) -> Rejection {
    let day = Date::of_ms(since_ms);
    let (code, message) = match (status, since_ms > now_ms) {
        (AeoStatus::Suspended, true) => {
            (code::ALREADY_SUSPENDED, format!("a suspension is already scheduled for {day}"))
        }
        (AeoStatus::Suspended, false) => (
            code::ALREADY_SUSPENDED,
            format!("the authorization is already suspended, since {day}"),
        ),
        (_, true) => (
            code::NOT_SUSPENDED,
            format!("the authorization is already scheduled to be valid from {day}"),
        ),
        (_, false) => (code::NOT_SUSPENDED, "the authorization is valid, not suspended".into()),
    };
    Rejection::new(code, message)
}
