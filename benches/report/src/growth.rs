//! Resource use and speed by the size of the ledger, with their targets.

use crate::{
    points,
    results::{GrowthRun, NetworkRun},
    tables::{MISSING, Table},
    targets::{TARGET_LINE, thousands, verdict},
};

/// Records of the run to which the targets of size apply.
const LARGEST: u64 = 1_000_000;

/// Records of the run from which growth is measured.
const SMALLEST: u64 = 10_000;

/// A row's name, its figure, the figure's decimals, and its upper limit at [`LARGEST`] records.
type Row = (&'static str, fn(&GrowthRun) -> f64, usize, Option<f64>);

const ROWS: [Row; 8] = [
    (
        "ledger on disk, bytes per record",
        |run| run.disk.ledger_bytes as f64 / run.records as f64,
        0,
        Some(1_500.0),
    ),
    ("Raft log on disk, MB", |run| run.disk.raft_bytes as f64 / 1e6, 0, None),
    ("memory, idle, MB", |run| run.idle_rss_bytes as f64 / 1e6, 0, Some(400.0)),
    ("memory after a restart, MB", |run| run.restarted_rss_bytes as f64 / 1e6, 0, None),
    ("CPU, idle, % of a core", |run| run.idle_cpu_us_per_second / 1e4, 1, None),
    ("restart until ready, s", |run| run.restart_ms / 1e3, 2, Some(30.0)),
    ("new learner until it serves, s", |run| run.join_ms / 1e3, 2, Some(60.0)),
    ("memory of the learner, MB", |run| run.joined_rss_bytes as f64 / 1e6, 0, None),
];

/// Returns a row for each figure and a column for each size, followed by the verdict on linear
/// growth.
pub(crate) fn table(runs: &[GrowthRun]) -> String {
    let Some(first) = runs.first() else { return MISSING.into() };
    let mut heads = vec!["records".to_owned()];
    heads.extend(runs.iter().map(|run| thousands(run.records as f64)));
    heads.push("target".to_owned());
    let mut table = Table::new(&heads);
    let mut row = |name: &str, cell: &dyn Fn(&GrowthRun) -> String, target: String| {
        table.row([name.to_owned()].into_iter().chain(runs.iter().map(cell)).chain([target]));
    };
    let largest = runs.iter().find(|run| run.records == LARGEST);
    for (name, figure, decimals, limit) in ROWS {
        let cell = move |run: &GrowthRun| match decimals {
            0 => thousands(figure(run)),
            _ => format!("{:.decimals$}", figure(run)),
        };
        let target = limit.map(|limit| {
            let target = format!("at most {} at a million", thousands(limit));
            match largest {
                Some(run) => verdict(&target, figure(run) <= limit),
                None => format!("{target}: {MISSING}"),
            }
        });
        row(name, &cell, target.unwrap_or_default());
    }
    row("filled, records/s", &|run| thousands(run.fill_per_second), String::new());
    let fast = runs.iter().all(|run| run.audited_per_second >= 5.0 * run.fill_per_second);
    let target = verdict("5 times the fill rate", fast);
    row("audited, records/s", &|run| thousands(run.audited_per_second), target);
    for (index, point) in first.points.iter().enumerate() {
        let cell = move |run: &GrowthRun| {
            let done = run.points.get(index).and_then(|it| it.done.first());
            done.map_or_else(|| MISSING.to_owned(), points::summary)
        };
        row(&points::name(&point.workload), &cell, String::new());
    }
    let linear = linear(runs).unwrap_or_else(|| MISSING.to_owned());
    format!(
        "{}\n{TARGET_LINE}the fastest growth from 10,000 to a million records is {linear}.",
        table.finish()
    )
}

/// Returns the memory of a voter with an empty ledger, as a sentence.
pub(crate) fn idle(run: &NetworkRun) -> String {
    let megabytes = run.fresh_rss_bytes as f64 / 1e6;
    let target = verdict("at most 150", megabytes <= 150.0);
    format!(
        "A voter of a new network uses {megabytes:.0} MB of memory right after its start.\n{TARGET_LINE}{target}."
    )
}

/// Returns the figures that may grow as fast as the records, but not faster.
fn growing(run: &GrowthRun) -> [(&'static str, f64); 6] {
    let medians = run.points.iter().flat_map(|point| &point.done).map(|done| done.latency.p50);
    [
        ("memory", run.idle_rss_bytes as f64),
        ("disk", run.disk.ledger_bytes as f64),
        ("restart time", run.restart_ms),
        ("time to join", run.join_ms),
        ("time to fill", run.records as f64 / run.fill_per_second),
        ("sum of the median latencies", medians.sum()),
    ]
}

/// Returns the figure that grew most from [`SMALLEST`] to [`LARGEST`] records, with its verdict.
fn linear(runs: &[GrowthRun]) -> Option<String> {
    let first = runs.iter().find(|run| run.records == SMALLEST)?;
    let last = runs.iter().find(|run| run.records == LARGEST)?;
    let grown = growing(first).into_iter().zip(growing(last));
    let grown = grown.map(|((name, before), (_, after))| (name, after / before));
    // A figure that was zero has no growth factor.
    let grown = grown.filter(|(_, factor)| factor.is_finite());
    let (name, factor) = grown.max_by(|one, other| one.1.total_cmp(&other.1))?;
    let target = verdict("at most linear", factor <= (LARGEST / SMALLEST) as f64);
    Some(format!("{name}, {factor:.1} times ({target})"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::{DiskUse, SyncTime};

    fn run(records: u64, restart_ms: f64) -> GrowthRun {
        GrowthRun {
            records,
            fill_per_second: 2_000.0,
            points: Vec::new(),
            disk: DiskUse { ledger_bytes: records * 1_600, raft_bytes: 5 },
            idle_rss_bytes: 100_000_000 + records * 300,
            idle_cpu_us_per_second: 1.0,
            restart_ms,
            restarted_rss_bytes: 1,
            join_ms: 5_000.0,
            joined_rss_bytes: 1,
            audited_per_second: 12_000.0,
            sync: SyncTime::default(),
        }
    }

    #[test]
    fn targets_of_size_apply_at_a_million_records_and_not_before() {
        let small = table(&[run(SMALLEST, 300.0)]);
        assert!(small.contains("| 0.30 | at most 30 at a million: not measured |"), "{small}");
        let both = table(&[run(SMALLEST, 300.0), run(LARGEST, 31_000.0)]);
        for row in [
            "| 0.30 | 31.00 | at most 30 at a million: **not reached** |",
            "| 103 | 400 | at most 400 at a million: reached |",
            "| 1,600 | 1,600 | at most 1,500 at a million: **not reached** |",
            "| 12,000 | 12,000 | 5 times the fill rate: reached |",
        ] {
            assert!(both.contains(row), "{row} is not in\n{both}");
        }
    }

    #[test]
    fn a_figure_that_grows_faster_than_the_records_is_named() {
        let with = |restart_ms| linear(&[run(SMALLEST, 300.0), run(LARGEST, restart_ms)]).unwrap();
        assert!(with(30_000.0).ends_with("100.0 times (at most linear: reached)"));
        assert_eq!(with(33_000.0), "restart time, 110.0 times (at most linear: **not reached**)");
    }
}
