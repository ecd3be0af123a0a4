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

use crate::{Answer, Entry, Receipt, Release, Store, VaultError};

type ReleaseKey = (RecordType, RecordId, MemberId, NodeId);
type ReceiptKey = (MemberId, RecordType, RecordId);

#[derive(Default)]
struct Contents {
    entries: BTreeMap<Hash, Entry>,
    releases: BTreeMap<ReleaseKey, Release>,
    receipts: BTreeMap<ReceiptKey, Receipt>,
}

/// The previous value that an unsynced write replaced or deleted.
enum Undo {
    Release(ReleaseKey, Release),
    Receipt(ReceiptKey, Receipt),
}

#[derive(Default)]
struct Disk {
    contents: Contents,
    unsynced: Vec<Undo>,
}

/// Stores records and delivery bookkeeping in memory. A simulated power failure loses the writes
/// that a vault may lose. Clones share one store, which outlives its users as a disk outlives a
/// process.
#[derive(Clone, Default)]
pub struct MemoryStore(Arc<Mutex<Disk>>);

impl MemoryStore {
    /// See [`crate::Vault::put`].
    pub fn put(&self, entry: Entry) {
        self.synced().contents.entries.insert(entry.commitment, entry);
    }

    /// See [`crate::Vault::holders`].
    pub fn holders(&self, record_type: RecordType, id: &RecordId) -> Vec<Release> {
        let disk = self.0.lock();
        let releases = disk.contents.releases.values();
        let of_it = |it: &&Release| (it.record.record_type, it.record.id) == (record_type, *id);
        releases.filter(of_it).cloned().collect()
    }

    /// Simulates a power failure by undoing all unsynced writes.
    pub fn crash(&self) {
        let mut disk = self.0.lock();
        for undo in mem::take(&mut disk.unsynced).into_iter().rev() {
            match undo {
                Undo::Release(key, release) => drop(disk.contents.releases.insert(key, release)),
                Undo::Receipt(key, receipt) => drop(disk.contents.receipts.insert(key, receipt)),
            }
        }
    }

    /// Locks the disk for a synced write, which also makes all earlier writes durable.
    fn synced(&self) -> MutexGuard<'_, Disk> {
        let mut disk = self.0.lock();
        disk.unsynced.clear();
        disk
    }
}

impl Store for MemoryStore {
    fn get(&self, commitment: &Hash) -> Result<Option<Entry>, VaultError> {
        Ok(self.0.lock().contents.entries.get(commitment).cloned())
    }

    fn lacks(&self, commitment: &Hash) -> Result<Option<Vec<String>>, VaultError> {
        Ok(self.0.lock().contents.entries.get(commitment).map(|entry| entry.withheld.clone()))
    }

    fn note_given(&self, releases: &[Release]) -> Result<(), VaultError> {
        let noted = &mut self.synced().contents.releases;
        for release in releases {
            let Release { record, member, node, .. } = release;
            let key = (record.record_type, record.id, member.clone(), *node);
            let before = noted.get(&key).filter(|it| it.record == *record);
            let answer = before.and_then(|it| it.answer.clone());
            let answer = answer.or_else(|| release.answer.clone());
            noted.insert(key, Release { answer, ..release.clone() });
        }
        Ok(())
    }

    fn note_answers(
        &self,
        (member, node): (&MemberId, NodeId),
        receipts: Vec<Receipt>,
        heard_ms: u64,
    ) -> Result<Vec<Receipt>, VaultError> {
        let Disk { contents, unsynced } = &mut *self.0.lock();
        let mut others = Vec::new();
        for Receipt { record, fault } in receipts {
            let key = (record.record_type, record.id, member.clone(), node);
            let noted = contents.releases.get_mut(&key).filter(|it| it.record == record);
            let Some(release) = noted else {
                others.push(Receipt { record, fault });
                continue;
            };
            unsynced.push(Undo::Release(key, release.clone()));
            release.answer = Some(Answer { fault, heard_ms });
        }
        Ok(others)
    }

    fn take(
        &self,
        owner: &MemberId,
        entries: &[Entry],
        receipts: &[Receipt],
        _now_ms: u64,
    ) -> Result<(), VaultError> {
        let contents = &mut self.synced().contents;
        contents.entries.extend(entries.iter().map(|it| (it.commitment, it.clone())));
        let receipt = |it: &Receipt| (receipt_key(owner, it), it.clone());
        contents.receipts.extend(receipts.iter().map(receipt));
        Ok(())
    }

    fn receipts(&self, owner: &MemberId, limit: usize) -> Result<Vec<Receipt>, VaultError> {
        let disk = self.0.lock();
        let receipts = disk.contents.receipts.iter().filter(|((to, ..), _)| to == owner);
        Ok(receipts.map(|(_, receipt)| receipt.clone()).take(limit).collect())
    }

    fn forget_receipts(&self, owner: &MemberId, heard: &[Receipt]) -> Result<(), VaultError> {
        let Disk { contents, unsynced } = &mut *self.0.lock();
        for key in heard.iter().map(|it| receipt_key(owner, it)) {
            if let Some(receipt) = contents.receipts.remove(&key) {
                unsynced.push(Undo::Receipt(key, receipt));
            }
        }
        Ok(())
    }
}

fn receipt_key(owner: &MemberId, receipt: &Receipt) -> ReceiptKey {
    (owner.clone(), receipt.record.record_type, receipt.record.id)
}
