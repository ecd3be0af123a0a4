//! Counts the records that a retention period would erase at its next cutoff.

use std::{collections::BTreeMap, time::Duration};

use precinto_member::clock::now_ms;
use precinto_ports::codes;
use precinto_protocol::{
    aeo::Date,
    agreements::retention::{EXPIRING_TYPES, Retention, WAITING_MS, cutoff_month},
    records::Month,
};
use precinto_records::RecordType;
use precinto_wire::retention::{ExpiringYear, ExpiryPreview};
use tokio::time::timeout;

use crate::{error::ApiError, state::Shared};

/// Longest wait for a count that the client has requested.
const COUNT_WAIT: Duration = Duration::from_secs(20);

/// Longest wait for a count that only completes a response.
const QUICK_WAIT: Duration = Duration::from_secs(2);

/// Returns the earliest time at which a period of this length would raise the cutoff.
fn next_cutoff_ms(retention: &Retention, months: u32, now_ms: u64) -> u64 {
    let starts_ms = match retention.approved {
        _ if retention.is_shortened_by(months) => now_ms + WAITING_MS,
        Some(approved) if retention.months.is_none_or(|it| months < it) => approved.starts_ms,
        _ => now_ms,
    };
    let first_rising_month = retention.cutoff.map(|it| Month(it.month.0 + months + 1));
    let first_day = first_rising_month.and_then(|it| Date::parse(&format!("{it}-01")));
    starts_ms.max(first_day.map_or(0, Date::start_ms))
}

/// Builds the previews of one channel.
pub(in crate::routes) struct Previewer<'a> {
    /// The channel of the request, which knows the node's other channels.
    pub app: &'a Shared,
    pub channel: &'a Shared,
    /// Whether the caller may learn which results are the grounds of withholdings.
    pub shows_cited: bool,
}

impl Previewer<'_> {
    pub(super) async fn preview(
        &self,
        retention: &Retention,
        months: u32,
    ) -> Result<ExpiryPreview, ApiError> {
        self.preview_within(retention, months, COUNT_WAIT).await?.ok_or_else(|| {
            ApiError::new(codes::OVERLOADED, "the node is still counting its records").retryable()
        })
    }

    /// Returns `None` while the node is still counting.
    pub(super) async fn quick_preview(
        &self,
        retention: &Retention,
        months: u32,
    ) -> Result<Option<ExpiryPreview>, ApiError> {
        match self.preview_within(retention, months, QUICK_WAIT).await {
            Err(error) if error.problem().code == codes::NOT_CAUGHT_UP => Ok(None),
            result => result,
        }
    }

    async fn preview_within(
        &self,
        retention: &Retention,
        months: u32,
        wait: Duration,
    ) -> Result<Option<ExpiryPreview>, ApiError> {
        let record_type = retention.record_type;
        let Ok(ages) = timeout(wait, self.channel.records.record_ages(record_type)).await else {
            return Ok(None);
        };
        let ages = ages?;
        let due_ms = next_cutoff_ms(retention, months, now_ms());
        let cutoff = cutoff_month(months, due_ms);
        let mut years = BTreeMap::<u32, u64>::new();
        for (month, count) in ages.by_month.range(..cutoff) {
            *years.entry(month.0 / 12).or_default() += count;
        }
        let young = ages.by_month.range(cutoff..).chain(ages.held_by_month.range(cutoff..));
        let cited = match self.shows_cited && record_type == RecordType::ControlResult {
            true => self.channel.member.expirer.cited_results(cutoff).await?,
            false => Vec::new(),
        };
        Ok(Some(ExpiryPreview {
            months,
            due_ms,
            cutoff: cutoff.to_string(),
            expiring: years.values().sum(),
            years: years
                .into_iter()
                .map(|(year, records)| ExpiringYear { year, records })
                .collect(),
            held: ages.held_by_month.range(..cutoff).map(|(_, count)| count).sum(),
            staying: young.map(|(_, count)| count).sum::<u64>() + ages.endless,
            expired: ages.expired,
            cited: cited.iter().map(ToString::to_string).collect(),
            channels_without_period: self.channels_without_period(record_type).await?,
        }))
    }

    /// Returns the node's other channels that have no period for a type, or are not running.
    async fn channels_without_period(
        &self,
        record_type: RecordType,
    ) -> Result<Vec<String>, ApiError> {
        let main = ("main".to_owned(), self.app.channel_registry.main());
        let mut names = Vec::new();
        for (name, channel) in [main].into_iter().chain(self.app.additional_channels()) {
            let has_period = match channel {
                Some(other) if other.node.channel() == self.channel.node.channel() => continue,
                Some(other) => {
                    let retention = other.records.own_retention(record_type).await?;
                    retention.months.is_some() || retention.approved.is_some()
                }
                None => false,
            };
            names.extend((!has_period).then_some(name));
        }
        Ok(names)
    }

    /// Describes each approved period that has not started yet, with the command that shows it.
    pub(in crate::routes) async fn approved_periods(
        &self,
    ) -> Result<Vec<(String, String)>, ApiError> {
        let name = self.channel.additional_name();
        let option = name.map(|name| format!("--channel {name} ")).unwrap_or_default();
        let mut descriptions = Vec::new();
        for record_type in EXPIRING_TYPES {
            let retention = self.channel.records.own_retention(record_type).await?;
            let Some(approved) = retention.approved else { continue };
            let preview = self.quick_preview(&retention, approved.months).await?;
            let count = preview.map(|it| format!(" ({} in all)", it.expiring)).unwrap_or_default();
            let due_ms = next_cutoff_ms(&retention, approved.months, now_ms());
            let detail = format!(
                "on {}, a {}-month retention period erases the own records of type {record_type} from before {}{count}",
                Date::of_ms(due_ms),
                approved.months,
                cutoff_month(approved.months, due_ms),
            );
            descriptions.push((detail, format!("precinto {option}record retention {record_type}")));
        }
        Ok(descriptions)
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::agreements::retention::{ApprovedPeriod, Cutoff};

    use super::*;

    #[test]
    fn a_preview_is_for_the_first_time_at_which_its_period_raises_the_cutoff() {
        let day_ms = |text| Date::parse(text).unwrap().start_ms();
        let due = |retention: &Retention, months| {
            Date::of_ms(next_cutoff_ms(retention, months, day_ms("2027-01-20"))).to_string()
        };
        let mut retention = Retention::new("uy".into(), RecordType::ControlResult);
        assert_eq!(due(&retention, 60), "2027-02-03");
        retention.approved = Some(ApprovedPeriod { months: 60, starts_ms: day_ms("2027-01-25") });
        assert_eq!(
            [59, 60, 61].map(|it| due(&retention, it)),
            ["2027-02-03", "2027-01-25", "2027-01-25"]
        );
        retention.approved = None;
        retention.months = Some(60);
        assert_eq!(due(&retention, 60), "2027-01-20");
        retention.cutoff = Some(Cutoff { month: "2022-01".parse().unwrap(), time_ms: 0 });
        assert_eq!(
            [12, 60, 72].map(|it| due(&retention, it)),
            ["2027-02-03", "2027-02-01", "2028-02-01"]
        );
    }
}
