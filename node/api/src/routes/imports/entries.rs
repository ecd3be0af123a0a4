//! Reads the entries of a file that lists operators, such as a manifest. The client then checks
//! the entries with `POST /v1/aeo/check`.

use std::collections::BTreeMap;

use precinto_decoder::Output;
use precinto_import::{
    Error, Mapping,
    entries::{PARTS, Party, Sheet},
};
use precinto_ports::codes;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{
    answers::ImportPreviewAnswer,
    decoding::Message,
    survey::{MAX_SAMPLE_CHARS, SAMPLES_PER_COLUMN},
};
use crate::{error::ApiError, routes::common::fields};

/// The field name under which the preview reports the main column: the column that the user chose,
/// or else the best match.
const MAIN_FIELD: &str = "entry";

/// A party of a manifest, such as the shipper.
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportPartyAnswer {
    /// Heading of the party's first column. To select this party, pass the heading as the request's
    /// `column`.
    column: String,
    /// The supply chain role that appears in the party's column headings.
    #[serde(skip_serializing_if = "Option::is_none")]
    role: Option<String>,
    /// Whether the rows describe this party.
    chosen: bool,
}

/// Sends the entries of a file to `output`, and returns the preview without rows.
pub(super) fn read(
    file: &[u8],
    mapping: &Mapping,
    (column, parts, role): (Option<&str>, &BTreeMap<String, String>, Option<&str>),
    output: &mut Output,
) -> Result<ImportPreviewAnswer, ApiError> {
    let Mapping { encoding, separator, sheet, .. } = mapping.clone();
    // Refuse a mapping that sets any option besides these three.
    if json!(mapping) != json!(Mapping { encoding, separator, sheet, ..Mapping::default() }) {
        let rule = "of entries may have only `sheet`, `encoding` and `separator`";
        return Err(ApiError::field("mapping", rule));
    }
    let sheet = Sheet::read(file, column, &mapping.options()?).map_err(to_api_error)?;
    let mut answer = ImportPreviewAnswer::new(&sheet.head);
    for (index, column) in answer.columns.iter_mut().enumerate() {
        let samples = sheet.values(index).take(SAMPLES_PER_COLUMN);
        column.samples = samples.map(|it| it.chars().take(MAX_SAMPLE_CHARS).collect()).collect();
    }
    let mut field_columns = Vec::new();
    let selection = sheet.entries(parts, fields::parse_optional_enum("role", role)?);
    let describe_party = |party: Party| ImportPartyAnswer {
        column: sheet.head.headings[party.column].clone(),
        role: party.role.map(|it| it.to_string()),
        chosen: selection.as_ref().is_ok_and(|selection| selection.party == Some(party)),
    };
    answer.parties = sheet.parties().into_iter().map(describe_party).collect();
    match selection {
        Ok(selection) => {
            answer.role = selection.role.map(|it| it.to_string());
            let headings = &sheet.head.headings;
            let unread = (0..headings.len())
                .filter(|index| selection.columns.iter().all(|(_, column)| column != index));
            answer.unread = unread.map(|index| headings[index].clone()).collect();
            let used_columns =
                [(MAIN_FIELD, selection.column)].into_iter().chain(selection.columns);
            field_columns.extend(
                used_columns.map(|(field, index)| (field.to_owned(), headings[index].clone())),
            );
            answer.notices = selection.notices.into_iter().map(Into::into).collect();
            answer.total_rows = selection.entries.len() as u64;
            selection.entries.into_iter().for_each(|it| output.send_message(&Message::Entry(it)));
        }
        Err(error) => answer.problem = Some(error.into()),
    }
    answer.set_fields(
        [MAIN_FIELD].into_iter().chain(PARTS).map(|it| (it.to_owned(), it == MAIN_FIELD)).collect(),
        field_columns,
    );
    Ok(answer)
}

fn to_api_error(error: Error) -> ApiError {
    match error.code {
        "too-many-entries" => {
            ApiError::new(codes::TOO_MANY_ITEMS, error.message).with_hint("Split the list.")
        }
        _ => error.into(),
    }
}
