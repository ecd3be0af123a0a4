//! The company names of a list, which are filed as private `aeo` records.
//!
//! A name that cannot be filed is reported and does not fail the import: the authorizations do not depend on it.

use std::collections::{BTreeSet, HashMap};

use precinto_client::{
    Client, ClientError,
    types::{BatchMode, ComparedFiling, Filing, FilingOptions, RecordFilter, Status},
};
use precinto_import::{
    Place,
    aeo::{NameRefusal, NamedRecord, Naming, Row},
};
use serde::Serialize;
use serde_json::{
    Value,
    value::{RawValue, to_raw_value},
};

use super::{
    Options,
    apply::{MAX_STALLED, PAUSE},
};
use crate::{WAIT, output::progress::Progress};

/// Type of the records that hold names.
const AEO: &str = "aeo";

/// Records in one page and in one filing request.
const BATCH: usize = 100;

/// The names that an import found and filed.
#[derive(Debug, Default, Serialize)]
pub struct Names {
    /// Names of operators that had no `aeo` record.
    pub new: usize,
    /// Names that differ from the legal name in the operator's record.
    pub to_amend: Vec<Renaming>,
    /// Names that the operator's record already has.
    pub unchanged: usize,
    /// Names that were filed.
    pub done: usize,
    /// Names that await a second person's approval.
    pub proposed: usize,
    /// Names whose filing is not confirmed.
    pub unfinished: usize,
    /// Names that were not filed, by cause.
    pub not_kept: Vec<NotKept>,
    /// Whether the node compares documents and accepts `follows`, which earlier releases do not.
    #[serde(skip)]
    node_compares: bool,
}

/// A name that differs from the legal name in the operator's record.
#[derive(Debug, Serialize)]
pub struct Renaming {
    /// Place of the row.
    #[serde(flatten)]
    pub place: Place,
    /// Authorization number.
    pub number: String,
    /// The name in the record.
    pub from: String,
    /// The name in the list.
    pub to: String,
}

/// Names that were not filed for one cause.
#[derive(Debug, Serialize)]
pub struct NotKept {
    /// Lines of the rows.
    pub lines: Vec<u64>,
    /// The cause; the first row's, where the node's text differs by row.
    pub reason: String,
    /// The remedy.
    pub hint: String,
    #[serde(skip)]
    cause: String,
}

/// A row whose name is to be filed, with the document and the version that the document follows (0 for a new record).
type Wanted<'a> = (&'a Row, (u32, Value));

impl Names {
    /// Compares the names of `rows` with the member's records, and files the difference unless this is a dry run.
    pub async fn import(
        client: &Client,
        member: &str,
        rows: &[&Row],
        options: &Options,
        talk: bool,
    ) -> Names {
        let mut names = Names::default();
        let wanted = match names.compare(client, member, rows, options).await {
            Ok(wanted) => wanted,
            Err(error) => {
                let mut names = Names::default();
                names.fail(rows.iter().copied(), &error);
                return names;
            }
        };
        if !options.dry_run {
            let mut progress = Progress::new("Filing names", Some(wanted.len()), talk);
            for batch in wanted.chunks(BATCH) {
                if names.unfinished > 0 {
                    names.unfinished += batch.len();
                } else {
                    names.file(client, batch).await;
                }
                progress.add(batch.len());
            }
        }
        names
    }

    /// Returns the names to file, by line.
    async fn compare<'a>(
        &mut self,
        client: &Client,
        member: &str,
        rows: &[&'a Row],
        options: &Options,
    ) -> Result<Vec<Wanted<'a>>, ClientError> {
        let mut open: HashMap<&str, &'a Row> =
            rows.iter().map(|&row| (row.number.as_str(), row)).collect();
        self.skip_pending(client, &mut open).await?;
        let sources = client.coverage(AEO, None).await?.sources;
        let is_behind = sources.iter().any(|it| it.member == member && it.missing > 0);
        let filter = RecordFilter { member: Some(member.to_owned()), ..RecordFilter::default() };
        let (mut wanted, mut cursor) = (Vec::<Wanted<'a>>::new(), None::<String>);
        loop {
            let limit = Some(BATCH as u32);
            let page = client.find_records(AEO, &filter, cursor.as_deref(), limit).await?;
            for kept in &page.records {
                let Some((row, record)) = take(&mut open, kept.record.as_deref()) else { continue };
                let document = self.decide(row, NamedRecord::Filed(&record));
                wanted.extend(
                    document.filter(|_| !options.no_amend).map(|it| (row, (kept.version, it))),
                );
            }
            cursor = page.next;
            if cursor.is_none() {
                break;
            }
        }
        let mut new: Vec<&'a Row> = open.into_values().collect();
        new.sort_unstable_by_key(|row| row.place);
        for row in new {
            wanted.extend(
                self.decide(row, NamedRecord::Absent { is_behind }).map(|it| (row, (0, it))),
            );
        }
        self.to_amend.sort_unstable_by_key(|it| it.place);
        wanted.sort_unstable_by_key(|(row, _)| row.place);
        self.skip_earlier(client, &mut wanted, options.restore).await?;
        Ok(wanted)
    }

    /// Counts the decision on a row's name, and returns the document to file.
    fn decide(&mut self, row: &Row, record: NamedRecord<'_>) -> Option<Value> {
        match Naming::of(row, record) {
            Ok(Naming::Unchanged) => self.unchanged += 1,
            Ok(Naming::Proposed) => self.proposed += 1,
            Ok(Naming::New(document)) => {
                self.new += 1;
                return Some(document);
            }
            Ok(Naming::Renamed { from, document }) => {
                let (number, to) = (row.number.clone(), row.name.clone().unwrap_or_default());
                self.to_amend.push(Renaming { place: row.place, number, from, to });
                return Some(document);
            }
            Err(NameRefusal { reason, hint }) => self.skip(row, &reason, &reason, hint),
        }
        None
    }

    /// Removes the rows whose name, as the node finds, a later version of the record has replaced, unless `restore` is set.
    async fn skip_earlier(
        &mut self,
        client: &Client,
        wanted: &mut Vec<Wanted<'_>>,
        restore: bool,
    ) -> Result<(), ClientError> {
        let (check, mut skipped) =
            (FilingOptions::new(BatchMode::Check, Vec::new()), BTreeSet::new());
        for batch in wanted.chunks(BATCH) {
            let documents: Vec<_> = batch.iter().map(document).collect();
            let results = client.file_records_with(AEO, &documents, &check, None).await?;
            for ((row, _), ComparedFiling { comparison, .. }) in batch.iter().zip(results) {
                self.node_compares |= comparison.is_some();
                if comparison.is_some_and(|it| it.follows(restore).is_none()) {
                    let reason = "the name may undo a later change of the operator's record";
                    let hint = "update the list, or restore the name with --restore";
                    self.skip(row, reason, reason, hint);
                    skipped.insert(row.place);
                }
            }
        }
        wanted.retain(|(row, _)| !skipped.contains(&row.place));
        self.to_amend.retain(|it| !skipped.contains(&it.place));
        Ok(())
    }

    /// Removes the rows whose record has a proposal that awaits approval, which filing would replace.
    async fn skip_pending(
        &mut self,
        client: &Client,
        open: &mut HashMap<&str, &Row>,
    ) -> Result<(), ClientError> {
        let mut cursor: Option<String> = None;
        loop {
            let page = client.pending_records(AEO, cursor.as_deref()).await?;
            for pending in &page.pending {
                let Some((row, record)) = take(open, pending.record.as_deref()) else { continue };
                match pending.withdrawal {
                    None => self.decide(row, NamedRecord::Proposed(&record)),
                    Some(_) => self.decide(row, NamedRecord::Withdrawing),
                };
            }
            cursor = page.next;
            if cursor.is_none() {
                return Ok(());
            }
        }
    }

    /// Files a batch. Filing is idempotent, so unconfirmed records are sent again.
    async fn file(&mut self, client: &Client, batch: &[Wanted<'_>]) {
        let mut open: Vec<&Wanted<'_>> = batch.iter().collect();
        for _ in 0..=MAX_STALLED {
            let documents: Vec<Box<RawValue>> = open.iter().map(|it| document(it)).collect();
            let versions = open.iter().map(|(_, (version, _))| *version);
            let follows = versions.map(|it| self.node_compares.then_some(it)).collect();
            let options = FilingOptions::new(BatchMode::SkipBad, follows);
            match client.file_records_with(AEO, &documents, &options, Some(WAIT)).await {
                Ok(results) => {
                    let mut results = results.into_iter().map(|it| it.filing);
                    open.retain(|(row, _)| !results.next().is_some_and(|it| self.settle(row, &it)));
                }
                Err(error) if error.retryable() => {}
                Err(error) => return self.fail(open.iter().map(|(row, _)| *row), &error),
            }
            if open.is_empty() {
                return;
            }
            tokio::time::sleep(PAUSE).await;
        }
        self.unfinished += open.len();
    }

    /// Counts the outcome of a filing. Returns whether the outcome is final.
    fn settle(&mut self, row: &Row, filing: &Filing) -> bool {
        let is_committed =
            filing.transaction.as_ref().is_some_and(|it| it.status == Status::Committed);
        if let Some(fault) = filing.faults.first() {
            let NameRefusal { reason, hint } = NameRefusal::of_invalid(&fault.pointer, &fault.hint);
            self.skip(row, &fault.pointer, &reason, hint);
        } else if let Some(problem) = filing.error.as_ref().filter(|it| !it.retryable) {
            self.skip(row, &problem.code, &problem.detail, &problem.hint);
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
    fn fail<'a>(&mut self, rows: impl Iterator<Item = &'a Row>, error: &ClientError) {
        if error.retryable() {
            self.unfinished += rows.count();
            return;
        }
        let (reason, hint) = match error {
            ClientError::Problem(problem) => (problem.detail.clone(), problem.hint.as_str()),
            other => (other.to_string(), "import the file again"),
        };
        for row in rows {
            self.skip(row, &reason, &reason, hint);
        }
    }

    /// Records that a row's name is not filed. Rows with the same `cause` are reported together.
    fn skip(&mut self, row: &Row, cause: &str, reason: &str, hint: &str) {
        match self.not_kept.iter_mut().find(|it| it.cause == cause) {
            Some(known) => known.lines.push(row.place.line),
            None => self.not_kept.push(NotKept {
                lines: vec![row.place.line],
                reason: reason.into(),
                hint: hint.into(),
                cause: cause.into(),
            }),
        }
    }
}

/// Removes and returns the row that has the number of an `aeo` record, with the parsed record.
fn take<'a>(
    open: &mut HashMap<&str, &'a Row>,
    record: Option<&RawValue>,
) -> Option<(&'a Row, Value)> {
    let record: Value = serde_json::from_str(record?.get()).ok()?;
    let row = open.remove(record["number"].as_str()?)?;
    Some((row, record))
}

fn document((_, (_, document)): &Wanted<'_>) -> Box<RawValue> {
    to_raw_value(document).expect("JSON serializes")
}
