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
    apply::{MAX_STALLED_ROUNDS, PAUSE, STATUSES_IN_FLIGHT},
    report::print_limited,
};
use crate::{
    WAIT,
    exit::Failure,
    output::{self, loading::OPERATORS},
    remedy::with_flags,
};

/// The largest page size that the API allows.
const PAGE: u32 = 100;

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
    listed: ListedNumbers,
    #[serde(skip)]
    found: MissingAuthorizations,
    /// The number of suspensions that failed, and the last error.
    #[serde(skip)]
    failed: Option<(usize, Option<ClientError>)>,
}

fn number(it: &MissingAuthorization) -> String {
    it.authorization.number.clone()
}

impl MissingFromFile {
    /// Asks the node to compare the file's authorization numbers with the ledger.
    pub(super) async fn read(
        client: &Client,
        listed: ListedNumbers,
        with_suspended: bool,
    ) -> anyhow::Result<MissingFromFile> {
        let mut found = match OPERATORS.with_progress(client, client.aeo_missing(&listed)).await {
            Err(error)
                if error.code() == Some("unknown-path") && listed.suspend_missing.is_none() =>
            {
                let missing = Some(find_missing_by_listing(client, &listed, with_suspended).await?);
                return Ok(MissingFromFile {
                    missing,
                    prints_each: true,
                    ..MissingFromFile::default()
                });
            }
            found => found?,
        };
        found
            .authorizations
            .retain(|it| with_suspended || it.authorization.standing != "suspended");
        let to_suspend = found.authorizations.iter().filter(|it| it.request.is_some());
        Ok(MissingFromFile {
            missing: Some(found.authorizations.iter().map(number).collect()),
            missing_suspended: listed
                .suspend_missing
                .as_ref()
                .map(|_| to_suspend.map(number).collect()),
            prints_each: with_suspended,
            listed,
            found,
            failed: None,
        })
    }

    /// Prints the missing authorizations, and what the import does about them.
    pub(super) fn print(&self, file: &str) {
        let numbers = self.missing.iter().flatten().enumerate().collect::<Vec<_>>();
        let line = |(index, number): &(usize, &String)| {
            let found = self.found.authorizations.get(*index);
            let name = found
                .and_then(|it| it.authorization.name.as_deref())
                .map(|it| format!(" ({})", output::plain(it)));
            let change = found.map(|it| match it.request {
                Some(_) => ": to suspend".to_owned(),
                None => format!(": stays {}", it.authorization.standing),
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
            .found
            .authorizations
            .iter()
            .filter(|it| it.authorization.standing != "suspended")
            .count();
        match (&self.missing_suspended, &self.found.problem) {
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
        let mut pending = self.found.authorizations.clone();
        pending.retain(|it| it.request.is_some());
        let planned = pending.len();
        let mut error = None;
        for attempt in 0..MAX_STALLED_ROUNDS {
            let requests = pending
                .iter()
                .map(|it| client.aeo_send(&it.request, Some(WAIT)))
                .collect::<Vec<_>>();
            let results: Vec<_> =
                stream::iter(requests).buffer_unordered(STATUSES_IN_FLIGHT).collect().await;
            if results.iter().all(|it| it.as_ref().is_ok_and(|it| it.height.is_some())) {
                pending.clear();
                break;
            }
            error = results.into_iter().filter_map(Result::err).max_by_key(ClientError::retryable);
            tokio::time::sleep(PAUSE).await;
            let still_missing = client.aeo_missing(&self.listed).await?.authorizations;
            let in_force: BTreeSet<_> = still_missing
                .iter()
                .filter(|it| it.authorization.standing != "suspended")
                .map(number)
                .collect();
            pending.retain(|it| in_force.contains(&it.authorization.number));
            if pending.is_empty()
                || (attempt > 0 && error.as_ref().is_some_and(|it| !it.retryable()))
            {
                break;
            }
        }
        let not_suspended: BTreeSet<_> = pending.iter().map(number).collect();
        suspended.retain(|it| !not_suspended.contains(it));
        if verbose {
            output::line(format_args!(
                "Missing authorizations suspended: {} of {planned}",
                suspended.len()
            ));
        }
        self.failed = (!not_suspended.is_empty()).then_some((not_suspended.len(), error));
        Ok(())
    }

    /// Fails if a suspension that the user asked for is not on the ledger.
    pub(super) fn conclude(&self) -> anyhow::Result<()> {
        if let Some(PlannedRefusal { detail, hint, remedy, .. }) = &self.found.problem {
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
    listed: &ListedNumbers,
    with_suspended: bool,
) -> Result<Vec<String>, ClientError> {
    let asked = Asked { consistency: Consistency::Linearizable, ..Asked::default() };
    let filter =
        ListFilter { member: Some(client.status().await?.member), asked, ..ListFilter::default() };
    let mut missing = BTreeSet::new();
    let mut cursor = None::<String>;
    loop {
        let page = client.aeo_list(&filter, cursor.as_deref(), Some(PAGE)).await?;
        let is_reportable = |it: &str| {
            matches!(it, "not-yet-valid" | "valid") || (with_suspended && it == "suspended")
        };
        missing.extend(
            page.authorizations
                .into_iter()
                .filter(|it| is_reportable(&it.standing))
                .map(|it| it.authorization.number),
        );
        cursor = page.next;
        if cursor.is_none() {
            for number in &listed.numbers {
                missing.remove(number);
            }
            return Ok(missing.into_iter().collect());
        }
    }
}
