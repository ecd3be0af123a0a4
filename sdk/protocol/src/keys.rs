//! Ed25519 keys with strict verification. A signature is valid if and only if S, A and R are
//! canonical, A and R are not of small order, and the cofactorless equation holds. This is the rule
//! of `verify_strict` in `ed25519-dalek`. Precinto's verifiers in other languages apply the same
//! rule. As in RFC 8032, A is the public key, and R and S are the two halves of the signature.

use ed25519_dalek::{Signer, SigningKey as DalekSigningKey, Verifier, VerifyingKey};

use crate::identity::KeyId;

/// A 64-byte Ed25519 signature.
pub type Signature = [u8; 64];

/// The y coordinates of the eight points of small order. Points with the same y differ only in the
/// sign of x, which is the highest bit of their encoding.
const SMALL_ORDER_Y_COORDINATES: [[u8; 32]; 5] = [
    y_from_low_byte(0),
    y_from_low_byte(1),
    // p - 1
    [
        0xec, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
        0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
        0xff, 0x7f,
    ],
    // Order 8.
    [
        0x26, 0xe8, 0x95, 0x8f, 0xc2, 0xb2, 0x27, 0xb0, 0x45, 0xc3, 0xf4, 0x89, 0xf2, 0xef, 0x98,
        0xf0, 0xd5, 0xdf, 0xac, 0x05, 0xd3, 0xc6, 0x33, 0x39, 0xb1, 0x38, 0x02, 0x88, 0x6d, 0x53,
        0xfc, 0x05,
    ],
    [
        0xc7, 0x17, 0x6a, 0x70, 0x3d, 0x4d, 0xd8, 0x4f, 0xba, 0x3c, 0x0b, 0x76, 0x0d, 0x10, 0x67,
        0x0f, 0x2a, 0x20, 0x53, 0xfa, 0x2c, 0x39, 0xcc, 0xc6, 0x4e, 0xc7, 0xfd, 0x77, 0x92, 0xac,
        0x03, 0x7a,
    ],
];

const fn y_from_low_byte(byte: u8) -> [u8; 32] {
    let mut y = [0; 32];
    y[0] = byte;
    y
}

/// A secret key. Never printed; zeroed when dropped.
pub struct SigningKey(DalekSigningKey);

impl SigningKey {
    /// Creates a key from a 32-byte seed (RFC 8032 private key). The caller supplies the
    /// randomness.
    pub fn from_seed(seed: &[u8; 32]) -> SigningKey {
        SigningKey(DalekSigningKey::from_bytes(seed))
    }

    /// The seed, to store it in a key file.
    pub fn seed(&self) -> zeroize::Zeroizing<[u8; 32]> {
        zeroize::Zeroizing::new(self.0.to_bytes())
    }

    /// Returns the public key.
    pub fn public(&self) -> PublicKey {
        PublicKey(self.0.verifying_key())
    }

    /// Returns the id of the public key.
    pub fn key_id(&self) -> KeyId {
        self.public().key_id()
    }

    /// Signs `message` (deterministic, RFC 8032).
    pub fn sign(&self, message: &[u8]) -> Signature {
        self.0.sign(message).to_bytes()
    }
}

impl core::fmt::Debug for SigningKey {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        write!(f, "SigningKey({})", self.key_id())
    }
}

/// A parsed public key that is not weak. Parsing decompresses a curve point, so cache parsed keys.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PublicKey(VerifyingKey);

impl PublicKey {
    /// Parses 32 bytes.
    ///
    /// # Errors
    /// [`WeakKey`] if the bytes are not a canonical curve point, or the point has small order.
    pub fn from_bytes(bytes: &[u8; 32]) -> Result<PublicKey, WeakKey> {
        let key = VerifyingKey::from_bytes(bytes).map_err(|_| WeakKey)?;
        // `VerifyingKey::from_bytes` accepts non-canonical encodings of some points. To refuse
        // them, encode the point again and compare the bytes.
        if key.is_weak() || key.to_edwards().compress().as_bytes() != bytes {
            return Err(WeakKey);
        }
        Ok(PublicKey(key))
    }

    /// The key's 32 bytes.
    pub fn to_bytes(&self) -> [u8; 32] {
        self.0.to_bytes()
    }

    /// The key's id.
    pub fn key_id(&self) -> KeyId {
        KeyId::of(&self.0.to_bytes())
    }

    /// Whether `signature` over `message` is valid by the strict rule.
    pub fn verify(&self, message: &[u8], signature: &Signature) -> bool {
        let signature = ed25519_dalek::Signature::from_bytes(signature);
        // Equivalent to `VerifyingKey::verify_strict`, but avoids decompressing R. The plain
        // `VerifyingKey::verify` compares the encoded bytes of R, so it accepts only a canonical R.
        // It is therefore enough to look R up among the canonical points of small order.
        !is_small_order(signature.r_bytes()) && self.0.verify(message, &signature).is_ok()
    }
}

/// Whether these are the canonical bytes of a point of small order.
fn is_small_order(point: &[u8; 32]) -> bool {
    let mut y = *point;
    y[31] &= 0x7f;
    SMALL_ORDER_Y_COORDINATES.contains(&y)
}

/// Whether the Ed25519 public key `key` signed `message`, under strict verification; `false` if the
/// key is invalid.
pub fn verify_signature(key: &[u8; 32], message: &[u8], signature: &Signature) -> bool {
    PublicKey::from_bytes(key).is_ok_and(|key| key.verify(message, signature))
}

/// Not a canonical Ed25519 public key, or one of small order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a canonical Ed25519 public key of full order")]
pub struct WeakKey;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_binds_message_and_key() {
        let key = SigningKey::from_seed(&[7; 32]);
        let signature = key.sign(b"message");
        assert!(key.public().verify(b"message", &signature));
        assert!(!key.public().verify(b"another", &signature));
        assert!(!SigningKey::from_seed(&[8; 32]).public().verify(b"message", &signature));
    }

    /// Checks the table of y coordinates. Separate test vectors cover signatures whose R has a
    /// small order.
    #[test]
    fn points_of_small_order_are_recognized_by_their_bytes() {
        for mut point in SMALL_ORDER_Y_COORDINATES {
            for sign in [0, 0x80] {
                point[31] = point[31] & 0x7f | sign;
                assert!(is_small_order(&point));
                // If x = 0, the decoder ignores the sign bit, so both encodings parse.
                assert!(VerifyingKey::from_bytes(&point).is_ok_and(|key| key.is_weak()));
            }
        }
        assert!(!is_small_order(&SigningKey::from_seed(&[7; 32]).public().to_bytes()));
    }

    #[test]
    fn small_order_and_non_canonical_keys_are_refused() {
        let mut identity_point = [0; 32];
        identity_point[0] = 1;
        assert_eq!(PublicKey::from_bytes(&identity_point), Err(WeakKey));
        // y = p + 1 encodes the identity point a second time.
        let mut non_canonical = [0xff; 32];
        non_canonical[0] = 0xee;
        non_canonical[31] = 0x7f;
        assert_eq!(PublicKey::from_bytes(&non_canonical), Err(WeakKey));
    }
}
