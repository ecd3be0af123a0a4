//! The newest view of a ledger, and the data that views serve from memory.

use std::sync::Arc;

use parking_lot::{Mutex, RwLock};

use super::{Head, LedgerView, recent::RecentBlocks, registry::RegistryCache, tiles::Tiles};
use crate::{
    engine::{Batch, Durability, Store},
    error::StorageError,
};

/// Data in memory that matches one view of the tables.
pub(super) struct ViewCache {
    /// The ledger's newest block and newest applied Raft entry.
    pub(super) head: Option<Head>,
    /// Cached registry reads. Views share this cache until a write changes the registry.
    pub(super) registry: Arc<RegistryCache>,
    /// The newest blocks. All views share this cache, so it may contain blocks above `head`.
    pub(super) recent: Arc<RecentBlocks>,
    /// The cache of the Merkle log's hashes, which all views share.
    pub(super) tiles: Arc<Tiles>,
}

/// Writes to a ledger's store, and keeps the cached data in step with the tables.
pub(super) struct CurrentView {
    store: Store,
    /// The cached data. The mutex is held during every write, so the data matches the tables
    /// whenever the mutex is free.
    cached: Mutex<Arc<ViewCache>>,
    /// The view taken after the last write. Readers clone it, so they need not wait for a write or
    /// take their own snapshot. Always `None` for a store that must copy its tables on every write
    /// while a view exists.
    view: RwLock<Option<LedgerView>>,
}

impl CurrentView {
    /// Starts with empty caches. From now on, every write to `store` must go through
    /// [`CurrentView::write`].
    pub(super) fn new(store: Store, head: Option<Head>, recent: Arc<RecentBlocks>) -> CurrentView {
        let cached =
            Arc::new(ViewCache { head, registry: Arc::default(), recent, tiles: Arc::default() });
        let view = RwLock::new(retained_view(&store, &cached));
        CurrentView { store, cached: Mutex::new(cached), view }
    }

    /// Returns the view after the last write that succeeded.
    pub(super) fn view(&self) -> LedgerView {
        let retained = self.view.read().clone();
        retained.unwrap_or_else(|| {
            let cached = self.cached.lock();
            LedgerView { view: self.store.view(), cached: Some(Arc::clone(&cached)) }
        })
    }

    /// Writes `batch` without syncing. `head` is the new head, if the batch contains one.
    pub(super) fn write(&self, batch: Batch, head: Option<&Head>) -> Result<(), StorageError> {
        let changes_registry = RegistryCache::is_changed_by(&batch);
        let mut cached = self.cached.lock();
        self.store.write(batch, Durability::Buffered)?;
        if head.is_some() || changes_registry {
            let next = ViewCache {
                head: head.or(cached.head.as_ref()).cloned(),
                registry: if changes_registry { Arc::default() } else { cached.registry.clone() },
                recent: cached.recent.clone(),
                tiles: cached.tiles.clone(),
            };
            *cached = Arc::new(next);
        }
        let view = retained_view(&self.store, &cached);
        let mut guard = self.view.write();
        let old_view = std::mem::replace(&mut *guard, view);
        // Unlock before dropping the old view. Releasing its snapshot takes RocksDB's mutex, and
        // readers must not wait for that.
        drop(guard);
        drop(old_view);
        Ok(())
    }
}

/// Returns a view to retain until the next write; `None` if retaining it would slow down writes.
fn retained_view(store: &Store, cached: &Arc<ViewCache>) -> Option<LedgerView> {
    let view = || LedgerView { view: store.view(), cached: Some(Arc::clone(cached)) };
    (!store.copies_on_write()).then(view)
}
