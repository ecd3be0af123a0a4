//! Reads of many records that share one iterator over the wrapped keys.

use precinto_protocol::hash::Hash;
use rocksdb::{
    DBRawIterator, ReadOptions,
    perf::{PerfStatsLevel, set_perf_stats},
};

use super::{Entry, IndexPosition, KEYS, RECORDS, Vault, VaultError, cipher::Cipher};

/// Number of steps of an iterator that cost about as much as one seek.
const STEPS_PER_SEEK: usize = 8;

/// Returns the options for reading encrypted records. Their keys are random, so a cached block is
/// hardly ever read again.
pub(super) fn uncached() -> ReadOptions {
    // Disable RocksDB's performance counters, which count every key comparison on this thread.
    set_perf_stats(PerfStatsLevel::Disable);
    let mut options = ReadOptions::default();
    options.fill_cache(false);
    options
}

impl Vault {
    /// Returns the records at the positions that [`Vault::positions`] found, in order. A record
    /// that cannot be read yields the error of [`Vault::get`].
    pub fn entries_at(&self, positions: &[IndexPosition]) -> Vec<Result<Entry, VaultError>> {
        let uncached = uncached();
        let mut keys = self.db.raw_iterator_cf(self.table(KEYS));
        let mut entries = Vec::with_capacity(positions.len());
        for position in positions {
            if let Some(entry) = self.only_entry_at(position, &mut keys, &uncached) {
                entries.push(Ok(entry));
                continue;
            }
            match self.at(*position) {
                Ok(here) => entries.extend(here.iter().filter_map(|it| self.get(it).transpose())),
                // The damage hides which record was at this position.
                Err(error) if error.is_damage() => {}
                Err(error) => entries.push(Err(error)),
            }
        }
        entries
    }

    /// Reads the usual case, one intact record at a position. Returns `None` in every other case.
    fn only_entry_at(
        &self,
        IndexPosition { head, .. }: &IndexPosition,
        keys: &mut DBRawIterator<'_>,
        options: &ReadOptions,
    ) -> Option<Entry> {
        keys.seek(head);
        let entry = {
            let (name, wrapped) = keys.item().filter(|(name, _)| name.starts_with(head))?;
            let key = self.ring.read().unwrap(name, wrapped)?;
            // Bypass the iterator's snapshot, so that a record erased meanwhile is not returned.
            let encrypted =
                self.db.get_pinned_cf_opt(self.table(RECORDS), name, options).ok()??;
            Entry::unpack(&Cipher::new(&key).decrypt(name, &encrypted)?)?
        };
        keys.next();
        keys.status().ok()?;
        keys.key().is_none_or(|name| !name.starts_with(head)).then_some(entry)
    }

    /// Returns how many of the commitments [`Vault::has`] would find.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn count_held(&self, mut commitments: Vec<Hash>) -> Result<usize, VaultError> {
        commitments.sort_unstable();
        let mut keys = self.db.raw_iterator_cf(self.table(KEYS));
        keys.seek_to_first();
        let mut held = 0;
        for commitment in &commitments {
            let name = commitment.as_bytes().as_slice();
            let mut steps = 0;
            while keys.key().is_some_and(|key| key < name) {
                steps += 1;
                if steps > STEPS_PER_SEEK {
                    keys.seek(name);
                } else {
                    keys.next();
                }
            }
            held += usize::from(keys.key() == Some(name));
        }
        keys.status()?;
        Ok(held)
    }
}
