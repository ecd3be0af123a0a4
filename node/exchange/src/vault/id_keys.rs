//! Storage of the member's [`IdKeys`], the secret keys from which its record ids are derived.

use precinto_protocol::{cbor, identity::NodeId};
use zeroize::Zeroizing;

use super::{
    Synced, Vault, VaultError,
    cipher::{Cipher, derive},
};
use crate::IdKeys;

/// Name of the row that holds the encrypted id keys, in the database's default table. The row is
/// empty in a new vault, and absent in a vault of an earlier release.
pub(super) const ID_KEYS: &[u8] = b"id-keys";

impl Vault {
    /// Returns this vault's own id key. It was derived from the vault key when the vault was
    /// created, and a rotation of the vault key does not change it. `node` and `now_ms` record
    /// which node introduced the id key, and when.
    pub fn own_id_key(&self, node: NodeId, now_ms: u64) -> IdKeys {
        IdKeys::new(node, now_ms, *self.ring.read().id_key)
    }

    /// Returns the stored keys; `None` for a vault of an earlier release, which used
    /// [`Vault::own_id_key`].
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::Undecodable`].
    pub fn id_keys(&self) -> Result<Option<IdKeys>, VaultError> {
        let decode_row = |row: Vec<u8>| match row.is_empty() {
            true => Ok(IdKeys::default()),
            false => decrypt(&self.id_cipher(), &row).ok_or(VaultError::Undecodable("default")),
        };
        self.db.get(ID_KEYS)?.map(decode_row).transpose()
    }

    /// Replaces the stored keys.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::Full`].
    pub fn store_id_keys(&self, keys: &IdKeys) -> Result<(), VaultError> {
        Ok(self.db.put_opt(ID_KEYS, encrypt(&self.id_cipher(), keys), Synced)?)
    }

    /// Encrypts the id keys with the current vault key, so that a copy can be stored outside the
    /// vault.
    pub fn encrypt_id_keys(&self, keys: &IdKeys) -> Vec<u8> {
        encrypt(&self.ring.read().cipher, keys)
    }

    /// Decrypts a copy from outside the vault; `None` if it was encrypted with another vault key.
    pub fn decrypt_id_keys(&self, copy: &[u8]) -> Option<IdKeys> {
        decrypt(&self.ring.read().cipher, copy)
    }

    fn id_cipher(&self) -> Cipher {
        Cipher::new(&derive(&self.ring.read().id_key, "precinto/id-keys"))
    }
}

fn encrypt(cipher: &Cipher, keys: &IdKeys) -> Vec<u8> {
    cipher.encrypt(ID_KEYS, &Zeroizing::new(cbor::encode(keys)))
}

fn decrypt(cipher: &Cipher, bytes: &[u8]) -> Option<IdKeys> {
    cbor::decode(&cipher.decrypt(ID_KEYS, bytes)?).ok()
}
