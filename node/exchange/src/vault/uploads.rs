//! Expiry of uploaded files that no record refers to. A file's age is measured from its
//! modification time on disk, so restoring a backup resets the age.

use std::{
    fs::{self, File},
    time::{SystemTime, UNIX_EPOCH},
};

use precinto_protocol::hash::Hash;
use rocksdb::{Direction, IteratorMode, WriteBatch};

use super::{FILES, KEYS, Synced, Vault, VaultError};

/// A key in the default table. Its value is the time when upload expiry was enabled.
const EXPIRING_SINCE: &[u8] = b"uploads-since";

impl Vault {
    /// Iterates over the files that no stored document refers to, starting after the digest
    /// `after`. An item may be a [`VaultError::Storage`].
    pub fn unreferenced_files(
        &self,
        after: Option<Hash>,
    ) -> impl Iterator<Item = Result<Hash, VaultError>> {
        let from = after.map_or_else(Vec::new, |it| [&it.0[..], &[0]].concat());
        let rows =
            self.db.iterator_cf(self.table(FILES), IteratorMode::From(&from, Direction::Forward));
        let files = rows.map(|row| {
            let file = Hash(*row?.0.first_chunk().ok_or(VaultError::Undecodable(FILES))?);
            Ok((!self.is_referred_to(&file, &[])?).then_some(file))
        });
        files.filter_map(Result::transpose)
    }

    /// Returns the time of a file's last upload, as Unix time in milliseconds; 0 if its content is
    /// missing.
    pub fn uploaded_ms(&self, file: &Hash) -> u64 {
        let modified = fs::metadata(self.content_path(file))
            .and_then(|it| it.modified())
            .unwrap_or(UNIX_EPOCH);
        modified.duration_since(UNIX_EPOCH).map_or(0, |it| it.as_millis() as u64)
    }

    /// Resets a file's upload time to now, if no document refers to the file.
    pub fn renew_upload(&self, file: &Hash) {
        if matches!(self.is_referred_to(file, &[]), Ok(false)) {
            // Ignore a failure: the file usually does not exist yet.
            let _ = File::open(self.content_path(file))
                .and_then(|it| it.set_modified(SystemTime::now()));
        }
    }

    /// Returns the time at which expiry was enabled in this vault. The first call stores `now_ms`
    /// as that time. For files uploaded under an earlier release, the age is measured from that
    /// time.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::Full`].
    pub fn enable_upload_expiry(&self, now_ms: u64) -> Result<u64, VaultError> {
        if let Some(Ok(since)) = self.db.get(EXPIRING_SINCE)?.map(TryInto::try_into) {
            return Ok(u64::from_be_bytes(since));
        }
        self.db.put_opt(EXPIRING_SINCE, now_ms.to_be_bytes(), Synced)?;
        Ok(now_ms)
    }

    /// Deletes a file if no document refers to it, and returns whether the file was deleted.
    /// [`Vault::wipe`] then removes the file's encryption key from the disk.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::File`].
    pub fn remove_file_if_unreferenced(&self, file: &Hash) -> Result<bool, VaultError> {
        let _guard = self.references.lock();
        if self.is_referred_to(file, &[])? || self.file_state(file)?.is_none() {
            return Ok(false);
        }
        let mut batch = WriteBatch::default();
        for table in [FILES, KEYS] {
            batch.delete_cf(self.table(table), file.as_bytes());
        }
        {
            // Hold the lock, so that a concurrent key rotation cannot restore the erased key.
            let _key_ring_guard = self.ring.read();
            self.write_erasure(batch)?;
        }
        self.damaged.lock().remove(file);
        self.remove_content(file)?;
        Ok(true)
    }
}
