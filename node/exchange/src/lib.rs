//! Private records, which never enter the ledger.
//!
//! # Mental model
//! What a commitment on the ledger is of lies in the [`Vault`] of its owner's node: document and secret, sealed
//! under a key of their own, found by the commitment. Whether a version was notarized, corrected or withdrawn
//! is for the ledger to say, so the two cannot contradict each other: a version is put into the vault before its
//! transaction is sent, and one that never reaches the ledger is merely left over.
//!
//! Records of others lie there, too, once their owner's node has given them ([`Ask`], [`Given`]). What is owed to whom
//! need not be told: the ledger lists every version, and the agreements. So a receiver asks for what it lacks, whenever it
//! finds that it lacks it, and an owner has nothing to remember but what it gave.
//!
//! ```text
//!  receiver                                                     owner
//!  Clerk::due --> Line --> Round --- Ask: records, receipts --> Clerk::give --> noted, then told
//!  Clerk::take <------------ Round <--------- Given -------------------'
//! ```
//! A [`Clerk`] decides: by one state of a [`Ledger`], and what lies in a [`Store`]. The node gives it threads, time-outs and
//! a network, as the simulator does in its own way.
//!
//! # Invariants
//! * Nothing of a record lies on the disk in clear, not even the words under which it is found.
//! * What is given and what is taken is agreed at both: where it is given and where it arrives, each by its own ledger.
//! * After [`Vault::destroy_all`] and [`Vault::wipe`], no file of the vault contains the key or a search token of the record.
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
pub use line::Line;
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
