//! Shows and cancels the scheduled changes of an authorization.
//!
//! This module also shows *kept statuses*. An amendment takes effect at most 366 days in the past.
//! If it moves the last day of validity, the days before it takes effect keep their old status,
//! even where the new last day implies another. That old status is a kept status.

use clap::Args;
use precinto_client::{
    Client, ClientError, Consistency,
    types::{AsKnown, Authorization, AuthorizationVersion, KeptStatus, TransactionAnswer},
};
use precinto_protocol::aeo::schedule::Phase;
use serde::Serialize;

use super::report;
use crate::{
    TRANSACTION_TIMEOUT,
    output::{
        self,
        received::{Receive, Received},
    },
};

/// The arguments of `aeo cancel`.
#[derive(Debug, Args)]
pub struct Cancel {
    /// Authorization number
    number: String,
    /// Version that scheduled the change, as `aeo show` prints it
    #[arg(value_name = "VERSION")]
    scheduled: u32,
}

impl Cancel {
    /// Cancels the change.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let write = async {
            Ok(client
                .aeo_cancel(&self.number, self.scheduled, Some(TRANSACTION_TIMEOUT))
                .keep_json()
                .await?)
        };
        write_and_report(client, &self.number, write, json).await.map(drop)
    }
}

/// The version, the scheduled changes and the kept statuses of one authorization.
#[derive(Serialize)]
pub struct Schedule {
    member: String,
    number: String,
    version: u32,
    scheduled: Vec<AuthorizationVersion>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    kept: Vec<KeptStatus>,
}

impl Schedule {
    /// Reads the schedule as it was known at the recorded time of a response.
    pub async fn read(
        client: &Client,
        authorization: &Authorization,
        as_of: &AsKnown,
    ) -> Result<Schedule, ClientError> {
        Schedule::fetch(
            client,
            &authorization.member,
            &authorization.number,
            Some(&as_of.known_ms.to_string()),
        )
        .await
    }

    async fn fetch(
        client: &Client,
        member: &str,
        number: &str,
        recorded_until: Option<&str>,
    ) -> Result<Schedule, ClientError> {
        let response =
            client.aeo_versions(member, number, recorded_until, Consistency::Local).await?;
        let mut scheduled = response.versions;
        scheduled.retain(|it| it.phase == Phase::Scheduled.name());
        scheduled.sort_by_key(|it| it.effective_ms);
        Ok(Schedule {
            member: member.into(),
            number: number.into(),
            version: response.version,
            scheduled,
            kept: response.kept,
        })
    }

    /// Prints one line for each kept status and each scheduled change.
    pub fn print(&self) {
        for kept_status in &self.kept {
            output::line(format_args!(
                "{} of {} {}",
                self.number,
                self.member,
                describe_kept_status(kept_status)
            ));
        }
        for change in &self.scheduled {
            output::line(format_args!(
                "Scheduled for {} of {}: {}",
                self.number,
                self.member,
                describe_with_time(change)
            ));
        }
    }
}

/// Describes a version: its action, and what an amendment changed.
pub fn describe_version(version: &AuthorizationVersion) -> String {
    if version.phase == Phase::Cancellation.name() {
        return "cancel scheduled change".into();
    }
    let or_none = |value: &str| if value.is_empty() { "none" } else { value }.to_owned();
    let changes = version
        .changes
        .iter()
        .map(|it| format!(" {} {} -> {}", it.term, or_none(&it.from), or_none(&it.to)));
    format!("{}{}", version.action, changes.collect::<Vec<_>>().join(","))
}

/// Describes a kept status. The caller puts the authorization's number in front of the text.
pub fn describe_kept_status(kept_status: &KeptStatus) -> String {
    format!(
        "still counts as {} from {} until {} UTC. An amendment changed the last day of validity, but applies \
         only from its effective time, which is at most 366 days before the amendment",
        kept_status.standing,
        output::time(kept_status.from_ms),
        output::time(kept_status.until_ms)
    )
}

/// Whether `new` schedules the same changes as `old`. Only the target values are compared: amending
/// the present terms records a scheduled renewal again, but with different previous values.
fn schedules_same_changes(new: &AuthorizationVersion, old: &AuthorizationVersion) -> bool {
    let has_same_target_values = old.changes.iter().all(|old_change| {
        new.changes.iter().any(|it| it.term == old_change.term && it.to == old_change.to)
    });
    new.effective_ms == old.effective_ms && new.action == old.action && has_same_target_values
}

fn describe_with_time(change: &AuthorizationVersion) -> String {
    format!(
        "{} from {} UTC (version {})",
        describe_version(change),
        output::time(change.effective_ms),
        change.version
    )
}

/// Runs `write`, which changes one of the member's authorizations. Prints the result and its effect
/// on the scheduled changes.
pub async fn write_and_report(
    client: &Client,
    number: &str,
    write: impl Future<Output = anyhow::Result<Received<TransactionAnswer>>>,
    json: bool,
) -> anyhow::Result<Received<TransactionAnswer>> {
    let member = client.status().await?.member;
    // Ignore errors of these reads. The write itself reports an invalid number, and a failed read
    // must not hide the write's result.
    let before = Schedule::fetch(client, &member, number, None).await;
    let mut outcome = write.await?;
    let after = Schedule::fetch(client, &member, number, None).await;
    if let Some(after) = after.as_ref().ok().filter(|it| !it.kept.is_empty()) {
        outcome.json["kept"] = serde_json::json!(after.kept);
    }
    report(&outcome, json)?;
    if let (Ok(before), Ok(after)) = (before, after) {
        let is_still_scheduled = |old: &AuthorizationVersion| {
            after.scheduled.iter().any(|it| schedules_same_changes(it, old))
        };
        for change in before.scheduled.iter().filter(|it| !is_still_scheduled(it)) {
            output::notice(format_args!("No longer scheduled: {}", describe_with_time(change)));
        }
        if !json {
            after.print();
        }
    }
    Ok(outcome)
}
