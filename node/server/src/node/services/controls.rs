//! The two projections (in-memory views) behind the summary of control results: counters and
//! seizures. They are updated together, so that each document is read only once.

use precinto_ports::NodeError;
use precinto_protocol::records::{Month, Version};
use precinto_records::{Facts, RecordType};

use super::{
    exchange::{AgreementView, Exchange},
    follower::{Schedule, Tracker},
    projection::{ParsedDocument, Projected, Projection, each_document},
    search::{Counters, Seizures},
};

#[derive(Default)]
pub(in crate::node) struct Controls {
    pub(in crate::node) counters: Projected<Counters>,
    pub(in crate::node) seizures: Projected<Seizures>,
    /// The earliest month that a summary has requested. Older documents are not read.
    first_month: Option<Month>,
}

/// Whether a control result's public month precedes `month`.
pub(in crate::node) fn is_before(version: &Version<Facts>, month: Month) -> bool {
    matches!(&version.facts, Facts::Control(facts) if facts.month < month)
}

impl Controls {
    /// Includes the results from `month` on. Returns whether all records must be reconsidered.
    pub(in crate::node) fn reach_back_to(&mut self, month: Month) -> bool {
        let is_earlier = self.first_month.is_none_or(|first| month < first);
        if is_earlier {
            self.first_month = Some(month);
        }
        is_earlier
    }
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
        let first_month = self.first_month;
        let covers =
            |version: &Version<Facts>| first_month.is_some_and(|it| !is_before(version, it));
        // Each list has one item per version: the basis (ownership or an agreement) on which the
        // projection may use the document, or `None` if the projection need not read it.
        let counter_bases =
            self.counters.review(exchange, agreement_view, (versions, &covers), &mut schedule)?;
        let seizure_bases =
            self.seizures.review(exchange, agreement_view, (versions, &covers), &mut schedule)?;
        schedule.extend(each_document(
            exchange,
            versions,
            |index| counter_bases[index].is_some() || seizure_bases[index].is_some(),
            |index, copy| {
                let for_counters = counter_bases[index]
                    .map(|basis| ParsedDocument::new(basis, &versions[index], copy));
                let for_seizures = seizure_bases[index]
                    .map(|basis| ParsedDocument::new(basis, &versions[index], copy));
                (for_counters, for_seizures)
            },
            |index, (for_counters, for_seizures)| {
                let seizures_recheck =
                    for_seizures.and_then(|document| self.seizures.add(&versions[index], document));
                let counters_recheck =
                    for_counters.and_then(|document| self.counters.add(&versions[index], document));
                // Return the earliest time at which a projection must reconsider the record.
                counters_recheck.into_iter().chain(seizures_recheck).min()
            },
        )?);
        Ok(schedule)
    }
}
