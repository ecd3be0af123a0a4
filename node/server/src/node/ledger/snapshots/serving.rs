//! Snapshots as files, for followers to fetch.

use std::{collections::BTreeMap, path::Path, sync::Arc};

use parking_lot::Mutex;
use precinto_consensus::{SnapshotMark, SnapshotSource};
use precinto_protocol::cbor;
use precinto_storage::{
    LedgerView, StorageError,
    snapshot::{Manifest, SNAPSHOT_CHUNK_BYTES, SnapshotFiles},
};

/// Number of snapshots served. Storage retains the files of the two newest.
const MAX_SERVED: usize = 2;

/// The snapshots this node serves, by Raft index.
#[derive(Default)]
pub(super) struct SnapshotServer(Mutex<BTreeMap<u64, Arc<SnapshotFiles>>>);

/// The result of a chunk request.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum ChunkLookup {
    /// The chunk.
    Chunk {
        /// Its bytes.
        bytes: Vec<u8>,
        /// Whether it is the last one.
        last: bool,
    },
    /// The snapshot no longer exists, or has no such chunk.
    Gone,
}

impl SnapshotServer {
    /// Builds a snapshot of `view`, or returns the newest snapshot if it has the same Raft index.
    /// `has_space` returns whether the disk has space for the given number of additional bytes.
    ///
    /// # Errors
    /// As [`SnapshotFiles::build_with_space_check`].
    pub(super) fn build(
        &self,
        parent: &Path,
        view: &LedgerView,
        has_space: impl Fn(u64) -> bool,
    ) -> Result<SnapshotSource, StorageError> {
        let applied = view.head()?.map(|head| head.applied.index);
        let newest = self.0.lock().last_key_value().map(|(_, files)| files.clone());
        if let Some(files) = newest {
            let manifest = files.manifest();
            if Some(manifest.applied.index) == applied {
                return source(manifest);
            }
            // Remove the oldest snapshot first, to free its disk space.
            self.retain_newest(MAX_SERVED - 1);
            SnapshotFiles::remove_old(parent, MAX_SERVED - 1)?;
            // The new snapshot will be about as large as the last, so fail now, not halfway.
            if !has_space((manifest.chunks.len() * SNAPSHOT_CHUNK_BYTES) as u64) {
                return Err(StorageError::DiskFull("not enough free space for a snapshot".into()));
            }
        }
        self.serve(SnapshotFiles::build_with_space_check(parent, view, has_space)?)
    }

    /// Serves the newest snapshot from before a restart, so that peers can resume their downloads.
    ///
    /// # Errors
    /// As [`SnapshotFiles::open_newest`].
    pub(super) fn reopen(&self, parent: &Path) -> Result<Option<SnapshotSource>, StorageError> {
        SnapshotFiles::open_newest(parent)?.map(|files| self.serve(files)).transpose()
    }

    fn serve(&self, files: SnapshotFiles) -> Result<SnapshotSource, StorageError> {
        let source = source(files.manifest())?;
        self.0.lock().insert(source.mark.index, Arc::new(files));
        self.retain_newest(MAX_SERVED);
        Ok(source)
    }

    /// Stops serving all but the newest `count` snapshots.
    fn retain_newest(&self, count: usize) {
        let mut serving = self.0.lock();
        while serving.len() > count {
            serving.pop_first();
        }
    }

    /// Reads a chunk of the snapshot at `index`.
    ///
    /// # Errors
    /// As [`SnapshotFiles::chunk`]. After an error, the snapshot is no longer served.
    pub(super) fn chunk(
        &self,
        index: u64,
        chunk_index: usize,
    ) -> Result<ChunkLookup, StorageError> {
        let files = self.0.lock().get(&index).cloned();
        let Some(files) = files else { return Ok(ChunkLookup::Gone) };
        match files.chunk(chunk_index) {
            Ok(Some(bytes)) => {
                let last = chunk_index + 1 == files.manifest().chunks.len();
                Ok(ChunkLookup::Chunk { bytes, last })
            }
            Ok(None) => Ok(ChunkLookup::Gone),
            // After any error, the `remove` below stops serving the snapshot. If `remove` finds
            // nothing, a newer snapshot replaced this one during the read and deleted its files.
            // That explains the error, so report only that the snapshot is gone.
            Err(_) if self.0.lock().remove(&index).is_none() => Ok(ChunkLookup::Gone),
            Err(error) => Err(error),
        }
    }
}

fn source(manifest: &Manifest) -> Result<SnapshotSource, StorageError> {
    let mark = SnapshotMark { index: manifest.applied.index, term: manifest.applied.term };
    let membership = cbor::decode(&manifest.membership);
    let membership = membership.map_err(|error| StorageError::BadSnapshot(error.to_string()))?;
    Ok(SnapshotSource { mark, membership, manifest: manifest.encode() })
}
