//! The nodes that received an own record, and whether they have erased it.

use precinto_api::{Holder, NodeError, ReadBy, ReplacedErasure};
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
/// before the delivery concerns an earlier copy. A delivery is dated by this node's clock, which
/// may be ahead, so any declaration after `final_ms` counts too.
fn declared_ms(
    destructions: &[Destruction],
    release: &DeliveryEntry,
    final_ms: u64,
) -> Option<u64> {
    let is_of_release = |it: &&Destruction| {
        (&it.holder, it.node) == (&release.member, release.node)
            && it.declared_ms >= release.given_ms.min(final_ms)
    };
    destructions.iter().find(is_of_release).map(|it| it.declared_ms)
}

/// Like `declared_ms`, for a record that can be delivered again.
pub(super) fn erased_ms(destructions: &[Destruction], release: &DeliveryEntry) -> Option<u64> {
    declared_ms(destructions, release, u64::MAX)
}

/// The declared erasures of an own record.
pub(super) struct Erasures {
    whole: Vec<Destruction>,
    /// Ledger time of a withdrawal for `rights`, after which nothing is delivered; else `u64::MAX`.
    final_ms: u64,
    /// The order to erase the replaced versions, with the declarations made for it.
    replaced: Option<(EraseReplaced, Vec<Destruction>)>,
}

impl Erasures {
    pub(super) fn of(ledger: &LedgerState, record: &RecordRef) -> Result<Erasures, NodeError> {
        let with_declared = |it| ledger.replaced_destructions(&it).map(|declared| (it, declared));
        let replaced = ledger.replaced_order(record)?.map(with_declared).transpose()?;
        let erased =
            ledger.version(record)?.filter(|it| it.withdrawn == Some(WithdrawalReason::Rights));
        let final_ms = erased.map_or(u64::MAX, |it| it.recorded_ms);
        Ok(Erasures { whole: ledger.destructions(record)?, final_ms, replaced })
    }

    /// Returns the time at which a node declared that it no longer holds any version.
    pub(super) fn fully_erased_ms(
        &self,
        ledger: &LedgerState,
        release: &DeliveryEntry,
    ) -> Result<Option<u64>, NodeError> {
        let fully_erased_ms = declared_ms(&self.whole, release, self.final_ms);
        let Some((order, _)) = self.replaced.as_ref().filter(|_| fully_erased_ms.is_none()) else {
            return Ok(fully_erased_ms);
        };
        // A node that never received the correction has nothing left.
        let Some(newest) = ledger.version(&order.record)? else { return Ok(None) };
        let last =
            ledger.version_with((order.record.record_type, &newest), &release.record.commitment)?;
        let is_erased = last.is_some_and(|it| it.number < order.before.min(newest.number));
        Ok(self.replaced(release).and_then(|it| it.destroyed_ms).filter(|_| is_erased))
    }

    /// Returns the order to erase the replaced versions, with a node's declaration.
    pub(super) fn replaced(&self, release: &DeliveryEntry) -> Option<ReplacedErasure> {
        let (order, declared) = self.replaced.as_ref()?;
        let own =
            declared.iter().find(|it| (&it.holder, it.node) == (&release.member, release.node));
        let destroyed_ms =
            own.map(|it| it.declared_ms).or(declared_ms(&self.whole, release, self.final_ms));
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
        let agreed = AgreementView::newest(&self.ledger, &self.member)?;
        let erasures = Erasures::of(&agreed.ledger, &record)?;
        let read_by = |it: precinto_exchange::ReadBy| {
            let precinto_exchange::ReadBy { reads, until_ms, transaction } = it;
            ReadBy { reads, until_ms, transaction }
        };
        let holder = |it: DeliveryEntry| {
            let readers = self.vault.readers(record_type, &id, (&it.member, it.node));
            Ok(Holder {
                readers: readers.map_err(vault_error)?.into_iter().map(read_by).collect(),
                destroyed_ms: erasures.fully_erased_ms(&agreed.ledger, &it)?,
                replaced: erasures.replaced(&it),
                verified: it.is_verified(),
                member: it.member,
                node: it.node,
                agreement: it.agreement,
                given_ms: it.given_ms,
            })
        };
        let mut releases = self.vault.holders(record_type, &id).map_err(vault_error)?;
        // A restored vault lacks the deliveries of copies that were erased before the restore.
        for it in erasures.whole.iter().filter(|it| it.holder != self.member) {
            if let Some(agreement) = agreed.signed_with(&it.holder, record_type)
                && releases.iter().all(|filed| filed.node != it.node)
            {
                releases.push(DeliveryEntry {
                    record: VersionRef { record_type, id, commitment: Hash::ZERO },
                    member: it.holder.clone(),
                    node: it.node,
                    agreement: agreement.id.clone(),
                    given_ms: it.declared_ms,
                    answer: Some(ReceivedAck { fault: None, received_ms: it.declared_ms }),
                });
            }
        }
        releases.sort_by(|a, b| (&a.member, a.node).cmp(&(&b.member, b.node)));
        releases.into_iter().map(holder).collect()
    }
}
