//! The contract `agreements`: sharing agreements, retention periods, orders and declarations of
//! erasure, and the root hashes of access reports, which tell owners how their records were read.
//!
//! # Mental model
//! An agreement has immutable terms, and a separate status for each party:
//!
//! ```text
//!             propose, sign             suspend
//! (invited) ---------------> signed --------------> suspended
//!                              |   <--------------     |
//!                              |       resume          |
//!                              '------------+----------'
//!                                           | leave
//!                                           v
//!                                         left   (final)
//! ```
//! An agreement is in force between two parties while both are *signed*, within its validity period
//! ([`precinto_protocol::agreements::granted`]). So a multilateral agreement starts between the
//! first two signers, and a party that suspends it does so towards all others. Every change stores
//! the new state of the agreement, appends it to the record log and emits it as an event.
//!
//! If the terms require four-eyes approval, a party's first proposer or signer only *initials* the
//! agreement. The party is bound when a second person signs within seven days. One person is always
//! enough to suspend.
//!
//! Methods: `propose`, `sign`, `suspend`, `resume`, `leave`, `destroyed`, `erase-replaced`,
//! `destroyed-replaced`, `erase-copies`, `reading`, `retain`, `hold`, `date-documents`, `expire`,
//! `destroyed-expired`. Queries: `agreement`, `history`, `list`, `annexes`, `destructions`.
//! Arguments and results are defined in [`precinto_protocol::agreements`], rejection codes in
//! [`code`].
//!
//! # Invariants
//! * A member changes only its own status. The transaction's author determines the member.
//! * No member is bound by terms that it has not signed, or by an annex that it has not quoted.
//! * Nothing is deleted.
//! * A cutoff never falls, and rises only under a period that two persons approved 14 days before.
//! * A node notarizes at most one access report (`reading`) for a period, and can never replace it.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

mod annex;
pub mod code;
mod destruction;
mod erasure;
mod fields;
mod keys;
mod methods;
mod queries;
mod reading;
mod retention;

pub use annex::{MAX_CLAUSE_BYTES, MAX_CLAUSES};
pub use fields::{MAX_PARTIES, MAX_TERMS_BYTES, MAX_WITHHELD};

use alloc::vec::Vec;

use precinto_contract::{Contract, Host, Rejection, Result};
use precinto_protocol::agreements::{
    annex::Annex,
    retention::{DATE_DOCUMENTS, DECLARE, EXPIRE, SET_HOLD, SET_PERIOD},
};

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
            "erase-replaced" => erasure::erase_replaced(host, args),
            "destroyed-replaced" => erasure::declare(host, args),
            "erase-copies" => erasure::erase_copies(host, args),
            "reading" => reading::notarize(host, args),
            SET_PERIOD => retention::set_period(host, args),
            SET_HOLD => retention::set_hold(host, args),
            DATE_DOCUMENTS => retention::date_documents(host, args),
            EXPIRE => retention::expire(host, args),
            DECLARE => retention::declare(host, args),
            other => Err(Rejection::unknown_method(other)),
        }
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "agreement" => queries::agreement(host, args),
            "history" => queries::history(host, args),
            "list" => queries::list(host, args),
            Annex::QUERY => annex::list(host, args),
            "destructions" => destruction::list(host, args),
            other => Err(Rejection::unknown_method(other)),
        }
    }
}

precinto_contract::export_contract!(Agreements);
