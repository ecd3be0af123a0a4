//! The traits through which the exchange rules read the ledger ([`Ledger`]) and store records
//! ([`Store`]).

use precinto_protocol::{
    agreements::{CopyFacts, CopyState, Grant, Obstacle, RecordRef},
    commitment::RecordType,
    hash::Hash,
    identity::{MemberId, NodeId},
    records::{RecordId, Version},
};

use crate::{DeliveryAck, DeliveryEntry, Entry, Vault, VaultError};

/// A view of the records and agreements on the ledger. All methods read the same state, at the same
/// point in time.
pub trait Ledger {
    /// The public facts of a record.
    type Facts;
    /// The error of a failed read.
    type Error: From<VaultError>;

    /// Returns the newest version of a record; `None` if the record is unknown or its type is not
    /// shared.
    ///
    /// # Errors
    /// If the ledger cannot be read.
    fn newest_version(
        &self,
        record: &RecordRef,
    ) -> Result<Option<Version<Self::Facts>>, Self::Error>;

    /// Returns the agreement under which the owner delivers a version to another member, or the
    /// obstacle that prevents the delivery.
    ///
    /// # Errors
    /// If the ledger cannot be read.
    fn grant(
        &self,
        receiver: &str,
        record_type: RecordType,
        version: &Version<Self::Facts>,
    ) -> Result<Result<Grant<'_>, Obstacle>, Self::Error>;

    /// Returns the state of the `copy` of a record that `holder` stores. If `copy` is `None`,
    /// returns the state that a copy of the `newest` version would have. The default implementation
    /// is for a ledger that has neither erasure orders nor consents.
    ///
    /// # Errors
    /// If the ledger cannot be read.
    fn copy_state(
        &self,
        holder: &str,
        (record_type, newest): (RecordType, &Version<Self::Facts>),
        copy: Option<&Entry>,
    ) -> Result<CopyState, Self::Error> {
        let is_owner = newest.member == holder;
        let obstacle = if is_owner { None } else { self.grant(holder, record_type, newest)?.err() };
        let mut facts = CopyFacts::default();
        facts.withdrawn = newest.withdrawn;
        facts.is_replaced = copy.is_some_and(|it| it.commitment != newest.commitment);
        facts.is_covered = obstacle.is_none();
        facts.is_expired = obstacle == Some(Obstacle::RetentionOver);
        Ok(facts.state())
    }
}

/// Storage for records and their delivery bookkeeping: the part of a [`Vault`] that the exchange
/// needs. A method that has the name of a vault's method behaves and fails like that method.
pub trait Store {
    /// Returns the record with this commitment.
    fn get(&self, commitment: &Hash) -> Result<Option<Entry>, VaultError>;

    /// Returns the fields that were withheld from the stored copy of a record, in the notation of
    /// agreements. Returns `None` if no usable copy is stored.
    fn withheld_if_stored(&self, commitment: &Hash) -> Result<Option<Vec<String>>, VaultError>;

    /// See [`Vault::deliveries_of`].
    fn deliveries_of(
        &self,
        record_type: RecordType,
        id: &RecordId,
    ) -> Result<Vec<DeliveryEntry>, VaultError>;

    /// See [`Vault::record_deliveries`].
    fn record_deliveries(&self, deliveries: &[DeliveryEntry]) -> Result<(), VaultError>;

    /// See [`Vault::record_acks`].
    fn record_acks(
        &self,
        node: (&MemberId, NodeId),
        acks: Vec<DeliveryAck>,
        received_ms: u64,
    ) -> Result<Vec<DeliveryAck>, VaultError>;

    /// See [`Vault::store_received`].
    fn store_received(
        &self,
        owner: &MemberId,
        entries: &[Entry],
        acks: &[DeliveryAck],
        now_ms: u64,
    ) -> Result<(), VaultError>;

    /// See [`Vault::pending_acks`].
    fn pending_acks(&self, owner: &MemberId, limit: usize) -> Result<Vec<DeliveryAck>, VaultError>;

    /// See [`Vault::remove_acks`].
    fn remove_acks(&self, owner: &MemberId, confirmed: &[DeliveryAck]) -> Result<(), VaultError>;
}

impl Store for Vault {
    fn get(&self, commitment: &Hash) -> Result<Option<Entry>, VaultError> {
        Vault::get(self, commitment)
    }

    fn withheld_if_stored(&self, commitment: &Hash) -> Result<Option<Vec<String>>, VaultError> {
        let is_stored = self.has(commitment)? && !self.is_damaged(commitment);
        is_stored.then(|| self.withheld_fields(commitment)).transpose()
    }

    fn deliveries_of(
        &self,
        record_type: RecordType,
        id: &RecordId,
    ) -> Result<Vec<DeliveryEntry>, VaultError> {
        Vault::deliveries_of(self, record_type, id)
    }

    fn record_deliveries(&self, deliveries: &[DeliveryEntry]) -> Result<(), VaultError> {
        Vault::record_deliveries(self, deliveries)
    }

    fn record_acks(
        &self,
        node: (&MemberId, NodeId),
        acks: Vec<DeliveryAck>,
        received_ms: u64,
    ) -> Result<Vec<DeliveryAck>, VaultError> {
        Vault::record_acks(self, node, acks, received_ms)
    }

    fn store_received(
        &self,
        owner: &MemberId,
        entries: &[Entry],
        acks: &[DeliveryAck],
        now_ms: u64,
    ) -> Result<(), VaultError> {
        Vault::store_received(self, owner, entries, acks, now_ms)
    }

    fn pending_acks(&self, owner: &MemberId, limit: usize) -> Result<Vec<DeliveryAck>, VaultError> {
        Vault::pending_acks(self, owner, limit)
    }

    fn remove_acks(&self, owner: &MemberId, confirmed: &[DeliveryAck]) -> Result<(), VaultError> {
        Vault::remove_acks(self, owner, confirmed)
    }
}
