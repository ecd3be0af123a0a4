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
    report::{Report, print_limited},
};
use crate::{
    TRANSACTION_TIMEOUT,
    output::{self, progress::Progress},
};

/// Number of rows in one request. Larger batches have less overhead, but update the progress bar
/// less often.
const BATCH_SIZE: usize = 250;

/// Number of concurrent batch requests, so that sending overlaps with consensus.
const BATCHES_IN_FLIGHT: usize = 4;

/// Number of concurrent requests that change a status.
pub(super) const STATUSES_IN_FLIGHT: usize = 16;

/// An import gives up after this many consecutive rounds without progress. With their pauses, these
/// rounds last longer than a leader election.
pub(super) const MAX_STALLED_ROUNDS: u32 = 8;

/// Pause before another round.
pub(super) const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The requests of a row that are not committed yet.
#[derive(Debug)]
pub(super) struct PendingRow {
    /// Index of the row.
    pub index: usize,
    /// The grant or the amendment.
    pub request: Option<Box<RawValue>>,
    /// The change of status, with its index in [`Report::statuses`].
    pub status_request: Option<(usize, Box<RawValue>)>,
    /// The [`cause_or_code`] of a conflict that the row's first plan reported. The conflict
    /// prevents writing the row's terms, but the row's suspension is still sent. If a new plan of
    /// the row reports the same conflict, the import ignores that conflict.
    pub conflict: Option<String>,
}

/// Returns the cause of a conflict, or else the error's code.
pub(super) fn cause_or_code(error: &PlannedError) -> &String {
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
    fn from(is_committed: Result<bool, ClientError>) -> Outcome {
        match is_committed {
            Ok(true) => Outcome::Done,
            Err(ClientError::Problem(problem))
                if !problem.retryable && problem.code != "duplicate" =>
            {
                Outcome::Refused(problem)
            }
            _ => Outcome::Unconfirmed,
        }
    }
}

/// A row with a request that was refused, or whose outcome is unknown.
struct FailedRow {
    pending: PendingRow,
    /// The ledger's refusal, or `None` if the outcome is unknown.
    problem: Option<Box<Problem>>,
}

struct Writer<'a> {
    planner: &'a Planner<'a>,
    report: &'a mut Report,
    progress: Progress,
}

/// Writes the rows. Changes of status come first, so that a large import does not delay a
/// suspension.
pub(super) async fn write(
    planner: &Planner<'_>,
    pending: Vec<PendingRow>,
    report: &mut Report,
    verbose: bool,
) -> anyhow::Result<()> {
    let (status_rows, other_rows): (Vec<PendingRow>, Vec<PendingRow>) =
        pending.into_iter().partition(|it| it.status_request.is_some());
    let status_count = status_rows.len();
    let other_count = other_rows.len();
    let refused_before = report.refused.len();
    if status_count > 0 {
        Writer {
            planner,
            report,
            progress: Progress::new("Changing statuses", Some(status_count), verbose),
        }
        .send_until_done(status_rows)
        .await?;
        if verbose {
            report.print_recorded_statuses(status_count);
        }
    }
    let started_at = Instant::now();
    let done_before = report.done;
    Writer { planner, report, progress: Progress::new("Importing", Some(other_count), verbose) }
        .send_until_done(other_rows)
        .await?;
    if verbose {
        // Each refusal gets its own line, because the file of `--errors` lacks them.
        let describe = |error: &RowError| output::error_groups::describe(&report.file, error);
        print_limited(&report.refused[refused_before..], describe, output::notice);
    }
    if verbose && (other_count > 0 || planner.options.statuses.is_none()) {
        let done = report.done - done_before;
        let seconds = started_at.elapsed().as_secs_f64();
        let rate = done as f64 / seconds.max(0.001);
        let other = if status_count > 0 { "other " } else { "" };
        output::line(format_args!(
            "Imported {done} of {other_count} {other}rows in {seconds:.1} s ({rate:.0} rows/s)"
        ));
    }
    Ok(())
}

impl Writer<'_> {
    /// Sends rows until each is done or refused.
    async fn send_until_done(mut self, mut pending_rows: Vec<PendingRow>) -> anyhow::Result<()> {
        let mut failed = Vec::<FailedRow>::new();
        let mut stalled_rounds = 0;
        while stalled_rounds <= MAX_STALLED_ROUNDS {
            let remaining_before = pending_rows.len() + failed.len();
            failed.extend(self.send(std::mem::take(&mut pending_rows)).await?);
            if failed.is_empty() {
                return Ok(());
            }
            if failed.iter().any(|row| row.problem.is_none()) || stalled_rounds > 0 {
                tokio::time::sleep(RETRY_PAUSE).await;
            }
            let indexes = failed.iter().map(|row| row.pending.index).collect::<Vec<_>>();
            let mut plans = Vec::new();
            match self.planner.plan_each(&indexes, |_, planned| plans.push(planned)).await {
                Ok(()) => pending_rows.extend(
                    failed
                        .drain(..)
                        .zip(plans)
                        .filter_map(|(row, planned)| self.reconcile_with_plan(row, planned)),
                ),
                Err(error) if error.downcast_ref().is_some_and(ClientError::retryable) => {}
                Err(error) => return Err(error),
            }
            stalled_rounds = if pending_rows.len() + failed.len() < remaining_before {
                0
            } else {
                stalled_rounds + 1
            };
        }
        self.report.unfinished += pending_rows.len() + failed.len();
        Ok(())
    }

    /// Compares a failed row with its new plan, and returns the row if it must be sent again. The
    /// change may already be on the ledger, written by another import or by an attempt whose
    /// response was lost.
    fn reconcile_with_plan(
        &mut self,
        FailedRow { mut pending, mut problem }: FailedRow,
        mut planned: PlannedRow,
    ) -> Option<PendingRow> {
        planned.errors.retain(|it| Some(cause_or_code(it)) != pending.conflict.as_ref());
        let text = |request: Option<&Box<RawValue>>| request.map(|it| it.get().to_owned());
        let planned_status_request =
            text(planned.status_change.as_ref().and_then(|it| it.request.as_ref()));
        // A request that the new plan no longer needs counts as committed. `mark_committed` marks
        // one request at a time: first the grant or amendment, then the change of status.
        if planned.errors.is_empty() && planned.request.is_none() {
            if pending.request.is_some() {
                problem = None;
                self.mark_committed(&mut pending);
            }
            if planned_status_request.is_none() {
                self.mark_committed(&mut pending);
            }
        }
        if pending.request.is_none() && pending.status_request.is_none() {
            return None;
        }
        let is_plan_unchanged = text(planned.request.as_ref()) == text(pending.request.as_ref())
            && planned_status_request
                == text(pending.status_request.as_ref().map(|(_, request)| request));
        let (detail, code, hint) = match (problem, planned.errors.into_iter().next()) {
            (None, None) if is_plan_unchanged => return Some(pending),
            (Some(refusal), _) => (refusal.detail, refusal.code, refusal.hint),
            (None, Some(error)) => (error.reason, error.code, error.hint),
            (None, None) => (
                "the authorization changed during the import".into(),
                "not-newest".into(),
                "check the row, and import the file again".into(),
            ),
        };
        let status_note = match pending
            .status_request
            .and_then(|(index, _)| self.report.statuses.as_ref()?.get(index))
            .map(|it| it.has_terms)
        {
            None => "",
            Some(true) => "has the row's terms, but not its status: ",
            Some(false) => "keeps its status: ",
        };
        let row = &self.planner.rows[pending.index];
        let error = RowError::for_row(row.place, format!("{status_note}{detail} [{code}]"), hint);
        self.report.refused.push(RowError {
            field: "number".into(),
            value: row.number.clone(),
            code: code.into(),
            ..error
        });
        self.progress.add(1);
        None
    }

    /// Marks the next request of a row as committed, and updates the report.
    fn mark_committed(&mut self, pending: &mut PendingRow) {
        let statuses = self.report.statuses.as_deref_mut().unwrap_or_default();
        if pending.request.take().is_some() {
            self.report.done += 1;
            pending.status_request.iter().for_each(|(index, _)| statuses[*index].has_terms = true);
        } else if let Some((status_index, _)) = pending.status_request.take() {
            statuses[status_index].done = true;
        } else {
            return;
        }
        self.progress.add(usize::from(pending.status_request.is_none()));
    }

    /// Sends each row once, and returns those that are not done.
    async fn send(
        &mut self,
        mut pending_rows: Vec<PendingRow>,
    ) -> Result<Vec<FailedRow>, ClientError> {
        let client = &self.planner.client;
        let mut failed = Vec::new();
        let has_statuses = pending_rows.first().is_some_and(|it| it.status_request.is_some());
        let (size, in_flight) =
            if has_statuses { (1, STATUSES_IN_FLIGHT) } else { (BATCH_SIZE, BATCHES_IN_FLIGHT) };
        let mut unsent_rows = pending_rows.drain(..);
        let batches = std::iter::from_fn(|| {
            Some(unsent_rows.by_ref().take(size).collect::<Vec<PendingRow>>())
                .filter(|it| !it.is_empty())
        });
        let send = |batch: Vec<PendingRow>| async move {
            let outcomes = if has_statuses {
                vec![send_status_change(client, &batch[0]).await]
            } else {
                write_batch(client, &batch).await?
            };
            Ok::<_, ClientError>(batch.into_iter().zip(outcomes))
        };
        let mut responses = stream::iter(batches.map(send)).buffer_unordered(in_flight);
        while let Some(response) = responses.next().await {
            for (mut pending, outcomes) in response? {
                let mut problem = None;
                for outcome in outcomes {
                    match outcome {
                        Outcome::Done => self.mark_committed(&mut pending),
                        Outcome::Unconfirmed => {}
                        Outcome::Refused(it) => problem = Some(it),
                    }
                }
                failed.extend(
                    (pending.request.is_some() || pending.status_request.is_some())
                        .then_some(FailedRow { pending, problem }),
                );
            }
        }
        Ok(failed)
    }
}

/// Sends a row's requests one by one, and stops at the first that is not committed. They are not
/// batched, because an overloaded node refuses batches but still accepts suspensions.
async fn send_status_change(
    client: &precinto_client::Client,
    pending: &PendingRow,
) -> Vec<Outcome> {
    let send = async |request: &RawValue| {
        Ok(client.aeo_send(&request, Some(TRANSACTION_TIMEOUT)).await?.status == Status::Committed)
    };
    let mut outcomes = Vec::new();
    for request in
        pending.request.iter().chain(pending.status_request.iter().map(|(_, request)| request))
    {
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
    let mut results =
        match client.aeo_batch_of(&rows, BatchMode::SkipBad, Some(TRANSACTION_TIMEOUT)).await {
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
        vec![result.map(|item| item.is_some_and(|transaction| transaction.height.is_some())).into()]
    };
    Ok(batch.iter().map(outcome).collect())
}
