//! The fetch queue ([`Line`]): the missing records of one owner.

use std::collections::BTreeSet;

use crate::{Ask, MAX_WANTED, Receipt, Wanted};

/// Maximum number of queued records per owner. A full queue takes a few megabytes.
pub const MAX_LINE: usize = 100_000;

/// The queue of records to fetch from one owner, sorted by record type. Benefits at the border
/// depend on operator details, so these never wait behind a long list of control results.
#[derive(Default, Debug)]
pub struct Line {
    wanted: BTreeSet<Wanted>,
    /// Records to request again later, at most [`MAX_LINE`]. No node of the owner had them, but the
    /// owner may be recovering them.
    postponed: BTreeSet<Wanted>,
    /// The first record, in sort order, that was dropped because the queue was full.
    first_dropped: Option<Wanted>,
    /// Height of the newest state that was scanned for missing records.
    height: u64,
}

impl Line {
    /// Queues the records that are missing in the state at `height`. A full queue drops the records
    /// that sort last.
    pub fn add(&mut self, lacking: Vec<Wanted>, height: u64) {
        self.height = height.max(self.height);
        for record in lacking {
            self.wanted.insert(record);
            if self.wanted.len() > MAX_LINE {
                let dropped = self.wanted.pop_last();
                self.first_dropped = self.first_dropped.into_iter().chain(dropped).min();
            }
        }
    }

    /// Returns the next request: at most [`MAX_WANTED`] records, and the height of a state that
    /// contains them all. Without the height, an owner that is behind would reply that the records
    /// do not exist, and they would not be requested again.
    pub fn ask(&self, receipts: Vec<Receipt>) -> Ask {
        let records = self.wanted.iter().take(MAX_WANTED).copied().collect();
        Ask { records, receipts, height: self.height }
    }

    /// Remembers records for [`Line::resume`].
    pub fn postpone(&mut self, records: Vec<Wanted>) {
        let room = MAX_LINE - self.postponed.len();
        self.postponed.extend(records.into_iter().take(room));
    }

    /// Queues the postponed records again. Returns whether there were any.
    pub fn resume(&mut self) -> bool {
        let postponed: Vec<Wanted> = std::mem::take(&mut self.postponed).into_iter().collect();
        let has_any = !postponed.is_empty();
        self.add(postponed, 0);
        has_any
    }

    /// Removes records from the queue. Returns whether the queue is now empty and must be refilled
    /// with the dropped records.
    pub fn done(&mut self, records: &[Wanted]) -> bool {
        for record in records {
            self.wanted.remove(record);
            self.postponed.remove(record);
        }
        self.wanted.is_empty() && self.first_dropped.is_some()
    }

    /// Returns the record from which the ledger must refill the queue, once the queue is empty.
    pub fn take_rest(&mut self) -> Option<Wanted> {
        self.first_dropped.take_if(|_| self.wanted.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{commitment::RecordType, hash::Hash, records::RecordId};

    use super::*;

    fn wanted(number: usize) -> Wanted {
        let id = RecordId((number as u128).to_be_bytes());
        Wanted { record_type: RecordType::ControlResult, id, commitment: Hash::ZERO }
    }

    #[test]
    fn what_finds_no_place_is_looked_for_when_the_rest_has_come() {
        let mut line = Line::default();
        line.add((0..MAX_LINE + 2).map(wanted).collect(), 1);
        line.add(vec![wanted(MAX_LINE + 9)], 1);
        let first = line.ask(Vec::new()).records;
        assert_eq!((first.len(), first[0]), (MAX_WANTED, wanted(0)));
        assert!(!line.done(&first));
        assert_eq!(line.take_rest(), None);
        assert_eq!(line.ask(Vec::new()).records[0], wanted(MAX_WANTED));
        let rest: Vec<Wanted> = (0..MAX_LINE).map(wanted).collect();
        assert!(line.done(&rest));
        assert_eq!([line.take_rest(), line.take_rest()], [Some(wanted(MAX_LINE)), None]);
    }

    #[test]
    fn details_of_an_operator_go_first_even_when_the_line_is_full() {
        let mut line = Line::default();
        line.add((0..MAX_LINE).map(wanted).collect(), 1);
        let details = Wanted { record_type: RecordType::Aeo, ..wanted(MAX_LINE) };
        line.add(vec![details], 2);
        assert_eq!(line.ask(Vec::new()).records[..2], [details, wanted(0)]);
        assert_eq!((line.first_dropped, line.wanted.len()), (Some(wanted(MAX_LINE - 1)), MAX_LINE));
    }

    #[test]
    fn an_owner_must_know_every_record_that_it_is_asked_for() {
        let mut line = Line::default();
        line.add(vec![wanted(1)], 7);
        line.add(vec![wanted(2)], 9);
        line.add(Vec::new(), 8);
        assert_eq!(line.ask(Vec::new()).height, 9);
    }
}
