//! Interprets tables as authorizations, records, declarations and reference tables, for the CLI and
//! the API alike.
//!
//! # Mental model
//! `precinto-tabular` turns a file into headings and rows of cells. A [`Mapping`] binds the columns
//! to the fields of an import, and reports all problems with columns in one error. [`aeo`],
//! [`records`] and [`tables`] then give each cell the meaning of its field. Files of authorizations
//! and records are read twice. The first pass detects conventions that a single cell cannot reveal,
//! such as the decimal sign. [`entries`] reads lists of operators to check, which need no mapping.
//! [`draft`] proposes a mapping for an unknown file.
//!
//! # Invariants
//! * An ambiguous value is refused, with the option that resolves it.
//! * Every summary says how each column of masses, quantities or money was read.
//! * No row is dropped silently: each row is part of a result, a [`RowError`] or a [`Notice`].
//! * A [`Place`] identifies a row. A line number alone does not, because a JSON or XML file may
//!   have several rows on one line.
//! * No hint names a CLI flag. A [`Remedy`] names the option, and each client shows it in its own
//!   way.
//! * Time is linear in the size of the file.
//!
//! # What this crate must never depend on
//! Storage, network and clocks: the caller supplies the file and the state of the ledger.
#![forbid(unsafe_code)]
#![allow(
    clippy::result_large_err,
    reason = "a `RowError` is a result of the import, which is collected by value"
)]

pub mod aeo;
mod binding;
mod currency;
pub mod draft;
pub mod entries;
mod mapping;
mod placeholder;
mod problem;
pub mod records;
mod sheets;
mod steps;
mod survey;
pub mod tables;
mod template;

mod zeros;

pub use binding::{Binding, BoundField, CUT_OFF_COLUMN, INCOMPLETE_COLUMN};
pub use draft::labels::{codes_named, codes_with_word, country};
pub use mapping::{Decision, Mapping, Rule, Source};
pub use precinto_tabular::{Error, Remedy};
pub use problem::{Notice, Place, RowError};
pub use records::declarations;
pub use template::Template;
