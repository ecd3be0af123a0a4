//! The control results that a member may use at one moment.
//!
//! A *case* combines all results of one member about one consignment.
//!
//! New tables and aliases take effect in three steps, so that the history stays usable:
//! [`History::prepare_change`] copies the results, [`Snapshot::affected_by`] finds the affected
//! ones, and after [`History::switch`], [`History::recount`] counts those again in portions.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
};

use precinto_protocol::{
    proof::trace::TrainingRecord,
    records::{Month, RecordId},
};

use crate::{
    Consignment, ControlResult, Currency, HitRate, PackedResult, References, Snapshot, Window,
    cases::Results, consignment::key, counts::Counts, monitor::HitRates, version::Version,
    version1,
};

/// A hash of a record's owner and id, the same for all its versions. It exists only in memory.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Fingerprint(pub(crate) u64);

impl Fingerprint {
    /// Returns the fingerprint of a member's record.
    pub fn new(owner: &str, id: RecordId) -> Fingerprint {
        Fingerprint(key((owner, id.0)))
    }

    /// Returns the fingerprint of a record in a model's training manifest.
    pub fn from_record(record: &TrainingRecord) -> Fingerprint {
        Fingerprint::new(&record.owner, record.id)
    }
}

/// Control results with their counts.
#[derive(Default)]
pub struct History {
    pub(crate) results: Results,
    /// Number of results with a label.
    labelled_count: u64,
    pub(crate) references: Arc<References>,
    /// The records that are still counted with `previous_references`. A case is counted with the
    /// references of its first control, whose fields it has.
    outdated: BTreeSet<Fingerprint>,
    previous_references: Arc<References>,
    /// The records that were inserted since [`History::prepare_change`].
    inserted: Option<Vec<Fingerprint>>,
    /// The counts of the cases, under the newest feature version.
    pub(crate) counts: Counts,
    hit_rates: HitRates,
    /// The counts for feature version 2, which counts results instead of cases. Computed on first
    /// use.
    version2: OnceLock<Counts>,
    /// The counts for feature version 1. Computed on first use.
    version1: OnceLock<version1::Counts>,
}

impl History {
    /// Creates a history without results.
    pub fn new(references: Arc<References>) -> History {
        History { references, ..History::default() }
    }

    /// Adds a result, in place of any earlier version of its record.
    pub fn insert(&mut self, record: Fingerprint, result: PackedResult) {
        self.remove(record);
        let result = self.results.insert(record, result);
        self.add_or_remove(record, &result, 1);
        if let Some(inserted) = &mut self.inserted {
            inserted.push(record);
        }
    }

    /// Removes a record's result, if the history has one.
    pub fn remove(&mut self, record: Fingerprint) {
        let Some(result) = self.results.get(record) else { return };
        self.add_or_remove(record, &result.unpack(), -1);
        self.results.remove(record);
    }

    /// Adds a result to all counts (`sign` 1), or removes it from them (`sign` -1).
    fn add_or_remove(&mut self, record: Fingerprint, result: &ControlResult, sign: i64) {
        if result.label().is_some() {
            self.labelled_count = self.labelled_count.saturating_add_signed(sign);
        }
        for (first, case, case_sign) in self.results.changes(record, result, sign) {
            let is_outdated = self.mark_current(first) && case_sign < 0;
            let references = if is_outdated { &self.previous_references } else { &self.references };
            self.counts.add_or_remove(&case, references, case_sign);
            self.hit_rates.add_or_remove(&case, case_sign);
        }
        self.mark_current(record);
        if let Some(counts) = self.version2.get_mut() {
            counts.add_or_remove(result, &self.references, sign);
        }
        if let Some(counts) = self.version1.get_mut() {
            counts.count(result, sign);
        }
    }

    /// Whether the history contains any version of `record`.
    pub fn contains(&self, record: Fingerprint) -> bool {
        self.results.get(record).is_some()
    }

    /// Returns the number of results with a label.
    pub fn labelled_count(&self) -> u64 {
        self.labelled_count
    }

    /// Returns the members that have labelled results from `first_month` on, each with the number
    /// of those cases.
    pub fn members(&self, first_month: Month) -> impl Iterator<Item = (&str, u64)> {
        let members = self.counts.members.iter().map(move |member| {
            let months = member.results_by_month.range(first_month..);
            (&*member.id, months.map(|(_, cases)| cases.unsigned_abs()).sum())
        });
        members.filter(|(_, cases)| *cases > 0)
    }

    /// Returns the hit rates by member, month and model. Within a month, the random controls come
    /// first.
    pub fn hit_rates(&self) -> impl Iterator<Item = (&str, &HitRate)> {
        self.hit_rates.rates()
    }

    /// Returns the reference tables and aliases used to count the results.
    pub fn references(&self) -> &Arc<References> {
        &self.references
    }

    /// Returns a copy of the results, which shares their memory.
    pub fn snapshot(&self) -> Snapshot {
        let results = self.results.with_records().map(|(record, it)| (*record, it.clone()));
        Snapshot { results: results.collect(), references: self.references.clone() }
    }

    /// Begins a change of the references. An unfinished recount is finished first.
    pub fn prepare_change(&mut self) -> Snapshot {
        self.recount(usize::MAX);
        self.inserted = Some(Vec::new());
        self.snapshot()
    }

    /// Replaces the references. `affected` are the affected records of the snapshot that
    /// [`History::prepare_change`] has returned.
    pub fn switch(&mut self, references: Arc<References>, affected: BTreeSet<Fingerprint>) {
        self.outdated = affected;
        self.outdated.extend(self.inserted.take().into_iter().flatten());
        self.outdated.retain(|it| self.results.get(*it).is_some());
        self.previous_references = std::mem::replace(&mut self.references, references);
    }

    /// Counts up to `limit` outdated records again, and returns whether any remain. The order of
    /// the records is random, so a large firm's recounted results are a fair sample of all.
    pub fn recount(&mut self, limit: usize) -> bool {
        for _ in 0..limit {
            let Some(&record) = self.outdated.first() else { break };
            self.mark_current(record);
            if let Some(case) = self.results.case_led_by(record) {
                self.counts.add_or_remove(&case, &self.previous_references, -1);
                self.counts.add_or_remove(&case, &self.references, 1);
            }
        }
        !self.outdated.is_empty()
    }

    /// Returns whether a record was outdated. If so, counts it again for feature version 2; the
    /// caller must update the counts of its case.
    fn mark_current(&mut self, record: Fingerprint) -> bool {
        let is_outdated = self.outdated.remove(&record);
        if is_outdated
            && let (Some(counts), Some(result)) =
                (self.version2.get_mut(), self.results.get(record))
        {
            let result = result.unpack();
            counts.add_or_remove(&result, &self.previous_references, -1);
            counts.add_or_remove(&result, &self.references, 1);
        }
        is_outdated
    }

    /// Returns the counts for a feature version, which must be 2 or later.
    pub(crate) fn counts(&self, version: Version) -> &Counts {
        let count_results = || {
            let mut counts = Counts::new(version);
            for (record, result) in self.results.with_records() {
                let is_outdated = self.outdated.contains(record);
                let references =
                    if is_outdated { &self.previous_references } else { &self.references };
                counts.add_or_remove(&result.unpack(), references, 1);
            }
            counts
        };
        if version.0 == 2 { self.version2.get_or_init(count_results) } else { &self.counts }
    }

    /// Returns the most frequent currency in the member's results. If none of them has a customs
    /// value, uses the results of all members.
    pub(crate) fn usual_currency(&self, member: &str) -> Option<Currency> {
        Currency::most_used(self.counts.members.iter().flat_map(|owner| {
            owner
                .currencies
                .iter()
                .map(|(currency, count)| (*owner.id == *member, *currency, *count))
        }))
    }

    pub(crate) fn version1(&self) -> &version1::Counts {
        self.version1.get_or_init(|| {
            let mut counts = version1::Counts::default();
            self.results.iter().for_each(|it| counts.count(&it.unpack(), 1));
            counts
        })
    }

    /// Adds `results` in time order, and calls `visit_day` once for each day that has cases.
    ///
    /// `visit_day` receives the history as it was before that day, within that day's `window`, and
    /// the indices of the day's cases. It returns one value for each case. The values are returned
    /// in the order of `cases`.
    pub fn replay<'a, T>(
        mut self,
        results: impl Iterator<Item = (Fingerprint, &'a PackedResult)>,
        window: Window,
        cases: &[&Consignment],
        mut visit_day: impl FnMut(&History, &[usize]) -> Vec<T>,
    ) -> Vec<T> {
        // A result's seed depends only on its member and content. Sorting by the seed makes the
        // order of the floating-point sums independent of record ids.
        let sort_key =
            |result: ControlResult| (result.known_ms, result.consignment.day_ms, result.seed);
        let mut results = Vec::from_iter(
            results.map(|(record, result)| (sort_key(result.unpack()), (record, result))),
        );
        results.sort_by_key(|(key, _)| *key);
        let mut results = results.into_iter().peekable();
        let mut order: Vec<usize> = (0..cases.len()).collect();
        order.sort_by_cached_key(|index| cases[*index].day_ms);
        let mut outputs = Vec::with_capacity(cases.len());
        let mut records_by_month: BTreeMap<Month, Vec<Fingerprint>> = BTreeMap::new();
        for case_indices in order.chunk_by(|a, b| cases[*a].day_ms == cases[*b].day_ms) {
            let Consignment { day_ms, day, .. } = *cases[case_indices[0]];
            let first_month = window.first_month(day);
            while let Some(month) =
                records_by_month.first_entry().filter(|it| *it.key() < first_month)
            {
                month.remove().into_iter().for_each(|record| self.remove(record));
            }
            while let Some((_, (record, result))) =
                results.next_if(|((known_ms, ..), _)| *known_ms < day_ms)
            {
                if result.month() >= first_month {
                    records_by_month.entry(result.month()).or_default().push(record);
                    self.insert(record, result.clone());
                }
            }
            outputs.extend(case_indices.iter().copied().zip(visit_day(&self, case_indices)));
        }
        outputs.sort_unstable_by_key(|(index, _)| *index);
        outputs.into_iter().map(|(_, output)| output).collect()
    }
}
