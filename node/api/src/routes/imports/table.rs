//! Previews of the files of reference tables.

use std::collections::BTreeSet;

use precinto_decoder::Output;
use precinto_import::{Mapping, Remedy, tables};
use precinto_ports::codes;
use precinto_protocol::{hash::sha256, tables::TableKind};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{
    answers::ImportPreviewAnswer,
    decoding::{Message, send_errors},
};
use crate::{
    error::ApiError,
    routes::common::fields::{check_text_length, parse_enum},
};

/// With at most this many bad rows, the response suggests the option `accept_rows` with their line
/// numbers, instead of `skip_bad`. This supports clients that do not know `skip_bad`.
const MAX_LISTED_BAD_ROWS: usize = 20;

/// The table version that publishing the file would create.
#[derive(Deserialize, ToSchema, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ImportTableForm {
    /// Kind of table, as in `POST /v1/tables`.
    #[schema(example = "codes")]
    kind: String,
    /// The table's name.
    #[schema(example = "locations")]
    name: String,
    /// Name that the table's maintainer uses for this version.
    #[schema(example = "2026-1")]
    label: String,
    /// Source and licence of the table; may be empty. The response returns this text with the
    /// file's layout added: the options needed to read the file. If this field is omitted, a file
    /// that needs such options is refused.
    source: Option<String>,
    /// Headings or numbers (from 1) of the code columns; for a correlation table, the older edition
    /// first. Default: detected.
    #[serde(default)]
    columns: Vec<String>,
    /// Whether the publisher accepts all bad rows. Such rows add no code to the table, and the
    /// layout records that.
    #[serde(default)]
    skip_bad: bool,
    /// Deprecated: use `skip_bad`. Lines of the bad rows that the publisher accepts.
    #[serde(default)]
    #[schema(deprecated)]
    accept_rows: Vec<u64>,
}

/// Sends a table's first rows of codes and its bad rows to `output`. Returns the preview without
/// rows.
pub(super) fn read(
    file: &[u8],
    mapping: &Mapping,
    form: Option<ImportTableForm>,
    output: &mut Output,
) -> Result<ImportPreviewAnswer, ApiError> {
    let form = form.ok_or_else(|| ApiError::field("table", "is required for a reference table"))?;
    let Mapping { encoding, separator, sheet, heading_row, .. } = mapping.clone();
    if json!(mapping)
        != json!(Mapping { encoding, separator, sheet, heading_row, ..Mapping::default() })
    {
        let rule =
            "of a reference table may have only `sheet`, `heading_row`, `encoding` and `separator`";
        return Err(ApiError::field("mapping", rule));
    }
    let kind = parse_enum::<TableKind>("kind", &form.kind)?;
    let name = check_text_length("name", &form.name)?;
    let label = check_text_length("label", &form.label)?;
    let choices = tables::Choices {
        options: mapping.options()?,
        columns: form.columns,
        skip_bad: form.skip_bad,
        accept_rows: form.accept_rows,
    };
    let publication = tables::prepare(file, (kind, name, label), &choices)?;
    let table = &publication.table;
    // The layout (the options needed to read the file) is published as part of `source`. If the
    // file needs a layout, refuse a client that sends no `source`, because the layout would be
    // lost.
    if form.source.is_none() && publication.needs_layout && table.errors.is_empty() {
        let hint =
            "Upgrade the client, or send `table.source` and publish the `source` of the response.";
        return Err(ApiError::new(codes::BAD_FILE, "the file must be published with its layout")
            .with_hint(hint));
    }
    let mut answer = ImportPreviewAnswer::new(&table.head);
    for (place, codes) in &table.preview_rows {
        // Pair each code with its column. One cell can hold several codes, so the counts may
        // differ; then show all codes together.
        let codes_by_column = match codes.len() == table.columns.len() {
            true => table.columns.iter().cloned().zip(codes.iter().cloned()).collect(),
            false => [(table.columns.join(", "), codes.join(", "))].into(),
        };
        output.send_message(&Message::Codes(*place, codes_by_column));
    }
    send_errors(&table.errors, output);
    if table.errors.is_empty() {
        answer.source = form.source.map(|it| publication.source(&it)).transpose()?;
    }
    let bad_lines: BTreeSet<u64> = table
        .skipped_bad_rows
        .iter()
        .map(|it| it.line)
        .chain(table.bad_lines.iter().copied())
        .collect();
    let with_line_numbers = |remedy| match bad_lines.len() {
        ..=MAX_LISTED_BAD_ROWS => {
            Remedy::new("accept_rows", &Vec::from_iter(bad_lines.iter().map(u64::to_string)))
        }
        _ => remedy,
    };
    answer.remedy = table.refusal().and_then(|it| it.remedy).map(|it| with_line_numbers(it).into());
    answer.total_rows = table.rows.into();
    answer.digest = Some(sha256(&[file]).to_hex());
    answer.notices = publication.notices.into_iter().map(Into::into).collect();
    Ok(answer)
}
