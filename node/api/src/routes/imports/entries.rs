//! The entries of a list of operators, which the client then has checked.

use precinto_decoder::Output;
use precinto_import::{Error, Mapping, entries::Sheet};
use serde_json::json;

use super::{
    answers::ImportPreviewAnswer,
    decoding::Message,
    survey::{SAMPLE_LENGTH, SAMPLES},
};
use crate::{codes, error::ApiError};

/// The only field of this kind of import.
const FIELD: &str = "entry";

/// Sends the entries of a file, and returns the preview without rows.
pub(super) fn read(
    file: &[u8],
    mapping: &Mapping,
    column: Option<&str>,
    output: &mut Output,
) -> Result<ImportPreviewAnswer, ApiError> {
    let Mapping { encoding, separator, sheet, .. } = mapping.clone();
    if json!(mapping) != json!(Mapping { encoding, separator, sheet, ..Mapping::default() }) {
        let rule = "of entries may have only `sheet`, `encoding` and `separator`";
        return Err(ApiError::field("mapping", rule));
    }
    let sheet = Sheet::read(file, column, &mapping.options()?).map_err(refusal)?;
    let mut answer = ImportPreviewAnswer::new(&sheet.head);
    for (at, column) in answer.columns.iter_mut().enumerate() {
        let samples = sheet.values(at).take(SAMPLES);
        column.samples = samples.map(|it| it.chars().take(SAMPLE_LENGTH).collect()).collect();
    }
    let mut bound = Vec::new();
    match sheet.entries() {
        Ok(found) => {
            answer.unread.clone_from(&sheet.head.headings);
            bound.push((FIELD.to_owned(), answer.unread.remove(found.column)));
            answer.notices = found.notices.into_iter().map(Into::into).collect();
            answer.total_rows = found.entries.len() as u64;
            found.entries.into_iter().for_each(|it| output.message(&Message::Entry(it)));
        }
        Err(error) => answer.problem = Some(error.into()),
    }
    answer.set_fields(vec![(FIELD.to_owned(), true)], bound);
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
