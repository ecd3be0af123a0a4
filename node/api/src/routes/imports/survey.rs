//! The first pass over a file: headings, sample values and the number of rows.

use std::io::Cursor;

use precinto_import::{Error, Mapping, records::Summary};
use precinto_tabular::{Head, Options, Row};

use super::answers::{ImportPreviewAnswer, limit_exceeded};
use crate::{error::ApiError, http::limits::MAX_PREVIEW_ROWS};

/// Number of sample values of a column.
pub(super) const SAMPLES: usize = 3;

/// Characters of a sample value.
pub(super) const SAMPLE_LENGTH: usize = 60;

/// The outline of a file, which is available even if the columns do not fit.
pub(super) struct Survey {
    pub(super) head: Head,
    samples: Vec<Vec<String>>,
    rows: u64,
}

impl Survey {
    /// Reads a file, and refuses too many rows before an import keeps them in memory. `field`
    /// returns the field that a heading names.
    pub(super) fn read(
        file: &[u8],
        mapping: &Mapping,
        field: impl Fn(&str) -> Option<String>,
    ) -> Result<Survey, ApiError> {
        precinto_tabular::read::<Survey, ApiError>(
            Cursor::new(file),
            &Options { ignores_sheets: true, ..mapping.options()? },
            |heading| mapping.is_known(heading, &field),
            |head| Ok(Survey::new(head)),
            |survey, row| survey.add(&row),
        )
    }

    pub(super) fn new(head: Head) -> Survey {
        Survey { samples: vec![Vec::new(); head.headings.len()], head, rows: 0 }
    }

    pub(super) fn add(&mut self, row: &Row) -> Result<(), ApiError> {
        self.rows += 1;
        if self.rows > MAX_PREVIEW_ROWS {
            return Err(limit_exceeded(&format!("{MAX_PREVIEW_ROWS} rows")));
        }
        for (samples, cell) in self.samples.iter_mut().zip(&row.cells) {
            if samples.len() < SAMPLES && !cell.is_empty() {
                let sample: String = cell.text().chars().take(SAMPLE_LENGTH).collect();
                if !samples.contains(&sample) {
                    samples.push(sample);
                }
            }
        }
        Ok(())
    }

    /// Returns a preview without rows, for the headings that the import found.
    pub(super) fn answer(self, head: &Head) -> ImportPreviewAnswer {
        let mut answer = ImportPreviewAnswer::new(head);
        answer.total_rows = self.rows;
        if head.headings == self.head.headings {
            for (column, samples) in answer.columns.iter_mut().zip(self.samples) {
                column.samples = samples;
            }
        }
        answer
    }

    /// Returns the preview, without rows, of a table of records or declarations that has the
    /// `known` fields.
    pub(super) fn summarized(
        self,
        summary: Summary,
        known: Vec<(String, bool)>,
    ) -> ImportPreviewAnswer {
        let mut answer = self.answer(&summary.head);
        answer.set_fields(known, summary.columns);
        answer.unread = summary.unread;
        answer.total_rows = summary.rows;
        answer.notices = summary.notices.into_iter().map(Into::into).collect();
        answer
    }

    /// Returns the preview of a file that the import refused, if a mapping can remove the cause.
    pub(super) fn refused(
        self,
        error: Error,
        mapping: &Mapping,
        known: Vec<(String, bool)>,
        field: impl Fn(&str) -> Option<String>,
    ) -> Result<ImportPreviewAnswer, ApiError> {
        if !matches!(error.code, "bad-columns" | "mixed-cells" | "other-sheets") {
            return Err(error.into());
        }
        let head = self.head.clone();
        let mut answer = self.answer(&head);
        let mut bound = Vec::new();
        // Report the columns that do match, so that the user has to map only the others.
        if let Ok(binding) = mapping.bind_partly(&head, field) {
            bound.extend(binding.fields.into_iter().map(|it| (it.name, it.column)));
            answer
                .unread
                .extend(binding.unread.into_iter().map(|it| it.1).filter(|it| !it.is_empty()));
        }
        answer.set_fields(known, bound);
        let missing = error.remedy.iter().filter(|it| it.option == "fields");
        answer.missing = missing.flat_map(|it| it.values.clone()).collect();
        answer.problem = Some(error.into());
        Ok(answer)
    }
}
