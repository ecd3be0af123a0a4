//! Delivery bookkeeping: delivered records, acknowledgements to send, and erasures to declare. A
//! node that erases a partner's record *declares* the erasure to the owner, on the ledger.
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
    Arrival, CborRow, DELIVERIES, Entry, PENDING_ACKS, Synced, UNDECLARED_ERASURES, Vault,
    VaultError, decode,
};
use crate::messages::{DeliveryAck, DeliveryEntry, ReceivedAck, VersionRef};

/// A key in RocksDB's default column family. Its value is the id of the node that last ran
/// [`Vault::queue_all_acks`].
const ACKS_QUEUED_BY: &[u8] = b"node";

/// Number of acknowledgements that are queued per batch: a few hundred kilobytes.
const ACK_BATCH: usize = 1000;

impl Vault {
    /// Records deliveries, replacing the entries for older versions. An existing acknowledgement of
    /// the same version is preserved. The write is synced, which also makes earlier writes durable.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn record_deliveries(&self, deliveries: &[DeliveryEntry]) -> Result<(), VaultError> {
        let mut batch = WriteBatch::default();
        for delivery in deliveries {
            let DeliveryEntry { record, member, node, .. } = delivery;
            let key = delivery_key(record.record_type, &record.id, (member, *node));
            let previous_ack = self.find_delivery(&key, record)?.and_then(|previous| previous.ack);
            let ack = previous_ack.or_else(|| delivery.ack.clone());
            let delivery = DeliveryEntry { ack, ..delivery.clone() };
            batch.put_cf(self.table(DELIVERIES), key, cbor::encode(&delivery));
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
        acks: Vec<DeliveryAck>,
        received_ms: u64,
    ) -> Result<Vec<DeliveryAck>, VaultError> {
        let mut batch = WriteBatch::default();
        let mut unmatched_acks = Vec::new();
        for DeliveryAck { record, error_code } in acks {
            let key = delivery_key(record.record_type, &record.id, node);
            let Some(mut delivery) = self.find_delivery(&key, &record)? else {
                unmatched_acks.push(DeliveryAck { record, error_code });
                continue;
            };
            // A node that acknowledges a version again may have erased it, and then copied it from
            // a sibling. Update the time of delivery for that new copy.
            if delivery.ack.is_some() {
                delivery.renew_from(&self.deliveries_of(record.record_type, &record.id)?);
            }
            let delivery =
                DeliveryEntry { ack: Some(ReceivedAck { error_code, received_ms }), ..delivery };
            batch.put_cf(self.table(DELIVERIES), key, cbor::encode(&delivery));
        }
        self.db.write(batch)?;
        Ok(unmatched_acks)
    }

    /// Returns the delivery stored under `key`, if it is a delivery of this version.
    fn find_delivery(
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
    pub fn deliveries_of(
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
        acks: &[DeliveryAck],
        now_ms: u64,
    ) -> Result<(), VaultError> {
        let mut batch = WriteBatch::default();
        for ack in acks {
            batch.put_cf(self.table(PENDING_ACKS), ack_key(owner, ack), cbor::encode(ack));
        }
        let accepted_records =
            acks.iter().filter(|it| it.error_code.is_none()).map(|it| &it.record);
        let arrival_guard = self.log_arrivals(owner, accepted_records, now_ms, &mut batch);
        self.write(entries, batch)?;
        arrival_guard.commit();
        Ok(())
    }

    /// Returns at most `limit` acknowledgements that an owner has not confirmed yet.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn pending_acks(
        &self,
        owner: &MemberId,
        limit: usize,
    ) -> Result<Vec<DeliveryAck>, VaultError> {
        self.rows_with_prefix(PENDING_ACKS, &member_prefix(owner), limit)
    }

    /// Queues an acknowledgement for every record in the arrival log that is still stored, unless
    /// `node` has already done so. Owners track acknowledgements per node. A node that took over
    /// the vault of a replaced node must therefore acknowledge the records again.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn queue_all_acks(&self, node: NodeId) -> Result<(), VaultError> {
        let node_bytes = node.to_be_bytes();
        let mut next_number = 1;
        if self.db.get(ACKS_QUEUED_BY)?.is_some_and(|last| last == node_bytes) {
            return Ok(());
        }
        loop {
            let arrivals = self.arrivals(next_number, ACK_BATCH)?;
            let Some(last) = arrivals.last() else { break };
            next_number = last.number + 1;
            let mut batch = WriteBatch::default();
            for Arrival { owner, record, .. } in arrivals {
                if self.has(&record.commitment)? {
                    let ack = DeliveryAck { record, error_code: None };
                    let key = ack_key(&owner, &ack);
                    batch.put_cf(self.table(PENDING_ACKS), key, cbor::encode(&ack));
                }
            }
            self.db.write(batch)?;
        }
        Ok(self.db.put_opt(ACKS_QUEUED_BY, node_bytes, Synced)?)
    }

    /// Deletes acknowledgements that the owner has received, unless newer ones have replaced them.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn remove_acks(
        &self,
        owner: &MemberId,
        confirmed: &[DeliveryAck],
    ) -> Result<(), VaultError> {
        let mut batch = WriteBatch::default();
        for ack in confirmed {
            let key = ack_key(owner, ack);
            if self.read::<DeliveryAck>(PENDING_ACKS, &key)?.as_ref() == Some(ack) {
                batch.delete_cf(self.table(PENDING_ACKS), key);
            }
        }
        // No sync is needed: sending an acknowledgement twice is harmless.
        Ok(self.db.write(batch)?)
    }

    /// Records erasures that must be declared to the owners. Each item includes the time at which
    /// the previous erasure of the record was declared, if any. A record can be delivered and
    /// erased more than once, and that time distinguishes the old declaration on the ledger from
    /// the new one.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn record_erasures(&self, records: &[(RecordRef, Option<u64>)]) -> Result<(), VaultError> {
        let mut batch = WriteBatch::default();
        for erasure in records {
            batch.put_cf(
                self.table(UNDECLARED_ERASURES),
                cbor::encode(&erasure.0),
                cbor::encode(erasure),
            );
        }
        Ok(self.db.write_opt(batch, Synced)?)
    }

    /// Returns the erased records whose erasure is not declared yet, each with the time of its
    /// previous declaration.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn undeclared_erasures(&self) -> Result<Vec<(RecordRef, Option<u64>)>, VaultError> {
        self.rows_with_prefix(UNDECLARED_ERASURES, &[], usize::MAX)
    }

    /// Whether a record was erased, and the erasure is not declared yet.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn has_undeclared_erasure(&self, record: &RecordRef) -> Result<bool, VaultError> {
        Ok(self.db.get_pinned_cf(self.table(UNDECLARED_ERASURES), cbor::encode(record))?.is_some())
    }

    /// Removes a record from the undeclared erasures, once its erasure is declared to the owner.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn remove_declared_erasure(&self, record: &RecordRef) -> Result<(), VaultError> {
        Ok(self.db.delete_cf(self.table(UNDECLARED_ERASURES), cbor::encode(record))?)
    }

    /// Decodes at most `limit` rows of a table whose keys start with `prefix`.
    pub(super) fn rows_with_prefix<T: CborRow>(
        &self,
        table: &'static str,
        prefix: &[u8],
        limit: usize,
    ) -> Result<Vec<T>, VaultError> {
        let mut rows = Vec::new();
        let mode = IteratorMode::From(prefix, Direction::Forward);
        for item in self.db.iterator_cf(self.table(table), mode) {
            let (key, value) = item?;
            if !key.starts_with(prefix) || rows.len() >= limit {
                break;
            }
            rows.push(decode(table, &value)?);
        }
        Ok(rows)
    }
}

fn record_key(record_type: RecordType, id: &RecordId) -> Vec<u8> {
    [&[record_type as u8], &id.0[..]].concat()
}

/// Returns the key of a record's delivery to one node. `member` is the recipient.
pub(super) fn delivery_key(
    record_type: RecordType,
    id: &RecordId,
    (member, node): (&MemberId, NodeId),
) -> Vec<u8> {
    [record_key(record_type, id), member_prefix(member), node.to_be_bytes().into()].concat()
}

fn ack_key(owner: &MemberId, ack: &DeliveryAck) -> Vec<u8> {
    [&member_prefix(owner)[..], &[ack.record.record_type as u8], &ack.record.id.0].concat()
}

/// Returns a member's key prefix: its id, terminated by a zero byte. Member ids never contain that
/// byte.
pub(super) fn member_prefix(member: &MemberId) -> Vec<u8> {
    [member.as_bytes(), &[0]].concat()
}
