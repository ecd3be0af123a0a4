//! The permitted transitions of an authorization. Only this module writes authorizations.
//!
//! An authorization's *history* is the record log of its transitions. Its *time line* is a compact
//! index of that history, with one [`Moment`] (the times and the new status) for each transition.

use alloc::{format, string::String, vec, vec::Vec};

use precinto_contract::{
    Host, Rejection, Result, author, check_number, decode_stored, encode_result,
};
use precinto_protocol::{
    aeo::{
        Action, AeoStatus, AsOf, Authorization, Moment, Person, ReasonClass, StandingAuthorization,
        Transition, standing::Deciding,
    },
    hash::Hash,
};

use crate::{
    code,
    keys::{self, Keys},
};

/// Number of transitions after which an authorization can only be suspended or ended.
///
/// A typical authorization has a few transitions a year. The limit keeps the time line below 3 KiB,
/// so no member can make an operator's history too costly to query.
pub const MAX_TRANSITIONS: usize = 128;

/// A change of an authorization, before it is recorded.
pub(crate) struct Change {
    pub(crate) action: Action,
    /// The effective time, Unix time in milliseconds.
    pub(crate) effective_ms: u64,
    pub(crate) class: Option<ReasonClass>,
    pub(crate) reference: String,
    pub(crate) proposed_by: Option<Person>,
    /// The original author of a change that is recorded again; `None` for the author of this call.
    pub(crate) original_author: Option<Person>,
}

impl From<Transition> for Change {
    fn from(transition: Transition) -> Change {
        let Transition { action, effective_ms, class, reference, proposed_by, by, .. } = transition;
        Change { action, effective_ms, class, reference, proposed_by, original_author: Some(by) }
    }
}

/// Loads an authorization that the author's member granted, by operator and authorization number.
pub(crate) fn load_own(host: &dyn Host, operator: &Hash, number: &str) -> Result<Authorization> {
    let context = host.context();
    let member = &author(&context)?.member;
    check_number("number", number)?;
    host.read(&keys::authorization(operator, member, number))?.ok_or_else(|| {
        Rejection::new(
            code::UNKNOWN_AUTHORIZATION,
            "your administration did not issue this authorization to this operator; only the issuer can change it",
        )
    })
}

/// Like [`load_own`], but finds the operator from the authorization number.
pub(crate) fn load_own_by_number(host: &dyn Host, number: &str) -> Result<Authorization> {
    check_number("number", number)?;
    let member = author(&host.context())?.member.clone();
    let operator: Option<Hash> = host.read(&keys::number(&member, number))?;
    // If the number is unknown, look up a placeholder operator. That lookup fails with the usual
    // rejection for an unknown authorization.
    load_own(host, &operator.unwrap_or(Hash::ZERO), number)
}

/// Refuses any change once a revocation, withdrawal or annulment has taken effect.
pub(crate) fn check_not_ended(current: &Authorization, now_ms: u64) -> Result<()> {
    if current.status.is_terminal() && current.effective_ms <= now_ms {
        let message = format!(
            "the authorization is {}, which is final: issue a new one with a new number",
            current.status
        );
        return Err(Rejection::new(code::TERMINAL_STATUS, message));
    }
    Ok(())
}

/// Returns the status that the authorization has after `action`, at ledger time `now_ms`.
///
/// An annulment may follow a revocation or a withdrawal, which leave the earlier days valid.
/// If the authorization has expired, the action must be an annulment, or its effective time
/// `stated_ms` must be on or before the last day of validity.
pub(crate) fn next_status(
    current: &Authorization,
    action: Action,
    now_ms: u64,
    stated_ms: Option<u64>,
) -> Result<AeoStatus> {
    use AeoStatus::{Annulled, Revoked, Suspended, Valid, Withdrawn};
    let refuse = |code, message: &str| Err(Rejection::new(code, message));
    if action != Action::Annul || current.status == Annulled {
        check_not_ended(current, now_ms)?;
    }
    let at_ms = stated_ms.unwrap_or(now_ms).min(now_ms);
    let expired_after = current.terms.valid_until.filter(|last| last.end_ms() <= at_ms);
    if let (Some(last), false) = (expired_after, action == Action::Annul) {
        return refuse(code::EXPIRED, &format!("the authorization expired after {last}"));
    }
    match action {
        Action::Certify => refuse(code::NUMBER_TAKEN, "the number is already in use"),
        Action::Amend => Ok(current.status),
        Action::Suspend => Ok(Suspended),
        Action::Reinstate => Ok(Valid),
        Action::Revoke => Ok(Revoked),
        Action::Withdraw => Ok(Withdrawn),
        Action::Annul => Ok(Annulled),
    }
}

/// Refuses a change that would take effect at or after a scheduled end: a revocation, withdrawal or
/// annulment, but not the expiry.
pub(crate) fn check_before_end(current: &Authorization, effective_ms: u64) -> Result<()> {
    if current.status.is_terminal() && effective_ms >= current.effective_ms {
        let message = format!("the authorization is already {} at that time", current.status);
        return Err(Rejection::new(code::TERMINAL_STATUS, message));
    }
    Ok(())
}

/// Records the grant of an authorization.
pub(crate) fn grant(host: &mut dyn Host, authorization: Authorization) -> Result<Vec<u8>> {
    let change = Change {
        action: Action::Certify,
        effective_ms: authorization.effective_ms,
        class: None,
        reference: String::new(),
        proposed_by: None,
        original_author: None,
    };
    let keys = Keys::of(&authorization);
    write(host, &keys, change, authorization)
}

/// Refuses a new transition if the history is full. `transitions` is the history's current length.
pub(crate) fn check_history_limit(transitions: usize) -> Result<()> {
    if transitions < MAX_TRANSITIONS {
        return Ok(());
    }
    Err(Rejection::new(
        code::HISTORY_FULL,
        "the authorization has reached the limit of 128 changes: withdraw it and issue a new one",
    ))
}

/// Records that `current` is revoked, withdrawn or annulled, and removes its pending proposal.
pub(crate) fn end(
    host: &mut dyn Host,
    current: &Authorization,
    end: Change,
    status: AeoStatus,
) -> Result<Vec<u8>> {
    check_before_end(current, end.effective_ms)?;
    // The first end is allowed even if the history is full, but replacing a scheduled end is not.
    // Without that rule, a member could grow the history endlessly by moving the end a little
    // earlier each time. The first annulment is allowed too, because no end can precede it.
    let is_first_annulment = status == AeoStatus::Annulled && current.status != status;
    if current.status.is_terminal() && !is_first_annulment {
        check_history_limit(moments(host, current)?.len())?;
    }
    host.remove(&Keys::of(current).pending);
    change(host, current, end, Authorization { status, ..current.clone() })?;
    encode_result(&())
}

/// Records the change from `current` to `changed`, and returns the stored authorization.
pub(crate) fn change(
    host: &mut dyn Host,
    current: &Authorization,
    change: Change,
    mut changed: Authorization,
) -> Result<Authorization> {
    let keys = Keys::of(current);
    let mut moments = time_line(host, &keys, current)?;
    let recorded_ms = host.context().time_ms;
    let effective_ms = change.effective_ms;
    let status = (change.action != Action::Amend).then_some(changed.status);
    moments.push(Moment { recorded_ms, effective_ms, status });
    host.set(&keys.time_line, &Moment::encode_line(&moments));
    match status {
        Some(_) => changed.effective_ms = effective_ms,
        None => changed.terms_ms = effective_ms,
    }
    if moments[1..].iter().all(|it| it.status.is_none()) {
        // No transition has changed the status since the grant, so the status starts with the
        // grant. If a correction has moved the first day earlier, the status starts on that day.
        // `Deciding::authorization` applies the same rule.
        changed.effective_ms = moments[0].effective_ms.min(changed.valid_from.start_ms());
    }
    changed.recorded_ms = recorded_ms;
    write(host, &keys, change, changed.clone())?;
    Ok(changed)
}

/// Writes the authorization, its history and the event.
fn write(
    host: &mut dyn Host,
    keys: &Keys,
    change: Change,
    authorization: Authorization,
) -> Result<Vec<u8>> {
    let Change { action, effective_ms, class, reference, proposed_by, original_author: by } =
        change;
    let by = by.unwrap_or(Person::of(author(&host.context())?));
    host.write(&keys.authorization, &authorization);
    let transition =
        Transition { action, effective_ms, class, reference, proposed_by, by, authorization };
    host.append(&keys.history, &transition);
    host.publish(topic(action), &transition);
    encode_result(&())
}

fn topic(action: Action) -> &'static str {
    match action {
        Action::Certify => "aeo.certified",
        Action::Amend => "aeo.amended",
        Action::Suspend => "aeo.suspended",
        Action::Reinstate => "aeo.reinstated",
        Action::Revoke => "aeo.revoked",
        Action::Withdraw => "aeo.withdrawn",
        Action::Annul => "aeo.annulled",
    }
}

/// Returns the authorization and its status at `as_of`, or `None` if it was not yet recorded.
pub(crate) fn status_at(
    host: &dyn Host,
    current: Authorization,
    as_of: AsOf,
) -> Result<Option<StandingAuthorization>> {
    // If the newest version already applies at `as_of`, the history is not needed. `stand` pairs an
    // authorization with its status at an effective time.
    if current.is_settled(as_of) {
        return Ok(Some(current.stand(as_of.effective_ms)));
    }
    let keys = Keys::of(&current);
    let moments = time_line(host, &keys, &current)?;
    // Find the transitions that determine the status and the terms at `as_of`.
    let Some(deciding) = Deciding::of(&moments, as_of) else { return Ok(None) };
    let entry = host.log_read(&keys.history, deciding.terms as u64);
    let transition = entry.map(|entry| decode_stored::<Transition>(&entry.payload)).transpose()?;
    transition
        .and_then(|recorded| deciding.authorization(&moments, recorded.authorization))
        .map(|authorization| Some(authorization.stand(as_of.effective_ms)))
        .ok_or_else(inconsistent_history_error)
}

/// Returns a transition by its index in the time line.
pub(crate) fn transition(
    host: &dyn Host,
    current: &Authorization,
    index: usize,
) -> Result<Transition> {
    let key = keys::history(&current.operator, &current.member, &current.number);
    let entry = host.log_read(&key, index as u64).ok_or_else(inconsistent_history_error)?;
    decode_stored(&entry.payload)
}

fn inconsistent_history_error() -> Rejection {
    Rejection::new(Rejection::CORRUPT_STATE, "timeline and history differ")
}

/// Returns one moment for each transition of an authorization.
pub(crate) fn moments(host: &dyn Host, current: &Authorization) -> Result<Vec<Moment>> {
    time_line(host, &Keys::of(current), current)
}

/// Loads the time line of an authorization. No time line is stored before the first change, so the
/// grant's moment is then derived from `current`.
fn time_line(host: &dyn Host, keys: &Keys, current: &Authorization) -> Result<Vec<Moment>> {
    let Some(line) = host.get(&keys.time_line) else {
        let Authorization { recorded_ms, effective_ms, status, .. } = *current;
        return Ok(vec![Moment { recorded_ms, effective_ms, status: Some(status) }]);
    };
    Moment::decode_line(&line)
        .ok_or_else(|| Rejection::new(Rejection::CORRUPT_STATE, "invalid stored timeline"))
}
