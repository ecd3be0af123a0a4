//! The ledger of one channel: all results of execution, written as one atomic batch per block.
//!
//! Batches are not synced individually. Blocks lost in a power failure are replayed from the Raft
//! log, which is therefore compacted only below [`Ledger::last_synced`]. Readers use a
//! [`LedgerView`], which stays at one height while new blocks are committed.

mod checkpoints;
mod commit;
mod current;
mod history;
mod recent;
mod registry;
mod tiles;
mod types;
mod view;

use std::{path::Path, sync::Arc};

use parking_lot::Mutex;

use self::{current::CurrentView, recent::RecentBlocks};
use crate::{
    engine::{Batch, DatabaseMetrics, Store, Table},
    error::StorageError,
    identity::StorageIdentity,
    memory::MemoryDisk,
    mutated::mutated,
    raft_log::memory_path,
};

pub(crate) use checkpoints::{
    CheckpointRecord, EvidenceRecord, LastSigned, find_block_at_log_size,
};
pub(crate) use commit::{put_log_nodes, put_positions, put_snapshot_head};
pub(crate) use types::HeadRecord;
pub use types::{
    Applied, BlockBatch, BlockSummary, Head, LogNode, Position, RecordLogAppend, RecordLogHead,
    StoredCheckpoint, StoredEvent, StoredEvidence, StoredOutcome,
};
pub use view::{LedgerView, MAX_READ_ITEMS, RecordLogs, StateEntries, StateEntry};

/// State shared by the writers: the head, and the newest Raft entry that is synced.
struct Progress {
    head: Option<Head>,
    synced: Applied,
}

struct Shared {
    store: Store,
    /// Performs all writes to `store`.
    current: CurrentView,
    recent: Arc<RecentBlocks>,
    identity: StorageIdentity,
    /// Held while a block is written, so that blocks are written in order.
    progress: Mutex<Progress>,
    /// Held while this node stores its own checkpoint, stores evidence, or adds blocks from before
    /// the snapshot that the ledger started from. Also held while the checkpoints and the evidence,
    /// which snapshots omit, are copied to a ledger that replaces this one. This lock is separate
    /// from `progress`, so that a checkpoint's fsync does not delay new blocks.
    signing: Mutex<()>,
}

/// A handle of the ledger. Clones share it.
#[derive(Clone)]
pub struct Ledger {
    shared: Arc<Shared>,
}

impl Ledger {
    /// Opens the ledger in the database at `path`, which was created together with the Raft log of
    /// `identity`.
    ///
    /// # Errors
    /// [`StorageError::Missing`], [`StorageError::Foreign`], [`StorageError::Corrupt`] and I/O
    /// errors.
    pub(crate) fn open(
        store: Store,
        path: &Path,
        identity: &StorageIdentity,
    ) -> Result<Ledger, StorageError> {
        let ledger = Self::open_on(store)?;
        identity.check_same(&ledger.shared.identity, path)?;
        Ok(ledger)
    }

    /// Creates an empty ledger on a simulated disk.
    ///
    /// # Errors
    /// [`StorageError::Exists`] and injected failures.
    pub fn create_in_memory(
        disk: &MemoryDisk,
        identity: StorageIdentity,
    ) -> Result<Ledger, StorageError> {
        if !disk.is_empty() {
            return Err(StorageError::Exists { path: memory_path().into() });
        }
        Self::create_on(Store::new(disk.clone()), identity)
    }

    /// Opens the ledger of a simulated disk.
    ///
    /// # Errors
    /// [`StorageError::Missing`], [`StorageError::Foreign`] and [`StorageError::Corrupt`].
    pub fn open_in_memory(
        disk: &MemoryDisk,
        identity: &StorageIdentity,
    ) -> Result<Ledger, StorageError> {
        if disk.is_empty() {
            return Err(StorageError::Missing { path: memory_path().into() });
        }
        Self::open(Store::new(disk.clone()), memory_path(), identity)
    }

    /// Creates an empty ledger in an empty database. Its first batch is the genesis, height 0.
    ///
    /// # Errors
    /// I/O errors.
    pub(crate) fn create_on(
        store: Store,
        identity: StorageIdentity,
    ) -> Result<Ledger, StorageError> {
        identity.write(&store, Table::Meta)?;
        Self::open_on(store)
    }

    fn open_on(store: Store) -> Result<Ledger, StorageError> {
        let identity = StorageIdentity::read(&store, Table::Meta)?;
        // Sync first: RocksDB may have recovered writes from its write-ahead log that were never
        // synced.
        store.sync()?;
        let head = LedgerView::new(store.view()).head()?;
        let synced = head.as_ref().map(|head| head.applied).unwrap_or_default();
        let recent = Arc::new(RecentBlocks::default());
        let shared = Shared {
            current: CurrentView::new(store.clone(), head.clone(), Arc::clone(&recent)),
            store,
            recent,
            identity,
            progress: Mutex::new(Progress { head, synced }),
            signing: Mutex::new(()),
        };
        Ok(Ledger { shared: Arc::new(shared) })
    }

    /// Returns the identity of the ledger's owner.
    pub fn identity(&self) -> &StorageIdentity {
        &self.shared.identity
    }

    /// Returns a consistent view of the current state. A view is cheap to create, but keeps
    /// overwritten values on disk for as long as it lives.
    pub fn view(&self) -> LedgerView {
        self.shared.current.view()
    }

    /// Writes a consistent copy to the new directory `to`, which shares its large files with the
    /// ledger by hard links.
    ///
    /// # Errors
    /// I/O errors.
    pub fn copy_to(&self, to: &Path) -> Result<(), StorageError> {
        self.shared.store.copy_to(to)
    }

    /// Returns the metrics of the ledger's database.
    pub fn metrics(&self) -> DatabaseMetrics {
        self.shared.store.metrics()
    }

    /// Returns the ledger's head, or `None` before the genesis.
    pub fn head(&self) -> Option<Head> {
        self.shared.progress.lock().head.clone()
    }

    /// Returns the newest Raft entry whose effects are synced to disk. The Raft log may be
    /// compacted up to its index.
    pub fn last_synced(&self) -> Applied {
        self.shared.progress.lock().synced
    }

    /// Syncs all committed blocks to disk, and returns the newest synced Raft entry.
    ///
    /// # Errors
    /// I/O errors. After an I/O error, nothing can be written until restart.
    pub fn sync(&self) -> Result<Applied, StorageError> {
        self.write_synced(None)
    }

    /// Writes `batch`, if any, and makes it and all earlier writes durable. The write and the sync
    /// are separate calls, because a synced write would make the next block wait for the fsync.
    fn write_synced(&self, batch: Option<Batch>) -> Result<Applied, StorageError> {
        let head = self.head();
        let applied = head.map(|head| head.applied).unwrap_or_default();
        if let Some(batch) = batch {
            self.shared.current.write(batch, None)?;
        }
        // `mutated` is true only in mutation tests, where it enables a deliberate bug.
        if !mutated("skip-ledger-fsync") {
            self.shared.store.sync()?;
        }
        let mut progress = self.shared.progress.lock();
        if applied.index > progress.synced.index {
            progress.synced = applied;
        }
        Ok(progress.synced)
    }
}
