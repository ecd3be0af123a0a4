//! The layout of the keys in the contract's state.
//!
//! A *record log* is an append-only list of entries that the host stores under one key.

use precinto_contract::Key;
use precinto_protocol::{
    aeo::Date,
    documents::{DOCUMENT, Document, HELD, HISTORY, ISSUED, MOVEMENTS, NOTES, STOCK, exits::EXITS},
    hash::Hash,
};

/// First component of the keys of daily stock changes.
const CHANGES: &[u8] = b"c";

pub(crate) fn document(digest: &Hash) -> Key {
    Key::new(DOCUMENT).with(digest.as_bytes())
}

/// The record log of a document.
pub(crate) fn history(digest: &Hash) -> Key {
    Key::new(HISTORY).with(digest.as_bytes())
}

/// Prefix of the documents of one issuer, in order of issue.
pub(crate) fn issued_by(member: &str) -> Key {
    Key::new(ISSUED).with(member)
}

/// A document in the index by issuer.
pub(crate) fn issuer_index_entry(document: &Document) -> Key {
    issued_by(&document.issuer).with_u64(document.issued_ms).with(document.digest.as_bytes())
}

/// Prefix of the index entries for one holder's titles (transferable documents). `holder` is a
/// public key.
pub(crate) fn held_by(holder: &[u8; 32]) -> Key {
    Key::new(HELD).with(holder)
}

/// A title in the index by holder.
pub(crate) fn holder_index_entry(holder: &[u8; 32], digest: &Hash) -> Key {
    held_by(holder).with(digest.as_bytes())
}

/// Prefix of a carnet's stocks. There is one stock for each place where the goods are or have been.
pub(crate) fn stocks(carnet: &Hash) -> Key {
    Key::new(STOCK).with(carnet.as_bytes())
}

/// The goods of a carnet in one place.
pub(crate) fn stock(carnet: &Hash, place: &str) -> Key {
    stocks(carnet).with(place)
}

/// Prefix of a carnet's daily stock changes, ordered by place and day.
pub(crate) fn daily_changes(carnet: &Hash) -> Key {
    Key::new(CHANGES).with(carnet.as_bytes())
}

/// The net change of a carnet's stock in one place on one day.
pub(crate) fn daily_change(carnet: &Hash, place: &str, day: Date) -> Key {
    daily_changes(carnet).with(place).with(day.0.to_be_bytes())
}

/// The record log of a carnet's movements.
pub(crate) fn movements(carnet: &Hash) -> Key {
    Key::new(MOVEMENTS).with(carnet.as_bytes())
}

/// The record log of notes about a carnet's movements.
pub(crate) fn notes(carnet: &Hash) -> Key {
    movements(carnet).with(NOTES)
}

/// The record log of notes about the exits that a carnet's movements lack.
pub(crate) fn exit_notes(carnet: &Hash) -> Key {
    Key::new(EXITS).with(carnet.as_bytes())
}
