//! The vault's RocksDB database, wrapped so that a write starts only if there is enough free disk
//! space.
//!
//! RocksDB recovers from a flush or a compaction that fails on a full disk, but not from a failed
//! write: the next write ends the process with an assertion in the library.

use std::{ops::Deref, path::Path};

use precinto_durability::{Watermark, portable_table_options};
use rocksdb::{
    AsColumnFamilyRef, BlockBasedOptions, DB, DBCompressionType, DEFAULT_COLUMN_FAMILY_NAME,
    LogLevel, Options, WriteBatch,
    perf::{PerfStatsLevel, set_perf_stats},
};
use rustix::fs::statvfs;

use super::{DELIVERIES, KEYS, RECORDS, TABLES, TERMS, VaultError, WITHHELD_FIELDS};

/// Free disk space that must remain before a write starts, in bytes. It is far more than any write
/// needs. A node stops accepting records before free space falls this low, so the vault can still
/// write its bookkeeping afterwards.
const MIN_FREE_BYTES: u64 = 32 * 1024 * 1024;

/// Limit on unflushed writes, over all tables. Keys are random, so each compaction of new files
/// rewrites the whole next level: a smaller buffer multiplies that work.
const WRITE_BUFFER_BYTES: usize = 48 * 1024 * 1024;

/// Number of level-0 files that starts a compaction. It is twice RocksDB's default, because each
/// compaction rewrites the whole next level.
const LEVEL_ZERO_FILES: i32 = 8;

/// Maximum number of open files. RocksDB reopens others on demand.
const MAX_OPEN_FILES: i32 = 256;

/// Size of the Bloom filters for tables keyed by commitment or id. It gives about 1% false
/// positives.
const BLOOM_BITS_PER_KEY: f64 = 10.0;

/// The vault's RocksDB instance.
pub(super) struct Database {
    db: DB,
    /// Tracks the last synced write, so that lost writes are detected at the next start. `None` if
    /// the database is read-only.
    watermark: Option<Watermark>,
}

/// Whether a write is on disk when the call returns.
#[derive(Clone, Copy)]
pub(super) enum Durability {
    Buffered,
    Synced,
}

/// The reason why a write failed.
#[derive(Debug)]
pub(super) enum WriteError {
    /// There is not enough free disk space.
    Full,
    /// RocksDB returned an error.
    Failed(rocksdb::Error),
}

impl From<WriteError> for VaultError {
    fn from(error: WriteError) -> VaultError {
        match error {
            WriteError::Full => VaultError::Full,
            WriteError::Failed(error) => VaultError::Storage(error),
        }
    }
}

impl Deref for Database {
    type Target = DB;

    fn deref(&self) -> &DB {
        &self.db
    }
}

fn options() -> Options {
    let mut options = Options::default();
    options.set_db_write_buffer_size(WRITE_BUFFER_BYTES);
    options.set_max_open_files(MAX_OPEN_FILES);
    options.set_keep_log_file_num(2);
    // Start a new manifest at each change, and log only warnings and errors. A manifest contains
    // the first and last key of every table file that it has ever listed, and the info log contains
    // keys too. Such a key may be derived from a search term of an erased record.
    options.set_max_manifest_file_size(1);
    options.set_log_level(LogLevel::Warn);
    options
}

fn table_options(blocks: &BlockBasedOptions) -> Options {
    let mut table = Options::default();
    table.set_block_based_table_factory(blocks);
    // Set this explicitly, because RocksDB 8.4 changed the default. A vault then keeps its levels
    // whichever version opens it.
    table.set_level_compaction_dynamic_level_bytes(false);
    table
}

fn tables() -> [(&'static str, Options); TABLES.len()] {
    TABLES.map(|name| {
        let is_encrypted = [KEYS, RECORDS].contains(&name);
        let mut blocks = portable_table_options();
        if is_encrypted || [WITHHELD_FIELDS, DELIVERIES].contains(&name) {
            // Commitments and ids are random, so a file's key range never excludes a key. Only a
            // Bloom filter lets a lookup skip the file.
            blocks.set_bloom_filter(BLOOM_BITS_PER_KEY, false);
        }
        let mut table = table_options(&blocks);
        // Encrypted data does not compress.
        let compression =
            if is_encrypted { DBCompressionType::None } else { DBCompressionType::Lz4 };
        table.set_compression_type(compression);
        if is_encrypted || [WITHHELD_FIELDS, TERMS].contains(&name) {
            table.set_level_zero_file_num_compaction_trigger(LEVEL_ZERO_FILES);
        }
        (name, table)
    })
}

impl Database {
    /// Opens or creates the database. Recovery stops at the first bad record of the write-ahead
    /// log, so the caller checks for lost writes first.
    pub(super) fn open(path: &Path) -> Result<Database, rocksdb::Error> {
        let mut options = options();
        options.create_if_missing(true);
        options.create_missing_column_families(true);
        let default = (DEFAULT_COLUMN_FAMILY_NAME, table_options(&portable_table_options()));
        let tables = tables().into_iter().chain([default]);
        let db = DB::open_cf_with_opts(&options, path, tables)?;
        Ok(Database { watermark: Some(Watermark::open(&db)), db })
    }

    pub(super) fn open_read_only(path: &Path) -> Result<Database, rocksdb::Error> {
        let db = DB::open_cf_with_opts_for_read_only(&options(), path, tables(), false)?;
        Ok(Database { db, watermark: None })
    }

    /// Checks that there is enough free disk space for a write. Succeeds if the file system does
    /// not report its free space.
    pub(super) fn check_space(&self) -> Result<(), WriteError> {
        let free_bytes =
            statvfs(self.db.path()).map_or(u64::MAX, |it| it.f_bavail.saturating_mul(it.f_frsize));
        if free_bytes < MIN_FREE_BYTES { Err(WriteError::Full) } else { Ok(()) }
    }

    pub(super) fn write(&self, batch: WriteBatch) -> Result<(), WriteError> {
        self.write_opt(batch, Durability::Buffered)
    }

    pub(super) fn write_opt(
        &self,
        batch: WriteBatch,
        durability: Durability,
    ) -> Result<(), WriteError> {
        self.check_space()?;
        // RocksDB otherwise counts every key comparison, and nothing reads that count.
        set_perf_stats(PerfStatsLevel::Disable);
        let written = match (durability, &self.watermark) {
            (Durability::Synced, Some(watermark)) => watermark.write_synced(&self.db, batch),
            _ => self.db.write(batch),
        };
        written.map_err(WriteError::Failed)
    }

    pub(super) fn put_opt(
        &self,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
        durability: Durability,
    ) -> Result<(), WriteError> {
        let mut batch = WriteBatch::default();
        batch.put(key, value);
        self.write_opt(batch, durability)
    }

    #[cfg(test)]
    pub(super) fn put_cf(
        &self,
        table: &impl AsColumnFamilyRef,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
    ) -> Result<(), WriteError> {
        self.put_cf_opt(table, key, value, Durability::Buffered)
    }

    pub(super) fn put_cf_opt(
        &self,
        table: &impl AsColumnFamilyRef,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
        durability: Durability,
    ) -> Result<(), WriteError> {
        let mut batch = WriteBatch::default();
        batch.put_cf(table, key, value);
        self.write_opt(batch, durability)
    }

    pub(super) fn delete_cf(
        &self,
        table: &impl AsColumnFamilyRef,
        key: impl AsRef<[u8]>,
    ) -> Result<(), WriteError> {
        self.delete_cf_opt(table, key, Durability::Buffered)
    }

    pub(super) fn delete_cf_opt(
        &self,
        table: &impl AsColumnFamilyRef,
        key: impl AsRef<[u8]>,
        durability: Durability,
    ) -> Result<(), WriteError> {
        let mut batch = WriteBatch::default();
        batch.delete_cf(table, key);
        self.write_opt(batch, durability)
    }
}
