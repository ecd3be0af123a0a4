//! Detection of synced writes that a RocksDB database has lost.
//!
//! # Mental model
//! RocksDB cannot distinguish a write-ahead log (WAL) that a crash has torn from one that the disk
//! has damaged. Its default recovery drops everything after the first bad record. Its strict modes
//! refuse the torn tail of an ordinary power failure, and still accept a truncated file or a
//! flipped length field.
//!
//! A [`Watermark`] therefore records, in a file beside the database, the sequence number of the
//! last synced write. [`verify`] replays the WAL read-only and refuses a database that ends below
//! the watermark.
//!
//! # Invariants
//! * The watermark is written after the sync and is not synced itself. It can lag after a power
//!   failure, but it is never ahead of what was on disk, so a crash cannot cause a refusal.
//! * [`verify`] changes no file. It must run before the database is opened for writing, which
//!   discards the WAL.
//! * [`check_headers`] or [`mark_damaged_headers`] must succeed on a database before RocksDB
//!   opens it.
//!
//! # What this crate must never depend on
//! Any other crate of ours.
#![forbid(unsafe_code)]

mod headers;

use std::{
    fs::{self, File},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use parking_lot::Mutex;
use rocksdb::{BlockBasedOptions, DB, DBRecoveryMode, Options, WriteBatch, WriteOptions};

pub use crate::headers::{check_headers, mark_damaged_headers};

/// Name of the watermark file. It holds the sequence number and its complement, each as a
/// big-endian `u64`.
const WATERMARK_FILE: &str = "SYNCED";

/// Reason why a database must not be used.
#[derive(Debug, thiserror::Error)]
pub enum VerifyError {
    /// The database ends before its last synced write.
    #[error("the write-ahead log is damaged or truncated: {0} synced operations are missing")]
    Lost(u64),
    /// A RocksDB log record has a type that none of our databases writes.
    #[error("{} has a damaged record header at byte {offset}", file.display())]
    Header {
        /// The write-ahead log or manifest.
        file: PathBuf,
        /// The position of the type in the file.
        offset: u64,
    },
    /// RocksDB cannot open the database.
    #[error(transparent)]
    Database(#[from] rocksdb::Error),
}

/// Checks that a database still has every synced write. Returns a read-only handle in which at
/// least the default table (column family) is open.
///
/// Without a valid watermark, any bad WAL record fails the check, except an incomplete last record.
///
/// # Errors
/// See [`VerifyError`].
pub fn verify(directory: &Path) -> Result<DB, VerifyError> {
    check_headers(directory)?;
    let synced_sequence = read_watermark(directory);
    let mut options = Options::default();
    options.set_max_open_files(64);
    options.set_wal_recovery_mode(match synced_sequence {
        Some(_) => DBRecoveryMode::PointInTime,
        None => DBRecoveryMode::TolerateCorruptedTailRecords,
    });
    let mut db = DB::open_for_read_only(&options, directory, false)?;
    if db.latest_sequence_number() < synced_sequence.unwrap_or(0) {
        // Try again with all tables. RocksDB skips a WAL that the opened tables no longer need,
        // although other tables might have writes in it.
        let tables = DB::list_cf(&options, directory)?;
        // If opening all tables fails, keep the first result, so that the error reports the missing
        // writes.
        db = DB::open_cf_for_read_only(&options, directory, tables, false).unwrap_or(db);
    }
    match synced_sequence.unwrap_or(0).saturating_sub(db.latest_sequence_number()) {
        0 => Ok(db),
        missing => Err(VerifyError::Lost(missing)),
    }
}

/// Returns SST options that produce files which every supported RocksDB version can read. RocksDB
/// 9 writes format 6 by default, but the release packages use RocksDB 7, which refuses that format.
pub fn portable_table_options() -> BlockBasedOptions {
    let mut blocks = BlockBasedOptions::default();
    blocks.set_format_version(5);
    blocks
}

fn read_watermark(directory: &Path) -> Option<u64> {
    let bytes = fs::read(directory.join(WATERMARK_FILE)).ok()?;
    let ([sequence, complement], []) = bytes.as_chunks() else { return None };
    let sequence = u64::from_be_bytes(*sequence);
    (u64::from_be_bytes(*complement) == !sequence).then_some(sequence)
}

/// Sequence number up to which a database is on disk.
pub struct Watermark {
    /// Absent if the file cannot be created: a database on a full disk must stay readable.
    file: Option<File>,
    sequence: Mutex<u64>,
}

impl Watermark {
    /// Sets the watermark to the end of a database that was just opened for writing.
    pub fn open(db: &DB) -> Watermark {
        let mut options = File::options();
        let file =
            options.write(true).create(true).truncate(false).open(db.path().join(WATERMARK_FILE));
        let watermark = Watermark { file: file.ok(), sequence: Mutex::new(0) };
        watermark.raise(db.latest_sequence_number());
        watermark
    }

    /// Writes a batch, syncs it, and raises the watermark.
    ///
    /// # Errors
    /// If RocksDB refuses the write.
    pub fn write_synced(&self, db: &DB, batch: WriteBatch) -> Result<(), rocksdb::Error> {
        // Read the sequence number before the write: afterwards it might include unsynced writes of
        // other threads.
        let sequence = db.latest_sequence_number() + batch.len() as u64;
        let mut options = WriteOptions::default();
        options.set_sync(true);
        db.write_opt(batch, &options)?;
        self.raise(sequence);
        Ok(())
    }

    fn raise(&self, sequence: u64) {
        let mut highest = self.sequence.lock();
        *highest = sequence.max(*highest);
        let bytes = [highest.to_be_bytes(), (!*highest).to_be_bytes()];
        if let Some(file) = &self.file {
            // Ignore errors: the batch is already on disk, and a watermark that lags is safe.
            let _ = file.write_all_at(bytes.as_flattened(), 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use tempfile::TempDir;

    use super::*;

    /// Creates and closes a database with three synced writes and an unsynced one. Returns its
    /// directory, the WAL's path, and the length of the WAL's synced part.
    fn database() -> (TempDir, PathBuf, usize) {
        let directory = tempfile::tempdir().unwrap();
        let db = DB::open_default(directory.path()).unwrap();
        let watermark = Watermark::open(&db);
        for key in ["a", "b", "c"] {
            let mut batch = WriteBatch::default();
            batch.put(key, "synced");
            watermark.write_synced(&db, batch).unwrap();
        }
        let mut files = fs::read_dir(directory.path()).unwrap().map(|entry| entry.unwrap().path());
        let wal = files
            .find(|path| path.extension().is_some_and(|extension| extension == "log"))
            .unwrap();
        let synced_length = fs::read(&wal).unwrap().len();
        db.put("d", "not synced").unwrap();
        (directory, wal, synced_length)
    }

    #[test]
    fn every_flipped_bit_of_a_synced_write_is_refused_and_a_torn_tail_is_not() {
        let (directory, wal, synced_length) = database();
        let intact = fs::read(&wal).unwrap();
        assert!(intact.len() > synced_length);
        for bit in 0..intact.len() * 8 {
            let mut bytes = intact.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            fs::write(&wal, bytes).unwrap();
            mark_damaged_headers(directory.path()).unwrap();
            assert_eq!(verify(directory.path()).is_ok(), bit / 8 >= synced_length, "bit {bit}");
        }
        for length in 0..=intact.len() {
            fs::write(&wal, &intact[..length]).unwrap();
            assert_eq!(verify(directory.path()).is_ok(), length >= synced_length, "{length} bytes");
        }
    }

    /// Returns the offset of the type byte of a block's second record.
    fn second_record_type_offset(bytes: &[u8], block: usize) -> usize {
        let start = block * 32 * 1024;
        // A header has 7 bytes: checksum (4), payload length (2) and type (1).
        start + 7 + usize::from(u16::from_le_bytes([bytes[start + 4], bytes[start + 5]])) + 6
    }

    #[test]
    fn a_recycled_record_type_is_refused_in_any_wal_block_and_in_the_manifest() {
        let directory = tempfile::tempdir().unwrap();
        let db = DB::open_default(directory.path()).unwrap();
        let watermark = Watermark::open(&db);
        for key in 0..40_u8 {
            let mut batch = WriteBatch::default();
            // Fill the values with 5, a recycled record type, which must not be mistaken for a
            // header.
            batch.put([key], [5; 1000]);
            watermark.write_synced(&db, batch).unwrap();
        }
        drop(db);
        let manifest = fs::read_to_string(directory.path().join("CURRENT")).unwrap();
        for (name, block) in [(".log", 0), (".log", 1), (manifest.trim(), 0)] {
            assert!(verify(directory.path()).is_ok());
            let mut files = fs::read_dir(directory.path()).unwrap().map(|entry| entry.unwrap());
            let path = files.find(|entry| entry.file_name().to_str().unwrap().contains(name));
            let path = path.unwrap().path();
            let intact = fs::read(&path).unwrap();
            let type_offset = second_record_type_offset(&intact, block);
            let mut bytes = intact.clone();
            bytes[type_offset] = 5;
            fs::write(&path, &bytes).unwrap();

            let Err(VerifyError::Header { file, offset }) = verify(directory.path()) else {
                panic!("{name}: the header in block {block} was not refused");
            };
            assert_eq!((&file, offset), (&path, type_offset as u64));
            assert!(fs::read(&path).unwrap() == bytes, "verify changed {name}");
            mark_damaged_headers(directory.path()).unwrap();
            let refusal = verify(directory.path());
            assert_matches!(refusal, Err(VerifyError::Lost(_) | VerifyError::Database(_)));
            fs::write(&path, intact).unwrap();
        }
    }

    #[test]
    fn without_a_valid_watermark_a_bad_checksum_is_still_refused() {
        let (directory, wal, synced_length) = database();
        fs::write(directory.path().join(WATERMARK_FILE), [0xff; 16]).unwrap();
        assert!(verify(directory.path()).is_ok());
        let mut bytes = fs::read(&wal).unwrap();
        bytes[synced_length - 1] ^= 1;
        fs::write(&wal, bytes).unwrap();
        assert_matches!(verify(directory.path()), Err(VerifyError::Database(_)));
    }
}
