//! The fetch queue ([`FetchQueue`]): the missing records of one owner.

use std::collections::BTreeSet;

use crate::{DeliveryAck, FetchRequest, MAX_REQUESTED, VersionRef};

/// Maximum number of queued records per owner. A full queue takes a few megabytes.
pub const MAX_QUEUED: usize = 100_000;

/// The queue of records to fetch from one owner, sorted by record type. Operator details come
/// first: benefits at the border depend on them, so they must not wait behind a long list of
/// control results.
#[derive(Default, Debug)]
pub struct FetchQueue {
    queued: BTreeSet<VersionRef>,
    /// Records to request again later, at most [`MAX_QUEUED`]. No node of the owner had them, but
    /// the owner may be recovering them.
    postponed: BTreeSet<VersionRef>,
    /// The first record, in sort order, that was dropped because the queue was full.
    first_dropped: Option<VersionRef>,
    /// Height of the newest state that was scanned for missing records.
    height: u64,
}

impl FetchQueue {
    /// Queues the records that the ledger lists at `height`, but that this node lacks. A full queue
    /// drops the records that sort last.
    pub fn add(&mut self, missing: Vec<VersionRef>, height: u64) {
        self.height = height.max(self.height);
        for record in missing {
            self.queued.insert(record);
            if self.queued.len() > MAX_QUEUED {
                let dropped = self.queued.pop_last();
                self.first_dropped = self.first_dropped.into_iter().chain(dropped).min();
            }
        }
    }

    /// Returns the next request: at most [`MAX_REQUESTED`] records, and the height of a state that
    /// contains them all. Without the height, an owner that is behind would reply that the records
    /// do not exist, and they would not be requested again.
    pub fn next_request(&self, acks: Vec<DeliveryAck>) -> FetchRequest {
        let records = self.queued.iter().take(MAX_REQUESTED).copied().collect();
        FetchRequest { records, acks, height: self.height }
    }

    /// Remembers records for [`FetchQueue::requeue_postponed`].
    pub fn postpone(&mut self, records: Vec<VersionRef>) {
        let capacity = MAX_QUEUED - self.postponed.len();
        self.postponed.extend(records.into_iter().take(capacity));
    }

    /// Queues the postponed records again. Returns whether there were any.
    pub fn requeue_postponed(&mut self) -> bool {
        let postponed: Vec<VersionRef> = std::mem::take(&mut self.postponed).into_iter().collect();
        let has_any = !postponed.is_empty();
        self.add(postponed, 0);
        has_any
    }

    /// Removes records from the queue. Returns whether the queue is now empty and must be refilled
    /// with the dropped records.
    pub fn mark_done(&mut self, records: &[VersionRef]) -> bool {
        for record in records {
            self.queued.remove(record);
            self.postponed.remove(record);
        }
        self.queued.is_empty() && self.first_dropped.is_some()
    }

    /// Once the queue is empty, returns the first record that was dropped. The caller refills the
    /// queue from the ledger, starting at that record.
    pub fn take_refill_start(&mut self) -> Option<VersionRef> {
        self.first_dropped.take_if(|_| self.queued.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{commitment::RecordType, hash::Hash, records::RecordId};

    use super::*;

    fn record(number: usize) -> VersionRef {
        let id = RecordId((number as u128).to_be_bytes());
        VersionRef { record_type: RecordType::ControlResult, id, commitment: Hash::ZERO }
    }

    #[test]
    fn a_queue_that_overflowed_is_refilled_once_empty() {
        let mut queue = FetchQueue::default();
        queue.add((0..MAX_QUEUED + 2).map(record).collect(), 1);
        queue.add(vec![record(MAX_QUEUED + 9)], 1);
        let first = queue.next_request(Vec::new()).records;
        assert_eq!((first.len(), first[0]), (MAX_REQUESTED, record(0)));
        assert!(!queue.mark_done(&first));
        assert_eq!(queue.take_refill_start(), None);
        assert_eq!(queue.next_request(Vec::new()).records[0], record(MAX_REQUESTED));
        let rest: Vec<VersionRef> = (0..MAX_QUEUED).map(record).collect();
        assert!(queue.mark_done(&rest));
        assert_eq!(
            [queue.take_refill_start(), queue.take_refill_start()],
            [Some(record(MAX_QUEUED)), None]
        );
    }

    #[test]
    fn operator_details_go_first_even_when_the_queue_is_full() {
        let mut queue = FetchQueue::default();
        queue.add((0..MAX_QUEUED).map(record).collect(), 1);
        let details = VersionRef { record_type: RecordType::Aeo, ..record(MAX_QUEUED) };
        queue.add(vec![details], 2);
        assert_eq!(queue.next_request(Vec::new()).records[..2], [details, record(0)]);
        assert_eq!(
            (queue.first_dropped, queue.queued.len()),
            (Some(record(MAX_QUEUED - 1)), MAX_QUEUED)
        );
    }

    #[test]
    fn a_request_carries_the_greatest_height_that_was_scanned() {
        let mut queue = FetchQueue::default();
        queue.add(vec![record(1)], 7);
        queue.add(vec![record(2)], 9);
        queue.add(Vec::new(), 8);
        assert_eq!(queue.next_request(Vec::new()).height, 9);
    }
}
