//! Tables of the workloads on three voters, with their targets.

use std::collections::BTreeSet;

use crate::{
    results::{Arrival, At, Done, Keys, Kind, NetworkRun, Point, Workload},
    tables::{MISSING, Table, failed, percentiles},
    targets::{verdict, whole},
};

/// Returns the name of a workload: its requests, and its clients or its schedule.
pub(crate) fn name(workload: &Workload) -> String {
    let variant = match workload {
        Workload { attest: false, .. } => ", no checkpoints",
        Workload { keys: Keys::Zipf, .. } => ", Zipf",
        _ => "",
    };
    let load = match (workload.arrival, workload.batch) {
        (Arrival::Open { per_second }, _) => format!("open, {} a second", whole(per_second)),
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

/// Returns the rate, followed by the failed requests if there were any.
fn rate(done: &Done) -> String {
    let rate = whole(done.per_second);
    if done.failed.is_empty() {
        return rate;
    }
    format!("{rate} (**failed**: {})", failed(done.failed.iter()))
}

/// Returns the rate with the median and the 99th percentile, for a single cell.
pub(crate) fn summary(done: &Done) -> String {
    format!("{}/s, {} ms", rate(done), percentiles(done.latency))
}

/// Returns the verdict on a workload, or an empty string if the workload has no target.
fn target(workload: &Workload, done: &Done) -> String {
    if workload.arrival != Arrival::Closed || workload.keys != Keys::Uniform {
        return String::new();
    }
    let (rate, p50, p99) = (done.per_second, done.latency.p50, done.latency.p99);
    let (target, reached) = match (done.kind, workload.clients, workload.batch, workload.at) {
        (Kind::Certify, 1, 1, _) => ("under 5 / 30 ms", p50 < 5.0 && p99 < 30.0),
        (Kind::Certify, 256, 1, _) => ("p99 at most 3 times p50", p99 <= 3.0 * p50),
        (Kind::Certify, 4, 100, _) => ("3,000 a second", rate >= 3_000.0),
        (Kind::Status, 64, _, At::Follower) => ("10,000 a second", rate >= 10_000.0),
        _ => return String::new(),
    };
    verdict(target, reached && done.failed.is_empty())
}

/// Returns a table with a row for each point. `last` fills the column with the heading `last_head`.
fn table<'a>(
    points: impl Iterator<Item = &'a Point>,
    last_head: &str,
    last: impl Fn(&Workload, &Done) -> String,
) -> String {
    let mut table = Table::new(&[
        "request (clients)",
        "at",
        "per second",
        "p50 / p99 ms",
        "node CPU us",
        "fdatasync us",
        last_head,
    ]);
    for point in points {
        let cpu_us = point.nodes.iter().map(|node| node.cpu_us).fold(0.0, f64::max);
        for done in &point.done {
            table.row([
                name(&point.workload),
                at(&point.workload).to_owned(),
                rate(done),
                percentiles(done.latency),
                format!("{cpu_us:.0}"),
                format!("{:.0}", point.sync.p50_us),
                last(&point.workload, done),
            ]);
        }
    }
    table.finish()
}

/// Returns whether a point has only transactions, or only queries of one kind.
fn only(point: &Point, transactions: bool) -> bool {
    point.done.len() == 1 && point.workload.mix.has(Kind::Certify) == transactions
}

pub(crate) fn transactions(run: &NetworkRun) -> String {
    table(run.points.iter().filter(|point| only(point, true)), "target", target)
}

pub(crate) fn queries(run: &NetworkRun) -> String {
    table(run.points.iter().filter(|point| only(point, false)), "target", target)
}

/// Returns the runs without attestation, each against its control run.
pub(crate) fn variants(run: &NetworkRun) -> String {
    let (controls, variants): (Vec<&Point>, Vec<&Point>) =
        run.attestation.iter().partition(|point| point.workload.attest);
    table(variants.into_iter(), "rate against the control run", |workload, done| {
        let plain = Workload { attest: true, ..workload.clone() };
        let control = controls.iter().find(|point| point.workload == plain);
        match control.and_then(|point| point.done(done.kind)) {
            Some(control) => format!("{:.1} times", done.per_second / control.per_second),
            None => MISSING.to_owned(),
        }
    })
}

/// Returns a row for each mix, with its transactions and its most frequent query.
pub(crate) fn mixed(run: &NetworkRun) -> String {
    let mut table =
        Table::new(&["mix (clients)", "at", "certify", "most frequent query", "failed"]);
    for point in run.points.iter().filter(|point| point.done.len() > 1) {
        let queries = point.done.iter().filter(|done| done.kind != Kind::Certify);
        let cells = [point.done(Kind::Certify), queries.max_by_key(|done| done.done)];
        let [certify, query] = cells.map(|done| done.map(summary).unwrap_or_default());
        let failures = failed(point.done.iter().flat_map(|done| &done.failed));
        table.row([
            name(&point.workload),
            at(&point.workload).to_owned(),
            certify,
            query,
            failures,
        ]);
    }
    table.finish()
}

/// Returns the CPU time by thread of the workload that committed the most transactions.
pub(crate) fn threads(run: &NetworkRun) -> String {
    let certified = run.points.iter().filter(|point| only(point, true));
    let rate = |point: &Point| point.done[0].per_second;
    let Some(point) = certified.max_by(|one, other| rate(one).total_cmp(&rate(other))) else {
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
    use std::collections::BTreeMap;

    use super::*;
    use crate::results::{Latency, Mix};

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

    fn done(per_second: f64, p99: f64) -> Done {
        let latency = Latency { p50: 4.0, p99, ..Latency::default() };
        Done { kind: Kind::Certify, done: 1, per_second, failed: BTreeMap::new(), latency }
    }

    #[test]
    fn each_workload_has_its_own_target() {
        let of = |clients, batch, rate, p99| target(&certify(clients, batch), &done(rate, p99));
        assert_eq!(of(4, 100, 3_000.0, 99.0), "3,000 a second: reached");
        assert_eq!(of(4, 100, 2_999.0, 99.0), "3,000 a second: **not reached**");
        assert_eq!(of(256, 1, 1.0, 12.0), "p99 at most 3 times p50: reached");
        assert_eq!(of(256, 1, 1.0, 12.1), "p99 at most 3 times p50: **not reached**");
        assert_eq!(of(1, 1, 1.0, 30.0), "under 5 / 30 ms: **not reached**");
        assert_eq!(of(8, 1, 1.0, 1.0), "");
    }

    #[test]
    fn a_failed_request_is_shown_and_misses_the_target() {
        let done = Done { failed: [("overloaded".to_owned(), 7)].into(), ..done(4_000.0, 9.0) };
        assert_eq!(rate(&done), "4,000 (**failed**: 7 overloaded)");
        assert_eq!(target(&certify(4, 100), &done), "3,000 a second: **not reached**");
    }
}
