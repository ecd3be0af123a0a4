//! The runtime of a node, its configuration, and the tools that work on its directory.
#![forbid(unsafe_code)]

pub mod audit;
pub mod delimited;
pub mod fields;
pub mod files;
pub mod fsck;
pub mod genesis;
pub mod keyfile;
pub mod logging;
mod manifest;
pub mod network_config;
pub mod node;
pub mod node_config;
pub mod settings;
pub mod setup;
pub mod vault_key;
