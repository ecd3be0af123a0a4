//! Load shedding: decides whether the node admits another write request.
//!
//! The backlog is the set of transactions that the node has accepted but not finished. Its limit is
//! the number of transactions that finished in the last [`WINDOW`], so it adapts to the speed of
//! the machine and of the network. A follower's backlog holds only its own clients' transactions.
//! The leader's backlog also holds the transactions that followers forwarded;
//! [`LOCAL_SHARE_DIVISOR`] keeps those from locking out the leader's own clients.

use std::{
    cell::Cell,
    collections::VecDeque,
    sync::atomic::{AtomicUsize, Ordering},
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_ports::{Backlog, Health, NodePort};

use crate::http::limits::{BACKLOG_FLOOR, BACKLOG_FLOOR_FEW_WRITES, FEW_WRITES, MAX_WRITES};

/// Time in which the backlog must drain: well below the usual expiry of a transaction, which is 20
/// seconds or more.
const WINDOW: Duration = Duration::from_secs(4);

/// Shortest interval between two samples; at most 17 samples are therefore retained.
const SAMPLE_EVERY: Duration = Duration::from_millis(250);

/// Even with a full backlog, the node's own clients may submit one transaction for every
/// `LOCAL_SHARE_DIVISOR` transactions that finish.
const LOCAL_SHARE_DIVISOR: u64 = 4;

/// Shortest interval between two privileged requests that pass in spite of overload.
const EXEMPT_EVERY: Duration = Duration::from_secs(1);

/// A thread sleeps this long after it has refused a write at the [`MAX_WRITES`] limit. The admitted
/// writes take seconds under such load, so the pause hardly delays them.
const FLOOD_PAUSE: Duration = Duration::from_millis(25);

thread_local! {
    /// Set when this thread refuses a write at the [`MAX_WRITES`] limit. Cleared when the thread
    /// pauses.
    static IS_FLOODED: Cell<bool> = const { Cell::new(false) };
}

/// Returns the time for which a thread of the HTTP server must sleep before it waits for the next
/// request.
///
/// In a flood of small writes, the thread would otherwise wake up for each request that it refuses.
/// That costs processor time and evicts CPU caches, which slows down the admitted transactions.
/// During a pause the requests accumulate, and the thread then refuses them together.
pub fn pause_before_idle() -> Option<Duration> {
    IS_FLOODED.take().then_some(FLOOD_PAUSE)
}

/// The recent measurements on which admission decisions are based. Callers pass in the current
/// time.
#[derive(Default)]
struct RecentLoad {
    /// Samples of the backlog from the last [`WINDOW`], oldest first.
    samples: VecDeque<(Instant, Backlog)>,
    /// Time of the last exemption.
    last_exemption_at: Option<Instant>,
}

impl RecentLoad {
    /// Records `backlog`, and returns whether a write request is admitted while `active_writes`
    /// other write requests are in progress.
    fn sample_and_admit(&mut self, now: Instant, backlog: Backlog, active_writes: usize) -> bool {
        while self
            .samples
            .front()
            .is_some_and(|(sampled_at, _)| now.duration_since(*sampled_at) > WINDOW)
        {
            self.samples.pop_front();
        }
        if self
            .samples
            .back()
            .is_none_or(|(sampled_at, _)| now.duration_since(*sampled_at) >= SAMPLE_EVERY)
        {
            self.samples.push_back((now, backlog));
        }
        let oldest = self.samples.front().map_or(backlog, |(_, oldest)| *oldest);
        let finished = backlog.finished.saturating_sub(oldest.finished);
        let submitted = backlog.submitted.saturating_sub(oldest.submitted);
        let floor =
            if active_writes < FEW_WRITES { BACKLOG_FLOOR_FEW_WRITES } else { BACKLOG_FLOOR };
        let has_capacity = backlog.unfinished < finished.max(floor);
        active_writes < MAX_WRITES && (has_capacity || submitted < finished / LOCAL_SHARE_DIVISOR)
    }

    /// Returns whether a privileged request passes in spite of overload, and records it if so.
    fn try_exempt(&mut self, now: Instant) -> bool {
        let has_interval_passed =
            self.last_exemption_at.is_none_or(|at| now.duration_since(at) >= EXEMPT_EVERY);
        if has_interval_passed {
            self.last_exemption_at = Some(now);
        }
        has_interval_passed
    }
}

/// Admission control for the write requests of one channel.
#[derive(Default)]
pub(crate) struct Shedder {
    recent_load: Mutex<RecentLoad>,
    /// Number of admitted requests in progress.
    active_writes: AtomicUsize,
}

/// An admitted request, which counts as in progress until this value is dropped.
pub(crate) struct WritePermit<'a>(&'a AtomicUsize);

impl Shedder {
    /// Admits a write request, or returns `None` if the node is overloaded. One privileged request
    /// per [`EXEMPT_EVERY`] is admitted even then, because it might be a governance call.
    pub(crate) fn admit(
        &self,
        node: &dyn NodePort,
        is_privileged: bool,
    ) -> Option<WritePermit<'_>> {
        let active_writes = self.active_writes.fetch_add(1, Ordering::Relaxed);
        let permit = WritePermit(&self.active_writes);
        let backlog = node.backlog();
        let mut recent_load = self.recent_load.lock();
        let now = Instant::now();
        let is_admitted = recent_load.sample_and_admit(now, backlog, active_writes)
            || (is_privileged && recent_load.try_exempt(now));
        drop(recent_load);
        if is_admitted || is_stalled(&node.health()) {
            return Some(permit);
        }
        if active_writes >= MAX_WRITES {
            IS_FLOODED.set(true);
        }
        None
    }
}

impl Drop for WritePermit<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Whether something other than load prevents progress. Writes are not shed in that case: the node
/// queues them, or refuses them with an error that states the real cause.
fn is_stalled(health: &Health) -> bool {
    !health.leader_known || health.halt_reason.is_some() || health.disputed || health.disk_full
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the decision after ten seconds in which the counters grew at these rates per second.
    fn admits(finished: u64, submitted: u64, unfinished: u64, active_writes: usize) -> bool {
        let mut recent_load = RecentLoad::default();
        let start = Instant::now();
        let mut admits = false;
        for step in 0..=1_000 {
            let finished = finished * step / 100;
            let submitted = submitted * step / 100;
            let now = start + Duration::from_millis(10 * step);
            admits = recent_load.sample_and_admit(
                now,
                Backlog { unfinished, finished, submitted },
                active_writes,
            );
            assert!(recent_load.samples.len() <= 17);
        }
        admits
    }

    #[test]
    fn ordinary_use_is_admitted() {
        assert!(admits(0, 0, 512, 512), "single clients at a node that just started");
        assert!(admits(1_000, 1_000, 8_000, 7), "large batches on a slow machine");
        assert!(admits(280, 280, 900, 900), "a slow link");
    }

    #[test]
    fn the_limit_follows_the_drain_rate() {
        assert!(admits(10_000, 10_000, 35_000, 350));
        assert!(!admits(10_000, 10_000, 41_000, 410));
        assert!(admits(1_000, 1_000, 3_500, 35));
        assert!(!admits(1_000, 1_000, 4_100, 41));
    }

    #[test]
    fn clients_that_do_not_wait_are_limited_too() {
        assert!(!admits(1_000, 1_000, BACKLOG_FLOOR_FEW_WRITES, 0));
    }

    #[test]
    fn writes_leave_capacity_for_other_requests() {
        assert!(admits(1_000, 1_000, 960, MAX_WRITES - 1));
        assert!(!admits(1_000, 1_000, 960, MAX_WRITES));
    }

    #[test]
    fn forwarded_transactions_do_not_lock_out_the_clients_of_the_leader() {
        assert!(admits(2_000, 400, 30_000, 50));
        assert!(!admits(2_000, 600, 30_000, 50));
    }

    #[test]
    fn exemptions_are_rate_limited() {
        let mut recent_load = RecentLoad::default();
        let start = Instant::now();
        assert!(recent_load.try_exempt(start));
        assert!(!recent_load.try_exempt(start + EXEMPT_EVERY / 2));
        assert!(recent_load.try_exempt(start + EXEMPT_EVERY));
    }

    #[test]
    fn an_old_drain_rate_is_forgotten() {
        let mut recent_load = RecentLoad::default();
        let start = Instant::now();
        let busy = Backlog { unfinished: 20_000, finished: 50_000, submitted: 70_000 };
        assert!(recent_load.sample_and_admit(start, Backlog::default(), 0));
        assert!(recent_load.sample_and_admit(start + WINDOW, busy, 0));
        assert!(!recent_load.sample_and_admit(start + 2 * WINDOW, busy, 0));
    }
}
