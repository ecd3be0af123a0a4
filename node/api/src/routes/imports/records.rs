//! Previews of tables whose rows are records.

use std::{collections::BTreeMap, io::Cursor, mem::take, sync::Arc};

use precinto_import::{
    Error, Mapping, RowError,
    records::{self, Record, Refused},
};
use precinto_records::RecordType;
use precinto_tabular::fold;
use tokio::runtime::Handle;

use super::{
    Slot,
    answers::{ImportErrorAnswer, ImportPreviewAnswer, ImportRowAnswer, Rows, raw},
    survey::Survey,
};
use crate::{
    clock::now_rfc3339,
    error::ApiError,
    records::{RecordsPort, Unfiled},
    state::AppState,
    submission::Submission,
};

/// Records that are validated together. Few, because their parsed form is large.
const BATCH: usize = 100;

/// Stands for the author's pseudonym during validation.
const PSEUDONYM: &str = "00000000000000000000000000000000";

/// The reason why reading ended early.
enum Stop {
    File(Error),
    Limit(ApiError),
}

impl From<Error> for Stop {
    fn from(error: Error) -> Stop {
        Stop::File(error)
    }
}

pub(super) async fn preview(
    state: &AppState,
    slot: &Slot,
    file: Vec<u8>,
    mapping: Mapping,
    record_type: RecordType,
) -> Result<ImportPreviewAnswer, ApiError> {
    let (keeper, runtime) = (state.records.clone(), Handle::current());
    let checker = Checker { keeper, runtime, record_type, open: Vec::new(), rows: Rows::default() };
    slot.run(move || read(&file, &mapping, checker)).await
}

fn read(
    file: &[u8],
    mapping: &Mapping,
    mut checker: Checker,
) -> Result<ImportPreviewAnswer, ApiError> {
    let record_type = checker.record_type;
    let known = records::fields(record_type);
    let names: BTreeMap<_, _> = known.iter().map(|(name, _)| (fold(name), name.clone())).collect();
    let field = |heading: &str| names.get(&fold(heading)).cloned();
    let survey = Survey::read(file, mapping, field)?;
    let see = |record: Result<Record, Refused>| checker.add(record).map_err(Stop::Limit);
    let summary = match records::read(Cursor::new(file), record_type, mapping, see) {
        Ok(summary) => summary,
        Err(Stop::File(error)) => return survey.refused(error, mapping, known, field),
        Err(Stop::Limit(error)) => return Err(error),
    };
    checker.check_open()?;
    let mut answer = survey.answer(&summary.head);
    answer.set_fields(known, summary.columns);
    (answer.unread, answer.total_rows) = (summary.unread, summary.rows);
    answer.rows = checker.rows.into_sorted();
    for row in &mut answer.rows {
        if let Some(line) = row.lines.first().copied().filter(|it| summary.spoiled.contains(it)) {
            let reason = "the record's reference appears again further down";
            let hint = "sort the table by reference: only adjacent rows are merged into one record";
            row.refuse(RowError::of_row(line, reason, hint));
        }
    }
    Ok(answer)
}

/// Validates records as filing would, from the blocking thread that reads them.
struct Checker {
    keeper: Arc<dyn RecordsPort>,
    runtime: Handle,
    record_type: RecordType,
    /// Records that are not validated yet.
    open: Vec<Record>,
    rows: Rows,
}

impl Checker {
    fn add(&mut self, record: Result<Record, Refused>) -> Result<(), ApiError> {
        match record {
            Ok(record) => self.open.push(record),
            Err(refused) => {
                self.rows.push(ImportRowAnswer::refused(refused.lines, refused.errors))?
            }
        }
        if self.open.len() < BATCH { Ok(()) } else { self.check_open() }
    }

    fn check_open(&mut self) -> Result<(), ApiError> {
        let open = take(&mut self.open);
        let documents: Vec<_> = open.iter().map(|it| raw(&it.document)).collect();
        let (now, record_type) = (now_rfc3339(), self.record_type);
        let completion = Some((now.as_str(), PSEUDONYM));
        let submitted =
            documents.iter().map(|it| Submission::new(record_type, it.get(), completion, None));
        let checked = self.runtime.block_on(self.keeper.check(record_type, submitted.collect()))?;
        for ((record, document), checked) in open.into_iter().zip(documents).zip(checked) {
            let (lines, document) = (record.lines.clone(), Some(document));
            let mut row = ImportRowAnswer { lines, document, ..ImportRowAnswer::default() };
            match checked {
                Ok(comparison) => row.comparison = Some(comparison.into()),
                Err(Unfiled::Invalid(faults)) => {
                    for fault in faults {
                        row.refuse(ImportErrorAnswer::of_fault(
                            record.locate(&fault.pointer),
                            fault,
                        ));
                    }
                }
                Err(other) => return Err(other.into()),
            }
            self.rows.push(row)?;
        }
        Ok(())
    }
}
