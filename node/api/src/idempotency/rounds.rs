//! Sends the calls of a request that has an idempotency key, or that has an amendment without
//! `consent` (the holder's consent to benefits abroad). For such an amendment, the node fills in
//! the stored consent. The calls go out in rounds, because a call's expected version and consent
//! can depend on the outcome of an earlier call.
//!
//! Each round first reads the current versions, and then searches the ledger for the idempotency
//! key. If another attempt has been executed by then, the lookup finds it. Otherwise both attempts
//! expect the same version, and the contract rejects the later one.

use std::collections::{BTreeMap, BTreeSet};

use precinto_ports::{BoxFuture, NodePort, OfficerCall, TransactionView, Wait, codes};
use precinto_protocol::{outcome::Status, statement::OnBehalf, transaction::TransactionId};
use tokio::time::Instant;

use super::{changes::Change, missing_result_error, nonces::Nonces, submit_valid_calls};
use crate::{error::ApiError, http::limits::DEFAULT_WAIT};

/// The result of each call, by its position.
pub(super) type Results = BTreeMap<u16, Result<TransactionId, ApiError>>;

/// Completes a call's encoded arguments with a value that the ledger holds now.
pub(crate) type Completion =
    for<'a> fn(&'a dyn NodePort, &'a [u8]) -> BoxFuture<'a, Result<Vec<u8>, ApiError>>;

/// A validated call, which the node may have to complete before it signs.
pub(crate) struct PreparedCall {
    pub(crate) call: OfficerCall,
    /// Runs before each attempt, for an amendment whose request omitted `consent`.
    pub(crate) completion: Option<Completion>,
}

impl From<OfficerCall> for PreparedCall {
    fn from(call: OfficerCall) -> PreparedCall {
        PreparedCall { call, completion: None }
    }
}

/// A call that has no transaction yet.
pub(super) struct UnsentCall {
    position: u16,
    call: OfficerCall,
    change: Option<Change>,
    completion: Option<Completion>,
}

impl UnsentCall {
    pub(super) fn new(position: u16, prepared: PreparedCall) -> UnsentCall {
        let PreparedCall { call, completion } = prepared;
        UnsentCall { position, change: Change::from_call(&call), call, completion }
    }

    /// Whether the contract commits at most one attempt of the call.
    pub(super) fn is_guarded(&self) -> bool {
        self.change.is_some()
    }

    /// Returns the call's change if the client omitted the expected version, which the node must
    /// then fill in.
    fn change_needing_version(&self) -> Option<&Change> {
        self.change.as_ref().filter(|it| it.lacks_version())
    }
}

/// The submission of one request.
pub(super) struct Rounds<'a> {
    pub(super) node: &'a dyn NodePort,
    pub(super) officer: OnBehalf,
    /// `None` if the request has no idempotency key.
    pub(super) nonces: Option<Nonces>,
    /// The deadline for all waits for outcomes.
    pub(super) deadline: Instant,
    /// Whether the client asked to wait for the outcomes.
    pub(super) client_waits: bool,
}

impl Rounds<'_> {
    /// Sends the calls, and returns the last result of each. Before each wait, calls `on_sent` with
    /// the results so far.
    pub(super) async fn run<F: Future<Output = ()>>(
        &self,
        mut unsent: Vec<UnsentCall>,
        on_sent: impl Fn(&Results) -> F,
    ) -> Results {
        let mut results = Results::new();
        while !unsent.is_empty() {
            let (round, deferred) = split_next_round(unsent);
            let needs_outcome = !deferred.is_empty()
                || round.iter().any(|call| call.change_needing_version().is_some());
            if let Err(error) = self.send(&round, &mut results).await {
                results.extend(
                    round.iter().chain(&deferred).map(|call| (call.position, Err(error.clone()))),
                );
                on_sent(&results).await;
                break;
            }
            on_sent(&results).await;
            if !(needs_outcome || self.client_waits && round.iter().all(UnsentCall::is_guarded)) {
                break;
            }
            let (to_retry, are_outcomes_final) = self.await_outcomes(round, &mut results).await;
            unsent = to_retry.into_iter().chain(deferred).collect();
            unsent.sort_by_key(|it| it.position);
            if !are_outcomes_final || Instant::now() >= self.deadline {
                let detail = "the time ran out before the node could submit this change after the preceding one";
                let error = ApiError::new(codes::REQUEST_TIMEOUT, detail).retryable();
                results.extend(unsent.iter().map(|call| (call.position, Err(error.clone()))));
                break;
            }
        }
        results
    }

    /// Submits the calls of `round`, except those that are already in the ledger.
    async fn send(&self, round: &[UnsentCall], results: &mut Results) -> Result<(), ApiError> {
        let mut calls = Vec::with_capacity(round.len());
        for unsent in round {
            let mut call = unsent.call.clone();
            if let Some(change) = unsent.change_needing_version() {
                call.args = change.encode_with_newest_version(self.node).await?;
            }
            // Read the consent after the version. If the authorization changes between the two
            // reads, the version is outdated and the call is rejected. In the opposite order, an
            // outdated consent would be accepted.
            if let Some(complete) = unsent.completion {
                let args = complete(self.node, &call.args).await;
                calls.push((unsent, args.map(|args| OfficerCall { args, ..call })));
            } else {
                calls.push((unsent, Ok(call)));
            }
        }
        let Some(nonces) = self.nonces else {
            let calls = calls.into_iter().map(|(_, call)| call.map(PreparedCall::from)).collect();
            let submissions = submit_valid_calls(self.node, self.officer, calls).await;
            results.extend(round.iter().map(|call| call.position).zip(submissions));
            return Ok(());
        };
        let executed = nonces.find_executed_calls(self.node).await?;
        let mut positions = Vec::new();
        let mut to_submit = Vec::new();
        for (unsent, call) in calls {
            if let Some(id) = executed.calls.get(&unsent.position) {
                results.insert(unsent.position, Ok(*id));
            } else if let Some((change, unsearched_period)) =
                unsent.change_needing_version().zip(executed.unsearched_period.as_ref())
                && let Err(error) = change
                    .check_not_in_missing_blocks(
                        self.node,
                        (self.officer, &unsent.call.method),
                        unsearched_period,
                    )
                    .await
            {
                results.insert(unsent.position, Err(error));
            } else {
                match call {
                    Ok(call) => {
                        positions.push(unsent.position);
                        to_submit.push((nonces.at(unsent.position), call));
                    }
                    Err(error) => drop(results.insert(unsent.position, Err(error))),
                }
            }
        }
        if !to_submit.is_empty() {
            let mut submissions = self.node.call_keyed(self.officer, to_submit).await.into_iter();
            let mut next = || submissions.next().unwrap_or_else(|| Err(missing_result_error()));
            results.extend(
                positions.into_iter().map(|position| (position, next().map_err(Into::into))),
            );
        }
        Ok(())
    }

    /// Waits for a round. Returns the calls to sign again, and whether all outcomes are final.
    async fn await_outcomes(
        &self,
        round: Vec<UnsentCall>,
        results: &mut Results,
    ) -> (Vec<UnsentCall>, bool) {
        let ids = round.iter().filter_map(|call| results[&call.position].as_ref().ok().copied());
        let timeout = self.deadline.saturating_duration_since(Instant::now());
        let Ok(views) = self.node.wait(ids.collect(), Wait { attested: false, timeout }).await
        else {
            return (Vec::new(), false);
        };
        let views: BTreeMap<_, _> = views.into_iter().map(|it| (it.id, it)).collect();
        // After a rejection, look up the key again: the conflicting transaction might be another
        // attempt of this request.
        let mut executed = BTreeMap::new();
        if views.values().any(|view| view.status == Status::Rejected)
            && let Some(nonces) = self.nonces
        {
            executed =
                nonces.find_executed_calls(self.node).await.map(|it| it.calls).unwrap_or_default();
        }
        let mut to_retry = Vec::new();
        for call in round {
            let has_version_conflict = match &results[&call.position] {
                Ok(id) => views.get(id).is_some_and(is_version_conflict),
                Err(error) => error.problem().code == codes::NOT_NEWEST,
            };
            if let Some(id) = executed.get(&call.position) {
                results.insert(call.position, Ok(*id));
            } else if has_version_conflict && call.change_needing_version().is_some() {
                to_retry.push(call);
            }
        }
        (
            to_retry,
            views.values().all(|view| !matches!(view.status, Status::Pending | Status::Unknown)),
        )
    }
}

/// Sends the valid calls of a request without an idempotency key. Returns one result for each call.
pub(super) async fn run_without_key(
    node: &dyn NodePort,
    officer: OnBehalf,
    calls: Vec<Result<PreparedCall, ApiError>>,
) -> Vec<Result<TransactionId, ApiError>> {
    let mut results = Results::new();
    let mut unsent = Vec::new();
    for (position, call) in (0..).zip(calls) {
        match call {
            Ok(call) => unsent.push(UnsentCall::new(position, call)),
            Err(error) => drop(results.insert(position, Err(error))),
        }
    }
    let deadline = Instant::now() + DEFAULT_WAIT;
    let rounds = Rounds { node, officer, nonces: None, deadline, client_waits: false };
    results.extend(rounds.run(unsent, |_: &Results| std::future::ready(())).await);
    results.into_values().collect()
}

/// Whether the contract has rejected a transaction because another change came first.
pub(super) fn is_version_conflict(view: &TransactionView) -> bool {
    ApiError::from_failed_transaction(view)
        .is_some_and(|error| error.problem().code == codes::NOT_NEWEST)
}

/// Splits the calls into the next round and the deferred calls. A call is deferred if the node must
/// supply its version or consent and an earlier call changes the same record log (the history of
/// one authorization or withholding). All later calls on that log are deferred too, to keep their
/// order.
fn split_next_round(unsent: Vec<UnsentCall>) -> (Vec<UnsentCall>, Vec<UnsentCall>) {
    let mut changed_logs = BTreeSet::new();
    let mut blocked_logs = BTreeSet::new();
    unsent.into_iter().partition(|call| {
        let unguarded_change = Change::from_unguarded_call(&call.call);
        let change = call.change.as_ref().or(unguarded_change.as_ref());
        let Some((operator, name)) = change.map(Change::record_log_id) else {
            return true;
        };
        let log = (operator, name.to_vec());
        let reads_log = call.completion.is_some() || call.change_needing_version().is_some();
        if !changed_logs.insert(log.clone()) && reads_log {
            blocked_logs.insert(log.clone());
        }
        !blocked_logs.contains(&log)
    })
}
