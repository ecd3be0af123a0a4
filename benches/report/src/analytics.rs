//! The figures of risk models, with their targets.

use serde::{Deserialize, Serialize};

use crate::{results::Latency, targets::whole};

/// Student's t for a 95 % interval of the mean of five values.
const T_OF_FIVE: f64 = 2.776;

/// The results of `precinto-load analytics`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Analytics {
    /// Recall at 5 % of the local and of the pooled model for five seeds, each a mean over the members.
    pub recall: [(f64, f64); 5],
    /// Training on a tenth of the results, and on all.
    pub training: [Training; 2],
    /// Latency of one declaration with three reasons.
    pub single: Latency,
    /// Declarations a second in batches, without reasons.
    pub batch_per_s: f64,
    /// Declarations a second in batches, with three reasons each.
    pub explained_per_s: f64,
    /// Commit latency on the idle network, and while a model trains.
    pub commit: [Latency; 2],
}

/// One run of `precinto model train`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Training {
    /// Control results in the vault.
    pub results: usize,
    /// Time from the start of the command to the registered model.
    pub seconds: f64,
    /// Peak resident memory of the command.
    pub peak_bytes: u64,
}

/// Returns the mean of five values and the half-width of its 95 % interval.
fn mean(values: [f64; 5]) -> (f64, f64) {
    let mean = values.iter().sum::<f64>() / 5.0;
    let variance = values.iter().map(|it| (it - mean).powi(2)).sum::<f64>() / 4.0;
    (mean, T_OF_FIVE * (variance / 5.0).sqrt())
}

impl Analytics {
    /// Returns the figures beside their targets, as a Markdown table.
    pub fn table(&self) -> String {
        let pooled = mean(self.recall.map(|it| it.1));
        let local = mean(self.recall.map(|it| it.0));
        let gain = mean(self.recall.map(|it| it.1 - it.0));
        let interval = |(mean, half): (f64, f64)| format!("{mean:.3} ± {half:.3}");
        let ([tenth, all], [idle, busy]) = (self.training, &self.commit);
        let (growth, megabytes) = (all.seconds / tenth.seconds, all.peak_bytes as f64 / 1e6);
        let [few, many] = [tenth, all].map(|it| whole(it.results as f64));
        let rows = [
            (
                "recall at 5 %, pooled".to_owned(),
                interval(pooled),
                Some(("at least 0.43", pooled.0 >= 0.43)),
            ),
            ("recall at 5 %, own data only".into(), interval(local), None),
            ("gain from pooling".into(), interval(gain), Some(("at least 0.08", gain.0 >= 0.08))),
            (
                format!("{many} results from the vault to a registered model"),
                format!("{:.1} s, {megabytes:.0} MB", all.seconds),
                Some((
                    "60 s and 1 GB for 100,000",
                    all.results >= 100_000 && all.seconds < 60.0 && megabytes < 1e3,
                )),
            ),
            (
                format!("time for {many} results against {few}"),
                format!("{growth:.1} times"),
                Some(("at most 12 times", growth <= 12.0)),
            ),
            (
                "one declaration with reasons".into(),
                format!("p50 {:.1} ms, p99 {:.1} ms", self.single.p50, self.single.p99),
                Some(("p99 under 10 ms", self.single.p99 < 10.0)),
            ),
            (
                "batches without reasons".into(),
                format!("{} a second", whole(self.batch_per_s)),
                Some(("20,000 a second", self.batch_per_s >= 20_000.0)),
            ),
            (
                "batches with reasons".into(),
                format!("{} a second", whole(self.explained_per_s)),
                None,
            ),
            (
                "median commit latency, idle and during training".into(),
                format!("{:.1} ms, {:.1} ms", idle.p50, busy.p50),
                Some(("at most double", busy.p50 <= 2.0 * idle.p50)),
            ),
        ];
        let row = |(what, figure, target): (String, String, Option<(&str, bool)>)| match target {
            Some((target, true)) => format!("| {what} | {figure} | {target} | reached |\n"),
            Some((target, false)) => {
                format!("| {what} | {figure} | {target} | **not reached** |\n")
            }
            None => format!("| {what} | {figure} | | |\n"),
        };
        "| what | measured | target | |\n| --- | --- | --- | --- |\n".to_owned()
            + &rows.map(row).concat()
    }
}
