//! A test harness that runs a network of real processes, with helpers that the cluster tests share.
//!
//! # Mental model
//! A [`Network`] is one of the shipped network configurations, usually the development network
//! (`network-configs/dev.toml`: three voters, one learner). `precinto network init` creates it in a
//! temporary directory, and each node is a `precinto node run` process. Tests use the client and
//! the CLI as users do, and inject faults: they kill, stop or restart a node, or corrupt a file.
//! [`Author`] signs transactions with its own key, and [`Load`] submits them as fast as they are
//! committed. [`audit`] then checks that the nodes agree, and that no acknowledged transaction is
//! lost or duplicated.
//!
//! # Invariants
//! * Tests never wait for a fixed time: [`eventually`] polls a condition until a deadline.
//! * Nodes run on the real clock, so a day that must be in the future or in the recent past comes
//!   from [`in_days`].
//! * Networks are isolated. Each has its own loopback address (`127.x.y.z`), so its ports are fixed
//!   and never conflict with another network or an outgoing connection. A process runs at most
//!   [`MAX_NETWORKS`] networks concurrently.
//! * Nodes never outlive their network. When a test fails, its directory is retained, and the last
//!   lines of the nodes' logs are printed.
//!
//! # What this crate must never depend on
//! The node's crates: the tests run the binary as it is shipped. A test may, however, build a
//! corrupt data directory with `precinto-storage`, or act as a Byzantine node with
//! `precinto-network` and the messages of `precinto-exchange`.
#![forbid(unsafe_code)]

mod agreement;
pub mod audit;
mod author;
mod files;
mod load;
mod metrics;
mod network;
mod node;
mod program;
mod skip;
pub mod vault;
mod wait;

pub use agreement::terms;
pub use author::{Author, Operator, in_days, now_ms};
pub use files::files_with;
pub use load::{Acknowledged, Load, longest_pause};
pub use metrics::Metrics;
pub use network::{LEARNER, MAX_NETWORKS, NODES, Network, VOTERS};
pub use node::{Node, can_make_small_disks};
pub use program::{Program, built, contracts, network_configs};
pub use skip::skip;
pub use wait::{PATIENCE, WAIT, eventually};
