//! The decisions of one member: its accounts, its withholdings, and what its officers watch and
//! have confirmed.
//!
//! # Mental model
//! The ledger holds what all members agree on. What only one member decides is in its [`store`],
//! which the member's nodes replicate. [`Member`] combines that store with the ledger, which it
//! reads through the ports.
//!
//! * [`accounts`] and [`audit`] decide who may act, and record what they read.
//! * [`check`] decides whether firms are eligible. [`lookup`] does so for one identifier, and
//!   [`spellings`] for names that an officer has confirmed.
//! * [`withholdings`] stops a firm's benefits, and extends that decision to linked operators.
//! * [`screening`] compares a consignment with findings, withholdings and [`lookouts`].
//! * [`notices`] selects the changes and findings that an account has not dismissed.
//! * [`retention`] lets the member's own records expire.
//! * [`mappings`] and [`webhooks`] store the member's settings for imports and deliveries.
//!
//! # Invariants
//! * Every verdict on a firm that a caller names comes from [`Member::check`].
//! * Every match of a consignment with a finding or a lookout comes from [`Member::screen`].
//! * A name or a finding is shown only after its read was recorded for the record's owner.
//!
//! This crate must never depend on an HTTP library, or on a workspace crate that stores the ledger,
//! connects to peers or executes contracts.
#![forbid(unsafe_code)]
#![allow(unused_qualifications, reason = "utoipa's macros qualify the types they are given")]

pub mod accounts;
pub mod aeo_contract;
pub mod as_of;
pub mod audit;
pub mod check;
pub mod clock;
mod file_key;
mod json_file;
pub mod lookouts;
pub mod lookup;
pub mod mappings;
mod member;
pub mod names;
pub mod notices;
pub mod retention;
pub mod screening;
pub mod spellings;
pub mod store;
pub mod webhooks;
pub mod withholdings;

pub use file_key::FileKey;
pub use member::Member;
