//! The information that a disclosure reveals.

use precinto_protocol::{
    commitment::{Disclosure, Record, RecordType, Secret},
    hash::Hash,
    log::node_hash,
};

use crate::samples::{CONTROL, record, schema, secret};

fn shown(disclosure: &Disclosure) -> Vec<&str> {
    disclosure.fields.iter().map(|shown| shown.field.pointer.as_str()).collect()
}

#[test]
fn chosen_fields_are_shown_and_no_others() {
    let record = record(CONTROL);
    let disclosure = record.disclose(&secret(), &["/goods/1", "/finding"]).unwrap();
    let goods = ["currency", "declared", "found", "item", "value"];
    let mut expected = vec!["/finding".to_owned()];
    expected.extend(goods.map(|name| format!("/goods/1/{name}")));
    assert_eq!(shown(&disclosure), expected);
    assert_eq!(disclosure.verify(&record.commit(&secret())), Ok(()));
    assert_eq!(Disclosure::decode(&disclosure.encode()), Ok(disclosure));
}

#[test]
fn a_missing_field_cannot_be_disclosed() {
    let refused = |pointers: &[&str]| {
        let error = record(CONTROL).disclose(&secret(), pointers).unwrap_err();
        error.0.into_iter().map(|it| (it.pointer, it.unfit.code())).collect::<Vec<_>>()
    };
    let missing = ["/find", "/goods/2"].map(|pointer| (pointer.into(), "missing"));
    assert_eq!(refused(&["/find", "/finding", "/goods/2"]), missing);
    assert_eq!(refused(&[]), [(String::new(), "empty")]);
}

#[test]
fn another_secret_schema_or_type_is_another_commitment() {
    let record = record(CONTROL);
    let schema = schema();
    let commitment = record.commit(&secret());
    let fields = record.fields().to_vec();
    let other = |record_type, schema| Record::new(record_type, schema, fields.clone()).unwrap();
    assert_eq!(other(RecordType::ControlResult, schema).commit(&secret()), commitment);
    assert_ne!(record.commit(&Secret::new([8; 32])), commitment);
    assert_ne!(other(RecordType::Aeo, schema).commit(&secret()), commitment);
    assert_ne!(other(RecordType::ControlResult, Hash::ZERO).commit(&secret()), commitment);
}

#[test]
fn every_size_of_record_can_be_shown_whole() {
    for count in [1, 2, 3, 4, 5, 8, 9, 60_u32] {
        let record = record(&format!("{:?}", (0..count).collect::<Vec<_>>()));
        let disclosure = record.disclose(&secret(), &[""]).unwrap();
        assert_eq!(disclosure.fields.len(), count as usize);
        assert_eq!(disclosure.leaves, count.next_power_of_two());
        assert_eq!(disclosure.verify(&record.commit(&secret())), Ok(()));
        // A disclosure of all leaves needs no sibling hashes.
        assert_eq!(disclosure.hashes.is_empty(), count.is_power_of_two());
    }
}

/// Recognizable padding would reveal the number of fields to the recipient of a disclosure.
#[test]
fn padding_differs_from_leaf_to_leaf_and_record_to_record() {
    let beside = |secret| record("[0,1,2,3,4]").disclose(secret, &["/4"]).unwrap().hashes;
    let secrets = [secret(), Secret::new([8; 32])];
    let one = beside(&secrets[0]);
    let another = beside(&secrets[1]);
    assert_eq!(one.len(), 3);
    assert_ne!(one[0], another[0]);
    assert_ne!(one[1], another[1]);
    assert_ne!(one[1], node_hash(&one[0], &one[0]));
}

#[test]
fn a_secret_is_not_printed() {
    assert_eq!(format!("{:?}", secret()), "Secret(hidden)");
}
