//! Proofs against a state root, and their verification. The [parent module](super) explains why
//! they are sound.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{
    Entry, Trie, branch_hash, empty_root,
    key::{StateKey, bit_at, bit_length},
    leaf_hash,
};
use crate::hash::Hash;

/// A key with its entry. CBOR `[key, entry]`.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct StateLeaf {
    /// The key.
    #[n(0)]
    pub key: StateKey,
    /// The entry stored under the key.
    #[n(1)]
    pub entry: Entry,
}

/// One branch on a path. CBOR `[bit, count, sibling]`.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Step {
    /// The branch's bit index.
    #[n(0)]
    pub bit: u16,
    /// The branch's leaf count.
    #[n(1)]
    pub count: u64,
    /// Hash of the child that is not on the path.
    #[n(2)]
    pub sibling: Hash,
}

/// A leaf and the branches above it, from the root down. CBOR `[leaf, [step, ...]]`.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct StatePath {
    /// The leaf at which the look-up ends.
    #[n(0)]
    pub leaf: StateLeaf,
    /// The branches, root first.
    #[n(1)]
    pub steps: Vec<Step>,
}

/// Proof of a key's entry, of a key's absence, or of the number of keys with a prefix. CBOR
/// `[0, []]` or `[1, [path]]`.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub enum StateProof {
    /// The tree has no keys.
    #[n(0)]
    Empty,
    /// The path that a look-up of the key takes from the root to a leaf. Bits past the end of the
    /// key count as 0.
    #[n(1)]
    Path(#[n(0)] StatePath),
}

/// Proof of all entries whose keys have a prefix. CBOR `[0, [proof]]` or
/// `[1, [[leaf, ...], [step, ...]]]`.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub enum PrefixProof {
    /// No key has the prefix. The inner proof shows that the number of such keys is 0.
    #[n(0)]
    Nothing(#[n(0)] StateProof),
    /// At least one key has the prefix.
    #[n(1)]
    All {
        /// All matching leaves, in key order.
        #[n(0)]
        leaves: Vec<StateLeaf>,
        /// The branches above their subtree, root first.
        #[n(1)]
        steps: Vec<Step>,
    },
}

/// The reason why a state proof was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum StateProofError {
    /// The proof leads to a different root.
    #[error("the proof leads to another root")]
    WrongRoot,
    /// The bit indices do not increase from the root down, or a step of a prefix proof is beyond
    /// the end of the prefix.
    #[error("the bit indices of the path are not ascending, or reach beyond the prefix")]
    BadBits,
    /// The proof's leaf is not on the look-up path of the queried key.
    #[error("the proof's leaf is not on the key's lookup path")]
    WrongDirection,
    /// The list of leaves is empty or out of order, or contains a key without the prefix.
    #[error("the key list is empty, out of order, or has a key without the prefix")]
    BadListing,
    /// Keys with the prefix exist, but the proof claims there are none.
    #[error("keys with the prefix exist, although the proof lists none")]
    NotEmpty,
}

impl StateProof {
    /// Verifies the proof against `root`, and returns the entry of `key`; `None` means proven
    /// absence.
    ///
    /// # Errors
    /// [`StateProofError`] if the proof is not valid for this key and root.
    pub fn verify_key(
        &self,
        root: &Hash,
        key: &StateKey,
    ) -> Result<Option<Entry>, StateProofError> {
        let path = self.verify_path(root, key)?;
        Ok(path.filter(|path| path.leaf.key == *key).map(|path| path.leaf.entry))
    }

    /// Verifies the proof against `root`, and returns the number of keys that begin with `prefix`.
    ///
    /// # Errors
    /// [`StateProofError`] if the proof is not valid for this prefix and root.
    pub fn verify_count(&self, root: &Hash, prefix: &StateKey) -> Result<u64, StateProofError> {
        let Some(path) = self.verify_path(root, prefix)? else {
            return Ok(0);
        };
        if !prefix.is_prefix_of(&path.leaf.key) {
            return Ok(0);
        }
        // The first branch past the prefix's last bit holds all keys with the prefix. Without such
        // a branch, only the leaf has the prefix.
        let subtree = path.steps.iter().find(|step| step.bit >= bit_length(prefix));
        Ok(subtree.map_or(1, |branch| branch.count))
    }

    /// Checks that the proof is the look-up path of `key` in the tree with this `root`. Bits past
    /// the end of the key count as 0. Returns the path, or `None` if the tree is empty.
    fn verify_path(
        &self,
        root: &Hash,
        key: &StateKey,
    ) -> Result<Option<&StatePath>, StateProofError> {
        let StateProof::Path(path) = self else {
            return if *root == empty_root() { Ok(None) } else { Err(StateProofError::WrongRoot) };
        };
        let leaf_key = path.leaf.key.as_bytes();
        if path
            .steps
            .iter()
            .any(|step| bit_at(leaf_key, step.bit) != bit_at(key.as_bytes(), step.bit))
        {
            return Err(StateProofError::WrongDirection);
        }
        verify_steps(leaf_hash(leaf_key, &path.leaf.entry), &path.steps, key, root)?;
        Ok(Some(path))
    }
}

impl PrefixProof {
    /// Verifies the proof against `root`, and returns all entries whose keys begin with `prefix`,
    /// in key order.
    ///
    /// # Errors
    /// [`StateProofError`] if the proof is not valid for this prefix and root.
    pub fn verify(&self, root: &Hash, prefix: &StateKey) -> Result<&[StateLeaf], StateProofError> {
        let (leaves, steps) = match self {
            PrefixProof::Nothing(proof) => {
                return match proof.verify_count(root, prefix)? {
                    0 => Ok(&[]),
                    _ => Err(StateProofError::NotEmpty),
                };
            }
            PrefixProof::All { leaves, steps } => (leaves, steps),
        };
        if leaves.is_empty() || leaves.iter().any(|leaf| !prefix.is_prefix_of(&leaf.key)) {
            return Err(StateProofError::BadListing);
        }
        if steps.iter().any(|step| step.bit >= bit_length(prefix)) {
            return Err(StateProofError::BadBits);
        }
        let subtree = Trie::from_sorted(leaves.iter().map(|leaf| (&leaf.key, leaf.entry)))
            .map_err(|_| StateProofError::BadListing)?;
        verify_steps(subtree.root(), steps, prefix, root)?;
        Ok(leaves)
    }
}

/// Starts from `subtree_hash`, hashes upwards through `steps`, and compares the result
/// with `root`. At each step, the bit of `key` decides on which side the sibling is.
fn verify_steps(
    subtree_hash: Hash,
    steps: &[Step],
    key: &StateKey,
    root: &Hash,
) -> Result<(), StateProofError> {
    if !steps.is_sorted_by(|above, below| above.bit < below.bit) {
        return Err(StateProofError::BadBits);
    }
    let computed_root = steps.iter().rev().fold(subtree_hash, |hash, step| {
        let (left, right) = match bit_at(key.as_bytes(), step.bit) {
            0 => (hash, step.sibling),
            _ => (step.sibling, hash),
        };
        branch_hash(step.bit, step.count, &left, &right)
    });
    if computed_root == *root { Ok(()) } else { Err(StateProofError::WrongRoot) }
}
