//! Reads an import file of authorizations for a preview.

use std::io::Cursor;

use precinto_decoder::Output;
use precinto_import::{
    Mapping,
    aeo::{self, List, wco},
};
use precinto_tabular::Format;

use super::{
    answers::{ImportColumnAnswer, ImportPreviewAnswer},
    decoding::{Message, send_errors},
    survey::Survey,
};
use crate::error::ApiError;

/// Sends the file's rows to `output`, and returns the preview without rows.
pub(super) fn read(
    file: &[u8],
    mapping: &Mapping,
    accept_irregular_rfc: bool,
    output: &mut Output,
) -> Result<ImportPreviewAnswer, ApiError> {
    // The survey is a first pass over the file, for its headings, sample values and row count.
    let survey = match wco::Message::read(Cursor::new(file), mapping)? {
        Some(message) => {
            let mut survey = Survey::new(message.head);
            message.rows.iter().try_for_each(|row| survey.add(row))?;
            survey
        }
        None => Survey::read(file, mapping, aeo::field)?,
    };
    let mut fields = aeo::fields();
    if survey.head.format == Format::Xml {
        let optional_in_xml =
            fields.iter_mut().filter(|(name, _)| name == "consent" || name == "publish");
        optional_in_xml.for_each(|(_, is_required)| *is_required = false);
    }
    let list = match List::read(Cursor::new(file), mapping, accept_irregular_rfc) {
        Ok(list) => list,
        Err(error) => {
            return survey.into_problem_preview(error, mapping, fields, aeo::likely_field);
        }
    };
    let mut answer = survey.into_preview(&list.head);
    answer.total_rows = (list.rows.len() + list.invalid_row_count()) as u64;
    answer.set_fields(fields, list.columns);
    // `unread` holds the headings of the columns that are not read.
    answer.unread = list.unread;
    answer.sender = list.sender;
    answer.partial = list.is_partial;
    let unknown_columns = list.unknown_columns.into_iter();
    answer.unknown = unknown_columns
        .map(|column| ImportColumnAnswer { heading: column.heading, samples: column.samples })
        .collect();
    answer.notices = list.notices.into_iter().map(Into::into).collect();
    send_errors(&list.errors, output);
    list.rows.into_iter().for_each(|row| output.send_message(&Message::Authorization(row)));
    Ok(answer)
}
