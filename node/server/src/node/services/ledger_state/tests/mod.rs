//! Tests of [`LedgerState`](super::LedgerState) on state that the real contracts wrote.
//!
//! Grants depend on the wall clock, so the tests count days from today.

mod agreements;
mod annexes;
mod channel;
mod consent;
mod erasures;
mod photos;
mod records;
mod reports;
mod tables;
