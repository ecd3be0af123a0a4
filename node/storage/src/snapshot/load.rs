//! Loading a snapshot into an empty ledger.

use precinto_protocol::{
    cbor,
    log::{Frontier, leaf_hash},
};

use super::{Item, Kind, Manifest, SNAPSHOT_CHUNK_BYTES, chunk_hash};
use crate::{
    engine::{Batch, Durability, Store, Table, View},
    error::StorageError,
    identity::{StorageIdentity, decode},
    keys,
    ledger::{Applied, Head, Ledger, LedgerView, RecordLogHead, put_snapshot_head},
    memory::MemoryDisk,
    raft_log::SnapshotMark,
};

/// Fills an empty ledger from the chunks of one snapshot.
///
/// Checks each chunk's hash against the manifest, the order of the items, and that each record log
/// (a contract's append-only list) has exactly the entries that its Merkle frontier commits to.
pub struct SnapshotLoader {
    store: Store,
    manifest: Manifest,
    loaded_chunks: usize,
    last_key: Option<(Kind, Vec<u8>)>,
    record_log_check: RecordLogCheck,
}

impl SnapshotLoader {
    /// Starts loading onto an empty simulated disk.
    ///
    /// # Errors
    /// Injected failures.
    ///
    /// # Panics
    /// If the disk is not empty.
    pub fn in_memory(
        disk: &MemoryDisk,
        identity: StorageIdentity,
        manifest: Manifest,
    ) -> Result<SnapshotLoader, StorageError> {
        assert!(disk.is_empty(), "a snapshot is loaded onto an empty disk");
        Self::with_store(Store::new(disk.clone()), identity, manifest)
    }

    pub(crate) fn with_store(
        store: Store,
        identity: StorageIdentity,
        manifest: Manifest,
    ) -> Result<SnapshotLoader, StorageError> {
        identity.write(&store, Table::Meta)?;
        let record_log_check = RecordLogCheck::default();
        Ok(SnapshotLoader { store, manifest, loaded_chunks: 0, last_key: None, record_log_check })
    }

    /// Returns the manifest of the snapshot that is being loaded.
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// Returns the index of the chunk that [`SnapshotLoader::put_chunk`] expects next, or `None`
    /// when all chunks are loaded.
    pub fn next_chunk_index(&self) -> Option<usize> {
        (self.loaded_chunks < self.manifest.chunks.len()).then_some(self.loaded_chunks)
    }

    /// Writes the [next](SnapshotLoader::next_chunk_index) chunk. A chunk that does not match the
    /// manifest changes nothing, and the caller should fetch it again from another peer.
    ///
    /// # Errors
    /// [`StorageError::BadSnapshot`] if the chunk is not the one that the manifest lists, or if the
    /// listed chunks do not form a valid snapshot; I/O errors.
    pub fn put_chunk(&mut self, chunk: &[u8]) -> Result<(), StorageError> {
        let bad_snapshot = |reason: &str| StorageError::BadSnapshot(reason.into());
        let hash = self
            .manifest
            .chunks
            .get(self.loaded_chunks)
            .ok_or_else(|| bad_snapshot("surplus chunk"))?;
        if chunk.len() > SNAPSHOT_CHUNK_BYTES || chunk_hash(chunk) != *hash {
            return Err(bad_snapshot("a chunk does not match the manifest"));
        }
        let items: Vec<Item> =
            cbor::decode(chunk).map_err(|error| bad_snapshot(&error.to_string()))?;
        let mut batch = Batch::default();
        for Item { kind, key, value } in items {
            if kind == Kind::RecordEntry {
                self.record_log_check.add_entry(&key, &value)?;
            }
            batch.put(kind.table(), key.as_slice(), &value);
            let item_key = Some((kind, key));
            if item_key <= self.last_key {
                return Err(bad_snapshot("items are out of order"));
            }
            self.last_key = item_key;
        }
        self.store.write(batch, Durability::Buffered)?;
        // Check each fully read record log against its head. The head is already stored, because a
        // snapshot lists all heads before any entry.
        self.record_log_check.check_finished(&self.store.view())?;
        self.loaded_chunks += 1;
        Ok(())
    }

    /// Completes the ledger, checks it and syncs it. This is the slow part of an installation, and
    /// the node continues to use its old ledger meanwhile.
    ///
    /// `check` builds the state tree from the loaded ledger and compares its root.
    ///
    /// # Errors
    /// [`StorageError::BadSnapshot`] if chunks are missing or record logs incomplete; errors of
    /// `check`; I/O errors.
    pub fn verify(
        mut self,
        check: impl FnOnce(&LedgerView) -> Result<(), StorageError>,
    ) -> Result<LoadedSnapshot, StorageError> {
        if self.next_chunk_index().is_some() {
            return Err(StorageError::BadSnapshot("chunks are missing".into()));
        }
        self.record_log_check.finish(&self.store.view())?;
        let Manifest { block, applied, block_leaf, membership, .. } = &self.manifest;
        let (frontier, nodes) = self.manifest.log_frontier_and_nodes();
        let head = Head {
            block: block.clone(),
            applied: Applied { index: applied.index, term: applied.term, commit: applied.index },
            frontier,
            membership: membership.clone(),
        };
        let mut batch = Batch::default();
        put_snapshot_head(&mut batch, &head, nodes, block_leaf.as_deref());
        self.store.write(batch, Durability::Synced)?;
        check(&LedgerView::new(self.store.view()))?;
        Ok(LoadedSnapshot { store: self.store, mark: self.manifest.applied })
    }
}

/// A snapshot that was loaded, checked and synced, and is not in use yet.
pub struct LoadedSnapshot {
    store: Store,
    mark: SnapshotMark,
}

impl LoadedSnapshot {
    /// Returns the newest Raft entry that the snapshot covers.
    pub fn mark(&self) -> SnapshotMark {
        self.mark
    }

    /// Copies this node's local data (signed checkpoints and evidence) from the `old` ledger, and
    /// syncs it. The old ledger then refuses writes, so that it cannot store a signed checkpoint
    /// that the new ledger lacks.
    ///
    /// # Errors
    /// I/O errors.
    pub fn copy_local_data_from(self, old: &Ledger) -> Result<(), StorageError> {
        old.transfer_local_data(&self.store)
    }
}

/// Checks the entries of each record log against its commitment, which the state root covers.
/// Without this check, a forged entry would be served and read by contracts, and would be detected
/// only when this node's roots diverged from those of the other nodes.
#[derive(Default)]
struct RecordLogCheck {
    /// The record log being read and the commitment to its entries so far.
    current: Option<(Vec<u8>, Frontier)>,
    /// Record logs read to their end since the last check.
    finished: Vec<(Vec<u8>, Frontier)>,
    /// Number of record logs checked so far.
    checked_log_count: usize,
}

impl RecordLogCheck {
    fn add_entry(&mut self, key: &[u8], entry: &[u8]) -> Result<(), StorageError> {
        let (log, index) = keys::parse_record_entry(key)
            .ok_or_else(|| StorageError::BadSnapshot("invalid record log entry key".into()))?;
        if self.current.as_ref().is_none_or(|(current, _)| current != log) {
            self.finished.extend(self.current.take());
            self.current = Some((log.to_vec(), Frontier::new()));
        }
        match &mut self.current {
            Some((_, frontier)) if frontier.size() == index => frontier.append(leaf_hash(entry)),
            _ => {
                return Err(StorageError::BadSnapshot("a record log is missing an entry".into()));
            }
        }
        Ok(())
    }

    fn check_finished(&mut self, view: &View) -> Result<(), StorageError> {
        let table = Table::RecordLogs;
        let log_keys: Vec<&[u8]> = self.finished.iter().map(|(key, _)| key.as_slice()).collect();
        let heads = view.get_many(table, &log_keys)?;
        for ((key, frontier), head) in self.finished.iter().zip(heads) {
            let head = head.map(|bytes| decode::<RecordLogHead>(table, key, &bytes)).transpose()?;
            let expected =
                RecordLogHead { count: frontier.size(), commitment: cbor::encode(frontier) };
            if head != Some(expected) {
                let reason = "a record log's commitment does not match its entries";
                return Err(StorageError::BadSnapshot(reason.into()));
            }
        }
        self.checked_log_count += self.finished.len();
        self.finished.clear();
        Ok(())
    }

    fn finish(&mut self, view: &View) -> Result<(), StorageError> {
        self.finished.extend(self.current.take());
        self.check_finished(view)?;
        // `checked_log_count` counts only the record logs that have entries. A larger number of
        // heads means that some record log is empty, which is invalid.
        if view.scan_all(Table::RecordLogs).count() != self.checked_log_count {
            return Err(StorageError::BadSnapshot("a record log has no entries".into()));
        }
        Ok(())
    }
}
