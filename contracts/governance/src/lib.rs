//! The contract `governance`: the members and nodes of a channel, and their keys.
//!
//! # Mental model
//! The contract's state is the registry ([`precinto_protocol::registry`]), which execution,
//! admission and clients read. The genesis fills it; afterwards only this contract writes it.
//! Changes that concern all members need a proposal and ballots.
//!
//! Each member manages its own identities. An admin enrols a key, rotates it (the new key takes
//! over the roles, and both are valid until the overlap ends) or revokes it. Every change stores
//! the new [`Identity`](precinto_protocol::registry::Identity), appends it to the key's record log
//! and emits `governance.identity`. A rotation does so for both keys (`rotate` for the old, `enrol`
//! for the new).
//!
//! Each member also replaces its own nodes: it retires one, registers the successor and, for a
//! voter, promotes the successor when it has caught up. The *signer set* lists the members whose
//! attestations count. It changes only by a *seal*: a handover that the current set has signed.
//! Evidence against a node is stored publicly; the members decide on the consequences.
//!
//! `manifest.toml` lists the methods. Queries: `members`, `nodes`, `identities`, `contracts`,
//! `parameters`. Arguments and results are defined in [`precinto_protocol::governance`].
//!
//! # Invariants
//! * A member changes only its own identities. The endorsement policy requires that the author is
//!   an admin.
//! * A key belongs to one identity permanently: its member and roles never change, and it is never
//!   enrolled again.
//! * No change is retroactive. If an argument gives a time in the past, ledger time is used
//!   instead. The validity of an existing signature therefore never changes.
//! * A member always has an admin who can sign and whose key does not expire. Otherwise it would
//!   lock itself out.
//! * Enrolling a key requires proof of possession.
//! * Only a proposal changes the number of voters. Node ids are never reused, and a retired node
//!   stays listed.
//! * A voter is replaced only if the other voters fill a majority of the voter slots.
//! * A new signer set comes into force only by a seal of the current one, and every seal is
//!   retained.
//! * A new member becomes a signer only once its node runs, so an absent applicant cannot block a
//!   seal.
//! * Node keys are not enrolled or rotated here: they are added and removed with their node.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

mod configuration;
mod identities;
mod methods;
mod misconduct;
mod nodes;
mod proposals;
mod queries;
mod roots;
mod scan;
mod signers;

pub use methods::{MAX_START_AHEAD_MS, MAX_VALIDITY_MS, code};
pub use precinto_protocol::governance::{MAX_ADDRESS_BYTES, MAX_ADDRESSES, MAX_ID_STEP};

use alloc::vec::Vec;

use precinto_contract::{Contract, Host, Rejection, Result};

/// The contract.
pub struct Governance;

impl Contract for Governance {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "enrol" => methods::enrol(host, args),
            "rotate" => methods::rotate(host, args),
            "revoke" => methods::revoke(host, args),
            "replace-node" => nodes::replace(host, args),
            "promote-node" => nodes::promote(host, args),
            "move-node" => nodes::relocate(host, args),
            "root-call" => roots::call(host, args),
            "propose" => proposals::propose(host, args),
            "vote" => proposals::vote(host, args),
            "installed" => proposals::installed(host, args),
            "withdraw" => proposals::withdraw(host, args),
            "advance" => proposals::advance(host, args),
            "seal" => signers::seal(host, args),
            "start-signing" => signers::start(host, args),
            "report" => misconduct::report(host, args),
            other => Err(Rejection::unknown_method(other)),
        }
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "members" => queries::members(host, args),
            "nodes" => queries::nodes(host, args),
            "identities" => queries::identities(host, args),
            "contracts" => queries::contracts(host, args),
            "parameters" => queries::parameters(host, args),
            other => Err(Rejection::unknown_method(other)),
        }
    }
}

precinto_contract::export_contract!(Governance);
