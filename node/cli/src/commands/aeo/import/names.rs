//! Stores the company names from an import file as private `aeo` records.
//!
//! A name that cannot be stored is reported. It does not fail the import, because the
//! authorizations do not depend on it.

use precinto_client::{
    Client, ClientError,
    types::{BatchMode, Filing, FilingOptions, PlannedRow, Status},
};
use precinto_import::{
    Place,
    aeo::{NameRefusal, Row},
};
use serde::Serialize;
use serde_json::value::RawValue;

use super::apply::{MAX_STALLED_ROUNDS, RETRY_PAUSE};
use crate::{TRANSACTION_TIMEOUT, output::progress::Progress};

/// Type of the records that hold names.
const AEO_RECORD_TYPE: &str = "aeo";

/// Number of records in one filing request.
const BATCH_SIZE: usize = 100;

/// The names that an import found and filed.
#[derive(Debug, Default, Serialize)]
pub struct Names {
    /// Number of names whose operator had no `aeo` record.
    pub new: usize,
    /// Names that differ from the legal name in the operator's record.
    pub to_amend: Vec<Renaming>,
    /// Number of names that the operator's record already has.
    pub unchanged: usize,
    /// Number of names that were filed.
    pub done: usize,
    /// Number of names that await four-eyes approval.
    pub proposed: usize,
    /// Number of names that were skipped because their retention period has ended.
    pub expired: usize,
    /// Number of names whose filing is not confirmed.
    pub unfinished: usize,
    /// Names that were not filed, by cause.
    pub not_kept: Vec<UnfiledNames>,
}

/// A name that differs from the legal name in the operator's record.
#[derive(Debug, Serialize)]
pub struct Renaming {
    /// Position of the row in the file.
    #[serde(flatten)]
    pub place: Place,
    /// Authorization number.
    pub number: String,
    /// The field that changes: `name`, or `identifier` if the only change is an identifier added
    /// after a merger.
    pub field: String,
    /// The name in the record.
    pub from: String,
    /// The name in the import file.
    pub to: String,
}

/// Names that were not filed, all for the same reason.
#[derive(Debug, Serialize)]
pub struct UnfiledNames {
    /// Lines of the rows.
    pub lines: Vec<u64>,
    /// The explanation. If the node's text differs between the rows, this is the text for the first
    /// row.
    pub reason: String,
    /// The remedy.
    pub hint: String,
    /// The key by which rows are grouped, such as an error code. It is not shown.
    #[serde(skip)]
    cause: String,
}

/// A name that is to be filed.
pub(super) struct NameToFile<'a> {
    pub row: &'a Row,
    /// The record version that the document replaces, or 0 for a new record. `None` if the node
    /// does not compare documents.
    expected_version: Option<u32>,
    document: Box<RawValue>,
}

impl Names {
    /// Adds the planned outcome for a row's name to the counts. Returns the name if it must be
    /// filed.
    pub(super) fn add<'a>(
        &mut self,
        row: &'a Row,
        planned: PlannedRow,
        restore: bool,
    ) -> Option<NameToFile<'a>> {
        let expected_version = planned.comparison.map(|it| it.follows(restore));
        let renaming = planned
            .differences
            .into_iter()
            .find(|it| it.field == "name" || it.field == "identifier");
        match (planned.name_status.as_deref(), planned.name_refusal, renaming) {
            (_, Some(refusal), _) => {
                self.record_unfiled(row, &refusal.code, &refusal.detail, &refusal.hint)
            }
            (Some("proposed"), ..) => self.proposed += 1,
            (Some("expired"), ..) => self.expired += 1,
            (Some(status), ..) => self.record_unfiled(
                row,
                status,
                &planned.change.unwrap_or_default(),
                "correct the file",
            ),
            // `Some(None)` means that the document repeats a replaced version of the record, and
            // `--restore` was not specified.
            _ if expected_version == Some(None) => {
                let reason = "the name may undo a later change of the operator's record";
                self.record_unfiled(
                    row,
                    reason,
                    reason,
                    "update the list, or restore the name with --restore",
                );
                return None;
            }
            (_, _, Some(difference)) => self.to_amend.push(Renaming {
                place: row.place,
                number: row.number.clone(),
                field: difference.field,
                from: difference.from,
                to: difference.to,
            }),
            _ if planned.document.is_some() => self.new += 1,
            _ => self.unchanged += 1,
        }
        planned.document.map(|document| NameToFile {
            row,
            expected_version: expected_version.flatten(),
            document,
        })
    }

    /// Submits the names as records, in batches.
    pub(super) async fn file_all(
        &mut self,
        client: &Client,
        names: &[NameToFile<'_>],
        verbose: bool,
    ) {
        let mut progress = Progress::new("Filing names", Some(names.len()), verbose);
        for batch in names.chunks(BATCH_SIZE) {
            // Once a batch has stayed unconfirmed, count the later batches without sending them.
            if self.unfinished > 0 {
                self.unfinished += batch.len();
            } else {
                self.file_batch(client, batch).await;
            }
            progress.add(batch.len());
        }
    }

    /// Submits one batch. Filing is idempotent, so unconfirmed records are sent again.
    async fn file_batch(&mut self, client: &Client, batch: &[NameToFile<'_>]) {
        let mut pending: Vec<&NameToFile<'_>> = batch.iter().collect();
        for _ in 0..=MAX_STALLED_ROUNDS {
            let documents: Vec<Box<RawValue>> =
                pending.iter().map(|it| it.document.clone()).collect();
            let expected_versions = pending.iter().map(|it| it.expected_version).collect();
            let options = FilingOptions::new(BatchMode::SkipBad, expected_versions);
            match client
                .file_records_with(AEO_RECORD_TYPE, &documents, &options, Some(TRANSACTION_TIMEOUT))
                .await
            {
                Ok(results) => {
                    let mut results = results.into_iter().map(|it| it.filing);
                    pending.retain(|name| {
                        !results.next().is_some_and(|it| self.count_outcome(name.row, &it))
                    });
                }
                Err(error) if error.retryable() => {}
                Err(error) => {
                    return self.record_failed_request(pending.iter().map(|it| it.row), &error);
                }
            }
            if pending.is_empty() {
                return;
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        self.unfinished += pending.len();
    }

    /// Counts the outcome of a filing. Returns whether the outcome is final.
    fn count_outcome(&mut self, row: &Row, filing: &Filing) -> bool {
        let is_committed =
            filing.transaction.as_ref().is_some_and(|it| it.status == Status::Committed);
        if let Some(fault) = filing.faults.first() {
            let NameRefusal { reason, hint, .. } =
                NameRefusal::from_validation_error(&fault.pointer, &fault.hint);
            self.record_unfiled(row, &fault.pointer, &reason, hint);
        } else if let Some(problem) = filing.error.as_ref().filter(|it| !it.retryable) {
            self.record_unfiled(row, &problem.code, &problem.detail, &problem.hint);
        } else if filing.outcome == "proposed" {
            self.proposed += 1;
        } else if filing.outcome == "unchanged" || is_committed {
            self.done += 1;
        } else {
            return false;
        }
        true
    }

    /// Counts the rows of a request that failed as a whole.
    fn record_failed_request<'a>(
        &mut self,
        rows: impl Iterator<Item = &'a Row>,
        error: &ClientError,
    ) {
        if error.retryable() {
            self.unfinished += rows.count();
            return;
        }
        let (reason, hint) = match error {
            ClientError::Problem(problem) => (problem.detail.clone(), problem.hint.as_str()),
            other => (other.to_string(), "import the file again"),
        };
        for row in rows {
            self.record_unfiled(row, &reason, &reason, hint);
        }
    }

    /// Records that a row's name is not filed. Rows with the same `cause` are reported together.
    fn record_unfiled(&mut self, row: &Row, cause: &str, reason: &str, hint: &str) {
        match self.not_kept.iter_mut().find(|it| it.cause == cause) {
            Some(group) => group.lines.push(row.place.line),
            None => self.not_kept.push(UnfiledNames {
                lines: vec![row.place.line],
                reason: reason.into(),
                hint: hint.into(),
                cause: cause.into(),
            }),
        }
    }
}
