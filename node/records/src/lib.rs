//! The schemas and the validation of records, and their public facts and search terms.
//!
//! # Mental model
//! A record is a JSON document of a [`RecordType`], whose fields a [`Schema`] defines. The files
//! `schemas/records/<type>/<version>.json` are compiled in, and the ledger names a schema by the
//! SHA-256 of its file. A [`Checker`] returns either a [`Record`] or all validation errors
//! ([`Problem`]), each with a JSON pointer and a plain explanation. Validation has three stages:
//!
//! 1. *reading*: JSON that all parsers read alike, without duplicate names, imprecise numbers or
//!    invisible characters;
//! 2. *schema*: structure, lengths, and codes from the known lists ([`Tables`]);
//! 3. *rules*: constraints that involve several fields or arithmetic, which a schema cannot
//!    express.
//!
//! A valid record yields its public facts for the ledger ([`Record::facts`]), the identifiers for
//! its lookup tags ([`Record::identifiers`]), and the search [`Terms`] for the vault's index
//! (`terms.rs` lists the steps to add one). `precinto-server` (`node/services/records`) then stores
//! and notarizes it. A record's versions yield its [`Delay`] and its [`changes`]. A copy of a
//! partner's record may have only some fields ([`Record::from_disclosure`]).
//!
//! # Invariants
//! * The same text, tables and time give the same result on every node.
//! * [`MAX_RECORD_BYTES`] bounds the work for any input, and no input causes a panic.
//! * Members publish the large code tables. Codes are not checked if no table was in force on the
//!   record's day, and annotation labels are not checked without the taxonomy that the record
//!   names.
//!
//! # What this crate must never depend on
//! Storage, network, contracts, clocks: the caller passes the time.
#![forbid(unsafe_code)]

mod checker;
mod codes;
mod completion;
mod conveyances;
mod decimal;
mod declaration;
mod facts;
pub mod firm;
mod history;
mod json_node;
mod lists;
mod match_key;
mod nearest;
mod notarized;
mod parsing;
mod problem;
mod rules;
mod schema;
mod seized;
pub mod sharing;
mod shown;
pub mod spelling;
mod tables;
mod terms;
mod time;
mod violation;

pub use checker::{Checker, Record};
pub use completion::{complete_control_result, with_normalized_number, with_rounded_score};
pub use conveyances::conveyance_keys;
pub use declaration::Declaration;
pub use facts::{category_of, finding, prompted_by};
pub use history::{Change, Delay, changes};
pub use lists::{Code, CodeList};
pub use match_key::{MatchKey, MatchKind};
pub use nearest::nearest;
pub use notarized::{
    FILEABLE_TYPES, Facts, NOTARIZED_TYPES, VersionHeader, contract, decode_version, encode_version,
};
pub use parsing::first_invisible;
pub use precinto_protocol::commitment::RecordType;
pub use problem::{Fault, Problem};
pub use schema::Schema;
pub use seized::{Amount, Seized};
pub use tables::{ALWAYS_IN_FORCE, Tables};
pub use terms::{
    CodedField, MAX_TERMS, Terms, equivalent_identifier, strip_accent as without_accent,
};
pub use time::parse as parse_time;

/// The schema of the documents that [`Declaration::read`] accepts.
pub const DECLARATION_SCHEMA: &str = include_str!("../../../schemas/declaration/2.json");

/// Maximum size of a record's text, in bytes. It is enough for thousands of annotations. Attached
/// files are stored outside the record.
pub const MAX_RECORD_BYTES: usize = 1024 * 1024;

/// Maximum number of validation errors reported for one record. If there are more, many of them
/// have the same cause.
pub const MAX_PROBLEMS: usize = 200;
