//! The persistent Raft log: entries and hard state.
//!
//! Each call is one atomic write, which is synced if the caller requests it. The node acknowledges
//! a write to its peers only after the sync. Bounds, terms and hard state are cached in memory, and
//! entries are read from disk. Cloned handles share one log, so the writer thread appends while the
//! Raft thread reads.

mod extent;

use std::{path::Path, sync::Arc};

use extent::Extent;
pub(crate) use extent::TermStart;
use minicbor::{Decode, Encode};
use parking_lot::{Mutex, RwLock};
use precinto_protocol::{cbor, hash::Hash, identity::NodeId};

use crate::{
    engine::{Batch, DatabaseMetrics, Durability, Store, Table, View},
    error::StorageError,
    identity::{StorageId, StorageIdentity, decode},
    keys::{self, meta},
    memory::MemoryDisk,
    mutated::mutated,
};

/// A Raft log entry. The payload belongs to the consensus engine, and is opaque to storage.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LogEntry {
    /// Position in the log, from 1.
    pub index: u64,
    /// Term of the leader that appended it.
    pub term: u64,
    /// The proposed data.
    pub payload: Vec<u8>,
}

/// The Raft state that must survive a restart: term, vote and commit index.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct HardState {
    /// The latest term seen.
    #[n(0)]
    pub term: u64,
    /// The candidate that the node voted for in that term, or 0 if it has not voted.
    #[n(1)]
    pub vote: NodeId,
    /// The highest index known to be committed. The stored value may lag behind Raft's actual
    /// commit index.
    #[n(2)]
    pub commit: u64,
}

/// The last entry that a snapshot covers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct SnapshotMark {
    /// The entry's index, or 0 if the snapshot covers no entry.
    #[n(0)]
    pub index: u64,
    /// The entry's term.
    #[n(1)]
    pub term: u64,
}

/// One update of the log. Its fields are applied in declaration order.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LogBatch {
    /// Drops all entries, and restarts the log after this mark. Completes a snapshot installation.
    pub snapshot: Option<SnapshotMark>,
    /// Drops the entries from this index on: a new leader overwrites an uncommitted tail.
    pub truncate_from: Option<u64>,
    /// Entries to append, without a gap.
    pub entries: Vec<LogEntry>,
    /// The hard state to store.
    pub hard_state: Option<HardState>,
    /// Whether the call returns only after the write is synced to disk.
    pub sync: bool,
}

struct Shared {
    store: Store,
    identity: StorageIdentity,
    /// The log's bounds, terms and hard state.
    extent: RwLock<Extent>,
    /// Held while writing. Separate from `extent`, so that readers do not wait for an fsync.
    writing: Mutex<()>,
}

/// A handle of the Raft log. Clones share it.
#[derive(Clone)]
pub struct RaftLog {
    shared: Arc<Shared>,
}

impl RaftLog {
    /// Opens the log of `node` on the network of `genesis` in the database at `path`, and verifies
    /// that the log is intact.
    ///
    /// # Errors
    /// [`StorageError::Missing`], [`StorageError::Foreign`], [`StorageError::Corrupt`] and I/O
    /// errors.
    pub(crate) fn open(
        store: Store,
        path: &Path,
        node: NodeId,
        genesis: &Hash,
    ) -> Result<RaftLog, StorageError> {
        let identity = StorageIdentity::read(&store, Table::RaftMeta)?;
        identity.check(node, genesis, path)?;
        Self::open_on(store, identity)
    }

    /// Creates a log on an empty simulated disk.
    ///
    /// # Errors
    /// [`StorageError::Exists`] and injected failures.
    pub fn create_in_memory(
        disk: &MemoryDisk,
        identity: StorageIdentity,
    ) -> Result<RaftLog, StorageError> {
        if !disk.is_empty() {
            return Err(StorageError::Exists { path: memory_path().into() });
        }
        Self::create_on(Store::new(disk.clone()), identity)
    }

    /// Opens the log of `node` on the network of `genesis` on a simulated disk, and verifies that
    /// the log is intact.
    ///
    /// # Errors
    /// [`StorageError::Missing`], [`StorageError::Foreign`] and [`StorageError::Corrupt`].
    pub fn open_in_memory(
        disk: &MemoryDisk,
        node: NodeId,
        genesis: &Hash,
    ) -> Result<RaftLog, StorageError> {
        if disk.is_empty() {
            return Err(StorageError::Missing { path: memory_path().into() });
        }
        Self::open(Store::new(disk.clone()), memory_path(), node, genesis)
    }

    /// Creates a log in an empty database, and syncs it to disk.
    ///
    /// # Errors
    /// I/O errors.
    pub(crate) fn create_on(
        store: Store,
        identity: StorageIdentity,
    ) -> Result<RaftLog, StorageError> {
        identity.write(&store, Table::RaftMeta)?;
        Self::open_on(store, identity)
    }

    fn open_on(store: Store, identity: StorageIdentity) -> Result<RaftLog, StorageError> {
        let extent = read_extent(&store.view())?;
        let shared =
            Shared { store, identity, extent: RwLock::new(extent), writing: Mutex::new(()) };
        Ok(RaftLog { shared: Arc::new(shared) })
    }

    /// Returns the identity of the node to which the log belongs.
    pub fn identity(&self) -> &StorageIdentity {
        &self.shared.identity
    }

    /// Returns the metrics of the log's database.
    pub fn metrics(&self) -> DatabaseMetrics {
        self.shared.store.metrics()
    }

    /// Returns the id of this node's storage.
    pub fn storage_id(&self) -> StorageId {
        self.shared.identity.storage_id
    }

    /// Applies `batches` in order as one atomic write, synced if any of them asks for it.
    ///
    /// # Errors
    /// I/O errors. After an I/O error, nothing can be written until a restart. The caller must
    /// assume that a write is lost unless it was reported as successful.
    ///
    /// # Panics
    /// If the batches break a rule of Raft: a gap, an overwritten committed or compacted entry, a
    /// decreasing term or commit index, or a second vote in a term.
    pub fn append(&self, batches: &[LogBatch]) -> Result<(), StorageError> {
        let sync = batches.iter().any(|batch| batch.sync);
        self.write(sync, |extent, writes| {
            for batch in batches {
                stage_batch(extent, writes, batch);
            }
        })
    }

    /// Drops the entries up to and including `index`. The write is not synced, because losing it
    /// costs only disk space.
    ///
    /// The caller must compact only entries that the ledger has synced, because unsynced blocks are
    /// replayed from the log.
    ///
    /// # Errors
    /// I/O errors, as [`append`](RaftLog::append).
    ///
    /// # Panics
    /// If the entry is not in the log or not committed.
    pub fn compact_to(&self, index: u64) -> Result<(), StorageError> {
        if index <= self.mark().index {
            return Ok(());
        }
        self.write(false, |extent, writes| {
            let first = extent.first_index();
            let next = index + 1;
            extent.compact(index);
            writes.delete_range(Table::RaftEntries, keys::number(first), keys::number(next));
            writes.put(Table::RaftMeta, meta::MARK, &cbor::encode(&extent.mark));
        })
    }

    /// Durably records that the ledger is about to be replaced by the snapshot at `mark`.
    ///
    /// The process may stop after the ledger is replaced, but before a [`LogBatch`] resets the log.
    /// The ledger is then ahead of the log. Without this announcement, that would look like a loss
    /// of log entries.
    ///
    /// # Errors
    /// I/O errors, as [`append`](RaftLog::append).
    pub fn announce_install(&self, mark: SnapshotMark) -> Result<(), StorageError> {
        self.write(true, |_, writes| {
            writes.put(Table::RaftMeta, meta::INSTALLING, &cbor::encode(&mark));
        })
    }

    /// Removes the announcement of an installation, and leaves the log's entries unchanged.
    ///
    /// # Errors
    /// I/O errors, as [`append`](RaftLog::append).
    pub fn abandon_install(&self) -> Result<(), StorageError> {
        self.write(true, |_, writes| writes.delete(Table::RaftMeta, meta::INSTALLING))
    }

    /// Returns the mark of a snapshot whose installation was announced but not completed.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] and I/O errors.
    pub fn announced_install(&self) -> Result<Option<SnapshotMark>, StorageError> {
        read_meta(&self.shared.store.view(), meta::INSTALLING)
    }

    /// Lets `stage` change a copy of the extent and fill a batch, then writes the batch. Readers
    /// see the new extent only after the write has succeeded.
    fn write(
        &self,
        sync: bool,
        stage: impl FnOnce(&mut Extent, &mut Batch),
    ) -> Result<(), StorageError> {
        let _writing = self.shared.writing.lock();
        let mut extent = self.with_extent(Clone::clone);
        let mut writes = Batch::default();
        stage(&mut extent, &mut writes);
        // `mutated` switches on a deliberate bug for mutation tests. It is false in normal builds.
        let sync = sync && !mutated("skip-fsync");
        let durability = if sync { Durability::Synced } else { Durability::Buffered };
        self.shared.store.write(writes, durability)?;
        *self.shared.extent.write() = extent;
        Ok(())
    }

    fn with_extent<T>(&self, read: impl FnOnce(&Extent) -> T) -> T {
        read(&self.shared.extent.read())
    }

    /// The stored hard state.
    pub fn hard_state(&self) -> HardState {
        self.with_extent(|extent| extent.hard_state)
    }

    /// Returns the log's *mark*: the index and term of the entry just before the first stored
    /// entry.
    pub fn mark(&self) -> SnapshotMark {
        self.with_extent(|extent| extent.mark)
    }

    /// Returns the index of the first entry. If the log is empty, this is one more than
    /// [`last_index`](RaftLog::last_index).
    pub fn first_index(&self) -> u64 {
        self.with_extent(Extent::first_index)
    }

    /// Returns the index of the last entry, or the index of the [mark](RaftLog::mark) if the log is
    /// empty.
    pub fn last_index(&self) -> u64 {
        self.with_extent(|extent| extent.last_index)
    }

    /// Returns the term of the entry at `index`, which may also be the index of the log's mark.
    ///
    /// # Errors
    /// [`StorageError::Compacted`] and [`StorageError::Unavailable`].
    pub fn term(&self, index: u64) -> Result<u64, StorageError> {
        self.with_extent(|extent| {
            extent.term(index).ok_or(if index < extent.mark.index {
                StorageError::Compacted { first: extent.first_index() }
            } else {
                StorageError::Unavailable { last: extent.last_index }
            })
        })
    }

    /// Returns the entries from `low` (inclusive) to `high` (exclusive). Stops before the payloads
    /// exceed `max_bytes` in total, but always includes the first entry.
    ///
    /// # Errors
    /// [`StorageError::Compacted`], [`StorageError::Unavailable`], [`StorageError::Corrupt`] and
    /// I/O errors.
    pub fn entries(
        &self,
        low: u64,
        high: u64,
        max_bytes: u64,
    ) -> Result<Vec<LogEntry>, StorageError> {
        self.with_extent(|extent| {
            if low < extent.first_index() {
                return Err(StorageError::Compacted { first: extent.first_index() });
            }
            if high > extent.last_index + 1 {
                return Err(StorageError::Unavailable { last: extent.last_index });
            }
            Ok(())
        })?;
        let view = self.shared.store.view();
        let mut entries = Vec::new();
        let mut bytes = 0;
        let lower = keys::number(low).to_vec();
        let upper = keys::number(high).to_vec();
        for pair in view.scan(Table::RaftEntries, lower, Some(upper)) {
            let (key, value) = pair?;
            let entry = decode_entry(&key, value)?;
            bytes += entry.payload.len() as u64;
            if bytes > max_bytes && !entries.is_empty() {
                break;
            }
            entries.push(entry);
        }
        Ok(entries)
    }
}

/// Applies `batch` to the in-memory `extent`, and adds the matching database changes to `writes`.
fn stage_batch(extent: &mut Extent, writes: &mut Batch, batch: &LogBatch) {
    let old_hard_state = extent.hard_state;
    if let Some(mark) = batch.snapshot {
        if !mutated("keep-log-at-install") {
            drop_entries(writes, extent.first_index(), extent.last_index);
        }
        extent.restart_after(mark);
        writes.put(Table::RaftMeta, meta::MARK, &cbor::encode(&mark));
        writes.delete(Table::RaftMeta, meta::INSTALLING);
    }
    if let Some(index) = batch.truncate_from {
        if !mutated("keep-tail") {
            drop_entries(writes, index, extent.last_index);
        }
        extent.truncate(index);
    }
    for entry in &batch.entries {
        extent.push(entry.index, entry.term);
        let mut body = entry.term.to_be_bytes().to_vec();
        body.extend_from_slice(&entry.payload);
        writes.put(Table::RaftEntries, keys::number(entry.index), &body);
    }
    if let Some(hard_state) = batch.hard_state {
        extent.set_hard_state(hard_state);
    }
    if extent.hard_state != old_hard_state {
        writes.put(Table::RaftMeta, meta::HARD_STATE, &cbor::encode(&extent.hard_state));
    }
}

fn drop_entries(writes: &mut Batch, first: u64, last: u64) {
    if first <= last {
        writes.delete_range(Table::RaftEntries, keys::number(first), keys::number(last + 1));
    }
}

pub(crate) fn decode_entry(key: &[u8], mut body: Vec<u8>) -> Result<LogEntry, StorageError> {
    match (keys::parse_number(key), body.first_chunk::<8>()) {
        (Some(index), Some(term)) => {
            let term = u64::from_be_bytes(*term);
            body.drain(..8);
            Ok(LogEntry { index, term, payload: body })
        }
        _ => Err(StorageError::corrupt(Table::RaftEntries.name(), key, "not a log entry")),
    }
}

fn read_meta<T>(view: &View, key: &[u8]) -> Result<Option<T>, StorageError>
where
    T: for<'b> Decode<'b, ()> + Encode<()>,
{
    let bytes = view.get(Table::RaftMeta, key)?;
    bytes.map(|bytes| decode(Table::RaftMeta, key, &bytes)).transpose()
}

/// Reads the whole log once, so that a gap or a lost tail is detected at startup, and not when a
/// peer requests the entries.
fn read_extent(view: &View) -> Result<Extent, StorageError> {
    let mark = read_meta(view, meta::MARK)?.unwrap_or_default();
    let hard_state: HardState = read_meta(view, meta::HARD_STATE)?.unwrap_or_default();
    let mut extent = Extent::new(mark, hard_state);
    for pair in view.scan_all(Table::RaftEntries) {
        let (key, body) = pair?;
        let entry = decode_entry(&key, body)?;
        if entry.index != extent.last_index + 1 || entry.term < extent.last_term() {
            let reason = format!("does not follow entry {} of the log", extent.last_index);
            return Err(StorageError::corrupt(Table::RaftEntries.name(), &key, reason));
        }
        extent.push(entry.index, entry.term);
    }
    if hard_state.commit > extent.last_index {
        let reason = format!(
            "entry {} is committed, but the log ends at {}: the end of the log was lost; rejoin as a new node",
            hard_state.commit, extent.last_index
        );
        return Err(StorageError::corrupt(Table::RaftMeta.name(), meta::HARD_STATE, reason));
    }
    Ok(extent)
}

/// Returns the path that errors show for in-memory storage.
pub(crate) fn memory_path() -> &'static Path {
    Path::new("memory")
}
