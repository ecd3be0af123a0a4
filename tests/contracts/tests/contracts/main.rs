//! Tests of the contracts, one module for each. Most run twice: natively, and on the built module.
//!
//! They are in the main workspace, because the contracts' workspace would compile the engine again.
#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod aeo;
mod aeo_details;
mod agreements;
mod control_results;
mod document_details;
mod documents;
#[path = "../../../../examples/contract/tests/rules.rs"]
mod example;
mod governance;
mod models;
mod probe;
mod reference_data;
mod reference_tables;
mod table_details;
