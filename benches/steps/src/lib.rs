//! Microbenchmarks of each step in the processing of a transaction, shown with the step's time
//! budget.
//!
//! # Mental model
//! A one-node [`Network`] creates `certify` transactions as the load generator does, and builds
//! blocks from them. Each file in `benches/` measures a group of related steps with criterion. A
//! step's name includes its budget, so the budget appears next to the result. `precinto-cost`
//! passes the same transactions through a node's steps, and counts CPU time, allocations and bytes
//! per transaction.
//!
//! The steps are single-threaded and use no network. `precinto-load` measures a whole network.

mod memory;
mod network;
mod node;

use std::time::Duration;

use criterion::{BenchmarkGroup, BenchmarkId, Criterion, measurement::WallTime};

pub use memory::MemoryView;
pub use network::{BLOCK_TRANSACTIONS, MRA, Network, PROBE};
pub use node::{Node, committed};

/// Samples of a step; criterion takes at least ten.
const SAMPLES: usize = 20;

/// Measurement time of one step. The warm-up takes half as long.
const MEASURED: Duration = Duration::from_secs(1);

/// Returns a criterion group with short measurement times.
pub fn bench_group<'c>(criterion: &'c mut Criterion, name: &str) -> BenchmarkGroup<'c, WallTime> {
    let mut group = criterion.benchmark_group(name);
    group.sample_size(SAMPLES).measurement_time(MEASURED).warm_up_time(MEASURED / 2);
    group
}

/// Returns the id of a step, which includes its time budget on the reference machine.
pub fn step(name: &str, budget: &str) -> BenchmarkId {
    BenchmarkId::new(name, format!("budget {budget}"))
}
