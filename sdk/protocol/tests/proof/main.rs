//! Valid and forged proof bundles of a small ledger, and evidence against its nodes.
#![allow(clippy::unwrap_used, reason = "a test may panic")]
#![cfg(feature = "signatures")]

mod benefits;
mod bundles;
mod chain;
mod completeness;
mod documents;
mod evidence;
mod forgeries;
mod former;
#[path = "../golden/mod.rs"]
mod golden;
mod governance;
mod lists;
mod questions;
mod records;
mod reports;
mod vectors;
mod withholdings;
mod world;
mod years;
