//! Valid documents, and the validation errors of invalid ones.

use precinto_protocol::commitment::{
    Field, MAX_DEPTH, MAX_FIELDS, MAX_PROBLEMS, MAX_RECORD_BYTES, MAX_TEXT_BYTES, Record,
    RecordType, Unfit, Value,
};

use crate::samples::{CONTROL, TRAPS, problems, record, schema, secret};

fn field(pointer: &str, value: Value) -> Field {
    Field { pointer: pointer.into(), value }
}

/// Returns the codes of the validation errors of these fields.
fn refused(fields: Vec<Field>) -> Vec<&'static str> {
    let error = Record::new(RecordType::Aeo, schema(), fields).unwrap_err();
    error.0.iter().map(|problem| problem.unfit.code()).collect()
}

#[test]
fn how_a_document_is_written_does_not_matter() {
    let parsed: serde_json::Value = serde_json::from_str(CONTROL).unwrap();
    let compact = parsed.to_string();
    assert_ne!(compact, CONTROL);
    assert_eq!(record(&compact).commit(&secret()), record(CONTROL).commit(&secret()));
}

#[test]
fn every_field_is_found_at_its_pointer() {
    for document in [CONTROL, TRAPS] {
        let parsed: serde_json::Value = serde_json::from_str(document).unwrap();
        for Field { pointer, value } in record(document).fields() {
            let there = parsed.pointer(pointer).unwrap();
            match value {
                Value::Text(text) => assert_eq!(there, text),
                Value::Bool(truth) => assert_eq!(there, truth),
                Value::Null => assert!(there.is_null()),
                // serde_json takes -0 for a float.
                Value::Integer(0) => assert_eq!(there.as_f64(), Some(0.0)),
                Value::Integer(integer) => assert_eq!(there, integer),
                Value::EmptyList => assert_eq!(there, &serde_json::json!([])),
                Value::EmptyObject => assert_eq!(there, &serde_json::json!({})),
            }
        }
    }
}

#[test]
fn all_validation_errors_are_reported_together() {
    let document = r#"{ "value": 12.5, "weight": 1e3, "value": 3, "goods": [{ "id": 9007199254740992 }],
        "name": "\ud800", "a": { "x": 1 }, "a": { "y": 1 }, "\udc00": 1 }"#;
    let found = [
        ("", "half-character"),
        ("/a", "repeated"),
        ("/goods/0/id", "large-integer"),
        ("/name", "half-character"),
        ("/value", "decimal"),
        ("/value", "repeated"),
        ("/weight", "decimal"),
    ];
    assert_eq!(problems(document), found.map(|(pointer, code)| (pointer.into(), code)));
}

#[test]
fn a_message_has_a_pointer_and_a_hint_and_no_control_characters() {
    let error = Record::read(RecordType::Aeo, schema(), r#"{"a\u001b[2J": 1.0}"#).unwrap_err();
    let text = error.to_string();
    assert_eq!(
        text,
        r#""/a\u{1b}[2J": number has a fraction or an exponent: write decimals as strings, such as "12.50""#
    );
}

#[test]
fn oversized_input_is_refused_early() {
    let large = "[".repeat(MAX_RECORD_BYTES + 1);
    assert_eq!(problems(&large), [(String::new(), "large")]);
    let many = format!("[{}0]", "0,".repeat(MAX_FIELDS));
    assert_eq!(problems(&many), [(String::new(), "many-fields")]);
    assert_eq!(record(&many.replacen("0,", "", 1)).fields().len(), MAX_FIELDS);
    let long = |length| format!("{{\"a\":\"{}\"}}", "é".repeat(length));
    assert_eq!(problems(&long(MAX_TEXT_BYTES / 2 + 1)), [("/a".into(), "long-text")]);
    record(&long(MAX_TEXT_BYTES / 2));
}

#[test]
fn hostile_documents_end_in_a_refusal() {
    let nested = |depth| format!("{}0{}", "[".repeat(depth), "]".repeat(depth));
    record(&nested(MAX_DEPTH));
    assert_eq!(problems(&nested(MAX_DEPTH + 1)), [("/0".repeat(MAX_DEPTH + 1), "deep")]);
    assert_eq!(problems(&nested(MAX_RECORD_BYTES / 2)).len(), 1);
    assert_eq!(problems(&"[".repeat(MAX_RECORD_BYTES)).len(), 1);
    // Parsing must stop at an overlong name, or each field below it would copy the name into its
    // pointer.
    let fields = vec!["0"; 60_000].join(",");
    let long = format!("{{\"{}\":[{fields}]}}", "a".repeat(3_000_000));
    assert_eq!(problems(&long).len(), 1);
    assert_eq!(problems(&long)[0].0.len(), 512);
    let decimals = vec!["1.0"; 1_000_000].join(",");
    assert_eq!(problems(&format!("[{decimals}]")).len(), MAX_PROBLEMS);
}

#[test]
fn impossible_sets_of_fields_are_refused() {
    let text = |text: &str| Value::Text(text.into());
    assert_eq!(refused(vec![]), ["empty"]);
    assert_eq!(refused(vec![field("/a", Value::Null), field("/a", text("x"))]), ["repeated"]);
    let within = ["/a/b/c", "/a", "/ab", "/a-b", "/a-b-c"];
    assert_eq!(refused(within.map(|at| field(at, Value::Null)).into()), ["repeated"]);
    assert_eq!(refused(vec![field("", Value::Null), field("/a", Value::Null)]), ["repeated"]);
    for pointer in ["a", "#/a", "/~", "/~2", "/a~"] {
        assert_eq!(refused(vec![field(pointer, Value::Null)]), ["no-pointer"], "{pointer}");
    }
    let large = (0..100).map(|at| field(&format!("/{at}"), text(&"x".repeat(MAX_TEXT_BYTES))));
    assert_eq!(refused(large.collect()), ["large"]);
    assert_eq!(refused(vec![field("/a", Value::Integer(i64::MIN))]), ["large-integer"]);
}

#[test]
fn codes_are_stable() {
    assert_eq!(Unfit::Decimal.code(), "decimal");
    assert_eq!(problems("{,}")[0].1, "not-json");
}
