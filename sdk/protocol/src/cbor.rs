//! Deterministic CBOR (RFC 8949 section 4.2.1): one encoding per value.

use alloc::vec::Vec;
use core::convert::Infallible;
use minicbor::{Decode, Encode};

/// The reason why bytes could not be decoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CborError {
    /// Not CBOR, or not of the expected shape.
    #[error("malformed CBOR or unexpected structure")]
    Malformed,
    /// Well-formed, but not the deterministic encoding of the value, or followed by more bytes.
    #[error("not deterministically encoded CBOR (RFC 8949 section 4.2)")]
    NotCanonical,
}

/// The deterministic encoding of `value`.
pub fn encode<T: Encode<()>>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(INITIAL_CAPACITY);
    let result: Result<(), minicbor::encode::Error<Infallible>> =
        minicbor::encode(value, &mut bytes);
    result.expect("encoding into a vector fails only on a broken Encode implementation");
    bytes
}

/// Decodes `bytes`, and refuses them unless they are exactly what [`encode`] returns for the
/// decoded value.
///
/// # Errors
/// [`CborError::Malformed`] and [`CborError::NotCanonical`].
pub fn decode<'b, T: Decode<'b, ()> + Encode<()>>(bytes: &'b [u8]) -> Result<T, CborError> {
    let value = minicbor::decode(bytes).map_err(|_| CborError::Malformed)?;
    #[cfg(feature = "signatures")]
    {
        encodes_to(&value, bytes).then_some(value).ok_or(CborError::NotCanonical)
    }
    #[cfg(not(feature = "signatures"))]
    if encode(&value) == bytes { Ok(value) } else { Err(CborError::NotCanonical) }
}

// The optimizations below depend on the feature `signatures` so that contracts, which are built
// without it, omit them. `encodes_to` uses its own writer type, so the compiler generates a second
// encoder for each type, which would enlarge every WASM module.

/// Initial capacity of the output buffer, which avoids the first four reallocations. Contracts need
/// none, because their allocator grows a buffer in place.
const INITIAL_CAPACITY: usize = if cfg!(feature = "signatures") { 128 } else { 0 };

/// Whether `encode(value) == bytes`, without allocating or copying.
#[cfg(feature = "signatures")]
fn encodes_to<T: Encode<()>>(value: &T, bytes: &[u8]) -> bool {
    /// The bytes that the encoder has yet to write.
    struct Expected<'b>(&'b [u8]);

    impl minicbor::encode::Write for Expected<'_> {
        type Error = ();

        #[inline]
        fn write_all(&mut self, written: &[u8]) -> Result<(), ()> {
            self.0 = self.0.strip_prefix(written).ok_or(())?;
            Ok(())
        }
    }

    let mut expected = Expected(bytes);
    minicbor::encode(value, &mut expected).is_ok() && expected.0.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn longer_forms_and_trailing_bytes_are_refused() {
        assert_eq!(decode::<u64>(&[0x05]), Ok(5));
        assert_eq!(decode::<u64>(&[0x18, 0x05]), Err(CborError::NotCanonical));
        assert_eq!(decode::<u64>(&[0x05, 0x00]), Err(CborError::NotCanonical));
        assert_eq!(decode::<Vec<u64>>(&[0x82, 0x05, 0x06]), Ok(alloc::vec![5, 6]));
        assert_eq!(decode::<Vec<u64>>(&[0x82, 0x05, 0x18, 0x06]), Err(CborError::NotCanonical));
        assert_eq!(decode::<Vec<u64>>(&[0x9f, 0x05, 0xff]), Err(CborError::NotCanonical));
        assert_eq!(decode::<u64>(&[0x60]), Err(CborError::Malformed));
        assert_eq!(decode::<u64>(&[]), Err(CborError::Malformed));
    }
}
