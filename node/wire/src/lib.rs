//! Requests and responses that the HTTP API and the CLI share.
//!
//! # Mental model
//! `precinto-api` serves these types, and derives their OpenAPI schemas. The CLI sends and reads
//! them, because the Rust client's types are frozen and lack the newer routes and fields. For a
//! response of which the CLI needs only a few newer fields, [`additions`] has a partial view.
//! [`notation`] converts the CBOR of a member's own contract to JSON and back.
//!
//! # Invariants
//! * The crate is internal: later releases must keep the JSON, but may change the Rust names.
//! * A request refuses unknown fields. A response accepts them, because a later node may add some.
//! * A field that an older node omits is an `Option`, or has `#[serde(default)]`.
//!
//! # What this crate must never depend on
//! Any other crate of Precinto, and I/O.
#![forbid(unsafe_code)]

pub mod additions;
pub mod agreements;
pub mod authorizations;
pub mod calls;
pub mod changes;
pub mod checks;
pub mod findings;
pub mod governance;
pub mod holders;
pub mod ledger;
pub mod lookouts;
pub mod mentions;
pub mod notation;
pub mod results;
pub mod retention;
pub mod screening;
pub mod spellings;
pub mod webhooks;
pub mod withholdings;
