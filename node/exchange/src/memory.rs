//! An in-memory substitute for the parts of the vault that the exchange uses, for simulation and
//! tests.

use std::{collections::BTreeMap, mem, sync::Arc};

use parking_lot::{Mutex, MutexGuard};
use precinto_protocol::{
    commitment::RecordType,
    hash::Hash,
    identity::{MemberId, NodeId},
    records::RecordId,
};

use crate::{DeliveryAck, DeliveryEntry, Entry, ReceivedAck, Store, VaultError};

/// A record, and the member and the node to which it was delivered.
type DeliveryKey = (RecordType, RecordId, MemberId, NodeId);
/// A received record's owner, type and id.
type AckKey = (MemberId, RecordType, RecordId);

#[derive(Default)]
struct Contents {
    entries: BTreeMap<Hash, Entry>,
    deliveries: BTreeMap<DeliveryKey, DeliveryEntry>,
    pending_acks: BTreeMap<AckKey, DeliveryAck>,
}

/// The previous value that an unsynced write replaced or deleted.
enum Undo {
    Delivery(DeliveryKey, DeliveryEntry),
    Ack(AckKey, DeliveryAck),
}

#[derive(Default)]
struct Disk {
    contents: Contents,
    unsynced: Vec<Undo>,
}

/// Stores records and delivery bookkeeping in memory. A simulated power failure loses the writes
/// that a real vault could lose. Clones share one store, which outlives its users as a disk
/// outlives a process.
#[derive(Clone, Default)]
pub struct MemoryStore(Arc<Mutex<Disk>>);

impl MemoryStore {
    /// See [`crate::Vault::put`].
    pub fn put(&self, entry: Entry) {
        self.lock_and_sync().contents.entries.insert(entry.commitment, entry);
    }

    /// Returns a record's deliveries, like [`crate::Vault::deliveries_of`].
    pub fn holders(&self, record_type: RecordType, id: &RecordId) -> Vec<DeliveryEntry> {
        let disk = self.0.lock();
        let deliveries = disk.contents.deliveries.values();
        let is_same_record =
            |it: &&DeliveryEntry| (it.record.record_type, it.record.id) == (record_type, *id);
        deliveries.filter(is_same_record).cloned().collect()
    }

    /// Simulates a power failure by undoing all unsynced writes.
    pub fn crash(&self) {
        let mut disk = self.0.lock();
        for undo in mem::take(&mut disk.unsynced).into_iter().rev() {
            match undo {
                Undo::Delivery(key, delivery) => {
                    drop(disk.contents.deliveries.insert(key, delivery))
                }
                Undo::Ack(key, ack) => drop(disk.contents.pending_acks.insert(key, ack)),
            }
        }
    }

    /// Locks the disk for a synced write, which also makes all earlier writes durable.
    fn lock_and_sync(&self) -> MutexGuard<'_, Disk> {
        let mut disk = self.0.lock();
        disk.unsynced.clear();
        disk
    }
}

impl Store for MemoryStore {
    fn get(&self, commitment: &Hash) -> Result<Option<Entry>, VaultError> {
        Ok(self.0.lock().contents.entries.get(commitment).cloned())
    }

    fn withheld_if_stored(&self, commitment: &Hash) -> Result<Option<Vec<String>>, VaultError> {
        Ok(self.0.lock().contents.entries.get(commitment).map(|entry| entry.withheld.clone()))
    }

    fn deliveries_of(
        &self,
        record_type: RecordType,
        id: &RecordId,
    ) -> Result<Vec<DeliveryEntry>, VaultError> {
        Ok(self.holders(record_type, id))
    }

    fn record_deliveries(&self, deliveries: &[DeliveryEntry]) -> Result<(), VaultError> {
        let stored = &mut self.lock_and_sync().contents.deliveries;
        for delivery in deliveries {
            let DeliveryEntry { record, member, node, .. } = delivery;
            let key = (record.record_type, record.id, member.clone(), *node);
            let previous = stored.get(&key).filter(|it| it.record == *record);
            let ack = previous.and_then(|it| it.ack.clone());
            let ack = ack.or_else(|| delivery.ack.clone());
            stored.insert(key, DeliveryEntry { ack, ..delivery.clone() });
        }
        Ok(())
    }

    fn record_acks(
        &self,
        (member, node): (&MemberId, NodeId),
        acks: Vec<DeliveryAck>,
        received_ms: u64,
    ) -> Result<Vec<DeliveryAck>, VaultError> {
        let mut unmatched_acks = Vec::new();
        for DeliveryAck { record, error_code } in acks {
            let holders = self.holders(record.record_type, &record.id);
            let Disk { contents, unsynced } = &mut *self.0.lock();
            let key = (record.record_type, record.id, member.clone(), node);
            let stored = contents.deliveries.get_mut(&key).filter(|it| it.record == record);
            let Some(delivery) = stored else {
                unmatched_acks.push(DeliveryAck { record, error_code });
                continue;
            };
            unsynced.push(Undo::Delivery(key, delivery.clone()));
            if delivery.ack.is_some() {
                delivery.renew_from(&holders);
            }
            delivery.ack = Some(ReceivedAck { error_code, received_ms });
        }
        Ok(unmatched_acks)
    }

    fn store_received(
        &self,
        owner: &MemberId,
        entries: &[Entry],
        acks: &[DeliveryAck],
        _now_ms: u64,
    ) -> Result<(), VaultError> {
        let contents = &mut self.lock_and_sync().contents;
        contents.entries.extend(entries.iter().map(|it| (it.commitment, it.clone())));
        let keyed_ack = |it: &DeliveryAck| (ack_key(owner, it), it.clone());
        contents.pending_acks.extend(acks.iter().map(keyed_ack));
        Ok(())
    }

    fn pending_acks(&self, owner: &MemberId, limit: usize) -> Result<Vec<DeliveryAck>, VaultError> {
        let disk = self.0.lock();
        let acks = disk
            .contents
            .pending_acks
            .iter()
            .filter(|((record_owner, ..), _)| record_owner == owner);
        Ok(acks.map(|(_, ack)| ack.clone()).take(limit).collect())
    }

    fn remove_acks(&self, owner: &MemberId, confirmed: &[DeliveryAck]) -> Result<(), VaultError> {
        let Disk { contents, unsynced } = &mut *self.0.lock();
        for sent in confirmed {
            let key = ack_key(owner, sent);
            if contents.pending_acks.get(&key) == Some(sent)
                && let Some(ack) = contents.pending_acks.remove(&key)
            {
                unsynced.push(Undo::Ack(key, ack));
            }
        }
        Ok(())
    }
}

fn ack_key(owner: &MemberId, ack: &DeliveryAck) -> AckKey {
    (owner.clone(), ack.record.record_type, ack.record.id)
}
