//! A *volume* abstracts the file system under a channel's directory: names, small files and
//! databases.
//!
//! The two volumes are [`DiskVolume`] and [`MemoryVolume`](crate::memory::MemoryVolume).
//! [`ChannelDirectory`](crate::ChannelDirectory) runs the same code on both.

use std::{
    fmt, fs, io,
    path::{Path, PathBuf},
};

use crate::{
    engine::{Store, Table, rocks::RocksEngine},
    error::StorageError,
    files,
};

/// A directory. Every creation, rename and removal is durable when the call returns, with one
/// exception: a removed directory may reappear after a power failure.
pub(crate) trait Volume: fmt::Debug + Send + Sync {
    /// Returns the path to show in errors.
    fn path(&self) -> &Path;
    /// Creates the directory itself, if it does not exist.
    fn create(&self) -> io::Result<()>;
    /// Whether a file or directory of this name exists.
    fn exists(&self, name: &str) -> bool;
    /// Returns the names of the subdirectories, in any order.
    fn directories(&self) -> io::Result<Vec<String>>;
    /// Reads a file as text.
    fn read(&self, name: &str) -> io::Result<String>;
    /// Replaces a file atomically.
    fn replace(&self, name: &str, bytes: &[u8]) -> io::Result<()>;
    /// Removes a file, if it is there.
    fn remove_file(&self, name: &str) -> io::Result<()>;
    /// Removes a directory with its contents, if it is there.
    fn remove_directory(&self, name: &str) -> io::Result<()>;
    /// Renames a finished directory to its final name.
    fn publish(&self, temporary: &str, name: &str) -> io::Result<()>;
    /// Creates a new database in the subdirectory `name`. Fails if one already exists there.
    fn create_store(&self, name: &str, tables: &'static [Table]) -> Result<Store, StorageError>;
    /// Opens a database that exists.
    fn open_store(&self, name: &str, tables: &'static [Table]) -> Result<Store, StorageError>;
}

/// A directory of the file system.
#[derive(Debug)]
pub(crate) struct DiskVolume(pub(crate) PathBuf);

impl Volume for DiskVolume {
    fn path(&self) -> &Path {
        &self.0
    }

    fn create(&self) -> io::Result<()> {
        fs::create_dir_all(&self.0)
    }

    fn exists(&self, name: &str) -> bool {
        self.0.join(name).exists()
    }

    fn directories(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.0)? {
            let entry = entry?;
            if entry.file_type()?.is_dir() {
                // Storage uses only UTF-8 names, so any other name can be ignored.
                names.extend(entry.file_name().into_string().ok());
            }
        }
        Ok(names)
    }

    fn read(&self, name: &str) -> io::Result<String> {
        fs::read_to_string(self.0.join(name))
    }

    fn replace(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        files::replace(&self.0, name, bytes)
    }

    fn remove_file(&self, name: &str) -> io::Result<()> {
        files::remove_file(&self.0, name)
    }

    fn remove_directory(&self, name: &str) -> io::Result<()> {
        files::remove_directory(&self.0.join(name))
    }

    fn publish(&self, temporary: &str, name: &str) -> io::Result<()> {
        files::publish(&self.0, temporary, name)
    }

    fn create_store(&self, name: &str, tables: &'static [Table]) -> Result<Store, StorageError> {
        Ok(Store::new(RocksEngine::create(&self.0.join(name), tables)?))
    }

    fn open_store(&self, name: &str, tables: &'static [Table]) -> Result<Store, StorageError> {
        Ok(Store::new(RocksEngine::open(&self.0.join(name), tables)?))
    }
}
