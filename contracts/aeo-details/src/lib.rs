//! The contract `aeo-details`: commitments to operators' private details, against which partners
//! verify their copies. The authorizations themselves are in the contract `aeo`.
//!
//! [`notary`] implements the versioning. A record's public data are its [`DetailFacts`] and the
//! lookup tags of the operator's identifiers. Methods: `notarize`, `correct`, `withdraw`. Queries:
//! `record`, `history`, `tagged`, `list`.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK, the notary and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

use alloc::vec::Vec;

use notary::Kind;
use precinto_contract::{CallContext, Contract, Host, Result, check_number};
use precinto_protocol::records::{DetailFacts, details};

/// The contract.
pub struct AeoDetails;

impl Contract for AeoDetails {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        notary::call::<Self>(host, method, args)
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        notary::query::<Self>(host, method, args)
    }
}

impl Kind for AeoDetails {
    const CONTRACT: &'static str = details::CONTRACT;
    type Facts = DetailFacts;

    fn check(DetailFacts { number }: &DetailFacts, _: &CallContext) -> Result<()> {
        check_number("facts.number", number)
    }
}

precinto_contract::export_contract!(AeoDetails);
