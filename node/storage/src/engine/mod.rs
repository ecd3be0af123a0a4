//! The storage engine abstraction: ordered tables, atomic batches and consistent views.
//!
//! The two engines are [`RocksEngine`](rocks::RocksEngine) and
//! [`MemoryDisk`](crate::memory::MemoryDisk). All code above them is shared, so the simulated store
//! differs from the real store only in its engine.

pub(crate) mod options;
pub(crate) mod rocks;
pub(crate) mod value;

use std::{
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use crate::error::StorageError;

/// A table: a RocksDB column family. Value checksums include the discriminant, so the meaning of a
/// discriminant must never change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Table {
    /// Raft index -> term and payload.
    RaftEntries = 0,
    /// The Raft log's identity, hard state and start, and the snapshot that is being installed.
    RaftMeta = 1,
    /// The ledger's identity, its head, and the checkpoint that this node signed last.
    Meta = 2,
    /// State key -> value of a plain entry.
    State = 3,
    /// State key -> entry count and Merkle frontier of a record log (an append-only list).
    RecordLogs = 4,
    /// State key, index -> entry of a record log.
    RecordEntries = 5,
    /// Height -> block.
    Blocks = 6,
    /// Height -> summary.
    Summaries = 7,
    /// Pages of the leaves of the ledger's Merkle log.
    Leaves = 8,
    /// Level -> pages of the hashes of the Merkle log's complete subtrees.
    LogNodes = 9,
    /// Height -> pages of outcomes, in item order.
    Outcomes = 10,
    /// Transaction id -> height and index.
    Transactions = 11,
    /// Height -> pages of events.
    Events = 12,
    /// Node id, Merkle log size -> signed checkpoint.
    Checkpoints = 13,
    /// Sequence number -> evidence against a node.
    Evidence = 14,
}

/// A key and its value.
pub(crate) type Pair = (Vec<u8>, Vec<u8>);

/// Pairs in ascending or descending key order, read as the iterator advances.
pub(crate) type Pairs<'a> = Box<dyn Iterator<Item = Result<Pair, StorageError>> + Send + 'a>;

/// A key with its value, which may be damaged.
pub(crate) struct Row {
    pub(crate) key: Vec<u8>,
    pub(crate) body: Result<Vec<u8>, StorageError>,
}

/// Rows in key order, read as the iterator advances.
pub(crate) type Rows<'a> = Box<dyn Iterator<Item = Result<Row, StorageError>> + Send + 'a>;

/// A change within a [`Batch`].
#[derive(Clone, Debug)]
pub(crate) enum Op {
    /// Sets a key's value. The value includes its envelope (format version and checksum).
    Put(Table, Vec<u8>, Vec<u8>),
    /// Removes a key, if it is there.
    Delete(Table, Vec<u8>),
    /// Removes the keys from the first key (inclusive) to the second (exclusive).
    DeleteRange(Table, Vec<u8>, Vec<u8>),
}

/// Changes that are applied atomically and in order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Batch {
    pub(crate) ops: Vec<Op>,
}

impl Batch {
    pub(crate) fn put(&mut self, table: Table, key: impl Into<Vec<u8>>, body: &[u8]) {
        let key = key.into();
        let value = value::wrap(table, &key, body);
        self.ops.push(Op::Put(table, key, value));
    }

    pub(crate) fn delete(&mut self, table: Table, key: impl Into<Vec<u8>>) {
        self.ops.push(Op::Delete(table, key.into()));
    }

    pub(crate) fn delete_range(
        &mut self,
        table: Table,
        from: impl Into<Vec<u8>>,
        to: impl Into<Vec<u8>>,
    ) {
        self.ops.push(Op::DeleteRange(table, from.into(), to.into()));
    }
}

/// The point at which a write is safe from a power failure. Both kinds of write survive a process
/// crash.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Durability {
    /// Durable after the next synced write or [`Engine::sync`].
    Buffered,
    /// Durable when the call returns, together with all earlier writes.
    Synced,
}

/// A range of keys to read; `upper` is exclusive. `bulk` reads do not fill RocksDB's block cache,
/// so that reading a whole table does not evict the data that queries use.
pub(crate) struct Scan {
    pub(crate) table: Table,
    pub(crate) lower: Vec<u8>,
    pub(crate) upper: Option<Vec<u8>>,
    pub(crate) bulk: bool,
}

/// A backend that stores the tables.
pub(crate) trait Engine: Send + Sync {
    fn write(&self, batch: Batch, durability: Durability) -> Result<(), StorageError>;
    fn sync(&self) -> Result<(), StorageError>;
    fn view(&self) -> Arc<dyn EngineSnapshot>;
    fn metrics(&self) -> DatabaseMetrics;
    /// Writes a consistent copy to a new directory.
    fn copy_to(&self, to: &Path) -> Result<(), StorageError>;
    /// Whether a live view keeps the database open.
    fn has_live_views(&self) -> bool;
    /// Whether a write must copy the tables while a view of them exists.
    fn copies_on_write(&self) -> bool;
}

/// Operational metrics of a database.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct DatabaseMetrics {
    /// Total size of the SST files in bytes, excluding the write-ahead log.
    pub bytes: u64,
    /// Whether writes are held back because compaction is behind.
    pub write_stalled: bool,
}

/// A consistent snapshot of the tables. Values include their envelope.
pub(crate) trait EngineSnapshot: Send + Sync {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError>;
    fn get_many(&self, table: Table, keys: &[&[u8]]) -> Result<Vec<Option<Vec<u8>>>, StorageError>;
    /// Iterates over the pairs in descending key order, starting at the greatest key `<= key`.
    fn descend<'a>(&'a self, table: Table, key: &[u8]) -> Pairs<'a>;
    fn scan<'a>(&'a self, scan: &Scan) -> Pairs<'a>;
}

/// An engine that refuses all writes after one write has failed.
#[derive(Clone)]
pub(crate) struct Store {
    engine: Arc<dyn Engine>,
    writes_disabled: Arc<AtomicBool>,
}

impl Store {
    pub(crate) fn new(engine: impl Engine + 'static) -> Store {
        Store { engine: Arc::new(engine), writes_disabled: Arc::new(AtomicBool::new(false)) }
    }

    pub(crate) fn write(&self, batch: Batch, durability: Durability) -> Result<(), StorageError> {
        self.write_if_enabled(|engine| engine.write(batch, durability))
    }

    pub(crate) fn sync(&self) -> Result<(), StorageError> {
        self.write_if_enabled(|engine| engine.sync())
    }

    /// Makes all later writes fail.
    pub(crate) fn disable_writes(&self) {
        self.writes_disabled.store(true, Ordering::SeqCst);
    }

    /// Runs `write` unless an earlier write failed. There is no retry, because after a failed fsync
    /// the kernel may report success for the next one although the data is lost.
    fn write_if_enabled(
        &self,
        write: impl FnOnce(&dyn Engine) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        if self.writes_disabled.load(Ordering::SeqCst) {
            return Err(StorageError::WritesDisabled);
        }
        let result = write(&*self.engine);
        if result.is_err() {
            self.disable_writes();
        }
        result
    }

    pub(crate) fn copy_to(&self, to: &Path) -> Result<(), StorageError> {
        self.engine.copy_to(to)
    }

    pub(crate) fn metrics(&self) -> DatabaseMetrics {
        self.engine.metrics()
    }

    /// Whether a write must copy the tables while a view of them exists.
    pub(crate) fn copies_on_write(&self) -> bool {
        self.engine.copies_on_write()
    }

    /// Whether dropping this handle closes the database.
    pub(crate) fn is_last_handle(&self) -> bool {
        Arc::strong_count(&self.engine) == 1 && !self.engine.has_live_views()
    }

    pub(crate) fn view(&self) -> View {
        View { snapshot: self.engine.view() }
    }
}

/// A consistent view that verifies each value's checksum and removes its envelope.
#[derive(Clone)]
pub(crate) struct View {
    snapshot: Arc<dyn EngineSnapshot>,
}

impl View {
    pub(crate) fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let wrapped = self.snapshot.get(table, key)?;
        wrapped.map(|value| value::unwrap_checked(table, key, value)).transpose()
    }

    /// Returns the values of `keys`, in the same order. This is cheaper than one read for each key.
    pub(crate) fn get_many(
        &self,
        table: Table,
        keys: &[&[u8]],
    ) -> Result<Vec<Option<Vec<u8>>>, StorageError> {
        let wrapped = self.snapshot.get_many(table, keys)?;
        keys.iter()
            .zip(wrapped)
            .map(|(key, value)| {
                value.map(|value| value::unwrap_checked(table, key, value)).transpose()
            })
            .collect()
    }

    /// The pair with the greatest key that is not above `key`.
    pub(crate) fn floor(&self, table: Table, key: &[u8]) -> Result<Option<Pair>, StorageError> {
        self.descend(table, key).next().transpose()
    }

    /// Iterates over the pairs in descending key order, starting at the greatest key `<= key`.
    pub(crate) fn descend(&self, table: Table, key: &[u8]) -> Pairs<'_> {
        Box::new(self.snapshot.descend(table, key).map(move |pair| unwrap_pair(table, pair?)))
    }

    /// Returns the pairs from `lower` up to the exclusive bound `upper`, or to the table's end.
    pub(crate) fn scan(&self, table: Table, lower: Vec<u8>, upper: Option<Vec<u8>>) -> Pairs<'_> {
        self.scan_unwrapped(&Scan { table, lower, upper, bulk: false })
    }

    /// Returns all pairs of the table, without filling the block cache.
    pub(crate) fn scan_all(&self, table: Table) -> Pairs<'_> {
        self.scan_unwrapped(&Scan { table, lower: Vec::new(), upper: None, bulk: true })
    }

    /// Returns the rows from `lower` up to the exclusive bound `upper`. Each row has its own
    /// result, so a damaged value does not end the scan. An error of the iterator itself does end
    /// it, because the later rows cannot be read.
    pub(crate) fn rows(&self, table: Table, lower: Vec<u8>, upper: Option<Vec<u8>>) -> Rows<'_> {
        let scan = Scan { table, lower, upper, bulk: true };
        Box::new(self.snapshot.scan(&scan).map(move |pair| {
            let (key, wrapped) = pair?;
            let body = value::unwrap_checked(table, &key, wrapped);
            Ok(Row { key, body })
        }))
    }

    fn scan_unwrapped(&self, scan: &Scan) -> Pairs<'_> {
        let table = scan.table;
        Box::new(self.snapshot.scan(scan).map(move |pair| unwrap_pair(table, pair?)))
    }
}

fn unwrap_pair(table: Table, (key, value): Pair) -> Result<Pair, StorageError> {
    let body = value::unwrap_checked(table, &key, value)?;
    Ok((key, body))
}
