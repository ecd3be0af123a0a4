//! Buckets: small subtrees packed into one immutable allocation. A *record* here is the packed form
//! of one leaf.
//!
//! # Layout
//! A bucket of *n* leaves holds, with integers in little-endian order:
//!
//! | Bytes | Content |
//! |---|---|
//! | 3 | *n*, length of the prefix, length of the dictionary |
//! | 16 | mask: bit *i* is set if the hash of the *i*-th leaf or branch in post-order is stored |
//! | 2 (*n* - 1) | branches in post-order: bit index (10 bits), leaves on the left (6 bits) |
//! | 2 (*n* + 1) | bounds of the records, relative to the first record |
//! | up to 128 | prefix of all keys |
//! | up to 255 | dictionary of key fragments |
//! | | one record for each leaf, in key order |
//! | 32 each | stored hashes, in the order of their nodes |
//!
//! A record is: kind (1 bit) and length of the head (7 bits), offset of a dictionary fragment (1
//! byte), whether the digest is stored (1 bit) and length of the fragment (7 bits), digest, head,
//! tail. The digest is omitted if the value is empty, as it is for the keys of lookup indexes.
//!
//! A record's key is prefix, head, fragment, tail. The head ends with the first component that
//! varies, often a hash. The components after it (a member, the start of a number) tend to repeat,
//! and the fragment covers them.
//!
//! A subtree's branches, records and hashes are each contiguous, so a new bucket copies those of
//! its unchanged subtrees.

use alloc::{borrow::ToOwned, sync::Arc, vec::Vec};
use core::ops::Range;

use super::{Entry, EntryKind, branch_hash, leaf_hash};
use crate::{hash::Hash, limits::MAX_STATE_KEY_BYTES};

/// Maximum number of leaves in a bucket.
pub(super) const MAX_LEAVES: u64 = 1 << LEFT_COUNT_BITS;

const HEADER_BYTES: usize = 19;
const HASH_BYTES: usize = 32;
/// Number of bits in which a branch stores the leaf count of its left subtree.
const LEFT_COUNT_BITS: u32 = 6;
const _: () = assert!(MAX_STATE_KEY_BYTES <= 128, "bit indices and lengths must fit");

/// Longest dictionary fragment of a record.
const MAX_FRAGMENT_BYTES: usize = 127;

/// The digest of [`Entry::plain`] for an empty value.
const EMPTY_VALUE_DIGEST: Hash = Hash([
    0x8c, 0x42, 0xef, 0x8e, 0x2e, 0x28, 0x35, 0xde, 0x97, 0xdb, 0x92, 0x2e, 0xba, 0x04, 0xc8, 0xf2,
    0x3a, 0xb0, 0xd0, 0x74, 0x4e, 0xf0, 0x8c, 0x4c, 0x82, 0x14, 0x13, 0x4e, 0xc8, 0x7e, 0x5b, 0x92,
]);

/// Space for one unpacked key.
pub(super) type KeyBuffer = [u8; MAX_STATE_KEY_BYTES];

/// A packed subtree of 1 to [`MAX_LEAVES`] leaves.
#[derive(Clone)]
pub(super) struct Bucket(Arc<[u8]>);

impl Bucket {
    /// Returns the span of all leaves.
    pub(super) fn span(&self) -> Span<'_> {
        Span { bucket: self, first_leaf: 0, first_branch: 0, count: self.0[0] }
    }

    /// Reads the 16-bit word at `index`, counted from the end of the header. The words hold the
    /// branches, then the record bounds.
    fn word(&self, index: usize) -> u16 {
        let position = HEADER_BYTES + 2 * index;
        u16::from_le_bytes([self.0[position], self.0[position + 1]])
    }

    /// Returns the prefix, the dictionary, and the bytes from the first record on.
    fn sections(&self) -> [&[u8]; 3] {
        let rest = &self.0[HEADER_BYTES + 4 * usize::from(self.0[0])..];
        let (prefix, rest) = rest.split_at(self.0[1].into());
        let (dictionary, records) = rest.split_at(self.0[2].into());
        [prefix, dictionary, records]
    }

    /// Returns the offset of a leaf's record.
    fn record_offset(&self, leaf: usize) -> usize {
        self.word(usize::from(self.0[0]) - 1 + leaf).into()
    }

    /// Returns the hash mask and the stored hashes, both starting at the node whose post-order
    /// index is `node`.
    fn hashes_from(&self, node: usize) -> (u128, &[[u8; HASH_BYTES]]) {
        let mask = u128::from_le_bytes(first_bytes(&self.0[3..])) >> node;
        (mask, self.0[self.0.len() - HASH_BYTES * mask.count_ones() as usize..].as_chunks().0)
    }
}

fn first_bytes<const N: usize>(bytes: &[u8]) -> [u8; N] {
    *bytes.first_chunk().expect("a bucket holds all its fields")
}

fn stored_digest_len(record: &[u8]) -> usize {
    HASH_BYTES * usize::from(record[2] & 1)
}

/// A subtree within a bucket.
#[derive(Clone, Copy)]
pub(super) struct Span<'t> {
    bucket: &'t Bucket,
    first_leaf: u8,
    first_branch: u8,
    count: u8,
}

impl<'t> Span<'t> {
    /// Number of leaves.
    pub(super) fn count(self) -> u64 {
        self.count.into()
    }

    /// Returns the bucket if the span covers all of it.
    pub(super) fn as_full_bucket(self) -> Option<&'t Bucket> {
        (self.count == self.bucket.0[0]).then_some(self.bucket)
    }

    /// Returns the bit index and the children of the top branch; `None` for a single leaf.
    #[inline]
    pub(super) fn split(self) -> Option<(u16, [Span<'t>; 2])> {
        let branch = self.bucket.word(self.branch_indices().next_back()?);
        let left_count = (branch % (1 << LEFT_COUNT_BITS)) as u8;
        let right = Span {
            bucket: self.bucket,
            first_leaf: self.first_leaf + left_count,
            first_branch: self.first_branch + left_count - 1,
            count: self.count - left_count,
        };
        Some((branch >> LEFT_COUNT_BITS, [Span { count: left_count, ..self }, right]))
    }

    /// Returns the stored hash, or computes it. Recurses at most [`MAX_LEAVES`] deep.
    pub(super) fn hash(self) -> Hash {
        match (self.bucket.hashes_from(self.node_indices().end - 1), self.split()) {
            ((mask, [hash, ..]), _) if mask & 1 == 1 => Hash(*hash),
            (_, Some((bit, [left, right]))) => {
                branch_hash(bit, self.count(), &left.hash(), &right.hash())
            }
            (_, None) => leaf_hash(self.first().key(&mut [0; _]), &self.first().entry()),
        }
    }

    /// Returns the leaf with the least key.
    pub(super) fn first(self) -> Leaf<'t> {
        Leaf { bucket: self.bucket, index: self.first_leaf.into() }
    }

    /// Returns the leaves in key order.
    pub(super) fn leaves(self) -> impl Iterator<Item = Leaf<'t>> {
        let Leaf { bucket, index } = self.first();
        (index..index + usize::from(self.count)).map(move |index| Leaf { bucket, index })
    }

    fn node_indices(self) -> Range<usize> {
        let first = usize::from(self.first_leaf + self.first_branch);
        first..first + 2 * usize::from(self.count) - 1
    }

    fn branch_indices(self) -> Range<usize> {
        self.first_branch.into()..usize::from(self.first_branch + self.count - 1)
    }
}

/// A leaf within a bucket.
#[derive(Clone, Copy)]
pub(super) struct Leaf<'t> {
    bucket: &'t Bucket,
    index: usize,
}

impl<'t> Leaf<'t> {
    /// Unpacks the key into `buffer`.
    pub(super) fn key(self, buffer: &mut KeyBuffer) -> &[u8] {
        let [prefix, dictionary, _] = self.bucket.sections();
        let record = self.record();
        let (head, tail) =
            record[3 + stored_digest_len(record)..].split_at(usize::from(record[0] >> 1));
        let fragment = &dictionary[record[1].into()..][..usize::from(record[2] >> 1)];
        let mut length = 0;
        for part in [prefix, head, fragment, tail] {
            buffer[length..][..part.len()].copy_from_slice(part);
            length += part.len();
        }
        &buffer[..length]
    }

    pub(super) fn entry(self) -> Entry {
        let record = self.record();
        let kind = if record[0] & 1 == 0 { EntryKind::Plain } else { EntryKind::RecordLog };
        let is_digest_stored = stored_digest_len(record) > 0;
        Entry {
            kind,
            digest: if is_digest_stored {
                Hash(first_bytes(&record[3..]))
            } else {
                EMPTY_VALUE_DIGEST
            },
        }
    }

    fn record(self) -> &'t [u8] {
        let [_, _, records] = self.bucket.sections();
        &records[self.bucket.record_offset(self.index)..self.bucket.record_offset(self.index + 1)]
    }
}

/// Writes buckets from their leaves and branches in post-order. Its buffers are reused.
#[derive(Default)]
pub(super) struct Packer<'t> {
    /// The old bucket whose prefix and dictionary the new bucket reuses. Its records can be copied
    /// unchanged.
    source: Option<&'t Bucket>,
    prefix: Vec<u8>,
    dictionary: Vec<u8>,
    branches: Vec<[u8; 2]>,
    record_ends: Vec<[u8; 2]>,
    records: Vec<u8>,
    /// Bit *i* is set if `hashes` has the hash of the *i*-th leaf or branch added.
    mask: u128,
    hashes: Vec<[u8; HASH_BYTES]>,
    bytes: Vec<u8>,
}

impl<'t> Packer<'t> {
    /// Starts a bucket of keys that begin with `prefix`.
    ///
    /// `old_span` is one of the existing spans that the caller will add, if there are any. If that
    /// span's bucket has the same prefix, the new bucket reuses its dictionary.
    pub(super) fn start(&mut self, prefix: &[u8], old_span: Option<Span<'t>>) {
        prefix.clone_into(&mut self.prefix);
        self.source =
            old_span.map(|span| span.bucket).filter(|bucket| bucket.sections()[0] == prefix);
        self.source.map_or(&[][..], |bucket| bucket.sections()[1]).clone_into(&mut self.dictionary);
        self.branches.clear();
        self.record_ends.clear();
        self.records.clear();
        self.mask = 0;
        self.hashes.clear();
    }

    /// Adds a leaf.
    pub(super) fn add_leaf(&mut self, key: &[u8], entry: &Entry) {
        let suffix = &key[self.prefix.len()..];
        // The bytes `00 01` end a key component.
        let head_len = suffix.windows(2).position(|pair| pair == [0, 1]).unwrap_or(0);
        let (head, rest) = suffix.split_at(head_len);
        let (offset, length) =
            self.find_or_add_fragment(&rest[..rest.len().min(MAX_FRAGMENT_BYTES)]);
        let head_len_and_kind =
            (head.len() as u8) << 1 | u8::from(entry.kind == EntryKind::RecordLog);
        let record_header = [
            head_len_and_kind,
            offset as u8,
            (length as u8) << 1 | u8::from(entry.digest != EMPTY_VALUE_DIGEST),
        ];
        let digest = &entry.digest.as_bytes()[..stored_digest_len(&record_header)];
        for part in [&record_header[..], digest, head, &rest[length..]] {
            self.records.extend_from_slice(part);
        }
        self.record_ends.push((self.records.len() as u16).to_le_bytes());
    }

    /// Finds the longest prefix of `bytes` that occurs in the dictionary, and returns its offset
    /// and length. If that prefix is shorter than half of `bytes`, and `bytes` fit into the
    /// dictionary, the function instead appends them and returns their offset and length.
    fn find_or_add_fragment(&mut self, bytes: &[u8]) -> (usize, usize) {
        let end = self.dictionary.len();
        let common_prefix_at =
            |position| self.dictionary[position..].iter().zip(bytes).take_while(|(a, b)| a == b);
        let starts = (0..end).filter(|position| Some(&self.dictionary[*position]) == bytes.first());
        let matches = starts.map(|position| (position, common_prefix_at(position).count()));
        let (best_offset, best_length) =
            matches.max_by_key(|(_, length)| *length).unwrap_or((0, 0));
        if 2 * best_length >= bytes.len() || end + bytes.len() > u8::MAX.into() {
            return (best_offset, best_length);
        }
        self.dictionary.extend_from_slice(bytes);
        (end, bytes.len())
    }

    /// Adds the branch over the last two subtrees.
    pub(super) fn add_branch(&mut self, bit: u16, left_count: u8) {
        self.branches.push((bit << LEFT_COUNT_BITS | u16::from(left_count)).to_le_bytes());
    }

    /// Stores the hash of the last node added, unless it is stored already.
    pub(super) fn store_hash(&mut self, hash: Hash) {
        let last_node = self.record_ends.len() + self.branches.len() - 1;
        if self.mask >> last_node == 0 {
            self.mask |= 1 << last_node;
            self.hashes.push(hash.0);
        }
    }

    /// Adds an unchanged subtree with its stored hashes.
    pub(super) fn add_span(&mut self, span: Span<'t>) {
        let Leaf { bucket, index } = span.first();
        let (mask, hashes) = bucket.hashes_from(span.node_indices().start);
        let mask = mask & ((1 << span.node_indices().len()) - 1);
        self.mask |= mask << (self.record_ends.len() + self.branches.len());
        self.hashes.extend_from_slice(&hashes[..mask.count_ones() as usize]);
        if self.source.is_some_and(|source| Arc::ptr_eq(&source.0, &bucket.0)) {
            let start = bucket.record_offset(index);
            let end_leaf = index + usize::from(span.count);
            let base = self.records.len();
            let record_ends =
                (index..end_leaf).map(|leaf| base + bucket.record_offset(leaf + 1) - start);
            self.record_ends.extend(record_ends.map(|end| (end as u16).to_le_bytes()));
            self.records
                .extend_from_slice(&bucket.sections()[2][start..bucket.record_offset(end_leaf)]);
        } else {
            span.leaves().for_each(|leaf| self.add_leaf(leaf.key(&mut [0; _]), &leaf.entry()));
        }
        self.branches
            .extend_from_slice(&bucket.0[HEADER_BYTES..].as_chunks().0[span.branch_indices()]);
    }

    /// Returns the bucket.
    pub(super) fn finish(&mut self) -> Bucket {
        self.bytes.clear();
        for part in [
            &[self.record_ends.len() as u8, self.prefix.len() as u8, self.dictionary.len() as u8][..],
            &self.mask.to_le_bytes(),
            self.branches.as_flattened(),
            &[0, 0],
            self.record_ends.as_flattened(),
            &self.prefix,
            &self.dictionary,
            &self.records,
            self.hashes.as_flattened(),
        ] {
            self.bytes.extend_from_slice(part);
        }
        Bucket(self.bytes.as_slice().into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_digest_of_the_empty_value_takes_no_space() {
        let [empty_value_size, other_value_size] = [&[][..], &[0]].map(|value| {
            let mut packer = Packer::default();
            packer.add_leaf(b"key", &Entry::plain(value));
            let bucket = packer.finish();
            assert_eq!(bucket.span().first().entry(), Entry::plain(value));
            bucket.0.len()
        });
        assert_eq!(empty_value_size + HASH_BYTES, other_value_size);
    }
}
