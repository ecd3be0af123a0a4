//! The evaluations of the member's models: their queue, and the latest result of each.
//!
//! Results are kept in memory only, so they follow erasures and agreements as the rates do.

use std::{
    collections::VecDeque,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_analytics::{Period, References, Review};
use precinto_api::{NodeError, codes};
use precinto_protocol::hash::Hash;
use tokio::{
    sync::{Notify, watch},
    time::timeout,
};

use super::{models::EvaluableModel, rates::Rates};

/// Maximum number of remembered queries. `MAX_WAITING` limits the queued ones, which keep their
/// models in memory.
const MAX_CACHED: usize = 200;
const MAX_WAITING: usize = 8;

/// A verdict stays current until this fraction of the results has changed, and for at most
/// [`MAX_VERDICT_AGE`], because its cases age.
const TOLERATED_CHANGES: f64 = 0.02;
const MAX_VERDICT_AGE: Duration = Duration::from_secs(24 * 3600);

/// A background evaluation is repeated only after a pause of this many times its duration, and of
/// at least [`MIN_PAUSE`].
const PAUSE_FACTOR: u32 = 10;
const MIN_PAUSE: Duration = Duration::from_secs(5);

/// Time for which a failure is returned without a new attempt, and for which a result is kept for
/// the client that requested it.
const RETENTION: Duration = Duration::from_secs(30);

/// An evaluation query: one or two models, and a period.
#[derive(Clone)]
pub(super) struct EvaluationJob {
    pub(super) models: Vec<EvaluableModel>,
    pub(super) period: Period,
}

type Key = (Vec<Hash>, Period);

impl EvaluationJob {
    fn key(&self) -> Key {
        (self.models.iter().map(EvaluableModel::commitment).collect(), self.period)
    }
}

/// A marker of the rates' state, which shows whether an evaluation is outdated.
#[derive(Clone)]
pub(super) struct RatesVersion {
    changes: u64,
    results: u64,
    references: Arc<References>,
}

impl RatesVersion {
    pub(super) fn of(rates: &Rates) -> RatesVersion {
        let references = rates.history.references().clone();
        RatesVersion {
            changes: rates.added + rates.removed,
            results: rates.history.labelled(),
            references,
        }
    }
}

/// The use of an evaluation, which determines how recent the evaluation must be.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Freshness {
    /// Metrics that include all results that the node had at the client's first request.
    Metrics,
    /// A verdict for which a client waits.
    Verdict,
    /// A verdict for which no client waits.
    Background,
}

pub(super) type Outcome = Result<Arc<Review>, NodeError>;

/// The latest outcome of a query.
pub(super) struct LatestOutcome {
    pub(super) outcome: Option<Outcome>,
    /// Whether the outcome meets the need.
    pub(super) is_current: bool,
}

struct Evaluation {
    outcome: Outcome,
    /// The state of the evaluated rates; `None` if the evaluation failed before it read them.
    rates_version: Option<RatesVersion>,
    at: Instant,
    took: Duration,
}

struct Entry {
    key: Key,
    done: Option<Evaluation>,
    /// The query, while it is queued or being evaluated.
    open: Option<EvaluationJob>,
    /// The change count that an evaluation must reach to satisfy the client that waits for its
    /// metrics.
    required_changes: Option<u64>,
}

#[derive(Default)]
pub(super) struct Evaluations {
    /// One entry per query. The open queries are in the order of their requests.
    entries: Mutex<VecDeque<Entry>>,
    queued: Notify,
    finished: watch::Sender<()>,
}

impl Evaluation {
    fn meets(&self, need: Freshness, now: &RatesVersion) -> bool {
        let Some(rates_version) = self.rates_version.as_ref().filter(|_| self.outcome.is_ok())
        else {
            return self.at.elapsed() < RETENTION.max(self.took);
        };
        let changes = now.changes.saturating_sub(rates_version.changes);
        let is_tolerated = need != Freshness::Metrics
            && changes as f64 <= TOLERATED_CHANGES * rates_version.results as f64;
        self.at.elapsed() < MAX_VERDICT_AGE
            && Arc::ptr_eq(&now.references, &rates_version.references)
            && (changes == 0 || is_tolerated)
    }
}

impl Evaluations {
    /// Returns the latest outcome, and queues an evaluation if that outcome does not meet `need`.
    pub(super) fn latest(
        &self,
        job: &EvaluationJob,
        need: Freshness,
        now: &RatesVersion,
    ) -> LatestOutcome {
        let key = job.key();
        let mut entries = self.entries.lock();
        let waiting = entries.iter().filter(|it| it.open.is_some()).count();
        let at = entries.iter().position(|it| it.key == key).unwrap_or_else(|| {
            if entries.len() >= MAX_CACHED {
                let oldest = entries.iter().position(|it| it.open.is_none());
                oldest.and_then(|at| entries.remove(at));
            }
            entries.push_back(Entry { key, done: None, open: None, required_changes: None });
            entries.len() - 1
        });
        let entry = &mut entries[at];
        let mut is_current = entry.done.as_ref().is_some_and(|it| it.meets(need, now));
        if need == Freshness::Metrics {
            // While results keep arriving, no evaluation includes the newest one. So accept an
            // evaluation that includes those of the client's first request.
            let required_changes = entry.required_changes.take();
            is_current |=
                entry.done.as_ref().filter(|it| it.at.elapsed() < RETENTION).is_some_and(|it| {
                    it.rates_version
                        .as_ref()
                        .zip(required_changes)
                        .is_some_and(|(rates_version, changes)| rates_version.changes >= changes)
                });
            let earlier = required_changes.filter(|_| entry.open.is_some());
            entry.required_changes = (!is_current).then_some(earlier.unwrap_or(now.changes));
        }
        let is_paused = |it: &Evaluation| it.at.elapsed() < MIN_PAUSE.max(it.took * PAUSE_FACTOR);
        let is_due = need != Freshness::Background || !entry.done.as_ref().is_some_and(is_paused);
        let outcome = entry.done.as_ref().map(|it| it.outcome.clone());
        if !is_current && is_due && entry.open.is_none() && waiting < MAX_WAITING {
            entry.open = Some(job.clone());
            let entry = entries.remove(at);
            entries.extend(entry);
            self.queued.notify_one();
        }
        LatestOutcome { outcome, is_current }
    }

    /// Like [`latest`](Self::latest), but waits for a current outcome for at most `max_wait`.
    pub(super) async fn wait_for_current(
        &self,
        job: &EvaluationJob,
        (need, now): (Freshness, &RatesVersion),
        max_wait: Duration,
    ) -> LatestOutcome {
        let mut finished = self.finished.subscribe();
        let mut latest = self.latest(job, need, now);
        let follow = async {
            while !latest.is_current && finished.changed().await.is_ok() {
                latest = self.latest(job, need, now);
            }
        };
        let _ = timeout(max_wait, follow).await;
        latest
    }

    /// Whether an evaluation is running or waiting.
    pub(super) fn is_busy(&self) -> bool {
        self.entries.lock().iter().any(|it| it.open.is_some())
    }

    /// Waits for an open query, and returns the oldest.
    pub(super) async fn next(&self) -> EvaluationJob {
        loop {
            let open = self.entries.lock().iter().find_map(|it| it.open.clone());
            match open {
                Some(job) => return job,
                None => self.queued.notified().await,
            }
        }
    }

    /// Stores the outcome of a query whose evaluation began at `started`.
    pub(super) fn finish(
        &self,
        job: &EvaluationJob,
        started: Instant,
        rates_version: Option<RatesVersion>,
        outcome: Outcome,
    ) {
        let key = job.key();
        if let Some(entry) = self.entries.lock().iter_mut().find(|it| it.key == key) {
            entry.done = Some(Evaluation {
                outcome,
                rates_version,
                at: Instant::now(),
                took: started.elapsed(),
            });
            entry.open = None;
        }
        self.finished.send_replace(());
    }
}

impl LatestOutcome {
    /// Returns the outcome if it is current, or else a retryable error.
    pub(super) fn into_current(self) -> Outcome {
        self.outcome.filter(|_| self.is_current).unwrap_or_else(|| {
            Err(NodeError::new(codes::EVALUATION_RUNNING, "the node is still testing the model")
                .retryable())
        })
    }
}
