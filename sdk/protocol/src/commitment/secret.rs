//! The secret of a record, and the salts that are derived from it.

use core::fmt;

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use zeroize::Zeroizing;

use crate::hash::Hash;

/// The secret of one version of a record on one channel: 32 random bytes. Its holder can test any
/// guess of the record's content; without it, the commitment reveals nothing. Never printed; zeroed
/// when dropped.
#[derive(Clone)]
pub struct Secret(Zeroizing<[u8; 32]>);

impl Secret {
    /// Creates a secret from random bytes that the caller supplies.
    pub fn new(bytes: [u8; 32]) -> Secret {
        Secret(Zeroizing::new(bytes))
    }

    /// Returns the secret's bytes, for storage or for delivery with the whole record.
    pub fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    pub(super) fn salts(&self) -> Salts {
        let key = Hmac::<Sha256>::new_from_slice(&*self.0).expect("HMAC takes a key of any length");
        Salts {
            fields: key.clone().chain_update(b"precinto/record-salt"),
            padding: key.chain_update(b"precinto/record-padding"),
        }
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(hidden)")
    }
}

/// HMAC states that are keyed with the secret once, and reused for all leaves.
pub(super) struct Salts {
    fields: Hmac<Sha256>,
    padding: Hmac<Sha256>,
}

impl Salts {
    /// The salt of the field at a pointer.
    pub(super) fn field_salt(&self, pointer: &str) -> Hash {
        Hash(self.fields.clone().chain_update(pointer).finalize().into_bytes().into())
    }

    /// Returns the padding leaf at an index that has no field.
    pub(super) fn padding(&self, index: u32) -> Hash {
        Hash(self.padding.clone().chain_update(index.to_be_bytes()).finalize().into_bytes().into())
    }
}
