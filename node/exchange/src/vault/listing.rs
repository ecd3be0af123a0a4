//! Verified reads of a whole vault, for exports and for checks of backups.

use precinto_protocol::hash::Hash;
use rocksdb::{Direction, IteratorMode};

use super::{Entry, RECORDS, Vault, VaultError};

impl Vault {
    /// Returns the commitments of all stored documents, of any owner. The iterator ends after a
    /// storage error.
    pub fn commitments(&self) -> impl Iterator<Item = Result<Hash, VaultError>> {
        self.commitments_from(&Hash::ZERO)
    }

    /// Returns the commitments of the stored documents in ascending order, starting at `first`.
    pub fn commitments_from<'a>(
        &'a self,
        first: &Hash,
    ) -> impl Iterator<Item = Result<Hash, VaultError>> + use<'a> {
        let from = IteratorMode::From(first.as_bytes(), Direction::Forward);
        let rows = self.db.iterator_cf(self.table(RECORDS), from);
        rows.map(|row| {
            row?.0[..].try_into().map(Hash).map_err(|_| VaultError::Undecodable(RECORDS))
        })
    }

    /// Returns a document as [`Vault::get`] does, after recomputing its commitment.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::Damaged`].
    pub fn get_verified(&self, commitment: &Hash) -> Result<Option<Entry>, VaultError> {
        match self.get(commitment)? {
            Some(entry) if entry.commitment != *commitment || !entry.matches_commitment() => {
                Err(VaultError::Damaged(*commitment))
            }
            result => Ok(result),
        }
    }
}
