//! Chaos tests: rounds of fault injection on a network of real processes under load, with checks
//! after each round.
//!
//! # Mental model
//! A [`Trial`] is one network of three voters and a learner. Each node is a process in its own
//! network namespace, and each voter has its own disk. A round generates [`faults`] from the seed
//! and injects them ([`testbed`]), while [`clients`] write, read and record their responses
//! ([`history`]). Then all faults are removed, and the network must recover: all nodes become
//! ready, clients are served, and every transaction gets a final status. The ledger must be the
//! same on all nodes and agree with the recorded responses, each register's history must be
//! linearizable, and the stopped nodes' storage must be intact. The nodes then restart for the next
//! round. [`slow`] is a fixed scenario without random faults: a bulk import over slow links.
//!
//! # Invariants
//! * The seed and the machine's capabilities determine the faults, their timing and each client's
//!   writes. Thread scheduling and packet timing are not controlled, so reproducing a failure may
//!   take several runs of its round.
//! * A failed check panics with a description. The trial then prints how to reproduce the failure,
//!   and retains its data.
//! * A successful run leaves nothing behind: processes, mounts and namespaces end with this
//!   process.
//!
//! # What this crate must never depend on
//! The node's crates: the tests run the binary as it is shipped.
#![deny(unsafe_code)]

pub mod clients;
mod erasure;
pub mod faults;
pub mod history;
mod ledger;
pub mod links;
pub mod namespaces;
mod pool;
pub mod rng;
pub mod slow;
pub mod testbed;
mod trial;

pub use trial::Trial;

/// Prints a progress line.
pub fn print_progress(line: impl std::fmt::Display) {
    println!("chaos: {line}");
}
