//! The control results that a member may use at one moment.

use std::{
    collections::HashMap,
    sync::{Arc, OnceLock},
};

use precinto_protocol::{proof::trace::TrainingRecord, records::RecordId};

use crate::{
    Consignment, ControlResult, Currency, FEATURE_VERSION, References, consignment::key,
    counts::Counts, version::Version, version1,
};

/// The identity of a record, whatever its version. It exists only in memory.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Fingerprint(u64);

impl Fingerprint {
    /// Returns the fingerprint of a member's record.
    pub fn new(owner: &str, id: RecordId) -> Fingerprint {
        Fingerprint(key((owner, id.0)))
    }

    /// Returns the fingerprint of a record in a manifest.
    pub fn of(record: &TrainingRecord) -> Fingerprint {
        Fingerprint::new(&record.owner, record.id)
    }
}

/// Control results with their counts.
#[derive(Default)]
pub struct History {
    results: HashMap<Fingerprint, Arc<ControlResult>>,
    pub(crate) references: Arc<References>,
    /// By the newest feature version.
    pub(crate) counts: Counts,
    /// By the earlier versions from 2 on, each computed when a model of that version first scores.
    earlier: [OnceLock<Counts>; FEATURE_VERSION as usize - 2],
    /// Computed when a model of feature version 1 first scores.
    version1: OnceLock<version1::Counts>,
}

impl History {
    /// Creates a history without results.
    pub fn new(references: Arc<References>) -> History {
        History { references, ..History::default() }
    }

    /// Adds a result, in place of any earlier version of its record.
    pub fn insert(&mut self, record: Fingerprint, result: Arc<ControlResult>) {
        self.remove(record);
        self.count(&result, 1);
        self.results.insert(record, result);
    }

    /// Removes a record's result, if the history has one.
    pub fn remove(&mut self, record: Fingerprint) {
        if let Some(result) = self.results.remove(&record) {
            self.count(&result, -1);
        }
    }

    fn count(&mut self, result: &ControlResult, sign: i64) {
        self.counts.count(result, &self.references, sign);
        for counts in self.earlier.iter_mut().filter_map(OnceLock::get_mut) {
            counts.count(result, &self.references, sign);
        }
        if let Some(counts) = self.version1.get_mut() {
            counts.count(result, sign);
        }
    }

    /// Whether the history has a version of a record.
    pub fn contains(&self, record: Fingerprint) -> bool {
        self.results.contains_key(&record)
    }

    /// Returns the members that have labelled results, each with their number.
    pub fn members(&self) -> impl Iterator<Item = (&str, u64)> {
        self.counts.members.iter().map(|it| (&*it.id, it.presence.results())).filter(|it| it.1 > 0)
    }

    /// Returns the tables by which the results are counted.
    pub fn references(&self) -> &Arc<References> {
        &self.references
    }

    /// Counts all results again, by other tables or aliases.
    pub fn set_references(&mut self, references: Arc<References>) {
        // The old counts go first, so that the memory never holds both.
        (self.counts, self.earlier, self.references) =
            (Counts::default(), Default::default(), references);
        self.counts = self.counted(Version::default());
    }

    fn counted(&self, version: Version) -> Counts {
        let mut counts = Counts::new(version);
        self.results.values().for_each(|result| counts.count(result, &self.references, 1));
        counts
    }

    /// Returns the counts of a feature version from 2 on.
    pub(crate) fn counts(&self, version: Version) -> &Counts {
        match self.earlier.get(version.0 as usize - 2) {
            Some(counts) => counts.get_or_init(|| self.counted(version)),
            None => &self.counts,
        }
    }

    /// Returns the currency of most values of a member's results, or else of all results.
    pub(crate) fn usual_currency(&self, member: &str) -> Option<Currency> {
        Currency::most_used(self.counts.members.iter().flat_map(|it| {
            it.currencies.iter().map(|(currency, count)| (*it.id == *member, *currency, *count))
        }))
    }

    pub(crate) fn version1(&self) -> &version1::Counts {
        self.version1.get_or_init(|| {
            let mut counts = version1::Counts::default();
            self.results.values().for_each(|result| counts.count(result, 1));
            counts
        })
    }

    /// Adds `results` in time order, and returns what `see` makes of each day's cases with the results
    /// that were known before that day. `see` gets the indices of the cases, and returns a value for each.
    pub fn replay<'a, T>(
        mut self,
        results: impl Iterator<Item = (Fingerprint, &'a Arc<ControlResult>)>,
        cases: &[&Consignment],
        mut see: impl FnMut(&History, &[usize]) -> Vec<T>,
    ) -> Vec<T> {
        let mut results: Vec<_> = results.collect();
        // The seed fixes the order of the floating-point sums, whatever the records' ids.
        results.sort_by_cached_key(|(_, it)| (it.known_ms, it.consignment.day_ms, it.seed));
        let mut results = results.into_iter().peekable();
        let mut order: Vec<usize> = (0..cases.len()).collect();
        order.sort_by_cached_key(|at| cases[*at].day_ms);
        let mut seen = Vec::with_capacity(cases.len());
        for day in order.chunk_by(|a, b| cases[*a].day_ms == cases[*b].day_ms) {
            let day_ms = cases[day[0]].day_ms;
            while let Some((record, result)) = results.next_if(|(_, it)| it.known_ms < day_ms) {
                self.insert(record, result.clone());
            }
            seen.extend(day.iter().copied().zip(see(&self, day)));
        }
        seen.sort_unstable_by_key(|it| it.0);
        seen.into_iter().map(|it| it.1).collect()
    }
}
