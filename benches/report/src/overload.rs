//! Throughput and refusals under a load beyond the network's capacity.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{
    results::Latency,
    tables::{Table, failed, percentiles},
    targets::{mark, thousands},
};

/// Scheduled load, as a multiple of the peak.
pub const FACTOR: f64 = 3.0;

/// Target: share of the peak that is still committed.
const MIN_SHARE: f64 = 0.9;

/// The lower target for single requests, where each refused transaction costs a whole request.
const MIN_SINGLE_SHARE: f64 = 0.85;

/// Target: 99th percentile of the time until a refusal, in milliseconds.
const MAX_REFUSAL_MS: f64 = 1_000.0;

/// Share of the scheduled load that the generator must send for a valid measurement.
const MIN_OFFERED: f64 = 0.95;

/// The results of `precinto-load overload`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Overload {
    /// One result for each run.
    pub rows: Vec<OverloadRun>,
}

/// The measurements with one request size. Rates and counts are of transactions, latencies are of
/// requests.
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
    fn offered_factor(&self) -> f64 {
        self.offered_per_second / self.peak_per_second
    }

    fn was_offered(&self) -> bool {
        self.offered_factor() >= FACTOR * MIN_OFFERED
    }

    fn share(&self) -> f64 {
        self.committed_per_second / self.peak_per_second
    }

    fn keeps_committing(&self) -> bool {
        self.was_offered()
            && self.share() >= if self.batch == 1 { MIN_SINGLE_SHARE } else { MIN_SHARE }
    }

    fn refuses_the_excess(&self) -> bool {
        let refused: u64 = self.refused.values().sum();
        let all_retryable = refused > 0 && self.with_retry_after == refused;
        let finished = self.unfinished.values().sum::<u64>() == 0;
        all_retryable && finished && self.refusal_latency.p99 <= MAX_REFUSAL_MS
    }
}

impl Overload {
    /// Returns the results as a Markdown table, with a row for each run.
    pub fn table(&self) -> String {
        let mut table = Table::new(&[
            "transactions per request",
            "offered per second",
            "committed per second",
            "commits, p50 / p99 ms",
            "refused",
            "refusals, p50 / p99 ms",
            "unfinished",
            "commit target",
            "refusal target",
        ]);
        for run in &self.rows {
            let short = if run.was_offered() { "" } else { "; **the generator fell behind**" };
            let offered = thousands(run.offered_per_second);
            let factor = run.offered_factor();
            let committed = thousands(run.committed_per_second);
            let percent = run.share() * 1e2;
            table.row([
                run.batch.to_string(),
                format!("{offered} ({factor:.1} times the peak{short})"),
                format!("{committed} ({percent:.0} % of the peak)"),
                percentiles(run.commit_latency),
                failed(run.refused.iter()),
                percentiles(run.refusal_latency),
                failed(run.unfinished.iter()),
                mark(run.keeps_committing()).to_owned(),
                mark(run.refuses_the_excess()).to_owned(),
            ]);
        }
        table.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overload_counts_only_if_it_was_offered_and_every_refusal_invites_a_retry() {
        let good = OverloadRun {
            batch: 1,
            peak_per_second: 1_000.0,
            offered_per_second: 3_000.0,
            lag: Latency::default(),
            committed_per_second: 900.0,
            commit_latency: Latency::default(),
            refused: [("overloaded".to_owned(), 10)].into(),
            with_retry_after: 10,
            refusal_latency: Latency::default(),
            unfinished: BTreeMap::new(),
        };
        assert!(good.keeps_committing() && good.refuses_the_excess());
        assert!(!OverloadRun { offered_per_second: 2_000.0, ..good.clone() }.keeps_committing());
        assert!(!OverloadRun { committed_per_second: 849.0, ..good.clone() }.keeps_committing());
        let batches = OverloadRun { batch: 100, committed_per_second: 899.0, ..good.clone() };
        assert!(!batches.keeps_committing());
        assert!(!OverloadRun { with_retry_after: 9, ..good.clone() }.refuses_the_excess());
        let unfinished = [("pending".to_owned(), 1)].into();
        assert!(!OverloadRun { unfinished, ..good }.refuses_the_excess());
    }
}
