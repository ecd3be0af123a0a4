//! The vectors that every implementation is tested with: `schemas/vectors/commitment.json`. After a
//! change of the format: `UPDATE_VECTORS=1 cargo test -p precinto-protocol --test commitment`.

use precinto_protocol::{
    cbor,
    commitment::{MAX_DEPTH, MAX_POINTER_BYTES, Value as Held},
};
use serde_json::{Value, json};

use crate::{
    forgeries::{Forgery, forgeries},
    golden::assert_golden,
    samples::{CONTROL, TRAPS, problems, record, schema, secret},
};

#[test]
fn the_vectors_are_those_of_this_implementation() {
    let records = [
        ("a control result", CONTROL, &["/finding", "/goods/0", "/remarks"][..]),
        ("what is read differently", TRAPS, &["/", "/a", "/a~1b", "/😁"]),
        ("a single value", " \"text\"\n", &[""]),
        ("nothing", "{}", &[""]),
        ("a full tree", "[true, false, null, -1]", &["/1", "/2"]),
    ];
    let records = records.map(|(name, document, chosen)| committed(name, document, chosen));
    assert_golden(
        "commitment.json",
        &json!({
            "record_type": 1,
            "schema": schema().to_hex(),
            "secret": hex::encode(secret().as_bytes()),
            "records": records,
            "refused_documents": refused_documents(),
            "refused_disclosures": refused_disclosures(),
        }),
    );
}

/// A record with its commitment, and a disclosure of the fields at or below the chosen pointers.
fn committed(name: &str, document: &str, chosen: &[&str]) -> Value {
    let record = record(document);
    let whole = record.disclose(&secret(), &[""]).unwrap();
    let disclosure = record.disclose(&secret(), chosen).unwrap();
    let field = |it: &precinto_protocol::commitment::DisclosedField| {
        json!({
            "pointer": it.field.pointer,
            "value": json_of(&it.field.value),
            "encoded": hex::encode(cbor::encode(&it.field.value)),
            "salt": it.salt.to_hex(),
        })
    };
    json!({
        "name": name,
        "document": document,
        "fields": whole.fields.iter().map(field).collect::<Vec<_>>(),
        "leaves": whole.leaves,
        "commitment": record.commit(&secret()).to_hex(),
        "chosen": chosen,
        "disclosure": hex::encode(disclosure.encode()),
        "shown": disclosure.fields.iter().map(|it| &it.field.pointer).collect::<Vec<_>>(),
    })
}

fn json_of(value: &Held) -> Value {
    match value {
        Held::Text(text) => json!(text),
        Held::Bool(truth) => json!(truth),
        Held::Null => Value::Null,
        Held::Integer(integer) => json!(integer),
        Held::EmptyList => json!([]),
        Held::EmptyObject => json!({}),
    }
}

fn refused_documents() -> Vec<Value> {
    let nested = format!("{}0{}", "[".repeat(MAX_DEPTH + 1), "]".repeat(MAX_DEPTH + 1));
    let long_name = format!("{{\"{}\": 1}}", "a".repeat(MAX_POINTER_BYTES));
    let documents = [
        ("decimals", r#"{ "a": 1.0, "b": [1e3, 0.5, -0.0, 1E400], "c": 1 }"#),
        (
            "integers that are too large",
            "[9007199254740992, -9007199254740992, 1000000000000000000000000]",
        ),
        (
            "names that are there twice",
            r#"{ "a": { "b": 1 }, "a": { "c": 2 }, "d": { "e": 1, "\u0065": 1 } }"#,
        ),
        (
            "half of a surrogate pair",
            r#"{ "a": "\ud800", "b": ["\udc00\ud800"], "c": { "\udfff": 1 } }"#,
        ),
        ("several things", r#"{ "a": 1.5, "b": { "c": 9007199254740993, "c": "\ud8ff" } }"#),
        ("nested too deep", &nested),
        ("a name that is too long", &long_name),
        ("no text", ""),
        ("a comma too many", "[1,]"),
        ("a word", r#"{ "a": NaN }"#),
        ("an infinite number", "[-Infinity]"),
        ("a number that begins with 0", "[01]"),
        ("a number that begins with a sign", "[+1]"),
        ("a name without quotes", "{ a: 1 }"),
        ("a line feed in a text", "[\"a\nb\"]"),
        ("an unknown escape", r#"["\x41"]"#),
        ("a byte order mark", "\u{feff}{}"),
        ("another kind of space", "[\u{a0}1]"),
        ("two documents", "{} {}"),
        ("a text without its end", "[\"a"),
    ];
    let vector = |(why, document): (&str, &str)| json!({ "why": why, "document": document, "problems": problems(document) });
    documents.map(vector).into()
}

fn refused_disclosures() -> Vec<Value> {
    let vector = |Forgery { why, commitment, bytes, code }| {
        json!({
            "why": why,
            "code": code,
            "commitment": commitment.to_hex(),
            "disclosure": hex::encode(bytes),
        })
    };
    forgeries().into_iter().map(vector).collect()
}
