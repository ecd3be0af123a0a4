//! Previews of the files of reference tables.

use precinto_decoder::Output;
use precinto_import::{Mapping, tables};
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
    routes::aeo::fields::{bounded, named},
};

/// The table version as which a file would be published.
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
}

/// Sends the first codes and the bad rows of a table, and returns the preview without rows.
pub(super) fn read(
    file: &[u8],
    mapping: &Mapping,
    form: Option<ImportTableForm>,
    output: &mut Output,
) -> Result<ImportPreviewAnswer, ApiError> {
    let form = form.ok_or_else(|| ApiError::field("table", "is required for a reference table"))?;
    if json!(mapping) != json!(Mapping::default()) {
        let rule = "is not supported for a reference table, which every node reads as it is";
        return Err(ApiError::field("mapping", rule));
    }
    let kind = named::<TableKind>("kind", &form.kind)?;
    let (name, label) = (bounded("name", &form.name)?, bounded("label", &form.label)?);
    let table = tables::read(file, kind, name, label)?;
    let mut answer = ImportPreviewAnswer::new(&table.head);
    for (line, codes) in &table.understood {
        // One cell can hold several codes.
        let understood = match codes.len() == table.columns.len() {
            true => table.columns.iter().cloned().zip(codes.iter().cloned()).collect(),
            false => [(table.columns.join(", "), codes.join(", "))].into(),
        };
        output.message(&Message::Codes(*line, understood));
    }
    send_errors(&table.errors, output);
    answer.total_rows = table.rows.into();
    answer.digest = Some(sha256(&[file]).to_hex());
    Ok(answer)
}
