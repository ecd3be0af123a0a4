//! The three projections (in-memory views) of control results: counters, seizures and rates. They
//! are updated together, so that each document is read only once.

use precinto_ports::NodeError;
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
        agreement_view: &AgreementView,
        (_, versions): (RecordType, &[Version<Facts>]),
    ) -> Result<Schedule, NodeError> {
        let mut schedule = Schedule::new();
        // Each list has one item per version: the basis (ownership or an agreement) on which the
        // projection may use the document, or `None` if the projection need not read it.
        let counter_bases =
            self.counters.review(exchange, agreement_view, versions, &mut schedule)?;
        let seizure_bases =
            self.seizures.review(exchange, agreement_view, versions, &mut schedule)?;
        let rate_bases = match self.has_rates {
            true => self.rates.review(exchange, agreement_view, versions, &mut schedule)?,
            false => vec![None; versions.len()],
        };
        if self.has_rates {
            self.rates.record_expired(exchange, agreement_view, versions)?;
        }
        schedule.extend(each_document(
            exchange,
            versions,
            |index| {
                counter_bases[index].is_some()
                    || seizure_bases[index].is_some()
                    || rate_bases[index].is_some()
            },
            |index, copy| {
                let for_counters = counter_bases[index]
                    .map(|basis| ParsedDocument::new(basis, &versions[index], copy));
                let for_seizures = seizure_bases[index]
                    .map(|basis| ParsedDocument::new(basis, &versions[index], copy));
                (
                    for_counters,
                    for_seizures,
                    rate_bases[index]
                        .map(|basis| ParsedDocument::new(basis, &versions[index], copy)),
                )
            },
            |index, (for_counters, for_seizures, for_rates)| {
                let seizures_recheck =
                    for_seizures.and_then(|document| self.seizures.add(&versions[index], document));
                let counters_recheck =
                    for_counters.and_then(|document| self.counters.add(&versions[index], document));
                let rates_recheck =
                    for_rates.and_then(|document| self.rates.add(&versions[index], document));
                // Return the earliest time at which a projection must reconsider the record.
                counters_recheck.into_iter().chain(seizures_recheck).chain(rates_recheck).min()
            },
        )?);
        Ok(schedule)
    }
}
