//! Access reports: the notarized root, and the list that each owner receives.

use std::collections::BTreeMap;

use precinto_protocol::{
    agreements::{
        Purpose, Reading, ReadingList, Reads, ToldList,
        reading::{self, Content},
    },
    cbor,
    commitment::RecordType,
    identity::Role,
    records::RecordId,
};

use crate::{bytes, hash, vectors};

#[test]
fn lists_root_and_proofs_are_those_of_the_vectors() {
    let vectors = vectors!("reading");
    let result = Reads {
        record_type: RecordType::ControlResult,
        id: RecordId(std::array::from_fn(|at| at as u8)),
        content: Content::Document,
        roles: vec![Role::Officer, Role::Analyst],
        purposes: vec![Purpose::RiskModels],
        count: 3,
    };
    let images = Reads {
        record_type: RecordType::ReferenceData,
        id: RecordId([0xff; 16]),
        content: Content::Attachment,
        roles: vec![Role::Annotator],
        purposes: vec![],
        count: 300,
    };
    let list = |salt, reads| ReadingList { salt: [salt; 32], reads };
    let lists = BTreeMap::from([
        ("br".to_owned(), list(1, vec![])),
        ("br-rfb".to_owned(), list(2, vec![result, images])),
        ("uy-dna".to_owned(), list(3, vec![])),
    ]);
    let (root, told) = reading::tell(&lists);
    assert_eq!(root, hash(&vectors["root"]));
    let reading: Reading = cbor::decode(&bytes(&vectors["args"])).unwrap();
    assert_eq!(reading, Reading { node: 2, until_ms: 1_700_002_800_000, root });
    for (owner, told) in told {
        let expected: ToldList = cbor::decode(&bytes(&vectors["told"][owner])).unwrap();
        assert_eq!(told, expected);
        assert_eq!(expected.open(owner, &root).as_ref(), lists.get(owner));
    }
}

#[test]
fn a_training_read_has_no_role_and_only_that_purpose() {
    let training = Reads::training(RecordId([1; 16]));
    let by_person = Reads { roles: vec![Role::Analyst], ..training.clone() };
    let purposes = vec![Purpose::RiskModels, Purpose::JointOperation];
    let for_more = Reads { purposes, ..training.clone() };
    assert_eq!([training, by_person, for_more].map(|it| it.is_training()), [true, false, false]);
}
