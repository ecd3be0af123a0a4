//! Builds a tree from left to right, out of new leaves and unchanged subtrees of an older tree.
//!
//! A *bucket* is a small subtree that is packed into one allocation. A [`Span`] is a subtree within
//! a bucket.

use alloc::{sync::Arc, vec::Vec};

use super::{
    Entry, branch_hash,
    bucket::{MAX_LEAVES, Packer, Span},
    key::StateKey,
    leaf_hash,
    node::{Branch, Node, Subtree},
};
use crate::hash::Hash;

/// Trade-off between memory and time. It affects neither hashes nor the order of keys, and tree
/// nodes built with different values can be mixed.
struct Packing {
    /// Maximum number of leaves in a new bucket. Every change copies a bucket.
    max_leaves: u64,
    /// A subtree within a bucket stores its hash only if it has at least this many leaves. Updates
    /// and proofs recompute the hashes of smaller subtrees. With random keys, the values 1 to 5
    /// cost 64, 32, 23, 15 and 12 bytes of stored hashes per key.
    min_leaves_to_store_hash: u8,
}

impl Packing {
    /// Returns the packing for a tree with this many keys. Small trees favour speed, and large
    /// trees favour low memory use.
    fn for_key_count(key_count: u64) -> Packing {
        match key_count {
            ..100_000 => Packing { max_leaves: 16, min_leaves_to_store_hash: 1 },
            100_000..1_000_000 => Packing { max_leaves: 24, min_leaves_to_store_hash: 2 },
            _ => Packing { max_leaves: MAX_LEAVES, min_leaves_to_store_hash: 4 },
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
struct CompleteSubtree {
    /// Index of the subtree's first piece in `Builder::pieces`.
    first_piece: usize,
    /// Whether the only piece is a [`Piece::Branch`].
    is_branch: bool,
    /// Bit index of the top branch; `u16::MAX` for a leaf.
    bit: u16,
    /// Number of leaves.
    count: u64,
    hash: Hash,
}

/// A tree under construction. Between two additions, call [`Builder::record_separating_bit`].
#[derive(Default)]
pub(super) struct Builder<'t> {
    /// Estimated number of keys in the finished tree. It selects the [`Packing`].
    pub(super) estimated_key_count: u64,
    /// The branches that still lack their right child, each as (bit index, left child), in
    /// ascending order of bit index.
    open_branches: Vec<(u16, CompleteSubtree)>,
    /// The most recently added leaf or subtree.
    last: Option<CompleteSubtree>,
    /// First bit at which the next key to be added differs from the last added key.
    separating_bit: u16,
    pieces: Vec<Piece<'t>>,
    packer: Packer<'t>,
}

impl<'t> Builder<'t> {
    /// Records the first bit at which two neighbouring keys differ.
    ///
    /// The caller may record several bits between two additions, for example if it removes the keys
    /// that lay between them. The lowest of these bits separates the two added pieces.
    pub(super) fn record_separating_bit(&mut self, bit: u16) {
        self.separating_bit = self.separating_bit.min(bit);
    }

    /// Adds a new leaf.
    pub(super) fn add_leaf(&mut self, key: &StateKey, entry: Entry) {
        let hash = leaf_hash(key.as_bytes(), &entry);
        self.add(Piece::Leaf(key.clone(), entry, hash), u16::MAX, 1, hash);
    }

    /// Adds an unchanged subtree.
    pub(super) fn add_subtree(&mut self, subtree: Subtree<'t>) {
        let piece = match subtree {
            Subtree::Packed(span) => Piece::Span(span),
            Subtree::Branch(branch) => Piece::Branch(branch.clone()),
        };
        self.add(piece, subtree.bit(), subtree.count(), subtree.hash());
    }

    /// Returns the root; `None` if nothing was added.
    pub(super) fn finish(mut self) -> Option<Node> {
        let last = self.last.take()?;
        let root = self.close_branches(last, 0);
        Some(self.pop_node(&root))
    }

    fn add(&mut self, piece: Piece<'t>, bit: u16, count: u64, hash: Hash) {
        if let Some(last) = self.last.take() {
            // Open branches whose bit is at or after `separating_bit` cannot contain the new piece,
            // so they are complete.
            let left = self.close_branches(last, self.separating_bit);
            self.open_branches.push((self.separating_bit, left));
        }
        let is_branch = matches!(piece, Piece::Branch(_));
        self.last =
            Some(CompleteSubtree { first_piece: self.pieces.len(), is_branch, bit, count, hash });
        self.pieces.push(piece);
        self.separating_bit = u16::MAX;
    }

    /// Completes the open branches whose bit is `from_bit` or later. `right` is the right child
    /// of the deepest open branch.
    fn close_branches(&mut self, mut right: CompleteSubtree, from_bit: u16) -> CompleteSubtree {
        let max_leaves = Packing::for_key_count(self.estimated_key_count).max_leaves;
        while let Some((bit, left)) = self.open_branches.pop_if(|(bit, _)| *bit >= from_bit) {
            let count = left.count + right.count;
            let hash = branch_hash(bit, count, &left.hash, &right.hash);
            let is_branch = count > max_leaves || left.is_branch || right.is_branch;
            let piece = if !is_branch {
                Piece::Join { bit, left_count: left.count as u8, count: count as u8, hash }
            } else {
                let right = self.pop_node(&right);
                let children = [self.pop_node(&left), right];
                Piece::Branch(Arc::new(Branch { bit, count, hash, children }))
            };
            self.pieces.push(piece);
            right = CompleteSubtree { first_piece: left.first_piece, is_branch, bit, count, hash };
        }
        right
    }

    /// Removes the last pieces, which are those of `subtree`, and returns them as a node.
    fn pop_node(&mut self, subtree: &CompleteSubtree) -> Node {
        if let Some(Piece::Branch(branch)) = self.pieces.pop_if(|_| subtree.is_branch) {
            return Node::Branch(branch);
        }
        let pieces = self.pieces.drain(subtree.first_piece..);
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
        let old_span = pieces.as_slice().iter().find_map(|piece| match piece {
            Piece::Span(span) => Some(*span),
            _ => None,
        });
        // All keys share the whole bytes before the top branch's bit. The first key can end
        // earlier, because bits past a key's end count as 0. That key is then the common prefix.
        self.packer
            .start(&first_key[..first_key.len().min(usize::from(subtree.bit / 8))], old_span);
        let min_leaves_to_store_hash =
            Packing::for_key_count(self.estimated_key_count).min_leaves_to_store_hash;
        for piece in pieces {
            let (count, hash) = match piece {
                Piece::Leaf(key, entry, hash) => {
                    self.packer.add_leaf(key.as_bytes(), &entry);
                    (1, hash)
                }
                Piece::Join { bit, left_count, count, hash } => {
                    self.packer.add_branch(bit, left_count);
                    (count, hash)
                }
                Piece::Span(span) => {
                    self.packer.add_span(span);
                    continue;
                }
                Piece::Branch(_) => unreachable!("a bucket never contains a `Piece::Branch`"),
            };
            if count >= min_leaves_to_store_hash {
                self.packer.store_hash(hash);
            }
        }
        self.packer.store_hash(subtree.hash);
        Node::Bucket(self.packer.finish())
    }
}
