//! Signed checkpoints and evidence. These are local to this node, and are not part of the
//! replicated state.
//!
//! A checkpoint's *size* and *root* are the leaf count and the root hash of the ledger's Merkle
//! log.

use minicbor::{Decode, Encode};
use precinto_protocol::{cbor, hash::Hash, identity::NodeId};

use super::{BlockSummary, Ledger, LedgerView, MAX_READ_ITEMS, StoredCheckpoint, StoredEvidence};
use crate::{
    engine::{Batch, Durability, Store, Table, View},
    error::StorageError,
    identity::decode,
    keys::{self, meta},
    mutated::mutated,
};

/// The stored value of a checkpoint, under the key (node, size).
#[derive(Encode, Decode)]
pub(crate) struct CheckpointRecord {
    #[n(0)]
    pub(crate) root: Hash,
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    pub(crate) bytes: Vec<u8>,
}

/// The stored value of an evidence entry, under the entry's number.
#[derive(Encode, Decode)]
pub(crate) struct EvidenceRecord {
    /// Ledger time at which this node stored the evidence, Unix time in milliseconds.
    #[n(0)]
    pub(crate) noticed_ms: u64,
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    pub(crate) bytes: Vec<u8>,
}

/// The log size and root of the last checkpoint that this node signed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub(crate) struct LastSigned {
    #[n(0)]
    pub(crate) size: u64,
    #[n(1)]
    pub(crate) root: Hash,
}

impl Ledger {
    /// Durably stores a checkpoint that this node is about to sign or has just signed. The
    /// signature may leave the node only after this call returns.
    ///
    /// # Errors
    /// [`StorageError::ContradictsSigned`] if the log size is smaller than one stored here
    /// before, or is the same but has a different root: two such signatures would be evidence
    /// against this node. I/O errors, after which nothing can be written until a restart.
    pub fn save_own_checkpoint(&self, checkpoint: &StoredCheckpoint) -> Result<(), StorageError> {
        let _signing = self.shared.signing.lock();
        let next = LastSigned { size: checkpoint.size, root: checkpoint.root };
        // `mutated` is true only in mutation tests, where it enables a deliberate bug.
        if !mutated("sign-below")
            && let Some(last) = self.view().last_signed()?
            && (next.size < last.size || (next.size == last.size && next.root != last.root))
        {
            return Err(StorageError::ContradictsSigned {
                signed: last.size,
                requested: next.size,
            });
        }
        let mut batch = Batch::default();
        batch.put(Table::Meta, meta::SIGNED, &cbor::encode(&next));
        put_checkpoint(&mut batch, checkpoint);
        if mutated("sign-before-durable") {
            return self.shared.current.write(batch, None);
        }
        self.write_synced(Some(batch))?;
        Ok(())
    }

    /// Returns this node's newest durable checkpoint. Waits if a checkpoint is being stored.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] and I/O errors.
    pub fn own_checkpoint(&self) -> Result<Option<StoredCheckpoint>, StorageError> {
        let _signing = self.shared.signing.lock();
        self.view().last_checkpoint(self.identity().node)
    }

    /// Stores a peer's checkpoint without syncing, because it can be requested again.
    ///
    /// # Errors
    /// I/O errors.
    pub fn save_peer_checkpoint(&self, checkpoint: &StoredCheckpoint) -> Result<(), StorageError> {
        let mut batch = Batch::default();
        put_checkpoint(&mut batch, checkpoint);
        self.shared.current.write(batch, None)
    }

    /// Deletes the checkpoints of `node` whose log size is below `size`. The size and root that
    /// this node signed last are stored separately, and are never deleted.
    ///
    /// # Errors
    /// I/O errors.
    pub fn prune_checkpoints(&self, node: NodeId, size: u64) -> Result<(), StorageError> {
        if size == 0 {
            return Ok(());
        }
        let from = keys::checkpoint(node, 0);
        let to = keys::checkpoint(node, size);
        let mut batch = Batch::default();
        batch.delete_range(Table::Checkpoints, from, to);
        self.shared.current.write(batch, None)
    }

    /// Durably stores evidence against a node, and returns its number. Storing the same evidence
    /// again changes nothing.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] and I/O errors.
    pub fn save_evidence(&self, bytes: &[u8]) -> Result<u64, StorageError> {
        let _signing = self.shared.signing.lock();
        let mut last_number = 0;
        for stored in self.view().evidence_after(0) {
            let stored = stored?;
            if stored.bytes == bytes {
                return Ok(stored.number);
            }
            last_number = stored.number;
        }
        let noticed_ms = self.head().map_or(0, |head| head.block.time_ms);
        let record = EvidenceRecord { noticed_ms, bytes: bytes.to_vec() };
        let mut batch = Batch::default();
        batch.put(Table::Evidence, keys::number(last_number + 1), &cbor::encode(&record));
        self.write_synced(Some(batch))?;
        Ok(last_number + 1)
    }
}

/// Tables that are local to this node. Snapshots omit them, so they are copied to the new ledger
/// when a snapshot is installed.
const LOCAL_TABLES: [Table; 2] = [Table::Checkpoints, Table::Evidence];

/// Maximum number of key-value pairs that are copied in one write.
const COPY_BATCH_PAIRS: usize = 1024;

impl Ledger {
    /// Copies this node's local data to the ledger that replaces this one, and syncs it. This
    /// ledger then refuses writes, so that it cannot store a signed checkpoint that `successor`
    /// lacks.
    pub(crate) fn transfer_local_data(&self, successor: &Store) -> Result<(), StorageError> {
        let _signing = self.shared.signing.lock();
        // Sync first: the Raft log is about to be reset, and then cannot replay unsynced blocks.
        self.shared.store.sync()?;
        self.shared.store.disable_writes();
        let view = self.view();
        let mut batch = Batch::default();
        if let Some(signed) = view.last_signed()? {
            batch.put(Table::Meta, meta::SIGNED, &cbor::encode(&signed));
        }
        for table in LOCAL_TABLES {
            for pair in view.view.scan_all(table) {
                let (key, value) = pair?;
                batch.put(table, key, &value);
                if batch.ops.len() >= COPY_BATCH_PAIRS {
                    successor.write(std::mem::take(&mut batch), Durability::Buffered)?;
                }
            }
        }
        successor.write(batch, Durability::Synced)
    }
}

impl Ledger {
    /// Copies this node's local data from `damaged`, which this ledger replaces, and syncs it.
    /// Skips unreadable checkpoints and evidence, but the last signed size and root must be
    /// readable.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] if the last signed size and root are unreadable;
    /// [`StorageError::ContradictsSigned`] if this ledger lacks that root at that size; I/O errors.
    pub(crate) fn copy_local_data_from(&self, damaged: &View) -> Result<(), StorageError> {
        let signed = LedgerView::new(damaged.clone()).last_signed()?;
        let mut batch = Batch::default();
        if let Some(signed) = signed {
            let head_height = self.head().map_or(0, |head| head.block.height);
            let signed_block =
                find_block_at_log_size(&self.view().view, (0, head_height), signed.size);
            let size_and_root = signed_block.map(|block| (block.log_size, block.log_root));
            if size_and_root != Some((signed.size, signed.root)) {
                let requested = self.head().map_or(0, |head| head.block.log_size);
                return Err(StorageError::ContradictsSigned { signed: signed.size, requested });
            }
            batch.put(Table::Meta, meta::SIGNED, &cbor::encode(&signed));
        }
        for table in LOCAL_TABLES {
            for row in damaged.rows(table, Vec::new(), None) {
                // Skip the rest of the table, which is unreadable. `fsck` reports this damage.
                let Ok(row) = row else { break };
                let Ok(body) = row.body else { continue };
                batch.put(table, row.key, &body);
                if batch.ops.len() >= COPY_BATCH_PAIRS {
                    self.shared.current.write(std::mem::take(&mut batch), None)?;
                }
            }
        }
        self.write_synced(Some(batch))?;
        Ok(())
    }
}

/// Finds the first block at whose end the log has at least `size` leaves. Searches the heights
/// `low..=high`, and returns the block at `high` if no block matches. Returns `None` if the log
/// already has more than `size` leaves at `low`, or if a summary cannot be read.
pub(crate) fn find_block_at_log_size(
    view: &View,
    (low, high): (u64, u64),
    size: u64,
) -> Option<BlockSummary> {
    let view = LedgerView::new(view.clone());
    let read = |height| view.summary(height).ok().flatten();
    if read(low)?.log_size > size {
        return None;
    }
    let mut low = low;
    let mut high = high;
    while low < high {
        let middle = low + (high - low) / 2;
        if read(middle)?.log_size < size {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    read(low)
}

fn put_checkpoint(batch: &mut Batch, checkpoint: &StoredCheckpoint) {
    let record = CheckpointRecord { root: checkpoint.root, bytes: checkpoint.bytes.clone() };
    let key = keys::checkpoint(checkpoint.node, checkpoint.size);
    batch.put(Table::Checkpoints, key, &cbor::encode(&record));
}

impl LedgerView {
    fn last_signed(&self) -> Result<Option<LastSigned>, StorageError> {
        let bytes = self.view.get(Table::Meta, meta::SIGNED)?;
        bytes.map(|bytes| decode(Table::Meta, meta::SIGNED, &bytes)).transpose()
    }

    /// A node's checkpoint of exactly `size`.
    pub fn checkpoint(
        &self,
        node: NodeId,
        size: u64,
    ) -> Result<Option<StoredCheckpoint>, StorageError> {
        let key = keys::checkpoint(node, size);
        let bytes = self.view.get(Table::Checkpoints, &key)?;
        bytes.map(|bytes| decode_checkpoint(&key, &bytes)).transpose()
    }

    /// Returns a node's stored checkpoint with the greatest log size.
    pub fn last_checkpoint(&self, node: NodeId) -> Result<Option<StoredCheckpoint>, StorageError> {
        match self.view.floor(Table::Checkpoints, &keys::checkpoint(node, u64::MAX))? {
            Some((key, bytes)) => {
                let checkpoint = decode_checkpoint(&key, &bytes)?;
                Ok((checkpoint.node == node).then_some(checkpoint))
            }
            None => Ok(None),
        }
    }

    /// Up to `limit` checkpoints of a node, from `size` on.
    pub fn checkpoints(
        &self,
        node: NodeId,
        size: u64,
        limit: usize,
    ) -> Result<Vec<StoredCheckpoint>, StorageError> {
        let lower = keys::checkpoint(node, size).to_vec();
        let upper = keys::after(&keys::checkpoint(node, u64::MAX));
        self.view
            .scan(Table::Checkpoints, lower, Some(upper))
            .take(limit.min(MAX_READ_ITEMS))
            .map(|pair| {
                let (key, bytes) = pair?;
                decode_checkpoint(&key, &bytes)
            })
            .collect()
    }

    /// Returns up to `limit` evidence entries with numbers above `after`. Pass 0 to start at the
    /// first entry.
    pub fn evidence(&self, after: u64, limit: usize) -> Result<Vec<StoredEvidence>, StorageError> {
        self.evidence_after(after).take(limit.min(MAX_READ_ITEMS)).collect()
    }

    fn evidence_after(
        &self,
        after: u64,
    ) -> impl Iterator<Item = Result<StoredEvidence, StorageError>> + '_ {
        let lower = keys::after(&keys::number(after));
        self.view.scan(Table::Evidence, lower, None).map(|pair| {
            let (key, bytes) = pair?;
            let number = keys::parse_number(&key).ok_or_else(|| {
                StorageError::corrupt(Table::Evidence.name(), &key, "not a number")
            })?;
            let EvidenceRecord { noticed_ms, bytes } = decode(Table::Evidence, &key, &bytes)?;
            Ok(StoredEvidence { number, noticed_ms, bytes })
        })
    }
}

fn decode_checkpoint(key: &[u8], bytes: &[u8]) -> Result<StoredCheckpoint, StorageError> {
    let table = Table::Checkpoints;
    let (node, size) = keys::parse_checkpoint(key)
        .ok_or_else(|| StorageError::corrupt(table.name(), key, "invalid checkpoint key"))?;
    let CheckpointRecord { root, bytes } = decode(table, key, bytes)?;
    Ok(StoredCheckpoint { node, size, root, bytes })
}
