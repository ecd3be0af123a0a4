//! The layout of the keys in the contract's state.

use precinto_contract::Key;
use precinto_protocol::{
    hash::Hash,
    identity::MemberId,
    records::{HISTORY, RECORD, RecordId, TAG},
};

/// Prefix of all records, or of one member's.
pub(crate) fn records(member: Option<&MemberId>) -> Key {
    under(Key::new(RECORD), member)
}

/// The newest version of a record.
pub(crate) fn record(member: &str, id: &RecordId) -> Key {
    Key::new(RECORD).with(member).with(id.0)
}

/// The record log of a record.
pub(crate) fn history(member: &str, id: &RecordId) -> Key {
    Key::new(HISTORY).with(member).with(id.0)
}

/// Prefix of what has a tag, or of one member's part of it.
pub(crate) fn tagged(tag: &Hash, member: Option<&MemberId>) -> Key {
    under(Key::new(TAG).with(tag.as_bytes()), member)
}

/// A record in the index by tag.
pub(crate) fn tag(tag: &Hash, member: &str, id: &RecordId) -> Key {
    tagged(tag, None).with(member).with(id.0)
}

/// The newest version of the record that an entry of the index by tag stands for.
pub(crate) fn record_of(tag: &Key) -> Key {
    // After the first component and the tag come member and id.
    tag.components().skip(2).fold(Key::new(RECORD), |key, component| key.with(component))
}

fn under(prefix: Key, member: Option<&MemberId>) -> Key {
    match member {
        Some(member) => prefix.with(member),
        None => prefix,
    }
}
