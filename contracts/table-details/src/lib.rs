//! The contract `table-details`: commitments to the descriptions of table versions. Each
//! description is a private record, and partners get the table's file with that record. The
//! contract `reference-tables` determines which version is in force.
//!
//! [`notary`] implements the versioning. A record's public facts are its [`TableFacts`]. Methods:
//! `notarize`, `correct`, `withdraw`. Queries: `record`, `history`, `tagged`, `list`.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK, the notary and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

use alloc::vec::Vec;

use notary::Kind;
use precinto_contract::{CallContext, Contract, Host, Result};
use precinto_protocol::records::{TableFacts, table};

/// The contract.
pub struct TableDetails;

impl Contract for TableDetails {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        notary::call::<Self>(host, method, args)
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        notary::query::<Self>(host, method, args)
    }
}

impl Kind for TableDetails {
    const CONTRACT: &'static str = table::CONTRACT;
    type Facts = TableFacts;

    fn check(_: &TableFacts, _: &CallContext) -> Result<()> {
        Ok(())
    }
}

precinto_contract::export_contract!(TableDetails);
