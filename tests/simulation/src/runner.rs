//! Runs many simulations in parallel, each on one thread.

use std::{
    collections::BTreeMap,
    fmt::Write as _,
    ops::Range,
    sync::{
        atomic::{AtomicBool, AtomicU64, Ordering},
        mpsc,
    },
    thread,
};

use precinto_vm::limits::THREAD_STACK_BYTES;

use crate::simulation::{Report, run};

/// Simulates `seeds` on `threads` threads. Passes every report to `each`, and stops when `each`
/// returns `false`.
///
/// # Panics
/// If a thread cannot be started, or a run panics outside a simulated process.
pub fn run_seeds(seeds: Range<u64>, threads: usize, mut each: impl FnMut(u64, Report) -> bool) {
    let next = AtomicU64::new(seeds.start);
    let enough = AtomicBool::new(false);
    let (sender, reports) = mpsc::channel();
    thread::scope(|scope| {
        for _ in 0..threads {
            let sender = sender.clone();
            let next = &next;
            let enough = &enough;
            let end = seeds.end;
            let work = move || {
                while !enough.load(Ordering::Relaxed) {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    // Sending fails once the caller has stopped reading reports.
                    if seed >= end || sender.send((seed, run(seed, None))).is_err() {
                        return;
                    }
                }
            };
            let thread = thread::Builder::new().stack_size(THREAD_STACK_BYTES);
            thread.spawn_scoped(scope, work).expect("a thread can be started");
        }
        drop(sender);
        for (seed, report) in reports {
            if !each(seed, report) {
                enough.store(true, Ordering::Relaxed);
                return;
            }
        }
    });
}

impl Report {
    /// Describes the run's violation, its parameters, and how to reproduce it. Returns `None` if
    /// there was no violation.
    pub fn failure(&self, seed: u64) -> Option<String> {
        let violation = self.violation.as_ref()?;
        let mut text = format!("seed {seed} violates {violation}\n");
        let seconds = self.time / 1_000_000;
        write!(
            text,
            "after {seconds} s of virtual time, in the world of {:#?}\n\
             again: scripts/simulate.sh --seed {seed} --verbose",
            self.parameters
        )
        .expect("writing to memory does not fail");
        Some(text)
    }
}

/// Adds one run's counters to the totals.
pub fn add_counts(total: &mut BTreeMap<&'static str, u64>, counts: &BTreeMap<&'static str, u64>) {
    for (what, count) in counts {
        *total.entry(what).or_default() += count;
    }
}
