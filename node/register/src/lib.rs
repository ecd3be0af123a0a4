//! The register of operators: in-memory indexes for queries about many operators, such as list
//! checks.
//!
//! # Mental model
//! ```text
//! ledger --> Register ---+--> Checker: an Entry --> CheckedEntry
//! vault ---> NameIndex --+--> Register::page, Register::changes, View
//! vault ---> Findings ---+--> FindingLinks: findings by firm and consignment
//! ```
//! [`Register`] holds the histories of authorizations, the aliases and the arrangements.
//! [`NameIndex`] holds the names and additional identifiers from private records, and [`Findings`]
//! holds the control results with an irregularity.
//!
//! [`Readings`] are the possible interpretations of a typed text as identifiers or an authorization
//! number. A [`Checker`] looks them up, and then looks up the text as a name. [`Extensions`] finds
//! the operators that a withholding also covers.
//!
//! # Invariants
//! * Statuses and eligibility come from the functions of `precinto_protocol`, which verifiers use
//!   too.
//! * An entry of a list gets no verdict if it only resembles a name, fits several operators, or has
//!   contradictory parts. Only an officer's decision ([`Checker::apply_confirmation`]) settles a
//!   name that is similar or ambiguous.
//!
//! # What this crate must never depend on
//! Storage, network, clocks and randomness.
#![forbid(unsafe_code)]

mod backdated;
mod changes;
mod check;
mod checked;
mod confirmed;
mod eligibility;
mod entry;
mod extensions;
mod findings;
mod firm;
mod journal;
mod links;
mod listing;
mod names;
mod readings;
mod register;

pub use backdated::PastLoss;
pub use changes::{Cause, Change};
pub use check::Checker;
pub use checked::{CheckedEntry, Match, Part};
pub use confirmed::ConfirmableName;
pub use eligibility::{ArrangementChange, Benefits, Rows, View};
pub use entry::Entry;
pub use extensions::{
    ExtendedWithholdings, Extension, Extensions, LinkKind, LinkedTags, Namesake, Overview,
    without_repetitions,
};
pub use findings::{
    ALERT_PURPOSES, Absence, Audience, Concern, Finding, FindingKey, FindingLinks, FindingMatch,
    Findings, Holder, LinkedFinding, LookoutTargets, Measure, NOTIFICATION_PERIOD_MS,
    NamedAuthorization, Notice, ResultChange, Revision, Shipment, Suspects, is_service_role,
};
pub use firm::Firm;
pub use journal::{Fingerprint, Journal, fingerprint};
pub use links::Links;
pub use listing::{Filter, Order, Page, SortKey};
pub use names::{Grade, Mention, NameIndex, NameQuery, OperatorDetails};
pub use readings::{Flaw, Readings};
pub use register::{Register, RegisterState};
