//! Temporary files and directories that do not outlive their command.
//!
//! A [`Temporary`] is removed when it is dropped, and by [`remove_all`] when a signal ends the
//! process. A later command removes the leftovers of a SIGKILL or a power failure.

use std::{
    fs::{self, DirBuilder, File},
    io,
    os::unix::fs::{DirBuilderExt, MetadataExt},
    path::{Path, PathBuf},
};

use parking_lot::Mutex;

use crate::{files, keyfile};

/// The temporary paths of this process, in the order of their creation.
static PATHS: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// Maximum number of attempts to create or remove a directory. An attempt can fail because of a
/// race with another thread or process.
const MAX_ATTEMPTS: usize = 100;

/// A path that is removed on drop, with all its content. To keep the content, move it to its final
/// name with [`Temporary::publish`].
pub struct Temporary {
    path: PathBuf,
    /// Shows other processes that the directory is in use.
    _lock: Option<File>,
}

impl Temporary {
    /// Takes ownership of a path that need not exist yet.
    pub fn adopt(path: PathBuf) -> Temporary {
        PATHS.lock().push(path.clone());
        Temporary { path, _lock: None }
    }

    /// Takes ownership of a fixed path, and removes any leftover of an earlier run there. The
    /// caller creates the file or directory.
    pub fn at(path: PathBuf) -> io::Result<Temporary> {
        remove(&path)?;
        Ok(Temporary::adopt(path))
    }

    /// Creates a directory with mode 0700 in `parent`, and removes this user's abandoned temporary
    /// directories there.
    pub fn directory_in(parent: &Path) -> io::Result<Temporary> {
        for _ in 0..MAX_ATTEMPTS {
            let name = format!("precinto-{}.unfinished", hex::encode(keyfile::random::<8>()));
            let mut directory = Temporary::adopt(parent.join(name));
            with_cleanup_lock(|| DirBuilder::new().mode(0o700).create(&directory.path))?;
            // Until the lock is held, another command might take the directory for abandoned and
            // remove it. The loop then tries again. A failure to lock is harmless: on a file system
            // without locks, no command removes the directory.
            directory._lock = File::open(&directory.path).ok().filter(|it| it.lock().is_ok());
            if let Ok(metadata) = fs::metadata(&directory.path) {
                remove_abandoned(parent, &directory.path, metadata.uid());
                return Ok(directory);
            }
        }
        Err(io::Error::other("another process keeps removing the temporary directory"))
    }

    /// Calls `directory_in` for the directory that will contain `destination`.
    pub fn directory_beside(destination: &Path) -> io::Result<Temporary> {
        let parent = destination.parent().filter(|it| !it.as_os_str().is_empty());
        Temporary::directory_in(parent.unwrap_or(Path::new(".")))
    }

    /// Returns the path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Syncs the file or directory and gives it its final name.
    pub fn publish(self, destination: &Path) -> io::Result<()> {
        files::sync(&self.path)?;
        with_cleanup_lock(|| fs::rename(&self.path, destination))?;
        files::sync_parent(destination)
    }
}

impl Drop for Temporary {
    fn drop(&mut self) {
        let mut paths = PATHS.lock();
        let _ = remove(&self.path);
        paths.retain(|it| *it != self.path);
    }
}

/// Whether a file name has the pattern that [`Temporary::directory_in`] uses.
pub fn is_temporary(name: &str) -> bool {
    let id = name.strip_prefix("precinto-").and_then(|it| it.strip_suffix(".unfinished"));
    id.is_some_and(|digits| digits.len() == 16 && digits.bytes().all(|it| it.is_ascii_hexdigit()))
}

/// Runs a short step under the lock that [`remove_all`] holds until the process exits. This
/// prevents the step from publishing or recreating a directory after the cleanup.
pub fn with_cleanup_lock<T>(step: impl FnOnce() -> T) -> T {
    let _guard = PATHS.lock();
    step()
}

/// Removes all temporary paths of this process, and then calls `exit`. No thread publishes a path
/// meanwhile.
pub fn remove_all(exit: impl FnOnce()) {
    let paths = PATHS.lock();
    for path in paths.iter() {
        // Retry, because another thread may still be adding files.
        let _ = (0..MAX_ATTEMPTS).any(|_| remove(path).is_ok() && !path.exists());
    }
    exit();
}

fn remove_abandoned(parent: &Path, in_use: &Path, uid: u32) {
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let path = entry.path();
        if path != in_use
            && entry.file_name().to_str().is_some_and(is_temporary)
            && entry.metadata().is_ok_and(|it| it.is_dir() && it.uid() == uid)
            && let Ok(directory) = File::open(&path)
            && directory.try_lock().is_ok()
            && let Err(error) = remove(&path)
        {
            tracing::warn!(%error, path = %path.display(), "failed to remove an abandoned directory");
        }
    }
}

/// Removes a file or a directory, if it exists.
pub(crate) fn remove(path: &Path) -> io::Result<()> {
    let removed = fs::symlink_metadata(path)
        .and_then(|it| if it.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) });
    match removed {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_abandoned_directories_are_removed() {
        let root = tempfile::tempdir().unwrap();
        let used = Temporary::directory_in(root.path()).unwrap();
        let names = ["precinto-0123456789abcdef.unfinished", "precinto-notes.unfinished"];
        let [abandoned, foreign] = names.map(|name| root.path().join(name));
        for path in [&abandoned, &foreign] {
            fs::create_dir_all(path.join("content")).unwrap();
        }
        let dropped = Temporary::directory_in(root.path()).unwrap().path().to_owned();
        assert!(used.path().exists() && foreign.exists());
        assert!(!abandoned.exists() && !dropped.exists());
    }
}
