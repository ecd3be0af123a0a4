//! Provides `precinto node backup` with a vault or a ledger that does not change while the command
//! reads it.
//!
//! The command locks the vault of a stopped node. A running node creates a copy on request:
//!
//! ```text
//! backup.request                     a random id; the command holds a lock on the file while it
//!                                    needs the copy
//! vault/backup-copy/content/vault/   the copy, inside the vault because hard links need one file
//!                                    system
//! vault/backup-copy/<id>             the node's reply: empty, or the reason for a failure
//! ```
//! The copy holds record keys that an erasure must wipe. The node therefore removes the copy as
//! soon as the lock is released, and does not declare any record destroyed until then.
//!
//! A ledger is requested in the same way, with `data/snapshots/` instead of `vault/`.

use std::{
    fs::{self, DirBuilder, File, Permissions, TryLockError},
    io::{self, Read, Write},
    os::unix::fs::{DirBuilderExt, PermissionsExt},
    path::{Path, PathBuf},
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use precinto_exchange::Vault;
use precinto_storage::{ChannelDirectory, Ledger};

use crate::{
    files, keyfile,
    temporary::{Temporary, remove},
};

/// Name of the request file, which is beside the vault.
pub const REQUEST_FILE: &str = "backup.request";

/// Name of the vault's subdirectory that holds the copy and the node's reply.
pub const COPY_DIRECTORY: &str = "backup-copy";

pub(crate) const CONTENT: &str = "content";
const VAULT: &str = "vault";
const LEDGER: &str = "ledger";

/// Interval at which the node looks for a request.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Time in which the node must begin the copy.
const START_TIMEOUT: Duration = Duration::from_secs(30);

/// Time in which the node must finish the copy.
const FINISH_TIMEOUT: Duration = Duration::from_mins(10);

/// Maximum lifetime of a copy. The node does not declare any record destroyed while a copy exists,
/// so this limits the delay that a backup can cause.
const MAX_COPY_AGE: Duration = Duration::from_hours(24);

/// Whether a copy, or a part of one, is in the vault's directory.
pub(crate) fn exists(vault: &Vault) -> bool {
    vault.directory().join(COPY_DIRECTORY).join(CONTENT).exists()
}

/// Serves the requests for a copy of the vault.
pub(crate) fn serve(vault: &Vault) -> io::Result<()> {
    serve_in(vault.directory(), |to| Ok(vault.copy_to(&to.join(VAULT))?))
}

/// Serves the requests for a copy of the ledger.
pub(crate) fn serve_ledger(
    directory: &ChannelDirectory,
    ledger: &Ledger,
    has_space: impl Fn() -> bool,
) -> io::Result<()> {
    serve_in(&directory.snapshots_path(), |to| {
        // Check for disk space first: copying flushes the ledger, and a failed flush stops the
        // node.
        ensure!(has_space(), "the disk is full");
        Ok(ledger.copy_to(&to.join(LEDGER))?)
    })
}

/// Creates the requested copy, and removes a copy that is no longer requested. Keeps no state in
/// memory, so a restart has no effect on a request.
fn serve_in(
    location: &Path,
    copy_into: impl FnOnce(&Path) -> anyhow::Result<()>,
) -> io::Result<()> {
    let copy = location.join(COPY_DIRECTORY);
    let content = copy.join(CONTENT);
    let id = match active_request_id(location) {
        Ok(Some(id)) => id,
        // No request is active, or the request is unreadable. Remove the copy in both cases.
        other => return remove(&copy).and(other.map(drop)),
    };
    if let Ok(reply) = fs::metadata(copy.join(&id)) {
        let is_overdue = reply.modified()?.elapsed().is_ok_and(|age| age > MAX_COPY_AGE);
        return if is_overdue { remove(&content) } else { Ok(()) };
    }
    remove(&copy)?;
    DirBuilder::new().recursive(true).mode(0o700).create(&content)?;
    let mut failure = String::new();
    if let Err(error) = copy_into(&content) {
        failure = error.to_string();
        remove(&content)?;
    }
    fs::write(copy.join("reply"), failure)?;
    fs::rename(copy.join("reply"), copy.join(id))
}

/// Returns the id of the request, if a command holds the lock on the request file.
fn active_request_id(location: &Path) -> io::Result<Option<String>> {
    let file = match File::open(location.with_file_name(REQUEST_FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    match file.try_lock_shared() {
        // The lock was free, so no command is waiting for a copy.
        Ok(()) => Ok(None),
        Err(TryLockError::Error(error)) => Err(error),
        Err(TryLockError::WouldBlock) => {
            let mut id = [0; 16];
            (&file).read_exact(&mut id)?;
            Ok(Some(hex::encode(id)))
        }
    }
}

/// A request for a copy, withdrawn on drop.
struct Request {
    id: String,
    /// Removes the request file and the copy on drop. The node normally removes the copy too, but
    /// it may have stopped meanwhile.
    _paths: [Temporary; 2],
    _locked_file: File,
}

impl Request {
    fn new(location: &Path) -> io::Result<Request> {
        let request_path = location.with_file_name(REQUEST_FILE);
        let id = keyfile::random::<16>();
        let paths = [request_path.clone(), location.join(COPY_DIRECTORY)].map(Temporary::adopt);
        let unfinished = Temporary::at(request_path.with_extension("request.new"))?;
        let mut file = File::create_new(unfinished.path())?;
        // Make the file readable for everyone, because the node may run as another user.
        file.set_permissions(Permissions::from_mode(0o644))?;
        file.write_all(&id)?;
        file.lock()?;
        unfinished.publish(&request_path)?;
        Ok(Request { id: hex::encode(id), _paths: paths, _locked_file: file })
    }
}

/// A vault or a ledger, or a copy of it, that stays unchanged until this value is dropped.
pub struct StableCopy {
    /// Directory to read; `None` if the node has no vault yet.
    pub directory: Option<PathBuf>,
    _request: Option<Request>,
    _locks: Vec<File>,
}

/// The exclusive right to request copies of one channel, which prevents concurrent backups.
pub struct BackupLock {
    _lock: File,
}

impl BackupLock {
    /// Acquires the lock for the channel in `dir`.
    ///
    /// # Errors
    /// If another backup is running.
    pub fn take(dir: &Path) -> anyhow::Result<BackupLock> {
        let lock_file =
            File::open(dir).with_context(|| format!("cannot open {}", dir.display()))?;
        match lock_file.try_lock() {
            Err(TryLockError::WouldBlock) => {
                bail!("another backup of {} is running: wait until it has ended", dir.display())
            }
            locked => locked.with_context(|| format!("cannot lock {}", dir.display()))?,
        }
        Ok(BackupLock { _lock: lock_file })
    }

    /// Locks the vault, or waits for the running node's copy.
    ///
    /// # Errors
    /// If the node does not deliver a copy.
    pub fn stable_vault(&self, vault: &Path) -> anyhow::Result<StableCopy> {
        let name = vault.display();
        let is_empty = match fs::read_dir(vault) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => true,
            listed => listed.with_context(|| format!("cannot read {name}"))?.next().is_none(),
        };
        if is_empty {
            return Ok(StableCopy { directory: None, _request: None, _locks: Vec::new() });
        }
        StableCopy::wait(vault, vault, VAULT, || Ok(vault.to_owned()))
    }

    /// Locks the ledger in `data`, or waits for the running node's copy.
    ///
    /// # Errors
    /// If there is no ledger, or the node does not deliver a copy.
    pub fn stable_ledger(&self, data: &Path) -> anyhow::Result<StableCopy> {
        let directory = ChannelDirectory::new(data);
        // If the Raft log is lost, lock the ledger instead, so that the ledger can still be backed
        // up.
        let database =
            if directory.exists() { directory.raft_path() } else { directory.ledger_path()? };
        StableCopy::wait(&database, &directory.snapshots_path(), LEDGER, || {
            Ok(directory.ledger_path()?)
        })
    }
}

impl StableCopy {
    /// Waits for a directory that is safe to read. If the node is stopped, locks the database
    /// `database` and returns the directory from `original_path`. If the node is running, requests
    /// a copy in `location` and returns that copy. `kind` is `VAULT` or `LEDGER`.
    fn wait(
        database: &Path,
        location: &Path,
        kind: &str,
        original_path: impl FnOnce() -> anyhow::Result<PathBuf>,
    ) -> anyhow::Result<StableCopy> {
        let name = database.display();
        let copy = location.join(COPY_DIRECTORY);
        let start = Instant::now();
        let mut request: Option<Request> = None;
        loop {
            // `Vault::lock` takes RocksDB's lock, so it also works for the Raft log and the ledger.
            if let Some(lock) =
                Vault::lock(database).with_context(|| format!("cannot lock {name}"))?
            {
                // A killed command may have left a request and a copy, and no node is running to
                // remove the copy.
                remove(&location.with_file_name(REQUEST_FILE))
                    .and_then(|()| remove(&copy))
                    .with_context(|| format!("cannot remove {}", copy.display()))?;
                let directory = Some(original_path()?);
                return Ok(StableCopy { directory, _request: None, _locks: vec![lock] });
            }
            let pending = match request.take() {
                Some(pending) => pending,
                None => Request::new(location)
                    .with_context(|| format!("cannot request a copy of the {kind}"))?,
            };
            if let Ok(failure) = files::read_small_text(&copy.join(&pending.id)) {
                ensure!(failure.is_empty(), "the node failed to copy the {kind}: {failure}");
                let directory = Some(copy.join(CONTENT).join(kind));
                return Ok(StableCopy { directory, _request: Some(pending), _locks: Vec::new() });
            }
            request = Some(pending);
            ensure!(
                start.elapsed() < START_TIMEOUT || copy.exists(),
                "the process that has {name} open did not respond within {} seconds. If the node runs an earlier \
                 release, restart the node with this release, or stop the node for the backup",
                START_TIMEOUT.as_secs()
            );
            ensure!(
                start.elapsed() < FINISH_TIMEOUT,
                "the node did not finish copying the {kind} within {} seconds: see the node's log",
                FINISH_TIMEOUT.as_secs()
            );
            sleep(Duration::from_millis(50));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_exists_only_while_its_request_is_locked() {
        let node = tempfile::tempdir().unwrap();
        let directory = node.path().join("vault");
        let vault = Vault::open(&directory, &[7; 32]).unwrap();
        serve(&vault).unwrap();
        assert!(!exists(&vault));
        let request = Request::new(&directory).unwrap();
        serve(&vault).unwrap();
        serve(&vault).unwrap();
        let copy = directory.join(COPY_DIRECTORY);
        assert_eq!(fs::read_to_string(copy.join(&request.id)).unwrap(), "");
        let opened = Vault::open_read_only(&copy.join("content/vault"), &[7; 32]).unwrap();
        assert!(opened.is_some() && exists(&vault));
        // A command that is killed leaves its request behind, without the lock.
        request._locked_file.unlock().unwrap();
        serve(&vault).unwrap();
        assert!(!copy.exists());
    }

    #[test]
    fn a_second_backup_is_refused() {
        let node = tempfile::tempdir().unwrap();
        let take_lock = || BackupLock::take(node.path());
        let _first = take_lock().unwrap();
        assert!(take_lock().map(drop).unwrap_err().to_string().contains("another backup"));
    }
}
