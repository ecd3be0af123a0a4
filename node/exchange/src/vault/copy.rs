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

use super::{
    CONTENTS_DIRECTORY, FILES, Vault, VaultError, database::Database, decode, files::FileRow,
};

impl Vault {
    /// Returns the directory in which the vault was opened.
    pub fn directory(&self) -> &Path {
        self.db.path()
    }

    /// Copies the vault to the new directory `destination`, which must be on the same file system.
    /// RocksDB's table files and the records' files are hard-linked. A partly uploaded file has no
    /// chunks in the copy.
    ///
    /// # Errors
    /// [`VaultError::Full`], [`VaultError::Storage`], [`VaultError::File`].
    pub fn copy_to(&self, destination: &Path) -> Result<(), VaultError> {
        self.db.check_space()?;
        // Hold the lock so that no file is removed after the RocksDB checkpoint is taken and before
        // the file is linked.
        let _guard = self.references.lock();
        Checkpoint::new(&*self.db)?.create_checkpoint(destination)?;
        fs::create_dir(destination.join(CONTENTS_DIRECTORY))?;
        check_headers(destination)?;
        let copy = Database::open_read_only(destination)?;
        let table = copy.cf_handle(FILES).expect("the copy is opened with all of its tables");
        for row in copy.iterator_cf(table, IteratorMode::Start) {
            let (key, value) = row?;
            let digest = key[..].try_into().map_err(|_| VaultError::Undecodable(FILES))?;
            let name = Hash(digest).to_hex();
            // Link only complete files, because incomplete ones still change.
            if decode::<FileRow>(FILES, &value)?.complete {
                match fs::hard_link(
                    self.contents_directory.join(&name),
                    destination.join(CONTENTS_DIRECTORY).join(&name),
                ) {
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
        let directory_uid = fs::metadata(directory)?.uid();
        if is_new && file.metadata()?.uid() != directory_uid {
            // The caller, normally root, has just created the file, but does not own the directory.
            // Hand the file to the directory's owner, so that the node can open it later.
            fchown(&file, Some(directory_uid), None)?;
        }
        match fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => Ok(Some(file)),
            Err(Errno::AGAIN | Errno::ACCESS) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}
