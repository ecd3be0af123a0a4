//! What a record is, and whether it is a good one.
//!
//! # Mental model
//! A record is a JSON document of a [`RecordType`]. Its [`Schema`] says which fields there are and what
//! they mean; `schemas/records/<type>/<version>.json` are part of this program, and the SHA-256 of
//! such a file is what the ledger calls the schema's hash. A [`Checker`] reads a text and answers
//! with a [`Record`], or with every [`Problem`] it has, each at its place and in plain words:
//!
//! 1. *reading*: JSON that all programs understand alike: no name twice, no number that some would
//!    round, nothing invisible;
//! 2. *schema*: shapes, lengths, and codes of the lists that are known ([`Tables`]);
//! 3. *rules*: what a schema cannot say, because it concerns several fields or takes arithmetic.
//!
//! Of a record of another member there may be only some fields ([`Record::shown`]).
//!
//! From a good record follow its public facts and the identifiers under which it can be found
//! ([`Record::facts`], [`Record::identifiers`]), and for its owner all [`Terms`] of a search; from its versions,
//! how late it was ([`Delay`]) and what was corrected ([`changes`]).
//!
//! # Invariants
//! * Two nodes with the same tables say the same of the same text at the same time.
//! * Work is bounded by [`MAX_RECORD_BYTES`], whatever is in the text; nothing in it is a reason to
//!   panic.
//! * Large tables are published by members: without one that was in force on the record's day, its codes are not
//!   checked. Nor are the labels of annotations, without the taxonomy that the record names.
//!
//! # What this crate must never depend on
//! Storage, network, contracts, clocks: the caller says what time it is.
#![forbid(unsafe_code)]

mod checker;
mod codes;
mod completion;
mod decimal;
mod facts;
pub mod firm;
mod history;
mod lists;
mod nearest;
mod notarized;
mod place;
mod problem;
mod reading;
mod rules;
mod schema;
mod shown;
mod tables;
mod terms;
mod time;
mod violation;

pub use checker::{Checker, Record, read_declaration};
pub use completion::{complete, with_normal_number};
pub use history::{Change, Delay, changes};
pub use lists::{Code, CodeList};
pub use nearest::nearest;
pub use notarized::{FILED, Facts, NOTARIZED, Stated, contract, decode_version, encode_version};
pub use precinto_protocol::commitment::RecordType;
pub use problem::{Fault, Problem};
pub use reading::first_invisible;
pub use schema::Schema;
pub use tables::{ALWAYS, Tables};
pub use terms::{MAX_TERMS, Terms, equivalent as equivalent_identifier, plain as without_accent};
pub use time::parse as parse_time;

/// The schema of the documents that [`read_declaration`] accepts.
pub const DECLARATION_SCHEMA: &str = include_str!("../../../schemas/declaration/1.json");

/// The text of a record, in bytes: room for thousands of annotations. Files are not in records.
pub const MAX_RECORD_BYTES: usize = 1024 * 1024;

/// Problems reported of one record: who has more of them has one cause for many.
pub const MAX_PROBLEMS: usize = 200;
