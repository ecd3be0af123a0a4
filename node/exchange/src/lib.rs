//! Private records, which never enter the ledger: their encrypted storage, and the rules for
//! sharing them.
//!
//! # Mental model
//! The ledger holds only a record's commitment. The document and its secret are in the [`Vault`] of
//! the owner's node, encrypted under their own key and addressed by the commitment. Only the ledger
//! says whether a version is notarized, corrected or withdrawn, so the two cannot disagree. A
//! version is stored before its transaction is sent; if that never commits, the entry is merely
//! unused.
//!
//! The vault also holds copies of partners' records. Delivery is pull-based: the ledger lists all
//! versions and agreements, so a receiver can determine at any time which records it is missing,
//! and request them ([`Ask`], [`Given`]). An owner needs no outbox, and records only what it has
//! delivered.
//!
//! ```text
//!  receiver                                                     owner
//!  Clerk::due --> Line --> Round --- Ask: records, receipts --> Clerk::give --> stored, then sent
//!  Clerk::take <------------ Round <--------- Given -------------------'
//! ```
//! [`Clerk`] is the pure decision logic, over one state of a [`Ledger`] and a [`Store`]. [`Line`]
//! is a fetch queue, [`Round`] one request to an owner's nodes, and a [`Receipt`] a delivery
//! acknowledgement. The simulator and `precinto-server` (`node/services/exchange`) each supply
//! threads, timeouts and a network.
//!
//! # Invariants
//! * No content of a record is on the disk in plaintext, not even its search terms.
//! * Sender and receiver both check a delivery against the agreements, each in its own copy of the
//!   ledger.
//! * After [`Vault::destroy_all`] and [`Vault::wipe`], no vault file contains the record's key or
//!   search tokens.
//!
//! # What this crate must never depend on
//! Any other crate of ours but `precinto-protocol` and `precinto-durability`.
#![forbid(unsafe_code)]

mod clerk;
mod ids;
mod line;
pub mod memory;
mod ports;
mod release;
mod round;
mod vault;

pub use clerk::{Clerk, Confirmed, Delivery, Due, Proven, Reclaim, Returned, Taken};
pub use ids::IdKeys;
pub use line::{Line, MAX_LINE};
pub use ports::{Ledger, Store};
pub use release::{
    Answer, Ask, Given, GivenChunk, LATER, LOST, MAX_GIVEN_BYTES, MAX_WANTED, NOT_HELD, Receipt,
    Release, Wanted, WantedChunk,
};
pub use round::{Answered, Round};
pub use vault::{
    Arrival, CHUNK_BYTES, Defect, DefectKind, Entry, FileState, Found, Heard, MAX_FILE_BYTES,
    MAX_FOUND, MAX_TERMS, Opening, Place, Proposal, ReadBy, Reference, Search, Teller,
    VAULT_FORMAT, Vault, VaultError,
};
