//! Downloads an incoming snapshot and *stages* it: stores it as a verified ledger next to the
//! ledger in use, until the replica installs or discards it.
//!
//! At most one snapshot is downloaded or staged, because the replica accepts no other offer
//! meanwhile. The disk holds the active ledger and at most one more. That is either the incoming
//! ledger, or a leftover from a failed download, a discarded snapshot or an installation. Leftovers
//! are removed when the next download begins, or after a grace period ([`GRACE`]). A replaced
//! ledger that contains blocks stays longer, until the backfill has copied those blocks. The
//! backfill restores the history from before the snapshot.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_consensus::SnapshotMark;
use precinto_protocol::identity::NodeId;
use precinto_storage::{
    ChannelDirectory, LedgerInstall, StagedLedger, StorageError, StorageIdentity,
    snapshot::Manifest,
};

/// Time for which a replaced ledger stays on disk, so that running queries can finish.
pub(super) const GRACE: Duration = Duration::from_secs(60);

/// After refusing a peer's snapshot, this node fetches no other from that peer for this long. The
/// pause stops a malicious peer from causing endless downloads. It is finite so that a repaired
/// peer can be used again.
const REFUSED_PAUSE: Duration = Duration::from_secs(60);

/// A verified ledger, with the execution state that was rebuilt during verification.
pub(super) struct Staged<E> {
    /// The new ledger, stored next to the ledger in use.
    pub ledger: StagedLedger,
    /// The in-memory state of execution.
    pub executor: E,
}

/// Holds the staged snapshot, and tracks when leftover files are due for removal.
pub(super) struct Staging<E>(Mutex<State<E>>);

impl<E> Default for Staging<E> {
    fn default() -> Self {
        Staging(Mutex::new(State { staged: None, leftovers_since: None }))
    }
}

struct State<E> {
    staged: Option<(SnapshotMark, Staged<E>)>,
    /// The time since which an unneeded ledger has been on disk. `None` if that ledger was removed,
    /// or a new download has begun.
    leftovers_since: Option<Instant>,
}

impl<E> Staging<E> {
    /// Begins a download, after dropping any staged snapshot and removing leftover files.
    ///
    /// # Errors
    /// I/O errors.
    pub(super) fn begin(
        &self,
        directory: &ChannelDirectory,
        identity: StorageIdentity,
        manifest: Manifest,
    ) -> Result<LedgerInstall, StorageError> {
        let mut state = self.0.lock();
        // Close the staged ledger before its files are removed.
        *state = State { staged: None, leftovers_since: None };
        directory.remove_leftovers()?;
        directory.begin_install(identity, manifest)
    }

    /// Keeps a complete snapshot until the replica installs or discards it.
    pub(super) fn stage(&self, mark: SnapshotMark, staged: Staged<E>) {
        self.0.lock().staged = Some((mark, staged));
    }

    /// Records that a download failed, so that its files are removed later.
    pub(super) fn mark_failed(&self) {
        self.0.lock().leftovers_since.get_or_insert_with(Instant::now);
    }

    /// Drops the staged snapshot of this Raft index, if there is one.
    pub(super) fn discard(&self, index: u64) {
        let mut state = self.0.lock();
        if state.staged.take_if(|(mark, _)| mark.index == index).is_some() {
            state.leftovers_since = Some(Instant::now());
        }
    }

    /// Removes and returns the staged snapshot, if it has the Raft index and term of `mark`.
    pub(super) fn take(&self, mark: SnapshotMark) -> Option<Staged<E>> {
        self.0
            .lock()
            .staged
            .take_if(|(staged_mark, _)| *staged_mark == mark)
            .map(|(_, staged)| staged)
    }

    /// Records that the snapshot replaced the ledger, so that the old ledger is removed later.
    pub(super) fn mark_installed(&self) {
        self.0.lock().leftovers_since = Some(Instant::now());
    }

    /// Removes the leftover files if they are at least `grace` old.
    ///
    /// # Errors
    /// I/O errors.
    pub(super) fn sweep(
        &self,
        directory: &ChannelDirectory,
        grace: Duration,
    ) -> Result<(), StorageError> {
        // Hold the lock throughout, or a new download's files could be removed as leftovers.
        let mut state = self.0.lock();
        match state.leftovers_since.take_if(|since| since.elapsed() >= grace) {
            Some(_) => directory.remove_leftovers(),
            None => Ok(()),
        }
    }
}

/// The time at which each peer's snapshot was last refused. Has at most one entry per node.
#[derive(Default)]
pub(super) struct RefusedPeers(Mutex<BTreeMap<NodeId, Instant>>);

impl RefusedPeers {
    pub(super) fn record(&self, peer: NodeId) {
        self.0.lock().insert(peer, Instant::now());
    }

    /// Returns whether a snapshot from `peer` was refused within the last [`REFUSED_PAUSE`].
    pub(super) fn was_refused_recently(&self, peer: NodeId) -> bool {
        self.0.lock().get(&peer).is_some_and(|since| since.elapsed() < REFUSED_PAUSE)
    }
}
