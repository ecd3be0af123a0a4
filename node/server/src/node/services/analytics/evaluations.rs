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

use super::{models::Tested, rates::Rates};

/// Maximum number of remembered queries. `MAX_WAITING` limits the queued ones, which keep their
/// models in memory.
const MAX_KEPT: usize = 200;
const MAX_WAITING: usize = 8;

/// A verdict stays current until this fraction of the results has changed, and for at most
/// [`STANDS_FOR`], because its cases age.
const TOLERATED_CHANGES: f64 = 0.02;
const STANDS_FOR: Duration = Duration::from_secs(24 * 3600);

/// A background evaluation is repeated only after a pause of this many times its duration, and of
/// at least [`MIN_PAUSE`].
const PAUSE_FACTOR: u32 = 10;
const MIN_PAUSE: Duration = Duration::from_secs(5);

/// Time for which a failure is returned without a new attempt, and for which a result is kept for
/// the client that requested it.
const KEPT_FOR: Duration = Duration::from_secs(30);

/// An evaluation query: one or two models, and a period.
#[derive(Clone)]
pub(super) struct Question {
    pub(super) models: Vec<Tested>,
    pub(super) period: Period,
}

type Key = (Vec<Hash>, Period);

impl Question {
    fn key(&self) -> Key {
        (self.models.iter().map(Tested::commitment).collect(), self.period)
    }
}

/// A marker of the rates' state, which shows whether an evaluation is outdated.
#[derive(Clone)]
pub(super) struct Stamp {
    changes: u64,
    results: u64,
    references: Arc<References>,
}

impl Stamp {
    pub(super) fn of(rates: &Rates) -> Stamp {
        let references = rates.history.references().clone();
        Stamp {
            changes: rates.added + rates.removed,
            results: rates.history.labelled(),
            references,
        }
    }
}

/// The use of an evaluation, which determines how recent the evaluation must be.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Need {
    /// Metrics that include all results that the node had at the client's first request.
    Figures,
    /// A verdict for which a client waits.
    Verdict,
    /// A verdict for which no client waits.
    Background,
}

pub(super) type Outcome = Result<Arc<Review>, NodeError>;

/// The latest outcome of a query.
pub(super) struct Latest {
    pub(super) outcome: Option<Outcome>,
    /// Whether the outcome meets the need.
    pub(super) is_current: bool,
}

struct Done {
    outcome: Outcome,
    /// The state of the evaluated rates; `None` if the evaluation failed before it read them.
    stamp: Option<Stamp>,
    at: Instant,
    took: Duration,
}

struct Entry {
    key: Key,
    done: Option<Done>,
    /// The query, while it is queued or being evaluated.
    open: Option<Question>,
    /// The change count that an evaluation must reach to satisfy the client that waits for its
    /// metrics.
    promised: Option<u64>,
}

#[derive(Default)]
pub(super) struct Evaluations {
    /// One entry per query. The open queries are in the order of their requests.
    entries: Mutex<VecDeque<Entry>>,
    asked: Notify,
    finished: watch::Sender<()>,
}

impl Done {
    fn meets(&self, need: Need, now: &Stamp) -> bool {
        let Some(stamp) = self.stamp.as_ref().filter(|_| self.outcome.is_ok()) else {
            return self.at.elapsed() < KEPT_FOR.max(self.took);
        };
        let changes = now.changes.saturating_sub(stamp.changes);
        let is_tolerated =
            need != Need::Figures && changes as f64 <= TOLERATED_CHANGES * stamp.results as f64;
        self.at.elapsed() < STANDS_FOR
            && Arc::ptr_eq(&now.references, &stamp.references)
            && (changes == 0 || is_tolerated)
    }
}

impl Evaluations {
    /// Returns the latest outcome, and queues an evaluation if that outcome does not meet `need`.
    pub(super) fn latest(&self, question: &Question, need: Need, now: &Stamp) -> Latest {
        let key = question.key();
        let mut entries = self.entries.lock();
        let waiting = entries.iter().filter(|it| it.open.is_some()).count();
        let at = entries.iter().position(|it| it.key == key).unwrap_or_else(|| {
            if entries.len() >= MAX_KEPT {
                let oldest = entries.iter().position(|it| it.open.is_none());
                oldest.and_then(|at| entries.remove(at));
            }
            entries.push_back(Entry { key, done: None, open: None, promised: None });
            entries.len() - 1
        });
        let entry = &mut entries[at];
        let mut is_current = entry.done.as_ref().is_some_and(|it| it.meets(need, now));
        if need == Need::Figures {
            // While results keep arriving, no evaluation includes the newest one. So accept an
            // evaluation that includes those of the client's first request.
            let promised = entry.promised.take();
            is_current |=
                entry.done.as_ref().filter(|it| it.at.elapsed() < KEPT_FOR).is_some_and(|it| {
                    it.stamp
                        .as_ref()
                        .zip(promised)
                        .is_some_and(|(stamp, changes)| stamp.changes >= changes)
                });
            let earlier = promised.filter(|_| entry.open.is_some());
            entry.promised = (!is_current).then_some(earlier.unwrap_or(now.changes));
        }
        let is_resting = |it: &Done| it.at.elapsed() < MIN_PAUSE.max(it.took * PAUSE_FACTOR);
        let is_due = need != Need::Background || !entry.done.as_ref().is_some_and(is_resting);
        let outcome = entry.done.as_ref().map(|it| it.outcome.clone());
        if !is_current && is_due && entry.open.is_none() && waiting < MAX_WAITING {
            entry.open = Some(question.clone());
            let entry = entries.remove(at);
            entries.extend(entry);
            self.asked.notify_one();
        }
        Latest { outcome, is_current }
    }

    /// Like [`latest`](Self::latest), but waits for a current outcome for at most `patience`.
    pub(super) async fn awaited(
        &self,
        question: &Question,
        (need, now): (Need, &Stamp),
        patience: Duration,
    ) -> Latest {
        let mut finished = self.finished.subscribe();
        let mut latest = self.latest(question, need, now);
        let follow = async {
            while !latest.is_current && finished.changed().await.is_ok() {
                latest = self.latest(question, need, now);
            }
        };
        let _ = timeout(patience, follow).await;
        latest
    }

    /// Whether an evaluation is running or waiting.
    pub(super) fn is_busy(&self) -> bool {
        self.entries.lock().iter().any(|it| it.open.is_some())
    }

    /// Waits for an open query, and returns the oldest.
    pub(super) async fn next(&self) -> Question {
        loop {
            let open = self.entries.lock().iter().find_map(|it| it.open.clone());
            match open {
                Some(question) => return question,
                None => self.asked.notified().await,
            }
        }
    }

    /// Stores the outcome of a query whose evaluation began at `started`.
    pub(super) fn finish(
        &self,
        question: &Question,
        started: Instant,
        stamp: Option<Stamp>,
        outcome: Outcome,
    ) {
        let key = question.key();
        if let Some(entry) = self.entries.lock().iter_mut().find(|it| it.key == key) {
            entry.done = Some(Done { outcome, stamp, at: Instant::now(), took: started.elapsed() });
            entry.open = None;
        }
        self.finished.send_replace(());
    }
}

impl Latest {
    /// Returns the outcome if it is current, or else a retryable error.
    pub(super) fn figures(self) -> Outcome {
        self.outcome.filter(|_| self.is_current).unwrap_or_else(|| {
            Err(NodeError::new(codes::EVALUATION_RUNNING, "the node is still testing the model")
                .retryable())
        })
    }
}
