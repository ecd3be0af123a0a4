//! The training manifest of a model, and proofs that a record is or is not listed in it.
//!
//! A [`Manifest`] is a Merkle tree with the format of the ledger's state tree, but separate from
//! it. It maps each record's owner and id to a salted [`Leaf`]. The model card contains the tree's
//! root. A [`Trace`] combines a path in this tree with proofs of the model card and of the record.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{FileFormat, ProofBundle, ProofError};
use crate::{
    cbor,
    commitment::{RecordType, Value},
    hash::{Hash, tagged},
    identity::MemberId,
    records::RecordId,
    state::{Entry, StateKey, StateProof, Trie},
};

const FORMAT: FileFormat = FileFormat { label: "precinto/trace/1", tag: "precinto/trace" };

/// JSON pointer of the manifest's root in a model card.
pub const ROOT_POINTER: &str = "/manifest_root";

/// A version of a control result that a model was trained on.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct TrainingRecord {
    /// The member that owns the record.
    #[n(0)]
    pub owner: MemberId,
    /// Id of the record.
    #[n(1)]
    pub id: RecordId,
    /// Number of the version.
    #[n(2)]
    pub version: u32,
    /// Commitment of the version.
    #[n(3)]
    pub commitment: Hash,
}

/// All records that a model was trained on.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Manifest {
    /// Random secret from which the salts of the leaves are derived.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub seed: [u8; 32],
    /// The records, sorted by owner and id, each once.
    #[n(1)]
    pub records: Vec<TrainingRecord>,
}

/// The value of a record in the manifest's tree.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Leaf {
    /// Number of the version that was used.
    #[n(0)]
    pub version: u32,
    /// Commitment of that version.
    #[n(1)]
    pub commitment: Hash,
    /// Salt that keeps the holder of one proof from guessing the other leaves.
    #[n(2)]
    pub salt: Hash,
}

/// Inclusion or non-inclusion proof of one record in a manifest. Unrelated to a channel's members.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Membership {
    /// The member that owns the record.
    #[n(0)]
    pub owner: MemberId,
    /// Id of the record.
    #[n(1)]
    pub id: RecordId,
    /// Path to the record's key.
    #[n(2)]
    pub path: StateProof,
    /// The record's value; `None` if the manifest does not list the record.
    #[n(3)]
    pub leaf: Option<Leaf>,
}

/// A file that proves whether a control result is in the training set of a model.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Trace {
    /// Proof of the model's versions. It also discloses the manifest's root from the model card.
    #[n(0)]
    pub model: ProofBundle,
    /// Proof of the control result's versions.
    #[n(1)]
    pub record: ProofBundle,
    /// Proof that the manifest does or does not list the control result.
    #[n(2)]
    pub membership: Membership,
}

fn record_key(owner: &str, id: &RecordId) -> Option<StateKey> {
    StateKey::new(0).component(owner.as_bytes()).and_then(|key| key.component(&id.0)).ok()
}

impl Manifest {
    /// Returns the root of the tree; `None` unless the records are sorted and unique.
    pub fn root(&self) -> Option<Hash> {
        Some(self.build_tree()?.root())
    }

    /// Proves that a record is or is not listed. Returns `None` unless the records are sorted and
    /// unique.
    pub fn prove(&self, owner: &str, id: &RecordId) -> Option<Membership> {
        let path = self.build_tree()?.prove(&record_key(owner, id)?);
        let listed = self.records.iter().find(|record| record.owner == owner && record.id == *id);
        Some(Membership {
            owner: owner.into(),
            id: *id,
            path,
            leaf: listed.map(|record| self.leaf(record)),
        })
    }

    fn leaf(&self, record: &TrainingRecord) -> Leaf {
        let parts: [&[u8]; 3] = [&self.seed, &record.id.0, record.owner.as_bytes()];
        let salt = tagged("precinto/manifest-salt", &parts);
        Leaf { version: record.version, commitment: record.commitment, salt }
    }

    fn build_tree(&self) -> Option<Trie> {
        let entry = |record: &TrainingRecord| {
            Some((
                record_key(&record.owner, &record.id)?,
                Entry::plain(&cbor::encode(&self.leaf(record))),
            ))
        };
        let entries: Option<Vec<_>> = self.records.iter().map(entry).collect();
        Trie::from_sorted(entries?).ok()
    }
}

impl Membership {
    /// Checks the proof against the root of a manifest.
    ///
    /// # Errors
    /// [`ProofError::State`] if the path leads elsewhere; [`ProofError::Mismatch`] if the tree has
    /// another value than [`Membership::leaf`].
    pub fn verify(&self, root: &Hash) -> Result<(), ProofError> {
        let key = record_key(&self.owner, &self.id)
            .ok_or(ProofError::Mismatch("the record's owner is invalid"))?;
        let claimed = self.leaf.as_ref().map(|leaf| Entry::plain(&cbor::encode(leaf)));
        match self.path.verify_key(root, &key)? == claimed {
            true => Ok(()),
            false => Err(ProofError::Mismatch("the manifest contradicts the claimed record")),
        }
    }
}

impl Trace {
    /// Returns the content of a `.precinto` file.
    pub fn encode(&self) -> Vec<u8> {
        FORMAT.encode(self)
    }

    /// Reads a file without verifying it.
    ///
    /// # Errors
    /// As [`ProofBundle::decode`].
    pub fn decode(bytes: &[u8]) -> Result<Trace, ProofError> {
        FORMAT.decode(bytes)
    }

    /// Checks [`Trace::membership`] against the manifest root that the model card discloses. The
    /// caller must also verify both bundles, and compare the leaf with the record's versions.
    ///
    /// # Errors
    /// [`ProofError::Mismatch`] if no root is disclosed, and the errors of [`Membership::verify`].
    pub fn verify_membership(&self) -> Result<(), ProofError> {
        let card_disclosures = self
            .model
            .disclosure
            .iter()
            .filter(|disclosure| disclosure.record_type == RecordType::Model);
        let root =
            card_disclosures.flat_map(|it| &it.fields).find_map(|disclosed| {
                match &disclosed.field.value {
                    Value::Text(root) if disclosed.field.pointer == ROOT_POINTER => {
                        root.parse().ok()
                    }
                    _ => None,
                }
            });
        self.membership.verify(&root.ok_or(ProofError::Mismatch("no manifest is disclosed"))?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn manifest() -> Manifest {
        let record = |(owner, id): (&str, u8)| TrainingRecord {
            owner: owner.into(),
            id: RecordId([id; 16]),
            version: 1,
            commitment: Hash([id; 32]),
        };
        Manifest {
            seed: [7; 32],
            records: [("br", 9), ("br-rfb", 0), ("uy", 2)].map(record).into(),
        }
    }

    #[test]
    fn listed_and_unlisted_records_are_proven() {
        let manifest = manifest();
        let root = manifest.root().unwrap();
        for (owner, id, listed) in [("br", 9, true), ("uy", 2, true), ("uy", 9, false)] {
            let proof = manifest.prove(owner, &RecordId([id; 16])).unwrap();
            assert_eq!((proof.verify(&root), proof.leaf.is_some()), (Ok(()), listed));
        }
    }

    #[test]
    fn forged_membership_proofs_are_refused() {
        let manifest = manifest();
        let root = manifest.root().unwrap();
        let listed = manifest.prove("uy", &RecordId([2; 16])).unwrap();
        let unlisted = manifest.prove("uy", &RecordId([3; 16])).unwrap();
        let other_version = listed.leaf.clone().map(|leaf| Leaf { version: 2, ..leaf });
        for forged in [
            Membership { leaf: None, ..listed.clone() },
            Membership { leaf: other_version, ..listed.clone() },
            Membership { leaf: listed.leaf.clone(), ..unlisted.clone() },
            Membership { owner: "br".into(), id: RecordId([9; 16]), ..unlisted },
        ] {
            assert!(forged.verify(&root).is_err(), "{forged:?}");
        }
    }

    #[test]
    fn the_root_depends_on_the_seed_and_needs_sorted_records() {
        assert_ne!(Manifest { seed: [8; 32], ..manifest() }.root(), manifest().root());
        let mut with_duplicate = manifest();
        with_duplicate.records.push(with_duplicate.records[2].clone());
        assert_eq!(with_duplicate.root(), None);
    }
}
