//! The traits through which the exchange rules read the ledger ([`Ledger`]) and store records ([`Store`]).

use precinto_protocol::{
    agreements::{CopyFacts, CopyState, Grant, Obstacle, RecordRef},
    commitment::RecordType,
    hash::Hash,
    identity::{MemberId, NodeId},
    records::Version,
};

use crate::{Entry, Receipt, Release, Vault, VaultError};

/// What the ledger says of records and agreements: all of it in one state, and at one time.
pub trait Ledger {
    /// Public facts of records.
    type Facts;
    /// Why it cannot be read.
    type Error: From<VaultError>;

    /// The newest version of a record. None of types that are not shared.
    ///
    /// # Errors
    /// If the ledger cannot be read.
    fn version(&self, record: &RecordRef) -> Result<Option<Version<Self::Facts>>, Self::Error>;

    /// Under which agreement a version of a record goes from its owner to another member, or why it does not.
    ///
    /// # Errors
    /// If the ledger cannot be read.
    fn grant(
        &self,
        receiver: &str,
        record_type: RecordType,
        version: &Version<Self::Facts>,
    ) -> Result<Result<Grant<'_>, Obstacle>, Self::Error>;

    /// Returns the state of a member's `copy` of a record; without a copy, the state that the `newest` document would have.
    /// The default serves a ledger that has neither orders of erasure nor consents.
    ///
    /// # Errors
    /// If the ledger cannot be read.
    fn state(
        &self,
        holder: &str,
        (record_type, newest): (RecordType, &Version<Self::Facts>),
        copy: Option<&Entry>,
    ) -> Result<CopyState, Self::Error> {
        let is_own = newest.member == holder;
        let obstacle = if is_own { None } else { self.grant(holder, record_type, newest)?.err() };
        let mut facts = CopyFacts::default();
        facts.withdrawn = newest.withdrawn;
        facts.is_replaced = copy.is_some_and(|it| it.commitment != newest.commitment);
        facts.is_covered = obstacle.is_none();
        facts.is_expired = obstacle == Some(Obstacle::RetentionOver);
        Ok(facts.state())
    }
}

/// Where records lie, and what is noted of those that travel: the part of a [`Vault`] that the exchange needs, by methods
/// that mean what the vault's of the same names do. All of them fail as those do.
pub trait Store {
    /// The record with this commitment.
    fn get(&self, commitment: &Hash) -> Result<Option<Entry>, VaultError>;

    /// Which fields of a record are not here, as agreements name them; `None` if nothing of it is.
    fn lacks(&self, commitment: &Hash) -> Result<Option<Vec<String>>, VaultError>;

    /// See [`Vault::note_given`].
    fn note_given(&self, releases: &[Release]) -> Result<(), VaultError>;

    /// See [`Vault::note_answers`].
    fn note_answers(
        &self,
        node: (&MemberId, NodeId),
        receipts: Vec<Receipt>,
        heard_ms: u64,
    ) -> Result<Vec<Receipt>, VaultError>;

    /// See [`Vault::take`].
    fn take(
        &self,
        owner: &MemberId,
        entries: &[Entry],
        receipts: &[Receipt],
        now_ms: u64,
    ) -> Result<(), VaultError>;

    /// See [`Vault::receipts`].
    fn receipts(&self, owner: &MemberId, limit: usize) -> Result<Vec<Receipt>, VaultError>;

    /// See [`Vault::forget_receipts`].
    fn forget_receipts(&self, owner: &MemberId, heard: &[Receipt]) -> Result<(), VaultError>;
}

impl Store for Vault {
    fn get(&self, commitment: &Hash) -> Result<Option<Entry>, VaultError> {
        Vault::get(self, commitment)
    }

    fn lacks(&self, commitment: &Hash) -> Result<Option<Vec<String>>, VaultError> {
        let is_here = self.has(commitment)? && !self.is_damaged(commitment);
        is_here.then(|| self.withheld(commitment)).transpose()
    }

    fn note_given(&self, releases: &[Release]) -> Result<(), VaultError> {
        Vault::note_given(self, releases)
    }

    fn note_answers(
        &self,
        node: (&MemberId, NodeId),
        receipts: Vec<Receipt>,
        heard_ms: u64,
    ) -> Result<Vec<Receipt>, VaultError> {
        Vault::note_answers(self, node, receipts, heard_ms)
    }

    fn take(
        &self,
        owner: &MemberId,
        entries: &[Entry],
        receipts: &[Receipt],
        now_ms: u64,
    ) -> Result<(), VaultError> {
        Vault::take(self, owner, entries, receipts, now_ms)
    }

    fn receipts(&self, owner: &MemberId, limit: usize) -> Result<Vec<Receipt>, VaultError> {
        Vault::receipts(self, owner, limit)
    }

    fn forget_receipts(&self, owner: &MemberId, heard: &[Receipt]) -> Result<(), VaultError> {
        Vault::forget_receipts(self, owner, heard)
    }
}
