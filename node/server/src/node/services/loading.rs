//! The progress of the indexes that are loading. Requests can read it without waiting for an index.

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicBool, AtomicU64, Ordering},
    time::Duration,
};

use parking_lot::Mutex;
use precinto_ports::{LoadProgress, NodeError};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};

#[derive(Default)]
pub(in crate::node) struct Loading {
    /// The number of examined records and the total number of records.
    progress: Mutex<BTreeMap<Part, (u64, u64)>>,
    has_started: AtomicBool,
    /// Whether the rates of the active model have loaded since the start, or have failed to.
    has_rates: watch::Sender<bool>,
}

/// The name of an index, and the number of one of its parts. Clients see the sum of the parts.
pub(in crate::node) type Part = (&'static str, u64);

/// Returns a part of an index that no other caller has. Part 0 belongs to [`Loading::set`].
pub(in crate::node) fn new_part(index: &'static str) -> Part {
    static NEXT: AtomicU64 = AtomicU64::new(1);
    (index, NEXT.fetch_add(1, Ordering::Relaxed))
}

impl Loading {
    /// Whether the indexes that the node builds at its start are complete. A later pass does not
    /// change this, because it would affect all nodes of a member at the same time.
    pub(in crate::node) fn has_started(&self) -> bool {
        self.has_started.load(Ordering::Relaxed)
    }

    pub(in crate::node) fn finish_start(&self) {
        self.has_started.store(true, Ordering::Relaxed);
    }

    pub(in crate::node) fn finish_rates(&self) {
        self.has_rates.send_replace(true);
    }

    /// Waits until the node has loaded the rates after its start, but at most `max_wait`.
    pub(in crate::node) async fn yield_to_rates(&self, max_wait: Duration) {
        timeout(max_wait, self.has_rates.subscribe().wait_for(|it| *it)).await.ok();
    }

    /// Records the progress of an index; `None` when the index is complete.
    pub(in crate::node) fn set(&self, index: &'static str, progress: Option<(u64, u64)>) {
        self.set_part((index, 0), progress);
    }

    pub(in crate::node) fn set_part(&self, part: Part, progress: Option<(u64, u64)>) {
        match progress {
            // Raise the total to at least `done`. The total is counted in another ledger state than
            // the one from which the records are read, so it may be too low.
            Some((done, total)) => self.progress.lock().insert(part, (done, total.max(done))),
            None => self.progress.lock().remove(&part),
        };
    }

    pub(in crate::node) fn all(&self) -> Vec<LoadProgress> {
        let parts = Vec::from_iter(self.progress.lock().clone());
        let sum = |parts: &[(Part, (u64, u64))]| LoadProgress {
            index: parts[0].0.0.into(),
            done: parts.iter().map(|(_, (done, _))| done).sum(),
            total: parts.iter().map(|(_, (_, total))| total).sum(),
        };
        parts.chunk_by(|(a, _), (b, _)| a.0 == b.0).map(sum).collect()
    }

    /// Waits while any index is loading. Returns early at `deadline`, or if no index makes progress
    /// during one `pause`.
    pub(in crate::node) async fn yield_to_indexes(&self, pause: Duration, deadline: Instant) {
        let mut previous_progress = Vec::new();
        loop {
            let progress = self.all();
            if progress.is_empty() || progress == previous_progress || Instant::now() >= deadline {
                return;
            }
            previous_progress = progress;
            sleep(pause).await;
        }
    }

    /// Returns the retryable error of a request that has waited too long for an index.
    pub(in crate::node) fn error(&self, index: &str, code: &str, message: &str) -> NodeError {
        let loading = self.all().into_iter().find(|it| it.index == index);
        let message = match &loading {
            Some(LoadProgress { done, total, .. }) => {
                format!("{message} ({done} of {total} records)")
            }
            None => message.into(),
        };
        NodeError { loading: loading.map(Box::new), ..NodeError::new(code, message).retryable() }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[tokio::test]
    async fn other_work_waits_for_an_index_only_while_it_advances_and_up_to_a_limit() {
        let loading = Loading::default();
        let pause = Duration::from_millis(1);
        let far_deadline = Instant::now() + Duration::from_secs(3_600);
        assert!(
            loading.yield_to_indexes(pause, far_deadline).now_or_never().is_some(),
            "nothing is loading"
        );
        let mut waiting = std::pin::pin!(loading.yield_to_indexes(pause, far_deadline));
        for done in 0..3 {
            loading.set("names", Some((done, 100)));
            assert!(waiting.as_mut().now_or_never().is_none());
            sleep(2 * pause).await;
        }
        assert!(
            loading.yield_to_indexes(pause, Instant::now()).now_or_never().is_some(),
            "the wait ends at the deadline"
        );
        let stalled = timeout(Duration::from_secs(60), waiting).await;
        assert!(stalled.is_ok());
    }

    #[test]
    fn an_error_includes_the_progress_of_its_index_while_the_index_loads() {
        let loading = Loading::default();
        loading.set("names", Some((40, 100)));
        loading.set("scans", Some((7, 5)));
        let error = loading.error("names", "index-incomplete", "still loading");
        assert_eq!((&*error.message, error.retryable), ("still loading (40 of 100 records)", true));
        assert_eq!(error.loading.map(|it| (it.done, it.total)), Some((40, 100)));
        loading.set("names", None);
        assert_eq!(loading.error("names", "index-incomplete", "still loading").loading, None);
        assert_eq!(loading.all(), [LoadProgress { index: "scans".into(), done: 7, total: 7 }]);
        let part = new_part("scans");
        loading.set_part(part, Some((1, 10)));
        assert_eq!(loading.all(), [LoadProgress { index: "scans".into(), done: 8, total: 17 }]);
        loading.set("scans", None);
        assert_eq!(loading.all(), [LoadProgress { index: "scans".into(), done: 1, total: 10 }]);
    }
}
