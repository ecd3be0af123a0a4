//! Changes of records that await four-eyes approval, such as filings and withdrawals.
//!
//! The documents are stored with the other records. This table is plaintext: it holds only what the
//! ledger will show.

use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    commitment::RecordType,
    records::{RecordId, WithdrawalReason},
    statement::OnBehalf,
};
use rocksdb::{Direction, IteratorMode, WriteBatch};

use super::{PROPOSALS, Synced, Vault, VaultError, decode};
use crate::VersionRef;

/// A change that one person of the member requests, and that a second person must approve.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Proposal {
    /// The version to file or to withdraw.
    #[n(0)]
    pub record: VersionRef,
    /// The reason for a withdrawal; `None` if the proposal is not a withdrawal.
    #[n(1)]
    pub withdrawal: Option<WithdrawalReason>,
    /// The person who requests the change.
    #[n(2)]
    pub proposer: OnBehalf,
    /// Time of the request by the node's clock, as Unix time in milliseconds.
    #[n(3)]
    pub proposed_ms: u64,
    /// Time of the approval by the same clock. From then on, the change may reach the ledger.
    #[n(4)]
    pub approved_ms: Option<u64>,
    /// The version on which the change is based, 0 for a new record; `None` if the change applies
    /// to any version.
    #[n(5)]
    pub base_version: Option<u32>,
    /// If set, the proposal is to erase the record's versions below this version number.
    #[n(6)]
    pub erases_before: Option<u32>,
}

impl Proposal {
    /// Whether the proposal is a filing, as opposed to a withdrawal or an erasure.
    pub fn is_filing(&self) -> bool {
        self.withdrawal.is_none() && self.erases_before.is_none()
    }
}

impl Vault {
    /// Stores proposals. Each replaces any pending proposal for the same record.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn store_proposals(&self, proposals: &[Proposal]) -> Result<(), VaultError> {
        if proposals.is_empty() {
            return Ok(());
        }
        let mut batch = WriteBatch::default();
        for proposal in proposals {
            let key = key(proposal.record.record_type, &proposal.record.id);
            batch.put_cf(self.table(PROPOSALS), key, cbor::encode(proposal));
        }
        Ok(self.db.write_opt(batch, Synced)?)
    }

    /// Returns the pending proposal for a record.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn proposal(
        &self,
        record_type: RecordType,
        id: &RecordId,
    ) -> Result<Option<Proposal>, VaultError> {
        Ok(self.rows_with_prefix(PROPOSALS, &key(record_type, id), 1)?.pop())
    }

    /// Returns at most `limit` pending proposals for a record type, sorted by record id and
    /// starting after `after`.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn proposals(
        &self,
        record_type: RecordType,
        after: Option<&RecordId>,
        limit: usize,
    ) -> Result<Vec<Proposal>, VaultError> {
        // Appending a zero byte gives the smallest key that follows the key of `after`.
        let start_key =
            after.map_or(vec![record_type as u8], |id| [key(record_type, id), vec![0]].concat());
        let mode = IteratorMode::From(&start_key, Direction::Forward);
        let mut proposals = Vec::new();
        for item in self.db.iterator_cf(self.table(PROPOSALS), mode).take(limit) {
            let (key, value) = item?;
            if key.first() != Some(&(record_type as u8)) {
                break;
            }
            proposals.push(decode(PROPOSALS, &value)?);
        }
        Ok(proposals)
    }

    /// Counts the proposals of a record type that nobody has approved yet, up to `limit`.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn count_unapproved(
        &self,
        record_type: RecordType,
        limit: usize,
    ) -> Result<usize, VaultError> {
        let prefix = [record_type as u8];
        let mode = IteratorMode::From(&prefix, Direction::Forward);
        let mut count = 0;
        for item in self.db.iterator_cf(self.table(PROPOSALS), mode) {
            let (key, value) = item?;
            if count == limit || !key.starts_with(&prefix) {
                break;
            }
            let proposal: Proposal = decode(PROPOSALS, &value)?;
            count += usize::from(proposal.approved_ms.is_none());
        }
        Ok(count)
    }

    /// Deletes a record's proposal once it is decided.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn remove_proposal(
        &self,
        record_type: RecordType,
        id: &RecordId,
    ) -> Result<(), VaultError> {
        Ok(self.db.delete_cf_opt(self.table(PROPOSALS), key(record_type, id), Synced)?)
    }
}

fn key(record_type: RecordType, id: &RecordId) -> Vec<u8> {
    [&[record_type as u8][..], &id.0].concat()
}
