//! Access reports: a node that holds copies of other members' records reports to each owner which
//! of them were read.
//!
//! Ledger time is divided into periods. After each period, a node creates a [`ReadingList`] for
//! every other member. The list holds the reads of that member's records at the node, and may be
//! empty. The node puts the lists into a Merkle tree, keyed by owner. This tree has the format of
//! the ledger's state tree, but is separate from it. The node notarizes the root ([`Reading`]),
//! then sends each owner its list with a proof ([`ToldList`]).
//!
//! The tree has one key for each owner, so a root commits to exactly one list per owner. Every
//! other member always has a list, and lists are salted, so neither the root nor another owner's
//! proof reveals whether anything was read.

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

/// Default length of a period: one hour. A channel can override it
/// ([`crate::registry::parameter::READING_PERIOD_MS`]).
pub const PERIOD_MS: u64 = 60 * 60 * 1000;

/// Arguments of the method `reading`: a node of the caller's member notarizes its access reports
/// for a period. The period must have ended, and its end must be later than the time of the node's
/// previous notarization.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Reading {
    /// The reporting node, as stated by its member.
    #[n(0)]
    pub node: NodeId,
    /// End of the period: ledger time, Unix time in milliseconds, a multiple of the period's
    /// length.
    #[n(1)]
    pub until_ms: u64,
    /// Root of the tree of lists.
    #[n(2)]
    pub root: Hash,
}

/// An access report. It lists the reads of one owner's records at one node, except those already
/// reported.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReadingList {
    /// Random salt, which prevents others from finding the list's content by guessing.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub salt: [u8; 32],
    /// The reads, sorted.
    #[n(1)]
    pub reads: Vec<Reads>,
}

/// The reads of one record by users with the same roles.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct Reads {
    /// The record's type.
    #[n(0)]
    pub record_type: RecordType,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
    /// The part of the record that was read.
    #[n(2)]
    pub content: Content,
    /// The readers' roles in their administration: sorted, unique. Empty for [training
    /// reads](Reads::training).
    #[n(3)]
    pub roles: Vec<Role>,
    /// The purposes that the agreement allowed at the time of the reads; empty if no agreement
    /// covered the record any longer.
    #[n(4)]
    pub purposes: Vec<Purpose>,
    /// Number of reads.
    #[n(5)]
    pub count: u32,
}

impl Reads {
    /// Creates the entry for a *training read*: one read of a control result to train a risk model.
    ///
    /// Software reads the record, not a person, so the read has no roles. The empty `roles` and the
    /// single purpose are all that marks a training read. There is no separate field for it, so
    /// nodes of every release can decode the report.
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
    /// The part of a record that was read.
    #[derive(PartialOrd, Ord)]
    pub enum Content {
        /// The document, or its shared fields.
        Document = 0, "document";
        /// A file attached to the record, such as an image.
        Attachment = 1, "file";
    }
}

/// An owner's access report, with the proof that a notarized root commits to it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ToldList {
    /// The encoded [`ReadingList`].
    #[cbor(n(0), with = "minicbor::bytes")]
    pub list: Vec<u8>,
    /// Proof of the owner's entry in the tree.
    #[n(1)]
    pub proof: StateProof,
}

impl ToldList {
    /// Verifies the proof for `owner` against `root` and decodes the list. Returns `None` if either
    /// step fails.
    pub fn open(&self, owner: &str, root: &Hash) -> Option<ReadingList> {
        let notarized_entry = self.proof.verify_key(root, &list_key(owner)?).ok()??;
        if notarized_entry != Entry::plain(&self.list) {
            return None;
        }
        cbor::decode(&self.list).ok()
    }
}

/// Builds the tree of a period's lists. Returns its root, and each owner's list with its proof.
///
/// # Panics
/// If an owner's id is too long to be a member id.
pub fn tell(lists: &BTreeMap<MemberId, ReadingList>) -> (Hash, Vec<(&MemberId, ToldList)>) {
    let key_of = |owner: &str| list_key(owner).expect("a member id fits in a state key");
    let encoded: Vec<_> = lists.iter().map(|(owner, list)| (owner, cbor::encode(list))).collect();
    let entries = encoded.iter().map(|(owner, list)| (key_of(owner), Entry::plain(list)));
    let tree = Trie::from_sorted(entries).expect("sorted owner ids yield sorted keys");
    let reports = encoded.into_iter().map(|(owner, list)| {
        let proof = tree.prove(&key_of(owner));
        (owner, ToldList { list, proof })
    });
    (tree.root(), reports.collect())
}

/// Returns the key of an owner's list. The contract id 0 is a placeholder, because this tree is not
/// part of the ledger's state.
fn list_key(owner: &str) -> Option<StateKey> {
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
    fn an_access_report_opens_only_for_its_owner_and_root() {
        let lists = lists();
        let (root, reports) = tell(&lists);
        for (owner, report) in &reports {
            assert_eq!(report.open(owner, &root).as_ref(), lists.get(*owner));
            assert_eq!(report.open(owner, &Hash([9; 32])), None);
            for other in lists.keys().filter(|it| it != owner) {
                assert_eq!(
                    report.open(other, &root),
                    None,
                    "{owner}'s report must not open for {other}"
                );
            }
        }
        assert_eq!(
            reports[0].1.open("pe-sunat", &root),
            None,
            "the tree has no list for this member"
        );
    }

    #[test]
    fn a_list_changed_after_notarization_fails_verification() {
        let before = lists();
        let (root, reports) = tell(&before);
        let understated_list = ReadingList { salt: [2; 32], reads: vec![reads(2)] };
        let changed = ToldList { list: cbor::encode(&understated_list), ..reports[1].1.clone() };
        assert_eq!(changed.open("br-rfb", &root), None);
        // The changed list also fails with a proof that was generated for it.
        let after = BTreeMap::from_iter(
            before.clone().into_iter().chain([("br-rfb".into(), understated_list)]),
        );
        let (other_root, reports) = tell(&after);
        assert!(reports[1].1.open("br-rfb", &other_root).is_some());
        assert_eq!(reports[1].1.open("br-rfb", &root), None);
    }
}
