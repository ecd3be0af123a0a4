//! The result of `record import`.

use std::{collections::BTreeSet, path::Path, time::Duration};

use precinto_client::types::{BatchMode, ComparedFiling, Filing};
use precinto_import::{
    Notice, Place, RowError,
    records::{AmountColumn, Record, Summary},
};
use serde::Serialize;
use serde_json::Value;

use super::compared::Comparisons;
use crate::{
    output::{self, error_file::ErrorFile, error_groups::ErrorGroups, table_writer::is_xlsx},
    reading,
};

#[derive(Default, Serialize)]
pub(super) struct Report {
    file: String,
    /// The detected format of the file.
    format: String,
    rows: u64,
    /// Headings of the columns that the mapping does not use.
    unread: Vec<String>,
    notices: Vec<Notice>,
    /// The way in which each column of masses, quantities or money was read.
    amounts: Vec<AmountColumn>,
    /// Records that passed the check.
    pub valid: usize,
    pub invalid: usize,
    /// New records and new versions.
    filed: usize,
    /// Number of records in `filed` that are new versions of existing records.
    corrected: usize,
    unchanged: usize,
    /// Records that were skipped because their retention period has ended.
    expired: usize,
    /// Records that await four-eyes approval.
    proposed: usize,
    /// Records whose transactions were still not final when the wait timed out.
    pub pending: usize,
    /// Valid records that the node or the ledger refused.
    pub refused: usize,
    /// Number of the records in `invalid` and `refused` that the node might accept later.
    #[serde(skip)]
    pub temporary: usize,
    #[serde(flatten)]
    errors: ErrorGroups,
    /// The first valid records of a dry run.
    understood: Vec<ParsedRecord>,
    #[serde(flatten)]
    pub compared: Comparisons,
    seconds: f64,
    #[serde(skip)]
    max_shown_records: usize,
    /// Positions of the invalid records.
    #[serde(skip)]
    invalid_places: BTreeSet<Place>,
    #[serde(skip)]
    error_file: Option<ErrorFile>,
}

#[derive(Serialize)]
struct ParsedRecord {
    #[serde(flatten)]
    place: Place,
    lines: Vec<u64>,
    document: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    verdict: Option<String>,
}

impl Report {
    pub(super) fn new(
        file: &Path,
        max_shown_records: usize,
        error_file: Option<&Path>,
    ) -> anyhow::Result<Report> {
        let create = |path: &Path| {
            let is_input = path
                .canonicalize()
                .is_ok_and(|error_path| file.canonicalize().is_ok_and(|file| file == error_path));
            anyhow::ensure!(!is_input, "--errors names the table itself");
            ErrorFile::create(path, !is_xlsx(path), true)
        };
        let error_file = error_file.map(create).transpose()?;
        Ok(Report {
            file: file.display().to_string(),
            max_shown_records,
            error_file,
            ..Report::default()
        })
    }

    pub(super) fn add_invalid(
        &mut self,
        place: Place,
        errors: Vec<RowError>,
    ) -> anyhow::Result<()> {
        self.invalid_places.insert(place);
        self.add_errors(errors)
    }

    fn add_errors(&mut self, errors: Vec<RowError>) -> anyhow::Result<()> {
        for error in errors {
            if let Some(error_file) = &mut self.error_file {
                error_file.add(&error)?;
            }
            self.errors.add(&error);
        }
        Ok(())
    }

    /// Adds the node's result for one record to the report.
    pub(super) fn add(
        &mut self,
        record: Record,
        ComparedFiling { filing, comparison, .. }: ComparedFiling,
        mode: BatchMode,
    ) -> anyhow::Result<()> {
        self.temporary += usize::from(filing.error.as_ref().is_some_and(|it| it.retryable));
        match filing.outcome.as_str() {
            "good" => {
                self.valid += 1;
                let verdict = comparison.as_ref().map(|it| it.verdict.clone());
                if let Some(comparison) = comparison {
                    self.compared.add(record.place, comparison, self.max_shown_records);
                }
                if self.understood.len() < self.max_shown_records {
                    self.understood.push(ParsedRecord {
                        place: record.place,
                        lines: record.lines,
                        document: record.document,
                        verdict,
                    });
                }
            }
            _ if crate::commands::record::file::is_pending(&filing) => self.pending += 1,
            _ if crate::commands::record::file::is_expired(&filing) => self.expired += 1,
            "filed" => {
                self.filed += 1;
                self.corrected += usize::from(filing.version > Some(1));
            }
            "unchanged" => self.unchanged += 1,
            "proposed" => self.proposed += 1,
            _ if mode == BatchMode::Check => {
                return self.add_invalid(record.place, row_errors(&record, filing));
            }
            _ => {
                self.refused += 1;
                return self.add_errors(row_errors(&record, filing));
            }
        }
        Ok(())
    }

    /// Ends the check. Returns the positions of the records that must not be filed: the invalid
    /// records, and those in `summary.incomplete`, whose reference appears again further down in
    /// the table.
    pub(super) fn finish_check(&mut self, summary: Summary) -> BTreeSet<Place> {
        self.valid -= summary.incomplete.difference(&self.invalid_places).count();
        self.understood.retain(|it| !summary.incomplete.contains(&it.place));
        self.compared.finish(|place| !summary.incomplete.contains(place));
        self.invalid_places.extend(summary.incomplete);
        self.format = reading::describe(&summary.head);
        self.rows = summary.rows;
        self.unread = summary.unread;
        self.invalid = self.invalid_places.len();
        self.notices = summary.notices;
        self.amounts = summary.amounts;
        std::mem::take(&mut self.invalid_places)
    }

    pub(super) fn finish_and_print(
        &mut self,
        is_check: bool,
        elapsed: Duration,
        json: bool,
    ) -> anyhow::Result<()> {
        self.error_file.take().map(ErrorFile::finish).transpose()?;
        self.seconds = elapsed.as_secs_f64();
        if json {
            output::json(self);
            return Ok(());
        }
        let Report { file, rows, valid, invalid, filed, corrected, unchanged, seconds, .. } =
            &*self;
        output::line(format_args!("{file}: read as {}", self.format));
        self.amounts.iter().for_each(|it| output::line(format_args!("{file}: {}", it.detail)));
        reading::print_notices(file, &self.notices);
        if !self.unread.is_empty() {
            output::notice(format_args!("{file}: not read: {}", self.unread.join(", ")));
        }
        for ParsedRecord { place, document, verdict, .. } in &self.understood {
            let verdict = verdict.as_ref().map(|it| format!("{it}: ")).unwrap_or_default();
            output::line(format_args!("{file}:{place}: {verdict}{document}"));
        }
        self.compared.print(file, is_check);
        self.errors.print(file);
        if is_check {
            output::line(format_args!(
                "{file}: {rows} rows; records: {valid} valid, {invalid} invalid"
            ));
            return Ok(());
        }
        let refused = invalid + self.refused;
        output::line(format_args!(
            "{file}: {filed} filed ({corrected} as corrections), {unchanged} unchanged, {refused} refused in {seconds:.1} s"
        ));
        crate::commands::record::file::print_expired(self.expired);
        if self.proposed > 0 {
            let count = self.proposed;
            output::line(format_args!(
                "{count} waiting for approval by a supervisor: see precinto record pending"
            ));
        }
        Ok(())
    }
}

/// Maps the node's validation errors for a record to rows and columns of the table.
fn row_errors(record: &Record, filing: Filing) -> Vec<RowError> {
    let faults = filing.faults.into_iter().map(|fault| {
        let (place, field) = record.locate(&fault.pointer);
        RowError {
            field,
            code: fault.code.clone().into(),
            ..RowError::for_row(place, format!("{} [{}]", fault.hint, fault.code), "")
        }
    });
    let refusal = filing
        .error
        .map(|it| RowError::for_row(record.place, format!("{} [{}]", it.detail, it.code), it.hint));
    faults.chain(refusal).collect()
}
