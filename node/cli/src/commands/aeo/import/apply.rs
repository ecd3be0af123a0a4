//! Comparing a list with the ledger and writing the difference.

use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};

use futures::{StreamExt, future, stream};
use precinto_client::{Client, ClientError, Consistency, Problem};
use precinto_import::{
    RowError,
    aeo::{Ledger, Row, StatusChange, Statuses, Verdict, disagreement, missing},
};
use precinto_protocol::{
    aeo::{Date, Standing},
    hash::Hash,
};
use serde_json::Value;

use super::{
    Options, asking,
    ledger::{self, Write},
    names::Names,
    report::{Report, StatusRow, Understood, print_errors},
    statuses,
};
use crate::output::{self, progress::Progress};

/// Rows per request: so many that requests cost little, so few that the progress is seen.
const BATCH: usize = 250;

/// Requests at once: while one is ordered the next is on its way.
const IN_FLIGHT: usize = 4;

/// Changes of status that are in flight together.
const STATUSES_IN_FLIGHT: usize = 16;

/// Looks at the ledger in a row without a row being done, after which an import gives up. With the
/// pauses between them as long as an election may take.
pub(super) const MAX_STALLED: u32 = 8;

/// Pause before another look.
pub(super) const PAUSE: Duration = Duration::from_secs(1);

/// Codes that say that the ledger has, or may have, what a row wants: an earlier run that was killed
/// wrote it after this one had read the ledger.
const PERHAPS_DONE: [&str; 3] = ["number-taken", "nothing-to-amend", "duplicate"];

/// An import of rows that are as they must be.
pub struct Import {
    client: Client,
    member: String,
    today: Date,
    rows: Arc<Vec<Row>>,
    /// Lookup tag of each row's identifier.
    tags: Vec<Option<Hash>>,
}

/// What became of a row that was sent.
enum Fate {
    Done,
    /// The ledger must be looked at again.
    Open,
    Refused(Box<Problem>),
}

/// A row with a change of status to send.
struct Due {
    /// Index of the row.
    at: usize,
    /// Index in [`Report::statuses`].
    listed: usize,
    /// The grant or amendment that must be committed first.
    first: Option<Value>,
    request: Value,
}

impl Import {
    /// An import of `rows` at the node of `client`, for its member.
    pub async fn new(client: Client, rows: Arc<Vec<Row>>) -> Result<Import, ClientError> {
        let (member, today) = ledger::member_and_today(&client).await?;
        let tags = ledger::tags(&client, &rows).await?;
        Ok(Import { client, member, today, rows, tags })
    }

    /// Compares, and writes the difference unless that is not wanted.
    pub async fn run(
        &self,
        options: &Options,
        mut report: Report,
        talk: bool,
    ) -> anyhow::Result<Report> {
        let ledger = self.ledger(options).await?;
        let rules = options.statuses.map(|reason| Statuses { reason, today: self.today });
        let (open, due) = self.compare(&ledger, options, rules, &mut report).await?;
        if options.report_missing {
            let missing = missing(&self.rows, &ledger);
            report.missing = Some(missing.into_iter().map(str::to_owned).collect());
        }
        if talk {
            report.print_difference();
        }
        if !options.dry_run {
            if talk && !report.new.is_empty() {
                asking::confirm(&report.unknown)?;
            }
            if let Some(rules) = rules.filter(|_| !due.is_empty()) {
                self.change_statuses(&due, rules, &mut report, talk).await;
            }
            self.write(open, ledger, options, &mut report, talk).await?;
        }
        // A name is filed only for an authorization that the ledger has for this operator.
        let named = self.rows.iter().filter(|row| row.name.is_some());
        let failed = report.failed_places();
        let named: Vec<&Row> = named.filter(|row| !failed.contains(&row.place)).collect();
        if !named.is_empty() && report.unfinished == 0 {
            let names = Names::import(&self.client, &self.member, &named, options, talk).await;
            report.names = Some(names);
            report.print_names(talk);
        }
        Ok(report)
    }

    /// Adds the meaning of each row to the report. Returns the rows to write in batches, and those with a change of status.
    async fn compare(
        &self,
        ledger: &Ledger,
        options: &Options,
        rules: Option<Statuses>,
        report: &mut Report,
    ) -> Result<(Vec<usize>, Vec<Due>), ClientError> {
        let (mut open, mut due, mut listed) = (Vec::new(), Vec::new(), Vec::new());
        let proposed = match rules {
            Some(_) => statuses::proposed(&self.client).await?,
            None => BTreeSet::new(),
        };
        for (at, row) in self.rows.iter().enumerate() {
            let (verdict, recorded) = (self.verdict(at, ledger), ledger.get(&row.number));
            let amends = matches!(verdict, Verdict::Amend(_)) && !options.no_amend;
            let mut change: Option<StatusChange> = None;
            if let Some(rules) = rules
                && !matches!(verdict, Verdict::Conflict { .. })
                && disagreement(row, recorded.map(|it| it.standing), self.today).is_some()
            {
                let has_proposal = proposed.contains(&row.number);
                let timeline = match recorded {
                    Some(_) => Some(
                        statuses::timeline(&self.client, &self.member, &row.number, has_proposal)
                            .await?,
                    ),
                    None => None,
                };
                match rules.decide(row, recorded.zip(timeline.as_ref()), amends) {
                    Ok(decided) => change = decided,
                    Err(RowError { field, value, reason, hint, .. }) => {
                        report.note_conflict(row, format!("{field} {value:?} {reason}"), hint);
                        continue;
                    }
                }
            }
            let mut understood = self.understood(at, ledger);
            let is_skipped = change.as_ref().is_some_and(StatusChange::skips_row);
            let writes = amends || (verdict == Verdict::New && !is_skipped);
            match change.as_ref().and_then(|it| it.request.clone()) {
                Some(request) => {
                    match request["action"].as_str() {
                        Some("suspend") => understood.standing = Standing::Suspended,
                        Some("reinstate") => understood.standing = Standing::Valid,
                        _ => {}
                    }
                    let first = writes.then(|| row.request(recorded));
                    due.push(Due { at, listed: listed.len(), first, request });
                }
                None => open.extend(writes.then_some(at)),
            }
            if !is_skipped && (change.is_none() || verdict != Verdict::Unchanged) {
                report.note(understood, verdict);
            }
            if let Some(change) = change {
                listed.push(StatusRow {
                    place: row.place,
                    number: row.number.clone(),
                    change,
                    done: false,
                });
            }
        }
        report.statuses = rules.map(|_| listed);
        Ok((open, due))
    }

    /// Sends the changes of status. They precede the other rows, so that no suspension waits for a long list.
    async fn change_statuses(&self, due: &[Due], rules: Statuses, report: &mut Report, talk: bool) {
        let (mut done, mut proposals) = (0, 0);
        for chunk in due.chunks(STATUSES_IN_FLIGHT) {
            let fates =
                future::join_all(chunk.iter().map(|it| self.change_status(it, rules))).await;
            for (due, (wrote_first, fate)) in chunk.iter().zip(fates) {
                let row = &self.rows[due.at];
                report.done += usize::from(wrote_first);
                match fate {
                    Fate::Done => {
                        done += 1;
                        proposals += usize::from(due.request["action"] == "revoke");
                        if let Some(listed) = &mut report.statuses {
                            listed[due.listed].done = true;
                        }
                    }
                    Fate::Open => report.unfinished += 1,
                    Fate::Refused(problem) => {
                        let mut error = refused(row, &problem);
                        let kept = if wrote_first {
                            "has the row's terms, but not its status"
                        } else {
                            "keeps its status"
                        };
                        error.reason = format!("{kept}: {}", error.reason);
                        report.refused.push(error);
                    }
                }
            }
        }
        if talk {
            output::line(format_args!("Recorded {done} of {} changes of status", due.len()));
        }
        if talk && proposals > 0 {
            output::line(format_args!(
                "{proposals} revocations take effect only when another person approves them: see `precinto aeo pending`"
            ));
        }
    }

    /// Sends a row's requests in order. Returns whether a grant or amendment was committed, and the fate of the status.
    async fn change_status(&self, due: &Due, rules: Statuses) -> (bool, Fate) {
        let fate_of = |sent: Result<bool, ClientError>| match sent {
            Ok(true) => Fate::Done,
            Err(ClientError::Problem(problem)) if !problem.retryable => Fate::Refused(problem),
            _ => Fate::Open,
        };
        if let Some(first) = &due.first {
            // Otherwise a colleague's change could have the version that the second request follows.
            match fate_of(statuses::send(&self.client, first).await) {
                Fate::Done => {}
                fate => return (false, fate),
            }
        }
        let fate = fate_of(statuses::send(&self.client, &due.request).await);
        let is_done = matches!(fate, Fate::Refused(_)) && self.has_status(due.at, rules).await;
        (due.first.is_some(), if is_done { Fate::Done } else { fate })
    }

    /// Whether the ledger now has a row's status or its proposal, because another import made the same change.
    async fn has_status(&self, at: usize, rules: Statuses) -> bool {
        let (client, row) = (&self.client, &self.rows[at]);
        let Ok(found) =
            client.aeo_number(&self.member, &row.number, Consistency::Linearizable).await
        else {
            return false;
        };
        let (Some(recorded), Ok(proposed)) =
            (ledger::to_recorded(&found.authorization), statuses::proposed(client).await)
        else {
            return false;
        };
        let has_proposal = proposed.contains(&row.number);
        let Ok(timeline) =
            statuses::timeline(client, &self.member, &row.number, has_proposal).await
        else {
            return false;
        };
        let decided = rules.decide(row, Some((&recorded, &timeline)), false);
        decided.is_ok_and(|it| it.is_none_or(|change| change.request.is_none()))
    }

    /// Reads the member's authorizations, with the versions of those that a row would amend.
    async fn ledger(&self, options: &Options) -> Result<Ledger, ClientError> {
        let mut ledger = ledger::read(&self.client, &self.member).await?;
        if options.restore || options.no_amend {
            return Ok(ledger);
        }
        for (at, row) in self.rows.iter().enumerate() {
            if matches!(self.verdict(at, &ledger), Verdict::Amend(_))
                && let Some(recorded) = ledger.get_mut(&row.number)
            {
                recorded.versions =
                    ledger::versions(&self.client, &self.member, &row.number).await?;
            }
        }
        Ok(ledger)
    }

    /// Returns a row with the status that its authorization has after the import.
    fn understood(&self, at: usize, ledger: &Ledger) -> Understood {
        let row = &self.rows[at];
        let standing = match ledger.get(&row.number).map(|it| it.standing) {
            _ if row.terms.valid_until.is_some_and(|last| last < self.today) => Standing::Expired,
            Some(standing) => standing,
            None if self.today < row.valid_from => Standing::NotYetValid,
            None => Standing::Valid,
        };
        Understood { rows: Arc::clone(&self.rows), at, standing }
    }

    fn verdict(&self, at: usize, ledger: &Ledger) -> Verdict {
        Verdict::of(&self.rows[at], self.tags[at], ledger)
    }

    /// Writes rows until each is done or refused.
    async fn write(
        &self,
        mut open: Vec<usize>,
        mut ledger: Ledger,
        options: &Options,
        report: &mut Report,
        talk: bool,
    ) -> anyhow::Result<()> {
        let (began, wanted, earlier) = (Instant::now(), open.len(), report.done);
        let mut progress = Progress::new("Importing", Some(wanted), talk);
        let mut stalled = 0;
        while !open.is_empty() {
            let before = open.len();
            open = self.send(open, &ledger, report, &mut progress).await?;
            if open.is_empty() {
                break;
            }
            stalled = if open.len() < before { 0 } else { stalled + 1 };
            if stalled > MAX_STALLED {
                report.unfinished += open.len();
                break;
            }
            tokio::time::sleep(PAUSE).await;
            match self.ledger(options).await {
                Ok(read) => ledger = read,
                Err(error) if error.retryable() => continue,
                Err(error) => return Err(error.into()),
            }
            open = self.still_open(open, &ledger, report, &mut progress);
        }
        drop(progress);
        if talk {
            print_errors(&report.file, &report.refused);
            let (done, seconds) = (report.done - earlier, began.elapsed().as_secs_f64());
            let rate = done as f64 / seconds.max(0.001);
            if wanted > 0 || options.statuses.is_none() {
                output::line(format_args!(
                    "Imported {done} of {wanted} rows in {seconds:.1} s ({rate:.0} rows/s)"
                ));
            }
        }
        Ok(())
    }

    /// Sends rows; those that must be looked at again.
    async fn send(
        &self,
        open: Vec<usize>,
        ledger: &Ledger,
        report: &mut Report,
        progress: &mut Progress,
    ) -> anyhow::Result<Vec<usize>> {
        let batches = open.chunks(BATCH).map(|batch| self.send_batch(batch, ledger));
        let mut batches = stream::iter(batches).buffer_unordered(IN_FLIGHT);
        let mut again = BTreeSet::new();
        while let Some(fates) = batches.next().await {
            let fates = fates?;
            let settled = fates.iter().filter(|(_, fate)| !matches!(fate, Fate::Open)).count();
            progress.add(settled);
            for (at, fate) in fates {
                match fate {
                    Fate::Done => report.done += 1,
                    Fate::Open => drop(again.insert(at)),
                    Fate::Refused(problem) => {
                        report.refused.push(refused(&self.rows[at], &problem));
                    }
                }
            }
        }
        Ok(again.into_iter().collect())
    }

    async fn send_batch(
        &self,
        batch: &[usize],
        ledger: &Ledger,
    ) -> Result<Vec<(usize, Fate)>, ClientError> {
        let writes: Vec<Write> = batch
            .iter()
            .map(|&at| {
                let row = &self.rows[at];
                Write { row, amends: ledger.get(&row.number) }
            })
            .collect();
        match ledger::write(&self.client, &writes).await {
            Ok(answers) => Ok(batch.iter().copied().zip(answers.into_iter().map(fate)).collect()),
            // What a broken connection carried may have been ordered.
            Err(error) if error.retryable() => {
                Ok(batch.iter().map(|&at| (at, Fate::Open)).collect())
            }
            Err(error) => Err(error),
        }
    }

    /// The rows that the ledger still does not have.
    fn still_open(
        &self,
        open: Vec<usize>,
        ledger: &Ledger,
        report: &mut Report,
        progress: &mut Progress,
    ) -> Vec<usize> {
        let mut still = Vec::new();
        for at in open {
            match self.verdict(at, ledger) {
                Verdict::New | Verdict::Amend(_) => still.push(at),
                Verdict::Unchanged => {
                    report.done += 1;
                    progress.add(1);
                }
                conflict @ Verdict::Conflict { .. } => {
                    report.note(self.understood(at, ledger), conflict)
                }
            }
        }
        still
    }
}

/// What an answer says of a row.
fn fate(answer: Result<bool, Box<Problem>>) -> Fate {
    match answer {
        Ok(true) => Fate::Done,
        Ok(false) => Fate::Open,
        Err(problem) if problem.retryable || PERHAPS_DONE.contains(&problem.code.as_str()) => {
            Fate::Open
        }
        Err(problem) => Fate::Refused(problem),
    }
}

fn refused(row: &Row, problem: &Problem) -> RowError {
    let reason = format!("{} [{}]", problem.detail, problem.code);
    RowError {
        field: "number".into(),
        value: row.number.clone(),
        code: problem.code.clone().into(),
        ..RowError::of_row(row.place, reason, problem.hint.clone())
    }
}
