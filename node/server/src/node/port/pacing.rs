//! Slows this node's clients down while the members that sign checkpoints fall behind.
//!
//! Raft does not wait for a follower's execution. If a lagging member is needed for the majority,
//! every node retains the states that await its signature, and proofs grow stale.

use std::time::{Duration, Instant};

use tokio::time::timeout;

use super::SharedPort;
use crate::node::ledger::attest::SignatureProgress;

/// Writes are delayed when more than this many log leaves still lack a majority's signatures. A
/// transaction adds two leaves, so this is 8,000 transactions, more than are normally in flight.
const MAX_UNSIGNED_LEAVES: u64 = 16_000;

/// Time without progress after which the lagging members count as offline. Waiting for offline
/// members would not help.
const OFFLINE_AFTER: Duration = Duration::from_secs(5);

/// A request is delayed by at most this much per transaction, so that an officer's single write is
/// not noticeably slower.
const DELAY_PER_TRANSACTION: Duration = Duration::from_millis(4);

/// Upper limit on a request's total delay, so that a lagging member cannot block the other members'
/// writes.
const MAX_DELAY: Duration = Duration::from_secs(2);

/// Whether the majority's signatures are far behind the log, but still advancing. Members that have
/// stopped signing count as offline, not as lagging.
fn is_lagging(progress: &SignatureProgress, log_size: u64, now: Instant) -> bool {
    log_size.saturating_sub(progress.majority_signed_size) > MAX_UNSIGNED_LEAVES
        && progress
            .advanced_at
            .is_some_and(|advanced_at| now.duration_since(advanced_at) < OFFLINE_AFTER)
}

impl SharedPort {
    /// Waits before a request with `count` transactions is signed or admitted.
    pub(super) async fn pace(&self, count: usize) {
        let log_size = || self.0.provable.newest().map_or(0, |it| it.block.log_size);
        let keeps_up =
            |progress: &SignatureProgress| !is_lagging(progress, log_size(), Instant::now());
        if keeps_up(&self.0.signature_progress.borrow()) {
            return;
        }
        let mut progress = self.0.signature_progress.clone();
        let limit = DELAY_PER_TRANSACTION * count as u32;
        // Ignore a timeout: the request is only delayed, never refused.
        let _ = timeout(limit.min(MAX_DELAY), progress.wait_for(keeps_up)).await.is_ok();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_members_that_lag_and_still_sign_delay_writes() {
        let now = Instant::now();
        let progress = SignatureProgress {
            majority_signed_size: 100,
            advanced_at: Some(now),
            ..SignatureProgress::default()
        };
        assert!(!is_lagging(&progress, 100 + MAX_UNSIGNED_LEAVES, now));
        assert!(is_lagging(&progress, 101 + MAX_UNSIGNED_LEAVES, now));
        assert!(!is_lagging(&progress, 101 + MAX_UNSIGNED_LEAVES, now + OFFLINE_AFTER));
        assert!(!is_lagging(&SignatureProgress::default(), 101 + MAX_UNSIGNED_LEAVES, now));
    }
}
