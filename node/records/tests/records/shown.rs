//! Partial records that are built from disclosed fields.

use precinto_protocol::{
    commitment::{self, Field, Secret},
    hash::Hash,
};
use precinto_records::{Record, RecordType, Schema};
use serde_json::json;

/// All fields of a control result but one.
fn disclosure(schema: Hash) -> commitment::Disclosure {
    let text = |text: &str| commitment::Value::Text(text.into());
    let fields = [
        ("/controls", commitment::Value::EmptyList),
        ("/lines/0/hs", text("010121")),
        ("/lines/2/hs", text("020110")),
        ("/lines/10/hs", text("030211")),
        ("/lines/10/line", commitment::Value::Integer(11)),
        ("/result", text("A2")),
    ];
    let fields = fields.map(|(pointer, value)| Field { pointer: pointer.into(), value });
    let record = commitment::Record::new(RecordType::ControlResult, schema, fields.into());
    let record = record.expect("the fields are in order");
    record.show(&Secret::new([1; 32]), |field| field.pointer != "/lines/0/hs")
}

#[test]
fn the_given_fields_are_a_document_with_lists_in_order() {
    let schema = Schema::newest(RecordType::ControlResult);
    let shown = Record::from_disclosure(&disclosure(schema.hash())).unwrap();
    let expected = json!({
        "controls": [],
        "lines": [{ "hs": "020110" }, { "hs": "030211", "line": 11 }],
        "result": "A2",
    });
    assert_eq!((shown.value(), shown.schema()), (&expected, schema));
    let terms = shown.terms().into_sorted();
    assert!(terms.contains(&"hs:0201".to_owned()), "it is found by what is there: {terms:?}");
    assert!(!terms.contains(&"hs:0101".to_owned()), "{terms:?}");
}

#[test]
fn an_unknown_schema_yields_no_record() {
    assert_eq!(Record::from_disclosure(&disclosure(Hash::ZERO)), None);
}
