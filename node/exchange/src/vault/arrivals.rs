//! The numbered log of partners' records in their order of arrival. It is the source of `received`
//! events and of listings of changed records.

use minicbor::{Decode, Encode};
use parking_lot::MutexGuard;
use precinto_protocol::{cbor, identity::MemberId};
use rocksdb::{DB, Direction, IteratorMode, WriteBatch};

use super::{ARRIVALS, Vault, VaultError, decode};
use crate::VersionRef;

/// Number of retained arrivals, about 60 MB. A consumer that falls further behind must search for
/// the records instead.
const MAX_ARRIVALS: u64 = 1_000_000;

/// A record of another member that was verified and stored.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Arrival {
    /// Sequence number in this vault, from 1.
    #[n(0)]
    pub number: u64,
    /// The member that owns the record.
    #[n(1)]
    pub owner: MemberId,
    /// The version that arrived.
    #[n(2)]
    pub record: VersionRef,
    /// Time of arrival, as Unix time in milliseconds.
    #[n(3)]
    pub arrived_ms: u64,
}

/// Reads the newest arrival's sequence number from the database; 0 if there is none.
pub(super) fn newest_number(db: &DB) -> Result<u64, VaultError> {
    let table = db.cf_handle(ARRIVALS).expect("the vault is opened with all of its tables");
    let last = db.iterator_cf(table, IteratorMode::End).next().transpose()?;
    let Some((key, _)) = last else { return Ok(0) };
    Ok(u64::from_be_bytes(*key.first_chunk().ok_or(VaultError::Undecodable(ARRIVALS))?))
}

impl Vault {
    /// Returns the newest arrival's sequence number; 0 if there is none.
    pub fn newest_arrival(&self) -> u64 {
        *self.last_arrival.lock()
    }

    /// Returns at most `limit` arrivals, starting at the sequence number `from`.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn arrivals(&self, from: u64, limit: usize) -> Result<Vec<Arrival>, VaultError> {
        let from = from.to_be_bytes();
        let rows = self
            .db
            .iterator_cf(self.table(ARRIVALS), IteratorMode::From(&from, Direction::Forward));
        let mut arrivals = Vec::new();
        for row in rows.take(limit) {
            arrivals.push(decode(ARRIVALS, &row?.1)?);
        }
        Ok(arrivals)
    }

    /// Assigns sequence numbers to arriving records, and adds their rows to `batch`. The caller
    /// holds the returned guard until the batch is written, so that arrivals become visible in
    /// order.
    pub(super) fn log_arrivals<'r>(
        &self,
        owner: &MemberId,
        records: impl Iterator<Item = &'r VersionRef>,
        arrived_ms: u64,
        batch: &mut WriteBatch,
    ) -> ArrivalGuard<'_> {
        let counter = self.last_arrival.lock();
        let mut number = *counter;
        for record in records {
            number += 1;
            let arrival = Arrival { number, owner: owner.clone(), record: *record, arrived_ms };
            let table = self.table(ARRIVALS);
            batch.put_cf(table, number.to_be_bytes(), cbor::encode(&arrival));
            if let Some(evicted_number) = number.checked_sub(MAX_ARRIVALS) {
                batch.delete_cf(table, evicted_number.to_be_bytes());
            }
        }
        ArrivalGuard { counter, new_value: number }
    }
}

/// The lock on the arrival counter, with the value that the counter takes once the batch is
/// written. Returned by [`Vault::log_arrivals`].
pub(super) struct ArrivalGuard<'v> {
    counter: MutexGuard<'v, u64>,
    new_value: u64,
}

impl ArrivalGuard<'_> {
    /// Advances the arrival counter and releases the lock. Call this once the batch is on disk.
    pub(super) fn commit(mut self) {
        *self.counter = self.new_value;
    }
}
