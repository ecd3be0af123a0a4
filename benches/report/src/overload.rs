//! Throughput and refusals under a load beyond the network's capacity.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{
    results::Latency,
    tables::{Table, failed, ms},
    targets::whole,
};

/// Scheduled load, as a multiple of the peak.
pub const FACTOR: f64 = 3.0;

/// Target: share of the peak that is still committed.
pub(crate) const MIN_SHARE: f64 = 0.9;

/// Target: 99th percentile of the time until a refusal, in milliseconds.
pub(crate) const MAX_REFUSAL_MS: f64 = 1_000.0;

/// Share of the scheduled load that the generator must send for a valid measurement.
const MIN_OFFERED: f64 = 0.95;

/// The results of `precinto-load overload`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Overload {
    /// One result for each request size.
    pub rows: Vec<OverloadRun>,
}

/// The measurements with one request size. Rates and counts are of transactions, latencies are of requests.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct OverloadRun {
    /// Transactions per request.
    pub batch: usize,
    /// Commit rate of a closed loop.
    pub peak_per_second: f64,
    /// Rate that the generator actually sent.
    pub offered_per_second: f64,
    /// Delay from a request's scheduled time until the generator sent the request.
    pub lag: Latency,
    /// Commit rate under that load.
    pub committed_per_second: f64,
    /// Time from sending until a response with a commit.
    pub commit_latency: Latency,
    /// Refused transactions, by error code.
    pub refused: BTreeMap<String, u64>,
    /// Number of refusals that were retryable and had `Retry-After`.
    pub with_retry_after: u64,
    /// Time from sending until a response with a refusal.
    pub refusal_latency: Latency,
    /// Transactions that were neither committed nor refused, by status or cause.
    pub unfinished: BTreeMap<String, u64>,
}

impl OverloadRun {
    pub(crate) fn offered_factor(&self) -> f64 {
        self.offered_per_second / self.peak_per_second
    }

    pub(crate) fn was_offered(&self) -> bool {
        self.offered_factor() >= FACTOR * MIN_OFFERED
    }

    pub(crate) fn share(&self) -> f64 {
        self.committed_per_second / self.peak_per_second
    }

    pub(crate) fn refused_count(&self) -> u64 {
        self.refused.values().sum()
    }
}

impl Overload {
    /// Returns the results as a Markdown table, with a column for each request size.
    pub fn table(&self) -> String {
        let sizes: Vec<String> = self.rows.iter().map(|run| run.batch.to_string()).collect();
        let heads = ["transactions per request"].into_iter();
        let heads: Vec<&str> = heads.chain(sizes.iter().map(String::as_str)).collect();
        let mut table = Table::new(&heads);
        let mut row = |name: &str, of: fn(&OverloadRun) -> String| {
            table.row([name.to_owned()].into_iter().chain(self.rows.iter().map(of)));
        };
        row("peak, transactions/s", |run| whole(run.peak_per_second));
        row("offered, transactions/s", |run| {
            let short = if run.was_offered() { "" } else { "; **the generator fell behind**" };
            let rate = whole(run.offered_per_second);
            format!("{rate} ({:.1} times the peak{short})", run.offered_factor())
        });
        row("generator's lag, p50 / p99 ms", |run| percentiles(run.lag));
        row("committed, transactions/s", |run| {
            format!("{} ({:.0} % of the peak)", whole(run.committed_per_second), run.share() * 1e2)
        });
        row("commits, p50 / p99 ms", |run| percentiles(run.commit_latency));
        row("refused", |run| failed(run.refused.iter()));
        row("refusals, p50 / p99 ms", |run| percentiles(run.refusal_latency));
        row("retryable with `Retry-After`", |run| match run.refused_count() {
            0 => "no refusals".to_owned(),
            all => format!("{:.1} %", run.with_retry_after as f64 * 1e2 / all as f64),
        });
        row("neither committed nor refused", |run| failed(run.unfinished.iter()));
        table.finish()
    }
}

fn percentiles(latency: Latency) -> String {
    format!("{} / {}", ms(latency.p50), ms(latency.p99))
}
