//! Archives: the copies of a ledger that are stored in backups.
//!
//! A channel's `archive/` has the layout of a channel's directory, but needs no Raft log. A node
//! only reads blocks from it.

use std::path::Path;

use precinto_protocol::hash::Hash;

use crate::{
    ChannelDirectory, Ledger, LedgerView, RaftLog, SnapshotMark, StorageError, StorageIdentity,
    channel::{CURRENT_LEDGER_FILE, ledger_name},
    engine::{Store, Table, options::LEDGER_TABLES, rocks::RocksEngine},
};

/// Name of the archive in a channel's directory.
pub const DIRECTORY: &str = "archive";

/// Returns two names within an archive: the file that identifies the current ledger, and the
/// directory of that ledger.
pub fn layout() -> (&'static str, String) {
    (CURRENT_LEDGER_FILE, ledger_name(0))
}

/// Opens the ledger database at `path` read-only. No process may be writing to it.
///
/// # Errors
/// [`StorageError::Foreign`] if it belongs to another network; [`StorageError::Missing`],
/// [`StorageError::Corrupt`] and I/O errors.
pub fn read(path: &Path, genesis: &Hash) -> Result<LedgerView, StorageError> {
    let store = Store::new(RocksEngine::open_read_only(path, LEDGER_TABLES)?);
    let identity = StorageIdentity::read(&store, Table::Meta)?;
    // An archive may come from any node. Pass the archive's own node id, so that only the genesis
    // is compared.
    identity.check(identity.node, genesis, path)?;
    Ok(LedgerView::new(store.view()))
}

impl ChannelDirectory {
    /// Whether the channel has an archive.
    pub fn has_archive(&self) -> bool {
        self.volume().exists(DIRECTORY)
    }

    /// Opens the archive.
    ///
    /// # Errors
    /// As [`read`].
    pub fn open_archive(&self, genesis: &Hash) -> Result<LedgerView, StorageError> {
        read(&ChannelDirectory::new(self.path().join(DIRECTORY)).ledger_path()?, genesis)
    }

    /// Removes the archive. If the archive is a symbolic link, removes only the link.
    ///
    /// # Errors
    /// I/O errors.
    pub fn remove_archive(&self) -> Result<(), StorageError> {
        Ok(self.volume().remove_directory(DIRECTORY)?)
    }

    /// Creates a node's storage from a backup. The archive becomes the ledger, and an empty Raft
    /// log starts after the last entry that this ledger applied.
    ///
    /// # Errors
    /// [`StorageError::Exists`] if the directory already holds a node's storage; otherwise as
    /// [`read`].
    pub fn create_from_archive(
        &self,
        identity: StorageIdentity,
    ) -> Result<(RaftLog, Ledger), StorageError> {
        if self.exists() || self.current_ledger_name()?.is_some() {
            return Err(StorageError::Exists { path: self.path().into() });
        }
        let head = self.open_archive(&identity.genesis)?.head()?;
        let mark =
            head.map(|head| SnapshotMark { index: head.applied.index, term: head.applied.term });
        let name = ledger_name(0);
        // Move the archived ledger into the channel's directory.
        self.volume().publish(&format!("{DIRECTORY}/{name}"), &name)?;
        self.remove_archive()?;
        identity.write(&self.volume().open_store(&name, LEDGER_TABLES)?, Table::Meta)?;
        self.finish_creation(identity, mark.filter(|mark| mark.index > 0))
    }
}
