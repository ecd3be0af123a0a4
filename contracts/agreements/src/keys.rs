//! The layout of the keys in the contract's state.

use precinto_contract::Key;
use precinto_protocol::{
    agreements::{
        AGREEMENT, COPIES, DESTROYED, EraseCopies, HISTORY, INITIALS, READING, REPLACED,
        REPLACED_DESTROYED, RecordRef,
    },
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
    about(DESTROYED, record)
}

/// The order to erase a record's replaced versions.
pub(crate) fn replaced(record: &RecordRef) -> Key {
    about(REPLACED, record)
}

/// Prefix of the declarations that follow that order.
pub(crate) fn replaced_destructions(record: &RecordRef) -> Key {
    about(REPLACED_DESTROYED, record)
}

/// A member's order to erase its copies.
pub(crate) fn copies(holder: &str, order: &EraseCopies) -> Key {
    Key::new(COPIES).with(holder).with(&order.owner).with(EraseCopies::component(order.record))
}

fn about(kind: &[u8], RecordRef { owner, record_type, id }: &RecordRef) -> Key {
    Key::new(kind).with(owner).with([*record_type as u8]).with(id.0)
}

/// The record log of what a member's node has notarized of its reading.
pub(crate) fn reading(member: &str, node: NodeId) -> Key {
    Key::new(READING).with(member).with_u64(node)
}
