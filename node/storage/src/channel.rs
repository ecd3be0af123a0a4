//! The storage directory of one channel.
//!
//! ```text
//! raft/               the Raft log
//! ledger.current      holds the name of the ledger in use
//! ledger-<index>/     a ledger; <index> is the Raft index of the snapshot that it was loaded
//!                     from, or 0 if it starts at the genesis
//! ledger-<index>.tmp/ a ledger being filled from a snapshot
//! ledger-<index>.keep marks a replaced ledger whose blocks are still needed
//! history-<height>/   the blocks after this height, while they are executed again
//! archive/            a ledger from a backup, as a source of blocks
//! snapshots/          snapshots to serve to peers
//! ```
//!
//! Replacing the file `ledger.current` switches atomically to another ledger. A ledger that is not
//! in use and has no `.keep` marker is left over from an interruption, and is removed at the next
//! start.

use std::{
    io,
    path::{Path, PathBuf},
    sync::Arc,
};

use precinto_protocol::{hash::Hash, identity::NodeId};

use crate::{
    engine::{
        Store,
        options::{LEDGER_TABLES, RAFT_TABLES},
    },
    error::StorageError,
    identity::StorageIdentity,
    ledger::{Ledger, LedgerView},
    memory::MemoryVolume,
    raft_log::{LogBatch, RaftLog, SnapshotMark},
    snapshot::{LoadedSnapshot, Manifest, SnapshotLoader, UNFINISHED_SNAPSHOT_DIRECTORY},
    volume::{DiskVolume, Volume},
};

const RAFT_DIRECTORY: &str = "raft";
const RAFT_TEMPORARY_DIRECTORY: &str = "raft.tmp";
pub(crate) const CURRENT_LEDGER_FILE: &str = "ledger.current";
const SNAPSHOTS_DIRECTORY: &str = "snapshots";
pub(crate) const LEDGER_PREFIX: &str = "ledger-";

/// The result of opening each of a channel's two stores.
pub(crate) struct Stores {
    pub(crate) raft: Result<Store, StorageError>,
    pub(crate) ledger: Result<Store, StorageError>,
}

/// The storage directory of one channel.
#[derive(Clone, Debug)]
pub struct ChannelDirectory {
    volume: Arc<dyn Volume>,
}

impl ChannelDirectory {
    /// Returns a handle for the directory at `path`, without accessing the disk.
    pub fn new(path: impl Into<PathBuf>) -> ChannelDirectory {
        ChannelDirectory { volume: Arc::new(DiskVolume(path.into())) }
    }

    /// Returns a directory on a simulated volume. The simulation itself stores the snapshots that
    /// are served to peers.
    pub fn in_memory(volume: MemoryVolume) -> ChannelDirectory {
        ChannelDirectory { volume: Arc::new(volume) }
    }

    pub(crate) fn path(&self) -> &Path {
        self.volume.path()
    }

    pub(crate) fn volume(&self) -> &dyn Volume {
        &*self.volume
    }

    /// Returns the directory of the snapshots that are served to peers.
    pub fn snapshots_path(&self) -> PathBuf {
        self.volume.path().join(SNAPSHOTS_DIRECTORY)
    }

    /// Returns the directory of the Raft log, whose lock a running node holds.
    pub fn raft_path(&self) -> PathBuf {
        self.path().join(RAFT_DIRECTORY)
    }

    /// Returns the directory of the ledger in use.
    ///
    /// # Errors
    /// [`StorageError::Missing`], [`StorageError::Corrupt`] and I/O errors.
    pub fn ledger_path(&self) -> Result<PathBuf, StorageError> {
        let missing = || StorageError::Missing { path: self.path().join(CURRENT_LEDGER_FILE) };
        Ok(self.path().join(self.current_ledger_name()?.ok_or_else(missing)?))
    }

    /// Whether the directory holds a node's storage. Checks for the Raft log, which is created
    /// last.
    pub fn exists(&self) -> bool {
        self.volume.exists(RAFT_DIRECTORY)
    }

    /// Creates the storage of a new node, and replaces any leftovers of an interrupted creation.
    ///
    /// # Errors
    /// [`StorageError::Exists`] if the directory holds a node's storage; [`StorageError::LogLost`]
    /// if only a node's ledger is left; I/O errors.
    pub fn create(&self, identity: StorageIdentity) -> Result<(RaftLog, Ledger), StorageError> {
        let volume = &self.volume;
        if self.exists() {
            return Err(StorageError::Exists { path: volume.path().into() });
        }
        volume.create()?;
        if let Some(name) = self.current_ledger_name()? {
            let leftover = volume.open_store(&name, LEDGER_TABLES)?;
            if LedgerView::new(leftover.view()).head()?.is_some() {
                return Err(StorageError::LogLost { path: volume.path().into() });
            }
        }
        // Remove `ledger.current` first: if it pointed to a partly removed ledger, the next attempt
        // would fail.
        volume.remove_file(CURRENT_LEDGER_FILE)?;
        let name = ledger_name(0);
        let temporary = temporary_name(0);
        volume.remove_directory(&name)?;
        volume.remove_directory(&temporary)?;
        drop(Ledger::create_on(volume.create_store(&temporary, LEDGER_TABLES)?, identity)?);
        volume.publish(&temporary, &name)?;
        self.finish_creation(identity, None)
    }

    /// Puts `ledger-0` into use, with an empty Raft log that starts after `mark`.
    pub(crate) fn finish_creation(
        &self,
        identity: StorageIdentity,
        mark: Option<SnapshotMark>,
    ) -> Result<(RaftLog, Ledger), StorageError> {
        let volume = &self.volume;
        self.use_ledger(&ledger_name(0))?;
        volume.remove_directory(RAFT_TEMPORARY_DIRECTORY)?;
        let raft_log = RaftLog::create_on(
            volume.create_store(RAFT_TEMPORARY_DIRECTORY, RAFT_TABLES)?,
            identity,
        )?;
        if mark.is_some() {
            raft_log.append(&[LogBatch { snapshot: mark, sync: true, ..LogBatch::default() }])?;
        }
        drop(raft_log);
        volume.publish(RAFT_TEMPORARY_DIRECTORY, RAFT_DIRECTORY)?;
        self.open(identity.node, &identity.genesis)
    }

    /// Opens the storage of `node` on the network of `genesis`. If a snapshot installation was
    /// interrupted, completes or abandons it.
    ///
    /// # Errors
    /// [`StorageError::Missing`], [`StorageError::LogLost`], [`StorageError::Foreign`],
    /// [`StorageError::Corrupt`] and I/O errors.
    pub fn open(&self, node: NodeId, genesis: &Hash) -> Result<(RaftLog, Ledger), StorageError> {
        let current = self.current_ledger_name()?;
        if !self.exists() {
            let path = self.volume.path().into();
            return Err(match current {
                Some(_) => StorageError::LogLost { path },
                None => StorageError::Missing { path },
            });
        }
        let name = current.ok_or_else(|| StorageError::Missing {
            path: self.volume.path().join(CURRENT_LEDGER_FILE),
        })?;
        let raft_log = self.open_raft_log(node, genesis)?;
        // Opening the Raft log took its lock, so no other process uses the leftover ledgers. Remove
        // them first, to free the disk space that is needed to open the current ledger.
        self.remove_leftovers()?;
        self.volume
            .remove_directory(&format!("{SNAPSHOTS_DIRECTORY}/{UNFINISHED_SNAPSHOT_DIRECTORY}"))?;
        let ledger = self.open_ledger(&name, raft_log.identity())?;
        if let Some(mark) = raft_log.announced_install()? {
            if name == ledger_name(mark.index) && !log_covers(&raft_log, mark)? {
                let reset = LogBatch { snapshot: Some(mark), sync: true, ..LogBatch::default() };
                raft_log.append(&[reset])?;
            } else {
                raft_log.abandon_install()?;
            }
        }
        Ok((raft_log, ledger))
    }

    /// Starts to install a snapshot into a new ledger, beside the ledger in use.
    ///
    /// # Errors
    /// I/O errors.
    pub fn begin_install(
        &self,
        identity: StorageIdentity,
        manifest: Manifest,
    ) -> Result<LedgerInstall, StorageError> {
        let name = temporary_name(manifest.applied.index);
        self.volume.remove_directory(&name)?;
        let store = self.volume.create_store(&name, LEDGER_TABLES)?;
        let loader = SnapshotLoader::with_store(store.clone(), identity, manifest)?;
        Ok(LedgerInstall { directory: self.clone(), loader, store })
    }

    /// Removes the ledgers that are neither in use nor marked with a `.keep` file. Call it at
    /// startup, and after an installation once all handles and views of the replaced ledger are
    /// dropped.
    ///
    /// # Errors
    /// I/O errors.
    pub fn remove_leftovers(&self) -> Result<(), StorageError> {
        let current = self.current_ledger_name()?;
        for name in self.volume.directories()? {
            if name.starts_with(LEDGER_PREFIX)
                && current.as_deref() != Some(&*name)
                && !self.has_keep_marker(&name)
            {
                self.volume.remove_directory(&name)?;
            }
        }
        Ok(())
    }

    pub(crate) fn open_ledger(
        &self,
        name: &str,
        identity: &StorageIdentity,
    ) -> Result<Ledger, StorageError> {
        let store = self.volume.open_store(name, LEDGER_TABLES)?;
        Ledger::open(store, &self.volume.path().join(name), identity)
    }

    /// Opens both stores independently of each other, without recovery or identity checks.
    pub(crate) fn open_stores(&self) -> Result<Stores, StorageError> {
        let current = self.current_ledger_name();
        if !self.exists() && matches!(current, Ok(None)) {
            return Err(StorageError::Missing { path: self.path().into() });
        }
        let raft = self.volume.open_store(RAFT_DIRECTORY, RAFT_TABLES);
        let missing = || StorageError::Missing { path: self.path().join(CURRENT_LEDGER_FILE) };
        let ledger = current
            .and_then(|name| self.volume.open_store(&name.ok_or_else(missing)?, LEDGER_TABLES));
        Ok(Stores { raft, ledger })
    }

    /// Opens only the Raft log. The directory must not be open already.
    pub(crate) fn raft_log(&self, identity: &StorageIdentity) -> Result<RaftLog, StorageError> {
        self.open_raft_log(identity.node, &identity.genesis)
    }

    fn open_raft_log(&self, node: NodeId, genesis: &Hash) -> Result<RaftLog, StorageError> {
        let store = self.volume.open_store(RAFT_DIRECTORY, RAFT_TABLES)?;
        RaftLog::open(store, &self.path().join(RAFT_DIRECTORY), node, genesis)
    }

    /// Atomically makes the ledger `name` the ledger in use.
    pub(crate) fn use_ledger(&self, name: &str) -> Result<(), StorageError> {
        Ok(self.volume.replace(CURRENT_LEDGER_FILE, name.as_bytes())?)
    }

    /// The name of the ledger in use.
    pub(crate) fn current_ledger_name(&self) -> Result<Option<String>, StorageError> {
        let name = match self.volume.read(CURRENT_LEDGER_FILE) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            name => name?,
        };
        let parsed_index = name.strip_prefix(LEDGER_PREFIX).and_then(|index| index.parse().ok());
        if parsed_index.is_none_or(|index| ledger_name(index) != name) {
            return Err(StorageError::corrupt(CURRENT_LEDGER_FILE, b"", "does not name a ledger"));
        }
        Ok(Some(name))
    }
}

/// Whether the Raft log holds the snapshot's last entry, or starts after that entry. If so, the
/// entries after the snapshot must stay, because this node has acknowledged them to its peers.
/// Otherwise the snapshot supersedes the whole Raft log.
fn log_covers(raft_log: &RaftLog, mark: SnapshotMark) -> Result<bool, StorageError> {
    match raft_log.term(mark.index) {
        Ok(term) => Ok(term == mark.term),
        Err(StorageError::Compacted { .. }) => Ok(true),
        Err(StorageError::Unavailable { .. }) => Ok(false),
        Err(error) => Err(error),
    }
}

pub(crate) fn ledger_name(index: u64) -> String {
    format!("{LEDGER_PREFIX}{index}")
}

fn temporary_name(index: u64) -> String {
    format!("{LEDGER_PREFIX}{index}.tmp")
}

/// A snapshot installation in progress.
pub struct LedgerInstall {
    directory: ChannelDirectory,
    loader: SnapshotLoader,
    store: Store,
}

impl LedgerInstall {
    /// Returns the loader that accepts the chunks.
    pub fn loader(&mut self) -> &mut SnapshotLoader {
        &mut self.loader
    }

    /// Completes the snapshot's ledger, checks it and syncs it; see [`SnapshotLoader::verify`].
    ///
    /// # Errors
    /// As [`SnapshotLoader::verify`].
    pub fn verify(
        self,
        check: impl FnOnce(&LedgerView) -> Result<(), StorageError>,
    ) -> Result<StagedLedger, StorageError> {
        let LedgerInstall { directory, loader, store } = self;
        Ok(StagedLedger { directory, loaded: loader.verify(check)?, store })
    }
}

/// A ledger that was loaded from a snapshot, checked and synced, but is not yet in use.
pub struct StagedLedger {
    directory: ChannelDirectory,
    loaded: LoadedSnapshot,
    store: Store,
}

impl StagedLedger {
    /// Replaces `old` with the snapshot's ledger, and opens that ledger. This only copies the
    /// node's local data and renames a few files. After a crash at any point, either the old or the
    /// new ledger is in use.
    ///
    /// The caller must then reset the Raft log with a [`LogBatch`] that has the snapshot's
    /// [`SnapshotMark`] (Raft index and term). If the process stops before that,
    /// [`ChannelDirectory::open`] resets the log. `old` accepts no more writes. It stays as a
    /// [segment](crate::Segment) if it has blocks, and is otherwise a leftover.
    ///
    /// # Errors
    /// [`StorageError::BadSnapshot`] if the node is past the snapshot; I/O errors, after which the
    /// process must restart.
    pub fn activate(self, raft_log: &RaftLog, old: &Ledger) -> Result<Ledger, StorageError> {
        let swap = self.prepare_swap(raft_log, old)?;
        swap.run(SWAP_STEPS.len())?;
        swap.directory.open_ledger(&ledger_name(swap.mark.index), raft_log.identity())
    }

    /// Copies the node's local data from `old` to the new ledger, and closes the new ledger.
    /// Returns the remaining steps, which put the new ledger into use.
    pub(crate) fn prepare_swap(
        self,
        raft_log: &RaftLog,
        old: &Ledger,
    ) -> Result<Swap, StorageError> {
        let StagedLedger { directory, loaded, store } = self;
        let mark = loaded.mark();
        let applied = old.head().map_or(0, |head| head.applied.index);
        if mark.index <= applied || mark.index < raft_log.hard_state().commit {
            return Err(StorageError::BadSnapshot(
                "the node is already ahead of the snapshot".into(),
            ));
        }
        loaded.copy_local_data_from(old)?;
        directory.retain_current(old)?;
        assert!(
            store.is_last_handle(),
            "all views of the new ledger must be dropped before its directory is renamed"
        );
        drop(store);
        Ok(Swap { directory, raft_log: raft_log.clone(), mark })
    }
}

/// The steps that put a completed ledger into use. A crash after any step is safe.
pub(crate) struct Swap {
    directory: ChannelDirectory,
    raft_log: RaftLog,
    mark: SnapshotMark,
}

pub(crate) type SwapStep = fn(&Swap) -> Result<(), StorageError>;

pub(crate) const SWAP_STEPS: [SwapStep; 3] = [Swap::announce, Swap::publish, Swap::switch_ledger];

impl Swap {
    /// Runs the first `steps` of [`SWAP_STEPS`].
    pub(crate) fn run(&self, steps: usize) -> Result<(), StorageError> {
        SWAP_STEPS.iter().take(steps).try_for_each(|step| step(self))
    }

    /// Records in this node's Raft store that the installation has begun.
    fn announce(&self) -> Result<(), StorageError> {
        self.raft_log.announce_install(self.mark)
    }

    /// Renames the new ledger's temporary directory to its final name.
    fn publish(&self) -> Result<(), StorageError> {
        let temporary = temporary_name(self.mark.index);
        let name = ledger_name(self.mark.index);
        // An interrupted attempt may have published a ledger of this name without using it.
        self.directory.volume.remove_directory(&name)?;
        Ok(self.directory.volume.publish(&temporary, &name)?)
    }

    fn switch_ledger(&self) -> Result<(), StorageError> {
        self.directory.use_ledger(&ledger_name(self.mark.index))
    }
}
