//! Where things are kept.

use precinto_contract::Key;
use precinto_protocol::{
    agreements::{AGREEMENT, DESTROYED, HISTORY, INITIALS, READING, RecordRef},
    identity::NodeId,
};

/// Prefix of all agreements.
pub(crate) fn agreements() -> Key {
    Key::new(AGREEMENT)
}

/// An agreement.
pub(crate) fn agreement(id: &str) -> Key {
    agreements().with(id)
}

/// The record log of an agreement.
pub(crate) fn history(id: &str) -> Key {
    Key::new(HISTORY).with(id)
}

/// Who has initialled an agreement for a member.
pub(crate) fn initials(id: &str, member: &str) -> Key {
    Key::new(INITIALS).with(id).with(member)
}

/// Prefix of who has destroyed a record.
pub(crate) fn destructions(record: &RecordRef) -> Key {
    let RecordRef { owner, record_type, id } = record;
    Key::new(DESTROYED).with(owner).with([*record_type as u8]).with(id.0)
}

/// The record log of what a member's node has notarized of its reading.
pub(crate) fn reading(member: &str, node: NodeId) -> Key {
    Key::new(READING).with(member).with_u64(node)
}
