//! COSE_Sign1 (RFC 9052 section 4.2): the envelope of statements and of receipts.

use alloc::vec::Vec;

use minicbor::{Decode, Encode, Encoder, bytes::ByteSlice};

/// Algorithm EdDSA (RFC 9053), the value of the header parameter `alg` (label 1).
pub(crate) const EDDSA: i64 = -8;

/// A COSE_Sign1 with tag 18. `U` is its unprotected header.
#[derive(Encode, Decode)]
#[cbor(tag(18))]
pub(crate) struct Sign1<'b, U> {
    /// The protected header, encoded.
    #[b(0)]
    pub(crate) protected: &'b ByteSlice,
    #[n(1)]
    pub(crate) unprotected: U,
    /// The payload; `None` if it is detached, in which case the verifier supplies it.
    #[b(2)]
    pub(crate) payload: Option<&'b ByteSlice>,
    #[cbor(n(3), with = "minicbor::bytes")]
    pub(crate) signature: [u8; 64],
}

/// A header without parameters.
#[derive(Encode, Decode)]
#[cbor(map)]
pub(crate) struct NoHeader {}

/// CWT claims in a protected header, parameter 15 (RFC 9597).
#[derive(Encode, Decode)]
#[cbor(map)]
pub(crate) struct Claims<'b> {
    /// The issuer claim (`iss`).
    #[b(1)]
    pub(crate) issuer: &'b str,
    /// The subject claim (`sub`).
    #[b(2)]
    pub(crate) subject: &'b str,
}

/// Returns the `Sig_structure` to be signed (RFC 9052 section 4.4), with empty external data.
pub(crate) fn sig_structure(protected: &[u8], payload: &[u8]) -> Vec<u8> {
    let mut e = Encoder::new(Vec::with_capacity(protected.len() + payload.len() + 32));
    let result =
        e.array(4).and_then(|e| e.str("Signature1")?.bytes(protected)?.bytes(&[])?.bytes(payload));
    result.expect("encoding into a vector cannot fail");
    e.into_writer()
}
