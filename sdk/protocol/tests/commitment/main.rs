//! Commitments of records: valid documents, disclosures and forgeries.
#![allow(clippy::unwrap_used, reason = "a test may panic")]
#![cfg(feature = "json")]

mod disclosures;
mod documents;
mod forgeries;
#[path = "../golden/mod.rs"]
mod golden;
mod properties;
mod samples;
mod vectors;
