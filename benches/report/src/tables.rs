//! Renders the benchmark results as Markdown tables.

use std::fmt::Display;

use crate::{
    analytics::{Analytics, Recall},
    endorsement::Endorsement,
    etcd::Etcd,
    explorer::Explorer,
    feed::Feed,
    growth,
    import::Imports,
    lag::Lag,
    library::TrainingSets,
    links::SlowLinks,
    members::Members,
    overload::Overload,
    points,
    results::{Exchange, Failover, GrowthRun, Latency, Machine, NetworkRun},
    scale::Scale,
    screening::Screening,
    steps::{self, Step},
    targets::{TARGET_LINE, thousands, verdict},
};

/// Placeholder for a result that was not measured.
pub(crate) const MISSING: &str = "not measured";

/// All results of one run of the benchmarks.
#[derive(Debug, Default)]
pub struct Results {
    /// The machine.
    pub machine: Option<Machine>,
    /// Single steps.
    pub steps: Vec<Step>,
    /// Networks of three voters.
    pub network: Option<NetworkRun>,
    /// A separate failover run, which takes precedence over the one in `network`.
    pub failover: Option<Failover>,
    /// Networks with slow links.
    pub links: Option<SlowLinks>,
    /// Dry runs of large imports.
    pub imports: Option<Imports>,
    /// Delivery of records to partners.
    pub exchange: Option<Exchange>,
    /// Risk models.
    pub analytics: Option<Analytics>,
    /// Recall of risk models.
    pub recall: Option<Recall>,
    /// The screening of declarations.
    pub screening: Option<Screening>,
    /// Searches and lists of the explorer.
    pub explorer: Option<Explorer>,
    /// The feed of current state.
    pub feed: Option<Feed>,
    /// Builds of X-ray training sets.
    pub training_sets: Option<TrainingSets>,
    /// Networks of different sizes, sorted by their number of records.
    pub growth: Vec<GrowthRun>,
    /// Load beyond capacity.
    pub overload: Option<Overload>,
    /// An etcd cluster.
    pub etcd: Option<Etcd>,
    /// Networks with more members.
    pub members: Option<Members>,
    /// Two signatures against one.
    pub endorsement: Option<Endorsement>,
    /// A follower that falls behind.
    pub lag: Option<Lag>,
    /// A node with many control results.
    pub scale: Option<Scale>,
}

/// The names of all tables, in the order of the report.
const NAMES: &str = "machine transactions threads endorsement overload etcd members queries mixed growth idle lag scale \
                     failover links news lists import exchange feed analytics screening recall explorer training-set \
                     proving steps";

impl Results {
    /// Returns every table that was measured, with its targets.
    pub fn report(&self) -> String {
        let tables = NAMES.split(' ').filter_map(|name| Some((name, self.table(name)?)));
        let measured = tables.filter(|(_, table)| table != MISSING);
        measured.map(|(name, table)| format!("## {name}\n\n{}\n\n", table.trim())).collect()
    }

    /// The table of that name, in Markdown; nothing if there is no such table.
    pub fn table(&self, name: &str) -> Option<String> {
        let network = |table: fn(&NetworkRun) -> String| or_missing(self.network.as_ref(), table);
        Some(match name {
            "machine" => or_missing(self.machine.as_ref(), machine),
            "transactions" => network(points::transactions),
            "threads" => network(points::threads),
            "headline" => {
                let both = self.network.as_ref().zip(self.machine.as_ref());
                let headline = both.and_then(|(run, machine)| points::headline(run, machine));
                headline.unwrap_or_else(|| MISSING.to_owned())
            }
            "recall" => or_missing(self.recall.as_ref(), Recall::table),
            "overload" => or_missing(self.overload.as_ref(), Overload::table),
            "etcd" => or_missing(self.etcd.as_ref(), Etcd::table),
            "members" => or_missing(self.members.as_ref(), Members::table),
            "queries" => network(points::queries),
            "mixed" => network(points::mixed),
            "idle" => network(growth::idle),
            "growth" => growth::table(&self.growth),
            "failover" => match &self.failover {
                Some(run) => failover(run),
                None => network(|run| failover(&run.failover)),
            },
            "links" => or_missing(self.links.as_ref(), SlowLinks::table),
            "news" => network(news),
            "lists" => network(lists),
            "import" => or_missing(self.imports.as_ref(), Imports::table),
            "exchange" => or_missing(self.exchange.as_ref(), exchange),
            "analytics" => or_missing(self.analytics.as_ref(), Analytics::table),
            "screening" => or_missing(self.screening.as_ref(), Screening::table),
            "explorer" => or_missing(self.explorer.as_ref(), Explorer::table),
            "feed" => or_missing(self.feed.as_ref(), Feed::table),
            "training-set" => or_missing(self.training_sets.as_ref(), TrainingSets::table),
            "endorsement" => or_missing(self.endorsement.as_ref(), Endorsement::table),
            "lag" => or_missing(self.lag.as_ref(), Lag::table),
            "scale" => or_missing(self.scale.as_ref(), Scale::table),
            "proving" => steps::proving(&self.steps),
            "steps" => steps::table(&self.steps),
            _ => return None,
        })
    }
}

fn or_missing<T>(results: Option<&T>, table: fn(&T) -> String) -> String {
    results.map_or_else(|| MISSING.to_owned(), table)
}

/// A builder for a Markdown table.
pub(crate) struct Table(String);

impl Table {
    pub(crate) fn new(heads: &[impl Display]) -> Table {
        let mut table = Table(String::new());
        table.row(heads);
        table.row(heads.iter().map(|_| "---"));
        table
    }

    pub(crate) fn row(&mut self, cells: impl IntoIterator<Item = impl Display>) {
        self.0 += "|";
        for cell in cells {
            self.0 += &format!(" {cell} |");
        }
        self.0 += "\n";
    }

    pub(crate) fn finish(self) -> String {
        self.0
    }
}

fn machine(machine: &Machine) -> String {
    let Machine { load_average, sync, .. } = machine;
    format!(
        "{}\nA 4 KiB append with fdatasync takes {:.0} us (p50) and {:.0} us (p99). Load average before the run: \
         {load_average:.2}.",
        machine.identity(),
        sync.p50_us,
        sync.p99_us,
    )
}

pub(crate) fn ms(value: f64) -> String {
    match value {
        small if small < 10.0 => format!("{small:.2}"),
        middle if middle < 100.0 => format!("{middle:.1}"),
        large => format!("{large:.0}"),
    }
}

/// Returns the median and the 99th percentile, in milliseconds.
pub(crate) fn percentiles(latency: Latency) -> String {
    format!("{} / {}", ms(latency.p50), ms(latency.p99))
}

pub(crate) fn failed<'a>(failed: impl Iterator<Item = (&'a String, &'a u64)>) -> String {
    let failed: Vec<String> = failed.map(|(code, count)| format!("{count} {code}")).collect();
    if failed.is_empty() { "0".into() } else { failed.join(", ") }
}

fn failover(run: &Failover) -> String {
    format!(
        "With {} clients, commits paused for {} ms, and the killed node served again {} ms after its \
         start. Never committed: {}.\nLatency (p50 / p99) was {} ms before the kill, and {} ms in the \
         five seconds after it, with a maximum of {} ms.",
        run.clients,
        ms(run.longest_pause_ms),
        ms(run.restart_ms),
        failed(run.failed.iter()),
        percentiles(run.before),
        percentiles(run.after),
        ms(run.after.max),
    )
}

/// Returns the duration of `count` operations, and their rate.
fn duration(count: usize, seconds: f64) -> String {
    format!("{seconds:.1} s, {} a second", thousands(count as f64 / seconds))
}

/// Returns the verdict on the rate of `count` operations in `seconds`. `target` is a count and its
/// seconds.
fn rate_verdict(count: usize, seconds: f64, target: (f64, f64)) -> String {
    let name = format!("the rate of {} in {} s", thousands(target.0), target.1);
    verdict(&name, count as f64 / seconds >= target.0 / target.1)
}

fn lists(run: &NetworkRun) -> String {
    let mut table = Table::new(&[
        "rows",
        "first import, everything new",
        "second import, nothing to do",
        "export",
        "target of the first import",
    ]);
    for (name, it, target) in [
        ("authorizations", &run.lists, (10_000.0, 10.0)),
        ("control results", &run.records, (100_000.0, 120.0)),
    ] {
        table.row([
            format!("{} {name}", thousands(it.rows as f64)),
            duration(it.rows, it.first_import_s),
            duration(it.rows, it.second_import_s),
            duration(it.rows, it.export_s),
            rate_verdict(it.rows, it.first_import_s, target),
        ]);
    }
    table.finish()
}

fn exchange(run: &Exchange) -> String {
    let Exchange { records, latency, filed_s, copied_s, caught_up_s } = *run;
    let count = thousands(records as f64);
    let mut table = Table::new(&["what", "measured", "target"]);
    table.row([
        "one record, from its filing until three partners have verified copies".to_owned(),
        format!("{} ms", percentiles(latency)),
        verdict("under 100 / 500 ms", latency.p50 < 100.0 && latency.p99 < 500.0),
    ]);
    table.row([
        format!("{count} filed in batches: on the ledger"),
        duration(records, filed_s),
        String::new(),
    ]);
    table.row([
        format!("{count} at three partners"),
        duration(records, copied_s),
        verdict("1,000 a second", records as f64 / copied_s >= 1_000.0),
    ]);
    table.row([
        format!("{count} at a partner that was offline, from its start"),
        duration(records, caught_up_s),
        rate_verdict(records, caught_up_s, (100_000.0, 180.0)),
    ]);
    table.finish()
}

fn news(run: &NetworkRun) -> String {
    let news = &run.news;
    format!(
        "Of {} samples at {} nodes, p50 / p99 is {} ms in queries and {} ms in event streams.\n{TARGET_LINE}{}.",
        news.suspensions * news.nodes,
        news.nodes,
        percentiles(news.in_answers),
        percentiles(news.in_events),
        verdict("p99 under 200 ms", news.in_answers.p99.max(news.in_events.p99) < 200.0),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const DOCUMENT: &str = include_str!("../../../docs/assurance/BENCHMARKS.md");

    #[test]
    fn every_table_of_the_document_exists_and_says_when_nothing_was_measured() {
        let results = Results::default();
        let renewed = crate::document::renew(DOCUMENT, |name| results.table(name)).unwrap();
        let tables: Vec<&str> = renewed.split("<!-- bench:").skip(1).collect();
        for table in &tables {
            assert_eq!(table.lines().nth(1), Some(MISSING), "{table}");
        }
        // `make bench-long` alone measures `lag` and `recall`.
        assert_eq!(tables.len(), NAMES.split(' ').count() - 2, "the document lacks a table");
        assert!(NAMES.split(' ').all(|name| results.table(name).is_some()));
        assert_eq!(results.report(), "");
    }

    #[test]
    fn the_manual_has_one_build_without_targets_and_the_readme_repeats_its_figures() {
        assert_eq!(DOCUMENT.matches(" of commit ").count(), 1);
        for word in [MISSING, "reached", "exceeded", "-dirty"] {
            assert!(!DOCUMENT.contains(word), "{word}");
        }
        let cell = |row: &str, column: usize| {
            let row = DOCUMENT.lines().find(|line| line.starts_with(row)).unwrap();
            row.split('|').nth(column).unwrap().trim()
        };
        let readme = include_str!("../../../README.md");
        assert!(readme.contains(&format!("**{} transactions", cell("| certify (256) | all", 3))));
        assert!(readme.contains(&format!("in {} ms", cell("| certify (1) | follower", 4))));
    }

    #[test]
    fn the_document_has_at_most_400_lines() {
        let lines = DOCUMENT.lines().count();
        assert!(lines <= 400, "BENCHMARKS.md has {lines} lines");
    }

    #[test]
    fn a_shorter_run_is_held_to_the_rate_of_its_target() {
        let of = |seconds| rate_verdict(500, seconds, (10_000.0, 10.0));
        assert_eq!(of(0.5), "the rate of 10,000 in 10 s: reached");
        assert_eq!(of(0.6), "the rate of 10,000 in 10 s: **not reached**");
    }
}
