//! Reads the entries of a list of operators. The client then sends them to the list check.

use std::collections::BTreeMap;

use precinto_decoder::Output;
use precinto_import::{
    Error, Mapping,
    entries::{PARTS, Party, Sheet},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{
    answers::ImportPreviewAnswer,
    decoding::Message,
    survey::{SAMPLE_LENGTH, SAMPLES},
};
use crate::{codes, error::ApiError, routes::common::fields};

/// The field name under which the preview reports the main column: the column that the user chose,
/// or else the best match.
const FIELD: &str = "entry";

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

/// Sends the entries of a file, and returns the preview without rows.
pub(super) fn read(
    file: &[u8],
    mapping: &Mapping,
    (column, parts, role): (Option<&str>, &BTreeMap<String, String>, Option<&str>),
    output: &mut Output,
) -> Result<ImportPreviewAnswer, ApiError> {
    let Mapping { encoding, separator, sheet, .. } = mapping.clone();
    if json!(mapping) != json!(Mapping { encoding, separator, sheet, ..Mapping::default() }) {
        let rule = "of entries may have only `sheet`, `encoding` and `separator`";
        return Err(ApiError::field("mapping", rule));
    }
    let sheet = Sheet::read(file, column, &mapping.options()?).map_err(refusal)?;
    let mut answer = ImportPreviewAnswer::new(&sheet.head);
    for (index, column) in answer.columns.iter_mut().enumerate() {
        let samples = sheet.values(index).take(SAMPLES);
        column.samples = samples.map(|it| it.chars().take(SAMPLE_LENGTH).collect()).collect();
    }
    let mut field_columns = Vec::new();
    let found = sheet.entries(parts, fields::optional("role", role)?);
    let describe_party = |party: Party| ImportPartyAnswer {
        column: sheet.head.headings[party.column].clone(),
        role: party.role.map(|it| it.to_string()),
        chosen: found.as_ref().is_ok_and(|found| found.party == Some(party)),
    };
    answer.parties = sheet.parties().into_iter().map(describe_party).collect();
    match found {
        Ok(found) => {
            answer.role = found.role.map(|it| it.to_string());
            let headings = &sheet.head.headings;
            let unread =
                (0..headings.len()).filter(|index| found.columns.iter().all(|it| it.1 != *index));
            answer.unread = unread.map(|index| headings[index].clone()).collect();
            let read = [(FIELD, found.column)].into_iter().chain(found.columns);
            field_columns
                .extend(read.map(|(field, index)| (field.to_owned(), headings[index].clone())));
            answer.notices = found.notices.into_iter().map(Into::into).collect();
            answer.total_rows = found.entries.len() as u64;
            found.entries.into_iter().for_each(|it| output.message(&Message::Entry(it)));
        }
        Err(error) => answer.problem = Some(error.into()),
    }
    answer.set_fields(
        [FIELD].into_iter().chain(PARTS).map(|it| (it.to_owned(), it == FIELD)).collect(),
        field_columns,
    );
    Ok(answer)
}

fn refusal(error: Error) -> ApiError {
    match error.code {
        "too-many-entries" => {
            ApiError::new(codes::TOO_MANY_ITEMS, error.message).with_hint("Split the list.")
        }
        _ => error.into(),
    }
}
