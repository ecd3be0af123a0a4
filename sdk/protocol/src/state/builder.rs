//! Builds a tree from left to right, out of new leaves and unchanged subtrees of an older tree.

use alloc::{sync::Arc, vec::Vec};

use super::{
    Entry, branch_hash,
    bucket::{MAX_LEAVES, Packer, Span},
    key::StateKey,
    leaf_hash,
    node::{Branch, Node, Subtree},
};
use crate::hash::Hash;

/// Trade-off between memory and time. It affects neither hashes nor the order of keys, and nodes
/// built with different values can be mixed.
struct Packing {
    /// Maximum number of leaves in a new bucket. Every change copies a bucket.
    max_leaves: u64,
    /// A subtree within a bucket stores its hash only if it has at least this many leaves. Updates
    /// and proofs recompute the hashes of smaller subtrees. With random keys, the values 1 to 5
    /// cost 64, 32, 23, 15 and 12 bytes of stored hashes per key.
    min_hashed: u8,
}

impl Packing {
    /// Returns the packing for a tree with this many keys. Small trees favour speed, and large
    /// trees favour low memory use.
    fn of(keys: u64) -> Packing {
        match keys {
            ..100_000 => Packing { max_leaves: 16, min_hashed: 1 },
            100_000..1_000_000 => Packing { max_leaves: 24, min_hashed: 2 },
            _ => Packing { max_leaves: MAX_LEAVES, min_hashed: 4 },
        }
    }
}

/// An element of a subtree in post-order.
enum Piece<'t> {
    Leaf(StateKey, Entry, Hash),
    Span(Span<'t>),
    /// A branch over the two preceding subtrees, which fit into one bucket together.
    Join {
        bit: u16,
        left_count: u8,
        count: u8,
        hash: Hash,
    },
    /// A subtree above the buckets.
    Branch(Arc<Branch>),
}

/// A complete subtree. Its [`Piece`]s are packed only once its parent is known to be too large for
/// a bucket.
struct Part {
    first_piece: usize,
    /// Whether the only piece is a [`Piece::Branch`].
    is_branch: bool,
    /// Bit index of the top branch; `u16::MAX` for a leaf.
    bit: u16,
    count: u64,
    hash: Hash,
}

/// A tree under construction. Between two additions, call [`Builder::separate`].
#[derive(Default)]
pub(super) struct Builder<'t> {
    /// Estimated number of keys in the finished tree. It selects the [`Packing`].
    pub(super) keys: u64,
    /// The branches that still lack their right child, each as (bit index, left child), in
    /// ascending order of bit index.
    open: Vec<(u16, Part)>,
    /// The most recently added leaf or subtree.
    last: Option<Part>,
    /// First bit at which the next key to be added differs from the last added key.
    gap: u16,
    pieces: Vec<Piece<'t>>,
    packer: Packer<'t>,
}

impl<'t> Builder<'t> {
    /// Records the first bit at which two neighbouring keys differ. When keys are skipped, this
    /// method is called several times between two additions, and the lowest bit applies.
    pub(super) fn separate(&mut self, bit: u16) {
        self.gap = self.gap.min(bit);
    }

    /// Adds a new leaf.
    pub(super) fn leaf(&mut self, key: &StateKey, entry: Entry) {
        let hash = leaf_hash(key.as_bytes(), &entry);
        self.add(Piece::Leaf(key.clone(), entry, hash), u16::MAX, 1, hash);
    }

    /// Adds an unchanged subtree.
    pub(super) fn subtree(&mut self, subtree: Subtree<'t>) {
        let piece = match subtree {
            Subtree::Packed(span) => Piece::Span(span),
            Subtree::Branch(branch) => Piece::Branch(branch.clone()),
        };
        self.add(piece, subtree.bit(), subtree.count(), subtree.hash());
    }

    /// Returns the root; `None` if nothing was added.
    pub(super) fn finish(mut self) -> Option<Node> {
        let last = self.last.take()?;
        let root = self.close(last, 0);
        Some(self.node(&root))
    }

    fn add(&mut self, piece: Piece<'t>, bit: u16, count: u64, hash: Hash) {
        if let Some(last) = self.last.take() {
            // Open branches whose bit is at or after `gap` cannot contain the new piece, so they
            // are complete.
            let left = self.close(last, self.gap);
            self.open.push((self.gap, left));
        }
        let is_branch = matches!(piece, Piece::Branch(_));
        self.last = Some(Part { first_piece: self.pieces.len(), is_branch, bit, count, hash });
        self.pieces.push(piece);
        self.gap = u16::MAX;
    }

    /// Completes the open branches whose bit is `from` or later. `right` is the right child of the
    /// deepest open branch.
    fn close(&mut self, mut right: Part, from: u16) -> Part {
        let max_leaves = Packing::of(self.keys).max_leaves;
        while let Some((bit, left)) = self.open.pop_if(|(bit, _)| *bit >= from) {
            let count = left.count + right.count;
            let hash = branch_hash(bit, count, &left.hash, &right.hash);
            let is_branch = count > max_leaves || left.is_branch || right.is_branch;
            let piece = if !is_branch {
                Piece::Join { bit, left_count: left.count as u8, count: count as u8, hash }
            } else {
                let right = self.node(&right);
                let children = [self.node(&left), right];
                Piece::Branch(Arc::new(Branch { bit, count, hash, children }))
            };
            self.pieces.push(piece);
            right = Part { first_piece: left.first_piece, is_branch, bit, count, hash };
        }
        right
    }

    /// Removes the last pieces, which are those of `part`, and returns them as a node.
    fn node(&mut self, part: &Part) -> Node {
        if let Some(Piece::Branch(branch)) = self.pieces.pop_if(|_| part.is_branch) {
            return Node::Branch(branch);
        }
        let pieces = self.pieces.drain(part.first_piece..);
        if let [Piece::Span(span)] = pieces.as_slice()
            && let Some(bucket) = span.as_full_bucket()
        {
            return Node::Bucket(bucket.clone());
        }
        let mut buffer = [0; _];
        let first_key = match &pieces.as_slice()[0] {
            Piece::Leaf(key, ..) => key.as_bytes(),
            Piece::Span(span) => span.first().key(&mut buffer),
            _ => unreachable!("a bucket starts with a leaf"),
        };
        let old = pieces.as_slice().iter().find_map(|piece| match piece {
            Piece::Span(span) => Some(*span),
            _ => None,
        });
        // The common prefix ends at the top branch's bit. Only the first key can be shorter than
        // that.
        self.packer.start(&first_key[..first_key.len().min(usize::from(part.bit / 8))], old);
        let min_hashed = Packing::of(self.keys).min_hashed;
        for piece in pieces {
            let (count, hash) = match piece {
                Piece::Leaf(key, entry, hash) => {
                    self.packer.leaf(key.as_bytes(), &entry);
                    (1, hash)
                }
                Piece::Join { bit, left_count, count, hash } => {
                    self.packer.branch(bit, left_count);
                    (count, hash)
                }
                Piece::Span(span) => {
                    self.packer.span(span);
                    continue;
                }
                Piece::Branch(_) => unreachable!("a bucket holds no other node"),
            };
            if count >= min_hashed {
                self.packer.store(hash);
            }
        }
        self.packer.store(part.hash);
        Node::Bucket(self.packer.finish())
    }
}
