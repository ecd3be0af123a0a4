//! The on-disk engine, which uses RocksDB.

use std::{path::Path, sync::Arc};

use precinto_durability::{VerifyError, Watermark, check_headers, mark_damaged_headers};
use rocksdb::{
    ColumnFamily, DB, Direction, IteratorMode, ReadOptions, Snapshot, WriteBatch, WriteOptions,
    checkpoint::Checkpoint,
    perf::{PerfStatsLevel, set_perf_stats},
};

use super::{
    Batch, DatabaseMetrics, Durability, Engine, EngineSnapshot, Op, Pairs, Scan, Table, options,
};
use crate::error::StorageError;

/// Text in the I/O error that RocksDB returns when a database is open elsewhere. RocksDB has no
/// separate error kind for this case.
const LOCK_ERROR_TEXT: &str = "/LOCK: ";

/// A RocksDB database with one column family per table.
pub(crate) struct RocksEngine {
    db: Arc<DB>,
    tables: &'static [Table],
    /// Detects the loss of synced writes. Only the Raft log needs this, because a ledger recovers
    /// its newest writes from the Raft log.
    watermark: Option<Watermark>,
}

impl RocksEngine {
    /// Creates a database in a directory that holds none.
    pub(crate) fn create(
        path: &Path,
        tables: &'static [Table],
    ) -> Result<RocksEngine, StorageError> {
        if exists(path)? {
            return Err(StorageError::Exists { path: path.into() });
        }
        Self::open_or_create(path, tables, true)
    }

    /// Opens an existing database, and creates any missing tables that come after
    /// [`options::LAST_REQUIRED_TABLE`]. RocksDB refuses a database that is open elsewhere.
    pub(crate) fn open(path: &Path, tables: &'static [Table]) -> Result<RocksEngine, StorageError> {
        Self::open_requiring(path, tables, options::LAST_REQUIRED_TABLE)
    }

    /// Opens an existing database that must contain all of `tables` up to `last_required`.
    pub(crate) fn open_requiring(
        path: &Path,
        tables: &'static [Table],
        last_required: Table,
    ) -> Result<RocksEngine, StorageError> {
        if !exists(path)? {
            return Err(StorageError::Missing { path: path.into() });
        }
        mark_damaged_headers(path).map_err(|error| to_storage_error(tables, error))?;
        let existing_tables = DB::list_cf(&options::database(false), path)?;
        let is_absent = |table: Table| !existing_tables.iter().any(|name| name == table.name());
        if let Some(missing_table) =
            tables.iter().find(|&&table| table <= last_required && is_absent(table))
        {
            return Err(StorageError::Corrupt {
                table: missing_table.name(),
                key: "?".into(),
                reason: format!("the table is missing from {}", path.display()),
            });
        }
        if is_raft_log(tables) {
            // Try twice, because a running node may delete a file during the first attempt.
            let verify = || precinto_durability::verify(path);
            verify().or_else(|_| verify()).map_err(|error| to_storage_error(tables, error))?;
        }
        Self::open_or_create(path, tables, false)
    }

    /// Opens a database without changing or locking it. No process may be writing to it.
    pub(crate) fn open_read_only(
        path: &Path,
        tables: &'static [Table],
    ) -> Result<RocksEngine, StorageError> {
        if !exists(path)? {
            return Err(StorageError::Missing { path: path.into() });
        }
        check_headers(path).map_err(|error| to_storage_error(tables, error))?;
        let families = tables.iter().map(|table| table.descriptor());
        let db =
            DB::open_cf_descriptors_read_only(&options::database(false), path, families, false)?;
        Ok(RocksEngine { db: Arc::new(db), tables, watermark: None })
    }

    fn open_or_create(
        path: &Path,
        tables: &'static [Table],
        create: bool,
    ) -> Result<RocksEngine, StorageError> {
        let families = tables.iter().map(|table| table.descriptor());
        let mut database = options::database(create);
        if is_raft_log(tables) {
            database.set_db_write_buffer_size(options::RAFT_WRITE_BUFFER_BYTES);
        }
        let opened = DB::open_cf_descriptors(&database, path, families);
        let db = opened.map_err(|error| match error.kind() {
            rocksdb::ErrorKind::IOError
                if error.as_ref().contains(LOCK_ERROR_TEXT)
                    && !error.as_ref().contains(crate::error::PERMISSION_DENIED) =>
            {
                StorageError::InUse { path: path.into() }
            }
            _ => error.into(),
        })?;
        let watermark = is_raft_log(tables).then(|| Watermark::open(&db));
        Ok(RocksEngine { db: Arc::new(db), tables, watermark })
    }
}

/// Converts a verification error. Damage to a whole database is attributed to its first table.
fn to_storage_error(tables: &[Table], error: VerifyError) -> StorageError {
    match error {
        VerifyError::Database(error) => error.into(),
        damage => StorageError::corrupt(tables[0].name(), &[], damage.to_string()),
    }
}

fn is_raft_log(tables: &[Table]) -> bool {
    tables.contains(&Table::RaftEntries)
}

/// Whether `path` holds a database. Checks for the file `CURRENT`, which RocksDB creates last.
pub(crate) fn exists(path: &Path) -> Result<bool, StorageError> {
    let exists = path.join("CURRENT").try_exists();
    exists.map_err(|error| StorageError::Io(format!("{}: {error}", path.display())))
}

fn column_family(db: &DB, table: Table) -> &ColumnFamily {
    db.cf_handle(table.name()).expect("a store reads and writes only the tables it was opened with")
}

/// Turns off RocksDB's performance counters for the calling thread. By default, RocksDB counts
/// every key comparison.
fn disable_perf_counters() {
    set_perf_stats(PerfStatsLevel::Disable);
}

impl Engine for RocksEngine {
    fn write(&self, batch: Batch, durability: Durability) -> Result<(), StorageError> {
        let mut writes = WriteBatch::default();
        for op in batch.ops {
            match op {
                Op::Put(table, key, value) => {
                    writes.put_cf(column_family(&self.db, table), key, value)
                }
                Op::Delete(table, key) => writes.delete_cf(column_family(&self.db, table), key),
                Op::DeleteRange(table, from, to) => {
                    writes.delete_range_cf(column_family(&self.db, table), from, to);
                }
            }
        }
        disable_perf_counters();
        if let (Some(watermark), Durability::Synced) = (&self.watermark, durability) {
            return Ok(watermark.write_synced(&self.db, writes)?);
        }
        let mut options = WriteOptions::default();
        options.set_sync(durability == Durability::Synced);
        Ok(self.db.write_opt(writes, &options)?)
    }

    fn sync(&self) -> Result<(), StorageError> {
        Ok(self.db.flush_wal(true)?)
    }

    /// Counts an unavailable property as 0, because reading metrics must never stop a node.
    fn metrics(&self) -> DatabaseMetrics {
        let property = |table: &Table, name| {
            let value = self.db.property_int_value_cf(column_family(&self.db, *table), name);
            value.ok().flatten().unwrap_or(0)
        };
        let sum = |name| -> u64 { self.tables.iter().map(|table| property(table, name)).sum() };
        DatabaseMetrics {
            bytes: sum("rocksdb.total-sst-files-size"),
            write_stalled: sum("rocksdb.is-write-stopped") > 0
                || sum("rocksdb.actual-delayed-write-rate") > 0,
        }
    }

    fn copy_to(&self, to: &Path) -> Result<(), StorageError> {
        // A RocksDB checkpoint is a copy of the database, unrelated to the ledger's checkpoints.
        Ok(Checkpoint::new(&*self.db)?.create_checkpoint(to)?)
    }

    fn has_live_views(&self) -> bool {
        Arc::strong_count(&self.db) > 1
    }

    fn copies_on_write(&self) -> bool {
        false
    }

    fn view(&self) -> Arc<dyn EngineSnapshot> {
        let snapshot = self.db.snapshot();
        // SAFETY: the snapshot borrows the database behind the `Arc`, whose address is stable.
        // `RocksView` keeps that `Arc` and drops it after the snapshot (fields drop in order of
        // declaration), so the borrow never outlives the database. The extended lifetime does not
        // escape, because everything that `RocksView` returns borrows from the `RocksView`.
        let snapshot = unsafe { std::mem::transmute::<Snapshot<'_>, Snapshot<'static>>(snapshot) };
        Arc::new(RocksView { snapshot, db: Arc::clone(&self.db) })
    }
}

/// A RocksDB snapshot together with its database. `snapshot` must be declared first, so that it is
/// dropped before `db`.
struct RocksView {
    snapshot: Snapshot<'static>,
    db: Arc<DB>,
}

impl EngineSnapshot for RocksView {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        disable_perf_counters();
        Ok(self.snapshot.get_cf(column_family(&self.db, table), key)?)
    }

    fn get_many(&self, table: Table, keys: &[&[u8]]) -> Result<Vec<Option<Vec<u8>>>, StorageError> {
        disable_perf_counters();
        let family = column_family(&self.db, table);
        let values = self.snapshot.multi_get_cf(keys.iter().map(|key| (family, key)));
        values.into_iter().map(|value| Ok(value?)).collect()
    }

    fn descend<'a>(&'a self, table: Table, key: &[u8]) -> Pairs<'a> {
        disable_perf_counters();
        let mut iterator = self.snapshot.raw_iterator_cf(column_family(&self.db, table));
        iterator.seek_for_prev(key);
        // Step back only when the caller requests another pair: most callers take one.
        let mut is_first = true;
        Box::new(std::iter::from_fn(move || {
            if !std::mem::take(&mut is_first) {
                iterator.valid().then(|| iterator.prev())?;
            }
            let pair = || iterator.item().map(|(key, value)| (key.to_vec(), value.to_vec()));
            iterator.status().map(|()| pair()).map_err(StorageError::from).transpose()
        }))
    }

    fn scan<'a>(&'a self, scan: &Scan) -> Pairs<'a> {
        disable_perf_counters();
        let mut options = ReadOptions::default();
        options.fill_cache(!scan.bulk);
        if let Some(upper) = &scan.upper {
            options.set_iterate_upper_bound(upper.as_slice());
        }
        let from = IteratorMode::From(&scan.lower, Direction::Forward);
        let pairs =
            self.snapshot.iterator_cf_opt(column_family(&self.db, scan.table), options, from);
        Box::new(pairs.map(|pair| {
            let (key, value) = pair?;
            Ok((key.into_vec(), value.into_vec()))
        }))
    }
}
