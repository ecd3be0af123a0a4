//! Reports and suspends the authorizations that are missing from the import file.

use std::collections::BTreeSet;

use futures::{StreamExt, stream};
use precinto_client::{
    Client, ClientError, Consistency,
    types::{
        Asked, ListFilter, ListedNumbers, MissingAuthorization, MissingAuthorizations,
        PlannedRefusal,
    },
};
use precinto_import::Remedy;
use serde::Serialize;

use super::{
    apply::{MAX_STALLED_ROUNDS, RETRY_PAUSE, STATUSES_IN_FLIGHT},
    report::print_limited,
};
use crate::{
    TRANSACTION_TIMEOUT,
    exit::Failure,
    output::{self, loading::OPERATOR_INDEX},
    remedy::with_flags,
};

/// The largest page size that the API allows.
const PAGE_SIZE: u32 = 100;

/// The authorizations that are on the ledger, but missing from the import file.
#[derive(Debug, Default, Serialize)]
pub struct MissingFromFile {
    /// The authorization numbers that are in force but missing from the file. With
    /// `--report-missing`, suspended authorizations are included.
    #[serde(skip_serializing_if = "Option::is_none")]
    missing: Option<Vec<String>>,
    /// With `--suspend-missing`: the authorizations that the import suspended, or that a dry run
    /// would suspend.
    #[serde(skip_serializing_if = "Option::is_none")]
    missing_suspended: Option<Vec<String>>,
    /// Whether to print each missing authorization, instead of only their count.
    #[serde(skip)]
    prints_each: bool,
    #[serde(skip)]
    file_numbers: ListedNumbers,
    /// The result of the node's comparison of the file with the ledger.
    #[serde(skip)]
    comparison: MissingAuthorizations,
    /// The number of suspensions that failed, and an error of the last attempt, preferably a
    /// retryable one.
    #[serde(skip)]
    failed: Option<(usize, Option<ClientError>)>,
}

fn number_of(missing: &MissingAuthorization) -> String {
    missing.authorization.number.clone()
}

impl MissingFromFile {
    /// Asks the node to compare the file's authorization numbers with the ledger.
    pub(super) async fn read(
        client: &Client,
        file_numbers: ListedNumbers,
        with_suspended: bool,
    ) -> anyhow::Result<MissingFromFile> {
        let mut comparison =
            match OPERATOR_INDEX.with_progress(client, client.aeo_missing(&file_numbers)).await {
                Err(error)
                    if error.code() == Some("unknown-path")
                        && file_numbers.suspend_missing.is_none() =>
                {
                    let missing =
                        Some(find_missing_by_listing(client, &file_numbers, with_suspended).await?);
                    return Ok(MissingFromFile {
                        missing,
                        prints_each: true,
                        ..MissingFromFile::default()
                    });
                }
                comparison => comparison?,
            };
        comparison
            .authorizations
            .retain(|it| with_suspended || it.authorization.standing != "suspended");
        let to_suspend = comparison.authorizations.iter().filter(|it| it.request.is_some());
        Ok(MissingFromFile {
            missing: Some(comparison.authorizations.iter().map(number_of).collect()),
            missing_suspended: file_numbers
                .suspend_missing
                .as_ref()
                .map(|_| to_suspend.map(number_of).collect()),
            prints_each: with_suspended,
            file_numbers,
            comparison,
            failed: None,
        })
    }

    /// Prints the missing authorizations, and what the import does about them.
    pub(super) fn print(&self, file: &str) {
        let numbers = self.missing.iter().flatten().enumerate().collect::<Vec<_>>();
        let line = |(index, number): &(usize, &String)| {
            let entry = self.comparison.authorizations.get(*index);
            let name = entry
                .and_then(|it| it.authorization.name.as_deref())
                .map(|it| format!(" ({})", output::plain(it)));
            let change = entry.map(|entry| match entry.request {
                Some(_) => ": to suspend".to_owned(),
                None => format!(": stays {}", entry.authorization.standing),
            });
            format!(
                "{number}: on the ledger, but not in the file{}{}",
                name.unwrap_or_default(),
                change.unwrap_or_default()
            )
        };
        if self.prints_each || self.missing_suspended.is_some() {
            print_limited(&numbers, line, output::line);
        }
        let in_force = self
            .comparison
            .authorizations
            .iter()
            .filter(|it| it.authorization.standing != "suspended")
            .count();
        match (&self.missing_suspended, &self.comparison.problem) {
            (None, _) if in_force > 0 => output::notice(format_args!(
                "warning: {file} lacks {in_force} authorizations in force, which --report-missing lists; if it is the whole list, suspend them with --suspend-missing REASON"
            )),
            (Some(to_suspend), None) => output::line(format_args!(
                "{file}: missing authorizations to suspend: {}",
                to_suspend.len()
            )),
            (_, Some(problem)) => output::notice(format_args!(
                "{file}: no missing authorization is suspended: {}",
                problem.detail
            )),
            _ => {}
        }
    }

    /// Sends the suspensions. After a failure, requests the comparison again, because another
    /// import may already have suspended the authorization.
    pub(super) async fn suspend(&mut self, client: &Client, verbose: bool) -> anyhow::Result<()> {
        let Some(suspended) = self.missing_suspended.as_mut().filter(|it| !it.is_empty()) else {
            return Ok(());
        };
        let mut pending = self.comparison.authorizations.clone();
        pending.retain(|it| it.request.is_some());
        let planned_count = pending.len();
        let mut error = None;
        for attempt in 0..MAX_STALLED_ROUNDS {
            let requests = pending
                .iter()
                .map(|it| client.aeo_send(&it.request, Some(TRANSACTION_TIMEOUT)))
                .collect::<Vec<_>>();
            let results: Vec<_> =
                stream::iter(requests).buffer_unordered(STATUSES_IN_FLIGHT).collect().await;
            if results
                .iter()
                .all(|result| result.as_ref().is_ok_and(|transaction| transaction.height.is_some()))
            {
                pending.clear();
                break;
            }
            error = results.into_iter().filter_map(Result::err).max_by_key(ClientError::retryable);
            tokio::time::sleep(RETRY_PAUSE).await;
            let still_missing = client.aeo_missing(&self.file_numbers).await?.authorizations;
            let in_force: BTreeSet<_> = still_missing
                .iter()
                .filter(|it| it.authorization.standing != "suspended")
                .map(number_of)
                .collect();
            pending.retain(|it| in_force.contains(&it.authorization.number));
            if pending.is_empty()
                || (attempt > 0 && error.as_ref().is_some_and(|it| !it.retryable()))
            {
                break;
            }
        }
        let not_suspended: BTreeSet<_> = pending.iter().map(number_of).collect();
        suspended.retain(|it| !not_suspended.contains(it));
        if verbose {
            output::line(format_args!(
                "Missing authorizations suspended: {} of {planned_count}",
                suspended.len()
            ));
        }
        self.failed = (!not_suspended.is_empty()).then_some((not_suspended.len(), error));
        Ok(())
    }

    /// Fails if a suspension that the user asked for is not on the ledger.
    pub(super) fn check_all_suspended(&self) -> anyhow::Result<()> {
        if let Some(PlannedRefusal { detail, hint, remedy, .. }) = &self.comparison.problem {
            let remedy =
                remedy.clone().map(|it| Remedy { option: it.option.into(), values: it.values });
            let message = format!("no missing authorization was suspended: {detail}");
            return Err(Failure::failed(
                "missing-not-suspended",
                message,
                with_flags(hint, remedy.as_ref()),
            )
            .into());
        }
        let Some((count, error)) = &self.failed else { return Ok(()) };
        let cause = error.as_ref().map_or("no confirmation".into(), ToString::to_string);
        let message = format!("{count} missing authorizations are still in force: {cause}");
        Err(Failure::failed("missing-not-suspended", message, "run the same import again").into())
    }
}

/// Finds the missing authorizations by listing all of the member's authorizations. This is the
/// fallback for an older node that cannot do the comparison.
async fn find_missing_by_listing(
    client: &Client,
    file_numbers: &ListedNumbers,
    with_suspended: bool,
) -> Result<Vec<String>, ClientError> {
    let asked = Asked { consistency: Consistency::Linearizable, ..Asked::default() };
    let filter =
        ListFilter { member: Some(client.status().await?.member), asked, ..ListFilter::default() };
    let mut missing = BTreeSet::new();
    let mut cursor = None::<String>;
    loop {
        let page = client.aeo_list(&filter, cursor.as_deref(), Some(PAGE_SIZE)).await?;
        let is_reportable = |status: &str| {
            matches!(status, "not-yet-valid" | "valid") || (with_suspended && status == "suspended")
        };
        missing.extend(
            page.authorizations
                .into_iter()
                .filter(|it| is_reportable(&it.standing))
                .map(|it| it.authorization.number),
        );
        cursor = page.next;
        if cursor.is_none() {
            for number in &file_numbers.numbers {
                missing.remove(number);
            }
            return Ok(missing.into_iter().collect());
        }
    }
}
