//! The evaluations of the member's models: their queue, and the latest outcome of each.
//!
//! An evaluation tests a model on the control results in [`Rates`]. It yields metrics and a
//! *verdict*, which says whether the model still works. Like the rates, these outcomes are kept in
//! memory only, so that erasures and changes of agreements also take effect on them.

use std::{
    collections::VecDeque,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_analytics::{Period, References, Review, Window};
use precinto_ports::{NodeError, codes};
use precinto_protocol::{hash::Hash, records::RecordId};
use tokio::{
    sync::{Notify, watch},
    time::timeout,
};

use super::{
    models::EvaluableModel,
    rates::{Rates, today},
    supplied_scores::SuppliedScores,
};

/// Maximum number of cached queries. Queued queries keep their models in memory, so they have the
/// lower limit `MAX_WAITING`.
const MAX_CACHED: usize = 200;
const MAX_WAITING: usize = 8;

/// A verdict stays current until this fraction of the control results has changed. It also expires
/// after [`MAX_VERDICT_AGE`], because the cases that it is based on get older.
const TOLERATED_CHANGE_FRACTION: f64 = 0.02;
const MAX_VERDICT_AGE: Duration = Duration::from_secs(24 * 3600);

/// The pause before a background evaluation is repeated, as a multiple of the evaluation's
/// duration. The pause is at least [`MIN_PAUSE`].
const PAUSE_FACTOR: u32 = 10;
const MIN_PAUSE: Duration = Duration::from_secs(5);

/// A few results can change a verdict, so a verdict that is still current is also renewed after any
/// change. Unless a client waits, the pause is this multiple of the evaluation's duration.
const RENEWAL_PAUSE_FACTOR: u32 = 100;

/// A failed evaluation is not retried for at least this long. A successful evaluation stays valid
/// this long for the client that requested it, even if more control results have arrived.
const OUTCOME_GRACE_PERIOD: Duration = Duration::from_secs(30);

/// An evaluation query: one or two models, and a period.
#[derive(Clone)]
pub(super) struct EvaluationJob {
    pub(super) models: Vec<EvaluableModel>,
    pub(super) period: Period,
    /// The scores of the first model, if they do not come from the control results.
    pub(super) scores: Option<Arc<SuppliedScores>>,
}

type Key = (Vec<Hash>, Period);

impl EvaluationJob {
    /// Returns the months of results that the evaluation needs.
    pub(super) fn window(&self) -> Window {
        let cards = Vec::from_iter(self.models.iter().map(EvaluableModel::card));
        self.period.needed_window(&cards, today())
    }

    fn key(&self) -> Key {
        let models = self.models.iter().map(EvaluableModel::digest);
        (models.chain(self.scores.as_ref().map(|it| it.digest)).collect(), self.period)
    }
}

/// A marker of the rates' state, which shows whether an evaluation is outdated.
#[derive(Clone)]
pub(super) struct RatesVersion {
    /// The id of the rates. The changes of different rates are unrelated.
    id: u64,
    /// Number of control results that were added or removed since the rates were created.
    changes: u64,
    labelled_results: u64,
    references: Arc<References>,
}

impl RatesVersion {
    pub(super) fn of(rates: &Rates) -> RatesVersion {
        let references = rates.history.references().clone();
        RatesVersion {
            id: rates.id,
            changes: rates.history_changes.added + rates.history_changes.removed,
            labelled_results: rates.history.labelled_count(),
            references,
        }
    }
}

/// The purpose of an evaluation, which determines how recent the evaluation must be.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Freshness {
    /// A client requests the model's metrics. They must include every control result that the node
    /// had when the client first requested them.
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
    /// Whether the outcome is recent enough for the requested [`Freshness`].
    pub(super) is_current: bool,
    /// Whether the outcome is current, but is due to be replaced.
    is_being_renewed: bool,
}

struct Evaluation {
    outcome: Outcome,
    /// The state of the evaluated rates; `None` if the evaluation failed before it read them.
    rates_version: Option<RatesVersion>,
    finished_at: Instant,
    duration: Duration,
}

struct Entry {
    key: Key,
    last_evaluation: Option<Evaluation>,
    /// The query, while it is queued or being evaluated.
    pending_job: Option<EvaluationJob>,
    /// The time at which the query was last queued.
    queued_at: Instant,
    /// The id and the changes of the rates when a client first requested the metrics. An
    /// evaluation satisfies that client if the evaluated rates include at least this many changes.
    required_changes: Option<(u64, u64)>,
}

/// The member's registered models, each with its status.
pub(super) type Registry = Vec<(RecordId, String)>;

#[derive(Default)]
pub(super) struct Evaluations {
    /// The last known registry, and the time at which a change of it was last noticed.
    registry: Mutex<(Option<Registry>, Option<Instant>)>,
    /// One entry per query. Queued queries appear in the order in which they were requested.
    entries: Mutex<VecDeque<Entry>>,
    queued: Notify,
    finished: watch::Sender<()>,
}

impl Evaluation {
    fn is_fresh_enough(&self, freshness: Freshness, current_version: &RatesVersion) -> bool {
        let Some(rates_version) = self.rates_version.as_ref().filter(|_| self.outcome.is_ok())
        else {
            return self.finished_at.elapsed() < OUTCOME_GRACE_PERIOD.max(self.duration);
        };
        let changes = current_version.changes.saturating_sub(rates_version.changes);
        let is_tolerated = freshness != Freshness::Metrics
            && changes as f64 <= TOLERATED_CHANGE_FRACTION * rates_version.labelled_results as f64;
        self.finished_at.elapsed() < MAX_VERDICT_AGE
            && current_version.id == rates_version.id
            && Arc::ptr_eq(&current_version.references, &rates_version.references)
            && (changes == 0 || is_tolerated)
    }

    /// Whether a verdict lacks some changes, and its pause has passed.
    fn needs_renewal(&self, freshness: Freshness, current_version: &RatesVersion) -> bool {
        let pause_factor = match freshness {
            Freshness::Metrics => return false,
            Freshness::Verdict => PAUSE_FACTOR,
            Freshness::Background => RENEWAL_PAUSE_FACTOR,
        };
        self.rates_version.as_ref().is_some_and(|it| it.changes < current_version.changes)
            && self.finished_at.elapsed() >= self.duration * pause_factor
    }
}

impl Evaluations {
    /// Outdates all evaluations if the registry has changed. An evaluation checks the draw of the
    /// random controls with the scores of other registered models.
    pub(super) fn note_registry(&self, registry: &Registry) {
        let (known, changed_at) = &mut *self.registry.lock();
        if known.replace(registry.clone()).is_some_and(|it| it != *registry) {
            *changed_at = Some(Instant::now());
        }
    }

    /// Returns the latest outcome, and queues an evaluation if that outcome is too old for
    /// `freshness`.
    pub(super) fn latest_or_enqueue(
        &self,
        job: &EvaluationJob,
        freshness: Freshness,
        current_version: &RatesVersion,
    ) -> LatestOutcome {
        let key = job.key();
        let registry_changed_at = self.registry.lock().1;
        let mut entries = self.entries.lock();
        let queued_count = entries.iter().filter(|it| it.pending_job.is_some()).count();
        let index = entries.iter().position(|it| it.key == key).unwrap_or_else(|| {
            if entries.len() >= MAX_CACHED {
                let oldest = entries.iter().position(|it| it.pending_job.is_none());
                oldest.and_then(|index| entries.remove(index));
            }
            entries.push_back(Entry {
                key,
                last_evaluation: None,
                pending_job: None,
                queued_at: Instant::now(),
                required_changes: None,
            });
            entries.len() - 1
        });
        let entry = &mut entries[index];
        let mut is_current = entry
            .last_evaluation
            .as_ref()
            .is_some_and(|evaluation| evaluation.is_fresh_enough(freshness, current_version));
        if freshness == Freshness::Metrics {
            // While control results keep arriving, no evaluation includes the newest one. So accept
            // an evaluation that includes the results that existed at the client's first request.
            let required_changes = entry.required_changes.take();
            is_current |= entry
                .last_evaluation
                .as_ref()
                .filter(|evaluation| evaluation.finished_at.elapsed() < OUTCOME_GRACE_PERIOD)
                .is_some_and(|evaluation| {
                    evaluation.rates_version.as_ref().zip(required_changes).is_some_and(
                        |(version, (id, changes))| version.id == id && version.changes >= changes,
                    )
                });
            let earlier_requirement = required_changes
                .filter(|(id, _)| *id == current_version.id && entry.pending_job.is_some());
            entry.required_changes = (!is_current).then_some(
                earlier_requirement.unwrap_or((current_version.id, current_version.changes)),
            );
        }
        is_current &= entry
            .last_evaluation
            .as_ref()
            .is_some_and(|it| Some(it.finished_at - it.duration) >= registry_changed_at);
        let is_too_recent_to_repeat = |evaluation: &Evaluation| {
            evaluation.finished_at.elapsed() < MIN_PAUSE.max(evaluation.duration * PAUSE_FACTOR)
        };
        let is_due = freshness != Freshness::Background
            || !entry.last_evaluation.as_ref().is_some_and(is_too_recent_to_repeat);
        let outcome = entry.last_evaluation.as_ref().map(|it| it.outcome.clone());
        let needs_renewal = is_current
            && entry
                .last_evaluation
                .as_ref()
                .is_some_and(|it| it.needs_renewal(freshness, current_version));
        let has_room = entry.pending_job.is_none() && queued_count < MAX_WAITING;
        let is_being_renewed = needs_renewal && (has_room || entry.pending_job.is_some());
        if (!is_current || needs_renewal) && is_due && has_room {
            entry.pending_job = Some(job.clone());
            entry.queued_at = Instant::now();
            // Move the entry to the back of the queue.
            let entry = entries.remove(index);
            entries.extend(entry);
            self.queued.notify_one();
        }
        LatestOutcome { outcome, is_current, is_being_renewed }
    }

    /// Like [`Self::latest_or_enqueue`], but waits at most `max_wait` for a current outcome, and
    /// for its renewal.
    pub(super) async fn wait_for_current(
        &self,
        job: &EvaluationJob,
        (freshness, current_version): (Freshness, &RatesVersion),
        max_wait: Duration,
    ) -> LatestOutcome {
        let mut finished = self.finished.subscribe();
        let mut latest = self.latest_or_enqueue(job, freshness, current_version);
        let wait = async {
            while (!latest.is_current || latest.is_being_renewed)
                && finished.changed().await.is_ok()
            {
                latest = self.latest_or_enqueue(job, freshness, current_version);
            }
        };
        let _ = timeout(max_wait, wait).await;
        latest
    }

    /// Returns the time since the oldest unfinished evaluation was queued; zero if there is none.
    pub(super) fn backlog_age(&self) -> Duration {
        let entries = self.entries.lock();
        let unfinished = entries.iter().filter(|it| it.pending_job.is_some());
        unfinished.map(|it| it.queued_at.elapsed()).max().unwrap_or_default()
    }

    /// Waits until a query is queued, and returns the oldest one.
    pub(super) async fn next(&self) -> EvaluationJob {
        loop {
            let oldest_job = self.entries.lock().iter().find_map(|it| it.pending_job.clone());
            match oldest_job {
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
            let finished_at = Instant::now();
            let duration = finished_at - started;
            entry.last_evaluation =
                Some(Evaluation { outcome, rates_version, finished_at, duration });
            entry.pending_job = None;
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

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn a_verdict_is_renewed_after_a_single_change_and_stays_current_meanwhile() {
        let job = EvaluationJob { models: Vec::new(), period: Period::default(), scores: None };
        let references = Arc::new(References::default());
        let version = |changes| RatesVersion {
            id: 1,
            changes,
            labelled_results: 1_000,
            references: references.clone(),
        };
        let review = json!({
            "from": "2026-01-01", "cases": 0, "findings": 0, "left_out": 0, "models": [], "warnings": [],
        });
        let review = Arc::new(serde_json::from_value::<Review>(review).unwrap());
        for (freshness, changes, age_s, is_renewed) in [
            (Freshness::Verdict, 0, 200, false),
            (Freshness::Verdict, 1, 0, false),
            (Freshness::Verdict, 1, 20, true),
            (Freshness::Background, 1, 20, false),
            (Freshness::Background, 1, 200, true),
        ] {
            let evaluations = Evaluations::default();
            evaluations.latest_or_enqueue(&job, freshness, &version(0));
            evaluations.finish(&job, Instant::now(), Some(version(0)), Ok(review.clone()));
            if let Some(evaluation) = &mut evaluations.entries.lock()[0].last_evaluation {
                evaluation.duration = Duration::from_secs(1);
                evaluation.finished_at -= Duration::from_secs(age_s);
            }

            let changed = version(changes);
            assert!(evaluations.latest_or_enqueue(&job, freshness, &changed).is_current);
            let is_queued = evaluations.next().now_or_never().is_some();
            let waiting =
                evaluations.wait_for_current(&job, (freshness, &changed), MAX_VERDICT_AGE);
            let waits = waiting.now_or_never().is_none();
            assert_eq!((is_queued, waits), (is_renewed, is_renewed), "{changes} after {age_s} s");
        }
    }
}
