//! Transactions that this node accepted, and has not yet seen executed or expired.
//!
//! A transaction is tracked by the node that received it from the client, and also by the leader to
//! which that node forwarded it. A pending transaction is resent after every leader change, and
//! periodically, so it survives the loss of a leader. Replay protection makes resending safe. On
//! one node, each transaction is tracked only once, so a busy leader is not flooded with
//! duplicates.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    time::Duration,
};

use parking_lot::Mutex;
use precinto_protocol::{identity::MemberId, transaction::TransactionId};

use crate::mutated::mutated;

/// Maximum number of pending transactions: about ten seconds of load at the throughput for which a
/// node is designed.
pub const MAX_PENDING: usize = 65_536;

/// Maximum number of expired transactions to remember, so that their status does not revert to
/// unknown.
const MAX_EXPIRED: usize = 65_536;

/// Time after which a pending transaction is resent within the same term. It is longer than the
/// leader needs to drain a full queue.
const RESEND_AFTER: Duration = Duration::from_secs(10);

/// Time after which a transaction is resent if the leader deferred it, for example because of its
/// member's rate limit.
const RESEND_DEFERRED_AFTER: Duration = Duration::from_secs(1);

/// An accepted transaction.
pub struct AcceptedTransaction {
    /// The transaction id.
    pub id: TransactionId,
    /// The encoded transaction, as it is sent to the leader.
    pub bytes: Vec<u8>,
    /// The expiry, in ledger time.
    pub expires_ms: u64,
    /// The author's member.
    pub member: MemberId,
}

struct Entry {
    bytes: Vec<u8>,
    expires_ms: u64,
    member: MemberId,
    /// Arrival order, which is also the sending order. A client may rely on the order within one
    /// request.
    sequence: u64,
    /// The last attempt to send the transaction to the leader. `None` if the transaction is due to
    /// be sent.
    sent: Option<SendAttempt>,
}

/// The Raft term and the time at which a transaction was sent to the leader.
#[derive(Clone, Copy)]
struct SendAttempt {
    term: u64,
    at: Duration,
}

#[derive(Default)]
struct State {
    entries: BTreeMap<TransactionId, Entry>,
    by_expiry: BTreeSet<(u64, TransactionId)>,
    /// Number of pending transactions of each member. The map has at most one entry per registered
    /// member.
    count_by_member: BTreeMap<MemberId, usize>,
    unsent: Vec<TransactionId>,
    next_sequence: u64,
    /// Ledger times of the two newest blocks, the newest last.
    block_times_ms: [u64; 2],
    expired: BTreeSet<TransactionId>,
    expired_order: VecDeque<TransactionId>,
}

/// The table of pending transactions, shared between threads.
#[derive(Default)]
pub struct Pending(Mutex<State>);

/// The limit that kept a transaction out of the table. The client should retry later.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LimitReached {
    /// The table holds [`MAX_PENDING`] transactions.
    Node,
    /// The member has reached its limit of pending transactions.
    Member,
}

impl Pending {
    /// Records an accepted transaction, which the next `take_unsent` or [`Pending::take_due`]
    /// returns. Inserting it again changes nothing. `member_limit` is the member's limit of pending
    /// transactions.
    pub fn insert(
        &self,
        accepted: AcceptedTransaction,
        member_limit: usize,
    ) -> Result<(), LimitReached> {
        let AcceptedTransaction { id, bytes, expires_ms, member } = accepted;
        let mut state = self.0.lock();
        if state.entries.contains_key(&id) {
            return Ok(());
        }
        if state.entries.len() >= MAX_PENDING {
            return Err(LimitReached::Node);
        }
        let pending_of_member = state.count_by_member.entry(member.clone()).or_default();
        if *pending_of_member >= member_limit {
            return Err(LimitReached::Member);
        }
        *pending_of_member += 1;
        state.by_expiry.insert((expires_ms, id));
        state.unsent.push(id);
        let sequence = state.next_sequence;
        state.next_sequence += 1;
        state.entries.insert(id, Entry { bytes, expires_ms, member, sequence, sent: None });
        Ok(())
    }

    /// Whether the transaction is pending.
    pub fn contains(&self, id: &TransactionId) -> bool {
        self.0.lock().entries.contains_key(id)
    }

    /// Whether the transaction is known to have expired.
    pub fn is_expired(&self, id: &TransactionId) -> bool {
        self.0.lock().expired.contains(id)
    }

    /// Returns the number of pending transactions.
    pub fn pending_count(&self) -> usize {
        self.0.lock().entries.len()
    }

    /// Returns the number of transactions that have left the table since it was created.
    pub fn finished_count(&self) -> u64 {
        let state = self.0.lock();
        state.next_sequence - state.entries.len() as u64
    }

    /// Returns the ledger time between the two newest blocks.
    pub fn block_interval(&self) -> Duration {
        let [before_ms, newest_ms] = self.0.lock().block_times_ms;
        Duration::from_millis(newest_ms.saturating_sub(before_ms))
    }

    /// Removes the transactions that a block executed, and those that expire before the block's
    /// time `time_ms`. Returns the expired transactions.
    pub fn finish(
        &self,
        executed: impl Iterator<Item = TransactionId>,
        time_ms: u64,
    ) -> Vec<TransactionId> {
        let mut state = self.0.lock();
        if time_ms != state.block_times_ms[1] {
            state.block_times_ms = [state.block_times_ms[1], time_ms];
        }
        for id in executed {
            if let Some(entry) = state.remove(&id) {
                state.by_expiry.remove(&(entry.expires_ms, id));
            }
        }
        let mut expired = Vec::new();
        while let Some(&(expires_ms, id)) = state.by_expiry.first()
            && expires_ms < time_ms
        {
            state.by_expiry.pop_first();
            state.remove(&id);
            state.remember_expired(id);
            expired.push(id);
        }
        expired
    }

    /// Removes and returns the transactions whose outcome is unknown after a snapshot replaced the
    /// ledger. `time_ms` is the snapshot's ledger time.
    ///
    /// There are two cases. If a transaction expires before `time_ms`, the snapshot does not show
    /// whether it was executed. If `is_executed` finds a transaction in the snapshot's state, it
    /// was executed, but the snapshot does not contain its outcome.
    ///
    /// # Errors
    /// Any error of `is_executed`, which receives the expiry and the id.
    pub fn remove_covered_by_snapshot<E>(
        &self,
        time_ms: u64,
        is_executed: impl Fn(u64, &TransactionId) -> Result<bool, E>,
    ) -> Result<Vec<TransactionId>, E> {
        let mut state = self.0.lock();
        let mut covered = Vec::new();
        for (expires_ms, id) in &state.by_expiry {
            if *expires_ms < time_ms || is_executed(*expires_ms, id)? {
                covered.push((*expires_ms, *id));
            }
        }
        for (expires_ms, id) in &covered {
            state.by_expiry.remove(&(*expires_ms, *id));
            state.remove(id);
        }
        Ok(covered.into_iter().map(|(_, id)| id).collect())
    }

    /// Returns the newly accepted transactions, and marks them as sent in `term` at `now`.
    pub fn take_unsent(&self, term: u64, now: Duration) -> Vec<(TransactionId, Vec<u8>)> {
        let mut state = self.0.lock();
        let unsent = std::mem::take(&mut state.unsent);
        state.mark_sent(unsent, term, now)
    }

    /// Returns the transactions that were not sent in `term` or were sent too long ago, and marks
    /// them as sent in `term` at `now`.
    pub fn take_due(&self, term: u64, now: Duration) -> Vec<(TransactionId, Vec<u8>)> {
        let mut state = self.0.lock();
        state.unsent.clear();
        let is_due = |entry: &Entry| {
            entry
                .sent
                .is_none_or(|sent| sent.term != term || now.saturating_sub(sent.at) >= RESEND_AFTER)
                && !(mutated("forward-once") && entry.sent.is_some())
        };
        let due_ids =
            state.entries.iter().filter(|(_, entry)| is_due(entry)).map(|(id, _)| *id).collect();
        state.mark_sent(due_ids, term, now)
    }

    /// Records that these transactions did not reach the leader, so that they are resent without
    /// delay.
    pub fn mark_unsent(&self, ids: impl IntoIterator<Item = TransactionId>) {
        let mut state = self.0.lock();
        for id in ids {
            if let Some(entry) = state.entries.get_mut(&id)
                && !mutated("forward-once")
            {
                entry.sent = None;
            }
        }
    }

    /// Adds `delay` to the time until each sent transaction is resent. A new term still triggers an
    /// immediate resend.
    pub fn postpone_resends(&self, delay: Duration) {
        for sent in self.0.lock().entries.values_mut().filter_map(|entry| entry.sent.as_mut()) {
            sent.at += delay;
        }
    }

    /// Records that the leader deferred these transactions. They are resent after
    /// [`RESEND_DEFERRED_AFTER`].
    pub fn defer(&self, ids: impl IntoIterator<Item = TransactionId>, now: Duration) {
        // Move the send time back, so that only `RESEND_DEFERRED_AFTER` remains until the resend.
        let backdated = now.checked_sub(RESEND_AFTER - RESEND_DEFERRED_AFTER);
        let mut state = self.0.lock();
        for id in ids {
            if let Some(Entry { sent: Some(sent), .. }) = state.entries.get_mut(&id) {
                sent.at = backdated.unwrap_or(sent.at);
            }
        }
    }
}

impl State {
    fn remove(&mut self, id: &TransactionId) -> Option<Entry> {
        let entry = self.entries.remove(id)?;
        if let Some(pending_of_member) = self.count_by_member.get_mut(&entry.member) {
            *pending_of_member -= 1;
        }
        Some(entry)
    }

    /// Marks the transactions as sent in `term` at `now`, and returns them in arrival order.
    fn mark_sent(
        &mut self,
        ids: Vec<TransactionId>,
        term: u64,
        now: Duration,
    ) -> Vec<(TransactionId, Vec<u8>)> {
        let mut sent = Vec::with_capacity(ids.len());
        for id in ids {
            if let Some(entry) = self.entries.get_mut(&id) {
                entry.sent = Some(SendAttempt { term, at: now });
                sent.push((entry.sequence, id, entry.bytes.clone()));
            }
        }
        sent.sort_unstable_by_key(|(sequence, ..)| *sequence);
        sent.into_iter().map(|(_, id, bytes)| (id, bytes)).collect()
    }

    fn remember_expired(&mut self, id: TransactionId) {
        if self.expired.insert(id) {
            self.expired_order.push_back(id);
        }
        if self.expired_order.len() > MAX_EXPIRED
            && let Some(oldest) = self.expired_order.pop_front()
        {
            self.expired.remove(&oldest);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use precinto_protocol::hash::Hash;

    const NOW: Duration = Duration::ZERO;

    fn id(byte: u8) -> TransactionId {
        TransactionId(Hash([byte; 32]))
    }

    fn insert(pending: &Pending, id: TransactionId, expires_ms: u64) -> Result<(), LimitReached> {
        let bytes = vec![id.0.as_bytes()[0]];
        let accepted = AcceptedTransaction { id, bytes, expires_ms, member: "uy-dna".into() };
        pending.insert(accepted, MAX_PENDING)
    }

    #[test]
    fn blocks_set_the_interval_and_finish_their_transactions() {
        let pending = Pending::default();
        insert(&pending, id(0), u64::MAX).unwrap();
        pending.finish([].into_iter(), 1_000);
        pending.finish([id(0)].into_iter(), 1_040);
        // A Raft entry without a block repeats the previous block's time, which must not reset the
        // interval.
        pending.finish([].into_iter(), 1_040);
        assert_eq!(
            (pending.block_interval(), pending.finished_count()),
            (Duration::from_millis(40), 1)
        );
    }

    #[test]
    fn the_member_limit_counts_only_pending_transactions() {
        let pending = Pending::default();
        let accepted = |byte, member: &str| AcceptedTransaction {
            id: id(byte),
            bytes: vec![],
            expires_ms: 100,
            member: member.into(),
        };
        pending.insert(accepted(1, "br-rfb"), 2).unwrap();
        pending.insert(accepted(2, "br-rfb"), 2).unwrap();
        assert_eq!(pending.insert(accepted(3, "br-rfb"), 2), Err(LimitReached::Member));
        pending.insert(accepted(2, "br-rfb"), 2).unwrap();
        pending.insert(accepted(4, "uy-dna"), 2).unwrap();
        pending.finish([id(1)].into_iter(), 1);
        pending.insert(accepted(3, "br-rfb"), 2).unwrap();
        pending.finish([].into_iter(), 101);
        pending.insert(accepted(5, "br-rfb"), 1).unwrap();
    }

    #[test]
    fn a_deferred_transaction_is_due_a_second_later() {
        let pending = Pending::default();
        insert(&pending, id(1), 100).unwrap();
        let now = Duration::from_secs(60);
        assert_eq!(pending.take_unsent(5, now).len(), 1);
        pending.defer([id(1)], now);
        assert!(pending.take_due(5, now).is_empty());
        assert_eq!(pending.take_due(5, now + RESEND_DEFERRED_AFTER).len(), 1);
    }

    #[test]
    fn an_executed_transaction_is_no_longer_pending() {
        let pending = Pending::default();
        insert(&pending, id(1), 100).unwrap();
        pending.finish([id(2)].into_iter(), 50);
        assert!(pending.contains(&id(1)));
        pending.finish([id(1)].into_iter(), 60);
        assert!(!pending.contains(&id(1)) && !pending.is_expired(&id(1)));
    }

    #[test]
    fn a_transaction_expires_once_ledger_time_passes_its_expiry() {
        let pending = Pending::default();
        insert(&pending, id(1), 100).unwrap();
        assert_eq!(pending.finish([].into_iter(), 100), []);
        assert!(pending.contains(&id(1)));
        assert_eq!(pending.finish([].into_iter(), 101), [id(1)]);
        assert!(pending.is_expired(&id(1)));
    }

    #[test]
    fn transactions_covered_by_a_snapshot_become_unknown() {
        let pending = Pending::default();
        for (byte, expires_ms) in [(1, 90), (2, 200), (3, 200)] {
            insert(&pending, id(byte), expires_ms).unwrap();
        }
        let executed = |_, executed: &TransactionId| Ok::<_, ()>(*executed == id(2));
        assert_eq!(pending.remove_covered_by_snapshot(100, executed), Ok(vec![id(1), id(2)]));
        for removed_id in [id(1), id(2)] {
            assert!(!pending.contains(&removed_id) && !pending.is_expired(&removed_id));
        }
        assert!(pending.contains(&id(3)));
        assert_eq!(pending.take_due(1, NOW).len(), 1);
    }

    #[test]
    fn a_transaction_is_sent_once_per_term() {
        let pending = Pending::default();
        insert(&pending, id(1), 100).unwrap();
        assert_eq!(pending.take_unsent(5, NOW), [(id(1), vec![1])]);
        insert(&pending, id(1), 100).unwrap();
        assert!(pending.take_unsent(5, NOW).is_empty());
        assert!(pending.take_due(5, NOW).is_empty());
        assert_eq!(pending.take_due(6, NOW).len(), 1);
        pending.mark_unsent([id(1), id(2)]);
        assert_eq!(pending.take_due(6, NOW).len(), 1);
        pending.finish([id(1)].into_iter(), 1);
        assert!(pending.take_due(7, NOW).is_empty());
    }

    #[test]
    fn transactions_are_sent_in_the_order_in_which_they_came() {
        let pending = Pending::default();
        for byte in [9, 1, 5] {
            insert(&pending, id(byte), 100).unwrap();
        }
        let order = |sent: Vec<(TransactionId, Vec<u8>)>| -> Vec<u8> {
            sent.into_iter().map(|(_, bytes)| bytes[0]).collect()
        };
        assert_eq!(order(pending.take_unsent(1, NOW)), [9, 1, 5]);
        assert_eq!(order(pending.take_due(2, NOW)), [9, 1, 5]);
    }

    #[test]
    fn a_full_table_still_accepts_a_retry() {
        let pending = Pending::default();
        for number in 0..MAX_PENDING {
            let mut bytes = [0; 32];
            bytes[..8].copy_from_slice(&number.to_be_bytes());
            insert(&pending, TransactionId(Hash(bytes)), 1).unwrap();
        }
        assert_eq!(insert(&pending, id(9), 1), Err(LimitReached::Node));
        assert_eq!(insert(&pending, TransactionId(Hash([0; 32])), 1), Ok(()));
    }
}
