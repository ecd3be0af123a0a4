//! `record check` and `record file`.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    time::Instant,
};

use clap::Args;
use futures::{StreamExt, stream};
use precinto_client::{
    Client, ClientError,
    types::{BatchMode, ComparedFiling, Fault, Filing, FilingOptions},
};
use precinto_import::{
    Place, RowError,
    records::{CONFLICT_ADVICE, ExportLine, find_conflicts},
};
use precinto_protocol::commitment::RecordType;
use precinto_records::{
    Checker, FILEABLE_TYPES, MAX_RECORD_BYTES, Problem, Schema, Tables, complete_control_result,
    with_normalized_number, with_rounded_score,
};
use serde::Serialize;
use serde_json::value::RawValue;

use super::documents;
use crate::{
    TRANSACTION_TIMEOUT,
    exit::{Failure, ProblemsFound},
    named::EnumParser,
    output::{self, progress::Progress},
};

/// Maximum number of documents per request. It stays below the node's limit, and keeps the progress
/// bar moving.
pub(super) const MAX_BATCH_DOCUMENTS: usize = 250;

/// Maximum total size of the documents in a request. A node accepts requests of up to 4 MiB.
pub(super) const MAX_BATCH_BYTES: usize = 3 * 1024 * 1024;

/// Number of concurrent requests. With several, the node can validate one batch while another goes
/// through consensus.
pub(super) const MAX_CONCURRENT_BATCHES: usize = 4;

/// Maximum number of invalid documents in the text output. The first few usually show the cause.
const MAX_PRINTED_REFUSALS: usize = 20;

/// Arguments of `record file`.
#[derive(Debug, Args)]
pub struct File {
    /// Type of the records
    #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
    record_type: RecordType,
    /// File with one JSON document, or with one document per line; - for standard input
    file: PathBuf,
    /// Submit the valid documents even if others are invalid
    #[arg(long)]
    skip_bad: bool,
    /// Submit the document only if this version is still the newest. With 0, submit only records
    /// that do not exist yet
    #[arg(long, value_name = "VERSION")]
    follows: Option<u32>,
    /// Also submit documents that are identical to an earlier version. This undoes the later
    /// corrections
    #[arg(long, conflicts_with = "follows")]
    restore: bool,
}

/// The result of `record file`.
#[derive(Debug, Default, Serialize)]
struct Report {
    /// New records and new versions.
    filed: usize,
    /// Records whose transactions were still not final when the wait timed out.
    pending: usize,
    /// Records that were already on the ledger with the same content.
    unchanged: usize,
    /// Documents of a file with several that were skipped because their retention period has ended.
    expired: usize,
    /// Records that await four-eyes approval.
    proposed: usize,
    /// Documents that are invalid or were refused.
    refused: Vec<RefusedDocument>,
    /// Duration of the command.
    seconds: f64,
    /// The resulting record, if the file had exactly one document.
    #[serde(skip_serializing_if = "Option::is_none")]
    record: Option<Filing>,
}

/// A document that was not filed.
#[derive(Debug, Serialize)]
struct RefusedDocument {
    /// The document's position in the file.
    #[serde(flatten)]
    place: Place,
    /// The document's validation errors.
    faults: Vec<Fault>,
    /// The reason why the node or the ledger refused the document.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<precinto_client::Problem>,
}

/// Validates the documents of a file offline, and prints the errors.
pub(super) fn check(record_type: RecordType, file: &Path, json: bool) -> anyhow::Result<()> {
    let mut documents = documents::read(file)?;
    let count = documents.len();
    let mut refused = unwrap_exported(&mut documents, None);
    refused.extend(validate_locally(record_type, &documents));
    refuse_conflicts(record_type, &documents, &mut refused);
    if json {
        let valid_count = count - refused.len();
        output::json(&serde_json::json!({ "good": valid_count, "refused": refused }));
    } else {
        print_refusals(&refused);
        output::line(format_args!("{} valid, {} invalid", count - refused.len(), refused.len()));
    }
    if refused.is_empty() { Ok(()) } else { Err(ProblemsFound.into()) }
}

/// Replaces each line written by `record find --export` with the document that it wraps. Removes a
/// line from `documents` if its record is withdrawn, is incomplete, or does not belong to `member`.
/// Returns the refusals of the removed lines.
fn unwrap_exported(
    documents: &mut Vec<documents::Document>,
    member: Option<&str>,
) -> Vec<RefusedDocument> {
    let mut refused = Vec::new();
    documents.retain_mut(|document| {
        let Some(export_line) = ExportLine::read(&document.text) else { return true };
        let unwrapped =
            export_line.document(document.place, member).map(|it| document.text = it.into());
        let refuse = |error: RowError| {
            let fault = Fault {
                pointer: String::new(),
                code: error.code.into(),
                hint: format!("{}; {}", error.reason, error.hint),
            };
            refused.push(RefusedDocument {
                place: document.place,
                faults: vec![fault],
                error: None,
            });
        };
        unwrapped.map_err(refuse).is_ok()
    });
    refused
}

/// Validates documents without a node, and returns the invalid documents with their errors.
fn validate_locally(
    record_type: RecordType,
    documents: &[documents::Document],
) -> Vec<RefusedDocument> {
    let checker = Checker::new(Tables::default());
    let schema = Schema::newest(record_type);
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    let now_ms = now.map_or(0, |it| it.as_millis() as u64);
    let entry_time = output::time(now_ms).replace(' ', "T") + "Z";
    let validate = |document: &documents::Document| {
        // Complete or normalize the document as the node would. Zeros stand in for the pseudonym of
        // the author's account.
        let text = match record_type {
            RecordType::ControlResult => {
                let rounded = with_rounded_score(&document.text);
                complete_control_result(&rounded, &entry_time, &"0".repeat(32))
            }
            RecordType::Aeo => with_normalized_number(&document.text),
            _ => document.text.clone(),
        };
        let faults = checker.check(schema, text.as_bytes(), now_ms).err()?;
        let fault = |problem: Problem| Fault {
            pointer: problem.pointer,
            code: problem.code.code().into(),
            hint: problem.hint,
        };
        let faults = faults.into_iter().map(fault).collect();
        Some(RefusedDocument { place: document.place, faults, error: None })
    };
    documents.iter().filter_map(validate).collect()
}

/// Finds valid documents that have the same reference but different content, and adds them to
/// `refused`. Then sorts `refused` by position.
fn refuse_conflicts(
    record_type: RecordType,
    documents: &[documents::Document],
    refused: &mut Vec<RefusedDocument>,
) {
    let refused_places: BTreeSet<Place> = refused.iter().map(|it| it.place).collect();
    let valid = documents.iter().filter(|it| !refused_places.contains(&it.place));
    for (place, conflicting_place) in
        find_conflicts(record_type, valid.map(|it| (it.place, it.text.as_str())))
    {
        let hint = format!(
            "has the same reference as the different document on line {conflicting_place}; {CONFLICT_ADVICE}"
        );
        let code = precinto_records::Fault::Contradiction.code().into();
        let faults = vec![Fault { pointer: String::new(), code, hint }];
        refused.push(RefusedDocument { place, faults, error: None });
    }
    refused.sort_by_key(|it| it.place);
}

impl File {
    /// Creates the arguments for submitting all documents in `file`, with default options.
    pub fn with_defaults(record_type: RecordType, file: PathBuf) -> File {
        File { record_type, file, skip_bad: false, follows: None, restore: false }
    }

    /// Asks the node to validate all documents, then submits them. Validation is left to the node
    /// because it may know codes and schemas that this binary does not.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let start_time = Instant::now();
        let mut documents = documents::read(&self.file)?;
        let count = documents.len();
        if count > 1 && self.follows > Some(0) {
            let message = format!(
                "--follows names a version of one record, but the file has {count} documents"
            );
            return Err(
                Failure::failed("bad-records", message, "file each correction separately").into()
            );
        }
        let mut refused = Vec::new();
        if documents.iter().any(|it| ExportLine::read(&it.text).is_some()) {
            refused = unwrap_exported(&mut documents, Some(&client.status().await?.member));
        }
        // Oversized or malformed documents cannot be sent, so they are validated locally.
        let unsendable: Vec<_> = documents.extract_if(.., |it| !is_sendable(&it.text)).collect();
        refused.extend(validate_locally(self.record_type, &unsendable));
        let mut expected_versions = BTreeMap::new();
        let mut printed_warnings = BTreeSet::new();
        self.send(
            client,
            BatchMode::Check,
            &documents,
            &BTreeMap::new(),
            !json,
            |place, result| {
                // The verdict `earlier` means that the document equals an earlier version. To
                // restore that version, the request must name the newest version as the one that it
                // replaces.
                let restored =
                    result.comparison.as_ref().filter(|it| self.restore && it.verdict == "earlier");
                expected_versions
                    .extend(self.follows.or(restored.map(|it| it.newest)).map(|it| (place, it)));
                for Fault { pointer, hint, .. } in
                    result.comparison.into_iter().flat_map(|it| it.warnings)
                {
                    if printed_warnings.insert(hint.clone()) {
                        output::notice(format_args!("line {place}: warning: {pointer}: {hint}"));
                    }
                }
                refused.extend(RefusedDocument::from_filing(place, result.filing));
            },
        )
        .await?;
        // Two documents conflict if they have the same reference but different content. Discard the
        // conflicts that the node reported, and detect them locally: the node sees only the
        // conflicts within one request, and does not know the line numbers.
        refused.retain(|document| {
            !document.faults.iter().any(|it| it.pointer.is_empty() && it.code == "contradiction")
        });
        refuse_conflicts(self.record_type, &documents, &mut refused);
        if !refused.is_empty() && !self.skip_bad {
            print_refusals(&refused);
            check_temporary(count_temporary(&refused), refused.len())?;
            let example =
                format!("`precinto record example {}` prints a valid record", self.record_type);
            let (problem, hint) = match count {
                1 => ("the record is invalid".into(), example),
                _ => (
                    format!("{} of {count} records are invalid", refused.len()),
                    format!(
                        "correct the invalid records, or file only the valid records with --skip-bad; {example}"
                    ),
                ),
            };
            let message = format!("nothing was filed: {problem}");
            return Err(Failure::failed("bad-records", message, hint).into());
        }
        let refused_places: BTreeSet<Place> = refused.iter().map(|it| it.place).collect();
        documents.retain(|it| !refused_places.contains(&it.place));
        let mut report = Report { refused, ..Report::default() };
        self.send(
            client,
            BatchMode::SkipBad,
            &documents,
            &expected_versions,
            !json,
            |place, result| {
                report.add(place, result.filing, count == 1);
            },
        )
        .await?;
        report.seconds = start_time.elapsed().as_secs_f64();
        report.print_and_check(json)
    }

    /// Sends documents in batches, and calls `on_result` with each document's position and result.
    async fn send(
        &self,
        client: &Client,
        mode: BatchMode,
        documents: &[documents::Document],
        expected_versions: &BTreeMap<Place, u32>,
        show_progress: bool,
        mut on_result: impl FnMut(Place, ComparedFiling),
    ) -> Result<(), ClientError> {
        let label = if mode == BatchMode::Check { "Checking" } else { "Filing" };
        let mut progress = Progress::new(label, Some(documents.len()), show_progress);
        let send = async |batch: &[documents::Document]| {
            let records = batch.iter().map(|it| RawValue::from_string(it.text.clone()));
            let records: Vec<_> =
                records.collect::<Result<_, _>>().expect("malformed JSON was filtered out earlier");
            let expected_versions =
                batch.iter().map(|it| expected_versions.get(&it.place).copied()).collect();
            send_batch(
                client,
                self.record_type,
                &records,
                FilingOptions::new(mode, expected_versions),
            )
            .await
        };
        let mut responses =
            stream::iter(batches(documents).into_iter().map(send)).buffered(MAX_CONCURRENT_BATCHES);
        let mut places = documents.iter().map(|it| it.place);
        while let Some(response) = responses.next().await {
            for (filing, place) in response?.into_iter().zip(&mut places) {
                progress.add(1);
                on_result(place, filing);
            }
        }
        Ok(())
    }
}

/// Sends one batch of documents to the node, which validates or stores them depending on `options`.
pub(super) async fn send_batch(
    client: &Client,
    record_type: RecordType,
    documents: &[Box<RawValue>],
    mut options: FilingOptions,
) -> Result<Vec<ComparedFiling>, ClientError> {
    // Older nodes refuse the `complete` option, so set it only if a document omits fields that the
    // node must fill in.
    let omits_fields = |text: &str| complete_control_result(text, "", "") != text;
    options.complete = record_type == RecordType::ControlResult
        && documents.iter().any(|it| omits_fields(it.get()));
    client
        .file_records_with(record_type.name(), documents, &options, Some(TRANSACTION_TIMEOUT))
        .await
}

/// Fails with the exit code for a retry if the node refused records, and might accept all of them
/// later. `temporary` of the `refused` records have a retryable error.
pub(super) fn check_temporary(temporary: usize, refused: usize) -> Result<(), Failure> {
    if temporary == 0 || temporary < refused {
        return Ok(());
    }
    let message = format!("{} could not be filed now", output::count_with_noun(refused, "record"));
    let hint = "run the same command again: records that are already on the ledger stay unchanged";
    Err(Failure::retry("not-final", message, hint))
}

fn count_temporary(refused: &[RefusedDocument]) -> usize {
    refused.iter().flat_map(|it| &it.error).filter(|it| it.retryable).count()
}

/// Whether a text is valid JSON, and within the size limit of a record.
pub(crate) fn is_sendable(text: &str) -> bool {
    text.len() <= MAX_RECORD_BYTES && serde_json::from_str::<&RawValue>(text).is_ok()
}

/// Whether the node reported a change as filed although its transaction is not committed. Only
/// nodes older than release 0.5 do so.
pub(super) fn is_pending(filing: &Filing) -> bool {
    filing.outcome == "filed" && filing.transaction.as_ref().is_some_and(|it| it.height.is_none())
}

/// Whether the node refused a document because its retention period has ended.
pub(super) fn is_expired(filing: &Filing) -> bool {
    filing.error.as_ref().is_some_and(|it| it.code == "record-expired")
}

pub(super) fn print_expired(count: usize) {
    if count > 0 {
        output::line(format_args!("{count} expired and skipped: see precinto record retention"));
    }
}

impl RefusedDocument {
    /// Returns the refusal in a filing result, or `None` if the document was accepted.
    fn from_filing(
        place: Place,
        Filing { outcome, faults, error, .. }: Filing,
    ) -> Option<RefusedDocument> {
        (outcome == "refused").then_some(RefusedDocument { place, faults, error })
    }
}

impl Report {
    fn add(&mut self, place: Place, filing: Filing, is_only_document: bool) {
        match filing.outcome.as_str() {
            _ if is_pending(&filing) => return self.pending += 1,
            _ if is_expired(&filing) && !is_only_document => self.expired += 1,
            "filed" => self.filed += 1,
            "unchanged" => self.unchanged += 1,
            "proposed" => self.proposed += 1,
            // The document passed the earlier check, but was refused when it was filed.
            _ => return self.refused.extend(RefusedDocument::from_filing(place, filing)),
        }
        self.record = is_only_document.then_some(filing);
    }

    /// Prints the report. Fails if a document was refused, or if a record is not final yet.
    fn print_and_check(&self, json: bool) -> anyhow::Result<()> {
        if json {
            output::json(self);
        } else {
            print_refusals(&self.refused);
            match &self.record {
                Some(Filing { id: Some(id), version: Some(version), outcome, .. }) => {
                    output::line(format_args!("{outcome}: record {id}, version {version}"));
                }
                _ => output::line(format_args!(
                    "{} filed, {} unchanged, {} refused in {:.1} s",
                    self.filed,
                    self.unchanged,
                    self.refused.len(),
                    self.seconds
                )),
            }
            print_expired(self.expired);
            if self.proposed > 0 {
                output::line(format_args!(
                    "{} waiting for approval by a supervisor: see precinto record pending",
                    self.proposed
                ));
            }
        }
        if self.pending > 0 {
            let message = format!("{} records are not final yet", self.pending);
            let hint =
                "run the same command again: records that are already on the ledger stay unchanged";
            return Err(Failure::retry("not-final", message, hint).into());
        }
        check_temporary(count_temporary(&self.refused), self.refused.len())?;
        if self.refused.is_empty() { Ok(()) } else { Err(ProblemsFound.into()) }
    }
}

/// Splits documents into batches that each fit into one request.
pub(crate) fn batches(mut documents: &[documents::Document]) -> Vec<&[documents::Document]> {
    let mut batches = Vec::new();
    while !documents.is_empty() {
        let mut bytes = 0;
        let fitting_documents = documents.iter().take(MAX_BATCH_DOCUMENTS).take_while(|document| {
            bytes += document.text.len() + 1;
            bytes <= MAX_BATCH_BYTES
        });
        let (batch, remaining_documents) = documents.split_at(fitting_documents.count().max(1));
        batches.push(batch);
        documents = remaining_documents;
    }
    batches
}

fn print_refusals(refused: &[RefusedDocument]) {
    for RefusedDocument { place, faults, error } in refused.iter().take(MAX_PRINTED_REFUSALS) {
        for fault in faults {
            let Fault { pointer, code, hint } = fault;
            let text = format!("{pointer} {hint}");
            output::notice(format_args!("line {place}: {} [{code}]", text.trim_start()));
        }
        if let Some(error) = error {
            output::notice(format_args!("line {place}: {error}"));
        }
    }
    if refused.len() > MAX_PRINTED_REFUSALS {
        output::notice(format_args!("... and {} more", refused.len() - MAX_PRINTED_REFUSALS));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn different_documents_with_one_reference_are_all_refused() {
        let references_and_results =
            [("A", "B1"), ("B", "A1"), ("A", "A1"), ("B", "A1"), ("A", "B1"), ("C", "A1")];
        let document = |((reference, result), line): (_, u64)| documents::Document {
            place: line.into(),
            text: format!(r#"{{"reference":"{reference}","result":"{result}"}}"#),
        };
        let documents: Vec<_> = references_and_results.into_iter().zip(1..).map(document).collect();
        let mut refused = Vec::new();
        refuse_conflicts(RecordType::ControlResult, &documents, &mut refused);
        assert_eq!(refused.iter().map(|it| it.place.line).collect::<Vec<_>>(), [1, 3, 5]);
    }

    #[test]
    fn batches_stay_within_the_size_and_count_limits() {
        let document = |bytes| documents::Document { place: 1.into(), text: "x".repeat(bytes) };
        let documents: Vec<_> =
            [MAX_BATCH_BYTES + 1, 1, 1, MAX_BATCH_BYTES - 4, 1].map(document).into_iter().collect();
        let sizes: Vec<usize> = batches(&documents).iter().map(|it| it.len()).collect();
        assert_eq!(sizes, [1, 2, 2]);
        let many: Vec<_> = (0..=MAX_BATCH_DOCUMENTS).map(|_| document(1)).collect();
        assert_eq!(batches(&many).len(), 2);
    }

    #[test]
    fn only_temporary_refusals_ask_for_a_retry() {
        let failure_code = |retryable: &[bool]| {
            let mut report = Report::default();
            for is_retryable in retryable {
                let error = serde_json::json!({
                    "title": "", "status": 503, "detail": "", "code": "not-caught-up", "hint": "",
                    "retryable": is_retryable,
                });
                let error = Some(serde_json::from_value(error).unwrap());
                report.refused.push(RefusedDocument {
                    place: Place::from(1),
                    faults: Vec::new(),
                    error,
                });
            }
            report.print_and_check(true).unwrap_err().downcast_ref().map(Failure::code)
        };
        assert_eq!(failure_code(&[true, true]), Some("not-final"));
        assert_eq!(failure_code(&[true, false]), None);
    }
}
