//! Tests of a node's steps on real ledgers. The results must be the same on every node, and an
//! auditor must be able to reproduce them.
#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod audit;
mod backfill;
mod blame;
mod block_range;
mod determinism;
mod forks;
mod introduction;
mod modules;
mod provable;
mod recovery;
mod world;
