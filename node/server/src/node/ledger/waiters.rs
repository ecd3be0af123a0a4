//! Clients that wait for a transaction to finish.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use precinto_protocol::transaction::TransactionId;
use tokio::sync::oneshot;

/// Maximum number of waiters, across all transactions.
const MAX_WAITERS: usize = 65_536;

/// Too many clients are waiting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::node) struct TooManyWaiters;

#[derive(Default)]
struct State {
    waiters: BTreeMap<TransactionId, Vec<oneshot::Sender<()>>>,
    count: usize,
}

/// The waiting clients, by transaction id.
#[derive(Default)]
pub(in crate::node) struct Waiters(Mutex<State>);

impl Waiters {
    /// Returns a receiver that completes when the transaction finishes. Call this before looking up
    /// the transaction's status, or the notification may be missed.
    pub(in crate::node) fn subscribe(
        &self,
        id: TransactionId,
    ) -> Result<oneshot::Receiver<()>, TooManyWaiters> {
        let mut state = self.0.lock();
        if state.count >= MAX_WAITERS {
            return Err(TooManyWaiters);
        }
        state.count += 1;
        let (sender, receiver) = oneshot::channel();
        state.waiters.entry(id).or_default().push(sender);
        Ok(receiver)
    }

    /// Wakes the clients that wait for these finished transactions.
    pub(in crate::node) fn wake(&self, ids: impl IntoIterator<Item = TransactionId>) {
        let mut state = self.0.lock();
        for id in ids {
            for waiter in state.waiters.remove(&id).unwrap_or_default() {
                state.count -= 1;
                // Ignore a failed send: the client may have stopped waiting.
                let _ = waiter.send(());
            }
        }
    }

    /// Drops the waiters whose clients have stopped waiting.
    pub(in crate::node) fn forget_abandoned(&self) {
        let mut state = self.0.lock();
        let State { waiters, count } = &mut *state;
        waiters.retain(|_, list| {
            let before = list.len();
            list.retain(|waiter| !waiter.is_closed());
            *count -= before - list.len();
            !list.is_empty()
        });
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::hash::Hash;

    use super::*;

    const ID: TransactionId = TransactionId(Hash([1; 32]));
    const OTHER: TransactionId = TransactionId(Hash([2; 32]));

    #[test]
    fn only_the_waiters_of_a_finished_transaction_are_woken() {
        let waiters = Waiters::default();
        let mut both = [waiters.subscribe(ID).unwrap(), waiters.subscribe(ID).unwrap()];
        let mut other = waiters.subscribe(OTHER).unwrap();
        waiters.wake([ID]);
        assert!(both.iter_mut().all(|waiter| waiter.try_recv().is_ok()));
        assert!(other.try_recv().is_err());
    }

    #[test]
    fn waiters_are_bounded_and_abandoned_ones_are_freed() {
        let waiters = Waiters::default();
        let waiting: Vec<_> = (0..MAX_WAITERS).map(|_| waiters.subscribe(ID).unwrap()).collect();
        assert_eq!(waiters.subscribe(OTHER).err(), Some(TooManyWaiters));
        drop(waiting);
        waiters.forget_abandoned();
        waiters.subscribe(OTHER).unwrap();
    }
}
