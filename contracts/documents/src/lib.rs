//! The contract `documents`: the status of trade documents, their holders, and the goods that move
//! under them.
//!
//! # Mental model
//! A document is identified by the digest of its file. It has one issuer, and only the issuer
//! revokes or replaces it:
//!
//! ```text
//!            issue            revoke
//! (absent) --------> valid ------------> revoked
//!                    |   |   replace
//!          surrender |   '-------------> replaced   (by another document)
//!                    v        replace       ^
//!               surrendered ----------------'
//! ```
//! A revocation for error or fraud makes the document *void*: it was never valid. Such a revocation
//! may also follow a replacement, a surrender or another revocation, and is final. Expiry is not
//! recorded: it follows from the validity period and the time of the query.
//!
//! Two kinds of document have more state. A *title* (a bill of lading) has a holder, which is a
//! trader's key. A transfer needs the signatures of that key and of the next holder. An *ATA
//! carnet* lists goods, and each piece is in one place. A movement takes pieces from one place to
//! another, and is rejected if the pieces are not there. An entry may take pieces from a country
//! that recorded no re-export, if they can have come from nowhere else. A revoked carnet stays
//! revoked, but can be replaced once, so that its goods can return.
//!
//! Methods: `issue`, `revoke`, `replace` (by the issuer); `transfer`, `surrender` (signed by the
//! holder, submitted by any member); `move`, `cancel-movement` (by the member whose border the
//! goods cross). Queries: `document`, `history`, `issued`, `held`, `carnet`, `movements`,
//! `movement-notes`, `exit-notes`. Arguments and results are defined in
//! [`precinto_protocol::documents`], rejection codes in [`code`].
//!
//! # Invariants
//! * From its issue on, a title has exactly one holder: a key, or the issuer after the surrender.
//!   The issuer cannot transfer the title, but only revoke it publicly.
//! * A holder's signature is valid only once, in one channel and for one document.
//! * Movements never change the total number of pieces of an item.
//! * The transaction's author determines the acting member; the arguments never do.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

mod carnet;
pub mod code;
mod exits;
mod fields;
mod issuer;
mod keys;
mod logs;
mod queries;
mod record;
mod stock;
mod title;

pub use stock::MAX_ITEMS;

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
            "move" => carnet::record_movement(host, args),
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
            "exit-notes" => queries::log(host, args, keys::exit_notes),
            other => Err(Rejection::unknown_method(other)),
        }
    }
}

precinto_contract::export_contract!(Documents);
