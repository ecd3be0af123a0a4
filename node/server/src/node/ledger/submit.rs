//! Admits transactions and forwards them to the leader: [`precinto_core::intake`] with this node's
//! clock and network.

use std::{
    sync::{Arc, LazyLock},
    time::{Duration, Instant},
};

use minicbor::bytes::ByteVec;
use precinto_consensus::Input;
use precinto_core::intake::{Batch, Due, ForwardReply, Intake, IntakeError, Now, Route};
use precinto_network::{NetworkHandle, RequestLane};
use precinto_ports::codes;
use precinto_protocol::{cbor, identity::NodeId, transaction::TransactionId};

use super::{raft::RaftHandle, waiters::Waiters};
use crate::node::{
    health::{
        clock::wall_clock_ms,
        halt::{Halt, WritesStopped},
        metrics::Metrics,
    },
    messages::PeerRequest,
};

/// Timeout of the leader's reply to forwarded transactions. After a timeout, they are resent.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(2);

/// Interval between checks for unfinished transactions that are due to be resent.
const RESEND_EVERY: Duration = Duration::from_millis(250);

/// While a link is slow, each check postpones the pending resends by this much, because the first
/// copy is probably still in transit. The value is 90% of [`RESEND_EVERY`]. Only 10% of the passing
/// time then counts towards a resend, so the resend comes after ten times the usual wait.
const POSTPONE_BY: Duration = Duration::from_millis(225);

/// The reason why a transaction was not accepted.
#[derive(Debug, thiserror::Error)]
pub(in crate::node) enum SubmitError {
    /// The node accepts transactions, but refuses this one, permanently or temporarily.
    #[error(transparent)]
    Refused(#[from] IntakeError),
    /// The node currently accepts no transactions.
    #[error(transparent)]
    Stopped(#[from] WritesStopped),
}

impl SubmitError {
    /// Stable kebab-case code.
    pub(in crate::node) fn code(&self) -> &'static str {
        match self {
            SubmitError::Refused(IntakeError::Refused(reason)) => reason.code(),
            SubmitError::Refused(IntakeError::ExpiredByClock) => codes::EXPIRED_BY_CLOCK,
            SubmitError::Refused(IntakeError::BeforeSnapshot) => codes::OUTCOME_UNKNOWN,
            SubmitError::Refused(IntakeError::Busy) => codes::QUEUE_FULL,
            SubmitError::Refused(IntakeError::OverBudget(_)) => codes::BUDGET_EXCEEDED,
            SubmitError::Refused(IntakeError::Unreadable(_)) => "state-unavailable",
            SubmitError::Stopped(WritesStopped::Halted) => codes::NODE_HALTED,
            SubmitError::Stopped(WritesStopped::Disputed) => codes::HISTORY_DISPUTED,
            SubmitError::Stopped(WritesStopped::DiskFull) => codes::DISK_FULL,
        }
    }
}

/// Accepts transactions. Clones share all state.
#[derive(Clone)]
pub(in crate::node) struct Submitter {
    inner: Arc<SubmitterParts>,
}

/// The dependencies of a [`Submitter`].
pub(in crate::node) struct SubmitterParts {
    /// The admission and routing logic.
    pub intake: Intake,
    /// Clients that wait for an outcome.
    pub waiters: Arc<Waiters>,
    /// Determines whether the node may accept transactions.
    pub halt: Halt,
    /// This node's replica.
    pub raft: RaftHandle,
    /// The connection to the leader.
    pub network: NetworkHandle,
    /// The node's metrics.
    pub metrics: Arc<Metrics>,
}

impl Submitter {
    /// Creates a submitter.
    pub(in crate::node) fn new(parts: SubmitterParts) -> Submitter {
        Submitter { inner: Arc::new(parts) }
    }

    /// Accepts a client's transactions, and counts the results in the metrics. Call this only on a
    /// thread that may block, because verifying the signatures takes time.
    pub(in crate::node) fn submit_local(
        &self,
        transactions: Vec<Vec<u8>>,
    ) -> Vec<Result<TransactionId, SubmitError>> {
        let results = self.submit(transactions);
        for result in &results {
            let label = result.as_ref().err().map_or("accepted", SubmitError::code);
            self.inner.metrics.submissions.with_label_values(&[label]).inc();
        }
        results
    }

    fn submit(&self, transactions: Vec<Vec<u8>>) -> Vec<Result<TransactionId, SubmitError>> {
        if let Some(stopped) = transactions.iter().find_map(|it| self.inner.halt.refusal(it)) {
            return transactions.iter().map(|_| Err(stopped.into())).collect();
        }
        let results = self.inner.intake.accept(transactions, now());
        self.send(Due::New);
        results.into_iter().map(|result| result.map_err(SubmitError::from)).collect()
    }

    /// Sends the due transactions to the local replica, or forwards them to the leader.
    fn send(&self, due: Due) {
        let inner = &self.inner;
        match inner.intake.route(&inner.raft.status(), due, now()) {
            Route::Nowhere => {}
            Route::Queue(transactions) => {
                for (id, bytes) in transactions {
                    if inner.raft.send_external(Input::Submit(bytes)).is_err() {
                        inner.intake.mark_unsent([id]);
                    }
                }
            }
            Route::Forward { leader, requests } => {
                let inner = inner.clone();
                tokio::spawn(async move {
                    for request in requests {
                        forward(&inner, leader, request).await;
                    }
                });
            }
        }
    }

    /// Serves a peer's forwarded transactions.
    pub(in crate::node) fn accept_forwarded(&self, transactions: Vec<ByteVec>) -> ForwardReply {
        // Drop the transactions that this node must refuse; the peer resends them. The reply's
        // indices then refer to the shortened list, so the peer may match them to the wrong
        // transactions. That is harmless, because the peer uses them only to time its resends.
        let acceptable =
            transactions.into_iter().filter(|it| self.inner.halt.refusal(it).is_none());
        let transactions: Vec<Vec<u8>> = acceptable.map(Vec::from).collect();
        let status = self.inner.raft.status();
        let reply = self.inner.intake.accept_forwarded(transactions, &status, now());
        self.send(Due::New);
        reply
    }

    /// Resends unfinished transactions until the node stops.
    pub(in crate::node) async fn resend(self) {
        let mut timer = tokio::time::interval(RESEND_EVERY);
        loop {
            timer.tick().await;
            self.inner.waiters.forget_abandoned();
            if self.inner.raft.has_slow_link() {
                self.inner.intake.postpone_resends(POSTPONE_BY);
            }
            self.send(Due::All);
        }
    }
}

/// Returns the current wall-clock time and monotonic time.
pub(in crate::node) fn now() -> Now {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    Now { wall_ms: wall_clock_ms(), monotonic: START.elapsed() }
}

async fn forward(parts: &SubmitterParts, leader: NodeId, request: Batch) {
    let count = request.len();
    let (ids, items): (Vec<_>, Vec<_>) = request.into_iter().unzip();
    let items = items.into_iter().map(ByteVec::from).collect();
    let body = cbor::encode(&PeerRequest::Submit(items));
    let reply = parts.network.request(leader, RequestLane::Request, body, FORWARD_TIMEOUT).await;
    let reply = match reply.map(|bytes| cbor::decode::<ForwardReply>(&bytes)) {
        Ok(Ok(reply)) => {
            let accepted = reply.accepted;
            let deferred = reply.deferred.len();
            tracing::trace!(leader, count, taken = accepted, put_off = deferred, "forwarded");
            Some(reply)
        }
        Ok(Err(error)) => {
            tracing::warn!(leader, %error, "malformed reply from the leader");
            None
        }
        Err(error) => {
            tracing::debug!(leader, count, %error, "not forwarded yet");
            None
        }
    };
    parts.intake.handle_forward_reply(&ids, reply, now());
}
