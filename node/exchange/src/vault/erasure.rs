//! Erasure: deleting records, and wiping their keys and search tokens from the database files.
//!
//! A deleted row stays in the write-ahead log and in table files until RocksDB rewrites them.
//! Erasure therefore has two steps. [`Vault::erase_all`] deletes the rows and, in the same batch,
//! the marker `wiped`. [`Vault::wipe`] rewrites the files and then restores the marker. A vault
//! without the marker needs a wipe: either an erasure was interrupted, or an earlier release wrote
//! the vault.
//!
//! Every erasure makes a wipe *urgent*, except that of an expired record.
//!
//! A *token* is the keyed hash of a search term, under which the index lists a record. A *manifest*
//! is RocksDB's list of its table files.

use std::{
    collections::BTreeSet,
    fs,
    sync::atomic::Ordering,
    thread::sleep,
    time::{Duration, Instant},
};

use precinto_protocol::hash::Hash;
use rocksdb::{
    BottommostLevelCompaction, CompactOptions, DEFAULT_COLUMN_FAMILY_NAME, IteratorMode, WriteBatch,
};

use super::{
    EXPIRIES, FILES, KEYS, RECORDS, REFERENCES, Synced, TABLES, TERMS, Vault, VaultError,
    WITHHELD_FIELDS, expiry_key, index, reference_key,
};

/// A key in the default table. Its presence means that every erased key and token has been wiped
/// from the database files.
const WIPED: &[u8] = b"wiped";

/// A key in the default table. Despite its name, it does not mark a wipe in progress. It gives the
/// next flush something to write, so that the flush starts a new write-ahead log and a new
/// manifest.
const WIPING: &[u8] = b"wiping";

/// Tables with secrets: the key ring, the wrapped keys and the search tokens.
const SECRET_TABLES: [&str; 3] = [DEFAULT_COLUMN_FAMILY_NAME, KEYS, TERMS];

/// Maximum wait for RocksDB to delete a replaced file. RocksDB keeps the file while a search still
/// reads it.
const DELETE_TIMEOUT: Duration = Duration::from_secs(30);

impl Vault {
    /// Deletes one record as [`Vault::erase_all`] does. Returns whether the vault had it.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::File`].
    pub fn erase(&self, commitment: &Hash) -> Result<bool, VaultError> {
        Ok(self.erase_all(std::slice::from_ref(commitment))? > 0)
    }

    /// Deletes records, and the files that belong to no other record. Returns how many records the
    /// vault had. Their keys stay recoverable from the disk until [`Vault::wipe`] has succeeded.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::File`].
    pub fn erase_all(&self, commitments: &[Hash]) -> Result<usize, VaultError> {
        self.delete_records(commitments, true)
    }

    /// Deletes records as [`Vault::erase_all`] does, but does not make a wipe urgent.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::File`].
    pub fn erase_expired(&self, commitments: &[Hash]) -> Result<usize, VaultError> {
        self.delete_records(commitments, false)
    }

    /// Returns the number of erasures so far, for [`Vault::has_wiped`].
    pub fn erasure_count(&self) -> u64 {
        self.erasure_count.load(Ordering::SeqCst)
    }

    /// Whether a wipe has covered the first `erasure_count` erasures.
    pub fn has_wiped(&self, erasure_count: u64) -> bool {
        self.wiped_count.load(Ordering::SeqCst) >= erasure_count
    }

    /// Makes the wipe of all erasures so far urgent.
    pub fn hasten_wipe(&self) {
        self.urgent_count.fetch_max(self.erasure_count(), Ordering::SeqCst);
    }

    /// Whether an urgent erasure still needs a wipe.
    pub fn needs_urgent_wipe(&self) -> bool {
        !self.has_wiped(self.urgent_count.load(Ordering::SeqCst))
    }

    fn delete_records(&self, commitments: &[Hash], is_urgent: bool) -> Result<usize, VaultError> {
        let _guard = self.references.lock();
        let mut batch = WriteBatch::default();
        let mut count = 0;
        let mut files = BTreeSet::new();
        for commitment in commitments {
            if self.has(commitment)? {
                files.extend(self.delete_record_rows(commitment, &mut batch)?);
                count += 1;
            }
        }
        if count == 0 {
            return Ok(0);
        }
        let mut unused_files = Vec::new();
        for file in files {
            if !self.is_referred_to(&file, commitments)? {
                batch.delete_cf(self.table(FILES), file.as_bytes());
                batch.delete_cf(self.table(KEYS), file.as_bytes());
                unused_files.push(file);
            }
        }
        {
            let _ring = self.ring.read();
            match is_urgent {
                true => self.write_erasure(batch)?,
                false => self.write_deletions(batch)?,
            }
        }
        self.damaged
            .lock()
            .retain(|hash| !commitments.contains(hash) && !unused_files.contains(hash));
        unused_files.iter().try_for_each(|file| self.remove_content(file))?;
        Ok(count)
    }

    /// Adds the deletion of a record's rows to a batch. Returns the files that the record refers
    /// to.
    fn delete_record_rows(
        &self,
        commitment: &Hash,
        batch: &mut WriteBatch,
    ) -> Result<Vec<Hash>, VaultError> {
        for table in [KEYS, RECORDS, WITHHELD_FIELDS] {
            batch.delete_cf(self.table(table), commitment.as_bytes());
        }
        let files = match self.get(commitment) {
            Ok(None) => Vec::new(),
            Ok(Some(entry)) => {
                for key in self.index_keys(&entry) {
                    batch.delete_cf(self.table(TERMS), key);
                }
                if let Some(end_ms) = entry.keep_until_ms {
                    batch.delete_cf(self.table(EXPIRIES), expiry_key(end_ms, commitment));
                }
                entry.files
            }
            // The search terms of a damaged record are unknown, so the wipe deletes its tokens
            // later.
            Err(VaultError::Damaged(_)) => self.files_of(commitment)?,
            Err(error) => return Err(error),
        };
        for file in &files {
            batch.delete_cf(self.table(REFERENCES), reference_key(file, commitment));
        }
        Ok(files)
    }

    /// Finds a record's files by scanning all references. Used when the record itself cannot be
    /// read.
    fn files_of(&self, commitment: &Hash) -> Result<Vec<Hash>, VaultError> {
        let references = self.references_after(&(Hash::ZERO, Hash::ZERO));
        let mut files = Vec::new();
        for row in references {
            let (file, record) = row?;
            if record == *commitment {
                files.push(file);
            }
        }
        Ok(files)
    }

    /// Writes a batch that deletes or replaces secrets. The caller holds the key ring's lock.
    pub(super) fn write_erasure(&self, batch: WriteBatch) -> Result<(), VaultError> {
        let result = self.write_deletions(batch);
        self.hasten_wipe();
        result
    }

    fn write_deletions(&self, mut batch: WriteBatch) -> Result<(), VaultError> {
        batch.delete(WIPED);
        self.erasure_count.fetch_add(1, Ordering::SeqCst);
        Ok(self.db.write_opt(batch, Synced)?)
    }

    /// Removes every key and search token that was deleted before the call from all files of the
    /// vault. Returns immediately if there is none; otherwise the time grows with the size of the
    /// index.
    ///
    /// # Errors
    /// [`VaultError::NotWiped`], [`VaultError::Full`], [`VaultError::Storage`]. The next call
    /// starts again.
    pub fn wipe(&self) -> Result<(), VaultError> {
        self.wipe_until(|_| false)
    }

    /// Wipes as [`Vault::wipe`] does, but stops early after an urgent erasure, which this wipe
    /// would delay without covering it.
    ///
    /// # Errors
    /// As [`Vault::wipe`].
    pub fn wipe_unless_overtaken(&self) -> Result<(), VaultError> {
        self.wipe_until(|covered_count| self.urgent_count.load(Ordering::SeqCst) > covered_count)
    }

    /// Wipes, and gives up as soon as `must_stop` holds for the number of covered erasures.
    pub(super) fn wipe_until(&self, must_stop: impl Fn(u64) -> bool) -> Result<(), VaultError> {
        let _wiping = self.wipe_lock.lock();
        let erasures_at_start = {
            // While the ring is locked exclusively, every counted erasure has finished its write.
            let _ring = self.ring.write();
            self.erasure_count()
        };
        if self.db.get(WIPED)?.is_some() {
            self.wiped_count.store(erasures_at_start, Ordering::SeqCst);
            return Ok(());
        }
        let must_stop = || must_stop(erasures_at_start);
        self.delete_stray_tokens(must_stop)?;
        if must_stop() {
            return Ok(());
        }
        let mut obsolete_files = self.files_named(|name| name.ends_with(".log"))?;
        self.flush()?;
        self.rewrite_secret_tables()?;
        // A manifest holds the first and the last row key of each table file that it lists, and
        // such a row key may contain an erased token. The current manifest might still list the
        // files from before the rewrite, so a second flush replaces that manifest.
        // `obsolete_files` also gets the table files that are still in use, which
        // `wait_until_deleted` skips.
        obsolete_files
            .extend(self.files_named(|it| it.ends_with(".sst") || it.starts_with("MANIFEST"))?);
        self.flush()?;
        self.wait_until_deleted(obsolete_files, DELETE_TIMEOUT)?;
        let _ring = self.ring.write();
        // An erasure during this wipe needs another wipe, so the marker then stays absent.
        if self.erasure_count() == erasures_at_start {
            self.db.put_opt(WIPED, [], Synced)?;
        }
        self.wiped_count.store(erasures_at_start, Ordering::SeqCst);
        Ok(())
    }

    /// Deletes the tokens that lead to no record. They remain from a record that was damaged when
    /// it was erased, or from a copy that was replaced by a copy with different fields.
    fn delete_stray_tokens(&self, must_stop: impl Fn() -> bool) -> Result<(), VaultError> {
        let tokens = self.db.iterator_cf(self.table(TERMS), IteratorMode::Start);
        let mut commitment_prefixes: Vec<[u8; 8]> = Vec::new();
        for row in self.db.iterator_cf(self.table(KEYS), IteratorMode::Start) {
            commitment_prefixes.push(*row?.0.first_chunk().ok_or(VaultError::Undecodable(KEYS))?);
        }
        for row in tokens.take_while(|_| !must_stop()) {
            let (key, _) = row?;
            let position = index::position(&key)?;
            if commitment_prefixes.binary_search(&position.commitment_prefix).is_err() {
                // Check again under the lock: the record may have arrived since
                // `commitment_prefixes` was filled.
                let _ring = self.ring.write();
                if self.commitments_at(position)?.is_empty() {
                    self.db.delete_cf(self.table(TERMS), key)?;
                }
            }
        }
        Ok(())
    }

    /// Flushes all tables to disk, so that RocksDB starts a new write-ahead log and a new manifest.
    fn flush(&self) -> Result<(), VaultError> {
        self.db.put_opt(WIPING, [], Synced)?;
        self.db.flush()?;
        for table in TABLES {
            self.db.flush_cf(self.table(table))?;
        }
        Ok(())
    }

    fn rewrite_secret_tables(&self) -> Result<(), VaultError> {
        let old_files = self.live_files(&SECRET_TABLES)?;
        let mut options = CompactOptions::default();
        options.set_exclusive_manual_compaction(true);
        // Force a rewrite: by default, RocksDB moves a file to the last level without rewriting it.
        options.set_bottommost_level_compaction(BottommostLevelCompaction::Force);
        for table in SECRET_TABLES {
            self.db.compact_range_cf_opt(self.table(table), None::<&[u8]>, None::<&[u8]>, &options);
        }
        // Check that the old files are no longer in use. A manual compaction reports no error, even
        // on a full or damaged disk.
        match self.live_files(&SECRET_TABLES)?.intersection(&old_files).next() {
            Some(file) => Err(VaultError::NotWiped(format!("RocksDB did not rewrite {file}"))),
            None => Ok(()),
        }
    }

    /// Waits until each of these files is deleted, is empty, or is a table file that the database
    /// uses.
    pub(super) fn wait_until_deleted(
        &self,
        mut files: BTreeSet<String>,
        timeout: Duration,
    ) -> Result<(), VaultError> {
        let tables = [&TABLES[..], &[DEFAULT_COLUMN_FAMILY_NAME]].concat();
        let deadline = Instant::now() + timeout;
        loop {
            let live = self.live_files(&tables)?;
            // Ignore empty files: RocksDB can keep the empty write-ahead log of an earlier run for
            // hours.
            let has_data =
                |name: &String| self.db.path().join(name).metadata().is_ok_and(|it| it.len() > 0);
            files.retain(|it| !live.contains(it) && has_data(it));
            match files.first() {
                None => return Ok(fs::File::open(self.db.path())?.sync_all()?),
                Some(file) if Instant::now() > deadline => {
                    return Err(VaultError::NotWiped(format!("RocksDB did not delete {file}")));
                }
                Some(_) => sleep(Duration::from_millis(10)),
            }
        }
    }

    fn live_files(&self, tables: &[&str]) -> Result<BTreeSet<String>, VaultError> {
        let files = self.db.live_files()?.into_iter();
        let files = files.filter(|it| tables.contains(&it.column_family_name.as_str()));
        Ok(files.map(|it| it.name.trim_start_matches('/').to_owned()).collect())
    }

    fn files_named(
        &self,
        name_matches: impl Fn(&str) -> bool,
    ) -> Result<BTreeSet<String>, VaultError> {
        let mut names = BTreeSet::new();
        for file in fs::read_dir(self.db.path())? {
            names.extend(file?.file_name().into_string().ok().filter(|it| name_matches(it)));
        }
        Ok(names)
    }
}
