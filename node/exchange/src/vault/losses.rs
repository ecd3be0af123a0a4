//! Tracks lost records. A record is marked as lost when no node can deliver its newest version.
//!
//! A missing record blocks exports until it arrives or is marked as lost. The marks are therefore
//! persisted: without them, a restarted node could not export for as long as the record's owner or
//! a partner is offline.

use precinto_protocol::{agreements::RecordRef, cbor, hash::Hash, identity::MemberId};
use rocksdb::{DEFAULT_COLUMN_FAMILY_NAME, Direction, IteratorMode, WriteBatch};

use super::{Entry, Vault, VaultError, decode};
use crate::{Store, VersionRef};

/// Key prefix in the default table, followed by an encoded [`RecordRef`]. The value is that
/// reference and the commitment of the lost version.
const LOST: &[u8] = b"lost/";

impl Vault {
    /// Loads the marks, except those of versions that are in the vault. A crash can leave such
    /// stale marks behind.
    pub(super) fn load_losses(&self) -> Result<(), VaultError> {
        for row in self.db.iterator(IteratorMode::From(LOST, Direction::Forward)) {
            let (key, value) = row?;
            if !key.starts_with(LOST) {
                break;
            }
            let (record, commitment) = decode(DEFAULT_COLUMN_FAMILY_NAME, &value)?;
            if !matches!(self.get(&commitment), Ok(Some(_))) {
                self.losses.lock().insert(record, commitment);
            }
        }
        Ok(())
    }

    /// Marks versions as lost, unless the vault has them. Returns the records that were not marked
    /// before.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::Full`].
    pub fn mark_lost(
        &self,
        owner: &MemberId,
        versions: &[VersionRef],
    ) -> Result<Vec<RecordRef>, VaultError> {
        let mut losses = self.losses.lock();
        let mut batch = WriteBatch::default();
        let mut new_marks = Vec::new();
        for &VersionRef { record_type, id, commitment } in versions {
            let record = RecordRef { owner: owner.clone(), record_type, id };
            // `withheld_if_stored` lists the fields that the stored copy lacks. Only its `None`
            // matters here, which means that the vault has no usable copy.
            if losses.get(&record) != Some(&commitment)
                && self.withheld_if_stored(&commitment)?.is_none()
            {
                batch.put(key(&record), cbor::encode(&(&record, commitment)));
                new_marks.push((record, commitment));
            }
        }
        if !new_marks.is_empty() {
            self.db.write(batch)?;
        }
        losses.extend(new_marks.clone());
        Ok(new_marks.into_iter().map(|(record, _)| record).collect())
    }

    /// Whether this version of a record is marked as lost.
    pub fn is_lost(&self, record: &RecordRef, commitment: &Hash) -> bool {
        self.losses.lock().get(record) == Some(commitment)
    }

    /// Passes the marked records to `visit`, sorted by owner.
    pub fn for_each_lost(&self, visit: impl FnMut(&RecordRef)) {
        self.losses.lock().keys().for_each(visit);
    }

    /// Removes a record's mark if `is_obsolete` holds for the marked commitment.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::Full`].
    pub fn unmark_lost(
        &self,
        record: &RecordRef,
        is_obsolete: impl FnOnce(&Hash) -> bool,
    ) -> Result<(), VaultError> {
        let mut losses = self.losses.lock();
        if losses.get(record).is_some_and(is_obsolete) {
            losses.remove(record);
            self.db.delete_cf(self.table(DEFAULT_COLUMN_FAMILY_NAME), key(record))?;
        }
        Ok(())
    }

    /// Removes the mark of a version that has arrived.
    pub(super) fn unmark_arrived(&self, entry: &Entry) -> Result<(), VaultError> {
        let Ok(record_type) = entry.kind.parse() else { return Ok(()) };
        let record = RecordRef { owner: entry.member.clone(), record_type, id: entry.id };
        self.unmark_lost(&record, |it| *it == entry.commitment)
    }
}

fn key(record: &RecordRef) -> Vec<u8> {
    [LOST, &cbor::encode(record)].concat()
}
