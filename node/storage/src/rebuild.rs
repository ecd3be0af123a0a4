//! Replaces a damaged ledger with one that is rebuilt from its blocks.
//!
//! The Raft log is unchanged, so no vote or acknowledged entry is lost. The node's local data is
//! copied from the damaged ledger: the last checkpoint that the node signed, the stored checkpoints
//! and the evidence. A rebuilt ledger that contradicts the node's last signed checkpoint never
//! replaces the old ledger.

use std::path::PathBuf;

use crate::{
    channel::{ChannelDirectory, LEDGER_PREFIX, ledger_name},
    engine::options::LEDGER_TABLES,
    error::StorageError,
    identity::StorageIdentity,
    ledger::Ledger,
};

/// Directory of the new ledger. If the rebuild is interrupted, the next start removes it.
const REBUILD_DIRECTORY: &str = "ledger-rebuild.tmp";

/// A ledger that is being rebuilt.
pub struct Rebuild {
    directory: ChannelDirectory,
    identity: StorageIdentity,
    ledger: Ledger,
}

impl ChannelDirectory {
    /// Creates an empty ledger beside the one in use.
    ///
    /// # Errors
    /// I/O errors.
    pub fn begin_rebuild(&self, identity: StorageIdentity) -> Result<Rebuild, StorageError> {
        self.volume().remove_directory(REBUILD_DIRECTORY)?;
        let store = self.volume().create_store(REBUILD_DIRECTORY, LEDGER_TABLES)?;
        let ledger = Ledger::create_on(store, identity)?;
        Ok(Rebuild { directory: self.clone(), identity, ledger })
    }
}

impl Rebuild {
    /// Returns the new ledger, to which the caller commits the blocks.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// Removes the new ledger.
    ///
    /// # Errors
    /// I/O errors.
    pub fn discard(self) -> Result<(), StorageError> {
        drop(self.ledger);
        Ok(self.directory.volume().remove_directory(REBUILD_DIRECTORY)?)
    }

    /// Replaces the ledger in use with the new ledger, and returns the path to which the old ledger
    /// was moved. The node must be stopped, and no other handle of either ledger may exist. After a
    /// crash, either the old or the new ledger is in use.
    ///
    /// # Errors
    /// [`StorageError::Compacted`] if the Raft log starts after the new ledger's last applied
    /// entry; [`StorageError::ContradictsSigned`] if the new ledger contradicts the checkpoint that
    /// this node signed last; [`StorageError::Corrupt`] if that checkpoint is unreadable; I/O
    /// errors.
    pub fn activate(self) -> Result<PathBuf, StorageError> {
        let Rebuild { directory, identity, ledger } = self;
        let volume = directory.volume();
        let raft_log = directory.raft_log(&identity)?;
        let applied_index = ledger.head().map_or(0, |head| head.applied.index);
        // The mark is the Raft entry just before the first one that is still stored.
        if applied_index < raft_log.mark().index {
            return Err(StorageError::Compacted { first: raft_log.first_index() });
        }
        let missing_error = || StorageError::Missing { path: volume.path().to_owned() };
        let current = directory.current_ledger_name()?.ok_or_else(missing_error)?;
        let damaged_store = volume.open_store(&current, LEDGER_TABLES)?;
        ledger.copy_local_data_from(&damaged_store.view())?;
        drop((damaged_store, ledger));
        if raft_log.announced_install()?.is_some() {
            raft_log.abandon_install()?;
        }
        let is_unused = |name: &String| !volume.exists(name);
        let name = (applied_index..).map(ledger_name).find(is_unused).ok_or_else(missing_error)?;
        volume.publish(REBUILD_DIRECTORY, &name)?;
        directory.use_ledger(&name)?;
        let numbered_name = |number: u64| format!("damaged-{number}-{current}");
        debug_assert!(
            !numbered_name(1).starts_with(LEDGER_PREFIX),
            "the damaged ledger must not have the ledger prefix, or the next start removes it"
        );
        let damaged_name = (1..).map(numbered_name).find(is_unused).ok_or_else(missing_error)?;
        // Rename the damaged ledger, so that the next start does not remove it.
        volume.publish(&current, &damaged_name)?;
        Ok(volume.path().join(damaged_name))
    }
}
