//! Property tests with arbitrary records and selections of fields.

use precinto_protocol::commitment::{Disclosure, Record, RecordType, Secret, Unfit};
use proptest::prelude::*;
use serde_json::{Map, Number, Value};

use crate::samples::schema;

fn documents() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![
        Just(Value::Null),
        any::<bool>().prop_map(Value::Bool),
        (-(1_i64 << 53) + 1..1 << 53).prop_map(|integer| Value::Number(Number::from(integer))),
        any::<String>().prop_map(Value::String),
    ];
    let names = prop_oneof!["[a-c/~01]{0,3}", any::<String>()];
    leaf.prop_recursive(4, 60, 6, move |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..6).prop_map(Value::Array),
            prop::collection::btree_map(names.clone(), inner, 0..6)
                .prop_map(|members| Value::Object(Map::from_iter(members))),
        ]
    })
}

fn read(document: &Value) -> Record {
    Record::read(RecordType::Document, schema(), &document.to_string()).unwrap()
}

proptest! {
    #[test]
    fn any_choice_of_any_record_is_shown(
        document in documents(), secret: [u8; 32], choice in prop::collection::vec(any::<prop::sample::Index>(), 1..5),
    ) {
        let record = read(&document);
        let secret = Secret::new(secret);
        let pointer = |index: &prop::sample::Index| record.fields()[index.index(record.fields().len())].pointer.as_str();
        let mut pointers: Vec<&str> = choice.iter().map(pointer).collect();
        let disclosure = record.disclose(&secret, &pointers).unwrap();
        prop_assert_eq!(disclosure.verify(&record.commit(&secret)), Ok(()));
        prop_assert_eq!(Disclosure::decode(&disclosure.encode()), Ok(disclosure.clone()));
        let shown: Vec<&str> = disclosure.fields.iter().map(|it| it.field.pointer.as_str()).collect();
        pointers.sort_unstable();
        pointers.dedup();
        prop_assert_eq!(shown, pointers);
    }

    #[test]
    fn documents_that_differ_have_other_commitments(one in documents(), another in documents()) {
        let secret = Secret::new([1; 32]);
        let a = read(&one);
        let b = read(&another);
        prop_assert_eq!(a.fields() == b.fields(), a.commit(&secret) == b.commit(&secret));
    }

    /// On JSON-like texts, the parser agrees with serde_json, apart from the additional rules for
    /// records.
    #[test]
    fn invalid_json_is_never_accepted(text in r#"([\[\]{},:]|"[a\\"]?"?|-?[01]\.?|true|null| ){0,12}"#) {
        let json = serde_json::from_str::<Value>(&text).is_ok();
        match Record::read(RecordType::Document, schema(), &text) {
            Ok(_) => prop_assert!(json),
            Err(error) => {
                let syntax = matches!(error.0[0].unfit, Unfit::NotJson(_));
                prop_assert_eq!(json, !syntax);
            }
        }
    }

    #[test]
    fn no_bytes_crash_a_verifier(bytes: Vec<u8>) {
        let read = Disclosure::decode(&bytes);
        prop_assert!(read.and_then(|it| it.commitment()).is_err());
    }
}
