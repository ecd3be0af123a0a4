//! Builds the calls that change an authorization, each with its [`Guard`]: the preconditions of the
//! change.
//!
//! The contract checks the guard when it executes the change. A channel might still run a contract
//! module from before [`GUARDED_REVISION`], which has no guards. The node then makes the same
//! checks against its own state before it signs. Those checks miss a change that commits between
//! the check and the execution.

use minicbor::Encode;
use precinto_member::aeo_contract::contract_revision;
use precinto_ports::{NodePort, OfficerCall, codes};
use precinto_protocol::{
    aeo::{
        Action, AeoStatus, Amend, ChangeStatus, Date, Terms,
        schedule::{
            GUARDED_REVISION, Guard, RENEWING_REVISION, amendments_after, deciding_at,
            statuses_after,
        },
    },
    hash::Hash,
};

use super::{forms::aeo_call, versions::History};
use crate::{error::ApiError, idempotency::request_has_key};

/// Returns a guard that requires `version` to be the authorization's newest version.
pub(super) fn guard_for_version(version: Option<u32>) -> Guard {
    let mut guard = Guard::default();
    guard.follows = version;
    guard
}

/// Builds the contract call for an amendment. An empty guard is normally left out. With
/// `needs_version` it is included, so that the node can later write the authorization's version
/// into that guard.
pub(super) async fn amendment_call(
    node: &dyn NodePort,
    args: Amend,
    guard: Guard,
    needs_version: bool,
) -> Result<OfficerCall, ApiError> {
    let revision = contract_revision(node).await?;
    if revision < RENEWING_REVISION {
        refuse_unsupported_amendment(node, &args, &guard).await?;
    }
    if revision >= GUARDED_REVISION {
        return Ok(match needs_version {
            true => aeo_call(Action::Amend.name(), &(args, guard)),
            false => guarded_call(Action::Amend, args, guard),
        });
    }
    if let Some((history, effective_ms)) =
        checked_history(node, args.operator, &args.number, args.effective_ms, &guard).await?
    {
        let earlier_terms = history.terms(deciding_at(&history.moments, effective_ms).terms);
        for index in amendments_after(&history.moments, effective_ms) {
            let later_terms = history.terms(index);
            let later_ms = history.moments[index].effective_ms;
            guard
                .check_amendment(earlier_terms, &args.terms, (later_terms, later_ms))
                .map_err(|detail| ApiError::new("later-amendment", detail))?;
        }
        let terms_in_force = history
            .terms(deciding_at(&history.moments, effective_ms.max(history.read_at.time_ms)).terms);
        // Refuse an amendment whose terms equal those of the last recorded, but still scheduled,
        // amendment. An older contract module compares the new terms only with the last recorded
        // ones, so it would conclude that this amendment changes nothing.
        if args.terms == *history.terms(history.entries.len() - 1) && args.terms != *terms_in_force
        {
            return Err(scheduled_change_conflict());
        }
    }
    Ok(aeo_call(Action::Amend.name(), &args))
}

/// Builds the contract call for a status change.
pub(super) async fn status_change_call(
    node: &dyn NodePort,
    action: Action,
    args: ChangeStatus,
    guard: Guard,
) -> Result<OfficerCall, ApiError> {
    let revision = contract_revision(node).await?;
    if revision < RENEWING_REVISION && guard.suspends.is_some() {
        return Err(contract_outdated_error("suspend an authorization together with a proposal"));
    }
    if revision >= GUARDED_REVISION {
        return Ok(guarded_call(action, args, guard));
    }
    if let Some((history, effective_ms)) =
        checked_history(node, args.operator, &args.number, args.effective_ms, &guard).await?
    {
        // Refuse a change that conflicts with scheduled ones: an older contract module looks only
        // at the last recorded status, and drops all scheduled changes.
        let from_ms = effective_ms.max(history.read_at.time_ms);
        let status_in_force_index = [deciding_at(&history.moments, from_ms).status];
        let indexes =
            status_in_force_index.into_iter().chain(statuses_after(&history.moments, from_ms));
        let mut statuses: Vec<_> =
            indexes.filter_map(|index| history.moments[index].status).collect();
        statuses.dedup();
        // `statuses` has the status in force at `from_ms`, followed by the scheduled ones.
        use AeoStatus::{Suspended, Valid};
        if matches!(
            (action, &statuses[..]),
            (Action::Suspend, [_, .., Suspended])
                | (Action::Reinstate, [_, .., Valid] | [_, _, .., Suspended])
        ) {
            return Err(scheduled_change_conflict());
        }
    }
    Ok(aeo_call(action.name(), &args))
}

fn guarded_call<T: Encode<()>>(action: Action, args: T, guard: Guard) -> OfficerCall {
    // Omit an empty guard, unless the request has an idempotency key. For such a request, the node
    // writes the authorization's newest version into the guard before it signs, so that the
    // contract commits at most one attempt.
    if guard == Guard::default() && !request_has_key() {
        aeo_call(action.name(), &args)
    } else {
        aeo_call(action.name(), &(args, guard))
    }
}

/// Refuses an amendment that needs [`RENEWING_REVISION`], with an error that asks for an upgrade.
/// An earlier module would only report that the change is impossible.
async fn refuse_unsupported_amendment(
    node: &dyn NodePort,
    args: &Amend,
    guard: &Guard,
) -> Result<(), ApiError> {
    if guard.renews_from.or(guard.corrected_from).is_some() {
        return Err(contract_outdated_error(
            "renew an authorization from a new first day, or correct a first day",
        ));
    }
    let history = History::read(node, args.operator, &node.member(), &args.number).await?;
    let Some(last) = history.entries.last().map(|it| &it.transition.authorization) else {
        return Ok(());
    };
    let end_ms = |terms: &Terms| terms.valid_until.map_or(u64::MAX, Date::end_ms);
    let has_ended = last.status.is_terminal() && last.effective_ms <= history.read_at.time_ms;
    let has_expired = end_ms(&last.terms) <= history.read_at.time_ms;
    if (has_ended || has_expired) && last.terms.consent && !args.terms.consent {
        return Err(contract_outdated_error("withdraw a consent after the authorization's end"));
    }
    if has_expired && !has_ended && end_ms(&args.terms) > end_ms(&last.terms) {
        return Err(contract_outdated_error("extend an authorization that has expired"));
    }
    Ok(())
}

fn contract_outdated_error(change: &str) -> ApiError {
    ApiError::new(
        codes::CONTRACT_OUTDATED,
        format!("this channel's aeo contract cannot {change}: it needs an upgrade to release 0.4"),
    )
}

/// Checks that the authorization has the version that `guard` requires. Returns the history and the
/// change's effective time. Returns `None` if this node does not know the authorization. That is
/// not an error, because an earlier row of the same batch might grant it.
async fn checked_history(
    node: &dyn NodePort,
    operator: Hash,
    number: &str,
    stated_ms: Option<u64>,
    guard: &Guard,
) -> Result<Option<(History, u64)>, ApiError> {
    let history = History::read(node, operator, &node.member(), number).await?;
    let Some(grant) = history.moments.first() else { return Ok(None) };
    guard
        .check_version(history.entries.len())
        .map_err(|detail| ApiError::new("not-newest", detail))?;
    let effective_ms = stated_ms.unwrap_or(history.read_at.time_ms.max(grant.effective_ms));
    Ok(Some((history, effective_ms)))
}

fn scheduled_change_conflict() -> ApiError {
    let detail = "this channel's aeo contract cannot record the change before a scheduled one: cancel the scheduled \
                  changes, starting with the last, and then make the change";
    ApiError::new(codes::CONTRACT_OUTDATED, detail)
}
