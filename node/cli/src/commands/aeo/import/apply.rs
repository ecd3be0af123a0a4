//! Sends the requests of an import plan. After a failure, the node plans the row again, and the
//! request is retried only if the new plan is the same.

use std::time::{Duration, Instant};

use futures::{StreamExt, stream};
use precinto_client::{
    ClientError, Problem,
    types::{BatchMode, ItemAnswer, PlannedError, PlannedRow, Status},
};
use precinto_import::RowError;
use serde_json::value::RawValue;

use super::{
    planning::Planner,
    report::{Report, print_errors},
};
use crate::{
    WAIT,
    output::{self, progress::Progress},
};

/// Number of rows in one request. Larger batches have less overhead, but update the progress bar
/// less often.
const BATCH: usize = 250;

/// Number of concurrent batch requests, so that sending overlaps with consensus.
const IN_FLIGHT: usize = 4;

/// Number of concurrent requests that change a status.
pub(super) const STATUSES_IN_FLIGHT: usize = 16;

/// Number of consecutive rounds without progress after which an import gives up. Together with
/// their pauses, these rounds last longer than a leader election.
pub(super) const MAX_STALLED_ROUNDS: u32 = 8;

/// Pause before another round.
pub(super) const PAUSE: Duration = Duration::from_secs(1);

/// The requests of a row that are not committed yet.
#[derive(Debug)]
pub(super) struct PendingRow {
    /// Index of the row.
    pub at: usize,
    /// The grant or the amendment.
    pub request: Option<Box<RawValue>>,
    /// The change of status, with its index in [`Report::statuses`].
    pub status: Option<(usize, Box<RawValue>)>,
    /// The [`kind`] of a known conflict that blocks the row's terms. The row's suspension is sent
    /// nevertheless.
    pub conflict: Option<String>,
}

/// Returns the cause of a conflict, or else the error's code.
pub(super) fn kind(error: &PlannedError) -> &String {
    error.cause.as_ref().unwrap_or(&error.code)
}

/// The outcome of a request.
enum Outcome {
    Done,
    /// The outcome is unknown, or the request may succeed later.
    Unconfirmed,
    Refused(Box<Problem>),
}

impl From<Result<bool, ClientError>> for Outcome {
    fn from(sent: Result<bool, ClientError>) -> Outcome {
        match sent {
            Ok(true) => Outcome::Done,
            Err(ClientError::Problem(it)) if !it.retryable && it.code != "duplicate" => {
                Outcome::Refused(it)
            }
            _ => Outcome::Unconfirmed,
        }
    }
}

/// A row that is not done, with the ledger's refusal if there was one.
type FailedRow = (PendingRow, Option<Box<Problem>>);

struct Writer<'a> {
    planner: &'a Planner<'a>,
    report: &'a mut Report,
    progress: Progress,
}

/// Writes the rows. Changes of status come first, so that a large import does not delay a
/// suspension.
pub(super) async fn write(
    planner: &Planner<'_>,
    due: Vec<PendingRow>,
    report: &mut Report,
    verbose: bool,
) -> anyhow::Result<()> {
    let (statuses, others): (Vec<PendingRow>, Vec<PendingRow>) =
        due.into_iter().partition(|it| it.status.is_some());
    let changes = statuses.len();
    let wanted = others.len();
    let foreseen = report.refused.len();
    if changes > 0 {
        Writer {
            planner,
            report,
            progress: Progress::new("Changing statuses", Some(changes), verbose),
        }
        .settle(statuses)
        .await?;
        if verbose {
            report.print_recorded(changes);
        }
    }
    let began = Instant::now();
    let earlier = report.done;
    Writer { planner, report, progress: Progress::new("Importing", Some(wanted), verbose) }
        .settle(others)
        .await?;
    if verbose {
        print_errors(&report.file, &report.refused[foreseen..]);
    }
    if verbose && (wanted > 0 || planner.options.statuses.is_none()) {
        let done = report.done - earlier;
        let seconds = began.elapsed().as_secs_f64();
        let rate = done as f64 / seconds.max(0.001);
        let other = if changes > 0 { "other " } else { "" };
        output::line(format_args!(
            "Imported {done} of {wanted} {other}rows in {seconds:.1} s ({rate:.0} rows/s)"
        ));
    }
    Ok(())
}

impl Writer<'_> {
    /// Sends rows until each is done or refused.
    async fn settle(mut self, mut open: Vec<PendingRow>) -> anyhow::Result<()> {
        let mut failed = Vec::<FailedRow>::new();
        let mut stalled = 0;
        while stalled <= MAX_STALLED_ROUNDS {
            let before = open.len() + failed.len();
            failed.extend(self.send(std::mem::take(&mut open)).await?);
            if failed.is_empty() {
                return Ok(());
            }
            if failed.iter().any(|it| it.1.is_none()) || stalled > 0 {
                tokio::time::sleep(PAUSE).await;
            }
            let indexes = failed.iter().map(|it| it.0.at).collect::<Vec<_>>();
            let mut plans = Vec::new();
            match self.planner.each(&indexes, |_, planned| plans.push(planned)).await {
                Ok(()) => open.extend(
                    failed
                        .drain(..)
                        .zip(plans)
                        .filter_map(|(it, planned)| self.review(it, planned)),
                ),
                Err(error) if error.downcast_ref().is_some_and(ClientError::retryable) => {}
                Err(error) => return Err(error),
            }
            stalled = if open.len() + failed.len() < before { 0 } else { stalled + 1 };
        }
        self.report.unfinished += open.len() + failed.len();
        Ok(())
    }

    /// Compares a failed row with its new plan, and returns the row if it is to be sent again.
    /// Another import, or an earlier attempt whose response was lost, may have made the change.
    fn review(
        &mut self,
        (mut due, mut problem): FailedRow,
        mut planned: PlannedRow,
    ) -> Option<PendingRow> {
        planned.errors.retain(|it| Some(kind(it)) != due.conflict.as_ref());
        let text = |request: Option<&Box<RawValue>>| request.map(|it| it.get().to_owned());
        let status = text(planned.status_change.as_ref().and_then(|it| it.request.as_ref()));
        if planned.errors.is_empty() && planned.request.is_none() {
            if due.request.is_some() {
                problem = None;
                self.commit(&mut due);
            }
            if status.is_none() {
                self.commit(&mut due);
            }
        }
        if due.request.is_none() && due.status.is_none() {
            return None;
        }
        let is_same = text(planned.request.as_ref()) == text(due.request.as_ref())
            && status == text(due.status.as_ref().map(|it| &it.1));
        let (detail, code, hint) = match (problem, planned.errors.into_iter().next()) {
            (None, None) if is_same => return Some(due),
            (Some(it), _) => (it.detail, it.code, it.hint),
            (None, Some(it)) => (it.reason, it.code, it.hint),
            (None, None) => (
                "the authorization changed during the import".into(),
                "not-newest".into(),
                "check the row, and import the file again".into(),
            ),
        };
        let kept = match due
            .status
            .and_then(|it| self.report.statuses.as_ref()?.get(it.0))
            .map(|it| it.has_terms)
        {
            None => "",
            Some(true) => "has the row's terms, but not its status: ",
            Some(false) => "keeps its status: ",
        };
        let row = &self.planner.rows[due.at];
        let error = RowError::of_row(row.place, format!("{kept}{detail} [{code}]"), hint);
        self.report.refused.push(RowError {
            field: "number".into(),
            value: row.number.clone(),
            code: code.into(),
            ..error
        });
        self.progress.add(1);
        None
    }

    /// Counts the next request of a row as committed.
    fn commit(&mut self, due: &mut PendingRow) {
        let statuses = self.report.statuses.as_deref_mut().unwrap_or_default();
        if due.request.take().is_some() {
            self.report.done += 1;
            due.status.iter().for_each(|it| statuses[it.0].has_terms = true);
        } else if let Some((listed, _)) = due.status.take() {
            statuses[listed].done = true;
        } else {
            return;
        }
        self.progress.add(usize::from(due.status.is_none()));
    }

    /// Sends each row once, and returns those that are not done.
    async fn send(&mut self, mut open: Vec<PendingRow>) -> Result<Vec<FailedRow>, ClientError> {
        let client = &self.planner.client;
        let mut failed = Vec::new();
        let has_statuses = open.first().is_some_and(|it| it.status.is_some());
        let (size, in_flight) =
            if has_statuses { (1, STATUSES_IN_FLIGHT) } else { (BATCH, IN_FLIGHT) };
        let mut rest = open.drain(..);
        let batches = std::iter::from_fn(|| {
            Some(rest.by_ref().take(size).collect::<Vec<PendingRow>>()).filter(|it| !it.is_empty())
        });
        let send = |batch: Vec<PendingRow>| async move {
            let outcomes = if has_statuses {
                vec![change(client, &batch[0]).await]
            } else {
                write_batch(client, &batch).await?
            };
            Ok::<_, ClientError>(batch.into_iter().zip(outcomes))
        };
        let mut responses = stream::iter(batches.map(send)).buffer_unordered(in_flight);
        while let Some(response) = responses.next().await {
            for (mut due, outcomes) in response? {
                let mut problem = None;
                for outcome in outcomes {
                    match outcome {
                        Outcome::Done => self.commit(&mut due),
                        Outcome::Unconfirmed => {}
                        Outcome::Refused(it) => problem = Some(it),
                    }
                }
                failed.extend(
                    (due.request.is_some() || due.status.is_some()).then_some((due, problem)),
                );
            }
        }
        Ok(failed)
    }
}

/// Sends a row's requests one by one, and stops at the first that is not committed. They are not
/// batched, because an overloaded node refuses batches but still accepts suspensions.
async fn change(client: &precinto_client::Client, due: &PendingRow) -> Vec<Outcome> {
    let send = async |request: &RawValue| {
        Ok(client.aeo_send(&request, Some(WAIT)).await?.status == Status::Committed)
    };
    let mut outcomes = Vec::new();
    for request in due.request.iter().chain(due.status.iter().map(|it| &it.1)) {
        outcomes.push(Outcome::from(send(request).await));
        if !matches!(outcomes.last(), Some(Outcome::Done)) {
            break;
        }
    }
    outcomes
}

async fn write_batch(
    client: &precinto_client::Client,
    batch: &[PendingRow],
) -> Result<Vec<Vec<Outcome>>, ClientError> {
    let rows: Vec<_> = batch.iter().map(|it| &it.request).collect();
    let mut results = match client.aeo_batch_of(&rows, BatchMode::SkipBad, Some(WAIT)).await {
        Ok(answer) => answer.results.into_iter(),
        // The batch may have been committed before the connection broke, so every outcome is
        // unknown.
        Err(error) if error.retryable() => Vec::new().into_iter(),
        Err(error) => return Err(error),
    };
    let outcome = |_| {
        let result = results
            .next()
            .flatten()
            .map(ItemAnswer::into_result)
            .transpose()
            .map_err(ClientError::Problem);
        vec![result.map(|it| it.is_some_and(|it| it.height.is_some())).into()]
    };
    Ok(batch.iter().map(outcome).collect())
}
