//! Waiting until a node has all records that an export or a training run should include.

use std::time::{Duration, Instant};

use precinto_client::{
    Client,
    types::{Coverage, CoverageReport},
};
use precinto_protocol::agreements::Purpose;
use tokio::time::sleep;

use super::{exit::Failure, output};
use crate::output::progress::Progress;

/// The wait fails if no record arrives for this long. The value exceeds a node's pause between
/// attempts to fetch a record.
const STALLED_AFTER: Duration = Duration::from_secs(20);

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The records that a command needs.
#[derive(Clone, Copy)]
pub struct RequiredRecords<'a> {
    /// Name of the record type.
    pub record_type: &'a str,
    /// If set, only records that are shared for this purpose are needed.
    pub purpose: Option<Purpose>,
    /// If set, only the records of the member with this id are needed.
    pub member: Option<&'a str>,
}

impl RequiredRecords<'_> {
    /// Returns the node's counts of these records.
    pub async fn coverage(self, client: &Client) -> anyhow::Result<Coverage> {
        Ok(self.report(client).await?.coverage)
    }

    async fn report(self, client: &Client) -> anyhow::Result<CoverageReport> {
        let mut report =
            client.coverage_report(self.record_type, self.purpose.map(Purpose::name)).await?;
        report.coverage.sources.retain(|it| self.member.is_none_or(|member| it.member == member));
        report.lost.retain(|owner, _| self.member.is_none_or(|member| owner == member));
        Ok(report)
    }

    /// Waits until the missing records have arrived. If `allow_incomplete` is true, prints a notice
    /// instead of waiting. Never waits for a record that its owner has lost, but prints a notice
    /// about such records.
    ///
    /// # Errors
    /// With the code `incomplete`, if records are missing and none has arrived for a while.
    pub async fn wait(self, client: &Client, allow_incomplete: bool) -> anyhow::Result<Coverage> {
        let report = self.await_missing(client, allow_incomplete).await?;
        for (owner, lost_count) in &report.lost {
            output::notice(format_args!(
                "Records that {owner} has lost: {lost_count}; continuing without them"
            ));
        }
        Ok(report.coverage)
    }

    async fn await_missing(
        self,
        client: &Client,
        allow_incomplete: bool,
    ) -> anyhow::Result<CoverageReport> {
        let count_missing = |report: &CoverageReport| {
            report.coverage.sources.iter().map(|it| it.missing).sum::<u64>()
        };
        let mut report = self.report(client).await?;
        let Some(message) = describe_missing(&report.coverage) else { return Ok(report) };
        let action = if allow_incomplete { "continuing without them" } else { "waiting" };
        output::notice(format_args!("{message}; {action}"));
        let mut fewest_missing = count_missing(&report);
        let mut last_arrival = Instant::now();
        let mut progress = Progress::new("Receiving", Some(fewest_missing as usize), true);
        while let Some(message) = describe_missing(&report.coverage).filter(|_| !allow_incomplete) {
            if last_arrival.elapsed() > STALLED_AFTER {
                let hint = "check `precinto exchange status` and try again, or pass --incomplete";
                return Err(Failure::retry("incomplete", message, hint).into());
            }
            sleep(POLL_INTERVAL).await;
            report = self.report(client).await?;
            if count_missing(&report) < fewest_missing {
                progress.add((fewest_missing - count_missing(&report)) as usize);
                fewest_missing = count_missing(&report);
                last_arrival = Instant::now();
            }
        }
        Ok(report)
    }
}

/// Describes the number of missing records per member; `None` if no record is missing.
pub fn describe_missing(coverage: &Coverage) -> Option<String> {
    let missing = coverage.sources.iter().filter(|it| it.missing > 0);
    let missing: Vec<_> = missing.map(|it| format!("{} from {}", it.missing, it.member)).collect();
    (!missing.is_empty()).then(|| format!("Records have not arrived yet: {}", missing.join(", ")))
}
