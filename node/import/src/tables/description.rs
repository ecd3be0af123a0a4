//! The `reference-table` record of a published version.

use precinto_protocol::tables::Publish;
use precinto_tabular::Format;
use serde_json::{Value, json};

use super::{Layout, Usage};

/// The text for a required field that the publication leaves empty.
const NOT_STATED: &str = "not stated";

/// Returns the document that describes a version. `bytes` is the size of its file. The format and
/// the columns come from `content`.
///
/// The record's schema is stricter than the rules for publishing. Texts and counts are therefore
/// fitted to its limits, and a file without headings is described as one column.
pub fn describe(publish: &Publish, bytes: u64, content: Option<&[u8]>) -> Value {
    let Publish { name, kind, edition } = publish;
    let split = Layout::split(&edition.source).ok();
    let source = split.as_ref().map_or(edition.source.as_str(), |(text, _)| text);
    let table = content
        .zip(split.as_ref())
        .and_then(|(it, (_, layout))| Usage::of(*kind, name).read(it, layout.as_ref()).ok());
    let media_type = match table.as_ref().map(|it| &it.head.format) {
        Some(Format::Delimited(_)) => "text/csv",
        Some(Format::Xlsx) => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
        Some(Format::Xls) => "application/vnd.ms-excel",
        Some(Format::Ods) => "application/vnd.oasis.opendocument.spreadsheet",
        Some(Format::Json) => "application/json",
        Some(Format::JsonLines) => "application/jsonl",
        Some(Format::Xml) | None => "application/octet-stream",
    };
    let mut headings = table.map(|it| it.head.headings).unwrap_or_default();
    headings.resize(headings.len().clamp(1, 100), String::new());
    let column = |it: &String| json!({ "name": to_reference(it), "description": text(it) });
    json!({
        "name": name,
        "kind": kind.name(),
        "version": to_reference(&edition.label),
        "title": format!("{name} {}", text(&edition.label)),
        "effective": edition.effective.to_string(),
        "file": { "sha256": edition.digest.to_hex(), "bytes": bytes, "media_type": media_type },
        "rows": edition.rows.clamp(1, 10_000_000),
        "columns": headings.iter().map(column).collect::<Vec<_>>(),
        "source": text(source),
        "licence": if source.is_empty() { NOT_STATED } else { "see source" },
    })
}

/// Fits a text to the schema's `text`: 1 to 500 visible characters.
fn text(written: &str) -> String {
    let visible = |it: char| if it.is_alphanumeric() || it.is_ascii_graphic() { it } else { ' ' };
    let text: String = written.chars().take(500).map(visible).collect();
    if text.trim().is_empty() { NOT_STATED.into() } else { text.trim().into() }
}

/// Fits a text to the schema's `to_reference`: 1 to 64 ASCII letters, digits and separators.
fn to_reference(written: &str) -> String {
    let fit = |it: char| if it.is_ascii_alphanumeric() || "./:-".contains(it) { it } else { '_' };
    text(written).chars().take(64).map(fit).collect()
}
