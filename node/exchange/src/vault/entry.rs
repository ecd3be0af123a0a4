//! [`Entry`]: one version of a record as the vault stores it.

use std::cell::RefCell;

use libdeflater::{CompressionLvl, Compressor, DecompressionError, Decompressor};
use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    commitment::{Disclosure, Record, Secret},
    hash::Hash,
    identity::MemberId,
    records::RecordId,
};
use zeroize::Zeroizing;

/// DEFLATE (RFC 1951) level. Higher levels hardly shrink a record of one kilobyte any further.
const COMPRESSION_LEVEL: i32 = 1;

/// One version of a record.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub struct Entry {
    /// The version's commitment, as on the ledger.
    #[n(0)]
    pub commitment: Hash,
    /// Name of the record type.
    #[n(1)]
    pub kind: String,
    /// The member that owns the record.
    #[n(2)]
    pub member: MemberId,
    /// The record's id on the ledger.
    #[n(3)]
    pub id: RecordId,
    /// The proof that the document matches the commitment.
    #[n(4)]
    pub opening: Opening,
    /// Hash of the document's schema.
    #[n(5)]
    pub schema: Hash,
    /// The JSON document as its author wrote it. A partially delivered record has only the
    /// disclosed fields.
    #[n(6)]
    pub text: String,
    /// Time of the event that the record describes, as Unix time in milliseconds. Searches filter
    /// and sort by it.
    #[n(7)]
    pub time_ms: u64,
    /// Search terms, at most [`super::MAX_TERMS`], sorted and without duplicates.
    #[n(8)]
    pub terms: Vec<String>,
    /// SHA-256 digests of the record's files, without duplicates.
    #[n(9)]
    pub files: Vec<Hash>,
    /// The fields that were withheld from a partial delivery, as listed in the agreement.
    #[n(10)]
    pub withheld: Vec<String>,
    /// End of the retention period, as Unix time in milliseconds; `None` if there is no limit. The
    /// copy must be erased at that time.
    #[n(11)]
    pub keep_until_ms: Option<u64>,
}

/// The proof that a document matches a commitment.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub enum Opening {
    /// The secret with which the commitment can be recomputed from the whole document.
    #[n(0)]
    Secret(#[cbor(n(0), with = "minicbor::bytes")] [u8; 32]),
    /// The disclosed fields of a document, with their salts.
    #[n(1)]
    Part(#[n(0)] Disclosure),
}

impl std::fmt::Debug for Entry {
    /// Omits the private content.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Entry({} {} {})", self.kind, self.id, self.commitment.short())
    }
}

impl Entry {
    /// Whether the retention period has ended. The copy is then about to be erased, and must not be
    /// read any more.
    pub fn is_expired(&self, now_ms: u64) -> bool {
        self.keep_until_ms.is_some_and(|end_ms| end_ms <= now_ms)
    }

    /// Whether the document, or its disclosed part, is the one that the commitment was computed
    /// from.
    pub(super) fn matches_commitment(&self) -> bool {
        match (&self.opening, self.kind.parse()) {
            (Opening::Secret(secret), Ok(kind)) => Record::read(kind, self.schema, &self.text)
                .is_ok_and(|it| it.commit(&Secret::new(*secret)) == self.commitment),
            (Opening::Part(part), _) => part.verify(&self.commitment).is_ok(),
            (_, Err(_)) => false,
        }
    }

    /// Decompresses and decodes the output of a [`Packer`].
    pub(super) fn unpack(packed: &[u8]) -> Option<Entry> {
        thread_local! {
            static UNPACKER: RefCell<Decompressor> = RefCell::new(Decompressor::new());
        }
        let mut capacity = 4 * packed.len().max(64);
        loop {
            let mut content = Zeroizing::new(vec![0; capacity]);
            match UNPACKER.with_borrow_mut(|it| it.deflate_decompress(packed, &mut content)) {
                // Skip the check for canonical form: authenticated decryption already proves that
                // this vault encoded the entry.
                Ok(size) => return minicbor::decode(&content[..size]).ok(),
                Err(DecompressionError::InsufficientSpace) => capacity *= 2,
                Err(DecompressionError::BadData) => return None,
            }
        }
    }
}

/// Encodes and compresses entries before encryption. Compression helps because much of an entry
/// appears twice: in the document and in the search terms.
pub(super) struct Packer(Compressor);

impl Packer {
    pub(super) fn new() -> Packer {
        Packer(Compressor::new(
            CompressionLvl::new(COMPRESSION_LEVEL).expect("the compression level is valid"),
        ))
    }

    pub(super) fn pack(&mut self, entry: &Entry) -> Zeroizing<Vec<u8>> {
        let content = Zeroizing::new(cbor::encode(entry));
        let mut packed = Zeroizing::new(vec![0; self.0.deflate_compress_bound(content.len())]);
        let size = self.0.deflate_compress(&content, &mut packed);
        packed.truncate(size.expect("the buffer has the maximum compressed size"));
        packed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(text: String) -> Entry {
        Entry {
            commitment: Hash::ZERO,
            kind: "document".into(),
            member: "uy-dna".into(),
            id: RecordId([1; 16]),
            opening: Opening::Secret([2; 32]),
            schema: Hash::ZERO,
            text,
            time_ms: 0,
            terms: Vec::new(),
            files: Vec::new(),
            withheld: Vec::new(),
            keep_until_ms: None,
        }
    }

    #[test]
    fn entries_round_trip_at_any_compression_ratio() {
        let mut packer = Packer::new();
        for text in [String::new(), "{}".into(), "a".repeat(1024 * 1024)] {
            let entry = entry(text);
            assert_eq!(Entry::unpack(&packer.pack(&entry)), Some(entry));
        }
        let packed = packer.pack(&entry("a".repeat(1000)));
        assert_eq!(Entry::unpack(&packed[..packed.len() / 2]), None);
        assert_eq!(Entry::unpack(&[]), None);
    }
}
