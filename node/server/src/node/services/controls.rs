//! The three projections of control results. They share a single read of each document.

use precinto_api::NodeError;
use precinto_protocol::records::Version;
use precinto_records::{Facts, RecordType};

use super::{
    analytics::Rates,
    exchange::{AgreementView, Exchange},
    follower::{Schedule, Tracker},
    projection::{ParsedDocument, Projected, Projection, each_document},
    search::{Counters, Seizures},
};

#[derive(Default)]
pub(in crate::node) struct Controls {
    pub(in crate::node) counters: Projected<Counters>,
    pub(in crate::node) seizures: Projected<Seizures>,
    pub(in crate::node) rates: Projected<Rates>,
    /// Whether the rates are built. They take far more memory than the counters, and only scoring
    /// needs them.
    pub(in crate::node) has_rates: bool,
}

impl Tracker for Controls {
    const NAME: &str = Counters::NAME;
    const TYPES: &[RecordType] = &[RecordType::ControlResult];
    const FOLLOWS_DELIVERIES: bool = false;

    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreed: &AgreementView,
        (_, versions): (RecordType, &[Version<Facts>]),
    ) -> Result<Schedule, NodeError> {
        let mut schedule = Schedule::new();
        let for_counters = self.counters.review(exchange, agreed, versions, &mut schedule)?;
        let for_seizures = self.seizures.review(exchange, agreed, versions, &mut schedule)?;
        let for_rates = match self.has_rates {
            true => self.rates.review(exchange, agreed, versions, &mut schedule)?,
            false => vec![None; versions.len()],
        };
        schedule.extend(each_document(
            exchange,
            versions,
            |index| {
                for_counters[index].is_some()
                    || for_seizures[index].is_some()
                    || for_rates[index].is_some()
            },
            |index, copy| {
                let for_counters = for_counters[index]
                    .map(|basis| ParsedDocument::new(basis, &versions[index], copy));
                let for_seizures = for_seizures[index]
                    .map(|basis| ParsedDocument::new(basis, &versions[index], copy));
                (
                    for_counters,
                    for_seizures,
                    for_rates[index]
                        .map(|basis| ParsedDocument::new(basis, &versions[index], copy)),
                )
            },
            |index, (for_counters, for_seizures, for_rates)| {
                let for_seizures =
                    for_seizures.and_then(|it| self.seizures.add(&versions[index], it));
                let for_counters =
                    for_counters.and_then(|it| self.counters.add(&versions[index], it));
                let for_rates = for_rates.and_then(|it| self.rates.add(&versions[index], it));
                for_counters.into_iter().chain(for_seizures).chain(for_rates).min()
            },
        )?);
        Ok(schedule)
    }
}
