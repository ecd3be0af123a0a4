//! Requests and responses that the HTTP API and the CLI share, for routes that have no method in
//! the Rust client.
//!
//! # Mental model
//! `precinto-api` serves these types, and derives their OpenAPI schemas. The CLI sends and reads
//! them with `Client::call`.
//!
//! # Invariants
//! * The crate is private: a release freezes the JSON, but not the Rust names.
//! * A request refuses unknown fields. A response accepts them, because a later node may add some.
//!
//! # What this crate must never depend on
//! Any other crate of Precinto, and I/O.
#![forbid(unsafe_code)]

pub mod agreements;
pub mod results;
pub mod spellings;
pub mod withholdings;
