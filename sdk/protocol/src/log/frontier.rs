//! The right edge of a growing tree.

use alloc::vec::Vec;

use minicbor::{Decode, Decoder, Encode, decode};

use super::{empty_root, node_hash};
use crate::hash::Hash;

/// Maximum number of leaves in a log. Sizes stay below 2^63, as signed 64-bit readers of C2SP
/// checkpoints expect.
pub const MAX_TREE_SIZE: u64 = (1 << 63) - 1;

/// The roots of the complete subtrees that make up a log: enough to append leaves and to compute
/// the root.
///
/// Encoded as the CBOR array `[size, [hash, ...]]`. The hashes are those of the complete subtrees,
/// from the largest (leftmost) to the smallest: one for each set bit of the size.
#[derive(Debug, Clone, PartialEq, Eq, Default, Encode)]
pub struct Frontier {
    #[n(0)]
    size: u64,
    #[n(1)]
    subtrees: Vec<Hash>,
}

impl Frontier {
    /// The frontier of the empty log.
    pub fn new() -> Frontier {
        Frontier::default()
    }

    /// Creates the frontier of a log of `size` leaves from the hashes of its complete subtrees,
    /// largest first. Returns `None` unless `size` is below 2^63 and there is one hash for each of
    /// its set bits.
    pub fn of(size: u64, subtrees: Vec<Hash>) -> Option<Frontier> {
        let is_valid = size <= MAX_TREE_SIZE && subtrees.len() == size.count_ones() as usize;
        is_valid.then_some(Frontier { size, subtrees })
    }

    /// Level, index and hash of each complete subtree, the largest first.
    pub fn nodes(&self) -> impl Iterator<Item = (u8, u64, Hash)> {
        let levels = (0..u64::BITS as u8).rev().filter(|level| self.size >> level & 1 == 1);
        levels.zip(&self.subtrees).map(|(level, hash)| (level, (self.size >> level) - 1, *hash))
    }

    /// Number of leaves.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Appends a leaf by its [`leaf_hash`](super::leaf_hash).
    pub fn append(&mut self, leaf: Hash) {
        self.append_with(leaf, |_, _, _| {});
    }

    /// Appends a leaf, and calls `on_complete(level, index, hash)` for every tree node that becomes
    /// complete, starting with the leaf itself (level 0). Each node is reported exactly once in the
    /// life of a log.
    pub fn append_with(&mut self, leaf: Hash, mut on_complete: impl FnMut(u8, u64, &Hash)) {
        assert!(self.size < MAX_TREE_SIZE, "no log reaches 2^63 leaves");
        on_complete(0, self.size, &leaf);
        let mut hash = leaf;
        // Adding one to the size carries through its trailing one bits; each carry joins two
        // subtrees of equal size.
        for carry in 0..self.size.trailing_ones() as u8 {
            let left = self.subtrees.pop().expect("one subtree per set bit of the size");
            hash = node_hash(&left, &hash);
            let level = carry + 1;
            on_complete(level, self.size >> level, &hash);
        }
        self.subtrees.push(hash);
        self.size += 1;
    }

    /// The root over all leaves.
    pub fn root(&self) -> Hash {
        root_of(&self.subtrees)
    }
}

/// Computes the root of a log from its complete [`subtrees`](super::subtrees), largest first.
pub fn root_of(subtrees: &[Hash]) -> Hash {
    subtrees
        .iter()
        .rev()
        .copied()
        .reduce(|right, left| node_hash(&left, &right))
        .unwrap_or_else(empty_root)
}

impl<'b, C> Decode<'b, C> for Frontier {
    fn decode(d: &mut Decoder<'b>, context: &mut C) -> Result<Self, decode::Error> {
        let (size, subtrees): (u64, Vec<Hash>) = Decode::decode(d, context)?;
        Frontier::of(size, subtrees).ok_or_else(|| {
            decode::Error::message("expected a size below 2^63 and one subtree per set bit")
        })
    }
}
