//! The contract `control-results`: commitments to the results of every member's customs
//! inspections.
//!
//! [`notary`] implements the versioning. A record's public facts are its [`ControlFacts`]. Methods:
//! `notarize`, `correct`, `withdraw`. Queries: `record`, `history`, `tagged`, `list`.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK, the notary and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

use alloc::vec::Vec;

use notary::Kind;
use precinto_contract::{CallContext, Contract, Host, Result, bad_argument, check_set};
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    records::{ControlFacts, Finding, Month, control},
};

/// The contract.
pub struct ControlResults;

impl Contract for ControlResults {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        notary::call::<Self>(host, method, args)
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        notary::query::<Self>(host, method, args)
    }
}

impl Kind for ControlResults {
    const CONTRACT: &'static str = control::CONTRACT;
    type Facts = ControlFacts;

    fn check(facts: &ControlFacts, context: &CallContext) -> Result<()> {
        let ControlFacts { month, finding, chapter, categories } = facts;
        // Allow one extra day. Ledger time is UTC, and in eastern time zones a month begins up to
        // fourteen hours earlier.
        let latest_month = Month::of(Date::of_ms(context.time_ms + DAY_MS));
        if !(Month::FIRST..=latest_month).contains(month) {
            return Err(bad_argument("facts.month", "must not be before 1990 or in the future"));
        }
        if *chapter > LAST_CHAPTER || *chapter == RESERVED_CHAPTER {
            return Err(bad_argument(
                "facts.chapter",
                "must be 1 to 97 except 77, or 0 for none or several",
            ));
        }
        check_set("facts.categories", 0, categories)?;
        let is_irregular = matches!(finding, Finding::Minor | Finding::Discrepancy);
        // An irregular finding must have categories, and any other finding must have none.
        match is_irregular != categories.is_empty() {
            true => Ok(()),
            false => Err(bad_argument(
                "facts.categories",
                "required if the finding is minor or discrepancy; otherwise must be empty",
            )),
        }
    }
}

/// The last chapter of the Harmonized System. Chapters 98 and 99 differ from country to country.
const LAST_CHAPTER: u8 = 97;

/// The chapter that the Harmonized System reserves for future use.
const RESERVED_CHAPTER: u8 = 77;

precinto_contract::export_contract!(ControlResults);
