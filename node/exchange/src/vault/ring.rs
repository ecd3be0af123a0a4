//! The vault's key ring, and key rotation while the vault is in use. Here, *the node's key* is the
//! secret that opens the vault, not a signing key.
//!
//! ```text
//! the node's key --encrypts--> ring --wraps--> key of a record or file --encrypts--> its content
//! ```
//! Replacing the node's key takes one write ([`Vault::rotate_key`]), which also adds a new wrapping
//! key to the ring. [`Vault::rewrap`] then re-wraps all keys with it. Data that is stored later is
//! therefore safe even from somebody who has both the old key and an old copy of the disk.

use precinto_protocol::hash::Hash;
use rocksdb::{Direction, IteratorMode, WriteBatch};
use zeroize::Zeroizing;

use super::{
    KEYS, Synced, Vault, VaultError,
    cipher::{Cipher, derive, random},
    database::Database,
    id_keys::ID_KEYS,
};

/// Key in the default table for the encrypted ring.
pub(super) const RING: &[u8] = b"ring";

/// Number of keys that are re-wrapped per batch. A batch blocks other access to records for a few
/// milliseconds.
const REWRAP_BATCH: usize = 1000;

type Key = Zeroizing<[u8; 32]>;

/// The vault's keys for wrapping record keys, hashing search terms and deriving record ids.
pub(super) struct Ring {
    /// The cipher that encrypts the ring, derived from the node's key.
    pub(super) cipher: Cipher,
    wrapping_key: Key,
    /// The previous wrapping key, retained until all keys are re-wrapped.
    previous_wrapping_key: Option<Key>,
    search_term_key: Key,
    pub(super) id_key: Key,
}

impl Ring {
    /// Creates the ring of a new vault by deriving it from the node's key. A member that loses its
    /// vault but still has that key therefore derives the same record ids, and can find its records
    /// on the ledger.
    fn new(key: &[u8; 32]) -> Ring {
        Ring {
            cipher: ring_cipher(key),
            wrapping_key: derive(key, "precinto/vault-keys"),
            previous_wrapping_key: None,
            search_term_key: derive(key, "precinto/vault-terms"),
            id_key: derive(key, "precinto/record-ids"),
        }
    }

    fn open(key: &[u8; 32], encrypted: &[u8]) -> Option<Ring> {
        let cipher = ring_cipher(key);
        let keys = cipher.decrypt(RING, encrypted)?;
        let copy_key = |key: &[u8; 32]| Zeroizing::new(*key);
        let (wrapping_key, search_term_key, id_key, previous_wrapping_key) =
            match keys.as_chunks().0 {
                [wrapping_key, search_term_key, id_key] => {
                    (wrapping_key, search_term_key, id_key, None)
                }
                [wrapping_key, search_term_key, id_key, previous_wrapping_key] => {
                    (wrapping_key, search_term_key, id_key, Some(copy_key(previous_wrapping_key)))
                }
                _ => return None,
            };
        Some(Ring {
            cipher,
            wrapping_key: copy_key(wrapping_key),
            previous_wrapping_key,
            search_term_key: copy_key(search_term_key),
            id_key: copy_key(id_key),
        })
    }

    fn encrypted(&self) -> Vec<u8> {
        let keys = [&self.wrapping_key, &self.search_term_key, &self.id_key]
            .into_iter()
            .chain(&self.previous_wrapping_key);
        let keys: Zeroizing<Vec<u8>> =
            Zeroizing::new(keys.flat_map(|key| key.iter().copied()).collect());
        self.cipher.encrypt(RING, &keys)
    }

    /// Wraps the key of a record or file. `name` is the record's commitment or the file's digest.
    pub(super) fn wrap_key(&self, name: &[u8], key: &[u8; 32]) -> Vec<u8> {
        Cipher::new(&self.wrapping_key).encrypt(name, key)
    }

    /// Unwraps the key of a record or file; `None` if the wrapped key is damaged.
    pub(super) fn unwrap_key(&self, name: &[u8], wrapped: &[u8]) -> Option<Key> {
        let open = |key: &Key| Cipher::new(key).decrypt(name, wrapped);
        let key = open(&self.wrapping_key)
            .or_else(|| self.previous_wrapping_key.as_ref().and_then(open))?;
        Some(Zeroizing::new(key.as_slice().try_into().ok()?))
    }

    /// Returns the key that hashes search terms for the vault's index.
    pub(super) fn search_term_key(&self) -> Key {
        self.search_term_key.clone()
    }
}

fn ring_cipher(key: &[u8; 32]) -> Cipher {
    Cipher::new(&derive(key, "precinto/vault-ring"))
}

/// Loads the ring of a vault, or creates and stores one if there is none.
pub(super) fn open(db: &Database, key: &[u8; 32]) -> Result<Ring, VaultError> {
    match db.get(RING)? {
        Some(encrypted) => Ring::open(key, &encrypted).ok_or(VaultError::WrongKey),
        None => {
            let ring = Ring::new(key);
            let mut batch = WriteBatch::default();
            batch.put(RING, ring.encrypted());
            // The empty row distinguishes a new vault from a vault of an earlier release.
            batch.put(ID_KEYS, []);
            db.write_opt(batch, Synced)?;
            Ok(ring)
        }
    }
}

impl Vault {
    /// Replaces the node's key, which encrypts the ring. From now on, the vault opens only with the
    /// new key. Call [`Vault::rewrap`] afterwards.
    ///
    /// # Errors
    /// [`VaultError::SameKey`], [`VaultError::Rewrapping`], [`VaultError::Storage`].
    pub fn rotate_key(&self, key: &[u8; 32]) -> Result<(), VaultError> {
        let mut ring = self.ring.write();
        if Ring::open(key, &ring.encrypted()).is_some() {
            return Err(VaultError::SameKey);
        }
        if ring.previous_wrapping_key.is_some() {
            return Err(VaultError::Rewrapping);
        }
        let new_ring = Ring {
            cipher: ring_cipher(key),
            wrapping_key: Zeroizing::new(random()),
            previous_wrapping_key: Some(ring.wrapping_key.clone()),
            search_term_key: ring.search_term_key.clone(),
            id_key: ring.id_key.clone(),
        };
        self.db.put_opt(RING, new_ring.encrypted(), Synced)?;
        *ring = new_ring;
        Ok(())
    }

    /// Re-wraps the keys after a rotation, and returns the number of keys visited; 0 if no rotation
    /// is pending. This takes a while, and the vault stays usable meanwhile. After an interruption,
    /// the next call completes the work.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn rewrap(&self) -> Result<usize, VaultError> {
        if self.ring.read().previous_wrapping_key.is_none() {
            return Ok(0);
        }
        let mut from = Vec::new();
        let mut count = 0;
        loop {
            let mode = IteratorMode::From(&from, Direction::Forward);
            let rows = self.db.iterator_cf(self.table(KEYS), mode).take(REWRAP_BATCH);
            let names = rows.map(|row| Ok(row?.0)).collect::<Result<Vec<_>, VaultError>>()?;
            let Some(last) = names.last() else { break };
            // Appending a zero byte gives the smallest name that sorts after `last`.
            from = [&last[..], &[0]].concat();
            count += names.len();
            self.rewrap_batch(&names)?;
        }
        {
            let mut ring = self.ring.write();
            let previous_wrapping_key = ring.previous_wrapping_key.take();
            let mut batch = WriteBatch::default();
            batch.put(RING, ring.encrypted());
            if let Err(error) = self.write_erasure(batch) {
                ring.previous_wrapping_key = previous_wrapping_key;
                return Err(error);
            }
        }
        self.wipe()?;
        Ok(count)
    }

    fn rewrap_batch(&self, names: &[Box<[u8]>]) -> Result<(), VaultError> {
        let ring = self.ring.write();
        let mut batch = WriteBatch::default();
        for name in names {
            // Read the key again, so that a key erased meanwhile is not restored. A damaged key
            // stays unchanged.
            let wrapped = self.db.get_cf(self.table(KEYS), name)?;
            let key = wrapped.and_then(|wrapped| ring.unwrap_key(name, &wrapped));
            if let Some(key) = key {
                batch.put_cf(self.table(KEYS), name, ring.wrap_key(name, &key));
            }
        }
        Ok(self.db.write(batch)?)
    }

    /// Returns the cipher of a record or file; `None` if no key is stored under this commitment or
    /// digest.
    pub(super) fn cipher_for(&self, name: &Hash) -> Result<Option<Cipher>, VaultError> {
        let ring = self.ring.read();
        let Some(wrapped) = self.db.get_cf(self.table(KEYS), name.as_bytes())? else {
            return Ok(None);
        };
        let key = ring.unwrap_key(name.as_bytes(), &wrapped).ok_or(VaultError::Damaged(*name))?;
        Ok(Some(Cipher::new(&key)))
    }
}
