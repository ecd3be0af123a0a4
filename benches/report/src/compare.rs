//! The current build against a baseline build: ratios with their targets, and CPU time by thread.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::{
    overload::{FACTOR, MAX_REFUSAL_MS, MIN_SHARE, Overload, OverloadRun},
    results::{Done, Filled, Point},
    tables::{MISSING, Table, ms},
    targets::{LARGEST, SMALLEST, whole},
};

/// The results of `precinto-load compare`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Comparison {
    /// Whether the runs were a smoke test, whose figures do not count.
    pub quick: bool,
    /// The build that the targets refer to.
    pub baseline: Vec<Run>,
    /// The build under test. Each run followed the baseline's run with the same index.
    pub current: Vec<Run>,
}

/// One run of one build. A workload that the run left out is `None`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Run {
    /// Records per second while a new network was filled.
    pub fill_per_second: Option<f64>,
    /// Queries with proof.
    pub proofs: Option<Point>,
    /// One signature, and one transaction per request.
    pub single: Option<Point>,
    /// One signature, and 500 transactions per request.
    pub batches: Option<Point>,
    /// Two members' signatures, and one transaction per request.
    pub endorsed: Option<Point>,
    /// Control results through the command line.
    pub records: Option<Records>,
}

/// Times to file and to export control results.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Records {
    /// Number of control results.
    pub count: usize,
    /// Duration of `record file`, in seconds.
    pub filed_s: f64,
    /// Duration of `record find --export`, in seconds.
    pub exported_s: f64,
}

/// Selects one workload of a run.
type Pick = fn(&Run) -> Option<&Point>;

const SINGLE: (&str, Pick) =
    ("one signature, one transaction per request, 256 clients", |run| run.single.as_ref());
const ENDORSED: (&str, Pick) =
    ("two members sign, one transaction per request, 256 clients", |run| run.endorsed.as_ref());
const BATCHES: (&str, Pick) = ("batches of 500, 8 clients", |run| run.batches.as_ref());
const PROOFS: (&str, Pick) = ("queries with proof, 128 clients", |run| run.proofs.as_ref());

fn median(values: impl Iterator<Item = f64>) -> Option<f64> {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    let upper = values.get(values.len() / 2)?;
    Some((values[(values.len() - 1) / 2] + upper) / 2.0)
}

fn done(runs: &[Run], pick: Pick) -> impl Iterator<Item = &Done> {
    runs.iter().filter_map(pick).flat_map(|point| &point.done)
}

/// The measured part of a row of the table of ratios.
struct Cells {
    baseline: String,
    now: String,
    ratio: String,
    reached: bool,
}

/// One build's rate in one row.
struct Rate {
    per_second: f64,
    failed: u64,
}

impl Rate {
    fn of_workload(runs: &[Run], pick: Pick) -> Option<Rate> {
        let per_second = median(done(runs, pick).map(|done| done.per_second))?;
        let failed = done(runs, pick).flat_map(|done| done.failed.values()).sum();
        Some(Rate { per_second, failed })
    }

    fn of(runs: &[Run], rate: impl Fn(&Run) -> Option<f64>) -> Option<Rate> {
        Some(Rate { per_second: median(runs.iter().filter_map(rate))?, failed: 0 })
    }

    fn cell(&self) -> String {
        match self.failed {
            0 => format!("{}/s", whole(self.per_second)),
            failed => format!("{}/s, {failed} failed", whole(self.per_second)),
        }
    }
}

impl Comparison {
    /// Compares the rates of both builds. A failed request in either build makes the ratio invalid.
    fn faster(&self, times: f64, rate: impl Fn(&[Run]) -> Option<Rate>) -> Option<Cells> {
        let (baseline, now) = (rate(&self.baseline)?, rate(&self.current)?);
        let ratio = now.per_second / baseline.per_second;
        Some(Cells {
            baseline: baseline.cell(),
            now: now.cell(),
            ratio: format!("{ratio:.2}"),
            reached: ratio >= times && baseline.failed + now.failed == 0,
        })
    }

    fn tail_latency(&self, times: f64) -> Option<Cells> {
        let of = |runs: &[Run]| {
            let p50 = median(done(runs, SINGLE.1).map(|done| done.latency.p50))?;
            let p99 = median(done(runs, SINGLE.1).map(|done| done.latency.p99))?;
            Some((format!("{} / {} ms", ms(p50), ms(p99)), p99 / p50))
        };
        let ((baseline, _), (now, ratio)) = (of(&self.baseline)?, of(&self.current)?);
        Some(Cells { baseline, now, ratio: format!("{ratio:.2}"), reached: ratio <= times })
    }

    /// Returns the CPU time by thread of both builds, for single requests and for batches.
    pub fn profile(&self) -> String {
        let tables = [SINGLE, BATCHES].map(|(name, pick)| {
            let points = median_point(&self.baseline, pick).zip(median_point(&self.current, pick));
            let table = points.map_or_else(|| format!("{MISSING}\n"), |(a, b)| threads([a, b]));
            format!("Microseconds per transaction ({name}):\n\n{table}")
        });
        tables.join("\n")
    }
}

/// Returns the run of a workload with the median rate; the slower of two.
fn median_point(runs: &[Run], pick: Pick) -> Option<&Point> {
    let rate = |point: &Point| point.done.iter().map(|done| done.per_second).sum::<f64>();
    let mut points: Vec<&Point> = runs.iter().filter_map(pick).collect();
    points.sort_by(|one, other| rate(one).total_cmp(&rate(other)));
    points.get(points.len().saturating_sub(1) / 2).copied()
}

fn threads(points: [&Point; 2]) -> String {
    let nodes = points.iter().flat_map(|point| &point.nodes);
    let busy = nodes.flat_map(|node| &node.threads_us).filter(|(_, us)| **us >= 0.5);
    let names: BTreeSet<&str> = busy.map(|(name, _)| name.as_str()).collect();
    let heads =
        ["thread", "baseline, leader", "baseline, follower", "now, leader", "now, follower"];
    let mut table = Table::new(&heads);
    for name in names.into_iter().map(Some).chain([None]) {
        let mut cells = vec![name.map_or_else(|| "all".to_owned(), |name| format!("`{name}`"))];
        for point in points {
            cells.extend([true, false].map(|leads| format!("{:.0}", mean_us(point, leads, name))));
        }
        table.row(cells);
    }
    let [before, now] = points.map(|point| point.generator_cpu_us);
    format!("{}\nThe generator adds {before:.0} (baseline) and {now:.0} (now).\n", table.finish())
}

/// Returns the mean CPU time of the leader or of the followers, in one thread or in all.
fn mean_us(point: &Point, leads: bool, thread: Option<&str>) -> f64 {
    let nodes = point.nodes.iter().filter(|node| node.leads == leads);
    let costs = nodes.map(|node| match thread {
        Some(name) => node.threads_us.get(name).copied().unwrap_or(0.0),
        None => node.cpu_us,
    });
    let costs: Vec<f64> = costs.collect();
    costs.iter().sum::<f64>() / costs.len().max(1) as f64
}

/// Returns every target with its figures as a Markdown table. The first fill of each size counts.
pub fn ratios(
    comparison: Option<&Comparison>,
    fills: &[Filled],
    overload: Option<&Overload>,
) -> String {
    let mut table = Table::new(&["figure", "baseline", "now", "ratio", "target", ""]);
    if let Some(comparison) = comparison.filter(|it| it.quick) {
        let runs = format!("**smoke test with {} short runs**", comparison.current.len());
        table.row([runs.as_str(), "", "", "", "", ""]);
    }
    relative_rows(&mut table, comparison);
    growth_rows(&mut table, fills);
    for (batch, name) in [(1, "single requests"), (100, "requests of 100")] {
        let run = overload.and_then(|it| it.rows.iter().find(|run| run.batch == batch));
        let figure = format!("{FACTOR} times the peak offered in {name}: committed");
        row(&mut table, &figure, &format!("at least {MIN_SHARE} of the peak"), run.map(goodput));
        let target = format!("all retryable with `Retry-After`, p99 at most {MAX_REFUSAL_MS} ms");
        row(&mut table, "the same: refusals of the excess", &target, run.map(refusals));
    }
    table.finish()
}

fn row(table: &mut Table, figure: &str, target: &str, cells: Option<Cells>) {
    match cells {
        None => table.row([figure, "", MISSING, "", target, ""]),
        Some(Cells { baseline, now, ratio, reached }) => {
            let mark = if reached { "reached" } else { "**not reached**" };
            table.row([figure, baseline.as_str(), now.as_str(), ratio.as_str(), target, mark]);
        }
    }
}

fn relative_rows(table: &mut Table, comparison: Option<&Comparison>) {
    let workload = |table: &mut Table, (name, pick): (&str, Pick), times: f64| {
        let cells = comparison.and_then(|it| it.faster(times, |it| Rate::of_workload(it, pick)));
        row(table, name, &format!("at least {times}"), cells);
    };
    let other = |table: &mut Table, name: &str, times: f64, rate: fn(&Run) -> Option<f64>| {
        let cells = comparison.and_then(|it| it.faster(times, |it| Rate::of(it, rate)));
        row(table, name, &format!("at least {times}"), cells);
    };
    workload(table, SINGLE, 2.5);
    let tail = comparison.and_then(|it| it.tail_latency(3.0));
    row(table, "the same: p50 / p99", "p99 at most 3 times p50", tail);
    workload(table, ENDORSED, 2.0);
    workload(table, BATCHES, 1.75);
    workload(table, PROOFS, 2.0);
    let records = comparison.and_then(|it| it.current.iter().find_map(|run| run.records));
    let count = whole(records.map_or(100_000, |it| it.count) as f64);
    let filed = format!("{count} control results filed");
    other(table, &filed, 2.0, |run| run.records.map(|it| it.count as f64 / it.filed_s));
    let exported = format!("{count} control results exported");
    other(table, &exported, 3.0, |run| run.records.map(|it| it.count as f64 / it.exported_s));
    other(table, "fill of 10^4 authorizations", 1.0, |run| run.fill_per_second);
}

fn growth_rows(table: &mut Table, fills: &[Filled]) {
    let of = |records: u64| fills.iter().find(|fill| fill.records == records);
    let seconds = |fill: &Filled| fill.records as f64 / fill.fill_per_second;
    let time = of(SMALLEST).map(seconds).zip(of(LARGEST).map(seconds)).map(|(small, large)| {
        let (now, ratio) = (format!("{large:.0} s against {small:.2} s"), large / small);
        Cells { baseline: String::new(), now, ratio: whole(ratio), reached: ratio <= 130.0 }
    });
    row(table, "time to fill 10^6 against 10^4", "at most 130", time);
    let memory = of(LARGEST).map(|fill| fill.idle_rss_bytes as f64 / 1e6).map(|mb| Cells {
        baseline: String::new(),
        now: format!("{mb:.0} MB"),
        ratio: String::new(),
        reached: mb < 400.0,
    });
    row(table, "memory of a node with 10^6 authorizations", "under 400 MB", memory);
}

fn goodput(run: &OverloadRun) -> Cells {
    let (committed, peak) = (whole(run.committed_per_second), whole(run.peak_per_second));
    let mut now = format!("{committed}/s of {peak}/s");
    if !run.was_offered() {
        now += &format!("; only {:.1} times was offered", run.offered_factor());
    }
    let reached = run.was_offered() && run.share() >= MIN_SHARE;
    Cells { baseline: String::new(), now, ratio: format!("{:.2}", run.share()), reached }
}

fn refusals(run: &OverloadRun) -> Cells {
    let (refused, unfinished) = (run.refused_count(), run.unfinished.values().sum::<u64>());
    let p99 = run.refusal_latency.p99;
    let now = format!(
        "{} of {} with `Retry-After`, p99 {} ms; {} unfinished",
        whole(run.with_retry_after as f64),
        whole(refused as f64),
        ms(p99),
        whole(unfinished as f64),
    );
    let all_retryable = refused > 0 && run.with_retry_after == refused;
    let reached = all_retryable && unfinished == 0 && p99 <= MAX_REFUSAL_MS;
    Cells { baseline: String::new(), now, ratio: String::new(), reached }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::results::{
        Arrival, At, DiskUse, Keys, Kind, Latency, Mix, NodeCost, SyncTime, Workload,
    };

    /// Returns a run with only single requests. Node N spends N million microseconds per second.
    fn run(per_second: f64, failed: u64) -> Run {
        let workload = Workload {
            arrival: Arrival::Closed,
            clients: 256,
            batch: 1,
            mix: Mix::only(Kind::Certify),
            keys: Keys::Uniform,
            at: At::Spread,
            endorse: false,
            attest: true,
            seconds: 1.0,
        };
        let node = |node: u64| {
            let cpu_us = node as f64 * 1e6 / per_second;
            let threads_us = [("apply".to_owned(), cpu_us / 2.0)].into();
            NodeCost { node, leads: node == 1, cpu_us, threads_us, rss_bytes: 1 }
        };
        let latency = Latency { p50: 100.0, p99: 301.0, ..Latency::default() };
        let failed = [("unfinished".to_owned(), failed)].into();
        let point = Point {
            workload,
            records: 0,
            seconds: 1.0,
            done: vec![Done { kind: Kind::Certify, done: 1, per_second, failed, latency }],
            nodes: [1, 2, 3].map(node).into(),
            generator_cpu_us: 1.0,
            sync: SyncTime::default(),
        };
        Run { single: Some(point), ..Run::default() }
    }

    fn comparison(failed: u64) -> Comparison {
        let baseline = [1_000.0, 100.0, 1_100.0].map(|rate| run(rate, 0)).into();
        let current = vec![run(9_000.0, 0), run(2_400.0, failed), run(2_500.0, 0)];
        Comparison { quick: false, baseline, current }
    }

    #[track_caller]
    fn assert_row(table: &str, name: &str, cells: &str) {
        let row = table.lines().find(|line| line.contains(name)).unwrap();
        assert!(row.ends_with(cells), "{row}");
    }

    #[test]
    fn ratios_compare_medians_and_a_failure_misses_the_target() {
        let table = ratios(Some(&comparison(0)), &[], None);
        assert_row(&table, SINGLE.0, "| 1,000/s | 2,500/s | 2.50 | at least 2.5 | reached |");
        assert_row(&table, "p50 / p99", "| 3.01 | p99 at most 3 times p50 | **not reached** |");
        assert_row(&table, BATCHES.0, "| not measured |  | at least 1.75 |  |");
        let table = ratios(Some(&comparison(7)), &[], None);
        assert_row(&table, SINGLE.0, "7 failed | 2.50 | at least 2.5 | **not reached** |");
        assert_eq!(median([4.0, 1.0].into_iter()), Some(2.5));
    }

    #[test]
    fn the_profile_shows_the_median_run_of_each_build() {
        let profile = comparison(0).profile();
        assert_row(&profile, "`apply`", "| 500 | 1250 | 200 | 500 |");
        assert_row(&profile, "| all", "| 1000 | 2500 | 400 | 1000 |");
    }

    #[test]
    fn growth_is_judged_by_fill_time_and_memory() {
        let fill = |records, fill_per_second| Filled {
            records,
            fill_per_second,
            disk: DiskUse { ledger_bytes: 1, raft_bytes: 1 },
            idle_rss_bytes: records * 399,
        };
        let table = ratios(None, &[fill(SMALLEST, 5_000.0), fill(LARGEST, 2_500.0)], None);
        let cells = "| 400 s against 2.00 s | 200 | at most 130 | **not reached** |";
        assert_row(&table, "time to fill", cells);
        assert_row(&table, "memory", "| 399 MB |  | under 400 MB | reached |");
    }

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
        assert!(goodput(&good).reached && refusals(&good).reached);
        assert!(!goodput(&OverloadRun { offered_per_second: 2_000.0, ..good.clone() }).reached);
        assert!(!goodput(&OverloadRun { committed_per_second: 899.0, ..good.clone() }).reached);
        assert!(!refusals(&OverloadRun { with_retry_after: 9, ..good.clone() }).reached);
        let unfinished = [("pending".to_owned(), 1)].into();
        assert!(!refusals(&OverloadRun { unfinished, ..good }).reached);
    }
}
