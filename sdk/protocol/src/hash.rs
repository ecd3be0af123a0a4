//! SHA-256 digests with domain tags.

use alloc::string::String;
use core::{fmt, str::FromStr};

use minicbor::{Decode, Decoder, Encode, Encoder, decode, encode};
use sha2::{Digest, Sha256};

/// A SHA-256 digest: 32 bytes, a CBOR byte string in encodings, lower-case hex in text.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Hash(pub [u8; 32]);

impl Hash {
    /// Thirty-two zero bytes: "no previous block".
    pub const ZERO: Hash = Hash([0; 32]);

    /// The digest's bytes.
    pub fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Lower-case hex, 64 characters.
    pub fn to_hex(&self) -> String {
        hex::encode(self.0)
    }

    /// Returns the first eight hex characters, for display.
    pub fn short(&self) -> String {
        hex::encode(&self.0[..4])
    }
}

/// SHA-256 of `length(tag) as one byte || tag || parts...`.
///
/// The parts are not delimited. If more than one part has a variable length, the caller must add
/// length prefixes.
pub fn tagged(tag: &str, parts: &[&[u8]]) -> Hash {
    debug_assert!(tag.len() <= u8::MAX as usize);
    #[cfg(feature = "assembly")]
    if crate::assembly::is_faster() {
        return crate::assembly::digest(&[&[tag.len() as u8], tag.as_bytes()], parts);
    }
    let mut hasher = Sha256::new();
    hasher.update([tag.len() as u8]);
    hasher.update(tag.as_bytes());
    for part in parts {
        hasher.update(part);
    }
    Hash(hasher.finalize().into())
}

/// Returns the untagged SHA-256, for external formats (RFC 6962, C2SP, contract code) that separate
/// domains themselves.
pub fn sha256(parts: &[&[u8]]) -> Hash {
    #[cfg(feature = "assembly")]
    if crate::assembly::is_faster() {
        return crate::assembly::digest(&[], parts);
    }
    let mut hasher = Sha256::new();
    for part in parts {
        hasher.update(part);
    }
    Hash(hasher.finalize().into())
}

impl fmt::Display for Hash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_hex())
    }
}

impl fmt::Debug for Hash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_hex())
    }
}

/// The text is not 64 lower-case hex characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected 64 lower-case hexadecimal characters")]
pub struct ParseHashError;

impl FromStr for Hash {
    type Err = ParseHashError;

    fn from_str(text: &str) -> Result<Self, ParseHashError> {
        let mut bytes = [0; 32];
        if text.bytes().any(|byte| byte.is_ascii_uppercase()) {
            return Err(ParseHashError);
        }
        hex::decode_to_slice(text, &mut bytes).map_err(|_| ParseHashError)?;
        Ok(Hash(bytes))
    }
}

impl<C> Encode<C> for Hash {
    fn encode<W: encode::Write>(
        &self,
        e: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), encode::Error<W::Error>> {
        e.bytes(&self.0)?.ok()
    }
}

impl<'b, C> Decode<'b, C> for Hash {
    fn decode(d: &mut Decoder<'b>, _: &mut C) -> Result<Self, decode::Error> {
        let bytes = d.bytes()?;
        bytes.try_into().map(Hash).map_err(|_| decode::Error::message("a hash must have 32 bytes"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString;

    #[test]
    fn text_round_trips_and_upper_case_is_refused() {
        let hash = tagged("test", &[b"a"]);
        assert_eq!(hash.to_string().parse(), Ok(hash));
        assert_eq!(hash.to_string().to_uppercase().parse::<Hash>(), Err(ParseHashError));
        assert_eq!("00".parse::<Hash>(), Err(ParseHashError));
    }

    #[test]
    fn the_tag_separates_domains() {
        assert_ne!(tagged("a", &[b"bc"]), tagged("ab", &[b"c"]));
    }
}
