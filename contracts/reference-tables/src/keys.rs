//! The layout of the keys in the contract's state.
//!
//! A *record log* is an append-only list of entries that the host stores under one key.

use precinto_contract::Key;
use precinto_protocol::{
    aeo::Date,
    hash::Hash,
    tables::{DIGEST, HISTORY, TABLE, VERSION},
};

/// Prefix of every table.
pub(crate) fn tables() -> Key {
    Key::new(TABLE)
}

pub(crate) fn table(owner: &str, name: &str) -> Key {
    tables().with(owner).with(name)
}

/// The record log of a table.
pub(crate) fn history(owner: &str, name: &str) -> Key {
    Key::new(HISTORY).with(owner).with(name)
}

/// Prefix of a table's versions, which are sorted by effective date, descending.
pub(crate) fn versions(owner: &str, name: &str) -> Key {
    Key::new(VERSION).with(owner).with(name)
}

/// Prefix of a table's versions that take effect on `day`, which are sorted newest first.
pub(crate) fn versions_on_day(owner: &str, name: &str, day: Date) -> Key {
    versions(owner, name).with((!day.0).to_be_bytes())
}

/// One version of a table. The bits of the day and of the number are inverted, so that an ascending
/// scan returns the latest version first.
pub(crate) fn version(owner: &str, name: &str, day: Date, number: u64) -> Key {
    versions_on_day(owner, name, day).with_u64(!number)
}

/// Prefix of the index of tables that have a version with this file digest.
pub(crate) fn tables_with_digest(digest: &Hash) -> Key {
    Key::new(DIGEST).with(digest.as_bytes())
}
