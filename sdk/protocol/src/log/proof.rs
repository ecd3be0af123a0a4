//! Inclusion and consistency proofs (RFC 9162 sections 2.1.3 and 2.1.4).
//!
//! Here, a *node* is a node of the log's Merkle tree.

use alloc::vec::Vec;

use super::{empty_root, frontier::root_of, node_hash};
use crate::hash::Hash;

/// The reason why a proof could not be generated or was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum LogProofError {
    /// The index is not below the size, or the old size is above the new one.
    #[error("index or old size is outside the log")]
    OutOfRange,
    /// The lookup function did not return a required node.
    #[error("node {index} of level {level} is missing")]
    MissingNode {
        /// Height above the leaves.
        level: u8,
        /// Position within the level.
        index: u64,
    },
    /// The path has more or fewer hashes than the index and sizes require.
    #[error("the path has the wrong length")]
    WrongLength,
    /// The path leads to another root.
    #[error("the path leads to another root")]
    WrongRoot,
}

/// Returns the inclusion proof of leaf `index` in the log of `size` leaves, ordered from the leaf
/// upwards.
///
/// `read_node(level, index)` looks up complete nodes, as [`Frontier::append_with`](super::Frontier)
/// reported them.
///
/// # Errors
/// [`LogProofError::OutOfRange`] and [`LogProofError::MissingNode`].
pub fn inclusion_proof(
    index: u64,
    size: u64,
    mut read_node: impl FnMut(u8, u64) -> Option<Hash>,
) -> Result<Vec<Hash>, LogProofError> {
    if index >= size {
        return Err(LogProofError::OutOfRange);
    }
    let mut path = Vec::new();
    let mut start = 0;
    let mut end = size;
    while end - start > 1 {
        let middle = start + split_point(end - start);
        if index < middle {
            path.push(range_hash(middle, end, &mut read_node)?);
            end = middle;
        } else {
            path.push(range_hash(start, middle, &mut read_node)?);
            start = middle;
        }
    }
    path.reverse();
    Ok(path)
}

/// Returns the hashes of the complete subtrees of the log of `size` leaves, largest (leftmost)
/// first. [`root_of`] computes the root from them.
///
/// # Errors
/// [`LogProofError::MissingNode`].
pub fn subtrees(
    size: u64,
    mut read_node: impl FnMut(u8, u64) -> Option<Hash>,
) -> Result<Vec<Hash>, LogProofError> {
    range_subtrees(0, size, &mut read_node)
}

/// Returns the proof that the log of `old` leaves is a prefix of the log of `new` leaves. The proof
/// is empty if `old` is 0 or equals `new`.
///
/// # Errors
/// [`LogProofError::OutOfRange`] and [`LogProofError::MissingNode`].
pub fn consistency_proof(
    old: u64,
    new: u64,
    mut read_node: impl FnMut(u8, u64) -> Option<Hash>,
) -> Result<Vec<Hash>, LogProofError> {
    if old > new {
        return Err(LogProofError::OutOfRange);
    }
    let mut path = Vec::new();
    if old == 0 {
        return Ok(path);
    }
    let mut start = 0;
    let mut end = new;
    while end != old {
        let middle = start + split_point(end - start);
        if old <= middle {
            path.push(range_hash(middle, end, &mut read_node)?);
            end = middle;
        } else {
            path.push(range_hash(start, middle, &mut read_node)?);
            start = middle;
        }
    }
    // The walk ends at the last subtree of the old log. If that is the whole old log, the verifier
    // has its hash already.
    if start != 0 {
        path.push(range_hash(start, end, &mut read_node)?);
    }
    path.reverse();
    Ok(path)
}

/// Computes the root from an inclusion proof of leaf `index` in a log of `size` leaves.
///
/// # Errors
/// [`LogProofError::OutOfRange`] and [`LogProofError::WrongLength`].
pub fn root_from_inclusion(
    leaf: &Hash,
    index: u64,
    size: u64,
    proof: &[Hash],
) -> Result<Hash, LogProofError> {
    if index >= size {
        return Err(LogProofError::OutOfRange);
    }
    let mut cursor = PathCursor { position: index, last_position: size - 1 };
    let mut root = *leaf;
    for sibling in proof {
        root = match cursor.step()? {
            Side::Left => node_hash(sibling, &root),
            Side::Right => node_hash(&root, sibling),
        };
    }
    cursor.finish()?;
    Ok(root)
}

/// Checks that the leaf hash `leaf` is at position `index` in the log that has this `size` and
/// `root`.
///
/// # Errors
/// [`LogProofError::OutOfRange`], [`LogProofError::WrongLength`], [`LogProofError::WrongRoot`].
pub fn verify_inclusion(
    leaf: &Hash,
    index: u64,
    size: u64,
    proof: &[Hash],
    root: &Hash,
) -> Result<(), LogProofError> {
    expect_root(root_from_inclusion(leaf, index, size, proof)?, root)
}

/// Turns a consistency proof into the complete path that [`roots_from_consistency`] needs.
///
/// If `old` is a power of two, RFC 9162 omits the old root from the proof, because the verifier
/// already has it. This function prepends that root: evidence of a fork must state which old root
/// the new log contains.
pub fn consistency_path(old: u64, old_root: &Hash, proof: &[Hash]) -> Vec<Hash> {
    let first_hash = old.is_power_of_two().then_some(*old_root);
    first_hash.into_iter().chain(proof.iter().copied()).collect()
}

/// Computes the roots at the sizes `old` and `new` (`0 < old < new`) from a [`consistency_path`].
///
/// A path that leads to a signed new root also determines the old root that this log contains. If
/// the same signer signed a different root for the old size, that signer forked the log.
///
/// # Errors
/// [`LogProofError::OutOfRange`] and [`LogProofError::WrongLength`].
pub fn roots_from_consistency(
    old: u64,
    new: u64,
    path: &[Hash],
) -> Result<(Hash, Hash), LogProofError> {
    if old == 0 || old >= new {
        return Err(LogProofError::OutOfRange);
    }
    let (first_hash, path) = path.split_first().ok_or(LogProofError::WrongLength)?;
    // The path starts at the root of the old log's last complete subtree, not at a leaf.
    let skipped_levels = (old - 1).trailing_ones();
    let mut cursor = PathCursor {
        position: (old - 1) >> skipped_levels,
        last_position: (new - 1) >> skipped_levels,
    };
    let mut old_root = *first_hash;
    let mut new_root = *first_hash;
    for sibling in path {
        match cursor.step()? {
            Side::Left => {
                old_root = node_hash(sibling, &old_root);
                new_root = node_hash(sibling, &new_root);
            }
            // A right sibling covers only leaves that were appended after the old log.
            Side::Right => new_root = node_hash(&new_root, sibling),
        }
    }
    cursor.finish()?;
    Ok((old_root, new_root))
}

/// Checks that the old log (size `old`, root `old_root`) is a prefix of the new log (size `new`,
/// root `new_root`). The empty log is a prefix of every log.
///
/// # Errors
/// [`LogProofError::OutOfRange`], [`LogProofError::WrongLength`], [`LogProofError::WrongRoot`].
pub fn verify_consistency(
    old: u64,
    old_root: &Hash,
    new: u64,
    new_root: &Hash,
    proof: &[Hash],
) -> Result<(), LogProofError> {
    if old == 0 || old == new {
        if !proof.is_empty() {
            return Err(LogProofError::WrongLength);
        }
        let expected = if old == 0 { empty_root() } else { *new_root };
        return expect_root(expected, old_root);
    }
    let path = consistency_path(old, old_root, proof);
    let (computed_old_root, computed_new_root) = roots_from_consistency(old, new, &path)?;
    expect_root(computed_old_root, old_root)?;
    expect_root(computed_new_root, new_root)
}

/// Whether the next hash of a path is the left or the right sibling.
enum Side {
    Left,
    Right,
}

/// A position on the path from a node up to the root (RFC 9162 sections 2.1.3.2 and 2.1.4.2).
struct PathCursor {
    /// Position of the current node within its level.
    position: u64,
    /// Position of the level's last node.
    last_position: u64,
}

impl PathCursor {
    /// Moves up one level, and returns the side of the sibling. On the right edge, also skips the
    /// levels where the node has no sibling.
    fn step(&mut self) -> Result<Side, LogProofError> {
        if self.last_position == 0 {
            return Err(LogProofError::WrongLength);
        }
        let (side, levels) = if self.position & 1 == 1 || self.position == self.last_position {
            (Side::Left, self.position.trailing_zeros() + 1)
        } else {
            (Side::Right, 1)
        };
        // Shift in two steps, because `levels` can be 64 and a single shift would overflow. It
        // cannot exceed 64: trailing zeros are counted only for a non-zero position.
        self.position = self.position >> (levels - 1) >> 1;
        self.last_position = self.last_position >> (levels - 1) >> 1;
        Ok(side)
    }

    fn finish(self) -> Result<(), LogProofError> {
        if self.last_position == 0 { Ok(()) } else { Err(LogProofError::WrongLength) }
    }
}

fn expect_root(computed: Hash, expected: &Hash) -> Result<(), LogProofError> {
    if computed == *expected { Ok(()) } else { Err(LogProofError::WrongRoot) }
}

/// Returns the point at which RFC 6962 splits a tree: the largest power of two below `size`. `size`
/// must be at least 2.
fn split_point(size: u64) -> u64 {
    1 << (size - 1).ilog2()
}

/// Returns the root hash of the subtree with the leaves `start..end`. `start` must be a multiple of
/// the largest power of two that does not exceed `end - start`.
fn range_hash(
    start: u64,
    end: u64,
    read_node: &mut impl FnMut(u8, u64) -> Option<Hash>,
) -> Result<Hash, LogProofError> {
    Ok(root_of(&range_subtrees(start, end, read_node)?))
}

fn range_subtrees(
    mut start: u64,
    end: u64,
    read_node: &mut impl FnMut(u8, u64) -> Option<Hash>,
) -> Result<Vec<Hash>, LogProofError> {
    let mut subtrees = Vec::new();
    while start < end {
        let level = (end - start).ilog2() as u8;
        let index = start >> level;
        let hash = read_node(level, index).ok_or(LogProofError::MissingNode { level, index })?;
        subtrees.push(hash);
        start += 1 << level;
    }
    Ok(subtrees)
}
