//! Nodes of the state tree in memory, and a view of subtrees that hides how they are stored.
//!
//! A [`Bucket`] packs a small subtree into one allocation. A [`Span`] is a subtree within a bucket.

use alloc::sync::Arc;

use super::{
    bucket::{Bucket, Leaf, Span},
    key::bit_at,
};
use crate::hash::Hash;

/// An immutable subtree: a bucket at the lowest levels, a branch above them.
#[derive(Clone)]
pub(super) enum Node {
    Bucket(Bucket),
    Branch(Arc<Branch>),
}

/// A branch. The keys on the left have a 0 at `bit`, and those on the right a 1. All earlier bits
/// are equal.
pub(super) struct Branch {
    /// Index of the first bit in which the keys below the branch differ.
    pub(super) bit: u16,
    /// Number of leaves below the branch.
    pub(super) count: u64,
    pub(super) hash: Hash,
    pub(super) children: [Node; 2],
}

impl Node {
    #[inline]
    pub(super) fn subtree(&self) -> Subtree<'_> {
        match self {
            Node::Bucket(bucket) => Subtree::Packed(bucket.span()),
            Node::Branch(branch) => Subtree::Branch(branch),
        }
    }
}

/// Any subtree, down to a single leaf.
#[derive(Clone, Copy)]
pub(super) enum Subtree<'t> {
    Packed(Span<'t>),
    Branch(&'t Arc<Branch>),
}

impl<'t> Subtree<'t> {
    /// Number of leaves.
    pub(super) fn count(self) -> u64 {
        match self {
            Subtree::Packed(span) => span.count(),
            Subtree::Branch(branch) => branch.count,
        }
    }

    pub(super) fn hash(self) -> Hash {
        match self {
            Subtree::Packed(span) => span.hash(),
            Subtree::Branch(branch) => branch.hash,
        }
    }

    /// Bit index of the top branch; `u16::MAX` for a leaf.
    #[inline]
    pub(super) fn bit(self) -> u16 {
        match self {
            Subtree::Packed(span) => span.split().map_or(u16::MAX, |(bit, _)| bit),
            Subtree::Branch(branch) => branch.bit,
        }
    }

    /// Returns the left (0) or right (1) child. The subtree must not be a leaf.
    #[inline]
    pub(super) fn child(self, direction: usize) -> Subtree<'t> {
        match self {
            Subtree::Packed(span) => {
                let (_, children) = span.split().expect("the subtree is not a leaf");
                Subtree::Packed(children[direction])
            }
            Subtree::Branch(branch) => branch.children[direction].subtree(),
        }
    }

    /// Follows `key` down to the first subtree that is a leaf or that branches at the bit index
    /// `until_bit` or later. Calls `visit` with every branch passed and the direction taken.
    #[inline]
    pub(super) fn descend(
        self,
        key: &[u8],
        until_bit: u16,
        mut visit: impl FnMut(Subtree<'t>, usize),
    ) -> Subtree<'t> {
        // Branches and buckets have separate loops for speed: every look-up runs this code.
        let mut subtree = self;
        while let Subtree::Branch(branch) = subtree
            && branch.bit < until_bit
        {
            let direction = bit_at(key, branch.bit);
            visit(subtree, direction);
            subtree = branch.children[direction].subtree();
        }
        let Subtree::Packed(mut span) = subtree else { return subtree };
        while let Some((branch_bit, [left, right])) = span.split()
            && branch_bit < until_bit
        {
            let direction = bit_at(key, branch_bit);
            visit(Subtree::Packed(span), direction);
            span = if direction == 0 { left } else { right };
        }
        Subtree::Packed(span)
    }

    /// Returns the leaf at which the look-up of `key` ends.
    pub(super) fn closest_leaf(self, key: &[u8]) -> Leaf<'t> {
        match self.descend(key, u16::MAX, |_, _| {}) {
            Subtree::Packed(span) => span.first(),
            Subtree::Branch(_) => unreachable!("no bit index reaches u16::MAX"),
        }
    }
}
