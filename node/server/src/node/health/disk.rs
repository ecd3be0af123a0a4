//! Watches free disk space. A node stops accepting writes before the disk is full, and resumes
//! automatically.
//!
//! Any failed write ends the process, so the node keeps a *reserve* free. Below the reserve it
//! accepts no transactions and no Raft entries, but completes the writes in progress. Other
//! processes may fill the disk between two checks. The node therefore holds a *ballast* file, a
//! quarter of the reserve in size. If the free space before a write is less than the ballast's
//! size, the node deletes the ballast.

use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
};

use rustix::fs::{FallocateFlags, fallocate};

use crate::files::free_bytes_in;

/// Name of the ballast in the data directory.
const BALLAST: &str = "ballast";

/// The ballast's size is the reserve divided by this number.
const BALLAST_DIVISOR: u64 = 4;

/// A buffer of zeros, for file systems that cannot allocate space without writing.
static ZEROS: [u8; 64 * 1024] = [0; 64 * 1024];

/// The disks that a channel writes to.
pub(in crate::node) struct Disk {
    /// The data directory, which has the ballast.
    directory: PathBuf,
    /// The additional directories, which may be on other disks.
    other_directories: Vec<PathBuf>,
    /// The space to keep free, in bytes.
    reserve: u64,
    is_full: AtomicBool,
    has_ballast: AtomicBool,
}

/// The result of a free space check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::node) struct FreeSpace {
    /// The directory with the least free space.
    pub directory: PathBuf,
    /// Bytes available to this process in that directory.
    pub free_bytes: u64,
    /// Whether the node must refuse new writes, and only complete those it has accepted.
    pub is_full: bool,
}

impl Disk {
    /// Starts guarding the disk of `directory`, on which `reserve` bytes must stay free. On a full
    /// disk, deletes the ballast so that the storage can still be opened.
    ///
    /// # Errors
    /// If the free space cannot be read, or the ballast cannot be created or removed.
    pub(in crate::node) fn open(directory: &Path, reserve: u64) -> io::Result<Disk> {
        let ballast = directory.join(BALLAST);
        let has_ballast =
            ballast.metadata().is_ok_and(|file| file.len() == reserve / BALLAST_DIVISOR);
        if !has_ballast {
            remove(&ballast)?;
        }
        let disk = Disk {
            directory: directory.to_owned(),
            other_directories: Vec::new(),
            reserve,
            is_full: AtomicBool::new(false),
            has_ballast: AtomicBool::new(has_ballast),
        };
        disk.free_ballast_if_needed()?;
        if !disk.check()?.is_full && !has_ballast {
            disk.create_ballast()?;
        }
        Ok(disk)
    }

    /// Returns the reserve, in bytes.
    pub(in crate::node) fn reserve(&self) -> u64 {
        self.reserve
    }

    /// Adds more directories to watch. A directory is ignored until it exists.
    pub(in crate::node) fn with_directories(self, other_directories: Vec<PathBuf>) -> Disk {
        Disk { other_directories, ..self }
    }

    /// Finds the directory with the least free space, and returns its free bytes and its path.
    fn least_free(&self) -> io::Result<(u64, &Path)> {
        let mut least = (self.free_bytes()?, self.directory.as_path());
        for other in &self.other_directories {
            match free_bytes_in(other) {
                Ok(free) if free < least.0 => least = (free, other),
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        Ok(least)
    }

    fn ballast_bytes(&self) -> u64 {
        self.reserve / BALLAST_DIVISOR
    }

    fn free_bytes(&self) -> io::Result<u64> {
        free_bytes_in(&self.directory)
    }

    /// Checks the free space, and updates whether the disk counts as full. Must not be called
    /// concurrently.
    ///
    /// # Errors
    /// If the file system does not report the free space.
    pub(in crate::node) fn check(&self) -> io::Result<FreeSpace> {
        let (free, directory) = self.least_free()?;
        let has_ballast = self.has_ballast.load(Ordering::SeqCst);
        let was_full = self.is_full.load(Ordering::SeqCst);
        // Once the disk is full, it counts as full until its free space reaches the reserve plus
        // the ballast's size. This margin keeps the state from switching back and forth. If the
        // ballast was deleted, the disk also needs the space to create it again.
        let resume_threshold =
            self.reserve + self.ballast_bytes() * if has_ballast { 1 } else { 2 };
        let mut full = if was_full { free < resume_threshold } else { free < self.reserve };
        if was_full && !full && !has_ballast {
            // Creating the ballast can fail if another process has used the space since the check.
            // The disk then still counts as full.
            full = self.create_ballast().is_err();
        }
        self.is_full.store(full, Ordering::SeqCst);
        Ok(FreeSpace { directory: directory.into(), free_bytes: free, is_full: full })
    }

    /// Whether writing `bytes` to the data directory leaves the reserve free. Returns `false` if
    /// the free space cannot be read.
    pub(in crate::node) fn has_space_for(&self, bytes: u64) -> bool {
        self.free_bytes().is_ok_and(|free| free >= self.reserve.saturating_add(bytes))
    }

    /// Whether twice the reserve is free on every disk. Work that can wait is paused while this is
    /// false, so that it never fills the disk to the point where writes are refused.
    pub(in crate::node) fn has_spare_space(&self) -> bool {
        self.least_free().is_ok_and(|(free_bytes, _)| free_bytes >= self.reserve.saturating_mul(2))
    }

    /// Prepares for a write that cannot be refused: deletes the ballast if the disk is nearly full.
    ///
    /// # Errors
    /// If the file system does not report the free space, or the ballast cannot be removed.
    pub(in crate::node) fn free_ballast_if_needed(&self) -> io::Result<()> {
        if self.free_bytes()? >= self.ballast_bytes() {
            return Ok(());
        }
        self.is_full.store(true, Ordering::SeqCst);
        if self.has_ballast.swap(false, Ordering::SeqCst) {
            remove(&self.directory.join(BALLAST))?;
            tracing::error!("the disk is full; deleted the ballast file to free space");
        }
        Ok(())
    }

    fn create_ballast(&self) -> io::Result<()> {
        let path = self.directory.join(BALLAST);
        let allocation = allocate(&path, self.ballast_bytes());
        if let Err(error) = allocation {
            remove(&path)?;
            return Err(error);
        }
        self.has_ballast.store(true, Ordering::SeqCst);
        Ok(())
    }
}

fn remove(file: &Path) -> io::Result<()> {
    match fs::remove_file(file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

/// Creates a file whose blocks are really allocated, not a sparse file.
fn allocate(path: &Path, bytes: u64) -> io::Result<()> {
    let mut file = File::create(path)?;
    match fallocate(&file, FallocateFlags::empty(), 0, bytes) {
        Err(rustix::io::Errno::OPNOTSUPP) => {}
        result => return Ok(result?),
    }
    let mut remaining = bytes as usize;
    while remaining > 0 {
        let write_bytes = remaining.min(ZEROS.len());
        file.write_all(&ZEROS[..write_bytes])?;
        remaining -= write_bytes;
    }
    file.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A reserve that no disk has free.
    const NEVER_FREE: u64 = 1 << 60;

    #[test]
    fn ballast_is_allocated_and_is_deleted_when_the_disk_is_full() {
        let dir = tempfile::tempdir().unwrap();
        let reserve = 1024 * 1024;
        let disk = Disk::open(dir.path(), reserve).unwrap();
        let ballast = dir.path().join(BALLAST);
        let metadata = ballast.metadata().unwrap();
        assert_eq!(metadata.len(), reserve / 4);
        assert!(std::os::unix::fs::MetadataExt::blocks(&metadata) * 512 >= reserve / 4);
        assert!(!disk.check().unwrap().is_full);
        disk.free_ballast_if_needed().unwrap();
        assert!(ballast.exists(), "the ballast stays while enough space is free");

        let full_disk = Disk { reserve: NEVER_FREE, ..disk };
        full_disk.free_ballast_if_needed().unwrap();
        assert!(!ballast.exists());
        assert!(full_disk.check().unwrap().is_full);

        let recovered_disk = Disk { reserve, ..full_disk };
        assert!(
            !recovered_disk.check().unwrap().is_full,
            "the disk recovers once enough space is free"
        );
        assert!(ballast.exists(), "the ballast is created again");
    }

    #[test]
    fn a_full_disk_of_another_directory_counts_and_is_named() {
        let dir = tempfile::tempdir().unwrap();
        let disk = Disk::open(dir.path(), 1024)
            .unwrap()
            .with_directories(vec![dir.path().join("not-yet")]);
        assert!(!disk.check().unwrap().is_full && disk.has_spare_space());
        // This file system has no free blocks.
        let disk = disk.with_directories(vec!["/proc".into()]);
        assert_eq!(
            disk.check().unwrap(),
            FreeSpace { directory: "/proc".into(), free_bytes: 0, is_full: true }
        );
        assert!(disk.has_space_for(0) && !disk.has_spare_space());
    }

    #[test]
    fn a_disk_below_the_reserve_opens_as_full_and_stale_ballast_is_deleted() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join(BALLAST), b"cut short").unwrap();
        let disk = Disk::open(dir.path(), NEVER_FREE).unwrap();
        assert!(disk.check().unwrap().is_full);
        assert!(!dir.path().join(BALLAST).exists());
    }
}
