//! The contract `aeo`: the authorizations of Authorized Economic Operators, and their mutual
//! recognition.
//!
//! # Mental model
//! An authorization is a small state machine, keyed by operator, granting member and number:
//!
//! ```text
//!            certify              suspend
//! (absent) ----------> valid ----------------> suspended     amend: other terms, same status
//!                        |  <----------------      |
//!                        |       reinstate         |
//!                        '-----------+-------------'
//!                                    |  withdraw (one person); revoke, annul (proposed by one
//!                                    v  person, approved by another)
//!                    withdrawn, revoked, annulled   (final, except that an annulment may follow)
//! ```
//! An *end* is a withdrawal, a revocation or an annulment.
//!
//! A scheduled end can be replaced only by an earlier end. Other changes are allowed if they take
//! effect before the end. Expiry is not recorded: it follows from the validity period and the time
//! of the query. An amendment can prolong or renew an expired authorization. In every status, an
//! amendment can also withdraw the operator's consent to benefits abroad.
//!
//! Every change stores the new state, appends a [`Transition`](precinto_protocol::aeo::Transition)
//! to the record log and emits it as an event, so state, history and events always agree. A change
//! has an *effective* time (stated by the member) and a *recorded* time (ledger time, added by the
//! host). [`precinto_protocol::aeo::standing`] derives the status from both.
//!
//! The contract also stores *aliases* (a member's declaration that an identifier refers to an
//! operator), mutual recognition *arrangements* (which members recognize each other's
//! authorizations), and *withholdings* (a party's decision to give one operator no benefits). An
//! *extension* applies a withholding to a linked operator of the same firm. The method `extend`
//! records an extension; it does not prolong an authorization's validity.
//!
//! Methods: `certify`, `amend`, `suspend`, `reinstate`, `withdraw`, `revoke`, `annul`, `approve`,
//! `decline`, `declare-alias`, `retire-alias`, `propose-mra`, `accept-mra`, `leave-mra`,
//! `withhold`, `extend`, `lift`. Queries: `find`, `number`, `history`, `list`, `aliases`,
//! `pending`, `mra`, `mras`, `benefit`, `revision`. Arguments and results are defined in
//! [`precinto_protocol::aeo`], rejection codes in [`code`].
//!
//! # Invariants
//! * A member writes only its own authorizations, aliases and withholdings, and arrangements to
//!   which it is a party. The member's id is part of the key and comes from the author, never from
//!   the arguments. The endorsement policy requires an officer.
//! * Every stored field was validated here, so partners read only well-formed values.
//! * Only proposals that await four-eyes approval, and the index of extensions, are ever deleted.
//!   An end is never undone. A member uses a number once.
//! * A member can add only a bounded cost to a query, so it cannot make another member's query
//!   fail.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

mod aliases;
mod changes;
pub mod code;
mod fields;
mod keys;
mod methods;
mod mra;
mod pending;
mod queries;
mod record;
mod terms;
mod withholding;

pub use aliases::{MAX_ALIASES_PER_OPERATOR, MAX_OPERATORS_PER_ALIAS, MAX_PERIODS};
pub use fields::MAX_EFFECTIVE_DISTANCE_MS;
pub use methods::MAX_PER_OPERATOR;
pub use mra::{MAX_ACTIVATIONS, MAX_PARTIES};
pub use queries::MAX_MRA_PAGE;
pub use record::MAX_TRANSITIONS;

use alloc::vec::Vec;

use precinto_contract::{Contract, Host, Rejection, Result, encode_result};
use precinto_protocol::aeo::{Action, withholding::EXTENDING_REVISION};

/// The contract.
pub struct Aeo;

impl Contract for Aeo {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "certify" => methods::certify(host, args),
            "amend" => terms::amend(host, args),
            "suspend" => changes::change_status(host, Action::Suspend, args),
            "reinstate" => changes::change_status(host, Action::Reinstate, args),
            "withdraw" => changes::change_status(host, Action::Withdraw, args),
            "revoke" => pending::propose(host, Action::Revoke, args),
            "annul" => pending::propose(host, Action::Annul, args),
            "approve" => pending::approve(host, args),
            "decline" => pending::decline(host, args),
            "declare-alias" => aliases::declare(host, args),
            "retire-alias" => aliases::retire(host, args),
            "propose-mra" => mra::propose(host, args),
            "accept-mra" => mra::accept(host, args),
            "leave-mra" => mra::leave(host, args),
            "withhold" => withholding::change(host, true, args),
            "extend" => withholding::extend(host, args),
            "lift" => withholding::change(host, false, args),
            other => Err(Rejection::unknown_method(other)),
        }
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "find" => queries::find(host, args),
            "number" => queries::number(host, args),
            "history" => queries::history(host, args),
            "list" => queries::list(host, args),
            "aliases" => queries::aliases(host, args),
            "pending" => queries::pending(host, args),
            "mra" => queries::mra(host, args),
            "mras" => queries::mras(host, args),
            "benefit" => queries::benefit(host, args),
            "revision" => encode_result(&EXTENDING_REVISION),
            other => Err(Rejection::unknown_method(other)),
        }
    }
}

precinto_contract::export_contract!(Aeo);
