//! Distributes a channel's lookup key through files that anybody may read.
//!
//! The key is encrypted to each recipient with the X25519 construction of age: an ephemeral key
//! agreement, HKDF-SHA-256 salted with both public keys, and ChaCha20-Poly1305 with a zero nonce. A
//! recipient's X25519 key is derived from the seed of one of its signing keys, so it needs no file
//! of its own.

use anyhow::{Context, ensure};
use chacha20poly1305::{ChaCha20Poly1305, KeyInit, Nonce, aead::Aead};
use hkdf::Hkdf;
use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    hash::{Hash, tagged},
    keys::{SigningKey, verify_signature},
};
use precinto_server::keyfile;
use sha2::Sha256;
use x25519_dalek::{X25519_BASEPOINT_BYTES, x25519};
use zeroize::Zeroizing;

use crate::member_key::MemberKey;

/// Returns the value by which members compare a lookup key without revealing it.
pub(super) fn fingerprint(lookup_key: &[u8; 32]) -> Hash {
    tagged("precinto/lookup-key-fingerprint", &[lookup_key.as_slice()])
}

fn derive_private_key(owner: &SigningKey) -> Zeroizing<[u8; 32]> {
    Zeroizing::new(tagged("precinto/envelope-key", &[owner.seed().as_slice()]).0)
}

/// A recipient's public X25519 key, with a signature that vouches for it.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub(super) struct Recipient {
    #[cbor(n(0), with = "minicbor::bytes")]
    key: [u8; 32],
    #[cbor(n(1), with = "minicbor::bytes")]
    signature: [u8; 64],
}

impl Recipient {
    /// Returns the encryption key of `owner`, signed for use in `context`.
    pub(super) fn new(owner: &SigningKey, context: &Hash) -> Recipient {
        let key = Recipient::unsigned(owner).key;
        Recipient { key, signature: owner.sign(Self::digest(&key, context).as_bytes()) }
    }

    /// Returns the encryption key of `owner` without a signature. Another key signs it later.
    pub(super) fn unsigned(owner: &SigningKey) -> Recipient {
        Recipient {
            key: x25519(*derive_private_key(owner), X25519_BASEPOINT_BYTES),
            signature: [0; 64],
        }
    }

    /// Signs the encryption key for use in `context`.
    pub(super) fn sign(&mut self, signer: &MemberKey, context: &Hash) -> anyhow::Result<()> {
        self.signature = signer.sign(Self::digest(&self.key, context).as_bytes())?;
        Ok(())
    }

    /// Whether `self` and `other` have the same encryption key.
    pub(super) fn has_key_of(&self, other: &Recipient) -> bool {
        self.key == other.key
    }

    /// Whether the public key `owner` signed this encryption key for `context`.
    pub(super) fn is_signed_by(&self, owner: &[u8; 32], context: &Hash) -> bool {
        verify_signature(owner, Self::digest(&self.key, context).as_bytes(), &self.signature)
    }

    fn digest(key: &[u8; 32], context: &Hash) -> Hash {
        tagged("precinto/recipient", &[context.as_bytes(), key.as_slice()])
    }
}

/// The lookup key, encrypted to one recipient.
#[derive(Clone, Encode, Decode)]
struct Envelope {
    #[cbor(n(0), with = "minicbor::bytes")]
    ephemeral: [u8; 32],
    #[cbor(n(1), with = "minicbor::bytes")]
    ciphertext: Vec<u8>,
}

impl Envelope {
    fn encrypt(secret: &[u8; 32], recipient: &[u8; 32]) -> Option<Envelope> {
        let private_key = Zeroizing::new(keyfile::random::<32>());
        let ephemeral = x25519(*private_key, X25519_BASEPOINT_BYTES);
        let cipher = derive_cipher(x25519(*private_key, *recipient), &ephemeral, recipient)?;
        let ciphertext = cipher.encrypt(&Nonce::default(), secret.as_slice()).ok()?;
        Some(Envelope { ephemeral, ciphertext })
    }

    fn decrypt(&self, private_key: &[u8; 32]) -> Option<Zeroizing<[u8; 32]>> {
        let recipient = x25519(*private_key, X25519_BASEPOINT_BYTES);
        let cipher =
            derive_cipher(x25519(*private_key, self.ephemeral), &self.ephemeral, &recipient)?;
        let secret = cipher.decrypt(&Nonce::default(), self.ciphertext.as_slice()).ok()?;
        <[u8; 32]>::try_from(Zeroizing::new(secret).as_slice()).ok().map(Zeroizing::new)
    }
}

/// Derives an envelope's cipher from the shared secret. Returns `None` if the secret is all zeros,
/// which happens with a low-order public key.
fn derive_cipher(
    shared_secret: [u8; 32],
    ephemeral: &[u8; 32],
    recipient: &[u8; 32],
) -> Option<ChaCha20Poly1305> {
    let shared_secret = Zeroizing::new(shared_secret);
    if *shared_secret == [0; 32] {
        return None;
    }
    let salt = [*ephemeral, *recipient].concat();
    let mut key = Zeroizing::new([0u8; 32]);
    let derivation = Hkdf::<Sha256>::new(Some(salt.as_slice()), shared_secret.as_slice());
    derivation.expand(b"precinto/lookup-key/X25519", key.as_mut_slice()).ok()?;
    ChaCha20Poly1305::new_from_slice(key.as_slice()).ok()
}

/// A lookup key, encrypted to each recipient and signed by its sender.
#[derive(Clone, Encode, Decode)]
pub(super) struct EncryptedLookupKey {
    #[n(0)]
    fingerprint: Hash,
    #[n(1)]
    envelopes: Vec<Envelope>,
    #[cbor(n(2), with = "minicbor::bytes")]
    signature: [u8; 64],
}

impl EncryptedLookupKey {
    /// Encrypts `lookup_key` to the recipients, and signs the result for `context`.
    pub(super) fn new<'a>(
        lookup_key: &[u8; 32],
        recipients: impl Iterator<Item = &'a Recipient>,
        sender: &SigningKey,
        context: &Hash,
    ) -> anyhow::Result<EncryptedLookupKey> {
        let envelopes: Option<Vec<Envelope>> =
            recipients.map(|recipient| Envelope::encrypt(lookup_key, &recipient.key)).collect();
        let envelopes = envelopes.context("a recipient's encryption key is invalid")?;
        let mut encrypted = EncryptedLookupKey {
            fingerprint: fingerprint(lookup_key),
            envelopes,
            signature: [0; 64],
        };
        encrypted.signature = sender.sign(encrypted.digest(context).as_bytes());
        Ok(encrypted)
    }

    /// Decrypts the lookup key with the private key of `owner`. First checks that the signature is
    /// valid for `context` and for one of the public keys in `senders`.
    pub(super) fn decrypt(
        &self,
        owner: &SigningKey,
        mut senders: impl Iterator<Item = [u8; 32]>,
        context: &Hash,
    ) -> anyhow::Result<Zeroizing<[u8; 32]>> {
        let digest = self.digest(context);
        ensure!(
            senders.any(|sender| verify_signature(&sender, digest.as_bytes(), &self.signature)),
            "the encrypted lookup key has no valid signature: the file was modified"
        );
        let private_key = derive_private_key(owner);
        let decrypted = self.envelopes.iter().find_map(|envelope| envelope.decrypt(&private_key));
        decrypted
            .filter(|key| fingerprint(key) == self.fingerprint)
            .context("the file does not contain the lookup key for this recipient")
    }

    fn digest(&self, context: &Hash) -> Hash {
        let content = cbor::encode(&(&self.fingerprint, &self.envelopes));
        tagged("precinto/sealed-key", &[context.as_bytes(), content.as_slice()])
    }
}

#[cfg(test)]
mod tests {
    use std::iter::once;

    use super::*;

    #[test]
    fn only_a_recipient_opens_the_key_and_only_from_the_expected_sender() {
        let [sender, owner, outsider] = [1, 2, 3].map(|seed| SigningKey::from_seed(&[seed; 32]));
        let context = Hash([4; 32]);
        let sender_key = sender.public().to_bytes();
        let recipient = Recipient::new(&owner, &context);
        let encrypted =
            EncryptedLookupKey::new(&[9; 32], once(&recipient), &sender, &context).unwrap();
        assert_eq!(*encrypted.decrypt(&owner, once(sender_key), &context).unwrap(), [9; 32]);
        assert!(encrypted.decrypt(&outsider, once(sender_key), &context).is_err());
        assert!(encrypted.decrypt(&owner, once(outsider.public().to_bytes()), &context).is_err());
        assert!(encrypted.decrypt(&owner, once(sender_key), &Hash::ZERO).is_err());
        let low_order_recipient = Recipient { key: [0; 32], ..recipient };
        assert!(
            EncryptedLookupKey::new(&[9; 32], once(&low_order_recipient), &sender, &context)
                .is_err()
        );
    }
}
