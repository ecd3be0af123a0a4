//! Sends the calls of a keyed request, in as many rounds as their versions need.
//!
//! A round reads the versions first, and looks the key up afterwards. Another attempt has then
//! either been executed and is found, or it competes for the same version, and the contract rejects
//! the second of the two.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::{outcome::Status, statement::OnBehalf, transaction::TransactionId};
use tokio::time::Instant;

use super::{changes::Change, missing_result, nonces::Nonces};
use crate::{
    codes,
    error::ApiError,
    ports::port::{NodePort, OfficerCall, TransactionView, Wait},
};

/// The result of each call, by its position.
pub(super) type Results = BTreeMap<u16, Result<TransactionId, ApiError>>;

/// A call that has no transaction yet.
pub(super) struct UnsentCall {
    position: u16,
    call: OfficerCall,
    change: Option<Change>,
}

impl UnsentCall {
    pub(super) fn new(position: u16, call: OfficerCall) -> UnsentCall {
        UnsentCall { position, change: Change::of(&call), call }
    }

    /// Whether the contract commits at most one attempt of the call.
    pub(super) fn is_guarded(&self) -> bool {
        self.change.is_some()
    }

    /// Returns the change, if the node supplies its version.
    fn versioned(&self) -> Option<&Change> {
        self.change.as_ref().filter(|it| it.lacks_version())
    }
}

/// The submission of one request.
pub(super) struct Rounds<'a> {
    pub(super) node: &'a dyn NodePort,
    pub(super) officer: OnBehalf,
    pub(super) nonces: Nonces,
    /// The deadline for all waits for outcomes.
    pub(super) until: Instant,
    /// Whether the client waits for the outcomes in any case.
    pub(super) is_awaited: bool,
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
            let (round, later) = split(unsent);
            let needs_outcome =
                !later.is_empty() || round.iter().any(|it| it.versioned().is_some());
            if let Err(error) = self.send(&round, &mut results).await {
                results
                    .extend(round.iter().chain(&later).map(|it| (it.position, Err(error.clone()))));
                on_sent(&results).await;
                break;
            }
            on_sent(&results).await;
            if !(needs_outcome || self.is_awaited && round.iter().all(UnsentCall::is_guarded)) {
                break;
            }
            let (to_retry, is_final) = self.await_outcomes(round, &mut results).await;
            unsent = to_retry.into_iter().chain(later).collect();
            unsent.sort_by_key(|it| it.position);
            if !is_final || Instant::now() >= self.until {
                let detail = "the time ran out before the node could submit this change after the preceding one";
                let error = ApiError::new(codes::REQUEST_TIMEOUT, detail).retryable();
                results.extend(unsent.iter().map(|it| (it.position, Err(error.clone()))));
                break;
            }
        }
        results
    }

    /// Submits the calls that the ledger does not have.
    async fn send(&self, round: &[UnsentCall], results: &mut Results) -> Result<(), ApiError> {
        let mut calls = Vec::with_capacity(round.len());
        for it in round {
            let mut call = it.call.clone();
            if let Some(change) = it.versioned() {
                call.args = change.with_version(self.node).await?;
            }
            calls.push((it, call));
        }
        let executed = self.nonces.executed(self.node).await?;
        let mut positions = Vec::new();
        let mut missing = Vec::new();
        for (it, call) in calls {
            if let Some(id) = executed.calls.get(&it.position) {
                results.insert(it.position, Ok(*id));
            } else if let Some((change, unseen)) = it.versioned().zip(executed.unseen.as_ref())
                && let Err(error) =
                    change.check_unseen(self.node, (self.officer, &call.method), unseen).await
            {
                results.insert(it.position, Err(error));
            } else {
                positions.push(it.position);
                missing.push((self.nonces.at(it.position), call));
            }
        }
        if !missing.is_empty() {
            let mut answers = self.node.call_keyed(self.officer, missing).await.into_iter();
            let mut next = || answers.next().unwrap_or_else(|| Err(missing_result()));
            results.extend(positions.into_iter().map(|it| (it, next().map_err(Into::into))));
        }
        Ok(())
    }

    /// Waits for a round. Returns the calls to sign again, and whether all outcomes are final.
    async fn await_outcomes(
        &self,
        round: Vec<UnsentCall>,
        results: &mut Results,
    ) -> (Vec<UnsentCall>, bool) {
        let ids = round.iter().filter_map(|it| results[&it.position].as_ref().ok().copied());
        let within = self.until.saturating_duration_since(Instant::now());
        let Ok(views) = self.node.wait(ids.collect(), Wait { attested: false, within }).await
        else {
            return (Vec::new(), false);
        };
        let views: BTreeMap<_, _> = views.into_iter().map(|it| (it.id, it)).collect();
        // The transaction that came first may be another attempt of this request.
        let mut executed = BTreeMap::new();
        if views.values().any(|it| it.status == Status::Rejected) {
            executed = self.nonces.executed(self.node).await.map(|it| it.calls).unwrap_or_default();
        }
        let mut to_retry = Vec::new();
        for it in round {
            let is_stale = match &results[&it.position] {
                Ok(id) => views.get(id).is_some_and(is_overtaken),
                Err(error) => error.problem().code == codes::NOT_NEWEST,
            };
            if let Some(id) = executed.get(&it.position) {
                results.insert(it.position, Ok(*id));
            } else if is_stale && it.versioned().is_some() {
                to_retry.push(it);
            }
        }
        (to_retry, views.values().all(|it| !matches!(it.status, Status::Pending | Status::Unknown)))
    }
}

/// Whether the contract has rejected a transaction because another change came first.
pub(super) fn is_overtaken(view: &TransactionView) -> bool {
    ApiError::of_transaction(view).is_some_and(|it| it.problem().code == codes::NOT_NEWEST)
}

/// Returns the calls of the next round, and those that must wait for an earlier call of the request
/// on the same log.
fn split(unsent: Vec<UnsentCall>) -> (Vec<UnsentCall>, Vec<UnsentCall>) {
    let mut changing = BTreeSet::new();
    let mut waiting = BTreeSet::new();
    unsent.into_iter().partition(|it| {
        let Some((operator, name)) = it.change.as_ref().map(Change::log) else { return true };
        let log = (operator, name.to_vec());
        if !changing.insert(log.clone()) && it.versioned().is_some() {
            waiting.insert(log.clone());
        }
        !waiting.contains(&log)
    })
}
