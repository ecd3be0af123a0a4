//! Proof bundles of a small ledger, and evidence against its nodes: what they prove, and what is
//! refused.
#![allow(clippy::unwrap_used, reason = "a test may panic")]
#![cfg(feature = "signatures")]

mod benefits;
mod bundles;
mod chain;
mod evidence;
mod forgeries;
mod former;
mod governance;
#[path = "../kept/mod.rs"]
mod kept;
mod lists;
mod questions;
mod records;
mod reports;
mod vectors;
mod withholdings;
mod world;
mod years;
