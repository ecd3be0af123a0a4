//! The events that concern records and agreements, for the tasks that follow the ledger.

use std::ops::Range;

use parking_lot::Mutex;
use precinto_core::EventRecord;
use precinto_ports::NodeError;
use precinto_protocol::{
    aeo::{self, Transition},
    agreements::{
        self, RecordRef,
        erasure::erased_record,
        retention::{DECLARED_TOPIC, EXPIRED_TOPIC, HOLD_TOPIC, PERIOD_TOPIC},
    },
    cbor,
    governance::{self, ProposalEvent, ProposalStatus},
    outcome::Event,
    records::Version,
};
use precinto_records::{Facts, NOTARIZED_TYPES, RecordType, contract, decode_version};
use precinto_storage::{LedgerView, Position};

use super::DetailsIndex;
use crate::node::port::internal;

/// Maximum number of events in one read.
const PAGE_SIZE: usize = 1000;

/// The relevant content of a page of events.
#[derive(Default)]
pub(in crate::node) struct EventPage {
    pub versions: Vec<(RecordType, Version<Facts>)>,
    pub agreements_changed: bool,
    /// Whether an owner has raised a cutoff.
    pub has_cutoff: bool,
    /// Records that must be checked again although they have no new version. Either their erasure
    /// was ordered, or they are in the [`DetailsIndex`] and their authorization was granted or
    /// changed.
    pub records_to_recheck: Vec<RecordRef>,
    /// Records whose erasure a node has declared.
    pub erased_records: Vec<RecordRef>,
    /// Number of events that were read, relevant or not.
    pub count: usize,
    /// Position of the last event that was read or skipped.
    pub last: Position,
    /// Whether the page is full, so that the view may have further events.
    pub has_more: bool,
}

impl EventPage {
    /// Whether none of the page's events is relevant. `count` can still be above 0.
    fn is_empty(&self) -> bool {
        self.versions.is_empty()
            && self.erased_records.is_empty()
            && self.records_to_recheck.is_empty()
            && !self.agreements_changed
            && !self.has_cutoff
    }
}

/// Reads events for all tasks that follow one ledger. Once a task has found a range of events
/// irrelevant, the other tasks skip that range.
#[derive(Default)]
pub(in crate::node) struct EventReader {
    /// The newest known range without a relevant event. Unless the range is empty, its end is the
    /// position of its last event with 1 added to the index. `read_with` subtracts that 1 to find
    /// the event again.
    irrelevant: Mutex<Range<Position>>,
}

impl EventReader {
    /// Returns the page of events that starts at `from`, or `None` if there are no more events. The
    /// view must contain all blocks from that position to its head.
    pub(in crate::node) fn read(
        &self,
        view: &LedgerView,
        from: Position,
        details: &DetailsIndex,
    ) -> Result<Option<EventPage>, NodeError> {
        let read = |start| read_page(view, start, details);
        // A task with a non-empty `details` index needs authorization events, so it must not skip
        // the irrelevant range. That range can contain authorization events, because the tasks that
        // found the range ignore them.
        if details.is_empty() { self.read_with(from, read) } else { read(from) }
    }

    fn read_with(
        &self,
        from: Position,
        read: impl FnOnce(Position) -> Result<Option<EventPage>, NodeError>,
    ) -> Result<Option<EventPage>, NodeError> {
        let irrelevant = self.irrelevant.lock().clone();
        let start = if irrelevant.contains(&from) { irrelevant.end } else { from };
        let Some(page) = read(start)? else {
            let last = || Position { index: start.index - 1, ..start };
            return Ok((start > from).then(|| EventPage { last: last(), ..EventPage::default() }));
        };
        if page.is_empty() {
            let end = Position { index: page.last.index + 1, ..page.last };
            let mut irrelevant = self.irrelevant.lock();
            if start > irrelevant.end {
                *irrelevant = start..end;
            } else if end > irrelevant.end {
                irrelevant.end = end;
            }
        }
        Ok(Some(page))
    }
}

/// Whether an event may change which records are shared. After such an event, the tasks read the
/// agreements again, and some scan all records. Erasure events do not count, because many of them
/// can occur together, and each would cause such a scan.
fn changes_agreements(event: &Event) -> bool {
    if event.contract == governance::CONTRACT && event.topic == "governance.proposal" {
        // An enacted proposal may have removed a member, which ends its agreements.
        let proposal = cbor::decode::<ProposalEvent>(&event.payload);
        return proposal.is_ok_and(|it| it.status == ProposalStatus::Enacted);
    }
    // Periods and holds take effect only through a cutoff, for which the tasks have their own
    // steps.
    if [PERIOD_TOPIC, HOLD_TOPIC, EXPIRED_TOPIC, DECLARED_TOPIC].contains(&&*event.topic) {
        return false;
    }
    // A mutual recognition arrangement (MRA) decides whether sharing an operator's details needs
    // the operator's consent.
    (event.contract == aeo::CONTRACT && event.topic.starts_with("aeo.mra-"))
        || (event.contract == agreements::CONTRACT && matches!(decode_erasure(event), Ok(None)))
}

/// Returns the record that an erasure event concerns. The flag is true if the event orders the
/// erasure, and false if a node declares that it has erased the record.
fn decode_erasure(event: &Event) -> Result<Option<(RecordRef, bool)>, cbor::CborError> {
    if event.contract == agreements::CONTRACT {
        erased_record(&event.topic, &event.payload)
    } else {
        Ok(None)
    }
}

fn read_page(
    view: &LedgerView,
    from: Position,
    details: &DetailsIndex,
) -> Result<Option<EventPage>, NodeError> {
    let events = view.events(from, PAGE_SIZE).map_err(|error| internal(&error.into()))?;
    let Some(last) = events.last().map(|event| event.position) else { return Ok(None) };
    let count = events.len();
    let mut page = EventPage { count, last, has_more: count == PAGE_SIZE, ..EventPage::default() };
    for stored_event in events {
        let record: EventRecord =
            cbor::decode(&stored_event.bytes).map_err(|error| internal(&error.into()))?;
        let event = record.event;
        page.agreements_changed |= changes_agreements(&event);
        page.has_cutoff |= event.contract == agreements::CONTRACT && event.topic == EXPIRED_TOPIC;
        if !details.is_empty()
            && event.contract == aeo::CONTRACT
            && let Ok(Transition { authorization, .. }) = cbor::decode(&event.payload)
        {
            page.records_to_recheck
                .extend(details.records_of(&authorization.member, &authorization.number));
        }
        match decode_erasure(&event).map_err(|error| internal(&error.into()))? {
            Some((record, true)) => page.records_to_recheck.push(record),
            Some((record, false)) => page.erased_records.push(record),
            None => {}
        }
        let record_type =
            NOTARIZED_TYPES.into_iter().find(|it| contract(*it) == Some(&event.contract));
        if let Some(record_type) = record_type {
            let version = decode_version(record_type, &event.payload);
            page.versions.push((record_type, version.map_err(|error| internal(&error.into()))?));
        }
    }
    Ok(Some(page))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_erasure_does_not_count_as_a_change_of_agreements() {
        let changes = |contract: &str, topic: &str| {
            let contract = contract.into();
            let topic = topic.into();
            changes_agreements(&Event { contract, topic, payload: Vec::new() })
        };
        assert!(changes("agreements", "agreements.resumed"));
        assert!(!changes("agreements", "agreements.destroyed"));
        assert!(!changes("aeo", "aeo.suspended"));
        for topic in [PERIOD_TOPIC, HOLD_TOPIC, EXPIRED_TOPIC, DECLARED_TOPIC] {
            assert!(!changes("agreements", topic));
        }
    }

    #[test]
    fn only_an_enacted_proposal_can_end_agreements() {
        for &status in ProposalStatus::ALL {
            let event = Event {
                contract: governance::CONTRACT.into(),
                topic: "governance.proposal".into(),
                payload: cbor::encode(&ProposalEvent {
                    proposal: 1,
                    change: "vote".into(),
                    status,
                }),
            };
            assert_eq!(changes_agreements(&event), status == ProposalStatus::Enacted);
        }
    }

    #[test]
    fn only_irrelevant_events_are_skipped() {
        let reader = EventReader::default();
        let position = |index: u32| Position { height: 1, index };
        // Reads a ledger with `size` events, of which number 5 is relevant.
        let read = |from: u32, size: u32| {
            let page = |start: Position| {
                let events = start.index..size;
                Ok((!events.is_empty()).then(|| EventPage {
                    agreements_changed: events.contains(&5),
                    count: events.len(),
                    last: position(size - 1),
                    ..EventPage::default()
                }))
            };
            let changes = reader.read_with(position(from), page).unwrap()?;
            Some((changes.count, changes.last.index, changes.agreements_changed))
        };
        assert_eq!(read(0, 3), Some((3, 2, false)));
        assert_eq!(read(1, 3), Some((0, 2, false)));
        assert_eq!(read(3, 3), None);
        assert_eq!(read(0, 4), Some((1, 3, false)));
        for _ in 0..2 {
            assert_eq!(read(0, 7), Some((3, 6, true)));
        }
        assert_eq!(read(7, 9), Some((2, 8, false)));
        assert_eq!(read(2, 9), Some((7, 8, true)));
        assert_eq!(read(7, 10), Some((1, 9, false)));
    }
}
