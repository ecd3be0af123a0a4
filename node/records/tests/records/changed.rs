//! Valid records in which one value is replaced by an arbitrary other value.

use precinto_records::Schema;
use serde_json::{Value, json};

use crate::{
    checker,
    examples::{folder, texts},
    now_ms,
};

/// Adds the pointers to all values of a record.
fn collect(value: &Value, pointer: &str, found: &mut Vec<String>) {
    found.push(pointer.into());
    for (name, below) in value.as_object().into_iter().flatten() {
        collect(below, &format!("{pointer}/{name}"), found);
    }
    for (index, below) in value.as_array().into_iter().flatten().enumerate() {
        collect(below, &format!("{pointer}/{index}"), found);
    }
}

/// No value makes validation panic, and every record that passes has public facts and a reference.
#[test]
fn no_replaced_value_causes_a_panic() {
    let others =
        [json!(null), json!(-1), json!("ñandú 💥"), json!([]), json!([{}]), json!({"x": "y"})];
    let checker = checker();
    for record_type in Schema::ALL.iter().map(|schema| schema.record_type) {
        let schema = Schema::newest(record_type);
        for (name, text) in texts(&folder(record_type).join("good")) {
            let good: Value = serde_json::from_str(&text).unwrap();
            let mut pointers = Vec::new();
            collect(&good, "", &mut pointers);
            for (pointer, other) in
                pointers.iter().flat_map(|it| others.iter().map(move |o| (it, o)))
            {
                let mut changed = good.clone();
                *changed.pointer_mut(pointer).unwrap() = other.clone();
                let checked = checker.check(schema, changed.to_string().as_bytes(), now_ms());
                let Ok(record) = checked else { continue };
                let known = record.facts().is_some() && record.reference().is_some();
                assert!(known, "{name} {pointer} {other}");
            }
        }
    }
}
