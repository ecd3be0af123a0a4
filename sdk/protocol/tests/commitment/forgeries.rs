//! Forged disclosures, which verification must refuse.

use precinto_protocol::{
    commitment::{Disclosure, Field, RecordType, Value},
    hash::Hash,
    log::node_hash,
};

use crate::samples::{CONTROL, record, secret};

/// A disclosure that must be refused.
pub(crate) struct Forgery {
    pub(crate) why: &'static str,
    /// The commitment against which the forgery is verified.
    pub(crate) commitment: Hash,
    pub(crate) bytes: Vec<u8>,
    /// The expected error code.
    pub(crate) code: &'static str,
}

/// A description, the expected error code, and the function that alters a disclosure.
type Change = (&'static str, &'static str, fn(&mut Disclosure));

/// Alterations of a disclosure of four fields, which include `/finding` and `/goods/0/declared`.
const CHANGES: &[Change] = &[
    ("another value", "wrong-commitment", |it| {
        it.fields[0].field.value = Value::Text("conforming".into());
    }),
    ("another type of value", "wrong-commitment", |it| it.fields[0].field.value = Value::Null),
    ("another pointer", "wrong-commitment", |it| it.fields[0].field.pointer = "/finder".into()),
    ("another salt", "wrong-commitment", |it| it.fields[0].salt.0[0] ^= 1),
    ("another place", "wrong-commitment", |it| it.fields[0].index += 1),
    ("two fields with their values exchanged", "wrong-commitment", |it| {
        let value = it.fields[0].field.value.clone();
        it.fields[0].field.value = core::mem::replace(&mut it.fields[1].field.value, value);
    }),
    ("another record type", "wrong-commitment", |it| it.record_type = RecordType::Aeo),
    ("another schema", "wrong-commitment", |it| it.schema.0[31] ^= 1),
    ("another hash", "wrong-commitment", |it| it.hashes[0].0[0] ^= 1),
    ("hashes in another order", "wrong-commitment", |it| it.hashes.swap(0, 1)),
    ("a field left out", "impossible", |it| drop(it.fields.pop())),
    ("a hash too few", "impossible", |it| it.hashes.truncate(1)),
    ("a hash that is not needed", "impossible", |it| it.hashes.push(Hash::ZERO)),
    ("more leaves than there are", "impossible", |it| it.leaves *= 2),
    ("more leaves than there are, with a hash for them", "wrong-commitment", |it| {
        it.leaves *= 2;
        it.hashes.push(Hash::ZERO);
    }),
    ("a number of leaves that no record has", "impossible", |it| it.leaves -= 1),
    ("no leaves", "impossible", |it| it.leaves = 0),
    ("more leaves than any record has", "impossible", |it| it.leaves = 1 << 31),
    ("a place that is not in the tree", "impossible", |it| it.fields[3].index = it.leaves),
    ("nothing at all", "impossible", |it| it.fields.clear()),
    ("fields out of order", "impossible", |it| it.fields.swap(0, 1)),
    ("a field twice", "impossible", |it| it.fields.insert(1, it.fields[0].clone())),
    ("pointers out of order", "impossible", |it| {
        it.fields[1].field.pointer = "/a".into();
    }),
    ("a field within another", "impossible", |it| {
        it.fields[1].field.pointer = "/finding/0".into();
    }),
    ("no pointer", "impossible", |it| it.fields[0].field.pointer = "finding".into()),
    ("an integer that no record has", "impossible", |it| {
        it.fields[0].field.value = Value::Integer(1 << 53);
    }),
];

/// Returns the valid disclosure from which the forgeries are derived.
pub(crate) fn disclosure() -> Disclosure {
    let chosen = ["/finding", "/goods/0/declared", "/goods/0/found", "/seized"];
    record(CONTROL).disclose(&secret(), &chosen).unwrap()
}

pub(crate) fn forgeries() -> Vec<Forgery> {
    let commitment = record(CONTROL).commit(&secret());
    let forged = |why, code, bytes| Forgery { why, commitment, bytes, code };
    let mut forgeries = vec![Forgery {
        why: "of another record",
        commitment: record("[1]").commit(&secret()),
        bytes: disclosure().encode(),
        code: "wrong-commitment",
    }];
    for (why, code, change) in CHANGES {
        let mut changed = disclosure();
        change(&mut changed);
        forgeries.push(forged(why, *code, changed.encode()));
    }
    forgeries.push(forged("a node as a leaf", "wrong-commitment", node_as_leaf()));
    let bytes = disclosure().encode();
    forgeries.push(forged("empty", "malformed", vec![]));
    forgeries.push(forged("truncated", "malformed", bytes[..bytes.len() - 1].to_vec()));
    forgeries.push(forged("bytes follow it", "malformed", [&bytes[..], &[0]].concat()));
    let with = |old: &[u8], new: &[u8]| {
        let at = bytes.windows(old.len()).position(|window| window == old).unwrap();
        [&bytes[..at], new, &bytes[at + old.len()..]].concat()
    };
    let found = b"\x68/finding\x6bdiscrepancy";
    for (why, value) in [
        ("a float", &b"\xf9\x3c\x00"[..]),
        ("an integer in a longer form", b"\x18\x01"),
        ("bytes as a value", b"\x41\x00"),
        ("a list as a value", b"\x81\x01"),
        ("an indefinite list as a value", b"\x9f\xff"),
        ("no UTF-8", b"\x61\xff"),
    ] {
        let value = [&found[..9], value].concat();
        forgeries.push(forged(why, "malformed", with(found, &value)));
    }
    forgeries.push(forged("an unknown record type", "malformed", with(b"\x85\x01", b"\x85\x06")));
    forgeries
}

/// Forges a disclosure that presents the parent of two leaves as a leaf of a smaller tree.
fn node_as_leaf() -> Vec<u8> {
    let Disclosure { record_type, schema, leaves, mut fields, hashes } =
        record(CONTROL).disclose(&secret(), &["/finding"]).unwrap();
    let [shown] = &mut fields[..] else { panic!("one field") };
    // A leaf holds only a pointer and a value, so the node must be disguised as a field.
    let joined = node_hash(&shown.salt, &hashes[0]);
    shown.index /= 2;
    shown.field =
        Field { pointer: shown.field.pointer.clone(), value: Value::Text(joined.to_hex()) };
    let hashes = hashes[1..].to_vec();
    Disclosure { record_type, schema, leaves: leaves / 2, fields, hashes }.encode()
}

#[test]
fn each_is_refused_for_its_reason() {
    for Forgery { why, commitment, bytes, code } in forgeries() {
        let refused = Disclosure::decode(&bytes).and_then(|it| it.verify(&commitment));
        assert_eq!(refused.unwrap_err().code(), code, "{why}");
    }
}

#[test]
fn every_changed_byte_is_refused() {
    let commitment = record(CONTROL).commit(&secret());
    let bytes = disclosure().encode();
    Disclosure::decode(&bytes).unwrap().verify(&commitment).unwrap();
    for at in 0..bytes.len() {
        for flipped in [0x01, 0x20, 0x80, 0xff] {
            let mut changed = bytes.clone();
            changed[at] ^= flipped;
            let verified = Disclosure::decode(&changed).and_then(|it| it.verify(&commitment));
            assert!(verified.is_err(), "byte {at}, {flipped:#04x}");
        }
    }
}
