//! The layout of the keys in the contract's state.
//!
//! A *record log* is an append-only list of entries that the host stores under one key.

use precinto_contract::Key;
use precinto_protocol::{
    agreements::{
        AGREEMENT, COPIES, DESTROYED, EraseCopies, HISTORY, INITIALS, READING, REPLACED,
        REPLACED_DESTROYED, RecordRef,
        annex::ANNEX,
        retention::{
            CUTOFF, DECLARED, DECLARED_EVER, ExpiryDeclaration, HOLD, RETENTION, VALIDITY,
        },
    },
    commitment::RecordType,
    hash::Hash,
    identity::NodeId,
    records::Month,
};

/// Prefix of all agreements.
pub(crate) fn agreements() -> Key {
    Key::new(AGREEMENT)
}

pub(crate) fn agreement(id: &str) -> Key {
    agreements().with(id)
}

/// Prefix of all annexes.
pub(crate) fn annexes() -> Key {
    Key::new(ANNEX)
}

pub(crate) fn annex(id: &str) -> Key {
    annexes().with(id)
}

/// The record log of an agreement.
pub(crate) fn history(id: &str) -> Key {
    Key::new(HISTORY).with(id)
}

/// The person who initialled an agreement for a member: the first step of four-eyes approval.
pub(crate) fn initials(id: &str, member: &str) -> Key {
    Key::new(INITIALS).with(id).with(member)
}

/// Prefix of the nodes' declarations that they erased a record.
pub(crate) fn destructions(record: &RecordRef) -> Key {
    record_key(DESTROYED, record)
}

/// The order to erase a record's replaced versions.
pub(crate) fn erase_replaced_order(record: &RecordRef) -> Key {
    record_key(REPLACED, record)
}

/// Prefix of the nodes' declarations that they erased a record's replaced versions.
pub(crate) fn replaced_destructions(record: &RecordRef) -> Key {
    record_key(REPLACED_DESTROYED, record)
}

/// A member's order to erase its copies of another member's records.
pub(crate) fn erase_copies_order(holder: &str, order: &EraseCopies) -> Key {
    Key::new(COPIES).with(holder).with(&order.owner).with(EraseCopies::component(order.record))
}

fn record_key(kind: &[u8], RecordRef { owner, record_type, id }: &RecordRef) -> Key {
    Key::new(kind).with(owner).with([*record_type as u8]).with(id.0)
}

/// The record log of the access reports that a member's node has notarized.
pub(crate) fn access_report_log(member: &str, node: NodeId) -> Key {
    Key::new(READING).with(member).with_u64(node)
}

pub(crate) fn retention(owner: &str, record_type: RecordType) -> Key {
    Key::new(RETENTION).with(owner).with([record_type as u8])
}

pub(crate) fn cutoff(owner: &str, record_type: RecordType, month: Month) -> Key {
    Key::new(CUTOFF).with(owner).with([record_type as u8]).with(month.0.to_be_bytes())
}

pub(crate) fn hold(record: &RecordRef) -> Key {
    record_key(HOLD, record)
}

pub(crate) fn validity_end(owner: &str, commitment: &Hash) -> Key {
    Key::new(VALIDITY).with(owner).with(commitment.as_bytes())
}

/// Returns the key of a node's last declaration, and that of this one among all of them.
pub(crate) fn expiry_declaration(declaration: &ExpiryDeclaration) -> [Key; 2] {
    let ExpiryDeclaration { owner, record_type, holder, node, cutoff, .. } = declaration;
    let of_node =
        |kind| Key::new(kind).with(owner).with([*record_type as u8]).with(holder).with_u64(*node);
    [of_node(DECLARED), of_node(DECLARED_EVER).with(cutoff.0.to_be_bytes())]
}
