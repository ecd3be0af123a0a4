//! Checks whether the control results on which a model was trained may still be used. A training
//! record that may no longer be used is *uncovered*. A model's *manifest* is the file that lists
//! its training records.

use std::{
    collections::VecDeque,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_analytics::{Health, ManifestReader, MissingRecords, TrainingRecords, Window};
use precinto_ports::{NodeError, codes};
use precinto_protocol::records::RecordId;
use tokio::sync::Mutex as AsyncMutex;

use super::{
    models::Models,
    rates::{Rates, today},
};

/// Maximum size of a manifest that is read, in bytes: about sixteen million records.
pub(super) const MAX_MANIFEST_BYTES: u64 = 1 << 30;

/// Maximum number of cached lineages.
const MAX_MODELS: usize = 200;

/// Maximum number of records in all cached lineages, at eight bytes each. The largest manifest must
/// fit.
const MAX_RECORDS: usize = 20_000_000;

/// Pause before a manifest is read again after a failure, so that a lost file does not slow down
/// scoring.
const RETRY_AFTER: Duration = Duration::from_secs(10);

/// The training records of one model.
pub(super) struct Lineage {
    pub(super) trained_on: TrainingRecords,
    last_comparison: Mutex<Option<Comparison>>,
}

/// The result of comparing a model's training records with the usable control results.
struct Comparison {
    /// The id of the rates, the number of their removed results, and that of their expired ones.
    losses: (u64, u64, usize),
    /// The number of results that had been added to the rates.
    added_count: u64,
    missing: MissingRecords,
}

impl Lineage {
    /// Checks the training records of a model with `window`, against the rates of any window.
    pub(super) fn health(&self, rates: &Rates, window: Window) -> Health {
        let Rates { id, history, history_changes, aged, aged_changes, expired, .. } = rates;
        let losses = (*id, history_changes.removed + aged_changes.removed, expired.len());
        let added_count = history_changes.added + aged_changes.added;
        let mut last_comparison = self.last_comparison.lock();
        // Compare again if a control result was removed, because it may be a training record. Also
        // compare again if a result was added while some training record was uncovered, because the
        // added result may be that record.
        let still_valid = last_comparison.take().filter(|last| {
            last.losses == losses
                && (last.added_count == added_count
                    || last.missing.uncovered.iter().all(|count| *count == 0))
        });
        let missing = still_valid.map_or_else(
            || self.trained_on.count_missing((history, aged), expired),
            |last| last.missing,
        );
        let comparison = last_comparison.insert(Comparison { losses, added_count, missing });
        let first_month = window.first_month(today());
        let mut health = self.trained_on.health(history, first_month, &comparison.missing);
        if rates.window >= window {
            let cases = history.members(first_month).map(|(_, cases)| cases).sum();
            health.warnings.extend(
                window.thinness_warning(cases, health.records - health.uncovered - health.expired),
            );
        }
        health
    }
}

type LineageResult = Result<Arc<Lineage>, NodeError>;

#[derive(Clone)]
struct CacheEntry {
    model_id: RecordId,
    lineage: LineageResult,
    read_at: Instant,
}

/// A cache of lineages, the most recently used first.
pub(super) struct Lineages {
    models: Arc<Models>,
    cache: Mutex<VecDeque<CacheEntry>>,
    /// Held while a manifest is read, so that concurrent requests do not multiply memory use.
    load_lock: Arc<AsyncMutex<()>>,
}

impl Lineages {
    pub(super) fn new(models: Arc<Models>) -> Lineages {
        Lineages { models, cache: Mutex::default(), load_lock: Arc::default() }
    }

    /// Returns the lineage of a model that is not withdrawn.
    pub(super) async fn load(self: &Arc<Self>, id: RecordId) -> LineageResult {
        let (record, commitment) = self.models.locate(id, &id.to_string())?;
        if let Some(lineage) = self.cached(id) {
            return lineage;
        }
        let load_lock = self.load_lock.clone().lock_owned().await;
        let this = self.clone();
        if let Some(lineage) = self.cached(id) {
            return lineage;
        }
        // Read in a separate task, so that the read continues if the request is cancelled.
        let load_task = tokio::spawn(async move {
            let _guard = load_lock;
            let lineage = async {
                let card = this.models.card(&record, &commitment)?;
                let mut reader = ManifestReader::default();
                let read = |chunk: &[u8]| reader.push(chunk).map_err(|it| unreadable(id, &it));
                let file = (card.manifest(), MAX_MANIFEST_BYTES);
                this.models.read_chunks(&record, file, read).await?;
                let trained_on = reader.finish().map_err(|error| unreadable(id, &error))?;
                Ok(Arc::new(Lineage { trained_on, last_comparison: Mutex::default() }))
            };
            let lineage = lineage.await;
            this.insert(id, lineage.clone());
            lineage
        });
        load_task.await.map_err(|error| unreadable(id, &error))?
    }

    fn cached(&self, id: RecordId) -> Option<LineageResult> {
        let mut cache = self.cache.lock();
        cache.retain(|entry| entry.lineage.is_ok() || entry.read_at.elapsed() < RETRY_AFTER);
        let index = cache.iter().position(|entry| entry.model_id == id)?;
        let entry = cache.remove(index)?;
        cache.push_front(entry.clone());
        Some(entry.lineage)
    }

    fn insert(&self, id: RecordId, lineage: LineageResult) {
        let mut cache = self.cache.lock();
        cache.push_front(CacheEntry { model_id: id, lineage, read_at: Instant::now() });
        let record_count =
            |lineage: &LineageResult| lineage.as_ref().map_or(0, |it| it.trained_on.record_count());
        while cache.len() > MAX_MODELS
            || cache.iter().map(|entry| record_count(&entry.lineage)).sum::<usize>() > MAX_RECORDS
        {
            cache.pop_back();
        }
    }
}

fn unreadable(id: RecordId, error: &dyn std::fmt::Display) -> NodeError {
    NodeError::new(
        codes::INVALID_MODEL,
        format!("failed to read the manifest of model {id}: {error}"),
    )
}
