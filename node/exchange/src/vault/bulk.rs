//! Bulk reads, which share one database iterator among many records. The iterator reads the table
//! `KEYS`, which maps a record's commitment or a file's digest to its wrapped encryption key.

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
pub(super) fn uncached_read_options() -> ReadOptions {
    // Disable RocksDB's performance counters, which count every key comparison on this thread.
    set_perf_stats(PerfStatsLevel::Disable);
    let mut options = ReadOptions::default();
    options.fill_cache(false);
    options
}

impl Vault {
    /// Returns the records at the positions that [`Vault::positions`] found, in order. A position
    /// holds only a prefix of a commitment, so in rare cases several records share one. A record
    /// that cannot be read yields the error of [`Vault::get`].
    pub fn entries_at(&self, positions: &[IndexPosition]) -> Vec<Result<Entry, VaultError>> {
        let options = uncached_read_options();
        let mut wrapped_keys = self.db.raw_iterator_cf(self.table(KEYS));
        let mut entries = Vec::with_capacity(positions.len());
        for position in positions {
            if let Some(entry) = self.only_entry_at(position, &mut wrapped_keys, &options) {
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
        IndexPosition { commitment_prefix, .. }: &IndexPosition,
        wrapped_keys: &mut DBRawIterator<'_>,
        options: &ReadOptions,
    ) -> Option<Entry> {
        wrapped_keys.seek(commitment_prefix);
        let entry = {
            let (row_key, wrapped_key) = wrapped_keys
                .item()
                .filter(|(row_key, _)| row_key.starts_with(commitment_prefix))?;
            let record_key = self.ring.read().unwrap_key(row_key, wrapped_key)?;
            // Bypass the iterator's snapshot, so that a record erased meanwhile is not returned.
            let encrypted =
                self.db.get_pinned_cf_opt(self.table(RECORDS), row_key, options).ok()??;
            Entry::unpack(&Cipher::new(&record_key).decrypt(row_key, &encrypted)?)?
        };
        // If the next key has the same prefix, the record might not be the only one at this
        // position.
        wrapped_keys.next();
        wrapped_keys.status().ok()?;
        wrapped_keys
            .key()
            .is_none_or(|row_key| !row_key.starts_with(commitment_prefix))
            .then_some(entry)
    }

    /// Returns how many of the commitments [`Vault::has`] would find.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn count_stored(&self, mut commitments: Vec<Hash>) -> Result<usize, VaultError> {
        commitments.sort_unstable();
        let mut wrapped_keys = self.db.raw_iterator_cf(self.table(KEYS));
        wrapped_keys.seek_to_first();
        let mut count = 0;
        for commitment in &commitments {
            let row_key = commitment.as_bytes().as_slice();
            let mut steps = 0;
            while wrapped_keys.key().is_some_and(|key| key < row_key) {
                steps += 1;
                if steps > STEPS_PER_SEEK {
                    wrapped_keys.seek(row_key);
                } else {
                    wrapped_keys.next();
                }
            }
            count += usize::from(wrapped_keys.key() == Some(row_key));
        }
        wrapped_keys.status()?;
        Ok(count)
    }
}
