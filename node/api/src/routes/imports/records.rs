//! Previews of tables whose rows are records.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::Cursor,
    mem::take,
    sync::Arc,
};

use precinto_decoder::{Failure, Output};
use precinto_import::{
    Error, Mapping, Place, RowError,
    records::{self, Origins, Record, RefusedRecord},
};
use precinto_member::clock::now_rfc3339;
use precinto_ports::{FilingError, RecordsPort, Submission};
use precinto_records::RecordType;
use precinto_tabular::fold;
use serde::{Deserialize, Serialize};
use serde_json::{Value, value::RawValue};
use tokio::runtime::Handle;

use super::{
    answers::{ImportPreviewAnswer, ImportRowAnswer, Rows, to_raw_json},
    decoding::Message,
    survey::Survey,
};
use crate::{error::ApiError, state::AppState};

/// Maximum records in one validation batch. The number is small, because parsed records take much
/// memory.
const BATCH_RECORDS: usize = 100;

/// Size at which a batch is validated, even if it has fewer than [`BATCH_RECORDS`] records.
const BATCH_BYTES: usize = 1 << 20;

/// A placeholder for the author's pseudonym during validation.
const PLACEHOLDER_PSEUDONYM: &str = "00000000000000000000000000000000";

/// A record that is not validated yet.
#[derive(Serialize, Deserialize)]
pub(super) struct UncheckedRecord {
    place: Place,
    lines: Vec<u64>,
    document: Box<RawValue>,
    /// The [`Origins`] as JSON: the cell from which each field was read. They are parsed only to
    /// locate the errors of an invalid record.
    origins: Box<RawValue>,
}

/// Sends the records of a table to `output`, and returns the preview without rows.
pub(super) fn read(
    file: &[u8],
    mapping: &Mapping,
    record_type: RecordType,
    member: &str,
    output: &mut Output,
) -> Result<ImportPreviewAnswer, ApiError> {
    let known_fields = records::fields(record_type);
    let names: BTreeMap<_, _> =
        known_fields.iter().map(|(name, _)| (fold(name), name.clone())).collect();
    let field_for_heading = |heading: &str| names.get(&fold(heading)).cloned();
    let survey = Survey::read(file, mapping, field_for_heading)?;
    let send_record = |record: Result<Record, RefusedRecord>| {
        output.send_message(&match record.and_then(|it| it.require_owner(member)) {
            Ok(record) => {
                let document = to_raw_json(&record.document);
                let origins = to_raw_json(&record.origins());
                Message::Record(UncheckedRecord {
                    place: record.place,
                    lines: record.lines,
                    document,
                    origins,
                })
            }
            Err(refused) => Message::Refused(refused.place, refused.lines, refused.errors),
        });
        Ok::<(), Error>(())
    };
    let mut summary = match records::read(Cursor::new(file), record_type, mapping, send_record) {
        Ok(summary) => summary,
        Err(error) => {
            return survey.into_problem_preview(error, mapping, known_fields, field_for_heading);
        }
    };
    // Tell the node which records to refuse because their rows are not adjacent in the file.
    output.send_message(&Message::Spoiled(take(&mut summary.incomplete)));
    Ok(survey.build_preview(summary, known_fields))
}

/// Validates records with the same checks that apply when a record is filed. Runs on the blocking
/// thread that receives the records from the decoder.
pub(super) struct Checker {
    records_port: Arc<dyn RecordsPort>,
    runtime: Handle,
    record_type: RecordType,
    batch: Vec<UncheckedRecord>,
    batch_bytes: usize,
}

impl Checker {
    pub(super) fn new(state: &AppState, record_type: RecordType) -> Checker {
        let records_port = state.records.clone();
        let runtime = Handle::current();
        Checker { records_port, runtime, record_type, batch: Vec::new(), batch_bytes: 0 }
    }

    pub(super) fn add(&mut self, record: UncheckedRecord, rows: &mut Rows) -> Result<(), ApiError> {
        self.batch_bytes += record.document.get().len() + record.origins.get().len();
        self.batch.push(record);
        if self.batch.len() < BATCH_RECORDS && self.batch_bytes < BATCH_BYTES {
            Ok(())
        } else {
            self.check_batch(rows)
        }
    }

    /// Validates the last batch, and refuses the records whose reference appears again further down
    /// in the file. `repeated` has their positions.
    pub(super) fn finish(
        mut self,
        repeated: &BTreeSet<Place>,
        rows: &mut Rows,
    ) -> Result<(), ApiError> {
        self.check_batch(rows)?;
        for row in rows.iter_mut() {
            if let Some(place) = row.place().filter(|it| repeated.contains(it)) {
                let reason = "the record's reference appears again further down";
                let hint = "sort the table by reference, and write each reference in one way: only \
                            adjacent rows are merged into one record";
                row.refuse(RowError::for_row(place, reason, hint).coded("repeated-reference"));
            }
        }
        Ok(())
    }

    fn check_batch(&mut self, rows: &mut Rows) -> Result<(), ApiError> {
        let batch = take(&mut self.batch);
        self.batch_bytes = 0;
        let now = now_rfc3339();
        let record_type = self.record_type;
        // The entry time and the author to fill in where a control result omits them.
        let completion = Some((now.as_str(), PLACEHOLDER_PSEUDONYM));
        let submissions = batch
            .iter()
            .map(|it| Submission::new(record_type, it.document.get(), completion, None));
        let check_results =
            self.runtime.block_on(self.records_port.check(record_type, submissions.collect()))?;
        for (record, check_result) in batch.into_iter().zip(check_results) {
            let lines = record.lines;
            let position = record.place.position;
            let document = Some(record.document);
            let mut row =
                ImportRowAnswer { lines, position, document, ..ImportRowAnswer::default() };
            match check_result {
                Ok(comparison) => row.comparison = Some(comparison.into()),
                Err(FilingError::Invalid(errors)) => {
                    let origins: Origins =
                        serde_json::from_str(record.origins.get()).map_err(|_| Failure::Crashed)?;
                    let text = row.document.as_ref().map_or("", |it| it.get());
                    let document: Value =
                        serde_json::from_str(text).map_err(|_| Failure::Crashed)?;
                    for error in errors {
                        let cell = origins.locate(&error.pointer);
                        row.refuse(RowError::from_validation_error(cell, error, &document));
                    }
                }
                Err(other) => return Err(other.into()),
            }
            rows.push(row)?;
        }
        Ok(())
    }
}
