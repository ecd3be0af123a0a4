//! Counts of the transactions that this node's own clients submit, for load shedding.

use std::sync::atomic::{AtomicU64, Ordering};

use precinto_core::pending::Pending;
use precinto_ports::Backlog;

/// Counters of one channel.
#[derive(Default)]
pub(in crate::node) struct Submissions {
    /// Number of transactions that are being signed, endorsed or checked.
    preparing: AtomicU64,
    /// Number of transactions submitted since the node started.
    total: AtomicU64,
}

/// Keeps a batch of transactions counted as being prepared, until the guard is dropped.
pub(super) struct PreparingGuard<'a> {
    counter: &'a AtomicU64,
    count: u64,
}

impl Submissions {
    /// Counts transactions as submitted, and as being prepared.
    pub(super) fn start_preparing(&self, count: usize) -> PreparingGuard<'_> {
        self.total.fetch_add(count as u64, Ordering::Relaxed);
        self.preparing.fetch_add(count as u64, Ordering::Relaxed);
        PreparingGuard { counter: &self.preparing, count: count as u64 }
    }

    /// Returns the approximate number of transactions that are being prepared or are waiting for a
    /// block.
    pub(super) fn in_flight_count(&self, pending: &Pending) -> usize {
        self.preparing.load(Ordering::Relaxed) as usize + pending.pending_count()
    }

    /// Returns the node's backlog.
    pub(super) fn backlog(&self, pending: &Pending) -> Backlog {
        // Take the maximum, not the sum: a resubmitted or partly checked batch is in both counts.
        let unfinished = self.preparing.load(Ordering::Relaxed).max(pending.pending_count() as u64);
        let submitted = self.total.load(Ordering::Relaxed);
        Backlog { unfinished, finished: pending.finished_count(), submitted }
    }
}

impl Drop for PreparingGuard<'_> {
    fn drop(&mut self) {
        self.counter.fetch_sub(self.count, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transactions_count_as_backlog_while_they_are_prepared() {
        let submissions = Submissions::default();
        let pending = Pending::default();
        let guards = (submissions.start_preparing(5), submissions.start_preparing(100));
        let busy = Backlog { unfinished: 105, finished: 0, submitted: 105 };
        assert_eq!(submissions.backlog(&pending), busy);
        drop(guards);
        assert_eq!(submissions.backlog(&pending), Backlog { unfinished: 0, ..busy });
    }
}
