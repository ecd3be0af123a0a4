//! The golden vectors that are stored in `schemas/vectors` for other implementations.
#![allow(clippy::disallowed_methods, reason = "a test may write files")]

use serde_json::Value;

const DIRECTORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../schemas/vectors/");

/// Asserts that `vectors` equal the content of `file`. If `UPDATE_VECTORS` is set, rewrites the
/// file.
pub(crate) fn assert_golden(file: &str, vectors: &Value) {
    let file = format!("{DIRECTORY}{file}");
    let text = serde_json::to_string_pretty(vectors).unwrap() + "\n";
    if std::env::var_os("UPDATE_VECTORS").is_some() {
        std::fs::write(&file, &text).unwrap();
    }
    let stored = std::fs::read_to_string(&file).unwrap_or_default();
    assert!(stored == text, "{file} differs: see the head of `vectors.rs`");
}
