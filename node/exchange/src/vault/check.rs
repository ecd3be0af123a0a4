//! Consistency check of a whole vault, for `precinto fsck`.

use precinto_protocol::{
    agreements::{RecordRef, ToldList as ProvenAccessReport},
    hash::Hash,
};
use rocksdb::IteratorMode;
use sha2::{Digest, Sha256};

use super::{
    ARRIVALS, Arrival, DELIVERIES, EXPIRIES, FILES, KEYS, PENDING_ACKS, PROPOSALS, Proposal,
    READERS, READS, RECEIVED_REPORTS, RECORDS, REFERENCES, REPORT_PROGRESS, REPORTS,
    ReceivedReport, ReportProgress, ReportedReads, TABLES, TERMS, UNDECLARED_ERASURES, Vault,
    VaultError, WITHHELD_FIELDS, decode, index, parse_expiry_key, reads::UnreportedReads,
    reference_key,
};
use crate::{DeliveryAck, DeliveryEntry};

/// Class of a [`Defect`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DefectKind {
    /// The rest of a table cannot be read.
    Unreadable,
    /// A row does not have the encoding of its table.
    Undecodable,
    /// A record or file does not decrypt, or does not match its commitment or digest.
    Damaged,
    /// A record, an encryption key or the content of a file is missing.
    Missing,
    /// An index entry for a record is missing.
    Unindexed,
}

/// One inconsistency in a vault.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Defect {
    /// The class of the defect.
    pub kind: DefectKind,
    /// The table that has the defect.
    pub table: &'static str,
    /// Key of the row; empty if the whole table is affected.
    pub key: Vec<u8>,
    /// Human-readable description.
    pub detail: String,
}

/// A defect of the row that is being checked.
struct RowDefect(DefectKind, String);

impl From<VaultError> for RowDefect {
    fn from(error: VaultError) -> RowDefect {
        let kind = match error {
            VaultError::Undecodable(_) => DefectKind::Undecodable,
            VaultError::MissingFile(_) => DefectKind::Missing,
            _ => DefectKind::Damaged,
        };
        RowDefect(kind, error.to_string())
    }
}

fn ensure(condition: bool, kind: DefectKind, detail: &str) -> Result<(), RowDefect> {
    if condition { Ok(()) } else { Err(RowDefect(kind, detail.into())) }
}

impl Vault {
    /// Reads every row and every file, and reports each defect. Returns the number of rows read.
    pub fn check(&self, mut report: impl FnMut(Defect)) -> u64 {
        let mut row_count = 0;
        for table in TABLES {
            for row in self.db.iterator_cf(self.table(table), IteratorMode::Start) {
                let (key, result) = match row {
                    Ok((key, value)) => (key.to_vec(), self.check_row(table, &key, &value)),
                    Err(error) => {
                        (Vec::new(), Err(RowDefect(DefectKind::Unreadable, error.into())))
                    }
                };
                row_count += 1;
                if let Err(RowDefect(kind, detail)) = result {
                    report(Defect { kind, table, key, detail });
                }
            }
        }
        row_count
    }

    fn check_row(&self, table: &'static str, key: &[u8], value: &[u8]) -> Result<(), RowDefect> {
        let hash = || key.try_into().map(Hash).map_err(|_| VaultError::Undecodable(table));
        let require_valid_key =
            |valid: bool| valid.then_some(()).ok_or(VaultError::Undecodable(table));
        Ok(match table {
            KEYS => {
                let is_used = self.contains(RECORDS, key)? || self.contains(FILES, key)?;
                return ensure(is_used, DefectKind::Missing, "the record of this key is missing");
            }
            RECORDS => return self.check_record(&hash()?),
            FILES => return self.check_file(&hash()?),
            TERMS => index::position(key).map(drop),
            EXPIRIES => require_valid_key(parse_expiry_key(key).is_some()),
            // The key is a file's digest followed by a record's commitment.
            REFERENCES => require_valid_key(key.len() == 64),
            DELIVERIES => decode::<DeliveryEntry>(table, value).map(drop),
            PENDING_ACKS => decode::<DeliveryAck>(table, value).map(drop),
            UNDECLARED_ERASURES => decode::<(RecordRef, Option<u64>)>(table, value).map(drop),
            READS => decode::<UnreportedReads>(table, value).map(drop),
            // A key of 8 bytes is the end time of a reporting period, and its value is the root
            // hash of that period. A longer key holds the access report for one owner.
            REPORTS if key.len() == 8 => decode::<Hash>(table, value).map(drop),
            REPORTS => decode::<ProvenAccessReport>(table, value).map(drop),
            REPORT_PROGRESS => decode::<ReportProgress>(table, value).map(drop),
            RECEIVED_REPORTS => decode::<ReceivedReport>(table, value).map(drop),
            READERS => decode::<ReportedReads>(table, value).map(drop),
            WITHHELD_FIELDS => decode::<Vec<String>>(table, value).map(drop),
            ARRIVALS => decode::<Arrival>(table, value).map(drop),
            PROPOSALS => decode::<Proposal>(table, value).map(drop),
            other => unreachable!("the table {other} has no check"),
        }?)
    }

    fn check_record(&self, commitment: &Hash) -> Result<(), RowDefect> {
        let Some(entry) = self.get(commitment)? else {
            return Err(RowDefect(DefectKind::Missing, "the key of this record is missing".into()));
        };
        let name = format!("{} {} of {}", entry.kind, entry.id, entry.member);
        let is_authentic = entry.commitment == *commitment && entry.matches_commitment();
        ensure(
            is_authentic,
            DefectKind::Damaged,
            &format!("{name} does not match its commitment"),
        )?;
        let index_rows = self.index_keys(&entry).map(|key| (TERMS, key));
        let files = entry.files.iter().map(|file| (REFERENCES, reference_key(file, commitment)));
        let expiries =
            entry.keep_until_ms.map(|end_ms| (EXPIRIES, super::expiry_key(end_ms, commitment)));
        for (table, key) in index_rows.chain(files).chain(expiries) {
            if !self.contains(table, &key)? {
                let detail = format!("the table {table} is missing an entry for {name}");
                return Err(RowDefect(DefectKind::Unindexed, detail));
            }
        }
        Ok(())
    }

    fn check_file(&self, digest: &Hash) -> Result<(), RowDefect> {
        let mut hasher = Sha256::new();
        let mut index = 0;
        while let Some(chunk) = self.chunk(digest, index)? {
            hasher.update(chunk);
            index += 1;
        }
        // Only a complete file can be compared with its digest.
        let is_partial = self.file_state(digest)?.is_none_or(|it| !it.complete);
        let is_acceptable = is_partial || hasher.finalize()[..] == digest.as_bytes()[..];
        ensure(is_acceptable, DefectKind::Damaged, "the file does not match its digest")
    }

    fn contains(&self, table: &str, key: &[u8]) -> Result<bool, VaultError> {
        Ok(self.db.get_pinned_cf(self.table(table), key)?.is_some())
    }
}
