//! Access reports received from partners. Each report lists the reads of this member's records at
//! one partner node during one period. The partner node notarizes the report on the ledger.

use std::ops::Range;

use minicbor::{Decode, Encode};
use precinto_protocol::{
    agreements::{Reading, Reads, ToldList as ProvenAccessReport},
    cbor,
    commitment::RecordType,
    identity::{MemberId, NodeId},
    records::RecordId,
    transaction::TransactionId,
};
use rocksdb::WriteBatch;

use super::{
    READERS, RECEIVED_REPORTS, REPORT_PROGRESS, Synced, Vault, VaultError, deliveries::delivery_key,
};

/// Maximum number of report entries returned for one record at one node. It covers several months
/// of daily reads.
const MAX_RETURNED_ENTRIES: usize = 200;

/// A period raises an alarm if its reads exceed the usual count by this factor. The usual count is
/// taken to be at least `MIN_USUAL_READS`.
const ALARM_FACTOR: u64 = 10;
const MIN_USUAL_READS: u64 = 100;

/// A period raises an alarm if one record is read for training more often than this. Each training
/// run reads every record once, so the threshold is a number of runs.
const MAX_USUAL_TRAINING_RUNS: u32 = 50;

/// Progress in collecting access reports from one node of another member. A report's *index* is its
/// position among the reports that the node has notarized, from 0.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReportProgress {
    /// The index of the next report. Every earlier report is stored, is listed in `missing`, or
    /// precedes all agreements.
    #[n(0)]
    pub requested_periods: u64,
    /// The number of undelivered reports, which only releases up to 0.6 count.
    #[n(1)]
    unreported_periods: u64,
    /// End of the last reported period, in ledger time (Unix time in milliseconds); 0 before the
    /// first report.
    #[n(2)]
    pub reported_until_ms: u64,
    /// Moving average of the reads per period, excluding reads for model training.
    #[n(3)]
    usual_reads: u64,
    /// The first index and the end of each run of missing reports, in order. Releases up to 0.6 did
    /// not list them.
    #[n(4)]
    missing: Option<Vec<(u64, u64)>>,
}

impl ReportProgress {
    /// Starts tracking a node whose reports with the `missing` indexes have not arrived. The next
    /// report follows them.
    pub fn new(missing: Range<u64>) -> ReportProgress {
        let mut progress = ReportProgress {
            requested_periods: missing.start,
            unreported_periods: 0,
            reported_until_ms: 0,
            usual_reads: 0,
            missing: Some(Vec::new()),
        };
        progress.skip_to(missing.end);
        progress
    }

    /// Records the next report. Returns whether it has far more reads than usual.
    pub fn add_report(&mut self, until_ms: u64, reads: &[Reads]) -> bool {
        let ordinary = reads.iter().filter(|it| !it.is_training());
        let count: u64 = ordinary.map(|it| u64::from(it.count)).sum();
        let is_unusual = count > ALARM_FACTOR * self.usual_reads.max(MIN_USUAL_READS)
            || reads.iter().any(|it| it.is_training() && it.count > MAX_USUAL_TRAINING_RUNS);
        self.requested_periods += 1;
        self.reported_until_ms = until_ms;
        self.usual_reads = (7 * self.usual_reads + count) / 8;
        is_unusual
    }

    /// Records the next reports as missing, up to the index `end`.
    pub fn skip_to(&mut self, end: u64) {
        if end > self.requested_periods {
            append_run(self.missing.get_or_insert_default(), self.requested_periods..end);
            self.requested_periods = end;
        }
    }

    /// Records that a missing report has arrived.
    pub fn add_earlier_report(&mut self, index: u64, until_ms: u64) {
        let around =
            |it: Range<u64>| [(it.start, it.end.min(index)), (it.start.max(index + 1), it.end)];
        self.missing =
            Some(self.missing().flat_map(around).filter(|(start, end)| start < end).collect());
        self.reported_until_ms = self.reported_until_ms.max(until_ms);
    }

    /// Returns the indexes of the missing reports, in order.
    pub fn missing(&self) -> impl Iterator<Item = Range<u64>> {
        self.missing.iter().flatten().map(|&(start, end)| start..end)
    }

    /// Whether this progress lists its missing reports, which that of release 0.6 does not.
    pub fn lists_missing(&self) -> bool {
        self.missing.is_some()
    }

    /// Replaces the list of missing reports with these ascending indexes.
    pub fn set_missing(&mut self, indexes: impl IntoIterator<Item = u64>) {
        let runs = self.missing.insert(Vec::new());
        indexes.into_iter().for_each(|index| append_run(runs, index..index + 1));
    }
}

fn append_run(runs: &mut Vec<(u64, u64)>, run: Range<u64>) {
    match runs.last_mut() {
        Some((_, end)) if *end == run.start => *end = run.end,
        _ => runs.push((run.start, run.end)),
    }
}

/// A node's access report for one period. With it, an owner can prove to others what the node
/// notarized.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReceivedReport {
    /// The member that the reporting node belongs to.
    #[n(0)]
    pub member: MemberId,
    /// The period and root hash, as notarized on the ledger.
    #[n(1)]
    pub reading: Reading,
    /// The transaction that notarized the period.
    #[n(2)]
    pub transaction: TransactionId,
    /// The reads of this member's records.
    #[n(3)]
    pub list: ProvenAccessReport,
}

/// Reads of one of this member's records at another member's node.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReportedReads {
    /// The roles of the readers, their purposes and the number of reads.
    #[n(0)]
    pub reads: Reads,
    /// End of the period whose report had these reads, in ledger time (Unix time in milliseconds).
    #[n(1)]
    pub until_ms: u64,
    /// The transaction that notarized the report.
    #[n(2)]
    pub transaction: TransactionId,
}

impl Vault {
    /// Returns the progress in collecting a node's access reports; `None` if none was ever
    /// requested.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn report_progress(&self, node: NodeId) -> Result<Option<ReportProgress>, VaultError> {
        self.read(REPORT_PROGRESS, node.to_be_bytes())
    }

    /// Stores the progress in collecting a node's access reports, together with new reports of that
    /// node and their entries. Each entry is indexed under its record, even if this node has not
    /// learned of the record's delivery yet. The write is synced.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn store_reports(
        &self,
        node: NodeId,
        progress: &ReportProgress,
        reports: Vec<(ReceivedReport, Vec<Reads>)>,
    ) -> Result<(), VaultError> {
        let mut batch = WriteBatch::default();
        batch.put_cf(self.table(REPORT_PROGRESS), node.to_be_bytes(), cbor::encode(progress));
        for (report, entries) in reports {
            let ReceivedReport { member, reading, transaction, .. } = &report;
            let until_ms = reading.until_ms;
            batch.put_cf(
                self.table(RECEIVED_REPORTS),
                transaction.0.as_bytes(),
                cbor::encode(&report),
            );
            for reads in entries {
                let key_prefix = delivery_key(reads.record_type, &reads.id, (member, node));
                // The time is inverted, so that the newest period sorts first.
                let key =
                    [key_prefix, (!until_ms).to_be_bytes().into(), cbor::encode(&reads)].concat();
                let read_by = ReportedReads { reads, until_ms, transaction: *transaction };
                batch.put_cf(self.table(READERS), key, cbor::encode(&read_by));
            }
        }
        Ok(self.db.write_opt(batch, Synced)?)
    }

    /// Returns the access report that a transaction notarized, if its node has delivered the
    /// report.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn received_report(
        &self,
        transaction: &TransactionId,
    ) -> Result<Option<ReceivedReport>, VaultError> {
        self.read(RECEIVED_REPORTS, transaction.0.as_bytes())
    }

    /// Returns the reported reads of a record at a member's node, newest first.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn reported_reads(
        &self,
        record_type: RecordType,
        id: &RecordId,
        node: (&MemberId, NodeId),
    ) -> Result<Vec<ReportedReads>, VaultError> {
        self.rows_with_prefix(READERS, &delivery_key(record_type, id, node), MAX_RETURNED_ENTRIES)
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::identity::Role;

    use super::*;

    #[test]
    fn training_reads_have_an_alarm_threshold_of_their_own() {
        let runs = |count| vec![Reads { count, ..Reads::training(RecordId([1; 16])) }; 5_000];
        let mut progress = ReportProgress::new(0..0);
        assert!(!progress.add_report(1, &runs(MAX_USUAL_TRAINING_RUNS)));
        assert!(progress.add_report(2, &runs(MAX_USUAL_TRAINING_RUNS + 1)));
        let ordinary = Reads { roles: vec![Role::Analyst], count: 1_001, ..runs(1)[0].clone() };
        assert!(progress.add_report(3, &[ordinary]), "training did not raise the usual level");
    }

    #[test]
    fn missing_reports_are_listed_until_they_arrive() {
        let runs = |progress: &ReportProgress| Vec::from_iter(progress.missing());
        let mut progress = ReportProgress::new(2..5);
        progress.skip_to(6);
        progress.add_report(70, &[]);
        progress.skip_to(8);
        progress.skip_to(8);
        assert_eq!((runs(&progress), progress.requested_periods), (vec![2..6, 7..8], 8));
        for (index, until_ms) in [(3, 40), (7, 80), (2, 30), (6, 70)] {
            progress.add_earlier_report(index, until_ms);
        }
        assert_eq!((progress.missing, progress.reported_until_ms), (Some(vec![(4, 6)]), 80));
    }

    #[test]
    fn the_progress_of_release_0_6_does_not_list_its_missing_reports() {
        let mut progress: ReportProgress = cbor::decode(&cbor::encode(&[9_u64, 2, 70, 5])).unwrap();
        assert_eq!((progress.requested_periods, progress.reported_until_ms), (9, 70));
        assert!(!progress.lists_missing());
        progress.set_missing([1, 2, 5]);
        let stored: ReportProgress = cbor::decode(&cbor::encode(&progress)).unwrap();
        assert_eq!(Vec::from_iter(stored.missing()), [1..3, 5..6]);
    }
}
