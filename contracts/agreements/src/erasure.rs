//! Erasure orders, which apply either to a record's replaced versions or to copies received from
//! another member. The contract cannot see records, so the nodes carry out the orders.

use alloc::vec::Vec;

use precinto_contract::{
    Host, Rejection, Result, author, bad_argument, check_member, decode_args, encode_result,
};
use precinto_protocol::agreements::{EraseCopies, EraseReplaced, ReplacedDestroyed};

use crate::{code, keys};

/// `erase-replaced`: orders the nodes to erase a record's replaced versions, those numbered below
/// `before`. The author's member must own the record. A further order has no effect unless its
/// `before` is higher.
pub(crate) fn erase_replaced(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let mut order: EraseReplaced = decode_args(args)?;
    let context = host.context();
    let author = author(&context)?;
    if order.record.owner != author.member {
        return Err(bad_argument("record.owner", "must be the author's member"));
    }
    if order
        .approved_by
        .is_some_and(|approver| author.pseudonym.is_none_or(|pseudonym| pseudonym == approver))
    {
        let message = "another person in your administration must approve the erasure";
        return Err(Rejection::new(code::SAME_PERSON, message));
    }
    let key = keys::erase_replaced_order(&order.record);
    if host.read::<EraseReplaced>(&key)?.is_none_or(|last| last.before < order.before) {
        order.ordered_ms = context.time_ms;
        host.write(&key, &order);
        host.publish(EraseReplaced::TOPIC, &order);
    }
    encode_result(&())
}

/// `destroyed-replaced`: declares that a node of the author's member has carried out an
/// `erase-replaced` order.
pub(crate) fn declare(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let mut report: ReplacedDestroyed = decode_args(args)?;
    let context = host.context();
    let declaration = &mut report.declaration;
    check_member("record.owner", &declaration.record.owner)?;
    if declaration.holder != author(&context)?.member {
        return Err(bad_argument("holder", "must be the author's member"));
    }
    declaration.declared_ms = context.time_ms;
    let key = keys::replaced_destructions(&declaration.record)
        .with(&declaration.holder)
        .with_u64(declaration.node);
    if host.read::<ReplacedDestroyed>(&key)?.is_none_or(|last| last.before < report.before) {
        host.write(&key, &report);
        host.publish(ReplacedDestroyed::TOPIC, &report);
    }
    encode_result(&())
}

/// `erase-copies`: orders the nodes of the author's member to erase their copies of another
/// member's records.
pub(crate) fn erase_copies(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let mut order: EraseCopies = decode_args(args)?;
    check_member("owner", &order.owner)?;
    let context = host.context();
    let holder = &author(&context)?.member;
    if order.owner == *holder {
        return Err(bad_argument("owner", "must be another member"));
    }
    order.ordered_ms = context.time_ms;
    host.write(&keys::erase_copies_order(holder, &order), &order);
    host.publish(EraseCopies::TOPIC, &order);
    encode_result(&())
}
