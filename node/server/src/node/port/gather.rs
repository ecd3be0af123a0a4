//! Combines concurrent small requests under load, so that they are endorsed and admitted as one
//! batch.

use std::{
    mem,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use tokio::{sync::oneshot, time::timeout};

/// Number of unfinished transactions at which a node counts as loaded.
const LOAD_THRESHOLD: usize = 16;

/// A load peak is remembered for at least this long. The load drops briefly after each block, until
/// the clients whose transactions finished in that block send their next requests.
const LOAD_WINDOW: Duration = Duration::from_millis(100);

/// Maximum time for which a request waits for other requests.
const MAX_LINGER: Duration = Duration::from_millis(25);

/// A group closes at this many transactions, which is the most that fit in one endorsement request.
const MAX_GROUP_TRANSACTIONS: usize = 64;

/// The time and size limits at which a group closes.
#[derive(Clone, Copy)]
pub(super) struct Limits {
    linger: Duration,
    transactions: usize,
}

/// The open group of requests, and the recent load. The HTTP server bounds the number of requests.
pub(in crate::node) struct Batcher<R>(Arc<Mutex<State<R>>>);

struct State<R> {
    requests: Vec<R>,
    /// Number of further transactions after which the open group is full.
    remaining: usize,
    /// Dropping this sender closes the open group.
    close_signal: Option<oneshot::Sender<()>>,
    /// The highest load of the previous [`LOAD_WINDOW`].
    previous_peak: usize,
    /// The highest load since `window_start`.
    current_peak: usize,
    window_start: Instant,
}

impl<R> Default for Batcher<R> {
    fn default() -> Self {
        let requests = Vec::new();
        let window_start = Instant::now();
        let state = State {
            requests,
            remaining: 0,
            close_signal: None,
            previous_peak: 0,
            current_peak: 0,
            window_start,
        };
        Batcher(Arc::new(Mutex::new(state)))
    }
}

impl<R: Send + 'static> Batcher<R> {
    /// Records `load`, the number of unfinished transactions when a request arrives. Returns the
    /// limits for a group, or `None` if the load is too low for batching.
    ///
    /// A group stays open for half of the block `interval`, so the wait adapts to the machine's
    /// speed. It closes earlier once it holds half as many transactions as the peak load. Waiting
    /// longer would add few requests, because a client sends its next request only after it has a
    /// response.
    pub(super) fn limits(&self, now: Instant, load: usize, interval: Duration) -> Option<Limits> {
        let mut state = self.0.lock();
        let age = now.saturating_duration_since(state.window_start);
        if age >= LOAD_WINDOW {
            state.previous_peak = if age < 2 * LOAD_WINDOW { state.current_peak } else { 0 };
            state.current_peak = 0;
            state.window_start = now;
        }
        state.current_peak = state.current_peak.max(load);
        let peak = state.previous_peak.max(state.current_peak);
        let linger = MAX_LINGER.min(interval / 2);
        let transactions = MAX_GROUP_TRANSACTIONS.min(peak / 2);
        (peak >= LOAD_THRESHOLD).then_some(Limits { linger, transactions })
    }

    /// Adds a request with `count` transactions to the open group.
    ///
    /// The first request opens a group, and its `process` receives all requests of the group in
    /// order. `process` runs in its own task, because the first client may disconnect.
    pub(super) fn add<F: Future<Output = ()> + Send>(
        &self,
        (request, count): (R, usize),
        limits: Limits,
        process: impl FnOnce(Vec<R>) -> F + Send + 'static,
    ) {
        let mut state = self.0.lock();
        if state.requests.is_empty() {
            let (close_signal, full) = oneshot::channel();
            let batcher = Batcher(self.0.clone());
            state.remaining = limits.transactions;
            state.close_signal = Some(close_signal);
            tokio::spawn(async move {
                // The group closes whether it is full or has timed out.
                let _ = timeout(limits.linger, full).await.is_ok();
                let requests = mem::take(&mut batcher.0.lock().requests);
                process(requests).await;
            });
        }
        state.requests.push(request);
        state.remaining = state.remaining.saturating_sub(count);
        if state.remaining == 0 {
            state.close_signal = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc;

    use super::*;

    #[test]
    fn batching_starts_under_load_and_stops_soon_after_the_load_ends() {
        let batcher = Batcher::<()>::default();
        let start = Instant::now();
        let limits_at = |ms, load, interval_ms| {
            let [after, interval] = [ms, interval_ms].map(Duration::from_millis);
            let limits = batcher.limits(start + after, load, interval)?;
            Some((limits.linger.as_millis(), limits.transactions))
        };
        assert_eq!(limits_at(1_000, 15, 20), None);
        assert_eq!(limits_at(1_001, 40, 20), Some((10, 20)));
        assert_eq!(limits_at(1_150, 0, 60_000), Some((25, 20)), "a recent peak keeps batching on");
        assert_eq!(limits_at(1_250, 0, 20), None);
        assert_eq!(limits_at(1_251, 5_000, 20), Some((10, MAX_GROUP_TRANSACTIONS)));
        assert_eq!(limits_at(1_450, 0, 20), None, "an old peak is forgotten");
    }

    #[tokio::test]
    async fn a_group_ends_when_it_is_full_or_its_time_is_up() {
        let batcher = Batcher::default();
        let (sender, mut groups) = mpsc::channel(1);
        let add = |request: u8, count, linger| {
            let sender = sender.clone();
            let process = move |group: Vec<u8>| async move { sender.send(group).await.unwrap() };
            batcher.add((request, count), Limits { linger, transactions: 3 }, process);
        };
        add(1, 2, Duration::from_secs(3_600));
        tokio::task::yield_now().await;
        assert!(groups.is_empty());
        add(2, 1, Duration::ZERO);
        let full = timeout(Duration::from_secs(60), groups.recv()).await;
        assert_eq!(full, Ok(Some(vec![1, 2])));
        add(3, 1, Duration::from_millis(1));
        assert_eq!(groups.recv().await, Some(vec![3]));
    }
}
