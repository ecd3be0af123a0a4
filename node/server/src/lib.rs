//! The runtime of a node, and its configuration.
//!
//! # Mental model
//! [`node`] connects the other crates to threads, clocks, disks and sockets: it runs consensus and
//! execution on their own threads, serves peers and the HTTP API, and exchanges private records.
//! The other modules read a node's files: [`node_config`] and [`settings`], [`genesis`],
//! [`keyfile`], [`secrets`] and [`vault_key`].
//!
//! Rules that all nodes must apply identically belong in `precinto-consensus`, `precinto-execution`
//! or a contract. This crate makes only local decisions, such as rate limits, approvals and when to
//! stop.
//!
//! # What this crate must never depend on
//! The HTTP client, the administration tools and the CLI.
#![forbid(unsafe_code)]

pub mod built_in;
pub mod decoding;
mod evaluating;
pub mod fields;
pub mod files;
pub mod genesis;
pub mod joined;
mod key_check;
pub mod key_source;
pub mod keyfile;
pub mod last_backup;
pub mod logging;
pub mod lost;
pub mod manifest;
pub mod network_config;
pub mod node;
pub mod node_config;
pub mod secrets;
pub mod settings;
mod table_cache;
pub mod temporary;
pub mod terminal;
pub mod vault_copy;
pub mod vault_key;
