//! Delivery bookkeeping: delivered records, acknowledgements to send, and erasures to declare.
//!
//! These tables are plaintext. Beyond what the ledger shows, they reveal only which member received
//! which record.

use precinto_protocol::{
    agreements::RecordRef,
    cbor,
    commitment::RecordType,
    identity::{MemberId, NodeId},
    records::RecordId,
};
use rocksdb::{Direction, IteratorMode, WriteBatch};

use super::{
    Arrival, CborRow, DELIVERIES, DESTROYED, Entry, PENDING_ACKS, Synced, Vault, VaultError, decode,
};
use crate::messages::{DeliveryAck, DeliveryEntry, ReceivedAck, VersionRef};

/// Key in the default table for the id of the node that last queued acknowledgements for the whole
/// vault.
const NODE: &[u8] = b"node";

/// Number of acknowledgements that are queued per batch: a few hundred kilobytes.
const ACK_BATCH: usize = 1000;

impl Vault {
    /// Records deliveries, replacing the entries for older versions. An existing acknowledgement of
    /// the same version is preserved. The write is synced, which also makes earlier writes durable.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn record_deliveries(&self, releases: &[DeliveryEntry]) -> Result<(), VaultError> {
        let mut batch = WriteBatch::default();
        for release in releases {
            let DeliveryEntry { record, member, node, .. } = release;
            let key = delivery_key(record.record_type, &record.id, (member, *node));
            let answer = self.release(&key, record)?.and_then(|before| before.answer);
            let answer = answer.or_else(|| release.answer.clone());
            let release = DeliveryEntry { answer, ..release.clone() };
            batch.put_cf(self.table(DELIVERIES), key, cbor::encode(&release));
        }
        Ok(self.db.write_opt(batch, Synced)?)
    }

    /// Records a node's acknowledgements of deliveries, and returns those that match no recorded
    /// delivery. The write becomes durable with the next [`Vault::record_deliveries`].
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn record_acks(
        &self,
        node: (&MemberId, NodeId),
        receipts: Vec<DeliveryAck>,
        received_ms: u64,
    ) -> Result<Vec<DeliveryAck>, VaultError> {
        let mut batch = WriteBatch::default();
        let mut others = Vec::new();
        for DeliveryAck { record, fault } in receipts {
            let key = delivery_key(record.record_type, &record.id, node);
            let Some(release) = self.release(&key, &record)? else {
                others.push(DeliveryAck { record, fault });
                continue;
            };
            let release =
                DeliveryEntry { answer: Some(ReceivedAck { fault, received_ms }), ..release };
            batch.put_cf(self.table(DELIVERIES), key, cbor::encode(&release));
        }
        self.db.write(batch)?;
        Ok(others)
    }

    /// Returns the delivery stored under `key`, if it is a delivery of this version.
    fn release(
        &self,
        key: &[u8],
        record: &VersionRef,
    ) -> Result<Option<DeliveryEntry>, VaultError> {
        Ok(self.read::<DeliveryEntry>(DELIVERIES, key)?.filter(|it| it.record == *record))
    }

    /// Returns the deliveries of a record, one per receiving node.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn holders(
        &self,
        record_type: RecordType,
        id: &RecordId,
    ) -> Result<Vec<DeliveryEntry>, VaultError> {
        self.rows_with_prefix(DELIVERIES, &record_key(record_type, id), usize::MAX)
    }

    /// Stores delivered records, and queues the acknowledgements for their owner, including those
    /// of rejected records. Each positive acknowledgement also adds an arrival
    /// ([`Vault::arrivals`]). The write is atomic and synced.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn store_received(
        &self,
        owner: &MemberId,
        entries: &[Entry],
        receipts: &[DeliveryAck],
        now_ms: u64,
    ) -> Result<(), VaultError> {
        let mut batch = WriteBatch::default();
        for receipt in receipts {
            batch.put_cf(
                self.table(PENDING_ACKS),
                receipt_key(owner, receipt),
                cbor::encode(receipt),
            );
        }
        let good = receipts.iter().filter(|it| it.fault.is_none()).map(|it| &it.record);
        let numbered = self.number(owner, good, now_ms, &mut batch);
        self.write(entries, batch)?;
        numbered.written();
        Ok(())
    }

    /// Returns at most `limit` acknowledgements that an owner has not confirmed yet.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn receipts(&self, owner: &MemberId, limit: usize) -> Result<Vec<DeliveryAck>, VaultError> {
        self.rows_with_prefix(PENDING_ACKS, &owner_key(owner), limit)
    }

    /// Queues an acknowledgement for every record in the arrival log that is still stored, unless
    /// `node` has already done so. Each node acknowledges its own copy, and a successor may have
    /// inherited its predecessor's vault.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn queue_all_acks(&self, node: NodeId) -> Result<(), VaultError> {
        let own = node.to_be_bytes();
        let mut from = 1;
        if self.db.get(NODE)?.is_some_and(|last| last == own) {
            return Ok(());
        }
        loop {
            let arrivals = self.arrivals(from, ACK_BATCH)?;
            let Some(last) = arrivals.last() else { break };
            from = last.number + 1;
            let mut batch = WriteBatch::default();
            for Arrival { owner, record, .. } in arrivals {
                if self.has(&record.commitment)? {
                    let receipt = DeliveryAck { record, fault: None };
                    let key = receipt_key(&owner, &receipt);
                    batch.put_cf(self.table(PENDING_ACKS), key, cbor::encode(&receipt));
                }
            }
            self.db.write(batch)?;
        }
        Ok(self.db.put_opt(NODE, own, Synced)?)
    }

    /// Deletes acknowledgements that the owner has received.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn remove_acks(
        &self,
        owner: &MemberId,
        confirmed: &[DeliveryAck],
    ) -> Result<(), VaultError> {
        let mut batch = WriteBatch::default();
        for receipt in confirmed {
            batch.delete_cf(self.table(PENDING_ACKS), receipt_key(owner, receipt));
        }
        // No sync is needed: sending an acknowledgement twice is harmless.
        Ok(self.db.write(batch)?)
    }

    /// Records erasures that must be declared to the owners. Each item has the time of the record's
    /// previous declaration, if any, because the record may have been delivered again since.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn record_erasures(&self, records: &[(RecordRef, Option<u64>)]) -> Result<(), VaultError> {
        let mut batch = WriteBatch::default();
        for stored in records {
            batch.put_cf(self.table(DESTROYED), cbor::encode(&stored.0), cbor::encode(stored));
        }
        Ok(self.db.write_opt(batch, Synced)?)
    }

    /// Returns the erased records whose erasure is not declared yet, each with the time of its
    /// previous declaration.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn undeclared(&self) -> Result<Vec<(RecordRef, Option<u64>)>, VaultError> {
        self.rows_with_prefix(DESTROYED, &[], usize::MAX)
    }

    /// Whether a record was erased, and the erasure is not declared yet.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn is_undeclared(&self, record: &RecordRef) -> Result<bool, VaultError> {
        Ok(self.db.get_pinned_cf(self.table(DESTROYED), cbor::encode(record))?.is_some())
    }

    /// Removes a pending erasure once it is declared.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn remove_declared(&self, record: &RecordRef) -> Result<(), VaultError> {
        Ok(self.db.delete_cf(self.table(DESTROYED), cbor::encode(record))?)
    }

    /// Decodes at most `limit` rows of a table whose keys start with `prefix`.
    pub(super) fn rows_with_prefix<T: CborRow>(
        &self,
        table: &'static str,
        prefix: &[u8],
        limit: usize,
    ) -> Result<Vec<T>, VaultError> {
        let mut found = Vec::new();
        let mode = IteratorMode::From(prefix, Direction::Forward);
        for item in self.db.iterator_cf(self.table(table), mode) {
            let (key, value) = item?;
            if !key.starts_with(prefix) || found.len() >= limit {
                break;
            }
            found.push(decode(table, &value)?);
        }
        Ok(found)
    }
}

fn record_key(record_type: RecordType, id: &RecordId) -> Vec<u8> {
    [&[record_type as u8], &id.0[..]].concat()
}

/// Returns the key of a record's delivery to one node.
pub(super) fn delivery_key(
    record_type: RecordType,
    id: &RecordId,
    (member, node): (&MemberId, NodeId),
) -> Vec<u8> {
    [record_key(record_type, id), owner_key(member), node.to_be_bytes().into()].concat()
}

fn receipt_key(owner: &MemberId, receipt: &DeliveryAck) -> Vec<u8> {
    [&owner_key(owner)[..], &[receipt.record.record_type as u8], &receipt.record.id.0].concat()
}

/// Returns a member's key prefix. Member ids contain no zero byte, so one can terminate the id.
pub(super) fn owner_key(owner: &MemberId) -> Vec<u8> {
    [owner.as_bytes(), &[0]].concat()
}
