//! The JSON notation of CBOR, on the shared vectors and on random input.
#![allow(clippy::unwrap_used)]

use precinto_wire::notation::{from_json, key_from_json, key_to_json, to_json, to_line};
use serde_json::{Value, json};

const VECTORS: &str = include_str!("../../../schemas/vectors/notation.json");

fn cases(name: &str) -> Vec<Value> {
    serde_json::from_str::<Value>(VECTORS).unwrap()[name].as_array().unwrap().clone()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn bytes(value: &Value) -> Vec<u8> {
    hex::decode(text(value)).unwrap()
}

fn parse(json: &Value) -> Value {
    serde_json::from_str(text(json)).unwrap()
}

#[test]
fn values_convert_as_in_the_vectors() {
    for case in cases("values") {
        assert_eq!(to_json(&bytes(&case["cbor"])), parse(&case["json"]), "{case}");
    }
    for case in [cases("values"), cases("other_spellings")].concat() {
        assert_eq!(from_json(text(&case["json"])), Ok(bytes(&case["cbor"])), "{case}");
    }
    for case in cases("refused") {
        assert!(from_json(text(&case)).is_err(), "{case}");
    }
}

#[test]
fn keys_convert_as_in_the_vectors() {
    for case in cases("keys") {
        let components = Vec::from_iter(case["components"].as_array().unwrap().iter().map(bytes));
        assert_eq!(key_from_json(text(&case["json"])).unwrap(), components);
        assert_eq!(key_to_json(components), parse(&case["json"]));
    }
    for case in cases("refused_keys") {
        assert!(key_from_json(text(&case)).is_err(), "{case}");
    }
}

#[test]
fn sizes_are_limited() {
    let zeros = |count: usize| format!("[{}0]", "0,".repeat(count - 1));
    assert!(from_json(&zeros(99_999)).is_ok());
    assert!(from_json(&zeros(100_000)).is_err());
    assert!(from_json(&format!("{}0", " ".repeat(8 << 20))).is_err());
    assert!(to_json(&vec![0x81; 100_000])["$raw"].is_string());
}

#[test]
fn a_line_has_no_control_or_invisible_character() {
    let line = to_line(&json!("ñ\u{1b}\u{9b}\u{202e}\u{e0001}"));
    assert_eq!(line, r#""ñ\u001b\u009b\u202e\udb40\udc01""#);
}

#[test]
fn combined_and_damaged_values_convert_back_to_the_same_bytes() {
    let samples = Vec::from_iter(cases("values").iter().map(|it| bytes(&it["cbor"])));
    let mut seed = 1_u64;
    let mut random_below = |limit: usize| {
        seed = seed * 48_271 % 0x7fff_ffff;
        seed as usize % limit
    };
    let mut readable_count = 0;
    for _ in 0..5000 {
        let (header, item_count) = [(0xc1_u8, 1), (0x82, 2), (0xa1, 2), (0xa2, 4)][random_below(4)];
        let mut cbor = vec![header];
        for _ in 0..item_count {
            cbor.extend_from_slice(&samples[random_below(samples.len())]);
        }
        let position = random_below(2 * cbor.len());
        if let Some(byte) = cbor.get_mut(position) {
            *byte = random_below(256) as u8;
        }
        let value = to_json(&cbor);
        readable_count += usize::from(value.get("$raw").is_none());
        assert_eq!(from_json(&to_line(&value)), Ok(cbor), "{value}");
    }
    assert!(readable_count > 1000, "{readable_count}");
}
