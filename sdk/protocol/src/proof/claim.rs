//! Claims: the facts that a bundle proves about the log and the state.
//!
//! In this module, a *record* is a state key with its value, not a private record. The *head* is
//! the cosigned checkpoint against which a bundle's claims are verified.

use alloc::vec::Vec;

use minicbor::{Decode, Encode, bytes::ByteVec};

use super::{CheckSignature, Head, ProofError};
use crate::{
    cbor,
    checkpoint::Checkpoint,
    hash::Hash,
    identity::KeyId,
    leaf::{BlockLeaf, OutcomeLeaf},
    log::{Frontier, leaf_hash, verify_inclusion},
    state::{Entry, PrefixProof, RecordLogEntry, StateKey, StateLeaf, StateProof, Step, Trie},
    statement::Statement,
};

/// One fact that a bundle proves. CBOR `[0, [transaction]]` or `[1, [listing]]`.
#[expect(clippy::large_enum_variant, reason = "a bundle has few claims")]
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Claim {
    /// A transaction was executed, with this outcome.
    #[n(0)]
    Transaction(#[n(0)] TransactionClaim),
    /// The complete list of the records under a prefix.
    #[n(1)]
    Listing(#[n(0)] Listing),
}

/// Proof of a transaction's execution, author, time and outcome.
/// CBOR `[index, [hash, ...], outcome leaf, block or null, public key, statement]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct TransactionClaim {
    /// Index of the outcome leaf in the log.
    #[n(0)]
    pub index: u64,
    /// Inclusion path of the outcome leaf.
    #[n(1)]
    pub path: Vec<Hash>,
    /// The outcome leaf.
    #[n(2)]
    pub outcome: OutcomeLeaf,
    /// The block that executed the transaction; absent if it is the head's block.
    #[n(3)]
    pub block: Option<BlockInclusion>,
    /// The author's Ed25519 public key.
    #[cbor(n(4), with = "minicbor::bytes")]
    pub author: [u8; 32],
    /// The encoded statement.
    #[cbor(n(5), with = "minicbor::bytes")]
    pub statement: Vec<u8>,
}

/// A block leaf with its inclusion proof. CBOR `[index, [hash, ...], block leaf]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BlockInclusion {
    /// Index of the leaf in the log.
    #[n(0)]
    pub index: u64,
    /// Inclusion path of the leaf.
    #[n(1)]
    pub path: Vec<Hash>,
    /// The leaf.
    #[n(2)]
    pub leaf: BlockLeaf,
}

/// All records whose keys begin with a prefix. CBOR `[prefix, found]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Listing {
    /// The key prefix. A complete key matches itself and all keys that extend it.
    #[n(0)]
    pub prefix: StateKey,
    /// The matching records with their proof, or a proof that there are none.
    #[n(1)]
    pub found: Found,
}

/// The result of a listing, with its proof. CBOR `[0, [state proof]]` or
/// `[1, [[record, ...], [step, ...]]]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Found {
    /// No record has the prefix.
    #[n(0)]
    Nothing(#[n(0)] StateProof),
    /// At least one record has the prefix.
    #[n(1)]
    All {
        /// All matching records, in key order.
        #[n(0)]
        records: Vec<Record>,
        /// The branches above their subtree, root first.
        #[n(1)]
        steps: Vec<Step>,
    },
}

/// A state key with its value. CBOR `[key, value]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Record {
    /// The key.
    #[n(0)]
    pub key: StateKey,
    /// The value stored under the key.
    #[n(1)]
    pub value: RecordValue,
}

/// The value under a state key: a plain value or a record log. CBOR `[0, [bytes]]` or
/// `[1, [[entry, ...]]]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum RecordValue {
    /// A plain value.
    #[n(0)]
    Plain(#[n(0)] ByteVec),
    /// A record log: all of its entries, oldest first.
    #[n(1)]
    Log(#[n(0)] Vec<RecordLogEntry>),
}

/// The sort key of a claim within a bundle.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SortKey<'a> {
    Log(u64),
    State(&'a StateKey),
}

impl Claim {
    pub(super) fn sort_key(&self) -> SortKey<'_> {
        match self {
            Claim::Transaction(claim) => SortKey::Log(claim.index),
            Claim::Listing(listing) => SortKey::State(&listing.prefix),
        }
    }

    pub(super) fn verify(
        &self,
        head: &Head,
        checkpoint: &Checkpoint,
        check: CheckSignature<'_>,
    ) -> Result<(), ProofError> {
        match self {
            Claim::Transaction(claim) => claim.verify(head, checkpoint, check),
            Claim::Listing(listing) => listing.verify(&head.block.state_root),
        }
    }
}

impl TransactionClaim {
    /// Returns the block that executed the transaction. `head` is the head of the bundle that
    /// contains this claim.
    pub fn block<'a>(&'a self, head: &'a Head) -> &'a BlockLeaf {
        self.block.as_ref().map_or(&head.block, |block| &block.leaf)
    }

    fn verify(
        &self,
        head: &Head,
        checkpoint: &Checkpoint,
        check: CheckSignature<'_>,
    ) -> Result<(), ProofError> {
        let check_inclusion = |index, path: &[Hash], leaf: Vec<u8>| {
            verify_inclusion(&leaf_hash(&leaf), index, checkpoint.size, path, &checkpoint.root)
        };
        check_inclusion(self.index, &self.path, cbor::encode(&self.outcome))?;
        if let Some(block) = &self.block {
            if block.leaf.height == head.block.height {
                return Err(ProofError::Unneeded);
            }
            check_inclusion(block.index, &block.path, cbor::encode(&block.leaf))?;
        }
        if self.block(head).height != self.outcome.height {
            return Err(ProofError::Mismatch("the transaction was executed in a different block"));
        }
        self.verify_statement(check)
    }

    /// Checks that the statement is the one that was executed, signed by its author.
    fn verify_statement(&self, check: CheckSignature<'_>) -> Result<(), ProofError> {
        let statement = Statement::decode(&self.statement)
            .map_err(|_| ProofError::Mismatch("the statement is malformed"))?;
        if statement.id() != self.outcome.transaction {
            return Err(ProofError::Mismatch("the outcome belongs to a different statement"));
        }
        if KeyId::of(&self.author) != self.outcome.author {
            return Err(ProofError::Mismatch("the key is not the author's"));
        }
        if !statement.verify_with(&self.author, check) {
            return Err(ProofError::Mismatch("the author did not sign the statement"));
        }
        Ok(())
    }
}

impl Listing {
    /// Creates the listing of all keys of `trie` under `prefix`. `read` loads the value of each
    /// key.
    ///
    /// # Errors
    /// The errors of `read`.
    pub fn of<E>(
        trie: &Trie,
        prefix: StateKey,
        mut read: impl FnMut(&StateLeaf) -> Result<RecordValue, E>,
    ) -> Result<Listing, E> {
        let found = match trie.prove_prefix(&prefix) {
            PrefixProof::Nothing(proof) => Found::Nothing(proof),
            PrefixProof::All { leaves, steps } => {
                let read_record =
                    |leaf: StateLeaf| Ok(Record { value: read(&leaf)?, key: leaf.key });
                Found::All {
                    records: leaves.into_iter().map(read_record).collect::<Result<_, _>>()?,
                    steps,
                }
            }
        };
        Ok(Listing { prefix, found })
    }

    /// Returns all listed records, in key order; empty if no record has the prefix.
    pub fn records(&self) -> &[Record] {
        match &self.found {
            Found::Nothing(_) => &[],
            Found::All { records, .. } => records,
        }
    }

    fn verify(&self, state_root: &Hash) -> Result<(), ProofError> {
        let proof = match &self.found {
            Found::Nothing(proof) => PrefixProof::Nothing(proof.clone()),
            Found::All { records, steps } => PrefixProof::All {
                leaves: records.iter().map(Record::leaf).collect(),
                steps: steps.clone(),
            },
        };
        proof.verify(state_root, &self.prefix)?;
        Ok(())
    }
}

impl Record {
    fn leaf(&self) -> StateLeaf {
        StateLeaf { key: self.key.clone(), entry: self.value.entry() }
    }
}

impl RecordValue {
    /// Returns the entry with which the state tree commits to this value.
    pub fn entry(&self) -> Entry {
        match self {
            RecordValue::Plain(value) => Entry::plain(value),
            RecordValue::Log(entries) => {
                let mut log = Frontier::new();
                entries.iter().for_each(|entry| log.append(entry.leaf_hash()));
                Entry::record_log(&log)
            }
        }
    }
}
