//! The orders and declarations of erasures, which the tests write directly.

use super::*;

fn erasure_key(kind: &[u8], record: &RecordRef, rest: &[&[u8]]) -> Vec<u8> {
    let start = [kind, record.owner.as_bytes(), &[record.record_type as u8], &record.id.0];
    key(agreements::CONTRACT, &[&start[..], rest].concat())
}

impl World {
    /// Records the owner's order to erase the versions before `newest`.
    pub(in super::super) fn order_replaced(&mut self, newest: &Version<Facts>) {
        let order = EraseReplaced::new(record_of(newest), newest.number, None);
        let key = erasure_key(agreements::REPLACED, &order.record, &[]);
        self.announce(key, EraseReplaced::TOPIC, cbor::encode(&order));
    }

    /// Records this member's order to erase its copy of one of the partner's records, or of all.
    pub(in super::super) fn order_copies(
        &mut self,
        version: Option<&Version<Facts>>,
        ordered_ms: u64,
    ) {
        let mut order = EraseCopies::new(PARTNER.into(), version.map(|it| (type_of(it), it.id)));
        order.ordered_ms = ordered_ms;
        let record = EraseCopies::component(order.record);
        let components = [agreements::COPIES, OWN.as_bytes(), PARTNER.as_bytes(), &record];
        let key = key(agreements::CONTRACT, &components);
        self.announce(key, EraseCopies::TOPIC, cbor::encode(&order));
    }

    /// Records a node's declaration that it has erased a whole record.
    pub(in super::super) fn declare(
        &mut self,
        version: &Version<Facts>,
        (holder, node): (&str, NodeId),
    ) {
        let record = record_of(version);
        let key =
            erasure_key(agreements::DESTROYED, &record, &[holder.as_bytes(), &node.to_be_bytes()]);
        let declaration =
            Destruction { record, holder: holder.into(), declared_ms: self.height, node };
        self.announce(key, "agreements.destroyed", cbor::encode(&declaration));
    }

    /// Records a node's declaration that it has erased the versions before `newest`.
    pub(in super::super) fn declare_replaced(
        &mut self,
        newest: &Version<Facts>,
        (holder, node): (&str, NodeId),
    ) {
        let order = EraseReplaced::new(record_of(newest), newest.number, None);
        let rest = [holder.as_bytes(), &node.to_be_bytes()];
        let key = erasure_key(agreements::REPLACED_DESTROYED, &order.record, &rest);
        let declaration = ReplacedDestroyed::new(order, holder.into(), node);
        self.announce(key, ReplacedDestroyed::TOPIC, cbor::encode(&declaration));
    }
}
