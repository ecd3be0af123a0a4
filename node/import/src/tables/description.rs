//! The `reference-table` record of a published version.

use precinto_protocol::tables::Publish;
use precinto_tabular::Format;
use serde_json::{Value, json};

use super::{Layout, Usage};

/// The text for a required field that the publication leaves empty.
const NOT_STATED: &str = "not stated";

/// Returns the document that describes a version. `size_bytes` is the size of its file. The
/// format and the columns come from `content`.
///
/// The record's schema is stricter than the rules for publishing. Texts and counts are therefore
/// fitted to its limits, and a file without headings is described as one column.
pub fn describe(publish: &Publish, size_bytes: u64, content: Option<&[u8]>) -> Value {
    let Publish { name, kind, edition } = publish;
    // `edition.source` holds the text that names the source, and optionally the file's layout.
    let source_and_layout = Layout::split(&edition.source).ok();
    let source = source_and_layout.as_ref().map_or(edition.source.as_str(), |(text, _)| text);
    let table = content
        .zip(source_and_layout.as_ref())
        .and_then(|(bytes, (_, layout))| Usage::of(*kind, name).read(bytes, layout.as_ref()).ok());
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
    let column = |heading: &String| json!({ "name": to_reference(heading), "description": to_text(heading) });
    json!({
        "name": name,
        "kind": kind.name(),
        "version": to_reference(&edition.label),
        "title": format!("{name} {}", to_text(&edition.label)),
        "effective": edition.effective.to_string(),
        "file": { "sha256": edition.digest.to_hex(), "bytes": size_bytes, "media_type": media_type },
        "rows": edition.rows.clamp(1, 10_000_000),
        "columns": headings.iter().map(column).collect::<Vec<_>>(),
        "source": to_text(source),
        "licence": if source.is_empty() { NOT_STATED } else { "see source" },
    })
}

/// Fits a text to the schema's `text`: 1 to 500 visible characters.
fn to_text(input: &str) -> String {
    let blank_if_invisible =
        |it: char| if it.is_alphanumeric() || it.is_ascii_graphic() { it } else { ' ' };
    let text: String = input.chars().take(500).map(blank_if_invisible).collect();
    if text.trim().is_empty() { NOT_STATED.into() } else { text.trim().into() }
}

/// Fits a text to the schema's `reference`: 1 to 64 ASCII letters, digits and separators.
fn to_reference(input: &str) -> String {
    let replace_if_invalid =
        |it: char| if it.is_ascii_alphanumeric() || "./:-".contains(it) { it } else { '_' };
    to_text(input).chars().take(64).map(replace_if_invalid).collect()
}
