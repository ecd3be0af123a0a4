//! The contract `agreements`: who gives which records to whom, until when, who has destroyed what an owner
//! took back, and roots of who read what.
//!
//! # Mental model
//! An agreement has terms that never change, and parties, each of which stands to it in its own way:
//!
//! ```text
//!             propose, sign             suspend
//! (invited) ---------------> signed --------------> suspended
//!                              |   <--------------     |
//!                              |       resume          |
//!                              '------------+----------'
//!                                           | leave
//!                                           v
//!                                         left   (for ever)
//! ```
//! Between two parties it is in force while both stand at *signed*, within its days
//! ([`precinto_protocol::agreements::granted`]). So an agreement of many begins between the first two who sign, and
//! whoever suspends it suspends it towards all. Every change writes the agreement as it now stands, appends
//! it to its record log and emits it as an event.
//!
//! Where the terms ask for two persons, the first who proposes or signs for a party only *initials* the agreement. The party
//! is bound when another person of it signs, within seven days. One person is always enough to suspend.
//!
//! Methods: `propose`, `sign`, `suspend`, `resume`, `leave`, `destroyed`, `erase-replaced`, `destroyed-replaced`,
//! `erase-copies`, `reading`. Queries: `agreement`, `history`,
//! `list`, `destructions`. Arguments and results are defined in [`precinto_protocol::agreements`], reasons of refusal in
//! [`code`].
//!
//! # Invariants
//! * A member changes only how it stands itself: which one that is, is taken from the author.
//! * Nobody is bound to terms that he has not signed.
//! * Nothing is deleted.
//! * What a node has notarized of its reading in a period stands alone, and for ever.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

pub mod code;
mod destruction;
mod erasure;
mod fields;
mod keys;
mod methods;
mod queries;
mod reading;

pub use fields::{MAX_PARTIES, MAX_TERMS_BYTES, MAX_WITHHELD};

use alloc::vec::Vec;

use precinto_contract::{Contract, Host, Rejection, Result};

/// The contract.
pub struct Agreements;

impl Contract for Agreements {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "propose" => methods::propose(host, args),
            "sign" => methods::sign(host, args),
            "suspend" => methods::suspend(host, args),
            "resume" => methods::resume(host, args),
            "leave" => methods::leave(host, args),
            "destroyed" => destruction::declare(host, args),
            "erase-replaced" => erasure::replaced(host, args),
            "destroyed-replaced" => erasure::declare(host, args),
            "erase-copies" => erasure::copies(host, args),
            "reading" => reading::notarize(host, args),
            other => Err(Rejection::unknown_method(other)),
        }
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "agreement" => queries::agreement(host, args),
            "history" => queries::history(host, args),
            "list" => queries::list(host, args),
            "destructions" => destruction::list(host, args),
            other => Err(Rejection::unknown_method(other)),
        }
    }
}

precinto_contract::export_contract!(Agreements);
