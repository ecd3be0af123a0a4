//! The progress of the indexes that are loading. Requests can read it without waiting for an index.

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use parking_lot::Mutex;
use precinto_ports::{LoadProgress, NodeError};
use tokio::time::{Instant, sleep};

#[derive(Default)]
pub(in crate::node) struct Loading {
    /// The number of examined records and the total number of records, by index name.
    progress: Mutex<BTreeMap<&'static str, (u64, u64)>>,
    has_started: AtomicBool,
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

    /// Records the progress of an index; `None` when the index is complete.
    pub(in crate::node) fn set(&self, index: &'static str, progress: Option<(u64, u64)>) {
        match progress {
            // Raise the total to at least `done`. The total is counted in another ledger state than
            // the one from which the records are read, so it may be too low.
            Some((done, total)) => self.progress.lock().insert(index, (done, total.max(done))),
            None => self.progress.lock().remove(index),
        };
    }

    pub(in crate::node) fn all(&self) -> Vec<LoadProgress> {
        let progress = |(index, &(done, total)): (&&str, &(u64, u64))| LoadProgress {
            index: (*index).into(),
            done,
            total,
        };
        self.progress.lock().iter().map(progress).collect()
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
        let stalled = tokio::time::timeout(Duration::from_secs(60), waiting).await;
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
    }
}
