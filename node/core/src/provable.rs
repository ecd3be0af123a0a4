//! Tracks the ledger states from which proofs can be built: those that a majority of the members
//! signed.
//!
//! Writes continue while signatures are in transit. The node therefore retains the state after each
//! block that nodes might sign, until more than half of the members have signed one of these
//! states. The signed state is then retained until a newer signed state replaces it. A retained
//! state is a version of the state tree and a view of the ledger; both share unchanged data with
//! the newest state.
//!
//! Every write copies a part of the tree, and the original part stays in memory as long as an older
//! state is retained. The node therefore estimates the memory that these originals use, and drops
//! the oldest waiting states when the estimate exceeds a limit.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    mem,
    sync::Arc,
};

use parking_lot::Mutex;
use precinto_protocol::{
    cbor,
    checkpoint::SignedCheckpoint,
    identity::NodeId,
    registry::{RegistryKey, SignerSet},
    state::Trie,
};
use precinto_storage::{BlockSummary, LedgerView, StorageError};

use crate::{attest::opens_slot, retained::RetainedVersion};

/// Maximum number of states that wait for signatures. At the limit, half of them are dropped: the
/// second, the fourth, and so on.
const MAX_WAITING: usize = 64;

/// Limit on the estimated memory of the waiting states. Above it, the oldest states are dropped,
/// but the newest two are always retained.
const MAX_WAITING_BYTES: u64 = 128 * 1024 * 1024;

/// Estimated bytes copied when one key is written: a bucket of the tree, and the branches above it.
const BYTES_PER_WRITE: u64 = 2048;

/// Approximate bytes of one key in the tree.
const BYTES_PER_KEY: u64 = 100;

/// Age in blocks at which a state is dropped, even if no later state has enough signatures. An old
/// view keeps overwritten data on disk.
const MAX_AGE_BLOCKS: u64 = 100_000;

/// The state of the ledger at the end of a block. In this module, *version* means such a state.
#[derive(Clone)]
pub struct Version {
    /// The block's summary.
    pub block: BlockSummary,
    /// The state tree.
    pub trie: Trie,
    /// A view of the stored ledger after the block.
    pub view: LedgerView,
}

/// A version of the ledger with the signatures that nodes gave for it.
#[derive(Clone)]
pub struct SignedVersion {
    /// The version of the ledger.
    pub version: Arc<RetainedVersion>,
    /// Signed checkpoints of this version's log, one per node.
    pub cosignatures: Vec<SignedCheckpoint>,
}

/// The retained versions of the ledger. Clones share them.
#[derive(Clone, Default)]
pub struct Provable(Arc<Mutex<Versions>>);

#[derive(Default)]
struct Versions {
    newest: Option<Arc<RetainedVersion>>,
    /// Total number of key writes in all versions so far.
    writes: u64,
    /// Versions that wait for signatures, oldest first.
    waiting: VecDeque<SignedVersion>,
    /// The newest version that more than half of the members signed.
    proven: Option<SignedVersion>,
    /// Signatures that arrived after a block was committed, but before its version was added here.
    early_signatures: BTreeMap<NodeId, SignedCheckpoint>,
    /// Nodes that signed a different history. Their signatures are ignored.
    distrusted: BTreeSet<NodeId>,
    /// Versions to drop once the lock is released. Empty outside [`Provable::update`].
    to_drop: Vec<Arc<RetainedVersion>>,
}

impl Provable {
    /// Restarts from `version` after the ledger was replaced. Only the set of distrusted nodes is
    /// kept.
    pub fn reset_to(&self, version: Version) {
        let old = self.update(|versions| {
            let distrusted = mem::take(&mut versions.distrusted);
            let old = mem::replace(versions, Versions { distrusted, ..Versions::default() });
            versions.add_version(version, 0);
            old
        });
        drop(old);
    }

    /// Removes the signatures of `node`, and ignores its future signatures.
    ///
    /// # Errors
    /// Any storage error.
    pub fn distrust(&self, node: NodeId) -> Result<(), StorageError> {
        let mut versions = self.0.lock();
        let Versions { waiting, proven, early_signatures, distrusted, .. } = &mut *versions;
        distrusted.insert(node);
        early_signatures.remove(&node);
        for version in waiting.iter_mut().chain(&mut *proven) {
            version.cosignatures.retain(|signed| signed.node != node);
        }
        let lost_majority =
            proven.as_ref().map(SignedVersion::is_proven).transpose()? == Some(false);
        if lost_majority && let Some(version) = proven.take() {
            waiting.push_front(version);
        }
        Ok(())
    }

    /// Adds the version that results from an executed block. `writes` is the number of state keys
    /// that the block wrote.
    pub fn add_version(&self, version: Version, writes: usize) {
        self.update(|versions| versions.add_version(version, writes));
    }

    /// Records a signed checkpoint. The caller must have checked that it matches this node's log.
    ///
    /// # Errors
    /// Any storage error.
    pub fn add_cosignature(&self, signed: &SignedCheckpoint) -> Result<(), StorageError> {
        self.update(|versions| versions.add_cosignature(signed))
    }

    /// Returns the newest version that more than half of the members signed.
    pub fn proven(&self) -> Option<SignedVersion> {
        self.0.lock().proven.clone()
    }

    /// Returns the proven version and those that wait for signatures, oldest first.
    pub(crate) fn candidates(&self) -> Vec<SignedVersion> {
        let versions = self.0.lock();
        versions.proven.iter().chain(&versions.waiting).cloned().collect()
    }

    /// Returns the version of the last executed block, signed or not.
    pub fn newest(&self) -> Option<Arc<RetainedVersion>> {
        self.0.lock().newest.clone()
    }

    /// Runs `change` under the lock, and drops the versions in `to_drop` after unlocking. Dropping
    /// a version frees tree nodes and a database snapshot, and other threads must not wait for
    /// that.
    fn update<T>(&self, change: impl FnOnce(&mut Versions) -> T) -> T {
        let mut versions = self.0.lock();
        let result = change(&mut versions);
        let to_drop = mem::take(&mut versions.to_drop);
        drop(versions);
        drop(to_drop);
        result
    }
}

impl Versions {
    fn add_version(&mut self, version: Version, writes: usize) {
        self.writes += writes as u64;
        let version = RetainedVersion::new(version, self.writes);
        let previous = self.newest.replace(version.clone());
        // Nodes sign the first block of each slot (a fixed interval of ledger time).
        if previous.as_ref().is_none_or(|previous| opens_slot(&previous.block, &version.block)) {
            self.add_waiting(&version);
        }
        self.to_drop.extend(previous);
        let min_height = version.block.height.saturating_sub(MAX_AGE_BLOCKS);
        let is_expired = |candidate: &SignedVersion| candidate.version.block.height < min_height;
        let proven = self.proven.take_if(|proven| is_expired(proven));
        let expired_count = self.waiting.partition_point(is_expired);
        let expired = proven.into_iter().chain(self.waiting.drain(..expired_count));
        self.to_drop.extend(expired.map(|candidate| candidate.version));
    }

    fn add_cosignature(&mut self, signed: &SignedCheckpoint) -> Result<(), StorageError> {
        if self.distrusted.contains(&signed.node) {
            return Ok(());
        }
        let size = signed.checkpoint.size;
        match self.newest.clone() {
            // Nodes also sign the newest block if no other follows, even in mid-slot.
            Some(newest) if newest.block.log_size == size => self.add_waiting(&newest),
            Some(newest) if newest.block.log_size < size => {
                self.early_signatures.insert(signed.node, *signed);
                return Ok(());
            }
            _ => {}
        }
        let Versions { waiting, proven, .. } = self;
        let position =
            waiting.iter().position(|candidate| candidate.version.block.log_size == size);
        let signed_version = match position {
            Some(position) => &mut waiting[position],
            None => match proven {
                Some(proven) if proven.version.block.log_size == size => proven,
                _ => return Ok(()),
            },
        };
        if signed_version.cosignatures.iter().all(|other| other.node != signed.node) {
            signed_version.cosignatures.push(*signed);
        }
        if let Some(position) = position
            && signed_version.is_proven()?
        {
            let older = self.proven.take().into_iter().chain(self.waiting.drain(..position));
            self.to_drop.extend(older.map(|candidate| candidate.version));
            self.proven = self.waiting.pop_front();
        }
        Ok(())
    }

    fn add_waiting(&mut self, version: &Arc<RetainedVersion>) {
        let size = version.block.log_size;
        let is_older = |candidate: &SignedVersion| candidate.version.block.log_size < size;
        // Add the version only if it is newer than the proven version and all waiting ones.
        if !self.proven.iter().chain(self.waiting.back()).all(is_older) {
            return;
        }
        if self.waiting.len() >= MAX_WAITING {
            let mut keep = false;
            self.waiting.retain(|candidate| {
                keep = !keep;
                if !keep {
                    self.to_drop.push(candidate.version.clone());
                }
                keep
            });
        }
        let mut cosignatures: Vec<_> =
            mem::take(&mut self.early_signatures).into_values().collect();
        cosignatures.retain(|signed| signed.checkpoint.size == size);
        self.waiting.push_back(SignedVersion { version: version.clone(), cosignatures });
        while self.waiting.len() > 2 && self.waiting_bytes() > MAX_WAITING_BYTES {
            self.to_drop.extend(self.waiting.pop_front().map(|candidate| candidate.version));
        }
    }

    /// Estimates the memory that the waiting versions do not share with their successors.
    fn waiting_bytes(&self) -> u64 {
        let unshared_bytes = |(older, newer): (&SignedVersion, &SignedVersion)| {
            let copied =
                (newer.version.total_writes - older.version.total_writes) * BYTES_PER_WRITE;
            copied.min(older.version.trie.len() * BYTES_PER_KEY)
        };
        self.waiting.iter().zip(self.waiting.iter().skip(1)).map(unshared_bytes).sum()
    }
}

/// Returns the signer set in force. If the registry has none, returns an empty set, for which no
/// signature counts.
pub(crate) fn signer_set(view: &LedgerView) -> Result<SignerSet, StorageError> {
    let value = view.state(RegistryKey::signer_set().as_bytes())?;
    Ok(value.and_then(|value| cbor::decode(&value).ok()).unwrap_or_default())
}

impl SignedVersion {
    /// Whether more than half of the members signed this version.
    fn is_proven(&self) -> Result<bool, StorageError> {
        let signers = self.version.signers()?;
        let signer = |signed: &SignedCheckpoint| signers.signer(signed.node);
        let members = self.cosignatures.iter().filter_map(signer).map(|signer| &signer.member);
        Ok(members.collect::<BTreeSet<_>>().len() >= signers.majority())
    }
}
