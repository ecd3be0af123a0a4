//! Calls, state and events of the `documents` contract, which registers documents that are
//! presented at a border.
//!
//! A document is identified by the SHA-256 of its file. Anyone who has the file can query the
//! document, and nobody else can learn its content from the ledger. (If a file's content could be
//! guessed, the file must include a random value. Otherwise, anyone could test guesses against the
//! digest.) The ledger shows whether and since when the document exists, whether the file is
//! unchanged, who issued it, whether it is still valid, and who holds it. A *title* is the
//! ownership of a transferable document, such as a bill of lading.
//!
//! # State
//! The keys and their values:
//! * ([`DOCUMENT`], digest): [`Document`].
//! * ([`HISTORY`], digest): record log of [`DocumentChange`]s.
//! * ([`ISSUED`], issuer, time u64, digest): empty; a member's documents in order of issue.
//! * ([`HELD`], holder's key, digest): empty; one prefix proof covers all titles of a key.
//! * ([`STOCK`], digest, place): [`carnet::Stock`], the goods of an ATA carnet by location.
//! * ("c", digest, place, day u32): net change in the number of pieces of each item in a location
//!   on a day.
//! * ([`MOVEMENTS`], digest): record log of [`carnet::Moved`].
//! * ([`MOVEMENTS`], digest, [`NOTES`]): record log of [`MovementNote`]s.
//! * ("x", digest): record log of notes about the exits that a carnet's movements lack.

pub mod carnet;
pub mod document;
#[doc(hidden)]
pub mod exits;
mod movements;
pub mod query;
pub mod title;

pub use carnet::{ItemQuantity, Move, Moved, Movement, Stock};
pub use document::{
    Document, DocumentAction, DocumentChange, DocumentKind, DocumentStanding, DocumentStatus,
    Issue, Replace, Revoke, RevokeReason,
};
pub use movements::{CancelMovement, MoveWithVoucher, MovementNote, RecordedMovement, movements};
pub use query::{
    CarnetAnswer, CarnetQuery, DocumentAnswer, DocumentPage, DocumentQuery, HeldQuery,
    HistoryQuery, IssuedQuery, standing,
};
pub use title::{FirstHolder, HandOver, Surrender, Title, Transfer};

/// Name of the contract.
pub const CONTRACT: &str = "documents";

/// First component of the keys of [`Document`]s.
pub const DOCUMENT: &[u8] = b"d";
/// First component of the keys of the record logs of [`DocumentChange`]s.
pub const HISTORY: &[u8] = b"h";
/// First component of the index of documents by issuer.
pub const ISSUED: &[u8] = b"i";
/// First component of the index of titles by holder.
pub const HELD: &[u8] = b"k";
/// First component of the keys of [`carnet::Stock`]s.
pub const STOCK: &[u8] = b"s";
/// First component of the keys of the record logs of [`carnet::Moved`].
pub const MOVEMENTS: &[u8] = b"m";
/// Last component of the key of a carnet's log of [`MovementNote`]s. The key of the carnet's
/// movements is a prefix of this key, so a prefix proof of the movements cannot omit a
/// cancellation.
pub const NOTES: &[u8] = b"n";
