//! The state tree: every input of execution under one root, with proofs of presence, of absence and
//! of completeness.
//!
//! # Mental model
//! A [`Trie`] is a compressed binary (crit-bit) Merkle trie over [`StateKey`]s in byte order. A
//! branch stores the first bit at which the keys below it differ; their common bits are not stored.
//! The set of entries alone therefore determines the shape and the root, and *n* keys need *n*
//! leaves and *n* - 1 branches. An [`Entry`] is the digest stored under a key: that of a plain
//! value or of a *record log* (its length and RFC 6962 root, [`record_log_digest`]).
//!
//! ```text
//! leaf   = tagged("precinto/state-leaf",  kind u8, key length u16, key, digest)
//! branch = tagged("precinto/state-node",  bit index u16, leaf count u64, left, right)
//! empty  = tagged("precinto/state-empty")
//! ```
//! Integers are big-endian. Bit 0 is the most significant bit of the key's first byte. Bits past a
//! key's end are 0. This padding never makes two keys equal: if a key extends a shorter key, it
//! ends in the bytes `00 01`, so it has a 1 where the shorter key has only padding. The padding
//! also keeps the trie's order equal to byte order.
//!
//! # Why the proofs are sound
//! Every node computes the roots by execution, and several members attest them, so a malicious
//! *prover* must work with an honest root. By collision resistance and the domain tags, only the
//! real tree hashes to that root: a leaf cannot pass as a branch, and no bit index, count or child
//! can be changed.
//!
//! * *One key* ([`StateProof::verify_key`]). The verifier hashes from the proof's leaf up to the
//!   root. At each branch, the bit of the **queried** key decides between left and right; the
//!   prover never does. If the result is the root, the look-up of the queried key ends at the
//!   proof's leaf. A look-up ends at the key's own leaf if there is one, so a different key in that
//!   leaf proves absence. The leaf's key must agree with the queried key at the bit of every
//!   branch; the two may differ only in bits that the trie skips.
//! * *The number of keys under a prefix* ([`StateProof::verify_count`]). Keys with the prefix take
//!   its direction at every branch whose bit lies within the prefix, so all of them are below the
//!   first branch on the path whose bit is at or beyond the prefix's end (or are the leaf itself).
//!   All keys below that branch agree on all earlier bits, so the proof's one leaf decides for all
//!   of them. If the leaf has the prefix, they all do, and the result is the branch's leaf count.
//!   If the leaf differs from the prefix in a skipped bit, none does, and the result is 0.
//! * *All keys under a prefix* ([`PrefixProof::verify`]). The listed entries determine their
//!   subtree's hash. The verifier hashes from there up to the root. The bit of every branch on the
//!   way must lie within the prefix, and the prefix decides between left and right. If the result
//!   is the root, the subtree holds all keys with the prefix. Omitting, adding or changing a key
//!   would have given another hash.
//!
//! Bit indices must rise strictly along a path, which also bounds its length. Each true claim
//! has exactly one accepted proof.

mod key;
mod proof;
mod record;
mod trie;
mod update;

pub use key::{StateKey, StateKeyError, escape_component};
pub use proof::{PrefixProof, StateLeaf, StatePath, StateProof, StateProofError, Step};
pub use record::{RecordLogEntry, record_log_digest};
pub use trie::Trie;
pub use update::NotAscending;

use minicbor::{Decode, Encode};

use crate::{
    hash::{Hash, tagged},
    log::Frontier,
};

/// The kind of value stored under a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub enum EntryKind {
    /// A value that contracts may overwrite and remove.
    #[n(0)]
    Plain,
    /// A log that contracts may only append to.
    #[n(1)]
    RecordLog,
}

/// The state tree's digest of the value under a key. CBOR `[kind, digest]`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Entry {
    /// Plain value or record log.
    #[n(0)]
    pub kind: EntryKind,
    /// Digest of the value, or of the log's length and root.
    #[n(1)]
    pub digest: Hash,
}

impl Entry {
    /// The entry of a plain value: digest = tagged("precinto/state-value", value).
    pub fn plain(value: &[u8]) -> Entry {
        Entry { kind: EntryKind::Plain, digest: tagged("precinto/state-value", &[value]) }
    }

    /// Returns the entry of a record log, from the frontier over the log's entries.
    pub fn record_log(log: &Frontier) -> Entry {
        Entry { kind: EntryKind::RecordLog, digest: record_log_digest(log) }
    }
}

/// Root of the tree without keys.
fn empty_root() -> Hash {
    tagged("precinto/state-empty", &[])
}

fn leaf_hash(key: &[u8], entry: &Entry) -> Hash {
    let length = (key.len() as u16).to_be_bytes();
    let digest = entry.digest.as_bytes();
    tagged("precinto/state-leaf", &[&[entry.kind as u8], &length, key, digest])
}

fn branch_hash(bit: u16, count: u64, left: &Hash, right: &Hash) -> Hash {
    let bit = bit.to_be_bytes();
    let count = count.to_be_bytes();
    tagged("precinto/state-node", &[&bit, &count, left.as_bytes(), right.as_bytes()])
}

// The representation of a `Trie` in memory.
mod bucket;
mod builder;
mod node;
