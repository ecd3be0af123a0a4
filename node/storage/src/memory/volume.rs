//! The in-memory replacement for a channel's directory.

use std::{collections::BTreeMap, fmt, io, path::Path, sync::Arc};

use parking_lot::{Mutex, MutexGuard};

use super::{MemoryDisk, SharedFaults};
use crate::{
    engine::{Store, Table},
    error::StorageError,
    raft_log::memory_path,
    volume::Volume,
};

#[derive(Default)]
struct DirectoryEntries {
    files: BTreeMap<String, Vec<u8>>,
    disks: BTreeMap<String, MemoryDisk>,
}

/// The simulated directory of a channel, with a [`MemoryDisk`] for each database in it. Clones
/// share the same directory, which outlives the simulated processes. Injected failures affect all
/// its disks and files together.
#[derive(Clone, Default)]
pub struct MemoryVolume {
    entries: Arc<Mutex<DirectoryEntries>>,
    faults: SharedFaults,
}

impl MemoryVolume {
    /// An empty directory.
    pub fn new() -> MemoryVolume {
        MemoryVolume::default()
    }

    /// Whether the directory has no files and no databases.
    pub fn is_empty(&self) -> bool {
        let entries = self.entries.lock();
        entries.files.is_empty() && entries.disks.is_empty()
    }

    /// Returns the number of unsynced writes, which a power failure could lose.
    pub fn pending_writes(&self) -> usize {
        self.entries.lock().disks.values().map(MemoryDisk::pending_writes).sum()
    }

    /// Simulates a power failure. For each database, `survivors` receives the number of pending
    /// writes, and returns how many of the oldest survive. Also ends injected write failures.
    pub fn crash(&self, mut survivors: impl FnMut(usize) -> usize) {
        for disk in self.entries.lock().disks.values() {
            disk.crash(survivors(disk.pending_writes()));
        }
        self.stop_failing();
    }

    /// Lets the next `writes` operations succeed. Every later write, sync or change of a directory
    /// entry fails, until a [`crash`](MemoryVolume::crash) or
    /// [`stop_failing`](MemoryVolume::stop_failing).
    pub fn fail_writes_after(&self, writes: u64) {
        self.faults.lock().writes_left = Some(writes);
    }

    /// Ends [`fail_writes_after`](MemoryVolume::fail_writes_after). Unsynced writes stay unsynced.
    pub fn stop_failing(&self) {
        self.faults.lock().writes_left = None;
    }

    /// Flips one bit of one value in one database. `database`, `row` and `bit` wrap around. Returns
    /// `false` if that database is empty, or if there is none.
    pub fn flip_bit(&self, database: usize, row: usize, bit: usize) -> bool {
        let entries = self.entries.lock();
        let count = entries.disks.len().max(1);
        entries.disks.values().nth(database % count).is_some_and(|disk| disk.flip_bit(row, bit))
    }

    /// Locks the directory entries for a change, or returns an injected failure.
    fn lock_for_change(&self) -> io::Result<MutexGuard<'_, DirectoryEntries>> {
        self.faults.lock().consume_write().map_err(io::Error::other)?;
        Ok(self.entries.lock())
    }
}

impl fmt::Debug for MemoryVolume {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let entries = self.entries.lock();
        f.debug_set().entries(entries.files.keys()).entries(entries.disks.keys()).finish()
    }
}

impl Volume for MemoryVolume {
    fn path(&self) -> &Path {
        memory_path()
    }

    fn create(&self) -> io::Result<()> {
        Ok(())
    }

    fn exists(&self, name: &str) -> bool {
        let entries = self.entries.lock();
        entries.files.contains_key(name) || entries.disks.contains_key(name)
    }

    fn directories(&self) -> io::Result<Vec<String>> {
        Ok(self.entries.lock().disks.keys().cloned().collect())
    }

    fn read(&self, name: &str) -> io::Result<String> {
        let bytes = self.entries.lock().files.get(name).cloned().ok_or(io::ErrorKind::NotFound)?;
        String::from_utf8(bytes).map_err(io::Error::other)
    }

    fn replace(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        self.lock_for_change()?.files.insert(name.into(), bytes.into());
        Ok(())
    }

    fn remove_file(&self, name: &str) -> io::Result<()> {
        self.lock_for_change()?.files.remove(name);
        Ok(())
    }

    fn remove_directory(&self, name: &str) -> io::Result<()> {
        self.lock_for_change()?.disks.remove(name);
        Ok(())
    }

    fn publish(&self, temporary: &str, name: &str) -> io::Result<()> {
        let mut entries = self.lock_for_change()?;
        let disk = entries.disks.remove(temporary).ok_or(io::ErrorKind::NotFound)?;
        entries.disks.insert(name.into(), disk);
        Ok(())
    }

    fn create_store(&self, name: &str, _: &'static [Table]) -> Result<Store, StorageError> {
        let mut entries = self.lock_for_change()?;
        if entries.disks.contains_key(name) {
            return Err(StorageError::Exists { path: memory_path().join(name) });
        }
        let disk = MemoryDisk::with_shared_faults(&self.faults);
        entries.disks.insert(name.into(), disk.clone());
        Ok(Store::new(disk))
    }

    fn open_store(&self, name: &str, _: &'static [Table]) -> Result<Store, StorageError> {
        let disk = self.entries.lock().disks.get(name).cloned();
        let disk = disk.ok_or_else(|| StorageError::Missing { path: memory_path().join(name) })?;
        Ok(Store::new(disk))
    }
}
