//! A node's steps over real ledgers: the same everywhere, and found again by who trusts no node.
#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod audit;
mod backfill;
mod blame;
mod determinism;
mod forks;
mod introduction;
mod modules;
mod provable;
mod recovery;
mod whole;
mod world;
