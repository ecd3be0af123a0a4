//! Response times of the explorer's searches and lists, with their target.

use serde::{Deserialize, Serialize};

use crate::{
    tables::Table,
    targets::{thousands, verdict},
};

/// Target for the 95th percentile of every request, in milliseconds.
const TARGET_MS: f64 = 100.0;

/// The results of `precinto-load explorer`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Explorer {
    /// Number of authorizations, which is also the number of control results.
    pub records: usize,
    /// One entry for each kind of request.
    pub requests: Vec<ResponseTimes>,
    /// One entry for each kind of list check; empty in the results of earlier releases.
    #[serde(default)]
    pub checks: Vec<TimedCheck>,
}

/// Response times of one kind of list check.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TimedCheck {
    /// The times. There are so few rounds that the 95th percentile is the slowest one.
    pub timed: ResponseTimes,
    /// The target for the slowest round, in milliseconds, if there is one.
    pub target_ms: Option<f64>,
}

/// Response times of one kind of request.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ResponseTimes {
    /// Description of the request.
    pub what: String,
    /// Median, in milliseconds.
    pub p50_ms: f64,
    /// 95th percentile, in milliseconds.
    pub p95_ms: f64,
}

impl Explorer {
    /// Returns the slowest request of each group and the list checks beside their targets, as a
    /// Markdown table.
    pub fn table(&self) -> String {
        let title = format!("{} records of each kind", thousands(self.records as f64));
        let mut table = Table::new(&[title.as_str(), "p50 ms", "p95 ms", "target for p95"]);
        let mut row = |what: &str, it: &ResponseTimes, target_ms: Option<f64>| {
            let target =
                target_ms.map(|ms| verdict(&format!("under {} ms", thousands(ms)), it.p95_ms < ms));
            let p50 = format!("{:.1}", it.p50_ms);
            let p95 = format!("{:.1}", it.p95_ms);
            table.row([what.to_owned(), p50, p95, target.unwrap_or_else(|| "none".into())]);
        };
        let (searches, others): (Vec<&ResponseTimes>, Vec<&ResponseTimes>) =
            self.requests.iter().partition(|it| it.what.starts_with("search"));
        let (sorted, others): (Vec<&ResponseTimes>, Vec<&ResponseTimes>) =
            others.into_iter().partition(|it| it.what.starts_with("register"));
        for (name, group) in
            [("searches", searches), ("sorted lists", sorted), ("other requests", others)]
        {
            let Some(&slowest) = group.iter().max_by(|a, b| a.p95_ms.total_cmp(&b.p95_ms)) else {
                continue;
            };
            row(
                &format!("slowest of {} {name} ({})", group.len(), slowest.what),
                slowest,
                Some(TARGET_MS),
            );
        }
        for it in &self.checks {
            row(&it.timed.what, &it.timed, it.target_ms);
        }
        table.finish()
    }
}
