//! Four-eyes approval: one person proposes a revocation or annulment, and another person of the
//! member approves it.

use alloc::vec::Vec;

use precinto_contract::{Host, Rejection, Result, author, decode_args, encode_result};
use precinto_protocol::aeo::{
    Action, Authorization, ChangeStatus, Decide, PendingAction, Person, pending::PENDING_FOR_MS,
    schedule::first_day,
};

use crate::{
    changes, code, fields, keys,
    record::{self, Change},
};

/// `revoke` and `annul`: stores the action as a proposal that awaits approval.
pub(crate) fn propose(host: &mut dyn Host, action: Action, args: &[u8]) -> Result<Vec<u8>> {
    let (mut args, guard) = changes::decode_guarded_args::<ChangeStatus>(args)?;
    fields::check_reference(&args.reference)?;
    let current = record::load_own(host, &args.operator, &args.number)?;
    let first_day = first_day(&changes::guarded_moments_for_status(host, &current, &guard)?);
    let context = host.context();
    let now_ms = context.time_ms;
    record::next_status(&current, action, now_ms, args.effective_ms)?;
    let effective_ms = match action {
        Action::Annul => *args.effective_ms.insert(first_day.start_ms()),
        // If the proposal states no effective time, this value is provisional. The real time is set
        // on approval.
        _ => fields::resolve_effective_ms(now_ms, first_day, args.effective_ms)?,
    };
    record::check_before_end(&current, effective_ms)?;
    let key = keys::pending(&current.member, &args.operator, &args.number);
    let existing: Option<PendingAction> = host.read(&key)?;
    if existing.is_some_and(|existing| !has_expired(&existing, now_ms)) {
        return Err(Rejection::new(
            code::PENDING_EXISTS,
            "a proposal for this authorization is pending: approve or decline it first",
        ));
    }
    // The proposer may suspend the authorization in the same call. The suspension needs no
    // approval. If the authorization is already suspended, the proposal is still stored.
    if guard.suspends == Some(true) {
        match changes::apply(host, Action::Suspend, args.clone(), &guard) {
            Err(refusal) if refusal.code != code::ALREADY_SUSPENDED => return Err(refusal),
            _ => {}
        }
    }
    let pending = PendingAction {
        operator: args.operator,
        member: current.member,
        number: args.number,
        action,
        effective_ms: args.effective_ms,
        class: args.class,
        reference: args.reference,
        proposed_by: Person::of(author(&context)?),
        proposal: context.transaction.expect("a call belongs to a transaction"),
        proposed_ms: now_ms,
        expires_ms: now_ms.saturating_add(PENDING_FOR_MS),
    };
    host.write(&key, &pending);
    host.publish("aeo.proposed", &pending);
    encode_result(&())
}

/// `approve`: a second person of the member approves a proposal, which applies its action.
pub(crate) fn approve(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let args: Decide = decode_args(args)?;
    let current = record::load_own_by_number(host, &args.number)?;
    let pending = load_proposal(host, &current, &args)?;
    let context = host.context();
    if has_expired(&pending, context.time_ms) {
        return Err(Rejection::new(
            code::PENDING_EXPIRED,
            "the proposal expired after seven days: propose the change again",
        ));
    }
    if !Person::of(author(&context)?).is_other_than(&pending.proposed_by) {
        return Err(Rejection::new(
            code::SAME_PERSON,
            "you cannot approve your own proposal: another person in your administration must approve it",
        ));
    }
    let status =
        record::next_status(&current, pending.action, context.time_ms, pending.effective_ms)?;
    let default_effective_ms =
        context.time_ms.max(first_day(&record::moments(host, &current)?).start_ms());
    let change = Change {
        action: pending.action,
        effective_ms: pending.effective_ms.unwrap_or(default_effective_ms),
        class: Some(pending.class),
        reference: pending.reference,
        proposed_by: Some(pending.proposed_by),
        original_author: None,
    };
    record::end(host, &current, change, status)
}

/// `decline`: discards a proposal, even an expired one. The proposer may also decline.
pub(crate) fn decline(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let args: Decide = decode_args(args)?;
    let current = record::load_own_by_number(host, &args.number)?;
    let pending = load_proposal(host, &current, &args)?;
    host.remove(&keys::pending(&current.member, &current.operator, &current.number));
    host.publish("aeo.declined", &pending);
    encode_result(&())
}

/// Loads the proposal specified in `args`. Rejects the call if that proposal is not pending.
fn load_proposal(
    host: &dyn Host,
    authorization: &Authorization,
    args: &Decide,
) -> Result<PendingAction> {
    let key = keys::pending(&authorization.member, &authorization.operator, &authorization.number);
    let pending: Option<PendingAction> = host.read(&key)?;
    pending.filter(|pending| pending.proposal == args.proposal).ok_or_else(|| {
        Rejection::new(
            code::UNKNOWN_PROPOSAL,
            "no such proposal is pending: it was decided or replaced, or is for another authorization",
        )
    })
}

fn has_expired(pending: &PendingAction, now_ms: u64) -> bool {
    now_ms > pending.expires_ms
}
