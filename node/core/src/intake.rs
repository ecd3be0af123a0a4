//! Admits transactions and routes them to the leader.
//!
//! [`Intake`] checks each submitted transaction and records it as [pending](crate::pending).
//! [`Intake::route`] sends the transaction to the current leader immediately, and again
//! periodically until it is executed or expires.

use std::{sync::Arc, time::Duration};

use minicbor::{Decode, Encode};
use precinto_consensus::Status;
use precinto_execution::{
    Admission, AdmissionError, CheckedView, KeyCache, Registry, ViewError, precheck,
    precheck_decoded,
};
use precinto_protocol::{
    hash::Hash,
    identity::{MemberId, NodeId},
    limits::DEFAULT_MAX_EXPIRY_MS,
    registry::parameter,
    transaction::{Transaction, TransactionId},
};
use precinto_storage::{LedgerView, StorageError};

use crate::{
    LedgerCell, StatePort,
    pending::{AcceptedTransaction, LimitReached, Pending},
    provable::Provable,
    rate_limit::{RateLimiter, RateLimits},
};

/// Maximum bytes of transactions in one forwarded request. The peer network limits a request to 1
/// MiB.
const MAX_FORWARD_BYTES: usize = 512 * 1024;

/// The current time, which the caller supplies.
#[derive(Debug, Clone, Copy)]
pub struct Now {
    /// Unix time in milliseconds, used to check expiry.
    pub wall_ms: u64,
    /// Monotonic time since an arbitrary start, used for rate limits and resend timers.
    pub monotonic: Duration,
}

/// The reason why a transaction was not accepted.
#[derive(Debug, thiserror::Error)]
pub enum IntakeError {
    /// Admission refused the transaction, because it would not be executed.
    #[error(transparent)]
    Refused(#[from] AdmissionError),
    /// The transaction has expired by this node's clock, which might be wrong, but not by ledger
    /// time. Another node might have accepted it, so it can still be executed.
    #[error("the transaction has expired by this node's clock, but not yet by ledger time")]
    ExpiredByClock,
    /// The transaction has expired, but may have been executed in a block that this node lacks
    /// because its ledger started from a snapshot.
    #[error(
        "the transaction has expired; this node started from a snapshot and cannot determine \
         whether the transaction was executed earlier"
    )]
    BeforeSnapshot,
    /// Too many transactions are pending at this node.
    #[error("too many transactions are pending at this node")]
    Busy,
    /// The author's member has exceeded its rate limit, or its limit of pending transactions.
    #[error("{0} has exceeded its rate limit")]
    OverBudget(MemberId),
    /// The state that admission needs cannot be read.
    #[error(transparent)]
    Unreadable(#[from] ViewError),
}

/// The leader's reply to a request with forwarded transactions.
#[derive(Debug, Clone, PartialEq, Eq, Default, Encode, Decode)]
pub struct ForwardReply {
    /// Number of transactions that the leader accepted. The others may be sent again.
    #[n(0)]
    pub accepted: u64,
    /// The transactions that the leader deferred, as indices into the request. The leader defers a
    /// transaction when a rate limit or a limit of pending transactions is reached.
    #[n(1)]
    pub deferred: Vec<u64>,
}

/// Encoded transactions with their ids, in sending order.
pub type Batch = Vec<(TransactionId, Vec<u8>)>;

/// The destination of the transactions that are ready to be sent.
pub enum Route {
    /// Send nothing: no leader is known, or no transaction is due.
    Nowhere,
    /// Submit the transactions to this node's replica. Report those that do not fit its queue with
    /// [`Intake::mark_unsent`].
    Queue(Batch),
    /// Forward the transactions to the leader, one request at a time so that they arrive in order.
    /// Report the result of each request with [`Intake::handle_forward_reply`].
    Forward {
        /// The leader.
        leader: NodeId,
        /// The transactions of each request.
        requests: Vec<Batch>,
    },
}

/// Selects the pending transactions to send.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Due {
    /// Only newly accepted transactions.
    New,
    /// All unsent transactions, and those that were sent in another term or too long ago.
    All,
}

/// Admits the transactions of one channel, and routes them to the leader.
pub struct Intake {
    node: NodeId,
    channel: Hash,
    ledger: LedgerCell,
    provable: Provable,
    keys: Arc<KeyCache>,
    pending: Arc<Pending>,
    limiter: RateLimiter,
}

impl Intake {
    /// Creates the intake of `node`. `channel` is the channel's genesis hash.
    pub fn new(
        node: NodeId,
        channel: Hash,
        (ledger, provable): (LedgerCell, Provable),
        keys: Arc<KeyCache>,
        pending: Arc<Pending>,
    ) -> Intake {
        Intake { node, channel, ledger, provable, keys, pending, limiter: RateLimiter::default() }
    }

    /// Checks encoded transactions, and records the valid ones as pending. A retry of a known
    /// transaction succeeds. The signature checks dominate the running time.
    pub fn accept(
        &self,
        transactions: Vec<Vec<u8>>,
        now: Now,
    ) -> Vec<Result<TransactionId, IntakeError>> {
        let version = self.provable.newest().expect("an opened ledger has a version");
        let ledger_time_ms = version.block.time_ms;
        let time_ms = now.wall_ms.max(ledger_time_ms + 1);
        let stored = StatePort(version.view.clone());
        // The state tree shows that a transaction is new without a read of the store.
        let state = CheckedView { trie: &version.trie, view: &stored };
        let admission = Admission::new(&state, &self.keys, self.channel, time_ms);
        let registry = Registry::new(&state);
        let admission_and_limits =
            admission.and_then(|admission| Ok((admission, RateLimits::read(&registry)?)));
        let (admission, limits) = match admission_and_limits {
            Ok(admission_and_limits) => admission_and_limits,
            Err(error) => {
                return transactions.iter().map(|_| Err(error.clone().into())).collect();
            }
        };
        let mut context =
            RequestContext { intake: self, admission, limits, ledger_time_ms, now: now.monotonic };
        let accept_one = |bytes| match context.accept(bytes) {
            // This is a retry, so the client gets the status of the earlier submission.
            Err(IntakeError::Refused(AdmissionError::Duplicate(id))) => Ok(id),
            other => other,
        };
        transactions.into_iter().map(accept_one).collect()
    }

    /// Returns the transactions that `selection` selects, and marks them as sent at `now`. Their
    /// destination depends on the leader in `status`.
    pub fn route(&self, status: &Status, selection: Due, now: Now) -> Route {
        let Some(leader) = status.leader else { return Route::Nowhere };
        let transactions = match selection {
            Due::New => self.pending.take_unsent(status.term, now.monotonic),
            Due::All => self.pending.take_due(status.term, now.monotonic),
        };
        if transactions.is_empty() {
            Route::Nowhere
        } else if leader == self.node {
            Route::Queue(transactions)
        } else {
            Route::Forward { leader, requests: split_into_requests(transactions) }
        }
    }

    /// Delays all resends. Call this while a slow link holds up transactions in transit.
    pub fn postpone_resends(&self, delay: Duration) {
        self.pending.postpone_resends(delay);
    }

    /// Records that these transactions did not reach their destination, so that they are resent
    /// without delay.
    pub fn mark_unsent(&self, ids: impl IntoIterator<Item = TransactionId>) {
        self.pending.mark_unsent(ids);
    }

    /// Handles the leader's reply to a forwarded request. `reply` is `None` if no reply arrived.
    /// The outcome is then unknown, never a failure, and the transactions are sent again.
    pub fn handle_forward_reply(
        &self,
        ids: &[TransactionId],
        reply: Option<ForwardReply>,
        now: Now,
    ) {
        match reply {
            // The default reply accepts and defers nothing, and is treated like no reply.
            Some(reply) if reply != ForwardReply::default() => {
                let id_at = |position: &u64| ids.get(usize::try_from(*position).ok()?).copied();
                self.pending.defer(reply.deferred.iter().filter_map(id_at), now.monotonic);
            }
            _ => self.pending.mark_unsent(ids.iter().copied()),
        }
    }

    /// Accepts transactions that another node forwarded, if this node is the leader. Checks them
    /// again, because the leader is accountable for the blocks that it proposes. The caller must
    /// route them afterwards.
    pub fn accept_forwarded(
        &self,
        transactions: Vec<Vec<u8>>,
        status: &Status,
        now: Now,
    ) -> ForwardReply {
        if status.leader != Some(self.node) {
            return ForwardReply::default();
        }
        let results = self.accept(transactions, now);
        let is_deferred = |result: &Result<_, _>| {
            matches!(result, Err(IntakeError::OverBudget(_) | IntakeError::Busy))
        };
        ForwardReply {
            accepted: results.iter().filter(|result| result.is_ok()).count() as u64,
            deferred: (0..)
                .zip(&results)
                .filter(|(_, result)| is_deferred(result))
                .map(|(position, _)| position)
                .collect(),
        }
    }
}

/// The context for admitting the transactions of one request.
struct RequestContext<'a> {
    intake: &'a Intake,
    admission: Admission<'a>,
    limits: RateLimits,
    /// The time of the ledger's newest block.
    ledger_time_ms: u64,
    now: Duration,
}

impl RequestContext<'_> {
    fn accept(&mut self, bytes: Vec<u8>) -> Result<TransactionId, IntakeError> {
        let Intake { pending, limiter, keys, .. } = self.intake;
        // Check the rate limit before the signature, because checking signatures is the main cost
        // of a flood of transactions. Admission reports the error for bytes that do not decode, and
        // for an unknown author.
        let (item, id_and_member) = match Transaction::decode(&bytes) {
            Ok(transaction) => {
                let id = transaction.id();
                let member = self.admission.member(&transaction.statement.key_id())?;
                if let Some(member) = &member
                    && !pending.contains(&id)
                    && !limiter.allows(member, &self.limits, self.now)
                {
                    return Err(IntakeError::OverBudget(member.clone()));
                }
                (precheck_decoded(&bytes, transaction, id, keys), member.map(|member| (id, member)))
            }
            Err(_) => (precheck(&bytes, keys), None),
        };
        let admitted = self.admission.admit_prechecked(item);
        let transaction = admitted.map_err(|refusal| self.refine_error(refusal, &bytes))?;
        let (id, member) = id_and_member.expect("an admitted transaction has an author");
        if pending.contains(&id) {
            return Ok(id);
        }
        // Charge only after the signature check, so that forged transactions cannot use up another
        // member's rate limit.
        if !limiter.charge(&member, &self.limits, bytes.len(), self.now) {
            return Err(IntakeError::OverBudget(member));
        }
        let expires_ms = transaction.statement.call().expires_ms;
        let accepted = AcceptedTransaction { id, bytes, expires_ms, member: member.clone() };
        match pending.insert(accepted, self.limits.max_pending) {
            Ok(()) => Ok(id),
            Err(LimitReached::Node) => Err(IntakeError::Busy),
            Err(LimitReached::Member) => Err(IntakeError::OverBudget(member)),
        }
    }

    /// Refines the error for an expired transaction, and returns other errors unchanged.
    ///
    /// An expired transaction that this node knows is a late retry, so the client gets its status,
    /// which may be `committed`. The error `expired` is returned only once ledger time has passed
    /// the expiry. That error must be final, because a client that receives it might repeat the
    /// operation in a new transaction.
    fn refine_error(&self, refusal: AdmissionError, bytes: &[u8]) -> IntakeError {
        let Intake { pending, ledger, .. } = self.intake;
        let (AdmissionError::Expired, Ok(transaction)) = (&refusal, Transaction::decode(bytes))
        else {
            return refusal.into();
        };
        let id = transaction.id();
        // Use the same view for `outcome` and `may_be_before_snapshot`, because the backfill, which
        // fetches the blocks from before a snapshot, might add the transaction's block between the
        // two calls. With two views, both calls could miss the block, and an executed transaction
        // would be reported as expired.
        let is_pending = pending.contains(&id);
        let view = ledger.view();
        if is_pending || view.outcome(&id.0).is_ok_and(|outcome| outcome.is_some()) {
            return AdmissionError::Duplicate(id).into();
        }
        let expires_ms = transaction.statement.call().expires_ms;
        if expires_ms >= self.ledger_time_ms {
            return IntakeError::ExpiredByClock;
        }
        match may_be_before_snapshot(view, expires_ms) {
            Ok(true) => IntakeError::BeforeSnapshot,
            Ok(false) => refusal.into(),
            Err(error) => error.into(),
        }
    }
}

/// Whether a transaction with this expiry may have been executed in a block that this node skipped
/// by installing a snapshot. No block executes a transaction that expires more than `max-expiry-ms`
/// after the block's time. The snapshot therefore cannot cover a transaction that expires more than
/// `max-expiry-ms` after the snapshot's time.
fn may_be_before_snapshot(view: LedgerView, expires_ms: u64) -> Result<bool, ViewError> {
    let to_view_error = |error: StorageError| ViewError::Io(error.to_string());
    // A snapshot has the summary of its newest block, but not the block itself.
    let Some(first) = view.summaries(1, 1).map_err(to_view_error)?.pop() else { return Ok(false) };
    if view.block(first.height).map_err(to_view_error)?.is_some() {
        return Ok(false);
    }
    let state = StatePort(view);
    let max_expiry_ms = Registry::new(&state).parameter(parameter::MAX_EXPIRY_MS)?;
    Ok(expires_ms <= first.time_ms.saturating_add(max_expiry_ms.unwrap_or(DEFAULT_MAX_EXPIRY_MS)))
}

/// Splits the transactions, in order, into requests of at most [`MAX_FORWARD_BYTES`].
fn split_into_requests(transactions: Batch) -> Vec<Batch> {
    let mut requests: Vec<Batch> = Vec::new();
    let mut bytes = 0;
    for transaction in transactions {
        bytes += transaction.1.len();
        match requests.last_mut() {
            Some(request) if bytes <= MAX_FORWARD_BYTES => request.push(transaction),
            _ => {
                bytes = transaction.1.len();
                requests.push(vec![transaction]);
            }
        }
    }
    requests
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_keep_order_and_fit_the_size_limit() {
        let transaction = |n| (TransactionId(Hash([n; 32])), vec![n; 200 * 1024]);
        let requests = split_into_requests((0..10).map(transaction).collect());
        assert_eq!(requests.len(), 5);
        let order: Vec<u8> = requests.iter().flatten().map(|(_, bytes)| bytes[0]).collect();
        assert_eq!(order, (0..10).collect::<Vec<u8>>());
    }
}
