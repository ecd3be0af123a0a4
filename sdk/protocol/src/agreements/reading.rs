//! Who reads the records of others, as the nodes that have copies tell their owners.
//!
//! Ledger time is divided into periods. After each one, a node makes a [`ReadingList`] for every other member: what people read
//! there of that member's records, which may be nothing. The lists are the values of a state tree whose keys are the owners; the node
//! notarizes its root ([`Reading`]), and then gives every owner its own list with a proof ([`ToldList`]).
//!
//! The tree has one place for each owner, so that a root stands for one list and no other. It always has as many
//! places as there are other members, and lists are salted: neither the root nor another owner's proof tells whether anything was read.

use alloc::{collections::BTreeMap, vec::Vec};

use minicbor::{Decode, Encode};

use super::Purpose;
use crate::{
    cbor,
    commitment::RecordType,
    hash::Hash,
    identity::{MemberId, NodeId, Role},
    names::named,
    records::RecordId,
    state::{Entry, StateKey, StateProof, Trie},
};

/// How long a period is, unless the channel says otherwise ([`crate::registry::parameter::READING_PERIOD_MS`]): an hour.
pub const PERIOD_MS: u64 = 60 * 60 * 1000;

/// Method `reading`: arguments. A node of the caller's member has made its lists for a period, which is over, and after whose
/// beginning it notarized no others.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Reading {
    /// The node, as its member says.
    #[n(0)]
    pub node: NodeId,
    /// End of the period: ledger time, milliseconds since 1970, a multiple of the period's length.
    #[n(1)]
    pub until_ms: u64,
    /// Root of the tree of lists.
    #[n(2)]
    pub root: Hash,
}

/// What was read of one owner's records at a node, and in none of its lists before.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReadingList {
    /// Random, so that nobody else can find out what the list is by trying.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub salt: [u8; 32],
    /// Sorted.
    #[n(1)]
    pub reads: Vec<Reads>,
}

/// Reads of one record by people of the same roles.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct Reads {
    /// What the record is about.
    #[n(0)]
    pub record_type: RecordType,
    /// Its id.
    #[n(1)]
    pub id: RecordId,
    /// What of it was read.
    #[n(2)]
    pub content: Content,
    /// What the readers may do for their member: sorted, unique. Empty for [training reads](Reads::training).
    #[n(3)]
    pub roles: Vec<Role>,
    /// What the record could be used for then, by the agreement that covered it; nothing, if none did any more.
    #[n(4)]
    pub purposes: Vec<Purpose>,
    /// How often.
    #[n(5)]
    pub count: u32,
}

impl Reads {
    /// Returns one read of a control result for training a risk model.
    ///
    /// A program reads the record, not a person, so the read has no roles. This marker keeps the
    /// encoding that nodes of every release decode.
    pub fn training(id: RecordId) -> Reads {
        Reads {
            record_type: RecordType::ControlResult,
            id,
            content: Content::Document,
            roles: Vec::new(),
            purposes: [Purpose::RiskModels].into(),
            count: 1,
        }
    }

    /// Whether these are [training reads](Reads::training), of any type and content.
    pub fn is_training(&self) -> bool {
        self.roles.is_empty() && self.purposes == [Purpose::RiskModels]
    }
}

named! {
    /// What can be read of a record.
    #[derive(PartialOrd, Ord)]
    pub enum Content {
        /// The document, or the fields of it that are shared.
        Document = 0, "document";
        /// A file that belongs to it, such as an image.
        Attachment = 1, "file";
    }
}

/// An owner's list, and the proof that it is the one under a notarized root.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ToldList {
    /// The encoded [`ReadingList`].
    #[cbor(n(0), with = "minicbor::bytes")]
    pub list: Vec<u8>,
    /// What the tree has for the owner.
    #[n(1)]
    pub proof: StateProof,
}

impl ToldList {
    /// The list, if it is the one that the tree with this root has for `owner`.
    pub fn open(&self, owner: &str, root: &Hash) -> Option<ReadingList> {
        let notarized = self.proof.verify_key(root, &place(owner)?).ok()??;
        if notarized != Entry::plain(&self.list) {
            return None;
        }
        cbor::decode(&self.list).ok()
    }
}

/// The root over the lists of a period, and what each owner is told.
///
/// # Panics
/// If an owner's id is longer than those of members.
pub fn tell(lists: &BTreeMap<MemberId, ReadingList>) -> (Hash, Vec<(&MemberId, ToldList)>) {
    let places = |owner: &str| place(owner).expect("ids of members are short");
    let encoded: Vec<_> = lists.iter().map(|(owner, list)| (owner, cbor::encode(list))).collect();
    let entries = encoded.iter().map(|(owner, list)| (places(owner), Entry::plain(list)));
    let tree = Trie::from_sorted(entries).expect("keys are in the order of their components");
    let told = encoded.into_iter().map(|(owner, list)| {
        let proof = tree.prove(&places(owner));
        (owner, ToldList { list, proof })
    });
    (tree.root(), told.collect())
}

/// The key of an owner's list: it is of no contract.
fn place(owner: &str) -> Option<StateKey> {
    StateKey::new(0).component(owner.as_bytes()).ok()
}

#[cfg(test)]
mod tests {
    use alloc::vec;

    use super::*;

    fn reads(count: u32) -> Reads {
        Reads {
            record_type: RecordType::ControlResult,
            id: RecordId([7; 16]),
            content: Content::Document,
            roles: vec![Role::Analyst],
            purposes: vec![Purpose::RiskModels],
            count,
        }
    }

    fn lists() -> BTreeMap<MemberId, ReadingList> {
        let list = |salt, reads| ReadingList { salt: [salt; 32], reads };
        let owners = [
            ("br", list(1, vec![])),
            ("br-rfb", list(2, vec![reads(3)])),
            ("uy-dna", list(3, vec![])),
        ];
        owners.map(|(owner, list)| (owner.into(), list)).into()
    }

    #[test]
    fn every_owner_can_open_its_own_list_and_no_other_one_under_the_root() {
        let lists = lists();
        let (root, told) = tell(&lists);
        for (owner, told) in &told {
            assert_eq!(told.open(owner, &root).as_ref(), lists.get(*owner));
            assert_eq!(told.open(owner, &Hash([9; 32])), None);
            for other in lists.keys().filter(|it| it != owner) {
                assert_eq!(told.open(other, &root), None, "{owner}'s for {other}");
            }
        }
        assert_eq!(told[0].1.open("pe-sunat", &root), None, "who has no list is told none");
    }

    #[test]
    fn a_list_that_was_changed_afterwards_is_not_the_notarized_one() {
        let before = lists();
        let (root, told) = tell(&before);
        let fewer = ReadingList { salt: [2; 32], reads: vec![reads(2)] };
        let changed = ToldList { list: cbor::encode(&fewer), ..told[1].1.clone() };
        assert_eq!(changed.open("br-rfb", &root), None);
        // Nor with the proof that it would have had.
        let after =
            BTreeMap::from_iter(before.clone().into_iter().chain([("br-rfb".into(), fewer)]));
        let (other_root, told) = tell(&after);
        assert!(told[1].1.open("br-rfb", &other_root).is_some());
        assert_eq!(told[1].1.open("br-rfb", &root), None);
    }
}
