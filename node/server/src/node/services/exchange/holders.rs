//! The nodes that received one of this member's records, and whether they have erased it.

use precinto_api::{Holder, NodeError, ReplacedErasure, ReportedReads};
use precinto_exchange::{DeliveryEntry, ReceivedAck, VersionRef};
use precinto_protocol::{
    agreements::{Destruction, EraseReplaced, RecordRef},
    hash::Hash,
    records::{RecordId, WithdrawalReason},
};
use precinto_records::RecordType;

use super::{AgreementView, Exchange, vault_error};
use crate::node::services::ledger_state::LedgerState;

/// Returns the time at which a node declared the erasure of a delivered copy. A declaration made
/// before the delivery is ignored, because it concerns an earlier copy.
///
/// The delivery time comes from this node's clock, which may be ahead. Nothing is delivered after
/// `deliveries_end_ms`, so a declaration from then on always counts.
fn declared_ms(
    destructions: &[Destruction],
    delivery: &DeliveryEntry,
    deliveries_end_ms: u64,
) -> Option<u64> {
    let matches_delivery = |declaration: &&Destruction| {
        (&declaration.holder, declaration.node) == (&delivery.member, delivery.node)
            && declaration.declared_ms >= delivery.delivered_ms.min(deliveries_end_ms)
    };
    destructions.iter().find(matches_delivery).map(|it| it.declared_ms)
}

/// Like `declared_ms`, for a record that can still be delivered again. A declaration that is older
/// than the delivery never counts.
pub(super) fn erased_ms(destructions: &[Destruction], delivery: &DeliveryEntry) -> Option<u64> {
    declared_ms(destructions, delivery, u64::MAX)
}

/// The declared erasures of one of this member's records.
pub(super) struct Erasures {
    whole_record_declarations: Vec<Destruction>,
    /// Ledger time of a withdrawal for `rights`, after which nothing is delivered. It is `u64::MAX`
    /// if there is no such withdrawal.
    deliveries_end_ms: u64,
    /// The order to erase the replaced versions, with the declarations made for it.
    replaced: Option<(EraseReplaced, Vec<Destruction>)>,
}

impl Erasures {
    pub(super) fn read_for(
        ledger: &LedgerState,
        record: &RecordRef,
    ) -> Result<Erasures, NodeError> {
        let with_declarations =
            |order| ledger.declarations_for_order(&order).map(|declarations| (order, declarations));
        let replaced = ledger.erase_replaced_order(record)?.map(with_declarations).transpose()?;
        let withdrawal =
            ledger.version(record)?.filter(|it| it.withdrawn == Some(WithdrawalReason::Rights));
        let deliveries_end_ms = withdrawal.map_or(u64::MAX, |it| it.recorded_ms);
        Ok(Erasures {
            whole_record_declarations: ledger.erasure_declarations(record)?,
            deliveries_end_ms,
            replaced,
        })
    }

    /// Returns the time at which a node declared that it no longer holds any version.
    pub(super) fn fully_erased_ms(
        &self,
        ledger: &LedgerState,
        delivery: &DeliveryEntry,
    ) -> Result<Option<u64>, NodeError> {
        let fully_erased_ms =
            declared_ms(&self.whole_record_declarations, delivery, self.deliveries_end_ms);
        let Some((order, _)) = self.replaced.as_ref().filter(|_| fully_erased_ms.is_none()) else {
            return Ok(fully_erased_ms);
        };
        // If a node never received the correction, erasing the replaced versions leaves it with no
        // version at all.
        let Some(newest) = ledger.version(&order.record)? else { return Ok(None) };
        let delivered_version = ledger.version_with_commitment(
            (order.record.record_type, &newest),
            &delivery.record.commitment,
        )?;
        let got_only_replaced_versions =
            delivered_version.is_some_and(|it| it.number < order.before.min(newest.number));
        Ok(self
            .replaced(delivery)
            .and_then(|it| it.destroyed_ms)
            .filter(|_| got_only_replaced_versions))
    }

    /// Returns the order to erase the replaced versions, with a node's declaration.
    pub(super) fn replaced(&self, delivery: &DeliveryEntry) -> Option<ReplacedErasure> {
        let (order, declarations) = self.replaced.as_ref()?;
        let declaration = declarations
            .iter()
            .find(|it| (&it.holder, it.node) == (&delivery.member, delivery.node));
        let destroyed_ms = declaration.map(|it| it.declared_ms).or(declared_ms(
            &self.whole_record_declarations,
            delivery,
            self.deliveries_end_ms,
        ));
        Some(ReplacedErasure { before: order.before, ordered_ms: order.ordered_ms, destroyed_ms })
    }
}

impl Exchange {
    /// Returns the nodes that received a record of this node's member, and whether they have erased
    /// it.
    pub(in crate::node) fn holders(
        &self,
        record_type: RecordType,
        id: RecordId,
    ) -> Result<Vec<Holder>, NodeError> {
        let record = RecordRef { owner: self.member.clone(), record_type, id };
        let agreement_view = AgreementView::newest(&self.ledger, &self.member)?;
        let erasures = Erasures::read_for(&agreement_view.ledger, &record)?;
        let to_api_reads = |it: precinto_exchange::ReportedReads| {
            let precinto_exchange::ReportedReads { reads, until_ms, transaction } = it;
            ReportedReads { reads, until_ms, transaction }
        };
        let holder = |delivery: DeliveryEntry| {
            let readers =
                self.vault.reported_reads(record_type, &id, (&delivery.member, delivery.node));
            Ok(Holder {
                readers: readers.map_err(vault_error)?.into_iter().map(to_api_reads).collect(),
                destroyed_ms: erasures.fully_erased_ms(&agreement_view.ledger, &delivery)?,
                replaced_erasure: erasures.replaced(&delivery),
                verified: delivery.is_verified(),
                member: delivery.member,
                node: delivery.node,
                agreement: delivery.agreement,
                delivered_ms: delivery.delivered_ms,
            })
        };
        let mut deliveries = self.vault.deliveries_of(record_type, &id).map_err(vault_error)?;
        // Reconstruct deliveries from the erasure declarations: a restored vault lacks the
        // deliveries of copies that were erased before the restore.
        for declaration in
            erasures.whole_record_declarations.iter().filter(|it| it.holder != self.member)
        {
            if let Some(agreement) =
                agreement_view.last_signed_with(&declaration.holder, record_type)
                && deliveries.iter().all(|delivery| delivery.node != declaration.node)
            {
                deliveries.push(DeliveryEntry {
                    record: VersionRef { record_type, id, commitment: Hash::ZERO },
                    member: declaration.holder.clone(),
                    node: declaration.node,
                    agreement: agreement.id.clone(),
                    delivered_ms: declaration.declared_ms,
                    ack: Some(ReceivedAck {
                        error_code: None,
                        received_ms: declaration.declared_ms,
                    }),
                });
            }
        }
        deliveries.sort_by(|a, b| (&a.member, a.node).cmp(&(&b.member, b.node)));
        deliveries.into_iter().map(holder).collect()
    }
}
