//! `precinto record import`: stores the rows of a table as records.
//!
//! The table is streamed twice. The node validates every record in the first pass, and stores the
//! records in the second. The documents are therefore never all in memory at once.

mod compared;
mod report;

use std::{
    collections::BTreeSet,
    fs::File,
    io::{BufReader, Seek},
    path::PathBuf,
    time::Instant,
};

use anyhow::Context;
use futures::{StreamExt, stream};
use precinto_client::{
    Client, ClientError,
    types::{BatchMode, ComparedFiling, FilingOptions},
};
use precinto_import::{
    Error, Mapping, Place, RowError,
    draft::Kind,
    records::{self, Record, RefusedRecord, Summary},
};
use precinto_protocol::commitment::RecordType;
use precinto_records::{FILEABLE_TYPES, MAX_RECORD_BYTES};
use serde_json::value::RawValue;
use tokio::{sync::mpsc, task::spawn_blocking};

use self::report::Report;
use super::file::{
    MAX_BATCH_BYTES, MAX_BATCH_DOCUMENTS, MAX_CONCURRENT_BATCHES, check_temporary, send_batch,
};
use crate::{
    draft::{DraftOptions, ImportTable},
    exit::{Failure, ProblemsFound},
    named::EnumParser,
    output::progress::Progress,
    reading::{self, ReadOptions},
};

/// The format of a table of records, for `--help`.
pub(super) const HELP: &str = "\
Each row is a record, and each heading is the place of a field in the document: reference, selection/reason, lines/0/hs.
Adjacent rows with the same reference become one record with several lines. The file may be CSV, XLSX, XLS, ODS, JSON or
JSON Lines. A table with other headings or national codes needs a mapping file, whose draft the first run
writes: see docs/using/IMPORT.md.

The node checks every row before it files any. A row whose reference is already on record with other values files a
correction, unless it repeats an earlier version: such a row is refused, and the other rows are filed. Importing the same
file again therefore changes nothing, even after a correction. Rows whose retention period has ended are skipped.
";

/// Arguments of `record import`.
#[derive(Debug, clap::Args)]
pub struct Import {
    /// Type of the records
    #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
    record_type: RecordType,
    /// The table; - for standard input
    file: PathBuf,
    /// Check the table and show the records as they were understood, without filing them
    #[arg(long)]
    dry_run: bool,
    /// Number of records that --dry-run shows
    #[arg(long, value_name = "COUNT", default_value_t = 10, value_parser = clap::value_parser!(u16))]
    show: u16,
    /// Import the valid records even if others are invalid
    #[arg(long)]
    skip_bad: bool,
    /// Also import rows that are identical to an earlier version of their record. This undoes the
    /// later corrections
    #[arg(long)]
    restore: bool,
    /// Write all errors to this file: XLSX if the name ends in .xlsx, otherwise JSON Lines
    #[arg(long, value_name = "FILE")]
    errors: Option<PathBuf>,
    #[command(flatten)]
    reading: ReadOptions,
    #[command(flatten)]
    drafting: DraftOptions,
}

/// The records of one request, and the invalid rows that were read with them.
#[derive(Default)]
struct Batch {
    records: Vec<Record>,
    documents: Vec<Box<RawValue>>,
    bytes: usize,
    refused: Vec<RefusedRecord>,
}

/// For each record: its position in the file, and the number of its newest version on the ledger
/// during the first pass (0 for a new record). Sorted by position.
type LedgerVersions = Vec<(Place, u32)>;

impl Import {
    /// Validates the table, then imports it unless this is a dry run.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let start_time = Instant::now();
        let mapping = self.reading.mapping()?;
        let input = reading::open(&self.file)?.into_inner();
        let table = ImportTable {
            path: &self.file,
            input: &input,
            kind: Kind::Records(self.record_type),
            mapping: &mapping,
        };
        if self.drafting.write_if_requested(&table, json)? {
            return Ok(());
        }
        let offer_draft = || {
            if !json {
                table.suggest_mapping(self.reading.has_mapping())
            }
        };
        let max_shown = if self.dry_run { self.show.into() } else { 0 };
        let mut report = Report::new(&self.file, max_shown, self.errors.as_deref())?;
        let progress = Progress::new("Checking", None, !json);
        let first_pass =
            self.run_pass(client, (&input, &mapping), None, &mut report, progress).await;
        let (summary, ledger_versions) = first_pass.inspect_err(|error| {
            if error.is::<Failure>() {
                offer_draft()
            }
        })?;
        let skipped_places = report.finish_check(summary);
        let is_blocked_by_bad_rows = report.invalid > 0 && !self.skip_bad;
        if !self.dry_run && !is_blocked_by_bad_rows {
            let progress = Progress::new("Filing", Some(report.valid), !json);
            self.run_pass(
                client,
                (&input, &mapping),
                Some((skipped_places, ledger_versions)),
                &mut report,
                progress,
            )
            .await?;
        }
        report.finish_and_print(
            self.dry_run || is_blocked_by_bad_rows,
            start_time.elapsed(),
            json,
        )?;
        check_temporary(report.temporary, report.invalid + report.refused)?;
        if is_blocked_by_bad_rows {
            offer_draft();
            let invalid = report.invalid;
            let total = report.invalid + report.valid;
            let message = format!("nothing was filed: {invalid} of {total} records are invalid");
            let hint = match report.valid {
                0 => "correct the table or its mapping, as the errors above say",
                _ => "correct the invalid rows, or file only the valid records with --skip-bad",
            };
            return Err(Failure::failed("bad-rows", message, hint).into());
        }
        if report.pending > 0 {
            let message = format!("{} records are not final yet", report.pending);
            let hint = "run the same import again: records that are on the ledger stay unchanged";
            return Err(Failure::retry("not-final", message, hint).into());
        }
        let refused_count =
            if self.dry_run { report.compared.skipped_count(self.restore) } else { report.refused };
        if report.invalid + refused_count == 0 { Ok(()) } else { Err(ProblemsFound.into()) }
    }

    /// Streams the table to the node. If `first_pass` is `None`, the node only validates the
    /// records. Otherwise it stores them. `first_pass` then holds the positions of the records to
    /// skip, and the version that each other record is expected to have on the ledger.
    async fn run_pass(
        &self,
        client: &Client,
        (input, mapping): (&File, &Mapping),
        first_pass: Option<(BTreeSet<Place>, LedgerVersions)>,
        report: &mut Report,
        mut progress: Progress,
    ) -> anyhow::Result<(Summary, LedgerVersions)> {
        let (skipped_places, expected_versions) = first_pass.unzip();
        let expected_versions = &expected_versions.unwrap_or_default();
        let mut ledger_versions = LedgerVersions::new();
        let mode = if skipped_places.is_some() { BatchMode::SkipBad } else { BatchMode::Check };
        let (sender, mut receiver) = mpsc::channel(MAX_CONCURRENT_BATCHES);
        let mut input = input.try_clone()?;
        let mapping = mapping.clone();
        let record_type = self.record_type;
        input.rewind()?;
        // If this request fails, report the failure only after the file is read. The user then sees
        // an error in the file even when no node is reachable.
        let status = client.status().await;
        let member = status.as_ref().map(|it| it.member.clone()).unwrap_or_default();
        let reader = spawn_blocking(move || {
            read_batches(input, record_type, &member, &mapping, skipped_places, &sender)
        });
        let send = |batch: Batch| async move {
            let batch_versions = batch.records.iter().map(|record| {
                let search_result =
                    expected_versions.binary_search_by_key(&record.place, |(place, _)| *place);
                search_result.ok().map(|index| expected_versions[index].1)
            });
            let options = FilingOptions::new(mode, batch_versions.collect());
            let results = match batch.documents.is_empty() {
                true => Vec::new(),
                false => send_batch(client, record_type, &batch.documents, options).await?,
            };
            Ok::<(Batch, Vec<ComparedFiling>), ClientError>((batch, results))
        };
        let mut responses =
            stream::poll_fn(|cx| receiver.poll_recv(cx)).map(send).buffered(MAX_CONCURRENT_BATCHES);
        while let Some(response) = responses.next().await {
            let (batch, results) = response?;
            anyhow::ensure!(
                results.len() == batch.records.len(),
                "the node's response is incomplete"
            );
            progress.add(results.len());
            batch.refused.into_iter().try_for_each(|it| report.add_invalid(it.place, it.errors))?;
            for (record, filing) in batch.records.into_iter().zip(results) {
                let ledger_version =
                    filing.comparison.as_ref().and_then(|it| it.follows(self.restore));
                ledger_versions.extend(ledger_version.map(|version| (record.place, version)));
                report.add(record, filing, mode)?;
            }
        }
        let summary = reader
            .await
            .context("failed to read the table")?
            .map_err(|it| reading::failure(&self.file, it))?;
        status?;
        Ok((summary, ledger_versions))
    }
}

/// Reads the table and sends it to `batches`. In the second pass, `skipped_places` is set. The
/// records at those positions are then left out, and so are the invalid rows, which were already
/// reported.
fn read_batches(
    input: File,
    record_type: RecordType,
    member: &str,
    mapping: &Mapping,
    skipped_places: Option<BTreeSet<Place>>,
    batches: &mpsc::Sender<Batch>,
) -> Result<Summary, Error> {
    let mut batch = Batch::default();
    let flush = |batch: &mut Batch| {
        let stopped_error = |_| Error::new("failed", "the import was stopped", "run it again");
        batches.blocking_send(std::mem::take(batch)).map_err(stopped_error)
    };
    let summary = records::read::<Error>(BufReader::new(input), record_type, mapping, |item| {
        match (item.and_then(|it| it.require_owner(member)).and_then(encode), &skipped_places) {
            (Ok((record, _)), Some(skipped_places)) if skipped_places.contains(&record.place) => {}
            (Ok((record, document)), _) => {
                batch.bytes += document.get().len();
                batch.records.push(record);
                batch.documents.push(document);
            }
            (Err(_), Some(_)) => {}
            (Err(refused), None) => batch.refused.push(refused),
        }
        let is_full = batch.records.len() + batch.refused.len() == MAX_BATCH_DOCUMENTS;
        if is_full || batch.bytes + MAX_RECORD_BYTES > MAX_BATCH_BYTES {
            flush(&mut batch)
        } else {
            Ok(())
        }
    })?;
    flush(&mut batch)?;
    Ok(summary)
}

fn encode(record: Record) -> Result<(Record, Box<RawValue>), RefusedRecord> {
    let document = serde_json::value::to_raw_value(&record.document)
        .expect("serializing a JSON value cannot fail");
    if document.get().len() <= MAX_RECORD_BYTES {
        return Ok((record, document));
    }
    let reason = format!("the record exceeds {MAX_RECORD_BYTES} bytes");
    let errors = vec![RowError::for_row(record.place, reason, "split it into several records")];
    Err(RefusedRecord {
        reference: None,
        place: record.place,
        lines: record.lines,
        errors,
        readable: None,
    })
}
