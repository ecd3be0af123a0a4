//! The contract `documents`: papers that are shown at a border, whose they are, and what crossed under them.
//!
//! # Mental model
//! A document is known by the digest of its file and has one issuer, who alone changes it:
//!
//! ```text
//!            issue            revoke
//! (absent) --------> valid ------------> revoked
//!                    |   |   replace
//!          surrender |   '-------------> replaced   (by another document)
//!                    v        replace       ^
//!               surrendered ----------------'
//! ```
//! That it expired is not recorded: it follows from the validity and the time that is asked about.
//!
//! Two kinds have more. A *title* (a bill of lading) has a holder, a trader's key, and only that key hands
//! it over, to one that accepts it. An *ATA carnet* has goods, each piece of which is in one place: a
//! movement takes pieces from one place to another, and is refused where they are not. A revoked carnet
//! stays revoked, but can be replaced once, so that its goods can return.
//!
//! Methods: `issue`, `revoke`, `replace` (of the issuer), `transfer`, `surrender` (of the holder, carried
//! by any member), `move` and `cancel-movement` (of the member whose border goods cross). Queries: `document`,
//! `history`, `issued`, `held`, `carnet`, `movements`, `movement-notes`.
//! Arguments and results are defined in [`precinto_protocol::documents`],
//! reasons of refusal in [`code`].
//!
//! # Invariants
//! * A title has exactly one holder at any time, from its issue on: a key, or the issuer once it was
//!   surrendered. Its issuer cannot give it to another: he can only revoke it, for all to see.
//! * No signature of a holder works twice, on another channel, or for another document.
//! * The pieces of each item are the same in all places together, whatever moves.
//! * The member that acts is the author's, never the arguments'.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

mod carnet;
pub mod code;
mod fields;
mod issuer;
mod keys;
mod queries;
mod record;
mod title;

pub use carnet::MAX_ITEMS;

use alloc::vec::Vec;

use precinto_contract::{Contract, Host, Rejection, Result};

/// The contract.
pub struct Documents;

impl Contract for Documents {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "issue" => issuer::issue(host, args),
            "revoke" => issuer::revoke(host, args),
            "replace" => issuer::replace(host, args),
            "transfer" => title::transfer(host, args),
            "surrender" => title::surrender(host, args),
            "move" => carnet::movement(host, args),
            "cancel-movement" => carnet::cancel(host, args),
            other => Err(Rejection::unknown_method(other)),
        }
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "document" => queries::document(host, args),
            "history" => queries::log(host, args, keys::history),
            "issued" => queries::issued(host, args),
            "held" => queries::held(host, args),
            "carnet" => queries::carnet(host, args),
            "movements" => queries::log(host, args, keys::movements),
            "movement-notes" => queries::log(host, args, keys::notes),
            other => Err(Rejection::unknown_method(other)),
        }
    }
}

precinto_contract::export_contract!(Documents);
