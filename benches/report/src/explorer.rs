//! Response times of the explorer's searches and lists, with their target.

use std::fmt::Write;

use serde::{Deserialize, Serialize};

use crate::targets::whole;

/// Target for the 95th percentile of every request, in milliseconds.
const TARGET_MS: f64 = 100.0;

/// The results of `precinto-load explorer`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Explorer {
    /// Number of authorizations, which is also the number of control results.
    pub records: usize,
    /// Whether the node was built with the release profile.
    pub optimized: bool,
    /// One entry for each kind of request.
    pub requests: Vec<Timed>,
}

/// Response times of one kind of request.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Timed {
    /// Description of the request.
    pub what: String,
    /// Median, in milliseconds.
    pub p50_ms: f64,
    /// 95th percentile, in milliseconds.
    pub p95_ms: f64,
}

impl Explorer {
    /// Returns the figures beside their target, as a Markdown table.
    pub fn table(&self) -> String {
        let build = if self.optimized { "release" } else { "development" };
        let mut table = format!(
            "| {} records of each kind, {build} build | p50 ms | p95 ms | p95 under {TARGET_MS} ms |\n\
             | --- | --- | --- | --- |\n",
            whole(self.records as f64)
        );
        for Timed { what, p50_ms, p95_ms } in &self.requests {
            let verdict = if *p95_ms < TARGET_MS { "reached" } else { "**not reached**" };
            writeln!(table, "| {what} | {p50_ms:.1} | {p95_ms:.1} | {verdict} |")
                .expect("writing to a string succeeds");
        }
        table
    }
}
