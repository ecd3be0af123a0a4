//! Adds the search terms of the current format to the records that an earlier release stored.
//! A *token* is the keyed hash under which the search index stores a term.
//!
//! Indexing runs in steps of a few records. Each step writes its records, their tokens and the
//! position of the next step in one batch, so after a crash the last steps are simply repeated. The
//! new terms are also stored in the encrypted record, because an erasure uses them to find the
//! tokens that it must delete. A new kind of term needs a new pass: raise `format::VERSION` and
//! `INDEX_FORMAT`, give `POSITION_KEY` a new value, and list both keys in `POSITION_KEYS`.

use rocksdb::{Direction, IteratorMode, WriteBatch};

use super::{Cipher, Entry, KEYS, Packer, RECORDS, TERMS, Vault, VaultError};

/// The keys under which the default table stores the indexing position, one for each format that
/// added terms. The stored value is the key of the next record to index. The value is absent before
/// indexing starts, and empty once it is complete.
const POSITION_KEYS: [(u32, &[u8]); 3] =
    [(2, b"reindexed"), (3, b"reindexed-3"), (INDEX_FORMAT, POSITION_KEY)];

/// The newest format that added terms to stored records. The terms of format 5 come from new
/// fields, which no stored record has.
const INDEX_FORMAT: u32 = 4;

/// The entry of [`POSITION_KEYS`] that this release advances.
const POSITION_KEY: &[u8] = b"reindexed-4";

/// Number of records per step. A step blocks all other reads and writes of records.
const RECORDS_PER_STEP: usize = 64;

impl Vault {
    /// Returns the newest format for which all records have been indexed.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn indexed_format(&self) -> Result<u32, VaultError> {
        for (format, position_key) in POSITION_KEYS.into_iter().rev() {
            if self.db.get(position_key)?.is_some_and(|it| it.is_empty()) {
                return Ok(format);
            }
        }
        Ok(1)
    }

    /// Adds the missing `terms` to the next few records. Returns whether indexing is complete.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::Full`]. The next call repeats the step.
    pub fn reindex(&self, terms: impl Fn(&Entry) -> Vec<String>) -> Result<bool, VaultError> {
        if self.indexed_format()? == INDEX_FORMAT {
            return Ok(true);
        }
        // These locks exclude erasures and writes: the batch must not bring back an erased or
        // replaced record.
        let _guard = self.references.lock();
        let ring = self.ring.write();
        let from = self.db.get(POSITION_KEY)?.unwrap_or_default();
        let mode = IteratorMode::From(&from, Direction::Forward);
        let mut rows = self.db.iterator_cf(self.table(KEYS), mode);
        let mut batch = WriteBatch::default();
        let mut packer = Packer::new();
        for row in rows.by_ref().take(RECORDS_PER_STEP) {
            let (row_key, wrapped_key) = row?;
            let encrypted =
                match self.db.get_cf(self.table(RECORDS), &row_key).map_err(VaultError::from) {
                    Err(error) if error.is_damage() => None,
                    encrypted => encrypted?,
                };
            // Skip keys that belong to files, and skip damaged records. A damaged record gets its
            // terms when it is replaced.
            let Some((key, encrypted)) = ring.unwrap_key(&row_key, &wrapped_key).zip(encrypted)
            else {
                continue;
            };
            let cipher = Cipher::new(&key);
            let Some(mut entry) =
                cipher.decrypt(&row_key, &encrypted).and_then(|it| Entry::unpack(&it))
            else {
                continue;
            };
            let mut missing_terms = terms(&entry);
            missing_terms.retain(|it| !entry.terms.contains(it));
            if !missing_terms.is_empty() {
                entry.terms.extend(missing_terms);
                entry.terms.sort_unstable();
                batch.put_cf(
                    self.table(RECORDS),
                    &row_key,
                    cipher.encrypt(&row_key, &packer.pack(&entry)),
                );
                self.index_keys(&entry).for_each(|it| batch.put_cf(self.table(TERMS), it, []));
            }
        }
        let next_row_key = rows.next().transpose()?.map(|(row_key, _)| row_key).unwrap_or_default();
        batch.put(POSITION_KEY, &next_row_key);
        self.db.write(batch)?;
        Ok(next_row_key.is_empty())
    }
}
