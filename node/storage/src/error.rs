//! Storage errors, classified by the action that the caller must take.

use std::{io, path::PathBuf};

/// The operating system's text for `EACCES`.
pub(crate) const PERMISSION_DENIED: &str = "Permission denied";

/// A failed storage operation. A missing key is not an error: reads return `None`.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// There is no storage where one was expected.
    #[error("no storage found at {}", path.display())]
    Missing {
        /// The path at which the storage was expected.
        path: PathBuf,
    },
    /// Storage cannot be created, because it already exists.
    #[error("storage already exists at {} and is never overwritten", path.display())]
    Exists {
        /// The path of the existing storage.
        path: PathBuf,
    },
    /// Another process has the storage open.
    #[error("{} is in use: stop the node first", path.display())]
    InUse {
        /// The database that is open elsewhere.
        path: PathBuf,
    },
    /// The ledger exists, but the Raft log, which records this node's votes and acknowledged
    /// entries, is missing. If the node continued under the same id, it could vote twice in a term.
    #[error("the Raft log of {} was lost: rejoin as a new node", path.display())]
    LogLost {
        /// The channel directory.
        path: PathBuf,
    },
    /// The directory belongs to another node, network or installation.
    #[error("{} belongs to another {what}: expected {expected}, found {found}", path.display())]
    Foreign {
        /// The directory.
        path: PathBuf,
        /// The property that differs: node, network or storage id.
        what: &'static str,
        /// The configured value.
        expected: String,
        /// The value on disk.
        found: String,
    },
    /// A value was written by a newer release.
    #[error("format version {found} in table {table} is not supported by this release")]
    FormatVersion {
        /// The table.
        table: &'static str,
        /// The version found.
        found: u8,
    },
    /// The bytes on disk differ from the bytes that were written. No attempt is made to recover the
    /// value.
    #[error(
        "corrupt data in table {table}, key {key}: {reason}; stop the node and run `precinto fsck`"
    )]
    Corrupt {
        /// The table.
        table: &'static str,
        /// The key in hex, or `?` if the key is unknown.
        key: String,
        /// A description of the corruption.
        reason: String,
    },
    /// The file system is full. The caller should serve reads and refuse writes.
    #[error("disk full: {0}")]
    DiskFull(String),
    /// The operating system or RocksDB failed.
    #[error("storage I/O failed: {0}")]
    Io(String),
    /// An earlier write failed. The contents of the disk are unknown, so nothing more is written
    /// until the process restarts and recovers from the files.
    #[error("writes are disabled until restart because an earlier write failed")]
    WritesDisabled,
    /// Raft log entries below `first` were compacted away.
    #[error("Raft log entries below {first} were compacted away")]
    Compacted {
        /// The first index that the log still holds.
        first: u64,
    },
    /// Raft log entries above `last` do not exist.
    #[error("the Raft log has no entries above {last}")]
    Unavailable {
        /// The last index.
        last: u64,
    },
    /// The checkpoint contradicts the last checkpoint that this node signed: it covers a shorter
    /// log, or has a different root at the same size.
    #[error(
        "cannot sign a checkpoint of size {requested}: it conflicts with the signed checkpoint of size {signed}"
    )]
    ContradictsSigned {
        /// The size of the last signed checkpoint.
        signed: u64,
        /// The size of the refused checkpoint.
        requested: u64,
    },
    /// A snapshot's manifest or one of its chunks is invalid.
    #[error("snapshot refused: {0}")]
    BadSnapshot(String),
}

impl StorageError {
    /// Returns the error for corrupt data under `key` in `table`.
    pub(crate) fn corrupt(table: &'static str, key: &[u8], reason: impl Into<String>) -> Self {
        let key = key.iter().map(|byte| format!("{byte:02x}")).collect();
        StorageError::Corrupt { table, key, reason: reason.into() }
    }

    /// Whether the operating system denied access to a file.
    pub fn is_permission_denied(&self) -> bool {
        matches!(self, StorageError::Io(message) if message.contains(PERMISSION_DENIED))
    }

    /// Classifies an I/O error message: RocksDB reports the operating system's errors as text.
    fn from_message(message: String) -> Self {
        if message.contains("No space left on device") {
            StorageError::DiskFull(message)
        } else {
            StorageError::Io(message)
        }
    }
}

impl From<rocksdb::Error> for StorageError {
    fn from(error: rocksdb::Error) -> Self {
        match error.kind() {
            rocksdb::ErrorKind::Corruption => StorageError::Corrupt {
                table: "rocksdb",
                key: "?".into(),
                reason: error.into_string(),
            },
            _ => StorageError::from_message(error.into_string()),
        }
    }
}

impl From<io::Error> for StorageError {
    fn from(error: io::Error) -> Self {
        StorageError::from_message(error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_disk_is_distinguished_from_other_io_errors() {
        let full = StorageError::from(io::Error::from_raw_os_error(28));
        assert!(matches!(full, StorageError::DiskFull(_)), "{full}");
        let broken = StorageError::from(io::Error::from_raw_os_error(5));
        assert!(matches!(broken, StorageError::Io(_)), "{broken}");
    }
}
