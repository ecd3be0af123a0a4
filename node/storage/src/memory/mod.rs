//! In-memory replacements for a RocksDB instance and for its directory, for simulation and tests.
//!
//! [`MemoryDisk`] distinguishes written batches from synced batches. A simulated power failure thus
//! loses exactly what a real one can: any suffix of the batches since the last sync. Batches are
//! atomic, because RocksDB drops a torn record of its write-ahead log. A test can also make all
//! writes fail from a chosen write onwards, or flip a stored bit.

mod volume;

use std::{collections::BTreeMap, mem, ops::Bound, sync::Arc};

use parking_lot::Mutex;

pub use volume::MemoryVolume;

use crate::{
    engine::{
        Batch, DatabaseMetrics, Durability, Engine, EngineSnapshot, Op, Pair, Pairs, Scan, Table,
    },
    error::StorageError,
};

/// Shared bytes, so that a copied table shares its rows.
type Bytes = Arc<[u8]>;
type Rows = BTreeMap<Bytes, Bytes>;

/// One database's tables. Cloning is cheap; writing copies the tables that a clone still shares.
#[derive(Clone, Default)]
struct Contents {
    tables: BTreeMap<Table, Arc<Rows>>,
}

/// The undo log of a batch: the changed rows with their previous values, oldest first.
type Undo = Vec<(Table, Bytes, Option<Bytes>)>;

impl Contents {
    fn apply(&mut self, batch: &Batch) -> Undo {
        let mut undo = Undo::new();
        for op in &batch.ops {
            match op {
                Op::Put(table, key, value) => self.set(*table, key, Some(value), &mut undo),
                Op::Delete(table, key) => self.set(*table, key, None, &mut undo),
                Op::DeleteRange(table, from, to) => {
                    let range = self.table(*table).range(Bytes::from(&from[..])..);
                    let range = range.take_while(|(key, _)| key[..] < to[..]);
                    let keys: Vec<Bytes> = range.map(|(key, _)| key.clone()).collect();
                    keys.iter().for_each(|key| self.set(*table, key, None, &mut undo));
                }
            }
        }
        undo
    }

    fn set(&mut self, table: Table, key: &[u8], value: Option<&Vec<u8>>, undo: &mut Undo) {
        let key = Bytes::from(key);
        let rows = self.table(table);
        let previous_value = match value {
            Some(value) => rows.insert(key.clone(), Bytes::from(&value[..])),
            None => rows.remove(&key),
        };
        undo.push((table, key, previous_value));
    }

    fn revert(&mut self, undo: Undo) {
        for (table, key, previous_value) in undo.into_iter().rev() {
            match previous_value {
                Some(value) => self.table(table).insert(key, value),
                None => self.table(table).remove(&key),
            };
        }
    }

    fn table(&mut self, table: Table) -> &mut Rows {
        Arc::make_mut(self.tables.entry(table).or_default())
    }
}

#[derive(Default)]
struct Disk {
    /// The contents that readers see, including unsynced writes.
    current: Contents,
    /// Undo logs of the unsynced writes, oldest first.
    pending: Vec<Undo>,
}

/// The settings for injected write failures.
#[derive(Default)]
struct Faults {
    /// Number of writes that will still succeed; `None` for no limit.
    writes_left: Option<u64>,
}

/// Fault settings shared by everything that fails together: one disk, or all disks and files of a
/// volume.
type SharedFaults = Arc<Mutex<Faults>>;

impl Faults {
    /// Counts one write, and fails if no writes are left.
    fn consume_write(&mut self) -> Result<(), StorageError> {
        match &mut self.writes_left {
            None => Ok(()),
            Some(0) => Err(StorageError::Io("injected failure".into())),
            Some(left) => {
                *left -= 1;
                Ok(())
            }
        }
    }
}

/// The simulated disk of one database. Clones share the same disk. It outlives the stores that are
/// opened on it, as a real disk outlives a process.
#[derive(Clone, Default)]
pub struct MemoryDisk {
    disk: Arc<Mutex<Disk>>,
    faults: SharedFaults,
}

impl MemoryDisk {
    /// An empty disk.
    pub fn new() -> MemoryDisk {
        MemoryDisk::default()
    }

    fn with_shared_faults(faults: &SharedFaults) -> MemoryDisk {
        MemoryDisk { disk: Arc::default(), faults: faults.clone() }
    }

    /// Returns the number of unsynced writes, which a power failure could lose.
    pub fn pending_writes(&self) -> usize {
        self.disk.lock().pending.len()
    }

    /// Simulates a power failure. The oldest `survivors` pending writes are kept, and the rest are
    /// lost. Any open store must be reopened afterwards. Also ends injected write failures.
    pub fn crash(&self, survivors: usize) {
        let mut disk = self.disk.lock();
        let surviving_writes = survivors.min(disk.pending.len());
        for undo in disk.pending.split_off(surviving_writes).into_iter().rev() {
            disk.current.revert(undo);
        }
        disk.pending.clear();
        self.faults.lock().writes_left = None;
    }

    /// From now on every write and sync fails, until a [`crash`](MemoryDisk::crash).
    pub fn fail_writes(&self) {
        self.faults.lock().writes_left = Some(0);
    }

    /// Flips one bit of one stored value. `row` and `bit` wrap around. Returns `false` if the disk
    /// is empty.
    pub fn flip_bit(&self, row: usize, bit: usize) -> bool {
        let mut disk = self.disk.lock();
        let sizes = disk.current.tables.iter().map(|(table, rows)| (*table, rows.len()));
        let sizes: Vec<(Table, usize)> = sizes.collect();
        let rows: usize = sizes.iter().map(|(_, rows)| rows).sum();
        if rows == 0 {
            return false;
        }
        let mut row = row % rows;
        for (table, rows) in sizes {
            if row < rows {
                let value = disk.current.table(table).values_mut().nth(row);
                let value = value.expect("the row index is less than the table's length");
                let mut bytes = value.to_vec();
                let bit = bit % (bytes.len() * 8);
                bytes[bit / 8] ^= 1 << (bit % 8);
                *value = bytes.into();
                return true;
            }
            row -= rows;
        }
        false
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.disk.lock().current.tables.values().all(|table| table.is_empty())
    }
}

impl Engine for MemoryDisk {
    fn copy_to(&self, _: &std::path::Path) -> Result<(), StorageError> {
        Err(StorageError::Io("a simulated disk has no files to copy".into()))
    }

    fn metrics(&self) -> DatabaseMetrics {
        DatabaseMetrics::default()
    }

    fn write(&self, batch: Batch, durability: Durability) -> Result<(), StorageError> {
        self.faults.lock().consume_write()?;
        let mut disk = self.disk.lock();
        let undo = disk.current.apply(&batch);
        match durability {
            Durability::Buffered => disk.pending.push(undo),
            Durability::Synced => disk.pending.clear(),
        }
        Ok(())
    }

    fn sync(&self) -> Result<(), StorageError> {
        self.faults.lock().consume_write()?;
        mem::take(&mut self.disk.lock().pending);
        Ok(())
    }

    fn view(&self) -> Arc<dyn EngineSnapshot> {
        Arc::new(self.disk.lock().current.clone())
    }

    fn has_live_views(&self) -> bool {
        // A view is an independent copy, so it does not keep the database open.
        false
    }

    fn copies_on_write(&self) -> bool {
        true
    }
}

fn pair((key, value): (&Bytes, &Bytes)) -> Pair {
    (key.to_vec(), value.to_vec())
}

impl EngineSnapshot for Contents {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        Ok(self.tables.get(&table).and_then(|table| table.get(key)).map(|value| value.to_vec()))
    }

    fn get_many(&self, table: Table, keys: &[&[u8]]) -> Result<Vec<Option<Vec<u8>>>, StorageError> {
        keys.iter().map(|key| self.get(table, key)).collect()
    }

    fn descend<'a>(&'a self, table: Table, key: &[u8]) -> Pairs<'a> {
        let up_to = (Bound::Unbounded, Bound::Included(key));
        let rows = self.tables.get(&table).map(|table| table.range::<[u8], _>(up_to).rev());
        Box::new(rows.into_iter().flatten().map(|row| Ok(pair(row))))
    }

    fn scan<'a>(&'a self, scan: &Scan) -> Pairs<'a> {
        let lower = Bytes::from(&scan.lower[..]);
        let upper = scan.upper.clone();
        let rows = self.tables.get(&scan.table).into_iter();
        let rows = rows.flat_map(move |table| table.range(lower.clone()..));
        let rows =
            rows.take_while(move |(key, _)| upper.as_ref().is_none_or(|end| key[..] < end[..]));
        Box::new(rows.map(|row| Ok(pair(row))))
    }
}
