//! Releases operators from extensions, and refuses proofs that would omit an extension.
//!
//! An extension applies a withholding to a linked operator of the same firm. It is *implied* while
//! only this node knows it, and *recorded* once the ledger has an entry for it. A *release* ends
//! the extension for one linked operator, while the original withholding stays in force.

use std::{sync::Arc, time::Duration};

use precinto_ports::{NodeError, OfficerCall, Wait, codes};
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

use crate::{Member, aeo_contract::contract_revision, withholdings::extender::NameRequirement};

/// Maximum backdating of a supervisor's call. It is one day below the contract's limit, which
/// leaves time for the call to reach the ledger.
const MAX_BACKDATING_MS: u64 = 365 * DAY_MS;

/// A contract older than [`EXTENDING_REVISION`] refuses to lift a withholding once the operator has
/// this many decisions.
const OLD_MAX_DECISIONS: usize = 64;

/// Maximum time to wait for the commit of a call that accompanies a lifting.
pub const COMMIT_WAIT: Duration = Duration::from_secs(10);

/// Returns the removed members and the withholdings as a verifier derives them from the ledger,
/// which means without the implied extensions.
pub fn provable_removals(removals: &Removals) -> Removals {
    removals.clone().with_withholdings(Arc::new(removals.withholdings().without_implied()))
}

/// Returns the refusal of a proof that would show a withheld authorization as eligible.
pub fn unrecorded_extension_error(standing: &StandingAuthorization) -> NodeError {
    let detail = format!(
        "the benefits of {} of {} are withheld together with those of a linked operator, but the ledger had no entry for that \
         at the requested times, so a proof would call them due",
        standing.authorization.number, standing.authorization.member
    );
    NodeError::new(codes::WITHHOLDING_NOT_RECORDED, detail)
}

/// Fails unless a lifting for `operator` would end the withholding of `source`. Otherwise a second
/// lifting of one decision would release the operator from another. Returns the number of decisions
/// in the operator's log.
pub async fn check_lifting_ends(
    member: &Member,
    operator: Hash,
    source: Hash,
) -> Result<usize, NodeError> {
    let extended = member.extender.snapshot(NameRequirement::Unneeded).await?.extended;
    let party = member.node.member();
    let latest = AsOf { effective_ms: u64::MAX, recorded_ms: u64::MAX };
    let deciding = extended.withholdings.deciding(&operator, &party, latest).map(|it| &it.decision);
    let is_meant = match deciding.filter(|it| it.is_withheld) {
        Some(decision) => decision.source().unwrap_or(operator) == source,
        None => extended.overview.extensions_to(&operator).iter().any(|it| it.source == source),
    };
    if !is_meant {
        let detail = "that withholding does not decide for this operator any more";
        return Err(NodeError::new(codes::DECISION_CHANGED, detail));
    }
    Ok(extended.withholdings.log(&operator, &party).len())
}

/// The call that records an implied extension, so that the contract can lift it.
pub struct ExtensionToRecord {
    /// The call, which the node signs in the supervisor's name.
    pub call: OfficerCall,
    /// The effective time of the call, which the lifting must have too.
    pub effective_ms: u64,
}

/// Returns the call that must precede the lifting of an operator's withholding, if any. The
/// contract can lift only a recorded extension.
pub async fn extension_to_record(
    member: &Member,
    (operator, mra): (Hash, Option<String>),
    requested_effective_ms: Option<u64>,
) -> Result<Option<ExtensionToRecord>, NodeError> {
    let node = &*member.node;
    let party = node.member();
    let snapshot = member.extender.snapshot(NameRequirement::Unneeded).await?;
    let now_ms = snapshot.register.state().time_ms;
    let withholdings = snapshot.removals.withholdings().clone();
    drop(snapshot);
    let decisions = withholdings.log(&operator, &party);
    let implied_extension_at = |effective_ms| {
        let entry_in_force =
            withholdings.deciding(&operator, &party, AsOf { effective_ms, recorded_ms: u64::MAX });
        entry_in_force.filter(|it| it.is_implied && it.decision.is_withheld)
    };
    let is_withheld_on_ledger = decisions.last().is_some_and(|it| it.decision.is_withheld);
    let extension =
        implied_extension_at(u64::MAX).or_else(|| implied_extension_at(requested_effective_ms?));
    let Some(extension) = extension.filter(|_| !is_withheld_on_ledger).map(|it| &it.decision)
    else {
        return Ok(None);
    };
    if decisions.len() + 1 >= OLD_MAX_DECISIONS
        && contract_revision(node).await? < EXTENDING_REVISION
    {
        let detail = "this channel's aeo contract records no further lifting for this operator: it needs an upgrade to release 0.6";
        return Err(NodeError::new(codes::CONTRACT_OUTDATED, detail));
    }
    // The effective time must not precede the operator's previous lifting, or it would also shorten
    // an earlier withholding.
    let previous_lifting_ms = decisions.last().map_or(0, |it| it.decision.effective_ms);
    let earliest_ms = previous_lifting_ms.max(now_ms.saturating_sub(MAX_BACKDATING_MS));
    let effective_ms = requested_effective_ms.unwrap_or(earliest_ms).max(extension.effective_ms);
    let args = ChangeWithholding {
        operator,
        mra,
        effective_ms: Some(effective_ms),
        class: extension.class,
        reference: extension.reference.clone(),
        result: None,
        follows: decisions.len().try_into().ok(),
    };
    let call = OfficerCall {
        contract: CONTRACT.into(),
        method: "withhold".into(),
        args: cbor::encode(&args),
    };
    Ok(Some(ExtensionToRecord { call, effective_ms }))
}

/// Releases the operators that were withheld only because of their link to the operator in
/// `lifting`. Call this after `lifting` is committed. The releases use the same grounds as
/// `lifting`.
pub async fn release_dependent(
    member: &Member,
    supervisor: OnBehalf,
    lifting: &ChangeWithholding,
    (class, reference): (ReasonClass, &str),
) -> Result<(), NodeError> {
    let extended = member.extender.snapshot(NameRequirement::Unneeded).await?.extended;
    let mut calls = Vec::new();
    for operator in
        extended.dependent_releases.get(&lifting.operator).into_iter().flatten().copied()
    {
        let decision_count = extended.withholdings.log(&operator, &member.node.member()).len();
        let args = ChangeWithholding {
            operator,
            reference: member.grounds.store(operator, class, reference.into(), None)?,
            follows: decision_count.try_into().ok(),
            ..lifting.clone()
        };
        let args = cbor::encode(&args);
        calls.push(OfficerCall { contract: CONTRACT.into(), method: "lift".into(), args });
    }
    if !calls.is_empty() {
        let ids = member.node.call_as(supervisor, calls).await;
        let ids = ids.into_iter().collect::<Result<_, _>>()?;
        member.node.wait(ids, Wait { attested: false, timeout: COMMIT_WAIT }).await?;
    }
    Ok(())
}
