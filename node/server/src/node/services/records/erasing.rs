//! Orders that erase data without withdrawing the record. They erase either the record's replaced
//! versions, or this member's copies of a partner's record.

use precinto_exchange::{Proposal, VersionRef};
use precinto_ports::{NodeError, OfficerCall, codes};
use precinto_protocol::{
    agreements::{self, Agreement, EraseCopies, EraseReplaced, Obstacle, RecordRef},
    cbor,
    hash::tagged,
    statement::OnBehalf,
};

use super::{
    Inner,
    approval::unknown_record,
    comparing::check_follows,
    filing::{Draft, Step, check_not_withdrawn, new_proposal},
};
use crate::node::{health::clock::wall_clock_ms, services::exchange::AgreementView};

/// Returns the call that orders the erasure of the versions before version `before`.
pub(super) fn erase_replaced_call(
    record: RecordRef,
    before: u32,
    approved_by: Option<[u8; 16]>,
) -> OfficerCall {
    let args = cbor::encode(&EraseReplaced::new(record, before, approved_by));
    OfficerCall {
        contract: agreements::CONTRACT.into(),
        method: EraseReplaced::METHOD.into(),
        args,
    }
}

impl Inner {
    /// Drafts the order to erase a record's replaced versions, or stores it as a proposal if the
    /// record type needs approval. If `follows` is set, it must be the newest version's number.
    pub(super) fn erase_replaced(
        &self,
        officer: OnBehalf,
        record: RecordRef,
        follows: Option<u32>,
    ) -> Result<Draft, NodeError> {
        let RecordRef { record_type, id, .. } = record;
        let agreement_view = AgreementView::newest(&self.exchange.ledger, &self.exchange.member)?;
        let ledger = &agreement_view.ledger;
        let newest = ledger.version(&record)?.ok_or_else(|| unknown_record(id))?;
        // A withdrawn record is refused only if its document is no longer readable. Otherwise its
        // replaced versions can still be erased.
        if !agreement_view
            .copy_terms(&record.owner, (record_type, &newest).into(), None)?
            .state
            .is_readable()
        {
            check_not_withdrawn(&newest)?;
        }
        check_follows(follows, newest.number)?;
        // Several versions can have the current document. Only the versions before the first of
        // them count as replaced.
        let before = ledger.filing_of(record_type, &newest)?.number;
        if before == 1 && self.exchange.custody().erase_abandoned_drafts(&record)? {
            return Ok(Draft { id, version: newest.number, step: Step::Nothing });
        } else if before == 1 {
            let message = format!("record {id} was never corrected, so it has no replaced version");
            return Err(NodeError::new(codes::NOTHING_REPLACED, message));
        }
        ledger.check_erasure_method(EraseReplaced::METHOD)?;
        super::expiring::check_not_held(ledger, &record)?;
        let step = if ledger.erase_replaced_order(&record)?.is_some_and(|it| it.before >= before) {
            Step::Nothing
        } else if self.needs_approval(record_type)? {
            let _guard = self.proposal_lock.lock();
            self.check_no_approval_in_flight(ledger, record_type, &id)?;
            // Derive a separate identifier for this proposal. The document's commitment was already
            // the identifier of the proposal with which the document was filed.
            let commitment = tagged("precinto/erase-replaced", &[newest.commitment.as_bytes()]);
            if self.proposal(record_type, &id)?.is_none_or(|it| it.record.commitment != commitment)
            {
                self.check_replaceable(ledger, record_type, &id, Some(officer))?;
                let base_proposal =
                    new_proposal(VersionRef { record_type, id, commitment }, None, officer, None);
                self.propose(&[Proposal { erases_before: Some(before), ..base_proposal }])?;
            }
            Step::Approval(commitment)
        } else {
            Step::Call(erase_replaced_call(record, before, None))
        };
        Ok(Draft { id, version: newest.number, step })
    }

    /// Checks an order to erase this member's copies, and returns its call.
    pub(super) fn copies_erasure(&self, order: &EraseCopies) -> Result<OfficerCall, NodeError> {
        let member = &self.exchange.member;
        let owner = &order.owner;
        let agreement_view = AgreementView::newest(&self.exchange.ledger, member)?;
        if let Some((record_type, id)) = order.record {
            if agreement_view
                .version(&RecordRef { owner: owner.clone(), record_type, id })?
                .is_none()
            {
                let message = format!("{owner} has no record {id} of this type");
                return Err(NodeError::new(codes::UNKNOWN_RECORD, message));
            }
        } else if let Some(agreement) = agreement_view
            .agreements
            .as_signed()
            .iter()
            .find(|it| self.may_deliver(&agreement_view, it, owner))
        {
            let message = format!(
                "the agreement {} with {owner} has not ended, and would deliver further records",
                agreement.id
            );
            return Err(NodeError::new(codes::AGREEMENT_IN_FORCE, message));
        }
        agreement_view.ledger.check_erasure_method(EraseCopies::METHOD)?;
        let contract = agreements::CONTRACT.into();
        let method = EraseCopies::METHOD.into();
        Ok(OfficerCall { contract, method, args: cbor::encode(order) })
    }

    /// Whether an agreement between this member and `owner` is in force, or can still come into
    /// force.
    fn may_deliver(
        &self,
        agreement_view: &AgreementView,
        agreement: &Agreement,
        owner: &str,
    ) -> bool {
        let state = |agreement: &Agreement| {
            agreement.is_in_force(&self.exchange.member, owner, wall_clock_ms())
        };
        let has_begun =
            |it| matches!(state(it), Ok(()) | Err(Obstacle::Suspended | Obstacle::Ended));
        let mut successors = agreement_view
            .agreements
            .as_signed()
            .iter()
            .filter(|it| it.terms.replaces.as_ref() == Some(&agreement.id));
        matches!(state(agreement), Ok(()) | Err(Obstacle::Suspended | Obstacle::NotYetValid))
            && !successors.any(has_begun)
    }
}
