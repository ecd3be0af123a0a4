//! The write path: signs and endorses a request's transactions, and passes them to
//! `ledger::submit`. Each step forwards the errors of earlier steps, so every item gets exactly one
//! result.

use std::time::Instant;

use precinto_core::{StatePort, intake::IntakeError};
use precinto_ports::{NodeError, OfficerCall, codes, keyed::Nonce};
use precinto_protocol::{statement::OnBehalf, transaction::TransactionId};
use tokio::sync::oneshot;

use super::{Port, SharedPort, internal};
use crate::node::{
    clients::run_batch,
    ledger::{endorse::CollectError, submit::SubmitError},
};

/// A request with at least this many transactions forms its own batch, and waits for no other
/// request.
const MIN_BULK_TRANSACTIONS: usize = 32;

/// One result for each item of a request.
pub(super) type WriteResults = Vec<Result<TransactionId, NodeError>>;

/// A write request that has not been submitted yet.
pub(in crate::node) struct Write {
    transactions: Vec<Vec<u8>>,
    result_sender: oneshot::Sender<WriteResults>,
}

/// The items of several requests as one batch, with the item count and the reply channel of each
/// request.
struct Batch<T> {
    items: Vec<T>,
    clients: Vec<(usize, oneshot::Sender<WriteResults>)>,
}

impl<T> Batch<T> {
    fn new() -> Batch<T> {
        Batch { items: Vec::new(), clients: Vec::new() }
    }

    fn push(
        &mut self,
        items: impl ExactSizeIterator<Item = T>,
        client: oneshot::Sender<WriteResults>,
    ) {
        self.clients.push((items.len(), client));
        self.items.extend(items);
    }
}

impl Port {
    /// Submits the items that have not failed, and sends each request its results.
    fn submit_batch(&self, batch: Batch<Result<Vec<u8>, NodeError>>) {
        if batch.clients.is_empty() {
            return;
        }
        let (valid, slots) = split_errors(batch.items);
        let results = self.submitter.submit_local(valid).into_iter();
        let results = results.map(|result| result.map_err(|error| submit_error(&error)));
        let mut results = fill_slots(slots, results).into_iter();
        for (count, client) in batch.clients {
            // A client that disconnected needs no response.
            let _ = client.send(results.by_ref().take(count).collect());
        }
    }

    /// Immediately submits the requests that need no further endorsement, so that they do not wait
    /// while other requests are endorsed. Returns the transactions of the other requests. Each is
    /// paired with `true` if it is missing endorsements.
    fn submit_endorsed(&self, writes: Vec<Write>) -> Batch<(Vec<u8>, bool)> {
        let to_check = writes.iter().flat_map(|it| &it.transactions);
        let mut needs_endorsements = self.collector.needs_endorsements(to_check).into_iter();
        let mut complete = Batch::new();
        let mut incomplete = Batch::new();
        for write in writes {
            let count = write.transactions.len();
            let is_incomplete: Vec<bool> = needs_endorsements.by_ref().take(count).collect();
            let transactions = write.transactions.into_iter();
            if is_incomplete.contains(&true) {
                incomplete.push(transactions.zip(is_incomplete), write.result_sender);
            } else {
                complete.push(transactions.map(Ok), write.result_sender);
            }
        }
        self.submit_batch(complete);
        incomplete
    }
}

impl SharedPort {
    /// Returns an error if the node is cut off, or if its clock is wrong and would give the write a
    /// wrong expiry. If writes are stopped, for example by a halt or a full disk, the write is
    /// refused too, but by a later step that has a more specific error. This function then returns
    /// `None`.
    fn write_refusal(&self) -> Option<NodeError> {
        if self.0.halt.writes_stopped().is_some() {
            return None;
        }
        if let Some(clock) = self.0.link.clock_problem() {
            return Some(
                NodeError::new(
                    codes::CLOCK_WRONG,
                    format!("nothing was submitted, because {clock}"),
                )
                .retryable(),
            );
        }
        let cause = self.0.link.outage_cause()?;
        let message = format!("nothing was submitted, because this node is cut off: {cause}");
        let hint = Some(
            "Repeat the request when `precinto status` no longer lists the problem cut-off.".into(),
        );
        Some(NodeError { hint, ..NodeError::new(codes::NO_LEADER, message).retryable() })
    }

    /// Submits the `count` transactions that `signed` yields.
    pub(super) async fn write(
        &self,
        count: usize,
        signed: impl Future<Output = Vec<Result<Vec<u8>, NodeError>>>,
    ) -> WriteResults {
        if let Some(refusal) = self.write_refusal() {
            return vec![Err(refusal); count];
        }
        let Port { submissions, pending, batcher, halt, .. } = &*self.0;
        let in_flight_count = submissions.in_flight_count(pending);
        let _preparing = submissions.start_preparing(count);
        self.pace(count).await;
        let (transactions, slots) = split_errors(signed.await);
        let (result_sender, result_receiver) = oneshot::channel();
        let write = Write { transactions, result_sender };
        let port = self.clone();
        // Do not combine requests while writes are stopped. While the history is disputed, the node
        // accepts a batch only if all its transactions replace nodes. A node replacement would
        // therefore be refused if it shared a batch with another request.
        if count < MIN_BULK_TRANSACTIONS
            && halt.writes_stopped().is_none()
            && let Some(limits) =
                batcher.limits(Instant::now(), in_flight_count, pending.block_interval())
        {
            batcher.add((write, count), limits, |writes| port.write_all(writes, true));
        } else {
            port.write_all(vec![write], count >= MIN_BULK_TRANSACTIONS).await;
        }
        match result_receiver.await {
            Ok(results) => fill_slots(slots, results.into_iter()),
            Err(_) => vec![Err(internal(&anyhow::anyhow!("the node is stopping"))); count],
        }
    }

    async fn write_all(self, writes: Vec<Write>, is_bulk: bool) {
        let port = self.0.clone();
        let count = writes.iter().map(|it| it.transactions.len()).sum();
        let Batch { items, clients } = run_batch(count, move || port.submit_endorsed(writes)).await;
        if clients.is_empty() {
            return;
        }
        let collected = self.0.collector.add_endorsements(items, is_bulk).await.into_iter();
        let items: Vec<_> = collected.map(|it| it.map_err(endorsement_error)).collect();
        run_batch(items.len(), move || self.0.submit_batch(Batch { items, clients })).await;
    }

    /// Simulates the transactions that have not failed, without submitting them.
    pub(super) async fn simulate(
        &self,
        transactions: Vec<Result<Vec<u8>, NodeError>>,
    ) -> Vec<Result<(), NodeError>> {
        let (valid, slots) = split_errors(transactions);
        let results = self.0.collector.simulate(valid).await.into_iter();
        fill_slots(slots, results.map(|result| result.map_err(endorsement_error)))
    }

    /// Signs calls with the node's key, on behalf of `officer` if one is specified.
    pub(super) async fn sign(
        &self,
        officer: Option<OnBehalf>,
        calls: Vec<(Nonce, OfficerCall)>,
    ) -> Vec<Result<Vec<u8>, NodeError>> {
        let port = self.0.clone();
        let count = calls.len();
        let sign = move || {
            let state = StatePort(port.ledger.view());
            calls
                .into_iter()
                .map(|call| port.signer.sign_with_nonce(officer, call, &state))
                .collect()
        };
        run_batch(count, sign).await
    }
}

pub(super) fn with_random_nonces(calls: Vec<OfficerCall>) -> Vec<(Nonce, OfficerCall)> {
    calls.into_iter().map(|call| (crate::keyfile::random(), call)).collect()
}

/// Wraps transactions that a client has signed in the result type of [`SharedPort::sign`].
pub(super) async fn presigned(transactions: Vec<Vec<u8>>) -> Vec<Result<Vec<u8>, NodeError>> {
    transactions.into_iter().map(Ok).collect()
}

/// One slot per item of a request: the item's error, or `Ok` as a placeholder for a result that is
/// not known yet.
type Slots = Vec<Result<(), NodeError>>;

/// Separates the items without an error from the errors, and records the position of each.
fn split_errors(items: Vec<Result<Vec<u8>, NodeError>>) -> (Vec<Vec<u8>>, Slots) {
    let mut valid = Vec::with_capacity(items.len());
    let slots = items.into_iter().map(|item| item.map(|item| valid.push(item))).collect();
    (valid, slots)
}

/// Returns one result per position: the item's earlier error, or the next of `results`.
fn fill_slots<T>(
    slots: Slots,
    mut results: impl Iterator<Item = Result<T, NodeError>>,
) -> Vec<Result<T, NodeError>> {
    let fill_slot = |slot: Result<(), NodeError>| {
        slot.and_then(|()| results.next().expect("every item without an error has a result"))
    };
    slots.into_iter().map(fill_slot).collect()
}

fn endorsement_error(error: CollectError) -> NodeError {
    let message = error.to_string();
    match error {
        CollectError::Rejected { code, .. } => NodeError::new(code, message),
        CollectError::Unavailable(_) => internal(&anyhow::Error::new(error)),
        CollectError::Failed(failed) => NodeError {
            retryable: failed.is_retryable(),
            ..NodeError::new(codes::ENDORSEMENT_FAILED, message)
        },
    }
}

fn submit_error(error: &SubmitError) -> NodeError {
    let refused = NodeError::new(error.code(), error.to_string());
    match error {
        SubmitError::Refused(IntakeError::Refused(reason)) => {
            NodeError { hint: Some(reason.hint().to_owned()), ..refused }
        }
        SubmitError::Refused(IntakeError::BeforeSnapshot) => NodeError {
            hint: Some("Query the transaction's status at a node that has every block.".into()),
            ..refused
        },
        SubmitError::Refused(IntakeError::Unreadable(_)) => {
            NodeError { hint: Some("Try again, or use another node.".into()), ..refused }
        }
        SubmitError::Refused(
            IntakeError::ExpiredByClock | IntakeError::Busy | IntakeError::OverBudget(_),
        )
        | SubmitError::Stopped(_) => refused.retryable(),
    }
}
