//! `record delays`: reports how long after a control its record was entered, and how long the
//! record then took to reach the ledger.

use clap::Args;
use futures::{StreamExt, TryStreamExt, stream};
use precinto_client::{
    Client,
    types::{Delay, KeptRecord},
};
use serde::Serialize;

use super::find::{Filter, MAX_CONCURRENT_REQUESTS, PAGE_SIZE};
use crate::output::{self, Table, progress::Progress};

/// Arguments of `record delays`. A record must match all specified filters.
#[derive(Debug, Args)]
pub struct Delays {
    #[command(flatten)]
    filter: Filter,
}

/// Delay statistics for one step, such as entering the record.
#[derive(Serialize)]
struct StepStatistics {
    step: &'static str,
    /// The median.
    half_ms: u64,
    /// The 90th percentile.
    nine_of_ten_ms: u64,
    /// The maximum.
    all_ms: u64,
}

impl Delays {
    /// Prints the delays of the matching records. Uses each record's first version, so that a
    /// correction does not count as a late report.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let query = self.filter.into_query();
        let mut delays = Vec::new();
        let mut record_count = 0;
        let mut cursor = None::<String>;
        let mut progress = Progress::new("Reading", None, !json);
        loop {
            let page = query.clone().fetch_page(client, cursor, PAGE_SIZE).await?;
            record_count += page.records.len();
            progress.add(page.records.len());
            let page_delays = page
                .records
                .into_iter()
                .map(|it| first_version_delay(client, query.record_type, it));
            let page_delays: Vec<_> =
                stream::iter(page_delays).buffered(MAX_CONCURRENT_REQUESTS).try_collect().await?;
            delays.extend(page_delays.into_iter().flatten());
            cursor = page.next;
            if cursor.is_none() {
                break;
            }
        }
        drop(progress);
        let steps = if delays.is_empty() { Vec::new() } else { step_statistics(&delays) };
        if json {
            // In the JSON, `told` is the number of records that have delay data.
            let with_delay = delays.len();
            output::json(
                &serde_json::json!({ "records": record_count, "told": with_delay, "steps": steps }),
            );
        } else {
            output::table(&table(&steps));
            let without_delay = record_count - delays.len();
            let suffix = if without_delay > 0 {
                format!("; {without_delay} without delay data")
            } else {
                String::new()
            };
            output::line(format_args!("{record_count} records{suffix}"));
        }
        Ok(())
    }
}

async fn first_version_delay(
    client: &Client,
    kind: &str,
    record: KeptRecord,
) -> anyhow::Result<Option<Delay>> {
    if record.version == 1 {
        return Ok(record.delay);
    }
    let first = client.record_version(kind, &record.id, Some(&record.member), 1).await?;
    Ok(first.delay)
}

/// Computes the percentiles of each step. `delays` must not be empty.
fn step_statistics(delays: &[Delay]) -> Vec<StepStatistics> {
    let step = |step, delay: fn(&Delay) -> u64| {
        let mut times: Vec<u64> = delays.iter().map(delay).collect();
        times.sort_unstable();
        let decile = |tenths: usize| times[(times.len() * tenths).div_ceil(10) - 1];
        StepStatistics { step, half_ms: decile(5), nine_of_ten_ms: decile(9), all_ms: decile(10) }
    };
    vec![
        step("until it was entered", |it| it.entry_ms),
        step("from then until it was on record", |it| it.recording_ms),
        step("together", |it| it.entry_ms + it.recording_ms),
    ]
}

fn table(steps: &[StepStatistics]) -> Table {
    let mut table = Table::new(["", "MEDIAN", "90TH PERCENTILE", "MAXIMUM"]);
    for StepStatistics { step, half_ms, nine_of_ten_ms, all_ms } in steps {
        let [median, p90, maximum] =
            [half_ms, nine_of_ten_ms, all_ms].map(|it| output::duration(*it));
        table.row([(*step).to_owned(), median, p90, maximum]);
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_cover_all_records() {
        let delays: Vec<Delay> =
            (1..=20).rev().map(|it| Delay { entry_ms: it, recording_ms: 100 - it }).collect();
        let [entry, _, together] = &step_statistics(&delays)[..] else {
            panic!("expected three steps")
        };
        assert_eq!((entry.half_ms, entry.nine_of_ten_ms, entry.all_ms), (10, 18, 20));
        assert_eq!((together.half_ms, together.all_ms), (100, 100));
        let single_record = &step_statistics(&delays[..1])[0];
        assert_eq!(
            (single_record.half_ms, single_record.nine_of_ten_ms, single_record.all_ms),
            (20, 20, 20)
        );
    }
}
