//! The first pass over a file: headings, sample values and the number of rows.

use std::io::Cursor;

use precinto_import::{Error, Mapping, records::Summary};
use precinto_tabular::{Head, Options, Row};

use super::answers::{ImportPreviewAnswer, limit_exceeded};
use crate::{error::ApiError, http::limits::MAX_PREVIEW_ROWS};

/// Number of sample values of a column.
pub(super) const SAMPLES_PER_COLUMN: usize = 3;

/// Maximum length of a sample value, in characters.
pub(super) const MAX_SAMPLE_CHARS: usize = 60;

/// The outline of a file. It is available even if the columns do not match the import's fields.
pub(super) struct Survey {
    /// The table's headings and format. Despite its name, this holds no rows of data.
    pub(super) head: Head,
    samples: Vec<Vec<String>>,
    row_count: u64,
}

impl Survey {
    /// Surveys a file. Fails if the file has too many rows, so that the import never loads them
    /// into memory. `field_for_heading` maps a heading to its field name.
    pub(super) fn read(
        file: &[u8],
        mapping: &Mapping,
        field_for_heading: impl Fn(&str) -> Option<String>,
    ) -> Result<Survey, ApiError> {
        precinto_tabular::read::<Survey, ApiError>(
            Cursor::new(file),
            &Options { ignores_other_sheets: true, ..mapping.options()? },
            |heading| mapping.is_known(heading, &field_for_heading),
            |head| Ok(Survey::new(head)),
            |survey, row| survey.add(&row),
        )
    }

    pub(super) fn new(head: Head) -> Survey {
        Survey { samples: vec![Vec::new(); head.headings.len()], head, row_count: 0 }
    }

    pub(super) fn add(&mut self, row: &Row) -> Result<(), ApiError> {
        self.row_count += 1;
        if self.row_count > MAX_PREVIEW_ROWS {
            return Err(limit_exceeded(&format!("{MAX_PREVIEW_ROWS} rows")));
        }
        for (samples, cell) in self.samples.iter_mut().zip(&row.cells) {
            if samples.len() < SAMPLES_PER_COLUMN && !cell.is_empty() {
                let sample: String = cell.text().chars().take(MAX_SAMPLE_CHARS).collect();
                if !samples.contains(&sample) {
                    samples.push(sample);
                }
            }
        }
        Ok(())
    }

    /// Returns a preview without rows. `head` has the headings that the import found. The sample
    /// values are included only if this survey found the same headings.
    pub(super) fn into_preview(self, head: &Head) -> ImportPreviewAnswer {
        let mut answer = ImportPreviewAnswer::new(head);
        answer.total_rows = self.row_count;
        if head.headings == self.head.headings {
            for (column, samples) in answer.columns.iter_mut().zip(self.samples) {
                column.samples = samples;
            }
        }
        answer
    }

    /// Builds the preview (without rows) for a table of records or declarations. `known_fields`
    /// pairs each field name with `true` if the field is required.
    pub(super) fn build_preview(
        self,
        summary: Summary,
        known_fields: Vec<(String, bool)>,
    ) -> ImportPreviewAnswer {
        let mut answer = self.into_preview(&summary.head);
        answer.set_fields(known_fields, summary.columns);
        answer.unread = summary.unread;
        answer.total_rows = summary.rows;
        answer.notices = summary.notices.into_iter().map(Into::into).collect();
        answer.amounts = summary.amounts.into_iter().map(Into::into).collect();
        answer.unit_questions = summary.unit_questions.into_iter().map(Into::into).collect();
        answer
    }

    /// Handles a file that the import refused. If a mapping could fix `error`, returns a preview
    /// that describes the problem. Otherwise returns the error.
    pub(super) fn into_problem_preview(
        self,
        error: Error,
        mapping: &Mapping,
        known_fields: Vec<(String, bool)>,
        field_for_heading: impl Fn(&str) -> Option<String>,
    ) -> Result<ImportPreviewAnswer, ApiError> {
        if !matches!(error.code, "bad-columns" | "mixed-cells" | "other-sheets") {
            return Err(error.into());
        }
        let head = self.head.clone();
        let mut answer = self.into_preview(&head);
        let mut field_columns = Vec::new();
        // Report the columns that do match, so that the user has to map only the others.
        if let Ok(binding) = mapping.bind_partly(&head, field_for_heading) {
            field_columns.extend(binding.fields.into_iter().map(|it| (it.name, it.column)));
            answer.unread.extend(
                binding.unread.into_iter().map(|(_, heading)| heading).filter(|it| !it.is_empty()),
            );
        }
        answer.set_fields(known_fields, field_columns);
        let missing = error.remedy.iter().filter(|it| it.option == "fields");
        answer.missing = missing.flat_map(|it| it.values.clone()).collect();
        answer.problem = Some(error.into());
        Ok(answer)
    }
}
