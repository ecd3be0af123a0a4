//! The library behind the contracts of notarized records: `control-results`, `reference-data`,
//! `aeo-details`, `document-details`, `table-details` and `models`.
//!
//! # Mental model
//! A record is a sequence of versions, keyed by owner and id. Each version holds the commitment of
//! a private document and its public facts. The newest version determines the record's status:
//!
//! ```text
//!            notarize           correct (supersedes the newest version)
//! (absent) ------------> active ----.
//!                          |  ^-----'
//!                          |  withdraw
//!                          v
//!                      withdrawn   (final; it stays visible)
//! ```
//! Every change stores the [`Version`](precinto_protocol::records::Version) as the newest, appends
//! it to the record log and emits it as an event, all with the same bytes.
//!
//! A *lookup tag* is the keyed hash of an identifier, such as a container number. A search by tag
//! finds only the records whose newest version has the tag. So after a correction of a wrong
//! container number, the wrong number no longer finds the record. The record log still shows the
//! earlier tags.
//!
//! A contract supplies its [`Kind`] of facts and the names of its methods. Arguments, results and
//! queries are defined in [`precinto_protocol::records`], rejection codes in [`code`].
//!
//! # Invariants
//! * The author's member owns the record. No argument names the owner, except to `agree` with
//!   another member's record.
//! * Every stored fact was validated here or by the contract.
//! * If a version names an approver, the approver is not its author.
//! * No version is changed or removed.
//! * The cost of a page does not depend on the number of records. A tag or a list can be queried
//!   for one member, so one member's records never crowd out another's.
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
