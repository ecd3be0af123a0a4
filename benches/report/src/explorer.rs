//! Response times of the explorer's searches and lists, with their target.

use serde::{Deserialize, Serialize};

use crate::{
    tables::Table,
    targets::{mark, whole},
};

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
    /// Returns the slowest search and the slowest other request beside their target, as a Markdown table.
    pub fn table(&self) -> String {
        let build = if self.optimized { "release" } else { "development" };
        let title = format!("{} records of each kind, {build} build", whole(self.records as f64));
        let target = format!("p95 under {TARGET_MS} ms");
        let mut table = Table::new(&[title.as_str(), "p50 ms", "p95 ms", target.as_str()]);
        let (searches, others): (Vec<&Timed>, Vec<&Timed>) =
            self.requests.iter().partition(|it| it.what.starts_with("search"));
        for (name, group) in [("searches", searches), ("other requests", others)] {
            let Some(slowest) = group.iter().max_by(|a, b| a.p95_ms.total_cmp(&b.p95_ms)) else {
                continue;
            };
            table.row([
                format!("slowest of {} {name} ({})", group.len(), slowest.what),
                format!("{:.1}", slowest.p50_ms),
                format!("{:.1}", slowest.p95_ms),
                mark(slowest.p95_ms < TARGET_MS).to_owned(),
            ]);
        }
        table.finish()
    }
}
