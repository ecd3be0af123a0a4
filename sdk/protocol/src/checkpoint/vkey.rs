//! Verifier keys (C2SP signed-note): the named public keys with which third parties verify notes.

use alloc::{format, string::String, vec::Vec};
use core::{fmt, str::FromStr};

use base64ct::{Base64, Encoding};

use super::{Note, NoteSignature};
use crate::hash::sha256;

/// The signature type of a key, with the byte that C2SP signed-note assigns to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyKind {
    /// The log's own Ed25519 signature over a note's text.
    Log = 0x01,
    /// A node's or a witness's Ed25519 cosignature over the text and a time (C2SP
    /// tlog-cosignature).
    Cosigner = 0x04,
}

/// A public key with the name that it signs under. Its text is
/// `<name>+<id, 8 hex digits>+<base64 of kind and key>`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifierKey {
    /// The log's origin, or the cosigner's name: no spaces, no plus sign.
    pub name: String,
    /// The signature type.
    pub kind: KeyKind,
    /// Ed25519 public key.
    pub key: [u8; 32],
}

/// The text is not a verifier key, or the key has an unsupported signature type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not an Ed25519 verifier key: <name>+<8 hexadecimal characters>+<base64>")]
pub struct ParseKeyError;

impl VerifierKey {
    /// Returns the key's id in signature lines: the first four bytes of SHA-256(name, newline,
    /// kind, key).
    pub fn id(&self) -> [u8; 4] {
        let hash = sha256(&[self.name.as_bytes(), b"\n", &[self.kind as u8], &self.key]);
        let [a, b, c, d, ..] = hash.0;
        [a, b, c, d]
    }

    /// Returns the first signature line of `note` that has this key's name and id. The signature is
    /// not verified.
    pub fn line<'n>(&self, note: &'n Note) -> Option<&'n NoteSignature> {
        let id = self.id();
        note.signatures.iter().find(|line| line.name == self.name && line.key_id == id)
    }
}

impl fmt::Display for VerifierKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut material = Vec::with_capacity(33);
        material.push(self.kind as u8);
        material.extend_from_slice(&self.key);
        write!(f, "{}+{}+{}", self.name, hex::encode(self.id()), Base64::encode_string(&material))
    }
}

impl FromStr for VerifierKey {
    type Err = ParseKeyError;

    fn from_str(text: &str) -> Result<VerifierKey, ParseKeyError> {
        // Split at the first two plus signs only: the Base64 part can contain more, but the name
        // cannot contain any.
        let (name, rest) = text.split_once('+').ok_or(ParseKeyError)?;
        let (_, material) = rest.split_once('+').ok_or(ParseKeyError)?;
        let material = Base64::decode_vec(material).map_err(|_| ParseKeyError)?;
        let (kind, key) = material.split_first().ok_or(ParseKeyError)?;
        let kinds = [KeyKind::Log, KeyKind::Cosigner];
        let kind = kinds.into_iter().find(|known| *known as u8 == *kind).ok_or(ParseKeyError)?;
        let key = key.try_into().map_err(|_| ParseKeyError)?;
        let parsed = VerifierKey { name: name.into(), kind, key };
        let has_valid_name = !name.is_empty() && !name.contains(char::is_whitespace);
        // The round trip also verifies the key id.
        if has_valid_name && format!("{parsed}") == text { Ok(parsed) } else { Err(ParseKeyError) }
    }
}
