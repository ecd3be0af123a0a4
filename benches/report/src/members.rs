//! Speed, traffic and disk use by the number of members.

use serde::{Deserialize, Serialize};

use crate::{
    results::{NodeCost, RequestResults},
    targets::thousands,
};

/// The results of `precinto-load members`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Members {
    /// One result for each network.
    pub sizes: Vec<Size>,
}

/// The measurements of one network with one node per member.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Size {
    /// Number of members.
    pub members: usize,
    /// Number of voters; the other nodes are learners.
    pub voters: usize,
    /// One client at a follower.
    pub one: Load,
    /// 256 clients at all nodes, with one transaction per request.
    pub singles: Load,
    /// 8 clients at all nodes, with batches of 500.
    pub batches: Load,
    /// Records of all three workloads, each created by one transaction.
    pub records: u64,
    /// Growth of one node's ledger on disk for these records.
    pub ledger_bytes: u64,
}

/// The result of one workload.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Load {
    /// Rate and latency.
    pub done: RequestResults,
    /// CPU time and traffic of each node, per transaction.
    pub nodes: Vec<(NodeCost, Traffic)>,
}

/// Bytes that a node exchanged with its peers.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Traffic {
    /// Bytes sent.
    pub sent: f64,
    /// Bytes received.
    pub received: f64,
}

impl Load {
    /// Returns the largest `value` of the leader, or of the other nodes.
    fn largest(&self, leader: bool, value: fn(&NodeCost, &Traffic) -> f64) -> f64 {
        let nodes = self.nodes.iter().filter(|(cost, _)| cost.leads == leader);
        nodes.map(|(cost, traffic)| value(cost, traffic)).fold(0.0, f64::max)
    }

    fn latency(&self) -> String {
        format!("{:.1} / {:.1}", self.done.latency.p50, self.done.latency.p99)
    }

    fn speed(&self) -> String {
        format!("{}/s, {} ms", thousands(self.done.per_second), self.latency())
    }

    fn cpu(&self) -> String {
        let us = |leader| thousands(self.largest(leader, |cost, _| cost.cpu_us));
        format!("{} / {}", us(true), us(false))
    }

    fn traffic(&self, leader: bool) -> String {
        let sent = gigabytes(self.largest(leader, |_, traffic| traffic.sent));
        let received = gigabytes(self.largest(leader, |_, traffic| traffic.received));
        format!("{sent} / {received}")
    }
}

/// Formats bytes per record as GB per million records.
fn gigabytes(bytes_per_record: f64) -> String {
    format!("{:.2}", bytes_per_record / 1e3)
}

impl Members {
    /// Returns speed, traffic and disk use as a Markdown table. Batches cause almost the same
    /// traffic as single requests, so the table shows only the latter.
    pub fn table(&self) -> String {
        let cpu = "CPU us, leader / busiest follower";
        let traffic = "GB per million, sent / received";
        let disk = |it: &Size| gigabytes(it.ledger_bytes as f64 / it.records as f64);
        [
            self.head("members"),
            self.row("1 client: p50 / p99 ms", |it| it.one.latency()),
            self.row("256 clients", |it| it.singles.speed()),
            self.row(&format!("256 clients: {cpu}"), |it| it.singles.cpu()),
            self.row("8 x 500", |it| it.batches.speed()),
            self.row(&format!("8 x 500: {cpu}"), |it| it.batches.cpu()),
            self.row(&format!("leader: {traffic}"), |it| it.singles.traffic(true)),
            self.row(&format!("busiest follower: {traffic}"), |it| it.singles.traffic(false)),
            self.row("ledger on disk: GB per million (records measured)", |it| {
                format!("{} ({})", disk(it), thousands(it.records as f64))
            }),
        ]
        .concat()
    }

    fn head(&self, title: &str) -> String {
        let names = self.row(title, |it| format!("{} ({} voters)", it.members, it.voters));
        [names, self.row("---", |_| "---".to_owned())].concat()
    }

    fn row(&self, name: &str, cell: impl Fn(&Size) -> String) -> String {
        let cells: Vec<String> = self.sizes.iter().map(cell).collect();
        format!("| {name} | {} |\n", cells.join(" | "))
    }
}
