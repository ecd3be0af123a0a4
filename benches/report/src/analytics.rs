//! The figures of risk models, with their targets.

use serde::{Deserialize, Serialize};

use crate::{
    results::Latency,
    tables::Table,
    targets::{thousands, verdict},
};

/// Student's t for a 95 % interval of the mean of five values.
const T_OF_FIVE: f64 = 2.776;

/// The results of `precinto-load analytics`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Analytics {
    /// Training on a tenth of the results, and on all.
    pub training: [Training; 2],
    /// Seconds of the first `precinto model evaluate`, with all results in the vault.
    pub evaluation_s: f64,
    /// Latency of one declaration with three reasons.
    pub single: Latency,
    /// Declarations a second in batches, without reasons.
    pub batch_per_s: f64,
    /// Declarations a second in batches, with three reasons each.
    pub explained_per_s: f64,
    /// Commit latency on the idle network, and while a model trains.
    pub commit: [Latency; 2],
}

/// The results of `precinto-load recall`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Recall {
    /// The recalls of five seeds.
    pub quality: [Quality; 5],
}

/// The recalls of one seed, each a mean over the members.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Quality {
    /// Recall at 5 % of a model trained on the member's own results.
    pub local: f64,
    /// Recall at 5 % of a model trained on all members' results.
    pub pooled: f64,
    /// Like `pooled`, but partners withhold operators, consignment identifiers and free text.
    pub withheld: f64,
    /// Like `pooled`, on samples generated with `--shape all`.
    pub shaped: f64,
    /// Recall of narcotics at 1 %, ranked by the overall score.
    pub narcotics_single: f64,
    /// Recall of narcotics at 1 %, ranked by the model's narcotics head.
    pub narcotics_head: f64,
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

/// A row's name, its value, and an optional target with whether it was reached.
type Row<'a> = (String, String, Option<(&'a str, bool)>);

fn table<'a>(rows: impl IntoIterator<Item = Row<'a>>) -> String {
    let mut table = Table::new(&["what", "measured", "target"]);
    for (what, figure, target) in rows {
        let target = target.map(|(target, reached)| verdict(target, reached));
        table.row([what, figure, target.unwrap_or_default()]);
    }
    table.finish()
}

impl Recall {
    /// Returns the figures beside their targets, as a Markdown table.
    pub fn table(&self) -> String {
        let of = |figure: fn(Quality) -> f64| mean(self.quality.map(figure));
        let pooled = of(|it| it.pooled);
        let local = of(|it| it.local);
        let shaped = of(|it| it.shaped);
        let single = of(|it| it.narcotics_single);
        let head = of(|it| it.narcotics_head);
        let gain = of(|it| it.pooled - it.local);
        let kept = of(|it| it.withheld - it.local);
        let interval = |(mean, half): (f64, f64)| format!("{mean:.3} ± {half:.3}");
        table([
            ("recall at 5 %, pooled".to_owned(), interval(pooled), None),
            ("recall at 5 %, own data only".into(), interval(local), None),
            ("gain from pooling".into(), interval(gain), Some(("at least 0.08", gain.0 >= 0.08))),
            (
                "gain without operators".into(),
                format!("{}, or {:.0} % of the gain", interval(kept), 100.0 * kept.0 / gain.0),
                None,
            ),
            (
                "recall at 5 %, pooled, with all shapes".into(),
                format!("{}, or {:.0} % of plain", interval(shaped), 100.0 * shaped.0 / pooled.0),
                None,
            ),
            ("narcotics, recall at 1 %, overall score".into(), interval(single), None),
            (
                "narcotics, recall at 1 %, own head".into(),
                format!("{}, or {:.1} times", interval(head), head.0 / single.0),
                Some(("at least 2 times", head.0 >= 2.0 * single.0)),
            ),
        ])
    }
}

impl Analytics {
    /// Returns the figures beside their targets, as a Markdown table.
    pub fn table(&self) -> String {
        let [tenth, all] = self.training;
        let [idle, busy] = &self.commit;
        let growth = all.seconds / tenth.seconds;
        let megabytes = all.peak_bytes as f64 / 1e6;
        let [few, many] = [tenth, all].map(|it| thousands(it.results as f64));
        table([
            (
                format!("{many} results from the vault to a registered model"),
                format!("{:.1} s, {megabytes:.0} MB", all.seconds),
                (all.results == 100_000)
                    .then_some(("60 s and 1 GB", all.seconds < 60.0 && megabytes < 1e3)),
            ),
            (
                format!("time for {many} results against {few}"),
                format!("{growth:.1} times"),
                Some(("at most 12 times", growth <= 12.0)),
            ),
            (
                format!("evaluation of a model with {many} results"),
                format!(
                    "{:.1} s, or {:.0} % of the training time",
                    self.evaluation_s,
                    100.0 * self.evaluation_s / all.seconds
                ),
                Some(("under 50 %", self.evaluation_s < all.seconds / 2.0)),
            ),
            (
                "one declaration with reasons".into(),
                format!("p50 {:.1} ms, p99 {:.1} ms", self.single.p50, self.single.p99),
                Some(("p99 under 10 ms", self.single.p99 < 10.0)),
            ),
            (
                "batches without reasons".into(),
                format!("{} a second", thousands(self.batch_per_s)),
                Some(("20,000 a second", self.batch_per_s >= 20_000.0)),
            ),
            (
                "batches with reasons".into(),
                format!("{} a second", thousands(self.explained_per_s)),
                None,
            ),
            (
                "median commit latency, idle and during training".into(),
                format!("{:.1} ms, {:.1} ms", idle.p50, busy.p50),
                Some(("at most double", busy.p50 <= 2.0 * idle.p50)),
            ),
        ])
    }
}
