//! What the contracts of notarized records share: `control-results`, `reference-data`,
//! `aeo-details`, `document-details`, `table-details` and `models`.
//!
//! # Mental model
//! A record is a row of versions under its owner and an id. Each version holds the commitment of a
//! private document and its public facts; the newest one says how the record stands:
//!
//! ```text
//!            notarize           correct (the newest version, named by its number)
//! (absent) ------------> stands ----.
//!                          |  ^-----'
//!                          |  withdraw
//!                          v
//!                      withdrawn   (for ever; it stays visible)
//! ```
//! Every change writes the [`Version`](precinto_protocol::records::Version) as the newest, appends it
//! to the record log and emits it as an event, the same bytes three times. A lookup tag leads to the
//! records whose newest version has it: a wrong container number must not lead to a record for ever.
//! That it once did is in the record's log.
//!
//! A contract says its [`Kind`] of facts and the names of its methods; arguments, results and queries are
//! defined in [`precinto_protocol::records`], reasons of refusal in [`code`].
//!
//! # Invariants
//! * A record's owner is the author's member: no argument names it, so nobody can reach another's, but to agree
//!   with it.
//! * Every fact that is stored was checked here or by the contract.
//! * Where a version names who approved it, that is another person than its author.
//! * No version is changed or removed.
//! * A page costs the same whatever there is, and of one tag or list, each member's part can be asked
//!   for alone: how much one member notarizes never hides what another did.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

pub mod code;
mod keys;
mod kind;
mod queries;
mod versions;

pub use kind::Kind;
pub use queries::query;
pub use versions::{agree, call, decode_withdrawal, restate};
