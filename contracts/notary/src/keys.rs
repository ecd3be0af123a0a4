//! The layout of the keys in the contract's state.

use precinto_contract::Key;
use precinto_protocol::{
    hash::Hash,
    identity::MemberId,
    records::{HISTORY, RECORD, RecordId, TAG},
};

/// Prefix of all records, or of one member's.
pub(crate) fn records(member: Option<&MemberId>) -> Key {
    with_member(Key::new(RECORD), member)
}

/// Key of a record's newest version.
pub(crate) fn record(member: &str, id: &RecordId) -> Key {
    Key::new(RECORD).with(member).with(id.0)
}

/// Key of the append-only log of all versions of a record.
pub(crate) fn history(member: &str, id: &RecordId) -> Key {
    Key::new(HISTORY).with(member).with(id.0)
}

/// Prefix of the index entries for a lookup tag, optionally only those of one member.
pub(crate) fn tagged(tag: &Hash, member: Option<&MemberId>) -> Key {
    with_member(Key::new(TAG).with(tag.as_bytes()), member)
}

/// Key of a record's entry in the index of lookup tags.
pub(crate) fn tag(tag: &Hash, member: &str, id: &RecordId) -> Key {
    tagged(tag, None).with(member).with(id.0)
}

/// Converts a key of the tag index into the key of the record's newest version.
pub(crate) fn record_of(index_key: &Key) -> Key {
    // Skip the index prefix and the tag; the member and the record id remain.
    index_key.components().skip(2).fold(Key::new(RECORD), |key, component| key.with(component))
}

fn with_member(prefix: Key, member: Option<&MemberId>) -> Key {
    match member {
        Some(member) => prefix.with(member),
        None => prefix,
    }
}
