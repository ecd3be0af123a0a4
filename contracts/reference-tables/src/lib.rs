//! The contract `reference-tables`: the versions of reference tables, and the days on which each is
//! in force.
//!
//! # Mental model
//! A table is a sequence of versions. Each is in force from its first day until the first day of a
//! later one. Queries are bitemporal: they name a *day* and a recorded time, because a version may
//! be published late, corrected or withdrawn after decisions were based on it. Nothing is
//! overwritten: a correction is a new version with the same first day.
//!
//! ```text
//! published:  #0 from 1 January,  #1 from 1 March,  #2 from 1 January (corrects #0)
//! in force:   January, February: #2 (#0 until #2 was published);  from March: #1
//! ```
//!
//! Methods: `publish`, `withdraw` (tables of the caller's member), `publish-common`,
//! `withdraw-common` (tables of all members). Queries: `in-force`, `versions`, `digest`, `history`,
//! `list`. Arguments and results are defined in [`precinto_protocol::tables`], rejection codes in
//! [`code`].
//!
//! # Invariants
//! * A member publishes only under its own id, which comes from the author, never from the
//!   arguments. Common tables have no member id; the endorsement policy determines whose signatures
//!   they need.
//! * A member's publications never raise the cost of a query about another member's table.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

pub mod code;
mod fields;
mod keys;
mod methods;
mod queries;

pub use queries::MAX_SCANNED_VERSIONS;

use alloc::vec::Vec;

use precinto_contract::{Contract, Host, Rejection, Result, author};
use precinto_protocol::tables::COMMON;

/// The contract.
pub struct ReferenceTables;

impl Contract for ReferenceTables {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        let member = author(&host.context())?.member.clone();
        match method {
            "publish" => methods::publish(host, member, args),
            "publish-common" => methods::publish(host, COMMON.into(), args),
            "withdraw" => methods::withdraw(host, member, args),
            "withdraw-common" => methods::withdraw(host, COMMON.into(), args),
            other => Err(Rejection::unknown_method(other)),
        }
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "in-force" => queries::in_force(host, args),
            "versions" => queries::versions(host, args),
            "digest" => queries::digest(host, args),
            "history" => queries::history(host, args),
            "list" => queries::list(host, args),
            other => Err(Rejection::unknown_method(other)),
        }
    }
}

precinto_contract::export_contract!(ReferenceTables);
