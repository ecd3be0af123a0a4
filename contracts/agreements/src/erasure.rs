//! Orders to erase replaced versions or received copies. The contract cannot see records, so the
//! nodes apply the orders.

use alloc::vec::Vec;

use precinto_contract::{
    Host, Rejection, Result, author, bad_argument, check_member, decode_args, encode_result,
};
use precinto_protocol::agreements::{EraseCopies, EraseReplaced, ReplacedDestroyed};

use crate::{code, keys};

/// `erase-replaced`: orders the erasure of the replaced versions of a record that the author's
/// member owns. Has no effect unless `before` is higher than in the previous order.
pub(crate) fn replaced(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let mut order: EraseReplaced = decode_args(args)?;
    let context = host.context();
    let author = author(&context)?;
    if order.record.owner != author.member {
        return Err(bad_argument("record.owner", "must be the author's member"));
    }
    if order.approved_by.is_some_and(|it| author.pseudonym.is_none_or(|first| first == it)) {
        let message = "another person in your administration must approve the erasure";
        return Err(Rejection::new(code::SAME_PERSON, message));
    }
    let key = keys::replaced(&order.record);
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
    let mut declared: ReplacedDestroyed = decode_args(args)?;
    let context = host.context();
    let it = &mut declared.declaration;
    check_member("record.owner", &it.record.owner)?;
    if it.holder != author(&context)?.member {
        return Err(bad_argument("holder", "must be the author's member"));
    }
    it.declared_ms = context.time_ms;
    let key = keys::replaced_destructions(&it.record).with(&it.holder).with_u64(it.node);
    if host.read::<ReplacedDestroyed>(&key)?.is_none_or(|last| last.before < declared.before) {
        host.write(&key, &declared);
        host.publish(ReplacedDestroyed::TOPIC, &declared);
    }
    encode_result(&())
}

/// `erase-copies`: orders the nodes of the author's member to erase their copies of another
/// member's records.
pub(crate) fn copies(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let mut order: EraseCopies = decode_args(args)?;
    check_member("owner", &order.owner)?;
    let context = host.context();
    let holder = &author(&context)?.member;
    if order.owner == *holder {
        return Err(bad_argument("owner", "must be another member"));
    }
    order.ordered_ms = context.time_ms;
    host.write(&keys::copies(holder, &order), &order);
    host.publish(EraseCopies::TOPIC, &order);
    encode_result(&())
}
