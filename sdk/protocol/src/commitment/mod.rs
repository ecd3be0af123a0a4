//! Commitments of records, and disclosures of some of their fields.
//!
//! # Mental model
//! A record is a JSON document that stays with its owner. The ledger stores only its commitment: 32
//! bytes that reveal nothing about the content. The document is flattened into [`Field`]s, each a
//! JSON pointer (RFC 6901) with its value. Each field gets a salt, derived from its pointer and the
//! owner's [`Secret`], and becomes a leaf of a Merkle tree.
//! ```text
//! secret --HMAC--> salts ─┐
//! document --> fields ────┴─> leaves --> root ─┬─> commitment
//!                         record type, schema ─┘
//! ```
//! * To prove a whole record, reveal the document and the secret: [`Record::commit`] must return
//!   the same commitment.
//! * To prove chosen fields, use a [`Disclosure`]: the fields, their salts, and the hashes that
//!   lead to the root.
//! * To erase a record, destroy the document and the secret. Nobody can then recover the content
//!   from the commitment, or test a guess against it.
//!
//! # What a disclosure reveals in addition to its fields
//! A disclosure reveals the number of fields, rounded up to a power of two: without the secret, the
//! padding leaves are indistinguishable from fields. It also reveals the index of each disclosed
//! field. Fields are sorted by pointer, so the index is the number of preceding fields, from which
//! a reader who knows the schema may infer which optional fields are present or how long a list is.
//! It reveals nothing else: without its salt, not even a field with two possible values can be
//! guessed from its hash.
//!
//! # Invariants
//! * A commitment binds exactly one set of fields, one record type and one schema. A list and an
//!   object with the names 0, 1, ... have the same fields; the schema distinguishes them.
//! * A secret is used for only one version of a record on one channel. Two commitments under the
//!   same secret would reveal which fields they have in common.
//!
//! The commitment scheme works on fields only. [`Record::read`] (feature `json`) derives them from
//! a document's text.

mod disclosure;
mod field;
#[cfg(feature = "json")]
mod json;
mod problem;
mod secret;

pub use disclosure::{DisclosedField, Disclosure, DisclosureError};
pub use field::{
    Field, MAX_DEPTH, MAX_FIELDS, MAX_INTEGER, MAX_POINTER_BYTES, MAX_RECORD_BYTES, MAX_TEXT_BYTES,
    Value,
};
pub use problem::{MAX_PROBLEMS, Problem, RecordError, Unfit};
pub use secret::Secret;

use alloc::vec::Vec;

use secret::Salts;

use crate::{
    hash::{Hash, tagged},
    log::{leaf_hash, node_hash},
    names::named,
};

named! {
    /// The type of a record.
    #[derive(PartialOrd, Ord)]
    pub enum RecordType {
        /// Details of an operator's authorization.
        Aeo = 0, "aeo";
        /// The findings of a customs control.
        ControlResult = 1, "control-result";
        /// Images or spectra for training, with their annotations.
        ReferenceData = 2, "reference-data";
        /// A table of codes.
        ReferenceTable = 3, "reference-table";
        /// A trade document.
        Document = 4, "document";
        /// A trained model.
        Model = 5, "model";
    }
}

/// A record as a validated set of fields, from which commitments and disclosures are computed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Record {
    record_type: RecordType,
    schema: Hash,
    fields: Vec<Field>,
}

impl Record {
    /// Creates a record from fields in any order. `schema` is the hash of the record's JSON Schema;
    /// this function does not validate the fields against it.
    ///
    /// # Errors
    /// [`RecordError`] with the validation errors.
    pub fn new(
        record_type: RecordType,
        schema: Hash,
        fields: Vec<Field>,
    ) -> Result<Record, RecordError> {
        Record::validate_and_build(record_type, schema, fields, Vec::new())
    }

    /// Like [`Record::new`], but also fails if `problems` already has entries.
    fn validate_and_build(
        record_type: RecordType,
        schema: Hash,
        mut fields: Vec<Field>,
        mut problems: Vec<Problem>,
    ) -> Result<Record, RecordError> {
        fields.sort_unstable_by(|a, b| a.pointer.cmp(&b.pointer));
        field::check(fields.iter(), &mut problems);
        RecordError::fail_if_any(problems)?;
        Ok(Record { record_type, schema, fields })
    }

    /// Returns the record's type.
    pub fn record_type(&self) -> RecordType {
        self.record_type
    }

    /// Returns the hash of the record's schema.
    pub fn schema(&self) -> Hash {
        self.schema
    }

    /// Returns the fields, sorted by the bytes of their pointers.
    pub fn fields(&self) -> &[Field] {
        &self.fields
    }

    /// Computes the record's commitment under `secret`.
    pub fn commit(&self, secret: &Secret) -> Hash {
        let mut level = self.leaves(&secret.salts());
        let leaf_count = level.len();
        while level.len() > 1 {
            level = hash_parent_level(&level);
        }
        commitment(self.record_type, &self.schema, leaf_count as u32, &level[0])
    }

    /// Returns the leaf hashes: first the fields, then padding leaves that hide the exact number of
    /// fields.
    fn leaves(&self, salts: &Salts) -> Vec<Hash> {
        let mut buffer = Vec::new();
        let fields = self
            .fields
            .iter()
            .map(|field| field.leaf(&salts.field_salt(&field.pointer), &mut buffer));
        let padding = (self.fields.len()..self.fields.len().next_power_of_two())
            .map(|index| salts.padding(index as u32));
        fields.chain(padding).map(|leaf| leaf_hash(leaf.as_bytes())).collect()
    }
}

/// Hashes each pair of nodes in `level` to compute the level above. The length of `level` must be a
/// power of two.
fn hash_parent_level(level: &[Hash]) -> Vec<Hash> {
    level.as_chunks().0.iter().map(|[left, right]| node_hash(left, right)).collect()
}

/// The commitment of a record whose tree has `leaf_count` leaves and this root.
fn commitment(record_type: RecordType, schema: &Hash, leaf_count: u32, root: &Hash) -> Hash {
    let parts =
        [&[record_type as u8][..], schema.as_bytes(), &leaf_count.to_be_bytes(), root.as_bytes()];
    tagged("precinto/record", &parts)
}
