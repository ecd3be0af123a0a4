//! Building snapshots.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use precinto_protocol::cbor;

use super::{
    Item, Kind, MAX_MANIFEST_BYTES, MAX_SNAPSHOT_CHUNKS, Manifest, SNAPSHOT_CHUNK_BYTES,
    SNAPSHOT_VERSION, chunk_hash,
};
use crate::{
    error::StorageError, files, ledger::LedgerView, mutated::mutated, raft_log::SnapshotMark,
};

/// Maximum size of the header of a CBOR array with fewer than 2^32 items.
const MAX_ARRAY_HEADER_BYTES: usize = 5;

/// Directory of a snapshot that is being built. After a crash, opening the channel removes it.
pub(crate) const UNFINISHED_SNAPSHOT_DIRECTORY: &str = "building.tmp";

/// Number of snapshots to retain: the newest, and the previous one, which a peer may still be
/// fetching.
const RETAINED_SNAPSHOTS: usize = 2;

/// Splits the state in `view` into chunks, passes them to `sink` in order, and returns the
/// manifest. Only one chunk is in memory at a time.
///
/// # Errors
/// [`StorageError::BadSnapshot`] if the ledger is empty or too large; read errors; any error that
/// `sink` returns.
pub fn build(
    view: &LedgerView,
    mut sink: impl FnMut(&[u8]) -> Result<(), StorageError>,
) -> Result<Manifest, StorageError> {
    let head = view.head()?.ok_or_else(|| StorageError::BadSnapshot("empty ledger".into()))?;
    let mut chunk_hashes = Vec::new();
    let mut packer = Packer::default();
    let mut emit = |chunk: Vec<u8>| {
        if chunk_hashes.len() == MAX_SNAPSHOT_CHUNKS {
            return Err(StorageError::BadSnapshot(
                "the state exceeds the maximum snapshot size".into(),
            ));
        }
        chunk_hashes.push(chunk_hash(&chunk));
        sink(&chunk)
    };
    for kind in Kind::ALL {
        for pair in view.tables().scan_all(kind.table()) {
            let (key, value) = pair?;
            // A deliberate bug for mutation tests: omit the state entries that prevent a
            // transaction from being executed twice.
            if mutated("lose-replay-entries") && key.starts_with(b"\0\0\0\0replay") {
                continue;
            }
            if let Some(chunk) = packer.push(&Item { kind, key, value }) {
                emit(chunk)?;
            }
        }
    }
    if let Some(chunk) = packer.take_chunk() {
        emit(chunk)?;
    }
    // The last leaf of the ledger's Merkle log describes the newest block. The manifest holds that
    // leaf, and the log's frontier from just before the leaf was appended.
    let last_leaf_index = head.frontier.size().checked_sub(1);
    let log_before = view.frontier(last_leaf_index.unwrap_or_default())?;
    let block_leaf = last_leaf_index.map(|index| view.leaf(index)).transpose()?.flatten();
    if block_leaf.is_some() != last_leaf_index.is_some() {
        return Err(StorageError::BadSnapshot("the newest block's leaf is missing".into()));
    }
    Ok(Manifest {
        version: SNAPSHOT_VERSION,
        block: head.block,
        applied: SnapshotMark { index: head.applied.index, term: head.applied.term },
        log_before: log_before.ok_or_else(|| {
            StorageError::BadSnapshot("the log's newest nodes are missing".into())
        })?,
        block_leaf,
        membership: head.membership,
        chunks: chunk_hashes,
    })
}

/// Gathers items until a chunk is full.
#[derive(Default)]
struct Packer {
    items: Vec<u8>,
    count: u64,
}

impl Packer {
    /// Adds an item. If it does not fit, returns the full chunk and starts a new one with the item.
    fn push(&mut self, item: &Item) -> Option<Vec<u8>> {
        let bytes = cbor::encode(item);
        let would_overflow =
            MAX_ARRAY_HEADER_BYTES + self.items.len() + bytes.len() > SNAPSHOT_CHUNK_BYTES;
        let chunk = if would_overflow { self.take_chunk() } else { None };
        self.items.extend_from_slice(&bytes);
        self.count += 1;
        chunk
    }

    fn take_chunk(&mut self) -> Option<Vec<u8>> {
        if self.count == 0 {
            return None;
        }
        let mut chunk = Vec::with_capacity(MAX_ARRAY_HEADER_BYTES + self.items.len());
        let is_header_written = minicbor::Encoder::new(&mut chunk).array(self.count).is_ok();
        assert!(is_header_written, "encoding into a vector does not fail");
        chunk.append(&mut self.items);
        self.count = 0;
        Some(chunk)
    }
}

/// A snapshot stored as files, so that its chunks can be served in any order and after a restart.
pub struct SnapshotFiles {
    directory: PathBuf,
    manifest: Manifest,
}

impl SnapshotFiles {
    /// Builds a snapshot of `view` in `parent`, and removes old snapshots. Replaces an existing
    /// snapshot of the same Raft index.
    ///
    /// # Errors
    /// As [`build`], and I/O errors.
    pub fn build(parent: &Path, view: &LedgerView) -> Result<SnapshotFiles, StorageError> {
        Self::build_with_space_check(parent, view, |_| true)
    }

    /// Like [`SnapshotFiles::build`], but calls `has_disk_space` before writing each chunk, with
    /// the chunk's size in bytes. After a failure, removes the unfinished snapshot.
    ///
    /// # Errors
    /// As [`SnapshotFiles::build`]; [`StorageError::DiskFull`] if `has_disk_space` returns `false`.
    pub fn build_with_space_check(
        parent: &Path,
        view: &LedgerView,
        has_disk_space: impl Fn(u64) -> bool,
    ) -> Result<SnapshotFiles, StorageError> {
        let result = Self::write(parent, view, has_disk_space);
        if result.is_err() {
            // If the removal fails, the next start removes the directory.
            let _ = files::remove_directory(&parent.join(UNFINISHED_SNAPSHOT_DIRECTORY));
        }
        result
    }

    fn write(
        parent: &Path,
        view: &LedgerView,
        has_disk_space: impl Fn(u64) -> bool,
    ) -> Result<SnapshotFiles, StorageError> {
        fs::create_dir_all(parent)?;
        let temporary = parent.join(UNFINISHED_SNAPSHOT_DIRECTORY);
        files::remove_directory(&temporary)?;
        fs::create_dir(&temporary)?;
        let mut number = 0;
        let manifest = build(view, |chunk| {
            if !has_disk_space(chunk.len() as u64) {
                return Err(StorageError::DiskFull("not enough free space for a snapshot".into()));
            }
            files::write_synced(&temporary.join(chunk_name(number)), chunk)?;
            number += 1;
            Ok(())
        })?;
        files::write_synced(&temporary.join("manifest"), &manifest.encode())?;
        files::sync_directory(&temporary)?;
        let name = directory_name(manifest.applied.index);
        let directory = parent.join(&name);
        files::remove_directory(&directory)?;
        files::publish(parent, UNFINISHED_SNAPSHOT_DIRECTORY, &name)?;
        Self::remove_old(parent, RETAINED_SNAPSHOTS)?;
        Ok(SnapshotFiles { directory, manifest })
    }

    /// Removes old snapshots from `parent`, so that at most `retain_count` remain.
    ///
    /// # Errors
    /// I/O errors.
    pub fn remove_old(parent: &Path, retain_count: usize) -> Result<(), StorageError> {
        let mut names = snapshot_names(parent)?;
        names.truncate(names.len().saturating_sub(retain_count));
        for name in names {
            files::remove_directory(&parent.join(name))?;
        }
        Ok(())
    }

    /// The newest snapshot below `parent`, if there is one.
    ///
    /// # Errors
    /// [`StorageError::BadSnapshot`] and I/O errors.
    pub fn open_newest(parent: &Path) -> Result<Option<SnapshotFiles>, StorageError> {
        let Some(name) = snapshot_names(parent)?.pop() else {
            return Ok(None);
        };
        let directory = parent.join(name);
        let file = directory.join("manifest");
        if fs::metadata(&file)?.len() > MAX_MANIFEST_BYTES as u64 {
            return Err(StorageError::BadSnapshot("manifest too long".into()));
        }
        let manifest = Manifest::decode(&fs::read(file)?)?;
        Ok(Some(SnapshotFiles { directory, manifest }))
    }

    /// Returns the snapshot's manifest.
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// Reads the chunk with index `number`, and checks it against the manifest. Returns `None` if
    /// there is no such chunk.
    ///
    /// # Errors
    /// [`StorageError::BadSnapshot`] if the file was damaged, and I/O errors.
    pub fn chunk(&self, number: usize) -> Result<Option<Vec<u8>>, StorageError> {
        let Some(hash) = self.manifest.chunks.get(number) else {
            return Ok(None);
        };
        let chunk = fs::read(self.directory.join(chunk_name(number)))?;
        if chunk_hash(&chunk) != *hash {
            return Err(StorageError::BadSnapshot(format!("chunk {number} was damaged on disk")));
        }
        Ok(Some(chunk))
    }
}

fn chunk_name(number: usize) -> String {
    format!("chunk-{number:05}")
}

/// Pads the index to twenty digits, enough for any `u64`, so that names sort by index.
fn directory_name(index: u64) -> String {
    format!("snapshot-{index:020}")
}

/// The snapshots below `parent`, oldest first.
fn snapshot_names(parent: &Path) -> Result<Vec<String>, StorageError> {
    let listing = match fs::read_dir(parent) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        listing => listing?,
    };
    let mut names = Vec::new();
    for entry in listing {
        names.extend(entry?.file_name().into_string().ok());
    }
    names.retain(|name| name.starts_with("snapshot-"));
    names.sort_unstable();
    Ok(names)
}
