//! Commit latency and throughput over slow links.

use std::fmt::Write;

use serde::{Deserialize, Serialize};

use crate::{
    results::RequestResults,
    targets::{mark, thousands},
};

/// Target: the median commit takes at most this many milliseconds beyond its round trips.
const MAX_OVERHEAD_MS: f64 = 25.0;

/// The results of `precinto-load links`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SlowLinks {
    /// Size of each queue, as the milliseconds needed to drain it.
    pub queue_ms: u64,
    /// One result for each link.
    pub rows: Vec<LinkRun>,
}

/// The measurements of one network.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LinkRun {
    /// Round-trip time between two nodes.
    pub round_trip_ms: u64,
    /// Rate of each node's access link in each direction.
    pub mbit_per_second: u64,
    /// Single transactions submitted at the leader.
    pub at_leader: RequestResults,
    /// Single transactions submitted at a follower.
    pub at_follower: RequestResults,
    /// Batches submitted at all voters.
    pub batches: RequestResults,
    /// Duration of the import command. `None` if not all records were committed.
    pub import_s: Option<f64>,
    /// Time from the start of the import until both partners had all records. `None` after a
    /// failure or timeout.
    pub delivered_s: Option<f64>,
    /// Increase of the Raft term during the import.
    pub import_elections: u64,
    /// Increase of the Raft term during all measurements.
    pub elections: u64,
}

impl SlowLinks {
    /// Returns the results as a Markdown table.
    pub fn table(&self) -> String {
        let mut table = format!(
            "| links with queues of {} ms | at the leader, p50 / p99 ms | at a follower, p50 / p99 ms \
             | latency target | batches, transactions/s | failed | import, s | at both partners, s \
             | elections (in the import) |\n| --- | --- | --- | --- | --- | --- | --- | --- | --- |\n",
            self.queue_ms
        );
        let latency =
            |done: &RequestResults| format!("{:.0} / {:.0}", done.latency.p50, done.latency.p99);
        let seconds =
            |time: Option<f64>| time.map_or_else(|| "**failed**".into(), |it| format!("{it:.1}"));
        for row in &self.rows {
            let loads = [&row.at_leader, &row.at_follower, &row.batches];
            let failed: u64 = loads.iter().flat_map(|done| done.failed.values()).sum();
            let is_fast = |done: &RequestResults, round_trips: u64| {
                done.latency.p50 <= (round_trips * row.round_trip_ms) as f64 + MAX_OVERHEAD_MS
            };
            let target = mark(is_fast(&row.at_leader, 1) && is_fast(&row.at_follower, 2));
            let mark = if row.elections == 0 { "" } else { "**" };
            writeln!(
                table,
                "| {} ms, {} Mbit/s | {} | {} | {target} | {} | {failed} | {} | {} | {mark}{} ({}){mark} |",
                row.round_trip_ms,
                row.mbit_per_second,
                latency(&row.at_leader),
                latency(&row.at_follower),
                thousands(row.batches.per_second),
                seconds(row.import_s),
                seconds(row.delivered_s),
                row.elections,
                row.import_elections,
            )
            .expect("writing to a string succeeds");
        }
        table
    }
}
