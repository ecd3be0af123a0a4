//! Signed checkpoints and evidence. These are local to this node, and are not part of the replicated state.

use std::sync::PoisonError;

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

/// What is stored under (node, size).
#[derive(Encode, Decode)]
pub(crate) struct CheckpointRecord {
    #[n(0)]
    pub(crate) root: Hash,
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    pub(crate) bytes: Vec<u8>,
}

/// What is stored under the number of a piece of evidence.
#[derive(Encode, Decode)]
pub(crate) struct EvidenceRecord {
    #[n(0)]
    pub(crate) noticed_ms: u64,
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    pub(crate) bytes: Vec<u8>,
}

/// The size and root this node signed last.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub(crate) struct Signed {
    #[n(0)]
    pub(crate) size: u64,
    #[n(1)]
    pub(crate) root: Hash,
}

impl Ledger {
    /// Stores, synced, a checkpoint that this node is about to sign or has just signed. Its
    /// signature may leave the node once this returns.
    ///
    /// # Errors
    /// [`StorageError::ContradictsSigned`] if it is below a checkpoint stored here before, or of
    /// the same size with another root: two such signatures would be evidence against this node.
    /// I/O errors, after which nothing can be written until restart.
    pub fn save_own_checkpoint(&self, checkpoint: &StoredCheckpoint) -> Result<(), StorageError> {
        let _signing = self.shared.signing.lock().unwrap_or_else(PoisonError::into_inner);
        let next = Signed { size: checkpoint.size, root: checkpoint.root };
        if !mutated("sign-below")
            && let Some(last) = self.view().signed()?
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

    /// This node's newest checkpoint that no power failure can make it forget: one that is being
    /// stored is waited for.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] and I/O errors.
    pub fn own_checkpoint(&self) -> Result<Option<StoredCheckpoint>, StorageError> {
        let _signing = self.shared.signing.lock().unwrap_or_else(PoisonError::into_inner);
        self.view().last_checkpoint(self.identity().node)
    }

    /// Stores a peer's checkpoint, not synced: it can be asked for again.
    ///
    /// # Errors
    /// I/O errors.
    pub fn save_peer_checkpoint(&self, checkpoint: &StoredCheckpoint) -> Result<(), StorageError> {
        let mut batch = Batch::default();
        put_checkpoint(&mut batch, checkpoint);
        self.shared.current.write(batch, None)
    }

    /// Drops a node's checkpoints below `size`. What was signed last is remembered nevertheless.
    ///
    /// # Errors
    /// I/O errors.
    pub fn prune_checkpoints(&self, node: NodeId, size: u64) -> Result<(), StorageError> {
        if size == 0 {
            return Ok(());
        }
        let (from, to) = (keys::checkpoint(node, 0), keys::checkpoint(node, size));
        let mut batch = Batch::default();
        batch.delete_range(Table::Checkpoints, from, to);
        self.shared.current.write(batch, None)
    }

    /// Stores, synced, what speaks against a node, and returns its number. Storing it again changes
    /// nothing.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] and I/O errors.
    pub fn save_evidence(&self, bytes: &[u8]) -> Result<u64, StorageError> {
        let _signing = self.shared.signing.lock().unwrap_or_else(PoisonError::into_inner);
        let mut last = 0;
        for stored in self.view().evidence_after(0) {
            let stored = stored?;
            if stored.bytes == bytes {
                return Ok(stored.number);
            }
            last = stored.number;
        }
        let noticed_ms = self.head().map_or(0, |head| head.block.time_ms);
        let record = EvidenceRecord { noticed_ms, bytes: bytes.to_vec() };
        let mut batch = Batch::default();
        batch.put(Table::Evidence, keys::number(last + 1), &cbor::encode(&record));
        self.write_synced(Some(batch))?;
        Ok(last + 1)
    }
}

/// What a ledger holds for this node alone: it is in no snapshot and must survive one.
const OWN_TABLES: [Table; 2] = [Table::Checkpoints, Table::Evidence];

/// Pairs copied in one write.
const COPIED_PAIRS: usize = 1024;

impl Ledger {
    /// Copies what is this node's own to the ledger that takes this one's place, synced. This one
    /// takes no more writes, so that no checkpoint is signed here of which the other knows nothing.
    pub(crate) fn hand_over(&self, successor: &Store) -> Result<(), StorageError> {
        let _signing = self.shared.signing.lock().unwrap_or_else(PoisonError::into_inner);
        // The Raft log is about to be reset, so it no longer has the unsynced blocks.
        self.shared.store.sync()?;
        self.shared.store.disable_writes();
        let view = self.view();
        let mut batch = Batch::default();
        if let Some(signed) = view.signed()? {
            batch.put(Table::Meta, meta::SIGNED, &cbor::encode(&signed));
        }
        for table in OWN_TABLES {
            for pair in view.view.scan_all(table) {
                let (key, value) = pair?;
                batch.put(table, key, &value);
                if batch.ops.len() >= COPIED_PAIRS {
                    successor.write(std::mem::take(&mut batch), Durability::Buffered)?;
                }
            }
        }
        successor.write(batch, Durability::Synced)
    }
}

impl Ledger {
    /// Takes over, synced, what is this node's own from the damaged ledger whose place this one
    /// takes. Of checkpoints and evidence what can be read; what was signed last must be.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] if it cannot be read, [`StorageError::ContradictsSigned`] if this
    /// ledger does not have that root at that size; I/O errors.
    pub(crate) fn take_over(&self, damaged: &View) -> Result<(), StorageError> {
        let signed = LedgerView::new(damaged.clone()).signed()?;
        let mut batch = Batch::default();
        if let Some(signed) = signed {
            let head = self.head().map_or(0, |head| head.block.height);
            let boundary = boundary(&self.view().view, (0, head), signed.size);
            let found = boundary.map(|block| (block.log_size, block.log_root));
            if found != Some((signed.size, signed.root)) {
                let requested = self.head().map_or(0, |head| head.block.log_size);
                return Err(StorageError::ContradictsSigned { signed: signed.size, requested });
            }
            batch.put(Table::Meta, meta::SIGNED, &cbor::encode(&signed));
        }
        for table in OWN_TABLES {
            for row in damaged.rows(table, Vec::new(), None) {
                // The rest of the table is lost; the finding says so.
                let Ok(row) = row else { break };
                let Ok(body) = row.body else { continue };
                batch.put(table, row.key, &body);
                if batch.ops.len() >= COPIED_PAIRS {
                    self.shared.current.write(std::mem::take(&mut batch), None)?;
                }
            }
        }
        self.write_synced(Some(batch))?;
        Ok(())
    }
}

/// The first of the blocks `low` to `high` after which the log has at least `size` leaves; `None`
/// also if the log had more than that from the beginning, or a summary cannot be read.
pub(crate) fn boundary(view: &View, (low, high): (u64, u64), size: u64) -> Option<BlockSummary> {
    let view = LedgerView::new(view.clone());
    let read = |height| view.summary(height).ok().flatten();
    if read(low)?.log_size > size {
        return None;
    }
    let (mut low, mut high) = (low, high);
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
    fn signed(&self) -> Result<Option<Signed>, StorageError> {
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

    /// The checkpoint of the greatest size that is kept of a node.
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

    /// Up to `limit` pieces of evidence, those that came after number `after`; 0 for the first.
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
