//! Bulk reads, which use a single iterator over the wrapped keys for many records.

use precinto_protocol::hash::Hash;
use rocksdb::{
    DBRawIterator, ReadOptions,
    perf::{PerfStatsLevel, set_perf_stats},
};

use super::{Entry, IndexPosition, KEYS, RECORDS, Vault, VaultError, cipher::Cipher};

/// One seek costs about as much as this many iterator steps.
const STEPS_PER_SEEK: usize = 8;

/// Returns read options that do not fill the block cache. Records are stored under random keys, so
/// a cached block would hardly ever be read again.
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
            match self.commitments_at(*position) {
                Ok(commitments) => {
                    entries.extend(commitments.iter().filter_map(|it| self.get(it).transpose()))
                }
                // Skip the position: the damage makes it impossible to know which record was there.
                Err(error) if error.is_damage() => {}
                Err(error) => entries.push(Err(error)),
            }
        }
        entries
    }

    /// Fast path for the usual case: returns the record at a position if it is intact and the only
    /// one there. Returns `None` otherwise.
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
    pub fn count_stored(&self, mut commitments: Vec<Hash>) -> Result<usize, VaultError> {
        commitments.sort_unstable();
        let mut keys = self.db.raw_iterator_cf(self.table(KEYS));
        keys.seek_to_first();
        let mut count = 0;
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
            count += usize::from(keys.key() == Some(name));
        }
        keys.status()?;
        Ok(count)
    }
}
