//! The envelope of `.precinto` files: a format label, the content, and a hash that detects
//! corruption.

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Decoder, Encode};

use super::{MAX_BUNDLE_BYTES, ProofError};
use crate::{
    cbor,
    hash::{Hash, tagged},
};

/// One kind of file.
pub(crate) struct FileFormat {
    /// The label at the start of the file: its format and version.
    pub(crate) label: &'static str,
    /// The domain tag with which the file's body is hashed.
    pub(crate) tag: &'static str,
}

#[derive(Encode, Decode)]
struct Envelope {
    #[n(0)]
    label: String,
    #[cbor(n(1), with = "minicbor::bytes")]
    body: Vec<u8>,
    #[n(2)]
    digest: Hash,
}

impl FileFormat {
    /// Encodes `content` as a file of this kind.
    pub(crate) fn encode<T: Encode<()>>(&self, content: &T) -> Vec<u8> {
        let body = cbor::encode(content);
        let digest = tagged(self.tag, &[&body]);
        cbor::encode(&Envelope { label: self.label.into(), body, digest })
    }

    /// Decodes the content of a file of this kind.
    pub(crate) fn decode<T>(&self, bytes: &[u8]) -> Result<T, ProofError>
    where
        T: for<'b> Decode<'b, ()> + Encode<()>,
    {
        self.decode_up_to(bytes, MAX_BUNDLE_BYTES)
    }

    /// Decodes the content of a file of one of these kinds.
    pub(crate) fn decode_any<T>(formats: &[FileFormat], bytes: &[u8]) -> Result<T, ProofError>
    where
        T: for<'b> Decode<'b, ()> + Encode<()>,
    {
        let mut results = formats.iter().map(|it| it.decode(bytes));
        let matching_result =
            results.find(|result| !matches!(result, Err(ProofError::UnknownFormat)));
        matching_result.unwrap_or(Err(ProofError::UnknownFormat))
    }

    /// Like [`FileFormat::decode`], but with a size limit of `max_bytes`.
    pub(crate) fn decode_up_to<T>(&self, bytes: &[u8], max_bytes: usize) -> Result<T, ProofError>
    where
        T: for<'b> Decode<'b, ()> + Encode<()>,
    {
        if bytes.len() > max_bytes {
            return Err(ProofError::TooLarge);
        }
        let mut decoder = Decoder::new(bytes);
        if decoder.array().is_err() || !decoder.str().is_ok_and(|label| label == self.label) {
            return Err(ProofError::UnknownFormat);
        }
        let Envelope { body, digest, .. } = cbor::decode(bytes)?;
        if tagged(self.tag, &[&body]) != digest {
            return Err(ProofError::Damaged);
        }
        Ok(cbor::decode(&body)?)
    }
}
