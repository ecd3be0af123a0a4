//! Reads of partners' records at this node. At the end of a period, they become an access report
//! for each owner.

use std::collections::{BTreeMap, BTreeSet};

use minicbor::{Decode, Encode};
use precinto_protocol::{
    agreements::{ReadingList, Reads, ToldList as ProvenAccessReport, reading},
    cbor,
    hash::Hash,
    identity::MemberId,
};
use rocksdb::{Direction, IteratorMode, WriteBatch};

use super::{
    READS, REPORTS, Synced, Vault, VaultError, cipher::random, decode, deliveries::member_prefix,
};

/// Maximum number of entries in an access report, which must fit into a peer message. The rest go
/// into the next report.
const MAX_REPORT_ENTRIES: usize = 20_000;

/// Time for which owners can request an access report, in milliseconds: 30 days.
pub const REPORT_RETENTION_MS: u64 = 30 * 24 * 60 * 60 * 1000;

/// Reads that are not in an access report yet.
#[derive(Encode, Decode)]
pub(super) struct UnreportedReads {
    /// Time of the first of these reads, as Unix time in milliseconds.
    #[n(0)]
    since_ms: u64,
    #[n(1)]
    reads: Reads,
}

impl Vault {
    /// Adds reads to the counts for the next access reports. Each item pairs a record's owner with
    /// the reads of that record.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn record_reads(
        &self,
        new_reads: &[(MemberId, Reads)],
        now_ms: u64,
    ) -> Result<(), VaultError> {
        let _guard = self.reads_lock.lock();
        let mut counts: BTreeMap<_, UnreportedReads> = BTreeMap::new();
        for (owner, reads) in new_reads {
            let key = unreported_key(owner, reads);
            let earlier = match counts.remove(&key) {
                Some(counted) => Some(counted),
                None => self.read(READS, &key)?,
            };
            let (since_ms, count) = earlier.map_or((now_ms, 0), |it| (it.since_ms, it.reads.count));
            let reads = Reads { count: count.saturating_add(reads.count), ..reads.clone() };
            counts.insert(key, UnreportedReads { since_ms, reads });
        }
        let mut batch = WriteBatch::default();
        for (key, unreported) in counts {
            batch.put_cf(self.table(READS), key, cbor::encode(&unreported));
        }
        Ok(self.db.write(batch)?)
    }

    /// Ends a period: builds an access report for each owner from the unreported reads, and syncs
    /// the reports to disk. Returns the root hash over the reports, which the caller must notarize.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn build_reports(
        &self,
        until_ms: u64,
        owners: &BTreeSet<MemberId>,
    ) -> Result<Hash, VaultError> {
        let _guard = self.reads_lock.lock();
        let mut batch = WriteBatch::default();
        let mut lists = BTreeMap::new();
        for owner in owners {
            let mut reads = self.oldest_unreported(owner)?;
            for entry in &reads {
                batch.delete_cf(self.table(READS), unreported_key(owner, entry));
            }
            reads.sort_unstable();
            lists.insert(owner.clone(), ReadingList { salt: random(), reads });
        }
        // `tell` computes one root hash over all lists, and builds each owner's report.
        let (root, reports) = reading::tell(&lists);
        batch.put_cf(self.table(REPORTS), until_ms.to_be_bytes(), cbor::encode(&root));
        for (owner, list) in reports {
            batch.put_cf(self.table(REPORTS), report_key(until_ms, owner), cbor::encode(&list));
        }
        let cutoff_key = until_ms.saturating_sub(REPORT_RETENTION_MS).to_be_bytes();
        batch.delete_range_cf(self.table(REPORTS), [0; 8], cutoff_key);
        self.db.write_opt(batch, Synced)?;
        Ok(root)
    }

    /// Returns the end of the newest period that has access reports, and their root hash.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn newest_reports(&self) -> Result<Option<(u64, Hash)>, VaultError> {
        let last =
            self.db.iterator_cf(self.table(REPORTS), IteratorMode::End).next().transpose()?;
        let Some((key, _)) = last else { return Ok(None) };
        let period = *key.first_chunk::<8>().ok_or(VaultError::Undecodable(REPORTS))?;
        Ok(self.read(REPORTS, period)?.map(|root| (u64::from_be_bytes(period), root)))
    }

    /// Returns an owner's access report for the period that ended at `until_ms`, if it is stored.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn report_for(
        &self,
        until_ms: u64,
        owner: &MemberId,
    ) -> Result<Option<ProvenAccessReport>, VaultError> {
        self.read(REPORTS, report_key(until_ms, owner))
    }

    /// Returns the unreported reads of an owner's records that fit into one report. Takes the
    /// oldest first, so that every read is eventually reported. Reads for model training come last,
    /// so that they cannot delay the others.
    fn oldest_unreported(&self, owner: &MemberId) -> Result<Vec<Reads>, VaultError> {
        let mut oldest = BTreeMap::new();
        let prefix = member_prefix(owner);
        let from = IteratorMode::From(&prefix, Direction::Forward);
        for row in self.db.iterator_cf(self.table(READS), from) {
            let (key, value) = row?;
            if !key.starts_with(&prefix) {
                break;
            }
            let UnreportedReads { since_ms, reads } = decode(READS, &value)?;
            oldest.insert((reads.is_training(), since_ms, key), reads);
            if oldest.len() > MAX_REPORT_ENTRIES {
                oldest.pop_last();
            }
        }
        Ok(oldest.into_values().collect())
    }
}

/// Returns a key that ignores the count, so that otherwise equal reads share one row.
fn unreported_key(owner: &MemberId, reads: &Reads) -> Vec<u8> {
    [member_prefix(owner), cbor::encode(&Reads { count: 0, ..reads.clone() })].concat()
}

fn report_key(until_ms: u64, owner: &MemberId) -> Vec<u8> {
    [&until_ms.to_be_bytes()[..], owner.as_bytes()].concat()
}
