//! Consistent copies of a vault, for backups.

use std::{
    fs::{self, File},
    io,
    os::unix::fs::{MetadataExt, fchown},
    path::Path,
};

use precinto_durability::check_headers;
use precinto_protocol::hash::Hash;
use rocksdb::{IteratorMode, checkpoint::Checkpoint};
use rustix::{
    fs::{FlockOperation, fcntl_lock},
    io::Errno,
};

use super::{CONTENTS, FILES, Vault, VaultError, database::Database, decode, files::Row};

impl Vault {
    /// Returns the directory in which the vault was opened.
    pub fn directory(&self) -> &Path {
        self.db.path()
    }

    /// Creates a copy in the new directory `to`, on the vault's file system. Table files and
    /// contents are hard links. A file that is partly uploaded has no chunks in the copy.
    ///
    /// # Errors
    /// [`VaultError::Full`], [`VaultError::Storage`], [`VaultError::File`].
    pub fn copy_to(&self, to: &Path) -> Result<(), VaultError> {
        self.db.check_space()?;
        // The lock prevents the removal of a file's content between the checkpoint and its link.
        let _guard = self.references.lock();
        Checkpoint::new(&*self.db)?.create_checkpoint(to)?;
        fs::create_dir(to.join(CONTENTS))?;
        check_headers(to)?;
        let copy = Database::open_read_only(to)?;
        let table = copy.cf_handle(FILES).expect("the copy is opened with all of its tables");
        for row in copy.iterator_cf(table, IteratorMode::Start) {
            let (key, value) = row?;
            let digest = key[..].try_into().map_err(|_| VaultError::Undecodable(FILES))?;
            let name = Hash(digest).to_hex();
            // Only complete contents are immutable.
            if decode::<Row>(FILES, &value)?.complete {
                match fs::hard_link(self.files.join(&name), to.join(CONTENTS).join(&name)) {
                    // Content missing from the vault is missing from the copy too, and `check`
                    // reports it in both.
                    Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                    linked => linked?,
                }
            }
        }
        Ok(())
    }

    /// Takes RocksDB's lock on a vault without opening the vault, so that no other process can open
    /// it for writing. Returns `None` if another process has the lock. Closing any handle of the
    /// file `LOCK` in this process releases the lock.
    ///
    /// # Errors
    /// If the lock file cannot be opened.
    pub fn lock(directory: &Path) -> io::Result<Option<File>> {
        let path = directory.join("LOCK");
        let is_new = !path.exists();
        let file = File::options().write(true).create(true).truncate(false).open(path)?;
        let owner = fs::metadata(directory)?.uid();
        if is_new && file.metadata()?.uid() != owner {
            // The caller is root, and the node must be able to open the file later.
            fchown(&file, Some(owner), None)?;
        }
        match fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => Ok(Some(file)),
            Err(Errno::AGAIN | Errno::ACCESS) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}
