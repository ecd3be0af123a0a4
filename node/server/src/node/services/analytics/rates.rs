//! Live rates: how often past controls found an irregularity. They are computed from the control
//! results of one window that may be used for training now.

use std::{
    collections::{BTreeSet, HashSet},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use precinto_analytics::{ControlResult, Fingerprint, History, PackedResult, References, Window};
use precinto_ports::NodeError;
use precinto_protocol::{aeo::Date, records::Version};
use precinto_records::{Facts, RecordType};
use serde_json::Value;

use super::results::training_basis;
use crate::node::{
    health::clock::wall_clock_ms,
    services::{
        controls::is_before,
        exchange::{AgreementView, Basis, Exchange},
        follower::{Recheck, Schedule, Tracker},
        projection::{Projected, Projection},
        search::Counters,
    },
};

#[derive(Default)]
pub(super) struct Rates {
    /// A number that no other rates of this process have.
    pub(super) id: u64,
    pub(super) window: Window,
    /// The usable control results of the window, with the counts from which rates are computed.
    pub(super) history: History,
    pub(super) history_changes: Changes,
    /// The usable results from before the window, which are never decrypted. A model that was
    /// trained on them is still covered.
    pub(super) aged: HashSet<Fingerprint>,
    pub(super) aged_changes: Changes,
    /// The results that have expired at a cutoff.
    pub(super) expired: BTreeSet<Fingerprint>,
}

/// The numbers of results that were added to a set, and removed from it.
#[derive(Clone, Copy, Default)]
pub(super) struct Changes {
    pub(super) added: u64,
    pub(super) removed: u64,
}

/// Returns the current day (UTC), which decides the months of a window.
pub(super) fn today() -> Date {
    Date::of_ms(wall_clock_ms())
}

impl Projection for Rates {
    // Progress reports list this projection under the same name as the counters.
    const NAME: &str = Counters::NAME;
    const TYPE: RecordType = RecordType::ControlResult;

    type Read = PackedResult;
    type Item = Fingerprint;

    fn basis<'a>(
        exchange: &Exchange,
        agreement_view: &'a AgreementView,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        // Skip a result whose agreement shares only results with irregularities. Without the
        // conforming results, the rates would be too high.
        Ok(training_basis(exchange, agreement_view, version)?.filter(|it| !it.findings_only()))
    }

    fn read(version: &Version<Facts>, document: &Value, _: Basis<'_>) -> Self::Read {
        let result = ControlResult::read(document, &version.member, version.recorded_ms);
        match &version.facts {
            Facts::Control(facts) => result.in_month(facts.month).pack(),
            _ => result.pack(),
        }
    }

    fn include(&mut self, version: &Version<Facts>, result: Self::Read) -> Fingerprint {
        let fingerprint = Fingerprint::new(&version.member, version.id);
        self.history.insert(fingerprint, result);
        self.history_changes.added += 1;
        fingerprint
    }

    fn exclude(&mut self, _: &str, fingerprint: Fingerprint) {
        self.history.remove(fingerprint);
        self.history_changes.removed += 1;
    }
}

/// The rates, with the records that they include.
pub(super) struct TrackedRates(Projected<Rates>);

impl TrackedRates {
    pub(super) fn new(window: Window, references: Arc<References>) -> TrackedRates {
        static NEXT_ID: AtomicU64 = AtomicU64::new(0);
        let mut rates = Projected::<Rates>::default();
        rates.id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
        rates.window = window;
        rates.history = History::new(references);
        TrackedRates(rates)
    }

    pub(super) fn rates(&self) -> &Rates {
        &self.0
    }

    pub(super) fn history_mut(&mut self) -> &mut History {
        &mut self.0.history
    }
}

impl Tracker for TrackedRates {
    const NAME: &str = Rates::NAME;
    const TYPES: &[RecordType] = &[Rates::TYPE];
    const FOLLOWS_DELIVERIES: bool = false;

    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        (record_type, versions): (RecordType, &[Version<Facts>]),
    ) -> Result<Schedule, NodeError> {
        let rates = &mut self.0;
        // On the first day of a month, the daily pass thus removes the oldest month.
        let first_month = rates.window.first_month(today());
        let covers = |version: &Version<Facts>| !is_before(version, first_month);
        let mut schedule = rates.update(exchange, agreement_view, (versions, &covers))?;
        for (index, version) in versions.iter().enumerate() {
            let fingerprint = Fingerprint::new(&version.member, version.id);
            let aged_basis = match covers(version) {
                true => None,
                false => Rates::basis(exchange, agreement_view, version)?,
            };
            if let Some(basis) = aged_basis {
                rates.aged_changes.added += u64::from(rates.aged.insert(fingerprint));
                schedule.extend(basis.keep_until_ms(version).map(|it| (index, Recheck::At(it))));
                continue;
            }
            rates.aged_changes.removed += u64::from(rates.aged.remove(&fingerprint));
            if agreement_view.ledger.has_expired(&exchange.member, (record_type, version))? {
                rates.expired.insert(fingerprint);
            }
        }
        Ok(schedule)
    }
}
