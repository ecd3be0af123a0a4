//! Compares the declarations that the active model has scored recently with its test data.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_analytics::{Comparison, DriftMonitor, Score, VANISHED_FIELDS, card::Warning};
use precinto_protocol::records::RecordId;

use super::models::LoadedModel;

/// The statistics are forgotten when no declaration has arrived for this long. A single faulty file
/// would otherwise cause a warning forever.
const MAX_AGE: Duration = Duration::from_secs(24 * 3600);

#[derive(Default)]
pub(super) struct Drift(Mutex<Option<Statistics>>);

struct Statistics {
    model: Arc<LoadedModel>,
    monitor: DriftMonitor,
    scored_at: Instant,
}

impl Drift {
    /// Forgets the statistics if they are old, or not those of the `active` model.
    pub(super) fn keep_only(&self, active: Option<&LoadedModel>) {
        self.0.lock().take_if(|it| {
            Some(it.model.commitment) != active.map(|active| active.commitment)
                || it.scored_at.elapsed() > MAX_AGE
        });
    }

    /// Adds scores of the active model.
    pub(super) fn add(&self, active: &Arc<LoadedModel>, scores: &[&Score]) {
        self.keep_only(Some(active));
        let mut statistics = self.0.lock();
        let scored_at = Instant::now();
        let new =
            || Statistics { model: active.clone(), monitor: DriftMonitor::default(), scored_at };
        let statistics = statistics.get_or_insert_with(new);
        statistics.scored_at = scored_at;
        for score in scores {
            statistics.monitor.decay_counts();
            statistics.monitor.add(&active.model, score);
        }
    }

    /// Returns the warnings, and the shares that the metrics show.
    pub(super) fn report(&self) -> (Vec<Warning>, Vec<Comparison>) {
        let statistics = self.0.lock();
        let Some(Statistics { model, monitor, .. }) = &*statistics else {
            return Default::default();
        };
        let model = &model.model;
        let comparisons =
            [monitor.compare_known_values(model), monitor.compare_distributions(model)];
        (monitor.warnings(model), comparisons.concat())
    }

    /// Returns the warning about vanished fields, with the id of the model that relies on them.
    pub(super) fn vanished_fields(&self) -> Option<(RecordId, Warning)> {
        let statistics = self.0.lock();
        let Statistics { model, monitor, .. } = statistics.as_ref()?;
        let warning =
            monitor.warnings(&model.model).into_iter().find(|it| it.code == VANISHED_FIELDS);
        Some((model.record.id, warning?))
    }
}
