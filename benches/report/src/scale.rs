//! A node with many control results, against a node with a tenth of them.

use serde::{Deserialize, Serialize};

use crate::{
    tables::Table,
    targets::{thousands, verdict},
};

/// Target: the time for ten times the results, as a multiple.
const MAX_GROWTH: f64 = 12.0;

/// The results of `precinto-load scale`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Scale {
    /// The small network and the large one.
    pub runs: [ScaleRun; 2],
}

/// The measurements of one network. Times are in seconds.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ScaleRun {
    /// Control results of both members together.
    pub results: usize,
    /// Time until both nodes have all results.
    pub filing_s: f64,
    /// Time of `record find --export`.
    pub export_s: f64,
    /// Time of `model train`.
    pub training_s: f64,
    /// Peak memory of that command.
    pub training_bytes: u64,
    /// Time of `node backup`.
    pub backup_s: f64,
    /// The restart.
    pub restart: Restart,
    /// Peak memory of the node, before or after the restart.
    pub peak_bytes: u64,
    /// Size of the node's directory.
    pub disk_bytes: u64,
    /// The pauses; `None` in the results of an earlier release.
    pub pauses: Option<Pauses>,
}

/// The longest time without an answer, with a request every 200 ms.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Pause {
    /// The pause of scoring, in seconds.
    pub scoring_s: f64,
    /// The pause of list checks with findings, in seconds.
    pub check_s: f64,
}

/// The pause after each routine event.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Pauses {
    /// The day's exchange rates are published.
    pub rates: Pause,
    /// An alias is declared for a firm that has results.
    pub alias: Pause,
    /// An agreement on X-ray scans is proposed and signed.
    pub agreement: Pause,
    /// Midnight UTC; `None` unless the build can shift its clock.
    pub midnight: Option<Pause>,
}

/// The seconds from a node's start until it serves each kind of request. All kinds are polled
/// concurrently.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Restart {
    /// A query of an authorization.
    pub aeo_s: f64,
    /// A search.
    pub search_s: f64,
    /// The exchange status.
    pub exchange_s: f64,
    /// A score.
    pub scoring_s: f64,
    /// Processor time of the node until the last response.
    pub cpu_s: f64,
    /// Peak memory of the node until then.
    pub peak_bytes: u64,
}

impl Scale {
    /// Returns the results as a Markdown table.
    pub fn table(&self) -> String {
        let [small, large] = self.runs.each_ref().map(|it| thousands(it.results as f64));
        let mut table = Table::new(&["control results", &small, &large, "times", "target"]);
        let mut row =
            |what: &str, figure: fn(&ScaleRun) -> f64, limit: Option<f64>, is_time: bool| {
                let [small, large] = self.runs.each_ref().map(figure);
                let limit =
                    limit.map(|it| verdict(&format!("under {}", thousands(it)), large < it));
                let growth = is_time.then(|| {
                    verdict(&format!("at most {MAX_GROWTH} times"), large <= MAX_GROWTH * small)
                });
                let shown = |it: f64| if it < 100.0 { format!("{it:.1}") } else { thousands(it) };
                let targets: Vec<_> = limit.into_iter().chain(growth).collect();
                let times = format!("{:.1}", large / small);
                table.row([what.to_owned(), shown(small), shown(large), times, targets.join("; ")]);
            };
        row("peak memory of the node, MB", |it| it.peak_bytes as f64 / 1e6, Some(1_000.0), false);
        row("node's directory, MB", |it| it.disk_bytes as f64 / 1e6, None, false);
        row("filing and delivery, s", |it| it.filing_s, None, true);
        row("export, s", |it| it.export_s, None, true);
        row("training, s", |it| it.training_s, None, true);
        row(
            "peak memory of training, MB",
            |it| it.training_bytes as f64 / 1e6,
            Some(1_500.0),
            false,
        );
        row("backup, s", |it| it.backup_s, None, true);
        row("restart until AEO queries, s", |it| it.restart.aeo_s, Some(30.0), true);
        row("restart until search, s", |it| it.restart.search_s, Some(120.0), true);
        row("restart until exchange status, s", |it| it.restart.exchange_s, Some(120.0), true);
        row("restart until scoring, s", |it| it.restart.scoring_s, Some(120.0), true);
        self.add_pauses(&mut table);
        table.finish()
    }

    fn add_pauses(&self, table: &mut Table) {
        let [Some(small), Some(large)] = self.runs.each_ref().map(|it| it.pauses) else { return };
        let events = [
            ("exchange rates", Some((small.rates, large.rates))),
            ("an alias", Some((small.alias, large.alias))),
            ("an agreement on scans", Some((small.agreement, large.agreement))),
            ("midnight", small.midnight.zip(large.midnight)),
        ];
        for (event, pauses) in events {
            let scoring = pauses.map(|(small, large)| [small.scoring_s, large.scoring_s]);
            let checks = pauses.map(|(small, large)| [small.check_s, large.check_s]);
            for (request, seconds) in [("scoring", scoring), ("checks", checks)] {
                let [small, large] = seconds
                    .map_or(["-"; 2].map(String::from), |it| it.map(|it| format!("{it:.2}")));
                let target = seconds.map_or("needs a development build".into(), |[_, large]| {
                    verdict("under 1", large < 1.0)
                });
                table.row([
                    format!("pause of {request} after {event}, s"),
                    small,
                    large,
                    String::new(),
                    target,
                ]);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_must_meet_both_its_limit_and_its_growth() {
        let run = |aeo_s, scoring_s| ScaleRun {
            restart: Restart { aeo_s, scoring_s, ..Restart::default() },
            ..ScaleRun::default()
        };
        let table = Scale { runs: [run(2.0, 11.0), run(25.0, 121.0)] }.table();
        assert!(
            table.contains(
                "| 2.0 | 25.0 | 12.5 | under 30: reached; at most 12 times: **not reached** |"
            ),
            "{table}"
        );
        assert!(
            table.contains(
                "| 11.0 | 121 | 11.0 | under 120: **not reached**; at most 12 times: reached |"
            ),
            "{table}"
        );
    }
}
