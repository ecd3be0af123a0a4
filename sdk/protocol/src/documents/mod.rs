//! Calls, records and events of the `documents` contract: papers that are shown at a border.
//!
//! A document is known by the SHA-256 of its file, so that whoever holds the file can ask about it, and
//! nobody else can tell from the ledger what it says. (A file that could be guessed needs something
//! random in it.) The ledger answers whether it exists and since when, whether the file is unchanged, who
//! issued it and whether it is still valid, and whose it is.
//!
//! # State
//! | key | value |
//! |---|---|
//! | ([`DOCUMENT`], digest) | [`Document`] |
//! | ([`HISTORY`], digest) | record log of [`DocumentChange`]s |
//! | ([`ISSUED`], issuer, time u64, digest) | empty: a member's documents in order of issue |
//! | ([`HELD`], holder's key, digest) | empty: the titles of one key are one provable prefix |
//! | ([`STOCK`], digest, place) | [`carnet::Stock`]: the goods of an ATA carnet by place |
//! | ("c", digest, place, day u32) | by how many pieces of each item the goods in a place changed on a day |
//! | ([`MOVEMENTS`], digest) | record log of [`carnet::Moved`] |
//! | ([`MOVEMENTS`], digest, [`NOTES`]) | record log of [`MovementNote`]s |

pub mod carnet;
pub mod document;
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
/// Last component of the keys of the record logs of [`MovementNote`]s. These keys are below those of the
/// movements, so a proof of the movements cannot omit a cancellation.
pub const NOTES: &[u8] = b"n";
