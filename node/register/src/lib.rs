//! The register of operators: what an MRA officer's questions about many operators need, in memory.
//!
//! # Mental model
//! ```text
//! ledger --> Register (histories, aliases, arrangements) --+--> Checker: an Entry --> Checked
//! vault ---> NameIndex (names, further identifiers) -------+--> Register::page, Register::changes, View
//! vault ---> Findings (partners' irregular results) -------+--> FindingLinks: findings by firm and container
//! ```
//! [`Readings`] are the identifiers and the authorization number that a typed text may be. A [`Checker`] looks them up,
//! and then the text as a name.
//!
//! # Invariants
//! * Statuses and eligibility come from the functions of `precinto_protocol`, which verifiers use too.
//! * A similar name, an entry that fits several operators, or one whose parts contradict each other, never gets a verdict.
//!
//! # What this crate must never depend on
//! Storage, network, clocks and randomness.
#![forbid(unsafe_code)]

mod changes;
mod check;
mod checked;
mod eligibility;
mod entry;
mod findings;
mod firm;
mod journal;
mod links;
mod listing;
mod names;
mod readings;
mod register;

pub use changes::{Cause, Change};
pub use check::Checker;
pub use checked::{Checked, Match, Part};
pub use eligibility::{ArrangementChange, Benefits, Rows, View};
pub use entry::Entry;
pub use findings::{
    Finding, FindingKey, FindingLinks, Findings, Linked, Matching, Named, Shipment,
};
pub use journal::{Fingerprint, Journal, fingerprint};
pub use links::Links;
pub use listing::{Filter, Order, Page, SortKey};
pub use names::{Grade, Mention, NameIndex, NameQuery, OperatorDetails};
pub use readings::{Flaw, Readings};
pub use register::Register;
