//! Encryption with XChaCha20-Poly1305, and key derivation.

use chacha20poly1305::{
    KeyInit, XChaCha20Poly1305, XNonce,
    aead::{Aead, Payload},
};
use hmac::{Hmac, Mac};
use sha2::Sha256;
use zeroize::Zeroizing;

const NONCE_BYTES: usize = 24;

/// Bytes that encryption adds: a nonce before the ciphertext, and a 16-byte tag after it.
pub(super) const OVERHEAD_BYTES: usize = NONCE_BYTES + 16;

/// Authenticated encryption under one key. Each ciphertext is bound to a name (the associated
/// data), and decrypts only under that name.
pub(crate) struct Cipher(XChaCha20Poly1305);

impl Cipher {
    pub(crate) fn new(key: &[u8; 32]) -> Cipher {
        Cipher(XChaCha20Poly1305::new(key.into()))
    }

    /// Encrypts `content` with a random nonce. Returns the nonce, followed by the ciphertext and
    /// tag.
    pub(crate) fn encrypt(&self, name: &[u8], content: &[u8]) -> Vec<u8> {
        let nonce: [u8; NONCE_BYTES] = random();
        let payload = Payload { msg: content, aad: name };
        let encrypted = self.0.encrypt(&XNonce::from(nonce), payload);
        [&nonce[..], &encrypted.expect("contents are far below the cipher's limit of 256 GiB")]
            .concat()
    }

    /// Decrypts `encrypted`; `None` if the key or name is wrong, or the data was altered.
    pub(crate) fn decrypt(&self, name: &[u8], encrypted: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let (nonce, encrypted) = encrypted.split_first_chunk::<NONCE_BYTES>()?;
        let payload = Payload { msg: encrypted, aad: name };
        self.0.decrypt(&XNonce::from(*nonce), payload).ok().map(Zeroizing::new)
    }
}

/// Derives a key for one purpose from `key`.
pub(super) fn derive(key: &[u8; 32], purpose: &str) -> Zeroizing<[u8; 32]> {
    Zeroizing::new(hmac_with_key(key).chain_update(purpose).finalize().into_bytes().into())
}

/// HMAC-SHA-256 under `key`.
pub(crate) fn hmac_with_key(key: &[u8; 32]) -> Hmac<Sha256> {
    Hmac::new_from_slice(key).expect("HMAC takes a key of any length")
}

pub(super) fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).expect("a system without randomness cannot run a node");
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decryption_needs_the_same_key_and_name() {
        let cipher = Cipher::new(&[1; 32]);
        let encrypted = cipher.encrypt(b"name", b"content");
        assert_ne!(encrypted, cipher.encrypt(b"name", b"content"), "every nonce is fresh");
        assert_eq!(cipher.decrypt(b"name", &encrypted).unwrap().as_slice(), b"content");
        assert!(cipher.decrypt(b"other", &encrypted).is_none());
        assert!(Cipher::new(&[2; 32]).decrypt(b"name", &encrypted).is_none());
        for offset in 0..encrypted.len() {
            let mut changed = encrypted.clone();
            changed[offset] ^= 1;
            assert!(cipher.decrypt(b"name", &changed).is_none(), "byte {offset}");
            assert!(cipher.decrypt(b"name", &encrypted[..offset]).is_none(), "{offset} bytes");
        }
    }
}
