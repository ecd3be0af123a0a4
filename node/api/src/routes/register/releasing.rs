//! The release of an operator from an extension, and the refusal of a proof that lacks an
//! extension.

use std::{sync::Arc, time::Duration};

use precinto_protocol::{
    aeo::{
        AsOf, CONTRACT, DAY_MS, ReasonClass, StandingAuthorization,
        withholding::{ChangeWithholding, EXTENDING_REVISION},
    },
    cbor,
    hash::Hash,
    proof::Removals,
    statement::OnBehalf,
};

use crate::{
    codes,
    error::ApiError,
    extender::Naming,
    ports::port::{OfficerCall, Wait},
    routes::{aeo::guarding::revision, common::calls::command_outcome, transactions::miscounted},
    state::AppState,
};

/// How far back a supervisor's call may reach, with a day's margin for its way to the ledger.
const MAX_BACKDATING_MS: u64 = 365 * DAY_MS;

/// Decisions on one operator after which a contract before [`EXTENDING_REVISION`] refuses a
/// lifting.
const OLD_MAX_DECISIONS: usize = 64;

/// Longest wait for the recording of an extension before its lifting.
const COMMIT_WAIT: Duration = Duration::from_secs(10);

/// Returns the removals as a verifier derives them from the ledger.
pub(in crate::routes) fn provable(removals: &Removals) -> Removals {
    removals.clone().with_withholdings(Arc::new(removals.withholdings().without_implied()))
}

/// Returns the refusal of a proof that would show a withheld authorization as eligible.
pub(in crate::routes) fn not_recorded(of: &StandingAuthorization) -> ApiError {
    let detail = format!(
        "the benefits of {} of {} are withheld together with those of a linked operator, but the ledger had no entry for that \
         at the requested times, so a proof would call them due",
        of.authorization.number, of.authorization.member
    );
    ApiError::new(codes::WITHHOLDING_NOT_RECORDED, detail)
}

/// Prepares the lifting of an operator's withholding, and returns its effective time. Only a
/// recorded extension can be lifted, so this records an implied one in the supervisor's name, from
/// the very time at which the lifting ends it.
pub(super) async fn prepare_lifting(
    state: &AppState,
    supervisor: OnBehalf,
    (operator, mra): (Hash, Option<String>),
    stated_ms: Option<u64>,
) -> Result<Option<u64>, ApiError> {
    let node = &*state.node;
    let party = node.member();
    let snapshot = state.extender.snapshot(Naming::Unneeded).await?;
    let now_ms = snapshot.register.state().1;
    let all = snapshot.removals.withholdings().clone();
    drop(snapshot);
    let log = all.log(&operator, &party);
    let implied_at = |effective_ms| {
        let deciding =
            all.deciding(&operator, &party, AsOf { effective_ms, recorded_ms: u64::MAX });
        deciding.filter(|it| it.is_implied && it.decision.is_withheld)
    };
    let is_open = log.last().is_some_and(|it| it.decision.is_withheld);
    let implied = implied_at(u64::MAX).or_else(|| implied_at(stated_ms?));
    let Some(implied) = implied.filter(|_| !is_open).map(|it| &it.decision) else {
        return Ok(stated_ms);
    };
    if log.len() + 1 >= OLD_MAX_DECISIONS && revision(node).await? < EXTENDING_REVISION {
        let detail = "this channel's aeo contract records no further lifting for this operator: it needs an upgrade to release 0.6";
        return Err(ApiError::new(codes::CONTRACT_OUTDATED, detail));
    }
    // A lifting before the operator's last one would shorten an earlier withholding too.
    let lifted_ms = log.last().map_or(0, |it| it.decision.effective_ms);
    let earliest_ms = lifted_ms.max(now_ms.saturating_sub(MAX_BACKDATING_MS));
    let effective_ms = Some(stated_ms.unwrap_or(earliest_ms).max(implied.effective_ms));
    let args = ChangeWithholding {
        operator,
        mra,
        effective_ms,
        class: implied.class,
        reference: implied.reference.clone(),
        result: None,
        follows: log.len().try_into().ok(),
    };
    let call = OfficerCall {
        contract: CONTRACT.into(),
        method: "withhold".into(),
        args: cbor::encode(&args),
    };
    let id = node.call_as(supervisor, vec![call]).await.pop().ok_or_else(miscounted)??;
    let wait = Wait { attested: false, within: COMMIT_WAIT };
    match command_outcome(node, id, Some(wait)).await {
        // The node's own call was first.
        Err(error) if error.problem().code == codes::NOT_NEWEST => Ok(stated_ms),
        outcome => outcome.map(|_| effective_ms),
    }
}

/// Releases the operators that only the operator of a committed `lifting` linked with a withheld
/// one, on the same grounds.
pub(super) async fn release_dependent(
    state: &AppState,
    supervisor: OnBehalf,
    lifting: &ChangeWithholding,
    (class, reference): (ReasonClass, &str),
) -> Result<(), ApiError> {
    let extended = state.extender.snapshot(Naming::Unneeded).await?.extended;
    let mut calls = Vec::new();
    for operator in extended.dependent.get(&lifting.operator).into_iter().flatten().copied() {
        let seen = extended.withholdings.log(&operator, &state.node.member()).len();
        let args = ChangeWithholding {
            operator,
            reference: state.grounds.keep(operator, class, reference.into(), None)?,
            follows: seen.try_into().ok(),
            ..lifting.clone()
        };
        let args = cbor::encode(&args);
        calls.push(OfficerCall { contract: CONTRACT.into(), method: "lift".into(), args });
    }
    if !calls.is_empty() {
        let ids = state.node.call_as(supervisor, calls).await;
        let ids = ids.into_iter().collect::<Result<_, _>>()?;
        state.node.wait(ids, Wait { attested: false, within: COMMIT_WAIT }).await?;
    }
    Ok(())
}
