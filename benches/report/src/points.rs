//! Tables of the workloads on three voters, with their targets.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    results::{
        Arrival, At, Keys, Kind, Latency, Machine, Mix, NetworkRun, Point, RequestResults, Workload,
    },
    rounds::{Rounds, spread, total_rate, verdict_of},
    tables::{MISSING, Table, failed, ms, percentiles},
    targets::thousands,
};

/// Returns the name of a workload: its requests, and its clients or its schedule.
pub(crate) fn name(workload: &Workload) -> String {
    let variant = if workload.keys == Keys::Zipf { ", Zipf" } else { "" };
    let load = match (workload.arrival, workload.batch) {
        (Arrival::Open { per_second }, _) => format!("open, {} a second", thousands(per_second)),
        (Arrival::Closed, 1) => workload.clients.to_string(),
        (Arrival::Closed, batch) => format!("{} x {batch}", workload.clients),
    };
    format!("{}{variant} ({load})", workload.mix)
}

fn at(workload: &Workload) -> &'static str {
    match workload.at {
        At::Leader => "leader",
        At::Follower => "follower",
        At::Spread => "all voters",
    }
}

/// Returns the failed requests, to follow a rate; an empty string if there were none.
fn failures<'a>(all: impl Iterator<Item = &'a RequestResults>) -> String {
    let mut sums: BTreeMap<String, u64> = BTreeMap::new();
    for (code, count) in all.flat_map(|done| &done.failed) {
        *sums.entry(code.clone()).or_default() += count;
    }
    if sums.is_empty() { String::new() } else { format!(" (**failed**: {})", failed(sums.iter())) }
}

/// Returns the rate with the median and the 99th percentile, for a single cell.
pub(crate) fn summary(done: &RequestResults) -> String {
    let failures = failures(std::iter::once(done));
    format!("{}/s{failures}, {} ms", thousands(done.per_second), percentiles(done.latency))
}

/// Returns the median rate with its range, followed by the failed requests of all rounds.
pub(crate) fn rates(rounds: &Rounds) -> String {
    let failures = failures(rounds.0.iter().flat_map(|point| &point.done));
    spread(rounds.0.iter().map(total_rate), thousands) + &failures
}

/// Returns the processor time of the busiest node for each operation, in microseconds.
pub(crate) fn node_cpu_us(point: &Point) -> f64 {
    point.nodes.iter().map(|node| node.cpu_us).fold(0.0, f64::max)
}

/// Returns the median of a latency with its range.
pub(crate) fn latencies(rounds: &Rounds, of: fn(Latency) -> f64) -> String {
    let slowest = |it: &Point| it.done.iter().map(|done| of(done.latency)).fold(0.0, f64::max);
    spread(rounds.0.iter().map(slowest), ms)
}

/// Returns the verdict on a workload of one kind, or an empty string if the workload has no target.
fn target(workload: &Workload, rounds: &[&RequestResults]) -> String {
    if workload.arrival != Arrival::Closed || workload.keys != Keys::Uniform {
        return String::new();
    }
    let Workload { mix, clients, batch, at, .. } = workload;
    let (target, is_met): (_, fn(&RequestResults) -> bool) = match (mix.kind(0), clients, batch, at)
    {
        (Kind::Certify, 1, 1, _) => {
            ("under 5 / 30 ms", |it| it.latency.p50 < 5.0 && it.latency.p99 < 30.0)
        }
        (Kind::Certify, 256, 1, _) => {
            ("p99 at most 3 times p50", |it| it.latency.p99 <= 3.0 * it.latency.p50)
        }
        (Kind::Certify, 4, 100, _) => ("3,000 a second", |it| it.per_second >= 3_000.0),
        (Kind::Status, 64, _, At::Follower) => ("10,000 a second", |it| it.per_second >= 10_000.0),
        _ => return String::new(),
    };
    let reached: Vec<_> = rounds.iter().map(|it| is_met(it) && it.failed.is_empty()).collect();
    verdict_of(target, &reached)
}

/// Returns the workloads that have only transactions, or only queries of one kind.
fn only(run: &NetworkRun, transactions: bool) -> impl Iterator<Item = &Rounds> {
    run.points.iter().filter(move |rounds| {
        let mix = &rounds.median().workload.mix;
        *mix == Mix::only(mix.kind(0)) && mix.has(Kind::Certify) == transactions
    })
}

fn table<'a>(workloads: impl Iterator<Item = &'a Rounds>) -> String {
    let heads =
        ["request (clients)", "at", "per second", "p50 ms", "p99 ms", "node CPU us", "target"];
    let mut table = Table::new(&heads);
    for rounds in workloads {
        let point = rounds.median();
        let done: Vec<&RequestResults> = rounds.0.iter().flat_map(|point| &point.done).collect();
        table.row([
            name(&point.workload),
            at(&point.workload).to_owned(),
            rates(rounds),
            latencies(rounds, |it| it.p50),
            latencies(rounds, |it| it.p99),
            format!("{:.0}", node_cpu_us(point)),
            target(&point.workload, &done),
        ]);
    }
    table.finish()
}

pub(crate) fn transactions(run: &NetworkRun) -> String {
    table(only(run, true))
}

pub(crate) fn queries(run: &NetworkRun) -> String {
    table(only(run, false))
}

/// Returns the README's sentences, from the rows of [`transactions`].
pub(crate) fn headline(run: &NetworkRun, machine: &Machine) -> Option<String> {
    let find = |clients, at| {
        only(run, true).find(|rounds| {
            let it = &rounds.median().workload;
            (it.arrival, it.clients, it.batch, it.at) == (Arrival::Closed, clients, 1, at)
        })
    };
    Some(format!(
        "Three nodes commit **{} transactions a second** from 256 clients.\n\
         A single client's transaction commits in {} ms.\n\
         These medians and ranges come from short runs on a shared machine\n({} cores, {}).",
        rates(find(256, At::Spread)?),
        latencies(find(1, At::Follower)?, |it| it.p50),
        machine.cores,
        machine.cpu,
    ))
}

/// Returns a row for each mix, with the transactions and the most frequent query of its median
/// round.
pub(crate) fn mixed(run: &NetworkRun) -> String {
    let mut table =
        Table::new(&["mix (clients)", "at", "per second", "certify", "most frequent query"]);
    for rounds in run.points.iter().filter(|rounds| rounds.median().done.len() > 1) {
        let point = rounds.median();
        let queries = point.done.iter().filter(|done| done.kind != Kind::Certify);
        let cells = [point.done(Kind::Certify), queries.max_by_key(|done| done.done)];
        let [certify, query] = cells.map(|done| done.map(summary).unwrap_or_default());
        let place = at(&point.workload).to_owned();
        table.row([name(&point.workload), place, rates(rounds), certify, query]);
    }
    table.finish()
}

/// Returns the CPU time by thread of the workload that committed the most transactions.
pub(crate) fn threads(run: &NetworkRun) -> String {
    let certified = only(run, true).map(Rounds::median);
    let Some(point) = certified.max_by(|a, b| total_rate(a).total_cmp(&total_rate(b))) else {
        return MISSING.into();
    };
    let threads = point.nodes.iter().flat_map(|node| &node.threads_us);
    let busy: BTreeSet<&String> = threads.filter(|(_, us)| **us >= 0.5).map(|it| it.0).collect();
    let mut heads = vec![format!("us per {}", name(&point.workload))];
    heads.extend(busy.iter().map(|thread| format!("`{thread}`")));
    let mut table = Table::new(&heads);
    for node in &point.nodes {
        let role = if node.leads { "leader" } else { "follower" };
        let costs = busy.iter().map(|thread| node.threads_us.get(*thread).copied().unwrap_or(0.0));
        table.row([role.to_owned()].into_iter().chain(costs.map(|us| format!("{us:.0}"))));
    }
    table.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn certify(clients: usize, batch: usize) -> Workload {
        Workload {
            arrival: Arrival::Closed,
            clients,
            batch,
            mix: Mix::only(Kind::Certify),
            keys: Keys::Uniform,
            at: At::Spread,
            endorse: false,
            attest: true,
            seconds: 1.0,
        }
    }

    fn done(per_second: f64, p99: f64) -> RequestResults {
        let latency = Latency { p50: 4.0, p99, ..Latency::default() };
        RequestResults {
            kind: Kind::Certify,
            done: 1,
            per_second,
            failed: BTreeMap::new(),
            latency,
        }
    }

    #[test]
    fn each_workload_has_its_own_target() {
        let of = |clients, batch, rate, p99| target(&certify(clients, batch), &[&done(rate, p99)]);
        assert_eq!(of(4, 100, 3_000.0, 99.0), "3,000 a second: reached");
        assert_eq!(of(4, 100, 2_999.0, 99.0), "3,000 a second: **not reached**");
        assert_eq!(of(256, 1, 1.0, 12.0), "p99 at most 3 times p50: reached");
        assert_eq!(of(256, 1, 1.0, 12.1), "p99 at most 3 times p50: **not reached**");
        assert_eq!(of(1, 1, 1.0, 30.0), "under 5 / 30 ms: **not reached**");
        assert_eq!(of(8, 1, 1.0, 1.0), "");
    }

    #[test]
    fn a_failed_request_is_shown_and_misses_the_target() {
        let done =
            RequestResults { failed: [("overloaded".to_owned(), 7)].into(), ..done(4_000.0, 9.0) };
        assert_eq!(failures([&done, &done].into_iter()), " (**failed**: 14 overloaded)");
        assert_eq!(target(&certify(4, 100), &[&done]), "3,000 a second: **not reached**");
    }
}
