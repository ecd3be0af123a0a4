//! Access reports received from partners. Each report lists the reads of this member's records at
//! one partner node during one period. The partner node notarizes the report on the ledger.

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

/// Progress in collecting access reports from one node of another member.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct ReportProgress {
    /// Number of periods whose reports were already requested from the partner node. The count
    /// starts at the number of periods that the partner node had notarized when tracking began, so
    /// the reports of those periods are never requested.
    #[n(0)]
    pub requested_periods: u64,
    /// Number of requested periods for which the partner node had no report, or a report that
    /// differs from the notarized one.
    #[n(1)]
    pub unreported_periods: u64,
    /// End of the last reported period, in ledger time (Unix time in milliseconds); 0 before the
    /// first report.
    #[n(2)]
    pub reported_until_ms: u64,
    /// Moving average of the reads per period, excluding reads for model training.
    #[n(3)]
    usual_reads: u64,
}

impl ReportProgress {
    /// Starts tracking a node that has already notarized `notarized` periods. The reports of those
    /// periods are never requested.
    pub fn new(notarized: u64) -> ReportProgress {
        ReportProgress { requested_periods: notarized, ..ReportProgress::default() }
    }

    /// Records the report of a period. Returns whether it has far more reads than usual.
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

    /// Records a period for which the partner node had no report, or a report that differs from the
    /// notarized one.
    pub fn add_missing_report(&mut self) {
        self.requested_periods += 1;
        self.unreported_periods += 1;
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

    /// Stores the progress in collecting a node's access reports.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn set_report_progress(
        &self,
        node: NodeId,
        progress: &ReportProgress,
    ) -> Result<(), VaultError> {
        Ok(self.db.put_cf(
            self.table(REPORT_PROGRESS),
            node.to_be_bytes(),
            cbor::encode(progress),
        )?)
    }

    /// Stores a node's access report, and indexes it under each record that was delivered to the
    /// node's member. `report_entries` is the content of the report. The write is synced.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn store_report(
        &self,
        progress: &ReportProgress,
        report: &ReceivedReport,
        report_entries: Vec<Reads>,
    ) -> Result<(), VaultError> {
        let ReceivedReport { member, reading, transaction, .. } = report;
        let node = reading.node;
        let until_ms = reading.until_ms;
        let mut batch = WriteBatch::default();
        batch.put_cf(self.table(REPORT_PROGRESS), node.to_be_bytes(), cbor::encode(progress));
        batch.put_cf(self.table(RECEIVED_REPORTS), transaction.0.as_bytes(), cbor::encode(report));
        for reads in report_entries {
            let deliveries = self.deliveries_of(reads.record_type, &reads.id)?;
            if !deliveries.iter().any(|it| it.member == *member) {
                continue;
            }
            let key_prefix = delivery_key(reads.record_type, &reads.id, (member, node));
            // The time is inverted, so that the newest period sorts first.
            let key = [key_prefix, (!until_ms).to_be_bytes().into(), cbor::encode(&reads)].concat();
            let read_by = ReportedReads { reads, until_ms, transaction: *transaction };
            batch.put_cf(self.table(READERS), key, cbor::encode(&read_by));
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
        let mut progress = ReportProgress::new(0);
        assert!(!progress.add_report(1, &runs(MAX_USUAL_TRAINING_RUNS)));
        assert!(progress.add_report(2, &runs(MAX_USUAL_TRAINING_RUNS + 1)));
        let ordinary = Reads { roles: vec![Role::Analyst], count: 1_001, ..runs(1)[0].clone() };
        assert!(progress.add_report(3, &[ordinary]), "training did not raise the usual level");
    }
}
