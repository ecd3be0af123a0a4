//! Size-limited file reads, and atomic writes: a file or directory is either complete or absent,
//! even after a power failure.

use std::{
    fs::{self, File},
    io::{self, Read},
    path::Path,
};

/// Size limit in bytes for small files, such as genesis, configuration, key and trust files.
const MAX_SMALL_BYTES: u64 = 16 * 1024 * 1024;

/// Size limit in bytes for a node's secret files.
const MAX_SECRET_BYTES: u64 = 256 * 1024 * 1024;

/// Reads a file of at most `limit` bytes. A larger file is refused without being read. A pipe or
/// device is refused once it exceeds the limit.
pub fn read_at_most(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    let file = File::open(path)?;
    let mut bytes = Vec::new();
    let size = file.metadata()?.len();
    if size <= limit {
        bytes.reserve_exact(size as usize + 1);
        if file.take(limit + 1).read_to_end(&mut bytes)? as u64 <= limit {
            return Ok(bytes);
        }
    }
    Err(io::Error::new(
        io::ErrorKind::FileTooLarge,
        format!("the file has more than {limit} bytes"),
    ))
}

/// Reads a file of at most 16 MiB.
pub fn read_small(path: &Path) -> io::Result<Vec<u8>> {
    read_at_most(path, MAX_SMALL_BYTES)
}

/// Reads a UTF-8 file of at most 16 MiB.
pub fn read_small_text(path: &Path) -> io::Result<String> {
    String::from_utf8(read_small(path)?)
        .map_err(|it| io::Error::new(io::ErrorKind::InvalidData, it))
}

/// Reads one of a node's secret files. The largest is an encrypted section of the member store.
pub fn read_secret_text(path: &Path) -> io::Result<String> {
    String::from_utf8(read_at_most(path, MAX_SECRET_BYTES)?)
        .map_err(|it| io::Error::new(io::ErrorKind::InvalidData, it))
}

/// Returns the free space of the file system that contains `directory`, in bytes.
pub fn free_bytes_in(directory: &Path) -> io::Result<u64> {
    let stats = rustix::fs::statvfs(directory)?;
    Ok(stats.f_bavail.saturating_mul(stats.f_frsize))
}

/// Syncs `temporary` to disk, recursively if it is a directory. Then renames it to `destination`
/// and syncs the parent directory.
pub fn sync_and_rename(temporary: &Path, destination: &Path) -> io::Result<()> {
    sync(temporary)?;
    fs::rename(temporary, destination)?;
    sync_parent(destination)
}

/// Syncs the directory that contains `destination`.
pub fn sync_parent(destination: &Path) -> io::Result<()> {
    let destination = destination.canonicalize()?;
    File::open(destination.parent().unwrap_or(&destination))?.sync_all()
}

pub(crate) fn sync(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        for entry in fs::read_dir(path)? {
            sync(&entry?.path())?;
        }
    }
    File::open(path)?.sync_all()
}
