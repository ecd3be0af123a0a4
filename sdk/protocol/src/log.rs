//! The RFC 6962 / RFC 9162 Merkle tree: an append-only log with inclusion and consistency proofs.
//!
//! # Mental model
//! A writer needs only a [`Frontier`]: the roots of the complete subtrees that make up the log.
//! Each append completes some tree nodes. Storage persists these nodes by (level, index), and
//! [`inclusion_proof`] and [`consistency_proof`] read them back. Verifiers hold only roots.
//!
//! Node (level, index) covers the leaves `index << level .. (index + 1) << level`; level 0 is the
//! leaf hashes. Only complete nodes have an address; the incomplete nodes on the tree's right edge
//! change as the log grows, so they are recomputed when needed.
//!
//! # Invariants
//! * The same leaves in the same order give the same root everywhere.
//! * A verifier requires the exact path length that the index and sizes imply, so each proof has
//!   only one valid form.

mod frontier;
mod proof;

pub use frontier::{Frontier, MAX_TREE_SIZE, root_of};
pub use proof::{
    LogProofError, consistency_path, consistency_proof, inclusion_proof, root_from_inclusion,
    roots_from_consistency, subtrees, verify_consistency, verify_inclusion,
};

use crate::hash::{Hash, sha256};

/// Hash of a leaf's bytes: SHA-256(0x00, bytes) (RFC 6962 section 2.1).
pub fn leaf_hash(bytes: &[u8]) -> Hash {
    sha256(&[&[0x00], bytes])
}

/// Hash of an interior node: SHA-256(0x01, left, right) (RFC 6962 section 2.1).
pub fn node_hash(left: &Hash, right: &Hash) -> Hash {
    sha256(&[&[0x01], left.as_bytes(), right.as_bytes()])
}

/// Root of the log of no leaves: SHA-256 of the empty string (RFC 6962 section 2.1).
pub fn empty_root() -> Hash {
    sha256(&[])
}
