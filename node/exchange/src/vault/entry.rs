//! [`Entry`]: one version of a record as the vault stores it.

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

/// Level of DEFLATE (RFC 1951): higher ones hardly make a record of a kilobyte smaller.
const COMPRESSION: i32 = 1;

/// One version of a record.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub struct Entry {
    /// Its commitment, as on the ledger.
    #[n(0)]
    pub commitment: Hash,
    /// Name of its record type.
    #[n(1)]
    pub kind: String,
    /// The member that owns it.
    #[n(2)]
    pub member: MemberId,
    /// Its id on the ledger.
    #[n(3)]
    pub id: RecordId,
    /// What shows that the document is what the commitment is of.
    #[n(4)]
    pub opening: Opening,
    /// Hash of the schema under which it is valid.
    #[n(5)]
    pub schema: Hash,
    /// The JSON document as its author wrote it; of a record that was given in part, the fields that were.
    #[n(6)]
    pub text: String,
    /// What it is about happened then, milliseconds since 1970. Searches go by it.
    #[n(7)]
    pub time_ms: u64,
    /// Under what it is found, at most [`super::MAX_TERMS`]; sorted, each once.
    #[n(8)]
    pub terms: Vec<String>,
    /// SHA-256 of the files that belong to it; each once.
    #[n(9)]
    pub files: Vec<Hash>,
    /// Of a record that was given in part, the fields that were not, as its agreement names them.
    #[n(10)]
    pub withheld: Vec<String>,
    /// When it is to be destroyed, milliseconds since 1970, if it was given for a time.
    #[n(11)]
    pub keep_until_ms: Option<u64>,
}

/// What shows that a document is what a commitment is of.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub enum Opening {
    /// The secret of a whole document.
    #[n(0)]
    Secret(#[cbor(n(0), with = "minicbor::bytes")] [u8; 32]),
    /// Some of its fields, with their salts.
    #[n(1)]
    Part(#[n(0)] Disclosure),
}

impl std::fmt::Debug for Entry {
    /// Leaves out what is private.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Entry({} {} {})", self.kind, self.id, self.commitment.short())
    }
}

impl Entry {
    /// Whether it was given for a time that is over: it is about to be destroyed, and nobody may read it any more.
    pub fn is_over(&self, now_ms: u64) -> bool {
        self.keep_until_ms.is_some_and(|end_ms| end_ms <= now_ms)
    }

    /// Whether the document, or its disclosed part, is the one that the commitment was computed from.
    pub(super) fn opens_commitment(&self) -> bool {
        match (&self.opening, self.kind.parse()) {
            (Opening::Secret(secret), Ok(kind)) => Record::read(kind, self.schema, &self.text)
                .is_ok_and(|it| it.commit(&Secret::new(*secret)) == self.commitment),
            (Opening::Part(part), _) => part.verify(&self.commitment).is_ok(),
            (_, Err(_)) => false,
        }
    }

    /// Takes what a [`Packer`] made.
    pub(super) fn unpack(packed: &[u8]) -> Option<Entry> {
        let (mut unpacker, mut room) = (Decompressor::new(), 4 * packed.len().max(64));
        loop {
            let mut content = Zeroizing::new(vec![0; room]);
            match unpacker.deflate_decompress(packed, &mut content) {
                // The seal shows that this vault encoded it, so the check for a canonical form would only cost time.
                Ok(size) => return minicbor::decode(&content[..size]).ok(),
                Err(DecompressionError::InsufficientSpace) => room *= 2,
                Err(DecompressionError::BadData) => return None,
            }
        }
    }
}

/// Makes of entries what is sealed: compressed, as much of them is said twice, in words and as terms.
pub(super) struct Packer(Compressor);

impl Packer {
    pub(super) fn new() -> Packer {
        Packer(Compressor::new(CompressionLvl::new(COMPRESSION).expect("one of its levels")))
    }

    pub(super) fn pack(&mut self, entry: &Entry) -> Zeroizing<Vec<u8>> {
        let content = Zeroizing::new(cbor::encode(entry));
        let mut packed = Zeroizing::new(vec![0; self.0.deflate_compress_bound(content.len())]);
        let size = self.0.deflate_compress(&content, &mut packed);
        packed.truncate(size.expect("there is room for the worst case"));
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
    fn entries_come_back_however_small_they_became() {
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
