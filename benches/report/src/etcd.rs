//! Puts to a three-member etcd cluster: the ceiling for Raft with fsync but without signatures.

use std::fmt::Write;

use serde::{Deserialize, Serialize};

use crate::{
    results::{Latency, SyncTime},
    targets::thousands,
};

/// The results of `precinto-load etcd`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Etcd {
    /// Version of etcd.
    pub version: String,
    /// Size of each value.
    pub value_bytes: usize,
    /// Speed of the disk before the measurements.
    pub sync: SyncTime,
    /// One result for each number of clients.
    pub rows: Vec<Puts>,
}

/// One closed-loop measurement.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Puts {
    /// Concurrent clients.
    pub clients: usize,
    /// Committed puts per second.
    pub per_second: f64,
    /// Latency of a put.
    pub latency: Latency,
    /// CPU time of each member per put, in microseconds.
    pub cpu_us: Vec<f64>,
    /// CPU time of the load generator per put, in microseconds.
    pub generator_cpu_us: f64,
}

impl Etcd {
    /// Returns the results as a Markdown table.
    pub fn table(&self) -> String {
        let mut table = format!(
            "| clients of etcd {} (gRPC, {}-byte values) | puts/s | p50 ms | p99 ms \
             | busiest member, CPU us per put | generator, CPU us per put | fdatasync p50, us |\n\
             | --- | --- | --- | --- | --- | --- | --- |\n",
            self.version, self.value_bytes
        );
        for row in &self.rows {
            writeln!(
                table,
                "| {} | {} | {:.1} | {:.1} | {:.0} | {:.0} | {:.0} |",
                row.clients,
                thousands(row.per_second),
                row.latency.p50,
                row.latency.p99,
                row.cpu_us.iter().copied().fold(0.0, f64::max),
                row.generator_cpu_us,
                self.sync.p50_us,
            )
            .expect("writing to a string succeeds");
        }
        table
    }
}
