//! Conversion of a table to declarations, which the client then scores.

use std::io::Cursor;

use precinto_decoder::Output;
use precinto_import::{
    Mapping,
    declarations::{self, Declaration, Defaults, Plan, field},
    records::RefusedRecord,
};
use serde_json::value::{RawValue, to_raw_value};

use super::{answers::ImportPreviewAnswer, decoding::Message, survey::Survey};
use crate::error::ApiError;

/// Reads a table in the decoder process, and sends each declaration to the node through `output`.
/// An invalid declaration is sent as [`Message::Unfit`]. Returns the preview without rows.
pub(super) fn read(
    file: &[u8],
    mapping: &Mapping,
    defaults: &Defaults,
    output: &mut Output,
) -> Result<ImportPreviewAnswer, ApiError> {
    let survey = Survey::read(file, mapping, field)?;
    let (converted_rows, summary) = match declarations::read(Cursor::new(file), mapping, defaults) {
        Ok(rows_and_summary) => rows_and_summary,
        Err(error) => {
            let plan = Plan::new(&survey.head, mapping, defaults)?;
            let mut answer =
                survey.into_problem_preview(error, &plan.mapping, declarations::fields(), field)?;
            answer.missing = plan.missing;
            return Ok(answer);
        }
    };
    for declaration in converted_rows {
        output.send_message(&match declaration {
            Ok(Declaration { place, lines, text, .. }) => {
                let document = RawValue::from_string(text).expect("a declaration is JSON");
                Message::Declaration(place, lines, document)
            }
            Err(invalid) => {
                let RefusedRecord { reference, place, lines, errors, readable } = invalid;
                let readable = readable.map(|it| to_raw_value(&it).expect("a value is JSON"));
                Message::Unfit(reference, place, lines, errors, readable)
            }
        });
    }
    Ok(survey.build_preview(summary, declarations::fields()))
}
