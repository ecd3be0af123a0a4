//! Administration tools that work on directories and ledgers, outside a running node.
//!
//! [`setup`] creates networks, channels, backups and replacement nodes. [`fsck`] checks and repairs
//! a stopped node. [`audit`] re-executes a whole ledger. [`root`] drafts, signs and applies root
//! statements. [`export`] writes a member's own records in plaintext. [`member_key`] opens root and
//! admin keys. The tools return reports, which the CLI prints.
//!
//! This crate must never depend on the CLI.
#![deny(unsafe_code)]

pub mod audit;
pub mod export;
pub mod fsck;
pub mod member_key;
pub mod root;
pub mod setup;
