//! The tree in memory: look-up, iteration, proofs. `update.rs` changes it.

use alloc::{vec, vec::Vec};
use core::{fmt, iter};

use super::{
    Entry,
    bucket::Leaf,
    empty_root,
    key::{StateKey, bit_at, bit_length, first_difference},
    node::{Node, Subtree},
    proof::{PrefixProof, StateLeaf, StatePath, StateProof, Step},
};
use crate::hash::Hash;

/// A version of the state tree. Cloning only increments a reference count, and versions share their
/// unchanged subtrees. The hashes are always up to date.
///
/// The lowest levels are packed into buckets of some tens of leaves. In a large tree, a key takes
/// about 65 bytes, or 33 if its value is empty, plus the bytes that it does not share with its
/// neighbours.
///
/// Bit indices rise along a path, so the depth is at most the number of bits in a key (1,024).
/// This limits recursion when the tree is dropped. No other operation recurses above the buckets.
#[derive(Clone, Default)]
pub struct Trie {
    pub(super) root: Option<Node>,
}

impl Trie {
    /// The tree without keys.
    pub fn new() -> Trie {
        Trie::default()
    }

    /// The root hash.
    pub fn root(&self) -> Hash {
        self.root_subtree().map_or_else(empty_root, Subtree::hash)
    }

    /// Number of keys.
    pub fn len(&self) -> u64 {
        self.root_subtree().map_or(0, Subtree::count)
    }

    /// Whether there are no keys.
    pub fn is_empty(&self) -> bool {
        self.root.is_none()
    }

    /// Returns the entry stored under `key`.
    pub fn get(&self, key: &StateKey) -> Option<Entry> {
        let leaf = self.root_subtree()?.closest_leaf(key.as_bytes());
        // `[0; _]` is a scratch buffer in which the leaf assembles its full key.
        (leaf.key(&mut [0; _]) == key.as_bytes()).then(|| leaf.entry())
    }

    /// Number of keys that begin with `prefix`.
    pub fn prefix_count(&self, prefix: &StateKey) -> u64 {
        self.prefix_subtree(prefix).map_or(0, Subtree::count)
    }

    /// Returns a hash over all entries whose keys begin with `prefix`, for detecting changes;
    /// `None` if there are none.
    pub fn prefix_hash(&self, prefix: &StateKey) -> Option<Hash> {
        self.prefix_subtree(prefix).map(Subtree::hash)
    }

    /// All entries in key order.
    pub fn iter(&self) -> impl Iterator<Item = (StateKey, Entry)> + '_ {
        leaves(self.root_subtree().into_iter().collect()).map(unpack)
    }

    /// The entries whose keys begin with `prefix`, in key order.
    pub fn iter_prefix(&self, prefix: &StateKey) -> impl Iterator<Item = (StateKey, Entry)> + '_ {
        leaves(self.prefix_subtree(prefix).into_iter().collect()).map(unpack)
    }

    /// The entries whose keys begin with `prefix` and are greater than `after`, in key order.
    pub fn iter_after(
        &self,
        prefix: &StateKey,
        after: &StateKey,
    ) -> impl Iterator<Item = (StateKey, Entry)> + '_ {
        let pending =
            self.prefix_subtree(prefix).map(|subtree| subtrees_after(subtree, after.as_bytes()));
        leaves(pending.unwrap_or_default()).map(unpack)
    }

    /// Proves the entry or the absence of `key` ([`StateProof::verify_key`]), and also the number
    /// of keys with the prefix `key` ([`StateProof::verify_count`]). Both use the look-up path of
    /// `key`, padded with zero bits.
    pub fn prove(&self, key: &StateKey) -> StateProof {
        let Some(root) = self.root_subtree() else {
            return StateProof::Empty;
        };
        let key = key.as_bytes();
        let steps = proof_steps(root, key, u16::MAX);
        StateProof::Path(StatePath { leaf: proof_leaf(root.closest_leaf(key)), steps })
    }

    /// Proves the complete list of entries whose keys begin with `prefix`
    /// ([`PrefixProof::verify`]).
    pub fn prove_prefix(&self, prefix: &StateKey) -> PrefixProof {
        let (Some(root), Some(subtree)) = (self.root_subtree(), self.prefix_subtree(prefix)) else {
            return PrefixProof::Nothing(self.prove(prefix));
        };
        let steps = proof_steps(root, prefix.as_bytes(), bit_length(prefix));
        PrefixProof::All { leaves: leaves(vec![subtree]).map(proof_leaf).collect(), steps }
    }

    /// Returns the subtree of all keys, if there are any.
    pub(super) fn root_subtree(&self) -> Option<Subtree<'_>> {
        self.root.as_ref().map(Node::subtree)
    }

    /// The subtree of all keys that begin with `prefix`, if there are any.
    fn prefix_subtree(&self, prefix: &StateKey) -> Option<Subtree<'_>> {
        let key = prefix.as_bytes();
        let node = self.root_subtree()?.descend(key, bit_length(prefix), |_, _| {});
        // The keys of this subtree share their first bits, but the descent skipped some of those
        // bits. Compare one key with the prefix.
        node.closest_leaf(key).key(&mut [0; _]).starts_with(key).then_some(node)
    }
}

impl fmt::Debug for Trie {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Trie({} keys, root {})", self.len(), self.root().short())
    }
}

fn unpack(leaf: Leaf<'_>) -> (StateKey, Entry) {
    (StateKey::from_validated_bytes(leaf.key(&mut [0; _])), leaf.entry())
}

fn proof_leaf(leaf: Leaf<'_>) -> StateLeaf {
    let (key, entry) = unpack(leaf);
    StateLeaf { key, entry }
}

/// Returns the proof steps for the branches before bit `until_bit` on the path of `key`.
fn proof_steps(root: Subtree<'_>, key: &[u8], until_bit: u16) -> Vec<Step> {
    let mut steps = Vec::new();
    root.descend(key, until_bit, |branch, direction| {
        let sibling = branch.child(1 - direction).hash();
        steps.push(Step { bit: branch.bit(), count: branch.count(), sibling });
    });
    steps
}

/// Returns the leaves of a stack of subtrees in key order; the leftmost subtree is on top.
fn leaves(mut pending: Vec<Subtree<'_>>) -> impl Iterator<Item = Leaf<'_>> {
    let spans = iter::from_fn(move || {
        loop {
            match pending.pop()? {
                Subtree::Packed(span) => return Some(span),
                branch => pending.extend([branch.child(1), branch.child(0)]),
            }
        }
    });
    spans.flat_map(|span| span.leaves())
}

/// Returns the stack of subtrees that hold the keys of `subtree` greater than `after`.
fn subtrees_after<'t>(subtree: Subtree<'t>, after: &[u8]) -> Vec<Subtree<'t>> {
    let mut pending = Vec::new();
    let differing_bit = first_difference(subtree.closest_leaf(after).key(&mut [0; _]), after);
    // Follow the path of `after` down to the first differing bit. Every right sibling on that path
    // holds only greater keys.
    let rest = subtree.descend(after, differing_bit.unwrap_or(u16::MAX), |branch, direction| {
        if direction == 0 {
            pending.push(branch.child(1));
        }
    });
    // At the differing bit, every key in `rest` has a 1 if `after` has a 0, and is then greater
    // than `after`. If no bit differs, `rest` is the leaf of `after` itself.
    if differing_bit.is_some_and(|differing_bit| bit_at(after, differing_bit) == 0) {
        pending.push(rest);
    }
    pending
}
