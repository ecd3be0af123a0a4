//! The runtime of a node, and its configuration.
#![forbid(unsafe_code)]

pub mod delimited;
pub mod fields;
pub mod files;
pub mod genesis;
pub mod keyfile;
pub mod logging;
mod manifest;
pub mod network_config;
pub mod node;
pub mod node_config;
pub mod settings;
pub mod vault_key;
