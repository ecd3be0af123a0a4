//! Selective disclosure: chosen fields of a record, with a proof that they belong to it.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{
    Field, MAX_FIELDS, Problem, Record, RecordError, RecordType, Secret, Unfit, commitment, field,
    hash_parent_level,
};
use crate::{
    cbor::{self, CborError},
    hash::Hash,
    log::{leaf_hash, node_hash},
};

/// Chosen fields of a record, with the hashes that tie them to its commitment.
/// CBOR `[record type, schema hash, leaf count, [field, ...], [hash, ...]]`.
///
/// The holder of a disclosure can derive a disclosure of fewer fields, but cannot add other fields.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Disclosure {
    /// The type of the record.
    #[n(0)]
    pub record_type: RecordType,
    /// Hash of the schema under which the owner declares the record valid.
    #[n(1)]
    pub schema: Hash,
    /// Number of leaves in the record's tree: the number of fields, rounded up to a power of two.
    #[n(2)]
    pub leaves: u32,
    /// The disclosed fields, ascending by index and by pointer.
    #[n(3)]
    pub fields: Vec<DisclosedField>,
    /// The sibling hashes that are needed, in addition to the fields, to compute the root. They are
    /// ordered by level from the leaves up, and from left to right within a level.
    #[n(4)]
    pub hashes: Vec<Hash>,
}

/// A disclosed field with its salt and its position in the tree. CBOR `[index, salt, field]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DisclosedField {
    /// Index of the field's leaf.
    #[n(0)]
    pub index: u32,
    /// The field's salt.
    #[n(1)]
    pub salt: Hash,
    /// The field's pointer and value.
    #[n(2)]
    pub field: Field,
}

/// The reason why a disclosure was refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DisclosureError {
    /// The disclosure belongs to another record or version, or was altered.
    #[error("the disclosure does not belong to the record on the ledger, or was altered")]
    WrongCommitment,
    /// The input is incomplete, or is not canonically encoded.
    #[error("the disclosure cannot be read: {0}")]
    Encoding(#[from] CborError),
    /// The tree or the fields are not those of any valid record.
    #[error("invalid disclosure: {0}")]
    Impossible(&'static str),
}

impl DisclosureError {
    /// Stable kebab-case code.
    pub fn code(&self) -> &'static str {
        match self {
            DisclosureError::WrongCommitment => "wrong-commitment",
            DisclosureError::Encoding(_) => "malformed",
            DisclosureError::Impossible(_) => "impossible",
        }
    }
}

impl Record {
    /// Creates a disclosure of the fields that are at or below any of `pointers`.
    ///
    /// # Errors
    /// [`Unfit::Missing`] for each pointer that matches no field, and [`Unfit::Empty`] if
    /// `pointers` is empty.
    pub fn disclose(&self, secret: &Secret, pointers: &[&str]) -> Result<Disclosure, RecordError> {
        let is_missing =
            |pointer: &&&str| !self.fields.iter().any(|field| field.is_within(pointer));
        let problem = |pointer: &&str| Problem::at(pointer, Unfit::Missing);
        let mut problems: Vec<_> = pointers.iter().filter(is_missing).map(problem).collect();
        problems.extend(pointers.is_empty().then_some(Problem::at("", Unfit::Empty)));
        RecordError::fail_if_any(problems)?;
        Ok(self.show(secret, |field| pointers.iter().any(|ancestor| field.is_within(ancestor))))
    }

    /// Creates a disclosure of the fields that `choose` accepts. A disclosure without any field
    /// fails verification.
    pub fn show(&self, secret: &Secret, choose: impl Fn(&Field) -> bool) -> Disclosure {
        let salts = secret.salts();
        let is_chosen = |(_, field): &(usize, &Field)| choose(field);
        let disclose_field = |(index, field): (usize, &Field)| DisclosedField {
            index: index as u32,
            salt: salts.field_salt(&field.pointer),
            field: field.clone(),
        };
        let fields: Vec<_> =
            self.fields.iter().enumerate().filter(is_chosen).map(disclose_field).collect();
        let leaves = self.leaves(&salts);
        Disclosure {
            record_type: self.record_type,
            schema: self.schema,
            leaves: leaves.len() as u32,
            hashes: sibling_hashes(
                leaves,
                fields.iter().map(|disclosed| disclosed.index as usize).collect(),
            ),
            fields,
        }
    }
}

/// Returns the sibling hashes needed to compute the root from the leaves at `known_indexes`, which
/// must be in ascending order.
fn sibling_hashes(mut level: Vec<Hash>, mut known_indexes: Vec<usize>) -> Vec<Hash> {
    let mut hashes = Vec::new();
    while level.len() > 1 {
        let lacks_sibling = |index: &&usize| known_indexes.binary_search(&(**index ^ 1)).is_err();
        hashes.extend(known_indexes.iter().filter(lacks_sibling).map(|index| level[index ^ 1]));
        known_indexes.iter_mut().for_each(|index| *index /= 2);
        known_indexes.dedup();
        level = hash_parent_level(&level);
    }
    hashes
}

impl Disclosure {
    /// Returns the deterministic encoding.
    pub fn encode(&self) -> Vec<u8> {
        cbor::encode(self)
    }

    /// Decodes a disclosure without verifying it.
    ///
    /// # Errors
    /// [`DisclosureError::Encoding`].
    pub fn decode(bytes: &[u8]) -> Result<Disclosure, DisclosureError> {
        Ok(cbor::decode(bytes)?)
    }

    /// Checks that the disclosure belongs to the record with this commitment.
    ///
    /// # Errors
    /// [`DisclosureError`].
    pub fn verify(&self, commitment: &Hash) -> Result<(), DisclosureError> {
        if self.commitment()? == *commitment {
            Ok(())
        } else {
            Err(DisclosureError::WrongCommitment)
        }
    }

    /// Computes the commitment of the record to which the disclosure belongs.
    ///
    /// # Errors
    /// [`DisclosureError::Impossible`] if no valid record can have this disclosure.
    pub fn commitment(&self) -> Result<Hash, DisclosureError> {
        let leaves = self.leaves;
        if !leaves.is_power_of_two() || leaves as usize > MAX_FIELDS {
            return Err(DisclosureError::Impossible("invalid number of leaves"));
        }
        let is_ascending =
            self.fields.is_sorted_by(|a, b| a.index < b.index && a.field.pointer < b.field.pointer);
        if !is_ascending || self.fields.last().is_none_or(|last| last.index >= leaves) {
            return Err(DisclosureError::Impossible(
                "fields are missing, out of order or out of range",
            ));
        }
        let mut problems = Vec::new();
        field::check(self.fields.iter().map(|disclosed| &disclosed.field), &mut problems);
        if !problems.is_empty() {
            return Err(DisclosureError::Impossible("a field is not allowed in a record"));
        }
        let root = self.root().ok_or(DisclosureError::Impossible("wrong number of hashes"))?;
        Ok(commitment(self.record_type, &self.schema, leaves, &root))
    }

    /// Returns a disclosure of only the chosen fields; `None` if no field is chosen, or this
    /// disclosure is malformed.
    pub fn narrowed(&self, choose: impl Fn(&Field) -> bool) -> Option<Disclosure> {
        let fields: Vec<_> = self.fields.iter().filter(|it| choose(&it.field)).cloned().collect();
        let mut known_indexes: Vec<u32> = fields.iter().map(|it| it.index).collect();
        let mut hashes = Vec::new();
        let mut indexed_level = 0;
        // Walk up the tree. Wherever the chosen fields determine only one child of a tree node, the
        // new disclosure needs the hash of the other child.
        self.compute_root(|level, parent, children| {
            if level > indexed_level {
                known_indexes.iter_mut().for_each(|index| *index /= 2);
                indexed_level = level;
            }
            match [0, 1].map(|side| known_indexes.binary_search(&(2 * parent + side)).is_ok()) {
                [true, false] => hashes.push(children[1]),
                [false, true] => hashes.push(children[0]),
                _ => {}
            }
        })?;
        (!fields.is_empty()).then_some(Disclosure { fields, hashes, ..*self })
    }

    /// Computes the root of the tree; `None` if the disclosure has too few or too many hashes.
    fn root(&self) -> Option<Hash> {
        self.compute_root(|_, _, _| {})
    }

    /// Computes the root, and calls `visit(level of the children, index, children)` for each
    /// interior node on the way.
    fn compute_root(&self, mut visit: impl FnMut(u32, u32, [Hash; 2])) -> Option<Hash> {
        let mut buffer = Vec::new();
        let leaf = |disclosed: &DisclosedField| {
            (
                disclosed.index,
                leaf_hash(disclosed.field.leaf(&disclosed.salt, &mut buffer).as_bytes()),
            )
        };
        let mut level: Vec<(u32, Hash)> = self.fields.iter().map(leaf).collect();
        let mut hashes = self.hashes.iter().copied();
        for height in 0..self.leaves.checked_ilog2()? {
            let mut parent_level = Vec::with_capacity(level.len());
            let mut nodes = level.into_iter().peekable();
            while let Some((index, hash)) = nodes.next() {
                let (left, right) = if index % 2 == 1 {
                    (hashes.next()?, hash)
                } else if let Some((_, right)) = nodes.next_if(|(next, _)| *next == index + 1) {
                    (hash, right)
                } else {
                    (hash, hashes.next()?)
                };
                visit(height, index / 2, [left, right]);
                parent_level.push((index / 2, node_hash(&left, &right)));
            }
            level = parent_level;
        }
        let (_, root) = level.first()?;
        hashes.next().is_none().then_some(*root)
    }
}
