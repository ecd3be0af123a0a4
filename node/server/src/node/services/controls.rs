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
        let counted = self.counters.review(exchange, agreed, versions, &mut schedule)?;
        let seized = self.seizures.review(exchange, agreed, versions, &mut schedule)?;
        let rated = match self.has_rates {
            true => self.rates.review(exchange, agreed, versions, &mut schedule)?,
            false => vec![None; versions.len()],
        };
        schedule.extend(each_document(
            exchange,
            versions,
            |at| counted[at].is_some() || seized[at].is_some() || rated[at].is_some(),
            |at, copy| {
                let counted =
                    counted[at].map(|basis| ParsedDocument::new(basis, &versions[at], copy));
                let seized =
                    seized[at].map(|basis| ParsedDocument::new(basis, &versions[at], copy));
                (
                    counted,
                    seized,
                    rated[at].map(|basis| ParsedDocument::new(basis, &versions[at], copy)),
                )
            },
            |at, (counted, seized, rated)| {
                let seized = seized.and_then(|it| self.seizures.add(&versions[at], it));
                let counted = counted.and_then(|it| self.counters.add(&versions[at], it));
                let rated = rated.and_then(|it| self.rates.add(&versions[at], it));
                counted.into_iter().chain(seized).chain(rated).min()
            },
        )?);
        Ok(schedule)
    }
}
