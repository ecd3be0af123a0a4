//! The nodes that received one of this member's records, and whether they have erased it.

use std::collections::BTreeMap;

use precinto_exchange::{DeliveryEntry, ReceivedAck, VersionRef};
use precinto_ports::{Holder, Holders, NodeError, ReplacedErasure, ReportedReads};
use precinto_protocol::{
    agreements::{Destruction, EraseReplaced, RecordRef, retention::ExpiryDeclaration},
    hash::Hash,
    identity::NodeId,
    records::{RecordId, WithdrawalReason},
    registry::Node,
};
use precinto_records::RecordType;

use super::{AgreementView, Exchange, report_log::ReportLog, vault_error};
use crate::node::services::ledger_state::LedgerState;

/// Returns the time at which a node declared the erasure of a delivered copy. A declaration made
/// before the delivery is ignored, because it concerns an earlier copy.
///
/// The delivery time comes from this node's clock, which may be ahead of ledger time. A valid
/// declaration can therefore seem older than the delivery. But nothing is delivered after the
/// ledger time `deliveries_end_ms`, so a declaration at or after that time always counts.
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

/// Finds the origin of a copy that a node has erased, although no delivery to that node is
/// recorded. The node had the copy from a backup or from another node of its member. Returns the
/// last delivery to that member before the declaration.
fn original_delivery<'a>(
    deliveries: &'a [DeliveryEntry],
    declaration: &Destruction,
) -> Option<&'a DeliveryEntry> {
    deliveries
        .iter()
        .filter(|it| it.member == declaration.holder && it.delivered_ms <= declaration.declared_ms)
        .max_by_key(|it| it.delivered_ms)
}

/// Returns the nodes of `member` that have no recorded delivery, and were not retired before
/// `filed_ms`. Each might have copied the record from another node of `member`, without contacting
/// the owner.
fn possible_copies(
    nodes: &[Node],
    deliveries: &[DeliveryEntry],
    member: &str,
    filed_ms: u64,
) -> Vec<NodeId> {
    nodes
        .iter()
        .filter(|node| node.member == member && node.retired_ms.is_none_or(|it| it >= filed_ms))
        .map(|node| node.id)
        .filter(|id| deliveries.iter().all(|it| it.node != *id))
        .collect()
}

/// The declared erasures of one of this member's records.
pub(super) struct Erasures {
    whole_record_declarations: Vec<Destruction>,
    /// Ledger time of a withdrawal for `rights`, after which nothing is delivered. It is `u64::MAX`
    /// if there is no such withdrawal.
    deliveries_end_ms: u64,
    /// The order to erase the replaced versions, with the declarations made for it.
    replaced: Option<(EraseReplaced, Vec<Destruction>)>,
    /// Each node's first declaration of a cutoff that covers the record.
    expiry_declarations: Vec<ExpiryDeclaration>,
}

impl Erasures {
    pub(super) fn read_for(
        ledger: &LedgerState,
        record: &RecordRef,
    ) -> Result<Erasures, NodeError> {
        let with_declarations =
            |order| ledger.declarations_for_order(&order).map(|declarations| (order, declarations));
        let replaced = ledger.erase_replaced_order(record)?.map(with_declarations).transpose()?;
        let newest = ledger.version(record)?;
        let of_expiry = |it| ledger.declarations_of_expiry((record.record_type, it));
        let expiry_declarations = newest.as_ref().map(of_expiry).transpose()?.unwrap_or_default();
        let withdrawal = newest.filter(|it| it.withdrawn == Some(WithdrawalReason::Rights));
        let deliveries_end_ms = withdrawal.map_or(u64::MAX, |it| it.recorded_ms);
        Ok(Erasures {
            whole_record_declarations: ledger.erasure_declarations(record)?,
            deliveries_end_ms,
            replaced,
            expiry_declarations,
        })
    }

    /// Returns the time at which a node declared the erasure of the record, by itself or with all
    /// expired records.
    fn whole_record_erased_ms(&self, delivery: &DeliveryEntry) -> Option<u64> {
        let mut expiries = self.expiry_declarations.iter();
        let expiry = expiries.find(|it| (&it.holder, it.node) == (&delivery.member, delivery.node));
        declared_ms(&self.whole_record_declarations, delivery, self.deliveries_end_ms)
            .or(expiry.map(|it| it.declared_ms))
    }

    /// Returns the time at which a node declared that it no longer holds any version.
    pub(super) fn fully_erased_ms(
        &self,
        ledger: &LedgerState,
        delivery: &DeliveryEntry,
    ) -> Result<Option<u64>, NodeError> {
        let fully_erased_ms = self.whole_record_erased_ms(delivery);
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

    /// Returns the order to erase the replaced versions. The result includes the time at which the
    /// node that received `delivery` declared that erasure, if it has done so.
    pub(super) fn replaced(&self, delivery: &DeliveryEntry) -> Option<ReplacedErasure> {
        let (order, declarations) = self.replaced.as_ref()?;
        let declaration = declarations
            .iter()
            .find(|it| (&it.holder, it.node) == (&delivery.member, delivery.node));
        let destroyed_ms =
            declaration.map(|it| it.declared_ms).or(self.whole_record_erased_ms(delivery));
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
    ) -> Result<Holders, NodeError> {
        // Check this first, because a recovery that ends later may add holders.
        let is_recovering = self.is_recovering();
        let record = RecordRef { owner: self.member.clone(), record_type, id };
        let agreement_view = AgreementView::newest(&self.ledger, &self.member)?;
        let erasures = Erasures::read_for(&agreement_view.ledger, &record)?;
        let to_api_reads = |it: precinto_exchange::ReportedReads| {
            let precinto_exchange::ReportedReads { reads, until_ms, transaction } = it;
            ReportedReads { reads, until_ms, transaction }
        };
        let first_version = agreement_view.ledger.version_by_number(&record, 1)?;
        // Without the first version's time, every retired node and every report counts.
        let filed_ms = first_version.as_ref().map_or(0, |(it, _)| it.recorded_ms);
        let partner_nodes = self.partner_nodes();
        // Read the missing reports before the reads, so that no report is in neither.
        let mut possible_readers = BTreeMap::new();
        for node in &partner_nodes {
            if let Some(agreement) = agreement_view.last_signed_with(&node.member, record_type) {
                let log = ReportLog::new(self, &agreement_view, (&node.member, node.id))?;
                possible_readers.insert(node.id, (node, agreement, log.missing_since(filed_ms)?));
            }
        }
        let holder = |delivery: DeliveryEntry, possible_copies: Vec<NodeId>| {
            let readers =
                self.vault.reported_reads(record_type, &id, (&delivery.member, delivery.node));
            Ok(Holder {
                missing_reports: possible_readers
                    .get(&delivery.node)
                    .map_or(0, |(.., it)| it.count),
                readers: readers.map_err(vault_error)?.into_iter().map(to_api_reads).collect(),
                destroyed_ms: erasures.fully_erased_ms(&agreement_view.ledger, &delivery)?,
                replaced_erasure: erasures.replaced(&delivery),
                verified: delivery.is_verified(),
                member: delivery.member,
                node: delivery.node,
                agreement: delivery.agreement,
                delivered_ms: delivery.delivered_ms,
                possible_copies,
            })
        };
        let mut deliveries = self.vault.deliveries_of(record_type, &id).map_err(vault_error)?;
        // Omit the deliveries to this member's own nodes, which do not count as recipients. That
        // list would also be incomplete, because each node logs only the deliveries that it has
        // made.
        deliveries.retain(|it| it.member != self.member);
        let logged_count = deliveries.len();
        // Reconstruct deliveries from the erasure declarations: a restored vault lacks the
        // deliveries of copies that were erased before the restore.
        for declaration in
            erasures.whole_record_declarations.iter().filter(|it| it.holder != self.member)
        {
            if let Some(agreement) =
                agreement_view.last_signed_with(&declaration.holder, record_type)
                && deliveries.iter().all(|delivery| delivery.node != declaration.node)
            {
                let original = original_delivery(&deliveries[..logged_count], declaration).cloned();
                deliveries.push(DeliveryEntry {
                    record: VersionRef { record_type, id, commitment: Hash::ZERO },
                    member: declaration.holder.clone(),
                    node: declaration.node,
                    agreement: original.as_ref().map_or(&agreement.id, |it| &it.agreement).clone(),
                    delivered_ms: original.map_or(declaration.declared_ms, |it| it.delivered_ms),
                    ack: Some(ReceivedAck {
                        error_code: None,
                        received_ms: declaration.declared_ms,
                    }),
                });
            }
        }
        // A node that has reported reads had a copy. This node may know of no delivery, because a
        // sibling made it, and the holder is offline or retired.
        for (node, agreement, _) in possible_readers.values() {
            if deliveries.iter().any(|it| it.node == node.id) {
                continue;
            }
            let reads = self.vault.reported_reads(record_type, &id, (&node.member, node.id));
            if let Some(oldest) = reads.map_err(vault_error)?.last() {
                deliveries.push(DeliveryEntry {
                    record: VersionRef { record_type, id, commitment: Hash::ZERO },
                    member: node.member.clone(),
                    node: node.id,
                    agreement: agreement.id.clone(),
                    delivered_ms: oldest.until_ms,
                    ack: Some(ReceivedAck { error_code: None, received_ms: oldest.until_ms }),
                });
            }
        }
        deliveries.sort_by(|a, b| (&a.member, a.node).cmp(&(&b.member, b.node)));
        let copies_at = |member: &str| {
            let mut nodes = possible_copies(&partner_nodes, &deliveries, member, filed_ms);
            nodes.retain(|node| erasures.expiry_declarations.iter().all(|it| it.node != *node));
            nodes
        };
        let holders = deliveries.iter().map(|it| holder(it.clone(), copies_at(&it.member)));
        Ok(Holders {
            holders: holders.collect::<Result<_, NodeError>>()?,
            reports_since_ms: possible_readers.values().filter_map(|(.., it)| it.until_ms).max(),
            is_recovering,
        })
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::registry::NodeRole;

    use super::*;

    const TYPE: RecordType = RecordType::ControlResult;
    const ID: RecordId = RecordId([1; 16]);

    fn delivery(member: &str, node: NodeId, delivered_ms: u64) -> DeliveryEntry {
        let record = VersionRef { record_type: TYPE, id: ID, commitment: Hash::ZERO };
        DeliveryEntry {
            record,
            member: member.into(),
            node,
            agreement: "pool".into(),
            delivered_ms,
            ack: None,
        }
    }

    #[test]
    fn an_erased_copy_stems_from_an_earlier_delivery_to_the_same_member() {
        let deliveries = [delivery("uy", 1, 10), delivery("br", 2, 20), delivery("uy", 4, 40)];
        let record = RecordRef { owner: "pe".into(), record_type: TYPE, id: ID };
        let declaration = Destruction { record, holder: "uy".into(), declared_ms: 30, node: 5 };
        assert_eq!(original_delivery(&deliveries, &declaration), Some(&deliveries[0]));
        assert_eq!(original_delivery(&deliveries[1..], &declaration), None);
    }

    #[test]
    fn a_node_that_was_retired_after_the_filing_may_have_a_copy() {
        let node = |id, member: &str, retired_ms| Node {
            id,
            member: member.into(),
            role: NodeRole::Voter,
            identity_key: [0; 32],
            network_key: [0; 32],
            attestation_key: [0; 32],
            addresses: Vec::new(),
            storage_id: [0; 16],
            retired_ms,
        };
        let nodes = [
            node(1, "uy", None),
            node(2, "br", None),
            node(3, "uy", Some(5)),
            node(4, "uy", Some(20)),
            node(5, "uy", None),
        ];
        assert_eq!(possible_copies(&nodes, &[delivery("uy", 1, 30)], "uy", 10), [4, 5]);
    }
}
